"""A strict, pure parser for raw commits and tags. Trees are parsed in `tree_entries`.

* The object ID is recomputed from the bytes.

* `tree`, `parent` (at most two), `author` and `committer` must come first, in this order. No other header may repeat.

* There is at most one signature block: in `gpgsig` for a commit, or at the end of a tag's message.

* The signed payload is the original bytes minus the signature. It is never rebuilt from parsed fields.

* NUL bytes and objects over 64 KiB are rejected.
"""

import codecs
import hashlib
import re
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.tree_entries import TreeEntry

__all__ = [
    "MAX_OBJECT_BYTES",
    "CommitLinks",
    "PersonStamp",
    "RawCommit",
    "RawTag",
    "TreeEntry",
    "compute_object_id",
    "parse_commit",
    "parse_links",
    "parse_tag",
]

MAX_OBJECT_BYTES: Final = 64 * 1024
"""Maximum size of a commit or tag."""

_NUMBERS: Final = rb"(0|[1-9][0-9]{0,11}) ([+-][0-9]{4})"
_PERSON: Final = rb"((?:[^<>\n]* )?)<([^<>\n]*)> " + _NUMBERS
_COMMIT_HEAD: Final = re.compile(
    rb"tree ([0-9a-f]{40})\n((?:parent [0-9a-f]{40}\n)*)author " + _PERSON + rb"\ncommitter " + _PERSON + rb"\n"
)
_TAG_HEAD: Final = re.compile(
    rb"object ([0-9a-f]{40})\ntype (commit|tree|blob|tag)\ntag ([^\n]+)\ntagger " + _PERSON + rb"\n"
)
_HEADER: Final = re.compile(rb"([A-Za-z0-9][A-Za-z0-9:._-]*) ([^\n]*(?:\n [^\n]*)*)\n")
_LINKS: Final = re.compile(rb"tree ([0-9a-f]{40})\n((?:parent [0-9a-f]{40}\n)*)")
_COMMITTED: Final = re.compile(rb"\ncommitter [^\n]*> ([0-9]{1,12}) ")
_BEGIN: Final = re.compile(
    rb"^-----BEGIN (?:PGP SIGNATURE|PGP MESSAGE|SSH SIGNATURE|SIGNED MESSAGE)-----", re.MULTILINE
)
"""The line prefixes that Git treats as the start of a signature."""
_BLOCK: Final = re.compile(rb"-----BEGIN ([A-Z ]+)-----[ \t\r]*\n(?:(?!-----)[^\n]*\n)+-----END \1-----\s*")
_ORDERED: Final = (b"tree", b"parent", b"author", b"committer")
_SECOND_SIGNATURE: Final = (b"gpgsig-sha256",)
_ENCODINGS: Final = re.compile(
    r"(utf-8|us-ascii|iso-?8859-?\d{1,2}|latin-?1|windows-125\d|cp125\d|koi8-[ru]|euc-(jp|kr)|shift_jis|gbk|gb18030|big5)"
)


@dataclass(frozen=True, slots=True)
class PersonStamp:
    """An author, committer or tagger line. The object's creator chose it, so it proves nothing."""

    name: str
    email: str
    time: datetime


@dataclass(frozen=True, slots=True)
class RawCommit:
    """A well-formed commit. The `trust` package decides whether it is authorized.

    Attributes:
        parents: in stored order; none for a root commit, two for a merge.
        signature: the unfolded armored block from `gpgsig`, or None.
        payload: the signed bytes; the whole object if it is unsigned.
        raw: the object as stored.
    """

    id: str
    tree: str
    parents: tuple[str, ...]
    author: PersonStamp
    committer: PersonStamp
    message: str
    signature: bytes | None
    payload: bytes
    raw: bytes

    @property
    def subject(self) -> str:
        """The first line of the message."""
        return self.message.split("\n", 1)[0]

    @property
    def committer_name(self) -> str:
        return self.committer.name

    @property
    def committer_email(self) -> str:
        return self.committer.email

    @property
    def committer_time(self) -> datetime:
        return self.committer.time


