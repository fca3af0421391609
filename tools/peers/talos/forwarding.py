"""Calls with the key `node` go on to the machine that it names, once a test has said where that one is."""

from collections.abc import AsyncIterator, Awaitable, Callable
from functools import partial
from typing import Any

import grpc

from gitops_ctl.clusters.talos.talosconfig import parse_talosconfig
from gitops_ctl.clusters.talos.tunnel import Tunnel
from gitops_ctl.core.clock import SystemClock


class Forwarding(grpc.aio.ServerInterceptor):
    """`routes` holds address and talosconfig by node; the roles of that talosconfig count there, not those of the caller."""

    def __init__(self) -> None:
        self.routes: dict[str, tuple[str, bytes]] = {}

    async def intercept_service(
        self, continuation: Callable[[Any], Awaitable[Any]], handler_call_details: grpc.HandlerCallDetails
    ) -> Any:
        nodes = [str(value) for key, value in handler_call_details.invocation_metadata if key == "node"]
        if len(nodes) != 1 or nodes[0] not in self.routes:
            return await continuation(handler_call_details)
        return grpc.unary_stream_rpc_method_handler(
            partial(_forwarded, handler_call_details.method, *self.routes[nodes[0]])
        )


async def _forwarded(
    method: str, address: str, talosconfig: bytes, request: bytes, context: grpc.aio.ServicerContext
) -> AsyncIterator[bytes]:
    """Bytes there and back; on the wire a single reply is a stream of one."""
    async with (
        Tunnel(address, talosconfig=parse_talosconfig(talosconfig), clock=SystemClock()) as tunnel,
        grpc.aio.insecure_channel(tunnel.target) as channel,
    ):
        try:
            async for reply in channel.unary_stream(method)(request):
                yield reply
        except grpc.aio.AioRpcError as error:
            context.set_code(error.code())
            context.set_details(error.details() or "")
