"""Expands interface ranges and interface groups."""

import re
from collections.abc import Callable, Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.merge import Merger
from gitops_ctl.documents.nac.model import NacError, Node, build_problem
from gitops_ctl.documents.nac.overrides import OverrideFinder, name_port

MAX_RANGE_SIZE: Final = 4096
_GROUPS: Final = "interface_groups"
_POLICY: Final = "interface_group_policy"
_PORT: Final = re.compile(r"((?:[0-9]+[/.])*)([0-9]{1,9})")


class InterfaceExpander:
    """Expands the interfaces of one device.

    Attributes:
        find_group: returns the rendered configuration of the interface group that a node names.
        policy: the `interface_group_policy` of the device.
        device_layer: the layer of the device's own configuration.
        overrides: is told which ranges and groups apply to each interface.
        has_ranges: without it, only the `interface_groups` of interfaces are expanded, and validation refuses the rest.
    """

    def __init__(
        self,
        merger: Merger,
        find_group: Callable[[Node], Node],
        policy: Node | None,
        device_layer: str,
        overrides: OverrideFinder,
        *,
        has_ranges: bool,
    ) -> None:
        self._merger = merger
        self._has_ranges = has_ranges
        self._find_group = find_group
        self._policy = policy
        self._device_layer = device_layer
        self._overrides = overrides
        self.problems: list[Diagnostic] = []

    def expand(self, configuration: Node) -> Node:
        """Return a device's configuration with ranges turned into single interfaces, and interface groups merged in.

        The keys that asked for this are removed. An interface's own values win over its groups and its range.
        """
        interfaces = configuration.value.get("interfaces")
        if interfaces is None or type(interfaces.value) is not dict:
            return configuration
        lists = dict(interfaces.value)
        ranges = lists.pop("ranges", None) if self._has_ranges else None
        if ranges is not None and ranges.value is not None:
            if type(ranges.value) is not dict:
                raise NacError("ranges must be a mapping with ethernets or port_channels", ranges.origin)
            for kind, entries in ranges.value.items():
                generated = entries.replace_value(list(_expand_ranges(entries, self._overrides)))
                if kind in lists:
                    self._compare_with_ranges(lists[kind], kind, generated)
                lists[kind] = self._merger.merge([generated, lists[kind]] if kind in lists else [generated])
        expanded = interfaces.replace_value({kind: self._expand_list(items, kind) for kind, items in lists.items()})
        return configuration.replace_value({**configuration.value, "interfaces": expanded})

    def _compare_with_ranges(self, ports: Node, kind: str, generated: Node) -> None:
        """Report what the ports that are also listed one by one do not take from their range."""
        in_ranges = {name_port(item, kind): item for item in generated.value}
        if type(ports.value) is not list:
            return
        for port in ports.value:
            if port.find_child("id") and (shared := in_ranges.get(name_port(port, kind))):
                self._overrides.add_joined_vlans(port, kind, shared)
                self.problems.extend(_explain_unmerged(port, kind, shared))

    def _expand_list(self, items: Node, kind: str) -> Node:
        if type(items.value) is not list:
            return items
        return items.replace_value(
            [self._expand_item(item, kind) if type(item.value) is dict else item for item in items.value]
        )

    def _expand_item(self, item: Node, kind: str) -> Node:
        if not item.value.keys() & {_GROUPS, _POLICY, "subinterfaces"}:
            return item
        children = dict(item.value)
        policy = children.pop(_POLICY, self._policy) if self._has_ranges else None
        references = self._select_groups(children.pop(_GROUPS, None), policy)
        if "subinterfaces" in children and self._has_ranges:
            children["subinterfaces"] = self._expand_list(children["subinterfaces"], "subinterfaces")
        groups = [self._find_group(reference) for reference in references]
        if "id" in children:
            self._overrides.add_port_use(children["id"].value, *(reference.origin for reference in references))
            for group in groups:
                self._overrides.add_joined_vlans(item, kind, group)
        return self._merger.merge([item.replace_value({}), *groups, item.replace_value(children)])

    def _select_groups(self, groups: Node | None, policy: Node | None) -> list[Node]:
        if policy is not None and policy.value not in ("merge", "replace", None):
            raise NacError(f"{_POLICY} must be merge or replace", policy.origin)
        if groups is None or groups.value is None:
            return []
        if type(groups.value) is not list:
            raise NacError(f"{_GROUPS} must be a list of names", groups.origin)
        references: list[Node] = groups.value
        if policy is not None and policy.value == "replace":
            return [reference for reference in references if reference.layer == self._device_layer] or references
        return references


def _explain_unmerged(port: Node, kind: str, shared: Node) -> Iterator[Diagnostic]:
    """Name each value that keeps a port from merging with its range. Validation then refuses the port as a duplicate."""
    if any((managed := item.find_child("managed")) and managed.value is False for item in (port, shared)):
        return
    for key, own in port.value.items():
        if (
            key in shared.value
            and type(own.value) not in (dict, list)
            and str(own.value) != str(shared.value[key].value)
        ):
            message = f"the range at {shared.origin} cannot change the {key} that {name_port(port, kind)} has itself"
            hint = f"remove {key} here, or leave the port out of the range"
            yield build_problem(message, own.origin, hint=hint, severity="warning")


def _expand_ranges(entries: Node, overrides: OverrideFinder) -> Iterator[Node]:
    count = 0
    for entry in entries.value if type(entries.value) is list else [entries]:
        children = dict(entry.value) if type(entry.value) is dict else {}
        first = children.pop("from", None)
        last = children.pop("to", None)
        start, end = (bound and _PORT.fullmatch(str(bound.value)) for bound in (first, last))
        if not (first and last and start and end) or start[1] != end[1] or int(start[2]) > int(end[2]):
            message = "a range needs from and to, which differ only in their last number, in ascending order"
            raise NacError(message, entry.origin)
        numbers = range(int(start[2]), int(end[2]) + 1)
        count += len(numbers)
        if count > MAX_RANGE_SIZE:
            message = f"the ranges cover more than {MAX_RANGE_SIZE:,} interfaces"
            raise NacError(message, entry.origin, code=ErrorCode.NAC_LIMIT)

        overrides.add_range(entry, f"the range {first.value} to {last.value}")
        for number in numbers:
            identifier = number if type(first.value) is int else f"{start[1]}{number}"
            overrides.add_port_use(identifier, first.origin, last.origin)
            yield entry.replace_value({**children, "id": first.replace_value(identifier)})
