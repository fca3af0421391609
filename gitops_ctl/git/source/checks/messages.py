"""Format the check comment and commit status for a pull request.

Text from files and commits is untrusted. It is truncated, redacted and placed in code spans, so that it cannot add
formatting, mentions or links, or close an issue. The output has no timestamps, so the same report always gives the same
text.
"""

import re
import textwrap
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from gitops_ctl.core.conditions import pluralize
from gitops_ctl.git.forge.messages import format_code, format_code_block, format_plain
from gitops_ctl.git.forge.model import StatusState
from gitops_ctl.git.source.checks.completion import format_completion
from gitops_ctl.git.source.checks.consent_offer import format_offer
from gitops_ctl.git.source.checks.model import (
    ApprovalRequirement,
    MergeVerdict,
    PullDiagnostic,
    PullReport,
    RejectedPullCommit,
    ReviewForecast,
)
from gitops_ctl.git.source.checks.picture import draw_links
from gitops_ctl.git.source.checks.previews import DeviceChanges
from gitops_ctl.trust.recovery.declaration import TRAILER

MARKER: Final = "<!-- gitops-ctl:check -->"
MAX_COMMENT_LENGTH: Final = 60_000
CONTEXT: Final = "gitops-ctl/check"

_MAX_MESSAGE: Final = 500
_SHOWN_PERSONS: Final = 20
_UNFOLDED_LINES: Final = 15
_METHOD_NAMES: Final = {
    "merge": "a merge commit",
    "squash": "a squash",
    "rebase": "a rebase",
    "fast-forward": "a fast-forward",
}
_OUTCOMES: Final = {"success": "would be accepted", "pending": "must wait", "failure": "would be rejected"}
_TITLES: Final = {"success": "ready to merge", "pending": "do not merge yet", "failure": "do not merge"}
_HELD_TITLE: Final = "this would cause an outage"
_BLOCK_WIDTH: Final = 100
WORST_FIRST: Final = ("error", "failure", "pending", "success")


def build_check_status(report: PullReport) -> tuple[StatusState, str]:
    """Return the state and description of a pull request's commit status.

    It is `success` only if there is no error, the check has read the live state, the verifier would accept each merge
    method in the report, and the pull request adds no outage without its consent. A hold of the base does not count:
    the way out of it is a merge too.
    """
    parts = [pluralize(report.errors, "error"), pluralize(report.warnings, "warning")]
    if report.network and report.network.is_held:
        parts.insert(0, "an outage needs a consent" if report.network.adds_hold else "waits behind a held commit")
    if report.conflicts:
        parts.append("conflicts with the base")
    # A squash replaces the commits, so with a forge only the verdicts below count.
    is_refused = report.refused_count and not report.by_forge
    if is_refused:
        parts.append(f"{pluralize(report.refused_count, 'commit')} would be rejected")
    if report.errors or is_refused or not report.merges:
        return "failure", ", ".join(parts)

    worst = min(report.merges, key=lambda verdict: WORST_FIRST.index(verdict.state))
    if report.failed_read and not report.only_stops and worst.state in ("success", "pending"):
        fix = "; the comment has the command" if report.failed_read.commands else ""
        return "pending", format_plain(f"not checked: {report.failed_read.message}{fix}")
    if worst.state != "success":
        return worst.state, format_plain(f"{_describe_verdict(worst)}: {worst.message}")
    if report.network and report.network.adds_hold:
        return "pending", "an outage needs a consent: correct it, or sign what the comment shows"

    methods = _name_methods(verdict.method for verdict in report.merges)
    text = f"{', '.join(parts)}; {methods} would be accepted on {report.base[:10]}"
    if report.unchecked_methods:
        text += f"; do not use {_name_methods(report.unchecked_methods)}"
    return "success", text


def _name_methods(methods: Iterable[str]) -> str:
    return " or ".join(_METHOD_NAMES[method] for method in methods)


