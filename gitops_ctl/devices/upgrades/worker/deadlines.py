"""Computes the deadlines of an upgrade from the times in its status. No I/O.

A deadline that has not started is None. Deadlines use the wall clock, because they outlive the process.
"""

from datetime import datetime, timedelta

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import get_int, get_object, get_str
from gitops_ctl.devices.access.journal.records import INSTALL_ABORT, INSTALL_COMMIT, list_claim_times
from gitops_ctl.devices.model.reload_window import find_bounds
from gitops_ctl.devices.model.upgrade import INSTALL_S, Upgrade
from gitops_ctl.devices.upgrades.worker.status import CLAIM_BLOCKED

_REBOOT_S = 1800
_CONVERGENCE_S = 900
"""Covers line cards that boot after the supervisor, and then spanning tree, CDP and the routing protocols."""
_COMMIT_S = 600


def get_readiness_deadline(upgrade: Upgrade) -> datetime | None:
    """Return the deadline for the device to be ready and the image to be downloaded, or None before the upgrade starts.

    It is the install timeout after the start. No progress is possible during a pause, so the time restarts whenever the
    worker updates `status.workerControl`.
    """
    return _compute_gated_deadline(upgrade, get_time(upgrade.status, "startTime"))


def get_readiness_left_s(upgrade: Upgrade, now: datetime) -> float:
    """Return the seconds left for the device to be ready and the image to be downloaded, at least 0.

    Before the upgrade starts, that is the whole install timeout.
    """
    deadline = get_readiness_deadline(upgrade)
    return get_install_timeout_s(upgrade) if deadline is None else max(0.0, (deadline - now).total_seconds())


def get_blocked_deadline(upgrade: Upgrade) -> datetime | None:
    """Return the time at which an upgrade with a blocked claim gives up, or None if it is not blocked.

    That is the install timeout after the block began. A pause restarts it.
    """
    blocked = get_condition(upgrade.status, CLAIM_BLOCKED) or {}
    is_blocked = get_str(blocked, "status") == "True"
    return _compute_gated_deadline(upgrade, get_time(blocked, "lastTransitionTime") if is_blocked else None)


def _compute_gated_deadline(upgrade: Upgrade, start: datetime | None) -> datetime | None:
    if start is None:
        return None
    opened = upgrade.worker_control.updated_at if upgrade.worker_control is not None else None
    return max(start, opened or start) + timedelta(seconds=get_install_timeout_s(upgrade))


def get_install_deadline(upgrade: Upgrade) -> datetime | None:
    """Return the deadline for the last claimed install and its outcome, or None before the first is claimed.

    The progress of its transfer moves it.
    """
    standby = upgrade.claim("StandbyInstall")
    start = (standby.claimed_at if standby is not None else None) or get_time(upgrade.status, "installStartTime")
    if start is None:
        return None
    advanced = get_time(upgrade.status, "lastProgressTime") or start
    return max(start, advanced) + timedelta(seconds=get_install_timeout_s(upgrade))


def get_transfer_deadline(upgrade: Upgrade, stage: str) -> datetime | None:
    """Return the deadline for sending an install. That of the standby starts at its claim, since a pause may precede it."""
    if stage == "StandbyInstall" and upgrade.claim(stage) is None:
        return None
    return get_install_deadline(upgrade)


def get_activation_deadline(upgrade: Upgrade) -> datetime | None:
    """Return the deadline for the activation and the reboot.

    It starts with the first activation claim. The active supervisor must be claimed within it, and that claim restarts
    it, because an uncommitted reload is followed by another one (docs/explanation/upgrades.md).
    """
    seconds = get_reboot_timeout_s(upgrade)
    return _add_to_status_time(upgrade, "activationStartTime", seconds) or _add_to_status_time(
        upgrade, "activationControlStartTime", seconds
    )


def get_convergence_time(upgrade: Upgrade) -> timedelta:
    """Return how long a loss may last after the boot."""
    return timedelta(seconds=get_int(upgrade.spec, "comparison", "convergenceSeconds", default=_CONVERGENCE_S))


def extend_for_verification(upgrade: Upgrade, deadline: datetime | None) -> datetime | None:
    """Return the deadline of a reboot, extended so that a comparison, commit or abort that has begun can finish."""
    times = [deadline]
    comparison = upgrade.comparison
    if comparison.blocks_commit and comparison.started_at is not None:
        times.append(comparison.started_at + get_convergence_time(upgrade))

    reboot_s = get_reboot_timeout_s(upgrade)
    for stage, seconds in ((INSTALL_COMMIT, min(_COMMIT_S, reboot_s)), (INSTALL_ABORT, reboot_s)):
        if claimed_at := get_time(list_claim_times(upgrade), stage):
            times.append(claimed_at + timedelta(seconds=seconds))
    return max(filter(None, times), default=None)


def get_rollback_deadline(upgrade: Upgrade) -> datetime | None:
    """Return the start of the rollback plus the reboot timeout, or None if no rollback has started."""
    return _add_to_status_time(upgrade, "rollbackStartTime", get_reboot_timeout_s(upgrade))


def get_last_deadline(upgrade: Upgrade) -> datetime | None:
    """Return the deadline of the latest stage that has started (rollback, activation or install), or None."""
    return get_rollback_deadline(upgrade) or get_activation_deadline(upgrade) or get_install_deadline(upgrade)


def has_passed(deadline: datetime | None, now: datetime) -> bool:
    """Return True if `now` has reached the deadline. A deadline of None has not passed."""
    return deadline is not None and now >= deadline


def get_install_timeout_s(upgrade: Upgrade) -> int:
    """Return `installTimeoutSeconds`."""
    return get_int(upgrade.spec, "installTimeoutSeconds", default=INSTALL_S)


def get_reboot_timeout_s(upgrade: Upgrade) -> int:
    """Return `rebootTimeoutSeconds`."""
    return get_int(upgrade.spec, "rebootTimeoutSeconds", default=_REBOOT_S)


def find_window_problem(upgrade: Upgrade, now: datetime) -> tuple[str, bool]:
    """Return why the maintenance window is closed (empty if open or unset), and whether that is final."""
    start, end = find_bounds(get_object(upgrade.spec, "maintenanceWindow"), now)
    if start is not None and now < start:
        return f"the maintenance window opens at {start.isoformat()}", False
    if end is not None and now >= end:
        return f"the maintenance window closed at {end.isoformat()}", True
    return "", False


def _add_to_status_time(upgrade: Upgrade, field_name: str, seconds: int) -> datetime | None:
    start = get_time(upgrade.status, field_name)
    return None if start is None else start + timedelta(seconds=seconds)
