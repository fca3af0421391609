"""Simulate a process that dies at a chosen write, as seen by the API server.

`Crash` is not an `Exception`, so no production code handles it. Afterwards the client sends no more requests, so a
`finally` block writes nothing, as after kill -9.
"""

from collections.abc import Callable
from typing import Any

from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import ApiRequest
from tests.support.kube.verbs import WRITE_VERBS


class Crash(BaseException):
    """Simulates the death of the process."""


class CrashTrigger:
    """Counts a client's writes and crashes it at write `at` (from 1), before the request or before its response.

    Attributes:
        writes: what was asked for, in order, as `verb path`.
        blown: whether the process is dead.
    """

    def __init__(self, client: KubeClient, *, at: int = 0, after: bool = False) -> None:
        self.writes: list[str] = []
        self.blown = False
        self._at = at
        self._after = after
        self.on_crash: Callable[[], None] = lambda: None
        exchange: Any = client._transport
        self._send, self._watch = exchange._send_once, exchange.open_watch
        exchange._send_once, exchange.open_watch = self._once, self._open_watch

    async def _once(self, call: ApiRequest, authorization: str) -> bytes:
        self._require_alive()
        if call.verb not in WRITE_VERBS or "/leases" in call.path:
            return await self._alive(await self._send(call, authorization))
        self.writes.append(call.subject)
        due = len(self.writes) == self._at
        if due and not self._after:
            self._blow()
        try:
            response: bytes = await self._send(call, authorization)
        finally:
            # A refusal is an answer too.
            if due:
                self._blow()
        return await self._alive(response)

    async def _open_watch(self, call: ApiRequest) -> Any:
        self._require_alive()
        return await self._watch(call)

    async def _alive(self, response: bytes) -> bytes:
        """A dead process reads no answer."""
        self._require_alive()
        return response

    def _require_alive(self) -> None:
        if self.blown:
            raise Crash

    def _blow(self) -> None:
        self.blown = True
        self.on_crash()
        raise Crash
