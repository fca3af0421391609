"""Client for the gNOI OS and File services of one device.

A session is one connection for one phase of an upgrade. The caller opens it, records the change that it is about to
make, and then sends at most one mutating call. Read calls raise errors; mutating calls return a `CallOutcome` and are
never retried.
"""

from __future__ import annotations

import enum
import hashlib
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, Protocol

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import InternalError
from gitops_ctl.devices.access.accounts.model import LoginAnswer
from gitops_ctl.devices.access.accounts.turns import take_turn
from gitops_ctl.devices.access.gnoi.channel import CONNECT_S, PROBE_S, GnoiUnavailable, open_gnoi_channel
from gitops_ctl.devices.access.gnoi.errors import (
    UNAUTHENTICATED,
    build_read_error,
    build_response_error,
    classify_rpc_error,
    sanitize_text,
    sanitize_version,
)
from gitops_ctl.devices.access.gnoi.install_stream import ImageContent, InstallLimits, InstallParameters, InstallStream
from gitops_ctl.devices.access.gnoi.libraries import file_pb2, file_pb2_grpc, grpc, os_pb2, os_pb2_grpc
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.access.timeouts import run_with_timeout

if TYPE_CHECKING:
    from google.protobuf.message import Message


READ_TIMEOUT_S: Final = 30.0
FILE_STALL_S: Final = 60.0
RESPONSE_TIMEOUT_S: Final = 180.0
"""Timeout of a mutating call. A device that reboots often never responds."""


class StandbyState(enum.Enum):
    """The state of the standby supervisor, as the device reports it."""

    UNSUPPORTED = "Unsupported"
    NON_EXISTENT = "NonExistent"
    UNAVAILABLE = "Unavailable"
    READY = "Ready"
    UNKNOWN = "Unknown"


@dataclass(frozen=True, slots=True)
class StandbySupervisor:
    """The standby supervisor. The strings are empty unless it is ready."""

    state: StandbyState
    id: str = ""
    version: str = ""
    fail_message: str = ""


@dataclass(frozen=True, slots=True)
class VerifyResult:
    """The response to OS.Verify.

    Attributes:
        version: the running version, never empty.
        fail_message: why the last activation failed; empty if it did not.
        individual_installs: each supervisor must be installed separately.
    """

    version: str
    fail_message: str
    standby: StandbySupervisor
    individual_installs: bool


