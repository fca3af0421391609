"""Decides from the cabling which devices must not be in a disruptive change at the same time. No I/O.

CDP and LLDP say who is cabled to whom, but not who is above whom. Two distribution switches share their neighbors just
as two access switches do. So a redundant pair is recognized by its effect: the network is cut in a place where losing
only one of the two would not cut it. The same rule covers three cores, and two switches of a ring.

A path that may carry no traffic must not hide a pair. So hosts and cables to management ports are no path, and the rule
is applied twice: with the neighbors that are not managed, and without them.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence, Set
from functools import cache, lru_cache
from typing import Final, NamedTuple

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.pairs import DevicePair, PairCause, list_gateway_pairs
from gitops_ctl.devices.model.names import OPERATIONS
from gitops_ctl.devices.model.neighbors import (
    Announcement,
    DeviceAliases,
    DeviceDirectory,
)

REDUNDANCY_DOMAIN: Final = f"{OPERATIONS}redundancy-domain"
"""Devices with the same value of this label are a redundant pair, whatever the cabling shows."""
INDEPENDENT_SITE: Final = f"{OPERATIONS}independent-site"
"""Devices that differ in this label are not kept apart for a shared address or name, or for unknown neighbors."""

_Links = Mapping[NamespacedName, Set[NamespacedName]]


class _Place(NamedTuple):
    """What the cabling needs to know of a device: its names, its two labels, its neighbors and its gateways."""

    key: NamespacedName
    hostname: str
    aliases: DeviceAliases
    domain: str
    site: str
    neighbors: frozenset[Announcement] | None
    out_of_band: frozenset[Announcement]
    gateways: frozenset[str] | None


class _Sighting(NamedTuple):
    """A neighbor that `device` sees. `peers` has its key, or several if it is in doubt which device it is."""

    device: NamespacedName
    name: str
    peers: frozenset[NamespacedName]
    is_host: bool
    is_out_of_band: bool


def build_cabling(
    devices: Mapping[NamespacedName, DeviceState], hostnames: Mapping[NamespacedName, str], *, remembers: bool = False
) -> Cabling:
    """Return the graph of the cables between these devices, from their CDP and LLDP neighbors.

    `hostnames` has the name that a device announces, as an object name, if that is known. If it `remembers`, a device
    that is down keeps the cables that it had.
    """
    return _build_once(
        frozenset(
            _Place(
                key,
                hostnames.get(key) or key.name,
                item.aliases,
                item.labels.get(REDUNDANCY_DOMAIN, ""),
                item.labels.get(INDEPENDENT_SITE, ""),
                item.neighbors if remembers or not item.is_remembered else None,
                item.out_of_band,
                item.gateways,
            )
            for key, item in devices.items()
        )
    )


def list_missing(
    devices: Mapping[NamespacedName, DeviceState], hostnames: Mapping[NamespacedName, str]
) -> set[NamespacedName]:
    """Return the devices whose neighbors are not read now, and which no other device has as a neighbor."""
    cabling = build_cabling(devices, hostnames)
    unread = (key for key, device in devices.items() if device.neighbors is None or device.is_remembered)
    return {key for key in unread if not cabling.count_neighbors(key)}


@lru_cache(maxsize=2)
def _build_once(places: frozenset[_Place]) -> Cabling:
    """Build the cabling, or return the last one. A large change is planned once a second, and cables hardly change."""
    return Cabling({place.key: place for place in places})


class Cabling:
    """The graph of the cables between devices, which decides whether some may be disrupted at the same time.

    A switch or router that is not managed is part of it only if several devices see it.

    Attributes:
        pairs: the devices that are kept apart for a shared address or name.
        borders: the devices with a cable to a switch or router that is not managed.
    """

    def __init__(self, devices: Mapping[NamespacedName, _Place]) -> None:
        self._devices = devices
        sightings = list(_list_sightings(devices))
        certain = [item for item in sightings if len(item.peers) == 1 and not item.is_host]
        self._paths = _build_paths(devices, certain)
        self._managed_paths = {
            key: {peer for peer in peers if peer in devices} for key, peers in self._paths.items() if key in devices
        }
        read = (key for key, item in devices.items() if item.neighbors is not None and item.gateways is not None)
        self._known = set(filter(self.count_neighbors, read))
        self.borders = {item.device for item in certain if not item.is_out_of_band and item.peers.isdisjoint(devices)}
        self._host_uplinks = _group_host_uplinks(sightings)

        # The other end of a cable usually settles who a neighbor is. Otherwise each candidate counts as cabled.
        cables = _build_links(_list_ends(certain))
        doubtful = [item for item in sightings if len(item.peers) > 1 and item.peers.isdisjoint(cables[item.device])]
        self._cables = _build_links(_list_ends([*certain, *doubtful])) if doubtful else cables

        self.pairs = _find_pairs(devices, doubtful)
        self._partners: dict[NamespacedName, list[frozenset[NamespacedName]]] = defaultdict(list)
        for pair in self.pairs:
            for member in pair.members:
                self._partners[member].append(pair.members)

    @property
    def links(self) -> _Links:
        """The neighbors of each device, without hosts and the cables to management ports."""
        return self._paths

    def count_neighbors(self, device: NamespacedName) -> int:
        return len(self._paths.get(device, ()))

    def has_partner(self, device: NamespacedName) -> bool:
        """Return True if the device is in one of `pairs`."""
        return bool(self._partners.get(device))

    def is_cabled(self, device: NamespacedName, other: NamespacedName) -> bool:
        """Return True if a cable that can carry traffic joins the two."""
        return other in self._paths.get(device, ())

    def get_site(self, device: NamespacedName) -> str:
        return self._devices[device].site if device in self._devices else ""

    def is_known(self, device: NamespacedName) -> bool:
        """Return True if the device's neighbors and gateways were read, and it has a link that can carry traffic."""
        return device in self._known

    def may_join(self, members: Set[NamespacedName], busy: Set[NamespacedName]) -> bool:
        """Return True if `members`, one device or a declared group, may be disrupted while the `busy` devices are.

        That is always so if none is busy. Otherwise no member may be cabled to a busy device, be its partner or share
        its redundancy domain. The cabling of all must be known, unless they are in independent sites. Losing both must
        also cut off no more than losing `members`.
        """
        if not busy:
            return True
        if any(self._is_tied(member, busy) or self._is_in_doubt(member, busy) for member in members):
            return False
        if (domains := self._list_domains(members)) and not domains.isdisjoint(self._list_domains(busy)):
            return False
        if self._cuts_host(members, busy):
            return False
        return not any(_cuts_network(links, members, busy) for links in (self._paths, self._managed_paths))

    def is_partner(self, device: NamespacedName, down: NamespacedName) -> bool:
        """Return True if `device` stands in for `down`, so that losing both cuts off more than losing either.

        A cable between them does not make it so: an access switch that is off is no partner of the switch above it.
        """
        if any(down in members for members in self._partners.get(device, ())):
            return True
        if self._list_domains([device]) & self._list_domains([down]) or self._cuts_host({device}, {down}):
            return True
        if down in self._devices and self._devices[down].neighbors is None and self._has_lone_gateway(device):
            return self.get_site(device) == self.get_site(down)  # it may be the other gateway
        return any(_backs_up(links, device, down) for links in (self._paths, self._managed_paths))

    def list_joint_partners(self, device: NamespacedName, down: Set[NamespacedName]) -> set[NamespacedName]:
        """Return the devices that are `down` and together leave `device` as the last way, as two of three uplinks do."""
        if len(down) < 2:
            return set()

        other_uplinks = (uplinks - {device} for uplinks in self._host_uplinks.get(device, ()))
        partners = {other for uplinks in other_uplinks if uplinks <= down for other in uplinks}
        for links in (self._paths, self._managed_paths):
            partners.update(_list_backed_up(links, device, down))
        return partners

    def _has_lone_gateway(self, device: NamespacedName) -> bool:
        """Return True if the device has an HSRP or VRRP address, and no partner is known."""
        return device in self._devices and bool(self._devices[device].gateways) and not self.has_partner(device)

    def _is_tied(self, device: NamespacedName, busy: Set[NamespacedName]) -> bool:
        """Return True if the device is cabled to a busy one, or in a pair with it."""
        return any(not others.isdisjoint(busy) for others in (self._cables[device], *self._partners[device]))

    def _is_in_doubt(self, device: NamespacedName, busy: Set[NamespacedName]) -> bool:
        """Return True if the device has a busy one in its site, and the cabling of either is unknown."""
        doubtful = busy - self._known if device in self._known else busy
        return self.get_site(device) in map(self.get_site, doubtful)

    def _cuts_host(self, members: Set[NamespacedName], busy: Set[NamespacedName]) -> bool:
        """Return True if a host of `members` has other uplinks, and all of those lead to busy devices."""
        others = (uplinks - members for member in members for uplinks in self._host_uplinks.get(member, ()))
        return any(uplinks and uplinks <= busy for uplinks in others)

    def _list_domains(self, devices: Collection[NamespacedName]) -> set[str]:
        return {self._devices[key].domain for key in devices if key in self._devices} - {""}


