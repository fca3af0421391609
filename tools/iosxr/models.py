"""The unified models of IOS-XR as one tree below a root `config`."""

from functools import cached_property
from pathlib import Path
from typing import Final

from gitops_ctl.devices.drivers.iosxr.config.converters import CONVERTERS
from gitops_ctl.devices.drivers.iosxr.config.facts import (
    FACTS,
    INTERFACE,
    INTERFACES,
    MODULE_PREFIX,
    MODULE_SUFFIX,
    PRECONFIGURED,
    RELEASES,
)
from gitops_ctl.devices.drivers.iosxr.config.profile import TABLES
from gitops_ctl.devices.yang.facts import OTHER_PLATFORM, NodeRecord
from tools.yang.facts import FactsBuilder, collect_facts
from tools.yang.releases import MergedNode
from tools.yang.schema import Change, Modules, Place, SchemaNode, Statement

_SECRET_TYPES: Final = ("six", "seven", "eight", "nine", "ten")
"""Leaves that exclude each other with `must`."""


class XrModules(Modules):
    """The configuration models of one release of IOS-XR."""

    prefix = MODULE_PREFIX
    required = (f"{MODULE_PREFIX}hostname{MODULE_SUFFIX}", "container", "hostname")
    patterns = (f"{MODULE_PREFIX}*.yang", "*types.yang")

    def shorten(self, module: str) -> str:
        return super().shorten(module).removesuffix(MODULE_SUFFIX)

    @cached_property
    def native(self) -> SchemaNode:
        everywhere = frozenset((OTHER_PLATFORM,))
        root = SchemaNode(self, Statement("container", "config", None), None, Place("", [], (), everywhere))
        changes: dict[str, list[Change]] = {}
        for change in self.list_changes():
            prefix = change.statement.argument.strip("/ ").partition(":")[0]
            changes.setdefault(change.statement.find_import(prefix) or change.module, []).append(change)
        for file in self.files:
            module = self.shorten(file.module)
            top = SchemaNode(self, file, None, Place(file.module, changes.get(file.module, []), (), everywhere))
            for name, node in top.children.items():
                node.parent = root
                root.children[name if name == module else f"{module}:{name}"] = node
        return root


class XrFactsBuilder(FactsBuilder):
    """Adds the list of preconfigured interfaces, the choice between the types of a secret, and the AS numbers."""

    def format_facts(self) -> bytes:
        interfaces = self.native.children[INTERFACES].children
        self._use_alike(interfaces[INTERFACE], interfaces[PRECONFIGURED])
        return super().format_facts()

    def _use_alike(self, model: MergedNode, node: MergedNode) -> None:
        self._use(node)
        if model in self._secret:
            self._secret.add(node)
        if model in self._compare:
            self._compare[node] = self._compare[model]
        for name, child in model.children.items():
            if child in self._used and name in node.children:
                self._use_alike(child, node.children[name])

    def correct_record(self, node: MergedNode, record: NodeRecord) -> NodeRecord:
        if node.newest.get("type") == "xr:Bgp-as-number":
            record.compare = "as_number"
        if record.secret and record.name in _SECRET_TYPES and not record.cases:
            record.cases = (("type", record.name),)
        return record


def load_models(directory: Path) -> MergedNode:
    """Return the root."""
    return MergedNode(None, {RELEASES[-1]: XrModules(directory).native}, FACTS)


def build_facts(root: MergedNode) -> tuple[bytes, list[str]]:
    """Return the content of yang-facts.json and the problems in the tables."""
    return collect_facts(XrFactsBuilder(root, CONVERTERS), TABLES)
