"""The YANG schema of the simulated switch, and functions that edit its configuration trees and render them as XML."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.facts import load_facts
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.schema import YangNode, YangType
from gitops_ctl.lab.simulators.netconf.tree import NETCONF, Tree, edit_tree, render_tree


@cache
def load_schema(profile: Profile | None = None) -> YangNode:
    """Return the schema of the simulated switch's configuration: the nodes that the mapping tables use, and a few more.

    With `profile`, it has only the nodes of that release and platform.
    """
    native = load_facts(profile)
    own = {
        name: YangNode(name, native.namespace, "leaf", type=(YangType("string"),)) for name in ("version", "hostname")
    }
    children = {**own, **native.children, **_build_snmp_nodes(native.children["snmp-server"])}
    other_roots = {name: children.pop(name) for name in ("mdt-config-data", "yang-interfaces-cfg-data")}
    roots = {"native": replace(native, children=children), **other_roots}
    return YangNode("config", NETCONF, "container", children=roots)


def _build_snmp_nodes(server: YangNode) -> dict[str, YangNode]:
    """Return the schema nodes `snmp` and `snmp-server`, with `snmp ifmib ifindex` and `trap-source` added.

    A real device stores two settings there that the mapping tables write at other paths.
    """
    ifindex = server.children["ifindex"]
    traps = server.children["source-interface"].children["traps"]
    ifmib = YangNode("ifmib", ifindex.namespace, "container", children={"ifindex": ifindex})
    return {
        "snmp": YangNode("snmp", server.namespace, "container", children={"ifmib": ifmib}),
        "snmp-server": replace(server, children={**server.children, "trap-source": replace(traps, name="trap-source")}),
    }


def apply_edit(
    tree: Tree, elements: Sequence[etree._Element], default_operation: str = "merge", *, profile: Profile | None = None
) -> Tree:
    """Return `tree` with an edit-config applied; raises RpcFailure. Without a profile, every known node is accepted."""
    return edit_tree(load_schema(profile), tree, elements, default_operation)


def render_xml(tree: Tree, filters: Sequence[etree._Element] | None = None) -> str:
    """Return as XML the parts of a configuration tree that the NETCONF subtree `filters` select. None selects all."""
    return render_tree(load_schema(), tree, filters)
