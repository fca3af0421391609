"""A device's conditions, phase, taint and evidence over successive reconciles."""

from datetime import datetime, timedelta
from typing import Any

import pytest

from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.health import conditions_hash, get_evidence_time
from gitops_ctl.devices.model.identity import device_identity_hash
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.nodes.lifecycle.plan.conditions import TopologyState
from gitops_ctl.devices.nodes.lifecycle.plan.health import (
    EvidenceNeeds,
    get_freshness_limit,
    parse_evidence_needs,
    seconds_until_due,
)
from gitops_ctl.devices.nodes.lifecycle.plan.identity import IdentityClaim
from gitops_ctl.devices.nodes.lifecycle.plan.maintenance import MaintenanceStep
from gitops_ctl.devices.nodes.lifecycle.plan.node import (
    BoundWorker,
    DesiredNode,
    build_node,
    plan_node_patch,
    plan_projection,
)
from gitops_ctl.devices.nodes.lifecycle.plan.worker_revision import RevisionProof
from gitops_ctl.devices.nodes.lifecycle.status import DeviceResult, build_status, build_status_patch
from gitops_ctl.devices.nodes.reasons import DeviceProblem, DeviceReason
from tests.doubles.apiserver.patches import merge_patched
from tests.support.devices.nodes.objects import NODE_UID, NOW, device, policy

APP, NETWORK = BoundWorker("system:app"), BoundWorker("system:network")
IDLE = MaintenanceStep(False, None, Condition(names.MAINTENANCE_READY, "True", DeviceReason.IDLE, "idle"))
VALIDATED = Condition(names.GNOI_READY, "True", DeviceReason.VALIDATED, "good")
REVISION = "sha256:" + "1" * 64
PROVEN = RevisionProof({"observedRevision": REVISION, "podUID": "pod-uid-1"}, "")


class NodeStatusHarness:
    """One device and its Node, reconciled on a manual clock."""

    def __init__(self, obj: Any = None) -> None:
        self.device: Any = obj or device()
        self.policy = policy()
        self.now: datetime = NOW
        self.node: Any = None
        self.identity: DeviceProblem | None = None
        self.gnoi = VALIDATED
        self.freshness_s = 300

    @property
    def topology(self) -> TopologyState:
        projection, problem = plan_projection(self.device, self.policy)
        stored = get_object(self.device, "status", "topologyProjection")
        recorded = get_str(stored, "lastSuccessfulTime")
        is_current = projection is not None and stored.get("effectiveLabelHash") == projection.hash
        return TopologyState(
            device=self.device,
            node=self.node,
            identity=self.identity,
            problem=problem,
            projection=projection,
            projected_at=datetime.fromisoformat(recorded) if is_current else None,
        )

    def step(self, seconds: int = 1, *, has_node_worker: bool = True) -> Any:
        """Reconcile the Node and then the status. Return the status patch."""
        self.now += timedelta(seconds=seconds)
        result = self.topology
        if self.node is None and result.projection is not None:
            self.node = build_node(self.device, result.projection, app=APP, network=NETWORK)
            self.node["metadata"] |= {"uid": NODE_UID, "resourceVersion": "20"}
        if self.node is not None:
            desired = DesiredNode(
                projection=result.projection,
                app=APP,
                network=NETWORK,
                guard=bool(result.get_guard_reason()[1]),
                maintenance=False,
            )
            self.node = merge_patched(self.node, plan_node_patch(self.device, self.node, desired) or {})
        status = build_status(
            DeviceResult(
                topology=self.topology,
                maintenance=IDLE,
                gnoi=self.gnoi,
                app=PROVEN,
                network=PROVEN,
                now=self.now,
                freshness_s=self.freshness_s,
                has_node_worker=has_node_worker,
            )
        )
        patch: Any = build_status_patch(self.device, status)
        self.device = merge_patched(self.device, {"status": patch})
        return patch or None

    def pulse(self, *, ready: str = "True", since: datetime = NOW, chassis: str = "foc-access-1") -> None:
        """The worker writes the Node's status."""
        at = to_rfc3339(self.now)
        writer = {
            "type": names.MANAGED_WRITER,
            "status": "True",
            "reason": names.MANAGED_WRITER_REASON,
            "lastHeartbeatTime": at,
            "lastTransitionTime": to_rfc3339(NOW),
        }
        kubelet = {"type": "Ready", "status": ready, "lastHeartbeatTime": at, "lastTransitionTime": to_rfc3339(since)}
        self.node["status"] = {"nodeInfo": {"machineID": chassis}, "conditions": [kubelet, writer]}

    def settle(self) -> NodeStatusHarness:
        """Until the device is ready."""
        for _ in range(3):
            self.step()
            self.pulse()
        self.step()
        self.step()
        assert self.status["phase"] == "Ready"
        return self

    @property
    def status(self) -> Any:
        return self.device["status"]

    def condition(self, kind: str) -> tuple[str, str]:
        [result] = [each for each in self.status["conditions"] if each["type"] == kind]
        return result["status"], result["reason"]

    @property
    def is_guarded(self) -> bool:
        return any(each["key"] == names.UNINITIALIZED for each in self.node["spec"]["taints"])


