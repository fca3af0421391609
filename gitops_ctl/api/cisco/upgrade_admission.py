"""Status records of an IOSXESoftwareUpgrade by which the manager permits, pauses or cancels the worker's changes.

The worker records a claim before it changes the device. A claim and the manager's revocation are writes to the same
object, so the first one wins. The transition rules keep the records from going back, so that no writer, even a stale or
restored one, can withdraw an authorization that was already used.
"""

from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field

from gitops_ctl.api.base import TransitionRule, non_decreasing, rule, write_once
from gitops_ctl.api.cisco.fields import (
    CiscoModel,
    Epoch,
    Hex32,
    MutationClaim,
    NameText,
    Outcome,
    PhysicalIdentity,
    Protocol,
    Reason,
    ReservationId,
    ResourceVersion,
    Revision,
    ShortMessage,
    Stage,
    Uid,
    User,
)
from gitops_ctl.api.fields import Digest, KeyedList, Timestamp

AdmissionState = Literal["Pending", "Granted", "Revoked", "Settled"]
RevocationReason = Literal[
    "PolicyEpochTransition",
    "AdministratorPolicyChanged",
    "SourceIdentityChanged",
    "CampaignCancelled",
    "TargetIdentityChanged",
    "CampaignTargetFailed",
    "RecoveryAttested",
]

_EVIDENCE: Final = (
    "networkEvidenceHash",
    "networkEvidenceProducerRevision",
    "networkEvidenceWorkerPodUID",
    "networkEvidenceSampleSequence",
    "networkEvidenceNotAfter",
)
_IDENTITY: Final = (
    "protocolVersion",
    "campaignUID",
    "planHash",
    "policyUID",
    "ledgerUID",
    "reservationID",
    "leafUID",
    "deviceUID",
    "physicalIdentity",
    "nodeUID",
)
_REARMED: Final = (
    "(oldSelf.state == 'Revoked' && has(oldSelf.revocationReason) && oldSelf.revocationReason == "
    "'PolicyEpochTransition' && self.state == 'Pending' && self.policyEpoch > oldSelf.policyEpoch)"
)
_REQUIRED_WHEN_GRANTED: Final = (*_IDENTITY, "policyResourceVersion", "topologyLockID", "controlRevision")


def _changes_only_with_epoch(field: str) -> TransitionRule:
    return TransitionRule(
        f"!has(oldSelf.{field}) || (has(self.{field}) && self.{field} == oldSelf.{field}) || "
        f"(has(self.{field}) && {_REARMED})",
        f"{field} changes only when a leaf is re-armed for a new policy epoch",
    )


_STATES: Final = TransitionRule(
    f"self.state == oldSelf.state || {_REARMED} || "
    "(oldSelf.state == 'Pending' && self.state in ['Granted', 'Revoked']) || "
    "(oldSelf.state == 'Granted' && self.state in ['Revoked', 'Settled']) || "
    "(oldSelf.state == 'Revoked' && self.state == 'Settled')",
    "an admission goes from Pending to Granted or Revoked to Settled; "
    "Revoked becomes Pending again only for a new policy epoch",
)
_EVIDENCE_UNCHANGED: Final = " && ".join(f"self.{name} == oldSelf.{name}" for name in _EVIDENCE)
_RENEWAL: Final = TransitionRule(
    f"!has(oldSelf.networkEvidenceHash) || (!has(self.networkEvidenceHash) && {_REARMED}) || "
    f"(has(self.networkEvidenceHash) && (({_EVIDENCE_UNCHANGED}) || "
    "(oldSelf.state == 'Granted' && self.state == 'Granted' && "
    "timestamp(self.networkEvidenceNotAfter) > timestamp(oldSelf.networkEvidenceNotAfter))))",
    "network evidence is replaced only while Granted and only by evidence that holds longer; "
    "it goes away only when a leaf is re-armed",
)


