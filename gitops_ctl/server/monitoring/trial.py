"""Let the running supervisor send the message of `notify-test`.

The service has another user, proxy and sandbox than an administrator's shell, so only its own attempt proves anything.
The request goes over a socket in the private state directory: one line of endpoint names, and the results in return.
"""

import asyncio
import os
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from typing import Final

import msgspec

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.kube.telemetry.logs import get_logger
from gitops_ctl.notify.options import load_settings
from gitops_ctl.notify.trial import send_trial
from gitops_ctl.server.hints import format_restart_hint
from gitops_ctl.server.state import SystemDirectory

_SOCKET: Final = "test.sock"
_TIMEOUT_S: Final = 40.0

log = get_logger(__name__)


async def serve_trials(directory: SystemDirectory, *, clock: Clock) -> None:
    """Answer `request_trial` until cancelled."""

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            try:
                names = msgspec.json.decode(await reader.readline(), type=list[str])
                results = await send_trial(load_settings(directory.endpoints), names, clock=clock)
                writer.write(msgspec.json.encode(results))
            except (Refused, msgspec.MsgspecError) as error:
                log.warning("test message not sent", error=str(error))

    with _shorten_path(directory) as path:
        try:
            with closing(await asyncio.start_unix_server(answer, path)):
                await asyncio.Event().wait()
        finally:
            (directory.notifications / _SOCKET).unlink(missing_ok=True)


async def request_trial(directory: SystemDirectory, names: Sequence[str]) -> dict[str, str]:
    """Return what `send_trial` gives in the supervisor. Raises BlockedError if that does not answer."""
    try:
        async with asyncio.timeout(_TIMEOUT_S):
            with _shorten_path(directory) as path:
                reader, writer = await asyncio.open_unix_connection(path)
            with closing(writer):
                writer.write(msgspec.json.encode(names) + b"\n")
                return msgspec.json.decode(await reader.read(), type=dict[str, str])
    except (OSError, msgspec.MsgspecError) as error:
        hint = format_restart_hint(directory)
        message = "the system sends no notifications: it is stopped, hangs, or has not read its endpoints"
        raise BlockedError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(directory.path), hint=hint) from error


@contextmanager
def _shorten_path(directory: SystemDirectory) -> Iterator[str]:
    """Yield a path of the socket that fits the limit of 108 bytes, however deep the state directory is."""
    descriptor = os.open(directory.notifications, os.O_RDONLY | os.O_DIRECTORY)
    try:
        yield f"/proc/self/fd/{descriptor}/{_SOCKET}"
    finally:
        os.close(descriptor)
