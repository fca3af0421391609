"""Keeps the subscriptions of one IOSXETelemetry open, and says how they are doing."""

import asyncio
from collections.abc import AsyncIterator, Mapping
from contextlib import aclosing
from dataclasses import dataclass
from typing import Final

import structlog

from gitops_ctl.api.cisco.telemetry import MAX_SERIES, MAX_WORKER_SERIES, TelemetryPhase
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.gnmi.client import SampleSource
from gitops_ctl.devices.access.gnmi.model import Sample, SubscriptionRequest
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.telemetry.series import SeriesStore

log = structlog.get_logger(__name__)

_FIRST_RETRY_S: Final = 5.0
_LAST_RETRY_S: Final = 300.0
_DENIED_RETRY_S: Final = 3600.0
"""Each try counts against the account. A changed Secret or spec is tried at once."""
_STALE_INTERVALS: Final = 3
_STALE_SLACK_S: Final = 10.0


@dataclass(frozen=True, slots=True)
class TelemetryState:
    """The phase of an IOSXETelemetry, and the reason and message of its condition Ready."""

    phase: TelemetryPhase
    reason: str
    message: str = ""


STREAMING: Final = TelemetryState("Streaming", "Streaming")


@dataclass(slots=True)
class _Stream:
    """One subscription. `expected_until_s` is when its next number is overdue, and `error` why it is not open."""

    name: str
    request: SubscriptionRequest
    expected_until_s: float = 0.0
    has_numbers: bool = False
    error: GitopsError | None = None


class DeviceStreams:
    """The gNMI streams of one spec to one target. They start at once, and the owner must call `close`."""

    def __init__(
        self,
        device: str,
        target: GnoiTarget,
        requests: Mapping[str, SubscriptionRequest],
        *,
        source: SampleSource,
        store: SeriesStore,
        clock: Clock,
    ) -> None:
        self.target = target
        self._source = source
        self._store = store
        self._clock = clock
        self._series = store.open(device)
        self._login = asyncio.Lock()
        self._denied: tuple[GitopsError, float] | None = None
        self._streams = [_Stream(name, request) for name, request in requests.items()]
        for stream in self._streams:
            stream.expected_until_s = self._compute_stale_time(stream)
        self._tasks = [asyncio.create_task(self._keep_open(stream)) for stream in self._streams]

    async def close(self) -> None:
        self._store.close(self._series)
        await cancel_tasks(*self._tasks)

    def assess(self) -> TelemetryState:
        """Forget the stale series, and return the state of the subscription that does worst."""
        for task in self._tasks:
            if task.done():
                task.result()  # it ends only through a bug
        now_s = self._clock.boot_s()
        self._store.expire(self._series, now_s)

        for stream in self._streams:
            if stream.error is not None:
                return TelemetryState("Degraded", _get_reason(stream.error), f"{stream.name}: {stream.error.message}")
            if stream.expected_until_s <= now_s:
                message = f"{stream.name}: the device has sent no number for {_STALE_INTERVALS} intervals"
                return TelemetryState("Degraded", "NoSamples", message)
        if self._series.drops_until_s > now_s:
            limits = f"{MAX_SERIES:,} for one object, and {MAX_WORKER_SERIES:,} for one worker"
            return TelemetryState("Degraded", "SeriesLimit", f"new series are dropped; the limits are {limits}")
        if not all(stream.has_numbers for stream in self._streams):
            return TelemetryState("Pending", "Subscribing", "waiting for the first samples")
        return STREAMING

    async def _keep_open(self, stream: _Stream) -> None:
        delay_s = _FIRST_RETRY_S
        while True:
            try:
                await self._read(stream)
            except GitopsError as error:
                log.info("a telemetry stream ended", device=self._series.device, error=error.message)
                stream.error = error

            # A stream that delivered is opened again soon, as after a reload.
            delay_s = _FIRST_RETRY_S if stream.has_numbers else min(2 * delay_s, _LAST_RETRY_S)
            stream.has_numbers = False
            await self._clock.sleep(delay_s)

    async def _read(self, stream: _Stream) -> None:
        async with aclosing(self._source(self.target, stream.request)) as replies:
            samples = await self._log_in(replies)
            stream.error = None
            stream.expected_until_s = self._compute_stale_time(stream)
            while True:
                stale_at_s = self._compute_stale_time(stream)
                if self._store.add(self._series, samples, stale_at_s=stale_at_s):
                    stream.has_numbers = True
                    stream.expected_until_s = stale_at_s
                samples = await anext(replies)

    async def _log_in(self, replies: AsyncIterator[list[Sample]]) -> list[Sample]:
        """Return the first reply. The streams log in one at a time, so that a wrong password is sent only once."""
        async with self._login:
            if self._denied is not None and self._clock.boot_s() < self._denied[1]:
                raise self._denied[0].with_traceback(None)
            try:
                return await anext(replies)
            except GitopsError as error:
                if error.code is ErrorCode.GNOI_NOT_AUTHORISED:
                    self._denied = error, self._clock.boot_s() + _DENIED_RETRY_S
                raise

    def _compute_stale_time(self, stream: _Stream) -> float:
        return self._clock.boot_s() + _STALE_INTERVALS * stream.request.interval_s + _STALE_SLACK_S


def _get_reason(error: GitopsError) -> str:
    if error.code in (ErrorCode.GNOI_NOT_AUTHORISED, ErrorCode.DEVICE_CREDENTIAL_REFUSED):
        return "SubscriptionDenied"
    if error.code in (ErrorCode.GNOI_ANSWER_UNUSABLE, ErrorCode.GNOI_UNSUPPORTED):
        return "SubscriptionRefused"
    return "StreamLost"