class ManagerAdmission(CiscoModel):
    """The manager's decision on whether the worker may change the device, bound to one rollout, device and policy."""

    state: AdmissionState
    """Admission state. The worker may claim a device change only while it is `Granted`."""
    protocol_version: Protocol | None = None
    """Rollout protocol that the worker must support to run this upgrade."""
    campaign_uid: Uid | None = None
    """UID of the rollout."""
    plan_hash: Digest | None = None
    """Hash of the rollout's frozen plan."""
    policy_uid: Uid | None = None
    """UID of the fleet policy ConfigMap."""
    policy_resource_version: ResourceVersion | None = None
    """resourceVersion of the fleet policy. It changes only with the policy epoch."""
    policy_epoch: Epoch
    """Fleet policy epoch of the admission. Never decreases."""
    ledger_uid: Uid | None = None
    """UID of the reservation ledger ConfigMap."""
    reservation_id: ReservationId | None = None
    """ID of the device's reservation in the ledger."""
    topology_lock_id: Hex32 | None = None
    """Acquisition ID of the device's topology lock."""
    leaf_uid: Uid | None = None
    """UID of this IOSXESoftwareUpgrade."""
    device_uid: Uid | None = None
    """UID of the CiscoDevice."""
    device_generation: Epoch
    """Generation of the CiscoDevice that was admitted."""
    physical_identity: PhysicalIdentity | None = None
    """Physical identity of the chassis."""
    node_uid: Uid | None = None
    """UID of the device's Node."""
    control_revision: Revision | None = None
    """Control revision of the admission. Never decreases."""
    revocation_reason: RevocationReason | None = None
    """Why the admission was revoked. Set only in state `Revoked`."""
    network_evidence_hash: Digest | None = None
    """Hash of the network sample on which the grant is based."""
    network_evidence_producer_revision: Annotated[str, Field(min_length=1, max_length=128)] | None = None
    """Revision of the worker that took that sample."""
    network_evidence_worker_pod_uid: Uid | None = None
    """UID of the worker Pod that took that sample."""
    network_evidence_sample_sequence: Epoch | None = None
    """Sequence number of that sample."""
    network_evidence_not_after: Timestamp | None = None
    """Time at which that sample expires and no longer permits a claim."""
    accepted_restarts: Annotated[tuple[NameText, ...], Field(max_length=400)] | None = None
    """Hosted applications of the device whose restart the rollout's approval accepts."""
    accepted_removals: Annotated[tuple[NameText, ...], Field(max_length=64)] | None = None
    """Files and versions whose removal from the device's flash the rollout's approval accepts."""
    updated_at: Timestamp
    """Time of the last update."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        _STATES,
        *(write_once(field) for field in _IDENTITY),
        _changes_only_with_epoch("policyResourceVersion"),
        _changes_only_with_epoch("topologyLockID"),
        non_decreasing("policyEpoch"),
        non_decreasing("controlRevision"),
        _RENEWAL,
    )

    @rule(
        "self.state != 'Granted' || (" + " && ".join(f"has(self.{name})" for name in _REQUIRED_WHEN_GRANTED) + ")",
        message="a Granted admission needs its protocol, all identities, the policy version, lock and control revision",
    )
    def _is_complete_if_granted(self) -> bool:
        needed = (
            self.protocol_version,
            self.campaign_uid,
            self.plan_hash,
            self.policy_uid,
            self.policy_resource_version,
            self.ledger_uid,
            self.reservation_id,
            self.topology_lock_id,
            self.leaf_uid,
            self.device_uid,
            self.physical_identity,
            self.node_uid,
            self.control_revision,
        )
        return self.state != "Granted" or None not in needed

    @rule("self.state != 'Pending' || has(self.topologyLockID)", message="a Pending admission needs topologyLockID")
    def _has_lock_if_pending(self) -> bool:
        return self.state != "Pending" or self.topology_lock_id is not None

    @rule(
        "(self.state == 'Revoked') == has(self.revocationReason)",
        message="revocationReason is needed with the state Revoked, and with no other",
    )
    def _has_reason_only_if_revoked(self) -> bool:
        return (self.state == "Revoked") == (self.revocation_reason is not None)

    @rule(
        " && ".join(f"has(self.{name}) == has(self.networkEvidenceHash)" for name in _EVIDENCE[1:]),
        message="the five members of the network evidence come together or not at all",
    )
    def _has_all_or_no_evidence(self) -> bool:
        evidence = (
            self.network_evidence_hash,
            self.network_evidence_producer_revision,
            self.network_evidence_worker_pod_uid,
            self.network_evidence_sample_sequence,
            self.network_evidence_not_after,
        )
        return evidence.count(None) in (0, len(evidence))

    @rule(
        "self.state != 'Pending' || !has(self.networkEvidenceHash)",
        message="a Pending admission must not carry network evidence",
    )
    def _has_no_evidence_if_pending(self) -> bool:
        return self.state != "Pending" or self.network_evidence_hash is None


class ManagerControl(CiscoModel):
    """The rollout's pause and cancel state, as propagated to this upgrade."""

    revision: Revision
    """Control revision. It increases with every change."""
    pause: bool | None = None
    """If true, the worker starts no further device change."""
    cancel: bool | None = None
    """If true, the upgrade is cancelled. This cannot be undone."""
    updated_at: Timestamp
    """Time of the last update."""
    reason: Reason | None = None
    """CamelCase reason for the change."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        non_decreasing("revision"),
        TransitionRule(
            "self == oldSelf || self.revision > oldSelf.revision", "a change of the control needs a larger revision"
        ),
        TransitionRule(
            "!has(oldSelf.cancel) || !oldSelf.cancel || (has(self.cancel) && self.cancel)",
            "a cancelled leaf stays cancelled",
        ),
    )


class WorkerControl(CiscoModel):
    """The worker's acknowledgement of the admission and control state."""

    observed_admission_state: AdmissionState
    """Admission state that the worker last observed."""
    observed_policy_epoch: Epoch
    """Policy epoch that the worker last observed."""
    observed_control_revision: Revision
    """Control revision that the worker last observed."""
    observed_worker_config_revision: Digest
    """Configuration revision of the worker."""
    effective_state: Literal["Denied", "Ready", "Paused", "Cancelled", "Claimed", "Settled"]
    """The state that the worker derives from admission, control and its own claims."""
    updated_at: Timestamp
    """Time of the last update."""
    message: ShortMessage = ""
    """Human-readable explanation of the effective state."""


