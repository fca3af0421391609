"""The main job in its shortest form, with a real API server, manager and worker."""

import pytest

from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.cluster.site import open_site

pytestmark = [pytest.mark.e2e, pytest.mark.quick, pytest.mark.timeout(600)]

VLAN = "iosxe: {global: {configuration: {vlan: {vlans: [{id: 30, name: printers}]}}}}\n"


def read_vlan_name(switch, source):
    return switch.read(source=source).findtext("{*}vlan/{*}vlan-list/{*}name")


def test_a_signed_commit_reaches_a_switch_and_is_saved(tmp_path):
    switch = SimulatedSwitch("sw1", serial="FOC-sw1")
    with open_site(tmp_path, [switch]) as site:
        assert "edit-config" not in switch.requests

        site.write("data/vlans.nac.yaml", VLAN)
        site.run("commit", "--yes", "--enforce", "-m", "Add the printers")
        followed = site.run("follow", "-o", "json").json

        assert "BEGIN SSH SIGNATURE" in site.enter("git cat-file commit HEAD")
        assert [(device["name"], device["stage"]) for device in followed["devices"]] == [("sw1", "Applied")]
        assert [read_vlan_name(switch, source) for source in ("running", "startup")] == ["printers", "printers"]
