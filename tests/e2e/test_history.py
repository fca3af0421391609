"""The history of a new server, from an emergency change to a restore. Each hint is followed as it is printed."""

import re

import pyrage
import pytest

from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch
from tests.support.cluster.server import NAMESPACE, run_server
from tests.support.cluster.site import open_site
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

DATA = "iosxe: {{devices: [{{name: sw2, configuration: {{vlan: {{vlans: [{{id: 30, name: {0}}}]}}}}}}]}}\n"


def set_vlan(switch, number, name, user="night-shift"):
    entry = f"<id>{number}</id><name>{name}</name>"
    switch.edit(
        f'<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan">{entry}</vlan-list></vlan>', user=user
    )
    switch.save()


def list_vlan_names(switch):
    return [node.text for node in switch.read().iterfind("{*}vlan/{*}vlan-list/{*}name")]


def follow_hint(server, hint):
    """Run each command of a hint. A test has no terminal and no push of its own, so `commit` gets those options."""
    for line in hint.split(" && "):
        server.terminal.enter(f"{line} --yes --push" if line == "gitops-ctl commit" else line)


def commit(server, name, *options):
    (server.checkout / "data/vlans.nac.yaml").write_text(DATA.format(name))
    server.run("commit", "--yes", "--push", "-m", f"Name VLAN 30 {name}", *options)


def read_changes(server, *options):
    """Return the changes once the worker knows that they are complete."""
    done = block_until(
        lambda: server.run("history", "-o", "json", *options, code=None),
        holds=lambda result: result.code == 0,
        timeout_s=240,
    )
    return done.json["changes"]


def keep_emergency_change(server, switch):
    server.run("pause", switch.name, "--reason", "incident")
    for number, name in ((10, "emergency"), (40, "spare")):
        set_vlan(switch, number, name)
        block_until(lambda name=name: name in str(read_changes(server, switch.name)[0]["lines"]), timeout_s=240)
    for hint in re.findall(
        "`(gitops-ctl [^`]+)`", server.run("resume", switch.name, code=1).out.rpartition("To keep")[2]
    ):
        follow_hint(server, hint)
    server.run("resume", switch.name)  # it asks nothing, since nothing is reverted
    server.run("follow")
    assert (list_vlan_names(switch), "edit-config" in switch.requests) == (["emergency", "spare"], False)
    assert "spare" in server.terminal.enter("git show HEAD -- data")


def revert_refused_change(server, switch):
    switch.inject(Fault("refuse", "edit-config", tag="bad-element"))
    commit(server, "harmful")
    (hint, *_) = re.findall("`([^`]+)`", server.run("follow", code=1).out)
    assert hint in server.run("explain", switch.name).out.splitlines()[2]
    assert hint in server.run("status", code=1).out
    follow_hint(server, hint)
    server.run("follow")
    assert list_vlan_names(switch) == ["guests"]


def read_as_colleague(server):
    viewer = ("--kubeconfig", str(server.grant("noc", "viewer")))
    changes = read_changes(server, *viewer)
    assert [(change["device"], change["users"]) for change in changes if change["byHand"]] == [
        ("sw1", ["night-shift"])
    ] * 2
    assert [(change["device"], change["subject"]) for change in changes if change["write"]] == [
        ("sw2", "Name VLAN 30 guests")
    ]
    found = server.run("search", "vlan", "40", *viewer, "-o", "json", code=None).json
    assert [(match["device"], match["line"]) for match in found["matches"]] == [("sw1", "vlan vlan-list 40 name spare")]
    shown = server.run("nac", "history", "sw1", "--show", changes[0]["id"], *viewer, "-o", "json").json
    assert shown["lines"] == changes[0]["lines"]
    assert "operator" in server.run("diagnose", "sw1", "show version", "-n", NAMESPACE, *viewer, code=1).err
    return changes


def test_the_history_is_on_is_read_by_a_viewer_and_comes_back_with_a_restore(tmp_path):
    switches = [SimulatedSwitch(name, serial=f"FOC-{name}") for name in ("sw1", "sw2")]
    set_vlan(switches[0], 10, "users")
    identity, file = pyrage.x25519.Identity.generate(), str(tmp_path / "site.age")
    (tmp_path / "key").write_text(str(identity))
    with SwitchServer() as network:
        with open_site(tmp_path / "old", switches, server={}, network=network) as site:
            server = site.server
            commit(server, "guests", "--enforce")
            server.run("follow")
            keep_emergency_change(server, switches[0])
            revert_refused_change(server, switches[1])
            changes = read_as_colleague(server)
            server.run("backup", file, "-r", str(identity.to_public()), "--directory", str(server.directory.path))
        with run_server(tmp_path / "new") as server:
            server.run("restore", file, "-i", str(tmp_path / "key"), "--yes", "--directory", str(server.directory.path))
            restored = read_changes(server, "--kubeconfig", str(server.grant("noc", "viewer")))
            assert [change["id"] for change in restored] == [change["id"] for change in changes]
