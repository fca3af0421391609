"""Find a document in the files of a checkout, build edits of it, and replace its file safely."""

import stat
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.documents.edit.editor import ABSENT, SpliceRefused, YamlEdit, read_documents, read_value
from gitops_ctl.documents.files.worktree import scan_worktree
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.single_upgrade import convert_upgrade


@dataclass(frozen=True, slots=True)
class DocumentLocation:
    """One document in a file. `index` starts at 0 and counts empty documents too."""

    file: Path
    text: bytes
    index: int
    obj: JsonObject

    @property
    def id(self) -> ObjectId:
        return ObjectId.from_object(self.obj)

    def is_named(self, name: str) -> bool:
        """Return True if `name` is the document's name or `namespace/name`, or is empty."""
        return name in ("", self.id.name, f"{self.id.namespace}/{self.id.name}")

    def get_value(self, pointer: str) -> object:
        """Return the value at a JSON pointer, or ABSENT."""
        return read_value(self.text, document=self.index, pointer=pointer)


def find_document(file: Path, *, kind: str | tuple[str, ...], name: str) -> DocumentLocation:
    """Return the one matching document in a file.

    Args:
        file: a YAML file with one or more documents.
        kind: the required kind, or the possible ones; empty for any.
        name: the required name or `namespace/name`; empty for any.

    Raises:
        Refused: no document or several match, or `file` is not a regular file.
        SpliceRefused: the file is not valid YAML, or is too large.
    """
    text = read_regular_file(file)
    objects = (document for document in _iter_documents(file, text) if document.id.kind)
    kinds = (kind,) if isinstance(kind, str) else kind
    matches = [item for item in objects if (not kind or item.id.kind in kinds) and item.is_named(name)]
    if len(matches) == 1:
        return matches[0]
    description = " ".join(part for part in (" or ".join(kinds) or "document", name) if part)
    names = ", ".join(str(document.id) for document in matches)
    message = f"the file contains no {description}"
    hint = "pass the file that declares it"
    if matches:
        message = f"the file contains several matching documents: {names}"
        hint = "choose one with --name NAME or NAMESPACE/NAME"
    raise Refused(message, code=ErrorCode.USAGE, subject=str(file), hint=hint)


def _iter_documents(file: Path, text: bytes) -> Iterator[DocumentLocation]:
    for index, obj in enumerate(read_documents(text)):
        if isinstance(obj, dict):
            yield DocumentLocation(file, text, index, convert_upgrade(obj))


def list_documents(file: Path, text: bytes) -> list[DocumentLocation]:
    """Return the YAML documents in a file's `text` that are mappings, or [] if it cannot be parsed.

    An IOSXESoftwareUpgrade is read as its rollout. `check` reports files that cannot be parsed.
    """
    try:
        return list(_iter_documents(file, text))
    except SpliceRefused:
        return []


def scan_documents(root: Path, kind: str, *, aliases: Sequence[str] = ()) -> Iterator[DocumentLocation]:
    """Yield the documents of a kind in a checkout. `aliases` are kinds that the loader converts to this one."""
    for entry in scan_worktree(root):
        data = (root / entry.path).read_bytes() if stat.S_ISREG(entry.mode) else b""
        if any(name.encode() in data for name in (kind, *aliases)):
            yield from (item for item in list_documents(root / entry.path, data) if item.id.kind == kind)


def read_regular_file(file: Path) -> bytes:
    """Read a regular file. Symbolic links are rejected because they may point outside the checkout.

    Raises:
        Refused: it is not a regular file, or cannot be read.
    """
    try:
        if not stat.S_ISREG(file.lstat().st_mode):
            what = "a symbolic link" if file.is_symlink() else "not a regular file"
            raise Refused(f"the path is {what}", code=ErrorCode.USAGE, subject=str(file), hint="pass the file itself")
        return file.read_bytes()
    except OSError as error:
        raise Refused(f"cannot read the file: {error.strerror}", code=ErrorCode.USAGE, subject=str(file)) from error


def build_annotation_edits(document: DocumentLocation, *, name: str, value: str) -> tuple[YamlEdit, ...]:
    """Return the edits that set an annotation, or none if it already has this value."""
    pointer = format_pointer(("metadata", "annotations", name))
    current = document.get_value(pointer)
    if current == value:
        return ()
    if current is not ABSENT:
        return (YamlEdit(document.index, pointer, "replace", after=value),)

    annotations = document.get_value("/metadata/annotations")
    add_mapping = YamlEdit(document.index, "/metadata/annotations", "add", after={name: value})
    if annotations is ABSENT:
        return (add_mapping,)
    if not annotations:  # deleting the last annotation by hand leaves the bare key, or `{}`
        return YamlEdit(document.index, "/metadata/annotations", "remove"), add_mapping
    return (YamlEdit(document.index, pointer, "add", after=value),)


def build_block_edits(document: DocumentLocation, *, pointer: str, value: JsonValue) -> tuple[YamlEdit, ...]:
    """Return the YAML edit that adds `value` at a JSON pointer, or () if the document already has it there.

    Raises:
        Refused: the field exists with another value.
    """
    current = document.get_value(pointer)
    if current == value:
        return ()
    if current is not ABSENT:
        raise Refused(
            f"{pointer} of {document.id} already has a different value",
            code=ErrorCode.USAGE,
            subject=str(document.file),
            hint="review the existing value; to replace it, first remove it in a separate commit",
        )
    return (YamlEdit(document.index, pointer, "add", after=value),)


def replace_file(file: Path, data: bytes, *, before: bytes) -> None:
    """Replace a file atomically if it still contains `before`, which is empty for a new file.

    Raises:
        Refused: another process changed the file.
    """
    file.parent.mkdir(parents=True, exist_ok=True)
    try:
        with tempfile.TemporaryDirectory(prefix=".prepared-", dir=file.parent) as directory, lock_path(file.parent):
            temporary = Path(directory) / "file"
            temporary.write_bytes(data)
            if (read_regular_file(file) if file.exists() else b"") != before:
                what = "another process changed the file; nothing was written"
                raise Refused(what, code=ErrorCode.USAGE, subject=str(file), hint="run the command again")
            if file.exists():
                temporary.chmod(file.stat().st_mode)
            temporary.replace(file)
    except OSError as error:
        raise OSError(error.errno, error.strerror, str(file)) from error
