"""Gets the text of a device's configuration, against which its NETCONF configuration is checked.

The text is that of a backup, or else the reply to `show running-config`. A device can refuse that and still be managed.
"""

import asyncio
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.config_text.backups import BackupFolder
from gitops_ctl.devices.access.config_text.fetching import build_command_endpoint, fetch_configuration
from gitops_ctl.devices.access.config_text.saved import SavedConfiguration
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.onboarding.host_keys import KnownHosts

RUNNING_CONFIG: Final = "show running-config"
_MAX_FAILURES_IN_A_ROW: Final = 3


@dataclass(frozen=True, slots=True)
class DeviceText:
    """The text of a configuration and where it comes from, or the `problem` that prevented getting it."""

    text: str = field(default="", repr=False)
    source: str = ""
    problem: str = ""


class TextReader:
    """Gets the texts of the devices of one run.

    The command line is a second SSH server, which may have other rules than NETCONF. So only one device is asked at a
    time at first, and each reply allows one more. Nobody is asked after a rejected login, or after three failures
    before the first reply.
    """

    def __init__(self, backups: BackupFolder | None, known_hosts: KnownHosts, *, parallel: int) -> None:
        self._backups = backups
        self._known_hosts = known_hosts
        self._slots = asyncio.Semaphore(1)
        self._closed_slots = parallel - 1
        self._has_reply = False
        self._failures = 0
        self._stop_cause = ""

    async def read(self, netconf: SshEndpoint) -> DeviceText:
        """Return the text of the device at this NETCONF endpoint, which has just accepted the login."""
        if self._backups and (backup := self._backups.find(netconf.name, netconf.address)):
            return _build_text(backup.configuration, str(backup.file))
        async with self._slots:
            if self._stop_cause:
                return DeviceText(problem=self._stop_cause)
            try:
                saved = await fetch_configuration(build_command_endpoint(netconf, self._known_hosts.find_optional))
            except GitopsError as error:
                self._note_failure(error)
                return DeviceText(problem=error.message)

        self._has_reply = True
        if self._closed_slots:
            self._closed_slots -= 1
            self._slots.release()
        return _build_text(saved, RUNNING_CONFIG)

    def _note_failure(self, error: GitopsError) -> None:
        self._failures += 1
        if error.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED:
            self._stop_cause = "it was not asked, so that the account is not locked after another device rejected it"
        elif not self._has_reply and self._failures >= _MAX_FAILURES_IN_A_ROW:
            self._stop_cause = f"it was not asked, because the first {self._failures} devices gave none"


def _build_text(saved: SavedConfiguration, source: str) -> DeviceText:
    if not saved.is_complete:
        return DeviceText(problem=f"{source} lacks its last line, `end`, so it may be cut off")
    return DeviceText(saved.text, source)
