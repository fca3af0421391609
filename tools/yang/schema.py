"""The data tree of Cisco-IOS-XE-native, expanded on demand.

pyang parses the files. Its validator would expand every grouping under every interface type, which takes minutes;
the tables need a small part of that tree.
"""

import hashlib
import os
import pickle
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from gitops_ctl.iosxe.mapping.facts import MODULE_PREFIX
from gitops_ctl.iosxe.mapping.syntax import ETHERNET_TYPES

DATA_KEYWORDS = {"container", "list", "leaf", "leaf-list"}
_SKIPPED = {"description", "reference", "revision", "must", "when", "contact", "organization"}


@dataclass(eq=False, slots=True)
class Statement:
    keyword: str
    argument: str
    parent: "Statement | None"
    children: list["Statement"] = field(default_factory=list)

    def find_all(self, keyword: str) -> list["Statement"]:
        return [child for child in self.children if child.keyword == keyword]

    def get(self, keyword: str) -> str | None:
        return next((child.argument for child in self.children if child.keyword == keyword), None)

    @property
    def file(self) -> "Statement":
        return self if self.parent is None else self.parent.file

    @property
    def module(self) -> str:
        return self.file.get("belongs-to") or self.file.argument


@dataclass(frozen=True)
class Change:
    """An `augment` or `refine` that applies `path` steps further down."""

    path: tuple[str, ...]
    statement: Statement
    module: str


class Modules:
    """All files of one release."""

    def __init__(self, directory: Path) -> None:
        if not any(directory.glob("*.yang")):
            directory = max((path.parent for path in directory.glob("*/*.yang")), default=directory)
        self.release = directory.name
        self.files = _parse_files(sorted(directory.glob("*.yang")))
        _add_newer_nodes(self.files)
        self._definitions = {
            (file.module, child.keyword, child.argument): child for file in self.files for child in file.children
        }
        if (f"{MODULE_PREFIX}native", "container", "native") not in self._definitions:
            raise SystemExit(f"{directory} has no {MODULE_PREFIX}native.yang")

    def find_definition(self, keyword: str, reference: Statement) -> Statement:
        """Return the grouping or typedef that a `uses` or `type` names."""
        prefix, _, name = reference.argument.rpartition(":")
        imported = [item.argument for item in reference.file.find_all("import") if item.get("prefix") == prefix]
        scope = None if imported else reference.parent
        while scope is not None:
            for candidate in scope.find_all(keyword):
                if candidate.argument == name:
                    return candidate
            scope = scope.parent
        return self._definitions[imported[0] if imported else reference.module, keyword, name]

    @cached_property
    def native(self) -> "SchemaNode":
        module = f"{MODULE_PREFIX}native"
        augments = [
            Change(split_path(augment.argument), augment, file.module)
            for file in self.files
            for augment in file.find_all("augment")
        ]
        return SchemaNode(
            self, self._definitions[module, "container", "native"], module, None, _descend(augments, "native"), ()
        )


@dataclass(eq=False)
class SchemaNode:
    modules: Modules
    statement: Statement
    module: str
    parent: "SchemaNode | None"
    changes: list[Change]
    cases: tuple[tuple[str, str], ...]

    @property
    def name(self) -> str:
        return self.statement.argument

    @property
    def kind(self) -> str:
        return "presence" if self.get("presence") is not None else self.statement.keyword

    @property
    def keys(self) -> tuple[str, ...]:
        return tuple((self.get("key") or "").split())

    def get(self, keyword: str) -> str | None:
        refined = (c.statement.get(keyword) for c in self.changes if not c.path and c.statement.keyword == "refine")
        return next((value for value in refined if value is not None), self.statement.get(keyword))

    @cached_property
    def children(self) -> dict[str, "SchemaNode"]:
        """By name. Of two siblings with one name, the later or obsolete one is `module:name`."""
        nodes = list(self._expand_body(self.statement, self.module, self.changes, ()))
        children: dict[str, SchemaNode] = {}
        for node in sorted(nodes, key=lambda node: node.get("status") == "obsolete"):
            prefixed = f"{node.module.removeprefix(MODULE_PREFIX)}:{node.name}"
            children[prefixed if node.name in children else node.name] = node
        return children

    def _expand_body(
        self, owner: Statement, module: str, changes: list[Change], cases: tuple
    ) -> Iterator["SchemaNode"]:
        choice = owner.argument if owner.keyword == "choice" else ""
        yield from self._expand(owner.children, module, changes, cases, choice)
        for change in changes:
            if not change.path and change.statement.keyword == "augment":
                yield from self._expand(change.statement.children, change.module, changes, cases, choice)

    def _expand(
        self, statements: list[Statement], module: str, changes: list[Change], cases: tuple, choice: str
    ) -> Iterator["SchemaNode"]:
        for statement in statements:
            if statement.keyword == "uses":
                grouping = self.modules.find_definition("grouping", statement)
                own = [c for c in statement.children if c.keyword in {"augment", "refine"}]
                inner = [*changes, *(Change(split_path(c.argument), c, module) for c in own)]
                yield from self._expand(grouping.children, module, inner, cases, choice)
            elif statement.keyword in {"choice", "case", *DATA_KEYWORDS}:
                below = _descend(changes, statement.argument)
                inner_cases = (*cases, (choice, statement.argument)) if choice else cases
                if choice and statement.keyword != "case":
                    # The short form of a case has a step of its own in schema paths.
                    below = _descend(below, statement.argument)
                if statement.keyword in DATA_KEYWORDS:
                    yield SchemaNode(self.modules, statement, module, self, below, inner_cases)
                else:
                    yield from self._expand_body(statement, module, below, inner_cases)


def split_path(path: str) -> tuple[str, ...]:
    """Return the steps of a schema or leafref path without prefixes and predicates."""
    steps = re.sub(r"\[.*?\]|\s", "", path, flags=re.DOTALL).split("/")
    return tuple(step.rpartition(":")[2] for step in steps if step)


def _add_newer_nodes(files: list[Statement]) -> None:
    """Add the one container that a table needs from a later release: OSPF's non-passive interfaces, new in 17.16.1."""

    def build_list(name: str, parent: str = "") -> tuple:
        reference = ("type", "leafref", [("path", f"/native/interface/{parent}{name}/name", [])])
        return "list", name, [("key", "name", []), ("leaf", "name", [reference])]

    subinterfaces = (
        "container",
        "Port-channel-subinterface",
        [build_list("Port-channel", "Port-channel-subinterface/")],
    )
    types = (*ETHERNET_TYPES, "Loopback", "Vlan", "Port-channel", "Tunnel", "BDI")
    interfaces = ("container", "disable-interface", [*map(build_list, types), subinterfaces])
    container = ("container", "passive-interface-config", [("leaf", "default", [("type", "empty", [])]), interfaces])
    for grouping in (grouping for file in files for grouping in file.find_all("grouping")):
        if grouping.argument == "config-ospf-passive-interface-grouping" and len(grouping.children) == 1:
            grouping.children.append(_build_statement(container, grouping))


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
