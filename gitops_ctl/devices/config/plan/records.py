"""Keeps the record of what became of each commit on a device: `grant.commits` and `grant.releasedBy`. No I/O.

The record changes only with the first grant of a commit, and with the one that ends a hold. So it costs no status write
of its own. The result of the current spec is not copied into it, because the worker's outcome has that.
"""

from collections.abc import Collection, Iterator, Mapping
from functools import cache
from typing import NamedTuple

from gitops_ctl.api.cisco.iosxe_config_status import MAX_COMMIT_RECORDS, MAX_EARLIER_COMMITS, CommitRecord, Grant
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, GrantDecision
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.devices.config.wait_reasons import Ender, is_ended_by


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
    commit = declaration.commit
    stored = config.grant.commits if config.grant else None
    old = stored[0].commit if stored else config.base_commit
    if declaration.problem or not commit or commit == old:
        return None
    unwritten = tuple(item.commit for item in _close_written(config) if item.result == "Current")
    return RecordGap(declaration.file, config.key.name, old, commit, unwritten)


def build_records(config: ConfigState, declaration: DeclaredConfig) -> tuple[CommitRecord, ...] | None:
    """Return `grant.commits`. It is left out while it would name only the commit of the grant."""
    gap = find_gap(config, declaration)
    if gap is None:
        return config.grant.commits if config.grant else None

    known = {item.commit: item for item in _close_written(config)}
    between = (commit for commit in declaration.lacked_commits if commit not in known)
    records = [CommitRecord(commit=gap.new, result="Current")]
    describes_device = False
    for item in (*(CommitRecord(commit=commit, result="Current") for commit in between), *known.values()):
        describes_device |= item.commit == config.base_commit
        result = declaration.lacked_commits.get(item.commit, "Replaced")
        if item.result == "Current" and result != "Current":
            update = {"result": result if describes_device else "Replaced", "by": gap.new}
            records.append(item.model_copy(update=update))
        elif item.commit != gap.new:
            records.append(item)
    return tuple(records[:MAX_COMMIT_RECORDS]) if len(records) > 1 else None


def _close_written(config: ConfigState) -> Iterator[CommitRecord]:
    """Yield the stored records, with a result for the commits that the device's last write carried."""
    grant = config.grant
    if grant is None:
        return
    applied = config.applied_commit
    first = [CommitRecord(commit=config.base_commit, result="Current")] if config.base_commit else []

    is_written = bool(applied) and applied == grant.commit
    for item in grant.commits or first:
        is_written |= item.commit == applied
        update = {}
        if item.commit == grant.commit and grant.released_by:
            update["released_by"] = grant.released_by
        if is_written and item.result == "Current":
            update["result"] = "Applied" if applied in config.written_commits else "Unchanged"
            update |= {} if item.commit == applied else {"by": applied}
        yield item.model_copy(update=update) if update else item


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
            if item.result not in ("Current", "Replaced"):
                break
            if item.commit != grant.commit:
                lacked.append(item.commit)
        if len(lacked) > len(carried.get(grant.commit, ())):
            carried[grant.commit] = tuple(lacked[:MAX_EARLIER_COMMITS])
    return carried


class HoldReleases:
    """Names the commit that has ended the hold of a spec: a consent, or a fix or revert on another device."""

    def __init__(self, fleet: FleetState) -> None:
        self._fleet = fleet
        self._list_candidates = cache(self._list_newest_first)

    def find(self, config: ConfigState, decision: GrantDecision) -> str | None:
        """Return `grant.releasedBy`."""
        stored = config.current_grant
        if stored is None or not _is_hold(stored.reason):
            return stored.released_by if stored else None

        declaration = self._fleet.declarations[config.key]
        hold = self._fleet.outages.get(config.key)
        if stored.outage_commits:
            is_over = hold is None or not hold.commits
        else:
            is_over = decision.reason not in (stored.reason, GrantReason.HELD_REPAIR)
        if not is_over or declaration.problem:
            return stored.released_by

        # A hold can also end without a commit, as when a retry succeeds. No commit is then newer than the hold.
        own = _list_recorded(stored)
        for seen_at, commit in self._list_candidates(config.key.namespace, _list_holders(stored)):
            if seen_at >= (stored.since or "") and commit not in own:
                return commit
        return stored.released_by

    def _list_newest_first(self, namespace: str, holders: Collection[str]) -> list[tuple[str, str]]:
        """Return the last commit, after its time, of each configuration that the holding commits have changed.

        If those are not known, each configuration counts that its device lacks.
        """
        changes = set()
        for config in self._fleet.configs:
            declaration = self._fleet.declarations.get(config.key)
            if config.key.namespace != namespace or config.grant is None or declaration is None:
                continue
            is_cause = not _list_recorded(config.grant).isdisjoint(holders) if holders else not config.is_settled
            if is_cause and declaration.last_change and declaration.last_change.commit not in holders:
                changes.add(declaration.last_change)
        return [(change.seen_at, change.commit) for change in sorted(changes, reverse=True)]


def _is_hold(reason: str) -> bool:
    """Return True for a wait that a commit can end."""
    is_by_commit = is_ended_by(reason, Ender.APPROVER) or is_ended_by(reason, Ender.AUTHOR)
    return is_by_commit or reason == GrantReason.OTHER_WRITE_BLOCKED


def _list_holders(grant: Grant) -> tuple[str, ...]:
    if grant.reason == GrantReason.OTHER_WRITE_BLOCKED:
        return ()
    return grant.outage_commits or (grant.commit or "",)


def _list_recorded(grant: Grant) -> set[str | None]:
    return {grant.commit, *(item.commit for item in grant.commits or ())}
