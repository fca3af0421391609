"""The Git note in which the controller records the approvals of a merge (ADR 149).

A note has one or more records. Each is an entry of `status.accepted.reviewEvidence` as JSON, followed by its signature.
Anyone who can push can write a note, so only the signature of a record says who made it.
"""

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.base import parse_or_none
from gitops_ctl.api.gitops.git_source import ReviewEvidence
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.commit_builder import PayloadSigner, find_file
from gitops_ctl.core.repository.store import ObjectStore

MAX_NOTE_BYTES: Final = 64 * 1024
_RECORD_START: Final = re.compile(rb"(?m)^(?=\{$)")
_RECORD: Final = re.compile(rb"(?s)((?>\{\n.*?\n\}\n))(-----BEGIN .*?\n-----END [A-Z ]+-----\n)")


@dataclass(frozen=True, slots=True)
class SignedRecord:
    """One record of a note. Its signature has not been checked."""

    payload: bytes
    signature: bytes

    def parse(self, *, merge: str) -> ReviewEvidence | None:
        """Return the content, or None if it is invalid or was made for another merge."""
        with suppress(ValueError, RecursionError):
            evidence = parse_or_none(ReviewEvidence, json.loads(self.payload))
            return evidence if evidence is not None and evidence.merge == merge else None
        return None


def sign_record(entry: JsonObject, signer: PayloadSigner) -> bytes:
    """Return the text of a record. It starts with a brace, so its signature can never pass for that of a commit."""
    payload = json.dumps(entry, indent=2, sort_keys=True).encode() + b"\n"
    return payload + signer.sign(payload).rstrip(b"\n") + b"\n"


def list_records(note: bytes) -> Iterator[SignedRecord]:
    """Yield the records of a note, and skip all other text."""
    for part in _RECORD_START.split(note):
        if found := _RECORD.match(part):
            yield SignedRecord(found[1], found[2])


def read_note(store: ObjectStore, tree: str, merge: str) -> tuple[str, bytes]:
    """Return the path of a merge's note in a tree of notes, and its text, which is empty if it is missing or too long.

    The path is empty if other files block each place for it.
    """
    free = []
    # `git notes` moves all notes to the depth that suits their number.
    for path in (f"{merge[:2]}/{merge[2:]}", merge, f"{merge[:2]}/{merge[2:4]}/{merge[4:]}"):
        try:
            entry = find_file(store, tree, path)
        except Refused:  # somebody has pushed a directory there, or a file above it
            continue
        if entry is not None:
            return path, store.blob(entry.id) if store.size(entry.id) <= MAX_NOTE_BYTES else b""
        free.append(path)
    return next(iter(free), ""), b""
