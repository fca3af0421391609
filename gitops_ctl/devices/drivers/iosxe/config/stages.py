"""Splits an edit into stages where a device takes its parts only one after the other. No I/O.

A device turns an edit into commands, and does not always run them in an order that works. `_ORDER` has the known cases,
whose later parts go into a later stage from the start. Each stage is a commit, so it must also leave a configuration that
the YANG model allows; `_NOT_BEFORE` sees to that. If the device still refuses a command, `postpone` moves it to a later
stage, provided that the rest of the edit may be what it needs.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.spanning_tree import SPANNING_TREE
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import is_trunk_vlans
from gitops_ctl.devices.yang.plan.model import ConfigPlan, EditNode, EditStages
from gitops_ctl.devices.yang.plan.overlay import Trail, find_entry, find_node, find_trail
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.tree import ConfigNode

_PORT: Final = "interface/.+?/"
_LAYER: Final = f"{_PORT}switchport-conf/switchport/"
_OTHER_THAN_LAYER: Final = "interface/[^/]+/(?!switchport-conf/)."
_MODE: Final = f"{_PORT}switchport(-config/switchport)?/mode/"
_PORT_SECURITY: Final = f"{_PORT}port-security-conf/"
_SECURITY_SETTINGS: Final = f"{_PORT}port-security-config/"
_NEEDS_ADDRESS: Final = f"{_PORT}(ip/address/secondary|standby/standby-list|vrrp/vrrp-group)/"
_ACCESS_CONTROL: Final = f"{_PORT}(dot1x|mab|authentication|access-session)/"
_MULTIPOINT: Final = f"{_PORT}tunnel/mode/"
_NEEDS_MULTIPOINT: Final = f"{_PORT}(tunnel/key|mpls/nhrp)/"

_ORDER: Final = tuple(
    (re.compile(first), re.compile(then), is_same_entry)
    for first, then, is_same_entry in (
        # https://github.com/CiscoDevNet/terraform-provider-iosxe/pull/592, /pull/602 and /pull/643
        (rf"\+{_MULTIPOINT}", rf"\+{_NEEDS_MULTIPOINT}", True),
        (f"-{_NEEDS_MULTIPOINT}", f".{_MULTIPOINT}", True),
        (f"-{_PORT}tunnel/destination", rf"\+{_MULTIPOINT}gre-config/multipoint", True),
        (f"-{_MULTIPOINT}gre-config/multipoint", rf"\+{_PORT}tunnel/destination", True),
        # https://github.com/netascode/terraform-iosxe-nac-iosxe/pull/245
        (rf"\+{_MODE}", rf"\+{_ACCESS_CONTROL}", True),
        (f"-{_ACCESS_CONTROL}", f".{_MODE}", True),
        # A dynamic port refuses port security. Without its maximum, the second address would shut the port down.
        (rf"\+({_MODE}|{_SECURITY_SETTINGS})", rf"\+{_PORT_SECURITY}", True),
        (f"-{_PORT_SECURITY}", f".{_MODE}|-{_SECURITY_SETTINGS}", True),
        # The primary address is the first to come and the last to go.
        (rf"\+{_PORT}ip/address/primary/", rf"\+{_NEEDS_ADDRESS}$", True),
        (f"-{_NEEDS_ADDRESS}$", f"-{_PORT}ip/address/primary/", True),
        # HSRP version 1 has no group above 255, and no IPv6.
        (rf"\+{_PORT}standby/version/", rf"\+{_PORT}standby/standby-list/$", True),
        (f"-{_PORT}standby/standby-list/$", f"-{_PORT}standby/version/", True),
        # https://github.com/CiscoDevNet/terraform-provider-iosxe/pull/554
        (f"-{_PORT}evpn/", "-evpn-ethernet-segment/", False),
        # https://github.com/netascode/terraform-iosxe-nac-iosxe/pull/251
        ("-ip/.*source-interface", "-interface/[^/]+/$", False),
        # A port has one role in SPAN, and a session has sources of one kind.
        ("-monitor/", r"\+monitor/", False),
        # A line with `login local` needs a user at all times.
        (r"\+username/$", r"\+line/.*/login/local/", False),
        ("-line/.*/login/local/", "-username/$", False),
    )
)
"""What must be in effect before what. `+` sets the node at a path, `-` removes it."""

_NOT_BEFORE: Final = tuple(
    (re.compile(first), re.compile(then), is_same_entry)
    for first, then, is_same_entry in (
        # A port is switched or routed. It has no setting of the other kind when that changes, as a `must` of
        # Cisco-IOS-XE-interfaces demands for its address and its VRF.
        (f"-{_OTHER_THAN_LAYER}", f".{_LAYER}", True),
        (f".{_LAYER}", rf"\+{_OTHER_THAN_LAYER}", True),
        # A port that differs from its port channel is suspended.
        (f".{_PORT}switchport-conf", rf"\+{_PORT}channel-group/", True),
        # An address may move to another interface, but two cannot be in one subnet.
        (f"-{_PORT}ip/address/primary/", rf"\+{_PORT}ip/address/primary/", False),
    )
)
"""As `_ORDER`, but the two may share a stage, in which the device orders them."""
_DEFINITION_REMOVAL: Final = re.compile(
    "-(vrf/definition|ip/vrf|interface/Port-channel|(ip|ipv6)/access-list/[^/]+|policy/policy-map|route-map|key/chain"
    "|template/template_details|flow/monitor)/$"
)

_DROPS_ADDRESSES: Final = re.compile(f".{_PORT}(ip/)?vrf/forwarding/")
"""https://github.com/CiscoDevNet/terraform-provider-iosxe/issues/183"""
_ADDRESSES: Final = ((("ip",), ("address",)), (("ipv6",), ("address",)))
_NEEDS_REMOVAL: Final = re.compile(r"\+vrf/definition/rd/")
"""A value that cannot be changed in place: https://github.com/ansible-collections/cisco.ios/issues/1293"""
_RECEIVER_PROTOCOL: Final = "+mdt-config-data/mdt-subscription/mdt-receivers/protocol/"
"""The receiver of a telemetry subscription gets another protocol by being removed and created."""
_RULED_SECTIONS: Final = frozenset(
    {"interface", "ip", "vrf", "evpn-ethernet-segment", "mdt-config-data", "monitor", "line", "username"}
)
_MAX_POSTPONEMENTS: Final = 3


