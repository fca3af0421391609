"""A simulated process: a client whose requests and events are I/O points, and tasks that a crash cancels."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any, Protocol

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import Conflict, ReplyLost, Unavailable
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import ApiRequest, KubeClientLimits
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clusters.operations.simulation.streams import FaultyStreams
from tests.support.simulation.environment import AWAY_S, LATE_S
from tests.support.simulation.faults import WRITES, Crash, FaultPlan, Kind, Side


class Watching(Protocol):
    """The part of the invariant checker that a process tells who is writing."""

    writer: str
    broken: list[str]
    last_write_s: float


class Around(Protocol):
    """The environment of a process.

    Attributes:
        server_back_s: until then the API server does not answer.
    """

    server_back_s: float

    @property
    def api(self) -> ApiServer: ...

    @property
    def plan(self) -> FaultPlan: ...

    @property
    def rules(self) -> Watching: ...

    @property
    def clock(self) -> Clock: ...


class Process[W: Around]:
    """A simulated process. Once `dead` is set, it has no further effects."""

    def __init__(self, harness: W, *, name: str, clock: Clock | None = None) -> None:
        self.dead = False
        self._harness = harness
        self._name = name
        self._clock = clock or harness.clock
        self._tasks: list[asyncio.Task[Any]] = []
        self.client = self._make_client(component=name)

    def _make_client(self, *, component: str, limits: KubeClientLimits | None = None) -> KubeClient:
        client: Any = direct_client(
            self._harness.api, component=component, clock=self._clock, point=self.point, limits=limits
        )
        client._transport._streams = FaultyStreams(self._harness.api, self._harness.plan, late_s=LATE_S)
        client.create_dedicated = self._make_client
        made: KubeClient = client
        return made

    def point(self, call: ApiRequest, side: str) -> None:
        """Before or after the effect of a request."""
        harness = self._harness
        harness.rules.writer = "story"
        self.pass_by(call.subject, Side(side))
        if side == "before" and call.verb in WRITES:
            harness.rules.writer = self._name
            if "/leases" not in call.path:
                harness.rules.last_write_s = harness.clock.boot_s()

    def pass_by(self, name: str, side: Side) -> None:
        """One side of one I/O point; raises what happens there."""
        if self.dead:
            raise Crash(name)
        harness = self._harness
        if side is Side.BEFORE and harness.clock.boot_s() < harness.server_back_s:
            raise Unavailable("the server is away", subject=name)
        match harness.plan.pass_by(name, side, state=f"{self._name} {harness.api.store.version}"):
            case Kind.CRASH:
                self.dead = True
                raise Crash(name)
            case Kind.LOST:
                raise ReplyLost("no answer", subject=name)
            case Kind.CONFLICT:
                raise Conflict("the object has been modified", subject=name)
            case Kind.AWAY:
                harness.server_back_s = harness.clock.boot_s() + AWAY_S
                raise Unavailable("the server is away", subject=name)

    def start(self) -> None:
        """Begin to work."""
        raise NotImplementedError

    async def end(self) -> None:
        """Throw away what still runs."""
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def run(self, work: Callable[[], Awaitable[None]]) -> None:
        """Do this until it ends or dies."""

        async def guarded() -> None:
            try:
                async with self.client:
                    await work()
            except Crash:
                self.dead = True
            except Exception as error:
                self._harness.rules.broken.append(f"{self._name} ended with {error!r}")

        self._tasks.append(asyncio.create_task(guarded(), name=self._name))
