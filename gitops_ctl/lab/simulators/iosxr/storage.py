"""How the simulated router keeps and shows a configuration, where that differs from what it was sent."""

import re
from collections.abc import Collection
from typing import Any, Final

from lxml import etree

from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.lab.simulators.iosxr.configuration import load_schema
from gitops_ctl.lab.simulators.netconf.tree import Keys, Tree

_INTERFACES: Final = "interface:interfaces"
_PORT: Final = re.compile(r"\w*(?:GigE|Ethernet)[0-9]+/(?P<slot>[0-9]+)/[0-9/]+(?P<subinterface>\.[0-9]+)?")
_RPL_LEAF: Final = re.compile(r"rpl.*|.*-set-as-text|policy-global-set")


def end_rpl_texts(element: etree._Element) -> None:
    """Strip the text of each route policy and set in `element`, and end it with one line break, as the router does.

    `element` is changed in place, and only if it is `routing-policy`.
    https://github.com/CiscoDevNet/terraform-provider-iosxr/blob/94e95f64f466/gen/definitions/large_community_set.yaml
    """
    if etree.QName(element).localname != "routing-policy":
        return
    for leaf in element.iter("{*}*"):
        if leaf.text and not len(leaf) and _RPL_LEAF.fullmatch(etree.QName(leaf).localname):
            leaf.text = leaf.text.strip() + "\n"


def hide_unconfigured_ports(tree: Tree) -> Tree:
    """Return a datastore without the physical ports that have no setting.

    https://github.com/ansible-collections/cisco.iosxr/issues/106
    """
    entries = tree.get(_INTERFACES, {}).get("interface", {})
    shown = {keys: entry for keys, entry in entries.items() if len(entry) > 1 or not _is_physical(keys[0])}
    return tree if len(shown) == len(entries) else _replace_lists(tree, {"interface": shown})


def store_commit(tree: Tree, line_cards: Collection[int], *, renumbers: bool) -> Tree:
    """Return a configuration as the router stores it on a commit.

    Ports whose slot is not in `line_cards` become preconfigured interfaces. A user, server or domain that is listed
    under two numbers is merged. With `renumbers`, those lists are numbered from 0.
    """
    tree = _sort_ports(tree, line_cards)
    roots = load_schema().children
    return tree | {
        name: _store_numbered(roots[name], tree[name], renumbers) for name in tree.keys() & {"aaa", "domain"}
    }


def _is_physical(name: str) -> bool:
    port = _PORT.fullmatch(name)
    return name.startswith("MgmtEth") or (port is not None and not port["subinterface"])


def _sort_ports(tree: Tree, line_cards: Collection[int]) -> Tree:
    """List each port under `interface` if its line card is present, and else under `interface-preconfigure`.

    https://github.com/ansible-collections/cisco.iosxr/pull/114, and `interface-preconfigure` in
    Cisco-IOS-XR-um-interface-cfg.
    """
    lists: dict[str, dict[Keys, Tree]] = {"interface": {}, "interface-preconfigure": {}}
    for name in reversed(lists):
        for keys, entry in tree.get(_INTERFACES, {}).get(name, {}).items():
            port = _PORT.fullmatch(keys[0])
            entries = lists["interface-preconfigure" if port and int(port["slot"]) not in line_cards else "interface"]
            entries[keys] = _merge(entries.get(keys), entry)
    return _replace_lists(tree, lists)


def _replace_lists(tree: Tree, lists: dict[str, dict[Keys, Tree]]) -> Tree:
    interfaces = {name: entries for name, entries in (tree.get(_INTERFACES, {}) | lists).items() if entries}
    return {name: value for name, value in (tree | {_INTERFACES: interfaces}).items() if value or name != _INTERFACES}


def _store_numbered(schema: YangNode, value: Any, renumbers: bool) -> Any:
    """Return a subtree in which each user, server and domain has one entry, even if written under two index numbers.

    With `renumbers`, the entries are numbered from 0. The models describe the number as what sorts the list, and
    routers count from 0:
    https://github.com/YangModels/yang/blob/main/vendor/cisco/xr/2442/Cisco-IOS-XR-um-aaa-tacacs-server-cfg.yang. That a
    commit counts again is an assumption.
    """

    def store_children(tree: Tree) -> Tree:
        return {name: _store_numbered(schema.children[name], child, renumbers) for name, child in tree.items()}

    if schema.kind != "list":
        return value if schema.kind in ("leaf", "leaf-list") else store_children(value)
    if schema.keys[0] not in ("ordering-index", "order"):
        return {keys: store_children(entry) for keys, entry in value.items()}
    numbers: dict[Keys, int] = {}
    entries: dict[Keys, Tree] = {}
    for keys, entry in value.items():
        numbers.setdefault(keys[1:], int(keys[0]))
        entries[keys[1:]] = _merge(entries.get(keys[1:]), entry)
    if renumbers:
        numbers = {name: number for number, name in enumerate(sorted(numbers, key=numbers.__getitem__))}
    return {(str(number), *name): entries[name] | {schema.keys[0]: str(number)} for name, number in numbers.items()}


def _merge(old: Any, new: Any) -> Any:
    if not isinstance(old, dict):
        return new
    # An entry has one secret, of any type.
    return old | {
        name: value if name in ("secret", "key") else _merge(old.get(name), value) for name, value in new.items()
    }
