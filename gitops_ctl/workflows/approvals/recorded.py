"""Finds out which commits, that `verify` cannot judge without the forge, pass with the controller's notes."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from gitops_ctl.api.gitops.git_source import ReviewEvidence
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.git.source.restore import parse_evidence
from gitops_ctl.trust.chain import RangeRequest, VerdictCache
from gitops_ctl.trust.history_report import CommitReport
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.recovery.history import follow_recoveries, get_recoveries, get_stored
from gitops_ctl.workflows.approvals.notes import NoteReader


@dataclass(frozen=True, slots=True)
class RecordedApprovals:
    """What the notes say about the commits that wait for the reviews of a forge.

    Attributes:
        request, reports: the verification, with the notes in place of the forge.
        records: by commit, the record with which it passes.
        missing: the merges that have no note.
        invalid: the merges whose note is forged, or does not have the approvals that they need.
        recoveries: those that skip a waiting merge, while no later note shows that the controller has accepted them.
    """

    request: RangeRequest
    reports: Sequence[CommitReport]
    records: Mapping[str, ReviewEvidence] = field(default_factory=dict)
    missing: frozenset[str] = frozenset()
    invalid: frozenset[str] = frozenset()
    recoveries: Sequence[str] = ()


def verify_with_notes(
    store: ObjectStore,
    request: RangeRequest,
    reports: Sequence[CommitReport],
    *,
    verify: Callable[[RangeRequest], Sequence[CommitReport]],
) -> RecordedApprovals:
    """Verify a range again with the notes, if one of its `reports` waits for reviews."""
    waiting = {
        report.commit: (report, report.refused.details.merge)
        for report in reports
        if report.refused is not None and report.refused.code is ErrorCode.NEEDS_FORGE_REVIEWS
    }
    if not waiting:
        return RecordedApprovals(request, reports)

    # A recovery is merged onto a rejected commit, whose policy must not supply the key of its note.
    cache = VerdictCache()
    store = follow_recoveries(store, root=request.root.commit, accepted=request.tip, cache=cache.recoveries)
    notes = NoteReader(store, request, PolicyReader(store, path=request.policy_path, cache=cache.policies))

    # A commit can need the reviews of a merge below the range, so all notes are read.
    history = list_commits_between(store, request.root.commit, request.tip)
    found = {commit: record for commit in history if (record := notes.find_record(commit))}
    noted = replace(request, reviews=parse_evidence(tuple(record.to_dict() for record in found.values())))
    second = verify(noted) if found else reports

    merged = []
    records = {}
    unproven = set()
    recoveries = []
    for report in second:
        if report.commit not in waiting:
            merged.append(report)
            continue
        first, merge = waiting[report.commit]
        if recovery := _find_recovery(store, report.commit):
            # A rejected merge gets no note. But the controller accepts a later one only on top of the recovery.
            if any(is_ancestor(store, recovery, later) for later in found):
                merged.append(replace(first, refused=None, skipped_by=recovery))
            else:
                merged.append(first)
                recoveries.append(recovery)
        elif report.accepted is not None and merge in found:
            merged.append(report)
            records[report.commit] = found[merge]
        else:  # a note rejects nothing either, so nobody is told to recover because of one
            merged.append(first)
            unproven.add((report.refused and report.refused.details.merge) or merge)

    invalid = unproven & (notes.invalid | found.keys())
    return RecordedApprovals(noted, merged, records, frozenset(unproven - invalid), frozenset(invalid), recoveries)


def _find_recovery(store: ObjectStore, commit: str) -> str:
    """Return the recovery that skips a commit, or ""."""
    stored = get_stored(store)
    for recovery in get_recoveries(store):
        if is_ancestor(stored, commit, recovery.parent) and not is_ancestor(stored, commit, recovery.base):
            return recovery.commit
    return ""
