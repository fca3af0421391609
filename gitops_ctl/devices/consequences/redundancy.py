"""Finds what a change weakens without cutting anyone off: a second path or gateway, a routed link, the spanning tree."""

from collections import defaultdict
from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from gitops_ctl.devices.consequences.change import NetworkChange, select_causes
from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.gateways import Gateway
from gitops_ctl.devices.consequences.host_ports import group_hosts
from gitops_ctl.devices.consequences.links import Block, End, Link, Traffic
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.switch import Interface
from gitops_ctl.devices.consequences.vlans import VlanSet, unite


def list_lost_paths(paths: VlanPaths) -> Iterator[Consequence]:
    """Yield the switches that lose one way towards a gateway, and keep another. A member of a port channel counts."""
    change = paths.change
    traffic = Traffic.FROM_GATEWAY
    reach = paths.flow.before
    needed: Mapping[str, VlanSet] | None = None
    blocks: dict[tuple[str, Effect], list[Block]] = defaultdict(list)
    for old, new, direction in change.list_changed_hops():
        sender, receiver = old.directions[direction]
        lost = old.select_passing(sender, receiver, traffic) & ~new.select_passing(*new.directions[direction], traffic)
        if not lost or receiver.switch is None or receiver.node != receiver.device:
            continue
        needed = needed or _find_needed_vlans(paths)
        lost &= needed[receiver.node] & ~reach.select_nearer(receiver.node, sender.node)
        lost &= paths.flow.after.get(receiver.node) & ~paths.select_harmed(receiver.node)
        if not lost:
            continue

        # MST blocks a link for a whole instance, so the other link takes over only if this one goes down.
        effect = Effect.MST_PATH_LOST if receiver.switch.runs_mst and new.vlans else Effect.REDUNDANT_PATH_LOST
        for vlans, cause in change.list_new_blocks(old, new, direction, traffic):
            blocks[receiver.device, effect].append(Block(vlans & lost, cause))

    for (device, effect), found in blocks.items():
        if vlans := unite(block.vlans for block in found):
            yield Consequence(Level.RISK, effect, device, vlans, causes=select_causes(found, vlans))


def _find_needed_vlans(paths: VlanPaths) -> Mapping[str, VlanSet]:
    """Return for each node the VLANs that it uses, or that a switch behind it uses."""
    reach = paths.flow.before
    needed: dict[str, VlanSet] = defaultdict(int)
    for name, switch in paths.change.after.switches.items():
        needed[name] = switch.host_vlans | unite(1 << item.vlan for item in switch.interfaces if item.is_svi)

    arrivals = [(item.distance, node, item.vlans) for node, items in reach.arrivals.items() for item in items]
    for distance, node, vlans in sorted(arrivals, reverse=True):
        if not needed[node] & vlans:
            continue
        for peer, passing in reach.graph.get(node, ()):
            nearer = unite(item.vlans for item in reach.arrivals.get(peer, ()) if item.distance < distance)
            needed[peer] |= needed[node] & vlans & passing & nearer
    return needed


def list_lost_gateways(paths: VlanPaths) -> Iterator[Consequence]:
    """Yield the desks and the switches that lose one of their gateways, and keep another."""
    change = paths.change
    for node, blocks in paths.lost_gateways.items():
        reach = Reach(change.before.get_graph(), {node: unite(block.vlans for block in blocks)})
        for device, vlans in reach.vlans.items():
            if device not in change.before.switches:
                continue
            kept = vlans & paths.flow.after.get(device) & ~paths.select_harmed(device)
            found = Consequence(Level.RISK, Effect.REDUNDANT_GATEWAY_LOST, device)
            for vlan, ports in group_hosts(change, device, kept, paths.select_served(device)).items():
                causes = select_causes(blocks, 1 << vlan)
                # An inbound list does not stop the hellos of HSRP or VRRP, so the other gateway does not take over.
                is_filtered = any(cause.fault is Fault.CLOSED_LIST for cause in causes)
                doubt = "if that gateway is the active one, it stays so and drops all traffic" if is_filtered else ""
                yield found._replace(vlans=1 << vlan, ports=ports, causes=causes, doubt=doubt)

            switch = change.after.switches[device]
            managed_in = unite(1 << item.vlan for item in switch.interfaces if item.is_svi and not switch.routes)
            if own := kept & managed_in & ~switch.host_vlans:
                yield found._replace(vlans=own, causes=select_causes(blocks, own))


def list_narrowed_gateways(paths: VlanPaths) -> Iterator[Consequence]:
    """Yield the desks whose gateway keeps its address, but gets a longer mask or another VRF."""
    change = paths.change
    for gateway in paths.gateways:
        if gateway.device not in change.edited:
            continue
        new = change.after.switches[gateway.device].find_interface(gateway.interface.name)
        if new is None or (narrowing := _describe_narrowing(gateway.interface, new)) is None:
            continue
        detail, doubt = narrowing
        causes = (Cause(Fault.OTHER, gateway.device, new.name, new.pointer, detail),)
        yield from _doubt_gateway(paths, gateway, causes, doubt)


def _doubt_gateway(paths: VlanPaths, gateway: Gateway, causes: tuple[Cause, ...], doubt: str) -> Iterator[Consequence]:
    """Yield a risk for the desks that still reach a gateway."""
    change = paths.change
    lost = f"{gateway.addresses[0]} on {gateway.device}"
    reach = Reach(change.after.get_graph(), {gateway.node: 1 << gateway.vlan})
    for device in reach.vlans:
        if device not in change.after.switches:
            continue
        kept = 1 << gateway.vlan & ~paths.select_harmed(device)
        for ports in group_hosts(change, device, kept, paths.select_served(device)).values():
            yield Consequence(Level.RISK, Effect.GATEWAY_LOST, device, kept, ports, causes, lost, doubt)


