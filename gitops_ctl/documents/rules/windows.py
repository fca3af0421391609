"""Evaluates and validates a Sync's `spec.windows`, the time windows in which it may write. No I/O.

Shared by the controller, `check`, `diff` and `explain`.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Final
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic

_MAX_STEPS: Final = 100
"""Window boundaries to follow in search of the next opening."""
_MAX_OPENINGS: Final = 750
"""Openings to try in search of a common one. Two nightly windows take that many for a year."""

_WEEKEND: Final = "; a range must ascend, so write SAT,SUN or 6-7 for a weekend"
_NEVER: Final = datetime.max.replace(tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class WindowState:
    """Whether the time windows of a Sync allow it to write at one moment.

    Attributes:
        closed: why it may not, and until when; empty if it may.
        changes_at: the earliest time at which the answer can change; None if it never does.
        opens_at: when it may write again; None if it may now, or if no opening was found.
    """

    closed: str = ""
    changes_at: datetime | None = None
    opens_at: datetime | None = None


@dataclass(frozen=True, slots=True)
class _Window:
    allows: bool
    schedule: str
    duration: timedelta
    zone: ZoneInfo

    def find_start(self, moment: datetime, *, before: bool = False) -> datetime | None:
        """Return the window's first start after `moment`, or with `before` its last start before it; None if none."""
        from cronsim import CronSim  # noqa: PLC0415 - only Syncs with windows need it

        start = next(CronSim(self.schedule, moment.astimezone(self.zone), reverse=before), None)
        return start.astimezone(UTC) if start is not None else None

    def find_end(self, now: datetime) -> datetime | None:
        """Return when the window ends, or None if it is not active."""
        start = self.find_start(now + timedelta(seconds=1), before=True)
        return start + self.duration if start is not None and now < start + self.duration else None


def evaluate_windows(windows: Sequence[JsonObject], *, now: datetime) -> WindowState:
    """Return whether a Sync's `spec.windows` allow writes at `now`, and when that can change.

    Without windows, writes are always allowed. An invalid window forbids them.
    """
    if not windows:
        return WindowState()
    for index, window in enumerate(windows):
        if invalid := next(_list_problems(window), None):
            field, problem = invalid
            return WindowState(f"spec.windows[{index}].{field} {problem}")
    parsed = [_parse(window) for window in windows]
    now = now.replace(microsecond=0)
    cause, change = _find_next_change(parsed, now)
    changes_at = None if change == _NEVER else change
    if not cause:
        return WindowState("", changes_at)
    for _ in range(_MAX_STEPS):
        if change == _NEVER:
            break
        is_closed, later = _find_next_change(parsed, change)
        if not is_closed:
            opens = f"{change.astimezone(parsed[0].zone):%A at %H:%M %Z} ({to_rfc3339(change)})"
            return WindowState(f"waiting for the maintenance window, which opens on {opens}", changes_at, change)
        change = later
    return WindowState(f"{cause}, and no opening is in sight", changes_at)


def select_denying(windows: Sequence[JsonObject]) -> list[JsonObject]:
    """Return the Deny windows, which are all that an emergency revert waits for."""
    return [window for window in windows if get_str(window, "kind") == "Deny"]


def find_closing(windows: Sequence[JsonObject], start: datetime, end: datetime) -> datetime | None:
    """Return the first time from `start` until `end` at which the Sync's windows forbid writes, or None.

    Windows that follow each other without a gap count as one.
    """
    moment: datetime | None = start
    while moment is not None and moment < end:
        if (state := evaluate_windows(windows, now=moment)).closed:
            return moment
        moment = state.changes_at
    return None


def find_common_opening(schedules: Sequence[Sequence[JsonObject]], now: datetime) -> datetime | None:
    """Return the first time from `now` at which each of several lists of windows allows writes, or None."""
    moment = now
    for _ in range(_MAX_OPENINGS):
        closed = [state for windows in schedules if (state := evaluate_windows(windows, now=moment)).closed]
        if not closed:
            return moment
        if any(state.opens_at is None for state in closed):
            break
        moment = max(state.opens_at for state in closed if state.opens_at)
    return None


def _find_next_change(windows: Sequence[_Window], now: datetime) -> tuple[str, datetime]:
    """Return why the windows forbid writes at `now` ("" if they do not), and the earliest time that can change.

    The time is `_NEVER` if it cannot.
    """
    allow, deny = ([window for window in windows if window.allows is allows] for allows in (True, False))
    if ends := [end for window in deny if (end := window.find_end(now))]:
        return "a Deny window is active", max(ends)
    ends = [end for window in allow if (end := window.find_end(now))]
    if allow and not ends:
        return "no Allow window is active", min(window.find_start(now) or _NEVER for window in allow)
    return "", min([max(ends, default=_NEVER), *(window.find_start(now) or _NEVER for window in deny)])


def _parse(window: JsonObject) -> _Window:
    return _Window(
        get_str(window, "kind") == "Allow",
        get_str(window, "schedule"),
        timedelta(seconds=round(to_seconds(get_str(window, "duration")))),
        ZoneInfo(get_str(window, "timeZone", default="UTC")),
    )


def _list_problems(window: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the field and a message if a window's cron schedule or time zone is invalid. A CRD cannot check them."""
    from cronsim import CronSim, CronSimError  # noqa: PLC0415

    schedule = get_str(window, "schedule")
    if len(schedule.split()) != 5:
        yield "schedule", "must have five fields: minute, hour, day of month, month and day of week"
    else:
        try:
            CronSim(schedule, _NEVER)
        except CronSimError as error:
            yield (
                "schedule",
                f"is not a valid cron expression: {str(error).lower()}{_WEEKEND if 'week' in str(error) else ''}",
            )
    try:
        ZoneInfo(get_str(window, "timeZone", default="UTC"))
    except ZoneInfoNotFoundError, ValueError, OSError:
        yield "timeZone", "is not an IANA time zone such as Europe/Berlin"


def check_windows(document: Document) -> Iterator[ObjectDiagnostic]:
    """Validate the schedules and time zones of a Sync and of its stages."""
    spec = get_object(document.tree, "spec")
    stages = {f"/spec/stages/{index}": stage for index, stage in enumerate(get_objects(spec, "stages"))}
    for pointer, owner in {"/spec": spec, **stages}.items():
        for index, window in enumerate(get_objects(owner, "windows")):
            for field, problem in _list_problems(window):
                yield ObjectDiagnostic(ErrorCode.RULE, f"{field} {problem}", f"{pointer}/windows/{index}/{field}")
