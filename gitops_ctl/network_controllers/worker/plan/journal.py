"""The durable state of a config: what it has found and created, and what it has sent and not yet seen take effect.

It is stored as one packed string in `status.journal`, and holds hashes and entry names but no values.
"""

import base64
import hashlib
from typing import Final

import msgspec

from gitops_ctl.api.cisco.network_controller_config_status import ChangeType, TaskPhase
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.kube.packed_field import pack_record, unpack_record
from gitops_ctl.network_controllers.adapters.model import Key

MAX_APPLIED_ENTRIES: Final = 20_000
"""Keeps `status.journal` within its limit."""


class OwnedEntry(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """An entry that the config has created, or has declared and found on the controller.

    Attributes:
        instance: a hash of the controller's id. Another object under the same name is not this one.
        is_created: the config created the object, so it may delete it.
        fingerprint: of the write-only values that were last sent, or that were declared when it was found.
        is_managed: the config has declared it in apply mode, so it may delete it under `ownershipPolicy: Declared`.
        is_uncompared: its write-only values were never sent, and are presumed to be on the controller.
        values: the pointers of the clearable values that it has declared in apply mode, each with whether the config
            wrote it. None if they were never recorded.
        copied: for a shared kind, the `hash_value` of each inherited value that the config's create had to repeat.
    """

    instance: str
    is_created: bool
    fingerprint: str = ""
    is_managed: bool = False
    is_uncompared: bool = False
    values: dict[str, bool] | None = None
    copied: tuple[str, ...] = ()

    def is_owned(self, *, owns_declared: bool) -> bool:
        """Return True if the config may delete the object. `owns_declared` stands for `ownershipPolicy: Declared`."""
        return self.is_created or (owns_declared and self.is_managed)

    def list_owned_values(self, *, owns_declared: bool) -> list[str]:
        """Return the pointers of the values that the config may clear: all in its own object, else those it wrote."""
        is_owned = self.is_owned(owns_declared=owns_declared)
        return [pointer for pointer, is_written in (self.values or {}).items() if is_owned or is_written]


class OperationAttempt(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """The journal's record of one operation.

    It exists from just before the operation is sent until its effect has been read back, or while it is failing.

    Attributes:
        revision: of the intent that it was planned from. A failure holds back only that revision.
        submitted_s: the Unix time at which it was sent.
        ended_s: the Unix time at which it succeeded or failed.
        is_visible: its effect can be read back. False if it changes only write-only values.
        failures: the failures in a row for this entry and revision.
        is_timed_out: it failed because no outcome was known within the task timeout.
        is_final: it failed in a way that makes another try unsafe.
        is_skipped: it failed before the controller started the work, so another try is safe for any kind.
        part: if not empty, the only pointer that it changes.
        is_refused: its reply was a complete 5xx. The next read tells whether it has failed.
        written, cleared: the pointers of the clearable values that it sets, and of those that it clears.
        basis: if it is refused, a hash of the data that it was built from.
    """

    kind: str
    name: str
    change: ChangeType
    revision: str
    submitted_s: float
    ended_s: float = 0.0
    phase: TaskPhase = "Unknown"
    task_id: str = ""
    fingerprint: str = ""
    is_visible: bool = True
    failures: int = 0
    is_timed_out: bool = False
    is_final: bool = False
    message: str = ""
    is_skipped: bool = False
    part: str = ""
    is_refused: bool = False
    written: tuple[str, ...] = ()
    cleared: tuple[str, ...] = ()
    basis: str = ""

    @property
    def key(self) -> Key:
        return Key(self.kind, self.name)

    @property
    def is_running(self) -> bool:
        return self.phase in ("Accepted", "Running")

    @property
    def is_in_doubt(self) -> bool:
        """True if it counts as failed, although the controller may still be carrying it out."""
        return self.is_timed_out or (self.is_refused and self.phase == "Failed" and not self.is_skipped)

    def fail(self, message: str, now_s: float) -> OperationAttempt:
        return msgspec.structs.replace(self, phase="Failed", message=message, ended_s=now_s, failures=self.failures + 1)


class Journal(msgspec.Struct):
    """The entries that a config owns and the operations that it has sent, both keyed by `build_entry_id`.

    Attributes:
        held_revision: the revision whose updates wait after an upgrade; empty if none do, None if that is undecided.
        held_kinds_revision: the same for every write of a kind that a release up to 0.2.0 did not apply.
        outdated: the entries to write again, because something that they follow was updated or a push has failed.
        request: the hash of the last request for a reconcile that has released holds and failed pushes.
        first_pushes: the ended attempts that took a change to its first device, while other devices still lack it.
        undelivered: the failed attempts whose change the controller has stored all the same. A device may lack it.
        retained: the entries that left the document with `retained_revision` and were not deleted.
        lacking: by push, a hash for each device of `Observed.lacking` at the last observation.
        foreign: the pushes that wait for a person, because they would send the changes of others.
    """

    owned: dict[str, OwnedEntry] = {}
    attempts: dict[str, OperationAttempt] = {}
    held_revision: str | None = None
    held_kinds_revision: str | None = None
    outdated: frozenset[str] = frozenset()
    request: str = ""
    first_pushes: tuple[OperationAttempt, ...] = ()
    undelivered: dict[str, OperationAttempt] = {}
    retained: tuple[str, ...] = ()
    retained_revision: str = ""
    lacking: dict[str, tuple[str, ...]] = {}
    foreign: frozenset[str] = frozenset()


def build_entry_id(key: Key) -> str:
    """Return an entry's key in the journal, `kind:hash`. Hashing the name keeps the journal small."""
    return f"{key.kind}:{hash_text(key.name, 9)}"


def get_entry_kind(entry_id: str) -> str:
    """Return the kind in an entry id."""
    return entry_id.rpartition(":")[0]


def hash_text(text: str, size: int = 3) -> str:
    """Return the base64 text of a BLAKE2b hash of `size` bytes."""
    return base64.b64encode(hashlib.blake2b(text.encode(), digest_size=size).digest()).decode()


def hash_value(name: str, value: JsonValue) -> str:
    """Return a short hash of a key with its value."""
    return hash_text(digest([name, value]))


def encode_journal(journal: Journal) -> str:
    """Return the journal as the packed string for `status.journal`; an empty journal gives an empty string."""
    return pack_record(journal) if journal != Journal() else ""


def decode_journal(text: str) -> Journal | None:
    """Decode `status.journal`. Empty text is an empty journal. Return None if it is damaged or from a newer version."""
    return unpack_record(text, Journal) if text else Journal()
