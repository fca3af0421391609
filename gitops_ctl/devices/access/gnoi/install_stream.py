"""Runs one gNOI OS.Install stream, which transfers a software image to a device, from its first message to its end.

Sending and receiving run concurrently, because the device may end an install at any time. Content is sent in chunks,
only as fast as the device accepts it, with one chunk in memory at a time. The content is hashed again while it is sent,
and the end of the transfer is sent only if it has the expected size and digest. Nothing is ever sent twice.
"""

from __future__ import annotations

import asyncio
import enum
import hashlib
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, replace
from typing import Final, Protocol, TypeAlias

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.gnoi.errors import classify_rpc_error, sanitize_text, sanitize_version
from gitops_ctl.devices.access.gnoi.libraries import grpc, os_pb2
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.access.timeouts import ProgressDeadline, run_with_timeout

InstallCall: TypeAlias = "grpc.aio.StreamStreamCall[os_pb2.InstallRequest, os_pb2.InstallResponse]"

CHUNK_BYTES: Final = 256 * 1024
STALL_TIMEOUT_S: Final = 60.0
_CLOSE_TIMEOUT_S: Final = 5.0


class ImageContent(Protocol):
    """The bytes of an image, such as a `SpooledImage`."""

    def chunks(self, size: int) -> AsyncIterator[bytes]:
        """Yield all bytes in order, `size` at a time.

        Raises:
            OSError: they cannot be read.
        """
        ...


@dataclass(frozen=True, slots=True)
class InstallParameters:
    """The package to install.

    Attributes:
        version: the target version. Never empty, because that would force a transfer.
        size: the image size in bytes.
        sha256: the image digest, 64 hexadecimal digits.
        standby: install on the standby supervisor, on devices that install each one separately.
    """

    version: str
    size: int
    sha256: str
    standby: bool = False


@dataclass(frozen=True, slots=True)
class InstallProgress:
    """The progress of an install.

    Attributes:
        sent_bytes: content that the connection has accepted.
        received_bytes: the highest count that the device has confirmed.
        synced_percent: progress of the copy between supervisors.
    """

    sent_bytes: int = 0
    received_bytes: int = 0
    synced_percent: int = 0


@dataclass(frozen=True, slots=True)
class InstallLimits:
    """The deadline, rate limit and progress callback of an install.

    Attributes:
        deadline_s: when the install is aborted, as a value of `Clock.boot_s`. A stalled transfer ends earlier.
        limiter: limits the transfer rate.
        on_progress: called with each update of the progress.
        idle_s: each progress leaves at least this long until the deadline.
    """

    deadline_s: float
    limiter: ByteRateLimiter
    on_progress: Callable[[InstallProgress], None] = lambda _: None
    idle_s: float = 0.0


class _Phase(enum.Enum):
    ASKED = enum.auto()
    SENDING = enum.auto()
    ENDED = enum.auto()


