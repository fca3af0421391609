"""Index of the Nodes that contribute to each flavor, updated on every Node change."""

from collections.abc import Mapping

from gitops_ctl.clusters.scheduling.flavors.hardware import compute_node_flavors
from gitops_ctl.clusters.scheduling.flavors.plan import DesiredFlavor, compute_flavors
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.topologies.plan import profile_in_flavor_name

_NodeFlavors = Mapping[str, str]
"""The flavors of one Node by name, each with its accelerator, which is empty for the CPU flavor."""


class FlavorIndex:
    """The contributing Nodes of each flavor. A terminating Node still counts."""

    def __init__(self, *, options: SchedulingOptions) -> None:
        self._options = options
        self._labels: dict[str, Labels] = {}
        self._by_node: dict[str, _NodeFlavors] = {}
        self._by_flavor: dict[str, set[str]] = {}
        self._lost: dict[str, _NodeFlavors] = {}
        self._known: set[str] = set()

    def update(self, node: str, labels: Labels | None) -> frozenset[str]:
        """Record a Node's labels, or None if it was deleted. Return the names of its previous and current flavors."""
        flavors = compute_node_flavors(labels, options=self._options).flavors if labels is not None else ()
        before = self._by_node.pop(node, {})
        after = {identity.name: identity.accelerator for identity in flavors}
        self._labels.pop(node, None)
        for name in before.keys() - after.keys():
            self._by_flavor[name].discard(node)
            if not self._by_flavor[name]:
                del self._by_flavor[name]
        for name in after:
            self._by_flavor.setdefault(name, set()).add(node)
        self._known.update(after)
        if labels is not None and after:
            self._labels[node] = labels
            self._by_node[node] = after
        # The labels of the CPU and of each accelerator have different writers, so each can disappear separately.
        earlier = {**self._lost.pop(node, {}), **before}
        lost = {name: accelerator for name, accelerator in earlier.items() if accelerator not in after.values()}
        if labels is not None and lost:
            self._lost[node] = lost
        return frozenset({*before, *after})

    def has_lost_labels(self, name: str) -> bool:
        """Return True if an existing Node contributed to this flavor and has since lost those hardware labels.

        Contributors from before this process started are unknown. Such a flavor counts as having lost its labels unless
        the same hardware exists under another profile.
        """
        if name not in self._known:
            return not self.replacements(name)
        return any(name in flavors for flavors in self._lost.values())

    @property
    def names(self) -> frozenset[str]:
        """The names of all flavors that have a contributor."""
        return frozenset(self._by_flavor)

    def list_nodes(self, name: str) -> frozenset[str]:
        """Return the Nodes that contribute to a flavor."""
        return frozenset(self._by_flavor.get(name, ()))

    def flavor(self, name: str) -> DesiredFlavor | None:
        """Return the desired flavor, or None if no Node contributes to it."""
        nodes: Mapping[str, Labels] = {node: self._labels[node] for node in self._by_flavor.get(name, ())}
        return compute_flavors(nodes, options=self._options).get(name) if nodes else None

    def replacements(self, name: str) -> frozenset[str]:
        """Return the other flavors for the same hardware that have contributors."""
        base = name.removesuffix(profile_in_flavor_name(name))
        return frozenset(
            other for other in self._by_flavor if other == f"{base}{profile_in_flavor_name(other)}" and other != name
        )
