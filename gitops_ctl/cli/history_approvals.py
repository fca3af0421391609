"""Finds who wrote and approved the commits that `gitops-ctl history` lists, and parses its option --on."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.connection import ClusterTarget, run_with_client
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.git_cli import run_git_unattended
from gitops_ctl.core.repository.remote.fetch import NOTES_REF
from gitops_ctl.devices.config.history.day import list_since_write
from gitops_ctl.devices.config.history.model import DeviceChange
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.review_branches import ReviewBranches
from gitops_ctl.workflows.approvals.writes import ApprovalReader, CommitApproval
from gitops_ctl.workflows.changes.cluster_view import find_branches, get_accepted_commit, get_followed_branch
from gitops_ctl.workflows.checkout.sources import list_checkout_sources

_WEEKDAYS: Final = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_WITHOUT_NOTE: Final = "the merge has no valid note, or is not above the pinned root; its pull request has the reviews"


@dataclass(slots=True)
class HistoryApprovals:
    """The people behind the commits of some history entries.

    Attributes:
        carried: for a write, the earlier commits that reached the device with it.
        problem: why an approval may be unknown, and what to do.
    """

    by_commit: dict[str, CommitApproval] = field(default_factory=dict)
    carried: Mapping[DeviceChange, tuple[str, ...]] = field(default_factory=dict)
    problem: str = _WITHOUT_NOTE

    def get(self, commit: str) -> CommitApproval:
        return self.by_commit.get(commit, CommitApproval())

    def list_unknown(self) -> list[str]:
        """Return the commits whose approvers are unknown."""
        return sorted(commit for commit, approval in self.by_commit.items() if approval.approvers is None)


def parse_day(text: str, now: datetime) -> tuple[datetime, datetime]:
    """Return the start and the end of a day in the local time zone. A weekday is the last one before today."""
    today = now.astimezone().date()
    days = {_WEEKDAYS[(today.weekday() - back) % 7]: back for back in range(1, 8)} | {"today": 0, "yesterday": 1}
    try:
        day = today - timedelta(days=days[text.lower()]) if text.lower() in days else date.fromisoformat(text)
        start = datetime.combine(day, time()).astimezone()
    except ValueError, OverflowError:
        hint = "give a date such as 2026-03-03, a weekday such as tuesday, today or yesterday"
        raise click.UsageError(f"--on: {text!r} is not a day; {hint}") from None
    if day > today:
        raise click.UsageError(f"--on: {text} is in the future")
    return start, datetime.combine(day + timedelta(days=1), time()).astimezone()


def read_approvals(
    changes: Sequence[DeviceChange], *, whole: Sequence[DeviceChange], directory: Path, target: ClusterTarget | None
) -> HistoryApprovals:
    """Return the approvals of the commits in `changes`. If the checkout lacks some, it is fetched.

    Args:
        whole: all entries of these devices, to find the commits that a write carried; empty to leave those out.
        target: the cluster, whose GitSource has the newest approvals; None if it is not to be asked.
    """
    commits = {change.entry.origin.commit for change in changes} - {""}
    result = HistoryApprovals(dict.fromkeys(commits, CommitApproval()))
    if not commits:
        return result

    try:
        with open_checkout(directory) as checkout:
            sources = _fetch_sources(checkout, target)
            branches = find_branches(checkout, sources)
            source = next((item for item in sources if get_followed_branch(item) in ("", branches.main)), EMPTY)
            _read_commits(result, changes, whole, _open_reader(branches, source))
            # Only the note has the pull request of an emergency.
            lacks_note = any(item.emergency and not item.pull_request for item in result.by_commit.values())
            if (result.list_unknown() or lacks_note) and branches.remote:
                result.problem = _fetch_branch_and_notes(branches) or result.problem
                _read_commits(result, changes, whole, _open_reader(branches, source))
    except GitopsError as error:
        result.problem = (
            f"{error.message}; run this in a clone of the repository that you can fetch, or pass one with -C"
        )
    return result


def _fetch_sources(checkout: Checkout, target: ClusterTarget | None) -> Sequence[JsonObject]:
    if target is None:
        return ()
    with suppress(GitopsError):  # the notes answer without the cluster
        return run_with_client(
            target, lambda client: list_checkout_sources(client, checkout, namespace=target.namespace)
        )
    return ()


def _open_reader(branches: ReviewBranches, source: JsonObject) -> ApprovalReader:
    # Never HEAD: on the branch of its author, a commit has no merge, and would look as if nobody had approved it.
    accepted = get_accepted_commit(source)
    tip = accepted if accepted and branches.checkout.store.contains(accepted) else branches.find_shared_tip()
    return ApprovalReader(branches.checkout, tip, source)


def _fetch_branch_and_notes(branches: ReviewBranches) -> str:
    """Fetch, and return what went wrong. The notes are never forced: this clone may have the last whole copy."""
    main = f"+refs/heads/{branches.main}:refs/remotes/{branches.remote}/{branches.main}"
    notes = f"{NOTES_REF.full}*:{NOTES_REF.full}*"  # unlike a name, a pattern need not match
    try:
        run_git_unattended("fetch", "--", branches.remote, main, notes, directory=branches.checkout.path)
    except GitopsError as error:
        return f"{error.message}; if Git rejects the notes, they were rewritten on the server, so keep this clone"
    return ""


def _read_commits(
    result: HistoryApprovals, changes: Sequence[DeviceChange], whole: Sequence[DeviceChange], reader: ApprovalReader
) -> None:
    if whole:
        writes = (change for change in changes if change.entry.origin.trigger == "Change")
        result.carried = {change: _list_carried(change, whole, reader) for change in writes}
    commits = set(result.by_commit).union(*result.carried.values())
    result.by_commit = {commit: reader.read(commit) for commit in commits}


def _list_carried(write: DeviceChange, whole: Sequence[DeviceChange], reader: ApprovalReader) -> tuple[str, ...]:
    earlier = [change for change in whole[whole.index(write) + 1 :] if change.device == write.device]
    if not earlier:
        return ()
    last = list_since_write(earlier)[-1].entry
    commit = write.entry.origin.commit
    return tuple(reader.list_carried(commit, write.device.name, previous=last.origin.commit, since=last.at))
