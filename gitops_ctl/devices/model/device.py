"""Typed view of a CiscoDevice.

Decoding never fails: a malformed field counts as absent, and an absent field proves nothing. It runs for every device
in the fleet, so network samples stay JSON until `network_gate.parse_sample` needs them.
"""

from collections.abc import Mapping
from datetime import datetime
from typing import Final

from msgspec import Struct, field

from gitops_ctl.api.names import ANNOTATION_NODE, ANNOTATION_OWNER_ID, ANNOTATION_SAMPLE_ROUTING, NODE_WHEN_NEEDED
from gitops_ctl.api.write_holds import parse_owning_sync
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import (
    Record,
    decode_list,
    decode_optional,
    decode_record,
    get_str_field,
    get_str_map,
)
from gitops_ctl.core.json_value import JsonObject, get_int, get_object
from gitops_ctl.devices.model.handoff import HandoffPhase, get_handoff_phase
from gitops_ctl.devices.model.names import ADOPT_NODE_UID

MAINTENANCE_PHASES: Final = frozenset({"Acknowledged", "Active"})
"""Session phases in which budgets count the device as unavailable."""
LOCK_ACTIVE: Final = "Active"
LOCK_RELEASING: Final = "Releasing"
JOURNAL_READY: Final = "Ready"


class DeviceCondition(Record, frozen=True):
    """One entry of a CiscoDevice's `status.conditions`."""

    type: str
    status: str
    observed_generation: int
    reason: str
    message: str


class NodeIdentity(Record, frozen=True):
    """The Node and chassis that the device is bound to."""

    node_name: str
    node_uid: str
    device_uid: str
    physical_identity: str


class ProjectionStatus(Record, frozen=True):
    """The hash of the device labels that were last copied to its Node, and when that last succeeded."""

    label_hash: str = field(name="effectiveLabelHash")
    last_successful: datetime | None = field(name="lastSuccessfulTime")


class ConditionObservation(Record, frozen=True):
    """The status and generation of a device condition when its producer last checked it, and the time of that check."""

    type: str
    status: str
    observed_generation: int
    observed_at: datetime | None


class HealthObservation(Record, frozen=True):
    """The manager's last record of a device's health: the Node's heartbeat and the checks of its conditions.

    `network` is the worker's latest sample of interfaces and neighbors, and `accepted` the one that the manager
    accepted.
    """

    observed_at: datetime | None
    heartbeat: datetime | None = field(name="nodeReadyHeartbeatTime")
    conditions_hash: str = field(name="deviceConditionsHash")
    observations: tuple[ConditionObservation, ...] = field(name="conditionObservations")
    network: JsonObject | None
    accepted: JsonObject | None = field(name="acceptedNetwork")


class TopologyLock(Record, frozen=True):
    """A rollout's lock on a device, with the generation, Node and labels that must not change while it is held."""

    state: str
    policy_epoch: int
    acquisition_id: str
    campaign_namespace: str
    campaign_name: str
    campaign_uid: str
    plan_hash: str
    reservation_id: str
    device_uid: str
    device_generation: int
    node_uid: str
    projection_hash: str
    acquired_at: datetime | None


class LeaseRef(Record, frozen=True):
    """The Lease of a maintenance session and its holder."""

    namespace: str
    name: str
    uid: str
    holder: str


class OperationRef(Record, frozen=True):
    """The upgrade that a maintenance session is for."""

    namespace: str
    name: str
    uid: str


class MaintenanceSession(Record, frozen=True):
    """The manager's answer, in a CiscoDevice's status, to an upgrade's request to take the device into maintenance."""

    phase: str
    protocol_version: str
    purpose: str
    session_token: str
    lease: LeaseRef
    operation: OperationRef
    device_uid: str
    node_name: str
    node_uid: str
    requested_at: datetime | None
    control_revision: int
    message: str

    @property
    def is_maintenance(self) -> bool:
        """True if budgets count the device as in maintenance."""
        return self.phase in MAINTENANCE_PHASES


