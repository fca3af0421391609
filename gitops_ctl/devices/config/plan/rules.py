"""Decides for one configuration all that does not depend on a free slot. No I/O.

In a large commit, a device may have a slot before it has been read. That saves a login and several status writes. The
worker then checks blockers and consents itself, and returns the slot by publishing its plan.
"""

from datetime import timedelta
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import (
    Halt,
    Outcome,
)
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS, GrantReason, describe_unanswered
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, GrantDecision
from gitops_ctl.devices.config.plan.claims import KeyClaims
from gitops_ctl.devices.config.plan.commits import FleetCommits
from gitops_ctl.devices.config.plan.consents import find_wait_reason
from gitops_ctl.devices.config.plan.groups import ChangeGroups
from gitops_ctl.devices.config.plan.messages import (
    describe_blocker,
    describe_closed_window,
    describe_halt,
    describe_missing_consents,
    describe_undo,
    format_retry,
)
from gitops_ctl.devices.config.plan.restore import decide_restore_state, describe_restore_hold
from gitops_ctl.devices.config.plan.state import START_TIMEOUT, FleetState, has_expired
from gitops_ctl.devices.model.policy.evaluate import matches_fleet

UNPLANNED_TIMEOUT: Final = timedelta(seconds=30)
"""How long a device without a plan keeps its slot. It is shorter than `START_TIMEOUT`: the worker may not be running.

It counts from the last success of the commit, because a worker that makes progress may have many slots in its queue.
"""


