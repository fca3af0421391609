"""Templates, paths and conditions of the mapping tables; see docs/develop/mapping-tables.md."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache, cached_property
from typing import Final, NamedTuple

from gitops_ctl.devices.yang.schema import Converter

_PLACEHOLDER: Final = re.compile(r"\{([^{}]*)\}")
_STEP: Final = re.compile(r"((?:\{[^{}]*\}|[^/\[{])+)((?:\[(?:\{[^{}]*\}|[^\]{])*\])*)(?:/|$)")
_KEY: Final = re.compile(r"\[([\w-]+)=((?:\{[^{}]*\}|[^\]{])*)\]")
_CONDITION: Final = re.compile(r"(!?)(\^*[\w.#]+)(?:(!=|!~|[=~])(.*))?")


class TableError(ValueError):
    """A mapping table is malformed."""


@dataclass(frozen=True, slots=True, eq=False)
class Vocabulary:
    """The names that the tables of one driver may use: converters, and `@sets` of values with their spellings in YANG."""

    converters: Mapping[str, Converter] = field(default_factory=dict)
    value_sets: Mapping[str, Mapping[str, str]] = field(default_factory=dict)


class TableVariable(NamedTuple):
    """A variable in a mapping table: `.` (the row's own value), `#` (the position in a list), or a path of keys.

    The keys start at the mapping `up` levels above the current one.
    """

    up: int
    keys: tuple[str, ...]

    @property
    def is_key(self) -> bool:
        return self.keys[0] not in {".", "#"}

    def __str__(self) -> str:
        return ".".join(self.keys)


OWN_VALUE: Final = TableVariable(0, (".",))
POSITION: Final = TableVariable(0, ("#",))


@dataclass(frozen=True, slots=True, eq=False)
class Placeholder:
    """A variable in a template. `options` maps each valid value to its spelling in YANG.

    `half` is `<` or `>` for the text before or after the value's last colon.
    """

    variable: TableVariable
    options: Mapping[str, str] | None
    half: str = ""

    @property
    def counts_from_zero(self) -> bool:
        """True for a position that is written from 0. A device may have any number there."""
        return self.variable == POSITION and self.spell("1") == "0"

    def spell(self, text: str) -> str:
        """Return the text that a data value becomes in YANG: its selected half, its mapped option, or itself."""
        if self.half:
            return text.rpartition(":")[0 if self.half == "<" else 2]
        return text if self.options is None else self.options.get(text, text)


@dataclass(frozen=True, eq=False)
class TableTemplate:
    """A parsed text of a mapping table: literal parts and `{...}` placeholders for data values."""

    text: str
    parts: tuple[str | Placeholder, ...]
    placeholders: tuple[Placeholder, ...]

    def match(self, text: str) -> list[tuple[TableVariable, str]] | None:
        """Return the values that make the template produce `text`, or None if there are none."""
        matched = self._pattern.fullmatch(text)
        if matched is None:
            return None
        values = []
        for placeholder, written in zip(self.placeholders, matched.groups(), strict=True):
            options = placeholder.options
            if placeholder.counts_from_zero:
                value = str(int(written) + 1)
            else:
                value = written if options is None else next(key for key in options if options[key] == written)
            values.append((placeholder.variable, value))
        return values

    @cached_property
    def _pattern(self) -> re.Pattern[str]:
        pieces = []
        for part, following in zip(self.parts, (*self.parts[1:], None), strict=False):
            if isinstance(part, str):
                pieces.append(re.escape(part))
            elif part.options is not None and not part.counts_from_zero:
                spellings = sorted(part.options.values(), key=len, reverse=True)
                pieces.append(f"({'|'.join(map(re.escape, spellings))})")
            elif part.variable == POSITION:
                pieces.append(r"(\d+)")
            else:
                # Two adjacent placeholders are an interface type and its number.
                pieces.append(r"([A-Za-z-]+)(?=\d)" if isinstance(following, Placeholder) else "(.*?)")
        return re.compile("".join(pieces), re.DOTALL)


@dataclass(frozen=True, slots=True, eq=False)
class StepTemplate:
    """One node of a path, with the values of its keys if it is a list."""

    name: TableTemplate
    keys: Mapping[str, TableTemplate]


@dataclass(frozen=True, slots=True, eq=False)
class PathTemplate:
    """A parsed YANG path of a mapping table, which may have placeholders.

    It starts at the root if `absolute`, or else `up` levels above the node of the enclosing group.
    """

    text: str
    absolute: bool
    up: int
    steps: tuple[StepTemplate, ...]
    placeholders: tuple[Placeholder, ...]


@dataclass(frozen=True, slots=True, eq=False)
class TableCondition:
    """A test of one variable. Without an operator it tests that the variable has a value."""

    variable: TableVariable
    negated: bool
    operator: str
    operands: tuple[str, ...]

    def holds(self, value: str | None) -> bool:
        if value is None:
            return self.negated
        if self.operator == "~":
            return (re.search(self.operands[0], value) is not None) != self.negated
        return (not self.operator or value in self.operands) != self.negated


def parse_variable(text: str) -> TableVariable:
    """Parse a mapping table's variable, such as `id`, `^source.port` or `.`. Each `^` goes up one mapping."""
    name = text.lstrip("^")
    if not name:
        raise TableError(f"{text!r} names no key")
    return TableVariable(len(text) - len(name), (".",) if name == "." else tuple(name.split(".")))


@cache
def parse_template(text: str, words: Vocabulary) -> TableTemplate:
    """Parse text with `{...}` placeholders."""
    parts: list[str | Placeholder] = []
    for index, piece in enumerate(_PLACEHOLDER.split(text)):
        if index % 2:
            name, has_options, options = piece.partition(":")
            whole = name.rstrip("<>")
            spellings = dict(_parse_options(options, words)) if has_options else None
            parts.append(Placeholder(parse_variable(whole), spellings, name[len(whole) :]))
        elif piece:
            parts.append(piece)
    return TableTemplate(text, tuple(parts), tuple(part for part in parts if isinstance(part, Placeholder)))


def _parse_options(text: str, words: Vocabulary) -> Iterator[tuple[str, str]]:
    for option in text.split("|"):
        if option.startswith("@"):
            if option not in words.value_sets:
                raise TableError(f"unknown set of values {option}")
            yield from words.value_sets[option].items()
        else:
            value, is_mapped, spelling = option.partition("=")
            yield value, spelling if is_mapped else value


@cache
def parse_path(text: str, words: Vocabulary) -> PathTemplate:
    """Parse a path such as `../neighbor[id={ip}]/remote-as`."""
    steps: list[StepTemplate] = []
    up = 0
    position = int(text.startswith("/"))
    while position < len(text):
        matched = _STEP.match(text, position)
        if matched is None:
            raise TableError(f"cannot read the path {text!r}")
        position = matched.end()
        if matched[1] == ".." and steps:
            steps.pop()
        elif matched[1] == "..":
            up += 1
        elif matched[1] != ".":
            keys = {key: parse_template(value, words) for key, value in _KEY.findall(matched[2])}
            steps.append(StepTemplate(parse_template(matched[1], words), keys))
    templates = [template for step in steps for template in (step.name, *step.keys.values())]
    placeholders = tuple(placeholder for template in templates for placeholder in template.placeholders)
    return PathTemplate(text, text.startswith("/"), up, tuple(steps), placeholders)


@cache
def parse_conditions(text: str, words: Vocabulary) -> tuple[TableCondition, ...]:
    """Parse conditions joined by ` && `."""
    if not text:
        return ()

    conditions = []
    for term in text.split(" && "):
        matched = _CONDITION.fullmatch(term.strip())
        if matched is None:
            raise TableError(f"cannot read the condition {term!r}")
        written = matched[3] or ""
        operand = matched[4] or ""
        operator = written.removeprefix("!")
        operands = tuple(dict(_parse_options(operand, words))) if operator == "=" else (operand,)
        conditions.append(
            TableCondition(parse_variable(matched[2]), bool(matched[1]) or operator != written, operator, operands)
        )
    return tuple(conditions)
