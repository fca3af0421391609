"""Tracks the writes of one worker, and keeps a write apart from a network check that could confuse the two.

A device that is cut off in the middle of its own write would be blamed for it. So of two writes that conflict, the later
one waits before it sends anything. No rollback timer runs meanwhile. It waits only for earlier ones, so no two writes can
wait for each other. `other_workers` does the same between workers.
"""

import asyncio
import math
from collections.abc import Iterator, Set
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import NamedTuple

from gitops_ctl.devices.access.operational.need_routes import ExpectedNeeds


@dataclass(eq=False, slots=True)
class LiveWrite:
    """A write that is under way, or waits for its turn.

    Attributes:
        group: the name of its `checks.group`, if it has one.
        asked: the devices that its check asks.
        dependents: those of them that are cabled to its device, or behind it.
        addresses: those that its device had before it, if its check has read them.
        routes: those that its check expects.
        due_s: when its check asks the other devices again; infinite before that is known, and afterwards.
        concurrent: the disruptive writes that have been under way at the same time.
    """

    device: str
    group: str = ""
    is_harmless: bool = False
    asked: Set[str] = frozenset()
    dependents: Set[str] = frozenset()
    addresses: Set[str] = frozenset()
    routes: ExpectedNeeds = field(default_factory=ExpectedNeeds)
    due_s: float = math.inf
    has_started: bool = False
    concurrent: list[LiveWrite] = field(default_factory=list)
    ended: asyncio.Event = field(default_factory=asyncio.Event)

    def is_in_group_of(self, other: LiveWrite) -> bool:
        return bool(self.group) and self.group == other.group

    def waits_for(self, earlier: LiveWrite) -> bool:
        """Return True if an earlier write must end before this one starts.

        A member of a group waits for none, because the other members would give up on it.
        """
        return not self.group and (earlier.excludes(self) or self.excludes(earlier))

    def excludes(self, other: LiveWrite) -> bool:
        """Return True if `other` must not be under way during the check of this write.

        A disruptive write of a distant device may be, or the access switches of a site would go one at a time.
        """
        return other.device in (self.asked if other.is_harmless else self.dependents)


class Doubt(NamedTuple):
    """The devices that a check lost during another write, and until when the next try waits for them to answer."""

    silent: Set[str]
    until_s: float


class LiveWrites:
    """The writes of one worker, in the order in which they asked for their turn.

    Attributes:
        doubts: by the device whose write was taken back for it.
    """

    def __init__(self) -> None:
        self._writes: list[LiveWrite] = []
        self.doubts: dict[str, Doubt] = {}

    def __iter__(self) -> Iterator[LiveWrite]:
        return iter(self._writes)

    @contextmanager
    def track(self, write: LiveWrite) -> Iterator[list[LiveWrite]]:
        """Count a write for the length of the block, and yield the earlier ones that must end before it starts."""
        earlier = [other for other in self._writes if write.waits_for(other)]
        self._writes.append(write)
        try:
            yield earlier
        finally:
            self._writes.remove(write)
            write.concurrent.clear()  # or each write would keep all earlier ones in memory
            write.ended.set()

    def start(self, write: LiveWrite) -> None:
        """Note that a write may change its device from now on."""
        for other in self._writes:
            if other.has_started and not other.is_harmless:
                write.concurrent.append(other)
            if other.has_started and not write.is_harmless:
                other.concurrent.append(write)
        write.has_started = True
