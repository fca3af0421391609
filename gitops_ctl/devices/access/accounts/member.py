"""Gives the devices of one account their turns to log in, and shares what each login finds."""

import asyncio
import math
from collections.abc import Callable, Collection, Coroutine
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import Any, Final, TypeVar
from weakref import WeakValueDictionary

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.devices.access.accounts.model import LoginAnswer, LoginTurn
from gitops_ctl.devices.access.accounts.plan import LoginAction, LoginRequest, list_holding_failures, plan_login
from gitops_ctl.devices.access.accounts.record import Rejection, Trial, fingerprint_password
from gitops_ctl.devices.access.accounts.store import REFRESH_S, AccountStore
from gitops_ctl.devices.access.accounts.turns import LoginHeld
from gitops_ctl.devices.access.credentials import Login

T = TypeVar("T")

_PROOF_S: Final = 1.0
"""For this long after a success, logins do not wait for each other. The next group starts with one login again."""
_WAIT_LIMIT_S: Final = 25.0


@dataclass(slots=True, kw_only=True)
class Account:
    """What one process knows about an account. A password is given by its fingerprint.

    Attributes:
        has_unknown_members: other processes serve other devices with this account.
        on_failure: called with the member whose login was rejected.
        members: by the name of their device.
        proven: the passwords that have worked, each with the time at which its last successful login was sent.
        new_passwords: stored by a person, and not tried since.
        requested: the servers for which a person has allowed one more try.
        accepted_s: the monotonic time of the last success.
    """

    store: AccountStore
    clock: Clock
    namespace: str
    has_unknown_members: bool
    on_failure: Callable[["AccountMember"], None]
    members: WeakValueDictionary[str, "AccountMember"] = field(default_factory=WeakValueDictionary)
    proven: dict[str, float] = field(default_factory=dict)
    new_passwords: set[str] = field(default_factory=set)
    requested: set[str] = field(default_factory=set)
    trials: set[Trial] = field(default_factory=set)
    accepted_s: float = -math.inf
    answered: asyncio.Event = field(default_factory=asyncio.Event)