def _describe_verdict(verdict: MergeVerdict) -> str:
    return f"{_METHOD_NAMES[verdict.method]} {_OUTCOMES[verdict.state]}"


def _format_verdicts(report: PullReport) -> Iterator[str]:
    if not report.merges:
        return
    yield ""
    yield "By the trust policy, with the reviews as they stand:"
    yield ""
    for verdict in report.merges:
        reason = f" ({format_code(verdict.reason)})" if verdict.reason else ""
        message = f": {format_code(verdict.message, limit=_MAX_MESSAGE)}" if verdict.message else ""
        hint = f" Hint: {format_code(verdict.hint, limit=_MAX_MESSAGE)}" if verdict.hint else ""
        yield f"- **{_describe_verdict(verdict).capitalize()}**{reason}{message}.{hint}"
    if report.unchecked_methods:
        yield f"- **Do not use {_name_methods(report.unchecked_methods)}.** The forge offers that, and it can be rejected."
    if not report.knows_methods:
        yield "- **Use no other method.** The token could not read which ones the forge offers."
    if {"success", "failure"} <= {verdict.state for verdict in report.merges}:
        yield ""
        yield "The check fails for as long as the forge offers the method that would be rejected."


def format_comment(report: PullReport, *, head: str, base_branch: str, recover_command: str = "") -> str:
    """Return the Markdown comment that reports a pull request check, without its marker and within the size limit.

    `recover_command` is set while the base branch has rejected commits; the comment then recommends it.
    """
    state, _ = build_check_status(report)
    # Also while an approval is missing: that is when a reviewer reads the comment.
    is_held = state in ("success", "pending") and report.network is not None and report.network.adds_hold
    first = [
        f"### gitops-ctl check: {_HELD_TITLE if is_held else _TITLES[state]}",
        "",
        (
            f"Checked {format_code(head)} against the accepted revision of "
            f"{format_code(base_branch)}: {pluralize(report.errors, 'error')}, "
            f"{pluralize(report.warnings, 'warning')}."
        ),
        *format_completion(report.completion),
        *_format_failed_read(report),
        *_format_network(report),
        *_format_recovery(report, command=recover_command),
        *_format_conflicts(report),
        *(_format_diagnostics(report) if report.errors else ()),
    ]
    rest = [
        *_format_preview(report),
        *(() if report.errors else _format_diagnostics(report)),
        *_format_verdicts(report),
        *_format_commits(report),
        *_format_policy_effects(report),
        *_format_requirements(report),
        *_format_forecast(report),
        *_format_details(report),
        "",
        "This comment is informational. Acceptance is decided from the signed commits after the merge.",
    ]
    room = MAX_COMMENT_LENGTH - sum(len(line) + 1 for line in (*first, *rest))
    offer = format_offer(report.consents, place="on this branch, after `git pull`", room=room)
    return _join_within_limit([*first, *(f"\n{block}" for block in offer), *rest])


def _format_failed_read(report: PullReport) -> Iterator[str]:
    failed = report.failed_read
    if failed is None:
        return
    outcome = "A pause or cancel does not wait for that" if report.only_stops else "It cannot pass until then"
    yield ""
    yield f"**The check could not read the cluster**, and tries again: {format_code(failed.message)}. {outcome}."
    if failed.commands:
        yield ""
        yield "An admin gives the manager that right with:"
        yield ""
        yield format_code_block([format_plain(command) for command in failed.commands], language="sh")


def _format_network(report: PullReport) -> Iterator[str]:
    """Yield who loses the network, whether that has a consent, and a picture of the links concerned."""
    impact = report.network
    if impact is None:
        return
    yield ""
    yield "### Consequences for the network"
    yield ""
    wrapped = [part for line in impact.lines for part in _wrap_note(_clean_effect(line))]
    yield format_code_block(wrapped, language="text")
    if impact.consent:
        yield ""
        yield format_code_block([part for line in impact.consent for part in _wrap_note(line)], language="text")
    if impact.links:
        yield ""
        yield format_code_block(list(draw_links(impact)), language="mermaid")
    if more := impact.link_count - len(impact.links):
        yield ""
        yield f"The picture leaves out {pluralize(more, 'more link')}."


