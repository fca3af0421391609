"""The rows of the device table, and their order. No I/O."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Final

from gitops_ctl.api.write_holds import HOLD_REASONS, WriteHold
from gitops_ctl.core.ids import split_numbers
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.config.explain.reachability import UNKNOWN_REACHABILITY
from gitops_ctl.devices.config.job import find_write_hold
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.jobs.holds import HELD
from gitops_ctl.jobs.state import Key
from gitops_ctl.kube import resources
from gitops_ctl.web.snapshot import Snapshot

DEFAULT_ORDER: Final = "state"
_RANKS: Final = {"False": 0, "neutral": 2, "True": 3}
"""Worst first. Any other value is shown in yellow."""
_ENFORCING: Final = {"revert": "enforced", "pause": "paused"}


@dataclass(frozen=True)
class DeviceRow:
    """A row of the device table: the summaries of a CiscoDevice and of its configurations.

    `device` is empty if configurations name the device but no CiscoDevice is visible. `hold` is the pause or the
    suspended Sync that stops its writes.
    """

    key: Key
    device: JsonObject
    configs: tuple[JsonObject, ...]
    can_list_configs: bool = True
    groups: tuple[str, ...] = ()
    hold: WriteHold | None = None

    @cached_property
    def status(self) -> JsonObject:
        """The worst summary among the device's configurations and, if it has failed, its CiscoDevice.

        The phase of a CiscoDevice tells whether it can be upgraded or run Pods, so only its errors count here. With
        neither, the result is a neutral placeholder.
        """
        parts = [{**config, "state": HELD} if get_str(config, "reason") == HELD else config for config in self.configs]
        if get_str(self.device, "ready") == "False":
            parts.append({**self.device, "state": get_str(self.device, "reason")})
        unmanaged: JsonObject = {"ready": "neutral", "state": "NoConfiguration" if self.can_list_configs else "Unknown"}
        return min(parts, key=_rank_state, default=unmanaged)

    @property
    def is_in_sync(self) -> bool:
        return get_str(self.status, "ready") == "True" and not any(config["differenceCount"] for config in self.configs)

    @property
    def state(self) -> str:
        return get_str(self.status, "state") or "Pending"

    @cached_property
    def enforcing(self) -> str:
        """Whether the device gets what Git has: `enforced`, `compared`, `paused` or `mixed`; "" without configurations."""
        words = {_ENFORCING.get(get_str(config, "driftPolicy"), "compared") for config in self.configs}
        if self.hold and "enforced" in words:
            return "paused"
        return "mixed" if len(words) > 1 else "".join(words)

    @cached_property
    def reachability(self) -> JsonObject:
        parts = (get_object(config, "reachability") for config in self.configs)
        return min(parts, key=_rank, default=UNKNOWN_REACHABILITY)

    @property
    def zone(self) -> str:
        return " / ".join(filter(None, (get_str(self.device, "region"), get_str(self.device, "zone"))))

    @property
    def site(self) -> str:
        return get_str(self.device, "site") or self.zone

    @property
    def model(self) -> str:
        """The device's product ID as `onboard` read it, or else the family that the worker reports, such as `C9000`."""
        return get_str(self.device, "model") or get_str(self.last_read, "devicePlatform")

    @property
    def serial(self) -> str:
        return get_str(self.device, "identity")

    @property
    def release(self) -> str:
        return get_str(self.last_read, "deviceRelease")

    @cached_property
    def last_read(self) -> JsonObject:
        """The summary of the configuration that was compared with the device most recently."""
        return max(self.configs, key=lambda config: get_str(config, "lastDeviceCheck"), default=EMPTY)

    @property
    def last_check(self) -> str:
        """The oldest time among the last checks of the device's configurations; empty if one was never checked."""
        return min((get_str(config, "lastDeviceCheck") for config in self.configs), default="")

    @property
    def pending(self) -> int | None:
        if not self.configs or any(config.get("pending") is None for config in self.configs):
            return None
        return sum(get_int(config, "pending") for config in self.configs)

    def describe(self) -> str:
        """Return the text that the filter searches."""
        place = ("/".join(self.key), get_str(self.device, "address"), self.site, self.zone, *self.groups)
        state = (self.state, get_str(self.status, "reason"), self.enforcing)
        return " ".join((*place, self.model, self.release, self.serial, *state))


