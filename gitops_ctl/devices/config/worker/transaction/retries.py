"""Decides whether a login, a read or a lock that failed is tried again, and waits for the next try."""

from collections.abc import Callable
from typing import Final

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import BlockedError, TerminalError
from gitops_ctl.devices.access.netconf.reply import LoginUnanswered, NetconfRefused, UnusableResponse
from gitops_ctl.devices.access.suppression import describe_cause

FIRST_DELAY_S: Final = 1.0
LONGEST_DELAY_S: Final = 8.0
CUT_OFF_RETRY_S: Final = 10.0
"""The tries end after this long if the change is the likely cause of a failed login, and may lock everybody out."""
MAX_UNANSWERED_LOGINS: Final = 2
"""The tries end after this many logins without an answer. Many AAA servers lock an account at its third failure."""


def is_login_refused(error: Exception) -> bool:
    """Return True for a rejected login, a wrong host key and the like. To repeat them could lock the account."""
    return isinstance(error, BlockedError | TerminalError) and not isinstance(error, NetconfRefused | UnusableResponse)


class Retries:
    """Backoff between the tries of one action, until `until_s` on the monotonic clock. `on_retry` gets each cause."""

    def __init__(self, clock: Clock, until_s: float, on_retry: Callable[[str], None]) -> None:
        self.until_s = until_s
        self._clock = clock
        self._on_retry = on_retry
        self._failures = 0
        self._unanswered = 0

    async def wait(self, error: Exception) -> bool:
        """Wait before the next try after `error` and return True, or return False at once if there is to be none.

        There is none if time is up, the login was refused, or two logins got no answer.
        """
        self._failures += 1
        self._unanswered += isinstance(error, LoginUnanswered)

        delay_s = compute_backoff_s(self._failures, first_s=FIRST_DELAY_S, cap_s=LONGEST_DELAY_S)
        is_late = self._clock.boot_s() + delay_s >= self.until_s
        if is_late or is_login_refused(error) or self._unanswered >= MAX_UNANSWERED_LOGINS:
            return False

        self._on_retry(describe_cause(error))
        await self._clock.sleep(delay_s)
        return True
