"""Status of an IOSXEConfig.

The manager writes `grant`, its permission to change the device; the device's network worker writes everything else.
Both send the resourceVersion that they read, so a worker cannot record an attempt under a grant that the manager has
just withdrawn, or the other way round.
"""

from collections.abc import Mapping
from typing import Annotated, Final, Literal

from pydantic import Field

from gitops_ctl.api.base import Model
from gitops_ctl.api.cisco.device_status import MAX_NEEDS
from gitops_ctl.api.cisco.network_checks import CheckGaps, ExpectedRoute, NetworkCheckResult, UndoStatus
from gitops_ctl.api.cisco.stage_status import StageStatus
from gitops_ctl.api.fields import (
    ATOMIC,
    UNIQUE,
    CommitId,
    Conditions,
    Count,
    Digest,
    DnsName,
    DueConsents,
    Generation,
    KeyedList,
    LongText,
    ShortText,
    Timestamp,
)
from gitops_ctl.api.names import MAX_EARLIER_HISTORY_LENGTH

MAX_HISTORY_ENTRIES: Final = 10
MAX_USERS_LENGTH: Final = 256
MAX_DRIFT_ENTRIES: Final = 50
MAX_DRIFT_VALUE_LENGTH: Final = 128
MAX_RETAINED_ENTRIES: Final = 10
MAX_REWRITTEN_ENTRIES: Final = 10
MAX_BLOCKERS: Final = 10
MAX_FOREIGN_ENTRIES: Final = 500
MAX_REPORTED_LISTS: Final = 2000
MAX_PLAN_NOTES: Final = 20
MAX_UNSAVED_CHANGES: Final = 20
MAX_DECLARED_REMOVALS: Final = 500
MAX_EARLIER_COMMITS: Final = 16
MAX_PENDING_OUTAGES: Final = MAX_EARLIER_COMMITS
MAX_FORMER_NODES: Final = 5000
MAX_COMMIT_RECORDS: Final = 20
MAX_CLI_BLOCKS: Final = 128
MAX_SECRET_REFS: Final = 256
MAX_OWNERSHIP_LENGTH: Final = 512 * 1024
MAX_ATTEMPT_LENGTH: Final = 512 * 1024

REASON_SLOT_PENDING: Final = "SlotPending"
"""Reason of the condition Ready with which the worker asks the manager for a slot in the budgets."""
REASON_PROGRESSING: Final = "Progressing"
"""Reason of the condition Ready from the decision to write until the write is recorded."""
REASON_OPT_IN_MISSING: Final = "UnconfirmedWritesNotAllowed"
"""Reason of the blocker that `allowUnconfirmedWrites` on the CiscoDevice clears."""

Phase = Literal[
    "Pending",
    "Validating",
    "Planning",
    "Applying",
    "Verifying",
    "InSync",
    "Drifted",
    "Failed",
    "Paused",
    "LeaseBlocked",
]
FamilyState = Literal["Pending", "InSync", "Drifted", "ApplyError", "Skipped", "Unsupported"]
ConsentType = Literal["MassRemoval", "ManagementChange"]
GrantState = Literal["Granted", "Waiting", "Halted", "Denied", "ReadOnly"]
RestoreState = Literal["Held", "Released"]
Resumption = Literal["Record", "Owner"]
OutcomeResult = Literal["Applied", "Unchanged", "Blocked", "Failed", "RolledBack"]
CommitResult = Literal["Current", "Applied", "Unchanged", "Unverified", "Replaced", "Compared", "Unknown"]
ResendCause = Literal["VrfChange", "SpanningTreeRange", "WholeEntry"]

RESEND_CAUSES: Final[Mapping[str, str]] = {
    "VrfChange": "removed and set again, because the VRF changes",
    "SpanningTreeRange": "set again, because its range of VLANs is split",
    "WholeEntry": "sent with the rest of its entry",
}

Reason = Annotated[str, Field(max_length=128)]
PathText = Annotated[str, Field(max_length=1024)]
DriftValue = Annotated[str, Field(max_length=MAX_DRIFT_VALUE_LENGTH)]
CliBlockName = Annotated[str, Field(min_length=1, max_length=253)]
NodeHashes = Annotated[tuple[Annotated[str, Field(max_length=12)], ...], Field(max_length=MAX_FORMER_NODES)]
SecretValueIds = Annotated[tuple[PathText, ...], Field(max_length=MAX_SECRET_REFS)]


