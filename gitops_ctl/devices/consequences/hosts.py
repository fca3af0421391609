"""Finds the ports whose hosts lose their gateway, stop forwarding, or move to a VLAN that leads nowhere."""

from collections import defaultdict
from collections.abc import Iterator
from functools import cached_property
from typing import Final

from gitops_ctl.devices.consequences.blocked_ports import has_radius, list_blocked_ports
from gitops_ctl.devices.consequences.change import select_deleted
from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.gateways import collect_vlans, list_routed_interfaces
from gitops_ctl.devices.consequences.host_ports import group_hosts
from gitops_ctl.devices.consequences.links import Traffic
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.possible_paths import collect_exits, merge_sources
from gitops_ctl.devices.consequences.protocols import VTP_MEMBERS
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, DEFAULT_VLAN, VlanSet, has_vlan, list_vlans, unite

_SETTLE_UNLISTED: Final = "move those ports to another VLAN, or shut them down"
_SETTLE_MOVE: Final = "use a VLAN that reaches a known gateway, or that other ports use with that router"


def list_possible_users(network: Network, device: str) -> Iterator[tuple[str, VlanSet]]:
    """Yield the ports that may use a VLAN although it is not their access or voice VLAN, each with those VLANs."""
    down = network.get_sample(device).down
    for name, port in network.list_desks(device):
        if port.authenticates:  # RADIUS can assign any VLAN
            yield name, ALL_VLANS
        elif not port.is_configured and name not in down:
            yield name, 1 << DEFAULT_VLAN

    # Access points and hypervisors have trunks, and any host may be behind a switch that is not managed.
    yield from ((name, port.allowed) for name, port in network.list_open_trunks(device))
    for end, far, link in network.ends.get(device, {}).values():
        if far.switch is not None:
            continue
        # The link no longer carries a VLAN that this switch deletes, but the hosts behind it are still in that VLAN.
        has_hosts = end.is_switched and not link.faults and far.device not in network.routers
        own = end.settings.allowed if end.is_trunk(far) else 1 << end.settings.access_vlan
        yield end.port, own if has_hosts else link.vlans


