"""The handoff of a device in the running controller, and what the other components make of it."""

from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import get_app_name, get_container_id
from gitops_ctl.devices.model.handoff import NODE_MARKER, REQUEST, HandoffPhase, get_handoff_phase
from gitops_ctl.devices.nodes.lifecycle.plan.handoff import RELEASED, check_request, find_rollout_blocker
from gitops_ctl.sync.health.kstatus import compute_health
from gitops_ctl.sync.model import CURRENT
from tests.support.api.rollouts import a_device
from tests.support.devices.access.workers import WorkerHarness, in_planes
from tests.support.devices.nodes.harness import DEVICES, LEASES, NODES, UPGRADES, DeviceHarness, with_device_harness
from tests.support.devices.nodes.objects import NAMESPACE, NETWORK_ACCOUNT
from tests.support.devices.upgrades import planning
from tests.unit.devices.nodes.test_accounts import PODS, RBAC, begin, hold_lease, read_uids
from tests.unit.devices.nodes.test_controller_workers import claimed_leaf
from tests.unit.devices.upgrades.plan.test_selection import planned, selected
from tests.unit.devices.upgrades.validation.test_rules import said

pytestmark = pytest.mark.ci

NODE = f"{NODES}/access-1"
BLOCKED = f"False/{ErrorCode.HANDOFF_BLOCKED.reason}"
HOWTO = Path(__file__).parents[4] / "docs/howto/install.md"


async def request(harness: DeviceHarness) -> str:
    uid = str((await harness.get(NODE))["metadata"]["uid"])
    await harness.device(annotations={REQUEST: uid})
    return uid


async def read_state(harness: DeviceHarness) -> tuple[HandoffPhase, str]:
    await harness.clock.sleep(40.0)
    return get_handoff_phase(await harness.seen()), await harness.condition(RELEASED)


WAITING = (HandoffPhase.SHARED_WRITER_PENDING, "False/SharedWriterPending")
DONE = (HandoffPhase.COMPLETE, "True/HandoffComplete")


async def send_heartbeat(harness: DeviceHarness, *kinds: str, status: str = "True", offset_s: int = 0) -> None:
    at = to_rfc3339(harness.clock.wall() + timedelta(seconds=offset_s))
    conditions: Any = [{"type": kind, "status": status, "lastHeartbeatTime": at} for kind in ("Ready", *kinds)]
    await harness.admin.patch_merge(NODE, {"status": {"conditions": conditions}}, subresource="status")


async def take_over(harness: DeviceHarness) -> tuple[HandoffPhase, str]:
    assert await read_state(harness) == WAITING
    await send_heartbeat(harness)
    return await read_state(harness)


@pytest.mark.slow
def test_only_a_new_ready_heartbeat_of_another_writer_completes_a_handoff() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await request(harness)
        assert await read_state(harness) == WAITING
        assert compute_health(await harness.seen()) == CURRENT
        await send_heartbeat(harness, offset_s=-3600)
        assert await read_state(harness) == WAITING
        await send_heartbeat(harness, status="False")
        assert await read_state(harness) == WAITING
        await send_heartbeat(harness, names.MANAGED_WRITER, offset_s=60)
        await harness.stop()
        await harness.start()
        assert await read_state(harness) == WAITING
        assert (await harness.seen())["metadata"]["finalizers"] == [names.DEVICE_FINALIZER]
        assert await take_over(harness) == DONE
        assert not (await harness.seen())["metadata"].get("finalizers")

    with_device_harness(scenario)


def test_deleting_the_node_completes_a_handoff_without_a_next_owner() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await request(harness)
        assert await read_state(harness) == WAITING
        await harness.admin.delete(NODE)
        assert (await read_state(harness), await harness.get(NODE)) == (DONE, {})

    with_device_harness(scenario)


