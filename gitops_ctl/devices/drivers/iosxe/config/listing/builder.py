"""Builds the listing of a masked configuration. Each value of the device is in a command, or is shown as it is."""

import hashlib
import zlib
from collections.abc import Iterator
from copy import deepcopy
from dataclasses import dataclass, field, replace
from functools import cache, partial
from pathlib import Path
from typing import Final

import msgspec
from lxml import etree

from gitops_ctl import __version__
from gitops_ctl.devices.drivers.iosxe.config.commands import (
    Command,
    Commands,
    build_commands,
    build_node_commands,
    load_command_table,
)
from gitops_ctl.devices.drivers.iosxe.config.converters import format_vlans, is_vlan_set
from gitops_ctl.devices.drivers.iosxe.config.listing.ports import PortTemplates
from gitops_ctl.devices.drivers.iosxe.config.listing.sources import DataTracer, Element, TracedData, trace_nodes
from gitops_ctl.devices.drivers.iosxe.config.listing.spelling import list_typed_lines, respell
from gitops_ctl.devices.drivers.iosxe.config.listing.twins import TwinFinder
from gitops_ctl.devices.drivers.iosxe.config.listing.vlans import list_with_vlan_templates
from gitops_ctl.devices.drivers.iosxe.config.native_xml import read_known_nodes
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import REPLACED_LEAVES
from gitops_ctl.devices.yang.encoding.compare import list_values
from gitops_ctl.devices.yang.encoding.coverage import get_name
from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.listing import LinePath, ListedLine
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.sections import SectionCache

_OPEN_TRUNK: Final = "switchport trunk allowed vlan all"
_PORT_TEMPLATES: Final = PortTemplates()
_KNOWN_LISTINGS: Final = SectionCache[bytes](16 * 2**20)


@dataclass(slots=True, eq=False)
class _Draft:
    """A command, the XML elements that it shows, and the `extra` words of the device that its template lacks."""

    command: Command
    setting: str
    elements: list[Element] = field(default_factory=list)
    values: list[str] = field(default_factory=list)
    extra: list[str] = field(default_factory=list)
    children: dict[str, _Draft] = field(default_factory=dict)


def build_listing(
    native: Element, profile: DeviceProfile, *, unlike: Element | None = None, defaults: YangNode | None = None
) -> list[ListedLine]:
    """Return the commands of a masked configuration, and then its values that have none.

    With `unlike`, the sections and ports that are the same in that configuration are left out. With the schema
    `defaults`, so are the release and the lines that only have a default of that schema.
    """
    native = deepcopy(native)
    if unlike is not None:
        _remove_shared(native, unlike)
    native, _ = read_known_nodes(native, profile, keep_learned=True)
    _join_priorities(native)
    if defaults is not None:
        return _ListingBuilder(native, profile).build(defaults)

    list_lines = partial(_list_once, profile=profile)
    return _PORT_TEMPLATES.build_listing(native, profile, lambda part: list_with_vlan_templates(part, list_lines))


def _list_once(native: Element, *, profile: DeviceProfile) -> list[ListedLine]:
    """List a configuration, unless that was done before.

    Its ports and VLANs are placeholders by now, so it stays the same after most changes.
    """
    key = (profile, hashlib.sha256(etree.tostring(native)).digest())
    if packed := _KNOWN_LISTINGS.find(key):
        return msgspec.json.decode(zlib.decompress(packed), type=list[ListedLine])

    lines = _ListingBuilder(native, profile).build(None)
    packed = zlib.compress(msgspec.json.encode(lines))
    _KNOWN_LISTINGS.keep(key, packed, size=len(packed))
    return lines


@cache
def digest_listing_rules() -> str:
    """Return a digest of the tables and the code from which a listing is built."""
    digest = hashlib.sha256(__version__.encode())
    for path in sorted(Path(__file__).parents[1].rglob("*")):
        if path.suffix in (".py", ".yaml", ".json"):
            digest.update(path.read_bytes())
    return digest.hexdigest()


