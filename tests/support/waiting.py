"""Wait in real time for a condition, with a deadline instead of a fixed sleep."""

import asyncio
import inspect
import time
from collections.abc import Callable, Iterator
from typing import Any


async def until(
    condition: Callable[[], Any], *, what: str = "", timeout_s: float = 60.0, holds: Callable[[Any], object] = bool
) -> Any:
    """Return the first true result of `condition`, which may be a coroutine function.

    With `holds`, return the first result that it accepts. A failure names `what` and shows the last result.
    """
    result = None
    try:
        async with asyncio.timeout(timeout_s) as deadline:
            for pause_s in generate_pauses_s():
                answer = condition()
                result = await answer if inspect.isawaitable(answer) else answer
                if holds(result):
                    return result
                await asyncio.sleep(pause_s)
    except TimeoutError:
        # A timeout of the condition itself is not this deadline.
        if not deadline.expired():
            raise
    raise _build_failure(what or condition, timeout_s, result)


def block_until(
    condition: Callable[[], Any], *, what: str = "", timeout_s: float = 30.0, holds: Callable[[Any], object] = bool
) -> Any:
    """Do what `until` does, in a synchronous test."""
    deadline_s = time.monotonic() + timeout_s
    pauses_s = generate_pauses_s()
    while True:
        result = condition()
        assert not inspect.isawaitable(result), "an awaitable is always true: use `until`"
        if holds(result):
            return result
        if time.monotonic() > deadline_s:
            raise _build_failure(what or condition, timeout_s, result)
        time.sleep(next(pauses_s))


def generate_pauses_s() -> Iterator[float]:
    """Yield the pauses between two checks. They grow, because each check may be a request."""
    pause_s = 0.02
    waited_s = 0.0
    while True:
        yield pause_s
        waited_s += pause_s
        pause_s = min(pause_s * 1.3, max(0.1, waited_s / 15), 0.5)


def _build_failure(what: object, timeout_s: float, last: object) -> AssertionError:
    return AssertionError(f"not within {timeout_s:g} s: {what}; last result: {last!r}")
