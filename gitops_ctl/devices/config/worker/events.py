"""Derive Events from a change of status, so that an unchanged state is never announced twice. No I/O."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import ApplyRecord, IOSXEConfigStatus
from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.config.reasons import NO_ANSWER_REASONS, ConfigReason, TransactionReason
from gitops_ctl.devices.config.worker.status import describe_loss
from gitops_ctl.kube.runtime.events import EventKind

SUCCESS_REASONS: Final = {
    "Change": TransactionReason.APPLIED,
    "Drift": ConfigReason.DRIFT_REPAIRED,
    "SecretRotation": ConfigReason.SECRET_ROTATED,
}
UNDO_REASONS: Final = {
    "Undone": ConfigReason.UNDONE,
    "Skipped": ConfigReason.UNDO_SKIPPED,
    "Failed": ConfigReason.UNDO_FAILED,
}
# These get no Event. `SecretForbidden` is one: access to a new Secret always lags behind the spec that names it.
_PROGRESS_REASONS: Final = frozenset(
    {
        ConfigReason.PROGRESSING,
        ConfigReason.SAVING,
        ConfigReason.VERIFYING,
        ConfigReason.GRANT_PENDING,
        ConfigReason.SLOT_PENDING,
        ConfigReason.SECRET_FORBIDDEN,
    }
)


@dataclass(frozen=True, slots=True)
class ConfigEvent:
    """One Event about an IOSXEConfig."""

    type: EventKind
    reason: str
    note: str


def list_events(old: IOSXEConfigStatus, new: IOSXEConfigStatus) -> Iterator[ConfigEvent]:
    """Yield the Events that describe the step from `old` to `new`."""
    # The end of an undo or of a write explains the rest of the new status, so it is the only Event.
    # The undo goes first, because it is in the history too.
    if new.undo is not None and new.undo != old.undo:
        yield ConfigEvent("Warning", UNDO_REASONS[new.undo.result], new.undo.message)
        return
    if new.history and new.history != old.history:
        yield _describe_write(new.history[0], new)
        return

    # The write stayed on the device, although the network was worse after it, or could not be read.
    if new.network_check != old.network_check and (loss := describe_loss(new, new.observed_generation)):
        is_degraded = new.network_check is not None and new.network_check.result == "Degraded"
        reason = TransactionReason.NETWORK_DEGRADED if is_degraded else TransactionReason.NETWORK_UNREADABLE
        yield ConfigEvent("Warning", reason, loss)

    # Each periodic check finds the same drift again, so only other entries are announced.
    if new.phase == "Drifted" and new.drift is not None and new.drift.total and _has_new_drift(old, new):
        paths = [entry.pointer or entry.path for entry in new.drift.entries]
        user = f"; last changed by {new.drift.last_changed_by}" if new.drift.last_changed_by else ""
        yield ConfigEvent(
            "Warning", ConfigReason.DRIFT_DETECTED, f"{new.drift.total} different from Git: {format_list(paths)}{user}"
        )

    # An obstacle is announced once, when its reason appears. A new message alone is not a new state.
    ready = _find_ready(new)
    before = _find_ready(old)
    if ready is None or (before is not None and before.reason == ready.reason):
        return
    if _needs_attention(new, ready):
        yield ConfigEvent("Warning", ready.reason, ready.message)


def _describe_write(record: ApplyRecord, status: IOSXEConfigStatus) -> ConfigEvent:
    origin = f"commit {record.commit[:12]}" if record.commit else f"generation {record.generation}"
    if record.result == "Applied":
        counts = ", ".join(f"{name} {count}" for name, count in record.counts.to_dict(minimal=True).items())
        return ConfigEvent("Normal", SUCCESS_REASONS[record.trigger], f"{origin}: {counts}")
    if record.result == "Blocked":
        return ConfigEvent(
            "Warning", ConfigReason.BLOCKED, f"{origin}: {record.reason}: the change did not stay, and is sent again"
        )
    outcome = status.outcome
    details = (record.reason, outcome.pointer, outcome.message) if outcome is not None else ()
    reason = ConfigReason.ROLLED_BACK if record.result == "RolledBack" else ConfigReason.APPLY_FAILED
    return ConfigEvent("Warning", reason, ": ".join(filter(None, (origin, *details))))


def _has_new_drift(old: IOSXEConfigStatus, new: IOSXEConfigStatus) -> bool:
    return old.drift is None or new.drift is None or old.drift.entries != new.drift.entries


def _needs_attention(status: IOSXEConfigStatus, ready: ConditionEntry) -> bool:
    """Return True if a configuration's new Ready condition deserves a warning Event.

    It does not if it is True, shows progress or a write under way, or repeats the reason of the manager's grant.
    """
    if status.attempt and ready.reason in NO_ANSWER_REASONS:
        return True  # the result of this write is minutes away
    if ready.status == "True" or status.attempt or ready.reason in _PROGRESS_REASONS:
        return False
    return status.grant is None or ready.reason != status.grant.reason


def _find_ready(status: IOSXEConfigStatus) -> ConditionEntry | None:
    return next((condition for condition in status.conditions if condition.type == "Ready"), None)
