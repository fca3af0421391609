"""`gitops-ctl history` and `search`: the changes and the configurations of all devices."""

import re
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from pathlib import Path
from typing import Final

import click
import pygit2
from click.core import ParameterSource

from gitops_ctl.api.cisco.device_operation import MAX_HISTORY_DEVICES, MAX_HISTORY_RESULTS
from gitops_ctl.api.object_names import build_object_name, validate_name
from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_async, run_with_client
from gitops_ctl.cli.history_approvals import HistoryApprovals, parse_day, read_approvals
from gitops_ctl.cli.nac.history_command import format_entry_json
from gitops_ctl.cli.nac.history_source import list_locations, location_option, parse_time
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.ids import sort_names
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.history.day import select_period
from gitops_ctl.devices.config.history.model import (
    LOSS_NOTE,
    DeviceChange,
    HistoryAnswer,
    LineMatch,
    clean_text,
    group_matches,
    list_search_notes,
)
from gitops_ctl.devices.config.history.queries import DEFAULT_CHANGES, DEFAULT_MATCHES, require_search_text
from gitops_ctl.devices.config.history.reader import HistoryReader
from gitops_ctl.devices.yang.listing import format_paths
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.approvals.writes import CommitApproval

_EXIT_INCOMPLETE: Final = 2
_SHOWN_GAPS: Final = 20
_CURRENT: Final = timedelta(minutes=2)
"""An answer that is complete up to so short a time ago gets no note about its age."""
_LIMIT: Final = click.IntRange(1, MAX_HISTORY_RESULTS)
_COMMIT_ID: Final = re.compile("[0-9a-f]{40}")
_COLUMNS: Final = ("READ AT", "DEVICE", "ID", "WHO", "APPROVED BY", "PULL REQUEST", "CHANGE")
_OWN_WRITES: Final = {"Drift": "drift repaired", "SecretRotation": "secret changed"}


@click.command()
@click.argument("devices", nargs=-1, metavar="[DEVICE]...")
@click.option("--since", metavar="WHEN", default="7d", show_default=True, help="An age, or a time such as 2026-03-01.")
@click.option(
    "--on", "day", metavar="DAY", help="List what ran on each DEVICE on a day, such as tuesday or 2026-03-03."
)
@click.option("--limit", type=_LIMIT, default=DEFAULT_CHANGES, show_default=True, help="The most entries to list.")
@location_option
@checkout_option
@cluster_options
@output_option
def history(  # noqa: PLR0913 - one parameter per option
    *,
    devices: tuple[str, ...],
    since: str,
    day: str | None,
    limit: int,
    output: OutputFormat,
    location: str,
    directory: Path,
    target: ClusterTarget,
) -> int:
    """List who changed what on each DEVICE, or on all: commits, changes by hand, and repairs.

    A commit that changed several devices has one row; `-o wide` has one for each device. `gitops-ctl nac history
    DEVICE --show ID` shows all that an entry changed.

    The authors, approvers and pull request of a commit come from your checkout, which is fetched if it lacks them.
    --on lists the entries of that day, and the earlier ones back to the write with which the day began.

    Exit code: 0 if the list is complete, 2 if it may lack something, for example because a device is unreachable, or
    with --on, because an approval is unknown.
    """
    names = _parse_devices(devices)
    now = SystemClock().wall()
    start, end = (parse_time(since, now), None) if day is None else _parse_day_option(day, names, now=now)
    answer = _ask(
        # The write with which a day began can be of any age.
        lambda reader: reader.list_changes(names, since=None if end else start, limit=limit),
        location=location,
        directory=directory,
        target=target,
    )
    whole = answer.changes if end else ()
    if end:
        answer = replace(answer, changes=tuple(select_period(whole, start=start, end=end)))

    approvals = read_approvals(answer.changes, whole=whole, directory=directory, target=None if location else target)
    subjects = _read_subjects(directory, approvals.by_commit)
    data: JsonObject = {
        "since": to_rfc3339(start),
        "until": to_rfc3339(end) if end else None,
        "changes": [_format_change_json(change, subjects, approvals) for change in answer.changes],
        **_format_coverage_json(answer),
    }
    is_grouped = output is OutputFormat.TABLE and not end
    groups = _group(answer.changes) if is_grouped else [[change] for change in answer.changes]
    rows = [row for group in groups for row in _format_rows(group, subjects, approvals)]
    if rows or not output.is_table:
        ids = [c.entry.id[:12] for c in answer.changes]
        write_result(CommandResult("History", data, _build_table(rows), tuple(ids)), form=output)
    elif end:
        echo(f"Nothing is recorded before {to_rfc3339(end)}.")
    else:
        echo(f"No change is recorded since {to_rfc3339(start)}.")

    remedy = "name fewer devices, or raise --limit" if end else "name devices, or a later --since"
    code = _report_coverage(answer, cut=f"only the newest {limit} entries are listed; {remedy}")
    if unknown := [commit[:12] for commit in approvals.list_unknown()]:
        echo(f"the approvers of {format_list(unknown)} are unknown: {approvals.problem}", err=True)
    return _EXIT_INCOMPLETE if unknown and end else code


