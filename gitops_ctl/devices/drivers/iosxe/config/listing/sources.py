"""Reads a device's XML as the trees that fill command templates, and remembers which elements gave each value."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any, Final, TypeAlias

from lxml import etree

from gitops_ctl.devices.yang.data.tree import DataNode, DataStep, build_data_tree
from gitops_ctl.devices.yang.encoding.coverage import get_name
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_mask import is_masked
from gitops_ctl.devices.yang.tables.reverse import Bindings, Cursor, Scopes, TableReader
from gitops_ctl.devices.yang.tables.table import Shape, TableGroup, TableRow
from gitops_ctl.devices.yang.tree import ConfigNode, build_node_id

Element: TypeAlias = etree._Element
_TRACE: Final = "$trace"
"""The key under which a mapping of the data has the number of its trace. The data must stay plain JSON, or the search
for secrets in it would print each node."""
_Trace: TypeAlias = tuple[tuple[Shape, ConfigNode], ...]
"""The nodes that a mapping was read from, each with its key's shape."""


@dataclass(slots=True)
class TracedData:
    """A tree of values, and by the pointer of each value or mapping, the XML elements that it was read from."""

    root: DataNode
    elements: defaultdict[str, list[Element]] = field(default_factory=lambda: defaultdict(list))
    _by_text: dict[str, dict[str | bytes, list[Element]]] = field(default_factory=dict)

    def find_item(self, pointer: str, text: str) -> list[Element]:
        """Return the elements of a list of values that have this text. The list may have thousands."""
        if pointer not in self._by_text:
            by_text = self._by_text[pointer] = {}
            for element in self.elements[pointer]:
                for own in set(element.itertext()):
                    by_text.setdefault(own, []).append(element)
        return self._by_text[pointer].get(text, [])


class DataTracer:
    """Reads a masked configuration as Network as Code data. Unlike an import, it keeps values that are not valid.

    Attributes:
        schemas: of the elements that the mapping tables know.
    """

    def __init__(self, native: Element, profile: DeviceProfile) -> None:
        self.schemas: dict[Element, YangNode] = {native: profile.schema}
        self._tables = profile.dialect.tables
        self._elements: defaultdict[ConfigNode, list[Element]] = defaultdict(list)
        self._fingerprints: dict[str, str] = {}
        self._traces: list[_Trace] = [()]
        self._root = ConfigNode(profile.schema)
        self._parse(native, self._root)

    def read(self) -> TracedData:
        reader = _TracingReader(self._traces)
        tables = {key: self._tables.load(key) for key in self._tables.keys}
        data = {key: reader.read(table.variants, table.shape, (), (self._root,)) for key, table in tables.items()}
        _assume_switch_ports(data["interfaces"] or {})

        traced = TracedData(build_data_tree(self._tables, data))
        for key, table in tables.items():
            for pointer, node in self._list_traces(data[key], table.shape, f"/{key}"):
                traced.elements[pointer] += self._elements[node]

        # The tree hides each secret. A fingerprint is none, and shows when the secret changes.
        for value in traced.root.walk():
            if value.pointer in self._fingerprints:
                value.items = (self._fingerprints[value.pointer],)
        return traced

    def _parse(self, parent: Element, node: ConfigNode) -> None:
        """Build the tree as the device sent it. `parse_tree` would join and split its lists of VLANs."""
        for element in parent.iterchildren("*"):
            name = node.schema.names_by_tag.get(element.tag)
            if name is None or name in node.schema.keys:
                continue
            schema = node.schema.children[name]
            if schema.kind == "leaf" and len(element):  # a container in an older release
                continue
            self.schemas[element] = schema

            texts = (element.text if leaf is schema else element.findtext(leaf.tag) for leaf in schema.key_nodes)
            keys = tuple([text or "" for text in texts])
            node_id = build_node_id(name, schema, keys)
            child = node.children.setdefault(node_id, ConfigNode(schema, node_id, keys))
            self._elements[child].append(element)
            if schema.kind == "leaf":
                child.value = element.text or ""
            else:
                self._parse(element, child)

    def _list_traces(self, value: Any, shape: Shape, pointer: str) -> Iterator[tuple[str, ConfigNode]]:
        """Yield each node that was read at or below a value, with the pointer that it went to. Note the fingerprints."""
        if isinstance(value, list):
            for index, item in enumerate(value):
                # A list of AAA methods is one value of the tree.
                is_method = isinstance(item, dict) and item.keys() == {"method", _TRACE}
                for below, node in self._list_traces(item, shape, f"{pointer}/{index}"):
                    yield (pointer if is_method else below), node
        elif isinstance(value, dict):
            keys = {shape.children[key]: key for key in value if key in shape.children}
            for child, node in self._traces[value.get(_TRACE, 0)]:
                yield (f"{pointer}/{keys[child]}" if child in keys else pointer), node
            for child, key in keys.items():
                yield from self._list_traces(value[key], child, f"{pointer}/{key}")
        elif shape.secret and is_masked(str(value)):
            self._fingerprints[pointer] = value