class SecretValue(Model):
    """Which value of one secret the device has. Each value is given by a keyed fingerprint."""

    source: PathText
    """The Secret and its key, as `NAME/KEY`."""
    applied: ShortText | None = None
    """The value that the device has."""
    previous: ShortText | None = None
    """The value that a write replaced with `applied`. It goes back without a canary."""
    stored: ShortText | None = None
    """The value in the Secret, if the device does not have it yet."""
    failed: ShortText | None = None
    """The new value with which the last write failed."""

    def identify(self, fingerprint: str) -> str:
        """Return the id by which plans, grants and halts name a value of this secret."""
        return f"{self.source}@{fingerprint}"


class ChangeCounts(Model):
    """Number of changes by operation."""

    create: Count = 0
    """Number of nodes to create."""
    update: Count = 0
    """Number of values to change."""
    remove: Count = 0
    """Number of nodes to remove."""
    move: Count = 0
    """Number of entries to move within an ordered list."""
    cli: Count = 0
    """Number of CLI blocks to send."""

    @property
    def total(self) -> int:
        return self.create + self.update + self.remove + self.move + self.cli


class PlanBlocker(Model):
    """A reason why a plan cannot be written to the device, even with a grant."""

    reason: Reason
    """The reason that the condition Ready has for it under `revert`."""
    message: LongText = ""
    """The cause and the fix."""


class PublishedPlan(Model):
    """The changes that the worker would make, as of its last read of the device. Also published in `report` mode."""

    generation: Generation
    """Generation of the spec that the plan was computed for."""
    digest: Digest
    """Digest of exactly these changes. A consent annotation refers to it."""
    counts: ChangeCounts = ChangeCounts.build_default()
    owned_entries: Count = 0
    """Number of list entries that this object owned before the plan."""
    removed_entries: Count = 0
    """Number of owned list entries that the plan removes or empties."""
    restored: Count | None = None
    """Number of changes that write back what the device had before Git changed it."""
    consents_needed: Annotated[tuple[ConsentType, ...], Field(max_length=2), UNIQUE] = ()
    """Consents that this plan needs, whether or not they have been given."""
    harmless: bool | None = None
    """The changes cannot disturb traffic, so they may be written at the same time as those of a neighbor."""
    saves_startup: bool | None = None
    """The write ends with a save of the whole running configuration to the startup configuration."""
    new_secrets: SecretValueIds | None = None
    """The new values of secrets that the write carries, as `NAME/KEY@FINGERPRINT`."""
    blockers: Annotated[tuple[PlanBlocker, ...], Field(max_length=MAX_BLOCKERS)] | None = None
    """The first 10 things that keep this plan from being written, such as a missing Secret."""
    notes: Annotated[tuple[LongText, ...], Field(max_length=MAX_PLAN_NOTES)] | None = None
    """Notes on the steps of the write, such as the temporary entries of a renumbered ACL, or entries that IOS ignores."""
    absent_nodes: NodeHashes | None = None
    """Those of `grant.formerNodes` that the device does not have."""


class GrantedConsent(Model):
    """A signed consent from the accepted revision."""

    type: ConsentType
    """Kind of change that the consent permits."""
    digest: Digest
    """Digest of the plan that the consent is valid for."""
    signer: ShortText = ""
    """Person who signed the consent."""


class Halt(Model):
    """A failed write to one device, which stops the commit's change on the other devices."""

    digest: Digest
    """Identifies this failure. The consent to go on refers to it."""
    commit: CommitId
    """Commit whose change failed."""
    config: Annotated[str, Field(max_length=317)]
    """Namespace and name of the configuration on which it failed. The object may no longer exist."""
    result: OutcomeResult
    """Result of the write."""
    reason: Reason = ""
    """CamelCase reason for the result."""
    at: Timestamp
    """Time of the result."""
    content: Digest | None = None
    """Digest of the configuration, CLI blocks and Secret references that failed, if they are known."""
    harm: ShortText | None = None
    """What was lost, if the change broke the network. Such a halt starts the undo on other devices, and the revert."""
    secret: PathText | None = None
    """Set if a new value of a secret failed, and not `commit`: that value, as in `plan.newSecrets`."""

    @property
    def secret_key(self) -> str:
        """The key of the secret whose new value failed; "" if a commit failed."""
        return (self.secret or "").rpartition("@")[0].rpartition("/")[2]


