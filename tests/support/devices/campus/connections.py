"""NETCONF sessions that run over the campus, on virtual time.

As with TCP, neither end notices a broken path at once. A request waits until the path is back or its time is up, and a
switch keeps the session and its locks until it hears from the client again.
"""

import asyncio
import contextlib

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfLimits, NetconfSession
from tests.support.devices.campus.network import CampusNetwork
from tests.support.devices.config.worker import DirectConnection

_RETRANSMIT_S = 2.0


class CampusConnections:
    """Opens sessions in place of SSH.

    Attributes:
        login_s: how long the login to a switch takes, by name.
        answers_before_cut: a change that cuts a switch off takes effect only after its reply has left.
    """

    def __init__(self, network: CampusNetwork, *, answers_before_cut: bool) -> None:
        self.login_s: dict[str, float] = {}
        self.answers_before_cut = answers_before_cut
        self._network = network
        self._closing: set[asyncio.Task] = set()

    @contextlib.asynccontextmanager
    async def open(self, endpoint):
        limits = NetconfLimits()
        name = endpoint.name
        await asyncio.sleep(self.login_s.get(name, 0.2))
        if not await self._wait_for_path(name, limits.tcp_s):
            raise Unavailable("no connection", code=ErrorCode.NETCONF_UNAVAILABLE, subject=name)

        connection = DirectConnection(self._network.switches[name], endpoint, lambda _point: None)
        session = NetconfSession(connection, _Path(self, connection), limits)
        try:
            session.capabilities = connection.greet()
            session.receive_notification = connection.receive_notification
            yield session
        finally:
            self._close(name, connection.id)

    def _close(self, name: str, session_id: int) -> None:
        async def close_when_heard() -> None:
            await self._wait_for_path(name, float("inf"))
            self._network.switches[name].end_session(session_id)

        if name in self._network.list_reachable():
            self._network.switches[name].end_session(session_id)
            return
        task = asyncio.create_task(close_when_heard())
        self._closing.add(task)
        task.add_done_callback(self._closing.discard)

    async def _wait_for_path(self, name: str, limit_s: float) -> bool:
        end_s = asyncio.get_running_loop().time() + limit_s
        while name not in self._network.list_reachable():
            if asyncio.get_running_loop().time() >= end_s:
                return False
            await asyncio.sleep(_RETRANSMIT_S)
        return True

    async def exchange(self, name: str, call):
        """Carry a request to a switch and its reply back, and take as long as the switch does."""
        await self._wait_for_path(name, float("inf"))
        switch = self._network.switches[name]
        operation = etree.QName(call.args[0]).localname
        is_write = operation == "commit" and switch._datastores.get("candidate") is not switch._datastores.running
        await asyncio.sleep(0.01 + is_write * switch._datastores.commit_s + (operation == "get") * switch.state_read_s)

        await self._wait_for_path(name, float("inf"))
        reply = call()
        if not self.answers_before_cut:
            await self._wait_for_path(name, float("inf"))
        return reply


class _Path:
    """Takes the place of a session's thread."""

    def __init__(self, connections: CampusConnections, connection: DirectConnection) -> None:
        self._connections = connections
        self._connection = connection
        self._turn = asyncio.Lock()

    async def run(self, call, *, limit_s, timeout_error):
        name = self._connection.endpoint.name
        try:
            async with asyncio.timeout(min(limit_s, call.keywords["timeout_s"])), self._turn:
                return await self._connections.exchange(name, call)
        except TimeoutError:
            self._connection.is_open = False
            raise ReplyLost("no reply", code=ErrorCode.NETCONF_REPLY_LOST, subject=name) from timeout_error
        except asyncio.CancelledError:
            self._connection.is_open = False
            raise
