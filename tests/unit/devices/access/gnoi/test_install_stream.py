"""The timeouts of an install, with a fake clock and a scripted device."""

import asyncio
import hashlib
from collections.abc import AsyncIterator
from typing import Any, cast

import grpc
import pytest

from gitops_ctl.api.proto.gnoi.os import os_pb2
from gitops_ctl.devices.access.gnoi.install_stream import (
    CHUNK_BYTES,
    STALL_TIMEOUT_S,
    InstallCall,
    InstallLimits,
    InstallParameters,
    InstallProgress,
    InstallStream,
)
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from tests.support.clocks import SteppedClock

READY = os_pb2.InstallResponse(transfer_ready=os_pb2.TransferReady())
VALIDATED = os_pb2.InstallResponse(validated=os_pb2.Validated(version="17.18.03.0.1"))
IMAGE = bytes(range(256)) * 4096  # 1 MiB, four chunks


def syncing(percent: int) -> os_pb2.InstallResponse:
    return os_pb2.InstallResponse(sync_progress=os_pb2.SyncProgress(percentage_transferred=percent))


def received(size: int) -> os_pb2.InstallResponse:
    return os_pb2.InstallResponse(transfer_progress=os_pb2.TransferProgress(bytes_received=size))


class Device:
    """The other end of a stream: takes what is written while `takes` says so, and answers what the test tells it."""

    def __init__(self) -> None:
        self.written: list[Any] = []
        self.takes = asyncio.Event()
        self.takes.set()
        self.is_cancelled = False
        self._answers: asyncio.Queue[Any] = asyncio.Queue()

    def say(self, *responses: Any) -> None:
        """Answers; an exception ends the stream with it, None ends it in order."""
        for response in responses:
            self._answers.put_nowait(response)

    async def write(self, message: Any) -> None:
        await self.takes.wait()
        self.written.append(message)

    def __aiter__(self) -> AsyncIterator[Any]:
        return self._heard()

    async def _heard(self) -> AsyncIterator[Any]:
        while (response := await self._answers.get()) is not None:
            if isinstance(response, Exception):
                raise response
            yield response

    def cancel(self) -> bool:
        self.is_cancelled = True
        return True

    async def done_writing(self) -> None:
        """Nothing more comes."""

    async def code(self) -> grpc.StatusCode:
        return grpc.StatusCode.OK

    @property
    def kinds(self) -> list[str]:
        return [message.WhichOneof("request") for message in self.written]


class Bytes:
    def __init__(self, content: bytes, *, error: Exception | None = None) -> None:
        self._content = content
        self._error = error

    async def chunks(self, size: int) -> AsyncIterator[bytes]:
        for begin in range(0, len(self._content), size):
            yield self._content[begin : begin + size]
        if self._error is not None:
            raise self._error


class Run:
    """One install."""

    def __init__(
        self,
        *,
        rate: int | None = None,
        limit_s: float = 3600.0,
        idle_s: float = 0.0,
        content: Bytes | None = None,
        sha256: str = "",
        known: tuple[str, ...] = (),
    ) -> None:
        self.device, self.clock = Device(), SteppedClock()
        self.told: list[InstallProgress] = []
        order = InstallParameters("17.18.03", len(IMAGE), sha256 or hashlib.sha256(IMAGE).hexdigest())
        terms = InstallLimits(
            self.clock.boot_s() + limit_s, ByteRateLimiter(rate, clock=self.clock), self.told.append, idle_s
        )
        image, call = content or Bytes(IMAGE), cast("InstallCall", self.device)
        stream = InstallStream(call, order, image, limits=terms, clock=self.clock, secrets=known)
        self.task = asyncio.create_task(stream.run())

    async def settle(self) -> None:
        await self.clock.settle(60)

    async def outcome(self, *responses: Any) -> CallOutcome:
        """What it ends with when the device says this, one after the other."""
        for response in responses:
            await self.settle()
            self.device.say(response)
        async with asyncio.timeout(10):
            return await self.task


