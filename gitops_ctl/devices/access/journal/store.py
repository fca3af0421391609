"""The claim journal: a device worker's write-ahead log of requests that change a device.

A cluster can be restored from a backup that predates a claim. The worker therefore keeps its own record of what it may
have sent, in a persistent directory. `claims.log` is append-only, has one record per line, and is synced to disk before
the next step.

    journal = ClaimJournal.open(directory, new_id=...)  # locks the directory, drops a torn last line
    journal.record_intent(claim)       # before the claim is written to the upgrade's status
    journal.record_claim(claim.key)    # after that write, before the request is sent
    journal.record_settled(claim.key)  # once the outcome is proven or attested

Claims are never deleted, not even settled ones: after a restore they show that a stage was already sent. If a line
cannot be synced, nothing is claimed (JournalUnavailable), and the partial line is truncated before the next one. All
calls are thread-safe and block for a few milliseconds.
"""

import fcntl
import os
import threading
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Literal

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, InternalError
from gitops_ctl.devices.access.journal import records
from gitops_ctl.devices.access.journal.records import ClaimKey, JournalClaim, JournalStep

LOG_FILE: Final = "claims.log"
_NEW_FILE: Final = "claims.new"
_LOCK_FILE: Final = "lock"
_COMPACT_ABOVE_BYTES: Final = 256 * 1024
"""A journal larger than this is compacted when it is opened."""


class JournalUnavailable(BlockedError):
    """The journal cannot be read or written; nothing may be claimed."""

    code = ErrorCode.JOURNAL_UNAVAILABLE


class JournalLocked(JournalUnavailable):
    """Another worker has the journal open."""


class ClaimHistoryLost(BlockedError):
    """This journal does not know what was sent to a device earlier."""

    code = ErrorCode.CLAIM_HISTORY_LOST


@dataclass(frozen=True, slots=True)
class ReportedJournal:
    """The journal that last served a device, from `status.workerReport.journal`."""

    id: str
    sequence: int


class JournalDisk:
    """The file operations of the journal. Tests replace them to inject crashes."""

    def read(self, path: Path) -> bytes:
        return path.read_bytes()

    def open(self, path: Path, flags: int) -> int:
        return os.open(path, flags | os.O_CLOEXEC, 0o600)

    def write(self, handle: int, data: bytes) -> int:
        return os.write(handle, data)

    def sync(self, handle: int) -> None:
        os.fsync(handle)

    def truncate(self, handle: int, length: int) -> None:
        os.ftruncate(handle, length)

    def rename(self, old: Path, new: Path) -> None:
        os.replace(old, new)

    def close(self, handle: int) -> None:
        os.close(handle)


