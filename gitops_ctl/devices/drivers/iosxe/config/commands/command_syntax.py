"""The templates of `commands.yaml`, whose header describes them."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from typing import Final, TypeAlias

from gitops_ctl.devices.drivers.iosxe.config.converters import VOCABULARY
from gitops_ctl.devices.yang.data.tree import DataNode, Step, quote_text
from gitops_ctl.devices.yang.tables.syntax import Variable, parse_conditions, parse_variable

_TOKEN: Final = re.compile(r"(\{[^{}]*\}|\[|\])")
_INTERFACE_TYPES: Final = {
    **VOCABULARY.value_sets["@interface"],
    "PortChannelSubinterface": "Port-channel",
    "Port-channel-subinterface": "Port-channel",
}


@dataclass(frozen=True, slots=True)
class _Placeholder:
    """`word` is set for a flag. `spellings` has the words for values; `*` stands for any other value."""

    variable: Variable
    word: str = ""
    spellings: Mapping[str, str] = field(default_factory=dict)


_Parts: TypeAlias = tuple["str | _Placeholder | _Parts", ...]


@dataclass(frozen=True, slots=True)
class DataScope:
    """The mappings from the top of the configuration to a row, and the row's own value."""

    mappings: tuple[DataNode, ...]
    own: DataNode | None = None

    def find(self, variable: Variable) -> DataNode | None:
        if not variable.is_key:
            return self.own
        return self.mappings[-1 - variable.up].find(tuple(map(Step, variable.keys)))

    def check(self, conditions: str) -> list[DataNode] | None:
        """Return the values that the conditions read, or None if one does not hold."""
        read = []
        for condition in parse_conditions(conditions, VOCABULARY):
            node = self.find(condition.variable)
            if not condition.holds(None if node is None else " ".join(node.items)):
                return None
            read += [node] if node else []
        return read

    def fill(self, template: str) -> tuple[str, list[DataNode]] | None:
        """Return the text of a template and the values in it, or None if one that it needs is missing."""
        filled = self._fill_parts(_parse(template))
        return filled and (filled[0].strip(), filled[1])

    def _fill_parts(self, parts: _Parts) -> tuple[str, list[DataNode]] | None:
        text, read = "", list[DataNode]()
        for part in parts:
            if isinstance(part, str):
                text += part.lstrip(" ") if text.endswith(" ") else part
            elif isinstance(part, tuple):
                optional = self._fill_parts(part)
                if optional and any(node.items != ("false",) for node in optional[1]):
                    text, read = text + optional[0], read + optional[1]
            elif (node := self.find(part.variable)) is not None and node.is_value:
                text, read = text + _format_value(node, part), [*read, node]
            elif not part.word:
                return None
        return text, read


def _format_value(node: DataNode, placeholder: _Placeholder) -> str:
    if placeholder.word:
        return placeholder.word * (node.items == ("true",))
    spellings = _INTERFACE_TYPES if node.name.endswith("type") and not placeholder.spellings else placeholder.spellings
    # A line break in a value would read as another command.
    texts = (item if item.isprintable() else quote_text(item) for item in node.items)
    return " ".join(spellings.get(text) or spellings.get("*", "*").replace("*", text) for text in texts)


@cache
def _parse(template: str) -> _Parts:
    return tuple(_parse_tokens(iter(filter(None, _TOKEN.split(template)))))


def _parse_tokens(tokens: Iterator[str]) -> Iterator[str | _Placeholder | _Parts]:
    for token in tokens:
        if token == "]":  # noqa: S105
            return
        if token == "[":  # noqa: S105
            yield tuple(_parse_tokens(tokens))
        else:
            yield _parse_placeholder(token[1:-1]) if token.startswith("{") else token


def _parse_placeholder(text: str) -> _Placeholder:
    name, is_flag, word = text.partition("?")
    if is_flag:
        variable = parse_variable(name)
        return _Placeholder(variable, word or variable.keys[-1].replace("_", "-"))
    name, _, options = text.partition(":")
    pairs = (option.partition("=") for option in options.split(",") if option)
    return _Placeholder(parse_variable(name), spellings={value: word for value, _, word in pairs})


def list_variables(template: str) -> Sequence[Variable]:
    """Return the variables of all placeholders."""
    return [_parse_placeholder(token[1:-1]).variable for token in _TOKEN.findall(template) if token.startswith("{")]