async def test_the_order_is_asked_first_then_content_then_one_end() -> None:
    run = Run()
    await run.settle()
    assert run.device.kinds == ["transfer_request"]
    assert await run.outcome(READY, VALIDATED) == CallAccepted("17.18.03.0.1", len(IMAGE))
    assert run.device.kinds == ["transfer_request", *["transfer_content"] * 4, "transfer_end"]
    asked = run.device.written[0].transfer_request
    assert (asked.version, asked.standby_supervisor, asked.package_size) == ("17.18.03", False, len(IMAGE))
    assert {len(message.transfer_content) for message in run.device.written[1:-1]} == {CHUNK_BYTES}


@pytest.mark.parametrize("version", ["", "17.18.03." + "1" * 128, "17.18.03\n", "17.18.03.ochre-Lantern"])
async def test_a_verdict_with_an_unusable_version_is_observed(version: str) -> None:
    run = Run(known=("ochre-Lantern",))
    outcome = await run.outcome(READY, os_pb2.InstallResponse(validated=os_pb2.Validated(version=version)))
    assert isinstance(outcome, CallUnknown)
    assert (outcome.sent_bytes, outcome.completed) == (len(IMAGE), True)
    assert "ochre" not in outcome.message


async def test_the_detail_of_a_refusal_holds_no_known_secret() -> None:
    run = Run(known=("ochre-Lantern",))
    error = os_pb2.InstallError(type=os_pb2.InstallError.UNSPECIFIED, detail="login ochre-Lantern")
    outcome = await run.outcome(os_pb2.InstallResponse(install_error=error))
    assert isinstance(outcome, CallRejected)
    assert "ochre" not in outcome.message


async def test_nothing_is_sent_to_a_device_that_copies_from_its_other_supervisor() -> None:
    run = Run()
    assert await run.outcome(syncing(0), syncing(90), VALIDATED) == CallAccepted("17.18.03.0.1", 0)
    assert run.device.kinds == ["transfer_request"]
    assert run.told[-1].synced_percent == 90


async def test_a_copy_that_fails_may_turn_into_a_transfer() -> None:
    run = Run()
    assert await run.outcome(syncing(10), READY, VALIDATED) == CallAccepted("17.18.03.0.1", len(IMAGE))


async def test_a_device_that_takes_nothing_for_the_stall_limit_ends_the_install() -> None:
    run = Run()
    await run.settle()
    run.device.takes.clear()
    run.device.say(READY)
    await run.clock.advance(STALL_TIMEOUT_S - 1)
    assert not run.task.done()
    await run.clock.advance(1)
    outcome = await run.task
    assert isinstance(outcome, CallUnknown)
    assert "stalled" in outcome.message
    assert run.device.is_cancelled


async def test_a_device_that_takes_a_chunk_just_in_time_is_not_stalled() -> None:
    run = Run()
    await run.settle()
    run.device.takes.clear()
    run.device.say(READY)
    for _ in range(5):
        await run.clock.advance(STALL_TIMEOUT_S - 1)
        run.device.takes.set()
        await asyncio.sleep(0)
        await asyncio.sleep(0)
        run.device.takes.clear()
    run.device.takes.set()
    assert isinstance(await run.outcome(VALIDATED), CallAccepted)


async def test_a_transfer_that_is_paced_far_below_a_megabyte_is_no_stall() -> None:
    run = Run(rate=1024, limit_s=10_000)  # 256 s for each chunk
    run.device.say(READY)
    await run.clock.advance(255)
    assert run.device.kinds == ["transfer_request"]
    await run.clock.advance(1)
    assert run.device.kinds == ["transfer_request", "transfer_content"]
    await run.clock.advance(3 * 256)
    assert await run.outcome(VALIDATED) == CallAccepted("17.18.03.0.1", len(IMAGE))


async def test_missing_progress_and_a_long_check_are_no_stall() -> None:
    run = Run(limit_s=100_000)
    run.device.say(READY)
    await run.clock.advance(50_000)
    assert run.device.kinds[-1] == "transfer_end"
    assert not run.task.done()
    assert isinstance(await run.outcome(VALIDATED), CallAccepted)