class UpgradeClaim(MutationClaim):
    """An immutable record that the worker was about to send one request that changes the device."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule(
            "self.reservationID == oldSelf.reservationID && self.policyEpoch == oldSelf.policyEpoch && "
            "self.controlRevision == oldSelf.controlRevision && self.claimedAt == oldSelf.claimedAt",
            "a claim must not change",
        ),
    )


class RecoveredClaim(CiscoModel):
    """A request that the worker may have sent to the device, and whose outcome people attested in a recovery."""

    stage: Stage
    """Stage of the claim."""
    claimed_at: Timestamp
    """Time of the claim."""


class ManagerRecovery(CiscoModel):
    """The outcome that two people attested in a recovery, or that Git gave up the device. Immutable once set."""

    outcome: Outcome
    """The attested outcome."""
    claims: Annotated[tuple[RecoveredClaim, ...], Field(max_length=6), KeyedList("stage")]
    """The claims that the recovery released."""
    persons: Annotated[tuple[User, ...], Field(max_length=8)]
    """People who attested the outcome: at least two, or none with `removedFromGit`."""
    commit: Annotated[str, Field(min_length=1, max_length=64)]
    """Commit that introduced the recovery. With `removedFromGit`, the accepted commit at that time."""
    removed_from_git: bool | None = None
    """True if an accepted commit retired the device or replaced its chassis, which needs no attestation."""
    recorded_at: Timestamp
    """Time at which the recovery was recorded."""

    @rule(
        "self.persons.size() >= 2 || (has(self.removedFromGit) && self.removedFromGit)",
        message="a recovery needs two persons, unless the device was removed from Git",
    )
    def _has_two_persons(self) -> bool:
        return len(self.persons) >= 2 or bool(self.removed_from_git)


class Refusal(CiscoModel):
    """A request that the device refused, and the claim under which it is sent again."""

    stage: Annotated[str, Field(min_length=1, max_length=32)]
    """The stage of a claim, or `InstallCommit`."""
    refused_at: Timestamp
    """Time of the refusal."""
    message: ShortMessage
    """What the device said."""
    claimed_at: Timestamp | None = None
    """Time of the new claim. Omitted until the request may have been sent again."""


class InstallAbort(CiscoModel):
    """Record that the worker was about to abort the activation, which reloads the previous version. Immutable."""

    requested_at: Timestamp
    """Time of the request."""


class InstallCommit(CiscoModel):
    """Record that keeps the install commit from being sent again, unless the device has refused it."""

    state: Literal["Requested", "Committed"]
    """`Requested` is written before the commit is sent, and `Committed` when the device shows it."""
    requested_at: Timestamp | None = None
    """Time of the request. Omitted if the device committed without one."""
    observed_at: Timestamp | None = None
    """Time at which the device was observed to be committed."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        write_once("requestedAt"),
        TransitionRule("oldSelf.state == 'Requested' || self.state == 'Committed'", "a commit stays committed"),
        TransitionRule(
            "oldSelf.state != 'Requested' || has(self.requestedAt)",
            "what was requested must not be taken back",
        ),
    )

    @rule(
        "self.state != 'Requested' || has(self.requestedAt)",
        message="a requested commit needs requestedAt",
    )
    def _has_time_if_requested(self) -> bool:
        return self.state != "Requested" or self.requested_at is not None
