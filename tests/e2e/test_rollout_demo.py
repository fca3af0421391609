"""Twelve switches are upgraded as a person sees it: `gitops-ctl demo rollout`, with the real manager and the real device workers.

What must be shown of single parts is shown in tests/peers and tests/simulation; here it is the story, its end, and what is left of it.
"""

import json
import signal
from collections.abc import Iterator
from itertools import pairwise

import pytest

from tests.support.processes import processes_of
from tests.support.switch_demo import Demo, assert_told, kept_demo

pytestmark = [
    pytest.mark.e2e,
    pytest.mark.slow,
    pytest.mark.needs("kwok", "gitea"),
    pytest.mark.timeout(900),
]

STORY = (
    "1. Git describes twelve switches in three zones",
    "every switch is healthy",
    "12 devices to 17.18.03 by Reload: 2 canaries first, then 10 more after a resume.",
    "the plan is frozen",
    "a pull request for rollout-approval/campus/to-17-18-03 is open",
    "Risk group voice: access-a3, access-a4, access-b3, access-b4, access-c3, access-c4",
    "preflight Passed",
    "+    planHash: sha256:",
    "switches that got a changing call for 17.18.03: none",
    "change-approver: Merge pull request #1",
    "the exact plan is approved",
    "CanariesPassed: 2 of 2 canaries succeeded; 10 more wait for a control revision above 0.",
    "switches that got a changing call for 17.18.03: access-a1, access-b1\n",
    "This resumes campus/to-17-18-03, with control revision 1.",
    "network-author: Let to-17-18-03 go on",
    "the rollout has succeeded",
    "change-approver: Merge pull request #2",
    "the rollout has failed",
    "What to do: look at the device; then make a new rollout",
    "CampaignTargetFailed",
    "switches that got a changing call for 17.18.04: access-a1, access-a2, access-b1\n",
    "Everything came as it was claimed.",
)
"""Lines of the story, in their order."""


@pytest.fixture(scope="module")
def told(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Demo]:
    with kept_demo(tmp_path_factory.mktemp("rollout"), name="rollout") as demo:
        demo.until_over(timeout_s=800)
        yield demo


def test_switches_are_upgraded_by_signed_commits_and_a_failure_stops_the_rest(told: Demo) -> None:
    assert_told(told.told, STORY)


def test_by_the_records_of_the_switches_nothing_came_twice_and_budgets_held(told: Demo) -> None:
    files = (told.home / "switches").glob("access-*.json")
    kept = {file.stem.removeprefix("access-"): json.loads(file.read_bytes()) for file in files}
    assert [one["gnoi"]["violations"] for one in kept.values()] == [[]] * 12
    busy = {name: (one["mutations"][0]["at"], one["commits"][0]["at"]) for name, one in kept.items()}
    assert max(sum(begin <= at < end for begin, end in busy.values()) for at, _ in busy.values()) == 2
    for one_at_a_time in ("a1 a2 a3 a4", "b1 b2 b3 b4", "c1 c2 c3 c4", "a3 a4 b3 b4 c3 c4"):
        spans = sorted(busy[name] for name in one_at_a_time.split())
        assert all(end < begin for (_, end), (begin, _) in pairwise(spans)), one_at_a_time


def test_sigterm_ends_it_and_leaves_nothing(told: Demo) -> None:
    assert told.interrupt(signal.SIGTERM) == 130
    assert processes_of(str(told.folder)) == []
    assert not told.home.exists()
