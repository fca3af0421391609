"""The data tree of Cisco-IOS-XE-native, expanded on demand.

pyang parses the files. Its validator would expand every grouping under every interface type, which takes minutes;
the tables need a small part of that tree.
"""

import hashlib
import os
import pickle
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from gitops_ctl.devices.drivers.iosxe.config.facts import MODULE_PREFIX
from gitops_ctl.devices.yang.facts import OTHER_PLATFORM
from tools.yang.module_sets import read_module_sets

DATA_KEYWORDS = {"container", "list", "leaf", "leaf-list"}
SERVICES_MODULE = Path(__file__).with_name("modules") / f"{MODULE_PREFIX}yang-interfaces-cfg.yang"
"""Describes the access lists of NETCONF for an input that lacks Cisco's module."""
_OTHER_ROOTS = {"mdt-config-data": f"{MODULE_PREFIX}mdt-cfg", "yang-interfaces-cfg-data": SERVICES_MODULE.stem}
_SKIPPED = {"description", "reference", "revision", "must", "when", "contact", "organization"}


@dataclass(eq=False, slots=True)
class Statement:
    keyword: str
    argument: str
    parent: Statement | None
    children: list[Statement] = field(default_factory=list)

    def find_all(self, keyword: str) -> list[Statement]:
        return [child for child in self.children if child.keyword == keyword]

    def get(self, keyword: str) -> str | None:
        return next((child.argument for child in self.children if child.keyword == keyword), None)

    def find_import(self, prefix: str) -> str | None:
        return next((item.argument for item in self.file.find_all("import") if item.get("prefix") == prefix), None)

    @property
    def file(self) -> Statement:
        return self if self.parent is None else self.parent.file

    @property
    def module(self) -> str:
        return self.file.get("belongs-to") or self.file.argument


@dataclass(frozen=True)
class Change:
    """An `augment`, `refine` or `deviation` that applies `path` steps further down."""

    path: tuple[str, ...]
    statement: Statement
    module: str


def add_services_module(paths: Collection[Path]) -> list[Path]:
    """Return the files of a release, with SERVICES_MODULE if they are of IOS-XE and lack that module."""
    names = {path.stem for path in paths}
    if f"{MODULE_PREFIX}native" in names and SERVICES_MODULE.stem not in names:
        return [*paths, SERVICES_MODULE]
    return list(paths)