class GrantRules:
    """Decides whether a configuration is denied, read-only, waiting, halted or done, or keeps its slot.

    A `_check` method returns None if it finds nothing. A `decide` method returns None if only a free slot is missing.
    """

    def __init__(self, fleet: FleetState, commits: FleetCommits, groups: ChangeGroups, claims: KeyClaims) -> None:
        self._fleet = fleet
        self._commits = commits
        self._groups = groups
        self._claims = claims

    def decide(self, config: ConfigState) -> GrantDecision | None:
        """Decide by Git, the drift policy, the device and earlier results. The first rule that applies wins."""
        declaration = self._fleet.declarations[config.key]
        if problem := self._check_declaration(config, declaration):
            return problem
        if config.drift_policy == "pause":
            return GrantDecision("ReadOnly", GrantReason.PAUSED, "driftPolicy is pause: the device is not contacted")

        if problem := self._check_device(config):
            return problem
        if config.drift_policy != "revert":
            message = "driftPolicy is report: the device is not written to"
            return GrantDecision("ReadOnly", GrantReason.REPORT_ONLY, message)

        if config.is_lost:
            return self._decide_lost(config, declaration)
        decision = self._decide_write(config, declaration)
        return self._check_worker(config, decision) or decision

    def _check_worker(self, config: ConfigState, decision: GrantDecision | None) -> GrantDecision | None:
        """Return the decision to wait if `decision` is a new grant for a worker of another or an unknown release."""
        device = self._fleet.get_device(config)
        is_new = decision is None or (decision.state == "Granted" and not config.is_granted)
        if not (device.worker_obstacle and is_new):
            return None
        reason = GrantReason.PLAN_PENDING if device.is_unreported else GrantReason.WORKER_RELEASE_DIFFERS
        return GrantDecision("Waiting", reason, device.worker_obstacle)

    def _decide_write(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Decide for a configuration that Git declares and enforces: by its plan, or by its outcome once it has one."""
        if problem := _check_deleted_values(config, declaration) or self._check_restore(config, declaration):
            return problem
        if config.outcome is None:
            return self._decide_by_plan(config, declaration)

        # After an outcome, a slot is needed only if the worker asks for a repair or a retry.
        decision = self._decide_by_outcome(config, config.outcome, declaration)
        if not config.wants_slot or decision.state != "Granted":
            return decision
        if held := self._check_outage(config):  # a retry may be the first write of its spec
            return held
        if closed := self._fleet.get_window(config).closed:
            return decision._replace(message=closed)
        return self._decide_by_slot(config)

    def _decide_lost(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision:
        """Decide for a device that has not answered since a write. It gets no slot until the worker has read it."""
        if config.outcome is not None:
            return self._decide_by_outcome(config, config.outcome, declaration)
        message = "the device stopped answering during a write; it gets what Git has when it is back"
        return GrantDecision("Waiting", GrantReason.WRITE_INTERRUPTED, message)

    def _check_declaration(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Return the decision to refuse or wait if Git lacks the live spec or another object has its keys, or None."""
        if declaration.is_outdated and self._commits.find_commit(config) is not None:
            return GrantDecision("Waiting", GrantReason.SUPERSEDED, self._describe_newer_spec(config, declaration))

        if declaration.problem:
            return GrantDecision("Denied", GrantReason.NOT_DECLARED, declaration.problem)
        if config.key in self._claims.conflicts:
            return GrantDecision("Waiting", GrantReason.CONFLICT, self._claims.conflicts[config.key])
        return None

    def _describe_newer_spec(self, config: ConfigState, declaration: DeclaredConfig) -> str:
        """Say what the spec in Git waits for, while the object still has an earlier one."""
        reason = find_wait_reason(self._fleet, config)
        if not reason:
            return f"waiting for a newer commit to be applied: {declaration.problem}"
        closed = self._fleet.get_window(config).closed
        return describe_closed_window(closed, config, declaration) if reason == GrantReason.WINDOW_CLOSED else closed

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

    def _check_restore(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Return the decision to wait if a configuration has a plan and is held after a backup restore, or None."""
        if config.plan is None or decide_restore_state(config, declaration) != "Held":
            return None  # without a plan a held object gets no slot, and so no write
        if blocker := describe_blocker(config, self._fleet.get_device(config)):
            return GrantDecision("Waiting", GrantReason.DEVICE_BLOCKED, blocker)
        return GrantDecision("Waiting", GrantReason.RESTORED, describe_restore_hold(config, declaration))

    def _decide_by_plan(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Decide the grant of a generation that has no result yet, from the plan that its worker published.

        It is granted if nothing changes, and halted if its commit failed elsewhere. It waits for a missing plan or an
        obstacle. None means that it needs nothing but a free write slot.
        """
        # The device may even have a change that failed, so an empty plan does not end the halt either.
        halt = self._find_halt(config, declaration)
        if halt is not None and halt.config == str(config.key) and config.resumes and not config.is_retry_requested:
            message = f"its write failed before its object was deleted; commit a fix, or run {format_retry(config)}"
            return GrantDecision("Halted", GrantReason.COMMIT_FAILED, message)
        if config.is_in_sync:
            return GrantDecision("Granted", GrantReason.NO_CHANGES)

        # The device that failed may try again, for example after it was lost in its write. So may its group.
        if halt is not None and halt.config != str(config.key) and not self._groups.is_retried(config, halt.config):
            return self._decide_halted(halt, config, declaration)

        if config.plan is None and not self._may_precede_plan(config, declaration):
            return decide_plan_wait(self._fleet)
        return self._check_outage(config) or self._check_obstacles(config, declaration) or self._decide_by_slot(config)

    def _may_precede_plan(self, config: ConfigState, declaration: DeclaredConfig) -> bool:
        """Return True if a configuration may have a write slot before its worker has published a plan.

        That needs a fleet policy and a commit of more than LARGE_CHANGE objects. It excludes a member of a group, a
        device in an upgrade, and an object that is resumed or held after a restore. The slot is offered only as the first grant of a
        generation, and expires after UNPLANNED_TIMEOUT.
        """
        if self._fleet.policy is None or config.group is not None or not self._commits.is_large(declaration.commit):
            return False
        device = self._fleet.get_device(config)
        if device.is_upgrading or config.resumes or decide_restore_state(config, declaration) == "Held":
            return False

        grant = config.current_grant
        if grant is None:
            return True
        if grant.reason not in SLOT_REASONS:
            return False
        since = max(grant.since or "", self._commits.get(config).progressed_at)
        return not has_expired(since, self._fleet.now, UNPLANNED_TIMEOUT)

    def _check_obstacles(self, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
        """Return the decision to wait for a blocker, a consent, a pause, a window or an upgrade, in that order.

        Returns None if none of them keeps the configuration from being written.
        """
        if blocker := describe_blocker(config, self._fleet.get_device(config)):
            return GrantDecision("Waiting", GrantReason.DEVICE_BLOCKED, blocker)
        if consent := describe_missing_consents(config, declaration):
            return GrantDecision("Waiting", GrantReason.CONSENT_REQUIRED, consent)

        window = self._fleet.get_window(config)
        if window.hold_reason:
            return GrantDecision("Waiting", window.hold_reason, window.closed)
        if window.closed:
            message = describe_closed_window(window.closed, config, declaration)
            return GrantDecision("Waiting", GrantReason.WINDOW_CLOSED, message)

        if self._fleet.get_device(config).is_upgrading:
            return GrantDecision("Waiting", GrantReason.UPGRADE_IN_PROGRESS, "a software rollout holds the device")
        return None

    def _check_outage(self, config: ConfigState) -> GrantDecision | None:
        """Return the decision to wait if the write would cause an outage now, or None."""
        hold = self._fleet.outages.get(config.key)
        return GrantDecision("Waiting", hold.reason, hold.message) if hold else None

    def _decide_by_slot(self, config: ConfigState) -> GrantDecision | None:
        """Let a configuration keep its write slot, or make it wait if the worker has not started the write in time.

        It then waits until the worker has read the device again. None means that it has to queue for a slot.
        """
        grant = config.current_grant
        if grant is None or not config.fits_slot:
            return None
        if grant.reason in SLOT_REASONS and not has_expired(grant.since, self._fleet.now, START_TIMEOUT):
            return GrantDecision("Granted", grant.reason, grant.message)

        is_still_silent = grant.reason == GrantReason.NOT_STARTED and not config.is_checked_since_grant
        if grant.reason in SLOT_REASONS or is_still_silent:
            message = "the network worker did not start the write in its turn; other devices go first until it responds"
            return GrantDecision("Waiting", GrantReason.NOT_STARTED, message)
        return None

    def _decide_by_outcome(self, config: ConfigState, outcome: Outcome, declaration: DeclaredConfig) -> GrantDecision:
        """Decide for a generation that has a result: it is complete, is blocked, may be retried, or is halted."""
        consent = ""
        if not describe_blocker(config, self._fleet.get_device(config)):
            consent = describe_missing_consents(config, declaration)
        note = consent or describe_undo(config) or self._groups.describe_split(config)

        if config.is_settled:
            return GrantDecision("Granted", GrantReason.COMPLETED, note)

        if outcome.result == "Blocked":
            message = f"{outcome.reason}: {outcome.message}"
            if consent:
                message = f"{consent}; {message}"
            return GrantDecision("Waiting", GrantReason.DEVICE_BLOCKED, message)

        # Invalid data fails before any grant. If all devices of a commit fail that way, only one may retry.
        halt = self._find_halt(config, declaration)
        if halt is None or config.is_granted or self._commits.get(config).retried is config:
            message = note or f"to try again, run {format_retry(config)}"
            return GrantDecision("Granted", GrantReason.RETRY_ALLOWED, message)
        return self._decide_halted(halt, config, declaration)

    def _find_halt(self, config: ConfigState, declaration: DeclaredConfig) -> Halt | None:
        """Return the failed write that halts the rollout of a configuration's commit.

        Returns None if there is none, or if a signed consent lets this configuration go on.
        """
        halt = self._commits.halts.get(self._commits.find_commit(config))
        if halt is None or halt.digest == declaration.allowed_halt:
            return None
        return halt

    def _decide_halted(self, halt: Halt, config: ConfigState, declaration: DeclaredConfig) -> GrantDecision:
        message = describe_halt(halt, config, declaration, self._commits.get(config).retried)
        return GrantDecision("Halted", GrantReason.COMMIT_FAILED, message)


def _check_deleted_values(config: ConfigState, declaration: DeclaredConfig) -> GrantDecision | None:
    """Return the decision to wait if Git does not say what becomes of values deleted before enforcing, or None.

    It also holds a device that needs no write: with a grant, its worker would report that it is in sync.
    """
    if not declaration.deleted_values:
        return None
    message = describe_unanswered([config.key.name], declaration.deleted_values)
    return GrantDecision("Waiting", GrantReason.DELETED_VALUES_UNANSWERED, message)


def decide_plan_wait(fleet: FleetState) -> GrantDecision:
    """Return the decision for a configuration that has neither a plan nor a slot."""
    message = "waiting for the network worker to read the device"
    if fleet.policy is None:
        message += "; workers are started once there is a valid fleet policy"
    return GrantDecision("Waiting", GrantReason.PLAN_PENDING, message)
