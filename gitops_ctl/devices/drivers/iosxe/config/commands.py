"""Shows a change of the data as IOS commands, for people to read. The commands are never sent.

The module has three parts. `DataScope` fills the templates of `command_table/`, whose README describes them.
`build_commands` applies them to a configuration, which gives a tree of modes and commands. `render_commands` compares
the trees from before and after a change.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, lru_cache
from pathlib import Path
from typing import Any, Final, TypeAlias

from gitops_ctl.core.bounded_yaml import load_one
from gitops_ctl.devices.drivers.iosxe.config.converters import MAX_VLAN, VOCABULARY, format_vlans, parse_vlans
from gitops_ctl.devices.yang.data.tree import DataChange, DataKey, DataNode, DataStep, quote_text
from gitops_ctl.devices.yang.tables.syntax import TableVariable, parse_conditions, parse_variable

_TOKEN: Final = re.compile(r"(\{[^{}]*\}|\[|\])")
INTERFACE_TYPES: Final = {
    **VOCABULARY.value_sets["@interface"],
    "PortChannelSubinterface": "Port-channel",
    "Port-channel-subinterface": "Port-channel",
}
TABLE_DIRECTORY: Final = Path(__file__).with_name("command_table")
SEPARATOR: Final = re.compile(r" (\|\|?)(?: |$)")
VRF_FORWARDING: Final = re.compile(r"(?:ip )?vrf forwarding")
ADDRESS: Final = re.compile(r"ip(?:v6)? address (?!dhcp|autoconfig)")

Rule: TypeAlias = Mapping[str, Any]
Commands: TypeAlias = dict[tuple[str, int], "Command"]
"""By what identifies a command in its mode, and a hash of the secrets in that."""
_GROUP_INDEXES: Final[dict[int, tuple[Rule, Mapping[str, int], Sequence[str]]]] = {}


@dataclass(frozen=True, slots=True)
class CommandPlaceholder:
    """A variable in a command template.

    For a flag, `word` is printed if it is true. Otherwise `spellings` maps values to words; `*` stands for any other.
    """

    variable: TableVariable
    word: str = ""
    spellings: Mapping[str, str] = field(default_factory=dict)


TemplateParts: TypeAlias = tuple["str | CommandPlaceholder | TemplateParts", ...]


@dataclass(frozen=True, slots=True)
class DataScope:
    """Fills a command template with Network as Code data: `own`, the value of its key, and the mappings above that."""

    mappings: tuple[DataNode, ...]
    own: DataNode | None = None

    def find(self, variable: TableVariable) -> DataNode | None:
        if not variable.is_key:
            return self.own
        node = self.mappings[-1 - variable.up]
        for key in variable.keys:
            # A plain tuple equals a `DataStep`, and is several times quicker to build.
            if (member := node.members.get((key, 0))) is None:  # type: ignore[call-overload]
                return None
            node = member
        return node

    def check(self, conditions: str) -> list[DataNode] | None:
        """Evaluate a template's conditions. Return the data values that they read, or None if one does not hold."""
        read = []
        for condition in parse_conditions(conditions, VOCABULARY):
            node = self.find(condition.variable)
            if node is None and condition.negated and not condition.operator and self._has_entries(condition.variable):
                return None
            if not condition.holds(None if node is None else " ".join(node.items)):
                return None
            read += [node] if node else []
        return read

    def _has_entries(self, variable: TableVariable) -> bool:
        members = self.mappings[-1 - variable.up].members.values()
        return any(member.kind == "entry" and (member.name,) == variable.keys for member in members)

    def fill(self, template: str) -> tuple[str, list[DataNode]] | None:
        """Return the text of a template and the values in it, or None if one that it needs is missing."""
        filled = self._fill_parts(parse_command_template(template))
        return filled and (filled[0].strip(), filled[1])

    def _fill_parts(self, parts: TemplateParts) -> tuple[str, list[DataNode]] | None:
        text = ""
        read: list[DataNode] = []
        for part in parts:
            if isinstance(part, str):
                text += part.lstrip(" ") if text.endswith(" ") else part
            elif isinstance(part, tuple):
                optional = self._fill_parts(part)
                if optional and any(node.items != ("false",) for node in optional[1]):
                    text += optional[0].lstrip(" ") if text.endswith(" ") else optional[0]
                    read += optional[1]
            elif (node := self.find(part.variable)) is not None and node.is_value:
                text += _format_value(node, part)
                read.append(node)
            elif not part.word:
                return None
        return text, read