@pytest.mark.slow
def test_a_released_device_leaves_its_node_and_stays_released() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        foreign = {"key": "example.net/repair", "effect": "NoSchedule"}
        await harness.admin.patch_merge(NODE, {"spec": {"unschedulable": True, "taints": [foreign]}})
        labels, uid = (await harness.get(NODE))["metadata"]["labels"], await request(harness)
        assert await take_over(harness) == DONE
        node = await harness.get(NODE)
        assert (node["metadata"]["annotations"], node["metadata"]["labels"]) == ({NODE_MARKER: uid}, labels)
        assert [taint["key"] for taint in node["spec"]["taints"]] == [foreign["key"], names.UNINITIALIZED]
        assert node["spec"]["unschedulable"]
        assert not (await harness.admin.list_all("/apis/coordination.k8s.io/v1/leases")).items
        assert await read_uids(harness) == {}

        await harness.stop()
        harness.writes.clear()
        await harness.start()
        assert await read_state(harness) == DONE
        await harness.admin.delete(f"{DEVICES}/access-1")
        await harness.clock.sleep(400.0)
        assert (await harness.seen(), await harness.get(NODE), harness.writes) == ({}, node, [])

        await harness.device(annotations={names.ADOPT_NODE_UID: uid})
        await harness.ready()
        assert NODE_MARKER not in (await harness.get(NODE))["metadata"]["annotations"]

    with_device_harness(scenario)


def test_the_workers_keep_the_other_devices_but_lose_the_secret_of_a_released_one() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness)
        await harness.device("access-2", physicalIdentity="FOC2", credentialSecretRef={"name": "other"})
        await request(harness)
        assert await read_state(harness) == WAITING
        role = await harness.get(f"{RBAC}/namespaces/{NAMESPACE}/roles/{NETWORK_ACCOUNT}-secrets")
        assert "login" not in role["rules"][0]["resourceNames"]
        assert (await read_uids(harness), len((await harness.admin.list_all(LEASES)).items)) == (before, 1)

    with_device_harness(scenario)


@pytest.mark.slow
def test_both_workers_leave_a_released_device_alone(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        harness, key = planes.harness, NamespacedName(NAMESPACE, "access-1")
        await planes.switch()
        await planes.switch("access-2", number=2)
        await planes.node()
        network = await planes.network()
        await harness.ready()
        marks = {REQUEST: (await harness.get(NODE))["metadata"]["uid"]}
        await harness.admin.patch_merge(f"{DEVICES}/access-1", {"metadata": {"annotations": marks}})
        assert await read_state(harness) == WAITING
        await harness.clock.sleep(120.0)
        planes.writes.clear()
        await harness.clock.sleep(300.0)
        assert {"access-1" in str(write) for write in planes.writes} == {False}
        assert (network.find_context(key), [context.key.name for context in network.contexts]) == (None, ["access-2"])

    in_planes(tmp_path, scenario)


def test_no_plan_selects_a_released_device() -> None:
    kept, released = planning.device("edge-1"), planning.device("edge-2")
    released["status"]["legacyHandoff"] = {"recordedBy": "gitops-ctl", "phase": "Complete"}
    assert [device.name for device in selected([kept, released], planned()).devices] == ["edge-1"]


def test_a_request_for_another_node_changes_nothing_and_can_be_withdrawn() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await harness.device(annotations={REQUEST: "another"})
        assert await read_state(harness) == (HandoffPhase.NONE, f"False/{ErrorCode.HANDOFF_REJECTED.reason}")
        assert await harness.is_ready()
        await harness.device()
        assert await read_state(harness) == (HandoffPhase.NONE, "")

    with_device_harness(scenario)


def test_a_handoff_waits_for_an_upgrade_then_for_the_lease_then_for_a_pod() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        admin, upgrade = harness.admin, f"{UPGRADES}/leaf-1"
        await claimed_leaf(harness)
        bound = {names.DEVICE_UID: (await harness.seen())["metadata"]["uid"]}
        await admin.patch_merge(upgrade, {"metadata": {"annotations": bound}})
        await hold_lease(harness, "device-write/1")
        await request(harness)
        assert await read_state(harness) == (HandoffPhase.NONE, BLOCKED)

        await admin.patch_merge(upgrade, {"status": {"managerAdmission": {"state": "Settled"}}}, subresource="status")
        assert await read_state(harness) == (HandoffPhase.PREPARING, BLOCKED)
        assert await harness.condition(names.TOPOLOGY_READY) == "False/HandoffInProgress"

        spec: Any = {"nodeName": "access-1", "containers": [{"name": "app", "image": "flash:app.tar"}]}
        pod: Any = await admin.create(
            PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec}
        )
        container: Any = {"name": "app", "containerID": get_container_id(get_app_name(pod["metadata"]["uid"]))}
        await admin.patch_merge(f"{PODS}/app", {"status": {"containerStatuses": [container]}}, subresource="status")
        await hold_lease(harness, None)
        assert await read_state(harness) == (HandoffPhase.PREPARING, BLOCKED)
        assert len((await admin.list_all(LEASES)).items) == 1

        await admin.delete(f"{PODS}/app", grace_s=0)
        assert await read_state(harness) == WAITING

    with_device_harness(scenario)