def _format_recovery(report: PullReport, *, command: str) -> Iterator[str]:
    if report.recovered_by:
        yield ""
        yield (
            f"**This is a recovery.** {format_code(report.recovered_by)} takes on the whole change since the accepted "
            "revision. That change is described below, and may be more than the forge shows. Merge it before anything "
            f"else; a squash must keep the line {format_code(TRAILER)} in its message."
        )
    elif command:
        yield ""
        yield (
            "**The base branch has rejected commits**, so nothing that is merged takes effect. To clear them without a "
            f"force push, run {format_code(command)} (or `recover ratify`, to keep the change) and merge its commit."
        )


def _format_conflicts(report: PullReport) -> Iterator[str]:
    if report.conflicts:
        yield ""
        yield (
            f"It conflicts with the base in {_format_first_names(report.conflicts)}, so the head was checked without "
            "merging. Merge the base branch into this one. If resolved files conflict, leave them as they are: "
            "`gitops-ctl check` then names the command that writes them again."
        )


def _format_policy_effects(report: PullReport) -> Iterator[str]:
    if report.policy_effects:
        yield ""
        yield "### With this trust policy"
        yield ""
        yield from (f"- {format_code(line, limit=_MAX_MESSAGE)}" for line in report.policy_effects)


def _format_diagnostics(report: PullReport) -> Iterator[str]:
    if not report.findings:
        return
    yield ""
    yield "### Errors and held objects"
    yield ""
    yield from (_format_diagnostic(diagnostic) for diagnostic in report.findings)
    more = report.errors + report.warnings - len(report.findings)
    if more > 0:
        yield f"- and {more} more; `gitops-ctl check` shows all of them"


def _format_diagnostic(diagnostic: PullDiagnostic) -> str:
    location = f" at {format_code(diagnostic.place, limit=_MAX_MESSAGE)}" if diagnostic.place else ""
    held = (
        f" {'Holds' if diagnostic.severity == 'error' else 'About'} {format_code(diagnostic.object)}."
        if diagnostic.object
        else ""
    )
    hint = f" Hint: {format_code(diagnostic.hint, limit=_MAX_MESSAGE)}" if diagnostic.hint else ""
    name = "error" if diagnostic.severity == "error" else "warning"
    return f"- **{name}** {format_code(diagnostic.code)}{location}: {format_code(diagnostic.message, limit=_MAX_MESSAGE)}.{held}{hint}"


def _format_requirements(report: PullReport) -> Iterator[str]:
    if not report.needs:
        return
    yield ""
    yield "### Required approvals"
    yield ""
    yield from (_format_requirement(requirement) for requirement in report.needs)
    if not report.by_forge:
        yield ""
        yield "The policy does not accept forge merges: merge on a workstation, with a signed merge commit."


def _format_requirement(requirement: ApprovalRequirement) -> str:
    location = f" on {_format_first_names(requirement.paths)}" if requirement.paths else ""
    location += f" and {requirement.more} more" if requirement.more else ""
    if not requirement.rule:
        return f"- {format_code(requirement.verb)}{location}: **no policy rule grants this verb here**"
    number = "one" if requirement.threshold == 1 else str(requirement.threshold)
    who = (
        f"{number} of {_format_first_names(requirement.persons, limit=_SHOWN_PERSONS)}"
        if requirement.persons
        else "no one has a role of this rule"
    )
    distinct = ", excluding the author of what it authorizes" if requirement.distinct else ""
    signed = (
        f"; already signed by {_format_first_names(requirement.judged, limit=_SHOWN_PERSONS)}"
        if requirement.judged
        else ""
    )
    return f"- {format_code(requirement.verb)}{location}: {who}{distinct}{signed}"


