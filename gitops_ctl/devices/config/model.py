"""The data types from which the manager decides which device configurations may be written.

They describe a configuration in the cluster, its declaration in Git, its device, and the reasons of `status.grant`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final, NamedTuple, Self

from gitops_ctl.api.cisco.device_status import HealthObservation
from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_EARLIER_COMMITS,
    ApplyRecord,
    CommitResult,
    Grant,
    GrantedConsent,
    GrantState,
    Outcome,
    PendingOutage,
    PublishedPlan,
    Resumption,
    SecretValue,
)
from gitops_ctl.api.cisco.network_checks import ChangeGroup, UndoStatus
from gitops_ctl.api.cisco.stage_status import SoakRecord
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.api.view import view_as
from gitops_ctl.core import canonical
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.config.grant_reasons import BUSY_REASONS, GrantReason
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.consequences.cabling import DeviceSample, read_sample
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER, Driver, find_driver
from gitops_ctl.devices.model.interfaces import is_management_port
from gitops_ctl.devices.model.neighbors import (
    DISCOVERY_SOURCES,
    Announcement,
    DeviceAliases,
    NeighborRole,
)

HALTED_CHANGE: Final = "HaltedChange"
"""The consent to go on after a halt. Only the manager reads it, so it is no `ConsentType`."""

OUTAGE: Final = "Outage"
"""The consent to outages. Only the manager reads that too."""

LARGE_CHANGE: Final = 16
"""A commit that changes more objects than this takes fewer status writes for each of them."""

_NO_SOAKS: Final = SoakRecord.model_construct()


class GrantDecision(NamedTuple):
    """The part of a grant that says whether, and why, the worker may write."""

    state: GrantState
    reason: str
    message: str = ""

    @property
    def has_slot(self) -> bool:
        """True if it lets the worker change the device now, for a write or an undo."""
        return self.reason in BUSY_REASONS


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigState:
    """The fields of a live device configuration that decide about its grant, the permission to write the device.

    A slot is a grant that lets the worker change the device, and counts against the limits on concurrent writes.

    Attributes:
        created: creation timestamp; the older of two objects wins a conflict.
        keys: top-level keys of the configuration.
        content: digest of the configuration, the CLI blocks and the Secret references.
        hostname: the host name in the configuration, spelt as an object name.
        plan, outcome, undo: None unless they are about the current generation.
        failed_write: the last write, of whichever generation, if it failed or rolled back.
        failed_commits: of all writes in the history that failed or rolled back.
        changed_at: when the current generation was written, if `checks.mode` is `undo-fleet` and it has no group.
        is_checked: its `checks.mode` takes back a change that loses something.
        applied_commit: of the last spec that the device has had.
        past_writes: the commit and the time of each applied write in the history, newest first. An empty pair ends
            them if the history has lost none.
        has_unverified: a value was written, and the device does not show it.
        missed_specs: how many specs in a row were replaced before they had an outcome.
        unready_since: while the plan has a new value of a secret: since when the device has not been ready.
        ready_reason, ready_since: of the condition Ready. Only stages need them, so they cause no plan by themselves.
        lacks_timer: the device was read and offers no confirmed commit.
        is_writing: the worker has recorded an attempt, of whichever generation.
        is_lost: the device stopped answering in that attempt, and no request or timer of it can still change the device.
        silent_until: set if the device does not answer in that attempt: when the worker gives the attempt up.
        is_unreachable: the worker got no usable session at its last try.
        wants_slot: the worker is waiting for a slot, or is about to use one.
        wants_held_repair: the worker asks for a slot to repair drift, while this generation is held.
        is_checked_since_grant: the grant's reason is `NotStarted`, and the worker has read the device since.
        former_name: the name of the object before `device rename`, or "".
        replacement: how often its chassis was replaced.
        resumes: `grant.resumes`, until the device has had a spec of this object.
        has_inherited: the worker has looked for what the earlier object owned.
        is_retry_requested: it is resumed, and somebody has asked to send a failed write again.
        is_base_unknown: an earlier object may have written another commit than `base_commit`.
        former_nodes: `grant.formerNodes`.
        left_values: the keys that Git has removed and the device may have. No plan shows them, as nothing owns them.
    """

    key: NamespacedName
    generation: int
    created: str
    device: NamespacedName
    drift_policy: str
    keys: frozenset[str]
    kind: str = "IOSXEConfig"
    driver: str = DEFAULT_DRIVER
    content: str | None = None
    hostname: str = ""
    group: ChangeGroup | None = None
    plan: PublishedPlan | None = None
    outcome: Outcome | None = None
    grant: Grant | None = None
    failed_write: ApplyRecord | None = None
    failed_commits: frozenset[str] = frozenset()
    undo: UndoStatus | None = None
    changed_at: str = ""
    is_checked: bool = False
    applied_commit: str = ""
    written_commits: tuple[str, ...] = ()
    past_writes: tuple[tuple[str, str], ...] = ()
    has_unverified: bool = False
    missed_specs: int = 0
    secret_values: tuple[SecretValue, ...] = ()
    unready_since: str = ""
    ready_reason: str = field(default="", compare=False)
    ready_since: str = field(default="", compare=False)
    lacks_timer: bool = False
    is_writing: bool = False
    is_lost: bool = False
    silent_until: str = ""
    is_unreachable: bool = False
    wants_slot: bool = False
    wants_held_repair: bool = False
    is_checked_since_grant: bool = False
    former_name: str = ""
    replacement: int = 0
    resumes: Resumption | None = None
    has_inherited: bool = False
    is_retry_requested: bool = False
    is_base_unknown: bool = False
    former_nodes: tuple[str, ...] = ()
    left_values: tuple[str, ...] = ()

    @property
    def current_grant(self) -> Grant | None:
        """The stored grant, if it is about the current generation."""
        return self.grant if self.grant is not None and self.grant.generation == self.generation else None

    @property
    def is_settled(self) -> bool:
        """True if the current generation was applied to the device, or needed no change."""
        return is_success(self.outcome)

    @property
    def is_in_sync(self) -> bool:
        """True if the worker has found that the device has the current generation, written or not."""
        return self.plan is not None and self.plan.counts.total == 0 and not self.left_values

    @property
    def has_lost_ownership(self) -> bool:
        """True if an earlier object has written the device, and the worker has no copy of its status."""
        return self.resumes == "Owner" and self.has_inherited and not self.applied_commit

    @property
    def new_secrets(self) -> tuple[str, ...]:
        """The new values of secrets that the next write would carry."""
        if self.plan is None or not self.plan.new_secrets:
            return ()
        # After a write, the plan lags behind.
        unsent = {item.identify(item.stored) for item in self.secret_values if item.stored}
        return tuple(value for value in self.plan.new_secrets if value in unsent)

    @property
    def untried_secrets(self) -> list[str]:
        """The new values of secrets, without those that the device had before the present ones."""
        previous = {item.identify(item.previous) for item in self.secret_values if item.previous}
        return [value for value in self.new_secrets if value not in previous]

    @property
    def is_changing(self) -> bool:
        """True if the worker has begun a write that may still change the device."""
        return self.is_writing and not self.is_lost

    @property
    def base_commit(self) -> str:
        """The commit whose spec the device is taken to have; empty before the first grant."""
        return self.applied_commit or (self.grant.base_commit if self.grant else None) or ""

    @property
    def stored_outages(self) -> tuple[PendingOutage, ...]:
        """The outages that hold it by the stored grant. One that 0.7.0 stored has only the outage that it shows."""
        grant = self.grant
        if grant is None:
            return ()
        if grant.pending_outages or not grant.outage_commits:
            return grant.pending_outages or ()
        due = (item.value for item in grant.due_consents or () if item.annotation == ANNOTATION_ALLOW_OUTAGE)
        return (PendingOutage(commits=grant.outage_commits, consent=next(due, "")),)

    @property
    def stored_soaks(self) -> SoakRecord:
        """`grant.stage.soak`, or an empty record."""
        return (self.grant.stage.soak if self.grant and self.grant.stage else None) or _NO_SOAKS

    @property
    def is_granted(self) -> bool:
        """True if the stored grant lets the worker write the current generation."""
        return self.grant is not None and self.grant.permits_write(self.generation)

    @property
    def has_spent_slot(self) -> bool:
        """True if the current grant is for a single write, and the worker has completed that and wants no other."""
        grant = self.current_grant
        outcome = self.outcome
        if grant is None or not grant.single_use or outcome is None or self.is_writing or self.wants_slot:
            return False
        return self.is_settled and outcome.spent_generation == self.generation

    @property
    def unspent_grant(self) -> Grant | None:
        """The current grant, unless the worker has used it up."""
        return None if self.has_spent_slot else self.current_grant

    @property
    def fits_slot(self) -> bool:
        """True if there is a grant for the current generation, and its restrictions do not rule out a write.

        `singleUse` does once the generation is applied. `harmlessOnly` does unless the plan is, or may be, harmless.
        """
        grant = self.current_grant
        if grant is None or (grant.single_use and self.is_settled) or not grant.covers_secrets(self.plan):
            return False
        return not grant.harmless_only or self.is_harmless or self.is_unplanned

    @property
    def is_unplanned(self) -> bool:
        """True if the worker has published neither a plan nor an outcome for this generation."""
        return self.plan is None and self.outcome is None

    @property
    def may_need_slot(self) -> bool:
        """True if the drift policy is `revert`, and this generation has no outcome yet or the worker waits to write."""
        return self.drift_policy == "revert" and (self.outcome is None or self.wants_slot)

    @property
    def is_harmless(self) -> bool:
        """True if the worker has found that its plan cannot disturb traffic."""
        return self.plan is not None and bool(self.plan.harmless)

    @property
    def is_halted(self) -> bool:
        return self.grant is not None and self.grant.state == "Halted"

    @property
    def has_failed(self) -> bool:
        """True if the current generation failed or rolled back."""
        return self.outcome is not None and self.outcome.result in ("Failed", "RolledBack")


def is_success(outcome: Outcome | None) -> bool:
    """Return True if a spec was applied to the device, or needed no change."""
    return outcome is not None and outcome.result in ("Applied", "Unchanged")


class AbsentConfig(NamedTuple):
    """A configuration that Git declares, and whose object its Sync has yet to create again. Its device has `base`."""

    source: NamespacedName
    version: ConfigVersion
    base: str


class RemovedValue(NamedTuple):
    """A value that Git has removed: its key in the data, and the hash of its YANG path, or "" if no read can tell."""

    key: str
    node: str


class ChangesSinceRecord(NamedTuple):
    """`ConfigState.is_base_unknown`, and the values of earlier specs that a device may still have, as Git tells them."""

    is_base_unknown: bool = False
    removed: tuple[RemovedValue, ...] = ()


class SeenCommit(NamedTuple):
    """A commit, with the times at which the manager first saw it and at which it was made. They sort by age."""

    seen_at: str
    made_at: str
    commit: str


class EmergencyWrite(NamedTuple):
    """What the write of an emergency revert passes on a device for which it carries no other commit.

    Attributes:
        is_return: the device ran this data in the 72 hours before the revert, so it needs no consent.
    """

    person: str
    passes_deny: bool
    is_return: bool

    def select_window(self, window: WriteWindow) -> WriteWindow:
        """Return what is left of a device's windows. A pause stays."""
        if window.hold_reason:
            return window
        return WriteWindow() if self.passes_deny else window.by_deny or WriteWindow()


