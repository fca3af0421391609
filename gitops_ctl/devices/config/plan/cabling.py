"""Decides from the cabling which devices must not be in a disruptive change at the same time. No I/O.

CDP and LLDP say who is cabled to whom, but not who is above whom. Two distribution switches share their neighbors just
as two access switches do. So a redundant pair is recognized by its effect: the network is cut in a place where losing
only one of the two would not cut it. The same rule covers three cores, and two switches of a ring.

A path that may carry no traffic must not hide a pair. So cables to management ports are no path, and the rule is
applied twice: with the neighbors that are not managed, such as a server with two uplinks, and without them.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Set
from functools import lru_cache
from typing import Final, NamedTuple

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.model.names import OPERATIONS

REDUNDANCY_DOMAIN: Final = f"{OPERATIONS}redundancy-domain"
"""Devices with the same value of this label are a redundant pair, whatever the cabling shows."""

_Links = Mapping[NamespacedName, Set[NamespacedName]]


class _Place(NamedTuple):
    """What the cabling needs to know of a device: its names, its redundancy domain and its neighbors."""

    key: NamespacedName
    hostname: str
    domain: str
    neighbors: frozenset[str] | None
    out_of_band: frozenset[str]


def build_cabling(devices: Mapping[NamespacedName, DeviceState], hostnames: Mapping[NamespacedName, str]) -> "Cabling":
    """Return the graph of the cables between these devices, from their CDP and LLDP neighbors.

    `hostnames` has the name that a device announces, as an object name, if that is known.
    """
    return _build_once(
        frozenset(
            _Place(
                key,
                hostnames.get(key) or key.name,
                item.labels.get(REDUNDANCY_DOMAIN, ""),
                item.neighbors,
                item.out_of_band,
            )
            for key, item in devices.items()
        )
    )


@lru_cache(maxsize=1)
def _build_once(places: frozenset[_Place]) -> "Cabling":
    """Build the cabling, or return the last one. A large change is planned once a second, and cables hardly change."""
    return Cabling({place.key: place for place in places})


class Cabling:
    """The graph of the cables between devices, which decides whether some may be disrupted at the same time.

    A neighbor that is not managed is part of it only if several devices see it.
    """

    def __init__(self, devices: Mapping[NamespacedName, _Place]) -> None:
        self._devices = devices
        seen = list(_list_sightings(devices))
        cables = _build_links((device, peer) for device, peer, _ in seen)
        nodes = {key for key, peers in cables.items() if key in devices or len(peers) > 1}
        self._cables = {key: cables[key] & nodes for key in nodes}
        out_of_band = [(device, peer) for device, peer, is_out_of_band in seen if is_out_of_band]
        # A device that was not read may be on a management switch with its management port too.
        unread = {key for key, device in devices.items() if device.neighbors is None}
        out_of_band += [(key, peer) for peer in {peer for _, peer in out_of_band} for key in cables[peer] & unread]
        unused = _build_links(out_of_band)
        self._paths = {key: peers - unused[key] for key, peers in self._cables.items()}
        self._managed_paths = {
            key: {peer for peer in self._paths[key] if peer in devices} for key in nodes if key in devices
        }

    @property
    def links(self) -> _Links:
        """The neighbors of each device, without the cables to management ports."""
        return self._paths

    def count_neighbors(self, device: NamespacedName) -> int:
        return len(self._paths.get(device, ()))

    def is_known(self, device: NamespacedName) -> bool:
        """Return True if the device's neighbors were read completely, and it has a link that can carry traffic."""
        return self.count_neighbors(device) > 0 and self._devices[device].neighbors is not None

    def may_join(self, members: Set[NamespacedName], busy: Set[NamespacedName]) -> bool:
        """Return True if `members`, one device or a declared group, may be disrupted while the `busy` devices are.

        That is always so if none is busy. Otherwise the cabling of all must be known, and no member may be cabled to a
        busy device or share its redundancy domain. Losing both must also cut off no more than losing `members`.
        """
        if not busy:
            return True
        if not all(self.is_known(member) and self._cables[member].isdisjoint(busy) for member in members):
            return False
        if not all(map(self.is_known, busy)):
            return False
        if (domains := self._list_domains(members)) and not domains.isdisjoint(self._list_domains(busy)):
            return False
        return not any(_cuts_network(links, members, busy) for links in (self._paths, self._managed_paths))

    def _list_domains(self, devices: Collection[NamespacedName]) -> set[str]:
        return {self._devices[key].domain for key in devices} - {""}


def _list_sightings(devices: Mapping[NamespacedName, _Place]) -> Iterator[tuple[NamespacedName, NamespacedName, bool]]:
    """Yield each device with each neighbor that it sees, and whether that is on its management port."""
    named: dict[NamespacedName, set[NamespacedName]] = defaultdict(set)
    for key, device in devices.items():
        for name in (key.name, device.hostname):
            named[NamespacedName(key.namespace, name)].add(key)
    for key, device in devices.items():
        for name in device.neighbors or ():
            # A neighbor often announces a domain that its CiscoDevice does not have.
            full, short = (NamespacedName(key.namespace, text) for text in (name, name.partition(".")[0]))
            for peer in (named.get(full) or named.get(short) or {full}) - {key}:
                yield key, peer, name in device.out_of_band


def _build_links(pairs: Iterable[tuple[NamespacedName, NamespacedName]]) -> dict[NamespacedName, set[NamespacedName]]:
    links: dict[NamespacedName, set[NamespacedName]] = defaultdict(set)
    for left, right in pairs:
        links[left].add(right)
        links[right].add(left)
    return links


def _cuts_network(links: _Links, members: Set[NamespacedName], busy: Set[NamespacedName]) -> bool:
    """Return True if losing `members` and the `busy` devices cuts off more than losing `members` does."""
    down = members | busy
    neighbors = {peer for member in members for peer in links[member]} - members
    if any(links[peer] <= down and not links[peer] <= members for peer in neighbors):
        return True
    parts = _count_parts(links, neighbors, down)
    return parts > 1 and parts > _count_parts(links, neighbors, members)


def _count_parts(links: _Links, nodes: Collection[NamespacedName], down: Set[NamespacedName]) -> int:
    """Count the parts of the network that `nodes` are in while the devices in `down` forward nothing."""
    unreached, seen, parts = set(nodes), set(down), 0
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
