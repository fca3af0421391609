"""Shows a change of the data as IOS commands."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from gitops_ctl.devices.drivers.iosxe.config.commands.command_tree import Command, Commands, build_commands
from gitops_ctl.devices.drivers.iosxe.config.converters import MAX_VLAN, format_vlans, parse_vlans
from gitops_ctl.devices.yang.data.diff import DataChange, DataDiff
from gitops_ctl.devices.yang.data.tree import DataKey


def render_commands(diff: DataDiff) -> tuple[list[str], list[DataChange]]:
    """Return the commands, and the changes that none of them shows."""
    writer = _CommandWriter()
    lines = list(writer.compare(build_commands(diff.before), build_commands(diff.after)))
    entered = {key[:length] for key in writer.shown for length in range(1, len(key))}
    others = [
        replace(change, entry=()) if change.entry in entered else change
        for change in diff.changes
        if change.operation == "move" or not (change.steps in writer.shown or change.steps in entered)
    ]
    return lines, others


@dataclass(slots=True)
class _CommandWriter:
    """Compares trees of commands, and collects the keys of the data that the result shows."""

    shown: set[DataKey] = field(default_factory=set)

    def compare(self, before: Commands, after: Commands) -> Iterator[str]:
        for name in reversed(before):
            if name not in after:
                yield from self._remove(before[name])
        for name, command in after.items():
            old = before.get(name)
            if command.children is not None:
                yield from self._change_mode(old, command, command.children)
            elif old is None or (old.text, old.hidden) != (command.text, command.hidden):
                yield from self._change_line(old, command)

    def _remove(self, command: Command) -> Iterator[str]:
        if command.undo:
            self._mark_removed(command)
            yield command.undo
        elif command.children is not None:
            yield from self._change_mode(command, command, {})

    def _mark_removed(self, command: Command) -> None:
        self.shown |= command.keys
        for child in (command.children or {}).values():
            self._mark_removed(child)

    def _change_mode(self, old: Command | None, mode: Command, children: Commands) -> Iterator[str]:
        lines = list(self.compare((old and old.children) or {}, children))
        is_new = old is None
        if lines or (is_new and not mode.is_implied):
            self.shown |= mode.keys if is_new else set()
            yield mode.text
            yield from (f" {line}" for line in lines)
            yield from filter(None, [mode.rule.get("$exit")])

    def _change_line(self, old: Command | None, new: Command) -> Iterator[str]:
        self.shown |= new.keys
        if old is not None and old.rule is new.rule and (delta := _format_vlan_delta(old, new)):
            yield from delta
            return
        if old is not None and new.is_replaced and old.undo and not new.text.startswith("no "):
            yield from self._remove(old)
        elif old is not None and (old.rule is not new.rule or new.text.startswith("no ")):
            self.shown |= old.keys
        yield new.text


def _format_vlan_delta(old: Command, new: Command) -> list[str]:
    """Return the commands that add and remove VLANs; none if a whole list says it better."""
    if "$delta" not in new.rule:
        return []
    try:
        before, after = (parse_vlans(command.values[-1].items[0]) for command in (old, new))
    except ValueError:
        return []
    if "$undo" not in new.rule and (MAX_VLAN in (len(before), len(after)) or before.isdisjoint(after)):
        return []
    changes = zip(new.rule["$delta"], (after - before, before - after), strict=True)
    return [f"{start} {format_vlans(list(vlans))}" for start, vlans in changes if vlans]
