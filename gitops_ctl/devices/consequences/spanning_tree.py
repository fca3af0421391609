"""Finds the root of each VLAN's spanning tree from the priorities, and the ports that root guard then blocks.

Which links the tree blocks is not computed. With PVST, a VLAN takes whichever path is left.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.devices.consequences.flood import Hop, Reach
from gitops_ctl.devices.consequences.link_rules import ROOT_GUARD
from gitops_ctl.devices.consequences.links import Block, End, Link
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.consequences.vlans import VlanSet

_DISTANCE_PER_PRIORITY: Final = 1 << 20
"""A BPDU of a better root wins, however far it has come."""


class RootElection:
    """Spreads the BPDUs of each switch with a configured priority, the best first.

    Among equal priorities the MAC address decides, which is not known. So each of those switches counts as a root, and
    a VLAN with only default priorities has none.

    Attributes:
        roots: for each switch, the VLANs of which it is the root.
    """

    def __init__(self, switches: Mapping[str, Switch], links: Sequence[Link]) -> None:
        graph: dict[str, list[Hop]] = defaultdict(list)
        for link in links:
            for sender, receiver in link.directions:
                if not receiver.settings.guards_root:
                    graph[sender.node].append(Hop(receiver.node, link.vlans))

        candidates: dict[int, dict[str, VlanSet]] = defaultdict(dict)
        for name, switch in switches.items():
            for priority, vlans in switch.priorities.items():
                candidates[priority][name] = vlans & switch.forwarded_vlans

        self.roots: dict[str, VlanSet] = defaultdict(int)
        self._reach = Reach(graph)
        for priority, sources in sorted(candidates.items()):
            for name, vlans in self._reach.extend(sources, distance=priority * _DISTANCE_PER_PRIORITY).items():
                self.roots[name] |= vlans

    def select_rootless(self, end: End, far: End) -> VlanSet:
        """Return the VLANs in which no root is known at either end of a link."""
        return ~self._reach.get(end.node) & ~self._reach.get(far.node)

    def apply_root_guard(self, link: Link) -> Link:
        """Return the link without the VLANs in which a guarded port gets better BPDUs than it sends."""
        blocks = tuple(
            Block(superior, ROOT_GUARD.blame(end, far))
            for end, far in link.directions
            if end.settings.guards_root and (superior := link.vlans & self._reach.select_nearer(far.node, end.node))
        )
        return link.add(blocks=blocks) if blocks else link