def _list_sightings(devices: Mapping[NamespacedName, _Place]) -> Iterator[_Sighting]:
    """Yield each neighbor of each device. One that is not managed gets a key from its name."""
    by_namespace: dict[str, list[tuple[str, DeviceAliases]]] = defaultdict(list)
    for key, device in devices.items():
        aliases = device.aliases._replace(hostnames=(*device.aliases.hostnames, device.hostname))
        by_namespace[key.namespace].append((key.name, aliases))
    directories = {namespace: DeviceDirectory(entries) for namespace, entries in by_namespace.items()}

    @cache  # many devices see the same neighbor
    def recognize(namespace: str, neighbor: Announcement) -> tuple[frozenset[NamespacedName], bool]:
        managed = directories[namespace].find(neighbor)
        peers = frozenset(NamespacedName(namespace, name) for name in managed or [neighbor.object_name] if name)
        return peers, neighbor.is_host and not managed

    for key, device in devices.items():
        for neighbor in device.neighbors or ():
            peers, is_host = recognize(key.namespace, neighbor)
            yield _Sighting(key, neighbor.name, peers - {key}, is_host, neighbor in device.out_of_band)


def _list_ends(sightings: Iterable[_Sighting]) -> set[tuple[NamespacedName, NamespacedName]]:
    return {(item.device, peer) for item in sightings for peer in item.peers}


