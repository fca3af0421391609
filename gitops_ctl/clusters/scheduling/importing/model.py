"""Where Nodes are, according to a file or to their labels."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

Location: TypeAlias = tuple[str, ...]
"""A name for each level, coarsest first, such as a block and a rack."""


@dataclass(frozen=True, slots=True)
class ListedHost:
    """A host as a list spells it. `place` is the file and line, for messages."""

    name: str
    location: Location
    place: str


@dataclass(frozen=True, slots=True)
class RackList:
    """The hosts of one file. `levels` are names such as `rack`, coarsest first."""

    levels: tuple[str, ...]
    hosts: tuple[ListedHost, ...]
    notes: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class RackLayout:
    """The label keys of the levels, and their values on each Node that has any.

    `needs_snapshot` is False if the Nodes have these labels already.
    """

    levels: tuple[str, ...]
    nodes: Mapping[str, Location]
    needs_snapshot: bool
    notes: tuple[str, ...] = ()

    def find_shared_level(self) -> str:
        """Return the finest level at which two Nodes are together, or else the finest. GKE's finest is one machine."""
        for depth in range(len(self.levels), 0, -1):
            if len({location[:depth] for location in self.nodes.values()}) < len(self.nodes):
                return self.levels[depth - 1]
        return self.levels[-1]


def build_refusal(message: str, place: str, hint: str) -> Refused:
    """Build the error for a list of racks that cannot be used."""
    return Refused(message, code=ErrorCode.RACK_LIST_INVALID, subject=place, hint=hint)
