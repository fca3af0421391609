"""Apply the changes of a Proposal to files.

Files are always edited from the base, never from an older proposal branch, and either all edits apply or none. An edit
whose result is already present does nothing, so the same function tells whether the base has the change.
"""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import TypeAlias, cast

from gitops_ctl.api.gitops.proposal import ProposalChange, ProposalSpec
from gitops_ctl.core.canonical import digest, digest_bytes
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.documents.edit.editor import (
    ABSENT,
    EmbeddedLocation,
    SpliceRefused,
    YamlEdit,
    YamlReader,
    is_equivalent,
)
from gitops_ctl.documents.edit.flow import splice_any_style

FileEdit: TypeAlias = tuple[str, YamlEdit]
ReadFile: TypeAlias = Callable[[str], tuple[int, bytes] | None]
"""Returns the mode and content of the file at a path, or None."""


@dataclass(frozen=True, slots=True)
class Revert:
    """A proposed change that reverts the Git commit `commit`."""

    commit: str

    def __str__(self) -> str:
        return f"revert commit {self.commit}"


@dataclass(frozen=True, slots=True)
class Ratification:
    """A proposed change that adds the file which ratifies the emergency commit `commit`."""

    commit: str

    def __str__(self) -> str:
        return f"ratify the emergency commit {self.commit}"


@dataclass(frozen=True, slots=True)
class ResolvedFile:
    """The new content of a resolved file, or None to remove it. `replaces` is its present blob, or empty."""

    path: str
    replaces: str
    content: bytes | None


@dataclass(frozen=True, slots=True)
class CompletedCommit:
    """A person's commit for which the controller writes the resolved files."""

    commit: str
    subject: str


@dataclass(frozen=True, slots=True)
class Resolve:
    """A proposed change that writes the resolved files which the data of the base branch has made stale.

    Attributes:
        commits: those that changed the data.
        obstacle: why the files cannot be written, if they cannot.
        completed: what its message names: `commits`, with the commits that a merge brought in its place.
    """

    files: tuple[ResolvedFile, ...] = ()
    commits: tuple[str, ...] = ()
    obstacle: str = ""
    completed: tuple[CompletedCommit, ...] = ()


PlanResolve: TypeAlias = Callable[[str, str], Awaitable[Resolve | None]]
"""Resolves a commit, given the path of its clone and its ID. Returns None if that did not finish."""
ProposedChange: TypeAlias = tuple[FileEdit, ...] | Revert | Ratification | Resolve


@dataclass(frozen=True, slots=True)
class EditedFiles:
    """The result of applying edits.

    Attributes:
        files: the mode and content of each existing file that the edits name.
        changed: the paths whose content changed. One that is not in `files` is removed.
        before: the original content of those paths.
        notes: lines that a reviewer should check, with their file.
    """

    files: Mapping[str, tuple[int, bytes]]
    changed: frozenset[str]
    before: Mapping[str, bytes]
    notes: tuple[str, ...] = ()


def parse_change(spec: ProposalSpec) -> ProposedChange:
    """Return a Proposal's file edits, its `Revert` or `Ratification`, or a `Resolve` whose files are still to be read.

    Raises:
        Refused: it has several of those, or a change is invalid.
    """
    if spec.ratify and (spec.changes or spec.revert or spec.resolve):
        raise Refused("a ratification must change nothing else", code=ErrorCode.CHANGE_INVALID, subject="ratify")
    if spec.ratify:
        return Ratification(spec.ratify)
    if spec.resolve and (spec.changes or spec.revert):
        raise Refused("resolve excludes changes and revert", code=ErrorCode.CHANGE_INVALID, subject="resolve")
    if spec.resolve:
        return Resolve()
    if spec.revert is not None and spec.changes:
        raise Refused("a revert must not have changes", code=ErrorCode.CHANGE_INVALID, subject="revert")
    return parse_edits(spec.changes) if spec.revert is None else Revert(spec.revert)


def parse_edits(changes: Sequence[ProposalChange]) -> tuple[FileEdit, ...]:
    """Convert a Proposal's `spec.changes` into pairs of a file path and a `YamlEdit`.

    Raises:
        Refused: CHANGE_INVALID if an add has a `from` value, or a remove has a `to` value.
    """
    return tuple((change.file, _parse_edit(change, index)) for index, change in enumerate(changes))


