"""Chooses from the cabling which devices the check of a change asks whether they still answer. No I/O.

The cabling does not show where the worker is attached, so any device may be reached through the changed one. The likely
ones are on its smaller sides, as the access switches are for a distribution switch. To ask all others too would take a
login on every device for every write, so a large network is sampled: a VLAN, a route or an ACL usually cuts off a whole
management subnet.
"""

import math
from collections import Counter
from collections.abc import Mapping, Set
from ipaddress import ip_address, ip_network
from typing import Final, NamedTuple

MAX_DEPENDENTS: Final = 256
MAX_DISTANT: Final = 16
_SUBNET_LENGTHS: Final = {4: 24, 6: 64}


class SiteMap(NamedTuple):
    """The cabling of a namespace.

    Attributes:
        links: the neighbors of each device, and of each other switch or router that several devices see.
        addresses: the management address of each device that can be asked.
    """

    links: Mapping[str, Set[str]]
    addresses: Mapping[str, str]


class CheckScope(NamedTuple):
    """The devices that a check asks, and those that it should ask but cannot.

    Attributes:
        neighbors: those that the changed device sees. Their routing sessions are compared too.
        behind: those that are further away, on one of its smaller sides.
        distant: the others, or a sample of them.
        too_many: neighbors and devices behind it that exceed the limit.
        unsampled: the distant devices of a large network that are not asked.
    """

    neighbors: frozenset[str] = frozenset()
    behind: frozenset[str] = frozenset()
    distant: frozenset[str] = frozenset()
    too_many: frozenset[str] = frozenset()
    unsampled: frozenset[str] = frozenset()


class _Path(NamedTuple):
    """The length of the shortest paths to a device, and the neighbors at which they begin."""

    hops: int
    sides: frozenset[str]


def plan_scope(
    site: SiteMap, device: str, *, neighbors: Set[str], ignored: Set[str], is_host_change: bool
) -> CheckScope:
    """Return whom the check of a change on `device` asks.

    Args:
        site: the cabling, as it was last sampled.
        device: the changed one.
        neighbors: the managed devices that it sees now.
        ignored: the devices that may be lost. So may those that only they lead to.
        is_host_change: only the ports of hosts change. A device without known cables may be on one of them.
    """
    # Who may be lost: a device that the cabling reaches, but only through an ignored one.
    first = neighbors | site.links.get(device, frozenset())
    paths = _find_paths(site, first, avoided={device, *ignored})
    cabled = _find_paths(site, first, avoided={device})
    may_be_lost = (cabled.keys() - paths.keys()) | ignored | {device}

    # Who likely depends on the device: its neighbors, and all on its smaller sides. A side is what one neighbor leads
    # to, and is small with at most half of the devices, as an access switch is for its distribution switch.
    sizes = Counter(side for path in paths.values() for side in path.sides)
    small = {side for side, size in sizes.items() if 2 * size <= len(paths)}
    near = set(neighbors - may_be_lost)
    # A change of host ports leaves the links between switches alone, so those further away keep their path.
    if not is_host_change:
        near |= {name for name, path in paths.items() if path.hops == 1 or path.sides <= small}

    # Both lists are cut at a limit, so the nearest devices go first.
    def rank(name: str) -> tuple[bool, float, str]:
        return name not in neighbors, paths[name].hops if name in paths else math.inf, name

    dependents = sorted(near & site.addresses.keys(), key=rank)
    asked = frozenset(dependents[:MAX_DEPENDENTS])

    # The worker may reach any other device through this one too. Each costs a login, so many are only sampled.
    others = sorted(site.addresses.keys() - near - may_be_lost, key=rank)
    if is_host_change:
        others = [name for name in others if not site.links.get(name)]
    distant = _sample_subnets(others, site.addresses)
    is_small = len(others) <= MAX_DISTANT

    # Those that are not asked are returned too, so that the check can report its gaps.
    return CheckScope(
        neighbors=asked & neighbors,
        behind=asked - neighbors,
        distant=distant,
        too_many=frozenset(dependents[MAX_DEPENDENTS:]),
        unsampled=frozenset(() if is_small else others) - distant,
    )


def _find_paths(site: SiteMap, first: Set[str], *, avoided: Set[str]) -> dict[str, _Path]:
    """Return the path to each device that the `first` ones lead to, without passing one of `avoided`."""
    paths: dict[str, _Path] = {}
    level = {name: frozenset({name}) for name in first - avoided}
    hops = 1
    while level:
        paths |= {name: _Path(hops, sides) for name, sides in level.items()}
        following: dict[str, frozenset[str]] = {}
        for name, sides in level.items():
            for peer in site.links.get(name, ()):
                if peer not in paths and peer not in avoided:
                    following[peer] = following.get(peer, frozenset()) | sides
        level = following
        hops += 1
    return paths


def _sample_subnets(names: list[str], addresses: Mapping[str, str]) -> frozenset[str]:
    """Return all of these devices if they are few, and else the first one of each of the first management subnets."""
    if len(names) <= MAX_DISTANT:
        return frozenset(names)

    firsts: dict[str, str] = {}
    for name in names:
        firsts.setdefault(_guess_subnet(addresses[name]), name)
        if len(firsts) == MAX_DISTANT:
            break
    return frozenset(firsts.values())


def _guess_subnet(address: str) -> str:
    try:
        length = _SUBNET_LENGTHS[ip_address(address).version]
    except ValueError:  # a DNS name says nothing of its subnet
        return address
    return str(ip_network((address, length), strict=False))
