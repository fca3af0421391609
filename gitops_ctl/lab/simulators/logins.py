"""Decides who may log in to a simulated device: a user of its configuration, or one of a TACACS+ or RADIUS server.

A login is checked once, so a session that is open survives a new password, a removed user and a quiet period.
"""

import hmac
import math
import threading
from collections import Counter, deque
from dataclasses import dataclass, field
from typing import NamedTuple

from gitops_ctl.lab.simulators.iosxe.passwords import matches_password
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.configuration import find_all, get_text
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.netconf.tree import get_node


class LoginBlock(NamedTuple):
    """The IOS setting `login block-for QUIET_S attempts ATTEMPTS within WITHIN_S`, which limits failed logins.

    After that many failures within that time, the device refuses every login for `quiet_s` seconds, also a right one:
    https://www.tenable.com/audits/items/CIS_Cisco_IOS_16_v1.1.2_Level_2.audit:6050397643b8e9fe7b85c3afa7e2dc0a
    """

    quiet_s: float
    attempts: int
    within_s: float


@dataclass(slots=True)
class AaaServer:
    """A simulated TACACS+ or RADIUS server. It locks an account after `max_failures` wrong passwords in a row."""

    passwords: dict[str, str] = field(repr=False)
    max_failures: int = 3
    failures: Counter[str] = field(default_factory=Counter)
    _mutex: threading.Lock = field(default_factory=threading.Lock, repr=False)

    def is_locked(self, username: str) -> bool:
        return self.failures[username] >= self.max_failures

    def check(self, username: str, password: str) -> bool:
        with self._mutex:  # the devices ask from their own threads
            if self.is_locked(username):
                return False
            is_right = username in self.passwords and hmac.compare_digest(
                password.encode(), self.passwords[username].encode()
            )
            self.failures[username] = 0 if is_right else self.failures[username] + 1
            return is_right


class DeviceLogins:
    """Checks the password logins of one simulated device, against `server` if it is set, else its local users.

    Attributes:
        rejections: the number of logins that failed, apart from those in a quiet period of `block`.
        last_user: the user of the last login that succeeded.
    """

    def __init__(
        self,
        device: SimulatedSwitch | SimulatedRouter,
        *,
        server: AaaServer | None = None,
        block: LoginBlock | None = None,
    ) -> None:
        self.server = server
        self.rejections = 0
        self.last_user = ""
        self._device = device
        self._block = block
        self._failed_s: deque[float] = deque(maxlen=block.attempts if block else 0)
        self._quiet_until_s = -math.inf
        self._mutex = threading.Lock()

    def is_quiet(self) -> bool:
        return self._device.clock.boot_s() < self._quiet_until_s

    def check(self, username: str, password: str) -> bool:
        """Return True if the device admits this login now. A rejected login counts as a failure.

        In the quiet period after too many failures, every login is refused and none is counted.
        """
        with self._mutex:
            if self.is_quiet():
                return False
            if self.server.check(username, password) if self.server else self.has_local_user(username, password):
                self.last_user = username
                return True
            self._count_failure()
            return False

    def has_local_user(self, username: str, password: str) -> bool:
        """Return True if the running configuration has this user with this password. No failure is counted."""
        if isinstance(self._device, SimulatedRouter):
            users = find_all(self._device.peek_view(), "aaa/usernames/username")
            named = (user for user in users if get_text(user, "name") == username)
            hashes = (get_text(user, f"secret/{kind}") for user in named for kind in ("eight", "nine"))
            return any(matches_password(password, text[1:2], text) for text in hashes if text)
        user = get_node(self._device.peek_running(), "native", "username", (username,)) or {}
        kind = "secret" if "secret" in user else "password"
        stored = user.get(kind, {})
        return kind in stored and matches_password(password, stored.get("encryption", "0"), stored[kind])

    def _count_failure(self) -> None:
        now_s = self._device.clock.boot_s()
        self.rejections += 1
        self._failed_s.append(now_s)
        block = self._block
        if block and len(self._failed_s) == block.attempts and now_s - self._failed_s[0] <= block.within_s:
            self._quiet_until_s = now_s + block.quiet_s
            self._failed_s.clear()
