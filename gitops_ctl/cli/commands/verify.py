"""`gitops-ctl verify`: verify commits against the trust policy, or recompute published hashes.

`verify commits` works offline. It shows who signed each commit, what it changes, and the rule that allows or rejects
it.
"""

import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from itertools import takewhile
from pathlib import Path

import click

from gitops_ctl.api.gitops.git_source import ReviewEvidence
from gitops_ctl.cli.checkout_options import directory_option, policy_path_option
from gitops_ctl.cli.default_group import DefaultGroup
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.cli.rollout.graph import graph
from gitops_ctl.cli.rollout.verify import plan
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.repository.history import list_first_parents
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.trust.authority.held import list_held_documents
from gitops_ctl.trust.chain import RangeRequest, VerdictCache
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.history_report import CommitReport, find_range_start, report_history, report_newly_revoked
from gitops_ctl.trust.policy.new_root import PINNED_ROOT_HINT, format_restart_steps
from gitops_ctl.trust.report import COLUMNS, to_json, to_row
from gitops_ctl.trust.review_branches import find_remote, get_branch
from gitops_ctl.workflows.approvals.notes import format_fetch_command
from gitops_ctl.workflows.approvals.recorded import RecordedApprovals, verify_with_notes
from gitops_ctl.workflows.projects.stale import StaleDirectory, find_stale_in_commit

EXIT_REFUSED = 1
_PUSHED_COMMITS = 100
"""Number of already pushed commits to search for a rejected one. A stalled source is noticed before that."""
_MANY_COMMITS = 100
"""A range of this length takes long enough to show its progress."""


class _VerifyGroup(DefaultGroup):
    default = "commits"


@click.group(cls=_VerifyGroup)
def verify() -> None:
    """Verify the commits of a checkout, the hashes of a rollout plan, or the links of a fleet.

    `verify [RANGE]` is short for `verify commits [RANGE]`.
    """


verify.add_command(plan)
verify.add_command(graph)


@verify.command()
@click.argument("range_text", metavar="[RANGE]", required=False)
@click.option("--root", metavar="COMMIT", help="Trusted root commit. Default: the first commit with a trust policy.")
@policy_path_option
@click.option(
    "--commit-time",
    is_flag=True,
    help="Check key validity at each commit's own date, as git does. Useful for old history.",
)
@click.option(
    "--accept-notes",
    is_flag=True,
    help="Accept the controller's signed Git note of a merge in place of the reviews at the forge.",
)
@directory_option
@output_option
def commits(  # noqa: PLR0913 - one parameter per option
    *,
    range_text: str | None,
    root: str | None,
    policy_path: str,
    commit_time: bool,
    accept_notes: bool,
    directory: Path,
    output: OutputFormat,
) -> int:
    """Verify the commits in RANGE against the trust policy.

    RANGE is `A..B` or `B`. The default is from the upstream branch to HEAD.

    The resolved files of the last commit are also compared with its Network as Code data, and the documents are
    named that a Sync will hold because their author lacks the authority of a device write.

    The reviews of a pull request are at the forge. The controller's Git note of them is shown, but counts only with
    --accept-notes.

    Exit code: 0 if every commit is accepted, 1 if one is rejected or cannot be verified, if resolved files are stale, or
    if a document is held for a commit above the start of the range.
    """
    with open_checkout(directory) as checkout:
        request = checkout.build_range_request(range_text, root=root, policy_path=policy_path)
        times = checkout.get_commit_time if commit_time else None
        if request.accepted is not None:
            request = replace(request, accepted=find_range_start(checkout.store, request=request, cache=VerdictCache()))
        reports, is_halted = _verify_range(checkout.store, request=request, first_seen=times)
        advice = _advise_on_rejection(checkout, request, is_halted=is_halted)
        pushed = _find_rejected_upstream(checkout, request) if range_text is None else None

        recorded = verify_with_notes(
            checkout.store,
            request,
            reports,
            verify=lambda noted: _verify_range(checkout.store, request=noted, first_seen=times)[0],
        )
        notes_advice = list(_advise_on_notes(checkout, recorded, is_accepted=accept_notes))
        if accept_notes:
            request = recorded.request
            reports = list(recorded.reports)
        held = () if any(report.refused for report in reports) else list_held_documents(checkout.store, request)
    stale = find_stale_in_commit(directory, request.tip)
    if pushed is not None:
        _warn_of_rejection(pushed)
    if not reports:
        echo(_explain_empty_range(request), err=True)
    elif request.accepted is None and root is None and output.is_table:
        echo(f"verified from {request.root.commit}, the first commit with a trust policy", err=True)
    base = request.accepted or request.root.commit
    write_result(_build_result(reports, recorded.records, stale, held, base=base, tip=request.tip), form=output)
    echo(*notes_advice, err=True)
    is_rejected = any(map(_is_rejected, reports))
    if not is_rejected:  # resolving would adopt the data of a rejected commit
        echo(*(f"error: in {request.tip[:12]}, {item.message}" for item in stale), err=True)
    echo(*(item.render() for item in held), err=True)
    if is_rejected and output is OutputFormat.TABLE:
        echo(advice if root else f"{PINNED_ROOT_HINT}; otherwise:\n{advice}", err=True)
    is_refused = any(report.refused for report in reports)
    return EXIT_REFUSED if stale or is_refused or any(item.is_error for item in held) else 0


