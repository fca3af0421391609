"""The clocks that tests inject. The one that follows a virtual event loop is in tests/support/simulation/loop.py."""

import asyncio
import heapq
import math
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from gitops_ctl.core.clock import Clock, SystemClock

_BEGIN = datetime(2026, 1, 1, tzinfo=UTC)


class JumpingClock:
    """`sleep` advances the clock immediately and records its duration. The wall clock can be set freely."""

    def __init__(self, *, wall: datetime | None = None) -> None:
        self.now_s = 1000.0
        self.wall_offset = timedelta()
        self.slept: list[float] = []
        if wall is not None:
            self.wall_offset = wall - self.wall()

    def boot_s(self) -> float:
        return self.now_s

    def wall(self) -> datetime:
        return _BEGIN + timedelta(seconds=self.now_s) + self.wall_offset

    async def sleep(self, seconds: float) -> None:
        self.slept.append(seconds)
        self.now_s += max(0.0, seconds)
        await asyncio.sleep(0)


class SteppedClock(JumpingClock):
    """Sleepers wait until the test moves the time with `advance`."""

    def __init__(self) -> None:
        super().__init__()
        self._sleepers: list[tuple[float, int, asyncio.Future[None]]] = []
        self._number = 0

    async def sleep(self, seconds: float) -> None:
        if seconds <= 0:
            await asyncio.sleep(0)
            return
        self._number += 1
        future = asyncio.get_running_loop().create_future()
        heapq.heappush(self._sleepers, (self.now_s + seconds, self._number, future))
        await future

    @property
    def sleepers(self) -> int:
        return sum(1 for _, _, future in self._sleepers if not future.done())

    async def advance(self, seconds: float, *, settle: int = 20) -> None:
        """Advance, waking each sleeper at its due time. Tasks get `settle` loop iterations after each."""
        end_s = self.now_s + seconds
        await self.settle(settle)
        while self._sleepers and self._sleepers[0][0] <= end_s:
            due_s, _, future = heapq.heappop(self._sleepers)
            self.now_s = max(self.now_s, due_s)
            if not future.done():
                future.set_result(None)
                await self.settle(settle)
        self.now_s = end_s
        await self.settle(settle)

    async def settle(self, rounds: int = 20) -> None:
        for _ in range(rounds):
            await asyncio.sleep(0)


class GatedClock(JumpingClock):
    """Starts at the time of `like`, and skips sleeps below `poll_s`. A longer one lasts until the test sets `look`.

    Without `look` it never ends. A simulation needs that: it outlives its event loops, and an event belongs to one.
    """

    def __init__(self, like: JumpingClock, *, poll_s: float, look: asyncio.Event | None = None) -> None:
        super().__init__()
        self.now_s = like.now_s
        self.wall_offset = like.wall_offset
        self.look = look
        self._poll_s = poll_s

    async def sleep(self, seconds: float) -> None:
        if seconds < self._poll_s:
            await super().sleep(seconds)
            return

        look = self.look or asyncio.Event()
        await look.wait()
        look.clear()


class TickingClock(JumpingClock):
    """Follows the loop's time, and skips sleeps."""

    def boot_s(self) -> float:
        return self.now_s + asyncio.get_running_loop().time()


@dataclass
class ShiftedClock:
    """A running clock with offsets that a test can change.

    Attributes:
        wall_s: is added to the wall time.
        ahead_s: is added to the monotonic time.
        longest_sleep_s: cuts longer sleeps short.
    """

    base: Clock = field(default_factory=SystemClock)
    wall_s: float = 0.0
    ahead_s: float = 0.0
    longest_sleep_s: float = math.inf

    def boot_s(self) -> float:
        return self.base.boot_s() + self.ahead_s

    def wall(self) -> datetime:
        return self.base.wall() + timedelta(seconds=self.wall_s)

    async def sleep(self, seconds: float) -> None:
        await self.base.sleep(min(seconds, self.longest_sleep_s))
