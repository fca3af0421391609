"""Simulate the GitSource and Sync controllers on virtual time, with faults at I/O points.

A `SyncSimulation` holds the durable state: the store, the repository, the clones and the clock. An `Image` is one
manager process with its in-memory state. A crash discards the image, and the next one starts from the durable state.
"""

import asyncio
import json
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from gitops_ctl.app.controllers import build_controllers, run_controllers
from gitops_ctl.core.errors import Conflict, ReplyLost, Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import ApiRequest, KubeClientLimits
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.leader_election import LeaderElector
from tests.doubles.apiserver.api import ApiServer, Snapshot
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.apiserver.request import Request
from tests.doubles.apiserver.streams import Streams
from tests.support.simulation.faults import WRITES, Crash, FaultPlan, Kind, Side
from tests.support.simulation.git import SignedCommits, SimulatedGit
from tests.support.simulation.invariants import SILENT, SyncInvariants
from tests.support.simulation.loop import LoopClock

NAMESPACE, SOURCE = "lab", "network"
AWAY_S = 20.0
"""How long the server stays away: longer than the client is patient."""

LATE_S = 3.0
STOPPED_S = 25.0
"""How long a process stands still: another one has the Lease then, and the drain deadline of this one is not over."""

QUIET_S = 65.0
"""Time without writes after which the simulation counts as idle. Every requeue is shorter."""

LONG_QUIET_S = 700.0
DEADLINE_S = 1500.0


class Broken(AssertionError):
    """An invariant was violated, or the scenario did not finish."""


class _Events(Streams):
    """Watches whose events are I/O points: they may be duplicated, or delayed relative to other watches."""

    def __init__(self, api: ApiServer, plan: FaultPlan) -> None:
        super().__init__(api)
        self._plan = plan

    async def events(self, watch: Any, query: Mapping[str, str], *, fault: Any = None) -> AsyncIterator[Any]:
        async for event in super().events(watch, query, fault=fault):
            if event["type"] == "BOOKMARK":
                yield event
                continue
            metadata = event["object"]["metadata"]
            name = f"event {event['type']} {event['object']['kind']} {metadata.get('namespace', '')}/{metadata['name']}"
            kind = self._plan.pass_by(name, Side.BEFORE, state="")
            if kind is Kind.LATE:
                await asyncio.sleep(LATE_S)
            yield event
            if kind is Kind.REPEATED:
                yield event