class AccountMember:
    """The stored login of one device, as a user of its account. `server` is that device or its jump host."""

    def __init__(self, account: Account, login: Login, *, device: str, server: str) -> None:
        self._loop = asyncio.get_running_loop()
        self.account = account
        self.device = device
        self.server = server
        self.passwords = [fingerprint_password(item.username, item.password) for item in (login, login.next) if item]
        self.accepted_s = -math.inf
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

    def submit(self, call: Coroutine[Any, Any, T]) -> Future[T]:
        """Start `begin` or `finish` from another thread."""
        return asyncio.run_coroutine_threadsafe(call, self._loop)

    def require_try_left(self) -> None:
        """Raise LoginHeld if this process knows that the account has no try left."""
        if self.is_held and self.server not in self.account.requested:
            raise self._build_held_error()

    def allow_one_try(self) -> None:
        """Let the next login through, as a person asks. Any rejection of the account ends this permission."""
        self.account.requested.add(self.server)

    def expect_password_change(self) -> None:
        """Do not count a rejection of the next login, because the worker may just have changed this local user."""
        self._expects_change = len(self.passwords) > 1

    async def begin(self) -> LoginTurn:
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
                return self._build_turn()
            if account.store.is_loaded and (turn := await self._start_trial()):
                return turn
            await wait_for_event(answered, clock=account.clock, timeout_s=REFRESH_S)

        cause = "other logins of its account are not answered yet"
        if not account.store.is_loaded:
            cause = "the count of failed logins cannot be read"
        raise Unavailable(f"the login was not sent: {cause}", code=ErrorCode.NETCONF_UNAVAILABLE, subject=self.device)

    async def finish(self, turn: LoginTurn) -> None:
        """Share the answer to a login with the waiting logins, and with the other processes."""
        account = self.account
        if turn.answer is LoginAnswer.ACCEPTED:
            self._note_success(turn)
        elif turn.answer is LoginAnswer.REJECTED:
            self._note_rejection(turn)
        self._was_unanswered = turn.answer is LoginAnswer.UNKNOWN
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
        """Count a rejected request that was sent without a turn."""
        turn = self._build_turn()
        turn.answer = LoginAnswer.REJECTED
        await self.finish(turn)

    def _is_in_doubt(self) -> bool:
        """Return True if the password has never worked in this process, or a rejection speaks against it."""
        record = self.account.store.record
        if self.password not in self.account.proven or record.has_rejected(self.server, self.password):
            return True
        return bool(record.failures or record.list_password_failures(self.password))

    def _is_just_proven(self) -> bool:
        return self.account.clock.boot_s() - self.account.accepted_s < _PROOF_S and not self._is_in_doubt()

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

    async def _start_trial(self) -> LoginTurn | None:
        """Return a turn whose answer the other logins wait for, or None if this login must wait. Raises LoginHeld."""
        account = self.account
        turn = self._build_turn()
        request = self._build_request(turn.password, self._list_other_passwords())
        trial = Trial(self.server, account.clock.wall().timestamp())
        action = plan_login(account.store.record, request, account.trials, trial.sent_at)
        if action is LoginAction.WAIT:
            return None
        if action is not LoginAction.SEND:
            self.was_held |= action is LoginAction.HOLD
            raise self._build_held_error()

        # A healthy account costs no write.
        turn.is_announced = self._is_in_doubt()
        turn.trial = trial
        account.trials.add(trial)
        is_started = False
        try:
            is_started = not turn.is_announced or await account.store.announce(trial)
        finally:
            if not is_started:
                account.trials.discard(trial)
        return turn if is_started else None

    def _build_turn(self) -> LoginTurn:
        # It comes after all that is known, even if a clock was set back or that of another machine is ahead.
        account = self.account
        known = [item.sent_at for item in account.store.record.rejections if item.counts_for_password]
        latest = max([account.proven.get(self.password, 0.0), *known])
        return LoginTurn(self.password, max(account.clock.wall().timestamp(), math.nextafter(latest, math.inf)))

    def _build_request(self, password: str, other_passwords: Collection[str] = ()) -> LoginRequest:
        return LoginRequest(
            server=self.server,
            password=password,
            alternative=next((other for other in self.passwords if other != password), ""),
            is_new=password in self.account.new_passwords,
            is_requested=self.server in self.account.requested,
            was_unanswered=self._was_unanswered,
            other_passwords=other_passwords,
        )

    def _list_other_passwords(self) -> set[str]:
        if not self.account.store.record.rejections:
            return set()  # they matter only after a rejection, and a fleet is large
        passwords = {member.password for member in self.account.members.values() if member.server != self.server}
        if self.account.has_unknown_members:
            passwords.add(self.password)
        return passwords

    def _list_holding_failures(self, password: str) -> list[Rejection]:
        return list_holding_failures(self.account.store.record, self._build_request(password))

    def _note_success(self, turn: LoginTurn) -> None:
        account = self.account
        server = self.server
        self.accepted_s = account.clock.boot_s()
        account.accepted_s = self.accepted_s
        account.proven[turn.password] = max(turn.sent_at, account.proven.get(turn.password, 0.0))
        account.new_passwords.discard(turn.password)
        account.store.change(lambda record: record.add_success(server, turn.password, turn.sent_at))

    def _note_rejection(self, turn: LoginTurn) -> None:
        account = self.account
        # A device delays a rejection, so a later login may have succeeded already.
        counts = not self._expects_change and account.proven.get(turn.password, 0.0) <= turn.sent_at
        rejection = Rejection(self.server, turn.password, turn.sent_at, counts, counts)
        account.store.change(lambda record: record.add_rejection(rejection))
        account.new_passwords.discard(turn.password)
        account.requested.clear()
        if counts:
            account.on_failure(self)

    def _build_held_error(self) -> LoginHeld:
        servers = sorted({item.server for item in self._list_holding_failures(self.password)} or {self.server})
        store = "run `gitops-ctl device login --stored-only`"
        if self.server != self.device:
            store = "correct the Secret of the jump host"
        message = (
            f"{format_list(servers, limit=3)} rejected the login, and one more try could lock the account; "
            f"if the password has changed, {store}; if it works again, run "
            f"`gitops-ctl reconcile {self.device} -n {self.account.namespace} --retry-login`"
        )
        return LoginHeld(message, subject=self.device)
