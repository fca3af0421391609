"""Which address an imported machine gets."""

from types import SimpleNamespace

import pytest

from gitops_ctl.clusters.talos.errors import MachineUnreachable
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.workflows.cni_import.machines import FoundMachine, MachineFinder

SHARED = "talos.example.net"
ADDRESSES = (("InternalIP", "192.0.2.11"), ("InternalIP", "2001:db8::11"), ("ExternalIP", "198.51.100.11"))
NODE = {
    "metadata": {"name": "cp-1"},
    "status": {"addresses": [{"type": kind, "address": host} for kind, host in ADDRESSES], "nodeInfo": {"bootID": "a"}},
}


async def find_route(answers, *, boot_id="a"):
    """Return the route of NODE and the number of warnings. `answers` has the Node name on each working route."""

    class Finder(MachineFinder):
        async def _read_machine(self, route):
            if str(route) not in answers:
                raise MachineUnreachable("no connection")
            return FoundMachine(route, answers[str(route)], "controlplane", "v1.14.0", boot_id, True)

    warnings = []
    talosconfig = SimpleNamespace(context="north", endpoints=("gone.example.net", SHARED), nodes=())
    (machine,) = await Finder(talosconfig, clock=SystemClock(), warn=warnings.append).find_machines([NODE])
    return str(machine.route), len(warnings)


@pytest.mark.parametrize("route", ["192.0.2.11", "[2001:db8::11]", "198.51.100.11", f"192.0.2.11 through {SHARED}"])
async def test_an_address_of_the_node_wins_over_a_shared_one_that_leads_to_it_today(route):
    assert await find_route({SHARED: "cp-1", route: "cp-1"}) == (route, 0)


async def test_an_address_of_the_talosconfig_is_the_last_choice_and_is_named():
    assert await find_route({SHARED: "cp-1"}) == (SHARED, 1)


@pytest.mark.parametrize(("answers", "boot_id"), [({}, "a"), ({"192.0.2.11": "cp-2"}, "a"), ({SHARED: "cp-1"}, "b")])
async def test_a_node_without_its_own_machine_stops_the_import(answers, boot_id):
    with pytest.raises(BlockedError, match="cp-1") as caught:
        await find_route(answers, boot_id=boot_id)
    assert caught.value.code is ErrorCode.MACHINE_UNREACHABLE


def build_node(name, *, ready, system="Talos (v1.14.0)", labels=None):
    status = {
        "addresses": [{"type": "InternalIP", "address": "192.0.2.21"}],
        "conditions": [{"type": "Ready", "status": ready}],
        "nodeInfo": {"osImage": system},
    }
    return {"metadata": {"name": name, "labels": labels or {}}, "status": status}


async def find_beside_control_plane(node):
    """Return each machine's name with whether it is off, and the warnings. Only the control plane answers."""

    class Finder(MachineFinder):
        async def _read_machine(self, route):
            if route.address != "192.0.2.11":
                raise MachineUnreachable("no connection")
            return FoundMachine(route, "cp-1", "controlplane", "v1.14.0", "a", True)

    warnings = []
    talosconfig = SimpleNamespace(context="north", endpoints=("192.0.2.11",), nodes=())
    machines = await Finder(talosconfig, clock=SystemClock(), warn=warnings.append).find_machines([NODE, node])
    return {machine.node: machine.is_off for machine in machines}, warnings


@pytest.mark.parametrize(
    ("node", "expected"),
    [
        (build_node("w-1", ready="Unknown"), {"cp-1": False, "w-1": True}),
        (build_node("w-1", ready="True", system="Ubuntu 24.04 LTS"), {"cp-1": False}),
    ],
    ids=["off", "without-talos"],
)
async def test_a_worker_that_cannot_be_maintained_now_is_named_and_stops_nothing(node, expected):
    machines, warnings = await find_beside_control_plane(node)
    assert (machines, ["w-1" in text for text in warnings]) == (expected, [True])


@pytest.mark.parametrize(
    "node",
    [
        build_node("w-1", ready="True"),
        build_node("cp-2", ready="Unknown", labels={"node-role.kubernetes.io/control-plane": ""}),
    ],
    ids=["ready-worker", "control-plane"],
)
async def test_any_other_silent_machine_stops_the_import(node):
    with pytest.raises(BlockedError) as caught:
        await find_beside_control_plane(node)
    assert caught.value.code is ErrorCode.MACHINE_UNREACHABLE
