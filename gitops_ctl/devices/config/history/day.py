"""Selects the history entries that tell what ran on a device on one day. No I/O."""

from collections.abc import Sequence
from datetime import datetime

from gitops_ctl.devices.config.history.model import DeviceChange


def select_period(changes: Sequence[DeviceChange], *, start: datetime, end: datetime) -> list[DeviceChange]:
    """Return the entries of a period, and for each device the earlier ones back to the write that it started with.

    `changes` and the result have the newest first.
    """
    selected = {change for change in changes if start <= change.entry.at < end}
    for device in {change.device for change in changes}:
        selected.update(list_since_write([item for item in changes if item.device == device and item.entry.at < start]))
    return [change for change in changes if change in selected]


def list_since_write(changes: Sequence[DeviceChange]) -> Sequence[DeviceChange]:
    """Return one device's entries, the newest first, back to its last write of a commit that was not undone."""
    undone = set()
    for index, change in enumerate(changes):
        origin = change.entry.origin
        if origin.trigger == "Undo":
            undone.add(origin.commit)
        elif origin.trigger == "Change" and origin.commit not in undone:
            return changes[: index + 1]
    return changes