def _format_forecast(report: PullReport) -> Iterator[str]:
    forecast = report.forecast
    if forecast is None:
        return
    if forecast.is_squash and report.merges and all(verdict.method != "squash" for verdict in report.merges):
        return  # the forge does not offer it

    verbs = "every verb above" if report.requires_review else "every verb above except `merge`"
    name = _name_adoption(forecast).capitalize()
    yield ""
    roles = f" by people in {_format_first_names(forecast.roles)}" if forecast.roles else ""
    authors = _format_first_names(forecast.authors, limit=_SHOWN_PERSONS)
    yield (
        f"{name} needs {pluralize(forecast.reviews, 'approval')} of exactly this head{roles}. The reviewers must have "
        f"{verbs}; neither a signature nor the approval of whoever opened this counts."
        + (f" Where a rule excludes the author, that includes {authors}." if authors else "")
    )


def _name_adoption(forecast: ReviewForecast) -> str:
    return "a squash" if forecast.is_squash else "a merge"


def _format_merge_qualifier(report: PullReport) -> str:
    """Return " in a merge commit" if the policy allows a squash, which would replace rejected commits; else ""."""
    return " in a merge commit" if report.forecast and report.forecast.is_squash else ""


def _format_commits(report: PullReport) -> Iterator[str]:
    if report.adopted:
        yield ""
        yield (
            f"{pluralize(report.adopted, 'commit')} by the forge's key: the reviewers must be authorized for them, so "
            "merge at the forge."
        )
    if report.proposed and not _format_merge_qualifier(report):
        yield ""
        yield (
            f"{pluralize(report.proposed, 'commit')} by a proposer's key: the person who merges must be "
            "authorized for them, so merge, don't fast-forward."
        )
    if not report.refused_count:
        return
    yield ""
    yield f"### {pluralize(report.refused_count, 'commit')} would be rejected{_format_merge_qualifier(report)}"
    yield ""
    yield from (_format_rejected(item) for item in report.refused)
    more = report.refused_count - len(report.refused)
    if more > 0:
        yield f"- and {more} more"
    yield ""
    if _format_merge_qualifier(report):
        yield "Squash the pull request at the forge, or sign them."
    else:
        yield "Sign them, or have an authorized person squash them into a signed commit."


def _format_rejected(item: RejectedPullCommit) -> str:
    hint = f" Hint: {format_code(item.hint, limit=_MAX_MESSAGE)}" if item.hint else ""
    return f"- {format_code(item.commit)} **{item.reason}**: {format_code(item.message, limit=_MAX_MESSAGE)}.{hint}"


def _format_preview(report: PullReport) -> Iterator[str]:
    if not report.trusted:
        yield ""
        yield (
            "No preview is shown: the head is from a fork, or not all of its commits are signed by people in "
            "the policy."
        )
        return
    if report.risks:
        yield ""
        yield "### Risks and consents"
        yield ""
        yield from (f"- {format_code(line, limit=_MAX_MESSAGE)}" for line in report.risks)
    yield from _format_device_changes(report)
    yield from _format_plans(report)


def _format_details(report: PullReport) -> Iterator[str]:
    """Yield the names of the objects and the numbers of the rules, folded away."""
    if touched := list(_format_touched(report)):
        yield ""
        yield _fold(f"Affected objects: {report.touched_count}", "\n".join(touched))
    if rules := [f"- {format_code(item.verb)}: {format_code(item.rule)}" for item in report.needs if item.rule]:
        yield ""
        yield _fold("Rules of the trust policy", "\n".join(rules))


def _fold(summary: str, text: str) -> str:
    return f"<details><summary>{summary}</summary>\n\n{text}\n\n</details>"


