"""Turns the options of `upgrade IMAGE` into a request."""

import os
import re
from dataclasses import dataclass
from datetime import datetime, time, timedelta
from pathlib import Path
from typing import Final
from zoneinfo import ZoneInfo

import click

from gitops_ctl.api import patterns
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.upgrade.planning import UpgradeRequest
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.devices.model.reload_window import ReloadWindow, is_time_zone
from gitops_ctl.workflows.upgrade.document import UpgradeSettings
from gitops_ctl.workflows.upgrade.image import ALGORITHM_BY_LENGTH, read_image

_WINDOW: Final = timedelta(hours=6)
_LONGEST_SOAK_S: Final = 7 * 24 * 3600


@dataclass(frozen=True, slots=True)
class UpgradeOptions:
    """The options that describe a new upgrade. One that is not given is None or empty."""

    devices: tuple[str, ...]
    group: tuple[str, ...]
    exclude: tuple[str, ...]
    canary: tuple[str, ...]
    at: str | None
    until: str | None
    repeat: bool | None
    pause: bool | None
    soak: str | None
    at_once: int | None
    ignore: tuple[str, ...]
    checksum: str | None
    url: str | None
    plan_only: bool | None


def build_request(image: Path, options: UpgradeOptions, *, now: datetime) -> UpgradeRequest:
    """Check the options, and then the image."""
    checksum = (options.checksum or "").lower()
    if options.checksum is not None and not (
        len(checksum) in ALGORITHM_BY_LENGTH and re.fullmatch("[0-9a-f]+", checksum)
    ):
        raise click.BadParameter("give a whole MD5, SHA-256 or SHA-512 in hex", param_hint="--checksum")
    url = options.url or ""
    if url and not (url.startswith("https://") and re.fullmatch(patterns.IMAGE_URL, url)):
        raise click.BadParameter("give https://HOST/FILE, without a login or a query", param_hint="--url")
    if len(options.ignore) > 64 or not all(0 < len(name) <= 256 for name in options.ignore):
        raise click.BadParameter("give up to 64 names of 1 to 256 characters", param_hint="--ignore")

    window = _build_window(options, now=now)
    pauses = window is None if options.pause is None else options.pause
    soak_s = _parse_soak(options.soak)
    settings = UpgradeSettings(url, window, pauses, soak_s, options.at_once, options.ignore)
    devices = tuple(map(build_object_name, options.devices))
    excluded = tuple(map(build_object_name, options.exclude))
    canaries = tuple(map(build_object_name, options.canary))
    return UpgradeRequest(read_image(image, checksum=checksum), devices, options.group, excluded, canaries, settings)


def _build_window(options: UpgradeOptions, *, now: datetime) -> ReloadWindow | None:
    period = parse_window(options.at, options.until, now=now)
    if period is None:
        if options.repeat:
            raise click.UsageError("--repeat needs --at")
        return None
    if not options.repeat:
        return ReloadWindow(*period)

    window = ReloadWindow(*period, is_daily=True, zone=_find_zone(period[0]))
    if problem := window.find_problem():
        raise click.BadParameter(problem, param_hint="--until")
    return window


def _find_zone(start: datetime) -> str:
    """Return the IANA name of this machine's time zone, or "" if it is not known to have the offset of `start`."""
    name = os.environ.get("TZ", "").lstrip(":") or os.path.realpath("/etc/localtime")
    name = name.rpartition("zoneinfo/")[2]
    return name if is_time_zone(name) and start.astimezone(ZoneInfo(name)).utcoffset() == start.utcoffset() else ""


def parse_window(at: str | None, until: str | None, *, now: datetime) -> tuple[datetime, datetime] | None:
    """Return the period in which reloads may start, or None for any time."""
    if at is None:
        if until is not None:
            raise click.UsageError("--until needs --at")
        return None

    start = _parse_time(at, after=now, option="--at")
    end = start + _WINDOW if until is None else _parse_time(until, after=start, option="--until")
    return start, end


def _parse_time(text: str, *, after: datetime, option: str) -> datetime:
    """Parse a time in this machine's zone, unless it names one. Without a date, it is the next such time of day."""
    try:
        if re.fullmatch(r"[0-9]{1,2}:[0-9]{2}", text):
            local = datetime.combine(after.astimezone().date(), time.fromisoformat(text.zfill(5)))
            if local.astimezone() <= after:
                local += timedelta(days=1)
            return local.astimezone()
        parsed = datetime.fromisoformat(text).astimezone() if ":" in text else None
    except ValueError, OverflowError:
        parsed = None

    if parsed is None:
        raise click.BadParameter("write 22:00, '2030-01-31 22:00' or 2030-01-31T22:00Z", param_hint=option)
    if parsed <= after:
        raise click.BadParameter(f"it must be after {after.astimezone():%Y-%m-%d %H:%M %Z}", param_hint=option)
    return parsed


def _parse_soak(text: str | None) -> int | None:
    if text is None:
        return None
    try:
        seconds = to_seconds(text)
    except ValueError:
        raise click.BadParameter(f"{text!r} is no duration; write 30s, 10m or 2h", param_hint="--soak") from None
    if not 1 <= seconds <= _LONGEST_SOAK_S:
        raise click.BadParameter("give between 1s and a week", param_hint="--soak")
    return round(seconds)