def _parse_day_option(day: str, names: Sequence[str], *, now: datetime) -> tuple[datetime, datetime]:
    if not names:
        raise click.UsageError("--on needs the name of a device, as in `gitops-ctl history access-1 --on tuesday`")
    if click.get_current_context().get_parameter_source("since") is not ParameterSource.DEFAULT:
        raise click.UsageError("give either --on or --since")
    return parse_day(day, now)


@click.command()
@click.argument("words", nargs=-1, required=True, metavar="TEXT...")
@click.option(
    "--device", "devices", metavar="NAME", multiple=True, help="Only this device, even if retired. Repeatable."
)
@click.option("--limit", type=_LIMIT, default=DEFAULT_MATCHES, show_default=True, help="The most lines to list.")
@location_option
@checkout_option
@cluster_options
@output_option
def search(  # noqa: PLR0913 - one parameter per option
    *,
    words: tuple[str, ...],
    devices: tuple[str, ...],
    limit: int,
    output: OutputFormat,
    location: str,
    directory: Path,
    target: ClusterTarget,
) -> int:
    """Search the running configurations of all devices, as they were last read. No device is contacted.

    TEXT is a line as `show running-config` prints it, or some of its words in their order, such as `permit ip any any`.
    It may start with words of the parent line. The names of the YANG model match too, in any order. Case is ignored, and
    a number matches only as a whole.

    Secrets are stored as fingerprints, so they are not found. A value that was read before it became a secret is found
    until the device changes again; `gitops-ctl nac mask-history` removes it.

    Exit code: 0 if the result is complete, even without a match; 2 if it may lack something, for example because a
    device is unreachable.
    """
    names = _parse_devices(devices)
    text = " ".join(words)
    require_search_text(text)
    answer = _ask(
        lambda reader: reader.search(text, names, limit=limit), location=location, directory=directory, target=target
    )
    data: JsonObject = {
        "matches": [_format_match_json(match) for match in answer.matches],
        "matchCount": answer.match_count,
        "matchingDevices": answer.matching_devices,
        "searchedLines": answer.line_count,
        "linesWithoutCommand": answer.without_command,
        **_format_coverage_json(answer),
    }
    groups = group_matches(answer.matches)
    rows = tuple((device.name, line) for device, paths in groups.items() for line in format_paths(paths))
    if rows or not output.is_table:
        matching = tuple(dict.fromkeys(row[0] for row in rows))
        write_result(CommandResult("Search", data, Table(("DEVICE", "LINE"), rows), matching), form=output)
    if output.is_table:
        lines = pluralize(answer.match_count - answer.merged_count, "line")
        echo(*([""] if rows else []), f"Found {lines} on {answer.matching_devices} of {len(answer.searched)} devices.")
        echo(*list_search_notes([answer]))
    return _report_coverage(answer, cut=f"only the first {limit} lines are listed; add a word, or raise --limit")