def test_a_device_goes_from_pending_by_provisioning_to_ready_and_the_guard_goes_last() -> None:
    scenario = NodeStatusHarness()
    scenario.step()
    assert (scenario.status["phase"], scenario.is_guarded) == ("Pending", True)
    assert scenario.status["nodeIdentity"]["physicalIdentity"] == "foc-access-1"
    assert "healthObservation" not in scenario.status
    scenario.step()
    assert (scenario.status["phase"], scenario.is_guarded) == ("Provisioning", True)
    assert scenario.condition(names.NODE_IDENTITY_READY) == ("True", "UIDBound")
    assert scenario.condition(names.TOPOLOGY_READY) == ("False", "ManagedWriterHandoffPending")
    scenario.pulse()
    scenario.step()
    assert not scenario.is_guarded
    assert scenario.condition(names.TOPOLOGY_READY) == ("True", "ProjectionComplete")
    assert scenario.condition(names.TOPOLOGY_INCOMPLETE) == ("False", "ProjectionComplete")
    assert scenario.condition(names.TOPOLOGY_CONFLICT) == ("False", "ProjectionComplete")
    assert scenario.status["phase"] == "Ready"


def test_a_settled_device_is_not_written_before_its_evidence_is_due() -> None:
    scenario = NodeStatusHarness().settle()
    for _ in range(30):
        scenario.pulse()
        assert scenario.step(3) is None
    scenario.pulse()
    written = scenario.step(10)
    assert set(written) == {"healthObservation"}
    assert set(written["healthObservation"]) == {"observedAt", "nodeReadyHeartbeatTime", "conditionObservations"}


def test_evidence_is_good_by_the_gates_own_reading() -> None:
    scenario = NodeStatusHarness().settle()
    first_pulse = NOW + timedelta(seconds=1)
    assert get_evidence_time(decode_device(scenario.device), decode_node(scenario.node)) == first_pulse
    health = scenario.status["healthObservation"]
    assert health["deviceConditionsHash"] == conditions_hash("Ready", scenario.status["conditions"])
    assert {each["type"] for each in health["conditionObservations"]} == set(names.REQUIRED_CONDITIONS)


def test_a_silent_node_gets_no_newer_evidence() -> None:
    scenario = NodeStatusHarness().settle()
    assert scenario.step(1000) is not None  # the last heartbeat came after the snapshot
    assert scenario.step(1000) is None


