"""Asynchronous NETCONF client for the device worker.

    client = NetconfClient()
    async with client.session(endpoint) as session:
        reply = await session.get(subtree_filter)

Each session has a dedicated thread, and the number of sessions is bounded. Capabilities are read on every connect and
never cached. After an error or a cancellation the connection is aborted; `close-session` is sent only on success. A
lost reply says nothing about whether the request took effect; see ReplyLost.
"""

import asyncio
import queue
import threading
from collections.abc import AsyncIterator, Callable
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, nullcontext
from functools import partial
from typing import Final, Protocol
from weakref import WeakKeyDictionary

import structlog
from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, ReplyLost, Unavailable
from gitops_ctl.core.threads import separate_xml_names
from gitops_ctl.devices.access.credentials import Login, LoginChoice, LoginRejected, SshEndpoint, parse_ssh_endpoint
from gitops_ctl.devices.access.netconf.exchanges import NetconfExchange, get_listeners, report_session_end
from gitops_ctl.devices.access.netconf.reply import BASE, NetconfRefused, NetconfReply, RpcError, UnusableResponse
from gitops_ctl.devices.access.netconf.session import NetconfLimits, PinnedSession, silence_library_logs
from gitops_ctl.devices.access.netconf.unreadable import require_readable
from gitops_ctl.devices.access.suppression import log_device_event

__all__ = [
    "Login",
    "NetconfClient",
    "NetconfLimits",
    "NetconfRefused",
    "NetconfReply",
    "NetconfSession",
    "NetconfSessionFactory",
    "RpcError",
    "SshEndpoint",
    "UnusableResponse",
    "parse_ssh_endpoint",
]

log = structlog.get_logger(__name__)


MAX_SESSIONS: Final = 256
_LOGIN_LOCKS: Final[WeakKeyDictionary[LoginChoice, asyncio.Lock]] = WeakKeyDictionary()