def _format_match_json(match: LineMatch) -> JsonObject:
    return {
        "namespace": match.device.namespace,
        "device": match.device.name,
        "line": match.line,
        "listing": list(match.path or (match.line,)),
    }


def _parse_devices(devices: Sequence[str]) -> list[str]:
    if len(names := list(dict.fromkeys(build_object_name(name) or name for name in devices))) > MAX_HISTORY_DEVICES:
        raise click.UsageError(f"name at most {MAX_HISTORY_DEVICES} devices, or none for all")
    return list(map(validate_name, names))


def _ask(
    job: Callable[[HistoryReader], Awaitable[HistoryAnswer]], *, location: str, directory: Path, target: ClusterTarget
) -> HistoryAnswer:
    """Run `job`, a query of the devices' configuration history, through the network worker.

    The stored history is read directly if `location` (`--history`) names it, or if the cluster is unreachable and a
    local one is known.
    """
    locations = [location] if location else list_locations(directory, target.kubeconfig)
    try:
        if not location:
            return run_with_client(
                target, lambda client: job(HistoryReader(client, target.namespace, locations=locations, git=run_git))
            )
    except BlockedError as error:
        if not locations or error.code is not ErrorCode.CLUSTER_UNREACHABLE:
            raise
    return run_async(job(HistoryReader(None, target.namespace, locations=locations, git=run_git)))


def _read_subjects(directory: Path, commits: Iterable[str]) -> dict[str, str]:
    """Return the subject line of each of the commits that the checkout has, by commit ID."""
    subjects = {}
    with suppress(GitopsError), open_checkout(directory) as checkout:  # without a checkout, the rows have only the ids
        for commit in commits:
            if _COMMIT_ID.fullmatch(commit) and checkout.store.contains(commit):
                message = checkout.repository[commit].peel(pygit2.Commit).raw_message.decode(errors="replace")
                subjects[commit] = clean_text(message.strip().partition("\n")[0])
    return subjects


def _group(changes: Sequence[DeviceChange]) -> list[list[DeviceChange]]:
    """Group history entries into table rows: those of one commit on one day share a row, and so do first reads.

    An entry that includes a change by hand or a lost change keeps its own row.
    """
    groups: dict[object, list[DeviceChange]] = {}
    for change in changes:
        entry = change.entry
        origin = change.entry.origin
        is_shared = not (origin.users or entry.follows_loss) and (
            origin.trigger in ("Change", "Undo") or entry.is_first
        )
        groups.setdefault((entry.at.date(), origin.trigger, origin.commit) if is_shared else change, []).append(change)
    return list(groups.values())


def _build_table(rows: Sequence[tuple[str, ...]]) -> Table:
    """Return the table of entries. A team that has no approvals does not get their columns."""
    if any(row[4] or row[5] for row in rows):
        return Table(_COLUMNS, tuple(rows))
    return Table((*_COLUMNS[:4], _COLUMNS[6]), tuple((*row[:4], row[6]) for row in rows))


def _format_people(approval: CommitApproval, *, signer: str = "") -> tuple[str, str, str]:
    """Return the columns WHO, APPROVED BY and PULL REQUEST of a commit."""
    return ", ".join(approval.authors) or signer, approval.describe_approvers(), str(approval.pull_request or "")


def _format_commit(commit: str, subjects: Mapping[str, str]) -> str:
    return f"{commit[:12]} {subjects.get(commit, '(not in this checkout)')}" if commit else ""