class InstallStream:
    """Sends a software image to a device over one gNOI OS.Install stream, and reads the result. Call `run` once."""

    def __init__(
        self,
        call: InstallCall,
        parameters: InstallParameters,
        content: ImageContent,
        *,
        limits: InstallLimits,
        clock: Clock,
        secrets: tuple[str, ...] = (),
    ) -> None:
        """Prepare an install on an open call. `secrets` are redacted from all messages."""
        self._call = call
        self._parameters = parameters
        self._content = content
        self._limits = limits
        self._clock = clock
        self._secrets = secrets
        self._phase = _Phase.ASKED
        self._may_send = asyncio.Event()
        self._progress = InstallProgress()
        self._completed = False
        self._deadline = ProgressDeadline(clock, seconds=limits.deadline_s - clock.boot_s(), idle_s=limits.idle_s)

    async def run(self) -> CallOutcome:
        """Run the install and return its outcome. Cancelling the caller aborts the stream."""
        receiver = asyncio.create_task(self._receive())
        sender = asyncio.create_task(self._send())
        timer = asyncio.create_task(self._deadline.wait())
        try:
            while True:
                waiting = [task for task in (receiver, sender, timer) if not task.done()]
                await asyncio.wait(waiting, return_when=asyncio.FIRST_COMPLETED)
                # An abandoned write cancels the call in gRPC, and with it the receiver.
                if receiver.done() and not receiver.cancelled():
                    await self._close_gracefully(sender)
                    return self._add_transfer_state(receiver.result())
                if sender.done() and (outcome := sender.result()) is not None:
                    return outcome
                if timer.done():
                    return self._build_unknown("the install deadline has passed")
        finally:
            self._call.cancel()
            await cancel_tasks(receiver, sender, timer)

    async def _receive(self) -> CallOutcome:
        """Read responses until one ends the install, and return that outcome, whatever gRPC status follows it.

        If the stream fails or ends before that, the outcome follows from its status.
        """
        try:
            async for response in self._call:
                if (outcome := self._handle_response(response)) is not None:
                    return outcome
        except grpc.aio.AioRpcError as error:
            return classify_rpc_error(
                error, method="Install", sent_bytes=self._progress.sent_bytes, secrets=self._secrets
            )
        return self._build_unknown("the device closed the stream without a result")

    def _handle_response(self, response: os_pb2.InstallResponse) -> CallOutcome | None:
        kind = response.WhichOneof("response")
        match kind:
            case "validated" if self._phase is _Phase.SENDING:
                return self._build_unknown("the device reported success before it had the whole image")
            case "validated" if version := sanitize_version(response.validated.version, secrets=self._secrets):
                return CallAccepted(version, self._progress.sent_bytes)
            case "validated":
                return self._build_unknown("the device did not report which version it installed")
            case "install_error":
                return self._build_rejection(response.install_error)
            case "transfer_ready" if self._phase is _Phase.ASKED:
                self._phase = _Phase.SENDING
                self._may_send.set()
            case "transfer_progress":
                # Devices repeat counts and may report lower ones, so keep the highest.
                received = min(response.transfer_progress.bytes_received, self._parameters.size)
                self._update_progress(received_bytes=max(received, self._progress.received_bytes))
            case "sync_progress":
                self._update_progress(synced_percent=min(response.sync_progress.percentage_transferred, 100))
            case None:
                return self._build_unknown("the device sent an empty response")
        return None

    async def _send(self) -> CallOutcome | None:
        """Send the transfer request and then, once the device is ready, the image.

        Returns an unknown outcome if the transfer stalled, or the image is unreadable or has changed. Otherwise it
        returns None, and the device's response decides the outcome.
        """
        request = os_pb2.TransferRequest(
            version=self._parameters.version,
            standby_supervisor=self._parameters.standby,
            package_size=self._parameters.size,
        )
        try:
            await self._call.write(os_pb2.InstallRequest(transfer_request=request))
            await self._may_send.wait()
            return await self._send_content()
        except TimeoutError:
            return self._build_unknown(f"the transfer stalled: the device accepted no data for {STALL_TIMEOUT_S:g} s")
        except grpc.aio.AioRpcError, asyncio.InvalidStateError:
            return None
        except (OSError, GitopsError) as error:
            return self._build_unknown(f"the image became unreadable: {sanitize_text(str(error))}")

    async def _send_content(self) -> CallOutcome | None:
        digest = hashlib.sha256()
        sent = 0
        async for chunk in self._content.chunks(CHUNK_BYTES):
            await self._limits.limiter.acquire(len(chunk))
            await self._write(os_pb2.InstallRequest(transfer_content=chunk))
            digest.update(chunk)
            sent += len(chunk)
            self._update_progress(sent_bytes=sent)
        if (sent, digest.hexdigest()) != (self._parameters.size, self._parameters.sha256):
            return self._build_unknown("the image changed while it was read; the end of the transfer was not sent")
        self._phase = _Phase.ENDED
        await self._write(os_pb2.InstallRequest(transfer_end=os_pb2.TransferEnd()))
        self._completed = True
        # Some IOS-XE releases send their result only after the half-close.
        await run_with_timeout(self._call.done_writing(), seconds=STALL_TIMEOUT_S, clock=self._clock)
        return None

    async def _write(self, message: os_pb2.InstallRequest) -> None:
        await run_with_timeout(self._call.write(message), seconds=STALL_TIMEOUT_S, clock=self._clock)

    async def _close_gracefully(self, sender: asyncio.Task[CallOutcome | None]) -> None:
        """Let the device close the stream after its result; some treat a cancelled stream as an abort."""
        if self._phase is _Phase.SENDING:
            # A result in the middle of the content is an error, and the device has already closed the stream.
            return
        if self._phase is _Phase.ENDED:
            # Find out whether the end of the transfer was still sent.
            await asyncio.wait((sender,), timeout=_CLOSE_TIMEOUT_S)
        try:
            async with asyncio.timeout(_CLOSE_TIMEOUT_S):
                await self._call.done_writing()
                await self._call.code()
        except TimeoutError, grpc.aio.AioRpcError, asyncio.InvalidStateError:
            pass

    def _add_transfer_state(self, outcome: CallOutcome) -> CallOutcome:
        if isinstance(outcome, CallUnknown):
            return replace(outcome, sent_bytes=self._progress.sent_bytes, completed=self._completed)
        return outcome

    def _build_rejection(self, error: os_pb2.InstallError) -> CallRejected:
        kind = _get_error_name(error.type)
        detail = sanitize_text(error.detail, secrets=self._secrets) or "no details"
        return CallRejected(kind, f"the device rejected the install: {kind}: {detail}", self._progress.sent_bytes)

    def _build_unknown(self, message: str) -> CallUnknown:
        return CallUnknown(message, self._progress.sent_bytes, self._completed)

    def _update_progress(self, **counts: int) -> None:
        progress = replace(self._progress, **counts)
        if progress != self._progress:
            self._deadline.note_progress()
        self._progress = progress
        self._limits.on_progress(self._progress)


def _get_error_name(number: int) -> str:
    try:
        return os_pb2.InstallError.Type.Name(number)
    except ValueError:
        return f"TYPE_{number}"