@dataclass(frozen=True, slots=True)
class RawTag:
    """A well-formed annotated tag.

    Attributes:
        target: the ID of the tagged object.
        target_kind: `commit`, `tree`, `blob` or `tag`.
        name: the name inside the object, without `refs/tags/`.
        signature: the armored block at the end of the message, or None.
        payload: the bytes before the signature.
    """

    id: str
    target: str
    target_kind: str
    name: str
    tagger: PersonStamp
    message: str
    signature: bytes | None
    payload: bytes
    raw: bytes

    @property
    def tagger_email(self) -> str:
        return self.tagger.email


@dataclass(frozen=True, slots=True)
class CommitLinks:
    """The fields of a commit that a history walk needs, read without validation.

    Attributes:
        parents: from the raw bytes, even at the edge of a shallow clone.
        time: the committer time in seconds, or 0 if unreadable. Used only to order walks.
    """

    tree: str
    parents: tuple[str, ...]
    time: int


def parse_commit(object_id: str, data: bytes) -> RawCommit:
    """Parse and validate a commit.

    Raises:
        Refused: MALFORMED_OBJECT or OBJECT_TOO_LARGE.
    """
    _validate_object(object_id, "commit", data)
    matched = _COMMIT_HEAD.match(data)
    end = data.find(b"\n\n")
    if matched is None or end < 0:
        raise _malformed_error(object_id, _describe_defect(data))
    parents = tuple(line[7:].decode() for line in matched[2].splitlines())
    if len(parents) > 2:
        raise _malformed_error(object_id, f"it has {len(parents)} parents, a merge may have two")
    if len(set(parents)) != len(parents):
        raise _malformed_error(object_id, "both parents are the same commit")
    headers = _parse_extra_headers(object_id, data, matched.end(), end + 1)
    signature, payload = _split_signature(object_id, data, headers.get(b"gpgsig"))
    encoding = _get_encoding(data, headers.get(b"encoding"))
    return RawCommit(
        id=object_id,
        tree=matched[1].decode(),
        parents=parents,
        author=_parse_stamp(object_id, matched.groups()[2:6], encoding),
        committer=_parse_stamp(object_id, matched.groups()[6:10], encoding),
        message=_decode(data[end + 2 :], encoding),
        signature=signature,
        payload=payload,
        raw=data,
    )


def parse_tag(object_id: str, data: bytes) -> RawTag:
    """Parse and validate an annotated tag.

    Raises:
        Refused: MALFORMED_OBJECT or OBJECT_TOO_LARGE.
    """
    _validate_object(object_id, "tag", data)
    matched = _TAG_HEAD.match(data)
    if matched is None or data[matched.end() : matched.end() + 1] != b"\n":
        raise _malformed_error(
            object_id, "its headers are not object, type, tag and tagger, once each and in this order"
        )
    body = matched.end() + 1
    begins = [match.start() for match in _BEGIN.finditer(data, body)]
    if len(begins) > 1:
        raise _malformed_error(object_id, "it contains more than one signature block")
    signature_start = begins[0] if begins else len(data)
    if begins:
        _require_one_block(object_id, data[signature_start:])
    return RawTag(
        id=object_id,
        target=matched[1].decode(),
        target_kind=matched[2].decode(),
        name=_decode(matched[3], "utf-8"),
        tagger=_parse_stamp(object_id, matched.groups()[3:7], "utf-8"),
        message=_decode(data[body:signature_start], "utf-8"),
        signature=data[signature_start:] if begins else None,
        payload=data[:signature_start],
        raw=data,
    )


def parse_links(object_id: str, data: bytes) -> CommitLinks:
    """Leniently read a commit's tree, parents and time, since walks may cross malformed old history.

    Raises:
        Refused: MALFORMED_OBJECT if it does not start like a commit.
    """
    matched = _LINKS.match(data)
    if matched is None:
        raise _malformed_error(object_id, "it does not start with a tree")
    parents = tuple(line[7:].decode() for line in matched[2].splitlines()) if matched[2] else ()
    when = _COMMITTED.search(data)
    return CommitLinks(matched[1].decode(), parents, int(when[1]) if when else 0)


def compute_object_id(kind: str, data: bytes) -> str:
    """Return the Git object ID of `data`."""
    return hashlib.sha1(b"%s %d\0" % (kind.encode(), len(data)) + data, usedforsecurity=False).hexdigest()


