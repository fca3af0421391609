"""Sessions of a shared web UI. Each request brings a cluster token, and is answered with what that token may read."""

import asyncio
import base64
from contextlib import AsyncExitStack, closing, suppress
from dataclasses import dataclass, replace
from typing import Final

from aiohttp import web

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig, ClusterCredentials
from gitops_ctl.kube.errors import Unauthenticated
from gitops_ctl.kube.reviews import fetch_user_info
from gitops_ctl.web.reader import ViewOptions, ViewReader

IDLE_S: Final = 300.0
MAX_SESSIONS: Final = 100
"""Each holds a reading of the cluster. Beyond that, the one that was used longest ago is closed."""
_CHALLENGE: Final = {"WWW-Authenticate": 'Basic realm="gitops-ctl: any name, and your cluster token as the password"'}


@dataclass(slots=True)
class _Session:
    reader: ViewReader
    resources: AsyncExitStack
    used_s: float


class TeamSessions:
    """The sessions of a shared web UI, one per cluster token, so that users never see each other's cached data."""

    def __init__(self, cluster: ClusterConfig, options: ViewOptions, *, clock: Clock) -> None:
        """Start with no sessions. `cluster` must have no client certificate, which would override the tokens."""
        self.cluster = cluster
        self._options = options
        self.clock = clock
        self._sessions: dict[str, _Session] = {}

    async def authenticate(self, request: web.Request) -> ViewReader:
        """Return the cluster reader for the request's token, opening a session if needed and closing idle ones.

        The API server checks the token on each request, so a revocation is immediate.

        Raises:
            HTTPUnauthorized: there is no token, or the API server rejects it.
            Unavailable: the API server does not answer.
            HTTPBadGateway: it cannot check the token.
        """
        token = parse_token(request.headers.get("Authorization", ""))
        if not token:
            raise web.HTTPUnauthorized(headers=_CHALLENGE, text="Sign in with your cluster token as the password.\n")
        try:
            if (session := self._sessions.get(token)) is None:
                session = await self._open_session(token)
            else:
                await fetch_user_info(session.reader.client)
        except Unauthenticated:
            text = "The cluster rejects this token. It may have expired, or been revoked.\n"
            raise web.HTTPUnauthorized(headers=_CHALLENGE, text=text) from None
        except Unavailable:
            raise
        except GitopsError as error:
            raise web.HTTPBadGateway(text=f"The cluster cannot check your token: {error.message}\n") from None
        session.used_s = self.clock.boot_s()
        await self._close_unused()
        return session.reader

    async def aclose(self) -> None:
        await asyncio.gather(*(session.resources.aclose() for session in self._sessions.values()))

    async def _open_session(self, token: str) -> _Session:
        config = replace(self.cluster, credentials=ClusterCredentials(f"Bearer {token}"))
        async with AsyncExitStack() as stack:
            client = await stack.enter_async_context(KubeClient(config, component="ui", clock=self.clock))
            user = get_str(await fetch_user_info(client), "username")
            if token not in self._sessions:  # another request of the same page may have been faster
                reader = stack.enter_context(closing(ViewReader(client, replace(self._options, user=user))))
                self._sessions[token] = _Session(reader, stack.pop_all(), self.clock.boot_s())
            return self._sessions[token]

    async def _close_unused(self) -> None:
        newest_first = sorted(self._sessions.items(), key=lambda item: -item[1].used_s)
        oldest_s = self.clock.boot_s() - IDLE_S
        unused = [
            self._sessions.pop(token)
            for number, (token, session) in enumerate(newest_first)
            if number >= MAX_SESSIONS or session.used_s < oldest_s
        ]
        await asyncio.gather(*(session.resources.aclose() for session in unused))


def parse_token(authorization: str) -> str:
    """Return the token in an `Authorization` header: a Bearer token or a Basic password; "" if absent or malformed."""
    scheme, _, value = authorization.partition(" ")
    token = value if scheme.lower() == "bearer" else ""
    if scheme.lower() == "basic":
        with suppress(ValueError):
            token = base64.b64decode(value).decode().partition(":")[2]
    token = token.strip()
    return token if token.isascii() and token.isprintable() and " " not in token else ""
