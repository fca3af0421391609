"""Judges from readings whether an install or its commit took effect. No I/O.

A listed package does not prove an install, because an earlier attempt may have added it. The proof is exactly one
successful add of the package's file since the request, or two if each supervisor is installed separately. History times
are compared with the device's own clock.
"""

import re
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Final

from gitops_ctl.devices.access.operational.model import DeviceReading, InstallState
from gitops_ctl.devices.model.versions import is_same_version, matches_target

CLOCK_TOLERANCE: Final = timedelta(seconds=60)
"""Allowed error when the worker's clock is mapped to the device's."""


class CommitState(StrEnum):
    """The state of the install commit, as observed on the device."""

    DONE = "Done"
    """The desired version is running and committed, and no timer will revert it."""
    NEEDED = "Needed"
    """The desired version is running, but is uncommitted or has a running auto-abort timer."""
    BUSY = "Busy"
    """An install operation is in progress; observe again later."""
    OTHER_VERSION = "Left"
    """Another version is running: the device reverted, or an operator changed it."""
    UNKNOWN = "Unknown"
    """The reading is incomplete."""


@dataclass(frozen=True, slots=True)
class InstallCommitObservation:
    """A commit state and a message that describes it."""

    state: CommitState
    message: str


def resolve_running(install: DeviceReading[InstallState]) -> str:
    """Return the version that a device runs, or "" if that is unknown.

    Only the install manager has the full name, but it may list a version as provisioned before the reload. If the
    booted release differs, that release is returned.
    """
    state = install.value
    spellings = (state.booted, _drop_letters(state.booted))
    if state.booted and any(is_same_version(state.running, booted) for booted in spellings):
        return state.running
    return state.booted


def _drop_letters(version: str) -> str:
    # A Catalyst 9400 that boots 17.15.1a lists it as 17.15.01.
    return re.sub(r"[a-z][a-z0-9]*", "", version)


def observe_commit(reading: DeviceReading[InstallState], *, version: str) -> InstallCommitObservation:
    """Return whether `version` runs and is committed, as a `CommitState` with a message.

    An incomplete reading gives UNKNOWN.
    """
    state = reading.value
    if not reading.is_complete:
        return InstallCommitObservation(CommitState.UNKNOWN, reading.gap_summary)
    if state.running != version and not matches_target(state.true_running, version):
        return InstallCommitObservation(CommitState.OTHER_VERSION, f"the device runs {state.running}, not {version}")
    if state.operation or state.pending:
        return InstallCommitObservation(CommitState.BUSY, "an install operation is in progress")
    if state.committed and not state.timer:
        return InstallCommitObservation(CommitState.DONE, f"{state.running} is running and committed")
    detail = "the auto-abort timer is still running" if state.committed else "it is not committed"
    return InstallCommitObservation(CommitState.NEEDED, f"{state.running} is running, but {detail}")


@dataclass(frozen=True, slots=True)
class InstallAdd:
    """One finished `install add` and its file. The times are from the device's clock."""

    file: str
    started_at: datetime
    ended_at: datetime
    succeeded: bool


@dataclass(frozen=True, slots=True)
class InstallHistory:
    """A device's history of finished install operations.

    Attributes:
        now: the device's clock, or None if it is not reported.
        adds: the finished `install add` operations, in the order in which the device lists them.
        files: pairs of a version and the base name of a file that it came from.
        results: pairs of the ID of a finished operation, as its request gave it, and whether it succeeded.
    """

    now: datetime | None = None
    adds: tuple[InstallAdd, ...] = ()
    files: frozenset[tuple[str, str]] = frozenset()
    results: frozenset[tuple[str, bool]] = frozenset()

    def find_result(self, operation_id: str) -> bool | None:
        """Return whether every part of an operation succeeded, or None if it is not listed."""
        parts = [succeeded for name, succeeded in self.results if name == operation_id]
        return all(parts) if parts else None


def get_basename(path: str) -> str:
    """Strip the directory, or a file system prefix such as `flash:`."""
    return path.rpartition("/")[2].rpartition(":")[2]


def explain_unproven_add(
    reading: DeviceReading[InstallHistory], version: str, *, requests: tuple[datetime, ...], now: datetime
) -> str:
    """Return an empty string if the install history proves that the install requests succeeded, or else why not.

    The proof is one successful `install add` of the version's file per request, and no other, since the first request.

    Args:
        version: as the device reports it.
        requests: when the requests were sent, by the worker's clock; at least one.
        now: when the history was read, by the worker's clock.
    """
    history = reading.value
    if not reading.is_complete or history.now is None:
        return f"the install history cannot be read: {reading.gap_summary or 'the device does not report its time'}"
    files = {file for name, file in history.files if name == version}
    first = min(requests) + (history.now - now) - CLOCK_TOLERANCE
    last = history.now + CLOCK_TOLERANCE
    matching = [add for add in history.adds if add.file in files and first <= add.started_at <= add.ended_at <= last]
    succeeded = sum(item.succeeded for item in matching)
    if succeeded == len(matching) == len(requests):
        return ""
    summary = (
        f"the install history has {len(matching)} installs of the file of {version} since the request, "
        f"{succeeded} successful"
    )
    return f"{summary}, but {len(requests)} were sent"
