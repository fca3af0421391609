"""Finds the pinned host keys of SSH servers, and fetches the keys that they present, without logging in."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

import structlog

from gitops_ctl.core.errors import GitopsError, TerminalError
from gitops_ctl.core.host_key import KEY_TYPES, HostKey, find_pinned_keys
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.devices.access.credentials import SSH_PORT, SshEndpoint
from gitops_ctl.devices.access.netconf.session import NetconfLimits, silence_library_logs
from gitops_ctl.devices.access.netconf.ssh import SshConnection

log = structlog.get_logger(__name__)

STORED_LOGIN: Final = "the stored login"
_ANY_KEY: Final = tuple(HostKey(kind, b"") for kind in KEY_TYPES)
_PATTERN_MARKS: Final = ("|1|", "*", "?")


@dataclass(frozen=True, slots=True)
class PinnedKeys:
    """The host keys that are known for a server, and where they come from.

    If `is_binding`, a server with another key is refused. Otherwise the user is asked about that key.
    """

    keys: tuple[HostKey, ...] = ()
    source: str = ""
    is_binding: bool = True


class KnownHosts:
    """Looks up pinned host keys.

    With --known-hosts, only that file counts. Otherwise the keys of an earlier run come first, then ~/.ssh/known_hosts.
    """

    def __init__(self, file: Path | None) -> None:
        self._is_explicit = file is not None
        self._file = file or Path("~/.ssh/known_hosts").expanduser()
        self._lines = self._file.read_text("utf-8-sig", "replace").splitlines() if self._file.is_file() else []

    def find(self, host: str, port: int, *, stored: str = "") -> PinnedKeys:
        """Return the keys that are pinned for a server. `stored` is the known_hosts text of its Secret, if any."""
        if not self._is_explicit and (keys := find_pinned_keys(stored, host=host, port=port, required=False)):
            return PinnedKeys(keys, STORED_LOGIN)
        # Other lines are blanked: parsing all of them for every device would take quadratic time.
        marks = (host.lower(), *_PATTERN_MARKS)
        text = "\n".join(line if any(mark in line.lower() for mark in marks) else "" for line in self._lines)
        try:
            keys = find_pinned_keys(text, host=host, port=port, required=self._is_explicit)
            # As for OpenSSH, the entry for port 22 can vouch for a key on another port, but not contradict it.
            is_own = port == SSH_PORT or keys != find_pinned_keys(text, host=host, port=SSH_PORT, required=False)
        except TerminalError as error:
            error.subject = str(self._file)
            error.hint = f"add the line that `ssh-keyscan -p {port} {host}` prints, after you have checked the key"
            raise
        return PinnedKeys(keys, str(self._file), self._is_explicit or is_own)

    def find_optional(self, host: str, port: int) -> tuple[HostKey, ...]:
        """Return the keys that the file pins for a server that it need not have."""
        try:
            return self.find(host, port).keys
        except TerminalError as error:
            log.debug("no host key is pinned", host=host, port=port, error=error.message)
            return ()


def scan_host_keys(
    servers: Sequence[SshEndpoint], *, parallel: int, progress: ProgressDisplay
) -> list[HostKey | GitopsError]:
    """Return, in order, the host key that each SSH server presents, or the error that prevented reading it.

    Each server is asked for the types of its pinned keys first.
    """
    silence_library_logs()
    results: list[HostKey | GitopsError] = []
    pool = ThreadPool(parallel)
    try:
        for result in pool.map(scan_host_key, servers):
            results.append(result)
            progress.update("fetching host keys", done=len(results), total=len(servers))
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    return results


def scan_host_key(server: SshEndpoint) -> HostKey | GitopsError:
    """Connect without logging in, and return the server's host key or the error. It blocks."""
    limits = NetconfLimits()
    wanted = replace(server, host_keys=(*server.host_keys, *_ANY_KEY))
    connection = SshConnection(wanted, tcp_s=limits.tcp_s, step_s=limits.hello_s)
    try:
        return connection.read_host_key()
    except GitopsError as error:
        return error
    finally:
        connection.abort()
