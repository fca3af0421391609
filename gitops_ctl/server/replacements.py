"""The record of the processes that had to be replaced, for notifications and `doctor`."""

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.processes import ProcessStatus
from gitops_ctl.server.state import SystemDirectory

_FILE: Final = "replaced.json"
_KEPT: Final = 100


@dataclass(frozen=True, slots=True)
class Replacement:
    """A process that ended or hung. `cause` is a phrase that follows its name, such as `exited with status 1`."""

    name: str
    at: datetime
    cause: str
    was_hung: bool = False


def read_replacements(directory: SystemDirectory) -> list[Replacement]:
    """Return the last replacements of a system, the oldest first, or none if the record is missing or damaged."""
    with suppress(OSError, ValueError, TypeError, KeyError):
        return [
            Replacement(item["name"], datetime.fromisoformat(item["at"]), item["cause"], item["was_hung"])
            for item in json.loads((directory.logs / _FILE).read_bytes())
        ]
    return []


class ReplacementRecord:
    """The supervisor's record. `entries` is current even while the disk is full."""

    def __init__(self, directory: SystemDirectory, *, clock: Clock) -> None:
        self.entries = read_replacements(directory)
        self._saved = self.entries
        self._file = directory.logs / _FILE
        self._clock = clock
        self._seen: dict[str, ProcessStatus] = {}
        self._killed: set[str] = set()

    def add(self, name: str, cause: str, *, was_hung: bool = False) -> None:
        self.entries = [*self.entries, Replacement(name, self._clock.wall(), cause, was_hung)][-_KEPT:]

    def add_hang(self, name: str, cause: str) -> None:
        """Record a process that was killed because it hung. Its restart is then no second entry."""
        self.add(name, cause, was_hung=True)
        self._killed.add(name)

    def add_restarts(self, statuses: Mapping[str, ProcessStatus]) -> None:
        """Record each process that was restarted since the last call."""
        for name, status in statuses.items():
            earlier = self._seen.get(name, ProcessStatus(pid=status["pid"], restarts=0))
            self._seen[name] = status
            was_restarted = status["restarts"] > earlier["restarts"]
            if was_restarted and name not in self._killed:
                self.add(name, status.get("last_exit", "exited"))

            # The process of a new Pod also succeeds a killed one, without a restart.
            if was_restarted or status["pid"] not in (0, earlier["pid"]):
                self._killed.discard(name)

    def save(self) -> None:
        """Write the record if it has changed. After an OSError, the next call tries again."""
        if self.entries != self._saved:
            items = [{**asdict(entry), "at": entry.at.isoformat()} for entry in self.entries]
            write_private(self._file, json.dumps(items, indent=2).encode())
            self._saved = self.entries
