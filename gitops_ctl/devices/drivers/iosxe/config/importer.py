"""Reads an IOS-XE configuration, `native` and its telemetry subscriptions, for an import, and measures coverage."""

import re
from collections.abc import Collection, Iterable, Sequence
from typing import Final

from lxml import etree

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.consequences.facts import format_facts
from gitops_ctl.devices.drivers.importing import NetconfImporter
from gitops_ctl.devices.drivers.iosxe.config.driver import IosXeDriver
from gitops_ctl.devices.drivers.iosxe.config.facts import NATIVE_MODULE, NATIVE_TAG, OTHER_ROOT_TAGS, load_facts
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native, read_known_nodes
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import (
    IMPLIED,
    NODE_PAIRS,
    REPLACED_LEAVES,
    read_shown_defaults,
)
from gitops_ctl.devices.drivers.iosxe.config.roots import join_roots
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import list_text_only
from gitops_ctl.devices.drivers.iosxe.config.text.hidden import read_facts
from gitops_ctl.devices.drivers.iosxe.config.validation.addresses import check_addresses
from gitops_ctl.devices.drivers.iosxe.config.validation.interfaces import check_interfaces
from gitops_ctl.devices.yang.encoding.coverage import ImportCoverage, get_name, list_leaves, list_left_out
from gitops_ctl.devices.yang.listing import LinePath
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.documents.shape import ObjectDiagnostic

_SET: Final = ("", "true", "nd")
"""The ways in which the nodes of a pair say that a command is present."""


class NativeImporter(NetconfImporter):
    """The importer of IOS-XE, which also reads the nodes of older releases."""

    unread = (
        "private keys, certificates, SNMPv3 users and learned sticky MAC addresses",
        "the VLANs of a VTP server or client, and the priorities of stack members",
        "settings outside the native YANG model, such as app-hosting, NACM, smart licensing and wireless",
    )
    reads_text = True

    def read_saved(self, document: etree._Element) -> tuple[etree._Element, DeviceProfile]:
        found: list[etree._Element] = list(document.iter(NATIVE_TAG))
        if len(found) != 1:
            raise ValueError(f"the file has {len(found)} <native> elements of {NATIVE_MODULE}; one is required")
        join_roots([native := found[0], *document.iter(*OTHER_ROOT_TAGS)])
        return native, self.build_profile(native.findtext("{*}version", ""), "").add_shown_nodes(native)

    def parse(self, running: etree._Element | None, profile: DeviceProfile) -> ConfigNode:
        if running is not None:
            running = read_shown_defaults(running, profile)
        return parse_native(running, None, profile)

    def measure_coverage(
        self, running: etree._Element | None, unmapped: Collection[str], profile: DeviceProfile
    ) -> ImportCoverage:
        return measure_coverage(running, unmapped, profile)

    def list_text_only(self, text: str, running: etree._Element, profile: DeviceProfile) -> list[LinePath]:
        return list(dict.fromkeys(line.path for line in list_text_only(text, running, profile)))

    def read_facts(
        self, running: etree._Element, profile: DeviceProfile, imported: JsonObject, hidden: Sequence[LinePath] | None
    ) -> str:
        return format_facts(read_facts(running, profile, imported, hidden).facts)

    def check_import(self, configuration: JsonObject) -> Iterable[ObjectDiagnostic]:
        yield from check_addresses(configuration, self._driver.profile_type.dialect)
        yield from check_interfaces(configuration, self.build_profile("", ""))


IMPORTER: Final = NativeImporter(IosXeDriver())


def measure_coverage(
    native: etree._Element | None, unmapped: Collection[str], profile: DeviceProfile
) -> ImportCoverage:
    """Count the leaves that a device sent and those that its import covers, and list what was left out.

    `unmapped` has the paths that the import could not map. IOS-XE shows many settings in two nodes, so a leaf that only
    repeats an imported one counts as covered.
    """
    if native is None:
        return ImportCoverage(0, 0, 0, ())

    native, second_nodes = read_known_nodes(read_shown_defaults(native, profile), profile)
    schema = load_facts(profile)
    found = list_leaves(native, schema, "", frozenset(unmapped), REPLACED_LEAVES)
    leaves = {leaf: is_imported for leaf, is_imported in found if leaf.get(IMPLIED) is None}
    if profile.release and (version := native.find("{*}version")) is not None:
        leaves[version] = True  # as yang_profile.release
    left = [leaf for leaf, is_imported in leaves.items() if not is_imported]
    index = _ImportedLeaves(leaves)
    missing = [leaf for leaf in left if not index.has_same_setting(leaf)]
    lines = list_left_out(native, schema, missing)

    # These second nodes were taken out of the XML, and count as their known nodes do.
    total = len(leaves) + sum(second.repeated for second in second_nodes)
    repeated = sum(
        second.repeated for second in second_nodes if all(leaves.get(leaf, True) for leaf in second.known.iter("*"))
    )
    return ImportCoverage(total, len(leaves) - len(missing) + repeated, len(left) - len(missing) + repeated, lines)


class _ImportedLeaves:
    """Tells whether a YANG leaf only repeats an imported one, because IOS-XE shows many settings in two nodes."""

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
    """Return the path of a leaf without keys and positions, and its value, which is "" if it only means "present"."""
    path = "/".join(get_name(element) for element in (*reversed(list(leaf.iterancestors())), leaf))
    value = (leaf.text or "").strip()
    return re.sub(r"/a[1-4]/", "/a#/", path), "" if value in _SET else value
