"""Gives the devices of one account their turns to log in, and shares what each login finds."""

import asyncio
import math
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from dataclasses import dataclass, field, replace
from typing import Any, Final
from weakref import WeakValueDictionary

from gitops_ctl.api.names import LOGIN_RECORD_SECRET
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.devices.access.accounts.model import LoginAnswer, LoginTurn
from gitops_ctl.devices.access.accounts.plan import (
    LoginAction,
    LoginRequest,
    choose_distant_name,
    list_holding_failures,
    plan_login,
)
from gitops_ctl.devices.access.accounts.record import Rejection, Trial, fingerprint_password
from gitops_ctl.devices.access.accounts.store import REFRESH_S, AccountStore
from gitops_ctl.devices.access.accounts.turns import LoginHeld
from gitops_ctl.devices.access.credentials import Login
from gitops_ctl.devices.model.identity import WorkerShare

_PROOF_S: Final = 1.0
"""For this long after a success, logins do not wait for each other. The next group starts with one login again."""
_WAIT_LIMIT_S: Final = 25.0


@dataclass(slots=True, kw_only=True)
class Account:
    """What one process knows about an account. A password is given by its fingerprint.

    Attributes:
        has_unknown_members: other processes serve other devices with this account.
        share: the devices of this process, if it is one of several network workers. It reads others only for a check.
        check_device: called with the name of a device that should log in now.
        members: by the name of their device.
        proven: the passwords that have worked, each with the time at which its last successful login was sent.
        new_passwords: stored by a person, and not tried since.
        requested: the servers for which a person has allowed one more try.
        excused: the rejections that followed a change of the worker, which it has undone since.
        second_try: the last rejection for which another device was chosen, and the name of that device.
        accepted_s: the monotonic time of the last success.
    """

    store: AccountStore
    clock: Clock
    namespace: str
    has_unknown_members: bool
    share: WorkerShare
    check_device: Callable[[str], None]
    members: WeakValueDictionary[str, AccountMember] = field(default_factory=WeakValueDictionary)
    proven: dict[str, float] = field(default_factory=dict)
    new_passwords: set[str] = field(default_factory=set)
    requested: set[str] = field(default_factory=set)
    excused: set[Rejection] = field(default_factory=set)
    second_try: tuple[Rejection, str] | None = None
    trials: set[Trial] = field(default_factory=set)
    accepted_s: float = -math.inf
    answered: asyncio.Event = field(default_factory=asyncio.Event)

    @property
    def is_excused(self) -> bool:
        """True if there are failed logins, and the cause of each was undone."""
        failures = self.store.record.failures
        return bool(failures) and self.excused.issuperset(failures)

    @property
    def has_other_workers(self) -> bool:
        return self.share.total > 1

    @property
    def is_just_accepted(self) -> bool:
        """True if a login of this process, or a trial of another network worker, has succeeded a moment ago."""
        if self.clock.boot_s() - self.accepted_s < _PROOF_S:
            return True
        accepted_at = self.store.record.accepted_at
        return isinstance(accepted_at, float) and abs(self.clock.wall().timestamp() - accepted_at) < _PROOF_S

    def assign_second_try(self) -> str:
        """After one rejection, have the device checked that is most likely to accept. Return its name, or ""."""
        failures = self.store.record.failures
        if len(failures) != 1:
            return ""

        if self.second_try is None or self.second_try[0] != failures[0]:
            device = self._choose_device(failures[0])
            self.second_try = (failures[0], device)
            if device:
                self.check_device(device)
        return self.second_try[1]

    def _choose_device(self, failure: Rejection) -> str:
        rejecting = {(item.server, item.password) for item in self.store.record.rejections if not item.is_only_gnoi}
        ranks = {
            name: (member.password != failure.password, member.has_accepted)
            for name, member in self.members.items()
            if (member.server, member.password) not in rejecting and self.share.has(name)
        }
        if not ranks:
            return ""
        best = max(ranks.values())
        return choose_distant_name(failure.server, [name for name, rank in ranks.items() if rank == best])


