"""Typed view of an IOSXESoftwareUpgrade: one rollout's work on one device.

Decoding never fails: a malformed field counts as absent, and the claim gate denies an incomplete upgrade.
"""

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.json_fields import get_optional_object, get_str_map, get_strings, get_time

ACTIVATION_PHASES: Final = frozenset({"Activating", "AwaitingReachability", "Verifying", "RollingBack"})
FAILED: Final = frozenset({"Failed", "PreflightFailed", "ValidationFailed", "RolledBack", "RebootTimeout", "Cancelled"})
SUCCEEDED: Final = frozenset({"Succeeded", "Prepared", "PreparedInvalidated", "StagedForNextBoot"})
TERMINAL: Final = FAILED | SUCCEEDED

PREPARE_ONLY: Final = "PrepareOnly"
INSTALL_S: Final = 3600
"""The default of `installTimeoutSeconds`."""

STAGES: Final = (
    *("Staging", "PrimaryInstall", "StandbyInstall", "StandbyActivation", "PrimaryActivation", "RollbackActivation"),
)
ACTIVATIONS: Final = frozenset({"StandbyActivation", "PrimaryActivation", "RollbackActivation"})

_DECIMAL: Final = re.compile(r"[1-9][0-9]{0,18}")


@dataclass(frozen=True, slots=True)
class UpgradeBinding:
    """Annotations that bind an upgrade to its rollout, device, Node and worker. Missing ones are empty."""

    managed: bool
    campaign_namespace: str
    campaign_name: str
    campaign_uid: str
    plan_hash: str
    ledger_uid: str
    reservation_id: str
    device_namespace: str
    device_name: str
    device_uid: str
    device_generation: int
    node_name: str
    node_uid: str
    worker_username: str
    network_worker_username: str
    worker_protocol: str
    source_secret_uid: str
    app_worker_username: str
    app_worker_pod_name: str
    app_worker_pod_uid: str
    app_worker_config_revision: str
    network_worker_pod_name: str
    network_worker_pod_uid: str
    prepared_upgrade_uid: str
    prepared_receipt_hash: str
    activation_hash: str

    @property
    def is_complete(self) -> bool:
        """True if all annotations that the manager sets at creation are present."""
        return self.managed and all(
            (
                *(self.campaign_namespace, self.campaign_name, self.campaign_uid, self.plan_hash, self.ledger_uid),
                *(self.reservation_id, self.device_namespace, self.device_name, self.device_uid),
                *(self.device_generation, self.node_name, self.node_uid, self.worker_username),
                *(self.network_worker_username, self.worker_protocol),
            )
        )


@dataclass(frozen=True, slots=True)
class NetworkAuthorization:
    """The accepted network sample that a grant is based on."""

    evidence_hash: str
    producer_revision: str
    worker_pod_uid: str
    sample_sequence: int
    not_after: datetime | None


@dataclass(frozen=True, slots=True)
class Admission:
    """`status.managerAdmission`. `control_revision` is None if absent."""

    state: str
    protocol_version: str
    campaign_uid: str
    plan_hash: str
    policy_uid: str
    policy_version: str
    policy_epoch: int
    ledger_uid: str
    reservation_id: str
    topology_lock_id: str
    leaf_uid: str
    device_uid: str
    physical_identity: str
    node_uid: str
    device_generation: int
    control_revision: int | None
    revocation_reason: str
    network: NetworkAuthorization | None
    updated_at: datetime | None


@dataclass(frozen=True, slots=True)
class ManagerControl:
    """The pause or cancel request from the manager to the worker."""

    revision: int
    pause: bool
    cancel: bool
    reason: str
    updated_at: datetime | None


@dataclass(frozen=True, slots=True)
class WorkerControl:
    """The worker's acknowledgement of the admission and control."""

    admission_state: str
    policy_epoch: int
    control_revision: int
    worker_config_revision: str
    effective_state: str
    message: str
    updated_at: datetime | None


@dataclass(frozen=True, slots=True)
class MutationClaim:
    """A stage whose mutation the worker has claimed.

    `claimed_at_text` is the timestamp as stored, because a recovery must quote it exactly.
    """

    stage: str
    reservation_id: str
    policy_epoch: int
    control_revision: int
    claimed_at: datetime | None
    claimed_at_text: str


@dataclass(frozen=True, slots=True)
class InstallCommit:
    """State of the install commit: Requested before it is sent, Committed once the device confirms it."""

    state: str
    requested_at: datetime | None
    observed_at: datetime | None


