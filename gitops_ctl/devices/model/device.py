"""Typed view of a CiscoDevice.

Decoding never fails: a malformed field counts as absent, and an absent field proves nothing. It runs for every device
in the fleet, so network samples stay JSON until `network_gate.parse_sample` needs them, and the records are frozen
structs. A frozen dataclass costs one call per field, and a device with its Node has over a hundred.
"""

from collections.abc import Mapping
from datetime import datetime
from typing import Final

from msgspec import Struct

from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_object, get_objects
from gitops_ctl.devices.model.handoff import HandoffPhase, get_handoff_phase
from gitops_ctl.devices.model.json_fields import (
    get_int_field,
    get_optional_object,
    get_str_field,
    get_str_map,
    get_strings,
    get_time,
)

MAINTENANCE_PHASES: Final = frozenset({"Acknowledged", "Active"})
"""Session phases in which budgets count the device as unavailable."""
LOCK_ACTIVE: Final = "Active"
LOCK_RELEASING: Final = "Releasing"
JOURNAL_READY: Final = "Ready"


class DeviceCondition(Struct, frozen=True):
    """A stored condition. `last_transition` stays a string because it is hashed."""

    type: str
    status: str
    observed_generation: int
    last_transition: str
    reason: str
    message: str


class NodeIdentity(Struct, frozen=True):
    """The Node and chassis that the device is bound to. Written once."""

    node_name: str
    node_uid: str
    device_uid: str
    physical_identity: str


class ProjectionStatus(Struct, frozen=True):
    """The last label projection that was applied to the Node."""

    label_hash: str
    source_resource_version: str
    last_successful: datetime | None


class ConditionObservation(Struct, frozen=True):
    """The time at which a condition was last checked by its producer."""

    type: str
    status: str
    observed_generation: int
    observed_at: datetime | None


class HealthObservation(Struct, frozen=True):
    """Health evidence. `network` is the latest sample, `accepted` the one the manager accepted."""

    observed_at: datetime | None
    heartbeat: datetime | None
    conditions_hash: str
    observations: tuple[ConditionObservation, ...]
    network: JsonObject | None
    accepted: JsonObject | None


class TopologyLock(Struct, frozen=True):
    """Lock that freezes the device for one acquisition by one rollout."""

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


class LeaseRef(Struct, frozen=True):
    """The Lease of a maintenance session and its holder."""

    namespace: str
    name: str
    uid: str
    holder: str


class OperationRef(Struct, frozen=True):
    """The upgrade that a maintenance session is for."""

    namespace: str
    name: str
    uid: str


class MaintenanceSession(Struct, frozen=True):
    """The manager's response to a maintenance request."""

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
    acknowledged_at: datetime | None
    control_revision: int
    message: str

    @property
    def is_maintenance(self) -> bool:
        """True if budgets count the device as in maintenance."""
        return self.phase in MAINTENANCE_PHASES


class WorkerRevision(Struct, frozen=True):
    """Record of which worker Pod loaded which configuration.

    `ready_at` is a heartbeat time for the node plane, and the Pod's ready time for the network plane.
    """

    desired: str
    observed: str
    deployment_uid: str
    deployment_generation: int
    pod_uid: str
    pod_started: datetime | None
    ready_at: datetime | None
    observed_at: datetime | None

    @property
    def is_proven(self) -> bool:
        """True if the only Pod reported, after it started, that it loaded the desired revision."""
        if not self.desired or self.desired != self.observed or not self.deployment_uid or not self.pod_uid:
            return False
        return self.pod_started is not None and self.ready_at is not None and self.ready_at >= self.pod_started


class JournalStatus(Struct, frozen=True):
    """State of the network worker's claim journal."""

    id: str
    sequence: int
    state: str


class WorkerReport(Struct, frozen=True):
    """The network worker's report of what it loaded for the device."""

    pod_uid: str
    observed_revision: str
    loaded_at: datetime | None
    material_valid: bool
    message: str
    image_source_allow: tuple[str, ...]
    journal: JournalStatus | None


class PreflightCheck(Struct, frozen=True):
    """One preflight check. `status` is Pass, Warn, Fail or Unknown."""

    name: str
    status: str
    message: str


class Preflight(Struct, frozen=True):
    """The read-only checks for one rollout. `result` is Passed, Warned or Failed."""

    rollout_uid: str
    plan_hash: str
    observed_at: datetime | None
    worker_pod_uid: str
    worker_revision: str
    result: str
    image_size: int
    running_version: str
    checks: tuple[PreflightCheck, ...]