def test_a_node_that_became_ready_again_is_observed_at_once() -> None:
    scenario = NodeStatusHarness().settle()
    scenario.pulse(ready="Unknown", since=scenario.now)
    assert scenario.step() is None
    scenario.now += timedelta(seconds=5)
    scenario.pulse(since=scenario.now)
    assert scenario.step(0)["healthObservation"]["nodeReadyHeartbeatTime"] == to_rfc3339(scenario.now)


def test_a_changed_condition_is_observed_in_the_same_write() -> None:
    scenario = NodeStatusHarness().settle()
    scenario.gnoi = Condition(names.GNOI_READY, "False", DeviceReason.WORKER_ROLLOUT_PENDING, "rotated")
    written = scenario.step()
    assert {"conditions", "healthObservation"} <= set(written)
    health = scenario.status["healthObservation"]
    assert health["deviceConditionsHash"] == conditions_hash("Ready", scenario.status["conditions"])


def test_an_approved_reclassification_guards_the_node_until_the_writer_answers() -> None:
    scenario = NodeStatusHarness().settle()
    scenario.device["metadata"]["labels"][names.ZONE] = "hall-2"
    scenario.step()
    assert scenario.condition(names.TOPOLOGY_CONFLICT) == ("True", "ReclassificationNotApproved")
    assert (scenario.status["phase"], scenario.is_guarded) == ("Error", True)
    assert scenario.node["metadata"]["labels"][names.ZONE] == "hall-1"
    former = scenario.status["topologyProjection"]["effectiveLabelHash"]
    scenario.device["metadata"]["annotations"] = {names.APPROVE_RECLASSIFICATION: former}
    scenario.step()
    assert scenario.node["metadata"]["labels"][names.ZONE] == "hall-2"
    scenario.step()
    assert scenario.is_guarded
    assert scenario.condition(names.TOPOLOGY_READY) == ("False", "ManagedWriterHandoffPending")
    scenario.pulse()
    scenario.step()
    scenario.step()
    assert (scenario.status["phase"], scenario.is_guarded) == ("Ready", False)


def test_a_missing_label_is_incomplete_and_makes_no_node() -> None:
    obj = device()
    del obj["metadata"]["labels"][names.ZONE]
    scenario = NodeStatusHarness(obj)
    scenario.step()
    assert scenario.node is None
    assert scenario.condition(names.TOPOLOGY_INCOMPLETE) == ("True", "RequiredLabelsMissing")
    assert scenario.condition(names.TOPOLOGY_READY) == ("False", "TopologyIncomplete")
    assert scenario.status["phase"] == "Error"


def test_a_legacy_member_that_disagrees_is_a_conflict() -> None:
    obj = device()
    obj["spec"]["zone"] = "elsewhere"
    scenario = NodeStatusHarness(obj)
    scenario.step()
    assert scenario.condition(names.TOPOLOGY_CONFLICT) == ("True", "LegacyTopologyDisagrees")


def test_without_a_node_worker_a_bound_device_is_ready_and_its_node_stays_guarded() -> None:
    scenario = NodeStatusHarness()
    scenario.step(has_node_worker=False)
    assert scenario.status["phase"] == "Pending"
    scenario.step(has_node_worker=False)
    assert (scenario.status["phase"], scenario.is_guarded) == ("Ready", True)
    assert scenario.condition(names.TOPOLOGY_READY)[0] == "False"


def test_another_chassis_on_the_node_puts_the_guard_back() -> None:
    scenario = NodeStatusHarness().settle()
    scenario.pulse(chassis="foc-other")
    scenario.step()
    assert scenario.is_guarded
    assert scenario.condition(names.TOPOLOGY_READY) == ("False", "InitializationGuardActive")
    assert scenario.status["phase"] == "Provisioning"
    assert scenario.status["nodeIdentity"]["physicalIdentity"] == "foc-access-1"


def test_an_identity_problem_is_an_error_with_its_reason() -> None:
    scenario = NodeStatusHarness()
    scenario.identity = DeviceProblem(DeviceReason.IDENTITY_DUPLICATE, "campus/one has it")
    scenario.step()
    assert scenario.condition(names.NODE_IDENTITY_READY) == ("False", "PhysicalIdentityDuplicate")
    assert scenario.status["phase"] == "Error"
    assert "nodeIdentity" not in scenario.status


