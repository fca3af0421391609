"""A released device is managed again once its request is removed."""

import itertools
from datetime import UTC, datetime

import pytest

from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.handoff import (
    CAN_RETURN,
    NODE_MARKER,
    RECORD,
    REQUEST,
    RETURNED_AT,
    HandoffPhase,
    describe_handoff_risks,
    get_handoff_phase,
)
from gitops_ctl.devices.nodes.lifecycle.plan.handoff import RELEASED, plan_after_completion
from tests.support.devices.nodes.harness import DEVICES, LEASES, NODES, Crash, with_device_harness
from tests.unit.devices.nodes.test_accounts import begin
from tests.unit.devices.nodes.test_handoff import DONE, NODE, WAITING, read_state, request, send_heartbeat, take_over
from tests.unit.devices.nodes.test_node_demand import OPTIONAL, require_no_node

CLEARED = {"nodeIdentity", "topologyProjection", "healthObservation"}


async def release(harness):
    await begin(harness)
    uid = await request(harness)
    assert await take_over(harness) == DONE
    return uid


async def require_managed(harness, uid):
    await harness.ready()
    device = await harness.seen()
    node = (await harness.get(NODE))["metadata"]
    assert (device["status"]["nodeIdentity"]["nodeUID"], node["uid"]) == (uid, uid)
    assert (RECORD in device["status"], NODE_MARKER in node["annotations"]) == (False, False)
    assert (device["metadata"]["finalizers"], await harness.condition(RELEASED)) == ([names.DEVICE_FINALIZER], "")
    assert len((await harness.admin.list_all(LEASES)).items) == 1


@pytest.mark.ci
def test_a_device_is_released_and_taken_back_twice_with_one_node():
    async def scenario(harness):
        await begin(harness)
        for _ in range(2):
            uid = await request(harness)
            assert await read_state(harness) == WAITING
            assert not CLEARED & (await harness.seen())["status"].keys()
            assert await take_over(harness) == DONE
            await harness.device()
            await require_managed(harness, uid)
        assert [event[1] for event in harness.told].count("HandoffReversed") == 2

    with_device_harness(scenario)


@pytest.mark.ci
def test_a_manager_that_dies_after_each_of_its_writes_releases_and_takes_back_the_same_node():
    killed_in = []

    def die(call, side):
        if side == "after" and any(kind in call.path for kind in ("/ciscodevices/", "/nodes/", "/leases")):
            raise Crash

    async def survive_until(harness, phase, *, field=""):
        for _ in range(40):
            device = await harness.seen()
            if get_handoff_phase(device) is phase and (not field or field in device["status"]):
                return
            if await harness.crashed(timeout_s=20):
                killed_in.append(get_handoff_phase(await harness.seen()))
                await harness.stop()
                await harness.start()
        pytest.fail(f"the device did not reach {phase!r}")

    async def scenario(harness):
        await begin(harness)
        # A second device keeps the workers, whose replacement is tested elsewhere.
        await harness.device("access-2", physicalIdentity="FOC2")
        await harness.ready("access-2")
        harness.fault = lambda call, side: "access-2" in call.path or die(call, side)
        uid = await request(harness)
        await survive_until(harness, HandoffPhase.SHARED_WRITER_PENDING)
        await harness.clock.sleep(2)
        await send_heartbeat(harness)
        await survive_until(harness, HandoffPhase.COMPLETE)
        await harness.device()
        await survive_until(harness, HandoffPhase.NONE, field="nodeIdentity")

        harness.fault = lambda _call, _side: None
        await harness.stop()
        await harness.start()
        await harness.ready()
        assert (await harness.seen())["status"]["nodeIdentity"]["nodeUID"] == uid

    with_device_harness(scenario)
    assert [phase for phase, _ in itertools.groupby(killed_in)] == [*list(HandoffPhase)[1:], HandoffPhase.NONE]


@pytest.mark.ci
def test_a_device_that_an_earlier_release_left_without_its_request_stays_with_its_owner():
    async def scenario(harness):
        await begin(harness)
        identity = (await harness.seen())["status"]["nodeIdentity"]
        uid = await request(harness)
        assert await take_over(harness) == DONE
        await harness.stop()
        earlier = {"status": {"nodeIdentity": identity, RECORD: {CAN_RETURN: None}}}
        await harness.admin.patch_merge(f"{DEVICES}/access-1", earlier, subresource="status")
        await harness.device()
        await harness.start()
        assert await read_state(harness) == DONE

        await request(harness)
        assert await read_state(harness) == DONE
        assert not CLEARED & (await harness.seen())["status"].keys()
        await harness.device()
        await require_managed(harness, uid)

    with_device_harness(scenario)


@pytest.mark.ci
def test_a_node_that_took_the_name_is_not_adopted_and_a_missing_one_is_created():
    async def scenario(harness):
        await release(harness)
        await harness.admin.delete(NODE)
        metadata = {"name": "access-1", "labels": {names.NODE_TYPE: names.TYPE_VIRTUAL}}
        other = await harness.admin.create(NODES, {"apiVersion": "v1", "kind": "Node", "metadata": metadata})
        await harness.device()
        await harness.clock.sleep(40)
        assert await harness.condition(names.NODE_IDENTITY_READY) == "False/NodeOccupied"
        assert await harness.get(NODE) == other

        await harness.admin.delete(NODE)
        await harness.ready()
        await require_managed(harness, (await harness.get(NODE))["metadata"]["uid"])

    with_device_harness(scenario)


@pytest.mark.ci
def test_a_device_that_needs_no_node_leaves_none_behind():
    async def scenario(harness):
        await release(harness)
        await harness.device(annotations=OPTIONAL)
        await require_no_node(harness)

    with_device_harness(scenario)


@pytest.mark.parametrize(
    ("record", "annotations", "returns"),
    [({CAN_RETURN: True}, {}, True), ({CAN_RETURN: True}, {REQUEST: "1"}, False), ({}, {}, False)],
)
def test_only_a_removal_of_the_request_under_this_release_takes_a_device_back(record, annotations, returns):
    device = {"metadata": {"annotations": annotations}, "status": {RECORD: {"phase": "Complete", **record}}}
    patch = plan_after_completion(device, now=datetime(2026, 3, 1, tzinfo=UTC)) or {}
    assert (RETURNED_AT in patch.get(RECORD, {})) is returns


def test_the_plan_names_a_release_and_a_return():
    managed = {"metadata": {"name": "access-1"}}
    released = {"metadata": {"annotations": {REQUEST: "1"}}}
    changes = [(managed, released), (released, managed), (released, released), (released, {}), (managed, managed)]
    assert [len(list(describe_handoff_risks("access-1", *change))) for change in changes] == [1, 1, 0, 0, 0]
