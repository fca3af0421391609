"""Finds the settings of two devices that do not work together. `check` reports all of them, and a plan the new ones."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.access.operational.health import normalize_address
from gitops_ctl.devices.consequences.links import End, Link
from gitops_ctl.devices.consequences.switch import Address, Interface, Setting, Switch
from gitops_ctl.devices.consequences.vlans import format_vlan_set

_POINT_TO_POINT_PREFIXES: Final = ("/30", "/31", "/126", "/127")
"""Two devices that have addresses in a subnet of this size are the ends of a link."""
_PROTOCOLS: Final = {"active": "LACP", "passive": "LACP", "desirable": "PAgP", "auto": "PAgP", "on": "on", "": "none"}


class Place(NamedTuple):
    """An interface of a device, and the pointer of one of its settings."""

    device: str
    interface: str
    pointer: str

    def __str__(self) -> str:
        return f"{self.device} {self.interface}".strip()


class Disagreement(NamedTuple):
    """A mistake between devices. `place` is where `check` reports it, and `other` what it disagrees with."""

    place: Place
    other: Place
    message: str
    hint: str


class _Owner(NamedTuple):
    device: str
    interface: Interface
    address: Address

    @property
    def place(self) -> Place:
        return Place(self.device, self.interface.name, self.address.pointer)


_Owners = Mapping[str, Sequence[_Owner]]


def list_routed_disagreements(switches: Mapping[str, Switch]) -> Iterator[Disagreement]:
    """Yield duplicate addresses and router IDs, wrong BGP remote AS numbers, and small subnets whose ends differ."""
    owners: dict[str, list[_Owner]] = defaultdict(list)
    for name, switch in switches.items():
        for interface in switch.interfaces:
            if interface.is_shut:
                continue
            for address in interface.addresses:
                owners[address.ip].append(_Owner(name, interface, address))

    yield from _check_addresses(owners.values())
    yield from _check_router_ids(switches)
    for name in switches:
        yield from _check_neighbors(name, switches, owners)
    for near, far in _find_point_to_point(owners):
        ours = _list_routed_settings(near.interface)
        yield from _compare_ends(near.place, ours, far.place, _list_routed_settings(far.interface))


def list_link_disagreements(links: Iterable[Link]) -> Iterator[Disagreement]:
    """Yield the settings in which the ends of a cable differ. A member of a port channel has those of its channel."""
    for link in links:
        near = link.near
        far = link.far
        if all(end.pointer and not end.settings.is_shut for end in (near, far)):
            ours = Place(near.device, near.interface, "")
            theirs = Place(far.device, far.interface, "")
            yield from _compare_ends(ours, _list_settings(near, far), theirs, _list_settings(far, near))


def _check_addresses(owners: Iterable[Sequence[_Owner]]) -> Iterator[Disagreement]:
    for group in owners:
        if len(group) <= 1:
            continue
        by_vrf: dict[str, list[_Owner]] = defaultdict(list)
        for owner in group:
            by_vrf[owner.interface.vrf].append(owner)
        for *others, last in by_vrf.values():
            if others and not all(owner.address.is_anycast for owner in (*others, last)):
                users = format_list([str(owner.place) for owner in others])
                message = f"{last.place} has the address {last.address.ip} of {users}"
                hint = "change one address; if they are meant to share it, write anycast in each description"
                yield Disagreement(last.place, others[-1].place, message, hint)


def _check_router_ids(switches: Mapping[str, Switch]) -> Iterator[Disagreement]:
    first: dict[tuple[str, str], Place] = {}
    for name, switch in switches.items():
        for protocol, setting in switch.routing.router_ids.items():
            place = Place(name, "", setting.pointer)
            if (other := first.setdefault((protocol, setting.value), place)) != place:
                message = f"{name} has the router ID {setting.value} of {other.device} for {protocol}"
                yield Disagreement(place, other, message, "give each device its own router ID")


def _check_neighbors(name: str, switches: Mapping[str, Switch], owners: _Owners) -> Iterator[Disagreement]:
    """Yield each BGP neighbor whose remote AS is not that of the device with its address."""
    for neighbor in switches[name].routing.neighbors:
        ends = owners.get(normalize_address(neighbor.address), ())
        # The two ends may be in VRFs of different names.
        ends = [end for end in ends if end.interface.vrf == neighbor.vrf] or ends
        peers = [end.device for end in ends if end.device != name and switches[end.device].routing.as_number]
        numbers = {switches[peer].routing.as_number for peer in peers}
        numbers |= {session.local_as for peer in peers for session in switches[peer].routing.neighbors}
        if peers and neighbor.remote_as.value not in numbers:
            message = (
                f"{name} expects AS {neighbor.remote_as.value} at {neighbor.address}, "
                f"but {peers[0]} is in AS {switches[peers[0]].routing.as_number}"
            )
            hint = "correct the remote AS, or the neighbor's address"
            yield Disagreement(Place(name, "", neighbor.remote_as.pointer), Place(peers[0], "", ""), message, hint)


def _find_point_to_point(owners: _Owners) -> Iterator[tuple[_Owner, _Owner]]:
    """Yield the two ends of each link that a subnet of at most four addresses implies.

    The other end is found by its address, because its mask may be the mistake. A loopback is no end.
    """
    addresses = (owner.address for group in owners.values() for owner in group)
    subnets = dict.fromkeys(item.value.network for item in addresses if item.text.endswith(_POINT_TO_POINT_PREFIXES))
    for subnet in subnets:
        if subnet.num_addresses > 4:
            continue
        inside = (owner for address in subnet for owner in owners.get(str(address), ()))
        ends = [owner for owner in inside if owner.address.value.network.num_addresses > 1]
        if len(ends) == 2 and ends[0].device != ends[1].device:
            yield ends[0], ends[1]


def _compare_ends(
    near: Place, ours: Mapping[str, Setting], far: Place, theirs: Mapping[str, Setting]
) -> Iterator[Disagreement]:
    for name in ours:
        if name not in theirs or ours[name].value == theirs[name].value:
            continue
        message = (
            f"the ends of a link differ in their {name}: {near} has {ours[name].value}, {far} has {theirs[name].value}"
        )
        place = near._replace(pointer=ours[name].pointer)
        other = far._replace(pointer=theirs[name].pointer)
        yield Disagreement(place, other, message, f"give both ends the same {name}")


def _list_routed_settings(interface: Interface) -> dict[str, Setting]:
    subnets = {}
    for version in (4, 6):
        if own := [address for address in interface.addresses if address.value.version == version]:
            networks = ", ".join(sorted({str(address.value.network) for address in own}))
            subnets[f"IPv{version} subnet"] = Setting(networks, own[0].pointer)
    return {**subnets, **interface.settings}


def _list_settings(end: End, far: End) -> dict[str, Setting]:
    """Return what the far end must have too. The mode is the one that DTP gives a dynamic port."""
    assert end.switch is not None
    port = end.settings
    pointer = end.switch.channels.get(port.channel, end.pointer)
    settings = {
        "MTU": Setting(str(port.mtu), f"{pointer}/mtu"),
        "bundling": Setting(_PROTOCOLS.get(port.channel_mode, "none"), f"{end.pointer}/port_channel_mode"),
    }
    if port.mode == "routed":
        interface = end.switch.find_interface(end.interface)
        return settings | (_list_routed_settings(interface) if interface else {})

    pointer += "/switchport"
    settings["switchport mode"] = Setting("trunk" if end.is_trunk(far) else "access", f"{pointer}/mode")
    if not end.is_trunk(far):
        return settings | {"access VLAN": Setting(str(port.access_vlan), f"{pointer}/access_vlan")}
    settings["native VLAN"] = Setting(str(port.native_vlan), f"{pointer}/trunk_native_vlan_id")
    # A port without settings allows all VLANs, and leaves the choice to its far end.
    if port.is_list_known and port.is_configured:
        settings["trunk VLANs"] = Setting(format_vlan_set(port.allowed), f"{pointer}/trunk_allowed_vlans")
    return settings