def test_a_deleted_device_is_deleting_whatever_else_holds() -> None:
    scenario = NodeStatusHarness().settle()
    scenario.device["metadata"]["deletionTimestamp"] = "2026-02-01T01:00:00Z"
    scenario.step()
    assert scenario.status["phase"] == "Deleting"


def test_members_of_other_writers_stay() -> None:
    scenario = NodeStatusHarness().settle()
    others = {"topologyLock": {"state": "Active"}, "workerReport": {"podUID": "x"}, "preflight": [{"rolloutUID": "r"}]}
    scenario.device["status"] |= others
    scenario.pulse()
    scenario.step(200)
    assert others.items() <= scenario.status.items()


def sample(scenario: NodeStatusHarness, sequence: int = 1, **members: Any) -> Any:
    at = to_rfc3339(scenario.now)
    return {
        "workerPodUID": "pod-uid-1",
        "collectionStartedAt": at,
        "collectionEndedAt": at,
        "observedAt": at,
        "sampleSequence": sequence,
        "complete": True,
        "producerRevision": REVISION,
        "deviceIdentityHash": device_identity_hash("foc-access-1"),
        "interfaces": [{"name": "TenGigabitEthernet1/1/1", "operUp": True}],
        **members,
    }


def accepted(scenario: NodeStatusHarness, obj: Any) -> Any:
    scenario.status["healthObservation"]["network"] = obj
    scenario.step()
    assert scenario.status["healthObservation"]["network"] == obj
    return scenario.status["healthObservation"].get("acceptedNetwork")


def test_a_sample_of_the_proven_worker_is_accepted_once_and_a_newer_one_replaces_it_whole() -> None:
    scenario = NodeStatusHarness().settle()
    first = sample(scenario, neighbors=[])
    assert accepted(scenario, first) == first
    assert scenario.step() is None
    second = sample(scenario, 2)
    assert accepted(scenario, second) == second


def test_a_sample_renews_the_snapshot_only_with_a_new_heartbeat() -> None:
    scenario = NodeStatusHarness().settle()
    scenario.pulse()
    accepted(scenario, sample(scenario))
    renewed = scenario.status["healthObservation"]["observedAt"]
    assert renewed == to_rfc3339(scenario.now)
    second = sample(scenario, 2)
    assert accepted(scenario, second) == second
    assert scenario.status["healthObservation"]["observedAt"] == renewed


@pytest.mark.parametrize(
    "members",
    [
        {"workerPodUID": "pod-uid-0"},
        {"producerRevision": "sha256:0"},
        {"deviceIdentityHash": device_identity_hash("foc-other")},
        {"complete": False},
        {"collectionStartedAt": "2026-01-01T00:00:00Z"},
        {"interfaces": [{"name": "x", "operUp": True}, {"name": "x", "operUp": False}]},
    ],
    ids=["pod", "revision", "chassis", "incomplete without a reason", "slow", "ambiguous"],
)
def test_a_doubtful_sample_leaves_the_accepted_one(members: Any) -> None:
    scenario = NodeStatusHarness().settle()
    first = sample(scenario)
    assert accepted(scenario, first) == first
    assert accepted(scenario, sample(scenario, 2, **members)) == first


@pytest.mark.parametrize(("age_s", "left_s"), [(0, 110), (99, 11), (100, 0)])
def test_the_timer_of_a_sampled_device_leaves_time_for_the_next_sample(age_s: int, left_s: int) -> None:
    health: Any = {"observedAt": to_rfc3339(NOW), "acceptedNetwork": {"sampleSequence": 1}}
    assert seconds_until_due(health, now=NOW + timedelta(seconds=age_s), freshness_s=300) == left_s


