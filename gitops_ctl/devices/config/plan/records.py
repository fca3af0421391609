"""Keeps the record of what became of each commit on a device: `grant.commits` and `grant.releasedBy`. No I/O.

The record changes only with the first grant of a commit, and with the one that ends a hold. So it costs no status write
of its own. The result of the current spec is not copied into it, because the worker's outcome has that.
"""

from collections.abc import Collection, Iterator, Mapping
from functools import cache, lru_cache, partial
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_COMMIT_RECORDS,
    MAX_EARLIER_COMMITS,
    CommitRecord,
    CommitResult,
    Grant,
)
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, GrantDecision, SeenCommit
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.devices.config.wait_reasons import WAITS, Ender

_HOLDS: Final = frozenset(
    {
        *(reason for reason, row in WAITS.items() if row.ender in (Ender.APPROVER, Ender.AUTHOR)),
        GrantReason.OTHER_WRITE_BLOCKED,
        GrantReason.STAGE_BLOCKED,
    }
)
"""The waits that a commit can end."""


class RecordGap(NamedTuple):
    """What Git is asked before a record can go on from its newest commit, `old`, to the spec of the commit `new`.

    `old` is empty for a new object. `unwritten` are the recorded commits that the device does not have.
    """

    file: str
    name: str
    old: str
    new: str
    unwritten: tuple[str, ...]


def find_gap(config: ConfigState, declaration: DeclaredConfig) -> RecordGap | None:
    """Return what the record lacks, if Git declares the live spec by a commit that is not its newest."""
    # Later stages must know all that a device lacks, also while its Sync has yet to apply the spec.
    is_awaited = declaration.is_outdated and declaration.staged_generation
    if not (new := declaration.commit if is_awaited else _find_unrecorded(config, declaration)) or new == _get_newest(
        config
    ):
        return None
    unwritten = tuple(item.commit for item in _close_written(config) if item.result == "Current")
    return RecordGap(declaration.file, config.key.name, _get_newest(config), new, unwritten)


def build_records(config: ConfigState, declaration: DeclaredConfig) -> tuple[CommitRecord, ...] | None:
    """Return `grant.commits`. It is left out while it would name only the commit of the grant."""
    if not (new := _find_unrecorded(config, declaration)):
        return config.grant.commits if config.grant else None

    # A change that arrives together with its revert leaves the spec as the device has it.
    kept: CommitResult = "Unchanged" if _has_live_spec(config) and not config.has_unverified else "Current"
    # The installation that a backup came from may have written any commit since.
    is_restored = declaration.predates_restore or (config.grant is not None and config.grant.restore == "Held")

    known = {item.commit: item for item in _close_written(config)}
    between = (_build_record(commit, "Current") for commit in declaration.lacked_commits if commit not in known)
    records = [_build_record(new, kept)]
    describes_device = False
    for item in (*between, *known.values()):
        describes_device |= item.commit == config.base_commit
        if item.commit == new:
            continue
        if item.result != "Current":
            records.append(item)
            continue

        result = declaration.lacked_commits.get(item.commit, "Unknown")
        if result == "Current":
            records.append(item if item.commit in known else _build_record(item.commit, kept))
        elif result == "Unknown" or is_restored:
            records.append(_build_record(item.commit, "Unknown", None, item.released_by))
        else:
            records.append(
                _build_record(item.commit, result if describes_device else "Replaced", new, item.released_by)
            )
    return tuple(records[:MAX_COMMIT_RECORDS]) if len(records) > 1 else None


def _get_newest(config: ConfigState) -> str:
    return config.grant.commits[0].commit if config.grant and config.grant.commits else config.base_commit


def _find_unrecorded(config: ConfigState, declaration: DeclaredConfig) -> str | None:
    return None if declaration.problem or declaration.commit == _get_newest(config) else declaration.commit


def _has_live_spec(config: ConfigState) -> bool:
    grant = config.current_grant
    return config.is_settled and grant is not None and grant.commit == config.applied_commit


@lru_cache(maxsize=256)
def _build_record(
    commit: str, result: CommitResult, by: str | None = None, released_by: str | None = None
) -> CommitRecord:
    """In a large change, each plan asks for the same records for all devices whose grant is still to come."""
    return CommitRecord(commit=commit, result=result, by=by, released_by=released_by)