@dataclass(frozen=True, slots=True, eq=False)
class _Part:
    """A node of an edit that can be sent without its siblings.

    `label` is its path without keys, after `-` for a removal or `+` for a write.
    """

    edit: EditNode
    trail: Trail
    label: str


def _list_parts(edit: EditNode, trail: Trail = (), path: str = "") -> Iterator[_Part]:
    for child in edit.children:
        node = child.node
        below = f"{path}{child.node.schema.name}/"
        is_divisible = _is_divisible(child)
        if not is_divisible or (child.observed is None and node.schema.kind != "container"):
            yield _Part(child, (*trail, node), f"{'-' if child.operation == 'remove' else '+'}{below}")
        if is_divisible:
            yield from _list_parts(child, (*trail, node), below)


def _list_parts_with_rules(edit: EditNode) -> list[_Part]:
    """Return the parts of an edit in the sections that have ordering rules. That skips thousands of VLANs."""
    sections = [child for child in edit.children if child.node.node_id[0] in _RULED_SECTIONS]
    return list(_list_parts(replace(edit, children=sections)))


def _is_divisible(edit: EditNode) -> bool:
    is_command = edit.node.atomic or is_trunk_vlans(edit.node.schema) or edit.node.node_id == SPANNING_TREE
    return edit.operation == "merge" and bool(edit.children) and not edit.move_last and not is_command