def _is_rejected(report: CommitReport) -> bool:
    return report.refused is not None and not report.refused.is_pending


def _advise_on_rejection(checkout: Checkout, request: RangeRequest, *, is_halted: bool) -> str:
    """Return the remedy for the rejected commits of a range. `is_halted` means that a revocation stops all writes."""
    if not is_halted:
        return "if the rejected commits are pushed, run `gitops-ctl recover revert` or `gitops-ctl recover ratify`"
    steps = format_restart_steps(checkout.load_policy(request.tip, request.policy_path), now=request.now)
    return f"if the revocation is pushed, all writes have stopped, and no recovery helps: {steps}"


def _advise_on_notes(checkout: Checkout, recorded: RecordedApprovals, *, is_accepted: bool) -> Iterator[str]:
    """Yield what the user must know about the merges whose reviews are at the forge."""
    if recorded.invalid:
        yield (
            f"warning: the note of {format_list(sorted(merge[:12] for merge in recorded.invalid))} does not count: it "
            "lacks the approvals, contradicts itself, or is not signed with a proposer's key from before that merge; "
            "see the reviews at the forge"
        )
    for recovery in recorded.recoveries:
        yield (
            f"the recovery {recovery[:12]} skips a merge, which has no note if the controller has rejected it; until a "
            f"later merge has one, verify only the range {recovery[:12]}..{recorded.request.tip[:12]}"
        )
    if recorded.missing:
        count = pluralize(len(recorded.missing), "merge")
        yield f"this clone lacks the controller's record of the approvals of {count}; fetch its notes, and verify again:"
        yield f"  {format_fetch_command(find_remote(checkout, get_branch(checkout)))}"
        yield "it writes a note once it has accepted a merge, if its GitSource has spec.proposer"
    if recorded.records and not is_accepted:
        yield "only the controller's key vouches for the recorded approvals; to accept them, add --accept-notes"


def _warn_of_rejection(pushed: CommitReport) -> None:
    echo(
        f"warning: the pushed commit {pushed.commit[:12]} is rejected ({pushed.verdict}), so no later commit "
        "is accepted, not even a `git revert`.",
        "  Clear it with `gitops-ctl recover revert` or `gitops-ctl recover ratify`. If a later commit is pinned "
        "as the root, pass it with --root.",
        err=True,
    )


