"""A consent to an outage, from the hint of `consent waiting` to the preview of the switches that it releases."""

import re
import shlex

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_HALTED_CHANGE, ANNOTATION_OWNER_ID
from gitops_ctl.kube.resources import IOSXE_CONFIG
from tests.support.api.documents import DIGEST
from tests.support.api.rollouts import MOMENT
from tests.support.devices.config.configs import a_plan

pytestmark = pytest.mark.ci

DATA = "data/site.nac.yaml"
PORT = "interfaces: {ethernets: [{type: GigabitEthernet, id: 1/0/1, shutdown: false, switchport: {mode: access, access_vlan: 10}}]}"


def commit_removal(site, **grant):
    """Remove the VLAN of sw1 and sw2, in which only sw1 has a port. Neither gets that commit."""
    site.checkout.edit(DATA, "          hostname: sw1\n", f"          hostname: sw1\n        {PORT}\n")
    site.checkout.edit(DATA, "{vlan: {vlans: [{id: 10,", "{vtp: {mode: transparent}, vlan: {vlans: [{id: 10,")
    site.run("nac", "resolve", ".", "--write", "clusters/configs", "-n", "network", "--checks", "undo")
    site.run("commit", "--enforce", "--push", "--yes")
    base = site.read_pushed_commit()
    site.checkout.edit(DATA, "id: 10, name: users", "id: 11, name: users")
    site.run("commit", "--push", "--yes", "--deleted-values", "leave")

    configs = site.list_live(IOSXE_CONFIG)[:2]
    site.cluster.reconcile = lambda: None
    commit = site.read_pushed_commit()
    entry = {"operation": "create", "pointer": "/vlan/vlans/0", "path": "/vlan/vlan-list[id=11]", "desired": "present"}
    if grant["state"] == "Halted":
        grant["halt"] = {"digest": DIGEST, "commit": commit, "config": "network/sw3", "result": "Failed", "at": MOMENT}
    for config in configs:
        metadata = config["metadata"]
        sync = metadata["annotations"][ANNOTATION_OWNER_ID].partition(":")[0]
        metadata["annotations"][ANNOTATION_OWNER_ID] = f"{sync}:config.cisco.vk/IOSXEConfig:network/{metadata['name']}"
        generation = metadata["generation"]
        status = {
            "phase": "Pending",
            "lastAppliedCommit": base,
            "grant": {"generation": generation, "commit": commit, **grant},
            "plan": a_plan(generation, counts={"create": 1}),
            "drift": {"total": 1, "entries": [entry]},
        }
        site.cluster.put(IOSXE_CONFIG, {**config, "status": status})


def test_the_hint_of_a_consent_leads_to_a_preview_of_all_that_it_releases(site):
    commit_removal(site, state="Waiting", reason="ConsentRequired")
    consent = site.run("consent", "waiting", "--only", "outage", "--no-check", code=2)
    assert site.git("diff", "--name-only").split() == ["clusters/configs/sw1.yaml"]

    plan = site.run("plan", "-o", "json", code=2).json
    assert [device["name"] for device in plan["devices"]] == ["sw1", "sw2"]
    assert re.search(r"^2 devices are written", site.run("plan", code=2).out, re.MULTILINE)

    (hint,) = re.findall(r"^  gitops-ctl (.*)", consent.out, re.MULTILINE)
    assert "sw2" in site.run(*shlex.split(hint), "--yes").out
    assert not site.git("status", "--short")


def test_a_consent_to_a_halted_change_names_the_other_halted_switches(site):
    commit_removal(site, state="Halted", reason="CommitFailed")
    annotation = f"  annotations:\n    {ANNOTATION_ALLOW_HALTED_CHANGE}: {DIGEST}\n"
    site.checkout.edit("clusters/configs/sw2.yaml", "  annotations:\n", annotation)

    assert re.search(r"halt ends.* sw1 ", site.run("plan", code=2).out)