def _validate_object(object_id: str, kind: str, data: bytes) -> None:
    if len(data) > MAX_OBJECT_BYTES:
        raise Refused(
            f"the {kind} {object_id} has {len(data)} bytes, the limit is {MAX_OBJECT_BYTES}",
            code=ErrorCode.OBJECT_TOO_LARGE,
            subject=object_id,
        )
    if compute_object_id(kind, data) != object_id:
        raise _malformed_error(object_id, f"its content does not match the {kind} ID")
    if b"\0" in data:
        raise _malformed_error(object_id, "it contains a NUL byte")


def _parse_extra_headers(object_id: str, data: bytes, start: int, end: int) -> dict[bytes, tuple[int, int]]:
    """Return the start and end offsets of each header after `committer`, by name."""
    headers: dict[bytes, tuple[int, int]] = {}
    while start < end:
        matched = _HEADER.match(data, start, end)
        if matched is None:
            raise _malformed_error(object_id, "a line after the committer is not a header")
        name = matched[1]
        if name in headers or name in _ORDERED:
            raise _malformed_error(object_id, f"the header {name.decode()} is repeated or out of order")
        if name in _SECOND_SIGNATURE:
            raise _malformed_error(
                object_id, f"it has the header {name.decode()}; one signature, in gpgsig, is allowed"
            )
        headers[name] = matched.span()
        start = matched.end()
    return headers


def _split_signature(object_id: str, data: bytes, span: tuple[int, int] | None) -> tuple[bytes | None, bytes]:
    """Return a commit's signature and the signed payload, which is the commit without its `gpgsig` header.

    `span` is the position of that header; without one, the signature is None. As in Git, one space is removed from each
    continuation line.
    """
    if span is None:
        return None, data
    start, end = span
    signature = data[start + len(b"gpgsig ") : end].replace(b"\n ", b"\n")
    _require_one_block(object_id, signature)
    return signature, data[:start] + data[end:]


def _require_one_block(object_id: str, signature: bytes) -> None:
    if len(_BEGIN.findall(signature)) > 1:
        raise _malformed_error(object_id, "it contains more than one signature block")
    if not _BLOCK.fullmatch(signature):
        raise _malformed_error(object_id, "its signature is not one armored block")


def _get_encoding(data: bytes, span: tuple[int, int] | None) -> str:
    """Return the codec that a commit's `encoding` header at `span` names, for its names and message.

    A missing or unsupported one gives UTF-8, which hides no byte.
    """
    if span is None:
        return "utf-8"
    name = data[span[0] + len(b"encoding ") : span[1] - 1].decode("ascii", "replace").lower()
    if not _ENCODINGS.fullmatch(name):
        return "utf-8"
    try:
        return codecs.lookup(name).name
    except LookupError:
        return "utf-8"


def _parse_stamp(object_id: str, fields: tuple[bytes, ...], encoding: str) -> PersonStamp:
    name, email, seconds, _ = fields
    try:
        timestamp = datetime.fromtimestamp(int(seconds), UTC)
    except ValueError, OverflowError, OSError:
        raise _malformed_error(object_id, f"the time {seconds.decode()} is beyond the year 9999") from None
    # The email is compared with the policy, so the object's encoding header must not affect it.
    return PersonStamp(_decode(name[:-1], encoding), _decode(email, "utf-8"), timestamp)


def _decode(data: bytes, encoding: str) -> str:
    try:
        return data.decode(encoding)
    except UnicodeDecodeError:
        return data.decode("utf-8", "backslashreplace")


def _describe_defect(data: bytes) -> str:
    """Describe why a commit does not match the header pattern."""
    head, separator, _ = data.partition(b"\n\n")
    if not separator:
        return "no empty line ends its headers"
    names = [line.split(b" ", 1)[0] for line in head.split(b"\n") if not line.startswith(b" ")]
    for name in (b"tree", b"author", b"committer"):
        if names.count(name) != 1:
            return f"it has {names.count(name)} {name.decode()} headers, one is needed"
    order = [name for name in names if name in _ORDERED]
    if names[: len(order)] != sorted(order, key=_ORDERED.index):
        return "its headers are not in the order tree, parent, author, committer"
    return "a tree, parent, author or committer line is malformed"


def _malformed_error(object_id: str, detail: str) -> Refused:
    return Refused(f"the object {object_id} is malformed: {detail}", code=ErrorCode.MALFORMED_OBJECT, subject=object_id)
