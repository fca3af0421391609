"""After a crash or a lost reply at any request, the next reconcile reaches the same state as an undisturbed one."""

from collections.abc import Awaitable, Callable
from typing import Any

import pytest

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.errors import Conflict, GitopsError, ReplyLost
from gitops_ctl.kube.request import ApiRequest
from gitops_ctl.kube.resources import TOPOLOGY_SOURCE
from tests.doubles.apiserver import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clusters.scheduling.source_harness import HALL, REGION, SourceHarness, first_store, snapshot
from tests.support.kube.clocks import JumpingClock

Story = Callable[[SourceHarness], Awaitable[None]]


class KilledError(BaseException):
    """The process was killed."""


async def begin(bench: SourceHarness) -> None:
    await bench.namespace()
    for name in ("node-a", "node-b", "node-c"):
        await bench.node(name)
    await bench.config_map(snapshot({"node-a": HALL, "node-b": HALL}))
    await bench.source()


async def first(bench: SourceHarness) -> None:
    """A new source."""


async def changed(bench: SourceHarness) -> None:
    """A revision that creates, updates and deletes."""
    await bench.look()
    await bench.config_map(snapshot({"node-b": {REGION: "south"}, "node-c": HALL}, "r2"))


async def expired(bench: SourceHarness) -> None:
    """A snapshot that is missing for longer than maxStaleness."""
    await bench.look()
    await bench.config_map(None)
    bench.clock.now_s += 120


async def read_only(bench: SourceHarness) -> None:
    """A source that becomes read-only."""
    await bench.look()
    await bench.source(nodeLabels={})


async def deleted(bench: SourceHarness) -> None:
    """A source that is deleted."""
    await bench.look()
    await bench.client.delete(TOPOLOGY_SOURCE.path(name="first"))


def end(bench: SourceHarness) -> Any:
    """Return the state that must be the same on every path."""
    if bench.tree() is None:
        return bench.features
    status = {key: value for key, value in bench.status().items() if key != "mutatedNodes"}
    conditions = [(item["type"], item["status"], item["reason"]) for item in status.pop("conditions")]
    return bench.labels, status, conditions, bench.tree()["metadata"].get("finalizers")


async def run(scenario: Story, at: int, side: str, error: Exception | KilledError | None) -> tuple[Any, int]:
    """Return the final state and the number of requests that the disturbed reconcile made."""
    api, clock, seen = ApiServer(seed=7), JumpingClock(), 0
    api.restore(first_store())

    def point(_call: ApiRequest, now: str) -> None:
        nonlocal seen
        seen += now == "before"
        if error is not None and seen == at and now == side:
            raise error

    async with direct_client(api, component="tests", clock=clock) as steady:
        bench = SourceHarness(steady, api, clock, SchedulingOptions())
        await begin(bench)
        await scenario(bench)
        async with direct_client(api, component="tests", clock=clock, point=point) as shaky:
            bench.restart(client=shaky)
            try:
                await bench.look()
            except (KilledError, GitopsError):
                assert error is not None
        bench.restart(client=steady)
        for _ in range(3):
            try:
                await bench.look()
            except Conflict:
                continue
        assert bench.writes("nodes")[3:] == []
        return end(bench), seen


@pytest.mark.slow
@pytest.mark.parametrize(
    "scenario", [first, changed, expired, read_only, deleted], ids=lambda scenario: scenario.__name__
)
@pytest.mark.parametrize("error", [KilledError(), ReplyLost("no reply")], ids=["killed", "reply lost"])
async def test_guarantee_07_a_reconcile_that_ends_at_any_request_is_finished_by_the_next(scenario, error):
    desired, requests = await run(scenario, 0, "before", None)
    assert requests >= 3
    for at in range(1, requests + 1):
        for side in ("before", "after"):
            assert (await run(scenario, at, side, error))[0] == desired, (at, side)
