"""What all processes know about the logins of one account. No I/O.

A password is always given by its fingerprint. A time is in seconds since the epoch.
"""

import hmac
from typing import Final

import msgspec
from msgspec.structs import replace

MAX_FAILURES: Final = 2
"""Many AAA servers lock an account at its third failure in a row."""
TRIAL_LIMIT_S: Final = 30.0
"""An older trial is from a process that has ended."""
_KEPT_REJECTIONS: Final = 200


def fingerprint_password(username: str, password: str) -> str:
    """Return a digest that is just long enough to tell the passwords of one account apart."""
    return hmac.digest(username.encode(), password.encode(), "sha256").hex()[:6]


class Rejection(msgspec.Struct, frozen=True):
    """A login that a device or a jump host rejected. It is kept until that server accepts the password."""

    server: str
    password: str
    sent_at: float
    counts_for_account: bool = True
    """No login has succeeded since."""
    counts_for_password: bool = True
    """No login with this password has succeeded since."""
    is_only_gnoi: bool = False
    """gNOI has its own AAA settings, so the device may still accept the password over SSH."""


class Trial(msgspec.Struct, frozen=True):
    """A login under way, whose result the other logins wait for."""

    server: str
    sent_at: float


class AccountRecord(msgspec.Struct, frozen=True):
    """The rejections and trials of an account, oldest first. Making the same change twice has no further effect.

    `accepted_at` is when the last trial of one of several network workers was accepted.
    """

    rejections: tuple[Rejection, ...] = ()
    trials: tuple[Trial, ...] = ()
    accepted_at: float | msgspec.UnsetType = msgspec.UNSET

    @property
    def failures(self) -> list[Rejection]:
        """The rejections since the last successful login, which an AAA server counts."""
        return [item for item in self.rejections if item.counts_for_account]

    def list_password_failures(self, password: str) -> list[Rejection]:
        return [item for item in self.rejections if item.counts_for_password and item.password == password]

    def has_rejected(self, server: str, password: str) -> bool:
        return any(
            item.server == server and item.password == password and not item.is_only_gnoi for item in self.rejections
        )

    def add_rejection(self, rejection: Rejection) -> AccountRecord:
        def is_replaced(item: Rejection) -> bool:
            is_same_source = item.server == rejection.server and item.password == rejection.password
            return is_same_source and (item.sent_at == rejection.sent_at or not item.counts_for_password)

        kept = [item for item in self.rejections if not is_replaced(item)]
        return replace(self, rejections=(*kept, rejection)[-_KEPT_REJECTIONS:])

    def add_success(self, server: str, password: str, sent_at: float) -> AccountRecord:
        """Stop counting the rejections of the logins that were sent before this one."""
        rejections = []
        for item in self.rejections:
            if item.sent_at > sent_at:
                rejections.append(item)
            elif item.password != password:
                rejections.append(replace(item, counts_for_account=False))
            elif item.server != server:
                rejections.append(replace(item, counts_for_account=False, counts_for_password=False))
        return replace(self, rejections=tuple(rejections))

    def note_accepted_trial(self, now: float) -> AccountRecord:
        return replace(self, accepted_at=now)

    def start_trial(self, trial: Trial) -> AccountRecord:
        running = [item for item in self.trials if abs(trial.sent_at - item.sent_at) < TRIAL_LIMIT_S]
        return replace(self, trials=(*running, trial))

    def end_trial(self, trial: Trial) -> AccountRecord:
        return replace(self, trials=tuple(item for item in self.trials if item != trial))