def _build_paths(devices: Mapping[NamespacedName, _Place], sightings: Sequence[_Sighting]) -> _Links:
    """Return the links that can carry traffic between two managed devices."""
    ends = _list_ends(sightings)
    cables = _build_links(ends)
    nodes = {key for key, peers in cables.items() if key in devices or len(peers) > 1}

    out_of_band = ends - _list_ends(item for item in sightings if not item.is_out_of_band)
    # A device that was not read may be on a management switch with its management port too.
    unread = {key for key, device in devices.items() if device.neighbors is None}
    out_of_band |= {(key, peer) for peer in {peer for _, peer in out_of_band} for key in cables[peer] & unread}
    unused = _build_links(out_of_band)
    return {key: (cables[key] & nodes) - unused[key] for key in nodes}


def _group_host_uplinks(sightings: Iterable[_Sighting]) -> dict[NamespacedName, set[frozenset[NamespacedName]]]:
    """Return for each device the sets of devices with which it shares a host, such as a server with two uplinks."""
    by_host: dict[NamespacedName, set[NamespacedName]] = defaultdict(set)
    for device, host in _list_ends(item for item in sightings if item.is_host and not item.is_out_of_band):
        by_host[host].add(device)

    by_device: dict[NamespacedName, set[frozenset[NamespacedName]]] = defaultdict(set)
    for uplinks in {frozenset(devices) for devices in by_host.values() if len(devices) > 1}:
        for device in uplinks:
            by_device[device].add(uplinks)
    return by_device


