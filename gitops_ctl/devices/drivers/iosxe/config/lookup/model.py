"""The answer to IOS commands. It holds no secret."""

import enum
from dataclasses import dataclass
from typing import NamedTuple

from gitops_ctl.core.json_value import JsonObject


class LookupResult(enum.StrEnum):
    """What was found for one line."""

    FOUND = "Found"
    REMOVE_KEY = "RemoveKey"
    REPLACED = "Replaced"
    PARENT_ONLY = "ParentOnly"
    NO_KEY = "NoKey"
    INVALID = "Invalid"
    NOT_UNDERSTOOD = "NotUnderstood"

    @property
    def is_answer(self) -> bool:
        """True if the data can express the line."""
        return self not in (LookupResult.NO_KEY, LookupResult.INVALID, LookupResult.NOT_UNDERSTOOD)


@dataclass(frozen=True, slots=True)
class CommandPlace:
    """The data of a command below certain parent lines. `examples` are the keys whose values are made up."""

    parents: tuple[str, ...]
    command: str
    key: str
    configuration: JsonObject
    examples: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class LineAnswer:
    """The result for one line.

    Attributes:
        command: the line written in full. If it was not read, only its first keywords, since a secret may follow.
        places: where it can go. The first is the one in the data of the whole text.
        similar: the syntax of commands that start like it.
        is_default: it has no key, and only repeats a default.
    """

    number: int
    result: LookupResult
    command: str
    message: str = ""
    places: tuple[CommandPlace, ...] = ()
    similar: tuple[str, ...] = ()
    is_default: bool = False


class KeyOrigin(NamedTuple):
    """The steps of a key in the data, such as `vlan` and `vlans[id=30]`, and the number of the line that has set it."""

    key: tuple[str, ...]
    line: int


@dataclass(frozen=True, slots=True)
class CommandLookup:
    """The results for a text, and the data of all lines that were found.

    Attributes:
        commands: what `configuration` renders to, indented.
        secrets: the keys of its `!env` references.
        headers: each global command that was read, written in full, and once for each member of its range.
        open_modes: after the last line, each after its parent lines.
    """

    lines: tuple[LineAnswer, ...]
    configuration: JsonObject
    commands: tuple[str, ...]
    secrets: tuple[str, ...]
    notes: tuple[str, ...]
    origins: tuple[KeyOrigin, ...]
    headers: tuple[str, ...]
    open_modes: tuple[tuple[str, ...], ...]
