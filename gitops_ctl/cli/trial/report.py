"""Presents the verdict of `try`, as lines of text and as JSON. The verdict comes last, where a terminal shows it."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from gitops_ctl.cli.output import format_device_heading
from gitops_ctl.cli.trial.summary import describe_lost, summarize_verdict
from gitops_ctl.core.conditions import format_list, group_by_cause, pluralize
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.consequences.encoding import encode_consequence
from gitops_ctl.devices.consequences.filters.text import describe_list_edits, encode_list_edit
from gitops_ctl.devices.consequences.text import describe_consequences
from gitops_ctl.devices.yang.listing import LinePath, format_paths, group_paths
from gitops_ctl.workflows.trial.changes import SwitchChange
from gitops_ctl.workflows.trial.places import LineFinder
from gitops_ctl.workflows.trial.reading import BackupSwitch
from gitops_ctl.workflows.trial.verdict import TrialVerdict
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
        is_brief = self._verdict.changes is not None and not self._is_wide
        yield from self._describe_relevant_input() if is_brief else self._describe_input()
        yield ""
        if self._verdict.changes is None:
            yield from self._describe_mistakes()
            return

        yield from _describe_changes(self._verdict.changes)
        consequences = self._verdict.consequences
        yield from describe_consequences(consequences, self._lines.find_cause, limit=len(consequences))
        yield from describe_list_edits(self._verdict.list_edits)
        yield from _describe_obstacles(self._verdict)
        if consequences or self._verdict.list_edits or self._verdict.obstacles:
            yield ""
        yield summarize_verdict(self._verdict)

    def _describe_input(self) -> Iterator[str]:
        site = self._site
        yield f"Read {_count_switches(len(site.switches))}: {format_list(list(site.switches))}"
        left_out = {name: [line.path for line in switch.summary.left_out] for name, switch in site.switches.items()}
        yield from self._describe_gaps(site.skipped, left_out)
        yield from describe_cabling(site.ports, site.cabling)

    def _describe_relevant_input(self) -> Iterator[str]:
        """Yield a line each for the backups and the cables, and of the rest what bears on the change."""
        site = self._site
        changes = self._verdict.changes or ()
        yield f"Read {_count_switches(len(site.switches))}: {format_list(list(site.switches))}; -o wide says more"

        modes = {change.name: _list_entered_modes(change) for change in changes}
        left_out = {
            change.name: [line.path for line in change.before.summary.left_out if line.path[0] in modes[change.name]]
            for change in changes
            if change.before
        }
        yield from self._describe_gaps(site.lost, left_out)

        def is_edited(name: str, port: str) -> bool:
            return f"interface {port}" in modes.get(name, ())

        cabling = site.cabling
        yield next(describe_cabling(site.ports, cabling))
        if self._verdict.is_harmful:
            outside = {
                name: [item for item in own if is_edited(name, item.port)] for name, own in cabling.outside.items()
            }
            unlinked = {name: [port for port in own if is_edited(name, port)] for name, own in cabling.unlinked.items()}
            _count, *details = describe_cabling(site.ports, replace(cabling, outside=outside, unlinked=unlinked))
            yield from details

    def _describe_gaps(self, skipped: Iterable[Path], left_out: Mapping[str, Sequence[LinePath]]) -> Iterator[str]:
        site = self._site
        yield from self._limit([f"  skipped {file}: {site.skipped[file]}" for file in skipped])
        gaps = ((name, gap) for name, switch in site.switches.items() for gap in _list_gaps(switch))
        yield from (f"  {line}" for line in (*group_by_cause(gaps), *site.notes))

        unread = []
        for names, paths in group_paths(left_out):
            unread.append(f"Not read, and so not judged, on {format_list(names)}:")
            unread += (f"  {line}" for line in format_paths(paths))
        yield from self._limit(unread)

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
        if self._site.lost:
            yield describe_lost(self._site)

    def to_json(self) -> JsonObject:
        verdict = self._verdict
        held = set(verdict.held)
        return {
            "outage": verdict.has_outage,
            "held": verdict.is_held,
            "incomplete": verdict.is_incomplete,
            "cutOff": [str(file) for file in verdict.cut_off],
            "consequences": [
                encode_consequence(item, self._lines.find_cause, consent="missing" if item in held else None)
                for item in verdict.consequences
            ],
            "otherConsents": [
                {"device": name, "type": item.reason, "message": item.cause}
                for name, own in verdict.obstacles.items()
                for item in own
            ],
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
            "skipped": [
                {"file": str(file), "message": cause, "isNeeded": file in self._site.lost}
                for file, cause in self._site.skipped.items()
            ],
            "notes": list(self._site.notes),
            **encode_cabling(self._site.cabling),
            "withoutCables": list(list_uncabled(self._site.ports, self._site.cabling)),
        }


def _describe_changes(changes: Sequence[SwitchChange]) -> Iterator[str]:
    """Yield the commands of each change, once for all switches that share them."""
    names_by_lines: dict[tuple[str, ...], list[str]] = {}
    for change in changes:
        # All commands of a new switch would only repeat its file.
        commands = (change.commands or ["! no change of the data"]) if change.before else []
        notes = [*change.notes, *(f"not judged: {line}" for line in change.unjudged)]
        names_by_lines.setdefault((*commands, *(f"! {note}" for note in notes)), []).append(change.name)
    for lines, names in names_by_lines.items():
        yield from (*format_device_heading(names), *(f"  {line}" for line in lines), "")


def _list_entered_modes(change: SwitchChange) -> set[str]:
    """Return the global commands of a change, such as the line of each interface that it edits."""
    return {command for command in change.commands if not command.startswith(" ")}


def _describe_obstacles(verdict: TrialVerdict) -> Iterator[str]:
    """Yield the reasons for a consent that no consequence has already."""
    shown = {(item.device, item.detail) for item in verdict.consequences}
    causes = ((name, item.cause) for name, own in verdict.obstacles.items() for item in own)
    return (f"held: {line}" for line in group_by_cause(item for item in causes if item not in shown))


def _list_gaps(switch: BackupSwitch) -> Iterator[str]:
    if switch.is_cut_off:
        yield "the text lacks its last line, `end`, so it may be cut off"


def _count_switches(count: int) -> str:
    return f"{count} switch" if count == 1 else f"{count} switches"


def _encode_change(change: SwitchChange) -> JsonObject:
    return {
        "name": change.name,
        "commands": list(change.commands),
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
