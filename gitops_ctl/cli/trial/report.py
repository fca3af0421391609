"""Presents the verdict of `try`, as lines of text and as JSON. The verdict comes last, where a terminal shows it."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.cli.output import format_device_heading
from gitops_ctl.core.conditions import format_list, group_by_cause, pluralize
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.text import format_commands
from gitops_ctl.devices.consequences.encoding import encode_consequence
from gitops_ctl.devices.consequences.filters.text import describe_list_edits, encode_list_edit
from gitops_ctl.devices.consequences.model import Level
from gitops_ctl.devices.consequences.text import describe_consequences
from gitops_ctl.devices.yang.listing import format_paths, group_paths
from gitops_ctl.workflows.trial.changes import SwitchChange
from gitops_ctl.workflows.trial.places import LineFinder
from gitops_ctl.workflows.trial.reading import BackupSwitch
from gitops_ctl.workflows.trial.verdict import TrialVerdict
from gitops_ctl.workflows.twins.cabling.records import ProblemKind
from gitops_ctl.workflows.twins.cabling.report import describe_cabling, encode_cabling, list_uncabled

_MAX_LINES: Final = 8
"""Of the skipped files and the unread lines. They are the same in each run, and must not bury the verdict."""


class TrialReport:
    """Formats one verdict. With `is_wide`, no list is cut."""

    def __init__(self, verdict: TrialVerdict, *, is_wide: bool = False) -> None:
        self._verdict = verdict
        self._site = verdict.site
        self._is_wide = is_wide
        self._lines = LineFinder(verdict.site.switches, verdict.changes or ())

    def describe(self) -> Iterator[str]:
        """Yield what was read, then the change, and then who would lose the network."""
        yield from self._describe_input()
        yield ""
        if self._verdict.changes is None:
            yield from self._describe_mistakes()
            return

        yield from _describe_changes(self._verdict.changes)
        consequences = self._verdict.consequences
        yield from describe_consequences(consequences, self._lines.find_cause, limit=len(consequences))
        yield from describe_list_edits(self._verdict.list_edits)
        if consequences or self._verdict.list_edits:
            yield ""
        yield self._summarize(self._verdict.changes)

    def _describe_input(self) -> Iterator[str]:
        switches = self._site.switches
        yield f"Read {_count_switches(len(switches))}: {format_list(list(switches))}"
        yield from self._limit([f"  skipped {file}: {cause}" for file, cause in self._site.skipped.items()])
        gaps = ((name, gap) for name, switch in switches.items() for gap in _list_gaps(switch))
        yield from (f"  {line}" for line in (*group_by_cause(gaps), *self._site.notes))

        unread = []
        left_out = {name: [line.path for line in switch.summary.left_out] for name, switch in switches.items()}
        for names, paths in group_paths(left_out):
            unread.append(f"Not read, and so not judged, on {format_list(names)}:")
            unread += (f"  {line}" for line in format_paths(paths))
        yield from self._limit(unread)
        yield from describe_cabling(self._site.ports, self._site.cabling)

    def _limit(self, lines: Sequence[str]) -> Sequence[str]:
        if self._is_wide or len(lines) <= _MAX_LINES + 1:
            return lines
        return [*lines[:_MAX_LINES], f"  {len(lines) - _MAX_LINES} more lines; -o wide lists them"]

    def _describe_mistakes(self) -> Iterator[str]:
        for mistake in self._verdict.mistakes:
            yield f"warning: {mistake.message} ({self._lines.find_setting(mistake.place.device, mistake.place.pointer)})"
            yield f"  {mistake.hint}"
        if count := len(self._verdict.mistakes):
            yield from ("", f"{pluralize(count, 'mistake')} between devices.")
        else:
            yield "No mistake between devices was found."
        yield "To judge a change, add a switch and its IOS commands, or --after with a second folder."

    def _summarize(self, changes: Sequence[SwitchChange]) -> str:
        consequences = self._verdict.consequences
        if victims := list(dict.fromkeys(item.device for item in consequences if item.level is Level.OUTAGE)):
            return f"This would cause an outage on {format_list(victims)}. Nothing was changed."
        doubts = self._list_doubts(changes)
        caveat = f" ({', '.join(doubts)})" if doubts else ""
        if not any(change.diff.changes or change.unjudged for change in changes):
            return f"No change was found{caveat}. Secrets are not compared."
        return f"No outage was found{caveat}. Nothing was changed."

    def _list_doubts(self, changes: Sequence[SwitchChange]) -> list[str]:
        """Return the counts of all that keeps an answer without an outage from being certain."""
        site = self._site
        failed = [item for item in site.cabling.problems if item.reason is not ProblemKind.NOT_CONNECTED]
        counts = {
            **Counter(str(item.level) for item in self._verdict.consequences),
            "changed lines that are not judged": sum(len(change.unjudged) for change in changes),
            "switches without a second text": len(site.uncompared),
            "switches without a cable": len(list_uncabled(site.ports, site.cabling)),
            "doubtful lines about cables": len(failed),
        }
        return [f"{what}: {count}" for what, count in counts.items() if count]

    def to_json(self) -> JsonObject:
        verdict = self._verdict
        return {
            "outage": verdict.has_outage,
            "consequences": [encode_consequence(item, self._lines.find_cause) for item in verdict.consequences],
            "accessLists": [encode_list_edit(edit) for edit in verdict.list_edits],
            "devices": [_encode_change(change) for change in verdict.changes or ()],
            "mistakes": [
                {
                    "device": item.place.device,
                    "interface": item.place.interface,
                    "message": item.message,
                    "hint": item.hint,
                    "place": self._lines.find_setting(item.place.device, item.place.pointer),
                }
                for item in verdict.mistakes
            ],
            "backups": [_encode_backup(switch) for switch in self._site.switches.values()],
            "skipped": [{"file": str(file), "message": cause} for file, cause in self._site.skipped.items()],
            "notes": list(self._site.notes),
            **encode_cabling(self._site.cabling),
            "withoutCables": list(list_uncabled(self._site.ports, self._site.cabling)),
        }


def _describe_changes(changes: Sequence[SwitchChange]) -> Iterator[str]:
    """Yield the commands of each change, once for all switches that share them."""
    names_by_lines: dict[tuple[str, ...], list[str]] = {}
    for change in changes:
        # All commands of a new switch would only repeat its file.
        commands = (format_commands(change.diff) or ["! no change of the data"]) if change.before else []
        notes = [*change.notes, *(f"not judged: {line}" for line in change.unjudged)]
        names_by_lines.setdefault((*commands, *(f"! {note}" for note in notes)), []).append(change.name)
    for lines, names in names_by_lines.items():
        yield from (*format_device_heading(names), *(f"  {line}" for line in lines), "")


def _list_gaps(switch: BackupSwitch) -> Iterator[str]:
    if not switch.backup.configuration.is_complete:
        yield "the text lacks its last line, `end`, so it may be cut off"


def _count_switches(count: int) -> str:
    return f"{count} switch" if count == 1 else f"{count} switches"


def _encode_change(change: SwitchChange) -> JsonObject:
    return {
        "name": change.name,
        "commands": list(format_commands(change.diff)),
        "notes": list(change.notes),
        "notJudged": list(change.unjudged),
    }


def _encode_backup(switch: BackupSwitch) -> JsonObject:
    return {
        "name": switch.backup.name,
        "file": str(switch.backup.file),
        "leftOut": [{"line": line.number, "path": list(line.path)} for line in switch.summary.left_out],
        "notes": list(_list_gaps(switch)),
    }