class CommitRecord(Model):
    """What became of the change that one commit made to this configuration."""

    commit: CommitId
    """Commit that changed the spec."""
    result: CommitResult
    """`Current`: the spec of the grant has the change, so the result of that spec counts for it.

    `Unchanged`: the device needed no write. `Replaced`: a later commit took a part of it back before the device had it.
    `Compared`: it was replaced too, but only described a device that was not enforced yet.
    `Unverified`: the device did not show a written value. `Unknown`: it may have had the change, as before a restore.
    """
    by: CommitId | None = None
    """The later commit whose write carried the change, or that replaced it."""
    released_by: CommitId | None = None
    """`grant.releasedBy`, from when the grant was for this commit."""


class PendingOutage(Model):
    """An outage that a write waits for."""

    commits: Annotated[tuple[CommitId, ...], Field(max_length=MAX_EARLIER_COMMITS)]
    """The commits that would cause it, newest first."""
    consent: Annotated[str, Field(max_length=128 * 1024)] = ""
    """The consent that this configuration has to give, if any."""
    lacks_sample: bool | None = None
    """A sample that it was judged from is missing, so that only a revert or a consent ends it."""
    since: Timestamp | None = None
    """When it first held this configuration. A later commit does not change that."""


class Grant(Model):
    """The manager's decision on whether the worker may write one generation to the device."""

    generation: Generation
    """Generation of the spec that the decision applies to."""
    state: GrantState
    """Only `Granted` permits a write.

    `Denied` means that Git does not declare this spec; `ReadOnly` that the drift policy is `report` or `pause`.
    """
    reason: Reason = ""
    """CamelCase reason for the state."""
    message: LongText = ""
    """Human-readable explanation of the state."""
    commit: CommitId | None = None
    """Commit that introduced this spec."""
    commits: Annotated[tuple[CommitRecord, ...], Field(max_length=MAX_COMMIT_RECORDS)] | None = None
    """What became of the last 20 commits that changed the spec, newest first. Absent until there is a second one."""
    released_by: CommitId | None = None
    """The commit that ended the last hold of this spec: a consent, a fix or a revert elsewhere, or declared cables."""
    earlier_commits: Annotated[tuple[CommitId, ...], Field(max_length=MAX_EARLIER_COMMITS)] | None = None
    """After `commit` has failed: the earlier commits, newest first, that one of its devices still lacks."""
    base_commit: CommitId | None = None
    """Until the device has had a spec: the last commit whose data it matched, or else the first commit of the object."""
    signer: ShortText = ""
    """Person who signed that commit."""
    since: Timestamp | None = None
    """When the state or the generation last changed."""
    consents: Annotated[tuple[GrantedConsent, ...], Field(max_length=2), KeyedList("type")] = ()
    """Signed consents for the current plan."""
    secrets: Annotated[tuple[DnsName, ...], Field(max_length=MAX_SECRET_REFS)] = ()
    """Secrets that the spec in Git references; the worker is given access to these."""
    allow_unconfirmed_writes: bool = False
    """The CiscoDevice opts in to writes without a confirmed commit, both in Git and in the cluster."""
    default_check_mode: bool | None = None
    """Git has `checks` without a mode, which means `undo`. An object that 0.6.0 stored has `report` there."""
    expected_routes: Annotated[tuple[ExpectedRoute, ...], Field(max_length=MAX_NEEDS)] | None = None
    """The routes that the network check expects. If unset, it expects those to the destinations of the samples."""
    sibling_keys: Annotated[tuple[ShortText, ...], Field(max_length=256)] | None = None
    """Top-level keys that Git gives to other objects of the device. This one leaves them instead of removing them."""
    outage_commits: Annotated[tuple[CommitId, ...], Field(max_length=MAX_EARLIER_COMMITS)] | None = None
    """Set if the write waits for a consent to an outage: the commits that would cause it, newest first."""
    waits_behind: bool | None = None
    """This spec came after those commits, and only waits because its write would carry them along."""
    pending_outages: Annotated[tuple[PendingOutage, ...], Field(max_length=MAX_PENDING_OUTAGES)] | None = None
    """Each outage that holds the write, also while the reason is another, such as a device that is off."""
    due_consents: DueConsents | None = None
    """The consents that the write waits for. `status.verdict.consents` repeats them."""
    wait_reason: Reason | None = None
    """With the reason `Superseded`: the closed window, suspension or pause that the newer spec waits for."""
    needs_slot: bool | None = None
    """The device is not counted in the budgets, so the worker asks for a slot before it changes the device."""
    harmless_only: bool | None = None
    """The slot was given without regard to the neighbors, so the worker asks again if its plan is not `harmless`."""
    new_secrets: SecretValueIds | None = None
    """With a slot for a spec that has secrets: the new values that it is for. For any other, the worker asks again."""
    single_use: bool | None = None
    """The slot ends once the device has this generation, so the worker asks for another before it repairs."""
    not_after: Timestamp | None = None
    """The Sync's window closes then. The worker starts no write whose rollback timer would end later."""
    stage: StageStatus | None = None
    """Set if the Sync has `stages`."""
    halt: Halt | None = None
    """The failure that halts this object, or that halted it before its last change."""
    restore: RestoreState | None = None
    """`Held` if it is not known what the device has, until it needs no change or a signed consent names the plan."""
    resumes: Resumption | None = None
    """Set for an object that continues an earlier one, until the device has its spec.

    `Record`: it is judged from the commit that the device had. `Owner`: it also owns what the earlier object owned.
    """
    former_nodes: NodeHashes | None = None
    """With `Owner`: hashes of the YANG paths that Git has removed from earlier specs. The worker looks for them."""

    def permits_write(self, generation: int) -> bool:
        """Return True if the worker may write `generation` to the device."""
        return self.state == "Granted" and self.generation == generation

    def lacks_slot(self, plan: PublishedPlan, *, is_settled: bool = False) -> bool:
        """Return True if the plan has changes, and the worker must ask the manager for a slot before it writes them.

        A slot is a place among the devices that may be changed at the same time. `is_settled` means that the device has
        already had the plan's generation, so the write would be a repair.
        """
        has_none = self.needs_slot or (self.single_use and is_settled) or not self.covers_secrets(plan)
        return bool(plan.counts.total and (has_none or (self.harmless_only and not plan.harmless)))

    def covers_secrets(self, plan: PublishedPlan | None) -> bool:
        """Return False if the plan has a new value of a secret that the slot was not given for."""
        return plan is None or self.new_secrets is None or set(plan.new_secrets or ()) <= set(self.new_secrets)

    def has_consent(self, consent: ConsentType, digest: str) -> bool:
        """Return True if `consent` was signed for the plan with this digest."""
        return any(item.type == consent and item.digest == digest for item in self.consents)


