"""Finds mistakes between devices, such as an address that two of them have, or a link whose ends differ. No I/O.

These are warnings: a setting that the data does not declare is taken to have its default, but may be set by hand.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.access.operational.health import normalize_address
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.model.graph import GRAPH_KEY, parse_graph
from gitops_ctl.devices.model.interfaces import is_same_interface
from gitops_ctl.devices.model.names import DEVICE_KIND, POLICY_KEY
from gitops_ctl.devices.yang.links import DeviceLinks, LinkAddress, LinkEnd, LinkSetting
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.model import ResolvedDevice, build_problem

_POINT_TO_POINT_ADDRESSES: Final = 4
"""Two devices that have addresses in a subnet of this size are the ends of a link."""


class Cable(NamedTuple):
    """A declared link. The devices are the names of CiscoDevices."""

    device: str
    interface: str
    peer: str
    peer_interface: str


class _Device(NamedTuple):
    data: ResolvedDevice
    links: DeviceLinks


class _End(NamedTuple):
    device: _Device
    interface: LinkEnd

    def __str__(self) -> str:
        return f"{self.device.data.name} {self.interface.name}"


class _Owner(NamedTuple):
    end: _End
    address: LinkAddress


def list_cables(documents: Iterable[Document]) -> list[Cable]:
    """Return the cables that the fleet policy's topology graph declares between CiscoDevices among `documents`.

    Links of a routing protocol are left out. The list is empty if a graph is invalid.
    """
    names = {}
    graphs = []
    for document in documents:
        if document.id.kind == DEVICE_KIND:
            identity = view_as(CiscoDevice, document.tree).spec.physical_identity or ""
            names[identity.strip().lower()] = document.id.name
        elif document.id.kind == "ConfigMap" and get_str(document.tree, "data", POLICY_KEY):
            graphs.append(get_str(document.tree, "data", GRAPH_KEY))
    try:
        links = [link for text in graphs if text for link in parse_graph(text).links]
    except Refused:
        return []  # the rule of the ConfigMap reports it
    known = (link for link in links if link.local in names and link.peer in names and not link.protocol)
    return [Cable(names[link.local], link.interface, names[link.peer], link.remote_interface) for link in known]


def check_links(resolved: Sequence[ResolvedDevice], cables: Iterable[Cable]) -> list[Diagnostic]:
    """Warn of duplicate addresses and router IDs, wrong BGP remote AS numbers, and links whose ends differ.

    `resolved` has the devices of one project. A line of data that many devices share is reported once.
    """
    devices = {
        device.object_name: _Device(device, build_profile(device.driver).dialect.read_links(device.configuration))
        for device in resolved
    }
    owners: dict[str, list[_Owner]] = defaultdict(list)
    for device in devices.values():
        for interface in device.links.interfaces:
            for address in interface.addresses:
                owners[str(address.value.ip)].append(_Owner(_End(device, interface), address))
    links = {}
    for ends in (*_find_cabled(devices, cables), *_find_point_to_point(owners)):
        links[frozenset(map(str, ends))] = ends
    found = (
        *_check_addresses(owners.values()),
        *_check_router_ids(devices.values()),
        *(problem for device in devices.values() for problem in _check_neighbors(device, owners)),
        *(problem for ends in links.values() for problem in _compare_ends(*ends)),
    )
    return list({(problem.place, problem.hint): problem for problem in reversed(found)}.values())


def _warn(device: _Device, pointer: str, message: str, hint: str) -> Diagnostic:
    origin = device.data.find_origin(pointer)
    return build_problem(message, origin, code=ErrorCode.DEVICES_DISAGREE, hint=hint, severity="warning")


def _check_addresses(owners: Iterable[Sequence[_Owner]]) -> Iterator[Diagnostic]:
    for group in owners:
        by_vrf: dict[str, list[_Owner]] = defaultdict(list)
        for owner in group:
            by_vrf[owner.end.interface.vrf].append(owner)
        for *others, last in by_vrf.values():
            if others and not all(owner.address.is_anycast for owner in (*others, last)):
                users = format_list([str(owner.end) for owner in others])
                message = f"{last.end} has the address {last.address.value.ip} of {users}"
                hint = "change one address; if they are meant to share it, write anycast in each description"
                yield _warn(last.end.device, last.address.pointer, message, hint)


def _check_router_ids(devices: Iterable[_Device]) -> Iterator[Diagnostic]:
    first: dict[tuple[str, str], str] = {}
    for device in devices:
        for protocol, setting in device.links.router_ids.items():
            if (other := first.setdefault((protocol, setting.value), device.data.name)) != device.data.name:
                message = f"{device.data.name} has the router ID {setting.value} of {other} for {protocol}"
                yield _warn(device, setting.pointer, message, "give each device its own router ID")


def _check_neighbors(device: _Device, owners: dict[str, list[_Owner]]) -> Iterator[Diagnostic]:
    """Warn of a BGP neighbor whose remote AS is not that of the device with its address."""
    for neighbor in device.links.neighbors:
        ends = [owner.end for owner in owners.get(normalize_address(neighbor.address), ())]
        # The two ends may be in VRFs of different names.
        ends = [end for end in ends if end.interface.vrf == neighbor.vrf] or ends
        peers = [end.device for end in ends if end.device is not device and end.device.links.as_number]
        numbers = {peer.links.as_number for peer in peers}
        numbers |= {session.local_as for peer in peers for session in peer.links.neighbors}
        if peers and neighbor.remote_as.value not in numbers:
            message = (
                f"{device.data.name} expects AS {neighbor.remote_as.value} at {neighbor.address}, "
                f"but {peers[0].data.name} is in AS {peers[0].links.as_number}"
            )
            yield _warn(device, neighbor.remote_as.pointer, message, "correct the remote AS, or the neighbor's address")


def _find_cabled(devices: dict[str, _Device], cables: Iterable[Cable]) -> Iterator[tuple[_End, _End]]:
    """Yield the ends of each declared cable. For a member of a port channel, the end is the channel."""

    def find(name: str, port: str) -> _End | None:
        interfaces = devices[name].links.interfaces if name in devices else ()
        found = next((item for item in interfaces if is_same_interface(item.name, port)), None)
        if found is None:
            return None
        return find(name, found.channel) if found.channel else _End(devices[name], found)

    for cable in cables:
        if (near := find(cable.device, cable.interface)) and (far := find(cable.peer, cable.peer_interface)):
            yield near, far


def _find_point_to_point(owners: dict[str, list[_Owner]]) -> Iterator[tuple[_End, _End]]:
    """Yield the two ends of each link that a subnet of at most four addresses implies.

    The other end is found by its address, because its mask may be the mistake. A loopback is no end.
    """
    for subnet in dict.fromkeys(owner.address.value.network for group in owners.values() for owner in group):
        if 1 < subnet.num_addresses <= _POINT_TO_POINT_ADDRESSES:
            inside = (owner for address in subnet for owner in owners.get(str(address), ()))
            ends = [owner.end for owner in inside if owner.address.value.network.num_addresses > 1]
            if len(ends) == 2 and ends[0].device is not ends[1].device:
                yield ends[0], ends[1]


def _compare_ends(near: _End, far: _End) -> Iterator[Diagnostic]:
    ours = _list_settings(near.interface)
    theirs = _list_settings(far.interface)
    for name in (name for name in ours if name in theirs and ours[name].value != theirs[name].value):
        message = (
            f"the ends of a link differ in their {name}: {near} has {ours[name].value}, {far} has {theirs[name].value}"
        )
        yield _warn(near.device, ours[name].pointer, message, f"give both ends the same {name}")


def _list_settings(interface: LinkEnd) -> dict[str, LinkSetting]:
    subnets = {}
    for version in (4, 6):
        if own := [address for address in interface.addresses if address.value.version == version]:
            networks = ", ".join(sorted({str(address.value.network) for address in own}))
            subnets[f"IPv{version} subnet"] = LinkSetting(networks, own[0].pointer)
    return {**subnets, **interface.settings}