def _close_written(config: ConfigState) -> Iterator[CommitRecord]:
    """Yield the stored records, with a result for the commits that the device's last write carried."""
    grant = config.grant
    if grant is None:
        return
    # The write of the live spec stays open, because it can still be undone.
    applied = "" if _has_live_spec(config) else config.applied_commit
    written: CommitResult = "Applied" if applied in config.written_commits else "Unchanged"
    first = [_build_record(config.base_commit, "Current")] if config.base_commit else []

    is_written = applied == grant.commit
    for item in grant.commits or first:
        is_written |= item.commit == applied
        released_by = (item.commit == grant.commit and grant.released_by) or item.released_by
        if is_written and item.result == "Current":
            by = None if item.commit == applied else applied
            yield _build_record(item.commit, "Unverified" if config.has_unverified else written, by, released_by)
        elif released_by != item.released_by:
            yield _build_record(item.commit, item.result, item.by, released_by)
        else:
            yield item


def list_carried_commits(fleet: FleetState) -> Mapping[str | None, tuple[str, ...]]:
    """Return for each commit that has failed the earlier commits, newest first, that one of its devices still lacks.

    One device can fail for the change of another, so the longest list counts for all of them.
    """
    failed = {config.grant.commit for config in fleet.configs if config.grant and config.has_failed}
    carried: dict[str | None, tuple[str, ...]] = {}
    for config in fleet.configs:
        grant = config.grant
        if grant is None or grant.commit not in failed or config.is_settled or not config.applied_commit:
            continue
        lacked = []
        for item in (grant.commits or ())[1:]:
            if item.result not in ("Current", "Replaced", "Unknown"):
                break
            if item.commit != grant.commit:
                lacked.append(item.commit)
        if len(lacked) > len(carried.get(grant.commit, ())):
            carried[grant.commit] = tuple(lacked[:MAX_EARLIER_COMMITS])
    return carried


class HoldReleases:
    """Names the commit that has ended the hold of a spec: a consent, a fix or revert, or declared cables."""

    def __init__(self, fleet: FleetState) -> None:
        self._fleet = fleet
        self._list_candidates = cache(partial(list_last_changes, fleet))

    def find(self, config: ConfigState, decision: GrantDecision) -> str | None:
        """Return `grant.releasedBy`."""
        stored = config.current_grant
        if stored is None or stored.reason not in _HOLDS:
            return stored.released_by if stored else None

        if stored.outage_commits:
            is_over = not _is_held(self._fleet, config)
        else:
            is_over = decision.reason not in (stored.reason, GrantReason.HELD_REPAIR)
        if not is_over or self._fleet.declarations[config.key].problem:
            return stored.released_by

        if stored.outage_commits and (commit := self._fleet.network_edits.get(stored.outage_commits[0])):
            return commit

        # A hold can also end without a commit, as when a retry succeeds. No commit is then newer than the hold.
        own = _list_recorded(stored)
        for change in self._list_candidates(_list_holders(stored), config.key.namespace):
            if change.seen_at >= (stored.since or "") and change.commit not in own:
                return change.commit
        return stored.released_by


def list_ended_holds(fleet: FleetState) -> dict[str, NamespacedName]:
    """Return the commits whose outage a grant still names, but that hold its device no more, with their GitSource."""
    ended = {}
    for config in fleet.configs:
        holders = config.grant.outage_commits if config.grant else None
        declaration = fleet.declarations.get(config.key)
        if holders and declaration and declaration.source and config.current_grant and not _is_held(fleet, config):
            ended[holders[0]] = declaration.source
    return ended


def list_last_changes(fleet: FleetState, holders: Collection[str], namespace: str = "") -> list[SeenCommit]:
    """Return the last commit of each configuration that the holding commits have changed, newest first.

    If those are not known, each configuration counts that its device lacks.
    """
    # No grant records a commit that changed only the data.
    if not any(config.grant and not _list_recorded(config.grant).isdisjoint(holders) for config in fleet.configs):
        holders = ()

    changes = set()
    for config in fleet.configs:
        declaration = fleet.declarations.get(config.key)
        if namespace not in ("", config.key.namespace) or config.grant is None or declaration is None:
            continue
        is_cause = not _list_recorded(config.grant).isdisjoint(holders) if holders else not config.is_settled
        if is_cause and declaration.last_change and declaration.last_change.commit not in holders:
            changes.add(declaration.last_change)
    return sorted(changes, reverse=True)


def _is_held(fleet: FleetState, config: ConfigState) -> bool:
    hold = fleet.outages.get(config.key)
    return hold is not None and bool(hold.commits)


def _list_holders(grant: Grant) -> tuple[str, ...]:
    if grant.reason in (GrantReason.OTHER_WRITE_BLOCKED, GrantReason.STAGE_BLOCKED):
        return ()
    return grant.outage_commits or (grant.commit or "",)


def _list_recorded(grant: Grant) -> set[str | None]:
    return {grant.commit, *(item.commit for item in grant.commits or ())}