class AccountMember:
    """The stored login of one device, as a user of its account. `server` is that device or its jump host."""

    def __init__(self, account: Account, login: Login, *, device: str, server: str) -> None:
        self._loop = asyncio.get_running_loop()
        self.account = account
        self.device = device
        self.server = server
        self.passwords = [fingerprint_password(item.username, item.password) for item in (login, login.next) if item]
        self.has_accepted = False
        self.was_held = False
        self._choice = login.choice
        self._was_unanswered = False
        self._expects_change = False

    @property
    def password(self) -> str:
        """The fingerprint of the password that is sent next."""
        return self.passwords[-1 if self._choice.prefers_next else 0]

    @property
    def is_held(self) -> bool:
        return all(self._list_holding_failures(password) for password in self.passwords)

    def submit[T](self, call: Coroutine[Any, Any, T]) -> Future[T]:
        """Start `begin` or `finish` from another thread."""
        return asyncio.run_coroutine_threadsafe(call, self._loop)

    def require_try_left(self) -> None:
        """Raise LoginHeld if this process knows that the account has no try left."""
        if self.is_held and not self._build_request(self.password).is_requested:
            raise self._build_held_error()

    def allow_one_try(self) -> None:
        """Let the next login through, as a person asks. Any rejection of the account ends this permission."""
        self.account.requested.add(self.server)

    def excuse_rejections(self, since: float) -> None:
        """Note that a change of this device's access, sent at `since`, is undone.

        If only such changes have used up the tries, the account gets one more.
        """
        account = self.account
        failures = account.store.record.failures
        account.excused.intersection_update(failures)
        account.excused.update(item for item in failures if item.server == self.server and item.sent_at >= since)
        if account.is_excused:
            account.check_device(self.device)

    def expect_password_change(self) -> None:
        """Do not count a rejection of the next login, because the worker may just have changed this local user."""
        self._expects_change = len(self.passwords) > 1

    async def begin(self, *, is_gnoi: bool = False) -> LoginTurn:
        """Wait until the preferred password may be sent. Call `finish` afterwards.

        Raises:
            LoginHeld: one more failure could lock the account.
            Unavailable: the logins before this one took too long, or the record was never read.
        """
        account = self.account
        deadline_s = account.clock.boot_s() + _WAIT_LIMIT_S
        while account.clock.boot_s() < deadline_s:
            answered = account.answered
            if not self._is_just_proven():
                await account.store.sync()

            self._choose_password()
            if self._is_just_proven():
                return self._build_turn(is_gnoi=is_gnoi)
            if account.store.is_loaded and (turn := await self._start_trial(is_gnoi=is_gnoi)):
                return turn
            await wait_for_event(answered, clock=account.clock, timeout_s=REFRESH_S)

        cause = "other logins of its account are not answered yet"
        if not account.store.is_loaded:
            cause = f"the count of failed logins cannot be read; the worker needs `get` on Secret {LOGIN_RECORD_SECRET}"
        raise Unavailable(f"the login was not sent: {cause}", code=ErrorCode.NETCONF_UNAVAILABLE, subject=self.device)

    async def finish(self, turn: LoginTurn) -> None:
        """Share the answer to a login with the waiting logins, and with the other processes."""
        account = self.account
        if turn.answer is LoginAnswer.ACCEPTED:
            self._note_success(turn)
        elif turn.answer is LoginAnswer.REJECTED:
            self._note_rejection(turn)
        self._was_unanswered = turn.answer is LoginAnswer.UNKNOWN
        if not turn.is_gnoi:
            self._expects_change = False
            account.requested.discard(self.server)

        if (trial := turn.trial) is not None:
            account.trials.discard(trial)
            account.store.change(lambda record: record.end_trial(trial))
        account.answered.set()
        account.answered = asyncio.Event()
        if account.store.has_unwritten:
            await account.store.sync()

    async def count_rejection(self) -> None:
        """Count a rejected gNOI request that was sent without a turn."""
        turn = self._build_turn(is_gnoi=True)
        turn.answer = LoginAnswer.REJECTED
        await self.finish(turn)

    def _is_in_doubt(self) -> bool:
        """Return True if the password has never worked in this process, or a rejection speaks against it."""
        record = self.account.store.record
        if self.password not in self.account.proven or record.has_rejected(self.server, self.password):
            return True
        return bool(record.failures or record.list_password_failures(self.password))

    def _is_just_proven(self) -> bool:
        return self.account.is_just_accepted and not self._is_in_doubt()

    def _choose_password(self) -> None:
        """During a password change, move on to the next password if other logins show that the present one is over."""
        record = self.account.store.record
        following = self.passwords[-1]
        if self.password == following or record.list_password_failures(following):
            return

        is_replaced = following in self.account.proven and record.list_password_failures(self.password)
        is_over = is_replaced or record.has_rejected(self.server, self.password)
        if (is_over and not self._choice.rejections) or self._list_holding_failures(self.password):
            self._choice.prefers_next = True

    async def _start_trial(self, *, is_gnoi: bool) -> LoginTurn | None:
        """Return a turn whose answer the other logins wait for, or None if this login must wait. Raises LoginHeld."""
        account = self.account
        turn = self._build_turn(is_gnoi=is_gnoi)
        request = replace(
            self._build_request(turn.password),
            is_gnoi=is_gnoi,
            has_better_device=len(self.passwords) == 1 and account.assign_second_try() not in ("", self.device),
            other_passwords=self._list_other_passwords(),
        )
        trial = Trial(self.server, account.clock.wall().timestamp())
        action = plan_login(account.store.record, request, account.trials, trial.sent_at)
        if action is LoginAction.WAIT:
            return None
        if action is not LoginAction.SEND:
            self.was_held |= action is LoginAction.HOLD
            raise self._build_held_error()

        # A healthy account costs one worker no write. Several could each send a password that has just been changed.
        turn.is_announced = self._is_in_doubt() or account.has_other_workers
        turn.trial = trial
        account.trials.add(trial)
        is_started = False
        try:
            is_started = not turn.is_announced or await account.store.announce(trial)
        finally:
            if not is_started:
                account.trials.discard(trial)
        return turn if is_started else None

    def _build_turn(self, *, is_gnoi: bool) -> LoginTurn:
        # It comes after all that is known, even if a clock was set back or that of another machine is ahead.
        account = self.account
        known = [item.sent_at for item in account.store.record.rejections if item.counts_for_password]
        latest = max([account.proven.get(self.password, 0.0), *known])
        sent_at = max(account.clock.wall().timestamp(), math.nextafter(latest, math.inf))
        return LoginTurn(self.password, sent_at, is_gnoi=is_gnoi)

    def _build_request(self, password: str) -> LoginRequest:
        return LoginRequest(
            server=self.server,
            password=password,
            alternative=next((other for other in self.passwords if other != password), ""),
            is_new=password in self.account.new_passwords,
            is_requested=self.server in self.account.requested or self.account.is_excused,
            is_jump_host=self.server != self.device,
            was_unanswered=self._was_unanswered,
        )

    def _list_other_passwords(self) -> set[str]:
        rejections = self.account.store.record.rejections
        if not rejections:
            return set()  # they matter only after a rejection, and a fleet is large

        # A device that is known to reject a good password would leave the last try to others too.
        odd = {
            (item.server, item.password) for item in rejections if not (item.counts_for_password or item.is_only_gnoi)
        }
        others = (member for member in self.account.members.values() if member.server != self.server)
        passwords = {member.password for member in others if (member.server, member.password) not in odd}
        if self.account.has_unknown_members:
            passwords.add(self.password)
        return passwords

    def _list_holding_failures(self, password: str) -> list[Rejection]:
        return list_holding_failures(self.account.store.record, self._build_request(password))

    def _note_success(self, turn: LoginTurn) -> None:
        account = self.account
        server = self.server
        self.has_accepted = True
        account.accepted_s = account.clock.boot_s()
        account.proven[turn.password] = max(turn.sent_at, account.proven.get(turn.password, 0.0))
        account.new_passwords.discard(turn.password)
        account.store.change(lambda record: record.add_success(server, turn.password, turn.sent_at))
        if turn.trial is not None and account.has_other_workers:
            # The logins that wait in the other workers then need no trial of their own.
            now = account.clock.wall().timestamp()
            account.store.change(lambda record: record.note_accepted_trial(now))

    def _note_rejection(self, turn: LoginTurn) -> None:
        account = self.account
        # A device delays a rejection, so a later login may have succeeded already.
        counts = not self._expects_change and account.proven.get(turn.password, 0.0) <= turn.sent_at
        is_only_gnoi = turn.is_gnoi and len(self.passwords) == 1
        rejection = Rejection(self.server, turn.password, turn.sent_at, counts, counts, is_only_gnoi)
        account.store.change(lambda record: record.add_rejection(rejection))
        account.new_passwords.discard(turn.password)
        account.requested.clear()
        if counts:
            self._follow_failure()

    def _follow_failure(self) -> None:
        """Give the last try to another device. With none left, note who is held."""
        record = self.account.store.record
        if self.is_held:
            servers = {item.server for item in record.failures}
            for member in self.account.members.values():
                member.was_held |= member.server in servers and member.is_held

        # During a password change, the same device first tries its other password.
        if len(self.passwords) == 1 or all(record.has_rejected(self.server, item) for item in self.passwords):
            self.account.assign_second_try()

    def _build_held_error(self) -> LoginHeld:
        failures = self._list_holding_failures(self.password) or self.account.store.record.failures
        servers = sorted({item.server for item in failures} or {self.server})
        store = "run `gitops-ctl device login --stored-only`"
        if self.server != self.device:
            store = "correct the Secret of the jump host"
        message = (
            f"{format_list(servers, limit=3)} rejected the login, and one more try could lock the account; "
            f"if the password has changed, {store}; if it works again, run "
            f"`gitops-ctl reconcile {self.device} -n {self.account.namespace} --retry-login`"
        )
        error = LoginHeld(message, subject=self.device)
        error.is_rejected_here = self.account.store.record.has_rejected(self.device, self.password)
        return error