class OrderedStages(EditStages):
    """Splits one edit into stages that are sent in turn, so that the device gets dependent commands in order."""

    def __init__(self, edit: EditNode) -> None:
        super().__init__(edit)
        parts = _list_parts_with_rules(edit)
        self._stage = 0
        self._stages: dict[EditNode, int] = {}
        self._cleared: set[EditNode] = set()
        """Entries that are removed in the first stage, and written in a later one."""
        self._postponements = 0
        self.rewritten_addresses: set[ConfigNode] = set()
        """The observed addresses that are removed and set again."""
        for interface in _list_moved_interfaces(parts):
            for path in _ADDRESSES:
                self._edit = self._remove_and_rewrite(self._edit, (*interface, *path))
        for part in parts:
            if _NEEDS_REMOVAL.match(part.label) and part.edit.observed:
                self._cleared.add(part.edit)
                self._stages[part.edit] = 1
            elif part.label == _RECEIVER_PROTOCOL and part.edit.observed:
                self._edit = self._remove_and_rewrite(self._edit, tuple(node.node_id for node in part.trail[:-1]))
        self._apply_order(parts)
        self._keep_definitions(parts)

    def _apply_order(self, parts: Sequence[_Part]) -> None:
        """Give each part the first stage that `_ORDER` and `_NOT_BEFORE` allow."""
        labels = defaultdict(list)
        for part in parts:
            labels[part.label].append(part)

        links = []
        for rules, distance in ((_ORDER, 1), (_NOT_BEFORE, 0)):
            for first, then, is_same_entry in rules:
                earlier, later = (_group_parts(labels, side, is_same_entry=is_same_entry) for side in (first, then))
                links += [(earlier[entry], later[entry], distance) for entry in earlier if entry in later]

        # A part that is delayed delays those that wait for it. No chain has a rule twice.
        for _ in range(len(_ORDER) + len(_NOT_BEFORE)):
            before = dict(self._stages)
            for earlier_parts, later_parts, distance in links:
                self._delay(later_parts, max(self._stages.get(part.edit, 0) for part in earlier_parts) + distance)
            if self._stages == before:
                break

    def _keep_definitions(self, parts: Sequence[_Part]) -> None:
        """Delay the removal of each definition, such as a VRF, until no interface names it any more."""
        last_use: dict[str, int] = {}
        for part in parts:
            old = part.edit.observed
            if old and part.edit in self._stages and part.trail[0].node_id == ("interface",):
                for text in (old.value, *_list_texts(replace(old, atomic=True))):
                    last_use[text] = max(last_use.get(text, 0), self._stages[part.edit])
        if not last_use:
            return

        for part in _list_parts(self._edit):
            if _DEFINITION_REMOVAL.match(part.label) and part.edit.node.keys:
                self._delay([part], last_use.get(part.edit.node.keys[0], 0))

    def _delay(self, parts: Iterable[_Part], stage: int) -> None:
        self._stages |= {part.edit: stage for part in parts if stage > self._stages.get(part.edit, 0)}

    def _remove_and_rewrite(self, edit: EditNode, path: NodePath) -> EditNode:
        """Return the edit with the node at `path` removed in the first stage and written again in the second.

        A device runs no command for a value that is sent unchanged. The edit stays as it is if the device lacks the
        node, or if the edit already removes, replaces or empties it.
        """
        observed = edit.observed.children.get(path[0]) if edit.observed else None
        if observed is None:
            return edit
        old = next((child for child in edit.children if child.observed is observed), EditNode("merge", None, observed))
        if path[1:]:
            new = self._remove_and_rewrite(old, path[1:])
        elif old.operation == "merge" and (result := old.build_result()).children:
            new = EditNode("replace", result, observed)
            self._cleared.add(new)
            self._stages[new] = 1
            if path[0] == ("address",):
                self.rewritten_addresses.add(observed)
        else:
            new = old
        others = [child for child in edit.children if child is not old]
        return edit if new is old else replace(edit, children=[*others, new])

    @property
    def whole(self) -> EditNode:
        """The edits of all stages as one."""
        return self._edit

    @property
    def is_last(self) -> bool:
        return self._stage >= max(self._stages.values(), default=0)

    @property
    def needs_sync(self) -> bool:
        return bool(self.rewritten_addresses)

    def build(self) -> EditNode:
        return self._edit if not self._stages else replace(self._edit, children=self._select(self._edit, 0))

    def advance(self) -> None:
        self._stage += 1

    def _select(self, edit: EditNode, inherited: int) -> list[EditNode]:
        selected = []
        for child in edit.children:
            stage = max(inherited, self._stages.get(child, 0))
            if self._stage == 0 and child in self._cleared:
                selected.append(EditNode("remove", None, child.observed))
            elif not _is_divisible(child):
                selected += [child] if stage == self._stage else []
            else:
                children = self._select(child, stage)
                is_created = child.observed is None and child.node.schema.kind != "container" and stage == self._stage
                selected += [replace(child, children=children)] if children or is_created else []
        return selected

    def postpone(self, commands: Iterable[str]) -> bool:
        """Move the commands that the device's parser refused to a later stage, if they may depend on the rest.

        Return True if they were moved. An edit is postponed at most three times.
        """
        current = [part for part in _list_parts(self._edit) if self._stages.get(part.edit, 0) == self._stage]
        refused = [part for command in commands for part in _find_parts(current, command)]
        others = [part for part in current if not any(_is_within(part, found) for found in refused)]
        if self._postponements >= _MAX_POSTPONEMENTS or not refused:
            return False
        if any(part.edit.desired and part.edit.desired.atomic for part in refused):
            return False  # never apply a list without one of its entries
        if not any(_may_need(part, other) for part in refused for other in others):
            return False
        self._postponements += 1
        self._stages = {edit: stage + (stage > self._stage) for edit, stage in self._stages.items()}
        self._stages |= {part.edit: self._stage + 1 for part in refused}
        return True


