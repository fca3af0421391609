"""The VLANs that IOS creates by itself, when Git puts an access port into a VLAN that it does not define."""

from tests.support.devices.campus.hosts import Campus
from tests.support.devices.campus.network import SWITCHES, CampusNetwork


class CreatedVlans:
    def __init__(self, network: CampusNetwork) -> None:
        self._network = network
        self._undefined: dict[str, set[int | None]] = {name: set() for name in SWITCHES}

    def note_undefined(self, declared: Campus) -> None:
        for name, switch in declared.items():
            self._undefined[name] |= {port.access_vlan for port in switch.ports.values()} - switch.vlans.keys()

    def list_keys(self, name: str) -> set[tuple]:
        """Return the keys of those on a switch. Only they lack a name, so a VLAN that was not deleted is still found."""
        running = self._network.read(name).vlans
        return {("vlan", vlan) for vlan in self._undefined[name] if running.get(vlan) == ""}
