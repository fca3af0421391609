"""`python -m tools.yang.facts RELEASES_DIR [--check]`: generate yang-facts.json and report rows that name no YANG node."""

import argparse
import difflib
import gc
import hashlib
import os
import sys
from collections.abc import Callable, Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import msgspec
import yaml

from gitops_ctl.devices.drivers.iosxe.config.converters import CONVERTERS
from gitops_ctl.devices.drivers.iosxe.config.facts import FACTS, FACTS_FILE, PLATFORMS, RELEASES
from gitops_ctl.devices.drivers.iosxe.config.lookup.misses import MODEL_WORDS_FILE
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.yang.facts import OTHER_PLATFORM, NodeRecord, Target
from gitops_ctl.devices.yang.schema import Converter, YangType
from gitops_ctl.devices.yang.tables.syntax import OWN_VALUE, PathTemplate, StepTemplate, TableError, TableTemplate
from gitops_ctl.devices.yang.tables.table import Shape, TableGroup, TableRow, TableSet, find_shape
from tools.yang import release_26
from tools.yang.releases import MergedNode, load_releases
from tools.yang.types import resolve_default, resolve_type

_UNSTATED_DEFAULTS = {
    ("ethernet", "duplex"): "auto",
    ("ethernet", "speed/auto"): "",
    ("switch", "aging/type"): "absolute",
    ("switch", "maximum/maximum"): "1",
    ("switch", "mode/dynamic"): "auto",
}
"""Values that a switch does not show, although its model has no default. By module, and by the end of the path."""
_INHERITED_LEAVES = {("eigrp", "af-interface/passive-interface"), ("eigrp", "af-interface/shutdown")}
"""An absent one has the value of `af-interface default`, and not the default of the model. So false must be sent."""


