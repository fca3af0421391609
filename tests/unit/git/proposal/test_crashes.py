"""A crash at any I/O operation still ends with one pull request, one commit and one push."""

import random
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.git.proposal.model import ProposalRecord
from tests.support.core.repository.keys import SshKey
from tests.support.git.proposal.harness import ADD, REPLACE, Crash, ProposalHarness, require_one_of_everything

Point = tuple[str, str]
WRITES = ("push", "create", "record", "close", "put_comment", "reopen")


class CrashTrigger:
    """Allows `left` I/O points, crashes at the next one, and counts them all."""

    def __init__(self, left: int = 10**9, ends: type[Exception] = Crash) -> None:
        self.left = left
        self.ends = ends
        self.seen: list[Point] = []

    def __call__(self, call: str, when: str) -> None:
        self.seen.append((call, when))
        if len(self.seen) > self.left:
            raise self.ends(f"{when} {call}")


async def points_of(harness: ProposalHarness) -> list[Point]:
    """Return the I/O points of one reconcile, after which another changes nothing."""
    fuse = CrashTrigger()
    harness.watch(fuse)
    await harness.run()
    return fuse.seen


async def crash_at(harness: ProposalHarness, place: int) -> None:
    """Crash one process at that point, and let the next one continue."""
    harness.watch(CrashTrigger(place))
    with pytest.raises(Crash):
        await harness.run()
    harness.restart()
    harness.watch(lambda _call, _when: None)
    await harness.settle()


@pytest.mark.slow
async def test_a_crash_at_every_step_ends_with_one_pull_request_one_commit_and_one_push(tmp_path: Path, key: SshKey):
    points = await points_of(ProposalHarness.make(tmp_path / "dry", key=key))
    assert {call for call, _ in points} >= {
        "find_open",
        "find_by_marker",
        "fetch",
        "resolve",
        "record",
        "push",
        "create",
    }
    for place in range(len(points)):
        harness = ProposalHarness.make(tmp_path / str(place), key=key)
        await crash_at(harness, place)
        where = f"crash at {points[place]}"
        require_one_of_everything(harness, where)
        assert harness.status.number == 1, where


@pytest.mark.slow
async def test_a_crash_while_a_changed_request_is_rebuilt_leaves_one_of_everything(tmp_path: Path, key: SshKey):
    async def ready(name: str) -> ProposalHarness:
        harness = ProposalHarness.make(tmp_path / name, key=key)
        await harness.settle()
        harness.edits = (REPLACE, ADD)
        return harness

    points = await points_of(await ready("dry"))
    for place in (place for place, (call, _) in enumerate(points) if call in (*WRITES, "update")):
        harness = await ready(str(place))
        await crash_at(harness, place)
        where = f"crash at {points[place]}"
        require_one_of_everything(harness, where, pushes=2)
        assert "k8sServicePort" in harness.forge.pulls[1].body, where


@pytest.mark.slow
async def test_a_hundred_runs_with_crashes_anywhere_end_with_one_pull_request_one_commit_and_one_push(
    tmp_path: Path, key: SshKey
):
    harness = ProposalHarness.make(tmp_path, key=key)
    draw = random.Random(11)
    ended = 0
    for _ in range(100):
        harness.watch(CrashTrigger(draw.randrange(24)))
        try:
            await harness.run()
        except Crash:
            ended += 1
            harness.restart()
    assert ended > 20
    harness.watch(lambda _call, _when: None)
    assert (await harness.settle()).decision.reason == "Open"
    assert len(harness.forge.pulls) == 1
    assert harness.commits_of(harness.branch) == 1
    assert len(harness.git.pushes) == 1


async def declined_and_changed(harness: ProposalHarness) -> dict[str, str]:
    harness.forge.closed_by_person(1)
    await harness.settle()
    harness.edits = (REPLACE, ADD)
    return {}


async def deleted_and_asked_again(harness: ProposalHarness) -> dict[str, str]:
    harness.remote.delete(harness.branch)
    await harness.settle()
    return {"reopen": "1"}


async def not_to_be_forced(harness: ProposalHarness) -> dict[str, str]:
    harness.git.refuse = lambda request: "force push is forbidden" if request.expected else ""
    harness.edits = (REPLACE, ADD)
    return {}


@pytest.mark.slow
@pytest.mark.parametrize("scenario", [declined_and_changed, deleted_and_asked_again, not_to_be_forced])
@pytest.mark.parametrize("ends", [Crash, Unavailable])
async def test_a_crash_or_an_error_on_the_way_to_the_next_name_leaves_one_open_request(
    tmp_path: Path, key: SshKey, scenario: Callable[[ProposalHarness], Awaitable[dict[str, str]]], ends: type[Exception]
):
    async def ready(name: str) -> tuple[ProposalHarness, dict[str, str]]:
        harness = ProposalHarness.make(tmp_path / name, key=key)
        await harness.settle()
        return harness, await scenario(harness)

    harness, more = await ready("dry")
    fuse = CrashTrigger()
    harness.watch(fuse)
    await harness.run(**more)
    writes = [place for place, (call, _) in enumerate(fuse.seen) if call in WRITES]
    assert len(writes) >= 6
    for place in writes:
        harness, more = await ready(str(place))
        harness.watch(CrashTrigger(place, ends))
        with pytest.raises(ends):
            await harness.run(**more)
        harness.restart()
        harness.watch(lambda _call, _when: None)
        if harness.status.handled_reopen != more.get("reopen", ""):
            await harness.run(**more)
        await harness.settle()
        where = f"{ends.__name__} at {fuse.seen[place]}"
        (pull,) = harness.forge.open()
        assert pull.head.branch == f"{harness.branch}-2", where
        assert harness.status.number == pull.number == 2, where
        assert harness.commits_of(pull.head.branch) == 1, where
        assert len(harness.git.pushes) == 2, where


async def test_without_any_memory_the_same_input_is_the_same_commit_and_finds_its_branch_again(
    tmp_path: Path, key: SshKey
):
    harness = ProposalHarness.make(tmp_path, key=key)

    def stop(call: str, when: str) -> None:
        if (call, when) == ("create", "before"):
            raise Crash("before create")

    harness.watch(stop)
    with pytest.raises(Crash):
        await harness.run()
    harness.restart()
    harness.status = ProposalRecord()  # the API server was restored from before the push
    harness.watch(lambda _call, _when: None)
    await harness.settle()
    assert len(harness.git.pushes) == 1
    assert harness.remote.branches() == [harness.branch, "main"]
    assert len(harness.forge.open()) == 1