class HostJudge:
    """Judges what a change does to the hosts of each switch. Shutting a desk's port is no consequence."""

    def __init__(self, paths: VlanPaths) -> None:
        self._paths = paths
        self._change = paths.change

    def list_consequences(self) -> Iterator[Consequence]:
        for device in self._change.before.switches:
            harmed = self._paths.select_harmed(device)
            if harmed:
                yield from self._judge_harmed(device, harmed)
            if device in self._change.edited:
                yield from list_blocked_ports(self._paths, device)
                yield from self._judge_moves(device)
        yield from self._judge_vtp_deletions()

    def _judge_harmed(self, device: str, harmed: VlanSet) -> Iterator[Consequence]:
        hosts = group_hosts(self._change, device, harmed, self._paths.select_served(device))
        for vlan, ports in hosts.items():
            yield self._soften_if_unlisted(self._paths.judge(device, vlan)._replace(ports=ports), vlan)

        rest = harmed & ~unite(1 << vlan for vlan in hosts) & self._change.before.named_vlans
        stopped = ~self._change.after.forwarded[device]
        yield from self._judge_possible_users(device, rest & (self._paths.select_served(device) | stopped))

    def _soften_if_unlisted(self, found: Consequence, vlan: int) -> Consequence:
        """Doubt an outage if the switch lists its VLANs, but not this one. It may have been deleted, or only left Git."""
        database = self._change.before.switches[found.device].vlans
        is_unlisted = database.listed and vlan != DEFAULT_VLAN and not has_vlan(database.listed, vlan)
        # Under VTP, the running configuration has only the extended VLANs.
        shows_normal_range = not database.may_have_others or database.listed & (1 << 1002) - 1
        if not (found.needs_consent and is_unlisted and shows_normal_range and database.vtp_mode != "client"):
            return found

        sample = self._change.before.get_sample(found.device)
        if has_vlan(unite(sample.learned.values()), vlan):
            return found
        doubt = f"its data does not define VLAN {vlan}, so it may be unused"
        if sample.down.issuperset(found.ports):
            return found._replace(level=Level.RISK, doubt=doubt)
        return found._replace(level=Level.UNKNOWN, doubt=doubt, remedy=_SETTLE_UNLISTED)

    def _judge_possible_users(self, device: str, vlans: VlanSet) -> Iterator[Consequence]:
        if not vlans:
            return
        before = dict(list_possible_users(self._change.before, device))
        kept = ((name, own & before.get(name, 0)) for name, own in list_possible_users(self._change.after, device))
        users = [(name, own) for name, own in kept if own & vlans]
        if used := unite(possible for _, possible in users) & vlans:
            stopped = [block.cause for block in self._change.list_stopped(device) if block.vlans & used]
            causes = tuple(dict.fromkeys((*stopped, *self._paths.flow.explain(device, used))))
            ports = tuple(name for name, _ in users)
            # A VLAN that only keeps a doubtful path has no such cause, and its switch has a consequence of its own.
            if causes:
                yield Consequence(Level.RISK, Effect.POSSIBLE_USERS_CUT, device, used, ports, causes)

    def _judge_moves(self, device: str) -> Iterator[Consequence]:
        """Yield the desks that get a VLAN in which they reach no gateway."""
        before = dict(self._change.before.list_desks(device))
        moves: dict[tuple[int, bool], list[str]] = defaultdict(list)
        for name, port in self._change.after.list_desks(device):
            old_vlans = before[name].host_vlans if name in before else 0
            was_served = (
                name in before and before[name].is_configured and bool(old_vlans & self._paths.select_served(device))
            )
            # `default interface` leaves a port in VLAN 1.
            is_in_use = port.is_configured or (was_served and port.mode == "dynamic-auto")
            for vlan in list_vlans(port.host_vlans & ~old_vlans if is_in_use else 0):
                moves[vlan, was_served].append(name)

        for (vlan, was_served), ports in sorted(moves.items()):
            if found := self._judge_move(device, vlan, was_served=was_served):
                causes = tuple(
                    Cause(Fault.PORT_MOVED, device, name, self._find_pointer(device, name)) for name in ports
                )
                yield self._soften_if_parked(found._replace(ports=tuple(ports), causes=causes))

    def _soften_if_parked(self, found: Consequence) -> Consequence:
        """Make a move a risk if it may be meant: a VLAN without a gateway isolates hosts, or ports wait in it."""
        if not found.needs_consent or found.vlans & self._routed_vlans:
            return found
        if has_radius(self._change.after, found):
            return found._replace(level=Level.RISK, doubt="RADIUS may assign another VLAN")
        if self._change.before.get_sample(found.device).down.issuperset(found.ports):
            return found._replace(level=Level.RISK, doubt="nothing is connected there now")
        if found.vlan and self._is_isolated(found.device, found.vlan):
            return found._replace(
                level=Level.RISK, doubt="the VLAN may have no gateway on purpose, as for a quarantine"
            )
        return found

    def _is_isolated(self, device: str, vlan: int) -> bool:
        """Return True for a VLAN that someone has named, and that has no gateway anywhere. A mistyped one has no name."""
        is_named = self._change.get_vlan_name(device, vlan) not in ("", f"VLAN{vlan:04}")
        return is_named and not has_vlan(self._outbound_vlans, vlan)

    @cached_property
    def _outbound_vlans(self) -> VlanSet:
        """The VLANs that have a way out now, or get one. A gateway whose write still waits shows that one is meant."""
        change = self._change
        final = Network({**change.after.switches, **change.declared}, change.after.cabling, like=change.after)
        return unite(map(_select_outbound, (change.before, change.after, final)))

    def _judge_move(self, device: str, vlan: int, *, was_served: bool) -> Consequence | None:
        """Judge a VLAN that ports move to. `was_served` says that they had a gateway until now."""
        remedy = _SETTLE_MOVE if was_served else ""
        found = Consequence(Level.UNKNOWN, Effect.VLAN_LEADS_NOWHERE, device, 1 << vlan, remedy=remedy)
        if has_vlan(self._gateway_reach.get(device), vlan):
            return None
        is_in_use = has_vlan(self._used_vlans, vlan)
        if has_vlan(self._exit_reach.get(device), vlan) and not has_vlan(self._routed_vlans, vlan):
            # A trunk to a router often allows all VLANs, so a mistyped number also gets there.
            way_out = self._exit_reach.find_source(device, vlan)
            is_known_to_work = is_in_use and not has_vlan(unite(self._paths.anchors.gateways.values()), vlan)
            return (
                None
                if is_known_to_work
                else found._replace(doubt=f"{way_out} may have its gateway, but is not managed")
            )

        # Where no gateway is known, a VLAN that other ports use works as well as theirs.
        is_like_others = is_in_use and not has_vlan(self._routed_vlans, vlan) and self._shares_vlan(device, vlan)
        if is_like_others and not was_served:
            return None
        if doubt := self._describe_possible_path(device, vlan):
            return found._replace(doubt=doubt)
        if was_served:
            return found._replace(level=Level.OUTAGE, remedy="")
        return found._replace(level=Level.RISK, doubt="no gateway was known for them before either")

    def _describe_possible_path(self, device: str, vlan: int) -> str:
        possible = self._paths.possible
        reaches = (reach for reach in (possible.reach, self._exit_reach) if has_vlan(reach.get(device), vlan))
        return next((possible.describe_path(reach, device, vlan) for reach in reaches), "")

    def _shares_vlan(self, device: str, vlan: int) -> bool:
        """Return True if a switch had desks in a VLAN before, or has a link that carries it."""
        links = unite(link.vlans for _, _, link in self._change.after.ends.get(device, {}).values())
        return has_vlan(links | self._change.before.switches[device].host_vlans, vlan)

    def _find_pointer(self, device: str, port: str) -> str:
        found = self._change.after.switches[device].find_port(port)
        return found[1].pointers[port] if found else ""

    @cached_property
    def _used_vlans(self) -> VlanSet:
        return unite(switch.host_vlans for switch in self._change.before.switches.values())

    @cached_property
    def _routed_vlans(self) -> VlanSet:
        return unite(1 << gateway.vlan for gateway in self._paths.gateways_after)

    @cached_property
    def _gateway_reach(self) -> Reach:
        return Reach(self._change.after.get_graph(), collect_vlans((*self._paths.gateways_after, *self._paths.kept)))

    @cached_property
    def _exit_reach(self) -> Reach:
        exits = merge_sources(*collect_exits(self._change.after))
        # A switch that does not route is no way out for a VLAN in which it hung below a managed gateway.
        known = (gateway for gateway in self._paths.gateways if not gateway.is_guessed)
        below = Reach(self._change.before.get_graph(), collect_vlans(known))
        for name in self._change.after.plain_switches & exits.keys():
            exits[name] &= ~below.get(name)
        return Reach(self._change.after.get_graph(), exits)

    def _judge_vtp_deletions(self) -> Iterator[Consequence]:
        """Yield the desks whose VLAN a possible VTP server deletes. A server's text often shows no domain."""
        before = self._change.before
        deleted = {
            name: vlans
            for name, switch in self._change.edited.items()
            if switch.vlans.vtp_mode == "server" and (vlans := select_deleted(before.switches[name], switch))
        }
        reach = Reach(before.get_graph(Traffic.FRAMES), deleted)
        for device, vlans in reach.vlans.items():
            switch = self._change.after.switches.get(device)
            if switch is None or switch.vlans.vtp_mode not in VTP_MEMBERS:
                continue
            learned = vlans & ~switch.vlans.listed & ~switch.vlans.stopped & ~self._paths.select_harmed(device)
            for vlan, ports in group_hosts(self._change, device, learned, self._paths.select_served(device)).items():
                causes = (Cause(Fault.VLAN_DELETED_BY_VTP, reach.find_source(device, vlan)),)
                doubt = "the data does not show whether they are in one VTP domain"
                yield Consequence(Level.RISK, Effect.FORWARDING_STOPS, device, 1 << vlan, ports, causes, doubt=doubt)


def _select_outbound(network: Network) -> VlanSet:
    """Return the VLANs that have a gateway in the data, even one that is shut down, or a port towards a router."""
    vlans = unite(1 << item.vlan for item in list_routed_interfaces(network))
    for switch in network.switches.values():
        default = switch.routing.default_gateway
        for item in switch.interfaces:
            if item.ipv4 and (switch.routes or (default and item.has_subnet_of(default))):
                vlans |= 1 << item.vlan

    # A neighbor that does not say what it is may be a firewall.
    for exits in collect_exits(network):
        vlans |= unite(own for node, own in exits.items() if node not in network.plain_switches)
    return vlans
