"""The schema of IOS-XE: its releases and platforms, `yang-facts.json`, and the rules for nodes that need their own."""

import re
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.converters import CONVERTERS
from gitops_ctl.devices.drivers.iosxe.config.partial_trunks import is_kept, is_partial_list, plan_released, plan_trunk
from gitops_ctl.devices.drivers.iosxe.config.port_channels.trees import exclude_unmanaged, is_interface_section
from gitops_ctl.devices.drivers.iosxe.config.snmp_users import assume_users
from gitops_ctl.devices.drivers.iosxe.config.spanning_tree import parse_entry_id, split_vlan_entries
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import (
    TrunkPlanner,
    is_complete_list,
    is_trunk_vlans,
    join_lines,
    resolve_lines,
    split_lines,
)
from gitops_ctl.devices.drivers.iosxe.config.vty_lines import complete_vty_ranges
from gitops_ctl.devices.yang.encoding.tree import ReadingRules
from gitops_ctl.devices.yang.facts import YangFacts
from gitops_ctl.devices.yang.plan.later_words import LaterWords
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership
from gitops_ctl.devices.yang.plan.reverse import PartialReadRules
from gitops_ctl.devices.yang.plan.tree_digest import DigestRules
from gitops_ctl.devices.yang.plan.tree_planner import NodePlan, PlanningRules, TreePlanner
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId, NodeRules, YangNode
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

FACTS_FILE: Final = Path(__file__).parent / "yang-facts.json"
_LATER_WORDS: Final = LaterWords(Path(__file__).parent / "first-words.json")
MODULE_PREFIX: Final = "Cisco-IOS-XE-"
NAMESPACE_PREFIX: Final = f"http://cisco.com/ns/yang/{MODULE_PREFIX}"
NATIVE_MODULE: Final = f"{MODULE_PREFIX}native"
NATIVE_TAG: Final = f"{{{NAMESPACE_PREFIX}native}}native"
TELEMETRY_TAG: Final = f"{{{NAMESPACE_PREFIX}mdt-cfg}}mdt-config-data"
SERVICES_TAG: Final = f"{{{NAMESPACE_PREFIX}yang-interfaces-cfg}}yang-interfaces-cfg-data"
OTHER_ROOT_TAGS: Final = (TELEMETRY_TAG, SERVICES_TAG)
"""The top-level nodes that the facts have below `native`; see roots.py."""
_IRREGULAR_NAMESPACES: Final = {name: f"http://cisco.com/ns/yang/ios-xe/{name}" for name in ("sisf", "template")}
# YANG orders these by user, but their order has no effect and a device prints them in its own: line transports, communities.
_SETS: Final = frozenset(
    {"input", "output", "community-list", "extcommunity-list", "permit-list", "deny-list", "asn-nn"}
)
RELEASES: Final = ("17.9", "17.12", "17.15", "17.18", "26.1")
PLATFORM_NAMES: Final = {"C9000": "Catalyst 9000", "C8000V": "Catalyst 8000V", "ISR": "ISR"}
PLATFORMS: Final = tuple(PLATFORM_NAMES)
PLATFORM_MODULES: Final = {
    "C9000": ("cisco-xe-switching-cat9k-openconfig-system-deviation", "Cisco-IOS-XE-switch-deviation"),
    "C8000V": ("cisco-xe-routing-csr-openconfig-platform-deviation",),
    "ISR": ("cisco-xe-routing-isr-openconfig-if-ethernet-deviation",),
}
"""Modules that only one platform lists in its hello.

The native modules are YANG 1.1 since 17.12, so a hello leaves them out (RFC 7950, 5.6.4). The first of each is in all
hellos at https://github.com/YangModels/yang/tree/main/vendor/cisco/xe for the releases above.
"""


class _NativeRules(PlanningRules):
    def resolve_id(self, node_id: NodeId) -> NodeId:
        return resolve_synonym(node_id)

    def amend_undeclared(
        self, planner: TreePlanner, plan: NodePlan, observed: ConfigNode, owned: Ownership, trail: Trail
    ) -> NodePlan:
        return TrunkPlanner(planner, trail).undo_toggled(plan, None, observed, owned) if any(owned.toggled) else plan


class _RootRules(_NativeRules, ReadingRules):
    def assume_written(self, observed: ConfigNode, owned: Ownership, desired: DesiredConfig) -> ConfigNode:
        return assume_users(_LATER_WORDS.set_aside(observed, owned, desired), owned, desired)

    def finish_reading(self, observed: ConfigNode) -> None:
        split_vlan_entries(observed)
        complete_vty_ranges(observed)


class _InterfaceRules(_NativeRules):
    def plan_declared(
        self,
        planner: TreePlanner,
        desired: ConfigNode,
        observed: ConfigNode | None,
        owned: Ownership | None,
        trail: Trail,
    ) -> NodePlan:
        managed, record = exclude_unmanaged(desired, observed, owned)
        return super().plan_declared(planner, managed, observed, record, trail)


class _StormLevelRules(_NativeRules):
    """A port has one level for each kind of traffic. The datastore would keep a percentage beside a new rate.

    See https://github.com/CiscoDevNet/terraform-provider-iosxe/issues/635.
    """

    def plan_declared(
        self,
        planner: TreePlanner,
        desired: ConfigNode,
        observed: ConfigNode | None,
        owned: Ownership | None,
        trail: Trail,
    ) -> NodePlan:
        return super().plan_declared(planner, replace(desired, atomic=True), observed, owned, trail)


