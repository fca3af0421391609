"""What the watcher reports of a forge's activity, and how often it asks."""

import asyncio
from dataclasses import replace

import pytest

from gitops_ctl.core.errors import RateLimited
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.git.forge.errors import TokenRejected
from gitops_ctl.git.forge.model import ActivityMark
from gitops_ctl.git.source.checks.watcher import WATCH_S, ForgeWatcher, WatchedBranch
from tests.support.clocks import SteppedClock

SOURCE = NamespacedName("network", "main")
OTHER = NamespacedName("talos", "main")
BRANCH = WatchedBranch("https://git.example.net", "net/fabric", "main", "only-for-tests", None)
PUSH = ActivityMark("b" * 40, moves_branch=True)


class Forge:
    def __init__(self, *, hangs=False):
        self.marks = {ActivityMark("a" * 40, moves_branch=True), ActivityMark("opened", number=7)}
        self.error = None
        self.hangs = hangs
        self.requests = 0

    async def read_activity(self, branch):
        self.requests += 1
        if self.hangs:
            await asyncio.Event().wait()
        if self.error:
            raise self.error
        return frozenset(self.marks)


class Watching:
    def __init__(self):
        self.clock = SteppedClock()
        self.forge = Forge()
        self.pushes = []
        self.pulls = []
        self.watcher = ForgeWatcher(
            self.clock, on_push=self.pushes.append, on_pulls=lambda _source, numbers: self.pulls.append(numbers)
        )


@pytest.fixture
async def watching():
    """The first answer has been reported."""
    made = Watching()
    made.watcher.watch(SOURCE, BRANCH, made.forge)
    task = asyncio.create_task(made.watcher.run())
    await made.clock.advance(10)
    assert made.pushes == [SOURCE]
    made.pushes.clear()
    made.pulls.clear()
    made.forge.requests = 0
    yield made
    await cancel_tasks(task)


async def test_a_quiet_repository_costs_one_request_for_all_its_sources_and_no_poll(watching):
    watching.watcher.watch(OTHER, BRANCH, watching.forge)
    await watching.clock.advance(60)
    assert (watching.forge.requests, watching.pushes, watching.pulls) == (30, [], [])


async def test_a_push_is_reported_once_to_each_source(watching):
    watching.watcher.watch(OTHER, BRANCH, watching.forge)
    watching.forge.marks.add(PUSH)
    await watching.clock.advance(WATCH_S)
    assert sorted(watching.pushes) == [SOURCE, OTHER]
    await watching.clock.advance(60)
    assert len(watching.pushes) == 2


async def test_a_review_is_reported_three_times_and_fetches_nothing(watching):
    watching.forge.marks.add(ActivityMark("approved", number=7))
    await watching.clock.advance(WATCH_S)
    assert watching.pulls == [{7}]
    await watching.clock.advance(60)
    assert (watching.pulls, watching.pushes) == ([{7}] * 3, [])


async def test_a_forge_that_hangs_is_asked_once_and_delays_no_other(watching):
    hanging = Forge(hangs=True)
    watching.watcher.watch(OTHER, replace(BRANCH, project="net/other"), hanging)
    await watching.clock.advance(10)
    watching.forge.marks.add(PUSH)
    await watching.clock.advance(WATCH_S)
    assert (hanging.requests, watching.pushes) == (1, [SOURCE])


@pytest.mark.parametrize("error", [RateLimited("wait", retry_after_s=60), KeyError("a bug")], ids=["limit", "bug"])
async def test_after_a_failure_it_pauses_and_loses_nothing(watching, error):
    watching.forge.error = error
    await watching.clock.advance(WATCH_S)
    watching.forge.error = None
    watching.forge.marks.add(PUSH)
    await watching.clock.advance(58)
    assert watching.forge.requests == 1
    await watching.clock.advance(WATCH_S)
    assert watching.pushes == [SOURCE]


async def test_a_rejected_token_is_not_sent_again(watching):
    watching.forge.error = TokenRejected("status 401")
    await watching.clock.advance(600)
    assert (watching.forge.requests, watching.clock.sleepers) == (1, 0)


async def test_a_former_token_and_a_forgotten_source_cost_no_request(watching):
    renewed = Forge()
    watching.watcher.watch(SOURCE, replace(BRANCH, token="another"), renewed)
    await watching.clock.advance(WATCH_S)
    watching.watcher.forget(SOURCE)
    await watching.clock.advance(60)
    assert (watching.forge.requests, renewed.requests) == (0, 1)
