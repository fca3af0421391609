"""When a local system backs itself up, and which backup was its last complete one."""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Annotated, Final

import msgspec

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.state import SystemDirectory

SCHEDULE_FILE: Final = "backup/schedule.json"
_LAST_FILE: Final = "backup/last.json"
DEFAULT_DIRECTORY: Final = "/var/backups/gitops-ctl-scheduled"
DEFAULT_HOURS: Final = 6
DEFAULT_MIB: Final = 1024


class BackupSchedule(msgspec.Struct, frozen=True):
    """The backups that `server install` has set up, at the time `since`. `recipients` are public keys."""

    recipients: tuple[str, ...]
    since: Annotated[datetime, msgspec.Meta(tz=True)]
    directory: str = DEFAULT_DIRECTORY
    every_hours: Annotated[int, msgspec.Meta(ge=1)] = DEFAULT_HOURS
    max_mib: int = DEFAULT_MIB

    @staticmethod
    def load(system: SystemDirectory) -> BackupSchedule | None:
        """Return the schedule of a system, or None if it has none; raises BlockedError if it is damaged."""
        try:
            return msgspec.json.decode((system.path / SCHEDULE_FILE).read_bytes(), type=BackupSchedule)
        except FileNotFoundError:
            return None
        except (ValueError, msgspec.DecodeError) as error:
            raise BlockedError(
                f"the schedule of the backups is damaged: {error}",
                code=ErrorCode.LOCAL_SYSTEM,
                subject=str(system.path / SCHEDULE_FILE),
                hint="delete the file, and run `sudo gitops-ctl server install --backup-recipient KEY`",
            ) from error

    def to_json(self) -> str:
        return msgspec.json.encode(self).decode()

    def save(self, system: SystemDirectory) -> None:
        write_private(system.path / SCHEDULE_FILE, self.to_json().encode(), durable=True)

    def is_due(self, times: Iterable[datetime], now: datetime) -> bool:
        """Return True unless one of the scheduled backups at `times` is recent, and was made with these settings.

        A time after `now` is from a clock that was wrong, and does not count.
        """
        start = now - timedelta(hours=self.every_hours)
        if start < self.since <= now:
            start = self.since
        return not any(start <= time <= now for time in times)

    def build_command(self, system: SystemDirectory) -> tuple[str, ...]:
        """Return the command that makes one backup."""
        keys = (f"--recipient={key}" for key in self.recipients)
        options = (f"--max-mib={self.max_mib}", f"--directory={system.path}", *keys)
        return build_python_argv("gitops_ctl", "backup", self.directory, *options)


class LastBackup(msgspec.Struct, frozen=True):
    """The last complete backup that was made on the system's machine, by hand or on schedule."""

    created: Annotated[datetime, msgspec.Meta(tz=True)]
    file: str
    has_passphrase: bool = False

    def save(self, system: SystemDirectory) -> None:
        write_private(system.path / _LAST_FILE, msgspec.json.encode(self), durable=True)


def read_last_backup(system: SystemDirectory) -> LastBackup | None:
    """Return the record of the last complete backup. One that cannot be read counts as no backup."""
    try:
        return msgspec.json.decode((system.path / _LAST_FILE).read_bytes(), type=LastBackup)
    except OSError, ValueError, msgspec.DecodeError:
        return None
