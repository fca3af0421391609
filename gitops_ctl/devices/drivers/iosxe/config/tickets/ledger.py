"""Records what each typed line has done, and checks the resulting data against that record.

The editor looks only at the part of the data that a line changes. The check here lists all of it again.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import TypeAlias

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin, LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import LineSearch, Reading
from gitops_ctl.devices.drivers.iosxe.config.tickets.editor import DataLine
from gitops_ctl.devices.yang.data.tree import DataKey

_Setting: TypeAlias = tuple[PlacedLine, tuple[str, int]]


@dataclass(slots=True, eq=False)
class Step:
    """What one typed line has done in one place. A line in a range has a step for each member.

    Attributes:
        spelling, search: the text as it was read, and the result.
        guesses: for a line without its parent, the reading in each place that it can have.
        reading: the one whose data was written.
        commands: the lines that it has asked for, written in full.
        problem: why it was refused. `result` is its kind, unless `search` tells that.
        notes: what it did besides the obvious, or why it did nothing.
        data_notes: such notes that only matter if the data is that of a real device.
        is_skipped: it is no configuration, or repeats a default. `is_default` tells which.
        is_below_unread: its parent line was refused.
        changed: the keys of the data that it has changed.
        taken_back: the later line that has replaced or removed what it set.
    """

    line: TypedLine
    parents: PlacedLine = ()
    spelling: str = field(default="", repr=False)
    search: LineSearch | None = field(default=None, repr=False)
    guesses: Sequence[Reading] = ()
    reading: Reading | None = None
    has_made_up_number: bool = False
    commands: list[str] = field(default_factory=list)
    problem: str = ""
    result: LookupResult | None = None
    notes: list[str] = field(default_factory=list)
    data_notes: list[str] = field(default_factory=list)
    is_skipped: bool = False
    is_default: bool = False
    is_below_unread: bool = False
    changed: list[DataKey] = field(default_factory=list)
    taken_back: TypedLine | None = None

    @property
    def is_copy(self) -> bool:
        """Its readings are copies, which were not checked by themselves."""
        return self.search is not None and any(reading.original for reading in self.search.readings)


class Ledger:
    """The lines that the data must have: those that it had, and the typed ones, until a step removes them."""

    def __init__(self, lines: Iterable[DataLine]) -> None:
        self._expected: dict[_Setting, tuple[DataLine, list[Step]]] = {_identify(line): (line, []) for line in lines}

    def add(self, line: DataLine, steps: Sequence[Step]) -> None:
        """Expect a line, which these steps have asked for."""
        self._expected[_identify(line)] = line, [*self.release(line), *steps]

    def release(self, line: DataLine) -> list[Step]:
        """Stop expecting a line. Return the steps that had asked for it."""
        return self._expected.pop(_identify(line), (line, []))[1]

    def list_missing(self, lines: Iterable[DataLine]) -> Iterator[tuple[DataLine, list[Step]]]:
        """Yield each expected line that `lines` lack, with the steps that have asked for it."""
        present = {_identify(line): line.text for line in lines}
        for setting, (line, steps) in self._expected.items():
            if line.command.is_implied or line.is_default:
                continue
            # A line that keeps the options of the one before it has another text than was typed.
            is_merged = "$merges" in line.command.rule and setting in present
            if present.get(setting) != line.text and not is_merged:
                yield line, steps


def find_nearest_step(steps: Sequence[Step], key: DataKey) -> Step | None:
    """Return the last of the steps whose changes are nearest to a key of the data."""

    def count_shared(other: DataKey) -> int:
        return next((n for n, pair in enumerate(zip(key, other, strict=False)) if pair[0] != pair[1]), len(key))

    changing = (step for step in reversed(steps) if step.changed)
    return max(changing, key=lambda step: max(map(count_shared, step.changed)), default=None)


def list_origins(steps: Iterable[Step]) -> Iterator[KeyOrigin]:
    """Yield each key that a step has changed, with the number of its line."""
    for step in steps:
        yield from (KeyOrigin(tuple(part.text for part in key), step.line.number) for key in step.changed)


def _identify(line: DataLine) -> _Setting:
    return line.parents, line.name