class WorkerRevision(Record, frozen=True):
    """Record of which worker Pod loaded which revision of its settings and Secrets, and which revision is desired.

    `ready_at` is a heartbeat time for the node worker, and the Pod's ready time for the network worker.
    """

    desired: str = field(name="desiredRevision")
    observed: str = field(name="observedRevision")
    deployment_uid: str
    pod_uid: str
    pod_started: datetime | None = field(name="podStartTime")
    ready_at: datetime | None = field(name="readyHeartbeatTime")
    observed_at: datetime | None

    @property
    def is_proven(self) -> bool:
        """True if an identified Pod has loaded the desired revision, and was ready at or after its start."""
        if not self.desired or self.desired != self.observed or not self.deployment_uid or not self.pod_uid:
            return False
        return self.pod_started is not None and self.ready_at is not None and self.ready_at >= self.pod_started


class JournalStatus(Record, frozen=True):
    """The reported state of the journal in which the network worker records each upgrade step before it sends it."""

    id: str
    sequence: int
    state: str


class WorkerReport(Record, frozen=True):
    """The network worker's report of what it loaded for the device."""

    pod_uid: str
    message: str
    image_source_allow: tuple[str, ...]
    journal: JournalStatus | None


APPS_NOT_ACCEPTED: Final = "DeviceWorkloadsRunning"
"""Reason: a reload would restart a hosted application, and no approval accepts that."""


NO_FLASH_SPACE: Final = "FlashSpaceInsufficient"
UNKNOWN_SOURCE: Final = "ContentNotBound"


class PreflightCheck(Record, frozen=True):
    """One preflight check. `status` is Pass, Warn, Fail or Unknown."""

    name: str
    status: str
    message: str
    reason: str = ""


class Preflight(Record, frozen=True):
    """The results of a device's read-only checks before one rollout. `result` is Passed, Warned or Failed."""

    rollout_uid: str
    plan_hash: str
    observed_at: datetime | None
    worker_pod_uid: str
    worker_revision: str
    result: str
    image_size: int
    running_version: str
    checks: tuple[PreflightCheck, ...]
    hosted_apps: tuple[str, ...] = ()
    removals: tuple[str, ...] = ()
    reload_sent: bool = False

    @property
    def has_passed(self) -> bool:
        """Whether the device may be admitted. One that the rollout has reloaded must be, so that it gets finished."""
        return self.result in ("Passed", "Warned") or self.reload_sent

    @property
    def acceptable_reasons(self) -> set[str]:
        """The reasons of the failed checks that an approval mends, by accepting `hosted_apps` and `removals`."""
        restarts = {APPS_NOT_ACCEPTED} if self.hosted_apps else set()
        return restarts | {NO_FLASH_SPACE, UNKNOWN_SOURCE} if self.removals else restarts

    @property
    def is_approvable(self) -> bool:
        """Whether the device passes once an approval accepts the restart of `hosted_apps`, and the `removals`."""
        reasons = {check.reason for check in self.checks if check.status in ("Fail", "Unknown")}
        return self.result != "Failed" or self.reload_sent or (bool(reasons) and reasons <= self.acceptable_reasons)


class Retirement(Record, frozen=True):
    """Record that two people declared the chassis permanently gone."""

    rollout_name: str
    rollout_uid: str
    leaf_uid: str
    persons: tuple[str, ...]
    commit: str
    at: datetime | None


