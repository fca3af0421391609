"""Finds the interfaces that face a router or firewall which is not managed."""

from collections.abc import Set
from functools import cached_property

from gitops_ctl.devices.consequences.routing.segments import (
    POINT_TO_POINT_LENGTH,
    TRANSIT_LENGTH,
    Attachment,
    Segments,
)
from gitops_ctl.devices.consequences.routing.summary import format_address, parse_address


class Borders:
    """What one state shows of other routers. After a change, what the state before it showed counts too."""

    def __init__(self, segments: Segments, before: Borders | None = None) -> None:
        self._segments = segments
        self._before = before

    def is_managed(self, address: int) -> bool:
        """Return True if the data gives an address to some device, even on an interface that is down."""
        return bool(self._segments.network.find_owners(format_address(address)))

    def was_managed(self, address: int) -> bool:
        return self._before is not None and self._before.is_managed(address)

    def is_new(self, next_hop: int) -> bool:
        """Return True for the address of an unmanaged router that nothing named before the change."""
        return self._before is not None and next_hop not in self._before._next_hops

    @cached_property
    def _next_hops(self) -> Set[int]:
        """The addresses that no managed device has, and that a route, BGP, a default gateway or a pool names."""
        named: set[int] = set()
        for switch in self._segments.network.switches.values():
            named.update(route.next_hop for route in switch.forwarding.static_routes)
            named.update(peer.address for process in switch.forwarding.bgp for peer in process.peers)
            named.update(map(parse_address, (switch.routing.default_gateway, *switch.dhcp.routers)))
        return {address for address in named if address and not self.is_managed(address)}

    def has_next_hop(self, attachment: Attachment) -> bool:
        """Return True if the data names an unmanaged router in the subnet of an interface."""
        return not attachment.is_on_cable and any(map(attachment.has_subnet_of, self._next_hops))

    @cached_property
    def attachments(self) -> Set[Attachment]:
        """The interfaces through which traffic may come in from outside."""
        return {item for item in self._segments.attachments.values() if self.may_face_router(item)}

    def may_face_router(self, attachment: Attachment, *, expects_neighbor: bool = False) -> bool:
        """Return True if an unmanaged router is on an interface, or may be. A firewall sends no CDP."""
        interface = attachment.interface
        if attachment.is_loopback or interface.is_management_port or attachment.is_on_cable:
            return False
        if self.has_next_hop(attachment):
            return True

        subnet = attachment.subnets[0]
        switch = self._segments.network.switches[attachment.device]
        if interface.helpers or any(map(interface.has_subnet_of, switch.dhcp.pools)):  # it is for hosts
            return False
        has_peer = self._has_peer(attachment)
        if has_peer and subnet.length >= POINT_TO_POINT_LENGTH:
            return False
        if self._segments.has_unmanaged_device(attachment.segment):
            return True

        # Nothing shows who is there. A link has a router if no managed one explains it, or if a pair shares an address.
        is_link = not interface.vlan or subnet.length >= TRANSIT_LENGTH
        return (is_link and bool(interface.virtual)) or (not has_peer and (is_link or expects_neighbor))

    def _has_peer(self, attachment: Attachment) -> bool:
        sharing = self._segments.by_subnet.get(attachment.subnets[0], ())
        if any(item.device != attachment.device for item in sharing):
            return True
        return self._before is not None and self._before._has_peer(attachment)