def _find_pairs(devices: Mapping[NamespacedName, _Place], doubtful: Iterable[_Sighting]) -> list[DevicePair]:
    """Return the devices of one site that share a gateway address or may be the same neighbor, each set once."""
    found = list(list_gateway_pairs({key: device.gateways or () for key, device in devices.items()}))
    namesakes = {DevicePair(PairCause.NAME, item.name, item.peers) for item in doubtful}
    found += sorted(namesakes, key=lambda pair: pair.shared)

    pairs: dict[frozenset[NamespacedName], DevicePair] = {}
    for pair in found:
        by_site: dict[str, set[NamespacedName]] = defaultdict(set)
        for member in sorted(pair.members):
            by_site[devices[member].site].add(member)
        for members in map(frozenset, by_site.values()):
            if len(members) > 1:
                pairs.setdefault(members, pair._replace(members=members))
    return list(pairs.values())


def _build_links(pairs: Iterable[tuple[NamespacedName, NamespacedName]]) -> dict[NamespacedName, set[NamespacedName]]:
    links: dict[NamespacedName, set[NamespacedName]] = defaultdict(set)
    for left, right in pairs:
        links[left].add(right)
        links[right].add(left)
    return links


def _cuts_network(links: _Links, members: Set[NamespacedName], busy: Set[NamespacedName]) -> bool:
    """Return True if losing `members` and the `busy` devices cuts off more than losing `members` does."""
    down = members | busy
    neighbors = {peer for member in members for peer in links.get(member, ())} - members
    if any(links[peer] <= down and not links[peer] <= members for peer in neighbors):
        return True
    parts = _count_parts(links, neighbors, down)
    return parts > 1 and parts > _count_parts(links, neighbors, members)


def _backs_up(links: _Links, device: NamespacedName, down: NamespacedName) -> bool:
    """Return True if two neighbors of `down` can reach each other without it, but only through `device`."""
    others = set(links.get(down, ())) - {device}
    return len(others) > 1 and _count_parts(links, others, {down, device}) > _count_parts(links, others, {down})


def _list_backed_up(links: _Links, device: NamespacedName, down: Set[NamespacedName]) -> Iterator[NamespacedName]:
    """Like `_backs_up`, while all of `down` are lost. Those that are cabled to each other count as one."""
    lost = {device, *down}
    if _count_parts(links, set(links.get(device, ())) - lost, lost) < 2:
        return

    for group in _group_by_cable(links, down):
        others = {peer for member in group for peer in links.get(member, ())} - lost
        if len(others) > 1 and _count_parts(links, others, lost) > _count_parts(links, others, down):
            yield from (member for member in group if not others.isdisjoint(links.get(member, ())))


def _group_by_cable(links: _Links, devices: Set[NamespacedName]) -> Iterator[list[NamespacedName]]:
    """Split devices into groups whose members reach each other without any other device."""
    left = set(devices)
    while left:
        group = [left.pop()]
        for member in group:
            found = left.intersection(links.get(member, ()))
            left -= found
            group += found
        yield group


def _count_parts(links: _Links, nodes: Collection[NamespacedName], down: Set[NamespacedName]) -> int:
    """Count the parts of the network that `nodes` are in while the devices in `down` forward nothing."""
    unreached = set(nodes)
    seen = set(down)
    parts = 0
    while unreached:
        parts += 1
        queue = [unreached.pop()]
        seen.add(queue[0])
        for node in queue:
            if not unreached:
                break
            found = links[node] - seen
            seen |= found
            unreached -= found
            queue += found
    return parts
