"""Status of an IOSXESoftwareRollout: the frozen plan and the progress of each target."""

from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import TransitionRule, rule, write_once
from gitops_ctl.api.cisco.fields import (
    MAX_LEDGER_BYTES,
    MAX_PLAN_BYTES,
    MAX_TARGETS,
    ByteRate,
    CiscoModel,
    Domains,
    Epoch,
    Limit,
    Message,
    NameText,
    NodeName,
    Outcome,
    Percent,
    PhysicalIdentity,
    QualifiedKey,
    Reason,
    ResourceVersion,
    Revision,
    Sha256,
    TargetLimit,
    Uid,
    User,
)
from gitops_ctl.api.fields import ATOMIC, ConditionEntry, Digest, DnsLabel, DnsName, Generation, KeyedList, Timestamp

RolloutPhase = Literal[
    "AwaitingApproval", "Paused", "Executing", "Soaking", "Cancelling", "Succeeded", "Failed", "Cancelled"
]
TargetPhase = Literal[
    "Planned",
    "WaitingForAdmission",
    "Admitted",
    "Running",
    "Soaking",
    "Succeeded",
    "Failed",
    "Blocked",
    "Cancelling",
    "Cancelled",
]
RecoveryState = Literal["Held", "Accepted", "Settled"]
LabelText = Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.NONEMPTY_LABEL_VALUE)]
TargetCount = Annotated[int, Field(ge=0, le=MAX_TARGETS)]


class PolicySnapshot(CiscoModel):
    """A snapshot of the fleet policy and its limits."""

    name: NameText
    """Name of the fleet policy ConfigMap."""
    namespace: Annotated[str, Field(min_length=1, max_length=63)]
    """Namespace of the fleet policy ConfigMap."""
    uid: Uid
    """UID of the fleet policy ConfigMap."""
    resource_version: ResourceVersion
    """resourceVersion at which the policy was read."""
    semantic_hash: Digest
    """Hash of all settings of the policy."""
    structural_hash: Digest
    """Hash of the settings that cannot change without invalidating a frozen plan."""
    max_targets: TargetLimit
    """Maximum number of targets of a rollout."""
    max_concurrent_transfers: Limit
    """Maximum number of concurrent image transfers."""
    max_unavailable: Limit
    """Maximum number of devices that may be unavailable concurrently."""
    domains: Domains = ()
    """Limits for each value of a topology label."""
    health_freshness_seconds: Annotated[int, Field(ge=30, le=86400)]
    """Maximum age of a device's health evidence."""
    ledger_namespace: DnsLabel
    """Namespace of the reservation ledger ConfigMap."""
    ledger_name: DnsName
    """Name of the reservation ledger ConfigMap."""
    ledger_uid: Uid
    """UID of the reservation ledger ConfigMap."""
    max_active_reservations: Annotated[int, Field(ge=1, le=256)]
    """Maximum number of reservations in the ledger."""
    max_ledger_size_bytes: Annotated[int, Field(ge=4096, le=MAX_LEDGER_BYTES)]
    """Maximum size of the encoded ledger."""
    yields_to_plan: bool | None = None
    """True if this is the default fleet policy, and the limits of a plan with `budgets.inWaves` replace its own."""


class SourceSnapshot(CiscoModel):
    """The image source that was selected for a target."""

    name: DnsLabel
    """Name of the source in `spec.plan.image.sources`."""
    priority: Annotated[int, Field(ge=0, le=10000)]
    """Priority of the source."""
    url: Annotated[str, Field(min_length=1, max_length=2048, pattern=patterns.IMAGE_LOCATION)]
    """URL of the image, its path if it is on the device, or `sha256:DIGEST` if it is in the image directory."""
    sha256: Sha256
    """SHA-256 digest of the image file, in hex."""
    secret_name: NameText | None = None
    """Name of the source's Secret. Set only for sftp."""
    secret_uid: Uid | None = None
    """UID of the source's Secret. Set only for sftp."""

    @rule(
        "has(self.secretName) == self.url.startsWith('sftp://')"
        " && has(self.secretUID) == self.url.startsWith('sftp://')",
        message="an sftp source is frozen with name and UID of its Secret, an https source without",
    )
    def _has_secret_only_for_sftp(self) -> bool:
        sftp = self.url.startswith("sftp://")
        return (self.secret_name is not None) == sftp and (self.secret_uid is not None) == sftp


