"""Measures how much of a device's configuration an import covers."""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.deprecated_leaves import REPLACED_LEAVES
from gitops_ctl.devices.drivers.iosxe.config.device_forms import read_moved_nodes
from gitops_ctl.devices.drivers.iosxe.config.left_out_lines import format_left_out, get_name
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import IMPLIED, NODE_PAIRS, read_older_nodes
from gitops_ctl.devices.yang.facts import YangNode, load_facts
from gitops_ctl.devices.yang.profile import Profile
from gitops_ctl.devices.yang.tree import ConfigNode

_SET: Final = ("", "true", "nd")
"""The ways in which the nodes of a pair say that a command is present."""


@dataclass(frozen=True, slots=True)
class ImportCoverage:
    """The share of a device's `native` configuration that is in the imported data. List keys are leaves too.

    Attributes:
        repeated: the imported leaves that only repeat another one, with the same value, in a second node.
        lines: the rest, in the order of the device and without secrets. They are the words of the YANG model, which
            are close to the commands. The lines of a section, such as an interface, are indented.
    """

    leaves: int
    imported: int
    repeated: int
    lines: tuple[str, ...]

    @property
    def percent(self) -> int:
        """Rounded down, so that 100 means all."""
        return 100 * self.imported // self.leaves if self.leaves else 100

    def __str__(self) -> str:
        return f"{self.percent} % ({self.imported} of {self.leaves} values)"


def measure_coverage(native: etree._Element | None, unmapped: Collection[str], profile: Profile) -> ImportCoverage:
    """Compare what a device sent with the `unmapped` paths of its import."""
    if native is None:
        return ImportCoverage(0, 0, 0, ())
    native, schema = read_older_nodes(read_moved_nodes(native), profile), load_facts(profile)
    found = _list_leaves(native, schema, "", frozenset(unmapped))
    leaves = {leaf: is_imported for leaf, is_imported in found if leaf.get(IMPLIED) is None}
    if profile.release and (version := native.find("{*}version")) is not None:
        leaves[version] = True  # as yang_profile.release
    left = [leaf for leaf, is_imported in leaves.items() if not is_imported]
    index = _ImportedLeaves(leaves)
    missing = [leaf for leaf in left if not index.has_same_setting(leaf)]
    lines = format_left_out(native, schema, missing)
    return ImportCoverage(len(leaves), len(leaves) - len(missing), len(left) - len(missing), lines)


def _list_leaves(
    element: etree._Element, schema: YangNode, path: str, unmapped: frozenset[str]
) -> Iterator[tuple[etree._Element, bool]]:
    """Yield each leaf, and whether it was imported."""
    for child in element.iterchildren("*"):
        name = schema.names_by_tag.get(child.tag)
        node = None if name is None else schema.children[name]
        if node is None and REPLACED_LEAVES.get(get_name(child)) in schema.children:
            yield child, f"{path}/{get_name(child)}" not in unmapped
        elif node is None or (below := f"{path}/{_format_step(child, node)}") in unmapped:
            yield from ((leaf, False) for leaf in child.iter("*") if not len(leaf))
        elif len(child):
            yield from _list_leaves(child, node, below, unmapped)
        elif node.kind != "container":  # an empty container without presence says nothing
            yield child, True


def _format_step(element: etree._Element, schema: YangNode) -> str:
    if not (leaves := schema.key_nodes):
        return schema.name
    keys = tuple((element.text if leaf is schema else element.findtext(leaf.tag)) or "" for leaf in leaves)
    return ConfigNode(schema, keys=keys, secret=any(leaf.secret for leaf in leaves)).format_step()


class _ImportedLeaves:
    """Finds the imported leaf that another one repeats."""

    def __init__(self, leaves: dict[etree._Element, bool]) -> None:
        self._leaves = leaves
        self._below: dict[etree._Element, set[tuple[str, str]]] = {}

    def has_same_setting(self, leaf: etree._Element) -> bool:
        above = [*reversed(list(leaf.iterancestors())), leaf]
        path, value = _describe(leaf)
        for pair in NODE_PAIRS:
            if pair.is_repeat and (other := pair.translate(path)):
                # Both nodes are in one list entry: the deepest element that their paths share.
                pairs = zip(path.split("/"), other.split("/"), strict=False)
                shared = next((depth for depth, (a, b) in enumerate(pairs) if a != b), len(above))
                if (other, value) in self._list_settings(above[shared - 1]):
                    return True
        return False

    def _list_settings(self, entry: etree._Element) -> set[tuple[str, str]]:
        if entry not in self._below:
            self._below[entry] = {_describe(leaf) for leaf in entry.iter("*") if self._leaves.get(leaf)}
        return self._below[entry]


def _describe(leaf: etree._Element) -> tuple[str, str]:
    """Return the path of a leaf without keys and positions, and its value."""
    path = "/".join(get_name(element) for element in (*reversed(list(leaf.iterancestors())), leaf))
    value = (leaf.text or "").strip()
    return re.sub(r"/a[1-4]/", "/a#/", path), "" if value in _SET else value