class Modules:
    """All files of one release of IOS-XE."""

    prefix = MODULE_PREFIX
    patterns = ("*.yang",)
    required = (f"{MODULE_PREFIX}native", "container", "native")

    def __init__(self, directory: Path) -> None:
        if not any(directory.glob("*.yang")):
            directory = max((path.parent for path in directory.glob("*/*.yang")), default=directory)
        self.release = directory.name
        paths = {path for pattern in self.patterns for path in directory.glob(pattern)}
        self.files = _parse_files(sorted(add_services_module(paths)))
        self.module_sets = read_module_sets(directory)
        self._definitions = {
            (file.module, child.keyword, child.argument): child for file in self.files for child in file.children
        }
        if self.required not in self._definitions:
            raise SystemExit(f"{directory} has no {self.required[0]}.yang")

    def shorten(self, module: str) -> str:
        """Return a module's name as the facts and the tables have it."""
        return module.removeprefix(self.prefix)

    def list_changes(self) -> list[Change]:
        """Return the augments and deviations of all modules."""
        return [
            Change(split_path(change.argument), change, file.module)
            for file in self.files
            for change in (*file.find_all("augment"), *file.find_all("deviation"))
        ]

    def find_definition(self, keyword: str, reference: Statement) -> Statement:
        """Return the grouping or typedef that a `uses` or `type` names."""
        prefix, _, name = reference.argument.rpartition(":")
        imported = reference.find_import(prefix)
        scope = None if imported else reference.parent
        while scope is not None:
            for candidate in scope.find_all(keyword):
                if candidate.argument == name:
                    return candidate
            scope = scope.parent
        return self._definitions[imported or reference.module, keyword, name]

    def select_platforms(self, platforms: frozenset[str], statement: Statement) -> frozenset[str]:
        """Return the platforms that have the features which a statement needs."""
        for condition in statement.find_all("if-feature"):
            platforms = frozenset(
                platform
                for platform in platforms
                if platform == OTHER_PLATFORM or self._has_features(platform, condition)
            )
        return platforms

    def _has_features(self, platform: str, condition: Statement) -> bool:
        def holds(factor: str) -> bool:
            prefix, _, name = factor.rsplit(maxsplit=1)[-1].rpartition(":")
            module = condition.find_import(prefix) or condition.module
            return (name in self.module_sets[platform].get(module, ())) != (factor.split(maxsplit=1)[0] == "not")

        if "(" in condition.argument:
            raise SystemExit(f"{condition.module}: cannot read the brackets of if-feature {condition.argument}")
        terms = re.split(r"\sor\s", condition.argument)
        return any(all(map(holds, re.split(r"\sand\s", term))) for term in terms)

    def list_implementers(self, module: str) -> frozenset[str]:
        """Return the platforms that implement a module."""
        return frozenset(platform for platform, modules in self.module_sets.items() if module in modules)

    @cached_property
    def native(self) -> SchemaNode:
        """With the other top-level nodes as children, as gitops_ctl/devices/drivers/iosxe/config/roots.py has them."""
        changes = self.list_changes()

        def build_root(module: str, name: str, parent: SchemaNode | None) -> SchemaNode:
            place = Place(module, _descend(changes, name), (), frozenset((OTHER_PLATFORM, *self.module_sets)))
            return SchemaNode(self, self._definitions[module, "container", name], parent, place)

        native = build_root(f"{MODULE_PREFIX}native", "native", None)
        for name, module in _OTHER_ROOTS.items():
            if (module, "container", name) in self._definitions:
                native.children[name] = build_root(module, name, native)
        return native


class Place(NamedTuple):
    """What a statement inherits from those around it."""

    module: str
    changes: list[Change]
    cases: tuple[tuple[str, str], ...]
    platforms: frozenset[str]