def _remove_shared(parent: Element, other: Element) -> None:
    shared = {etree.tostring(child, with_tail=False) for child in other}
    for child in list(parent):
        # The data has the subinterfaces of a port channel in its entry.
        if get_name(child) != "Port-channel" and etree.tostring(child, with_tail=False) in shared:
            parent.remove(child)
        elif get_name(child) == "interface" and (ports := other.find(child.tag)) is not None:
            _remove_shared(child, ports)


def _join_priorities(native: Element) -> None:
    """Join the spanning-tree entries that only give their VLANs the same priority, as a device prints them."""
    for container in native.iterfind("{*}spanning-tree"):
        groups: dict[str, list[Element]] = {}
        for entry in container.iterfind("{*}vlan"):
            if list(map(get_name, entry)) == ["id", "priority"] and is_vlan_set(entry[0].text or ""):
                groups.setdefault(entry[1].text or "", []).append(entry)
        for entries in groups.values():
            entries[0][0].text = format_vlans([entry[0].text for entry in entries])
            for entry in entries[1:]:
                container.remove(entry)


class _ListingBuilder:
    def __init__(self, native: Element, profile: DeviceProfile) -> None:
        self._native = native
        self._modes = profile.dialect.modes
        self._tracer = DataTracer(native, profile)
        self._schemas = self._tracer.schemas
        self._values = dict(list_values(native, profile.schema))
        self._top: dict[str, _Draft] = {}
        self._shown: dict[Element, _Draft] = {}
        self._whole: set[Element] = set()

    def build(self, defaults: YangNode | None) -> list[ListedLine]:
        data = self._tracer.read()
        self._add_data_commands(build_commands(data.root), data, self._top)

        # Twins come before the commands of nodes, so that a setting is not shown in two spellings.
        twins = TwinFinder(self._shown, self._schemas)
        for element in self._list_left():
            if (twin := twins.find(element)) is not None:
                self._shown[element] = self._shown[twin]
        nodes = trace_nodes(self._native, self._list_left())
        self._add_node_commands(build_node_commands(nodes.root), nodes, self._top)

        others = []
        for element, value in self._values.items():
            if draft := self._shown.get(element) or self._add_word(element, twins):
                draft.values.append(value)
            elif not self._is_empty_container(element) and not _is_default(element, defaults):
                others.append(ListedLine((value,), (value,)))
        _join_flags(self._top)
        return [*_list_lines(self._top, (), defaults), *others]

    def _list_left(self) -> list[Element]:
        return [element for element in self._values if element not in self._shown]

    def _is_empty_container(self, element: Element) -> bool:
        return element in self._schemas and self._schemas[element].kind == "container"

    def _add_data_commands(self, commands: Commands, data: TracedData, drafts: dict[str, _Draft]) -> None:
        for (setting, _), command in commands.items():
            elements = _list_elements(command, data)
            if command.text == _OPEN_TRUNK and any(value.name == "mode" for value in command.values):
                continue  # the data implies it, and a device does not print it
            if elements or command.children is not None:
                draft = self._add_draft(_Draft(command, setting), elements, drafts)
                self._add_data_commands(command.children or {}, data, draft.children)

    def _add_node_commands(self, commands: Commands, nodes: TracedData, drafts: dict[str, _Draft]) -> None:
        for (setting, _), command in commands.items():
            elements = _list_elements(command, nodes)
            # An entry that has only keys is one value.
            elements += [entry for key in elements if (entry := key.getparent()) is not None and entry in self._values]
            is_new = any(element in self._values and element not in self._shown for element in elements)
            if is_new and command.rule.get("$whole"):
                self._note_whole(command, nodes.elements[command.pointer][0], drafts)
            if is_new or command.children is not None:
                draft = self._add_draft(_Draft(command, setting), elements, drafts)
                self._add_node_commands(command.children or {}, nodes, draft.children)

    def _note_whole(self, command: Command, node: Element, drafts: dict[str, _Draft]) -> None:
        """Note that all of `node` is one command. It replaces the line with fewer words that the data gave for it."""
        self._whole.add(node)
        shorter = next(filter(None, map(self._shown.get, node.iter("*"))), None)
        if shorter and set(shorter.command.text.split()) < set(command.text.split()):
            drafts.pop(shorter.command.text, None)
            drafts[command.text] = shorter
            shorter.command = command

    def _add_draft(self, new: _Draft, elements: list[Element], drafts: dict[str, _Draft]) -> _Draft:
        draft = drafts.setdefault(new.command.text, new)
        draft.elements += elements
        for element in elements:
            self._shown.setdefault(element, draft)
        return draft

    def _add_word(self, element: Element, twins: TwinFinder) -> _Draft | None:
        """Add a value that no template shows to the command that it is a word of. Return that command, or None."""
        draft, scope = self._find_command(element)
        if draft is None:
            return None

        schema = self._schemas.get(scope)
        default = schema.other_defaults.get(get_name(element), "false") if schema else "false"
        is_silent = element.text in ("false", default) or self._is_empty_container(element)
        if not is_silent and not twins.is_repeated_word(element, draft.elements):
            words = dict(list_values(scope, schema))
            draft.extra.append(words[element].removesuffix(" true"))
        return draft

    def _find_command(self, element: Element) -> tuple[_Draft | None, Element]:
        """Return the nearest command in the node that is one command around `element`, and the node that has both."""
        above = list(element.iterancestors())
        while len(above) > 1 and not self._is_command(above[-1], above[-2]):
            above.pop()
        for scope in above[:-1]:
            drafts = filter(None, map(self._shown.get, scope.iter("*")))
            if lines := [draft for draft in drafts if draft.command.children is None]:
                return lines[-1], scope
        return None, element

    def _is_command(self, parent: Element, element: Element) -> bool:
        if element in self._whole:
            return True
        if element not in self._schemas:
            return False
        return self._modes.is_command(self._schemas[parent], self._schemas[element])


