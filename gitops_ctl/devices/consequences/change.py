"""The network before and after a change, and what the change does beyond the data that it edits."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from typing import Final

from msgspec.structs import replace

from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.link_builder import list_stopped_vlans
from gitops_ctl.devices.consequences.links import Block, End, Link, Traffic
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.switch import Interface, Switch
from gitops_ctl.devices.consequences.vlans import VlanSet, build_vlan_set, has_vlan, unite

_PERMANENT_VLANS: Final = build_vlan_set((1, 1002, 1003, 1004, 1005))
"""A switch refuses to delete these."""


class NetworkChange:
    """Compares two states of a network.

    Attributes:
        edited: the switches whose data changes.
        declared: the switches as Git declares them, if the change has only some of the writes that are due.
    """

    def __init__(
        self, before: Network, edited: Mapping[str, Switch], declared: Mapping[str, Switch] | None = None
    ) -> None:
        self.before = before
        self.edited = edited
        self.declared = declared or {}
        changed = {name: _carry_over(before.switches[name], switch) for name, switch in edited.items()}
        self._deleted_by_vtp = self._spread_deletions(changed)
        self.after = Network({**before.switches, **changed}, before.cabling, like=before)

    def _spread_deletions(self, changed: dict[str, Switch]) -> dict[str, list[Block]]:
        """Delete in `changed` the VLANs that a VTP server deletes in its domain, and return them for each switch."""
        by_domain: dict[str, dict[VlanSet, Block]] = defaultdict(dict)
        for name, switch in changed.items():
            database = switch.vlans
            deleted = select_deleted(self.before.switches[name], switch)
            if deleted and database.vtp_mode == "server" and database.vtp_domain:
                by_domain[database.vtp_domain].setdefault(
                    deleted, Block(deleted, Cause(Fault.VLAN_DELETED_BY_VTP, name))
                )
        if not by_domain:  # no VTP server deletes a VLAN
            return {}

        spread = {}
        for name, switch in {**self.before.switches, **changed}.items():
            database = switch.vlans
            if database.vtp_mode in ("server", "client") and database.vtp_domain in by_domain:
                # The controller puts back what the data of a switch still lists.
                kept = database.listed | database.stopped
                spread[name] = [Block(vlans & ~kept, cause) for vlans, cause in by_domain[database.vtp_domain].values()]
                stopped = database.stopped | unite(block.vlans for block in spread[name])
                changed[name] = replace(switch, vlans=replace(database, stopped=stopped))
        return spread

    @cached_property
    def changed_links(self) -> list[tuple[Link, Link]]:
        """The links with an end on a switch that changes, or that root guard or `min-links` treat otherwise."""
        pairs = zip(self.before.links, self.after.links, strict=True)
        return [(old, new) for old, new in pairs if old is not new and old != new]

    def list_changed_hops(self) -> Iterator[tuple[Link, Link, int]]:
        """Yield each changed link before and after, once with each index of its `directions`."""
        return ((old, new, index) for old, new in self.changed_links for index in (0, 1))

    def list_new_blocks(self, old: Link, new: Link, direction: int, traffic: Traffic) -> list[Block]:
        """Return what the change puts in the way of some traffic over one link."""
        known: dict[Cause, VlanSet] = defaultdict(int)
        for vlans, cause in old.list_blocks(*old.directions[direction], traffic):
            known[cause._replace(pointer="")] |= vlans
        blocks = [
            block
            for vlans, cause in new.list_blocks(*new.directions[direction], traffic)
            for block in self._trace_deletion(Block(vlans & ~known[cause._replace(pointer="")], cause))
        ]

        # Both ends of a link may object to a difference. The one that was edited caused it.
        untouched = {end.device for end, _ in new.directions if end.settings == _find_end(old, end).settings}
        of_edited_ports = unite(vlans for vlans, cause in blocks if cause.interface and cause.device not in untouched)
        return [
            Block(vlans & ~of_edited_ports if cause.interface and cause.device in untouched else vlans, cause)
            for vlans, cause in blocks
        ]

    def list_stopped(self, device: str) -> list[Block]:
        """Return the VLANs that a switch no longer forwards."""
        before = self.before.forwarded[device]
        stopped = list_stopped_vlans(device, self.after.switches[device], self.after.forwarded[device])
        return [block for vlans, cause in stopped for block in self._trace_deletion(Block(vlans & before, cause))]

    def _trace_deletion(self, block: Block) -> Iterator[Block]:
        """Yield a block. For a VLAN that its switch loses by VTP, the cause is on the server."""
        remaining = block.vlans
        if block.cause.fault is Fault.VLAN_DELETED:
            for vlans, cause in self._deleted_by_vtp.get(block.cause.device, ()):
                yield Block(vlans & remaining, cause)
                remaining &= ~vlans
        yield Block(remaining, block.cause)

    @cached_property
    def taken_addresses(self) -> Mapping[tuple[str, str], Cause]:
        """By device and address, each that another switch in the same VLAN newly takes too. Both then lose traffic."""
        new = [item for name in self.edited for item in self._list_new_addresses(name)]
        if not new:
            return {}

        owners: dict[tuple[int, str], list[str]] = defaultdict(list)
        for name, switch in self.after.switches.items():
            for interface in switch.interfaces:
                if not interface.is_svi or interface.is_shut:
                    continue
                for ip in (*(address.ip for address in interface.ipv4), *interface.virtual):
                    owners[interface.vlan, ip].append(name)

        taken = {}
        for device, interface, ip in new:
            if others := [name for name in owners[interface.vlan, ip] if name != device]:
                # Two sites may use the same VLAN and subnet.
                reach = Reach(self.after.get_graph(Traffic.FRAMES), {device: 1 << interface.vlan})
                for other in others:
                    if not has_vlan(reach.get(other), interface.vlan):
                        continue
                    cause = Cause(Fault.ADDRESS_TAKEN, device, interface.name, interface.pointer, f"{ip} of {other}")
                    taken[device, ip] = cause
                    taken[other, ip] = cause
        return taken

    def _list_new_addresses(self, device: str) -> Iterator[tuple[str, Interface, str]]:
        old = {address.ip for item in _list_live_svis(self.before.switches[device]) for address in item.ipv4}
        for interface in _list_live_svis(self.after.switches[device]):
            new = (address for address in interface.ipv4 if address.ip not in old and not address.is_anycast)
            yield from ((device, interface, address.ip) for address in new)

    def get_vlan_name(self, device: str, vlan: int) -> str:
        """Return the name that a switch has for a VLAN, or else that which another switch has."""
        own = self.after.switches[device].vlans.names.get(vlan) or self.before.switches[device].vlans.names.get(vlan)
        return own or self._vlan_names.get(vlan, "")

    @cached_property
    def _vlan_names(self) -> Mapping[int, str]:
        switches = (*self.before.switches.values(), *self.edited.values())
        return {vlan: name for switch in switches for vlan, name in switch.vlans.names.items()}


def select_deleted(before: Switch, after: Switch) -> VlanSet:
    """Return the VLANs that leave the data of a switch. A VTP client cannot delete any, and gets those of its server."""
    if after.vlans.vtp_mode == "client":
        return 0
    return before.vlans.listed & ~after.vlans.listed & ~_PERMANENT_VLANS


def select_causes(blocks: Iterable[Block], vlans: VlanSet) -> tuple[Cause, ...]:
    """Return the causes that concern any of these VLANs, each once."""
    return tuple(dict.fromkeys(block.cause for block in blocks if block.vlans & vlans))


def _carry_over(before: Switch, after: Switch) -> Switch:
    """Return a switch after its change, with what only the comparison with its old data shows."""
    vlans = replace(
        after.vlans,
        stopped=after.vlans.stopped | select_deleted(before, after),
        # A switch that leaves VTP keeps the VLANs that it has learned.
        may_have_others=after.vlans.may_have_others or before.vlans.may_have_others,
    )
    # Deleting `ip routing` from the data takes it off the switch.
    is_routing_removed = before.routing.is_enabled and after.routing.is_enabled is None
    routing = replace(after.routing, is_enabled=False) if is_routing_removed else after.routing
    return replace(after, vlans=vlans, routing=routing)


def _find_end(link: Link, like: End) -> End:
    return link.near if link.near.device == like.device else link.far


def _list_live_svis(switch: Switch) -> Iterator[Interface]:
    return (item for item in switch.interfaces if item.is_svi and not item.is_shut)
