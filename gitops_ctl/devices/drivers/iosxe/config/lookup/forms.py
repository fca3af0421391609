"""Lists each template of the command table with its place in the data and the modes above it."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache, cached_property
from typing import Final, TypeAlias

from gitops_ctl.devices.drivers.iosxe.config.commands import (
    SEPARATOR,
    CommandPlaceholder,
    Rule,
    TemplateParts,
    list_variables,
    load_command_table,
    parse_command_template,
)
from gitops_ctl.devices.drivers.iosxe.config.converters import VOCABULARY
from gitops_ctl.devices.yang.tables.syntax import TableCondition, TableVariable, parse_conditions

_LONG_SYNTAX: Final = 100

KeyPath: TypeAlias = tuple[str, ...]
"""The keys from `configuration` to a value, without list positions."""


@dataclass(frozen=True)
class PlacedTemplate:
    """A command template of the mapping at `mapping`. `own` is its key there, or "" if it is that of the mapping."""

    text: str
    mapping: KeyPath
    own: str = ""

    @property
    def path(self) -> KeyPath:
        return (*self.mapping, self.own) if self.own else self.mapping

    @cached_property
    def parts(self) -> TemplateParts:
        return parse_command_template(self.text)

    @cached_property
    def first_letters(self) -> str:
        """Up to three letters with which each line of the template starts, in lower case."""
        return re.split("[^a-z]", self.text[:3].lower())[0]

    @cached_property
    def keys(self) -> tuple[KeyPath, ...]:
        """The keys whose values the line shows."""
        return tuple(map(self.locate, list_variables(self.text)))

    def format_syntax(self, key: KeyPath = ()) -> str:
        """Return the command as a manual shows it. Of a long one, only the options that concern `key` are shown."""
        text = self._format_parts(self.parts)
        if len(text) > _LONG_SYNTAX and key:
            shown = tuple("..." if self._is_other_option(part, key) else part for part in self.parts)
            text = re.sub(r"(?:\.\.\. *)+", "... ", self._format_parts(shown))
        return " ".join(text.split())

    def _is_other_option(self, part: str | CommandPlaceholder | TemplateParts, key: KeyPath) -> bool:
        is_optional = isinstance(part, tuple) or (isinstance(part, CommandPlaceholder) and bool(part.word))
        return is_optional and not self._shows(part, key)

    def _shows(self, part: str | CommandPlaceholder | TemplateParts, key: KeyPath) -> bool:
        if isinstance(part, tuple):
            return any(self._shows(inner, key) for inner in part)
        return isinstance(part, CommandPlaceholder) and self.locate(part.variable) == key

    def locate(self, variable: TableVariable) -> KeyPath:
        if not variable.is_key:
            return self.path
        return (*self.mapping[: len(self.mapping) - variable.up], *variable.keys)

    def _format_parts(self, parts: TemplateParts) -> str:
        text = ""
        for part in parts:
            if isinstance(part, str):
                text += part
            elif isinstance(part, tuple):
                text += f"[{self._format_parts(part)}]"
            elif part.word:
                text += f"[{part.word}]"
            else:
                text += f"<{self.locate(part.variable)[-1]}>"
        return text


@dataclass(frozen=True, slots=True, eq=False)
class CommandForm:
    """One way to write a command.

    Attributes:
        head: the start of `line` that follows `no`.
        modes: the parent lines, outermost first.
        conditions: what the data must fulfil for the line to appear.
        is_mode: the line is a parent of other lines.
    """

    line: PlacedTemplate
    head: PlacedTemplate
    modes: tuple[PlacedTemplate, ...]
    conditions: tuple[tuple[KeyPath, TableCondition], ...]
    rule: Rule
    is_mode: bool = False

    @property
    def is_flag(self) -> bool:
        """True if the line stands for its key being true."""
        return bool(self.line.own) and self.line.path not in self.line.keys

    @property
    def own_value(self) -> str:
        """The value of its key that a flag stands for. `mode: trunk`, for example, implies `allowed vlan all`."""
        tests = (test for key, test in self.conditions if key == self.line.path)
        return next((test.operands[0] for test in tests if test.operator == "=" and not test.negated), "true")


@cache
def list_forms() -> tuple[CommandForm, ...]:
    """Return every command of the table, in the order of the table."""
    return tuple(_walk_group(load_command_table(), (), (), ()))


def _walk_group(
    group: Rule,
    path: KeyPath,
    modes: tuple[PlacedTemplate, ...],
    conditions: tuple[tuple[KeyPath, TableCondition], ...],
) -> Iterator[CommandForm]:
    mode = PlacedTemplate(group.get("$mode") or group.get("$within", ""), path)
    conditions += _place_conditions(group, mode)
    if mode.text:
        if group.get("$top"):
            modes = ()
        yield CommandForm(mode, mode, modes, conditions, group, is_mode=True)
        modes = (*modes, mode)

    for inner in group.get("$inner", ()):
        yield from _walk_group(inner, path, modes, conditions)
    for name, rules in group.items():
        if name.startswith("$") and name != "$command":
            continue
        for rule in rules:
            if "$line" not in rule:
                yield from _walk_group(rule, (*path, name), modes, conditions)
                continue
            own = name.removeprefix("$command")
            head, *rest = SEPARATOR.split(rule["$line"].removeprefix("~"))
            line = PlacedTemplate(" ".join([head, *rest[1:]]), path, own)
            own_conditions = _place_conditions(rule, line)
            yield CommandForm(line, PlacedTemplate(head, path, own), modes, conditions + own_conditions, rule)


def _place_conditions(rule: Rule, template: PlacedTemplate) -> tuple[tuple[KeyPath, TableCondition], ...]:
    conditions = parse_conditions(rule.get("$when", ""), VOCABULARY)
    return tuple((template.locate(condition.variable), condition) for condition in conditions)


@cache
def list_keywords(template: str) -> frozenset[str]:
    """Return the fixed words of a template, in lower case."""
    return frozenset(" ".join(_list_fixed_texts(parse_command_template(template))).lower().split())


def _list_fixed_texts(parts: TemplateParts) -> Iterator[str]:
    for part in parts:
        if isinstance(part, CommandPlaceholder):
            yield part.word
        elif isinstance(part, tuple):
            yield from _list_fixed_texts(part)
        else:
            yield part


@cache
def list_all_keywords() -> frozenset[str]:
    """Return the fixed words of all templates."""
    return frozenset(word for form in list_forms() for word in list_keywords(form.line.text))


@cache
def index_commands() -> Mapping[KeyPath, PlacedTemplate]:
    """Return the command of each key that has one."""
    commands: dict[KeyPath, PlacedTemplate] = {}
    forms = sorted(list_forms(), key=lambda form: form.is_flag and form.own_value != "true")
    for form in forms:
        commands.setdefault(form.line.path, form.line)
    for form in forms:
        for key in form.line.keys:
            commands.setdefault(key, form.line)
    return commands


@cache
def describe_command(dotted_key: str) -> str:
    """Return the syntax of the command that a key sets, such as `ip address <address> <address_mask>`, or ""."""
    key = tuple(dotted_key.split("."))
    template = index_commands().get(key)
    return template.format_syntax(key) if template else ""