@dataclass(eq=False)
class SchemaNode:
    modules: Modules
    statement: Statement
    parent: SchemaNode | None
    place: Place

    @property
    def name(self) -> str:
        return self.statement.argument

    @property
    def kind(self) -> str:
        return "presence" if self.get("presence") is not None else self.statement.keyword

    @property
    def keys(self) -> tuple[str, ...]:
        return tuple((self.get("key") or "").split())

    @cached_property
    def is_deviated(self) -> bool:
        return any(not change.path and change.statement.keyword == "deviation" for change in self.place.changes)

    def get(self, keyword: str, platform: str = "") -> str | None:
        statement = self.find(keyword, platform)
        return statement.argument if statement else None

    def find(self, keyword: str, platform: str = "") -> Statement | None:
        """Return a substatement, after refinements and the deviations of the platform."""
        own = [change for change in self.place.changes if not change.path]
        owners = [*(change.statement for change in own if change.statement.keyword == "refine"), self.statement]
        found = next((item for owner in owners for item in owner.find_all(keyword)), None)
        for change in own:
            for deviate in change.statement.find_all("deviate"):
                if (items := deviate.find_all(keyword)) and platform in self.modules.list_implementers(change.module):
                    found = None if deviate.argument == "delete" else items[0]
        return found

    @cached_property
    def children(self) -> dict[str, SchemaNode]:
        """By name. Of two siblings with one name, the later or obsolete one is `module:name`."""
        nodes = list(self._expand_body(self.statement, self.place._replace(cases=())))
        children: dict[str, SchemaNode] = {}
        for node in sorted(nodes, key=lambda node: node.get("status") == "obsolete"):
            prefixed = f"{self.modules.shorten(node.place.module)}:{node.name}"
            children[prefixed if node.name in children else node.name] = node
        return children

    def _expand_body(self, owner: Statement, place: Place) -> Iterator[SchemaNode]:
        choice = owner.argument if owner.keyword == "choice" else ""
        yield from self._expand(owner, place, choice)
        for change in place.changes:
            if not change.path and change.statement.keyword == "augment":
                platforms = place.platforms & {OTHER_PLATFORM, *self.modules.list_implementers(change.module)}
                platforms = self.modules.select_platforms(platforms, change.statement)
                yield from self._expand(
                    change.statement, place._replace(module=change.module, platforms=platforms), choice
                )

    def _expand(self, owner: Statement, place: Place, choice: str) -> Iterator[SchemaNode]:
        for statement in owner.children:
            if statement.keyword == "uses":
                grouping = self.modules.find_definition("grouping", statement)
                own = [c for c in statement.children if c.keyword in {"augment", "refine"}]
                changes = [*place.changes, *(Change(split_path(c.argument), c, place.module) for c in own)]
                platforms = self.modules.select_platforms(place.platforms, statement)
                yield from self._expand(grouping, place._replace(changes=changes, platforms=platforms), choice)
            elif statement.keyword in {"choice", "case", *DATA_KEYWORDS}:
                inner = self._enter(statement, place)
                if choice:
                    inner = inner._replace(cases=(*place.cases, (choice, statement.argument)))
                if choice and statement.keyword != "case":
                    # The short form of a case has a step of its own in schema paths.
                    inner = self._enter(statement, inner)
                if statement.keyword in DATA_KEYWORDS:
                    yield SchemaNode(self.modules, statement, self, inner)
                else:
                    yield from self._expand_body(statement, inner)

    def _enter(self, statement: Statement, place: Place) -> Place:
        changes = _descend(place.changes, statement.argument)
        platforms = self.modules.select_platforms(place.platforms, statement)
        for change in changes:
            if not change.path and change.statement.get("deviate") == "not-supported":
                platforms -= self.modules.list_implementers(change.module)
            elif not change.path and change.statement.keyword == "refine":
                platforms = self.modules.select_platforms(platforms, change.statement)
        return Place(place.module, changes, place.cases, platforms)


def split_path(path: str) -> tuple[str, ...]:
    """Return the steps of a schema or leafref path without prefixes and predicates."""
    steps = re.sub(r"\[.*?\]|\s", "", path, flags=re.DOTALL).split("/")
    return tuple(step.rpartition(":")[2] for step in steps if step)


def _descend(changes: list[Change], name: str) -> list[Change]:
    return [Change(c.path[1:], c.statement, c.module) for c in changes if c.path and c.path[0] == name]


def _parse_files(paths: list[Path]) -> list[Statement]:
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in paths)).hexdigest()[:16]
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "gitops-ctl" / f"yang-{digest}.pickle"
    if not cache.exists():
        cache.parent.mkdir(parents=True, exist_ok=True)
        partial = cache.with_suffix(f".{os.getpid()}")
        partial.write_bytes(pickle.dumps([_parse_file(path) for path in paths]))
        partial.replace(cache)
    return [_build_statement(item, None) for item in pickle.loads(cache.read_bytes())]


def _parse_file(path: Path) -> tuple:
    from pyang import context, repository, yang_parser  # noqa: PLC0415  slow, and not needed with a cache

    def convert(statement) -> tuple:
        kept = (
            child for child in statement.substmts if isinstance(child.keyword, str) and child.keyword not in _SKIPPED
        )
        return statement.keyword, statement.arg or "", [convert(child) for child in kept]

    parser_context = context.Context(repository.FileRepository(use_env=False))
    return convert(yang_parser.YangParser().parse(parser_context, str(path), path.read_text()))


def _build_statement(item: tuple, parent: Statement | None) -> Statement:
    statement = Statement(item[0], item[1], parent)
    statement.children = [_build_statement(child, statement) for child in item[2]]
    return statement
