"""Finds and formats the differences of two device configurations, by the keys of their YAML data."""

import json
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from difflib import SequenceMatcher
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.data.tree import DataChange, DataKey, DataNode, DataStep, Operation, quote_text
from gitops_ctl.devices.yang.profile import Dialect
from gitops_ctl.documents.nac.model import KEPT_SECRET

SECRET_NOTES: Final = {
    "create": "a secret is added",
    "update": "the secret is replaced",
    "remove": "the secret is removed",
}
_SIGNS: Final = {"create": "+", "remove": "-"}
_CONTEXT_LINES: Final = 2


@dataclass(frozen=True, slots=True)
class DataDiff:
    """Two configurations and their differences, value by value."""

    before: DataNode = field(default_factory=lambda: DataNode("mapping"))
    after: DataNode = field(default_factory=lambda: DataNode("mapping"))
    changes: tuple[DataChange, ...] = ()
    dialect: Dialect | None = None
    """Of the two trees, if they are not empty."""


def diff_data(
    before: DataNode, after: DataNode, *, lost: Collection[str] = (), gained: Collection[str] = ()
) -> Iterator[DataChange]:
    """Yield the differences of two configurations, value by value.

    `lost` has the JSON pointers into `before` of what leaves the device, and `gained` those into `after` of what
    reaches it. With them, an equal value in both trees is listed too if another key turns it on or off, as `managed:
    false` does.
    """

    def compare(old: DataNode | None, new: DataNode | None, entry: DataKey) -> Iterator[DataChange]:
        node = new or old
        assert node is not None
        if old and new and old.is_value != new.is_value:
            yield from (*compare(old, None, entry), *compare(None, new, entry))
        elif not node.is_value:
            if not (old and new) and (node.kind == "entry" or not node.members):
                entry = node.key if node.kind == "entry" else entry
                yield DataChange("create" if new else "remove", node.key, entry=entry)
            members = old.members if old else {}, new.members if new else {}
            for step in (step for step, member in (members[0] | members[1]).items() if not member.is_name):
                yield from compare(members[0].get(step), members[1].get(step), entry)
        elif not (old and new) or (old.items, old.hidden) != (new.items, new.hidden):
            yield describe_values(old, new, entry)
        elif (old.pointer in lost) != (new.pointer in gained):
            yield describe_values(old, None) if old.pointer in lost else describe_values(None, new)

    return compare(before, after, ())


def describe_values(old: DataNode | None, new: DataNode | None, entry: DataKey = ()) -> DataChange:
    """Return the change that creates, updates or removes one value. None stands for no value.

    A secret gets a note. `entry` is the list entry that is added or removed together with the value, if any.
    """
    node = new or old
    assert node is not None
    operation: Operation = "update" if old and new else "create" if new else "remove"
    change = DataChange(operation, node.key, _format_node(old), _format_node(new), entry=entry)
    is_secret = node.hidden and node.items != (KEPT_SECRET,)
    return replace(change, note=SECRET_NOTES[operation]) if is_secret else change


def _format_node(node: DataNode | None) -> str:
    if node is None:
        return ""
    if node.kind == "values":
        items = (item if item.startswith("{") and item.isprintable() else format_text(item) for item in node.items)
        return f"[{', '.join(items)}]"
    return format_text(node.items[0])


def format_text(text: str) -> str:
    """Return a value for a line of a diff, quoted as JSON if it would be ambiguous or could forge a line."""
    is_plain = text.isprintable() and text == text.strip() and not any(part in text for part in ("->", ", ", "}"))
    return text if text == REDACTED or (is_plain and text[:1] not in ("", '"', "[", "{")) else quote_text(text)


def parse_text(shown: str) -> str:
    """Return the value that `format_text` has formatted."""
    return json.loads(shown) if shown.startswith('"') else shown


def chain_changes(first: Sequence[DataChange], second: Sequence[DataChange]) -> list[DataChange]:
    """Return the net effect of two lists of changes in a row. What the second one undoes is left out."""
    earlier = {change.steps: change for change in first if change.operation != "move"}
    later = {change.steps for change in second if change.operation != "move"}
    result = [change for change in first if change.steps not in later]
    for change in second:
        before = earlier.get(change.steps)
        if before is None or change.operation == "move":
            result.append(change)
        elif before.operation == "create":
            result += [replace(before, new=change.new)] * (change.operation != "remove")
        elif change.operation == "remove":
            result.append(replace(change, old=before.old))
        elif before.old != change.new or change.note:
            result.append(replace(change, operation="update", old=before.old, entry=()))
    return result


def add_note(changes: Iterable[DataChange], note: str) -> tuple[DataChange, ...]:
    """Return the changes with this note in place of their own."""
    return tuple(replace(change, note=note) for change in changes)


