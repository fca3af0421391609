"""Tell which Nodes can leave a flavor in use without a drain, because no Workload runs on them."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Self

from gitops_ctl.clusters.scheduling.names import HOSTNAME, PROFILE
from gitops_ctl.clusters.scheduling.queues.workload import KueueWorkload
from gitops_ctl.clusters.scheduling.selectors import Labels


@dataclass(frozen=True, slots=True)
class NodeMove:
    """A Node that waits to leave the pinned `flavors`, with its labels before and after."""

    node: str
    flavors: frozenset[str]
    before: Labels
    after: Labels

    @property
    def group(self) -> tuple[str, ...]:
        """Nodes of one group move together. Moving a part to other levels would split a rack between two flavors."""
        old = self.before.get(PROFILE, "")
        new = self.after.get(PROFILE, "")
        return (self.node,) if old == new else (old, new)


@dataclass(frozen=True, slots=True)
class Occupancy:
    """The host names on which Workloads hold quota, by flavor. Nothing is known of a flavor that is missing."""

    hosts: Mapping[str, frozenset[str]] = field(default_factory=dict)

    @classmethod
    def from_workloads(cls, workloads: Iterable[KueueWorkload]) -> Self:
        """Leave out each flavor in which a Workload has no hosts yet, since it may get any."""
        hosts: dict[str, set[str]] = {}
        unknown: set[str] = set()
        for workload in workloads:
            if not workload.queue or workload.is_finished:
                continue
            if workload.hosts is None:
                unknown |= workload.flavors
            for flavor in workload.flavors:
                hosts.setdefault(flavor, set()).update(workload.hosts or ())
        return cls({flavor: frozenset(names) for flavor, names in hosts.items() if flavor not in unknown})

    def is_idle(self, node: str, labels: Labels, flavors: Iterable[str]) -> bool:
        """Return True if a Node is known to run no Workload of these flavors."""
        host = labels.get(HOSTNAME, node)
        return all(flavor in self.hosts and host not in self.hosts[flavor] for flavor in flavors)

    def list_movable(self, moves: Iterable[NodeMove]) -> frozenset[str]:
        """Return the Nodes of each group in which all are idle."""
        groups: dict[tuple[str, ...], list[NodeMove]] = {}
        for move in moves:
            groups.setdefault(move.group, []).append(move)
        idle = (group for group in groups.values() if all(self.is_idle(m.node, m.before, m.flavors) for m in group))
        return frozenset(move.node for group in idle for move in group)

    def list_intact(self, members: Mapping[str, str], nodes: Mapping[str, Labels]) -> frozenset[str]:
        """Return the flavors from which no Node with a Workload has moved to another. `members` has each Node's flavor."""
        flavor_of = {nodes[node].get(HOSTNAME, node): flavor for node, flavor in members.items()}
        return frozenset(
            flavor
            for flavor, hosts in self.hosts.items()
            if all(flavor_of.get(host, flavor) == flavor for host in hosts)
        )
