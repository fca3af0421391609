"""Decides what follows from a comparison with the device: nothing, a wait, an adoption or a write. No I/O."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from enum import Enum, auto
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfigSpec
from gitops_ctl.api.cisco.iosxe_config_status import (
    Grant,
    IOSXEConfigStatus,
    Outcome,
    PlanBlocker,
    PublishedPlan,
)
from gitops_ctl.api.write_holds import WriteHold
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.grant_reasons import format_consent_command
from gitops_ctl.devices.config.model import get_rollback_advice, is_success
from gitops_ctl.devices.config.reasons import SECRET_REASONS, ConfigReason, TransactionReason
from gitops_ctl.devices.config.unsaved import describe_unsaved, is_save_due
from gitops_ctl.devices.config.worker.model import MAX_RESENDS, Readiness, Trigger, build_blocker
from gitops_ctl.devices.config.worker.value_names import describe_held, describe_unverified, list_names
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER
from gitops_ctl.devices.yang.plan.model import Change, HeldEntry

IN_SYNC: Final = Readiness("InSync", ConfigReason.IN_SYNC, "the device has the declared configuration", "Ready")
PAUSED: Final = Readiness("Paused", ConfigReason.PAUSED, "driftPolicy is pause: the device is not contacted", "Ready")


class ConfigAction(Enum):
    """The action that the worker takes after it has published the plan."""

    NONE = auto()
    AWAIT_GRANT = auto()
    BLOCK = auto()
    """Like AWAIT_GRANT, but tell the manager to give the slot to another device."""
    ADOPT = auto()
    """Record ownership of a configuration that the device already has."""
    WRITE = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class DecisionInputs:
    """The inputs for deciding whether the worker writes a device, after it has compared that with the spec.

    Attributes:
        is_requested: the `requested-at` annotation has a value that asks for a retry, and is not handled yet.
        replaces_failed_secret: the last write failed with a new secret, and another value is stored since.
        unverified: values that were written and did not come back. They are not part of the plan.
        accepted: more of those, which the spec accepts.
        rewritten: values that the device keeps in another form.
        held: the foreign entries of declared lists that the plan leaves.
        overridden: the pointers of the entries whose community is revoked.
        reference: the object as a command names it.
        declared_digest: of the plan; see `resends.digest_declared`.
    """

    spec: IOSXEConfigSpec
    status: IOSXEConfigStatus
    plan: PublishedPlan
    mode: TransactionMode
    secrets_version: str
    is_requested: bool
    is_read_only: bool
    now: datetime
    replaces_failed_secret: bool = False
    unverified: Sequence[Change] = ()
    accepted: Sequence[Change] = ()
    rewritten: Sequence[Change] = ()
    held: Sequence[HeldEntry] = ()
    overridden: Sequence[str] = ()
    driver: str = DEFAULT_DRIVER
    reference: str = ""
    declared_digest: str = ""

    @property
    def is_due(self) -> bool:
        """True if a user asked for a write now, or the Ready condition shows `SlotPending` for this generation."""
        asked = ("Ready", ConfigReason.SLOT_PENDING, self.plan.generation)
        conditions = ((item.type, item.reason, item.observed_generation) for item in self.status.conditions)
        return self.is_requested or self.replaces_failed_secret or asked in conditions


@dataclass(frozen=True, slots=True)
class ConfigDecision:
    """An action, the state to show before it is taken, and why the device differs."""

    action: ConfigAction
    readiness: Readiness
    trigger: Trigger = "Change"

    @property
    def leads_to_write(self) -> bool:
        """True if the worker is about to write the device, or only waits for its turn to do so (`SlotPending`)."""
        return self.action is ConfigAction.WRITE or self.readiness.reason == ConfigReason.SLOT_PENDING


def hold_decision(decision: ConfigDecision, hold: WriteHold) -> ConfigDecision:
    """Return the decision to wait for the end of a pause, instead of one that leads to a write."""
    readiness = Readiness("Drifted" if decision.trigger == "Drift" else "Pending", hold.reason, hold.message)
    return replace(decision, action=ConfigAction.AWAIT_GRANT, readiness=readiness)


def decide(inputs: DecisionInputs) -> ConfigDecision:
    """Decide what the worker does after comparing a device with its spec: nothing, wait, adopt it or write it.

    The result also has the state to report. The object must not be paused or have an unfinished write.
    """
    decision = _choose_action(inputs)
    if decision.readiness is not IN_SYNC:
        return decision
    unsaved = _describe_held_save(inputs)
    if inputs.unverified or inputs.held:
        return replace(decision, readiness=_describe_unequal(inputs, unsaved))
    if unsaved:
        return replace(decision, readiness=Readiness("Drifted", ConfigReason.UNSAVED_BY_HAND, unsaved, "Stalled"))

    note = ""
    if inputs.rewritten:
        note += f"; it keeps {list_names(inputs.rewritten)} in a form of its own"
    if inputs.accepted:
        note += f"; Git accepts that it does not show {list_names(inputs.accepted)}"
    if inputs.overridden:
        note += (
            f"; delete {format_list(inputs.overridden)} from the data: its community is revoked, so it has no effect"
        )
    return replace(decision, readiness=replace(IN_SYNC, message=IN_SYNC.message + note))


def _describe_held_save(inputs: DecisionInputs) -> str:
    """Say why the last write is not saved, if changes by hand are the cause; otherwise ""."""
    cause = describe_unsaved(inputs.status, inputs.reference) if inputs.status.unsaved else ""
    return cause and f"the last write is not saved to startup: {cause}"


def _describe_unequal(inputs: DecisionInputs, unsaved: str) -> Readiness:
    """Return the state of a device that differs from Git, and to which the worker has nothing to send."""
    causes = []
    if inputs.held:  # first, because a foreign entry can be why a value did not come back
        causes.append(describe_held(inputs.held, inputs.spec.device_ref.name))
    if inputs.unverified:
        causes.append(describe_unverified(inputs.unverified))

    reason = ConfigReason.VALUE_UNVERIFIED if inputs.unverified else ConfigReason.FOREIGN_ENTRY
    return Readiness("Drifted", reason, "; ".join(filter(None, (*causes, unsaved))), "Ready")


def _choose_action(inputs: DecisionInputs) -> ConfigDecision:
    """Choose the worker's action for a plan, and the state to report.

    Report mode, an earlier failure and an unusable Secret take precedence over the plan's changes.
    """
    plan = inputs.plan
    if inputs.spec.drift_policy == "report":
        return ConfigDecision(ConfigAction.NONE, _find_unusable_secret(plan) or _describe_report(plan), "Drift")
    if (failure := find_failure(inputs.status, plan.generation)) is not None and not inputs.is_due:
        return ConfigDecision(ConfigAction.NONE, describe_failure(failure, inputs.reference))
    if (unusable := _find_unusable_secret(plan)) is not None:
        return ConfigDecision(ConfigAction.BLOCK, unusable)
    if plan.counts.total == 0:
        return _decide_in_sync(inputs)

    trigger = find_trigger(inputs)
    decision = _find_obstacle(inputs, trigger)
    if decision is None:
        readiness = Readiness("Planning", ConfigReason.PROGRESSING, _count_changes(plan))
        decision = ConfigDecision(ConfigAction.WRITE, readiness)

    if trigger == "Drift":
        decision = replace(decision, readiness=replace(decision.readiness, phase="Drifted"))
    return replace(decision, trigger=trigger)


def _describe_report(plan: PublishedPlan) -> Readiness:
    if not plan.counts.total:
        return IN_SYNC
    message = f"{_count_changes(plan)}; driftPolicy is report, so nothing is written"
    message += "".join(f". Enforcing would wait with {blocker.reason}" for blocker in plan.blockers or ())
    return Readiness("Drifted", ConfigReason.DRIFT_DETECTED, message, "Ready")


def _find_unusable_secret(plan: PublishedPlan) -> Readiness | None:
    found = (blocker for blocker in plan.blockers or () if blocker.reason in SECRET_REASONS)
    return next((Readiness("Pending", blocker.reason, blocker.message) for blocker in found), None)


def find_failure(status: IOSXEConfigStatus, generation: int) -> Outcome | None:
    """Return `status.outcome` if the write of this generation failed or was rolled back, otherwise None.

    Such a write is not sent again by itself. A failure because of invalid data does not count.
    """
    outcome = status.outcome
    if outcome is None or outcome.generation != generation or outcome.reason == ConfigReason.CONFIGURATION_INVALID:
        return None
    return outcome if outcome.result in ("Failed", "RolledBack") else None


def is_settled(status: IOSXEConfigStatus, generation: int) -> bool:
    """Return True if `status.outcome` says that this generation was applied to the device, or needed no change."""
    outcome = status.outcome
    return outcome is not None and outcome.generation == generation and is_success(outcome)


def describe_failure(outcome: Outcome, reference: str) -> Readiness:
    """Return the stalled state for a failed write, with the command to retry the object named `reference`."""
    prefix = f"{outcome.pointer}: " if outcome.pointer else ""
    advice = f"commit a fix, or send it again with `gitops-ctl reconcile {reference}`"
    return Readiness("Failed", outcome.reason, f"{prefix}{outcome.message}; {advice}", "Stalled")


def describe_grant(grant: Grant | None, generation: int) -> Readiness:
    """Return the state of an object whose grant does not permit a write."""
    if grant is None or grant.generation != generation:
        return Readiness(
            "Pending", ConfigReason.GRANT_PENDING, "waiting for the manager to allow the write of this configuration"
        )
    state: Final = "Stalled" if grant.state == "Halted" else "Reconciling"
    return Readiness("Pending", grant.reason or grant.state, grant.message, state)


def permits_plan(grant: Grant | None, plan: PublishedPlan, mode: TransactionMode, *, is_settled: bool = False) -> bool:
    """Return True if the manager's grant lets the worker write this plan now.

    The grant must be for the plan's generation, give it its turn, and have its consents. The plan must have no
    blockers, and the grant must allow unconfirmed writes if the device could not roll the plan back. `is_settled` says
    that the device has had this generation.
    """
    if grant is None or not grant.permits_write(plan.generation) or grant.lacks_slot(plan, is_settled=is_settled):
        return False
    if plan.blockers or (_lacks_rollback(plan, mode) and not grant.allow_unconfirmed_writes):
        return False
    return _has_consents(grant, plan)


def _has_consents(grant: Grant, plan: PublishedPlan) -> bool:
    return all(grant.has_consent(consent, plan.digest) for consent in plan.consents_needed)


def _decide_in_sync(inputs: DecisionInputs) -> ConfigDecision:
    """Decide for a device that needs no change: record its ownership, save it to startup, wait, or do nothing.

    Even the first two need the manager's grant.
    """
    status = inputs.status
    generation = inputs.plan.generation
    if inputs.is_read_only:
        return ConfigDecision(ConfigAction.NONE, IN_SYNC)

    if status.grant is None or not status.grant.permits_write(generation):
        if is_settled(status, generation):
            return ConfigDecision(ConfigAction.NONE, IN_SYNC)
        return ConfigDecision(ConfigAction.AWAIT_GRANT, describe_grant(status.grant, generation))

    if is_save_due(status, write_startup=inputs.spec.write_startup):
        return ConfigDecision(
            ConfigAction.WRITE, Readiness("Applying", ConfigReason.SAVING, "saving the running configuration")
        )
    return ConfigDecision(ConfigAction.ADOPT, IN_SYNC)


def find_trigger(inputs: DecisionInputs) -> Trigger:
    """Return why the device differs: the spec is new, the device has drifted, or a Secret has a new value."""
    outcome = inputs.status.outcome
    if inputs.replaces_failed_secret:
        return "SecretRotation"
    if outcome is None or not is_settled(inputs.status, inputs.plan.generation) or inputs.plan.counts.cli:
        return "Change"
    return "Drift" if outcome.secrets_version == inputs.secrets_version else "SecretRotation"


def _find_obstacle(inputs: DecisionInputs, trigger: Trigger) -> ConfigDecision | None:
    """Return the decision not to write a plan yet, or None if it may be written.

    The cause is a blocker, a missing grant or consent, a backoff after repeated repairs, or the wait for its turn.
    """
    plan = inputs.plan
    grant = inputs.status.grant
    if (blocked := _find_blocker(inputs)) is not None:
        return ConfigDecision(ConfigAction.BLOCK, blocked)

    if grant is None or not grant.permits_write(plan.generation):
        return ConfigDecision(ConfigAction.AWAIT_GRANT, describe_grant(grant, plan.generation))
    if not _has_consents(grant, plan):
        message = f"the plan needs a signed consent: run `{format_consent_command(plan.consents_needed)}`"
        if "ManagementChange" in plan.consents_needed and not inputs.mode.has_rollback_timer:
            message += f". The device offers no confirmed commit; {get_rollback_advice(inputs.driver)}"
        return ConfigDecision(ConfigAction.AWAIT_GRANT, Readiness("Pending", ConfigReason.CONSENT_REQUIRED, message))

    if trigger == "Drift" and not inputs.is_due and (backoff := _find_backoff(inputs)) is not None:
        return backoff
    if grant.lacks_slot(plan, is_settled=is_settled(inputs.status, plan.generation)):
        message = f"{_count_changes(plan)}; waiting for its turn, since only some devices are changed at a time"
        return ConfigDecision(ConfigAction.AWAIT_GRANT, Readiness("Pending", ConfigReason.SLOT_PENDING, message))
    return None


def _find_backoff(inputs: DecisionInputs) -> ConfigDecision | None:
    """Return the decision to postpone a repair because something keeps changing the device back; None to repair now."""
    drift = inputs.status.drift
    if drift and drift.change_digest == inputs.declared_digest and (drift.change_resends or 0) >= MAX_RESENDS:
        message = (
            f"the last change was confirmed {MAX_RESENDS + 1} times, and each time the device went back to what it had "
            f"before; find out what undoes it, then send it again with `gitops-ctl reconcile {inputs.reference}`"
        )
        readiness = Readiness("Drifted", TransactionReason.RETRY_LIMIT.value, message, "Stalled")
        return ConfigDecision(ConfigAction.NONE, readiness)

    if drift is None or drift.next_repair_at is None or inputs.now >= from_rfc3339(drift.next_repair_at):
        return None
    message = (
        f"drift was repaired {drift.repairs} times in a row, so something else keeps changing the device; "
        f"the next repair waits until {drift.next_repair_at}"
    )
    return ConfigDecision(ConfigAction.NONE, Readiness("Drifted", ConfigReason.REPAIR_BACKOFF, message))


def _find_blocker(inputs: DecisionInputs) -> Readiness | None:
    """Return the pending state if the worker is read-only or the plan has a blocker, otherwise None.

    A missing opt-in to unconfirmed writes counts only once there is a grant for this generation.
    """
    plan = inputs.plan
    grant = inputs.status.grant
    if inputs.is_read_only:
        return Readiness(
            "Pending", ConfigReason.WORKER_READ_ONLY, f"{_count_changes(plan)}; the worker runs with --read-only"
        )

    # Whether the device has opted in is known only from a grant for this generation.
    is_decided = read_opt_in(grant, plan.generation) is not None
    found = (item for item in plan.blockers or () if is_decided or item.reason != ConfigReason.OPT_IN_MISSING)
    return next((Readiness("Pending", item.reason, item.message) for item in found), None)


def read_opt_in(grant: Grant | None, generation: int) -> bool | None:
    """Return whether the grant allows writes without a rollback; None if it says nothing about this generation."""
    if grant is None or grant.generation != generation or grant.state == "Denied":
        return None
    return grant.allow_unconfirmed_writes


def _lacks_rollback(plan: PublishedPlan, mode: TransactionMode) -> bool:
    """Return True if the device's own timer would not undo all of the plan."""
    return plan.counts.cli > 0 or (plan.counts.total > 0 and not mode.has_rollback_timer)


def _count_changes(plan: PublishedPlan) -> str:
    total = plan.counts.total
    restored = f" ({plan.restored} to be restored to what it had before)" if plan.restored else ""
    return f"the device differs from Git in {total} {'place' if total == 1 else 'places'}{restored}"


def find_write_blocker(mode: TransactionMode, driver: str, *, allows_unconfirmed: bool) -> PlanBlocker | None:
    """Return the blocker for a write that the device could not roll back; None if `allows_unconfirmed`.

    Call it only for such a write: one without a confirmed commit, or with CLI blocks. A device without a writable
    datastore is always blocked.
    """
    if mode is TransactionMode.READ_ONLY:
        message = "the device offers neither a candidate nor a writable running datastore"
        return build_blocker(TransactionReason.NOT_WRITABLE.value, message)
    if allows_unconfirmed:
        return None

    opt_in = "allow unconfirmed writes"
    if mode.has_rollback_timer:
        return build_blocker(
            ConfigReason.OPT_IN_MISSING, f"CLI blocks have no automatic rollback; {opt_in} to accept that"
        )
    message = f"the device offers no confirmed commit; {get_rollback_advice(driver)}, or {opt_in}"
    return build_blocker(ConfigReason.OPT_IN_MISSING, message)