def _list_elements(command: Command, data: TracedData) -> list[Element]:
    """Return the XML elements that a command shows."""
    elements: list[Element] = []
    for value in command.values:
        own = data.elements.get(value.pointer, [])
        if command.rule.get("$each") and len(own) > 1:
            own = data.find_item(value.pointer, value.items[0]) or own
        elements += own
        if value.is_name:
            elements += data.elements.get(value.pointer.rpartition("/")[0], ())
    return elements


def _join_flags(drafts: dict[str, _Draft]) -> None:
    """Join the commands that a device prints in one line, such as the traps of one kind."""
    for joined in load_command_table()["$joined"]:
        for start, words in joined.items():
            if present := [word for word in words if f"{start} {word}" in drafts]:
                first = drafts[f"{start} {present[0]}"]
                first.command = replace(first.command, text=" ".join((start, *present)))
                for other in [drafts.pop(f"{start} {word}") for word in present[1:]]:
                    first.values += other.values
                    first.extra += other.extra


def _list_lines(drafts: dict[str, _Draft], parents: LinePath, defaults: YangNode | None) -> Iterator[ListedLine]:
    for draft in drafts.values():
        command = draft.command
        text, alias = respell(command.text, parents[-1] if parents else "")
        typed = list_typed_lines(command, text)
        if draft.extra:
            text += f" (also: {', '.join(draft.extra)})"
            typed = ()

        path = (*parents, text)
        below = list(_list_lines(draft.children, path, defaults))
        leave = command.rule.get("$exit", "exit") if below or command.children is not None else ""
        if below or _is_printed(draft, defaults):
            yield ListedLine(path, tuple(draft.values), not draft.extra, draft.setting, alias, typed, leave)
            yield from below


def _is_printed(draft: _Draft, defaults: YangNode | None) -> bool:
    """Return True if a command without lines below it belongs into the listing."""
    if draft.command.is_implied or draft.command.text in load_command_table()["$only_if_empty"][0]:
        return bool(draft.values)
    return bool(draft.extra) or not all(_is_default(element, defaults) for element in draft.elements)


def _is_default(leaf: Element, root: YangNode | None) -> bool:
    if root is None or len(leaf):
        return False
    parent: YangNode | None = root
    for element in reversed(list(leaf.iterancestors())[:-1]):
        parent = find_child_schema(parent, element)

    if parent is root and get_name(leaf) == "version":
        return True
    schema = find_child_schema(parent, leaf)
    if schema is None and parent is not None:
        schema = parent.children.get(REPLACED_LEAVES.get(get_name(leaf), ""))
    default = schema.default if schema else parent and parent.other_defaults.get(get_name(leaf))
    return default == (leaf.text or "")
