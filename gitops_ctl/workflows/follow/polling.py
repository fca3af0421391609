"""The loop with which `follow` reads a commit, a rollout or a migration until it has ended."""

import math
from collections.abc import Awaitable, Callable
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import TransientError

OUTAGE_S: Final = 120.0
"""How long the server may be away, as for a restart. The devices go on without us, so a failed read is no result."""


async def poll_until[T](
    clock: Clock,
    read: Callable[[], Awaitable[T]],
    is_done: Callable[[T], bool],
    *,
    timeout_s: float | None,
    get_interval_s: Callable[[T], float] = lambda _state: 1.0,
) -> T:
    """Read until `is_done` accepts a state or the time is up, and return that state. None is no limit.

    `is_done` sees every state, so it can report progress.

    Raises:
        TransientError: the server stayed away, or is away when the time is up.
    """
    read_s = clock.boot_s()
    deadline_s = read_s + (math.inf if timeout_s is None else timeout_s)
    while True:
        try:
            state = await read()
        except TransientError:
            if clock.boot_s() >= min(deadline_s, read_s + OUTAGE_S):
                raise
            await clock.sleep(1.0)
            continue

        read_s = clock.boot_s()
        if is_done(state) or read_s >= deadline_s:
            return state
        await clock.sleep(get_interval_s(state))