def _describe_narrowing(old: Interface, new: Interface) -> tuple[str, str] | None:
    """Return what an edit does to a gateway's interface, and why its hosts may not suffer; None if it does neither."""
    if new.vrf != old.vrf:
        return "changes its VRF", "their traffic then follows other routes"
    lengths = {address.ip: address.value.network.prefixlen for address in old.ipv4}
    for address in new.ipv4:
        subnet = address.value.network
        if subnet.prefixlen > lengths.get(address.ip, subnet.prefixlen):
            return f"has the smaller subnet {subnet}", "only hosts in the smaller subnet keep the gateway"
    return None


def list_lost_routed_links(change: NetworkChange) -> Iterator[Consequence]:
    """Yield the ends of each routed link that stops working. That is a risk while they keep another link."""
    for old, new in change.changed_links:
        if old.faults:  # it did not work before either
            continue
        causes = _explain_routed_link(old, new)
        if not causes:
            continue

        for end, far in old.directions:
            if end.switch is None:
                continue
            if _is_isolated(change, end.device) and not _is_isolated(change, far.device):
                yield Consequence(Level.OUTAGE, Effect.MANAGEMENT_LOST, end.device, causes=causes)
            elif not _is_isolated(change, far.device) or _is_isolated(change, end.device):
                yield Consequence(Level.RISK, Effect.ROUTED_LINK_LOST, end.device, causes=causes, detail=far.device)


def _explain_routed_link(old: Link, new: Link) -> tuple[Cause, ...]:
    """Return why a link between routed ports goes down or loses an address."""
    if not all(end.settings.mode == "routed" or not end.pointer for end, _ in old.directions):
        return ()
    if not any(end.settings.mode == "routed" for end, _ in old.directions):
        return ()
    unaddressed = (
        after.blame(Fault.ADDRESS_REMOVED, far, ip)
        for (before, _), (after, far) in zip(old.directions, new.directions, strict=True)
        if (ip := _find_address(before)) and not _find_address(after)
    )
    return new.faults or tuple(unaddressed)


def _find_address(end: End) -> str:
    if not end.switch:
        return ""
    interfaces = end.switch.interfaces
    return next((address.ip for item in interfaces if item.port == end.interface for address in item.ipv4), "")


def _is_isolated(change: NetworkChange, device: str) -> bool:
    """Return True if a managed device keeps no link, and no other port through which it could be reached."""
    after = change.after
    switch = after.switches.get(device)
    if switch is None or any(not link.faults for _, _, link in after.ends[device].values()):
        return False
    cabled = {end.interface for end, _, _ in after.ends[device].values()}
    other_ports = [item for item in switch.interfaces if item.port and item.port not in cabled and not item.is_shut]
    if any(item.is_management_port or item.port not in after.get_sample(device).down for item in other_ports):
        return False
    return not any(after.list_silent_trunks(device))


def list_moved_roots(change: NetworkChange) -> Iterator[Consequence]:
    """Yield the switches that a priority makes the root of a VLAN, or stops being it. The VLAN converges anew."""
    edited = {name: vlans for name in change.edited if (vlans := _select_reprioritized(change, name))}
    if not edited:
        return
    before = change.before.election.roots
    after = change.after.election.roots
    blocks = [Block(vlans, Cause(Fault.PRIORITY, name)) for name, vlans in edited.items()]
    concerned = unite(edited.values()) & change.before.named_vlans

    gained = {name: vlans & ~before.get(name, 0) & concerned for name, vlans in after.items()}
    lost = {name: vlans & ~after.get(name, 0) & concerned & ~unite(gained.values()) for name, vlans in before.items()}
    for effect, changes in ((Effect.ROOT_GAINED, gained), (Effect.ROOT_LOST, lost)):
        for name, vlans in changes.items():
            if vlans:
                yield Consequence(Level.RISK, effect, name, vlans, causes=select_causes(blocks, vlans))


def _select_reprioritized(change: NetworkChange, device: str) -> VlanSet:
    old = change.before.switches[device]
    new = change.after.switches[device]
    priorities = old.priorities.keys() | new.priorities.keys()
    return unite(old.priorities.get(priority, 0) ^ new.priorities.get(priority, 0) for priority in priorities)


def list_deviating_members(change: NetworkChange) -> Iterator[Consequence]:
    """Yield each member of a port channel that gets VLANs of its own. IOS suspends it, or refuses the edit."""
    for old, new, direction in change.list_changed_hops():
        end, far = new.directions[direction]
        before = old.directions[direction][0].settings
        # An edit of the channel itself reaches its members.
        if not before.differs_from_channel and end.settings == replace(before, differs_from_channel=True):
            causes = (end.blame_port(Fault.OTHER, far, f"differs from {end.interface} in its mode or VLANs"),)
            doubt = "a switch suspends such a member"
            yield Consequence(Level.RISK, Effect.LINK_MAY_BLOCK, end.device, 0, (), causes, far.device, doubt)


def list_doubtful_guards(change: NetworkChange) -> Iterator[Consequence]:
    """Yield each link that gets root guard in a VLAN whose root is not known. The root may be behind it."""
    for old, new, direction in change.list_changed_hops():
        end, far = new.directions[direction]
        if not end.settings.guards_root or old.directions[direction][0].settings.guards_root or far.switch is None:
            continue
        if vlans := new.vlans & change.after.named_vlans & change.after.election.select_rootless(end, far):
            causes = (end.blame(Fault.ROOT_GUARD, far),)
            doubt = "no spanning-tree priority shows where the root is"
            yield Consequence(Level.RISK, Effect.LINK_MAY_BLOCK, end.device, vlans, (), causes, far.device, doubt)