def _format_rows(
    group: Sequence[DeviceChange], subjects: Mapping[str, str], approvals: HistoryApprovals
) -> Iterator[tuple[str, ...]]:
    change = group[0]
    entry = group[0].entry
    origin = group[0].entry.origin
    who = ", ".join(origin.users)
    what = entry.describe()
    if entry.is_outside_change:
        who = who or "unknown"
        what = "by hand"
    elif origin.trigger:
        commit = _format_commit(origin.commit, subjects)
        what = _OWN_WRITES.get(origin.trigger) or ("undone: " * (origin.trigger == "Undo") + commit) or "applied"
        what += f"; also by hand: {who}" if who else ""
        who = origin.signer if origin.trigger == "Change" else "gitops-ctl"
    what = what.removesuffix(LOSS_NOTE) + LOSS_NOTE * entry.follows_loss
    people = (who, "", "")
    if origin.trigger == "Change" and origin.commit:
        people = _format_people(approvals.get(origin.commit), signer=who)
    devices = format_list(sort_names({item.device.name for item in group}), limit=3)
    yield to_rfc3339(entry.at), devices, entry.id[:12] if len(group) == 1 else "", *people, what

    if origin.trigger == "Change" and (reason := approvals.get(origin.commit).emergency):
        yield "", "", "", "", "", "", f"  emergency: {clean_text(reason)}"
    for commit in approvals.carried.get(change, ()):
        yield "", "", "", *_format_people(approvals.get(commit)), f"  with {_format_commit(commit, subjects)}"

    more = change.listing_count - len(change.listing)
    for line in change.listing:
        yield "", "", "", "", "", "", f"  {line}"
    if more:
        yield "", "", "", "", "", "", f"  and {more} more lines"


def _format_change_json(change: DeviceChange, subjects: Mapping[str, str], approvals: HistoryApprovals) -> JsonObject:
    entry = change.entry
    carried = approvals.carried.get(change, ())
    return {
        "namespace": change.device.namespace,
        "device": change.device.name,
        **format_entry_json(entry),
        "cause": entry.describe(),
        "byHand": entry.is_outside_change,
        "subject": subjects.get(entry.origin.commit),
        "approval": approvals.get(entry.origin.commit).to_json() if entry.origin.commit else None,
        "carried": [
            {"commit": commit, "subject": subjects.get(commit), "approval": approvals.get(commit).to_json()}
            for commit in carried
        ],
        "lines": list(change.lines),
        "lineCount": change.line_count or None,
        "listing": list(change.listing),
    }


def _format_coverage_json(answer: HistoryAnswer) -> JsonObject:
    gaps = [
        {"device": gap.device.name if gap.device else None, "reason": gap.reason, "message": gap.message}
        for gap in answer.gaps
    ]
    return {
        "deviceCount": len(answer.searched),
        "complete": not answer.gaps and not answer.is_cut,
        "completeUntil": to_rfc3339(answer.complete_until) if answer.complete_until else None,
        "truncated": answer.is_cut,
        "gaps": gaps,
    }


def _report_coverage(answer: HistoryAnswer, *, cut: str) -> int:
    """Print on stderr what a history query's answer may lack, and return 2 if it is incomplete, else 0.

    `cut` is the message for an answer that was truncated.
    """
    lines = [gap.describe() for gap in answer.gaps[:_SHOWN_GAPS]]
    if len(answer.gaps) > _SHOWN_GAPS:
        lines.append(f"{len(answer.gaps) - _SHOWN_GAPS} more devices could not be read; `-o json` lists all")
    if answer.is_cut:
        lines.append(cut)
    echo(*(f"incomplete: {line}" for line in lines), err=True)
    if answer.complete_until and SystemClock().wall() - answer.complete_until > _CURRENT:
        until = to_rfc3339(answer.complete_until)
        note = f"note: some devices are read only once an hour, so a change after {until} may be missing"
        echo(f"{note}; `gitops-ctl doctor` says whether to raise --history-sessions", err=True)
    return _EXIT_INCOMPLETE if answer.gaps or answer.is_cut else 0