@dataclass(frozen=True, slots=True)
class RecoveredClaim:
    """A claim that a recovery refers to."""

    stage: str
    claimed_at_text: str


@dataclass(frozen=True, slots=True)
class ManagerRecovery:
    """The outcome of an upgrade as attested by two people."""

    outcome: str
    claims: tuple[RecoveredClaim, ...]
    persons: tuple[str, ...]
    commit: str
    recorded_at: datetime | None


@dataclass(frozen=True, slots=True)
class Upgrade:
    """An IOSXESoftwareUpgrade. `spec` and `status` are raw JSON; `settled` mirrors DeviceMutationSettled."""

    namespace: str
    name: str
    uid: str
    generation: int
    resource_version: str
    labels: Mapping[str, str]
    annotations: Mapping[str, str]
    finalizers: tuple[str, ...]
    deleting: bool
    created: datetime | None
    device_name: str
    target_version: str
    strategy: str
    rollback_on_failure: bool
    is_preinstalled: bool
    require_network_evidence: bool
    max_bytes_per_s: int
    binding: UpgradeBinding
    phase: str
    admission: Admission | None
    manager_control: ManagerControl | None
    worker_control: WorkerControl | None
    claims: tuple[MutationClaim, ...]
    receipt: JsonObject | None
    completion_time: datetime | None
    settled: bool
    install_commit: InstallCommit | None
    recovery: ManagerRecovery | None
    spec: JsonObject
    status: JsonObject

    @property
    def is_terminal(self) -> bool:
        return self.phase in TERMINAL

    @property
    def is_failed(self) -> bool:
        """True if the upgrade ended in a phase that fails the rollout."""
        return self.phase in FAILED

    @property
    def is_halted(self) -> bool:
        """True if the manager temporarily blocks the next claim, as a pause does."""
        return names.HALTED in self.annotations

    @property
    def over_budget(self) -> str:
        """The budget that temporarily blocks the first activation, or ""."""
        return self.annotations.get(names.OVER_BUDGET, "")

    @property
    def has_activation_claim(self) -> bool:
        """True if a reload may have started."""
        return any(claim.stage in ACTIVATIONS for claim in self.claims)

    @property
    def has_unresolved_claim(self) -> bool:
        """True if the device may have been changed and the outcome is not proven."""
        return bool(self.claims) and not self.settled

    @property
    def is_outcome_resolved(self) -> bool:
        """True if the upgrade has a terminal phase, a completion time and no unresolved claim."""
        return self.is_terminal and self.completion_time is not None and not self.has_unresolved_claim

    @property
    def is_released(self) -> bool:
        """True if the device was released, so the upgrade holds and changes nothing."""
        return self.admission is not None and self.admission.state == "Settled"

    @property
    def is_abandoned(self) -> bool:
        """True if the upgrade was stopped before its first claim and cannot claim without a new grant."""
        state = self.admission.state if self.admission is not None else ""
        return state in {"Revoked", "Settled"} and not self.claims and self.install_commit is None

    @property
    def awaits_rearm(self) -> bool:
        """True if a policy epoch ended before the first claim, so a later epoch may admit it again."""
        by_epoch = self.admission is not None and self.admission.revocation_reason == "PolicyEpochTransition"
        return by_epoch and self.is_abandoned and not (self.is_terminal or self.deleting or self.recovery)

    def accepts_generation(self, generation: int) -> bool:
        """Return True if the upgrade may connect to the device using this generation of its spec.

        A prepared device is not locked, so its spec can change. Invalidating the preparation only reads from the device
        and is the only way to free it, so it accepts later generations.
        """
        bound = self.binding.device_generation
        is_invalidating = self.phase == "Prepared" and self.is_released and "managerInvalidation" in self.status
        return generation == bound or (is_invalidating and generation > bound)

    def claim(self, stage: str) -> MutationClaim | None:
        """Return the claim for the given stage, if any."""
        return next((claim for claim in self.claims if claim.stage == stage), None)


def find_retained(upgrades: Collection[Upgrade]) -> list[Upgrade]:
    """Return the prepared upgrades that still own their devices.

    A claimed and settled activation consumes its receipt even if it failed, because that receipt could never be
    invalidated.
    """
    spent = {
        upgrade.binding.prepared_upgrade_uid
        for upgrade in upgrades
        if upgrade.phase == "Succeeded" or (upgrade.claims and upgrade.is_released)
    }
    return [upgrade for upgrade in upgrades if upgrade.phase == "Prepared" and upgrade.uid not in spent]


