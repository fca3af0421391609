"""Decides which device configurations may be written to their devices now.

A worker holds the credentials of its devices, but sees neither Git nor the other namespaces. The manager sees both, and
has no credentials. So the manager decides, and stores its decision in `status.grant` of each object. A grant names one
generation, which `authorization` has found in the signed revision: whoever edits an object in the cluster makes a new
generation, which has no grant. The worker stores its first step only if the object is unchanged since it read the
grant, and the manager withdraws a grant only while no step is stored. So exactly one of the two wins.

A slot is a grant that lets the worker change the device now; `slots` limits their number. Objects whose spec was
introduced by the same commit form a wave. One device of a wave, the canary, goes first. Once it reports `Applied`, the
others follow as slots are free, until one of them fails. An object that the Sync applies late simply joins its wave, so
the planner never needs to know how many devices a commit changes. Repairs and retries need no canary, but take the same
slots. The members of a group go, and pass the canary, together.

In a large wave, a slot that no planned device needs goes to one that has not been read yet, which saves that device a
read and a status write. The worker checks blockers and consents itself, and returns such a slot by publishing its plan.
A slot of such a wave is `singleUse`: a success ends it, so the next device need not wait for the grant `Completed`.

Everything is derived from the objects' status. The message of a waiting object does not name whichever device is being
written to, because every step would then rewrite the status of all the others.
"""

from collections import Counter
from collections.abc import Sequence
from datetime import timedelta
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import (
    Grant,
    Halt,
    Outcome,
)
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.model import (
    BUSY_REASONS,
    LARGE_CHANGE,
    SETTLED_REASONS,
    SLOT_REASONS,
    UNDO_REASONS,
    ConfigState,
    DeclaredConfig,
    DeviceState,
    GrantDecision,
    GrantReason,
)
from gitops_ctl.devices.config.plan.claims import KeyClaims
from gitops_ctl.devices.config.plan.groups import ChangeGroups, is_under_way
from gitops_ctl.devices.config.plan.messages import (
    describe_blocker,
    describe_closed_window,
    describe_halt,
    describe_missing_consents,
    describe_overdue,
    describe_undo,
    format_retry,
)
from gitops_ctl.devices.config.plan.restore import decide_restore_state, describe_restore_hold
from gitops_ctl.devices.config.plan.slots import SlotTable
from gitops_ctl.devices.config.plan.state import START_TIMEOUT, FleetState, has_expired, holds_slot
from gitops_ctl.devices.config.plan.undo import FleetUndo
from gitops_ctl.devices.config.plan.waves import CanaryChoice, CommitWaves, restore_failure
from gitops_ctl.devices.model.policy.evaluate import matches_fleet

UNPLANNED_TIMEOUT: Final = timedelta(seconds=30)
"""How long a device without a plan keeps its slot. It is shorter than `START_TIMEOUT`: the worker may not be running.

It counts from the last success of the commit, because a worker that makes progress may have many slots in its queue.
"""

_MESSAGE_LIMIT: Final = 1000
_UNKNOWN_DEVICE: Final = DeviceState()
_MEMBER_READY: Final = SLOT_REASONS | {GrantReason.NO_CHANGES, GrantReason.COMPLETED}


def plan_grants(fleet: FleetState) -> dict[NamespacedName, Grant]:
    """Decide which device configurations may be written now, and return each `status.grant` that has to change."""
    return _GrantPlanner(fleet).plan()