def _verify_range(
    store: ObjectStore, *, request: RangeRequest, first_seen: Callable[[str], datetime] | None
) -> tuple[list[CommitReport], bool]:
    """Verify a range of commits and return a report for each, preceded by older ones that a key revocation invalidates.

    Also return whether such a revocation stops all writes.
    `first_seen`, if given, returns for a commit the time at which its key must have been valid.
    """
    cache = VerdictCache()
    total = len(list_first_parents(store, request.tip, stop=request.accepted or request.root.commit))
    reports = list(_show_progress(report_history(store, request=request, cache=cache, first_seen=first_seen), total))
    revoked = {report.commit: report for report in report_newly_revoked(store, request=request, cache=cache)}

    # A revocation counts only if the commit that adds it is accepted.
    passed = takewhile(lambda report: not _is_rejected(report), reports)
    mainline = [report.commit for report in passed if report.on_mainline and not report.skipped_by]
    is_halted = False
    if revoked and mainline:
        accepted = replace(request, tip=mainline[-1])
        is_halted = any(report_newly_revoked(store, request=accepted, cache=cache))

    reports = [revoked.pop(report.commit, report) for report in reports]
    return [*revoked.values(), *reports], is_halted


def _show_progress(reports: Iterable[CommitReport], total: int) -> Iterator[CommitReport]:
    """Yield the reports, and show how many of the `total` first-parent commits are done, if those are many."""
    if total < _MANY_COMMITS:
        yield from reports
        return

    done = 0
    with open_progress(sys.stderr) as progress:
        for report in reports:
            done += report.on_mainline
            progress.update("verifying commits", done=done, total=total)
            yield report


def _find_rejected_upstream(checkout: Checkout, request: RangeRequest) -> CommitReport | None:
    """Return the oldest rejected commit among the last 100 before the range, or None if none is found.

    Keys are checked at the commits' own dates, because a key may have expired after the controller first saw them.
    """
    store = checkout.store
    tip = request.accepted
    if tip is None:
        return None
    base = checkout.find_ancestor(tip, steps=_PUSHED_COMMITS, root=request.root.commit)
    below = replace(request, accepted=base, tip=tip)
    reports = report_history(store, request=below, cache=VerdictCache(), first_seen=checkout.get_commit_time)
    # A verdict that needs missing history or the forge is not a rejection.
    with suppress(GitopsError):
        return next((report for report in reports if _is_rejected(report)), None)
    return None


def _explain_empty_range(request: RangeRequest) -> str:
    """Explain why there is nothing to verify, so that an empty table is not mistaken for a verdict."""
    if request.tip == request.root.commit:
        return f"nothing to verify: {request.tip} is the root, whose signature is not checked"
    return (
        f"nothing to verify: {request.tip} is at the upstream branch; `gitops-ctl verify HEAD` verifies all "
        "commits since the root"
    )


def _build_result(
    reports: list[CommitReport],
    records: Mapping[str, ReviewEvidence],
    stale: list[StaleDirectory],
    held: Sequence[Diagnostic],
    *,
    base: str,
    tip: str,
) -> CommandResult:
    data: dict[str, JsonValue] = {
        "base": base,
        "tip": tip,
        "verdict": next((report.verdict for report in reports if report.refused), "Accepted"),
        "commits": [_format_json(report, records.get(report.commit)) for report in reports],
    }
    if stale:
        data["stale"] = [item.to_json() for item in stale]
    if held:
        data["held"] = [{"file": item.file, "object": str(item.object), "message": item.message} for item in held]
    refused = tuple(report.commit for report in reports if report.refused)
    rows = tuple(_format_row(report, records.get(report.commit)) for report in reports)
    return CommandResult("Verification", data, Table(COLUMNS, rows), refused)


def _format_json(report: CommitReport, record: ReviewEvidence | None) -> JsonObject:
    return to_json(report) if record is None else {**to_json(report), "record": record.to_dict()}


def _format_row(report: CommitReport, record: ReviewEvidence | None) -> tuple[str, ...]:
    row = to_row(report)
    if record is None:
        return row
    authors = record.inspection.authors if record.inspection else ()
    by = f" by {', '.join(authors)}" if authors else ""
    approvers = ", ".join(reviewer.person for reviewer in record.reviewers) or "nobody"
    return (*row[:-1], f"the controller's record: pull request {record.number}{by}, approved by {approvers}")