@dataclass(frozen=True, slots=True, kw_only=True)
class DeclaredConfig:
    """The declaration of one live IOSXEConfig in the accepted revision.

    Attributes:
        problem: why the live spec is not authorized; empty if it is.
        is_outdated: the problem is only that the live spec differs from the one in Git.
        file: the document's file; empty if no accepted revision declares the object.
        commit, signer: introduced the declared spec.
        lacked_commits: until the grant has recorded `commit`: for each earlier one that the device lacks, newest first,
            what the spec makes of its change.
        last_change: the newest commit among those of the spec and the consents.
        allowed_halt: digest in a signed consent to write this object: of a halt, or of the plan after a restore.
        ignores_window: a signed consent lets this spec be written while the windows of its Sync are closed.
        predates_restore: the installation of a restored backup may have written this spec.
        deleted_values: the keys that were deleted before enforcing, while Git does not say what becomes of them.
        device, drift_policy, keys, secrets: of the declared spec.
        device_access: the `access` of each CiscoDevice in Git that may be its device; empty if Git does not decide.
        source, blob: the GitSource that declares it, and the blob of `file` there; unset if the spec is invalid.
        has_default_check_mode: it has `checks`, but no mode there.
        holds_outages: its write waits for a consent if it would cause an outage.
        spec_digest: of the declared spec, as a consent to ignore the windows names it.
        has_window_consent: it has such a consent, signed. Unlike `ignores_window`, the spec need not be live yet.
        window_consent_at: when the manager first saw that consent.
        staged_generation: of its Sync, if that has stages.
        device_labels: of its CiscoDevice in Git; None without stages, or if Git does not decide them.
        emergency: set if an emergency revert introduced the spec, and its write would carry no other commit.
        given_consents: the value of each consent annotation in Git, valid or not.
        has_outage_consent: it has a signed one. That may be for other outages.
        void_consents: consent type, HALTED_CHANGE or OUTAGE, to the reason why the one in Git does not count.
    """

    problem: str = ""
    is_outdated: bool = False
    file: str = ""
    commit: str | None = None
    signer: str = ""
    lacked_commits: Mapping[str, CommitResult] = field(default_factory=dict)
    last_change: SeenCommit | None = None
    device: str = ""
    device_access: frozenset[str] = frozenset()
    drift_policy: str = ""
    keys: frozenset[str] = frozenset()
    secrets: tuple[str, ...] = ()
    consents: tuple[GrantedConsent, ...] = ()
    allowed_halt: str = ""
    ignores_window: bool = False
    predates_restore: bool = False
    deleted_values: tuple[str, ...] = ()
    source: NamespacedName | None = None
    blob: str = ""
    has_default_check_mode: bool = False
    holds_outages: bool = False
    spec_digest: str = ""
    has_window_consent: bool = False
    window_consent_at: str = ""
    staged_generation: int = 0
    device_labels: Mapping[str, str] | None = None
    emergency: EmergencyWrite | None = None
    given_consents: Mapping[str, str] = field(default_factory=dict)
    has_outage_consent: bool = False
    void_consents: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceState:
    """The fields of a CiscoDevice that decide whether its configuration may be written.

    Attributes:
        is_upgrading: a software rollout holds the device.
        has_died: that upgrade has failed, and the device does not answer. It stays held until a person acts.
        allows_unconfirmed_writes: the device opts in to writes without a confirmed commit.
        access: the digest of its identity, address and credential references.
        former_name: its name before `device rename`, or "".
        other_release: says that its worker has reported another release than the manager's, or is empty.
        is_unreported: no worker has reported for it yet, so the release of its worker is unknown.
        neighbors: what it sees by CDP or LLDP, without phones; None unless that was read whole.
        out_of_band: those of them that it sees only on a management port.
        aliases: what it may announce to them.
        gateways: its HSRP and VRRP addresses; None if their read failed.
        is_remembered: `neighbors` is from an earlier read, because the last one failed.
        sample: its neighbors port by port, for the model of the network.
    """

    labels: Mapping[str, str] = field(default_factory=dict)
    is_upgrading: bool = False
    has_died: bool = False
    allows_unconfirmed_writes: bool = False
    access: str = ""
    former_name: str = ""
    other_release: str = ""
    is_unreported: bool = False
    neighbors: frozenset[Announcement] | None = None
    out_of_band: frozenset[Announcement] = frozenset()
    aliases: DeviceAliases = field(default_factory=DeviceAliases)
    gateways: frozenset[str] | None = frozenset()
    is_remembered: bool = False
    sample: DeviceSample = field(default_factory=DeviceSample)

    @property
    def worker_obstacle(self) -> str:
        """Why its worker gets no new grant; empty if that is known to run the manager's release."""
        return "waiting for the first report of the network worker" if self.is_unreported else self.other_release

    def with_neighbors(self, device: JsonObject) -> Self:
        """Return a copy with the neighbors, aliases and gateways of a live CiscoDevice.

        The neighbors stay unknown if the status has neither a complete list of them nor an earlier one.
        """
        ports = read_sample(device)
        state = replace(self, aliases=ports.aliases, sample=ports)
        sample = view_as(HealthObservation, get_object(device, "status", "healthObservation")).network
        if sample is None:
            return state

        # The waves keep both gateways of a VLAN apart. A partial list could hide such a pair, so it counts as unknown.
        if (addressing := sample.addressing) is not None:
            state = replace(state, gateways=frozenset(addressing.gateways) if addressing.complete else None)

        # A device that is down cannot be read. Its last neighbors still tell whose partner it is.
        if not sample.complete:
            if not sample.last_neighbors:
                return state
            state = replace(state, is_remembered=True)

        neighbors = set()
        in_band = set()
        # `other_hosts` counts too: a server with two uplinks makes partners of its switches.
        for item in (*sample.neighbors, *(sample.other_hosts or ()), *(sample.last_neighbors or ())):
            # Only CDP and LLDP show a cable. A phone has one uplink, so it ties no two switches together.
            if item.source not in DISCOVERY_SOURCES or item.role == NeighborRole.PHONE.value:
                continue
            role = NeighborRole.HOST if item.role else NeighborRole.NETWORK
            neighbor = Announcement(item.id or "", role, item.serial or "", tuple(item.addresses or ()))
            neighbors.add(neighbor)
            # A cable on the management port carries no traffic between the two devices.
            if not is_management_port(item.interface or ""):
                in_band.add(neighbor)
        return replace(state, neighbors=frozenset(neighbors), out_of_band=frozenset(neighbors - in_band))


