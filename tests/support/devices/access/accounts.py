"""Switches that share an account on an AAA server, and the processes that log in to them, without SSH."""

import asyncio
from contextlib import asynccontextmanager

from gitops_ctl.api.names import LOGIN_RECORD_SECRET
from gitops_ctl.core.errors import Forbidden, GitopsError, Unavailable
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.accounts.model import LoginAnswer
from gitops_ctl.devices.access.accounts.turns import take_turn
from gitops_ctl.devices.access.credentials import Login, LoginRejected, SshEndpoint
from gitops_ctl.devices.access.netconf.client import open_with_either_login
from gitops_ctl.devices.access.netconf.reply import LoginUnanswered
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.lab.simulators.logins import AaaServer
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client

RECORD = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": LOGIN_RECORD_SECRET}}
ANSWER_S = 0.1
REJECTION_S = 2


async def send_password(endpoint, check, *, is_gnoi=False, rejection_s=REJECTION_S):
    """Log in as an SSH connection does. Like IOS, the device delays a rejection. `check` gives None for no answer."""
    async with take_turn(endpoint.login.turns, is_gnoi=is_gnoi) as turn:
        is_accepted = check(endpoint.login.preferred.username, endpoint.login.preferred.password)
        await asyncio.sleep({True: ANSWER_S, False: rejection_s, None: 20}[is_accepted])
        if is_accepted is None:
            raise LoginUnanswered("no answer")
        turn.answer = LoginAnswer.ACCEPTED if is_accepted else LoginAnswer.REJECTED
    if not is_accepted:
        raise LoginRejected("rejected")


class SharedAccount:
    """The account `ops`. The switches in `rejecting` garble its password, and those in `silent` never answer."""

    def __init__(self, clock):
        self.clock = clock
        self.aaa = AaaServer({"ops": "good"})
        self.api = ApiServer(now=clock.wall, lag=0)
        self.client = direct_client(self.api, component="worker", clock=clock, point=self._reach)
        self.rejecting = set()
        self.silent = set()
        self.rejection_s = REJECTION_S
        self.sent = []
        self.verbs = []
        self.is_api_down = False
        self.is_forbidden = False

    @asynccontextmanager
    async def install(self):
        async with self.client:
            namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "net"}}
            await self.client.create("/api/v1/namespaces", namespace)
            await self.client.create(SECRET.path("net"), RECORD)
            yield self

    def start_guard(self):
        return AccountGuard(self.client, "net")

    def start(self, numbers=range(12), password="good", following="", guard=None):
        """Return the endpoints of a new process, or new ones of the process with this guard."""
        guard = guard or self.start_guard()
        following = Login("ops", following) if following else None
        return [
            guard.protect(SshEndpoint(f"sw-{number}", "192.0.2.1", 830, (), Login("ops", password, next=following)))
            for number in numbers
        ]

    async def log_in(self, endpoints):
        """Log in to all at once. Return "ok" or the type of the error for each."""
        return list(await asyncio.gather(*map(self._log_in, endpoints)))

    async def _log_in(self, endpoint):
        try:
            async with open_with_either_login(endpoint, self._open):
                return "ok"
        except GitopsError as error:
            return type(error).__name__

    @asynccontextmanager
    async def _open(self, endpoint):
        def check(username, password):
            if endpoint.name in self.silent:
                return None
            self.sent.append(password)
            return self.aaa.check(username, "" if endpoint.name in self.rejecting else password)

        yield await send_password(endpoint, check, rejection_s=self.rejection_s)

    def _reach(self, call, side):
        if self.is_api_down:
            raise Unavailable("the API server is down")
        if self.is_forbidden:
            raise Forbidden("forbidden")
        if side == "before":
            self.verbs.append(call.verb)
