"""The values that a switch may have although Git does not."""

from tests.support.devices.campus.differences import list_differences
from tests.support.devices.campus.hosts import Campus
from tests.support.devices.campus.network import SWITCHES, CampusNetwork, SwitchSettings
from tests.support.devices.campus.preview import list_staying


class ExtraValues:
    """Those that a preview said would stay, and the VLANs that IOS creates for an access port in an undefined VLAN."""

    def __init__(self, network: CampusNetwork) -> None:
        self._network = network
        self._staying: dict[str, set[tuple]] = {name: set() for name in SWITCHES}
        self._undefined: dict[str, set[int | None]] = {name: set() for name in SWITCHES}

    def note_staying(self, preview: str) -> None:
        for name, key in list_staying(preview):
            self._staying[name].add(key)

    def note_undefined(self, declared: Campus) -> None:
        for name, switch in declared.items():
            self._undefined[name] |= {port.access_vlan for port in switch.ports.values()} - switch.vlans.keys()

    def list_created(self, name: str) -> set[tuple]:
        """Return the keys of the created VLANs. Only they lack a name, so a VLAN that was not deleted is still found."""
        running = self._network.read(name).vlans
        return {("vlan", vlan) for vlan in self._undefined[name] if running.get(vlan) == ""}

    def add_vlans(self, declared: Campus) -> Campus:
        """Add the extra VLANs to what Git says, without a name, and return it."""
        for name, switch in declared.items():
            keys = self._list_keys(name)
            extra = {vlan: "" for vlan in self._network.read(name).vlans if ("vlan", vlan) in keys}
            switch.vlans = extra | switch.vlans
        return declared

    def compare_with_git(self, name: str, declared: SwitchSettings) -> set[tuple]:
        """Return the keys of the values that differ, except the extra ones."""
        extra = self._list_keys(name) - declared.list_values().keys()
        return list_differences(self._network.read(name), declared) - extra

    def _list_keys(self, name: str) -> set[tuple]:
        return self._staying[name] | self.list_created(name)
