"""Names the devices for which a configuration waits, in the message of its grant. No I/O.

Each new message costs a status write. In a long queue, naming every holder would rewrite all waiting objects at each
step of a rollout. So a long queue, or one with a large commit, names only the holders that stay: a canary, an upgrade,
and a write that is slow or gets no answer.
"""

from collections.abc import Callable, Collection

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.devices.config.model import ConfigState
from gitops_ctl.devices.config.plan.state import SLOW_WRITE, FleetState, has_expired, holds_slot


class HolderNames:
    """Formats the holders of slots for the configurations that wait."""

    def __init__(self, fleet: FleetState, *, is_queue_long: bool) -> None:
        self._names_all = not is_queue_long
        self._silent = {
            config.device: config.silent_until for config in fleet.configs if config.silent_until and config.is_changing
        }

        slow = {config.device for config in fleet.configs if _is_slow(config, fleet)}
        upgrading = {key for key, device in fleet.devices.items() if device.is_upgrading}
        self._staying = self._silent.keys() | slow | upgrading

    def format_after(self, list_holders: Callable[[], Collection[NamespacedName]]) -> str:
        """Return `, after NAMES` for the holders that are to be named, or "". They are listed only if one may be."""
        if not self._names_all and not self._staying:
            return ""
        named = [device for device in list_holders() if self._names_all or device in self._staying]
        return f", after {self.format(named)}" if named else ""

    def format(self, holders: Collection[NamespacedName]) -> str:
        """Return the names of the holders. Those that do not answer come first, and say until when they stay."""
        silent = [
            f"{device.name} (which does not answer, and keeps its turn until about {self._silent[device]})"
            for device in sorted(self._silent.keys() & holders)
        ]
        others = sort_names(device.name for device in holders if device not in self._silent)
        return format_list([*silent, *others], limit=3)


def _is_slow(config: ConfigState, fleet: FleetState) -> bool:
    return config.grant is not None and holds_slot(config) and has_expired(config.grant.since, fleet.now, SLOW_WRITE)


def describe_dead(device: NamespacedName, cause: str) -> str:
    """Say that a write waits for a device that has not come back from `cause`, and how to end that wait."""
    commands = f"`gitops-ctl device replace {device.name}` or `gitops-ctl device retire {device.name}`"
    return f"waiting for {device.name}, which has not come back from {cause}; if it is dead, run {commands}"