def _parse_edit(change: ProposalChange, index: int) -> YamlEdit:
    # The API server drops nulls, so a missing value means null wherever a value is required.
    before = cast("JsonValue", change.before)
    after = cast("JsonValue", change.after)
    if change.op == "add" and before is not None:
        raise Refused("an add must not have a from value", code=ErrorCode.CHANGE_INVALID, subject=f"changes[{index}]")
    if change.op == "remove" and after is not None:
        raise Refused("a remove must not have a to value", code=ErrorCode.CHANGE_INVALID, subject=f"changes[{index}]")
    return YamlEdit(
        document=change.document,
        pointer=change.pointer,
        op=change.op,
        before=ABSENT if change.op == "add" else before,
        after=ABSENT if change.op == "remove" else after,
        inner=tuple(EmbeddedLocation(inner.document, inner.pointer) for inner in change.inner),
    )


def edit_to_json(edit: FileEdit) -> JsonObject:
    """Return the `spec.changes` entry for an edit."""
    file, change = edit
    obj: dict[str, JsonValue] = {"file": file, "document": change.document, "pointer": change.pointer, "op": change.op}
    if change.inner:
        obj["inner"] = [{"document": inner.document, "pointer": inner.pointer} for inner in change.inner]
    if change.op != "add" and change.before is not ABSENT and change.before is not None:
        obj["from"] = cast("JsonValue", change.before)
    if change.op != "remove" and change.after is not ABSENT and change.after is not None:
        obj["to"] = cast("JsonValue", change.after)
    return obj


def digest_edits(edits: ProposedChange) -> str:
    """Return a digest of the edits, or of the commit to revert or ratify. It does not depend on the base branch."""
    if isinstance(edits, Resolve):
        return digest({file.path: digest_bytes(file.content or b"") for file in edits.files})
    return digest([edit_to_json(edit) for edit in edits] if isinstance(edits, tuple) else edits.commit)


def apply_edits(read: ReadFile, edits: Sequence[FileEdit]) -> EditedFiles:
    """Apply all edits in memory to the files that `read` returns, and return the results.

    A missing file is skipped if all its edits are removals.

    Raises:
        SpliceRefused: an edit does not apply. The message names the file.
        Refused: from `read`, if a path is not a regular file or is too large.
    """
    files: dict[str, tuple[int, bytes]] = {}
    originals: dict[str, bytes] = {}
    notes: list[str] = []
    for path in dict.fromkeys(path for path, _ in edits):
        file_edits = [edit for other, edit in edits if other == path]
        file = read(path)
        if file is None:
            if all(edit.op == "remove" for edit in file_edits):
                continue  # already removed
            raise SpliceRefused("PathAbsent", f"{path}: there is no such file")
        mode, before = file
        try:
            spliced = splice_any_style(before, file_edits)
        except SpliceRefused as error:
            # The editor does not know the file name, so add it to the message.
            error.args = (f"{path}: {error.message}", *error.args[1:])
            raise
        files[path] = (mode, spliced.text)
        notes += [f"{path}: {note}" for note in spliced.notes]
        if spliced.text != before:
            originals[path] = before
    return EditedFiles(files, frozenset(originals), originals, tuple(notes))


def require_removed(edits: Sequence[FileEdit], *, read_before: ReadFile, read_after: ReadFile) -> None:
    """Check that the key of each `remove` edit is gone, and has not just moved to another YAML document of its file.

    The editor sees both as absent. Other documents may have the same key and value, so it is gone only if fewer of them
    have it in `read_after` than in `read_before`.

    Raises:
        SpliceRefused: the key is still present.
    """
    for path, edit in edits:
        if edit.op == "remove" and 0 < _count_holders(read_before(path), edit) <= _count_holders(
            read_after(path), edit
        ):
            raise SpliceRefused("PathAbsent", f"{path}: {edit.pointer} has moved to another document")


def _count_holders(file: tuple[int, bytes] | None, edit: YamlEdit) -> int:
    """Return how many documents in a file have the value that the edit removes."""
    count = 0
    with suppress(SpliceRefused):
        text = YamlReader(file[1] if file else b"")
        for document in range(len(text.read_documents())):
            with suppress(SpliceRefused):
                count += is_equivalent(text.get_value(document, edit.pointer, edit.inner), edit.before)
    return count
