"""A site that 7cd7c37e5 runs has ACL entries beyond Git, and gets today's gitops-ctl."""

import pytest

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.kube.resources import IOSXE_CONFIG
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.released_program import install_whole_release
from tests.support.cluster.site import open_empty_site
from tests.support.devices.campus.network import ACL, build_acl_xml

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

WRITES = {"edit-config", "commit", "save-config", "copy-config"}
DECLARED = {10: ("deny", "198.51.100.0", "0.0.0.255"), 20: ("permit", "192.0.2.0", "0.0.0.255")}
FOREIGN = {5: ("permit", "198.51.100.0", "0.0.0.127")}
NAMES = ("adopts", "removes", "equal")


def list_numbers(switch):
    entries = switch.peek_running()["native"]["ip"]["access-list"]["standard"][ACL,]["access-list-seq-rule"]
    return sorted(int(number) for (number,) in entries)


def read_reasons(site):
    configs = site.server.list_objects(IOSXE_CONFIG.path())
    return {config["metadata"]["name"]: get_condition(config["status"], "Ready")["reason"] for config in configs}


def test_the_upgrade_writes_nothing_and_both_ways_on_work(tmp_path):
    released = open_terminal(tmp_path, programs=install_whole_release("7cd7c37e5", tmp_path / "released"))
    switches = {name: SimulatedSwitch(name, serial=f"FOC-{name}") for name in NAMES}
    for switch in switches.values():
        switch.edit(build_acl_xml(DECLARED))
        switch.save()

    with SwitchServer() as network, open_empty_site(open_terminal(tmp_path), network) as site:
        listed = map(site.add_switch, switches.values())
        released.run(
            "onboard", "--yes", "-u", network.username, *listed, environment={PASSWORD_VARIABLE: network.password}
        )
        released.run("commit", "--yes", "--enforce")
        released.run("follow")

        # The release does not notice the entries.
        for name in ("adopts", "removes"):
            switches[name].edit(build_acl_xml(FOREIGN))
            switches[name].save()
            released.run("reconcile", name)
        released.run("status")
        assert read_reasons(site) == dict.fromkeys(NAMES, "InSync")

        released.run("down")
        for switch in switches.values():
            switch.requests.clear()
        site.run("up")
        for name in NAMES:
            site.run("reconcile", name, code=None)

        status = site.run("status", code=1).out
        assert read_reasons(site) == {"adopts": "ForeignEntry", "removes": "ForeignEntry", "equal": "InSync"}
        assert "gitops-ctl nac adopt adopts --lists" in status
        assert "gitops-ctl nac remove-foreign" in status
        assert "` `" not in status, "each hint has its command once"
        site.run("plan")
        assert [WRITES.intersection(switch.requests) for switch in switches.values()] == [set()] * 3

        site.run("nac", "adopt", "adopts", "--lists")
        site.run("commit", "--yes")
        site.run("follow")
        site.run("nac", "remove-foreign", "removes", "--yes")
        site.run("follow")
        site.run("status")

    assert {name: list_numbers(switch) for name, switch in switches.items()} == {
        "adopts": [5, 10, 20],
        "removes": [10, 20],
        "equal": [10, 20],
    }
    assert [name for name, switch in switches.items() if "edit-config" in switch.requests] == ["removes"]
