"""An upgrade over gNOI: the scenario of `gitops-ctl demo rollout`, with the real manager, device workers and Gitea.

Components are covered by tests/peers and tests/simulation. This checks the scenario, its result, what `gitops-ctl ui`
shows of it, and what the command leaves behind. It normally uses five switches; `make soak` uses all twelve.
"""

import json
import signal
from contextlib import AsyncExitStack
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

import pytest

from gitops_ctl.lab.demo.environment import create_environment
from gitops_ctl.lab.demo.rollout.environment import RolloutDriver, start_rollout
from gitops_ctl.lab.demo.rollout.scenario import RolloutScenario
from gitops_ctl.lab.demo.runner import run_steps
from tests.support.clusters.operations.demo import assert_printed, kept_demo
from tests.support.runner.processes import processes_of
from tests.support.ui.browser import open_browser
from tests.support.ui.rollout_pages import check_page_after_canaries, check_pages_before_approval
from tests.support.ui.view import run_view
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.needs("gitea"), pytest.mark.timeout(1200)]

CANARIES = ("access-a1", "access-b1")


@dataclass(frozen=True)
class Fleet:
    """The switches of a demo, those of the risk group, and their number in a word."""

    switches: str
    voice: str
    called: str


SMALL = Fleet("a1 a2 b1 b3 c3", "b3 c3", "five")
WHOLE = Fleet("a1 a2 a3 a4 b1 b2 b3 b4 c1 c2 c3 c4", "a3 a4 b3 b4 c3 c4", "twelve")

STORY = (
    "1. Git declares {called} switches in three zones",
    "every switch is healthy",
    "{count} devices to 17.18.03 by Reload: 2 canaries first, then {rest} more after a resume.",
    "the plan is frozen",
    "a pull request for rollout-approval/campus/to-17-18-03 is open",
    "Risk group voice: {voice}",
    "accepted by the worker of access-a1, access-a2, ",
    "preflight Passed",
    "+    planHash: sha256:",
    "switches that received a mutating call for 17.18.03: none",
    "change-approver: Merge pull request #1",
    "the exact plan is approved",
    "CanariesPassed: 2 of 2 canaries succeeded; {rest} more wait for a control revision above 0.",
    "switches that received a mutating call for 17.18.03: access-a1, access-b1\n",
    "This resumes campus/to-17-18-03, with control revision 1.",
    "network-author: Resume to-17-18-03",
    "the rollout has succeeded",
    "each of them runs one Pod",
    "change-approver: Merge pull request #",  # the pause after the canaries may have opened one too
    ": rollout-approval/campus/to-17-18-04",
    "Pods were evicted from access-a1, access-b1, access-b1; fewest healthy Pods at any time: 1\n",
    "the rollout has failed",
    "What to do: inspect the device, then create a new rollout",
    "CampaignTargetFailed",
    "switches that received a mutating call for 17.18.04: access-a1, access-a2, access-b1\n",
    "network-author: Upgrade access-c3 to 17.18.04",
    "switches that received a mutating call for 17.18.04: none",
    "change-approver: Merge pull request #",
    ": rollout-approval/campus/access-c3-to-17-18-04",
    "switches that received a mutating call for 17.18.04: access-c3\n",
    "access-b3 is released",
    "All steps passed.",
)
"""Lines of the story, in their order."""


class WatchedScenario(RolloutScenario):
    """Someone has the web view open from the first plan until its canaries have passed."""

    def __init__(self, demo: RolloutDriver, directory: Path, stack: AsyncExitStack) -> None:
        super().__init__(demo)
        self.demo = demo
        self.directory = directory
        self.stack = stack
        self.browser = None

    async def approve_plan(self) -> None:
        if self.browser is None:
            view = run_view(kubeconfig=self.demo.cluster.kubeconfig, cwd=self.demo.git.checkout)
            address = await self.stack.enter_async_context(view)
            self.browser = await self.stack.enter_async_context(open_browser(self.directory))
            await check_pages_before_approval(self.demo, self.browser, address)
        await super().approve_plan()

    async def wait_for_canaries(self) -> None:
        await super().wait_for_canaries()
        rest = sorted(self.demo.switches.ports.keys() - CANARIES)
        await check_page_after_canaries(self.browser, canaries=CANARIES, rest=rest)
        await self.stack.aclose()


def assert_story_is_told(printed: str, fleet: Fleet) -> None:
    count = len(fleet.switches.split())
    voice = ", ".join(f"access-{name}" for name in fleet.voice.split())
    assert_printed(
        printed, (line.format(called=fleet.called, count=count, rest=count - 2, voice=voice) for line in STORY)
    )


def assert_nothing_came_twice_and_budgets_held(home: Path, fleet: Fleet) -> None:
    """Judge by the records of the switches."""
    files = (home / "switches").glob("access-*.json")
    kept = {file.stem.removeprefix("access-"): json.loads(file.read_bytes()) for file in files}
    assert {name: item["gnoi"]["violations"] for name, item in kept.items()} == {
        name: [] for name in fleet.switches.split()
    }
    busy = {name: (item["mutations"][0]["at"], item["commits"][0]["at"]) for name, item in kept.items()}
    assert max(sum(begin <= at < end for begin, end in busy.values()) for at, _ in busy.values()) == 2
    zones = [[name for name in kept if name.startswith(zone)] for zone in "abc"]
    for one_at_a_time in (*zones, fleet.voice.split()):
        spans = sorted(busy[name] for name in one_at_a_time)
        assert all(end < begin for (_, end), (begin, _) in pairwise(spans)), one_at_a_time


@pytest.mark.parametrize("fleet", [pytest.param(SMALL, id="5"), pytest.param(WHOLE, id="12", marks=pytest.mark.soak)])
async def test_switches_are_upgraded_by_signed_commits_and_a_failure_stops_the_rest(
    fleet: Fleet, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    async with create_environment("demo-rollout", write_line=print) as env, AsyncExitStack() as stack:
        demo = await start_rollout(env, small=fleet is SMALL)
        await run_steps(WatchedScenario(demo, tmp_path / "browser", stack), write_line=print)

        assert_story_is_told(capsys.readouterr().out, fleet)
        assert_nothing_came_twice_and_budgets_held(env.home, fleet)
    assert (processes_of(str(tmp_path)), env.home.exists()) == ([], False)


def test_the_command_starts_the_scenario_and_sigterm_leaves_nothing(tmp_path: Path) -> None:
    with kept_demo(tmp_path, "--small", name="rollout") as demo:
        block_until(lambda: "\n2. " in demo.printed or demo.process.poll() is not None, timeout_s=400)
        assert_printed(demo.printed, (STORY[0].format(called=SMALL.called), STORY[1]))
        assert demo.interrupt(signal.SIGTERM) == 130
    assert (processes_of(str(tmp_path)), demo.home.exists()) == ([], False)
