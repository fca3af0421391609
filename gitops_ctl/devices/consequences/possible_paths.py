"""The paths that a network may have through what is not known. They turn an outage into an unknown.

A firewall often sends no CDP or LLDP, and both can be off on a link. So a trunk without a neighbor, a *silent* one, may
lead to a gateway or to another silent trunk. That of a closet switch is not taken to lead anywhere by itself: most have
an access point or a hypervisor on them, and would hide every outage of their closet.

A port that is shut down shows no neighbor either. So a link that a change switches on may lead to any port without one.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from functools import cached_property
from itertools import pairwise
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.consequences.flood import Hop, Reach
from gitops_ctl.devices.consequences.network import Network, is_hop_certain
from gitops_ctl.devices.consequences.switch import Port
from gitops_ctl.devices.consequences.vlans import VlanSet, has_vlan, unite
from gitops_ctl.devices.model.interfaces import shorten_interface

_UNKNOWN_CABLES: Final = ""
"""The node that stands for all cables between silent trunks."""
_DARK_CABLES: Final = " "
"""The node that stands for all cables which had no link before the change."""
_NAMED_PORTS: Final = 3


def merge_sources(*sources: Mapping[str, VlanSet]) -> dict[str, VlanSet]:
    """Return for each node the VLANs that it has in any of the mappings."""
    merged: dict[str, VlanSet] = defaultdict(int)
    for part in sources:
        for node, vlans in part.items():
            merged[node] |= vlans
    return merged


def collect_exits(network: Network) -> tuple[dict[str, VlanSet], dict[str, VlanSet]]:
    """Return the VLANs for which each device that is not managed is a way out: from others, then from closets."""
    from_others: dict[str, VlanSet] = defaultdict(int)
    from_closets: dict[str, VlanSet] = defaultdict(int)
    for link in network.links:
        for end, far in link.directions:
            if far.switch is None and end.switch is not None and end.settings.mode != "routed":
                exits = from_closets if network.is_closet(end.device) else from_others
                exits[far.node] |= link.vlans & ~network.dead_ends.get(far.node, 0)
    return from_others, from_closets


def _list_dark_ports(before: Network, after: Network, device: str) -> Iterator[tuple[Port, VlanSet]]:
    """Yield the trunks that had no link and are not shut down after a change: their old settings and their new VLANs."""
    old_ports = dict(before.switches[device].list_ports())
    down = before.get_sample(device).down
    cabled = before.ends.get(device, {})
    for name, port in after.switches[device].list_ports():
        old = old_ports.get(name, port)
        if (old.is_shut or name in down) and port.mode == "trunk" and not port.is_shut and name not in cabled:
            yield old, port.allowed & after.forwarded[device]


class PossiblePaths:
    """Floods from `sources` over all cables that may exist.

    In `open_vlans`, each way out and each silent trunk may also have a gateway on it. So may one that has gained a VLAN
    since `before`, as when a gateway moves to a firewall.
    """

    def __init__(
        self,
        network: Network,
        sources: Mapping[str, VlanSet],
        open_vlans: VlanSet,
        before: PossiblePaths | None = None,
    ) -> None:
        self._network = network
        self._sources = sources
        self._open_vlans = open_vlans
        self._before = before

    @cached_property
    def _silent_vlans(self) -> Mapping[str, VlanSet]:
        network = self._network
        silent = {
            name: unite(port.allowed for _, port in network.list_silent_trunks(name)) & vlans
            for name, vlans in network.forwarded.items()
        }
        return {name: vlans for name, vlans in silent.items() if vlans}

    @cached_property
    def _upward_vlans(self) -> Mapping[str, VlanSet]:
        """The VLANs on the silent trunks that may lead to a gateway or to a switch further down."""
        network = self._network
        return {
            name: vlans
            for name, vlans in self._silent_vlans.items()
            if not network.is_closet(name) or not network.ends.get(name)
        }

    @cached_property
    def _openings(self) -> Mapping[str, VlanSet]:
        """For each node, the VLANs in which a gateway that is not managed may be there."""
        return merge_sources(*collect_exits(self._network), self._upward_vlans)

    @cached_property
    def _dark_vlans(self) -> Mapping[str, VlanSet]:
        """The VLANs on the ports that get a link if the change switches on their cable. Empty if it switches on none."""
        if self._before is None:
            return {}
        before = self._before._network
        after = self._network
        edited = (name for name, switch in after.switches.items() if switch is not before.switches[name])
        woken = unite(vlans for name in edited for port, vlans in _list_dark_ports(before, after, name) if port.is_shut)
        if not woken:
            return {}
        return {
            name: unite(vlans for _, vlans in _list_dark_ports(before, after, name)) & woken for name in after.switches
        }

    def select_dark(self, device: str) -> VlanSet:
        """Return the VLANs that a switch may get over a link which the change switches on."""
        return self._dark_vlans.get(device, 0)

    @property
    def has_silent_trunks(self) -> bool:
        return bool(self._silent_vlans)

    @cached_property
    def reach(self) -> Reach:
        graph = dict(self._network.get_graph())
        graph[_UNKNOWN_CABLES] = [Hop(name, vlans) for name, vlans in self._silent_vlans.items()]
        for name, vlans in self._upward_vlans.items():
            graph[name] = [*graph.get(name, ()), Hop(_UNKNOWN_CABLES, vlans)]
        graph[_DARK_CABLES] = [Hop(name, vlans) for name, vlans in self._dark_vlans.items()]
        for name, vlans in self._dark_vlans.items():
            graph[name] = [*graph.get(name, ()), Hop(_DARK_CABLES, vlans)]

        earlier = self._before._openings if self._before else self._openings
        openings = {node: vlans & (self._open_vlans | ~earlier.get(node, 0)) for node, vlans in self._openings.items()}
        reach = Reach(graph, self._sources)
        reach.extend(openings)
        return reach

    def describe_path(self, reach: Reach, device: str, vlan: int) -> str:
        """Say what is not known of the path by which `reach` gets to a switch."""
        path = list(reach.trace(device, vlan))
        for node, sender in pairwise(path):
            if sender == _UNKNOWN_CABLES:
                return self._describe_silent_trunks(node, vlan)
            if sender == _DARK_CABLES:
                return f"a path may remain through a port of {node} that has no link yet"
            if doubt := self._describe_hop(node, sender):
                return doubt
        return self._describe_silent_trunks(path[-1], vlan)

    def _describe_hop(self, node: str, sender: str) -> str:
        hops = [
            (link, far, end)
            for end, far, link in self._network.ends.get(node, {}).values()
            if far.node == sender and link.vlans
        ]
        for link, far, end in hops:
            if far.switch is None:
                return f"a path may remain through {far.device}, which is not managed"
            if not link.cable.is_up:
                silent = far.device if self._network.get_sample(end.device).is_read else end.device
                return f"a path may remain through {silent}, which does not answer"
            if link.untripped:
                guard = link.untripped[0]
                return (
                    f"a path may remain through {guard.device} {shorten_interface(guard.interface)}, despite its guard"
                )
            if not is_hop_certain(link, far, end):
                unknown = far if end.pointer else end
                port = f"a port of {unknown.device}"
                if unknown.port:
                    port = f"{unknown.device} {shorten_interface(unknown.port)}"
                return f"a path may remain through {port}, which the data lacks"
        return ""

    def _describe_silent_trunks(self, device: str, vlan: int) -> str:
        if device not in self._network.switches:
            return f"a path may remain through {device}, which is not managed"
        trunks = (name for name, port in self._network.list_silent_trunks(device) if has_vlan(port.allowed, vlan))
        ports = format_list([shorten_interface(name) for name in trunks], limit=_NAMED_PORTS)
        return f"a path may remain through {device} {ports}, where CDP and LLDP show no neighbor"
