"""`gitops-ctl demo rollout`, with the real manager and device workers.

Components are covered by tests/peers and tests/simulation. This checks the scenario, its result and what it leaves
behind. It normally uses five switches; `make soak` uses all twelve.
"""

import json
import signal
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

import pytest

from tests.support.clusters.operations.demo import Demo, assert_printed, kept_demo
from tests.support.runner.processes import processes_of

pytestmark = [
    pytest.mark.e2e,
    pytest.mark.slow,
    pytest.mark.timeout(900),
]


@dataclass(frozen=True)
class Fleet:
    """How a demo is started, its switches, those of the risk group, and their number in a word."""

    options: tuple[str, ...]
    switches: str
    voice: str
    called: str


SMALL = Fleet(("--small",), "a1 a2 b1 b3 c3", "b3 c3", "five")
WHOLE = Fleet((), "a1 a2 a3 a4 b1 b2 b3 b4 c1 c2 c3 c4", "a3 a4 b3 b4 c3 c4", "twelve")

STORY = (
    "1. Git declares {called} switches in three zones",
    "every switch is healthy",
    "{count} devices to 17.18.03 by Reload: 2 canaries first, then {rest} more after a resume.",
    "the plan is frozen",
    "a pull request for rollout-approval/campus/to-17-18-03 is open",
    "Risk group voice: {voice}",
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
    "change-approver: Merge pull request #2",
    "Pods were evicted from access-a1, access-b1, access-b1; fewest healthy Pods at any time: 1\n",
    "the rollout has failed",
    "What to do: inspect the device, then create a new rollout",
    "CampaignTargetFailed",
    "switches that received a mutating call for 17.18.04: access-a1, access-a2, access-b1\n",
    "network-author: Upgrade access-c3 to 17.18.04",
    "switches that received a mutating call for 17.18.04: none",
    "change-approver: Merge pull request #3",
    "switches that received a mutating call for 17.18.04: access-c3\n",
    "access-b3 is released",
    "All steps passed.",
)
"""Lines of the story, in their order."""


@pytest.fixture(
    scope="module", params=[pytest.param(SMALL, id="5"), pytest.param(WHOLE, id="12", marks=pytest.mark.soak)]
)
def fleet(request: pytest.FixtureRequest) -> Fleet:
    return request.param


@pytest.fixture(scope="module")
def finished_demo(tmp_path_factory: pytest.TempPathFactory, fleet: Fleet) -> Iterator[Demo]:
    with kept_demo(tmp_path_factory.mktemp("rollout"), *fleet.options, name="rollout") as demo:
        demo.until_over(timeout_s=800)
        yield demo


def test_switches_are_upgraded_by_signed_commits_and_a_failure_stops_the_rest(
    finished_demo: Demo, fleet: Fleet
) -> None:
    count, voice = len(fleet.switches.split()), ", ".join(f"access-{name}" for name in fleet.voice.split())
    scenario = (line.format(called=fleet.called, count=count, rest=count - 2, voice=voice) for line in STORY)
    assert_printed(finished_demo.printed, scenario)


def test_by_the_records_of_the_switches_nothing_came_twice_and_budgets_held(finished_demo: Demo, fleet: Fleet) -> None:
    files = (finished_demo.home / "switches").glob("access-*.json")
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


def test_sigterm_ends_it_and_leaves_nothing(finished_demo: Demo) -> None:
    assert finished_demo.interrupt(signal.SIGTERM) == 130
    assert processes_of(str(finished_demo.directory)) == []
    assert not finished_demo.home.exists()