class TopologyValue(CiscoModel):
    """One topology label of a target."""

    key: QualifiedKey
    """Label key."""
    value: LabelText
    """Label value."""


class PlannedTarget(CiscoModel):
    """A target device as it was when the plan was frozen."""

    device_name: NameText
    """Name of the CiscoDevice."""
    device_uid: Uid
    """UID of the CiscoDevice."""
    device_generation: Epoch
    """Generation of the CiscoDevice."""
    physical_identity: PhysicalIdentity
    """Physical identity of the chassis."""
    node_name: NodeName
    """Name of the device's Node."""
    node_uid: Uid
    """UID of the device's Node."""
    driver: Literal["XE"]
    """Driver of the device."""
    image_family: Annotated[str, Field(min_length=1, max_length=63)]
    """Value of the device's label operations.cisco.vk/image-family."""
    source: SourceSnapshot
    qualification_cohort: LabelText
    """Value of the device's label operations.cisco.vk/qualification-cohort."""
    worker_protocol_version: Annotated[str, Field(min_length=1, max_length=32)]
    """Rollout protocol that the device's worker supports."""
    projection_hash: Digest
    """Hash of the labels projected onto the Node."""
    topology: Annotated[tuple[TopologyValue, ...], Field(min_length=1, max_length=16), KeyedList("key")]
    """The device's values of the topology labels that the fleet policy requires."""
    risk_groups: Annotated[tuple[DnsLabel, ...], Field(max_length=16)] = ()
    """Risk groups of the fleet policy that the device belongs to."""
    max_transfer_bytes_per_second: ByteRate | None = None
    """Rate limit of the image transfer. Omitted if there is none."""
    canary_cohort: Annotated[str, Field(max_length=63)] | None = None
    """Cohort for which the device is a canary. Omitted for other devices."""
    wave: Annotated[int, Field(ge=0, le=100)]
    """0 for canaries, 2 for untried devices, and 1 for all others."""
    child_name: NameText
    """Name of the IOSXESoftwareUpgrade that is created for the device."""


class FrozenPlan(CiscoModel):
    """The plan resolved against the fleet. Approvals refer to its hash. Immutable once set."""

    hash: Digest
    """Hash of the frozen plan."""
    encoded_size_bytes: Annotated[int, Field(ge=1, le=MAX_PLAN_BYTES)]
    """Size of the encoded plan."""
    created_at: Timestamp
    """Time at which the plan was frozen."""
    campaign_generation: Epoch
    """Generation of the rollout when the plan was frozen."""
    policy: PolicySnapshot
    """The fleet policy when the plan was frozen."""
    risk_group_membership_hash: Digest | None = None
    """Hash of the members of the fleet policy's risk groups when the plan was frozen."""
    targets: Annotated[
        tuple[PlannedTarget, ...], Field(min_length=1, max_length=MAX_TARGETS), KeyedList("deviceUID", "device_uid")
    ]
    """The target devices."""


class EffectivePolicy(CiscoModel):
    """The fleet policy limits currently in effect for this rollout."""

    epoch: Epoch
    """Policy epoch. It increases with each policy change that takes effect."""
    policy: PolicySnapshot
    updated_at: Timestamp
    """Time at which this epoch took effect."""


class PolicyTransition(CiscoModel):
    """A pending policy change. No device is admitted until all unused grants of the old epoch are revoked."""

    epoch: Annotated[int, Field(ge=2, le=2**53)]
    """The next policy epoch."""
    policy: PolicySnapshot
    """The fleet policy that will take effect."""
    started_at: Timestamp
    """Time at which the transition started."""