class Outcome(Model):
    """Result of applying one generation to the device. The manager uses it to pace or halt the fleet."""

    generation: Generation
    """Generation of the spec that was applied."""
    result: OutcomeResult
    """Result of the attempt.

    `Blocked` means that nothing was sent, for example because the device is unreachable or locked.
    """
    reason: Reason = ""
    """CamelCase reason for the result."""
    message: LongText = ""
    """Human-readable explanation of the result."""
    pointer: PathText = ""
    """JSON pointer to the value that was rejected, if known."""
    secrets_version: ShortText = ""
    """Identifies the versions of the referenced Secrets that were used."""
    spent_generation: Generation | None = None
    """Equals `generation` after a success by a worker that obeys `singleUse` and `harmlessOnly` in a grant."""
    at: Timestamp
    """Time of the result."""


class FamilyStatus(Model):
    """State of one top-level key of the configuration."""

    name: Annotated[str, Field(min_length=1, max_length=128)]
    """Top-level key of the configuration, such as `vlan`."""
    state: FamilyState
    """State of this key on the device."""
    changes: Count = 0
    """Number of differences between Git and the device."""


class DriftEntry(Model):
    """One difference between Git and the device, or a value that is sent along with one. Secrets are redacted."""

    operation: Literal["create", "update", "remove", "move"]
    """Operation that would repair the difference."""
    pointer: PathText = ""
    """JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git."""
    path: PathText = ""
    """YANG path of the node."""
    desired: DriftValue | None = None
    """Value in Git, truncated."""
    observed: DriftValue | None = None
    """Value on the device, truncated."""
    restores: bool | None = None
    """The data has left Git, and `desired` is what the device had before that data changed it."""
    unverified: bool | None = None
    """The value was written and did not come back. It is not sent again until it changes in Git or on the device."""
    secret: bool | None = None
    """The value is a secret, which the write sets, replaces or removes."""
    kept_steps: Count | None = None
    """For a removal, the number of nodes at the start of `path` that stay. The others are removed with their content."""
    resent: ResendCause | None = None
    """The value does not differ. It is sent again because of another change, for this cause."""


