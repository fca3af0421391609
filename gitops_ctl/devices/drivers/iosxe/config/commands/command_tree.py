"""Applies `commands.yaml` to a configuration, and gives its IOS commands as a tree of modes."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from typing import Any, Final, TypeAlias

import yaml

from gitops_ctl.devices.drivers.iosxe.config.commands.command_syntax import DataScope, list_variables
from gitops_ctl.devices.yang.data.tree import DataKey, DataNode, Step

TABLE_FILE: Final = Path(__file__).with_name("commands.yaml")
_SEPARATOR: Final = re.compile(r" (\|\|?)(?: |$)")

Rule: TypeAlias = Mapping[str, Any]
Commands: TypeAlias = dict[tuple[str, int], "Command"]
"""By what identifies a command in its mode, and a hash of the secrets in that."""


@dataclass(slots=True, eq=False)
class Command:
    """One line, or a mode with its commands.

    Attributes:
        undo: the line that removes it; empty if there is none, as for a physical interface.
        values: those that the line shows.
        is_replaced: to change it, it must be removed first.
        is_implied: the mode is only entered for its commands.
    """

    text: str
    undo: str
    rule: Rule
    values: list[DataNode]
    is_replaced: bool = False
    is_implied: bool = False
    children: Commands | None = None

    @property
    def keys(self) -> set[DataKey]:
        return {value.key for value in self.values}

    @property
    def hidden(self) -> int:
        return sum({value.hidden for value in self.values})


def build_commands(configuration: DataNode) -> Commands:
    """Return the top-level commands, in the order of the table."""
    top: Commands = {}
    _add_members(load_command_table(), DataScope((configuration,)), top, top)
    return top


@cache
def load_command_table() -> Rule:
    """Return the table in its long form: each key has a list of mappings."""
    # Our own data file, which needs YAML's merge keys and no positions.
    return _expand(yaml.load(TABLE_FILE.read_bytes(), Loader=yaml.CSafeLoader))[0]  # noqa: TID251


def _expand(source: Any) -> list[Rule]:
    if isinstance(source, list):
        return [rule for item in source for rule in _expand(item)]
    if isinstance(source, str):
        return [{"$line": source}]
    start, *flags = source.get("$flags", [""])
    keys = {re.sub("[ -]", "_", flag): f"{start} {flag}" for flag in flags} | source
    return [{key: _expand(value) if key == "$command" or key[0] != "$" else value for key, value in keys.items()}]


def _add_members(group: Rule, scope: DataScope, commands: Commands, top: Commands) -> None:
    mapping = scope.mappings[-1]
    members: dict[str, list[DataNode]] = {}
    for member in mapping.members.values():
        members.setdefault(member.name, []).append(member)
    for rule in group.get("$command", ()):
        _add_line(rule, scope, commands)
    # A flag is also set by its options: `mab_eap` without `mab`.
    options = {name[: found.start()] for name in members for found in re.finditer("_", name)}
    for name, rules in group.items():
        for rule in rules if name[0] != "$" else ():
            if "$line" not in rule:
                for member in (member for member in members.get(name, ()) if not member.is_value):
                    _add_group(rule, DataScope((*scope.mappings, member)), commands, top)
            elif name in members:
                for own in _split_items(members[name][0], rule):
                    _add_line(rule, replace(scope, own=own), commands)
            elif "$default" in rule or (name in options and _has_option(rule, name, scope)):
                own = DataNode("value", name, (*mapping.key, Step(name)), items=("true",))
                _add_line(rule, replace(scope, own=own), commands)


def _split_items(node: DataNode, rule: Rule) -> Iterator[DataNode]:
    if node.is_value:
        yield from (replace(node, items=(item,)) for item in node.items) if rule.get("$each") else (node,)


def _has_option(rule: Rule, name: str, scope: DataScope) -> bool:
    variables = list_variables(rule["$line"])
    options = (scope.find(variable) for variable in variables if variable.keys[0].startswith(f"{name}_"))
    return all(variable.is_key for variable in variables) and any(node and node.items != ("false",) for node in options)


def _add_group(group: Rule, scope: DataScope, commands: Commands, top: Commands) -> None:
    if (read := scope.check(group.get("$when", ""))) is None:
        return
    if template := group.get("$mode") or group.get("$within"):
        if (line := scope.fill(template)) is None:
            return
        is_kept = "$within" in group or ("$permanent" in group and scope.check(group["$permanent"]) is not None)
        mode = Command(
            line[0], "" if is_kept else f"no {line[0]}", group, [], is_implied="$within" in group, children={}
        )
        mode = (top if group.get("$top") else commands).setdefault((line[0], 0), mode)
        mode.values += [*line[1], *read]
        assert mode.children is not None
        commands = mode.children
    _add_members(group, scope, commands, top)


def _add_line(rule: Rule, scope: DataScope, commands: Commands) -> None:
    template, own = rule["$line"].removeprefix("~"), scope.own
    head, *rest = _SEPARATOR.split(template)
    read, name, line = scope.check(rule.get("$when", "")), scope.fill(head), scope.fill(" ".join([head, *rest[1:]]))
    if read is None or name is None or line is None:
        return
    text, undo = line[0], f"no {name[0]}"
    if own is not None and own not in line[1] and own.items == ("false",):
        text, undo = undo, ""
    if rule["$line"].startswith("~"):
        undo = f"default {name[0]}"
    if "$undo" in rule:
        undo = (scope.fill(rule["$undo"]) or ("",))[0]
    command = Command(text, undo, rule, [*line[1], *read, *filter(None, [own])], is_replaced=rest[:1] == ["||"])
    earlier = commands.setdefault((name[0], sum({value.hidden for value in name[1]})), command)
    if earlier is not command and earlier.text == command.text:
        earlier.values += command.values
    elif earlier is not command and earlier.text.startswith("no "):
        commands[name[0], 0] = command  # of two flags for one setting, the one that is on