class NetconfSession:
    """An open NETCONF session. Concurrent calls run one after the other."""

    def __init__(self, session: PinnedSession, thread: _SessionThread, limits: NetconfLimits) -> None:
        self._session = session
        self._thread = thread
        self._limits = limits
        self.capabilities: frozenset[str] = frozenset()
        """The full capability strings from the device's hello."""

    @property
    def name(self) -> str:
        """The name of the device in messages."""
        return self._session.endpoint.name

    @property
    def id(self) -> int:
        """The session id from the hello, which identifies the holder of a lock; 0 if it is not a number."""
        text = str(self._session.id or "").strip()
        return int(text) if text.isdecimal() and len(text) <= 10 else 0

    @property
    def is_open(self) -> bool:
        """False once the session is known to have ended."""
        return self._session.is_open

    @property
    def limits(self) -> NetconfLimits:
        return self._limits

    @property
    def login_secrets(self) -> tuple[str, ...]:
        return self._session.endpoint.login.secrets

    def offers(self, module: str) -> bool:
        """Return True if the device's hello lists this YANG module or capability."""
        return any(entry.partition("?")[0] == module for entry in self.capabilities)

    async def get(self, *filters: etree._Element) -> NetconfReply:
        """Read the operational data and configuration that the subtree filters select.

        Raises:
            ReplyLost, Unavailable, NetconfRefused, UnusableResponse: no data was received.
        """
        return await self._read(etree.Element(f"{BASE}get"), filters)

    async def get_config(self, store: str, *filters: etree._Element) -> NetconfReply:
        """Read the `running` or `candidate` datastore; all of it if there are no filters.

        Raises:
            ReplyLost, Unavailable, NetconfRefused, UnusableResponse: no data was received.
        """
        operation = etree.Element(f"{BASE}get-config")
        etree.SubElement(etree.SubElement(operation, f"{BASE}source"), f"{BASE}{store}")
        return await self._read(operation, filters)

    async def call(
        self, operation: etree._Element, *, timeout_s: float | None = None, secrets: tuple[str, ...] | None = None
    ) -> NetconfReply:
        """Send a NETCONF operation once, and return its reply.

        If `secrets` is given, even empty, the reply's data is verbatim and those values are redacted from errors.

        Raises:
            Unavailable: the request was not sent.
            ReplyLost: the request was sent and may have taken effect.
            NetconfRefused: the device replied with errors, or the request holds a value that could not be read whole.
            UnusableResponse: the reply is not valid NETCONF.
        """
        require_readable(operation, subject=self.name)
        limit = timeout_s or self._limits.rpc_s
        timeout_error = ReplyLost(f"no reply within {limit:g} s", code=ErrorCode.NETCONF_REPLY_LOST, subject=self.name)
        replies: list[str] = []
        call = partial(self._session.call, operation, timeout_s=limit, secrets=secrets, on_reply=replies.append)
        try:
            reply = await self._thread.run(
                call, limit_s=limit + self._limits.close_s + self._limits.margin_s, timeout_error=timeout_error
            )
        except GitopsError as error:
            self._report_exchange(operation, "".join(replies), error.message)
            raise
        self._report_exchange(operation, "".join(replies))
        return reply

    async def receive_notification(self) -> etree._Element:
        """Wait for the next notification of a subscription, however long that takes. Other calls can run meanwhile.

        Raises:
            Unavailable, UnusableResponse: the session is of no further use.
        """
        has_input = asyncio.Event()
        self._session.watch_input(partial(_wake, asyncio.get_running_loop(), has_input))
        stuck = Unavailable("the session does not respond", subject=self.name)
        take = partial(self._thread.run, self._session.take_notification, limit_s=self._limits.write_s)
        while (notification := await take(timeout_error=stuck)) is None:
            await has_input.wait()
            has_input.clear()
        self._report_exchange(None, etree.tostring(notification, encoding="unicode"))
        return notification

    def _report_exchange(self, operation: etree._Element | None, reply: str, error: str = "") -> None:
        if listeners := get_listeners():
            request = "" if operation is None else etree.tostring(operation, encoding="unicode")
            for listener in listeners:
                listener(NetconfExchange(self.id, self.capabilities, request, reply, error, device=self.name))

    async def _read(self, operation: etree._Element, filters: tuple[etree._Element, ...]) -> NetconfReply:
        if filters:
            etree.SubElement(operation, f"{BASE}filter", type="subtree").extend(filters)
        reply = await self.call(operation, timeout_s=self._limits.read_s)
        if not reply.has_data:
            raise UnusableResponse("the reply to a read has no data", subject=self.name)
        return reply


def _wake(loop: asyncio.AbstractEventLoop, event: asyncio.Event) -> None:
    """Set `event` from a thread of the connection, which can outlive the loop."""
    if not event.is_set() and not loop.is_closed():
        loop.call_soon_threadsafe(event.set)


class NetconfSessionFactory(Protocol):
    """Opens NETCONF sessions. `NetconfClient` is the real implementation."""

    def session(self, endpoint: SshEndpoint) -> AbstractAsyncContextManager[NetconfSession]:
        """Open a session; see `NetconfClient.session`."""
        ...


class NetconfClient:
    """Opens NETCONF sessions, at most `max_sessions` at once."""

    def __init__(self, *, limits: NetconfLimits | None = None, max_sessions: int = MAX_SESSIONS) -> None:
        silence_library_logs()
        self._limits = limits or NetconfLimits()
        self._slots = asyncio.Semaphore(max_sessions)

    @asynccontextmanager
    async def session(self, endpoint: SshEndpoint) -> AsyncIterator[NetconfSession]:
        """Yield an open session, and close it when the block ends.

        Raises:
            Unavailable: the connection failed or timed out, or the device has no free session.
            BlockedError: the host key does not match, the login was rejected, or the device needs SHA-1.
        """
        async with open_with_either_login(endpoint, self._open) as session:
            yield session

    @asynccontextmanager
    async def _open(self, endpoint: SshEndpoint) -> AsyncIterator[NetconfSession]:
        limits = self._limits
        jump_host = endpoint.jump_host
        open_s = limits.open_s * (2 if jump_host else 1)
        route = f" through the jump host {jump_host.address}" if jump_host else ""
        async with self._slots:
            pinned = PinnedSession(endpoint, limits)
            thread = _SessionThread(f"netconf {endpoint.name}", pinned)
            session = NetconfSession(pinned, thread, limits)
            try:
                timeout_error = Unavailable(
                    f"no session within {open_s:g} s{route}", code=ErrorCode.NETCONF_UNAVAILABLE, subject=endpoint.name
                )
                session.capabilities = await thread.run(pinned.open, limit_s=open_s, timeout_error=timeout_error)
                yield session
                await thread.run(
                    pinned.close_gracefully, limit_s=2 * limits.close_s + limits.margin_s, timeout_error=timeout_error
                )
            finally:
                report_session_end(session.id, session.capabilities)
                await thread.end(limit_s=2 * limits.close_s + limits.margin_s)