def read_hostname(configuration: JsonObject) -> str:
    """Return the host name in a configuration, spelt as an object name."""
    return build_object_name(get_str(configuration, "system", "hostname") or get_str(configuration, "hostname"))


class OutageHold(NamedTuple):
    """Why a write would cause an outage now: it waits for a consent, or for the write of another device.

    Attributes:
        commits: those that would cause the outage that needs a consent, newest first.
        consent: the value of the annotation that gives it; empty if this configuration has none to give.
        is_behind: its spec is from a later commit than those.
        data_commits: the ones to name and to revert. They differ if `commits` have only resolved the data of others.
        pending: this outage, and the earlier ones that are kept behind it, as the grant stores them.
        first: the devices whose writes it relies on.
    """

    message: str
    commits: tuple[str, ...] = ()
    consent: str = ""
    reason: str = GrantReason.CONSENT_REQUIRED
    is_behind: bool = False
    data_commits: tuple[str, ...] = ()
    pending: tuple[PendingOutage, ...] = ()
    first: tuple[str, ...] = ()

    @property
    def named_commits(self) -> tuple[str, ...]:
        return (self.data_commits or self.commits)[:MAX_EARLIER_COMMITS]


class Pace(NamedTuple):
    """The most devices of a Sync that may be written at once, by its `spec.devicesAtOnce`."""

    sync: NamespacedName
    limit: int

    def narrow(self, successes: int) -> Pace:
        """Return the pace with its limit lowered to one more than the number of devices on which the commit succeeded.

        So the waves double: the limit is 1, 2, 4 and 8 after 0, 1, 3 and 7 successes.
        """
        return Pace(self.sync, min(self.limit, 1 + successes))


class WriteWindow(NamedTuple):
    """Whether a Sync lets a device be written now.

    Attributes:
        closed: why it does not; empty if it does.
        closes_at: when its windows close, if that is soon.
        hold_reason: set if the cause is a pause or a suspended Sync, and not a window.
        opens_at: when its closed windows open, if that is known.
        by_deny: the same by its Deny windows alone; None if it has none.
    """

    closed: str = ""
    closes_at: datetime | None = None
    hold_reason: str = ""
    opens_at: datetime | None = None
    by_deny: WriteWindow | None = None


def get_rollback_advice(driver: str) -> str:
    """Say how to make a device offer confirmed commits."""
    return (find_driver(driver) or Driver(driver, {})).rollback_advice


def digest_write(uid: str, generation: int, changes_digest: str, *, blocks: list[list[str]]) -> str:
    """Return `status.plan.digest`, which a consent names. `blocks` has the ID and content of each CLI block to send."""
    return canonical.digest([uid, generation, changes_digest, blocks])