class Retirement(Struct, frozen=True):
    """Record that two people declared the chassis permanently gone."""

    rollout_name: str
    rollout_uid: str
    leaf_uid: str
    persons: tuple[str, ...]
    commit: str
    at: datetime | None


class Device(Struct, frozen=True):
    """A CiscoDevice.

    `physical_identity` is the declared value, `node_name` is resolved to its default, and `spec` and `status` are raw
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

    @property
    def is_journal_lost(self) -> bool:
        """True if the worker no longer has the claim journal that it used for this device."""
        journal = self.worker_report.journal if self.worker_report is not None else None
        return journal is not None and journal.state != JOURNAL_READY

    def condition(self, kind: str) -> DeviceCondition | None:
        """Return the condition of the given type, if any."""
        return next((item for item in self.conditions if item.type == kind), None)

    def get_preflight(self, rollout_uid: str) -> Preflight | None:
        """Return the preflight for the given rollout, if any."""
        return next((item for item in self.preflight if item.rollout_uid == rollout_uid), None)


def decode_device(obj: JsonObject) -> Device:
    """Decode a CiscoDevice object."""
    meta, spec, status = get_object(obj, "metadata"), get_object(obj, "spec"), get_object(obj, "status")
    name = get_str_field(meta, "name")
    return Device(
        namespace=get_str_field(meta, "namespace"),
        name=name,
        uid=get_str_field(meta, "uid"),
        generation=get_int_field(meta, "generation"),
        resource_version=get_str_field(meta, "resourceVersion"),
        labels=get_str_map(meta, "labels"),
        annotations=get_str_map(meta, "annotations"),
        driver=get_str_field(spec, "driver"),
        physical_identity=get_str_field(spec, "physicalIdentity"),
        node_name=get_str_field(spec, "nodeName") or name,
        phase=get_str_field(status, "phase"),
        conditions=tuple(map(_parse_condition, get_objects(status, "conditions"))),
        node_identity=_parse_node_identity(get_optional_object(status, "nodeIdentity")),
        projection=_parse_projection(get_optional_object(status, "topologyProjection")),
        health=_parse_health(get_optional_object(status, "healthObservation")),
        lock=_parse_lock(get_optional_object(status, "topologyLock")),
        session=_parse_session(get_optional_object(status, "maintenanceSession")),
        worker_revision=_parse_revision(get_optional_object(status, "workerRevision"), "readyHeartbeatTime"),
        network_worker_revision=_parse_revision(get_optional_object(status, "networkWorkerRevision"), "podReadyTime"),
        worker_report=_parse_report(get_optional_object(status, "workerReport")),
        preflight=tuple(map(_parse_preflight, get_objects(status, "preflight"))),
        retired=_parse_retirement(get_optional_object(status, "retired")),
        deleting="deletionTimestamp" in meta,
        spec=spec,
        status=status,
        handoff=get_handoff_phase(obj),
    )


def _parse_condition(obj: JsonObject) -> DeviceCondition:
    return DeviceCondition(
        get_str_field(obj, "type"),
        get_str_field(obj, "status"),
        get_int_field(obj, "observedGeneration"),
        get_str_field(obj, "lastTransitionTime"),
        get_str_field(obj, "reason"),
        get_str_field(obj, "message"),
    )


def _parse_node_identity(obj: JsonObject | None) -> NodeIdentity | None:
    if obj is None:
        return None
    return NodeIdentity(
        get_str_field(obj, "nodeName"),
        get_str_field(obj, "nodeUID"),
        get_str_field(obj, "deviceUID"),
        get_str_field(obj, "physicalIdentity"),
    )


def _parse_projection(obj: JsonObject | None) -> ProjectionStatus | None:
    if obj is None:
        return None
    return ProjectionStatus(
        get_str_field(obj, "effectiveLabelHash"),
        get_str_field(obj, "sourceResourceVersion"),
        get_time(obj, "lastSuccessfulTime"),
    )


def _parse_health(obj: JsonObject | None) -> HealthObservation | None:
    if obj is None:
        return None
    return HealthObservation(
        observed_at=get_time(obj, "observedAt"),
        heartbeat=get_time(obj, "nodeReadyHeartbeatTime"),
        conditions_hash=get_str_field(obj, "deviceConditionsHash"),
        observations=tuple(
            ConditionObservation(
                get_str_field(item, "type"),
                get_str_field(item, "status"),
                get_int_field(item, "observedGeneration"),
                get_time(item, "observedAt"),
            )
            for item in get_objects(obj, "conditionObservations")
        ),
        network=get_optional_object(obj, "network"),
        accepted=get_optional_object(obj, "acceptedNetwork"),
    )


def _parse_lock(obj: JsonObject | None) -> TopologyLock | None:
    if not obj:
        return None
    return TopologyLock(
        state=get_str_field(obj, "state"),
        policy_epoch=get_int_field(obj, "policyEpoch"),
        acquisition_id=get_str_field(obj, "acquisitionID"),
        campaign_namespace=get_str_field(obj, "campaignNamespace"),
        campaign_name=get_str_field(obj, "campaignName"),
        campaign_uid=get_str_field(obj, "campaignUID"),
        plan_hash=get_str_field(obj, "planHash"),
        reservation_id=get_str_field(obj, "reservationID"),
        device_uid=get_str_field(obj, "deviceUID"),
        device_generation=get_int_field(obj, "deviceGeneration"),
        node_uid=get_str_field(obj, "nodeUID"),
        projection_hash=get_str_field(obj, "projectionHash"),
        acquired_at=get_time(obj, "acquiredAt"),
    )


def _parse_session(obj: JsonObject | None) -> MaintenanceSession | None:
    if obj is None:
        return None
    lease, operation = get_optional_object(obj, "lease") or EMPTY, get_optional_object(obj, "operation") or EMPTY
    return MaintenanceSession(
        phase=get_str_field(obj, "phase"),
        protocol_version=get_str_field(obj, "protocolVersion"),
        purpose=get_str_field(obj, "purpose"),
        session_token=get_str_field(obj, "sessionToken"),
        lease=LeaseRef(*(get_str_field(lease, name) for name in ("namespace", "name", "uid", "holder"))),
        operation=OperationRef(*(get_str_field(operation, name) for name in ("namespace", "name", "uid"))),
        device_uid=get_str_field(obj, "deviceUID"),
        node_name=get_str_field(obj, "nodeName"),
        node_uid=get_str_field(obj, "nodeUID"),
        requested_at=get_time(obj, "requestedAt"),
        acknowledged_at=get_time(obj, "acknowledgedAt"),
        control_revision=get_int_field(obj, "controlRevision"),
        message=get_str_field(obj, "message"),
    )


def _parse_revision(obj: JsonObject | None, ready_field: str) -> WorkerRevision | None:
    if obj is None:
        return None
    return WorkerRevision(
        desired=get_str_field(obj, "desiredRevision"),
        observed=get_str_field(obj, "observedRevision"),
        deployment_uid=get_str_field(obj, "deploymentUID"),
        deployment_generation=get_int_field(obj, "deploymentGeneration"),
        pod_uid=get_str_field(obj, "podUID"),
        pod_started=get_time(obj, "podStartTime"),
        ready_at=get_time(obj, ready_field),
        observed_at=get_time(obj, "observedAt"),
    )


def _parse_report(obj: JsonObject | None) -> WorkerReport | None:
    if obj is None:
        return None
    journal = get_optional_object(obj, "journal")
    return WorkerReport(
        pod_uid=get_str_field(obj, "podUID"),
        observed_revision=get_str_field(obj, "observedRevision"),
        loaded_at=get_time(obj, "loadedAt"),
        material_valid=get_bool(obj, "materialValid"),
        message=get_str_field(obj, "message"),
        image_source_allow=get_strings(obj, "imageSourceAllow"),
        journal=None
        if journal is None
        else JournalStatus(
            get_str_field(journal, "id"), get_int_field(journal, "sequence"), get_str_field(journal, "state")
        ),
    )


def _parse_preflight(obj: JsonObject) -> Preflight:
    return Preflight(
        rollout_uid=get_str_field(obj, "rolloutUID"),
        plan_hash=get_str_field(obj, "planHash"),
        observed_at=get_time(obj, "observedAt"),
        worker_pod_uid=get_str_field(obj, "workerPodUID"),
        worker_revision=get_str_field(obj, "workerRevision"),
        result=get_str_field(obj, "result"),
        image_size=get_int_field(obj, "imageSize"),
        running_version=get_str_field(obj, "runningVersion"),
        checks=tuple(
            PreflightCheck(get_str_field(item, "name"), get_str_field(item, "status"), get_str_field(item, "message"))
            for item in get_objects(obj, "checks")
        ),
    )


def _parse_retirement(obj: JsonObject | None) -> Retirement | None:
    if obj is None:
        return None
    return Retirement(
        rollout_name=get_str_field(obj, "rolloutName"),
        rollout_uid=get_str_field(obj, "rolloutUID"),
        leaf_uid=get_str_field(obj, "leafUID"),
        persons=get_strings(obj, "persons"),
        commit=get_str_field(obj, "commit"),
        at=get_time(obj, "at"),
    )
