"""Follows some traffic from its sources before and after a change, and finds why a switch no longer gets it."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property

from gitops_ctl.devices.consequences.change import NetworkChange, select_causes
from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.links import Block, Traffic
from gitops_ctl.devices.consequences.model import Cause
from gitops_ctl.devices.consequences.vlans import VlanSet, unite


class Flow:
    """Where some traffic gets before and after a change. `lost_sources` says for each node why it no longer sends."""

    def __init__(
        self,
        change: NetworkChange,
        traffic: Traffic,
        before: Reach,
        after: Reach,
        lost_sources: Mapping[str, Sequence[Block]],
    ) -> None:
        self.before = before
        self.after = after
        self._change = change
        self._traffic = traffic
        self._lost_sources = lost_sources

    def select_lost(self, node: str) -> VlanSet:
        return self.before.get(node) & ~self.after.get(node)

    def explain(self, node: str, vlans: VlanSet) -> tuple[Cause, ...]:
        """Return the causes at the edge of the part of the network in which a node has lost these VLANs."""
        causes: dict[Cause, None] = {}
        for reached, blocks in self._explanations.get(node, ()):
            causes |= dict.fromkeys(select_causes(blocks, reached & vlans))
        return tuple(causes)

    @cached_property
    def _explanations(self) -> Mapping[str, Sequence[tuple[VlanSet, Sequence[Block]]]]:
        """Spread the causes at each node to all nodes that it is still connected to. They are cut off with it."""
        origins: dict[str, list[Block]] = defaultdict(list)
        for node, block in self._list_cuts():
            origins[node].append(block)

        explanations = defaultdict(list)
        for origin, blocks in origins.items():
            vlans = unite(block.vlans for block in blocks) & self.select_lost(origin)
            for node, reached in Reach(self.after.graph, {origin: vlans}).vlans.items():
                explanations[node].append((reached, blocks))
        return explanations

    def _list_cuts(self) -> Iterator[tuple[str, Block]]:
        """Yield each source that stops and each hop that no longer brings the traffic, with the node that lacks it."""
        for node, blocks in self._lost_sources.items():
            yield from ((node, block) for block in blocks)

        for old, new, direction in self._change.list_changed_hops():
            sender, receiver = old.directions[direction]
            lost = old.select_passing(sender, receiver, self._traffic) & self.select_lost(receiver.node)
            if not lost:
                continue

            # A link to a switch further down brought nothing, unless that switch has another path.
            downstream = self.before.select_nearer(receiver.node, sender.node)
            lost &= ~downstream | self.after.get(sender.node)
            if not lost:
                continue

            for vlans, cause in self._change.list_new_blocks(old, new, direction, self._traffic):
                yield receiver.node, Block(vlans & lost, cause)