class FactsBuilder:
    """Walks the tables through the YANG tree and collects the nodes that they reach."""

    def __init__(self, native: MergedNode, converters: Mapping[str, Converter] = CONVERTERS) -> None:
        self.native = native
        self._converters = converters
        self._errors: dict[str, str] = {}
        self._resolved: set[str] = set()
        self._used: set[MergedNode] = {native}
        self._secret: set[MergedNode] = set()
        self._compare: dict[MergedNode, str] = {}

    def add_variants(
        self,
        variants: Iterable[TableRow | TableGroup],
        shape: Shape,
        scopes: tuple[Shape, ...],
        bases: list[MergedNode],
        where: str,
    ) -> None:
        for variant in variants:
            inner = (*scopes, shape) if isinstance(variant, TableGroup) else scopes
            label = f"{where}: {variant.path.text}"
            try:
                targets = self._resolve(variant, shape, inner, bases)
            except TableError as error:
                self._errors.setdefault(label, str(error))
                continue
            self._resolved.add(label)
            if isinstance(variant, TableGroup):
                for key, children in variant.children.items():
                    self.add_variants(children, shape.children[key], inner, targets, f"{where}.{key}")
                self.add_variants(variant.also, Shape(), inner, targets, f"{where}.$also")
            else:
                self._add_row(variant, shape, scopes, targets)

    def list_problems(self) -> list[str]:
        """Return the rows that name no node in any release, below any form of their group."""
        return [f"{label}: {error}" for label, error in self._errors.items() if label not in self._resolved]

    def _add_row(self, row: TableRow, shape: Shape, scopes: tuple[Shape, ...], targets: list[MergedNode]) -> None:
        is_secret = shape.secret if row.value is None else _has_secret(row.value, shape, scopes)
        for target in targets:
            self._use(target)
            if is_secret and target.kind.startswith("leaf"):
                self._secret.add(target)
            if row.converter and row.converter.normalize and target.kind.startswith("leaf"):
                self._compare[target] = next(name for name, known in self._converters.items() if known is row.converter)

    def _resolve(
        self, variant: TableRow | TableGroup, shape: Shape, scopes: tuple[Shape, ...], bases: list[MergedNode]
    ) -> list[MergedNode]:
        nodes = list(dict.fromkeys(self._find_start(variant.path, base) for base in bases))
        for step in variant.path.steps:
            nodes = _find_children(step, nodes)
            for node in nodes:
                for key in step.keys:
                    if _has_secret(step.keys[key], shape, scopes):
                        self._secret.add(node.children[key])
        if isinstance(variant, TableGroup):
            nodes = [node for node in nodes if not node.kind.startswith("leaf") or not variant.children]
            for node in nodes:
                if node.kind != "container":
                    self._use(node)
            problem = "the base of a group cannot be a leaf"
        else:
            nodes = [node for node in nodes if _can_write(variant, node)]
            problem = "a row needs a leaf that is no key, a leaf-list, a presence container or a list entry"
        if not nodes:
            raise TableError(problem)
        return nodes

    def _find_start(self, path: PathTemplate, base: MergedNode) -> MergedNode:
        node = self.native if path.absolute else base
        for _ in range(path.up):
            if node.parent is None:
                raise TableError("the path leaves native")
            node = node.parent
        return node

    def _use(self, node: MergedNode | None) -> None:
        while node is not None and node not in self._used:
            self._used.update([node, *(node.children[key] for keys in node.key_sets for key in keys)])
            node = node.parent

    def _find_other_defaults(self, node: MergedNode) -> dict[str, str]:
        leaves = (child for child in node.children.values() if child.kind == "leaf" and child not in self._used)
        defaults = {leaf.name: leaf.newest.get("default") for leaf in leaves}
        return {name: value for name, value in defaults.items() if value and value != "false"}

    def correct_record(self, node: MergedNode, record: NodeRecord) -> NodeRecord:
        """Return what is stored for a node. A driver adds what its models say in other ways."""
        for end in (node.name, f"{(node.parent or node).name}/{node.name}"):
            if (record.module, end) in _INHERITED_LEAVES:
                return msgspec.structs.replace(record, default=None)
            if (default := _UNSTATED_DEFAULTS.get((record.module, end))) is not None:
                return msgspec.structs.replace(record, default=default)
        return record

    def format_facts(self) -> bytes:
        """Return the file, with one line per type and node so that a change gives a small diff."""
        types: dict[str, bytes] = {}
        nodes: dict[str, bytes] = {}

        def store(table: dict[str, bytes], name: str, value: object) -> str:
            encoded = msgspec.json.encode(value)
            identifier = f"{name}.{hashlib.sha256(encoded).hexdigest()[:6]}"
            assert table.setdefault(identifier, encoded) == encoded
            return identifier

        @cache
        def store_type(members: tuple[YangType, ...]) -> str:
            return store(types, members[0].base, members) if members else ""

        def store_node(node: MergedNode) -> str:
            forms = _read_forms(node, store_type)
            above = set((node.parent or node).targets)
            record = NodeRecord(
                name=node.name,
                **next(iter(forms.values())),
                secret=node in self._secret,
                compare=self._compare.get(node, ""),
                missing=_format_targets(above - forms.keys(), above),
                differences=_list_differences(forms),
                children={name: store_node(child) for name, child in node.children.items() if child in self._used},
                other_defaults=self._find_other_defaults(node) or None,
            )
            return store(nodes, node.name, self.correct_record(node, record))

        def format_lines(table: dict[str, bytes]) -> bytes:
            return b",\n".join(b'"%s":%s' % (key.encode(), value) for key, value in sorted(table.items()))

        root = store_node(self.native)
        header = f'{{"root":"{root}",\n'.encode()
        return header + b'"types":{\n%s},\n"nodes":{\n%s}}\n' % (format_lines(types), format_lines(nodes))


def _read_forms(node: MergedNode, store_type: Callable[[tuple[YangType, ...]], str]) -> dict[Target, dict[str, Any]]:
    """Return the fields of the node's record for each release and platform that has it, the newest first."""

    @cache
    def read(release: str, platform: str) -> dict[str, Any]:
        if release == release_26.RELEASE:
            base = read(release_26.BASE_RELEASE, platform)
            return base | {"default": release_26.DEFAULTS.get(node.path, base["default"])}

        source = node.by_release[release]
        return {
            "module": source.modules.shorten(source.place.module),
            "kind": source.kind,
            "keys": source.keys,
            "type": store_type(resolve_type(source, platform)),
            "default": resolve_default(source, platform),
            "cases": source.place.cases,
            "user_ordered": source.get("ordered-by") == "user",
            "obsolete": source.get("status") == "obsolete",
        }

    return {
        (release, platform): read(release, platform if node.by_release[release].is_deviated else "")
        for release, platform in node.targets
    }


