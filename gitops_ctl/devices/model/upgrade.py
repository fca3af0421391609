"""Typed view of an IOSXESoftwareUpgrade: one rollout's work on one device.

Decoding never fails: a malformed field counts as absent, and the claim gate denies an incomplete upgrade.
"""

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Annotated, Final

from msgspec import field

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_fields import (
    Record,
    decode_list,
    decode_optional,
    decode_record,
    get_optional_object,
    get_str_map,
    get_strings,
    get_time,
)
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model import names

ACTIVATION_PHASES: Final = frozenset({"Activating", "AwaitingReachability", "Verifying", "RollingBack"})
FAILED: Final = frozenset({"Failed", "PreflightFailed", "ValidationFailed", "RolledBack", "RebootTimeout", "Cancelled"})
SUCCEEDED: Final = frozenset({"Succeeded", "Prepared", "PreparedInvalidated", "StagedForNextBoot"})
TERMINAL: Final = FAILED | SUCCEEDED

PREPARE_ONLY: Final = "PrepareOnly"
INSTALL_S: Final = 3600
"""The default of `installTimeoutSeconds`."""

STAGES: Final = (
    "Staging",
    "PrimaryInstall",
    "StandbyInstall",
    "StandbyActivation",
    "PrimaryActivation",
    "RollbackActivation",
)
ACTIVATIONS: Final = frozenset({"StandbyActivation", "PrimaryActivation", "RollbackActivation"})

_DECIMAL: Final = re.compile(r"[1-9][0-9]{0,18}")


def _read_generation(annotations: JsonObject, name: str) -> int:
    """Return the generation in an annotation, or 0 if it is missing or not a plain decimal."""
    text = get_str(annotations, name)
    return int(text) if _DECIMAL.fullmatch(text) else 0


class UpgradeBinding(Record, frozen=True):
    """Annotations that bind an upgrade to its rollout, device, Node and worker. Missing ones are empty."""

    managed: Annotated[bool, lambda obj, name: obj.get(name) == "true"] = field(name=names.MANAGED)
    campaign_namespace: str = field(name=names.ROLLOUT_NAMESPACE_KEY)
    campaign_name: str = field(name=names.ROLLOUT_NAME_KEY)
    campaign_uid: str = field(name=names.ROLLOUT_UID_KEY)
    plan_hash: str = field(name=names.PLAN_HASH)
    ledger_uid: str = field(name=names.LEDGER_UID)
    reservation_id: str = field(name=names.RESERVATION_ID)
    device_namespace: str = field(name=names.DEVICE_NAMESPACE)
    device_name: str = field(name=names.DEVICE_NAME)
    device_uid: str = field(name=names.DEVICE_UID)
    device_generation: Annotated[int, _read_generation] = field(name=names.DEVICE_GENERATION)
    node_name: str = field(name=names.NODE_NAME)
    node_uid: str = field(name=names.NODE_UID)
    worker_username: str = field(name=names.WORKER_USERNAME)
    network_worker_username: str = field(name=names.NETWORK_WORKER_USERNAME)
    worker_protocol: str = field(name=names.WORKER_PROTOCOL)
    source_secret_uid: str = field(name=names.SOURCE_SECRET_UID)
    network_worker_pod_name: str = field(name=names.NETWORK_WORKER_POD_NAME)
    network_worker_pod_uid: str = field(name=names.NETWORK_WORKER_POD_UID)
    prepared_upgrade_uid: str = field(name=names.PREPARED_UPGRADE_UID)
    prepared_receipt_hash: str = field(name=names.PREPARED_RECEIPT_HASH)

    @property
    def is_complete(self) -> bool:
        """True if all annotations that the manager sets at creation are present."""
        return self.managed and all(
            (
                self.campaign_namespace,
                self.campaign_name,
                self.campaign_uid,
                self.plan_hash,
                self.ledger_uid,
                self.reservation_id,
                self.device_namespace,
                self.device_name,
                self.device_uid,
                self.device_generation,
                self.node_name,
                self.node_uid,
                self.worker_username,
                self.network_worker_username,
                self.worker_protocol,
            )
        )