async def test_a_device_that_does_not_get_ready_is_waited_for_until_the_time_is_over() -> None:
    run = Run(limit_s=300)
    await run.clock.advance(299)
    assert not run.task.done()
    await run.clock.advance(1)
    outcome = await run.task
    assert outcome == CallUnknown("the install deadline has passed", 0, False)
    assert run.device.is_cancelled


async def test_the_time_for_installs_ends_a_paced_transfer_too() -> None:
    run = Run(rate=1024, limit_s=600)
    run.device.say(READY)
    await run.clock.advance(600)
    outcome = await run.task
    assert isinstance(outcome, CallUnknown)
    assert (outcome.sent_bytes, outcome.completed) == (2 * CHUNK_BYTES, False)


async def test_everything_sent_and_no_verdict_is_unknown_and_says_that_it_was_complete() -> None:
    run = Run()
    outcome = await run.outcome(READY, None)
    assert outcome == CallUnknown("the device closed the stream without a result", len(IMAGE), True)


async def test_progress_may_repeat_itself_go_back_and_exaggerate() -> None:
    run = Run()
    responses = [received(each) for each in (400_000, 400_000, 10, 2**60)]
    assert isinstance(await run.outcome(READY, *responses, VALIDATED), CallAccepted)
    confirmed = [each.received_bytes for each in run.told]
    assert confirmed == sorted(confirmed)
    assert confirmed[-1] == len(IMAGE)


async def test_a_second_ready_sends_nothing_twice() -> None:
    run = Run()
    assert isinstance(await run.outcome(READY, READY, VALIDATED), CallAccepted)
    assert run.device.kinds.count("transfer_end") == 1
    assert run.device.kinds.count("transfer_content") == 4


async def test_a_verdict_before_the_end_proves_nothing() -> None:
    run = Run(rate=1024)
    outcome = await run.outcome(READY, VALIDATED)
    assert isinstance(outcome, CallUnknown)
    assert "before it had the whole image" in outcome.message


async def test_an_error_during_the_transfer_stops_it_immediately() -> None:
    run = Run(rate=1024)
    error = os_pb2.InstallError(type=os_pb2.InstallError.UNEXPECTED_SWITCHOVER)
    outcome = await run.outcome(READY, os_pb2.InstallResponse(install_error=error))
    assert isinstance(outcome, CallRejected)
    assert outcome.kind == "UNEXPECTED_SWITCHOVER"
    assert "no details" in outcome.message
    assert "transfer_end" not in run.device.kinds


async def test_an_error_of_a_kind_that_nobody_knows_keeps_its_number() -> None:
    response = os_pb2.InstallResponse.FromString(bytes.fromhex("2a02087b"))
    outcome = await Run().outcome(response)
    assert isinstance(outcome, CallRejected)
    assert outcome.kind == "TYPE_123"


async def test_a_response_without_content_proves_nothing() -> None:
    assert isinstance(await Run().outcome(os_pb2.InstallResponse()), CallUnknown)


@pytest.mark.parametrize("change", ["digest", "shorter", "longer", "unreadable"])
async def test_other_bytes_than_those_of_the_plan_are_never_ended_as_a_transfer(change: str) -> None:
    contents = {
        "digest": Bytes(IMAGE[:-1] + b"\x00"),
        "shorter": Bytes(IMAGE[:-1]),
        "longer": Bytes(IMAGE + b"\x00"),
        "unreadable": Bytes(IMAGE[:1000], error=OSError(5, "Input/output error")),
    }
    run = Run(content=contents[change])
    outcome = await run.outcome(READY)
    assert isinstance(outcome, CallUnknown)
    assert not outcome.completed
    assert "transfer_end" not in run.device.kinds
    assert run.device.is_cancelled


async def test_cancelling_the_caller_tears_the_stream() -> None:
    run = Run(rate=1024)
    run.device.say(READY)
    await run.settle()
    run.task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await run.task
    assert run.device.is_cancelled


async def test_a_transfer_that_advances_outlasts_its_deadline() -> None:
    run = Run(rate=len(IMAGE) // 400, limit_s=150, idle_s=150)
    run.device.say(READY)
    for _ in range(9):
        await run.clock.advance(50)
    assert not run.task.done()
    assert isinstance(await run.outcome(VALIDATED), CallAccepted)
