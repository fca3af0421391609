"""Formats device differences as text, and groups those that several devices share."""

import json
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from typing import Final, Literal, TypeAlias

from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.yang.data.diff import DataDiff, diff_data, format_data_changes
from gitops_ctl.devices.yang.data.tree import DataNode, build_data_tree
from gitops_ctl.devices.yang.plan.model import Change

DiffForm: TypeAlias = Literal["data", "yang", "cli"]


RENDERING_NOTE: Final = "These commands are a rendering of the data, for reading. Devices are written through NETCONF."


def format_commands(diff: DataDiff) -> list[str]:
    """Return a diff as device CLI commands, followed by a `!` comment for each change that has no command."""
    lines, others = (
        diff.dialect.render_commands(diff.before, diff.after, diff.changes)
        if diff.dialect
        else ([], list(diff.changes))
    )
    return [*lines, *(f"! {line}" for line in format_data_changes(others))]


def format_configuration(spec: DeclaredSpec) -> list[str]:
    """Return a whole configuration as commands. CLI blocks are only named, because they may hold secrets."""
    dialect = spec.profile.dialect
    before = DataNode("mapping")
    after = build_data_tree(dialect.tables, spec.configuration, spec.secrets)
    lines = format_commands(DataDiff(before, after, tuple(diff_data(before, after)), dialect))
    return [*lines, *(f"! CLI block {name!r} is sent as text" for name in spec.cli)]


def format_yang_change(change: Change) -> str:
    """Return one line for a change: `+`, `-` or `~`, then its YANG path and its values."""
    if change.restores:
        return f"{format_yang_change(replace(change, restores=False))} (restored: the device had this before)"
    desired = _format_value(change.desired)
    observed = _format_value(change.observed)
    match change.operation:
        case "create":
            return f"+ {change.path}{desired and f': {desired}'}"
        case "remove":
            return f"- {change.path}{observed and f': {observed}'}"
        case "move":
            return f"~ {change.path}: moves {change.desired}"
        case _:
            return f"~ {change.path}: {observed or '(none)'} -> {desired or '(none)'}"


def _format_value(value: str) -> str:
    """Return a value for a diff line, quoted if it would be ambiguous. It is "" for a node that is only `present`."""
    if value in ("", "present"):
        return ""
    is_plain = value.isprintable() and value == value.strip() and "->" not in value and not value.startswith('"')
    return value if is_plain else json.dumps(value, ensure_ascii=False)


def format_diff(diff: DeviceDiff, form: DiffForm = "data") -> list[str]:
    """Return one device's diff as lines of text, in data keys, YANG paths or CLI commands according to `form`.

    Notes start with `!` and come first, so that no limit cuts them off. Values that stay start with `=`.
    """
    notes = [*diff.notes, f"not compared: {diff.error}"] if diff.error else diff.notes
    if form == "yang":
        changes = (*diff.pending.changes, *diff.changes) if diff.pending else diff.changes
        lines = [format_yang_change(change) for change in changes]
    elif form == "cli":
        lines = [*(format_commands(diff.pending.data) if diff.pending else ()), *format_commands(diff.data)]
    else:
        lines = format_data_changes(diff.data_changes)
    staying = format_data_changes(diff.staying, sign="=")
    return [*(f"! {' '.join(note.split())}" for note in notes), *lines, *staying]


def _list_blocks(lines: Sequence[str]) -> list[str]:
    """Join each line with the indented ones below it, which are the text of its value."""
    blocks: list[str] = []
    for line in lines:
        if line.startswith(" ") and blocks:
            blocks[-1] += f"\n{line}"
        else:
            blocks.append(line)
    return blocks


def fold_diffs(diffs: Sequence[DeviceDiff], form: DiffForm = "data") -> list[tuple[list[str], list[str]]]:
    """Group the lines of all diffs by the devices that share them, and return (devices, lines) for each group.

    Groups with notes come first, then larger ones. In the form `cli`, only devices with equal diffs share a group, and
    the groups keep their order.
    """
    names = name_devices(diffs)
    if form == "cli":
        # A command has its meaning from the lines above it, so only equal results are folded.
        devices: dict[tuple[str, ...], list[str]] = {}
        for name, diff in zip(names, diffs, strict=True):
            devices.setdefault(tuple(format_diff(diff, form)), []).append(name)
        return [(group, list(lines)) for lines, group in devices.items()]
    devices_by_line: dict[tuple[str, int], list[int]] = {}
    for position, diff in enumerate(diffs):
        # Entries with a redacted key give equal lines, which must not merge.
        seen: Counter[str] = Counter()
        for line in _list_blocks(format_diff(diff, form)):
            seen[line] += 1
            devices_by_line.setdefault((line, seen[line]), []).append(position)
    groups: dict[tuple[int, ...], list[str]] = {}
    for (line, _), positions in devices_by_line.items():
        groups.setdefault(tuple(positions), []).extend(line.split("\n"))
    ordered = sorted(groups.items(), key=lambda group: (not group[1][0].startswith("!"), -len(group[0])))
    return [([names[position] for position in positions], lines) for positions, lines in ordered]


def name_devices(diffs: Sequence[DeviceDiff]) -> list[str]:
    """Name each device, adding the namespace and the object's name only where they are needed."""
    has_namespaces = len({diff.namespace for diff in diffs} - {""}) > 1
    return [
        (f"{diff.namespace}/" if has_namespaces and diff.namespace else "")
        + (diff.name if diff.device in ("", diff.name) else f"{diff.device} ({diff.name})")
        for diff in diffs
    ]