def find_unused(upgrades: Collection[Upgrade]) -> list[Upgrade]:
    """Return the retained upgrades with no claimed activation. They can be activated or invalidated."""
    claimed = {upgrade.binding.prepared_upgrade_uid for upgrade in upgrades if upgrade.claims}
    return [upgrade for upgrade in find_retained(upgrades) if upgrade.uid not in claimed]


def decode_upgrade(obj: JsonObject) -> Upgrade:
    """Decode an IOSXESoftwareUpgrade object."""
    meta, spec, status = get_object(obj, "metadata"), get_object(obj, "spec"), get_object(obj, "status")
    annotations = get_str_map(meta, "annotations")
    return Upgrade(
        namespace=get_str(meta, "namespace"),
        name=get_str(meta, "name"),
        uid=get_str(meta, "uid"),
        generation=get_int(meta, "generation"),
        resource_version=get_str(meta, "resourceVersion"),
        labels=get_str_map(meta, "labels"),
        annotations=annotations,
        finalizers=get_strings(meta, "finalizers"),
        deleting="deletionTimestamp" in meta,
        created=get_time(meta, "creationTimestamp"),
        device_name=get_str(spec, "deviceRef", "name"),
        target_version=get_str(spec, "targetVersion"),
        strategy=get_str(spec, "strategy", default="Reload"),
        rollback_on_failure=get_bool(spec, "rollbackOnFailure", default=True),
        is_preinstalled="preinstalled" in get_object(spec, "imageSource"),
        require_network_evidence=get_bool(spec, "requireNetworkEvidence"),
        max_bytes_per_s=get_int(spec, "maxTransferBytesPerSecond"),
        binding=parse_binding(annotations),
        phase=get_str(status, "phase"),
        admission=_parse_admission(get_optional_object(status, "managerAdmission")),
        manager_control=_parse_manager_control(get_optional_object(status, "managerControl")),
        worker_control=_parse_worker_control(get_optional_object(status, "workerControl")),
        claims=tuple(map(_parse_claim, get_objects(status, "managedMutationClaims"))),
        receipt=get_optional_object(status, "preparedReceipt"),
        completion_time=get_time(status, "completionTime"),
        settled=_is_settled(status),
        install_commit=_parse_install_commit(get_optional_object(status, "installCommit")),
        recovery=_parse_recovery(get_optional_object(status, "managerRecovery")),
        spec=spec,
        status=status,
    )


def parse_binding(annotations: Mapping[str, str]) -> UpgradeBinding:
    """Parse the binding annotations. A generation that is not a plain decimal counts as missing."""
    generation = annotations.get(names.DEVICE_GENERATION, "")

    def at(key: str) -> str:
        return annotations.get(key, "")

    return UpgradeBinding(
        managed=at(names.MANAGED) == "true",
        campaign_namespace=at(names.CAMPAIGN_NAMESPACE),
        campaign_name=at(names.CAMPAIGN_NAME),
        campaign_uid=at(names.CAMPAIGN_UID),
        plan_hash=at(names.PLAN_HASH),
        ledger_uid=at(names.LEDGER_UID),
        reservation_id=at(names.RESERVATION_ID),
        device_namespace=at(names.DEVICE_NAMESPACE),
        device_name=at(names.DEVICE_NAME),
        device_uid=at(names.DEVICE_UID),
        device_generation=int(generation) if _DECIMAL.fullmatch(generation) else 0,
        node_name=at(names.NODE_NAME),
        node_uid=at(names.NODE_UID),
        worker_username=at(names.WORKER_USERNAME),
        network_worker_username=at(names.NETWORK_WORKER_USERNAME),
        worker_protocol=at(names.WORKER_PROTOCOL),
        source_secret_uid=at(names.SOURCE_SECRET_UID),
        app_worker_username=at(names.APP_WORKER_USERNAME),
        app_worker_pod_name=at(names.APP_WORKER_POD_NAME),
        app_worker_pod_uid=at(names.APP_WORKER_POD_UID),
        app_worker_config_revision=at(names.APP_WORKER_CONFIG_REVISION),
        network_worker_pod_name=at(names.NETWORK_WORKER_POD_NAME),
        network_worker_pod_uid=at(names.NETWORK_WORKER_POD_UID),
        prepared_upgrade_uid=at(names.PREPARED_UPGRADE_UID),
        prepared_receipt_hash=at(names.PREPARED_RECEIPT_HASH),
        activation_hash=at(names.ACTIVATION_HASH),
    )


