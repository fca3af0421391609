"""Paces the logins of a run, because AAA servers lock an account after a few failures."""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfSession, SshEndpoint

_MAX_REJECTIONS: Final = 2


class LoginGate:
    """Opens NETCONF sessions so that a wrong password is tried only a few times.

    At first one session is open at a time. Each successful login allows one more, up to `parallel`. The limit grows
    slowly because one device may accept a password that the others reject. After two rejections, an account is no
    longer tried.
    """

    def __init__(self, parallel: int) -> None:
        self.admitted: set[str] = set()
        self._client = NetconfClient()
        self._slots = asyncio.Semaphore(1)
        self._closed_slots = parallel - 1
        self._rejections: Counter[str] = Counter()

    @asynccontextmanager
    async def open_session(self, endpoint: SshEndpoint) -> AsyncIterator[NetconfSession]:
        """Wait for a free slot and yield a NETCONF session.

        Raises:
            BlockedError: DEVICE_CREDENTIAL_REFUSED, the login is rejected, or the account is no longer tried.
        """
        username = endpoint.login.username
        async with self._slots:
            if self._rejections[username] >= _MAX_REJECTIONS:
                message = f"it was not tried, so that {username} is not locked after other devices rejected the login"
                raise BlockedError(message, code=ErrorCode.DEVICE_CREDENTIAL_REFUSED, subject=endpoint.name)
            try:
                async with self._client.session(endpoint) as session:
                    self.admitted.add(username)
                    if self._closed_slots:
                        self._closed_slots -= 1
                        self._slots.release()
                    yield session
            except BlockedError as error:
                self._rejections[username] += error.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED
                raise