class Device(Struct, frozen=True):
    """A decoded CiscoDevice.

    `physical_identity` is the declared value. `node_name` defaults to the device's name. `spec` and `status` are raw
    JSON.
    """

    namespace: str
    name: str
    uid: str
    generation: int
    resource_version: str
    labels: Mapping[str, str]
    annotations: Mapping[str, str]
    driver: str
    physical_identity: str
    node_name: str
    phase: str
    conditions: tuple[DeviceCondition, ...]
    node_identity: NodeIdentity | None
    projection: ProjectionStatus | None
    health: HealthObservation | None
    lock: TopologyLock | None
    session: MaintenanceSession | None
    worker_revision: WorkerRevision | None
    network_worker_revision: WorkerRevision | None
    worker_report: WorkerReport | None
    preflight: tuple[Preflight, ...]
    retired: Retirement | None
    deleting: bool
    spec: JsonObject
    status: JsonObject
    handoff: HandoffPhase = HandoffPhase.NONE
    is_node_optional: bool = False

    @property
    def awaits_node(self) -> bool:
        """True if the device is in order, and gets its Node as soon as a rollout exists."""
        return self.is_node_optional and self.node_identity is None and self.phase == "Ready"

    @property
    def owning_sync(self) -> NamespacedName | None:
        """The Sync that owns this device according to its annotation, or None. Its pauses hold the device's writes."""
        return parse_owning_sync(self.annotations.get(ANNOTATION_OWNER_ID, ""))

    @property
    def is_journal_lost(self) -> bool:
        """True if the worker reports that its journal of this device's upgrade steps is not `Ready`."""
        journal = self.worker_report.journal if self.worker_report is not None else None
        return journal is not None and journal.state != JOURNAL_READY

    @property
    def samples_routing(self) -> bool:
        return self.annotations.get(ANNOTATION_SAMPLE_ROUTING) == "true"

    def condition(self, kind: str) -> DeviceCondition | None:
        """Return the condition of the given type, if any."""
        return next((item for item in self.conditions if item.type == kind), None)

    def get_preflight(self, rollout_uid: str) -> Preflight | None:
        """Return the preflight for the given rollout, if any."""
        return next((item for item in self.preflight if item.rollout_uid == rollout_uid), None)


def is_node_optional(device: JsonObject) -> bool:
    """Return True if a CiscoDevice has a Node only during upgrades.

    One that hosts applications always has one, and an adopted Node is never deleted for being idle.
    """
    annotations = get_object(device, "metadata", "annotations")
    is_asked = annotations.get(ANNOTATION_NODE) == NODE_WHEN_NEEDED
    return is_asked and ADOPT_NODE_UID not in annotations and not get_object(device, "spec", "appHosting")


def decode_device(obj: JsonObject) -> Device:
    """Decode a CiscoDevice object."""
    meta = get_object(obj, "metadata")
    spec = get_object(obj, "spec")
    status = get_object(obj, "status")
    name = get_str_field(meta, "name")
    return Device(
        namespace=get_str_field(meta, "namespace"),
        name=name,
        uid=get_str_field(meta, "uid"),
        generation=get_int(meta, "generation"),
        resource_version=get_str_field(meta, "resourceVersion"),
        labels=get_str_map(meta, "labels"),
        annotations=get_str_map(meta, "annotations"),
        driver=get_str_field(spec, "driver"),
        physical_identity=get_str_field(spec, "physicalIdentity"),
        node_name=get_str_field(spec, "nodeName") or name,
        phase=get_str_field(status, "phase"),
        conditions=decode_list(DeviceCondition, status, "conditions"),
        node_identity=decode_optional(NodeIdentity, status, "nodeIdentity"),
        projection=decode_optional(ProjectionStatus, status, "topologyProjection"),
        health=decode_optional(HealthObservation, status, "healthObservation"),
        lock=decode_optional(TopologyLock, status, "topologyLock"),
        session=decode_optional(MaintenanceSession, status, "maintenanceSession"),
        worker_revision=decode_optional(WorkerRevision, status, "workerRevision"),
        network_worker_revision=_decode_network_revision(get_object(status, "networkWorkerRevision")),
        worker_report=decode_optional(WorkerReport, status, "workerReport"),
        preflight=decode_list(Preflight, status, "preflight"),
        retired=decode_optional(Retirement, status, "retired"),
        deleting="deletionTimestamp" in meta,
        spec=spec,
        status=status,
        handoff=get_handoff_phase(obj),
        is_node_optional=is_node_optional(obj),
    )


def _decode_network_revision(obj: JsonObject) -> WorkerRevision | None:
    return decode_record(WorkerRevision, {**obj, "readyHeartbeatTime": obj.get("podReadyTime")}) if obj else None