def _parse_admission(obj: JsonObject | None) -> Admission | None:
    if obj is None:
        return None
    return Admission(
        state=get_str(obj, "state"),
        protocol_version=get_str(obj, "protocolVersion"),
        campaign_uid=get_str(obj, "campaignUID"),
        plan_hash=get_str(obj, "planHash"),
        policy_uid=get_str(obj, "policyUID"),
        policy_version=get_str(obj, "policyResourceVersion"),
        policy_epoch=get_int(obj, "policyEpoch"),
        ledger_uid=get_str(obj, "ledgerUID"),
        reservation_id=get_str(obj, "reservationID"),
        topology_lock_id=get_str(obj, "topologyLockID"),
        leaf_uid=get_str(obj, "leafUID"),
        device_uid=get_str(obj, "deviceUID"),
        physical_identity=get_str(obj, "physicalIdentity"),
        node_uid=get_str(obj, "nodeUID"),
        device_generation=get_int(obj, "deviceGeneration"),
        control_revision=get_int(obj, "controlRevision") if "controlRevision" in obj else None,
        revocation_reason=get_str(obj, "revocationReason"),
        network=_parse_network_authorization(obj),
        updated_at=get_time(obj, "updatedAt"),
    )


_NETWORK_FIELDS: Final = (
    *("networkEvidenceHash", "networkEvidenceProducerRevision", "networkEvidenceWorkerPodUID"),
    *("networkEvidenceSampleSequence", "networkEvidenceNotAfter"),
)


def _parse_network_authorization(obj: JsonObject) -> NetworkAuthorization | None:
    """If only some of the five fields are set, the result matches no sample."""
    if not any(name in obj for name in _NETWORK_FIELDS):
        return None
    evidence, producer, pod, sequence, not_after = _NETWORK_FIELDS
    return NetworkAuthorization(
        get_str(obj, evidence),
        get_str(obj, producer),
        get_str(obj, pod),
        get_int(obj, sequence),
        get_time(obj, not_after),
    )


def _parse_manager_control(obj: JsonObject | None) -> ManagerControl | None:
    if obj is None:
        return None
    return ManagerControl(
        get_int(obj, "revision"),
        get_bool(obj, "pause"),
        get_bool(obj, "cancel"),
        get_str(obj, "reason"),
        get_time(obj, "updatedAt"),
    )


def _parse_worker_control(obj: JsonObject | None) -> WorkerControl | None:
    if obj is None:
        return None
    return WorkerControl(
        admission_state=get_str(obj, "observedAdmissionState"),
        policy_epoch=get_int(obj, "observedPolicyEpoch"),
        control_revision=get_int(obj, "observedControlRevision"),
        worker_config_revision=get_str(obj, "observedWorkerConfigRevision"),
        effective_state=get_str(obj, "effectiveState"),
        message=get_str(obj, "message"),
        updated_at=get_time(obj, "updatedAt"),
    )


def _parse_claim(obj: JsonObject) -> MutationClaim:
    return MutationClaim(
        stage=get_str(obj, "stage"),
        reservation_id=get_str(obj, "reservationID"),
        policy_epoch=get_int(obj, "policyEpoch"),
        control_revision=get_int(obj, "controlRevision"),
        claimed_at=get_time(obj, "claimedAt"),
        claimed_at_text=get_str(obj, "claimedAt"),
    )


def _is_settled(status: JsonObject) -> bool:
    return any(
        get_str(item, "type") == names.MUTATION_SETTLED and get_str(item, "status") == "True"
        for item in get_objects(status, "conditions")
    )


def _parse_install_commit(obj: JsonObject | None) -> InstallCommit | None:
    if obj is None:
        return None
    return InstallCommit(get_str(obj, "state"), get_time(obj, "requestedAt"), get_time(obj, "observedAt"))


def _parse_recovery(obj: JsonObject | None) -> ManagerRecovery | None:
    if obj is None:
        return None
    return ManagerRecovery(
        outcome=get_str(obj, "outcome"),
        claims=tuple(
            RecoveredClaim(get_str(item, "stage"), get_str(item, "claimedAt")) for item in get_objects(obj, "claims")
        ),
        persons=get_strings(obj, "persons"),
        commit=get_str(obj, "commit"),
        recorded_at=get_time(obj, "recordedAt"),
    )


def upgrade_path(namespace: str, name: str = "") -> str:
    """Return the API path of an upgrade, or of the namespace's collection if `name` is empty."""
    collection = f"/apis/{names.OPERATIONS_GROUP}/v1alpha1/namespaces/{namespace}/iosxesoftwareupgrades"
    return f"{collection}/{name}" if name else collection