def _format_value(node: DataNode, placeholder: CommandPlaceholder) -> str:
    if placeholder.word:
        return placeholder.word * (node.items == ("true",))
    spellings = INTERFACE_TYPES if node.name.endswith("type") and not placeholder.spellings else placeholder.spellings
    # A line break in a value would read as another command.
    texts = (item if item.isprintable() else quote_text(item) for item in node.items)
    return " ".join(spellings.get(text) or spellings.get("*", "*").replace("*", text) for text in texts)


@cache
def parse_command_template(template: str) -> TemplateParts:
    """Split a template into its texts, its placeholders, and a tuple for each optional part."""
    return tuple(_parse_tokens(iter(filter(None, _TOKEN.split(template)))))


def _parse_tokens(tokens: Iterator[str]) -> Iterator[str | CommandPlaceholder | TemplateParts]:
    for token in tokens:
        if token == "]":  # noqa: S105
            return
        if token == "[":  # noqa: S105
            yield tuple(_parse_tokens(tokens))
        else:
            yield _parse_placeholder(token[1:-1]) if token.startswith("{") else token


def _parse_placeholder(text: str) -> CommandPlaceholder:
    name, is_flag, word = text.partition("?")
    if is_flag:
        variable = parse_variable(name)
        return CommandPlaceholder(variable, word or variable.keys[-1].replace("_", "-"))
    name, _, options = text.partition(":")
    pairs = (option.partition("=") for option in options.split(",") if option)
    return CommandPlaceholder(parse_variable(name), spellings={value: word for value, _, word in pairs})


@cache
def list_variables(template: str) -> Sequence[TableVariable]:
    """Return the variable of each `{...}` placeholder in a command template."""
    return [_parse_placeholder(token[1:-1]).variable for token in _TOKEN.findall(template) if token.startswith("{")]


@dataclass(slots=True, eq=False)
class Command:
    """One IOS command line, or a configuration mode, such as an interface, with its commands as `children`.

    Attributes:
        undo: the line that removes it; empty if there is none, as for a physical interface.
        values: the data values that the line shows.
        is_replaced: to change it, it must be removed first.
        is_implied: the mode is only entered for its commands.
        pointer: of the mapping that a line was filled from.
        place: the key of that mapping, also for a mode.
    """

    text: str
    undo: str
    rule: Rule
    values: list[DataNode]
    is_replaced: bool = False
    is_implied: bool = False
    children: Commands | None = None
    pointer: str = ""
    place: DataKey = ()

    @property
    def keys(self) -> set[DataKey]:
        return {value.key for value in self.values}

    @property
    def hidden(self) -> int:
        return sum({value.hidden for value in self.values})


def build_commands(configuration: DataNode) -> Commands:
    """Convert a device's Network as Code data into a tree of IOS commands, in the order of the table."""
    top: Commands = {}
    _add_members(load_command_table(), DataScope((configuration,)), top, top)
    return top


def build_node_commands(nodes: DataNode) -> Commands:
    """Convert a tree of YANG nodes into the commands that the table has for nodes without a key."""
    top: Commands = {}
    for group in _load_node_rules():
        _add_members(group, DataScope((nodes,)), top, top)
    return top


@cache
def _load_node_rules() -> list[Rule]:
    return _expand(load_command_table().get("$nodes", []))