@dataclass
class SyncSimulation:
    """The state that outlives a process."""

    signed_commits: SignedCommits
    api: ApiServer
    directory: Path
    plan: FaultPlan
    rules: SyncInvariants
    tip: str
    clock: LoopClock = field(default_factory=LoopClock)
    leased: bool = False
    image: Image | None = None
    standby: Image | None = None
    deaths: int = 0
    _server_back_s: float = 0.0

    # -- the scenario actions ----------------------------------------------------------------------------------------

    def push(self, name: str) -> None:
        """Move the branch, and notify the controller as a webhook does."""
        self.tip = self.signed_commits.commits[name]
        for image in (self.image, self.standby):
            if image is not None:
                image.poke()

    def push_later(self, name: str, *, seconds: float) -> None:
        asyncio.get_running_loop().call_later(seconds, self.push, name)

    def ask(self, method: str, path: str, body: Any = None, *, media: str = "application/json", **query: str) -> Any:
        """A request of a person with all rights."""
        self.rules.writer = "story"
        data = json.dumps(body).encode() if body is not None else b""
        headers = {"content-type": media, "accept": "application/json", "user-agent": "story"}
        response = self.api.handle(Request(method, path, query, headers, data))
        if response.code >= 300:
            raise AssertionError(f"{method} {path}: {response.code} {response.body}")
        return response.body

    def merge(self, path: str, patch: Any) -> None:
        self.ask("PATCH", path, patch, media="application/merge-patch+json")

    # -- points ------------------------------------------------------------------------------------------------------

    def pass_by(self, name: str, side: Side, image: Image) -> None:
        """One side of one I/O point of a process; raises what happens there."""
        if image.dead:
            raise Crash(name)
        if side is Side.BEFORE and self.clock.boot_s() < self._server_back_s and not name.startswith("git"):
            raise Unavailable("the server is away", subject=name)
        match self.plan.pass_by(name, side, state=""):
            case Kind.CRASH:
                image.die()
                raise Crash(name)
            case Kind.LOST:
                raise ReplyLost("no answer", subject=name)
            case Kind.CONFLICT:
                raise Conflict("the object has been modified", subject=name)
            case Kind.AWAY:
                self._server_back_s = self.clock.boot_s() + AWAY_S
                raise Unavailable("the server is away", subject=name)

    # -- time --------------------------------------------------------------------------------------------------------

    async def start(self) -> None:
        """Start a process; with `leased`, one that has the Lease and one that waits for it."""
        self.image = Image(self, identity="first" if self.leased else "")
        self.image.start()
        if self.leased:
            await asyncio.sleep(1.0)
            self.standby = Image(self, identity="second")
            self.standby.start()

    async def stop(self) -> None:
        """Discard every process and its tasks, so that they have no further effects."""
        for image in (self.standby, self.image):
            if image is not None:
                image.die()
        current = asyncio.current_task()
        while left := [task for task in asyncio.all_tasks() if task is not current]:
            for task in left:
                task.cancel()
            await asyncio.wait(left, timeout=1.0)
        self.image = self.standby = None

    async def rest(self, *, reached: Callable[[], bool], quiet_s: float = QUIET_S) -> None:
        """Let the time run until gitops-ctl is silent in the state that is waited for; dead processes are replaced.

        Raises:
            Broken: a rule did not hold, or the deadline is over.
        """
        end_s = self.clock.boot_s() + DEADLINE_S
        self.rules.last_write_s = self.clock.boot_s()
        while True:
            await asyncio.sleep(1.0)
            if self.rules.broken:
                raise Broken("\n".join(self.rules.broken[:5]))
            if self.image is not None and self.image.dead:
                self.deaths += 1
                await self.stop()
                await self.start()
            self.rules.writer = "story"
            self.api.collect()
            self.api._hidden.clear()  # a new definition is served within a second, whether or not anybody asks
            now_s = self.clock.boot_s()
            if now_s - self.rules.last_write_s >= quiet_s and reached():
                return
            if now_s >= end_s:
                raise Broken("no progress: the end was not reached, or the product never stops writing")

    def summary(self) -> dict[str, Any]:
        """Return the state without values that differ between runs: UIDs, versions and times."""
        return {
            f"{collection[1]} {key[0]}/{key[1]}": _plain(obj)
            for collection, key, obj in self.api.store.everything()
            if collection not in SILENT and obj["kind"] not in ("Event", "CustomResourceDefinition")
        }