class ApprovalStatus(CiscoModel):
    """Result of validating `spec.approval`."""

    plan_hash: Digest
    """Plan hash that the approval names."""
    valid: bool
    """True if the approval is valid."""
    reason: Reason
    """CamelCase reason for the result."""
    validated_at: Timestamp
    """Time at which the approval was validated."""
    person: Annotated[str, Field(max_length=253)] = ""
    """The approver, according to the signed commit."""
    commit: Annotated[str, Field(max_length=64)] = ""
    """Commit that introduced the approval."""


class ActivationStatus(ApprovalStatus):
    """Result of validating `spec.activationApproval`. Once accepted, it holds until its signer or commit is revoked."""

    authorization_hash: Digest | None = None
    """Hash of the approved receipts, window and approver."""


class ControlStatus(CiscoModel):
    """Progress of propagating `spec.control` to the upgrades."""

    requested_revision: Revision
    """Revision of `spec.control`."""
    effective_revision: Revision
    """Control revision that is in effect on every upgrade."""
    pause_pending: bool | None = None
    """True if a pause was requested and is not yet in effect on every upgrade."""
    paused: bool | None = None
    """True if the pause is in effect."""
    cancellation_pending: bool | None = None
    """True if cancellation was requested and is not yet in effect on every upgrade."""
    cancelled: bool | None = None
    """True if the cancellation is in effect."""


class TargetCounts(CiscoModel):
    """Number of targets in each phase. Zero counts are omitted."""

    total: TargetCount | None = None
    """Number of targets."""
    planned: TargetCount | None = None
    """Targets in phase Planned or WaitingForAdmission."""
    admitted: TargetCount | None = None
    """Targets in phase Admitted."""
    in_progress: TargetCount | None = None
    """Targets in phase Running, Soaking or Cancelling."""
    succeeded: TargetCount | None = None
    """Targets in phase Succeeded."""
    failed: TargetCount | None = None
    """Targets in phase Failed."""
    blocked: TargetCount | None = None
    """Targets in phase Blocked."""
    cancelled: TargetCount | None = None
    """Targets in phase Cancelled."""


class TargetStatus(CiscoModel):
    """Progress of one target."""

    device_name: NameText
    """Name of the CiscoDevice."""
    device_uid: Uid
    """UID of the CiscoDevice."""
    leaf_name: Annotated[str, Field(max_length=253)] = ""
    """Name of the target's IOSXESoftwareUpgrade."""
    leaf_uid: Annotated[str, Field(max_length=128)] = ""
    """UID of the target's IOSXESoftwareUpgrade, once it exists."""
    phase: TargetPhase
    """Phase of the target."""
    reason: Reason = ""
    """CamelCase reason for the phase."""
    message: Message = ""
    """Human-readable explanation of the phase."""
    last_transition_time: Timestamp
    """Time of the target's last transition."""
    transfer_percent: Percent | None = None
    """How much of the image was sent, while it is being sent."""
    abort_timer_ends_at: Timestamp | None = None
    """Time at which the device reloads the previous version unless it is committed."""


class DownDevice(CiscoModel):
    """A device of the fleet that does not answer."""

    name: NameText
    """Name of the CiscoDevice, as `namespace/name` if it is in another namespace."""
    holds_back: Annotated[tuple[NameText, ...], Field(max_length=16)] = ()
    """Targets that are not reloaded while it is down, because it is their redundant partner."""