@cache
def load_command_table() -> Rule:
    """Load the templates of IOS commands, with their shorthands expanded to a list of rules per key."""
    table: dict[str, list[Any]] = {}
    for path in sorted(TABLE_DIRECTORY.glob("*.yaml")):
        # Our own data files, which need YAML's merge keys and no positions.
        for key, rules in load_one(path.read_bytes()).items():
            table.setdefault(key, []).append(rules)
    return _expand(table)[0]


def _expand(source: Any) -> list[Rule]:
    if isinstance(source, list):
        return [rule for item in source for rule in _expand(item)]
    if isinstance(source, str):
        return [{"$line": source}]
    start, *flags = source.get("$flags", [""])
    keys = {re.sub("[ -]", "_", flag): f"{start} {flag}".lstrip() for flag in flags} | source
    for words in source.get("$leaves", ()):
        name, rules = _expand_leaf(words)
        keys[name] = [keys.get(name, []), rules]
    return [
        {
            key: _expand(value) if key in ("$command", "$inner") or key[0] != "$" else value
            for key, value in keys.items()
        }
    ]


def _expand_leaf(words: str) -> tuple[str, Any]:
    """Return the first name and the rules of a YANG leaf whose path has the words of its command."""
    first, *names = re.sub("[()]", "", words).replace("-", "_").split()
    start = " ".join(re.sub(r"\(.*?\)", "", words).split())
    rules: Any = [{"$line": start, "$when": ".=true|false"}, {"$line": start + " | {.}", "$when": ".!=true|false"}]
    for name in reversed(names):
        rules = {name: rules}
    return first, rules


def _add_members(group: Rule, scope: DataScope, commands: Commands, top: Commands) -> None:
    mapping = scope.mappings[-1]
    members: dict[str, list[DataNode]] = {}
    for member in mapping.members.values():
        members.setdefault(member.name, []).append(member)
    for rule in group.get("$command", ()):
        _add_line(rule, scope, commands)
    # A flag is also set by its options: `mab_eap` without `mab`.
    options = {start for name in members for start in _list_starts(name)}
    positions, defaults = _index_group(group)
    for name in sorted(positions.keys() & {*members, *options, *defaults}, key=positions.__getitem__):
        for rule in group[name]:
            if name in members:
                _add_given(rule, members[name], scope, commands, top)
            elif "$default" in rule or (name in options and "$line" in rule and _has_option(rule, name, scope)):
                own = DataNode("value", name, (*mapping.key, DataStep(name)), items=("true",))
                _add_line(rule, DataScope(scope.mappings, own), commands)
    for inner in group.get("$inner", ()):
        _add_group(inner, scope, commands, top)


@lru_cache(maxsize=4096)
def _list_starts(name: str) -> list[str]:
    return [name[: found.start()] for found in re.finditer("_", name)]


def _index_group(group: Rule) -> tuple[Mapping[str, int], Sequence[str]]:
    """Return the position of each key of a group, and the keys with a default. A group has far more keys than data."""
    if id(group) not in _GROUP_INDEXES:
        names = [name for name in group if name[0] != "$"]
        defaults = [name for name in names if any("$default" in rule for rule in group[name])]
        _GROUP_INDEXES[id(group)] = group, {name: position for position, name in enumerate(names)}, defaults
    return _GROUP_INDEXES[id(group)][1:]


def _add_given(rule: Rule, members: list[DataNode], scope: DataScope, commands: Commands, top: Commands) -> None:
    if "$line" in rule:
        for own in _split_items(members[0], rule):
            _add_line(rule, DataScope(scope.mappings, own), commands)
        return
    for member in members:
        if not member.is_value:
            _add_group(rule, DataScope((*scope.mappings, member)), commands, top)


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
        mode.place = scope.mappings[-1].key
        mode = (top if group.get("$top") else commands).setdefault((line[0], 0), mode)
        mode.values += [*line[1], *read]
        if mode.children is None:  # a flag has the same line, such as `redundancy`
            mode.children = {}
        commands = mode.children
    _add_members(group, scope, commands, top)


