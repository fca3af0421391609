"""The protocol between a transaction and its caller."""

from collections.abc import Iterable
from typing import Protocol

from gitops_ctl.devices.config.worker.transaction.model import Attempt, GroupMember
from gitops_ctl.devices.drivers.base import ConfigSession
from gitops_ctl.devices.drivers.model import Payload


class TransactionEvents(Protocol):
    """What a transaction tells its caller, and asks of it. A subclass needs only `store_step`."""

    async def store_step(self, attempt: Attempt) -> None:
        """Store the record durably before its step is sent. If this raises, no step but a rollback is sent."""

    def note_line(self, line: str) -> None:
        """Take a line that the transaction logs."""
        return

    def note_read_start(self) -> None:
        """Note that all of running is about to be read under the lock."""
        return

    async def note_locked_read(self, session: ConfigSession, whole: Payload | None) -> None:
        """Take that read, before anything is planned or written. A GitopsError counts as the session's."""
        return

    def note_synced_read(self, whole: Payload | None) -> None:
        """Take all of running after the device's sync. The transaction sends no further read or change."""
        return

    def list_secrets(self) -> Iterable[str]:
        """Return the values to redact from the device's error text."""
        return ()

    async def read_group(self) -> list[GroupMember]:
        """Return the other members, if the change is one of a group."""
        return []