class _GrantPlanner:
    """Computes `status.grant`, the permission to write a device, for all configurations at one time.

    A slot is a grant to write now, of which the number is limited. A decision of None means that the object needs
    nothing but a free slot.
    """

    def __init__(self, fleet: FleetState) -> None:
        self._fleet = fleet
        self._configs = sorted(
            (restore_failure(config, fleet) for config in fleet.configs), key=lambda config: config.key
        )
        self._claims = KeyClaims(self._configs, fleet.declarations)
        self._slots = SlotTable(fleet)
        self._groups = ChangeGroups(self._configs)
        self._decided: dict[NamespacedName, GrantDecision | None] = {}
        """The decisions before any slot is given. None if the object only needs one; absent if its grant stays."""
        self._canaries = CanaryChoice(fleet, self._decided, self._slots)
        self._waves = CommitWaves(fleet, self._configs, self._groups)
        self._halts = self._waves.halts
        self._objects_per_commit = Counter(declaration.commit for declaration in fleet.declarations.values())
        self._overdue_note = describe_overdue(fleet.overdue)

    def plan(self) -> dict[NamespacedName, Grant]:
        """Decide for each configuration whether it may be written, and return the grants that differ from the stored.

        First comes all that does not depend on a free write slot. Then the slots that are kept are counted, before any
        new one is given. The free slots go to undos first, and then to the objects that are queued.
        """
        self._decided |= {
            config.key: self._decide(config)
            for config in self._configs
            if config.key in self._fleet.declarations and not _is_writing_under_grant(config)
        }
        undo = FleetUndo(self._fleet, self._configs, self._halts.find_harmful())
        self._decided |= undo.decide(self._decided)
        decisions: dict[NamespacedName, GrantDecision] = {}
        queued: list[ConfigState] = []
        for config in self._configs:
            is_frozen = config.key not in self._decided
            decision = None if is_frozen else self._decide_by_group(config)
            if decision is not None:
                decisions[config.key] = decision
            elif not is_frozen:
                queued.append(config)
            if config.is_writing or _has_slot(decision) or (is_frozen and holds_slot(config)):
                self._slots.occupy(config)
                self._waves.note_slot(config)
        for config, decision in undo.ready:
            if self._slots.take_for_undo(config):
                decisions[config.key] = decision
        decisions |= self._admit_all(queued)
        grants = (
            (config, self._build_grant(config, decisions[config.key]))
            for config in self._configs
            if config.key in decisions
        )
        return {config.key: grant for config, grant in grants if grant != config.grant}

    def _admit_all(self, queued: Sequence[ConfigState]) -> dict[NamespacedName, GrantDecision]:
        """Give the free write slots to the queued configurations, and return a decision for each.

        Those whose worker has published no plan get only what the others leave. But with `devicesAtOnce` they keep
        their place, or a core switch that happens to have a plan would go before the access switches.
        """
        last = {config.key: config for config in queued if config.is_unplanned and config.key not in self._fleet.paces}
        first = self._sort_queue([config for config in queued if config.key not in last])

        decisions: dict[NamespacedName, GrantDecision] = {}
        for config in (*first, *sorted(last.values(), key=self._rank)):
            decision = self._admit(config) if config.outcome is None else self._admit_again(config)
            if config.is_unplanned and not _has_slot(decision):
                decision = self._await_plan()
            decisions[config.key] = decision
        return decisions

    def _get_device(self, config: ConfigState) -> DeviceState:
        return self._fleet.devices.get(config.device, _UNKNOWN_DEVICE)

    def _decide(self, config: ConfigState) -> GrantDecision | None:
        """Decide a configuration's grant by Git, its drift policy, its device and its earlier results.

        Returns None if it needs nothing but a free write slot.
        """
        declaration = self._fleet.declarations[config.key]
        if problem := self._check_declaration(config, declaration):
            return problem
        if config.drift_policy == "pause":
            return GrantDecision("ReadOnly", GrantReason.PAUSED, "driftPolicy is pause: the device is not contacted")
        if problem := self._check_device(config):
            return problem
        if config.drift_policy != "revert":
            return GrantDecision(
                "ReadOnly", GrantReason.REPORT_ONLY, "driftPolicy is report: the device is not written to"
            )
        return self._check_restore(config, declaration) or self._decide_write(config, declaration)

    def _decide_by_group(self, config: ConfigState) -> GrantDecision | None:
        """Return a configuration's decision, or one to wait if another member of its `checks.group` is not ready.

        None means that it needs nothing but a free write slot.
        """
        decision = self._decided[config.key]
        if config.group is None or (decision is not None and not _has_slot(decision)):
            return decision
        if not (message := self._groups.describe_wait(config, self._find_member_obstacle)):
            return decision
        if config.has_failed:
            return GrantDecision("Granted", GrantReason.RETRY_ALLOWED, message)
        return GrantDecision("Waiting", GrantReason.GROUP_PENDING, message)

    def _find_member_obstacle(self, member: ConfigState) -> str:
        """Say what keeps a member of a group from being written now; "" if nothing does."""
        if member.key not in self._decided:
            return "" if is_under_way(member) else "it is finishing another write, or its source is not read yet"
        decision = self._decided[member.key]
        if decision is None or decision.reason in _MEMBER_READY:
            return ""
        return f"it failed; run {format_retry(member)}" if member.has_failed else decision.reason

    def _check_restore(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Return the decision to wait if a configuration has a plan and is held after a backup restore, or None."""
        if config.plan is None or decide_restore_state(config, declaration) != "Held":
            return None  # without a plan a held object gets no slot, and so no write
        if blocker := describe_blocker(config, self._get_device(config)):
            return GrantDecision("Waiting", GrantReason.DEVICE_BLOCKED, blocker)
        return GrantDecision("Waiting", GrantReason.RESTORED, describe_restore_hold(config, declaration))

    def _decide_write(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Decide the grant of a configuration with the drift policy `revert`; None if it only needs a write slot.

        One whose generation already has an outcome needs a slot only if its worker asks for one.
        """
        if config.outcome is None:
            return self._decide_by_plan(config, declaration)
        decision = self._decide_by_outcome(config, config.outcome, declaration)
        if not config.wants_slot or decision.state != "Granted":
            return decision
        closed = self._fleet.get_window(config).closed
        return decision._replace(message=closed) if closed else self._decide_by_slot(config)

    def _check_declaration(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Return the decision to refuse or wait if Git lacks the live spec or another object has its keys, or None."""
        if declaration.is_outdated and self._waves.find_commit(config) is not None:
            window = self._fleet.get_window(config)
            # A pause holds only the write. A closed window or a suspension keeps the commit from being applied.
            cause = "" if window.hold_reason == GrantReason.WRITES_PAUSED else window.closed
            message = cause or f"waiting for a newer commit to be applied: {declaration.problem}"
            return GrantDecision("Waiting", GrantReason.SUPERSEDED, message)
        if declaration.problem:
            return GrantDecision("Denied", GrantReason.NOT_DECLARED, declaration.problem)
        if config.key in self._claims.conflicts:
            return GrantDecision("Waiting", GrantReason.CONFLICT, self._claims.conflicts[config.key])
        return None

    def _check_device(self, config: ConfigState) -> GrantDecision | None:
        """Return the decision to wait if the CiscoDevice is missing or outside the fleet policy, or None.

        With the drift policy `revert`, it also waits if the device's identity, address or credentials differ from Git.
        """
        device = self._fleet.devices.get(config.device)
        policy = self._fleet.policy
        if device is None:
            return GrantDecision(
                "Waiting", GrantReason.DEVICE_NOT_FOUND, f"the inventory has no device {config.device}"
            )
        if policy is not None and not matches_fleet(policy, device.labels):
            message = f"the labels of {config.device} do not match the fleet policy's fleetSelector"
            return GrantDecision("Waiting", GrantReason.DEVICE_NOT_MANAGED, message)
        declared = self._fleet.declarations[config.key].device_access
        if declared and device.access not in declared and config.drift_policy == "revert":
            message = f"the identity, address or credentials of {config.device} differ from those in Git"
            return GrantDecision("Waiting", GrantReason.DEVICE_DIFFERS, message)
        return None

    def _decide_by_outcome(self, config: ConfigState, outcome: Outcome, declaration: DeclaredConfig) -> GrantDecision:
        """Decide for a generation that has a result: it is complete, is blocked, may be retried, or is halted."""
        wave = self._waves.get(config)
        consent = (
            "" if describe_blocker(config, self._get_device(config)) else describe_missing_consents(config, declaration)
        )
        note = consent or describe_undo(config) or self._groups.describe_split(config)
        if config.is_settled:
            return GrantDecision("Granted", GrantReason.COMPLETED, note)
        if outcome.result == "Blocked":
            message = f"{outcome.reason}: {outcome.message}"
            return GrantDecision("Waiting", GrantReason.DEVICE_BLOCKED, f"{consent}; {message}" if consent else message)
        # A failure can precede any grant (invalid data). If a whole wave fails that way, only one device may retry.
        halt = self._find_halt(config, declaration)
        if halt is None or config.is_granted or wave.retried is config:
            return GrantDecision(
                "Granted", GrantReason.RETRY_ALLOWED, note or f"to try again, run {format_retry(config)}"
            )
        return self._describe_halt(halt, config, declaration)

    def _find_halt(self, config: ConfigState, declaration: DeclaredConfig) -> Halt | None:
        """Return the failed write that halts the rollout of a configuration's commit.

        Returns None if there is none, or if a signed consent lets this configuration go on.
        """
        halt = self._halts.get(self._waves.find_commit(config))
        return halt if halt is not None and halt.digest != declaration.allowed_halt else None

    def _describe_halt(self, halt: Halt, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision:
        message = describe_halt(halt, config, declaration, self._waves.get(config).retried)
        return GrantDecision("Halted", GrantReason.COMMIT_FAILED, message)

    def _decide_by_plan(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Decide the grant of a generation that has no result yet, from the plan that its worker published.

        It is granted if nothing changes, and halted if its commit failed elsewhere. It waits for a missing plan or an
        obstacle. None means that it needs nothing but a free write slot.
        """
        if config.plan is not None and config.plan.counts.total == 0:
            return GrantDecision("Granted", GrantReason.NO_CHANGES)
        # The device that failed may always try again, for example after its object was created anew. So may its group.
        halt = self._find_halt(config, declaration)
        if halt is not None and halt.config != str(config.key) and not self._groups.is_retried(config, halt.config):
            return self._describe_halt(halt, config, declaration)
        if config.plan is None and not self._may_precede_plan(config, declaration):
            return self._await_plan()
        return self._find_obstacle(config, declaration) or self._decide_by_slot(config)

    def _may_precede_plan(self, config: ConfigState, declaration: DeclaredConfig) -> bool:
        """Return True if a configuration may have a write slot before its worker has published a plan.

        That needs a fleet policy and a commit of more than LARGE_CHANGE objects. It excludes a member of a group, a
        device in an upgrade, and an object held after a restore. The slot is offered only as the first grant of a
        generation, and expires after UNPLANNED_TIMEOUT.
        """
        if (
            self._fleet.policy is None
            or config.group is not None
            or self._objects_per_commit[declaration.commit] <= LARGE_CHANGE
        ):
            return False
        if self._get_device(config).is_upgrading or decide_restore_state(config, declaration) == "Held":
            return False
        grant = config.current_grant
        if grant is None or grant.reason not in SLOT_REASONS:
            return grant is None
        since = max(grant.since or "", self._waves.get(config).progressed_at)
        return not has_expired(since, self._fleet.now, UNPLANNED_TIMEOUT)

    def _await_plan(self) -> GrantDecision:
        hint = "" if self._fleet.policy is not None else "; workers are started once there is a valid fleet policy"
        return GrantDecision(
            "Waiting", GrantReason.PLAN_PENDING, f"waiting for the network worker to read the device{hint}"
        )

    def _find_obstacle(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Return the decision to wait for a blocker, a consent, a pause, a window or an upgrade, in that order.

        Returns None if none of them keeps the configuration from being written.
        """
        if blocker := describe_blocker(config, self._get_device(config)):
            return GrantDecision("Waiting", GrantReason.DEVICE_BLOCKED, blocker)
        if consent := describe_missing_consents(config, declaration):
            return GrantDecision("Waiting", GrantReason.CONSENT_REQUIRED, consent)
        if (window := self._fleet.get_window(config)).hold_reason:
            return GrantDecision("Waiting", window.hold_reason, window.closed)
        if window.closed:
            message = describe_closed_window(window.closed, config, declaration)
            return GrantDecision("Waiting", GrantReason.WINDOW_CLOSED, message)
        if self._get_device(config).is_upgrading:
            return GrantDecision("Waiting", GrantReason.UPGRADE_IN_PROGRESS, "a software rollout holds the device")
        return None

    def _decide_by_slot(self, config: ConfigState) -> GrantDecision | None:
        """Let a configuration keep its write slot, or make it wait if the worker has not started the write in time.

        It then waits until the worker has read the device again. None means that it has to queue for a slot.
        """
        grant = config.current_grant
        if grant is None or not config.fits_slot:
            return None
        if grant.reason in SLOT_REASONS and not has_expired(grant.since, self._fleet.now, START_TIMEOUT):
            return GrantDecision("Granted", grant.reason, grant.message)
        if grant.reason in SLOT_REASONS or (
            grant.reason == GrantReason.NOT_STARTED and not config.is_checked_since_grant
        ):
            message = "the network worker did not start the granted write; other devices go first until it responds"
            return GrantDecision("Waiting", GrantReason.NOT_STARTED, message)
        return None

    def _sort_queue(self, queued: Sequence[ConfigState]) -> list[ConfigState]:
        """Return the objects in the order in which they get free slots.

        Canaries come first, so that a long wave does not starve them. Repairs and retries follow, the one whose grant
        is oldest first. One that has had a slot since the waiting changes were queued comes after those changes, so
        neither kind of write can starve the other.
        """
        changes = sorted((config for config in queued if config.outcome is None), key=self._rank)
        canaries = sum(not self._waves.is_proven(config) for config in changes)
        queued_at = min(map(self._get_since, changes[canaries:]), default="")
        repairs = sorted((config for config in queued if config.outcome is not None), key=self._get_since)
        early = sum(self._get_since(config) < queued_at for config in repairs)
        return [*changes[:canaries], *repairs[:early], *changes[canaries:], *repairs[early:]]

    def _get_since(self, config: ConfigState) -> str:
        grant = config.current_grant
        return grant.since if grant is not None and grant.since else to_rfc3339(self._fleet.now)

    def _rank(self, config: ConfigState) -> tuple[object, ...]:
        """Return the sort key of a queued change: those whose commit still needs a canary, then the least critical."""
        if not self._waves.is_proven(config):
            return False, *self._slots.rank(config)
        # If commits come faster than they are rolled out, each would otherwise reach only the same first devices.
        return True, *self._slots.rank(config, missed_specs=config.missed_specs)

    def _admit(self, config: ConfigState) -> GrantDecision:
        """Give a write slot to a new change and return that decision, or one to wait for the canary or a free slot."""
        wave = self._waves.get(config)
        is_proven = self._waves.is_proven(config)
        is_joining = self._slots.is_taken(config) or self._groups.has_started(config)
        if not is_proven and not is_joining and (wave.has_active_write or self._canaries.awaits_better(config)):
            message = "waiting for the first device of this commit to succeed"
            return GrantDecision("Waiting", GrantReason.CANARY_PENDING, message + self._overdue_note)
        if shortage := self._take_slot(config, wave.successes if is_proven else None):
            return GrantDecision("Waiting", GrantReason.BUDGET_EXHAUSTED, shortage)
        wave.has_active_write = True
        if is_proven:
            return GrantDecision("Granted", GrantReason.ADMITTED, "the canary succeeded, and the budgets have capacity")
        return GrantDecision(
            "Granted", GrantReason.CANARY, "this device goes first; the others of its commit wait for it"
        )

    def _admit_again(self, config: ConfigState) -> GrantDecision:
        """Give a write slot to a repair or a retry, and return the decision.

        Without a free slot, the state is Granted too, but with a reason that allows no write. So the worker keeps
        asking.
        """
        if shortage := self._take_slot(config):
            return GrantDecision(
                "Granted", GrantReason.COMPLETED if config.is_settled else GrantReason.RETRY_ALLOWED, shortage
            )
        return GrantDecision(
            "Granted", GrantReason.REPAIR if config.is_settled else GrantReason.RETRY, "the budgets have capacity"
        )

    def _take_slot(self, config: ConfigState, successes: int | None = None) -> str:
        """Take write slots for a configuration and the due members of its group. Return why it must wait, or "".

        `successes` is the number of devices on which its commit has succeeded, for the limit that grows with them.
        """
        if self._slots.is_taken(config):
            return ""
        others = [] if config.is_settled else self._groups.list_others(config)
        due = [
            item
            for item in others
            if item.key in self._decided and self._decided[item.key] is None and not item.is_settled
        ]
        started = [item for item in others if item not in due and is_under_way(item)]
        shortage = self._slots.take([config, *due], started=started, successes=successes)
        return shortage and shortage + self._overdue_note

    def _build_grant(self, config: ConfigState, decision: GrantDecision) -> Grant:
        """Build `status.grant` from a decision, adding the commit, consents, Secrets and limits for the worker.

        It also stores the failure that halts the commit, if any, because later plans read it from there.
        """
        declaration = self._fleet.declarations[config.key]
        stored = config.current_grant
        commit = self._waves.find_commit(config)
        signer = self._waves.find_signer(config)
        # `since` times a slot and a worker's silence, so it restarts when either begins.
        is_same_state = stored is not None and (stored.state, stored.reason) == (decision.state, decision.reason)
        # A success keeps its halt only under a grant that says so; the next generation must not inherit it.
        keeps_halt = not config.is_settled or decision.reason in SETTLED_REASONS
        halt = self._halts.select(config, commit) if keeps_halt else None
        if decision.reason in UNDO_REASONS:
            halt = self._halts.get(commit)
        elif commit is None and declaration.is_outdated:
            # Git moved on before a grant recorded the commit of this spec, which may be one that has failed.
            halt = halt or self._halts.get_newest()
        window = self._fleet.get_window(config, is_undo=decision.reason == GrantReason.UNDO)
        closes_at = window.closes_at if _has_slot(decision) else None
        return Grant(
            generation=config.generation,
            state=decision.state,
            reason=str(decision.reason),
            message=truncate(decision.message, limit=_MESSAGE_LIMIT),
            commit=commit,
            signer=signer,
            since=stored.since if stored is not None and is_same_state else to_rfc3339(self._fleet.now),
            consents=declaration.consents,
            secrets=declaration.secrets,
            allow_unconfirmed_writes=self._get_device(config).allows_unconfirmed_writes,
            sibling_keys=self._claims.list_sibling_keys(config) or None,
            needs_slot=(decision.state == "Granted" and not _has_slot(decision)) or None,
            harmless_only=(decision.reason in SLOT_REASONS and self._slots.is_harmless_only(config)) or None,
            single_use=(decision.reason == GrantReason.ADMITTED and self._objects_per_commit[commit] > LARGE_CHANGE)
            or None,
            not_after=to_rfc3339(closes_at) if closes_at else None,
            halt=halt,
            restore=decide_restore_state(config, declaration),
        )


def _has_slot(decision: GrantDecision | None) -> bool:
    return decision is not None and decision.reason in BUSY_REASONS


def _is_writing_under_grant(config: ConfigState) -> bool:
    """Return True if the worker is writing under a grant that permits a write or an undo.

    That grant must stay, even for a new spec, until the write has ended in a known state.
    """
    grant = config.grant
    return config.is_writing and grant is not None and (grant.state == "Granted" or grant.reason == GrantReason.UNDO)
