"""Renders and plans the members of port channels, and finds the writes that would suspend one. No I/O."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

import msgspec

from gitops_ctl.devices.drivers.iosxe.config.port_channels.settings import (
    ALLOWED_VLANS,
    COPIED_BLOCKS,
    EQUAL_BLOCKS,
    EQUAL_SETTINGS,
    LAYER_2,
    SHUTDOWN,
    STORM_CONTROL,
    SWITCHPORT,
    SharedBlock,
    SharedSetting,
)
from gitops_ctl.devices.drivers.iosxe.config.ports import format_allowed
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import ALL_VLANS, compute_allowed
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.devices.yang.values import normalize_value

_INTERFACES: Final = "interface"
_CHANNEL: Final = "Port-channel"


def is_interface_section(schema: YangNode) -> bool:
    """Return True for the container that holds all interfaces of a device."""
    return schema.name == _INTERFACES and _CHANNEL in schema.children and schema.children[_CHANNEL].kind == "list"


def copy_to_members(desired: ConfigNode) -> None:
    """Give each member in a rendered tree the settings of its port channel that it does not declare itself.

    IOS copies nothing to a port that joins later, as all do on a new chassis. The copies have the pointer of the
    member's entry, since they have no key in the data.
    """
    for member, channel in _list_members(_find(desired, _INTERFACES)):
        is_routed = _read_setting(member, LAYER_2) == "false"
        for block in (*EQUAL_BLOCKS, STORM_CONTROL):
            if _find(member, block.path) is None and not (is_routed and block is SWITCHPORT):
                _copy_path(channel, member, block.path.split("/"), member.pointer)

        # This beats `shutdown: false`, which many projects give to every port as a default.
        if _has(channel, SHUTDOWN.path) and not _has(member, SHUTDOWN.path):
            _copy_path(channel, member, [SHUTDOWN.path], member.pointer)


def _copy_path(source: ConfigNode, target: ConfigNode, path: Sequence[str], pointer: str) -> None:
    """Copy the node at `path` from one interface to another, as far as the other's type has such nodes."""
    name, *rest = path
    node = source.children.get((name,))
    schema = target.schema.children.get(name)
    if node is None or schema is None:
        return

    copy = replace(node, schema=schema, children={}, pointer=pointer)
    if rest:
        copy = target.children.get((name,)) or replace(copy, exists=False, declared=False)
        _copy_path(node, copy, rest, pointer)
        copy.exists |= any(child.exists for child in copy.children.values())
    else:
        _copy_children(node, copy)
    if copy.children or not rest:
        target.children[name,] = copy


def _copy_children(source: ConfigNode, target: ConfigNode) -> None:
    for node_id, child in source.children.items():
        if schema := target.schema.children.get(node_id[0]):
            target.children[node_id] = replace(child, schema=schema, children={}, pointer=target.pointer)
            _copy_children(child, target.children[node_id])


def exclude_unmanaged(
    desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None
) -> tuple[ConfigNode, Ownership | None]:
    """Return the desired interfaces and their record without the members' settings that a plan must leave alone."""
    for present, present_channel in _list_members(observed):
        member = desired.children.get(present.node_id)
        if member is None or _find_channel_id(member) != present_channel.node_id:
            continue
        channel = desired.children.get(present_channel.node_id)

        # An import or an upgrade changes nothing, also on a member that differs already.
        for block in COPIED_BLOCKS:
            is_apart = _was_never_copied(block, member, present, owned) and _is_changed(block, member, present)
            if is_apart and not _is_changed(block, channel, present_channel):
                desired = _omit_node(desired, _build_path(member, block.path))

        # What leaves the data is not restored on a member alone, nor removed while the port channel keeps it.
        for setting in EQUAL_SETTINGS:
            node = _find(member, setting.path)
            if node is not None and not node.restored:
                continue
            if _find(desired.children[member.node_id], setting.path):
                desired = _omit_node(desired, _build_path(member, setting.path))
            is_foreign = _has(present_channel, setting.path) and not _is_owned(owned, present_channel, setting.path)
            if (
                owned
                and (is_foreign or _has(channel, setting.path))
                and not _differs(setting, present, present_channel)
            ):
                owned = _omit_record(owned, _build_path(member, setting.path))
    return desired, owned


def _was_never_copied(block: SharedBlock, member: ConfigNode, present: ConfigNode, owned: Ownership | None) -> bool:
    """Return True if a member takes a block from its port channel, and a difference in it is no drift.

    That holds if the device's port lacks the block, or if a release up to 0.2.0 has managed the port without it.
    """
    node = _find(member, block.path)
    if node is None or node.pointer != member.pointer or _is_owned(owned, member, block.path):
        return False
    if block is SWITCHPORT:
        # An import takes these settings only from a port with a mode.
        mode = _find(present, f"{block.path}/mode")
        has_values = bool(mode and mode.children)
    else:
        has_values = _has(present, block.path)
    return not has_values or _is_owned(owned, member, "channel-group")