def _group_parts(
    labels: Mapping[str, list[_Part]], pattern: re.Pattern[str], *, is_same_entry: bool
) -> dict[NodePath, list[_Part]]:
    """Return the parts whose label matches: by their interface, or all in one group."""
    groups = defaultdict(list)
    for label in filter(pattern.match, labels):
        for part in labels[label]:
            groups[_find_interface(part.trail) if is_same_entry else ()].append(part)
    return groups


def _find_interface(trail: Trail) -> tuple[NodeId, ...]:
    depth = next((index + 1 for index, node in enumerate(trail) if node.keys), 0)
    return tuple(node.node_id for node in trail[:depth])


def _is_within(part: _Part, outer: _Part) -> bool:
    return part.trail[: len(outer.trail)] == outer.trail


def _split_words(texts: Iterable[str]) -> set[str]:
    return {word for text in texts for word in re.findall(r"[a-z]+|[0-9][0-9./:]*", text.casefold())}


def _list_values(part: _Part) -> set[str]:
    node = part.edit.desired or part.edit.node
    return _split_words((*node.keys, node.value)) - {"true", "false"}


def _list_texts(node: ConfigNode | None) -> Iterator[str]:
    """Yield the names and values of all nodes below an `atomic` node, which is one command. Nothing for other nodes."""
    if node is None or not node.atomic:
        return
    for child in node.children.values():
        yield from (child.schema.name, child.value, *_list_texts(replace(child, atomic=True)))


def _find_parts(parts: Sequence[_Part], command: str) -> list[_Part]:
    """Return the parts of an edit whose words best match a refused CLI command, with the other values on its line."""
    words = _split_words((command.partition(": ")[0],))  # without the parser's response
    scores = {}
    for part in parts:
        own = _list_values(part) or _split_words((part.edit.node.schema.name,))
        if own <= words or (part.edit.operation == "remove" and part.edit.node.schema.name in words):
            scores[part] = len(words & (_split_words((part.label, *_list_texts(part.edit.desired))) | own))
    best = [part for part, score in scores.items() if score == max(scores.values()) > 1]
    parents = {part.trail[:-1] for part in best if part.edit.node.schema.kind == "leaf"}
    return best + [
        part
        for part in parts
        if part.trail[:-1] in parents and (part in scores or part.edit.node.secret or part.edit.node.write_only)
    ]


def _may_need(refused: _Part, other: _Part) -> bool:
    """Return True if the refused part of an edit may depend on the part `other`.

    That holds for another setting of the same entry, a global setting, and one that names the same object. It does not
    hold for a part that contains the refused one.
    """
    if _is_within(refused, other):
        return False
    mentioned = _split_words(_list_texts(replace(other.edit.node, atomic=True)))
    is_global = not any(node.keys for node in other.trail)
    is_beside = bool(find_entry(refused.trail)) and _find_interface(refused.trail) == _find_interface(other.trail)
    return is_global or is_beside or not _list_values(refused).isdisjoint(_list_values(other) | mentioned)


def _list_moved_interfaces(parts: Iterable[_Part]) -> list[NodePath]:
    """Return the interfaces whose VRF changes."""
    return list(dict.fromkeys(_find_interface(part.trail) for part in parts if _DROPS_ADDRESSES.match(part.label)))


def list_unmanaged_addresses(plan: ConfigPlan) -> list[Trail]:
    """Return the addresses that the data does not manage, on the interfaces that move to another VRF."""
    mask = plan.declared.mask
    interfaces = _list_moved_interfaces(_list_parts_with_rules(plan.edit))
    result = plan.edit.build_result() if interfaces else plan.observed
    found = []
    for path in ((*interface, *address) for interface in interfaces for address in _ADDRESSES):
        kept, declared = (find_node(root, path, mask) for root in (result, plan.declared))
        if kept is None:
            continue
        managed = declared.children if declared else {}
        for node_id in kept.children.keys() - managed:
            found.append(find_trail(plan.observed, (*path, node_id), mask))
    return found
