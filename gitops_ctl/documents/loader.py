"""The strict loader: parse the bytes of one file into documents and diagnostics.

A file is split at its document markers before parsing, so one broken document never hides the others. Lists are
flattened. File size, document size and alias expansion are bounded.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Final, NamedTuple

from gitops_ctl.api.names import OWN_GROUPS
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import is_ansible_file, is_data_file, is_schema_file, is_terraform_file
from gitops_ctl.documents.files.renderers import RENDER_FIRST
from gitops_ctl.documents.parsing.json_parser import parse_json, split_json
from gitops_ctl.documents.parsing.nulls import restore_nulls
from gitops_ctl.documents.parsing.positions import get_scalar_source, locate
from gitops_ctl.documents.parsing.yaml_blocks import parse_in_blocks
from gitops_ctl.documents.parsing.yaml_parser import ParsedDocument, ParseDiagnostic, ParseLimits, parse_yaml
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.redaction import get_safe_prefix, is_sensitive
from gitops_ctl.documents.shape import ObjectDiagnostic, ShapeResult, check_shape, is_list
from gitops_ctl.documents.single_upgrade import convert_upgrade, is_upgrade, to_source_pointer

if TYPE_CHECKING:
    from gitops_ctl.documents.sops.secret import EncryptedValue

_DOCUMENT_MARKER: Final = re.compile(rb"\n(?:---|\.\.\.)(?=\s|\Z)")
"""A marker below the first line. `^` would be tried at every byte."""
# A comment must match to the end of its line. With backtracking, a row of # would take exponential time.
_BLANK: Final = re.compile(rb"(?:\s|#[^\r\n]*(?![^\r\n])|---|\.\.\.)*\Z")
_RARE_BREAK: Final = re.compile("\x85|\u2028|\u2029".encode())
"""The parser also ends a comment at these characters."""
_DIRECTIVE: Final = re.compile(rb"^%", re.MULTILINE)
_LEADING_COMMENTS: Final = re.compile(rb"(?:#.*\n)+")
_BOM: Final = b"\xef\xbb\xbf"
_LFS: Final = b"version https://git-lfs.github.com/spec/"
_KUSTOMIZATION: Final = frozenset({"kustomization.yaml", "kustomization.yml"})
_MAX_QUOTE: Final = 60
_REDACTED_MESSAGES: Final = {
    ErrorCode.TAG_REFUSED: "this tag is not allowed",
    ErrorCode.DUPLICATE_KEY: "a key appears twice",
    ErrorCode.KEY_NOT_A_STRING: "a key is not a string",
}
"""Replacements for messages that quote the source where it could be part of a secret (guarantee 9)."""
_QUOTE_VALUES: Final = 'write each entry once, as key: "value", including the space and the quotes'


@dataclass(frozen=True, slots=True)
class LoadLimits:
    """Limits for one file.

    Attributes:
        file_bytes: larger files are rejected without parsing.
        document_bytes: larger documents are rejected without parsing. The API server accepts up to 3 MiB.
        objects: maximum number of objects after flattening Lists.
        list_depth: maximum nesting of Lists.
        growth: the factor by which alias expansion may grow each document.
        spare: additional bytes of expansion, shared by all documents so that many small bombs count as one.
    """

    file_bytes: int = 16 * 2**20
    document_bytes: int = 4 * 2**20
    objects: int = 20_000
    list_depth: int = 4
    growth: int = 16
    spare: int = 2**18
    tree: ParseLimits = field(default_factory=ParseLimits)


class DocumentKey(NamedTuple):
    """Identifies a document in a repository. The file is needed because different Syncs may declare the same ID."""

    file: str
    id: ObjectId


@dataclass(frozen=True, eq=False)
class Document:
    """One object declared in Git.

    Attributes:
        index: 1-based position among the file's non-empty documents. The items of a List share it.
        line: 1-based first line in the file.
        blob: the Git blob ID; empty outside Git.
        tree: the object, without status and nulls.
        text: the document's source, used to locate diagnostics.
        offset: the number of lines in the file before `text`.
        base: JSON pointer of the object within the document; non-empty for an item of a List.
        nulls: JSON pointers of the null fields that were removed.
        remarks: diagnostics about the source that are reported when the document is validated. The trust verifier still
            sees the document, so they never change the verdict on a commit.
        encrypted: the entries of a rendered Secret that are decrypted when it is applied.
        is_converted: `text` is an IOSXESoftwareUpgrade, and `tree` is the rollout for it.
    """

    file: str
    index: int
    line: int
    blob: str
    tree: JsonObject
    id: ObjectId
    gvk: GroupVersionKind
    text: bytes = field(default=b"", repr=False)
    offset: int = 0
    base: str = ""
    nulls: tuple[str, ...] = ()
    remarks: tuple[Diagnostic, ...] = ()
    encrypted: tuple[EncryptedValue, ...] = ()
    is_converted: bool = False

    @property
    def place(self) -> DocumentKey:
        return DocumentKey(self.file, self.id)

    @cached_property
    def tree_with_nulls(self) -> JsonObject:
        """The object as it is applied: `tree` with its significant nulls restored."""
        return restore_nulls(self.tree, self.nulls) if self.nulls else self.tree

    @cached_property
    def digest(self) -> str:
        """The digest of the canonical form of `tree_with_nulls`."""
        return digest(self.tree_with_nulls)

    def where(self, pointer: str = "") -> tuple[int, int]:
        """Return the 1-based line and column of a JSON pointer in the object."""
        if not pointer and not self.base:
            return self.line, 1
        line, column = locate(self.text, self.base + self._to_written(pointer))
        return line + self.offset, column

    def _to_written(self, pointer: str) -> str:
        return to_source_pointer(pointer) if self.is_converted else pointer

    def to_diagnostic(self, diagnostic: ObjectDiagnostic) -> Diagnostic:
        """Convert a diagnostic about this object to one with file, line and column.

        A key that may be part of a Secret's value is hidden, and a value that must be a string gets a hint to quote it.
        """
        line, column = self.where(diagnostic.pointer)
        diagnostic = self._redact_secret_key(diagnostic)
        return Diagnostic(
            code=diagnostic.code,
            message=diagnostic.message,
            file=self.file,
            line=line,
            column=column,
            document=self.index,
            pointer=self._to_written(diagnostic.pointer),
            hint=diagnostic.hint or self._suggest_quoting(diagnostic),
            severity=diagnostic.severity,
            object=self.id if self.tree else None,
        )

    def _redact_secret_key(self, diagnostic: ObjectDiagnostic) -> ObjectDiagnostic:
        """Hide the key in a diagnostic about a Secret's data entry without a value. Others are returned unchanged.

        Such a key may be a fragment of an unquoted value (guarantee 9).
        """
        field_name = diagnostic.pointer.removeprefix("/").partition("/")[0]
        is_entry = self.gvk.kind == "Secret" and diagnostic.pointer.startswith(("/data/", "/stringData/"))
        if not is_entry or diagnostic.pointer not in self.nulls:
            return diagnostic
        message = f"an entry of {field_name} has no value, expected a string"
        return replace(diagnostic, message=message, pointer=f"/{field_name}", hint=_QUOTE_VALUES)

    def _suggest_quoting(self, diagnostic: ObjectDiagnostic) -> str:
        """For a value that must be a string, return a hint that shows it in quotes.

        Return "" for other diagnostics, and for a value that is long or could be a secret.
        """
        if diagnostic.code is not ErrorCode.NOT_A_STRING or is_sensitive(self.tree, diagnostic.pointer):
            return ""
        text = get_scalar_source(self.text, self.base + self._to_written(diagnostic.pointer))
        return f'quote it: "{text}"' if text and len(text) <= _MAX_QUOTE else ""


@dataclass(frozen=True, slots=True)
class Loaded:
    """A parsed file: the valid `documents`, and `problems`, which name their object where it is known."""

    documents: tuple[Document, ...]
    problems: tuple[Diagnostic, ...]
    is_data: bool = False
    """True if the file contains raw Network as Code data, and therefore no documents."""


def load(
    data: bytes, *, file: str, blob: str = "", limits: LoadLimits | None = None, allow_encrypted: bool = False
) -> Loaded:
    """Parse the YAML or JSON file named `file` into documents. Errors are returned as diagnostics, never raised.

    Network as Code data and the files of Terraform and Ansible give no documents. A document that is encrypted with
    SOPS is an error, unless `allow_encrypted` is set. `blob` is the file's Git blob ID, if any.
    """
    limits = limits or LoadLimits()
    if not data.startswith(_LFS) and is_data_file(file, data) and not _BLANK.match(data):
        return Loaded((), (), is_data=True)
    if is_terraform_file(file, data) or is_ansible_file(file, data) or is_schema_file(data):
        return Loaded((), ())
    rejection = _check_file(data, file=file, limits=limits)
    if rejection is not None:
        return Loaded((), (rejection,))
    loader = _FileLoader(file=file, blob=blob, limits=limits, allow_encrypted=allow_encrypted)
    if file.endswith(".json"):
        if data.removeprefix(_BOM).strip():
            for part, parsed in _read_json_stream(_Part(data.removeprefix(_BOM), 0), limits.tree):
                loader.add(part, parsed)
    else:
        for part in _split_documents(data.removeprefix(_BOM)):
            loader.read(part)
    return Loaded(tuple(loader.documents), tuple(loader.problems))


def load_generated(data: bytes, obj: JsonObject, *, file: str, blob: str) -> Loaded:
    """Return what `load` gives for a YAML file that this process has just written from one object without nulls.

    The text is not parsed. Only comment lines may come before the object.
    """
    loader = _FileLoader(file=file, blob=blob, limits=LoadLimits(), allow_encrypted=False)
    comments = _LEADING_COMMENTS.match(data)
    line = 1 + (comments[0].count(b"\n") if comments else 0)
    loader.add(_Part(data, 0), ParsedDocument(obj, line, ()))
    return Loaded(tuple(loader.documents), tuple(loader.problems))


def _check_file(data: bytes, *, file: str, limits: LoadLimits) -> Diagnostic | None:
    """Return the error that applies to the whole file, if any."""
    name = file.rpartition("/")[2]
    if len(data) > limits.file_bytes:
        size = f"{len(data) / 2**20:.1f} MiB; the limit is {limits.file_bytes // 2**20} MiB"
        return Diagnostic(ErrorCode.DOCUMENT_TOO_LARGE, f"the file is {size}", file)
    if data.startswith(_LFS):
        return Diagnostic(
            ErrorCode.PATH_REFUSED, "the file is a Git LFS pointer; its content is not in Git", file, 1, 1
        )
    if name.lower() in _KUSTOMIZATION:
        return Diagnostic(ErrorCode.NOT_RESOLVED, "a kustomization is Kustomize input", file, 1, 1, hint=RENDER_FIRST)
    if name == "Chart.yaml":
        return Diagnostic(ErrorCode.NOT_RESOLVED, "the directory is a Helm chart", file, 1, 1, hint=RENDER_FIRST)
    try:
        data.decode()
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        return Diagnostic(ErrorCode.YAML_SYNTAX, "the file is not UTF-8", file, line, 1, hint="save it as UTF-8")
    return None


@dataclass(frozen=True, slots=True)
class _Part:
    """The source of one document. `offset` is the number of lines before it in the file."""

    text: bytes
    offset: int


def _split_documents(data: bytes) -> Iterator[_Part]:
    """Split at `---` and `...` markers. Directives stay with the document that follows them."""
    start = 0
    offset = 0
    for marker in _DOCUMENT_MARKER.finditer(data):
        cut = marker.start() + 1
        if _DIRECTIVE.search(data, start, cut) and _has_only_directives(data[start:cut]):
            continue
        yield _Part(data[start:cut], offset)
        offset += data.count(b"\n", start, cut)
        start = cut
    yield _Part(data[start:], offset)


def split_texts(data: bytes) -> Iterator[bytes]:
    """Yield the text of each YAML document of a file. Concatenated, they equal the input."""
    return (part.text for part in _split_documents(data))


def remove_empty_documents(data: bytes) -> bytes:
    """Replace each YAML document that has only markers and comments with blank lines, so line numbers stay."""
    return b"".join(b"\n" * text.count(b"\n") if _is_blank(text) else text for text in split_texts(data))


def _is_blank(text: bytes) -> bool:
    return bool(_BLANK.match(text)) and not _RARE_BREAK.search(text)


def _read_json_stream(complete: _Part, limits: ParseLimits) -> Iterator[tuple[_Part, ParsedDocument]]:
    offset = complete.offset
    for text in split_json(complete.text):
        yield _Part(text, offset), parse_json(text, limits=limits)
        offset += text.count(b"\n")


def _parse_relaxed(part: _Part, limits: ParseLimits) -> list[tuple[_Part, ParsedDocument]]:
    """Parse a document that strict YAML rejects as kubectl would: as relaxed YAML or a JSON stream.

    Return the source and result of each document found, or [] if one is of gitops-ctl's own kinds. Those are always
    parsed strictly. Changes to them need approvals and consents, so finding one in a previously unreadable file would
    turn an accepted history into a rejected one.
    """
    results = [(part, parse_yaml(part.text, limits=limits, relaxed=True))]
    unmarked = _Part(b"   " + part.text[3:], part.offset) if part.text.startswith(b"---") else part
    if results[0][1].diagnostics and unmarked.text.lstrip().startswith(b"{"):
        stream = list(_read_json_stream(unmarked, limits))
        results = results if any(parsed.diagnostics for _, parsed in stream) else stream
    return [] if any(_has_own_kind(parsed.value) for _, parsed in results) else results


def _has_own_kind(value: JsonValue) -> bool:
    if not isinstance(value, dict):
        return False
    return GroupVersionKind.from_object(value).group in OWN_GROUPS or any(map(_has_own_kind, get_list(value, "items")))


def _has_only_directives(text: bytes) -> bool:
    return all(line.startswith((b"%", b"#")) or not line.strip() for line in text.splitlines())


class _FileLoader:
    """Collects the documents and diagnostics of one file."""

    def __init__(self, *, file: str, blob: str, limits: LoadLimits, allow_encrypted: bool) -> None:
        self._allow_encrypted = allow_encrypted
        self.documents: list[Document] = []
        self.problems: list[Diagnostic] = []
        self._file = file
        self._blob = blob
        self._limits = limits
        self._spare = limits.spare
        self._index = 0
        self._objects = 0

    def read(self, part: _Part) -> None:
        if _is_blank(part.text):
            return
        text = part.text
        if text.startswith(b"..."):
            text = b"   " + text[3:]
        if len(text) > self._limits.document_bytes:
            self._index += 1
            size = f"{len(text) / 2**20:.1f} MiB; the limit is {self._limits.document_bytes // 2**20} MiB"
            message = f"the document is {size}"
            self._report(ErrorCode.DOCUMENT_TOO_LARGE, message, line=part.offset + 1, column=1)
            return
        bounds = self._limits.tree
        own = self._limits.growth * len(text)
        limits = ParseLimits(bounds.depth, min(bounds.size, own + self._spare))
        part = _Part(text, part.offset)
        strict = parse_in_blocks(text, limits=limits)
        for piece, parsed in (strict.diagnostics and _parse_relaxed(part, limits)) or [(part, strict)]:
            self._spare -= max(0, min(max(parsed.size, strict.size) - own, self._spare))
            self.add(piece, parsed)

    def add(self, part: _Part, parsed: ParsedDocument) -> None:
        """Add the objects and diagnostics of one parsed document."""
        if parsed.value is None and not parsed.diagnostics:
            return
        self._index += 1
        if parsed.diagnostics:
            shaped = check_shape(parsed.value) if isinstance(parsed.value, dict) else ShapeResult(None, ())
            is_named = shaped.obj is not None and not is_list(parsed.value)
            name = ObjectId.from_object(convert_upgrade(shaped.obj or {})) if is_named else None
            self.problems += (
                self._locate(diagnostic, parsed, offset=part.offset, name=name) for diagnostic in parsed.diagnostics
            )
            return
        line = part.offset + parsed.line
        first = len(self.documents)
        self._add_value(parsed.value, part=part, line=line, base=(), nulls=parsed.nulls)
        if parsed.remarks:
            remarks = [self._locate(remark, parsed, offset=part.offset, name=None) for remark in parsed.remarks]
            self.documents[first:] = [_add_remarks(document, remarks) for document in self.documents[first:]]

    def _add_value(
        self, value: JsonValue, *, part: _Part, line: int, base: tuple[str | int, ...], nulls: tuple[str, ...]
    ) -> None:
        if is_list(value) and isinstance(value, dict):
            self._add_list(value["items"], part=part, line=line, base=base, nulls=nulls)
            return
        self._objects += 1
        pointer = format_pointer(base)
        shaped = check_shape(value, nulls=nulls, allow_encrypted=self._allow_encrypted)
        obj = convert_upgrade(shaped.obj or {})
        is_converted = is_upgrade(shaped.obj or {})
        gvk = GroupVersionKind.from_object(obj)
        metadata = get_object(obj, "metadata")
        document = Document(
            file=self._file,
            index=self._index,
            line=line,
            blob=self._blob,
            tree=obj,
            id=ObjectId(gvk.group, gvk.kind, get_str(metadata, "namespace"), get_str(metadata, "name")),
            gvk=gvk,
            text=part.text,
            offset=part.offset,
            base=pointer,
            nulls=tuple(null for null in nulls if null.startswith("/metadata/")) if is_converted else nulls,
            is_converted=is_converted,
        )
        problems = [document.to_diagnostic(diagnostic) for diagnostic in shaped.diagnostics]
        self.problems.extend(problems)
        if shaped.obj is None:
            return
        if not any(problem.is_error for problem in problems):
            self.documents.append(document)

    def _add_list(
        self, items: JsonValue, *, part: _Part, line: int, base: tuple[str | int, ...], nulls: tuple[str, ...]
    ) -> None:
        entries = items if isinstance(items, list) else []
        if len(base) // 2 >= self._limits.list_depth or self._objects + len(entries) > self._limits.objects:
            bounds = f"{self._limits.list_depth} levels and {self._limits.objects} objects"
            self._report(ErrorCode.EXPANSION_LIMIT, f"Lists are limited to {bounds}", line=line, column=1)
            return
        inside = _group_nulls_by_item(nulls)
        for index, item in enumerate(entries):
            own = tuple(inside.get(str(index), ()))
            self._add_value(item, part=part, line=line, base=(*base, "items", index), nulls=own)

    def _locate(
        self, diagnostic: ParseDiagnostic, parsed: ParsedDocument, *, offset: int, name: ObjectId | None
    ) -> Diagnostic:
        diagnostic = _redact(diagnostic, parsed.value)
        message = diagnostic.message
        if diagnostic.other_line:
            message += f", first on line {diagnostic.other_line + offset}"
        return Diagnostic(
            code=diagnostic.code,
            message=message,
            file=self._file,
            line=diagnostic.line + offset,
            column=diagnostic.column,
            document=self._index,
            pointer=diagnostic.pointer,
            hint=diagnostic.hint,
            severity=diagnostic.severity,
            object=name,
        )

    def _report(self, code: ErrorCode, message: str, *, line: int, column: int) -> None:
        self.problems.append(Diagnostic(code, message, self._file, line, column, self._index))


def _add_remarks(document: Document, remarks: list[Diagnostic]) -> Document:
    """Return the document with those of the parser's remarks that concern it.

    Every item of a List also gets the first error, wherever it is, because an alias may have copied the faulty value.
    """
    inside = [remark for remark in remarks if remark.pointer.startswith(f"{document.base}/") or not document.base]
    chosen = dict.fromkeys([*inside, *[remark for remark in remarks if remark.is_error][:1]])
    return replace(document, remarks=tuple(replace(item, object=document.id) for item in chosen))


def _redact(diagnostic: ParseDiagnostic, value: JsonValue) -> ParseDiagnostic:
    """Return a parser's diagnostic without the parts of its message and pointer that could quote a secret.

    `value` is the parsed document. If that is no mapping, anything is assumed to be secret.
    """
    if isinstance(value, dict) and not is_sensitive(value, diagnostic.pointer):
        return diagnostic
    pointer = get_safe_prefix(value, diagnostic.pointer) if isinstance(value, dict) else ""
    if diagnostic.code not in _REDACTED_MESSAGES:
        return replace(diagnostic, pointer=pointer)
    return replace(diagnostic, message=_REDACTED_MESSAGES[diagnostic.code], pointer=pointer, hint=_QUOTE_VALUES)


def _group_nulls_by_item(nulls: tuple[str, ...]) -> dict[str, list[str]]:
    """Group pointers under `/items/<index>` by index, and strip that prefix."""
    groups: dict[str, list[str]] = {}
    for null in nulls:
        parts = null.split("/", 3)
        if len(parts) == 4 and parts[1] == "items":
            groups.setdefault(parts[2], []).append(f"/{parts[3]}")
    return groups
