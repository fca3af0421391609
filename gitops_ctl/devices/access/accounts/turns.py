"""How a transport asks for its turn to send a password, and reports the answer.

It asks when it is connected and has verified the server. So a device that is unreachable delays no other.
"""

import threading
from collections.abc import AsyncIterator, Iterator
from concurrent.futures import wait
from contextlib import asynccontextmanager, contextmanager
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Unavailable
from gitops_ctl.devices.access.accounts.model import LoginAnswer, LoginTurn, LoginTurns

_ABORT_POLL_S: Final = 0.2
_REPORT_S: Final = 5.0


class LoginHeld(BlockedError):
    """The password was not sent, because one more failure could lock the account."""

    code = ErrorCode.DEVICE_CREDENTIAL_REFUSED
    is_rejected_here = False
    """This device is among those that have rejected the password."""


@asynccontextmanager
async def take_turn(turns: LoginTurns | None, *, is_gnoi: bool = False) -> AsyncIterator[LoginTurn]:
    """Wait until a password may be sent, and report the answer after the block. Raises LoginHeld or Unavailable."""
    if turns is None:
        yield LoginTurn()
        return

    turn = await turns.begin(is_gnoi=is_gnoi)
    try:
        yield turn
    finally:
        await turns.finish(turn)


@contextmanager
def take_turn_in_thread(turns: LoginTurns | None, aborted: threading.Event) -> Iterator[LoginTurn]:
    """Like `take_turn`, for the thread of an SSH connection."""
    if turns is None:
        yield LoginTurn()
        return

    begun = turns.submit(turns.begin())
    while not wait([begun], _ABORT_POLL_S).done:
        if aborted.is_set() and begun.cancel():
            raise Unavailable("the connection attempt was aborted", code=ErrorCode.NETCONF_UNAVAILABLE)

    turn = begun.result()
    try:
        yield turn
    finally:
        finished = turns.submit(turns.finish(turn))
        if turn.is_announced or turn.answer is LoginAnswer.REJECTED:
            wait([finished], _REPORT_S)  # a command may exit next
