"""A set of VLANs as one integer, with bit N for VLAN N. One pass over the network then serves all VLANs."""

from collections.abc import Iterable, Iterator
from typing import Final, TypeAlias

VlanSet: TypeAlias = int

ALL_VLANS: Final[VlanSet] = (1 << 4095) - 2
DEFAULT_VLAN: Final = 1


def build_vlan_set(vlans: Iterable[int]) -> VlanSet:
    """Return the set of these VLANs. The number 0 stands for none."""
    return unite(1 << vlan for vlan in vlans) & ALL_VLANS


def unite(sets: Iterable[VlanSet]) -> VlanSet:
    """Return the VLANs that are in any of the sets."""
    united = 0
    for vlans in sets:
        united |= vlans
    return united


def has_vlan(vlans: VlanSet, vlan: int) -> bool:
    """Return True if a VLAN is in the set."""
    return bool(vlans >> vlan & 1)


def list_vlans(vlans: VlanSet) -> Iterator[int]:
    """Yield the VLANs of a set in ascending order."""
    while vlans:
        lowest = vlans & -vlans
        yield lowest.bit_length() - 1
        vlans ^= lowest


def format_vlan_set(vlans: VlanSet) -> str:
    """Return a set as IOS writes it, such as `10,11,20-29`, or `none`."""
    firsts = list_vlans(vlans & ~(vlans << 1))
    lasts = list_vlans(vlans & ~(vlans >> 1))
    runs = []
    for first, last in zip(firsts, lasts, strict=True):
        separator = "," if last == first + 1 else "-"
        runs.append(str(first) if first == last else f"{first}{separator}{last}")
    return ",".join(runs) or "none"


def select_single(vlans: VlanSet) -> VlanSet:
    """Return the VLANs that IOS lists one by one. It writes three or more in a row as a range, however they were typed."""
    middles = vlans & (vlans << 1) & (vlans >> 1)
    return vlans & ~(middles | middles << 1 | middles >> 1)
