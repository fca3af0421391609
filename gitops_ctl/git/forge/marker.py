"""The managed block and marker in a pull request body.

The block between two HTML comments is rewritten, and user text outside it is preserved. The closing comment is the
marker: a JSON object that identifies the pull request. A marker that does not parse exactly has been edited and is not
trusted.
"""

import enum
import json
import re
from dataclasses import dataclass
from typing import Annotated, Final, TypeAlias

import msgspec

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import JsonObject

BEGIN: Final = "<!-- gitops-ctl:begin -->"
_START: Final = "<!-- gitops-ctl {"
_MARKER: Final = re.compile(r"^<!-- gitops-ctl (\{.*\}) -->$", re.MULTILINE)
_Digest: TypeAlias = Annotated[str, msgspec.Meta(pattern=r"\Asha256:[0-9a-f]{64}\Z")]
_Commit: TypeAlias = Annotated[str, msgspec.Meta(pattern=r"\A[0-9a-f]{40}\Z")]
MAX_CLOSED: Final = 20


class MarkerState(enum.Enum):
    """Why the body of a pull request has no usable `Marker`: there is none, or it is damaged."""

    ABSENT = "absent"
    DAMAGED = "damaged"


@dataclass(frozen=True, slots=True)
class Marker:
    """The metadata that gitops-ctl keeps in an HTML comment in the body of a proposal's pull request.

    Attributes:
        op: the UID of the requesting operation.
        content: the digest of the edited files.
        base, head: the parent of the proposal commit, and the commit itself.
        closed_for: the digests of earlier versions that a user declined, oldest first.
    """

    purpose: str
    op: str
    content: str
    base: str
    head: str
    closed_for: tuple[str, ...] = ()


class _StoredMarker(msgspec.Struct, rename="camel", forbid_unknown_fields=True):
    """The JSON object in a marker."""

    v: object
    purpose: str
    op: str
    content: _Digest
    base: _Commit
    head: _Commit
    closed_for: tuple[_Digest, ...]


MarkerResult: TypeAlias = Marker | MarkerState


def format_marker(marker: Marker) -> str:
    """Return the marker as JSON in an HTML comment, with `--` and `>` escaped and only the latest of `closed_for`."""
    obj: JsonObject = {
        "v": 1,
        "purpose": marker.purpose,
        "op": marker.op,
        "content": marker.content,
        "base": marker.base,
        "head": marker.head,
        "closedFor": list(marker.closed_for[-MAX_CLOSED:]),
    }
    return f"<!-- gitops-ctl {_escape(canonical_json(obj).decode())} -->"


def get_search_text(purpose: str) -> str:
    """Return the text to search pull request bodies for, to find the markers with this `purpose`."""
    return _escape(f'"purpose":{json.dumps(purpose)}')


def _escape(text: str) -> str:
    return text.replace("--", "-\\u002d").replace("--", "-\\u002d").replace(">", "\\u003e")


def read_marker(body: str) -> MarkerResult:
    """Parse the metadata comment in a pull request's body, or return the `MarkerState` ABSENT or DAMAGED."""
    text = _normalize_newlines(body)
    if text.count(_START) != 1:
        return MarkerState.DAMAGED if _START in text or BEGIN in text else MarkerState.ABSENT
    match = _MARKER.search(text)
    try:
        stored = msgspec.json.decode(match[1] if match else "", type=_StoredMarker)
    except msgspec.DecodeError, ValueError, RecursionError:
        return MarkerState.DAMAGED
    if stored.v != 1:
        return MarkerState.DAMAGED
    return Marker(stored.purpose, stored.op, stored.content, stored.base, stored.head, stored.closed_for)


def replace_block(body: str, *, text: str, marker: Marker) -> str:
    """Return a pull request body in which the section that gitops-ctl manages holds `text` and `marker`.

    The section is appended if the body has none. Text outside it is kept.
    """
    block = f"{BEGIN}\n{text.strip()}\n\n{format_marker(marker)}"
    old = _normalize_newlines(body)
    start = old.find(BEGIN)
    end = _MARKER.search(old, start + len(BEGIN)) if start >= 0 else None
    if end is not None:
        return old[:start] + block + old[end.end() :]
    return f"{old.rstrip()}\n\n{block}\n" if old.strip() else f"{block}\n"


def is_same_body(left: str, right: str) -> bool:
    """Return True if two texts are equal apart from line endings, and white space at line ends and around the text."""
    return [line.rstrip() for line in _normalize_newlines(left).strip().split("\n")] == [
        line.rstrip() for line in _normalize_newlines(right).strip().split("\n")
    ]


def _normalize_newlines(text: str) -> str:
    return text.replace("\r\n", "\n").replace("\r", "\n")
