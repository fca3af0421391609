"""Reuses one NETCONF session for consecutive steps with a device, because a login is slow.

A session is kept only within a block in which the caller has the device to itself, so it outlives neither the
credentials nor the address. Two kinds of step have their own session factories:

- A step that proves that a login still works needs a new session (`for_proof`).
- A step that takes locks must close its session afterwards, because that releases them (`for_locks`).
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, nullcontext
from dataclasses import dataclass
from types import TracebackType
from typing import Self

from gitops_ctl.core.errors import GitopsError, ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfSession, NetconfSessionFactory, SshEndpoint
from gitops_ctl.devices.access.suppression import log_and_suppress


class SessionKeeper:
    """A context manager that keeps one NETCONF session open for reuse, and closes it on exit."""

    def __init__(self, client: NetconfSessionFactory) -> None:
        self._client = client
        self._kept: tuple[SshEndpoint, NetconfSession] | None = None
        self._closer = AsyncExitStack()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if isinstance(error, asyncio.CancelledError):
            await self._closer.__aexit__(kind, error, trace)
        await self.close()

    @property
    def for_locks(self) -> NetconfSessionFactory:
        """The factory for a step that takes locks. It reuses the kept session if possible, then closes it."""
        return _Sessions(self, is_new=False, is_kept=False)

    @property
    def for_proof(self) -> NetconfSessionFactory:
        """The session factory for a step that tests the login. It always logs in anew, and keeps that session open."""
        return _Sessions(self, is_new=True, is_kept=True)

    async def read[T](self, send: Callable[[NetconfSessionFactory], Awaitable[T]]) -> T:
        """Call `send` with a factory that reuses the kept session, and return its result.

        If there is no such session, or it turns out to be dead, `send` gets a new one. So it may run twice, and must
        change nothing on the device.
        """
        if self._kept is not None and self._kept[1].is_open:
            with log_and_suppress(ReplyLost, Unavailable, action="read in the kept session", device=self._kept[0].name):
                return await send(_Sessions(self, is_new=False, is_kept=True))
        return await send(self.for_proof)

    @asynccontextmanager
    async def _open(self, endpoint: SshEndpoint, *, is_new: bool, is_kept: bool) -> AsyncIterator[NetconfSession]:
        async with AsyncExitStack() as closer:
            if self._kept is not None and not is_new and self._kept[0] == endpoint and self._kept[1].is_open:
                session = self._kept[1]
                self._kept = None
                closer.push_async_exit(self._closer.pop_all())
            else:
                await self.close()  # first, because a device has few sessions
                session = await closer.enter_async_context(self._client.session(endpoint))
            yield session
            if is_kept:
                self._kept = (endpoint, session)
                self._closer = closer.pop_all()

    async def close(self) -> None:
        device = self._kept[0].name if self._kept else ""
        self._kept = None
        with log_and_suppress(GitopsError, action="close the kept session", device=device):
            await self._closer.aclose()


@dataclass(frozen=True, slots=True)
class _Sessions:
    keeper: SessionKeeper
    is_new: bool
    is_kept: bool

    def session(self, endpoint: SshEndpoint) -> AbstractAsyncContextManager[NetconfSession]:
        return self.keeper._open(endpoint, is_new=self.is_new, is_kept=self.is_kept)


@dataclass(frozen=True, slots=True)
class OpenSession:
    """The session factory for a caller that has logged in already, and closes the session itself."""

    opened: NetconfSession

    def session(self, endpoint: SshEndpoint) -> AbstractAsyncContextManager[NetconfSession]:
        return nullcontext(self.opened)