class Image:
    """One manager process: client, controllers and Events. After `die`, it has no further effects."""

    def __init__(self, harness: SyncSimulation, *, identity: str = "") -> None:
        """With an identity it leads by a Lease, else always."""
        self.dead = False
        self._awake_s = 0.0
        self._harness = harness
        self._tasks: list[asyncio.Task[Any]] = []
        self.client = self._make_client()
        git = SimulatedGit(
            harness.signed_commits,
            tip=lambda: harness.tip,
            point=lambda name, side: harness.pass_by(name, Side(side), self),
        )
        self.events = EventRecorder(self.client, instance=f"process-{harness.deaths}")
        self.leader = (
            LeaderElector(self.client, namespace=NAMESPACE, name="manager", identity=identity) if identity else None
        )
        require = self.leader.require if self.leader is not None else _always
        directory = harness.directory / (identity or "only")
        self.rooms = build_controllers(
            self.client, cache=directory, events=self.events, require_leader=require, allow_file=True, git=git
        )

    def _make_client(self, *, component: str = "simulated", limits: KubeClientLimits | None = None) -> KubeClient:
        harness = self._harness

        def point(call: ApiRequest, side: str) -> None:
            if side == "before":
                harness.rules.asked(harness.clock.boot_s())
            harness.rules.writer = "story"
            harness.pass_by(call.subject, Side(side), self)
            if side == "before":
                harness.rules.writer = "product"
                harness.rules.replaced = self.leader is not None and self.leader.lost.is_set()
                if call.verb not in ("get", "list", "watch") and "/leases" not in call.path:
                    harness.rules.last_write_s = harness.clock.boot_s()

        client: Any = direct_client(harness.api, component=component, clock=harness.clock, point=point, limits=limits)
        exchange = client._transport
        exchange._streams = _Events(harness.api, harness.plan)
        send = exchange._send_once

        async def once(call: ApiRequest, authorization: str) -> bytes:
            name = f"sending {call.subject}"
            writes = call.verb in WRITES and "/leases" not in call.path
            if writes and harness.plan.pass_by(name, Side.BEFORE, state="") is Kind.STOPPED:
                self._awake_s = harness.clock.boot_s() + STOPPED_S
            await harness.clock.sleep(self._awake_s - harness.clock.boot_s())
            return await send(call, authorization)  # type: ignore[no-any-return]

        exchange._send_once = once
        client.create_dedicated = self._make_client
        made: KubeClient = client
        return made

    def start(self) -> None:
        self._tasks = [
            asyncio.create_task(self._run(), name="process"),
            asyncio.create_task(self.events.run(), name="events"),
        ]

    async def _run(self) -> None:
        try:
            async with self.client, self.rooms.syncs:
                await (run_controllers(self.rooms, until=()) if self.leader is None else self._lead(self.leader))
        except Unavailable:
            self.die()  # the manager exits before it has begun, and is started again
        except Exception as error:
            self._harness.rules.broken.append(f"the process ended with {error!r}")

    async def _lead(self, leader: LeaderElector) -> None:
        """Wait for the Lease, and work while it is held."""
        holding = asyncio.create_task(leader.run(), name="lease")
        leading = asyncio.create_task(leader.leading.wait(), name="leading")
        await asyncio.wait([holding, leading], return_when=asyncio.FIRST_COMPLETED)
        if leading.done():
            await run_controllers(self.rooms, until=[holding])
        leading.cancel()

    def poke(self) -> None:
        self.rooms.sources.request_poll(NamespacedName(NAMESPACE, SOURCE))

    def die(self) -> None:
        self.dead = True


_UNSTABLE = frozenset(
    [
        "uid",
        "resourceVersion",
        "creationTimestamp",
        "managedFields",
        "generation",
        "deletionTimestamp",
        "lastTransitionTime",
        "at",
        "since",
        "firstSeenAt",
        # A removal is reported once; a process that died meanwhile reports only what remained.
        "lastPrune",
    ]
)


def _always() -> None:
    """Leadership is not part of the scenario."""


def _plain(value: Any) -> Any:
    if isinstance(value, Mapping):
        return {name: _plain(member) for name, member in value.items() if name not in _UNSTABLE}
    return [_plain(item) for item in value] if isinstance(value, list) else value


def new_simulation(
    signed_commits: SignedCommits, snapshot: Snapshot, *, directory: Path, plan: FaultPlan, seed: int, **more: Any
) -> SyncSimulation:
    """A simulation that goes on from a snapshot of its store; `seed` differs from those before it, so that no uid comes twice."""
    clock = LoopClock()
    api = ApiServer(seed=seed, now=clock.wall)
    api.restore(snapshot)
    tip = more.pop("tip")
    rules = SyncInvariants(api.store, signed_commits, **more)
    rules.begin()
    return SyncSimulation(signed_commits, api, directory, plan, rules, tip, clock)
