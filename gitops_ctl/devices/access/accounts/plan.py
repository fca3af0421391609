"""Decides whether a password may be sent now. No I/O.

An account has two tries. The first rejection may be the fault of one device, so the second try goes to another one.
After that only a person can allow a login, because an AAA server need never forget a failure.
"""

import enum
from bisect import bisect
from collections.abc import Collection
from dataclasses import dataclass
from typing import Final

from gitops_ctl.devices.access.accounts.record import MAX_FAILURES, TRIAL_LIMIT_S, AccountRecord, Rejection, Trial

SLOW_TRIAL_S: Final = 3.0
"""A second trial may start beside one that has had no answer for this long."""
SECOND_TRY_S: Final = 8.0
"""For this long after a rejected login, the last try is kept for the login that is most likely to work."""
SAME_DEVICE_S: Final = 240.0
"""The device that rejected waits this long for the last try. After a reload, it may not reach its AAA server yet."""


class LoginAction(enum.Enum):
    """What to do with a login."""

    SEND = enum.auto()
    WAIT = enum.auto()
    LEAVE_TO_OTHERS = enum.auto()
    """This login is likely to fail or proves nothing, and must not use the last try now."""
    HOLD = enum.auto()
    """No try is left."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LoginRequest:
    """A login that is about to be sent.

    Attributes:
        alternative: the other stored password during a password change.
        is_new: a person has stored the password, and it was not tried since.
        is_requested: a person has asked for one more try, or the cause of the rejections was undone.
        is_gnoi: its success would not prove the password.
        has_better_device: another device was chosen for the last try.
        was_unanswered: the last login to this server got no answer.
        other_passwords: those of the other devices that could use the last try.
    """

    server: str
    password: str
    alternative: str = ""
    is_new: bool = False
    is_requested: bool = False
    is_gnoi: bool = False
    is_jump_host: bool = False
    has_better_device: bool = False
    was_unanswered: bool = False
    other_passwords: Collection[str] = ()


def plan_login(record: AccountRecord, request: LoginRequest, own_trials: Collection[Trial], now: float) -> LoginAction:
    """Return what to do with a login whose password is not known to work at this moment."""
    failures = record.failures
    ages_s = [abs(now - trial.sent_at) for trial in {*record.trials, *own_trials}]
    if running_s := [age_s for age_s in ages_s if age_s < TRIAL_LIMIT_S]:
        has_spare_try = len(failures) + len(running_s) < MAX_FAILURES
        if not has_spare_try or min(running_s) < SLOW_TRIAL_S or request.was_unanswered:
            return LoginAction.WAIT

    if request.is_requested and not request.is_gnoi:
        return LoginAction.SEND
    if list_holding_failures(record, request):
        return LoginAction.HOLD

    is_recent = bool(failures) and abs(now - failures[-1].sent_at) < SECOND_TRY_S
    if _would_waste_last_try(record, request, now):
        return LoginAction.WAIT if is_recent else LoginAction.LEAVE_TO_OTHERS
    if is_recent and _has_better_try(failures, request):
        return LoginAction.WAIT
    return LoginAction.SEND


def list_holding_failures(record: AccountRecord, request: LoginRequest) -> list[Rejection]:
    """Return the rejections that have used up the tries for this login, or nothing if a try is left."""
    own = record.list_password_failures(request.password)
    # A success with another password may be that of a local user, which resets no count on the AAA server.
    if len(own) >= MAX_FAILURES and not request.alternative:
        return own

    failures = record.failures
    is_replacement = request.is_new or any(item.server == request.server for item in failures)
    if len(failures) < MAX_FAILURES or (is_replacement and not own):
        return []
    return failures


def _would_waste_last_try(record: AccountRecord, request: LoginRequest, now: float) -> bool:
    """Return True if another login, or a later one, would make better use of the last try."""
    if request.is_gnoi and not request.alternative:
        return bool(record.failures or record.list_password_failures(request.password))

    passwords = filter(None, (request.password, request.alternative))
    if not all(record.has_rejected(request.server, password) for password in passwords):
        return False
    if record.failures:
        is_early = not request.is_jump_host and abs(now - record.failures[-1].sent_at) < SAME_DEVICE_S
        return is_early or bool(request.other_passwords)
    is_shared = request.password in request.other_passwords and not request.alternative
    return is_shared and bool(record.list_password_failures(request.password))


def _has_better_try(failures: list[Rejection], request: LoginRequest) -> bool:
    """Return True if a login that is more likely to work is about to be sent."""
    if request.alternative:
        return len(failures) < MAX_FAILURES and failures[-1].server != request.server
    return request.has_better_device and failures[-1].password == request.password


def choose_distant_name(name: str, others: Collection[str]) -> str:
    """Return the one of `others` that is halfway round the sorted list from `name`.

    The devices of a site usually have similar names, and lose their path to the AAA server together.
    """
    names = sorted(others)
    return names[(bisect(names, name) + len(names) // 2) % len(names)]
