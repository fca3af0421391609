"""Fault injection for the Talos API."""

import asyncio
import time
from collections.abc import Callable
from dataclasses import dataclass

import grpc

from gitops_ctl.lab.simulators.talos.context import CallContext

KINDS = ("delay", "drop-before", "drop-after", "error", "unavailable")


@dataclass
class TalosFault:
    """A fault to inject into calls of the Talos API.

    Attributes:
        method: the affected method; empty for all.
        times: how many calls are affected; 0 for unlimited.
        seconds: length of a delay or of an outage.
    """

    kind: str
    method: str = ""
    times: int = 1
    seconds: float = 0.0
    code: str = "UNAVAILABLE"
    message: str = ""
    since: float = 0.0


class TalosFaults:
    """The faults that are to be injected into the API calls of one simulated Talos machine."""

    def __init__(self, abort_connections: Callable[[], None]) -> None:
        self._faults: list[TalosFault] = []
        self._abort_connections = abort_connections

    def add(self, fault: TalosFault) -> None:
        if fault.kind not in KINDS:
            raise ValueError(f"unknown fault kind {fault.kind}")
        fault.since = time.monotonic()
        self._faults.append(fault)

    def clear(self) -> None:
        self._faults.clear()

    async def before(self, method: str, context: CallContext) -> None:
        """Inject the faults for `method` that precede a call's effect: a delay, error, outage or disconnect."""
        for fault in self._list_matching(method):
            if fault.kind == "unavailable":
                if time.monotonic() < fault.since + fault.seconds:
                    await context.abort(grpc.StatusCode.UNAVAILABLE, fault.message or "the machine is not available")
                self._faults.remove(fault)
                continue
            if fault.kind == "drop-after":
                continue
            self._consume(fault)
            if fault.kind == "delay":
                await asyncio.sleep(fault.seconds)
            elif fault.kind == "error":
                await context.abort(grpc.StatusCode[fault.code], fault.message or "injected error")
            else:
                await self._drop()

    async def after(self, method: str) -> None:
        """Drop all connections if a `drop-after` fault matches `method`. Call it after the effect, before the reply."""
        for fault in self._list_matching(method):
            if fault.kind == "drop-after":
                self._consume(fault)
                await self._drop()

    def _list_matching(self, method: str) -> list[TalosFault]:
        return [fault for fault in self._faults if fault.method in ("", method)]

    def _consume(self, fault: TalosFault) -> None:
        fault.times -= 1
        if fault.times == 0:
            self._faults.remove(fault)

    async def _drop(self) -> None:
        self._abort_connections()
        # Block until gRPC notices the closed connection and cancels the call.
        await asyncio.Event().wait()
