"""Tells the YANG nodes that are one command from those that hold several, such as an interface."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from typing import Final

from gitops_ctl.devices.yang.schema import YangNode

_SEQUENCE_KEY: Final = re.compile(r"seq.*|no")
_ROUTE_PREFIX: Final = "ip-route-interface-forwarding-list"
"""It has a setting of its own, `dhcp`, but that stands for a next hop."""


@dataclass(frozen=True, slots=True)
class CommandModes:
    """Decides which nodes of a driver's schema are one command.

    Cisco publishes its models without the marks of the command line. So each list entry and each presence container
    counts as one command, unless the tables map a list below it. A mode that is missing here is only imported less often.

    Attributes:
        modes: further nodes that hold several commands, as `parent/name`. Either part may be `*`.
            Where two nodes have those names, `parent/name/child` selects the one that has that child.
        commands: further nodes that are one command, such as containers without presence. They are named like modes.
    """

    modes: frozenset[str] = frozenset()
    commands: frozenset[str] = frozenset()

    def is_command(self, parent: YangNode, node: YangNode) -> bool:
        patterns = list_patterns(parent, node)
        if not self.commands.isdisjoint(patterns):
            return True
        if node.kind not in ("list", "presence") or has_list(node):
            return False
        return self.modes.isdisjoint(patterns)


@cache
def list_patterns(parent: YangNode, node: YangNode) -> frozenset[str]:
    """Return the ways in which `CommandModes` can name a node."""
    place = f"{parent.name}/{node.name}"
    return frozenset((place, f"{parent.name}/*", f"*/{node.name}", *(f"{place}/{name}" for name in node.children)))


@cache
def is_command_start(node: YangNode) -> bool:
    """Return True for a list entry that says nothing without an entry below it, such as the prefix of a route."""
    return node.kind == "list" and has_list(node) and (node.name == _ROUTE_PREFIX or not _has_own_setting(node))


@cache
def is_sequence(node: YangNode) -> bool:
    """Return True for a list whose entries a device tries in the order of their last key, as in an access list."""
    return bool(node.keys) and _SEQUENCE_KEY.fullmatch(node.keys[-1]) is not None


@cache
def is_filter(node: YangNode) -> bool:
    """Return True for a mode whose commands together select traffic or routes: an access list, route map or class map."""
    return node.kind == "list" and ("match" in node.children or _has_sequence(node))


def _list_children(node: YangNode) -> Iterator[YangNode]:
    """Yield the children of all releases, so that a node is of the same kind in each."""
    for name, child in (*node.children.items(), *node.missing.items()):
        if name not in node.keys:
            yield child


@cache
def has_list(node: YangNode) -> bool:
    """Return True if the tables map a list anywhere below a node."""
    return any(child.kind == "list" or has_list(child) for child in _list_children(node))


def _has_own_setting(node: YangNode) -> bool:
    others = (child for child in _list_children(node) if child.kind != "list")
    return any(child.kind != "container" or _has_own_setting(child) for child in others)


def _has_sequence(node: YangNode) -> bool:
    return any(
        is_sequence(child) or (child.kind == "container" and _has_sequence(child)) for child in _list_children(node)
    )