class DriftStatus(Model):
    """Differences found by the last check."""

    total: Count = 0
    """Total number of differences and of values that are sent along with them."""
    entries: Annotated[tuple[DriftEntry, ...], Field(max_length=MAX_DRIFT_ENTRIES)] = ()
    """At most 50 of them. Secrets are the last to be left out."""
    since: Timestamp | None = None
    """When a check first found differences that the worker leaves, as it does under `report`."""
    last_changed_by: Annotated[str, Field(max_length=MAX_USERS_LENGTH)] | None = None
    """The users that the device named for the last change that the worker did not make. Needs `--history`."""
    repairs: Count = 0
    """Number of repairs in quick succession. The worker backs off as it grows."""
    last_repair_at: Timestamp | None = None
    """Time of the last repair."""
    next_repair_at: Timestamp | None = None
    """Earliest time of the next repair."""
    change_digest: ShortText | None = None
    """Identifies the values that the last change has set, and those that they replaced."""
    change_resends: Count | None = None
    """How often that change was found undone as a whole, and was sent again. The worker does that at most twice."""
    applied_unverified: bool | None = None
    """A value of the last applied spec did not come back. It stays while a newer spec is only compared."""


class ForeignEntries(Model):
    """Entries of declared lists that Git lacks, and that stay until they are adopted or their removal is signed."""

    ids: Annotated[tuple[ShortText, ...], Field(max_length=MAX_FOREIGN_ENTRIES)] = ()
    """The first 500 entries, each as its list, its keys and a digest. `spec.removals` names them so."""
    total: Count = 0
    """Number of values that these entries have."""
    entries: Annotated[tuple[DriftEntry, ...], Field(max_length=MAX_DRIFT_ENTRIES)] = ()
    """At most 50 of those values."""


class UndeclaredChange(Model):
    """One entry of the device's history, with a change by hand that Git does not declare."""

    entry: ShortText
    """ID of the entry, as in `gitops-ctl nac history`."""
    at: Timestamp
    """When the change was recorded."""
    by: Annotated[str, Field(max_length=MAX_USERS_LENGTH)] = ""
    """The users that the device named, if any."""


class ChangesByHand(Model):
    """The changes by hand since the device was last saved to startup."""

    unsaved: Annotated[tuple[ShortText, ...], Field(max_length=MAX_UNSAVED_CHANGES)] = ()
    """The first 20 that Git does not declare. While there are any, the worker does not save."""
    maybe_saved: Annotated[tuple[ShortText, ...], Field(max_length=MAX_UNSAVED_CHANGES)] = ()
    """The first 20 that were made in the moment of the worker's last save, which may have kept them."""
    lacks_flag: bool | None = None
    """The device cannot tell that it was saved. `gitops-ctl reconcile` then takes all in `unsaved` as saved."""
    saved_entry: ShortText | None = None
    """No longer set. The worker clears it."""
    declared_removals: Annotated[tuple[ShortText, ...], Field(max_length=MAX_DECLARED_REMOVALS)] = ()
    """No longer set. The worker clears it."""
    own_digest: ShortText | None = None
    """No longer set. The worker clears it."""


class ApplyRecord(Model):
    """One write to the device."""

    at: Timestamp
    """Time of the write."""
    generation: Generation
    """Generation of the spec that was written."""
    commit: CommitId | None = None
    """Commit that introduced that spec."""
    signer: ShortText = ""
    """Person who signed that commit."""
    trigger: Literal["Change", "Drift", "SecretRotation", "Undo"] = "Change"
    """Cause of the write: a changed spec, drift on the device, a changed Secret, or a failure on another device."""
    counts: ChangeCounts = ChangeCounts.build_default()
    result: OutcomeResult
    """Result of the write. After `Blocked` the change did not stay, and is sent again; that happens at most twice."""
    reason: Reason = ""
    """CamelCase reason for the result."""


class CliBlockStatus(Model):
    """State of one CLI block. A block is sent once per content and never compared with the device."""

    name: CliBlockName
    """Name of the block in `spec.cli`."""
    digest: Digest
    """Digest of the content that `state` refers to."""
    state: Literal["Pending", "Sending", "Sent", "Failed", "Unknown"]
    """Delivery state. `Unknown` means that the block was sent but no reply arrived."""
    at: Timestamp | None = None
    """Time at which the block reached this state."""


