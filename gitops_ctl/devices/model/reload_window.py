"""The period in which reloads may start, which may repeat each day."""

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Final
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_str
from gitops_ctl.core.timestamps import to_rfc3339

DAILY: Final = "Daily"
_DAY: Final = timedelta(days=1)
_CLOSING_MARGIN: Final = timedelta(minutes=2)


@dataclass(frozen=True, slots=True)
class ReloadWindow:
    """A window by its first period.

    Attributes:
        zone: the IANA time zone whose clock a daily window follows, or "" for UTC.
    """

    not_before: datetime
    not_after: datetime
    is_daily: bool = False
    zone: str = ""

    def find_period(self, now: datetime) -> tuple[datetime, datetime]:
        """Return the start and the end of the period that is open or comes next; of the only one unless it repeats."""
        if not self.is_daily or now < self.not_after:
            return self.not_before, self.not_after

        # In a zone, adding days keeps the time on the clock.
        zone = ZoneInfo(self.zone) if self.zone else UTC
        days = max(1, (now - self.not_after).days)
        while (self.not_after.astimezone(zone) + days * _DAY).astimezone(UTC) <= now:
            days += 1
        start, end = (time.astimezone(zone) + days * _DAY for time in (self.not_before, self.not_after))
        return start.astimezone(UTC), end.astimezone(UTC)

    def find_usable_period(self, now: datetime) -> tuple[datetime, datetime]:
        """Like `find_period`, but skip a period that is about to close.

        A device that is admitted in its last moment would miss it, and stay locked until the next one.
        """
        return self.find_period(now + min(_CLOSING_MARGIN, (self.not_after - self.not_before) / 10))

    def find_problem(self) -> str:
        """Return why the window cannot repeat, or ""."""
        if self.is_daily and self.not_after - self.not_before >= _DAY:
            return "a window that repeats must be shorter than a day"
        if self.zone and not is_time_zone(self.zone):
            return f"{self.zone} is not an IANA time zone such as Europe/Berlin"
        return ""

    def to_json(self) -> JsonObject:
        obj: dict[str, JsonValue] = {"notBefore": to_rfc3339(self.not_before), "notAfter": to_rfc3339(self.not_after)}
        if self.is_daily:
            obj["repeat"] = DAILY
        if self.zone:
            obj["timeZone"] = self.zone
        return obj


def parse_reload_window(obj: JsonObject) -> ReloadWindow | None:
    """Return the window in a JSON object, or None if it lacks a start or an end."""
    start = get_time(obj, "notBefore")
    end = get_time(obj, "notAfter")
    if start is None or end is None:
        return None
    return ReloadWindow(start, end, get_str(obj, "repeat") == DAILY, get_str(obj, "timeZone"))


def find_bounds(obj: JsonObject, now: datetime) -> tuple[datetime | None, datetime | None]:
    """Return the start and the end of a window's present or next period. None is no bound."""
    if window := parse_reload_window(obj):
        return window.find_period(now)
    return get_time(obj, "notBefore"), get_time(obj, "notAfter")


def is_time_zone(name: str) -> bool:
    """Return True if this machine knows an IANA time zone of that name."""
    try:
        ZoneInfo(name)
    except ZoneInfoNotFoundError, ValueError, OSError:
        return False
    return True
