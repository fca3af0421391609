"""A command that changes a switch's identity stops while the switch runs Pods, because their applications would stay."""

import pytest

from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.devices.model.apps import APP_STEP, DEVICE_CLEAN, describe_hosting_risks
from gitops_ctl.kube.resources import DEVICE, NODE, POD
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.changes.hosted_apps import fetch_hosted_pods, list_moved_hosts, require_no_apps
from tests.support.devices.config.example_network import INVENTORY
from tests.support.devices.config.onboarded import REPLACE, VALUES, call, patch, read_state, run_onboarded

HOSTING = {"namespaces": ["default"], "interface": "AppGigabitEthernet", "vlan": 30}
SWITCH = {"metadata": {"name": "access-2"}, "spec": {"appHosting": HOSTING}}
RENAME = ("device", "rename", "access-2", "lobby", "--yes")
RETIRE = ("device", "retire", "access-2", "--yes")


def set_condition(path, kind, status):
    body = {"status": {"conditions": [{"type": name, "status": status} for name in kind.split()]}}
    call(lambda client: client.patch_merge(path, body, subresource="status"))


@pytest.fixture
def network(tmp_path, monkeypatch, capsys):
    """The example network, with the Pod default/probe on access-2."""
    for key, value in VALUES.items():
        monkeypatch.setenv(key, value)
    with run_onboarded(tmp_path, monkeypatch, capsys) as made:
        patch(DEVICE, "access-2", {"spec": {"appHosting": HOSTING}})
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "access-2"}}
        spec = {"nodeName": "access-2", "containers": [{"name": "probe", "image": "flash:probe.tar"}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe"}, "spec": spec}
        call(lambda client: client.create(NODE.path(), node))
        call(lambda client: client.create(POD.path("network"), pod))
        set_condition(NODE.path(name="access-2"), "Ready", "True")
        set_condition(POD.path("network", "probe"), APP_STEP, "True")
        yield made


def assert_stopped(network, command):
    before = read_state(network)
    done = network.checkout.run(*command)
    assert (done.code, "network/probe" in done.err, read_state(network)) == (1, True, before)


@pytest.mark.slow
def test_each_command_stops_and_names_the_pod_until_its_application_is_gone(network):
    assert_stopped(network, RENAME)
    assert_stopped(network, RETIRE)
    network.replace_chassis("access-2", "NEW2")
    assert_stopped(network, REPLACE)

    set_condition(POD.path("network", "probe"), f"{APP_STEP} {DEVICE_CLEAN}", "True")
    network.run(*RENAME)


@pytest.mark.slow
def test_a_dead_switch_is_retired_with_a_warning_but_not_renamed(network):
    set_condition(NODE.path(name="access-2"), "Ready", "False")
    assert_stopped(network, RENAME)
    assert "network/probe" in network.run(*RETIRE).out


@pytest.mark.slow
def test_follow_finds_the_switches_whose_applications_get_another_vlan(network):
    moved = []
    for old, new in (("\nspec:\n", f"\nspec:\n  appHosting: {HOSTING}\n"), ("'vlan': 30", "'vlan': 40")):
        network.checkout.edit(f"{INVENTORY}/access-2.yaml", old, new)
        network.checkout.commit()
        with open_checkout(network.checkout.root) as checkout:
            moved.append([key.name for key in list_moved_hosts(checkout.store, "", checkout.commit("HEAD"), "")])
    assert moved == [[], ["access-2"]]


class ClientWithoutRights:
    async def find(self, _path):
        raise Forbidden("nodes are forbidden")


async def test_a_user_who_may_not_list_pods_is_stopped_while_the_switch_offers_them():
    with pytest.raises(Refused):
        require_no_apps(await fetch_hosted_pods(ClientWithoutRights(), SWITCH), "", may_be_dead=True)

    emptied = {**SWITCH, "spec": {"appHosting": {**HOSTING, "namespaces": []}}}
    assert require_no_apps(await fetch_hosted_pods(ClientWithoutRights(), emptied), "", may_be_dead=True) == []


@pytest.mark.parametrize(("edit", "count"), [(None, 1), ({"vlan": 40}, 1), ({"namespaces": []}, 0)])
def test_a_preview_warns_of_applications_that_a_commit_does_not_reach(edit, count):
    new = {"spec": {"appHosting": HOSTING | edit}} if edit else {}
    assert len(list(describe_hosting_risks("access-2", SWITCH, new))) == count