class GnoiSession:
    """One gNOI connection to a device, with calls to verify, install and activate software and to hash a file.

    It allows only one mutating call. Create it with `open_gnoi_session`.
    """

    def __init__(self, channel: grpc.aio.Channel, target: GnoiTarget, *, clock: Clock) -> None:
        self._os = os_pb2_grpc.OSStub(channel)
        self._channel = channel
        self._target = target
        self._clock = clock
        self._has_sent_mutation = False

    async def verify(self) -> VerifyResult:
        """Return the running version and the state of the standby supervisor.

        Raises:
            GitopsError: GnoiUnavailable, GnoiUnsupported, GnoiNotProvisioned, or a BlockedError for an invalid
                response.
        """
        secrets = self._target.secrets
        subject = str(self._target)
        try:
            response = await self._read(self._os.Verify, os_pb2.VerifyRequest())
        except TimeoutError:
            message = f"Verify: the device did not respond within {READ_TIMEOUT_S:g} s"
            raise GnoiUnavailable(message, subject=subject) from None
        except grpc.aio.AioRpcError as error:
            raise build_read_error(error, method="Verify", subject=subject, secrets=secrets) from None
        if not sanitize_version(response.version, secrets=secrets):
            raise build_response_error("Verify: the device reports no version", subject=subject)
        return VerifyResult(
            version=response.version,
            fail_message=sanitize_text(response.activation_fail_message, secrets=secrets),
            standby=_parse_standby(response.verify_standby, secrets=secrets),
            individual_installs=response.individual_supervisor_install,
        )

    async def hash_file(self, path: str, *, limiter: ByteRateLimiter) -> str:
        """Read a file with File.Get, and return its SHA-256 in hex. Raises the same as `verify`.

        The device ends the stream with a hash of its own, which may be MD5, so the digest is computed here.
        """
        secrets = self._target.secrets
        subject = str(self._target)
        digest = hashlib.sha256()
        request = file_pb2.GetRequest(remote_file=path)
        call = file_pb2_grpc.FileStub(self._channel).Get(request, metadata=self._target.metadata)
        try:
            while True:
                response = await run_with_timeout(call.read(), seconds=FILE_STALL_S, clock=self._clock)
                if not isinstance(response, file_pb2.GetResponse):
                    raise GnoiUnavailable(f"File.Get: the stream ended before the end of {path}", subject=subject)
                if response.HasField("hash"):
                    return digest.hexdigest()
                digest.update(response.contents)
                await limiter.acquire(len(response.contents))
        except TimeoutError:
            raise GnoiUnavailable(f"File.Get: no data for {FILE_STALL_S:g} s", subject=subject) from None
        except grpc.aio.AioRpcError as error:
            await self._count_if_rejected(error.code().name)
            raise build_read_error(error, method="File.Get", subject=subject, secrets=secrets) from None
        finally:
            call.cancel()

    async def install(
        self, parameters: InstallParameters, content: ImageContent, *, limits: InstallLimits
    ) -> CallOutcome:
        """Transfer a software package to the device with OS.Install, without retries, and return the outcome.

        The caller must check that `CallAccepted.version` is the version that it wanted.
        """
        self._require_first_mutation("Install")
        if not parameters.version:
            raise InternalError("an install without a version would force a transfer")
        call = self._os.Install(metadata=self._target.metadata)
        outcome = await InstallStream(
            call, parameters, content, limits=limits, clock=self._clock, secrets=self._target.secrets
        ).run()
        if isinstance(outcome, CallRejected):
            await self._count_if_rejected(outcome.kind)
        return outcome

    async def activate(self, version: str, *, standby: bool, no_reboot: bool, operation_id: str = "") -> CallOutcome:
        """Activate a version, once. The device reloads unless `no_reboot` is set.

        Args:
            version: exactly as the device reported it.
            standby: activate the standby supervisor, on devices that activate each one separately.
            no_reboot: boot the version at the next reload. Set only if the upgrade's strategy requests it.
            operation_id: not sent, because gNOI has no such field.
        """
        self._require_first_mutation("Activate")
        request = os_pb2.ActivateRequest(version=version, standby_supervisor=standby, no_reboot=no_reboot)
        try:
            response = await self._call(self._os.Activate, request, timeout_s=RESPONSE_TIMEOUT_S)
        except TimeoutError:
            return CallUnknown(f"the reply to Activate is lost: no response within {RESPONSE_TIMEOUT_S:g} s")
        except grpc.aio.AioRpcError as error:
            await self._count_if_rejected(error.code().name)
            return classify_rpc_error(error, method="Activate", secrets=self._target.secrets)
        match response.WhichOneof("response"):
            case "activate_ok":
                return CallAccepted()
            case "activate_error":
                return _build_activate_rejection(response.activate_error, secrets=self._target.secrets)
        return CallUnknown("the device sent an empty response to Activate")

    def _require_first_mutation(self, method: str) -> None:
        if self._has_sent_mutation:
            raise InternalError(f"{method}: a session may send only one mutating call")
        self._has_sent_mutation = True

    async def _count_if_rejected(self, status: str) -> None:
        """Count a failed login of a call that waits for no turn, because it is long or is recorded as sent."""
        if status == UNAUTHENTICATED and self._target.turns is not None:
            await self._target.turns.count_rejection()

    async def _read[Q: Message, M: Message](self, stub: grpc.aio.UnaryUnaryMultiCallable[Q, M], request: Q) -> M:
        """Send a read call when the account allows it. A success proves nothing: a device may ignore the password."""
        async with take_turn(self._target.turns, is_gnoi=True) as turn:
            try:
                response = await self._call(stub, request, timeout_s=READ_TIMEOUT_S)
            except grpc.aio.AioRpcError as error:
                if error.code().name == UNAUTHENTICATED:
                    turn.answer = LoginAnswer.REJECTED
                raise
            turn.answer = LoginAnswer.UNPROVEN
            return response

    async def _call[Q: Message, M: Message](
        self, stub: grpc.aio.UnaryUnaryMultiCallable[Q, M], request: Q, *, timeout_s: float
    ) -> M:
        async def call() -> M:
            return await stub(request, metadata=self._target.metadata)

        return await run_with_timeout(call(), seconds=timeout_s, clock=self._clock)