class NetworkAuthorization(Record, frozen=True):
    """The accepted network sample that a grant is based on."""

    evidence_hash: str = field(name="networkEvidenceHash")
    producer_revision: str = field(name="networkEvidenceProducerRevision")
    worker_pod_uid: str = field(name="networkEvidenceWorkerPodUID")
    sample_sequence: int = field(name="networkEvidenceSampleSequence")
    not_after: datetime | None = field(name="networkEvidenceNotAfter")


def _read_network_authorization(admission: JsonObject, _name: str) -> NetworkAuthorization | None:
    """Return the admission's network authorization, or None if it has none of its fields.

    If only some of the fields are set, the result matches no sample.
    """
    is_absent = admission.keys().isdisjoint(NetworkAuthorization.__struct_encode_fields__)
    return None if is_absent else decode_record(NetworkAuthorization, admission)


class UpgradeAdmission(Record, frozen=True):
    """The manager's decision on whether the worker may change the device, from `status.managerAdmission`.

    `control_revision` is None if absent.
    """

    state: str
    protocol_version: str
    campaign_uid: str
    plan_hash: str
    policy_uid: str
    policy_version: str = field(name="policyResourceVersion")
    policy_epoch: int
    ledger_uid: str
    reservation_id: str
    topology_lock_id: str
    leaf_uid: str
    device_uid: str
    physical_identity: str
    node_uid: str
    device_generation: int
    control_revision: Annotated[int | None, lambda obj, name: get_int(obj, name) if name in obj else None]
    revocation_reason: str
    network: Annotated[NetworkAuthorization | None, _read_network_authorization]
    updated_at: datetime | None


class ManagerControl(Record, frozen=True):
    """The pause or cancel request from the manager to the worker."""

    revision: int
    pause: bool
    cancel: bool
    reason: str
    updated_at: datetime | None


class WorkerControl(Record, frozen=True):
    """The worker's report of which admission and which pause or cancel request it has seen, and of its own state."""

    admission_state: str = field(name="observedAdmissionState")
    policy_epoch: int = field(name="observedPolicyEpoch")
    control_revision: int = field(name="observedControlRevision")
    worker_config_revision: str = field(name="observedWorkerConfigRevision")
    effective_state: str
    message: str
    updated_at: datetime | None


class MutationClaim(Record, frozen=True):
    """The worker's record, written before it sends the request, that it starts one stage that changes the device.

    `claimed_at_text` is the timestamp as stored, because a recovery must quote it exactly.
    """

    stage: str
    reservation_id: str
    policy_epoch: int
    control_revision: int
    claimed_at: datetime | None
    claimed_at_text: Annotated[str, lambda obj, _name: get_str(obj, "claimedAt")]


class InstallCommit(Record, frozen=True):
    """State of the install commit: Requested before it is sent, Committed once the device confirms it."""

    state: str
    requested_at: datetime | None
    observed_at: datetime | None


class Refusal(Record, frozen=True):
    """A request that the device refused. `claimed_at_text` is empty until the next attempt is claimed."""

    stage: str
    refused_at: datetime | None
    message: str
    claimed_at_text: str = field(name="claimedAt")


class UpgradeComparison(Record, frozen=True):
    """The comparison of the device before and after its reload. `result` is empty if there is none."""

    result: str
    started_at: datetime | None
    findings: tuple[str, ...]

    @property
    def blocks_commit(self) -> bool:
        return self.result not in ("", "Passed")


class RecoveredClaim(Record, frozen=True):
    """The stage and stored timestamp that identify one of an upgrade's claims in a manual recovery."""

    stage: str
    claimed_at_text: str = field(name="claimedAt")