def test_a_device_that_is_created_with_the_request_is_never_managed() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await harness.policy()
        await harness.device(annotations={REQUEST: "of-a-lost-cluster"})
        await harness.start()
        assert await read_state(harness) == (HandoffPhase.COMPLETE, "True/NotEnrolled")
        assert (await harness.get(NODE), await read_uids(harness)) == ({}, {})
        assert len([call for call in harness.writes if "ciscodevices" in call.path]) == 1
        await harness.device()
        await harness.ready()

    with_device_harness(scenario)


def test_a_node_that_took_the_name_is_not_touched() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        uid = (await harness.get(NODE))["metadata"]["uid"]
        await harness.admin.delete(NODE)
        other = await harness.admin.create(
            NODES, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "access-1"}}
        )
        await harness.device(annotations={REQUEST: uid})
        assert (await read_state(harness), await harness.get(NODE)) == (DONE, other)

    with_device_harness(scenario)


@pytest.mark.parametrize(
    ("record", "is_accepted"),
    [({"phase": "Complete"}, True), ({"state": "Complete"}, True), ({"phase": "LegacyWriterPending"}, False)],
)
def test_a_record_of_cisco_virtual_kubelet_releases_nothing(record: Any, is_accepted: bool) -> None:
    status = {"nodeIdentity": {"nodeUID": "1"}, "legacyHandoff": record}
    device: Any = {"metadata": {"annotations": {REQUEST: "1"}}, "status": status}
    assert (get_handoff_phase(device), check_request(device) is None) == (HandoffPhase.NONE, is_accepted)


@pytest.mark.parametrize(("phase", "is_blocked"), [("Prepared", True), ("PreparedInvalidated", False)])
def test_a_prepared_image_keeps_its_device(phase: str, is_blocked: bool) -> None:
    status = {"phase": phase, "managerAdmission": {"state": "Settled"}}
    upgrade: Any = {"metadata": {"uid": "2", "annotations": {names.DEVICE_UID: "1"}}, "status": status}
    assert bool(find_rollout_blocker({"metadata": {"uid": "1"}}, [upgrade])) is is_blocked


def test_check_accepts_the_request_of_the_how_to_and_names_the_place_of_a_wrong_one() -> None:
    device: Any = a_device()
    section = HOWTO.read_text().split("## Release a device\n")[1]
    device["metadata"] |= yaml.safe_load(section.split("```yaml")[1].split("```")[0])["metadata"]
    assert said(device) == []
    device["metadata"]["annotations"] = {REQUEST: "true"}
    pointer = "/metadata/annotations/topology.cisco.vk~1request-legacy-handoff"
    assert [item[:2] for item in said(device)] == [(ErrorCode.HANDOFF_REJECTED.reason, pointer)]


def test_a_released_device_stays_healthy_for_its_sync_when_its_spec_changes() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await request(harness)
        assert await take_over(harness) == DONE
        await harness.admin.patch_merge(f"{DEVICES}/access-1", {"spec": {"address": "192.0.2.99"}})
        await harness.clock.sleep(40.0)
        assert compute_health(await harness.seen()) == CURRENT

    with_device_harness(scenario)


def test_the_conditions_that_the_next_owner_writes_on_a_device_that_was_never_enrolled_stay() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await harness.policy()
        await harness.device(annotations={REQUEST: "of-a-lost-cluster"})
        await harness.start()
        assert await read_state(harness) == (HandoffPhase.COMPLETE, "True/NotEnrolled")
        (own,) = (await harness.seen())["status"]["conditions"]
        foreign = {"status": {"conditions": [own | {"type": "Ready", "reason": "Connected"}]}}
        await harness.admin.patch_merge(f"{DEVICES}/access-1", foreign, subresource="status")
        await harness.clock.sleep(40.0)
        assert (await harness.seen())["status"] == foreign["status"]

    with_device_harness(scenario)
