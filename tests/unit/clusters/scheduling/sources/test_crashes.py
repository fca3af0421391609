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
from tests.support.clocks import JumpingClock
from tests.support.clusters.scheduling.source_harness import HALL, REGION, SourceHarness, first_store, snapshot

pytestmark = pytest.mark.ci

Story = Callable[[SourceHarness], Awaitable[None]]


class KilledError(BaseException):
    """The process was killed."""


async def begin(harness: SourceHarness) -> None:
    await harness.namespace()
    for name in ("node-a", "node-b", "node-c"):
        await harness.node(name)
    await harness.config_map(snapshot({"node-a": HALL, "node-b": HALL}))
    await harness.source()


async def first(harness: SourceHarness) -> None:
    """A new source."""


async def changed(harness: SourceHarness) -> None:
    """A revision that creates, updates and deletes."""
    await harness.look()
    await harness.config_map(snapshot({"node-b": {REGION: "south"}, "node-c": HALL}, "r2"))


async def expired(harness: SourceHarness) -> None:
    """A snapshot that is missing for longer than maxStaleness."""
    await harness.look()
    await harness.config_map(None)
    harness.clock.now_s += 120


async def read_only(harness: SourceHarness) -> None:
    """A source that becomes read-only."""
    await harness.look()
    await harness.source(nodeLabels={})


async def deleted(harness: SourceHarness) -> None:
    """A source that is deleted."""
    await harness.look()
    await harness.client.delete(TOPOLOGY_SOURCE.path(name="first"))


def end(harness: SourceHarness) -> Any:
    """Return the state that must be the same on every path."""
    if harness.tree() is None:
        return harness.features
    status = {key: value for key, value in harness.status().items() if key != "mutatedNodes"}
    conditions = [(item["type"], item["status"], item["reason"]) for item in status.pop("conditions")]
    return harness.labels, status, conditions, harness.tree()["metadata"].get("finalizers")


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
        harness = SourceHarness(steady, api, clock, SchedulingOptions())
        await begin(harness)
        await scenario(harness)
        async with direct_client(api, component="tests", clock=clock, point=point) as shaky:
            harness.restart(client=shaky)
            try:
                await harness.look()
            except KilledError, GitopsError:
                assert error is not None
        harness.restart(client=steady)
        for _ in range(3):
            try:
                await harness.look()
            except Conflict:
                continue
        assert harness.writes("nodes")[3:] == []
        return end(harness), seen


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
