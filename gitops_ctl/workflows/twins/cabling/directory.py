"""Finds the twins and their ports by the names that people and switches give them. No I/O."""

from collections.abc import Sequence, Set
from functools import cache

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.devices.access.operational.model import ObservedNeighbor
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import expand_interface_type
from gitops_ctl.devices.model.interfaces import is_physical_port, is_same_interface, split_interface
from gitops_ctl.devices.model.neighbors import Announcement, DeviceAliases, DeviceDirectory
from gitops_ctl.workflows.twins.cabling.records import TABLE, TwinPorts


class TwinDirectory:
    """The twins of one folder. A name matches in any letter case, and with or without its domain."""

    def __init__(self, twins: Sequence[TwinPorts]) -> None:
        self.twins = {twin.name: twin for twin in twins}
        aliases = (DeviceAliases((build_object_name(twin.hostname),), addresses=twin.addresses) for twin in twins)
        self._directory = DeviceDirectory(zip(self.twins, aliases, strict=True))
        self._find_announced = cache(self._directory.find)

        self._by_number: dict[tuple[str, str], list[str]] = {}
        for twin in twins:
            for name in twin.interfaces:
                self._by_number.setdefault((twin.name, split_interface(name)[1]), []).append(name)

    def find(self, name: str) -> Set[str]:
        """Return the twins that a name may stand for."""
        if name.lower() in self.twins:
            return {name.lower()}
        return self._find_announced(Announcement(name)) if name else set()

    def find_neighbor(self, neighbor: ObservedNeighbor) -> Set[str]:
        """Return the twins that a neighbor may be, also by its addresses."""
        if neighbor.source == TABLE:
            return self.find(neighbor.id)
        return self._find_announced(Announcement(neighbor.id, neighbor.role, addresses=neighbor.addresses))

    def find_interface(self, twin: str, port: str) -> str:
        """Return the full name for one such as `Gig 1/0/1`, or "". A subinterface stands for its port."""
        wanted = port.partition(".")[0]
        kind, number = split_interface(wanted)
        numbered = self._by_number.get((twin, number), [])
        if not kind:  # `1/0/1` is clear as long as only one port has that number
            return numbered[0] if "/" in number and len(numbered) == 1 else ""

        found = [name for name in numbered if is_same_interface(name, wanted)]
        if len(found) != 1:
            found = [name for name in numbered if name == expand_port(wanted)]
        return found[0] if found else ""

    def has_port(self, name: str, port: str) -> bool:
        """Return True if two texts name a twin and one of its Ethernet ports."""
        return any(is_physical_port(self.find_interface(twin, port)) for twin in self.find(name))


def expand_port(port: str) -> str:
    """Return the name of a port with its type written in full, if that is known."""
    kind, number = split_interface(port)
    full = expand_interface_type(kind) if kind else ""
    return full + number if full else port
