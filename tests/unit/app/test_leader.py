"""Startup and shutdown of the manager, after a signal and after losing the Lease."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import nullcontext
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import click
import pytest

from gitops_ctl.app.controllers import run_controllers
from gitops_ctl.app.leader import run_as_leader
from gitops_ctl.app.lifecycle import run_unless_shutdown
from gitops_ctl.app.manager import prepare_cache
from gitops_ctl.cli.run.manager import build_lease_timing
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.controller import Controller, RetryIntervals
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.leader_election import LeaderElector
from gitops_ctl.kube.runtime.workqueue import WorkQueue
from tests.support.clocks import SteppedClock
from tests.support.kube.server import KubeServer, reply

LEASES = "/apis/coordination.k8s.io/v1/namespaces/system/leases"
EVENTS = "/apis/events.k8s.io/v1/namespaces/default/events"


@dataclass
class Manager:
    server: KubeServer
    clock: SteppedClock
    leader: LeaderElector
    events: EventRecorder
    asked: asyncio.Event = field(default_factory=asyncio.Event)

    async def run(self, one_pass: Callable[[str], Awaitable[None]]) -> int:
        queue: AsyncQueue[str] = AsyncQueue(WorkQueue(workers=1), clock=self.clock)
        queue.add("unit")
        controller = SimpleNamespace(
            run=Controller("test", queue, one_pass, intervals=RetryIntervals(drain_s=1e6)).run, stop=queue.close
        )
        rooms: Any = SimpleNamespace(enabled=[controller], http=nullcontext(), rendering=SimpleNamespace())
        return await run_as_leader(
            self.leader, work=partial(run_controllers, rooms), events=self.events, shutdown=self.asked
        )


@pytest.fixture
async def manager() -> AsyncIterator[Manager]:
    clock = SteppedClock()
    async with KubeServer() as server, KubeClient(server.config(), component="test", clock=clock) as client:
        lease = {"metadata": {"resourceVersion": "1"}, "spec": {"holderIdentity": "me"}}
        server.on("GET", f"{LEASES}/manager", reply(404, {"kind": "Status", "details": {"name": "manager"}}))
        server.on("POST", LEASES, reply(201, lease))
        server.on("PUT", f"{LEASES}/manager", reply(200, lease))
        server.on("POST", EVENTS, reply(201, {}))
        leader = LeaderElector(client, namespace="system", name="manager", identity="me")
        yield Manager(server, clock, leader, EventRecorder(client, instance="me", require_leader=leader.require))


@pytest.mark.parametrize("is_draining", [False, True])
async def test_H12_passes_are_cancelled_immediately_when_the_lease_is_lost(manager: Manager, is_draining: bool) -> None:
    async def one_pass(_: str) -> None:
        if is_draining:
            manager.asked.set()
            await manager.leader._client.find(f"{LEASES}/manager")
        manager.leader._step_down("held by another")
        try:
            await asyncio.Event().wait()
        finally:
            manager.leader.require()  # like a Sync that saves its Inventory

    assert await manager.run(one_pass) == 1
    assert manager.server.count("PUT", f"{LEASES}/manager") == 0


async def test_the_events_of_the_last_pass_are_sent_before_the_lease_is_released(manager: Manager) -> None:
    async def one_pass(_: str) -> None:
        manager.asked.set()
        for note in "abc":
            manager.events.emit({"metadata": {"name": "a"}}, type="Normal", reason="Pruned", action="Sync", note=note)

    assert await manager.run(one_pass) == 0
    assert [seen.path for seen in manager.server.requests[-4:]] == [EVENTS, EVENTS, EVENTS, f"{LEASES}/manager"]


async def test_a_start_that_hangs_is_called_off_by_a_signal() -> None:
    asked = asyncio.Event()

    async def hanging() -> None:
        asked.set()
        await asyncio.Event().wait()

    assert await run_unless_shutdown(asked, step=asyncio.sleep(0, "done")) == "done"
    with pytest.raises(click.exceptions.Exit) as caught:
        await run_unless_shutdown(asked, step=hanging())
    assert caught.value.exit_code == 0


@pytest.mark.parametrize("seconds", [0.0, -1.0, float("nan"), float("inf")])
def test_a_lease_duration_that_makes_no_sense_is_a_usage_error(seconds: float) -> None:
    with pytest.raises(click.UsageError, match="--lease-duration"):
        build_lease_timing(seconds)


def test_a_cache_that_cannot_be_made_is_named_with_its_option(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(BlockedError) as caught:
        prepare_cache(tmp_path / "file" / "cache")
    assert "--cache-dir" in caught.value.hint
