"""Tell systemd that the supervisor is ready, and that it still runs; see sd_notify(3) and sd_watchdog_enabled(3)."""

import os
import socket
from collections.abc import Callable, MutableMapping

from gitops_ctl.core.clock import Clock

_PINGS_PER_TIMEOUT = 4


class SystemdNotifier:
    """Sends the messages that the unit asks for. Without systemd, it sends nothing."""

    def __init__(self, environment: MutableMapping[str, str], *, clock: Clock, log: Callable[[str], None]) -> None:
        """Take systemd's variables out of `environment`, since etcd and the API server would also act on them."""
        self._clock = clock
        self._log = log
        self._address = environment.pop("NOTIFY_SOCKET", "")
        if self._address.startswith("@"):
            self._address = f"\0{self._address[1:]}"

        microseconds = environment.pop("WATCHDOG_USEC", "")
        is_watched = environment.pop("WATCHDOG_PID", "") in ("", str(os.getpid()))
        self._timeout_s = int(microseconds) / 1e6 if is_watched and microseconds.isdecimal() else 0.0

    async def report_running(self) -> None:
        """Report the end of the start. If the unit has a watchdog, keep resetting it until cancelled."""
        if not self._address:
            return
        self._send("READY=1")
        while self._timeout_s:
            self._send("WATCHDOG=1")
            await self._clock.sleep(self._timeout_s / _PINGS_PER_TIMEOUT)

    def _send(self, message: str) -> None:
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as connection:
                connection.settimeout(5.0)
                connection.sendto(message.encode(), self._address)
        except OSError as error:
            self._log(f"cannot send {message} to systemd: {error}")
