"""The checks before a simulated gNOI call: the switch is provisioned, and the caller's login is right."""

import time
from typing import Any

import grpc

from gitops_ctl.lab.simulators.iosxe.state import DeviceFile

_REPLY_FLUSH_S = 0.1
"""Time between the end of a call in gRPC and the last byte of its reply on the wire."""


class CallGuard:
    """Counts and authenticates gNOI calls, and tracks the replies that a reboot must not cut off.

    `login` is the required user name and password, or None.
    """

    def __init__(self, file: DeviceFile, *, login: tuple[str, str] | None) -> None:
        self._file = file
        self._login = login
        self.calls: dict[str, int] = {}
        self.metadata: set[str] = set()
        """Metadata keys received in any call."""
        self._replying: set[int] = set()
        self._replied_s = -_REPLY_FLUSH_S

    def begin_reply(self, context: Any) -> None:
        """Mark a gRPC call as replying, so that a reboot leaves the switch reachable until the reply is sent."""
        self._replying.add(id(context))
        context.add_done_callback(lambda _: self.end_reply(context))

    def end_reply(self, context: Any) -> None:
        """Record that the reply to a gRPC call was sent, or never will be, so that a reboot may cut the connection."""
        if id(context) in self._replying:
            self._replying.discard(id(context))
            self._replied_s = time.monotonic()

    @property
    def is_replying(self) -> bool:
        return bool(self._replying) or time.monotonic() < self._replied_s + _REPLY_FLUSH_S

    async def enter(self, method: str, context: Any, *, needs_identity: bool = True) -> None:
        self.calls[method] = self.calls.get(method, 0) + 1
        metadata = dict(context.invocation_metadata())
        self.metadata |= set(metadata)
        if needs_identity and not self._file.read()["provisioned"]:
            # Code and text: internal/drivers/iosxe/gnoi/os.go of cisco-open/cisco-virtual-kubelet.
            await context.abort(grpc.StatusCode.FAILED_PRECONDITION, "Device has not been provisioned")
        if self._login is not None and (metadata.get("username"), metadata.get("password")) != self._login:
            await context.abort(grpc.StatusCode.UNAUTHENTICATED, "authentication failed")
