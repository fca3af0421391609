"""Builders for journal claims, and a disk that fails or crashes at a chosen operation."""

from pathlib import Path
from uuid import UUID

from gitops_ctl.devices.access.journal.records import ClaimKey, JournalClaim
from gitops_ctl.devices.access.journal.store import ClaimJournal, JournalDisk

JOURNAL_ID = str(UUID(int=1))
STAGES = ("PrimaryInstall", "PrimaryActivation", "InstallCommit")


class Crash(BaseException):
    """Simulates the death of the process."""


class FailingDisk(JournalDisk):
    """Counts operations, and fails number `at`, optionally after writing its first `partial` bytes.

    `error` is raised once, or for every later operation too if it is a Crash.
    """

    def __init__(self, *, at: int = -1, error: BaseException | None = None, partial: int = 0) -> None:
        self.asked: list[str] = []
        self.at = at
        self._error = error
        self._partial = partial

    def write(self, handle: int, data: bytes) -> int:
        if self._fails("write"):
            super().write(handle, data[: self._partial])
            self._end()
        return super().write(handle, data)

    def sync(self, handle: int) -> None:
        """The page cache outlives the process, so a test need not wait for the real disk."""
        if self._fails("sync"):
            self._end()

    def truncate(self, handle: int, length: int) -> None:
        if self._fails("cut"):
            self._end()
        super().truncate(handle, length)

    def rename(self, old: Path, new: Path) -> None:
        if self._fails("rename"):
            self._end()
        super().rename(old, new)

    def _fails(self, name: str) -> bool:
        self.asked.append(name)
        number = len(self.asked) - 1
        return number == self.at or (isinstance(self._error, Crash) and 0 <= self.at < number)

    def _end(self) -> None:
        assert self._error is not None
        raise self._error


def open_journal(directory: Path, *, disk: JournalDisk | None = None, new_id: str = JOURNAL_ID) -> ClaimJournal:
    return ClaimJournal.open(directory, new_id=new_id, disk=disk)


def a_claim(stage: str = "PrimaryInstall", *, device: str = "device-1", leaf: str = "leaf-1") -> JournalClaim:
    return JournalClaim(
        ClaimKey(device, "sha256:" + "a" * 64, "reservation-1", stage),
        "foc1234",
        leaf,
        "2026-11-30T18:00:00Z",
        policy_epoch=3,
        control_revision=7,
    )