class ManagerRecovery(Record, frozen=True):
    """The outcome of an upgrade as attested by two people, or by the commit that gave up its device."""

    outcome: str
    claims: tuple[RecoveredClaim, ...]
    persons: tuple[str, ...]
    commit: str
    removed_from_git: bool = False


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
    admission: UpgradeAdmission | None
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
    def local_path(self) -> str:
        """The image file on the device; empty if the image is downloaded or preinstalled."""
        return get_str(self.spec, "imageSource", "localPath")

    @property
    def is_failed(self) -> bool:
        """True if the upgrade ended in a phase that fails the rollout."""
        return self.phase in FAILED

    @property
    def is_halted(self) -> bool:
        """True if the manager temporarily blocks the next claim, as a pause does."""
        return names.HALTED in self.annotations

    @property
    def accepted_restarts(self) -> tuple[str, ...]:
        """The hosted applications whose restart the rollout's approval accepts."""
        return get_strings(get_object(self.status, "managerAdmission"), "acceptedRestarts")

    @property
    def accepted_removals(self) -> tuple[str, ...]:
        """The files and versions whose removal from flash the rollout's approval accepts."""
        return get_strings(get_object(self.status, "managerAdmission"), "acceptedRemovals")

    @property
    def over_budget(self) -> str:
        """The budget that temporarily blocks the first activation, or ""."""
        return self.annotations.get(names.OVER_BUDGET, "")

    @property
    def has_activation_claim(self) -> bool:
        """True if a reload may have started."""
        return any(claim.stage in ACTIVATIONS and not self.find_open_refusal(claim.stage) for claim in self.claims)

    @property
    def comparison(self) -> UpgradeComparison:
        return decode_record(UpgradeComparison, get_object(self.status, "comparison"))

    @property
    def has_unresolved_claim(self) -> bool:
        """True if the device may have been changed and the outcome is not proven."""
        return bool(self.claims) and not self.settled

    @property
    def is_outcome_resolved(self) -> bool:
        """True if the upgrade has a terminal phase, a completion time and no unresolved claim."""
        return self.is_terminal and self.completion_time is not None and not self.has_unresolved_claim

    @property
    def admission_state(self) -> str:
        """Pending, Granted, Revoked or Settled; empty if the upgrade was never admitted."""
        return self.admission.state if self.admission is not None else ""

    @property
    def is_admitted(self) -> bool:
        """True if the upgrade has a grant, or may still get one."""
        return self.admission_state in {"Pending", "Granted"}

    @property
    def is_released(self) -> bool:
        """True if the admission is `Settled`: the manager has released the device from this upgrade."""
        return self.admission_state == "Settled"

    @property
    def is_device_removed(self) -> bool:
        """True if the upgrade was ended because a commit retired its device or replaced the chassis."""
        return self.recovery is not None and self.recovery.removed_from_git

    @property
    def is_abandoned(self) -> bool:
        """True if the upgrade was stopped before its first claim and cannot claim without a new grant."""
        return self.admission_state in {"Revoked", "Settled"} and not self.claims and self.install_commit is None

    @property
    def awaits_rearm(self) -> bool:
        """True if a change of the fleet policy stopped the upgrade before its first claim, so it may be admitted again.

        False once it has ended, is being deleted, or was recovered by hand.
        """
        by_epoch = self.admission is not None and self.admission.revocation_reason == "PolicyEpochTransition"
        return by_epoch and self.is_abandoned and not (self.is_terminal or self.deleting or self.recovery)

    def accepts_generation(self, generation: int) -> bool:
        """Return True if the upgrade may connect to the device while the CiscoDevice has this generation.

        That is the generation that it is bound to, or a later one while its prepared image is being invalidated. A
        prepared device is not locked, so its spec can change. Invalidating only reads from the device and is the only
        way to free it.
        """
        bound = self.binding.device_generation
        is_invalidating = self.phase == "Prepared" and self.is_released and "managerInvalidation" in self.status
        return generation == bound or (is_invalidating and generation > bound)

    def claim(self, stage: str) -> MutationClaim | None:
        """Return the claim for the given stage, if any."""
        return next((claim for claim in self.claims if claim.stage == stage), None)

    def list_refusals(self, stage: str) -> list[Refusal]:
        return [refusal for refusal in decode_list(Refusal, self.status, "refusals") if refusal.stage == stage]

    def find_open_refusal(self, stage: str) -> Refusal | None:
        """Return the refusal of the last attempt at `stage`, if another attempt may be claimed."""
        return next((refusal for refusal in self.list_refusals(stage) if not refusal.claimed_at_text), None)

    def count_attempts(self, stage: str) -> int:
        """Return the number of the last claimed attempt at `stage`, which is 1 unless it was refused."""
        return 1 + sum(bool(refusal.claimed_at_text) for refusal in self.list_refusals(stage))