def _assume_switch_ports(interfaces: dict[str, Any]) -> None:
    """The commands of a switch port need its mode or `enable`. A device reports neither while they are the defaults."""
    for port in (*interfaces.get("ethernets", ()), *interfaces.get("port_channels", ())):
        if "switchport" in port and "mode" not in port["switchport"]:
            port["switchport"].setdefault("enable", True)


class _ClaimLog(set[ConfigNode]):
    """The nodes that were read. `pending` has those that no key was credited with yet."""

    def __init__(self) -> None:
        super().__init__()
        self.pending: list[ConfigNode] = []

    def add(self, node: ConfigNode) -> None:
        super().add(node)
        self.pending.append(node)


class _TracingReader(TableReader):
    """A reader that adds `_TRACE` to each mapping, and the trace itself to `traces`, whose first one is empty."""

    _claimed: _ClaimLog

    def __init__(self, traces: list[_Trace]) -> None:
        super().__init__()
        self._claimed = _ClaimLog()
        self._traces = traces

    def read(
        self, variants: Iterable[TableRow | TableGroup], shape: Shape, scopes: Scopes, base: Cursor, known: Any = None
    ) -> Any:
        start = len(self._claimed.pending)
        value = super().read(variants, shape, scopes, base, known)
        self._credit(shape, scopes, start)
        return value

    def _read_group(self, group: TableGroup, shape: Shape, scopes: Scopes, cursor: Cursor, bindings: Bindings) -> bool:
        start = len(self._claimed.pending)
        is_read = super()._read_group(group, shape, scopes, cursor, bindings)
        self._credit(shape, scopes, start)
        return is_read

    def _credit(self, shape: Shape, scopes: Scopes, start: int) -> None:
        if scopes and (nodes := self._claimed.pending[start:]):
            del self._claimed.pending[start:]
            earlier = self._traces[scopes[-1].get(_TRACE, 0)]
            scopes[-1][_TRACE] = len(self._traces)
            self._traces.append((*earlier, *((shape, node) for node in nodes)))


def trace_nodes(native: Element, wanted: Iterable[Element]) -> TracedData:
    """Return the XML itself as a tree, for the `$nodes` of the table. Sections without a `wanted` element are left out.

    Names have underscores for hyphens, and an empty element is true. Each interface is a `port` with a `type`.
    """
    needed = {above for element in wanted for above in (element, *element.iterancestors())}
    traced = TracedData(DataNode("mapping"))
    for section in filter(needed.__contains__, native):
        if get_name(section) != "interface":
            _add_element(traced, traced.root, section, get_name(section))
            continue
        for port in filter(needed.__contains__, (*section, *section.iterfind("{*}Port-channel-subinterface/*"))):
            node = _add_element(traced, traced.root, port, "port")
            node.members[DataStep("type")] = DataNode("value", "type", items=(get_name(port),))
    return traced


def _add_element(traced: TracedData, parent: DataNode, element: Element, name: str) -> DataNode:
    step = DataStep(name.replace("-", "_"))
    node = parent.members.get(step)
    is_next_item = node is not None and node.is_value and not len(element)
    if node is None or not is_next_item:
        position = len(parent.members)
        step = step._replace(hidden=position if node else 0)
        node = DataNode("mapping" if len(element) else "value", step.text, pointer=f"{parent.pointer}/{position}")
        parent.members[step] = node

    traced.elements[node.pointer].append(element)
    if node.is_value:
        node.items += (element.text or "true",)
    for child in element.iterchildren("*"):
        _add_element(traced, node, child, get_name(child))
    return node