def test_an_older_sample_of_the_same_pod_is_not_accepted_again() -> None:
    scenario = NodeStatusHarness().settle()
    newest = sample(scenario, 7)
    accepted(scenario, newest)
    assert accepted(scenario, sample(scenario, 6)) == newest


def test_the_limit_in_force_is_the_smallest_of_policy_and_rollouts_that_name_the_device() -> None:
    named = EvidenceNeeds("campus", frozenset({"device-uid-1"}), 60)
    other = EvidenceNeeds("campus", frozenset({"device-uid-2"}), 30)
    planned = EvidenceNeeds("campus", None, 90)
    elsewhere = EvidenceNeeds("branch", None, 30)
    assert get_freshness_limit(IdentityClaim.from_device(device()), policy_s=300, rollouts=[]) == 300
    assert get_freshness_limit(IdentityClaim.from_device(device()), policy_s=300, rollouts=[other, elsewhere]) == 300
    assert get_freshness_limit(IdentityClaim.from_device(device()), policy_s=300, rollouts=[named, other]) == 60
    assert get_freshness_limit(IdentityClaim.from_device(device()), policy_s=300, rollouts=[planned]) == 90
    assert get_freshness_limit(IdentityClaim.from_device(device()), policy_s=40, rollouts=[named]) == 40


def test_a_stricter_epoch_of_a_rollout_elsewhere_holds_for_the_whole_fleet() -> None:
    strict = EvidenceNeeds("branch", frozenset({"device-uid-9"}), 300, policy_s=120)
    loose = EvidenceNeeds("branch", frozenset({"device-uid-9"}), 30, policy_s=3600)
    assert get_freshness_limit(IdentityClaim.from_device(device()), policy_s=3600, rollouts=[strict, loose]) == 120
    named = EvidenceNeeds("campus", frozenset({"device-uid-1"}), 60, policy_s=3600)
    assert get_freshness_limit(IdentityClaim.from_device(device()), policy_s=3600, rollouts=[strict, named]) == 60


def test_a_rollout_asks_until_it_has_ended() -> None:
    plan = {"health": {"maxObservationAgeSeconds": 60}, "image": {"sources": [{"urlSecretRef": {"name": "sftp"}}, {}]}}
    obj: Any = {"metadata": {"namespace": "campus"}, "spec": {"plan": plan}, "status": {"phase": "Executing"}}
    assert parse_evidence_needs(obj) == EvidenceNeeds("campus", None, 60, frozenset({"sftp"}))
    obj["status"]["frozenPlan"] = {"targets": [{"deviceUID": "device-uid-1"}]}
    assert parse_evidence_needs(obj) == EvidenceNeeds("campus", frozenset({"device-uid-1"}), 60, frozenset({"sftp"}))
    obj["status"]["effectivePolicy"] = {"epoch": 2, "policy": {"healthFreshnessSeconds": 90}}
    result = parse_evidence_needs(obj)
    assert result is not None
    assert result.policy_s == 90
    obj["status"]["phase"] = "Succeeded"
    assert parse_evidence_needs(obj) is None


def test_seconds_left_count_to_a_third_of_the_limit() -> None:
    observed = {"observedAt": to_rfc3339(NOW)}
    assert seconds_until_due(observed, now=NOW + timedelta(seconds=40), freshness_s=300) == 60
    assert seconds_until_due(observed, now=NOW + timedelta(seconds=400), freshness_s=300) == 0
    assert seconds_until_due(observed, now=NOW - timedelta(hours=1), freshness_s=300) == 100
    assert seconds_until_due({}, now=NOW, freshness_s=300) == 100


def test_an_incomplete_sample_is_accepted_and_left_to_the_plan() -> None:
    scenario = NodeStatusHarness().settle()
    accepted(scenario, sample(scenario))
    partial = sample(scenario, 2, complete=False, unknownReason="timeout")
    assert accepted(scenario, partial) == partial
