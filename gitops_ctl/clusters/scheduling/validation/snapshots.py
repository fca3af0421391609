"""Validate snapshots in ConfigMap documents offline, reporting errors at their lines in the file."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

import yaml

from gitops_ctl.clusters.scheduling.names import SOURCE_KIND, WORKER_GROUP
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.snapshot import SnapshotPosition, SnapshotProblem, decode
from gitops_ctl.clusters.scheduling.sources.snapshot_rules import SourceScope, content_problems, publish_problems
from gitops_ctl.clusters.scheduling.sources.spec_rules import source_problems
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_fields import (
    get_str_map,
)
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, compose
from gitops_ctl.documents.pointer import format_pointer, parse_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

SOURCE: Final = GroupKind(WORKER_GROUP, SOURCE_KIND)
CONFIG_MAP: Final = GroupKind("", "ConfigMap")
_LITERAL: Final = "|"


class _SnapshotReference(NamedTuple):
    """A source's reference to the ConfigMap key that holds its snapshot."""

    namespace: str
    name: str
    key: str
    source: TopologySource
    document: Document


def snapshot_problems(
    documents: Iterable[Document],
    *,
    options: SchedulingOptions,
    default_namespace: str = "",
    nodes: Mapping[str, Labels] | None = None,
) -> tuple[Diagnostic, ...]:
    """Return all problems of the topology snapshots in a set of documents.

    A ConfigMap is validated once for each valid TopologySource in the set that refers to it. Problems are reported on
    the ConfigMap; a missing key is also reported on the source. `default_namespace` applies to ConfigMaps without a
    namespace. If `nodes` is given, the snapshot's Nodes, regions and zones are also checked against them.
    """
    known = tuple(documents)
    usages = tuple(_find_references(known, options))
    return sort_diagnostics(
        problem
        for document in known
        if document.id.group_kind == CONFIG_MAP
        for usage in usages
        if (document.id.namespace or default_namespace, document.id.name) == (usage.namespace, usage.name)
        for problem in _validate(document, usage, options, nodes)
    )


def _find_references(documents: tuple[Document, ...], options: SchedulingOptions) -> Iterator[_SnapshotReference]:
    for document in documents:
        if document.id.group_kind != SOURCE or source_problems(document.tree, options=options):
            continue
        config = get_object(document.tree, "spec", "configMap")
        reference = get_object(config, "configMapRef")
        if config:
            yield _SnapshotReference(
                get_str(reference, "namespace"),
                get_str(reference, "name"),
                get_str(config, "key"),
                TopologySource.from_json(document.tree),
                document,
            )


def _check_text(
    text: str, source: TopologySource, options: SchedulingOptions, nodes: Mapping[str, Labels] | None
) -> tuple[SnapshotProblem, ...]:
    """Return the snapshot's problems. If it cannot be decoded, return only the decoding problems."""
    decoded = decode(text)
    if decoded.snapshot is None:
        return decoded.problems
    selected = None if nodes is None else {name: nodes[name] for name in nodes if source.selects(nodes[name])}
    scope = SourceScope(source.levels, source.write_prefix, selected, frozenset(nodes or ()))
    return (*content_problems(decoded.snapshot, scope, options=options), *publish_problems(decoded.snapshot, scope))


def _validate(
    document: Document, usage: _SnapshotReference, options: SchedulingOptions, nodes: Mapping[str, Labels] | None
) -> Iterator[Diagnostic]:
    text = get_str_map(document.tree, "data").get(usage.key)
    if usage.key in get_object(document.tree, "binaryData"):
        message = f"source {usage.source.name} reads its snapshot from data, never from binaryData"
        yield _problem(
            document, message, document.where(format_pointer(("binaryData", usage.key))), "binaryData", usage.key
        )
    elif text is None:
        yield from _missing_key(document, usage)
    if text is None:
        return
    block = _Block.locate(document, format_pointer(("data", usage.key)))
    for problem in _check_text(text, usage.source, options, nodes):
        message = f"invalid snapshot for TopologySource {usage.source.name}: {block.describe(problem)}"
        yield _problem(document, message, block.file_position(problem.position), "data", usage.key, hint=problem.hint)


def _missing_key(document: Document, usage: _SnapshotReference) -> Iterator[Diagnostic]:
    """Yield an error for the ConfigMap that lacks the snapshot's key, and one for the source that reads it.

    Both are held: either may have changed, and applying it alone would leave the source without a snapshot.
    """
    message = (
        f"source {usage.source.name} reads the key {usage.key}, but ConfigMap {usage.name} has no string under that key"
    )
    hint = "make spec.configMap.key of the source match the key in the ConfigMap's data"
    yield document.to_diagnostic(ObjectDiagnostic(ErrorCode.RULE, message, "/data", hint=hint))
    yield usage.document.to_diagnostic(ObjectDiagnostic(ErrorCode.RULE, message, "/spec/configMap/key", hint=hint))


def _problem(document: Document, message: str, position: tuple[int, int], *path: str, hint: str = "") -> Diagnostic:
    return Diagnostic(
        code=ErrorCode.RULE,
        message=message,
        file=document.file,
        line=position[0],
        column=position[1],
        document=document.index,
        pointer=format_pointer(path),
        object=document.id,
        hint=hint,
    )


@dataclass(frozen=True, slots=True)
class _Block:
    """The position in a file of a text that is embedded in a document, such as a ConfigMap value.

    Attributes:
        line: the one-based line where the text starts; unless `is_mapped`, the line of its key.
        indentation: the number of columns before each line.
        is_mapped: whether each line of the text is a line of the file.
    """

    line: int
    indentation: int
    is_mapped: bool = True

    @classmethod
    def locate(cls, document: Document, pointer: str) -> _Block:
        """Locate the text at `pointer`. Only a literal block of YAML keeps the lines of the text."""
        node = None if document.file.endswith(".json") else _node(document, document.base + pointer)
        if not isinstance(node, yaml.ScalarNode) or node.style != _LITERAL:
            line, column = document.where(pointer)
            return cls(line, column - 1, is_mapped=False)
        # The content starts on the line after the `|`, whatever follows it on its own line.
        first = node.start_mark.line + 1
        lines = document.text.decode(errors="replace").split("\n")[first:]
        pairs = zip(node.value.split("\n"), lines, strict=False)
        indentation = next((len(line.rstrip("\r")) - len(text) for text, line in pairs if text.strip()), 0)
        return cls(first + 1 + document.offset, indentation)

    def file_position(self, inside: SnapshotPosition) -> tuple[int, int]:
        """Convert a position in the text to a line and column in the file; the block's own unless `is_mapped`."""
        if not self.is_mapped:
            return self.line, self.indentation + 1
        return self.line + inside.line - 1, inside.column + self.indentation

    def describe(self, problem: SnapshotProblem) -> str:
        """Return the problem's message, adding its line in the snapshot if that cannot be mapped to a file line."""
        return (
            problem.message if self.is_mapped else f"{problem.message} (line {problem.position.line} of the snapshot)"
        )


def _node(document: Document, pointer: str) -> yaml.Node | None:
    node = compose(document.text, limits=ParseLimits())
    for step in parse_pointer(pointer):
        if isinstance(node, yaml.SequenceNode):
            node = node.value[int(step)]
        elif isinstance(node, yaml.MappingNode):
            node = next((child for key, child in reversed(node.value) if key.value == step), None)
    return node
