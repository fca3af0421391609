"""Tells which changes a device has or lacks, and for how long it has been in sync with each. No I/O.

A *change* is a commit or a new value of a secret. A *soak* is the time for which a device must stay in sync with a
change before later stages get it. The soaks are stored in `grant.stage.soak` and start at times that the worker has
reported, so neither a restart nor the write of another commit loses one.
"""

import enum
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import MAX_COMMIT_RECORDS, CommitRecord
from gitops_ctl.api.cisco.stage_status import MAX_SOAKS, RunningSoak, SoakRecord
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig
from gitops_ctl.devices.config.plan.records import build_records
from gitops_ctl.devices.config.plan.state import FleetState, has_expired
from gitops_ctl.devices.config.reasons import ConfigReason

ANY_COMMIT: Final = "*"
"""Stands for the commits that a device lacks if they cannot all be named."""


class Delivery(enum.Enum):
    """What became of a change on a device."""

    LACKED = enum.auto()
    WRITTEN = enum.auto()
    NEEDLESS = enum.auto()
    """The device needed no write for it, and so proves nothing."""


def list_deliveries(config: ConfigState, declaration: DeclaredConfig) -> dict[str, Delivery]:
    """Return what became of each recent commit on a device, newest first; nothing unless it is enforced."""
    if not is_enforced(config, declaration):
        return {}

    deliveries = _read_records(config, declaration)
    if not declaration.problem or not declaration.file:
        return deliveries

    # The object does not have the spec in Git. An invalid one names no commit.
    unapplied = (declaration.commit or ANY_COMMIT, *declaration.lacked_commits)
    return dict.fromkeys(unapplied, Delivery.LACKED) | deliveries


def _read_records(config: ConfigState, declaration: DeclaredConfig) -> dict[str, Delivery]:
    only = config.base_commit if declaration.problem else declaration.commit
    records = build_records(config, declaration) or ([CommitRecord(commit=only, result="Current")] if only else [])
    if not records:
        return {}

    # A record without a result of its own, such as a commit that was partly taken back, went with the next newer one.
    deliveries = {}
    delivery = _judge_live_spec(config, records[0].commit)
    for item in records:
        if item.result in ("Applied", "Unverified"):
            delivery = Delivery.WRITTEN
        elif item.result == "Unchanged":
            delivery = Delivery.NEEDLESS
        elif item.commit == config.applied_commit and delivery is Delivery.LACKED:
            delivery = Delivery.WRITTEN if item.commit in config.written_commits else Delivery.NEEDLESS
        deliveries[item.commit] = delivery
        if item.commit == config.base_commit and delivery is Delivery.LACKED:
            return deliveries  # it was only compared before that

    if delivery is Delivery.LACKED and len(records) == MAX_COMMIT_RECORDS:
        deliveries[ANY_COMMIT] = delivery
    return deliveries


def _judge_live_spec(config: ConfigState, commit: str) -> Delivery:
    # A write that was reported as failed may have stayed on the device.
    was_sent = commit in config.failed_commits or commit in config.written_commits
    if config.is_settled:
        is_applied = config.outcome is not None and config.outcome.result == "Applied"
        return Delivery.WRITTEN if is_applied or was_sent else Delivery.NEEDLESS
    return Delivery.NEEDLESS if config.is_in_sync and not was_sent else Delivery.LACKED


def list_written_secrets(config: ConfigState) -> list[str]:
    """Return the values of secrets with which a write has replaced others on a device."""
    return [item.identify(item.applied) for item in config.secret_values if item.applied and item.previous]


def is_off(config: ConfigState) -> bool:
    """Return True if the worker cannot reach a device."""
    return config.is_unreachable or config.is_lost


def is_enforced(config: ConfigState, declaration: DeclaredConfig) -> bool:
    """Return True if Git wants a device written. If it declares no valid spec, the live one counts."""
    return (declaration.drift_policy or config.drift_policy) == "revert"


def list_kept_commits(config: ConfigState, declaration: DeclaredConfig) -> set[str | None]:
    """Return the unwritten commits whose whole change the live spec of a configuration still has."""
    records = build_records(config, declaration) or ()
    return {declaration.commit, *(item.commit for item in records if item.result == "Current")}


def update_soaks(config: ConfigState, soaks: Mapping[str, timedelta], now: datetime) -> SoakRecord:
    """Return the next `grant.stage.soak`. `soaks` has the length for each change that was written to the device.

    Drift, a failure or an outage of the device starts the running soaks again. One that is over stays so.
    """
    stored = config.stored_soaks
    finished = [change for change in soaks if change in stored.finished]
    if _is_disturbed(config):
        stopped = tuple(RunningSoak(change=change) for change in soaks if change not in finished)
        return stored.model_copy(update={"running": stopped[:MAX_SOAKS], "finished": tuple(finished)})

    # The status tells since when the device is in sync. A later time without a new write is the end of a disturbance.
    running = {item.change: item.since for item in stored.running if item.since}
    start = to_rfc3339(now)
    in_sync_since = _find_in_sync_time(config)
    if in_sync_since > (stored.in_sync_since or ""):
        start = in_sync_since
        if config.generation == stored.generation and soaks.keys() <= {
            *(item.change for item in stored.running),
            *finished,
        }:
            running = {}
    if in_sync_since:
        stored = stored.model_copy(update={"generation": config.generation, "in_sync_since": in_sync_since})

    unfinished = []
    for change, length in soaks.items():
        if change in finished:
            continue
        # A newer change that is on its way keeps a soak running, but hides whether the device is in sync to start one.
        since = running.get(change, start if in_sync_since else None)
        if has_expired(since, now, length):
            finished.append(change)
        else:
            unfinished.append(RunningSoak(change=change, since=since))

    update = {"running": tuple(unfinished[:MAX_SOAKS]), "finished": tuple(sorted(finished)[:MAX_SOAKS])}
    return stored.model_copy(update=update)


def compute_stage_delay_s(fleet: FleetState, *, at_most_s: float) -> float | None:
    """Return the seconds until a soak that holds a write ends, but `at_most_s`; None if no soak or wait is stored."""
    stored = [config.grant.stage for config in fleet.configs if config.grant and config.grant.stage]
    if not any(stage.waits_for or (stage.soak and any(item.since for item in stage.soak.running)) for stage in stored):
        return None
    ends = {from_rfc3339(stage.not_before) for stage in stored if stage.not_before}
    return min([at_most_s, *((end - fleet.now).total_seconds() for end in ends if end > fleet.now)])


def _find_in_sync_time(config: ConfigState) -> str:
    """Return since when a device has had its live spec without a difference; "" if it does not have it now."""
    if config.outcome is None or not config.is_settled or config.ready_reason != ConfigReason.IN_SYNC:
        return ""
    return max(config.ready_since, config.outcome.at)


def _is_disturbed(config: ConfigState) -> bool:
    """Return True if a device is not in sync, and the cause is not just a newer change that is on its way."""
    if config.drift_policy != "revert":
        return True
    if is_off(config) or config.has_failed or config.has_unverified or config.wants_held_repair:
        return True
    return config.is_settled and not config.new_secrets and config.ready_reason != ConfigReason.IN_SYNC
