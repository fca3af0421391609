"""Subscribes to samples of a device. `Subscribe` is the only call, so nothing can be written."""

import asyncio
from collections.abc import AsyncGenerator, Callable
from contextlib import suppress
from typing import Final, TypeAlias

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.accounts.model import LoginAnswer
from gitops_ctl.devices.access.accounts.turns import take_turn
from gitops_ctl.devices.access.gnmi.model import GnmiPath, Sample, SubscriptionRequest
from gitops_ctl.devices.access.gnmi.samples import list_samples
from gitops_ctl.devices.access.gnoi.channel import GnoiUnavailable, open_gnoi_channel
from gitops_ctl.devices.access.gnoi.errors import UNAUTHENTICATED, build_read_error, build_response_error
from gitops_ctl.devices.access.gnoi.libraries import gnmi_pb2, gnmi_pb2_grpc, grpc
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.timeouts import run_with_timeout

_FIRST_REPLY_S: Final = 30.0
_MAX_REPLY_BYTES: Final = 16 * 2**20

SampleSource: TypeAlias = Callable[[GnoiTarget, SubscriptionRequest], AsyncGenerator[list[Sample]]]


async def subscribe(target: GnoiTarget, request: SubscriptionRequest, *, clock: Clock) -> AsyncGenerator[list[Sample]]:
    """Yield the numbers of each reply, also if it has none. The caller closes the generator.

    Raises:
        GitopsError: the stream could not start, or has ended. It never ends without an error.
    """
    async with open_gnoi_channel(target, clock=clock, max_reply_bytes=_MAX_REPLY_BYTES) as channel:
        call = None
        try:
            async with take_turn(target.turns, is_gnoi=True) as turn:
                call = gnmi_pb2_grpc.gNMIStub(channel).Subscribe(metadata=target.metadata)
                try:
                    reply = await run_with_timeout(_start(call, request), seconds=_FIRST_REPLY_S, clock=clock)
                except grpc.aio.AioRpcError as error:
                    if error.code().name == UNAUTHENTICATED:
                        turn.answer = LoginAnswer.REJECTED
                    raise
                # A device that checks only the client's certificate ignores the password.
                turn.answer = LoginAnswer.UNPROVEN

            while isinstance(reply, gnmi_pb2.SubscribeResponse):
                yield list(list_samples(reply.update))
                reply = await call.read()
        except TimeoutError:
            message = f"Subscribe: the device did not respond within {_FIRST_REPLY_S:g} s"
            raise GnoiUnavailable(message, subject=str(target)) from None
        except grpc.aio.AioRpcError as error:
            raise build_read_error(error, method="Subscribe", subject=str(target), secrets=target.secrets) from None
        except ValueError as error:
            raise build_response_error(f"Subscribe: {error}", subject=str(target)) from None
        finally:
            if call is not None:
                call.cancel()
    raise GnoiUnavailable("Subscribe: the device ended the stream", subject=str(target))


async def _start(
    call: grpc.aio.StreamStreamCall[gnmi_pb2.SubscribeRequest, gnmi_pb2.SubscribeResponse],
    request: SubscriptionRequest,
) -> object:
    """Send the request, and return the first reply. The request stream stays open: closing it ends the call."""
    # A write fails if the device has refused the call already. The read then has the reason.
    with suppress(asyncio.InvalidStateError, grpc.aio.AioRpcError):
        await call.write(_build_request(request))
    return await call.read()


def _build_request(request: SubscriptionRequest) -> gnmi_pb2.SubscribeRequest:
    subscriptions = [
        gnmi_pb2.Subscription(
            path=_build_path(path, request.origin),
            mode=gnmi_pb2.SAMPLE,
            sample_interval=round(request.interval_s * 1e9),
        )
        for path in request.paths
    ]
    # Every release of IOS XE has this encoding. PROTO came later.
    subscription_list = gnmi_pb2.SubscriptionList(
        subscription=subscriptions, mode=gnmi_pb2.SubscriptionList.STREAM, encoding=gnmi_pb2.JSON_IETF
    )
    return gnmi_pb2.SubscribeRequest(subscribe=subscription_list)


def _build_path(path: GnmiPath, origin: str) -> gnmi_pb2.Path:
    """Choose the origin as Cisco's client does: https://github.com/cisco-ie/cisco-gnmi-python, `xe.py`."""
    elements = [gnmi_pb2.PathElem(name=element.name, key=dict(element.keys)) for element in path]
    return gnmi_pb2.Path(origin=origin or ("rfc7951" if ":" in path[0].name else "openconfig"), elem=elements)
