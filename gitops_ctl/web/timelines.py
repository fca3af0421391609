"""Compute the rollout timelines of `report` and `ui`, which the macro `timeline` renders."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.model.names import ROLLOUT_ENDED_PHASES
from gitops_ctl.devices.upgrades.explain.progress import describe_device

_PARTS: Final = {
    "startTime": ("prepares", "#8c959f"),
    "installStartTime": ("installs", "#0969da"),
    "activationStartTime": ("activates", "#8250df"),
    "rollbackStartTime": ("rolls back", "#c5303a"),
}
"""Label and color of the part that starts at each of an upgrade's timestamps."""
_SOAK: Final = ("soaks", "#1a7f37")
_FAILED: Final = ("failed", "#82071e")
_CANCELLED: Final = ("cancelled", "#57606a")
_FAILED_STEPS: Final = frozenset({"Failed", "PreflightFailed", "ValidationFailed", "RolledBack", "RebootTimeout"})
_END: Final = "completionTime"


@dataclass(frozen=True, slots=True)
class _Bar:
    label: str
    color: str
    begins: datetime
    ends: datetime


@dataclass(frozen=True, slots=True)
class TimelineBlock:
    """A bar on a rollout's timeline, for one stage of a device's upgrade. `left` and `width` are percentages."""

    title: str
    color: str
    left: float
    width: float


@dataclass(frozen=True, slots=True)
class TimelineRow:
    """One device on a rollout's timeline: its name, its status and the bars of its upgrade stages."""

    name: str
    status: str
    blocks: tuple[TimelineBlock, ...]


@dataclass(frozen=True, slots=True)
class RolloutTimeline:
    """The timeline chart of a rollout: its summary, the title and device rows of each wave, and the time span."""

    summary: JsonObject
    waves: tuple[tuple[str, tuple[TimelineRow, ...]], ...]
    period: str
    legend: tuple[tuple[str, str], ...] = (*_PARTS.values(), _SOAK, _FAILED, _CANCELLED)


def build_timelines(items: Sequence[JsonObject], *, generated: str) -> list[RolloutTimeline]:
    """Build a timeline for each rollout.

    Args:
        items: the summaries from `status`.
        generated: when the state was read. Unfinished bars end at this time.
    """
    return [_build_timeline(item, _parse_time(generated)) for item in items]


def _build_timeline(item: JsonObject, now: datetime | None) -> RolloutTimeline:
    devices = [(device, tuple(_list_bars(device, now))) for device in get_objects(item, "devices")]
    if not devices:
        return RolloutTimeline(item, (), "")
    every = [bar for _, bars in devices for bar in bars]
    first = min((bar.begins for bar in every), default=None)
    last = max((bar.ends for bar in every), default=None)
    rows = [(device.get("wave"), _build_row(device, bars, first, last)) for device, bars in devices]
    waves = tuple(
        (get_str(wave, "text"), tuple(row for number, row in rows if number == wave.get("wave")))
        for wave in get_objects(item, "waves")
    )
    return RolloutTimeline(item, waves, f"{_format_time(first)} to {_format_time(last)}" if every else "")


def _build_row(device: JsonObject, bars: Sequence[_Bar], first: datetime | None, last: datetime | None) -> TimelineRow:
    labels = [get_str(device, "phase"), get_str(device, "reason")]
    if get_str(device, "phase") == "Running" or get_str(device, "abortTimerEndsAt") or device.get("step") == "Prepared":
        labels.append(describe_device(device))
    blocks = () if first is None or last is None else tuple(_place_bar(bar, first, last) for bar in bars)
    return TimelineRow(get_str(device, "device"), ": ".join(dict.fromkeys(filter(None, labels))), blocks)


def _place_bar(bar: _Bar, first: datetime, last: datetime) -> TimelineBlock:
    whole = max((last - first).total_seconds(), 1.0)
    return TimelineBlock(
        title=f"{bar.label}: {_format_time(bar.begins)} to {_format_time(bar.ends)}",
        color=bar.color,
        left=min(100 * (bar.begins - first).total_seconds() / whole, 99.5),
        width=max(100 * (bar.ends - bar.begins).total_seconds() / whole, 0.5),
    )


def _list_bars(device: JsonObject, now: datetime | None) -> Iterator[_Bar]:
    """Yield a timeline bar for each started stage of a device's upgrade, then for the time after the upgrade.

    A stage that is still running ends at `now`.
    """
    times = {get_str(item, "what"): _parse_time(get_str(item, "at")) for item in get_objects(device, "times")}
    end = times.get(_END) or now
    begins = [(name, timestamp) for name in _PARTS if (timestamp := times.get(name)) is not None]
    if end is None or not begins:
        return
    for (name, start), until in zip(begins, [*(timestamp for _, timestamp in begins[1:]), end], strict=True):
        yield _Bar(*_PARTS[name], start, max(start, until))
    soaked = _find_soak_bar(device, times.get(_END), now)
    if soaked is not None:
        yield soaked


def _find_soak_bar(device: JsonObject, ended: datetime | None, now: datetime | None) -> _Bar | None:
    """Return the timeline bar for the time after a device's upgrade `ended`, or None if there is no such time.

    It lasts until the device's final phase in the rollout, or `now`. It is labeled as soaking, failed or cancelled.
    """
    phase = get_str(device, "phase")
    until = _parse_time(get_str(device, "since")) if phase in ROLLOUT_ENDED_PHASES else now
    if ended is None or until is None or until <= ended:
        return None
    if phase in ("Failed", "Blocked") or get_str(device, "step") in _FAILED_STEPS:
        return _Bar(*_FAILED, ended, until)
    return _Bar(*(_CANCELLED if phase in ("Cancelling", "Cancelled") else _SOAK), ended, until)


def _parse_time(text: str) -> datetime | None:
    try:
        return from_rfc3339(text) if text else None
    except ValueError:
        return None


def _format_time(timestamp: datetime | None) -> str:
    return "" if timestamp is None else f"{timestamp:%Y-%m-%d %H:%M:%S}"
