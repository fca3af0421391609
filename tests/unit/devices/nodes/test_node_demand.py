"""A device that asks for it has a Node only while a job needs one."""

import pytest

from gitops_ctl.api.names import ANNOTATION_NODE, NODE_WHEN_NEEDED
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device, is_node_optional
from gitops_ctl.devices.model.health import HealthProblem, get_evidence_time
from gitops_ctl.devices.nodes.deployments.demand import LINGER_S
from gitops_ctl.devices.nodes.lifecycle.plan.health import parse_evidence_needs
from gitops_ctl.kube.resources import LEASE, ROLLOUT
from tests.support.api.devices import a_lock
from tests.support.api.rollouts import a_device, a_rollout
from tests.support.devices.access.workers import in_planes
from tests.support.devices.nodes.harness import DEVICES, NODES, Crash, with_device_harness
from tests.support.devices.nodes.objects import NAMESPACE
from tests.unit.devices.upgrades.validation.test_rules import said

OPTIONAL = {ANNOTATION_NODE: NODE_WHEN_NEEDED}
NODE = f"{NODES}/access-1"


async def begin(harness):
    await harness.policy()
    await harness.device(annotations=OPTIONAL)
    await harness.start()


async def start_rollout(harness, name="first"):
    await harness.admin.create(
        ROLLOUT.path(NAMESPACE), {**a_rollout(), "metadata": {"name": name, "namespace": NAMESPACE}}
    )


async def end_rollout(harness, name="first"):
    await harness.admin.patch_merge(
        ROLLOUT.path(NAMESPACE, name), {"status": {"phase": "Succeeded"}}, subresource="status"
    )


async def require_no_node(harness):
    await harness.clock.sleep(4 * LINGER_S)
    status = (await harness.seen())["status"]
    leases = (await harness.admin.list_all(LEASE.path())).items
    assert (await harness.get(NODE), status["phase"], "nodeIdentity" in status) == ({}, "Ready", False)
    assert await harness.condition(names.TOPOLOGY_READY) == "False/NodeNotNeeded"
    assert [lease["metadata"]["annotations"][names.LEASE_PURPOSE] for lease in leases] == [names.LEASE_MUTATION]


def test_the_node_comes_and_goes_with_each_rollout():
    async def scenario(harness):
        await begin(harness)
        await require_no_node(harness)
        harness.told.clear()

        for name in ("first", "second"):
            await start_rollout(harness, name)
            await harness.ready()
            bound = (await harness.seen())["status"]["nodeIdentity"]["nodeUID"]
            assert (await harness.get(NODE))["metadata"]["uid"] == bound
            await end_rollout(harness, name)
            await require_no_node(harness)
        assert [event for event in harness.told if "Warning" in event] == []

        harness.writes.clear()
        await harness.clock.sleep(1500)
        assert harness.writes == []

    with_device_harness(scenario)


@pytest.mark.ci
def test_the_cabling_is_sampled_without_a_node_and_proves_no_health(tmp_path):
    async def scenario(planes):
        harness = planes.harness
        await planes.switch()
        await harness.admin.patch_merge(f"{DEVICES}/access-1", {"metadata": {"annotations": OPTIONAL}})
        await planes.node()
        await planes.network()
        await require_no_node(harness)
        before = decode_device(await harness.seen()).health.accepted or {}

        await harness.clock.sleep(400)
        device = decode_device(await harness.seen())
        assert device.health.accepted["sampleSequence"] > before.get("sampleSequence", 0)
        assert device.health.accepted["interfaces"]
        assert isinstance(get_evidence_time(device, None), HealthProblem)

        await start_rollout(harness)
        await harness.ready()

    in_planes(tmp_path, scenario)


def test_a_locked_device_keeps_its_node_after_the_rollout():
    async def scenario(harness):
        await begin(harness)
        await start_rollout(harness)
        await harness.ready()
        uid = (await harness.get(NODE))["metadata"]["uid"]
        lock = {"status": {"topologyLock": a_lock()}}
        await harness.admin.patch_merge(f"{DEVICES}/access-1", lock, subresource="status")
        await end_rollout(harness)
        await harness.clock.sleep(4 * LINGER_S)
        assert (await harness.get(NODE))["metadata"]["uid"] == uid

        for change in ({"state": "Releasing"}, None):
            released = {"status": {"topologyLock": change}}
            await harness.admin.patch_merge(f"{DEVICES}/access-1", released, subresource="status")
        await require_no_node(harness)

    with_device_harness(scenario)


@pytest.mark.ci
@pytest.mark.parametrize("is_needed_again", [False, True])
@pytest.mark.parametrize("last_write", ["ciscodevices", "leases", "nodes"])
def test_a_manager_that_dies_while_it_removes_the_node_leaves_nothing_stuck(last_write, is_needed_again):
    def die(call, side):
        if side == "after" and f"/{last_write}/" in call.path:
            raise Crash

    async def scenario(harness):
        await begin(harness)
        await start_rollout(harness)
        await harness.ready()
        await harness.clock.sleep(LINGER_S)
        harness.fault = die
        await end_rollout(harness)
        assert await harness.crashed()
        await harness.stop()
        assert "nodeIdentity" not in (await harness.seen())["status"]

        harness.fault = lambda _call, _side: None
        if is_needed_again:
            await start_rollout(harness, "second")
        await harness.start()
        await (harness.ready() if is_needed_again else require_no_node(harness))

    with_device_harness(scenario)


def test_a_machine_with_the_name_of_the_switch_is_left_alone():
    async def scenario(harness):
        machine = await harness.admin.create(
            NODES, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "access-1"}}
        )
        await begin(harness)
        await harness.clock.sleep(LINGER_S)
        assert (await harness.seen())["status"]["phase"] == "Ready"

        await start_rollout(harness)
        await harness.clock.sleep(LINGER_S)
        assert await harness.condition(names.NODE_IDENTITY_READY) == "False/NodeOccupied"
        await end_rollout(harness)
        await harness.clock.sleep(4 * LINGER_S)
        assert await harness.get(NODE) == machine

    with_device_harness(scenario)


@pytest.mark.parametrize(
    ("annotations", "spec", "is_optional"),
    [
        (OPTIONAL, {}, True),
        ({}, {}, False),
        (OPTIONAL, {"appHosting": {"namespaces": []}}, False),
        ({**OPTIONAL, names.ADOPT_NODE_UID: "1"}, {}, False),
    ],
)
def test_existing_adopted_and_hosting_nodes_stay(annotations, spec, is_optional):
    assert is_node_optional({"metadata": {"annotations": annotations}, "spec": spec}) is is_optional


@pytest.mark.parametrize(
    ("phase", "targets", "needed"),
    [("Executing", ["a"], ["a", "b"]), ("Failed", ["a"], ["a"]), ("Failed", [], ["a", "b"])],
)
def test_a_failed_rollout_keeps_only_the_nodes_of_its_targets(phase, targets, needed):
    plan = {"targets": [{"deviceUID": uid} for uid in targets]}
    needs = parse_evidence_needs({"status": {"phase": phase, "frozenPlan": plan}})
    assert [uid for uid in "ab" if needs.needs_node(uid)] == needed


def test_check_names_a_wrong_value():
    device = a_device()
    device["metadata"]["annotations"] = OPTIONAL
    assert said(device) == []
    device["metadata"]["annotations"] = {ANNOTATION_NODE: "never"}
    assert [item[1] for item in said(device)] == ["/metadata/annotations/gitops-ctl.dev~1node"]