@asynccontextmanager
async def open_gnoi_session(
    target: GnoiTarget, *, clock: Clock, connect_s: float = CONNECT_S, probe_s: float = PROBE_S
) -> AsyncIterator[GnoiSession]:
    """Yield a connected session.

    Raises:
        GnoiUnavailable: the connection failed; no request was sent.
        GnoiTlsRefused: the TLS handshake failed; no request was sent.
    """
    async with open_gnoi_channel(target, clock=clock, connect_s=connect_s, probe_s=probe_s) as channel:
        yield GnoiSession(channel, target, clock=clock)


class SoftwareSession(Protocol):
    """The calls of a software upgrade, over gNOI or over NETCONF and SCP. `GnoiSession` documents them."""

    async def verify(self) -> VerifyResult: ...

    async def hash_file(self, path: str, *, limiter: ByteRateLimiter) -> str: ...

    async def activate(
        self, version: str, *, standby: bool, no_reboot: bool, operation_id: str = ""
    ) -> CallOutcome: ...


class StreamingSession(SoftwareSession, Protocol):
    """A `SoftwareSession` that transfers and installs an image in one call, as gNOI does."""

    async def install(
        self, parameters: InstallParameters, content: ImageContent, *, limits: InstallLimits
    ) -> CallOutcome: ...


class SoftwareSessionFactory(Protocol):
    """Opens gNOI sessions. `GnoiClient` is the real implementation."""

    def session(self, target: GnoiTarget) -> AbstractAsyncContextManager[StreamingSession]:
        """Open a session; see `open_gnoi_session`."""
        ...


@dataclass(frozen=True, slots=True)
class GnoiClient:
    """Opens gNOI sessions over the network."""

    clock: Clock

    def session(self, target: GnoiTarget) -> AbstractAsyncContextManager[StreamingSession]:
        """Open a session; see `open_gnoi_session`."""
        return open_gnoi_session(target, clock=self.clock)


def _parse_standby(response: os_pb2.VerifyStandby, *, secrets: tuple[str, ...]) -> StandbySupervisor:
    match response.WhichOneof("state"):
        case "verify_response":
            standby = response.verify_response
            texts = (
                sanitize_text(text, secrets=secrets)
                for text in (standby.id, standby.version, standby.activation_fail_message)
            )
            return StandbySupervisor(StandbyState.READY, *texts)
        case "standby_state":
            states = {
                os_pb2.StandbyState.UNSUPPORTED: StandbyState.UNSUPPORTED,
                os_pb2.StandbyState.NON_EXISTENT: StandbyState.NON_EXISTENT,
                os_pb2.StandbyState.UNAVAILABLE: StandbyState.UNAVAILABLE,
            }
            return StandbySupervisor(states.get(response.standby_state.state, StandbyState.UNKNOWN))
    return StandbySupervisor(StandbyState.UNKNOWN)


def _build_activate_rejection(error: os_pb2.ActivateError, *, secrets: tuple[str, ...]) -> CallRejected:
    try:
        kind = os_pb2.ActivateError.Type.Name(error.type)
    except ValueError:
        kind = f"TYPE_{error.type}"
    detail = sanitize_text(error.detail, secrets=secrets) or "no details"
    return CallRejected(kind, f"the device rejected the activation: {kind}: {detail}")
