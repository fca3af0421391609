"""A Flux or Argo CD object that remembers which fields a migration has read, so that none is lost silently."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.sync.migrate.model import FindingSeverity, MigrationFinding, SyncDraft


@dataclass(eq=False)
class SourceObject:
    """A Flux or Argo CD object that is being converted. It tracks which fields were read, and reports findings.

    Fields are named by dotted paths below `spec`, such as `sources.0.path`.

    Attributes:
        declarations: the documents that it may come from, the likeliest first.
        fallback: the file to name if there is no such document.
        findings: the list of the whole cluster, to which `report` adds.
    """

    id: ObjectId
    tree: JsonObject
    declarations: Sequence[Document]
    fallback: str
    findings: list[MigrationFinding]
    parent: SyncDraft | None = None
    is_blocked: bool = False
    _read: set[tuple[str, ...]] = field(default_factory=set)

    def peek(self, path: str) -> JsonValue:
        """Return the value at a dotted path below `spec`, or None, without marking it as converted."""
        return _descend(self.tree, ("spec", *path.split(".")))

    def take(self, path: str) -> JsonValue:
        """Return the value at a dotted path below `spec`, or None, and mark it and everything below as converted."""
        self._read.add(tuple(path.split(".")))
        return self.peek(path)

    def take_text(self, path: str) -> str:
        value = self.take(path)
        return str(value) if isinstance(value, (str, int, float)) else ""

    def take_mapping(self, path: str) -> JsonObject:
        value = self.take(path)
        return value if isinstance(value, Mapping) else EMPTY

    def take_texts(self, path: str) -> list[str]:
        value = self.take(path)
        return [str(item) for item in value] if isinstance(value, list) else []

    def list_items(self, path: str) -> list[str]:
        """Return the dotted path of each item of the list at `path`, such as `sources.0`; empty if it is no list."""
        value = self.peek(path)
        return [f"{path}.{index}" for index in range(len(value))] if isinstance(value, list) else []

    def locate(self, path: str = "") -> tuple[str, int]:
        """Return the file and line of a field, or of the object if a patch added the field."""
        if path:
            steps = ("spec", *path.split("."))
            for document in self.declarations:
                if _descend(document.tree, steps) is not None:
                    return document.file, document.where(format_pointer(steps))[0]
        return (self.declarations[0].file, self.declarations[0].line) if self.declarations else (self.fallback, 1)

    def report(self, severity: FindingSeverity, path: str, message: str) -> None:
        """Add a finding about a field, or about the object if `path` is empty. A BLOCKED one sets `is_blocked`."""
        self.is_blocked = self.is_blocked or severity is FindingSeverity.BLOCKED
        self.findings.append(MigrationFinding(severity, message, *self.locate(path), str(self.id)))

    def report_unread(self, *, below: str = "", severity: FindingSeverity = FindingSeverity.DROPPED) -> None:
        """Add a "has no equivalent" finding for each non-empty field under `below` that `take` has not marked."""
        start = tuple(below.split(".")) if below else ()
        for steps in list(self._find_unread(_descend(self.tree, ("spec", *start)), start)):
            self._read.add(steps)
            name = ".".join(step for step in steps if not step.isdecimal())
            self.report(severity, ".".join(steps), f"spec.{name} of a {self.id.kind} has no equivalent")

    def _find_unread(self, value: JsonValue, steps: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
        if steps in self._read or value in (None, "", [], {}):
            return
        if steps and not any(path[: len(steps)] == steps for path in self._read):
            yield steps
        elif isinstance(value, (Mapping, list)):
            for name, child in value.items() if isinstance(value, Mapping) else enumerate(value):
                yield from self._find_unread(child, (*steps, str(name)))


def _descend(value: JsonValue, steps: Sequence[str]) -> JsonValue:
    for step in steps:
        if isinstance(value, list) and step.isdecimal() and int(step) < len(value):
            value = value[int(step)]
        else:
            value = value.get(step) if isinstance(value, Mapping) else None
    return value