class _SetRules(_NativeRules):
    is_unordered = True


class _TrunkRules(_NativeRules, ReadingRules, PartialReadRules, DigestRules):
    is_command = True

    def is_partial(self, desired: ConfigNode) -> bool:
        # A VLAN list to which the data only adds is not owned: removing it later would open the trunk to all VLANs.
        return not is_complete_list(desired)

    def plan_declared(
        self,
        planner: TreePlanner,
        desired: ConfigNode,
        observed: ConfigNode | None,
        owned: Ownership | None,
        trail: Trail,
    ) -> NodePlan:
        return plan_trunk(planner, desired, observed, owned, trail)

    def amend_undeclared(
        self, planner: TreePlanner, plan: NodePlan, observed: ConfigNode, owned: Ownership, trail: Trail
    ) -> NodePlan:
        if is_partial_list(observed) and not owned.atomic:
            return plan_released(observed, owned)
        return super().amend_undeclared(planner, plan, observed, owned, trail)

    def is_partly_read(self, observed: ConfigNode) -> bool:
        return is_partial_list(observed)

    def compute_result(self, node: ConfigNode) -> ConfigNode:
        return node if is_partial_list(node) else resolve_lines(node)

    def is_compared(self, desired: ConfigNode, below: NodePath) -> bool:
        is_last_line = below[:1] in ((("add",),), (("add-vlans",),))  # it also moves with the lines that no read shows
        return is_complete_list(desired) and not is_kept(desired) and not is_last_line

    def finish_reading(self, observed: ConfigNode) -> None:
        join_lines(observed)

    def finish_writing(self, element: etree._Element, schema: YangNode) -> None:
        split_lines(element, schema)


class _TemplateTrunkRules(_NativeRules, PartialReadRules):
    def is_partly_read(self, observed: ConfigNode) -> bool:
        # The data of a template has no key for the `add` line.
        return f"{{{observed.schema.namespace}}}add" in (observed.unmapped or ())


_RULES: Final = _NativeRules()


def _find_rules(node: YangNode) -> NodeRules:
    if node.tag == NATIVE_TAG:
        return _RootRules()
    if node.name == "vlan" and node.namespace == _IRREGULAR_NAMESPACES["template"] and "none" in node.children:
        return _TemplateTrunkRules()
    if is_interface_section(node):
        return _InterfaceRules()
    if node.name == "level" and "pps" in node.children and "rising-threshold" in node.children["pps"].children:
        return _StormLevelRules()
    return _TrunkRules() if is_trunk_vlans(node) else _SetRules() if node.name in _SETS else _RULES


def _find_namespace(module: str) -> str:
    return _IRREGULAR_NAMESPACES.get(module, NAMESPACE_PREFIX + module)


FACTS: Final = YangFacts(FACTS_FILE, RELEASES, PLATFORMS, CONVERTERS, _find_namespace, _find_rules)


def load_facts(profile: DeviceProfile | None = None) -> YangNode:
    """Return the root of the schema for a profile. Without one, it has the nodes of all releases and platforms."""
    return FACTS.load() if profile is None else profile.schema


def resolve_synonym(node_id: tuple[str, ...]) -> tuple[str, ...]:
    """Return the canonical ID of a YANG node, so that two forms of the same command compare as equal.

    `wait-start` becomes `start-stop`, and a BGP network with its classful mask becomes one without a mask.
    """
    if node_id == ("wait-start",):
        return ("start-stop",)
    if node_id[0] == "with-mask" and len(node_id) == 3 and node_id[2] == _find_classful_mask(node_id[1]):
        return ("no-mask", node_id[1])
    return node_id


def _find_classful_mask(network: str) -> str | None:
    first = network.partition(".")[0]
    if not first.isdecimal() or not 0 < int(first) < 224:
        return None
    return "255.0.0.0" if int(first) < 128 else "255.255.0.0" if int(first) < 192 else "255.255.255.0"


def upgrade_record(ownership: Ownership) -> None:
    """Convert the node IDs in an ownership record from gitops-ctl 0.1.0 of 2026-12-28, in place.

    That release recorded a node under the form that it sent, and a range of VLANs as one entry.
    """
    for name in ownership.children.keys() & {"aaa", "router", "spanning-tree"}:
        _rename_records(ownership.children[name], has_vlan_sets=name == "spanning-tree")


def _rename_records(parent: Ownership, *, has_vlan_sets: bool = False) -> None:
    children = {}
    for owned_id, record in parent.children.items():
        _rename_records(record)
        node_id = tuple(owned_id.split("\t"))
        vlans = parse_entry_id(node_id) if has_vlan_sets else ()
        for renamed in [f"vlan\t{vlan}" for vlan in vlans] or ["\t".join(resolve_synonym(node_id))]:
            if renamed not in children or not record.implicit:
                children[renamed] = record
    parent.children = children


def find_platform(capabilities: Iterable[str]) -> str:
    """Return the platform that a NETCONF hello shows; empty if it shows none, or several."""
    words = {word for capability in capabilities for word in re.split("[=&,]", capability.partition("?")[2])}
    found = [platform for platform, modules in PLATFORM_MODULES.items() if words.intersection(modules)]
    return found[0] if len(found) == 1 else ""