def find_retained(upgrades: Collection[Upgrade]) -> list[Upgrade]:
    """Return the upgrades in phase `Prepared` whose staged image no activating upgrade among `upgrades` has used up.

    An activation uses it up by succeeding, or by being settled after a claim, even if it failed: the receipt could then
    never be invalidated.
    """
    spent = {
        upgrade.binding.prepared_upgrade_uid
        for upgrade in upgrades
        if upgrade.phase == "Succeeded" or (upgrade.claims and upgrade.is_released)
    }
    return [upgrade for upgrade in upgrades if upgrade.phase == "Prepared" and upgrade.uid not in spent]


def find_unused(upgrades: Collection[Upgrade]) -> list[Upgrade]:
    """Return the `Prepared` upgrades whose staged image no upgrade has begun or finished activating.

    They can be activated or invalidated.
    """
    claimed = {upgrade.binding.prepared_upgrade_uid for upgrade in upgrades if upgrade.claims}
    return [upgrade for upgrade in find_retained(upgrades) if upgrade.uid not in claimed]


def decode_upgrade(obj: JsonObject) -> Upgrade:
    """Decode an IOSXESoftwareUpgrade object."""
    meta = get_object(obj, "metadata")
    spec = get_object(obj, "spec")
    status = get_object(obj, "status")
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
        admission=decode_optional(UpgradeAdmission, status, "managerAdmission"),
        manager_control=decode_optional(ManagerControl, status, "managerControl"),
        worker_control=decode_optional(WorkerControl, status, "workerControl"),
        claims=decode_list(MutationClaim, status, "managedMutationClaims"),
        receipt=get_optional_object(status, "preparedReceipt"),
        completion_time=get_time(status, "completionTime"),
        settled=is_true(status, names.MUTATION_SETTLED),
        install_commit=decode_optional(InstallCommit, status, "installCommit"),
        recovery=decode_optional(ManagerRecovery, status, "managerRecovery"),
        spec=spec,
        status=status,
    )


def parse_binding(annotations: Mapping[str, str]) -> UpgradeBinding:
    """Parse the annotations that bind an upgrade to its rollout, device, Node and worker."""
    return decode_record(UpgradeBinding, annotations)


def list_accepted_restarts(rollout: JsonObject, device_name: str) -> list[str]:
    """Return the hosted applications of a device whose restart the approval in a rollout's spec accepts."""
    entries = get_objects(rollout, "spec", "approval", "acceptedRestarts")
    return sorted({get_str(entry, "application") for entry in entries if get_str(entry, "device") == device_name})


def list_accepted_removals(rollout: JsonObject, device_name: str) -> list[str]:
    """Return the files and versions whose removal from a device's flash the approval in a rollout's spec accepts."""
    entries = get_objects(rollout, "spec", "approval", "acceptedRemovals")
    return sorted({get_str(entry, "name") for entry in entries if device_name in get_strings(entry, "devices")})


def is_stored_image(url: str) -> bool:
    """Return True if an image's `url` is only a digest, under which the worker's image directory has the file."""
    return url.startswith("sha256:")


def get_local_path(url: str) -> str:
    """Return an image's `url` if it names a file on the device's flash, bootflash or hard disk, and otherwise ""."""
    return url if url.startswith(("flash:", "bootflash:", "harddisk:")) else ""
