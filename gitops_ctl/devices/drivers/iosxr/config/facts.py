"""The schema of IOS-XR: `yang-facts.json`, and the rules for nodes that a router treats otherwise than its models say.

Each module has its own top-level nodes, which are the children of the root `config`. Several modules use one name, so a
child is `module:name`, such as `router-bgp:router`, unless its module has its name, as for `ntp`.

docs/develop/iosxr-behavior.md names the sources of the rules.
"""

import re
from pathlib import Path
from typing import Final

from gitops_ctl.devices.drivers.iosxr.config.converters import CONVERTERS
from gitops_ctl.devices.yang.encoding.tree import ReadingRules
from gitops_ctl.devices.yang.facts import YangFacts
from gitops_ctl.devices.yang.plan.overlay import Trail, TreeOverlay
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.tree_planner import NodePlan, PlanningRules, TreePlanner, is_change
from gitops_ctl.devices.yang.schema import NETCONF, NodeId, NodeRules, YangNode
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

INTERFACES: Final = "interface:interfaces"
INTERFACE: Final = "interface"
PRECONFIGURED: Final = "interface-preconfigure"
_PHYSICAL_PORT: Final = re.compile(r"(MgmtEth|FastEthernet|GigabitEthernet|[A-Za-z]+GigE)[0-9][^.]*")
_NUMBER_KEYS: Final = ("ordering-index", "order")
FACTS_FILE: Final = Path(__file__).parent / "yang-facts.json"
MODULE_PREFIX: Final = "Cisco-IOS-XR-um-"
MODULE_SUFFIX: Final = "-cfg"
RELEASES: Final = ("24.4",)


class _RootRules(PlanningRules):
    def assume_written(self, observed: ConfigNode, owned: Ownership, desired: DesiredConfig) -> ConfigNode:
        """Return the observed tree with an empty entry for each missing physical port that has a saved original.

        A router omits a port that a write has left without settings, and its original could not be restored otherwise.
        """
        overlay = TreeOverlay(observed)
        interfaces = observed.schema.children[INTERFACES]
        for path in (original.path for original in owned.originals if original.content):
            if path[0] == (INTERFACES,) and path[1:] and _is_physical_port(path[1]):
                port = ConfigNode(interfaces.children[INTERFACE], path[1], path[1][1:])
                parent = overlay.open((ConfigNode(interfaces, path[0]),))
                parent.exists = True
                parent.children.setdefault(port.node_id, port)
        return overlay.root


class _InterfaceRules(PlanningRules):
    """The rules of an interface.

    A physical port exists without an entry. While its line card is absent, its entry is in a second list.
    """

    def resolve_id(self, node_id: NodeId) -> NodeId:
        return (INTERFACE, *node_id[1:])

    def plan_declared(
        self,
        planner: TreePlanner,
        desired: ConfigNode,
        observed: ConfigNode | None,
        owned: Ownership | None,
        trail: Trail,
    ) -> NodePlan:
        plan = super().plan_declared(planner, desired, observed, owned, trail)
        is_unlisted_port = observed is None and _is_physical_port(desired.node_id)
        if is_unlisted_port and plan.edit and not any(map(is_change, plan.edit.children)):
            plan.edit = None
        return plan


class _NumberedRules(NodeRules):
    """The rules of a list whose entries the router numbers, such as name servers. The number is no part of an id."""

    is_numbered = True

    def resolve_id(self, node_id: NodeId) -> NodeId:
        return (node_id[0], *node_id[2:])


class _UserRules(_NumberedRules):
    is_unordered = True


class _NumberedListRules(ReadingRules):
    """The rules of the container of a list whose entries the router numbers: a read sorts them by number."""

    def finish_reading(self, observed: ConfigNode) -> None:
        entries = [child for child in observed.children.values() if child.schema.rules.is_numbered]
        for entry in sorted(entries, key=lambda entry: entry.number):
            observed.children[entry.node_id] = observed.children.pop(entry.node_id)


class _SecretTypeRules(NodeRules):
    """The rules of a secret that has one node for each encryption type: writing one type removes the other.

    The model allows only one, but by a `must` and not by a choice, so the router does not remove it itself.
    """

    removes_displaced = True


def find_rules(node: YangNode) -> NodeRules:
    """Return the IOS-XR rules for reading and planning a schema node. Its children must already have their rules."""
    if node.namespace == NETCONF:
        return _RootRules()
    if node.name in (INTERFACE, PRECONFIGURED) and node.namespace.endswith("-um-interface-cfg"):
        return _InterfaceRules()
    if node.keys[1:] and node.keys[0] in _NUMBER_KEYS:
        return _UserRules() if node.name == "username" else _NumberedRules()
    if node.secret and node.cases == (("type", node.name),):
        return _SecretTypeRules()
    return _NumberedListRules() if any(child.rules.is_numbered for child in node.children.values()) else node.rules


def _is_physical_port(node_id: NodeId) -> bool:
    return node_id[0] == INTERFACE and _PHYSICAL_PORT.fullmatch(node_id[-1]) is not None


def find_namespace(module: str) -> str:
    """Return the namespace for the short name of a module, such as `router-bgp`."""
    return f"http://cisco.com/ns/yang/{MODULE_PREFIX}{module}{MODULE_SUFFIX}"


FACTS: Final = YangFacts(FACTS_FILE, RELEASES, (), CONVERTERS, find_namespace, find_rules)
