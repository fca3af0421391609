"""The rules of the network check for HSRP and VRRP groups. No I/O.

The active role may move. A group is harmed if its routers no longer hear each other, because each then becomes active.
"""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.devices.access.operational.health import HealthEntry
from gitops_ctl.devices.access.operational.intent import InterfaceIntent, NetworkState

GATEWAY_TYPES: Final = ("HSRP", "VRRP")


def has_lost_peer(old: HealthEntry, new: HealthEntry) -> bool:
    """Return True if a group heard another router before, and should still hear one but does not.

    A VRRP backup sends nothing, so a master never hears a peer. A new master is in order if its priority explains that.
    """
    if old.type not in GATEWAY_TYPES or not old.address or new.address:
        return False
    return not (new.has_preempted or new.preempt_priority > old.preempt_priority)


def list_peer_groups(group: HealthEntry, own: NetworkState, peer: NetworkState) -> list[HealthEntry]:
    """Return the groups that another device runs in the protocol, VRF and subnet of one of the device's own groups."""
    if group.type not in GATEWAY_TYPES:
        return []
    subnets = _list_subnets(group, own)
    return [
        other
        for other in peer.entries
        if (other.type, other.family, other.vrf) == (group.type, group.family, group.vrf)
        and not subnets.isdisjoint(_list_subnets(other, peer))
    ]


def list_active_on_both(own: NetworkState, peer: NetworkState) -> Iterator[HealthEntry]:
    """Yield each active group of a device whose virtual address is active on another device too."""
    for group in own.entries:
        if group.is_active:
            others = list_peer_groups(group, own, peer)
            if any(other.is_active and other.name == group.name for other in others):
                yield group


def takes_address_of_peer(old: HealthEntry, after: NetworkState, peer: NetworkState) -> bool:
    """Return True if a group has changed its virtual address to the one that its peer uses, which is a repair."""
    return any(
        other.name == new.name != old.name
        for new in after.entries
        if new.is_up and (new.type, new.interface, new.process) == (old.type, old.interface, old.process)
        for other in list_peer_groups(new, after, peer)
        if other.process == new.process
    )


def _list_subnets(group: HealthEntry, state: NetworkState) -> set[object]:
    return {address.network for address in state.intent.interfaces.get(group.interface, InterfaceIntent()).addresses}
