r"""A strict parser for raw Git trees.

* Only the five modes that Git writes are allowed. Entries must be in Git's order and have unique names, even between a
  file and a directory.

* A name is rejected if any file system could treat it as `.git`, as a parent directory or as a multi-segment path.
  gitops-ctl makes no checkouts, but its users do.

* Git allows invalid UTF-8 and control characters in names. They are shown as `\xNN` and `\uNNNN` escapes, so that a
  message cannot move the cursor or change the text direction. This is unambiguous because names with a backslash are
  rejected.

Checks run on whole trees in C, because verifying a long history reads far more entries than it reports.
"""

import hashlib
import re
from dataclasses import dataclass
from typing import Final, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

DIRECTORY: Final = 0o40000
FILE: Final = 0o100644
EXECUTABLE: Final = 0o100755
SYMLINK: Final = 0o120000
GITLINK: Final = 0o160000
"""A submodule. The ID is a commit in another repository."""

RawEntry: TypeAlias = tuple[bytes, bytes, bytes]
"""The octal mode, name and binary object ID, as stored in the tree."""

_ENTRY: Final = rb"(100644|40000|100755|120000|160000) ([^\0/\\]+)\0([\s\S]{20})"
_ENTRIES: Final = re.compile(_ENTRY)
_VALID_PREFIX: Final = re.compile(rb"(?:(?:100644|40000|100755|120000|160000) [^\0/\\]+\0[\s\S]{20})*")
_TREE: Final = b"40000"
_RESERVED: Final = frozenset((b".", b".."))
_DOT_GIT: Final = re.compile(r"(?i)(?:\.git|git~\d+)[ .]*(?::.*)?")
_IGNORED_BY_HFS: Final = re.compile("[\u200c-\u200f\u202a-\u202e\u206a-\u206f\ufeff]")
_CONTROL: Final = re.compile(r"[\0-\x1f\x7f]")
_MISLEADING: Final = re.compile("[\x80-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]")
"""C1 controls, bidirectional marks and line separators. Invalid UTF-8 bytes use the short escape."""
_MODES: Final = {b"40000": DIRECTORY, b"100644": FILE, b"100755": EXECUTABLE, b"120000": SYMLINK, b"160000": GITLINK}


@dataclass(frozen=True, slots=True)
class TreeEntry:
    """An entry of a Git tree. `name` is one path segment, with invalid UTF-8 and control characters escaped."""

    name: str
    mode: int
    id: str

    @property
    def is_directory(self) -> bool:
        return self.mode == DIRECTORY

    @property
    def is_file(self) -> bool:
        """True for a regular or executable file; False for a symlink, submodule or directory."""
        return self.mode in (FILE, EXECUTABLE)


def scan_tree(object_id: str, data: bytes) -> tuple[RawEntry, ...]:
    """Validate a tree and return its raw entries in stored order.

    Raises:
        Refused: MALFORMED_OBJECT.
    """
    if not data:
        return ()
    entries = tuple(_ENTRIES.findall(data))
    if not entries:
        raise _malformed_error(object_id, _describe_defect(data))
    modes, names, _ = zip(*entries, strict=True)
    joined = b"\0".join(names)
    # Add up the mode, space, name, NUL and ID of all entries. A shortfall means the pattern skipped bytes.
    if len(joined) + len(b"".join(modes)) + len(entries) * 21 + 1 != len(data):
        raise _malformed_error(object_id, _describe_defect(data))
    distinct = set(names)
    if len(distinct) != len(names):
        raise _malformed_error(object_id, "it contains a duplicate name")
    lowered = b"\0" + joined.lower()
    if not joined.isascii() or not _RESERVED.isdisjoint(distinct) or b"\0.g" in lowered or b"git~" in lowered:
        for name in names:
            _require_safe_name(object_id, name)
    keys = [name + b"/" if mode == _TREE else name for mode, name, _ in entries] if _TREE in modes else list(names)
    if keys != sorted(keys):
        raise _malformed_error(object_id, "its entries are not in Git's order")
    return entries


def to_entry(raw: RawEntry) -> TreeEntry:
    """Convert a raw `(mode, name, binary ID)` tuple that `scan_tree` has validated to a `TreeEntry`."""
    mode, name, binary_id = raw
    return TreeEntry(to_name(name), _MODES[mode], binary_id.hex())


def to_name(name: bytes) -> str:
    """Decode a file name, with escapes for invalid UTF-8, control characters and text direction marks."""
    text = name.decode("utf-8", "backslashreplace")
    if text.isprintable():
        return text
    readable = _CONTROL.sub(lambda match: f"\\x{ord(match[0]):02x}", text)
    return _MISLEADING.sub(lambda match: f"\\u{ord(match[0]):04x}", readable)


def _require_safe_name(object_id: str, name: bytes) -> None:
    text = name.decode("utf-8", "backslashreplace")
    if text in (".", ".."):
        raise _malformed_error(object_id, f"an entry is named {text!r}")
    if _DOT_GIT.fullmatch(_IGNORED_BY_HFS.sub("", text)):
        raise _malformed_error(object_id, f"an entry is named {text!r}, which some file systems treat as .git")


def _describe_defect(data: bytes) -> str:
    """Describe the first entry that the pattern does not match."""
    match = _VALID_PREFIX.match(data)
    rest = data[match.end() :] if match else data
    mode, _, tail = rest[:300].partition(b" ")
    name = tail.partition(b"\0")[0]
    shown = to_name(name)[:100]
    if mode not in _MODES:
        return f"the entry {shown!r} has the mode {mode[:10].decode('ascii', 'backslashreplace')!r}"
    if not name or b"/" in name or b"\\" in name:
        return f"an entry is named {shown!r}: a name is one path segment without slash and backslash"
    return f"it ends within the entry {shown!r}"


def _malformed_error(object_id: str, detail: str) -> Refused:
    return Refused(f"the tree {object_id} is malformed: {detail}", code=ErrorCode.MALFORMED_OBJECT, subject=object_id)


def compute_blob_id(data: bytes) -> str:
    """Return the ID that a tree entry has for a file with this content."""
    return hashlib.sha1(b"blob %d\0" % len(data) + data, usedforsecurity=False).hexdigest()