@cache
def _split_template(template: str) -> tuple[str, str, bool]:
    """Return the part of a template that names the setting, all of it, and whether a change must remove the line first."""
    head, *rest = SEPARATOR.split(template.removeprefix("~"))
    return head, " ".join([head, *rest[1:]]), rest[:1] == ["||"]


def _add_line(rule: Rule, scope: DataScope, commands: Commands) -> None:
    own = scope.own
    head, whole, is_replaced = _split_template(rule["$line"])
    if (read := scope.check(rule.get("$when", ""))) is None or (line := scope.fill(whole)) is None:
        return
    if (name := line if head == whole else scope.fill(head)) is None:
        return
    text = line[0]
    undo = f"no {name[0]}"
    if own is not None and own not in line[1] and own.items == ("false",):
        text = undo
        undo = ""
    if rule["$line"].startswith("~"):
        undo = f"default {name[0]}"
    if "$undo" in rule:
        undo = (scope.fill(rule["$undo"]) or ("",))[0]
    command = Command(text, undo, rule, [*line[1], *read, *filter(None, [own])], is_replaced=is_replaced)
    command.pointer = scope.mappings[-1].pointer
    command.place = scope.mappings[-1].key
    earlier = commands.setdefault((name[0], sum({value.hidden for value in name[1]})), command)
    if earlier is not command and earlier.text == command.text:
        earlier.values += command.values
    elif earlier is not command and earlier.text.startswith("no "):
        commands[name[0], 0] = command  # of two flags for one setting, the one that is on


def render_commands(
    before: DataNode, after: DataNode, changes: Sequence[DataChange]
) -> tuple[list[str], list[DataChange]]:
    """Return the IOS commands that lead from the data `before` to `after`, and those of `changes` that none shows."""
    writer = _CommandWriter()
    lines = list(writer.compare(build_commands(before), build_commands(after)))
    entered = {key[:length] for key in writer.shown for length in range(1, len(key))}
    others = [
        replace(change, entry=()) if change.entry in entered else change
        for change in changes
        if change.operation == "move" or not (change.steps in writer.shown or change.steps in entered)
    ]
    return lines, others


@dataclass(slots=True)
class _CommandWriter:
    """Generates the IOS lines that turn one tree of commands into another, and collects the data keys they show."""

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
        before = _drop_lost_addresses((old and old.children) or {}, children)
        lines = list(self.compare(_detach_remarked_entries(before, children), children))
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
        loses_option = old is not None and "$merges" in new.rule and not old.keys <= new.keys
        # The `no` form of an entry, such as a user, would remove much more than the option.
        loses_option &= not any(value.is_name for value in new.values)
        if old is not None and (new.is_replaced or loses_option) and old.undo and not new.text.startswith("no "):
            yield from self._remove(old)
        elif old is not None and (old.rule is not new.rule or new.text.startswith("no ")):
            self.shown |= old.keys
        yield new.text


def _drop_lost_addresses(before: Commands, after: Commands) -> Commands:
    """Return the commands of an interface without the addresses that IOS deletes if its VRF changes."""
    old, new = (
        [command.text for command in commands.values() if VRF_FORWARDING.match(command.text)]
        for commands in (before, after)
    )
    if old == new:
        return before
    return {name: command for name, command in before.items() if name not in after or not ADDRESS.match(command.text)}


def _detach_remarked_entries(before: Commands, after: Commands) -> Commands:
    """Make each ACL entry with remarks that changes a removal, since IOS deletes the remarks with the entry."""
    remarked = {name.partition(" remark ")[0] for name, _ in before | after if " remark " in name}
    entries = {number: (before.get((number, 0)), after.get((number, 0))) for number in remarked}
    changed = {number for number, (old, new) in entries.items() if old and (new is None or new.text != old.text)}
    return {
        (name, -1 if name.partition(" remark ")[0] in changed else hidden): command
        for (name, hidden), command in before.items()
    }


def _format_vlan_delta(old: Command, new: Command) -> list[str]:
    """Return the commands that add and remove VLANs to turn the list of `old` into that of `new`.

    The result is empty if the command has no such form, or if its whole new list is clearer.
    """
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