class RecoveryStatus(CiscoModel):
    """Progress of one recovery."""

    leaf_uid: Uid
    """UID of the IOSXESoftwareUpgrade being recovered."""
    device_uid: Uid | None = None
    """UID of its CiscoDevice. Omitted if the upgrade does not belong to this rollout."""
    outcome: Outcome
    """The attested outcome."""
    state: RecoveryState
    """`Held` until the recovery is valid, `Accepted` while it is executed, and `Settled` when it is complete."""
    reason: Reason = ""
    """CamelCase reason for the state."""
    persons: Annotated[tuple[User, ...], Field(max_length=8)] = ()
    """People who attested the outcome."""
    commit: Annotated[str, Field(max_length=64)] = ""
    """Commit that introduced the recovery."""
    recorded_at: Timestamp
    """Time at which the recovery was recorded."""
    settled_at: Timestamp | None = None
    """Time at which the recovery completed."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule(
            "oldSelf.state == 'Held' || self.state == 'Settled' || (oldSelf.state == 'Accepted' && self.state == 'Accepted')",
            "a recovery goes from Held to Accepted to Settled, and never back",
        ),
        TransitionRule(
            "oldSelf.state == 'Held' || (self.outcome == oldSelf.outcome && self.deviceUID == oldSelf.deviceUID)",
            "the outcome of an accepted recovery must not change",
        ),
    )


class RolloutCondition(ConditionEntry):
    """One condition of a rollout."""

    message: Message = ""


_RECOVERIES_RETAINED: Final = TransitionRule(
    "!has(oldSelf.recoveries) || oldSelf.recoveries.all(old, old.state == 'Held' || (has(self.recoveries) && "
    "self.recoveries.exists(new, new.leafUID == old.leafUID)))",
    "an accepted recovery must not go away",
)
_EPOCH_NON_DECREASING: Final = TransitionRule(
    "!has(oldSelf.effectivePolicy) || (has(self.effectivePolicy) && "
    "self.effectivePolicy.epoch >= oldSelf.effectivePolicy.epoch)",
    "the policy epoch must neither fall nor go away",
)


class RolloutStatus(CiscoModel):
    """Progress of the rollout. Only the manager writes it."""

    observed_generation: Generation = 0
    """Generation of the spec that this status describes."""
    phase: RolloutPhase | None = None
    """Phase of the rollout."""
    frozen_plan: Annotated[FrozenPlan, ATOMIC] | None = None
    intent_hash: Digest | None = None
    """Hash of the requested plan without cluster-specific values such as UIDs. Equivalent plans have the same hash."""
    effective_policy: EffectivePolicy | None = None
    policy_transition: PolicyTransition | None = None
    approval: ApprovalStatus | None = None
    activation: ActivationStatus | None = None
    control: ControlStatus | None = None
    counts: TargetCounts | None = None
    expected_waves: TargetCount | None = None
    """Number of waves in which the cabling lets the devices of a plan with `budgets.inWaves` reload."""
    down_devices: Annotated[tuple[DownDevice, ...], Field(max_length=MAX_TARGETS)] = ()
    """For such a plan, the devices that are down, except those that it is upgrading."""
    returned_devices: Annotated[tuple[NameText, ...], Field(max_length=MAX_TARGETS)] = ()
    """Devices of `approval.acceptedDown` that were seen healthy since. They count if they go down again."""
    targets: Annotated[
        tuple[TargetStatus, ...], Field(max_length=MAX_TARGETS), KeyedList("deviceUID", "device_uid")
    ] = ()
    """Progress of each target, in the order of the frozen plan."""
    recoveries: Annotated[tuple[RecoveryStatus, ...], Field(max_length=100), KeyedList("leafUID", "leaf_uid")] = ()
    """Progress of each recovery requested in `spec.recovery`."""
    conditions: Annotated[tuple[RolloutCondition, ...], Field(max_length=16), KeyedList("type")] = ()
    """Current conditions of the object."""
    message: Message = ""
    """Human-readable summary of the rollout's state."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        write_once("frozenPlan", message="a published plan must neither change nor go away"),
        write_once("intentHash"),
        _EPOCH_NON_DECREASING,
        _RECOVERIES_RETAINED,
    )

    @rule(
        "!has(self.policyTransition) || (has(self.effectivePolicy) && "
        "self.policyTransition.epoch == self.effectivePolicy.epoch + 1)",
        message="policyTransition must be to the epoch after the one in force",
    )
    def _transition_is_to_next_epoch(self) -> bool:
        if self.policy_transition is None:
            return True
        return self.effective_policy is not None and self.policy_transition.epoch == self.effective_policy.epoch + 1