def _rank(part: JsonObject) -> int:
    return _RANKS.get(get_str(part, "ready"), 1)


def _rank_state(part: JsonObject) -> tuple[int, bool]:
    """Rank as `_rank` does. Among the ready ones, reported drift and a partial comparison come first."""
    return _rank(part), get_str(part, "state") == ConfigReason.IN_SYNC and not part.get("differenceCount")


def sort_keys(keys: Iterable[Key]) -> list[Key]:
    """Sort (namespace, name) keys by name in natural order, so that sw2 comes before sw10."""
    return sorted(keys, key=lambda key: (split_numbers(key[1]), key))


def _order_text(text: str) -> tuple[bool, tuple[str | int, ...]]:
    return not text, split_numbers(text.casefold())


_SORT_KEYS: Final[Mapping[str, Callable[[DeviceRow], Any]]] = {
    "name": lambda row: split_numbers(row.key[1]),
    "state": lambda row: (_rank_state(row.status), get_str(row.status, "state")),
    "reachable": lambda row: (_rank(row.reachability), get_str(row.reachability, "text")),
    "pending": lambda row: 1 if row.pending is None else -row.pending,
    "enforcing": lambda row: (not row.enforcing, row.enforcing),
    "site": lambda row: _order_text(row.site),
    "zone": lambda row: _order_text(row.zone),
    "group": lambda row: _order_text(" ".join(row.groups)),
    "model": lambda row: _order_text(row.model),
    "release": lambda row: _order_text(row.release),
    "serial": lambda row: _order_text(row.serial),
    "checked": lambda row: row.last_check,
}
"""Each puts first what a person looks for: failures, the most changes, the oldest release and the oldest check."""


def build_device_rows(snapshot: Snapshot) -> dict[Key, DeviceRow]:
    """Return a table row for each device that has a CiscoDevice or a configuration, sorted by name."""
    kinds = resources.DEVICE_CONFIGS.values()
    devices = snapshot.get_summaries(resources.DEVICE)
    can_list = set(snapshot.forbidden).isdisjoint(kinds)
    configs: dict[Key, list[JsonObject]] = {}
    for config in snapshot.list_summaries(*kinds):
        configs.setdefault((get_str(config, "namespace"), get_str(config, "device")), []).append(config)
    holds = _find_holds(snapshot)
    return {
        key: DeviceRow(key, devices.get(key, EMPTY), tuple(configs.get(key, ())), can_list, hold=holds.get(key))
        for key in sort_keys({*devices, *configs})
    }


def _find_holds(snapshot: Snapshot) -> dict[Key, WriteHold]:
    """Return what stops the writes of each paused device."""
    holds: dict[Key, WriteHold] = {}
    for key, summary in snapshot.config_summaries.items():
        device = (key[0], get_str(summary, "device"))
        if hold := find_write_hold(snapshot.configs[key], snapshot):
            holds[device] = hold
        elif get_str(summary, "reason") in HOLD_REASONS:  # the viewer may not see the Sync
            holds[device] = WriteHold(get_str(summary, "reason"), get_str(summary, "message"))
    return holds


def parse_order(text: str) -> str:
    """Return `text` if it names a sortable column, with `-` in front for the reverse order; otherwise the default."""
    return text if text.removeprefix("-") in _SORT_KEYS else DEFAULT_ORDER


def sort_device_rows(rows: Sequence[DeviceRow], order: str = DEFAULT_ORDER) -> list[DeviceRow]:
    """Return the rows sorted by the column `order`, reversed if it starts with `-`. Equal rows keep their order."""
    return sorted(rows, key=_SORT_KEYS[order.removeprefix("-")], reverse=order.startswith("-"))


def count_states(rows: Iterable[DeviceRow]) -> Counter[tuple[str, str]]:
    """Count the devices by the color and the name of their state, the worst first."""
    return Counter((get_str(row.status, "ready"), row.state) for row in sorted(rows, key=_SORT_KEYS["state"]))