def fold_entries(changes: Sequence[DataChange]) -> list[DataChange]:
    """Merge the changes within each added or removed list entry into one change. Other changes are kept.

    Entries of a list inside such an entry stay separate changes.
    """
    groups: dict[object, list[DataChange]] = {}
    for position, change in enumerate(changes):
        groups.setdefault((change.operation, change.entry) if change.entry else position, []).append(change)
    return [_join_values(group) for group in groups.values()]


def _join_values(group: Sequence[DataChange]) -> DataChange:
    first = replace(group[0], steps=group[0].entry or group[0].steps, old="", new="")
    values = [change for change in group if change.steps != first.steps]
    if not values or (len(values) == 1 and first.operation == "create"):
        return group[-1]
    text = _format_mapping((value.steps[len(first.steps) :], value.new or value.old or "{}") for value in values)
    note = "; ".join(dict.fromkeys(value.note for value in values if value.note))
    return replace(first, new=text, note=note) if first.operation == "create" else replace(first, old=text, note=note)


def _format_mapping(values: Iterable[tuple[DataKey, str]]) -> str:
    nested: dict[DataStep, Any] = {}
    for steps, text in values:
        if len(steps) == 1:
            nested[steps[0]] = text
        else:
            nested.setdefault(steps[0], []).append((steps[1:], text))
    pairs = (
        f"{step.text}: {item if isinstance(item, str) else _format_mapping(item)}" for step, item in nested.items()
    )
    return f"{{{', '.join(pairs)}}}"


def format_data_change(change: DataChange, *, sign: str = "") -> str:
    """Return one line that starts with `sign`, or else with `+`, `-` or `~`."""
    sign = sign or _SIGNS.get(change.operation, "~")
    if change.operation == "update":
        value = f"{change.old or '(none)'} -> {change.new or '(none)'}"
    else:
        value = change.old if change.operation == "remove" else change.new
    return f"{sign} {change.key}{value and f': {value}'}{change.note and f' ({change.note})'}"


def format_data_changes(changes: Sequence[DataChange], *, sign: str = "") -> list[str]:
    """Return the lines of some changes, with one for each list entry that is added or removed.

    A value of several lines, such as a route policy, follows its key line by line, indented. `sign` replaces the signs.
    """
    texts = {(change.steps, change.old, change.new): _compare_lines(change, sign) for change in changes}
    apart = [replace(change, entry=()) if texts[change.steps, change.old, change.new] else change for change in changes]

    lines = []
    for change in fold_entries(apart):
        if text := texts.get((change.steps, change.old, change.new)):
            sign_of_key = sign or _SIGNS.get(change.operation, "~")
            lines.append(f"{sign_of_key} {change.key}:{change.note and f' ({change.note})'}")
            lines += (f"    {line}".rstrip() for line in text)
        else:
            lines.append(format_data_change(change, sign=sign))
    return lines


def _compare_lines(change: DataChange, sign: str) -> list[str]:
    """Return the changed lines of a text, with some lines around them. Return none if one line shows it better."""
    old = _split_text(change.old)
    new = _split_text(change.new)
    if old is None or new is None or max(len(old), len(new)) <= 1 or old == new:
        return []

    lines = []
    shown = 0
    for hunk in SequenceMatcher(None, old, new, autojunk=False).get_grouped_opcodes(_CONTEXT_LINES):
        lines += ["  ..."] * (hunk[0][1] > shown)
        for kind, old_start, old_end, new_start, new_end in hunk:
            if kind == "equal":
                lines += (f"  {line}" for line in old[old_start:old_end])
            else:
                lines += (f"{sign or '-'} {line}" for line in old[old_start:old_end])
                lines += (f"+ {line}" for line in new[new_start:new_end])
            shown = old_end
    return lines + ["  ..."] * (shown < len(old))


def _split_text(shown: str) -> list[str] | None:
    """Return the lines of a value that `format_text` gave; None if the status has only its beginning."""
    text = parse_text(shown)
    if text.endswith("…"):
        return None
    if not text:
        return []
    lines = text.removesuffix("\n").split("\n")
    return [line if line.isprintable() and line == line.rstrip() else quote_text(line) for line in lines]


def format_data_json(changes: Sequence[DataChange]) -> list[JsonObject]:
    """Return a JSON object for each change, or each list entry that is added or removed, with its line and its parts."""
    return [
        {
            "operation": change.operation,
            "key": change.key,
            "old": change.old or None,
            "new": change.new or None,
            "note": change.note,
            "line": format_data_change(change),
        }
        for change in fold_entries(changes)
    ]