class IOSXEConfigStatus(Model):
    """State of the device relative to the spec."""

    observed_generation: Generation = 0
    """Generation of the spec that this status describes."""
    last_handled_reconcile_at: ShortText | None = None
    """Last value of the `gitops-ctl.dev/requested-at` annotation that was handled."""
    phase: Phase | None = None
    """Summary of the device's state."""
    conditions: Conditions = ()
    """Current conditions of the object."""
    last_applied_commit: CommitId | None = None
    """Commit of the spec that was last applied to the device."""
    last_applied_hash: Digest | None = None
    """Hash of the spec that was last applied to the device."""
    last_device_check: Timestamp | None = None
    """When the device was last read. While nothing changes, this is updated once an hour, not after every check."""
    device_release: ShortText | None = None
    """IOS-XE release that the device runs."""
    device_platform: ShortText | None = None
    """Platform that the device announces. It decides which keys exist, and their defaults."""
    device_extra_nodes: Annotated[list[ShortText], Field(max_length=512)] | None = None
    """YANG nodes beyond the model of that release and platform, which the device shows or `yangProfile` declares."""
    unsaved: bool | None = None
    """The last write is in the running configuration, but not yet in the startup configuration."""
    by_hand: Annotated[ChangesByHand, ATOMIC] | None = None
    retained: Annotated[tuple[PathText, ...], Field(max_length=MAX_RETAINED_ENTRIES)] = ()
    """The first 10 entries that were removed from Git but are kept because they hold unmanaged configuration."""
    rewritten: Annotated[tuple[DriftEntry, ...], Field(max_length=MAX_REWRITTEN_ENTRIES)] = ()
    """The first 10 values that the device keeps in another form. `observed` is that form, or its YANG path."""
    secret_values: Annotated[tuple[SecretValue, ...], Field(max_length=MAX_SECRET_REFS)] | None = None
    """For each secret of the spec, which value the device has."""
    transaction_mode: Reason | None = None
    """How the device is written to, chosen from its NETCONF capabilities."""
    families: Annotated[tuple[FamilyStatus, ...], Field(max_length=128), KeyedList("name")] = ()
    """State of each top-level key of the configuration."""
    drift: DriftStatus | None = None
    foreign: Annotated[ForeignEntries, ATOMIC] | None = None
    reported_lists: Annotated[tuple[ShortText, ...], Field(max_length=MAX_REPORTED_LISTS)] | None = None
    """Ids of the lists that were compared whole under `report`. The first write removes their foreign entries."""
    undeclared_changes: Count | None = None
    """Number of settings that were added or changed by hand, and that Git does not declare. Needs `--history`."""
    last_undeclared_change: Annotated[UndeclaredChange, ATOMIC] | None = None
    history: Annotated[tuple[ApplyRecord, ...], Field(max_length=MAX_HISTORY_ENTRIES)] = ()
    """The last ten writes, newest first. With packed storage, only those back to the newest success."""
    earlier_history: Annotated[str, Field(max_length=MAX_EARLIER_HISTORY_LENGTH)] | None = None
    """With packed storage, the rest of the last ten writes, encoded by the worker."""
    cli: Annotated[tuple[CliBlockStatus, ...], Field(max_length=MAX_CLI_BLOCKS), KeyedList("name")] = ()
    """Delivery state of each CLI block."""
    plan: Annotated[PublishedPlan, ATOMIC] | None = None
    grant: Annotated[Grant, ATOMIC] | None = None
    """The manager's decision on whether the worker may write to the device. Only the manager sets it."""
    outcome: Annotated[Outcome, ATOMIC] | None = None
    network_check: Annotated[NetworkCheckResult, ATOMIC] | None = None
    check_gaps: Annotated[CheckGaps, ATOMIC] | None = None
    held_repair: Generation | None = None
    """Set while this generation is held, and the worker asks for a slot to repair drift from the spec before it."""
    undo: Annotated[UndoStatus, ATOMIC] | None = None
    inherited: bool | None = None
    """The worker has taken over what an earlier object owned, or has found that this is lost. See `grant.resumes`."""
    ownership: Annotated[str, Field(max_length=MAX_OWNERSHIP_LENGTH)] | None = None
    """The leaves and list entries that this object owns on the device, encoded by the worker."""
    attempt: Annotated[str, Field(max_length=MAX_ATTEMPT_LENGTH)] | None = None
    """The worker's record of a write in progress; absent otherwise."""
