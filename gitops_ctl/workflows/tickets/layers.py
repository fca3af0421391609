"""Carries a change of the resolved data of some devices into one of the layers that it is merged from."""

from collections.abc import Sequence
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.history.data_edit import get_value
from gitops_ctl.devices.drivers.iosxe.config.converters import CONVERTERS, format_vlans, is_vlan_set, parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.yang.data.changed_keys import select_keys
from gitops_ctl.devices.yang.data.tree import DataNode, DataStep, build_data_tree


@dataclass(frozen=True, slots=True)
class DataPart:
    """A node of some configuration data."""

    node: DataNode
    configuration: JsonObject

    @classmethod
    def build(cls, configuration: JsonObject) -> DataPart:
        return cls(build_data_tree(TABLES, configuration), configuration)

    @property
    def value(self) -> Any:
        return get_value(self.configuration, self.node.pointer)

    @property
    def content(self) -> object:
        """What tells two values apart, whichever way they are written."""
        return self.node.items, self.node.hidden


_Parts = Sequence[DataPart | None]
"""The same node in the data of each device, or None where that lacks it."""


def carry_change(own: JsonObject, before: _Parts, after: _Parts, *, adds: bool) -> JsonObject:
    """Return a layer's `configuration` with the changes on which all of its devices agree.

    The layer's own keys are changed and removed. It gets further keys only with `adds`.
    """
    edited = deepcopy(dict(own))
    # Look everything up in the original, since a removal moves the entries behind it.
    keys = {key for part in (*before, *after) if part for key in part.configuration}
    _carry_members(edited, DataPart.build(select_keys(own, keys)), before, after, adds=adds)
    return edited


def _carry_members(edited: dict[str, Any], own: DataPart | None, before: _Parts, after: _Parts, *, adds: bool) -> None:
    nodes = {step: node for part in (*before, *after) if part for step, node in part.node.members.items()}
    for step, node in nodes.items():
        old = [_descend(part, step) for part in before]
        new = [_descend(part, step) for part in after]
        if node.is_name or all(map(_is_same, old, new, strict=False)):
            continue

        member = _descend(own, step)
        if node.is_value:
            _carry_value(edited, member, old, new, adds=adds)
        elif not any(new):
            _remove_member(edited, member)
        elif all(new):
            # People look for a port in the file of its switch.
            is_own_port = len(after) > 1 and node.key[0].text == "interfaces" and node.kind == "entry" and any(old)
            _carry_mapping(edited, member, old, new, adds=adds and (member is not None or not is_own_port))


def _carry_mapping(edited: dict[str, Any], own: DataPart | None, old: _Parts, new: _Parts, *, adds: bool) -> None:
    wanted = next(filter(None, new))
    name = wanted.node.name
    is_entry = wanted.node.kind == "entry"
    if own is not None:
        mapping = edited[name][edited[name].index(own.value)] if is_entry else edited[name]
        _carry_members(mapping, own, old, new, adds=adds)
        # `default interface` leaves nothing for a group of interfaces to give.
        if "interface_groups" in mapping and _is_reset(wanted):
            del mapping["interface_groups"]
        if not mapping and wanted.node.members:
            del edited[name]
        return

    names = {member.name: wanted.value[member.name] for member in wanted.node.members.values() if member.is_name}
    mapping = dict(names)
    _carry_members(mapping, None, old, new, adds=adds)
    if adds and (mapping != names or not all(old)):
        edited[name] = [*(edited.get(name) or ()), mapping] if is_entry else mapping


def _carry_value(edited: dict[str, Any], own: DataPart | None, old: _Parts, new: _Parts, *, adds: bool) -> None:
    wanted = next(filter(None, new), None)
    if wanted is None:
        _remove_member(edited, own)
        return
    if own is None and not adds:
        return

    # A list is joined from all layers, so this one gets only what is added. A text replaces that of the others.
    sample = own or next(filter(None, old), wanted)
    is_agreed = all(part and part.content == wanted.content for part in new)
    is_only_source = all((part and part.content) == (own and own.content) for part in old)
    if is_agreed and (is_only_source or not isinstance(sample.value, list | dict)):
        edited[wanted.node.name] = _write_like(sample, wanted)
    elif isinstance(sample.value, list | dict):
        if items := _carry_items(own, old, new):
            edited[wanted.node.name] = items if wanted.node.kind == "values" else _write_vlans(sample, items)
        else:
            _remove_member(edited, own)


def _write_like(sample: DataPart, wanted: DataPart) -> Any:
    """Return the wanted value. VLANs get the form that the files have for them."""
    if wanted.node.kind == "value" and isinstance(wanted.value, dict) and is_vlan_set(sample.node.items[0]):
        return _write_vlans(sample, _list_items(wanted))
    return wanted.value


def _write_vlans(sample: DataPart, vlans: list[Any]) -> Any:
    text = str(format_vlans(vlans))
    if isinstance(sample.value, dict):
        return CONVERTERS["vlan_set"].from_yang(text)
    if isinstance(sample.value, list):
        return [int(item) if item.isdecimal() else item for item in text.split(",")]
    return text


def _list_items(part: DataPart | None) -> list[Any]:
    if part is None or part.node.kind == "values":
        return list(part.value) if part else []
    return sorted(parse_vlans(part.node.items[0])) if is_vlan_set(part.node.items[0]) else []


def _carry_items(own: DataPart | None, old: _Parts, new: _Parts) -> list[Any]:
    """Return a layer's items without those that all devices lose, and with those that all of them get."""
    had, wanted = ([set(map(str, _list_items(part))) for part in parts] for parts in (old, new))
    kept = set.union(*wanted)
    items = [item for item in _list_items(own) if str(item) in kept]
    added = wanted[0].intersection(*wanted) - had[0].intersection(*had) - set(map(str, items))
    return items + [item for item in _list_items(new[0]) if str(item) in added]


def _remove_member(edited: dict[str, Any], own: DataPart | None) -> None:
    if own is None:
        return
    if own.node.kind == "entry":
        edited[own.node.name].remove(own.value)
    if own.node.kind != "entry" or not edited[own.node.name]:
        del edited[own.node.name]


def _descend(part: DataPart | None, step: DataStep) -> DataPart | None:
    node = part.node.members.get(step) if part else None
    return DataPart(node, part.configuration) if part and node else None


def _is_same(old: DataPart | None, new: DataPart | None) -> bool:
    if old is None or new is None:
        return old is new
    return old.content == new.content if old.node.is_value else old.value == new.value


def _is_reset(port: DataPart) -> bool:
    return all(member.is_name or member.items == ("false",) for member in port.node.members.values())
