"""Decides when a read needs the serial number too, so that an unchanged device costs one request."""

from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.devices.access.netconf.client import SshEndpoint

RECHECK_S: Final = 1800.0


@dataclass(slots=True)
class ChassisCheck:
    """The last time at which the serial number of a device was right.

    Another chassis means another address, host key or configuration (the read includes the hostname), or a time
    without an answer. Each of them ends the check, and so do its age, a new spec and a request.
    """

    _seen: tuple[SshEndpoint, str, str] | None = field(default=None, repr=False)
    _expires_s: float = 0.0

    def holds(self, endpoint: SshEndpoint, identity: str, digest: str, now_s: float) -> bool:
        if self._seen == (endpoint, identity, ""):
            self._seen = endpoint, identity, digest
        return self._seen == (endpoint, identity, digest) and now_s < self._expires_s

    def note_write(self) -> None:
        """The next read differs because of our own write, before which the serial number was checked."""
        self._seen = self._seen and (*self._seen[:2], "")

    def record(self, endpoint: SshEndpoint, identity: str, digest: str, now_s: float) -> None:
        self._seen, self._expires_s = (endpoint, identity, digest), now_s + RECHECK_S

    def forget(self) -> None:
        self._seen = None