def _format_touched(report: PullReport) -> Iterator[str]:
    if not report.trusted or not report.touched:
        return
    if report.devices:
        yield f"- {pluralize(report.device_count, 'device')}: {_format_names(report.devices, report.device_count)}"
    for action in ("added", "changed", "removed", "run"):
        names = [item.object for item in report.touched if item.action == action]
        if names:
            yield f"- {action}: {', '.join(format_code(name) for name in names)}"
    more = report.touched_count - len(report.touched)
    if more > 0:
        yield f"- and {more} more objects"


def _format_device_changes(report: PullReport) -> Iterator[str]:
    if not report.device_changes:
        return
    yield ""
    yield "### Device configuration"
    if report.device_notes:
        yield ""
        yield format_code_block(
            [part for line in report.device_notes for part in _wrap_note(format_plain(line))], language="text"
        )
    for group in report.device_changes:
        yield ""
        yield f"**{pluralize(group.device_count, 'device')}:** {_format_names(group.devices, group.device_count)}"
        yield ""
        yield _format_change_block(group)
    more = report.device_change_count - len(report.device_changes)
    if more > 0:
        yield ""
        yield f"Left out: {pluralize(more, 'more group')} of changes; `gitops-ctl nac diff` shows everything."


def _wrap_note(line: str) -> list[str]:
    """A forge does not wrap a code block. A command stays on one line, so that it can be copied."""
    if line.startswith("gitops-ctl "):
        return [line]
    joined = re.sub(r"`git [^`]*`", lambda command: command[0].replace(" ", "\N{NO-BREAK SPACE}"), line)
    parts = textwrap.wrap(joined, _BLOCK_WIDTH, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False)
    return [part.replace("\N{NO-BREAK SPACE}", " ") for part in parts]


def _format_change_block(group: DeviceChanges) -> str:
    """Return a device group's configuration changes as a Markdown diff block, folded if it is long.

    It is not folded if a line starts with `!`. It is one string, so that the comment's size limit never splits it.
    """
    lines = [format_plain(line) for line in group.lines]
    if group.line_count > len(lines):
        lines.append(f"# and {group.line_count - len(lines)} more; gitops-ctl nac diff shows everything")
    block = format_code_block(lines, language="diff")
    # Lines with `!` change what may be written to a device, and must be seen without a click.
    if len(lines) <= _UNFOLDED_LINES or any(line.startswith("!") for line in lines):
        return block
    return _fold(pluralize(group.line_count, "change"), block)


def _format_plans(report: PullReport) -> Iterator[str]:
    """Yield the Markdown lines that preview each affected object's plan, and say how many are left out."""
    for plan in report.plans:
        yield ""
        yield f"### The plan of {format_code(plan.object)}"
        yield ""
        yield format_code_block([_clean_effect(line) for line in plan.lines], language="diff")
    more = report.plan_count - len(report.plans)
    if more > 0:
        yield ""
        yield f"The plans of {pluralize(more, 'more object')} are left out."


def _clean_effect(line: str) -> str:
    """Return a line of a plan as plain text. Its indentation shows that it belongs to the line above."""
    return " " * (len(line) - len(line.lstrip(" "))) + format_plain(line)


def _format_names(names: Sequence[str], total: int) -> str:
    more = total - len(names)
    return ", ".join(format_code(name) for name in names) + (f" and {more} more" if more > 0 else "")


def _format_first_names(names: Sequence[str], *, limit: int = 5) -> str:
    return _format_names(names[:limit], len(names))


def _join_within_limit(lines: Sequence[str]) -> str:
    """Join whole lines up to the size limit. A split code span would expose its content as markup."""
    remaining = MAX_COMMENT_LENGTH - len(MARKER) - 200
    kept: list[str] = []
    for line in lines:
        remaining -= len(line) + 1
        if remaining < 0:
            return "\n".join([*kept, "", "The rest is omitted because the comment would be too long."])
        kept.append(line)
    return "\n".join(kept)