def _is_changed(block: SharedBlock, desired: ConfigNode | None, present: ConfigNode) -> bool:
    """Return True if an interface declares a setting of a block with another value than the device has."""
    return any(
        _find(desired, setting.path) and _read_setting(desired, setting, present) != _read_setting(present, setting)
        for setting in block.settings
    )


def list_suspensions(edit: EditNode) -> Iterator[str]:
    """Yield an error message for each member that an edit of the whole device would make differ from its port channel.

    A port that joins is not judged, because it carries no traffic of the port channel yet.
    """
    section = next((child for child in edit.children if child.node.node_id == (_INTERFACES,)), None)
    if section is None or not (members := list(_list_members(section.observed))):
        return

    result = section.build_result()
    declared = section.desired.children if section.desired else {}
    for old_member, old_channel in members:
        member = result.children.get(old_member.node_id)
        channel = result.children.get(old_channel.node_id)
        if member is None or channel is None or _find_channel_id(member) != channel.node_id:
            continue
        for setting in EQUAL_SETTINGS:
            own = _find(declared.get(member.node_id), setting.path)
            shared = _find(declared.get(channel.node_id), setting.path)
            if own and shared and not _differs(setting, declared[member.node_id], declared[channel.node_id]):
                continue  # the device may show only a part of a long list
            # IOS would copy the port channel's new value, and the next repair would take it back.
            is_held = own is not None and _differs(setting, channel, old_channel)
            if _differs(setting, member, channel) and (is_held or _differs(setting, member, old_member)):
                yield (
                    f"{''.join(member.node_id)} would differ from {''.join(channel.node_id)} in {setting.key}, "
                    f"and IOS would suspend it; give both the same value in the data"
                )


def _list_members(interfaces: ConfigNode | None) -> Iterator[tuple[ConfigNode, ConfigNode]]:
    """Yield each member together with its port channel, if the tree has that."""
    entries = interfaces.children if interfaces else {}
    for port in entries.values():
        if ("channel-group",) in port.children and (channel := entries.get(_find_channel_id(port))):
            yield port, channel


def _find_channel_id(port: ConfigNode) -> NodeId:
    number = _find(port, "channel-group/number")
    return (_CHANNEL, number.value.strip()) if number else ()


def _find(node: ConfigNode | None, path: str) -> ConfigNode | None:
    for name in path.split("/"):
        if node is None:
            break
        node = node.children.get((name,))
    return node


def _has(port: ConfigNode | None, path: str) -> bool:
    node = _find(port, path)
    return node is not None and node.exists


def _differs(setting: SharedSetting, one: ConfigNode, other: ConfigNode) -> bool:
    return _read_setting(one, setting) != _read_setting(other, setting)


def _read_setting(port: ConfigNode | None, setting: SharedSetting, present: ConfigNode | None = None) -> str:
    """Return a setting as text, the same for each of its forms. VLANs are added to or removed from those of `present`."""
    node = _find(port, setting.path)
    if node is None or not node.exists:
        return setting.default
    if setting is not ALLOWED_VLANS:
        return _describe(node)
    try:
        vlans = _read_allowed(node, _read_allowed(_find(present, setting.path), ALL_VLANS))
    except ValueError:
        return _describe(node)
    return format_allowed(vlans)


def _read_allowed(allowed: ConfigNode | None, base: frozenset[int]) -> frozenset[int]:
    return compute_allowed(_find(allowed, "vlan-v2") or _find(allowed, "vlan"), base)


def _describe(node: ConfigNode) -> str:
    children = (f"{node_id} {_describe(child)}" for node_id, child in node.children.items() if child.exists)
    return normalize_value(node.schema, node.value) or " ".join(sorted(children)) or "true"


def _build_path(port: ConfigNode, path: str) -> list[NodeId]:
    return [port.node_id, *((name,) for name in path.split("/"))]


def _is_owned(record: Ownership | None, port: ConfigNode, path: str) -> bool:
    for node_id in _build_path(port, path):
        record = record.children.get("\t".join(node_id)) if record else None
    return record is not None and not record.implicit


def _omit_node(parent: ConfigNode, path: Sequence[NodeId]) -> ConfigNode:
    """Return a copy of a tree without the node at `path`, and without the containers that only led to it."""
    children = dict(parent.children)
    if path[1:] and (rest := _omit_node(children[path[0]], path[1:])).children:
        children[path[0]] = rest
    else:
        del children[path[0]]
    return replace(parent, children=children)


def _omit_record(parent: Ownership, path: Sequence[NodeId]) -> Ownership:
    owned_id = "\t".join(path[0])
    if owned_id not in parent.children:
        return parent
    children = dict(parent.children)
    if path[1:]:
        children[owned_id] = _omit_record(children[owned_id], path[1:])
    else:
        del children[owned_id]
    return msgspec.structs.replace(parent, children=children)