class _SessionThread:
    """The thread that runs the blocking calls of one session."""

    def __init__(self, name: str, session: PinnedSession) -> None:
        self._session = session
        self._has_ended = False
        self._calls: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        # A daemon thread, so that a hanging DNS lookup cannot keep the process from exiting.
        threading.Thread(target=self._serve, name=name, daemon=True).start()

    async def run[T](self, call: Callable[[], T], *, limit_s: float, timeout_error: Exception) -> T:
        """Run `call` in the thread and return its result. After `limit_s`, raise `timeout_error`.

        A timeout or a cancellation also aborts the connection.
        """
        if self._has_ended:  # a reader can still have a session that its holder has closed
            raise Unavailable("the session is closed", subject=self._session.endpoint.name)

        done: Future[T] = Future()
        self._calls.put(lambda: _resolve_future(done, call))
        try:
            async with asyncio.timeout(limit_s):
                return await asyncio.wrap_future(done)
        except TimeoutError:
            self._session.abort()
            raise timeout_error from None
        except asyncio.CancelledError:
            self._session.abort()
            raise

    async def end(self, *, limit_s: float) -> None:
        """Abort the connection in any state, and wait a bounded time for its threads to exit."""
        timeout_error = Unavailable("session threads did not exit", subject=self._session.endpoint.name)
        try:
            await self.run(self._session.disconnect, limit_s=limit_s, timeout_error=timeout_error)
        except Unavailable:
            log.warning("session threads did not exit", device=self._session.endpoint.name)
        finally:
            self._has_ended = True
            self._calls.put(None)

    def _serve(self) -> None:
        separate_xml_names()
        while (call := self._calls.get()) is not None:
            call()


def _resolve_future[T](done: Future[T], call: Callable[[], T]) -> None:
    if not done.set_running_or_notify_cancel():
        return
    try:
        done.set_result(call())
    except BaseException as error:  # noqa: BLE001  it is raised where somebody waits for it
        done.set_exception(error)


@asynccontextmanager
async def open_with_either_login[T](
    endpoint: SshEndpoint, open_session: Callable[[SshEndpoint], AbstractAsyncContextManager[T]]
) -> AsyncIterator[T]:
    """Yield a session of `open_session`. During a password change, try the other stored login if the first fails.

    The login that last worked is tried first, so a change costs one failed login. Failures count towards a lockout, so
    the logins to one device run one at a time, and a device that has rejected both is sent only one of them in each
    later try.
    """
    login = endpoint.login
    choice = endpoint.login.choice
    async with AsyncExitStack() as stack:
        async with _LOGIN_LOCKS.setdefault(choice, asyncio.Lock()) if login.next else nullcontext():
            while True:
                try:
                    session = await stack.enter_async_context(open_session(endpoint))
                    break
                except LoginRejected:
                    choice.prefers_next = login.next is not None and not choice.prefers_next
                    choice.rejections += 1
                    if login.next is None or choice.rejections > 1:
                        raise
                    log_device_event("trying the other stored password", device=endpoint.name)
            choice.rejections = 0
        yield session