def _list_differences(forms: dict[Target, dict[str, Any]]) -> dict[str, dict[str, Any]]:
    newest = next(iter(forms.values()))
    differences: dict[bytes, set[Target]] = {}
    for target, form in forms.items():
        if form != newest:
            changed = {key: value for key, value in form.items() if value != newest[key]}
            differences.setdefault(msgspec.json.encode(changed), set()).add(target)
    return {_format_targets(where, set(forms)): msgspec.json.decode(changed) for changed, where in differences.items()}


def _format_targets(targets: set[Target], among: set[Target]) -> str:
    """Return few words that select these targets, and no other of `among`."""
    if not targets:
        return ""
    words = []
    left = set(targets)
    for word in (*RELEASES, *PLATFORMS, OTHER_PLATFORM, *map("/".join, sorted(targets))):
        if (selected := FACTS.select_targets(word) & among) <= targets and selected & left:
            words.append(word)
            left -= selected
    return " ".join(words)


def _has_secret(template: TableTemplate, shape: Shape, scopes: tuple[Shape, ...]) -> bool:
    return any(find_shape(placeholder.variable, shape, scopes).secret for placeholder in template.placeholders)


def _find_children(step: StepTemplate, parents: list[MergedNode]) -> list[MergedNode]:
    name = step.name
    if name.placeholders:
        named = [child for parent in parents for key, child in parent.children.items() if name.match(key) is not None]
    else:
        named = [parent.children[name.text] for parent in parents if name.text in parent.children]
    if not named:
        similar = difflib.get_close_matches(name.text, parents[0].children, n=4, cutoff=0.5)
        raise TableError(f"no {name.text} in {parents[0].name}; similar: {', '.join(similar) or 'none'}")
    nodes = [node for node in named if step.keys.keys() in map(set, node.key_sets)]
    if not nodes:
        raise TableError(f"{named[0].name} has the keys [{' '.join(named[0].key_sets[0])}]")
    return nodes


def _can_write(row: TableRow, node: MergedNode) -> bool:
    if node.kind == "container" or (node.parent is not None and node.name in node.parent.key_sets[0]):
        return False
    last = row.path.steps[-1].name.placeholders if row.path.steps else ()
    # A value that names the node is not also the value of that node.
    if row.value is None and node.kind.startswith("leaf") and any(part.variable == OWN_VALUE for part in last):
        return all(member.base == "empty" for member in resolve_type(node.newest))
    return True


def build_facts(directory: Path) -> tuple[bytes, list[str]]:
    """Return the content of yang-facts.json and the problems in the tables."""
    return collect_facts(FactsBuilder(load_releases(directory)), TABLES)


def format_model_words(native: MergedNode) -> str:
    """Return the names of the nodes directly below `native` and below a port. Most are the first word of a command."""
    port = native.children["interface"].children["GigabitEthernet"]
    return "".join(
        f"{name}\n" for name in sorted({name.rpartition(":")[2] for name in (*native.children, *port.children)})
    )


def collect_facts(builder: FactsBuilder, tables: TableSet) -> tuple[bytes, list[str]]:
    """The same for the tables of any driver."""
    problems = []
    for key in tables.keys:
        try:
            table = tables.load(key)
        except (TableError, yaml.YAMLError) as error:
            problems.append(f"{key}: {error}")
        else:
            builder.add_variants(table.variants, table.shape, (), [builder.native], key)
    return builder.format_facts(), [*problems, *builder.list_problems()]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("yang", type=Path)
    parser.add_argument("--check", action="store_true", help="fail if the file is out of date; write nothing")
    arguments = parser.parse_args()
    gc.disable()  # the trees are large, and live until the end
    native = load_releases(arguments.yang)
    content, problems = collect_facts(FactsBuilder(native), TABLES)
    if not arguments.check:
        MODEL_WORDS_FILE.write_text(format_model_words(native))
        partial = FACTS_FILE.with_suffix(f".{os.getpid()}")
        partial.write_bytes(content)
        partial.replace(FACTS_FILE)
    elif content != FACTS_FILE.read_bytes():
        problems.append(f"{FACTS_FILE.name} is out of date")
    print(*problems, f"{len(TABLES.keys)} tables, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