class ClaimJournal:
    """A worker's open on-disk log of the upgrade requests that it is about to send or may have sent to devices.

    Each request is a claim, which is intended, then claimed, then settled. The directory is locked until `close`.
    """

    def __init__(self, directory: Path, disk: JournalDisk, lock: int) -> None:
        self._directory = directory
        self._disk = disk
        self._lock_handle = lock
        self._mutex = threading.Lock()
        self._claims: dict[ClaimKey, JournalClaim] = {}
        self._sequences: dict[str, int] = {}
        self._handle = -1
        self._length = 0
        self._dirty = False
        self._replaced = False
        self._digest = ""
        self._sequence = 0
        self.id = ""
        """The UUID of this journal. A new directory gets a new one."""
        self.problem = ""
        """Why nothing can be claimed with this journal; empty if it is intact and on disk."""
        self._is_new = False

    @classmethod
    def open(
        cls, directory: Path, *, new_id: str, disk: JournalDisk | None = None, allow_degraded: bool = False
    ) -> ClaimJournal:
        """Open the journal in a directory, or create one with the id `new_id`.

        Args:
            allow_degraded: also open a journal that is damaged or cannot be written yet. `problem` then says why
                nothing can be claimed, and the worker can still observe devices.

        Raises:
            JournalUnavailable: another worker has locked it, or it is unusable. The message names a damaged line.
        """
        disk = disk or JournalDisk()
        lock = -1
        try:
            directory.mkdir(parents=True, exist_ok=True)
            lock = _lock_directory(disk, directory)
            journal = cls(directory, disk, lock)
            journal._load_or_set_problem(new_id)
        except OSError as error:
            _close(disk, lock)
            raise JournalUnavailable(f"{error.strerror or error}", subject=str(directory)) from error
        except BaseException:
            _close(disk, lock)
            raise
        if journal.problem and not allow_degraded:
            journal.close()
            raise JournalUnavailable(journal.problem, subject=str(directory))
        return journal

    def close(self) -> None:
        """Close the journal and unlock its directory."""
        for handle in (self._handle, self._lock_handle):
            _close(self._disk, handle)
        self._handle = self._lock_handle = -1

    @property
    def claims(self) -> Mapping[ClaimKey, JournalClaim]:
        """The last record of every claim, whether intended, claimed or settled."""
        return dict(self._claims)

    def find_sent(self, key: ClaimKey) -> JournalClaim | None:
        """Return the claim if its request may have been sent, even if it is settled; otherwise None."""
        claim = self._claims.get(key)
        return None if claim is None or claim.step is JournalStep.INTENT else claim

    def list_open_claims(self, device_uid: str) -> tuple[JournalClaim, ...]:
        """Return a device's unsettled claims whose requests may have been sent, oldest first."""
        claims = [
            claim
            for claim in self.claims.values()  # a copy, because other threads may append
            if claim.key.device_uid == device_uid and claim.step is JournalStep.CLAIMED
        ]
        return tuple(sorted(claims, key=lambda claim: claim.sequence))

    def get_sequence(self, device_uid: str) -> int:
        """Return the sequence number of the device's last record, or 0. It never decreases."""
        return self._sequences.get(device_uid, 0)

    def get_state(self, device_uid: str, reported: ReportedJournal | None) -> Literal["Ready", "HistoryLost"]:
        """Return Ready if this journal has every record that the cluster has seen for the device.

        A device without a reported journal is Ready. The history is lost if this journal has a problem, has another id
        than the reported one, or has not reached the reported sequence number, which means that it is an older copy.
        """
        if self.problem:
            return "HistoryLost"
        if reported is None or (reported.id == self.id and reported.sequence <= self.get_sequence(device_uid)):
            return "Ready"
        return "HistoryLost"

    def require_history(self, device_uid: str, reported: ReportedJournal | None, *, name: str) -> None:
        """Raise unless this journal is intact and has every record that the cluster has `reported` for the device.

        Raises:
            ClaimHistoryLost: the journal is unusable, another one or an older copy. The error's subject is `name`.
        """
        if self.problem:
            raise ClaimHistoryLost(f"the worker's journal is unusable: {self.problem}", subject=name)
        if reported is None or self.get_state(device_uid, reported) == "Ready":
            return
        message = f"the worker has journal {self.id}, but the device was served by journal {reported.id}"
        if reported.id == self.id:
            last_sequence = self.get_sequence(device_uid)
            message = (
                f"journal {self.id} ends at record {last_sequence} for this device, but the cluster has seen "
                f"{reported.sequence}"
            )
        raise ClaimHistoryLost(message, subject=name)

    def record_intent(self, claim: JournalClaim) -> JournalClaim:
        """Record on disk that a claim is about to be written to the upgrade's status, and return the record.

        Raises:
            JournalUnavailable: the record is not on disk.
            InternalError: the stage is already claimed.
        """
        with self._mutex:
            if self.find_sent(claim.key) is not None:
                raise InternalError(f"{claim.key.stage} is already claimed", subject=claim.key.device_uid)
            return self._append(claim, JournalStep.INTENT)

    def record_claim(self, key: ClaimKey) -> JournalClaim:
        """Record that the claim is in the upgrade's status. Only then may its request be sent.

        Raises:
            JournalUnavailable: the record is not on disk; do not send the request.
            InternalError: there is no intent, or the stage is already claimed.
        """
        return self._advance(key, JournalStep.INTENT, JournalStep.CLAIMED)

    def record_settled(self, key: ClaimKey) -> JournalClaim:
        """Record on disk that the outcome of a claim's request is resolved, and return the record.

        Raises:
            JournalUnavailable: the record is not on disk; retry later.
            InternalError: the stage was never claimed, or is already settled.
        """
        return self._advance(key, JournalStep.CLAIMED, JournalStep.SETTLED)

    def write_baseline(self, device_uid: str, reservation_id: str, data: bytes) -> None:
        """Store what a device looked like before a reload, in place of its last baseline.

        Raises:
            JournalUnavailable: it is not on disk; do not claim the reload.
        """
        handle = -1
        try:
            handle = self._disk.open(self._build_baseline_path(device_uid), os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
            self._write(handle, reservation_id.encode() + b"\n" + data)
            self._disk.sync(handle)
            self._sync_directory()
        except OSError as error:
            raise self._build_error(error) from error
        finally:
            _close(self._disk, handle)

    def read_baseline(self, device_uid: str, reservation_id: str) -> bytes | None:
        """Return the baseline of a reservation, or None if there is none. Raises JournalUnavailable."""
        try:
            owner, _, data = self._disk.read(self._build_baseline_path(device_uid)).partition(b"\n")
        except FileNotFoundError:
            return None
        except OSError as error:
            raise self._build_error(error) from error
        return data if owner == reservation_id.encode() else None

    def _build_baseline_path(self, device_uid: str) -> Path:
        return self._directory / f"baseline-{device_uid}"

    def retry_create(self) -> None:
        """Try again to create the journal's file, if that failed when the journal was opened. Errors are ignored.

        It does nothing to an existing journal: a damaged one is left for an operator to inspect.
        """
        with self._mutex, suppress(OSError):
            if self._is_new and self._lock_handle >= 0:
                self._rewrite([])

    def compact(self) -> None:
        """Rewrite the journal with one line per claim, keeping all claims and sequence numbers.

        Raises:
            JournalUnavailable: the old file remains in use.
        """
        with self._mutex:
            try:
                self._rewrite(sorted(self._claims.values(), key=lambda claim: claim.sequence))
            except OSError as error:
                raise self._build_error(error) from error

    def _advance(self, key: ClaimKey, expected: JournalStep, step: JournalStep) -> JournalClaim:
        with self._mutex:
            claim = self._claims.get(key)
            if claim is None or claim.step is not expected:
                state = claim.step if claim else "unknown"
                raise InternalError(f"{key.stage} cannot be {step}: it is {state}", subject=key.device_uid)
            return self._append(claim, step)

    def _append(self, claim: JournalClaim, step: JournalStep) -> JournalClaim:
        record = claim.advance(step, self._sequence + 1)
        line, digest = records.encode_record(record, self._digest)
        if self.problem:
            raise JournalUnavailable(self.problem, subject=str(self._directory))
        try:
            self._repair()
            self._dirty = True
            self._write(self._handle, line)
            self._disk.sync(self._handle)
            self._dirty = False
        except OSError as error:
            with suppress(OSError):
                self._repair()
            raise self._build_error(error) from error
        self._length += len(line)
        self._index(record, digest)
        return record

    def _repair(self) -> None:
        """Finish an interrupted rewrite, and truncate what a failed append left behind."""
        if self._handle < 0:
            raise OSError("it is closed")
        if self._replaced:
            self._sync_directory()
            self._replaced = False
        if self._dirty:
            self._disk.truncate(self._handle, self._length)
            self._disk.sync(self._handle)
            self._dirty = False

    def _index(self, record: JournalClaim, digest: str) -> None:
        self._claims[record.key] = record
        self._sequence = record.sequence
        self._digest = digest
        self._sequences[record.key.device_uid] = record.sequence

    def _load_or_set_problem(self, new_id: str) -> None:
        """Load the file. On an error, set `problem` and keep the records that were read before it."""
        try:
            self._load(new_id)
        except JournalUnavailable as error:
            self.id = self.id or new_id
            self.problem = error.message
        except OSError as error:
            self.id = self.id or new_id
            self.problem = error.strerror or str(error)

    def _load(self, new_id: str) -> None:
        path = self._directory / LOG_FILE
        try:
            data = self._disk.read(path)
        except FileNotFoundError:
            data = b""
        lines, torn = records.split_lines(data)
        if lines:
            self._read(lines)
            self._length = len(data) - torn
            self._handle = self._disk.open(path, os.O_RDWR | os.O_APPEND)
            self._dirty = torn > 0
        else:
            # A journal without a header cannot contain any records.
            self.id = new_id
            self._is_new = True
            self._rewrite([])
        # If the disk is full, the repair is repeated before the next record, and compaction can wait.
        with suppress(OSError):
            self._repair()
            if self._length > _COMPACT_ABOVE_BYTES and len(lines) > 2 * len(self._claims):
                self._rewrite(sorted(self._claims.values(), key=lambda claim: claim.sequence))

    def _read(self, lines: list[bytes]) -> None:
        number = 1
        try:
            self.id, self._digest = records.decode_header(lines[0])
            for line in lines[1:]:
                number += 1
                record, digest = records.decode_record(line, self._digest)
                if record.sequence <= self._sequence:
                    raise records.MalformedRecord("its sequence number does not increase")
                self._index(record, digest)
        except ValueError as error:
            message = f"line {number} of {LOG_FILE} is damaged: {error}"
            raise JournalUnavailable(message, subject=str(self._directory)) from error

    def _rewrite(self, claims: list[JournalClaim]) -> None:
        """Atomically replace the journal's file with a header and one line per claim, keeping the sequence numbers."""
        line, digest = records.encode_header(self.id)
        lines = [line]
        for claim in claims:
            line, digest = records.encode_record(claim, digest)
            lines.append(line)
        data = b"".join(lines)
        new_path = self._directory / _NEW_FILE
        log = self._directory / LOG_FILE
        handle = self._disk.open(new_path, os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND)
        try:
            self._write(handle, data)
            self._disk.sync(handle)
            self._disk.rename(new_path, log)
        except BaseException:
            _close(self._disk, handle)
            with suppress(OSError):
                new_path.unlink()
            raise
        # The old file is unlinked from here on, so nothing may be written to it.
        old = self._handle
        self._handle = handle
        self._length = len(data)
        self._digest = digest
        self._dirty = False
        self._replaced = True
        _close(self._disk, old)
        self._repair()
        if self._is_new:
            self._is_new = False
            self.problem = ""

    def _sync_directory(self) -> None:
        handle = self._disk.open(self._directory, os.O_RDONLY)
        try:
            self._disk.sync(handle)
        finally:
            self._disk.close(handle)

    def _write(self, handle: int, data: bytes) -> None:
        while data:
            data = data[self._disk.write(handle, data) :]

    def _build_error(self, error: OSError) -> JournalUnavailable:
        return JournalUnavailable(f"{error.strerror or error}", subject=str(self._directory))


def _lock_directory(disk: JournalDisk, directory: Path) -> int:
    lock = disk.open(directory / _LOCK_FILE, os.O_RDWR | os.O_CREAT)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        disk.close(lock)
        raise JournalLocked("it is locked by another worker", subject=str(directory)) from None
    return lock


def _close(disk: JournalDisk, handle: int) -> None:
    if handle >= 0:
        disk.close(handle)
