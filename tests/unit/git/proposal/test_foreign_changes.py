"""Other users' branches and pull requests are never modified, and a decline is always honored."""

from collections.abc import Callable
from dataclasses import replace

import pytest

from gitops_ctl.git.forge.model import PullHead
from gitops_ctl.git.proposal.model import ProposalRecord
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from tests.support.git.proposal.harness import ADD, REPLACE, Crash, ProposalHarness, no_point

pytestmark = pytest.mark.ci


def restored(harness: ProposalHarness) -> None:
    """Simulate a restore from backup: the repository keeps its ID and content but loses the proposal."""
    harness.forge.pulls.clear()
    harness.forge.said.clear()
    harness.remote.git("branch", "-D", harness.branch)


def a_persons(harness: ProposalHarness) -> int:
    """Create a user's pull request with the number that the proposal had."""
    harness.remote.git("branch", "feature", "main")
    harness.remote.commit_on("feature", {"mine.yaml": "a: 1\n"})
    return harness.forge.opened_by_person("feature", body="please look")


@pytest.mark.slow
@pytest.mark.parametrize("ended", ["", "withdrawn", "superseded", "expired", "deleted"])
async def test_the_number_of_a_repository_that_was_restored_is_not_ours(harness: ProposalHarness, ended: str) -> None:
    await harness.run()
    restored(harness)
    number = a_persons(harness)
    assert number == harness.status.number
    before = harness.forge.pulls[number]
    await harness.settle(ended=ended)
    assert harness.forge.pulls[number] == before
    assert number not in harness.forge.said


async def test_in_a_repository_that_was_restored_it_is_proposed_again(harness: ProposalHarness) -> None:
    await harness.run()
    restored(harness)
    number = a_persons(harness)
    assert (await harness.settle()).decision.phase == "Open"
    assert [pull.head.branch for pull in harness.forge.open() if pull.number != number] == [harness.branch]
    assert harness.status.number != number


async def test_a_number_that_is_not_there_any_more_is_looked_for_by_its_branch(harness: ProposalHarness) -> None:
    await harness.run()
    restored(harness)
    harness.status = replace(harness.status, number=41)
    assert (await harness.settle()).decision.phase == "Open"
    assert harness.status.number == 1


async def test_a_pull_request_of_a_fork_with_the_number_and_the_branch_of_ours_is_not_ours(
    harness: ProposalHarness,
) -> None:
    await harness.run()
    restored(harness)
    number = harness.forge.opened_by_person(harness.branch, body="mine", fork=True)
    harness.forge.pulls[number] = replace(harness.forge.pulls[number], head=PullHead("fork", harness.branch, "0" * 40))
    await harness.settle(ended="withdrawn")
    assert harness.forge.pulls[number].state == "open"
    assert number not in harness.forge.said


async def test_a_people_no_counts_although_we_had_closed_it_once_before(harness: ProposalHarness) -> None:
    await harness.run()
    await harness.settle(ended="withdrawn")
    harness.forge.reopened_by_person(1)
    assert (await harness.settle()).decision.phase == "Open"
    harness.forge.closed_by_person(1)
    outcome = await harness.settle()
    assert (outcome.decision.phase, outcome.decision.reason) == ("Closed", "DeclinedByHuman")
    assert list(harness.forge.pulls) == [1]


async def test_what_we_close_a_second_time_was_no_people_no(harness: ProposalHarness) -> None:
    await harness.run()
    await harness.settle(ended="withdrawn")
    harness.forge.reopened_by_person(1)
    await harness.settle()
    await harness.settle(ended="withdrawn")
    assert harness.forge.open() == []
    assert (await harness.settle()).decision.phase == "Open"
    assert [pull.number for pull in harness.forge.open()] == [2]


@pytest.mark.slow
@pytest.mark.parametrize("act", ["create", "close", "put_comment", "update"])
async def test_a_manager_that_lost_its_lead_while_it_looked_writes_nothing_to_the_forge(
    harness: ProposalHarness, act: str
) -> None:
    ended = "withdrawn" if act in ("close", "put_comment") else ""
    if act == "create":
        harness.watch(crash_before("create"))
        with pytest.raises(Crash):
            await harness.run()
        harness.watch(no_point)
    else:
        await harness.run()
    if act == "put_comment":
        harness.remote.commit_on(harness.branch, {"mine.yaml": "a: 1\n"})
    if act == "update":
        harness.operation = "op-2"

    def lost(call: str, when: str) -> None:
        if call == "record":
            raise LeadershipLost("another one leads")

    calls = harness.forge.calls.copy()
    harness.watch(lost)
    with pytest.raises(LeadershipLost):
        await harness.run(ended=ended)
    assert harness.forge.calls[act] == calls[act]
    harness.watch(no_point)
    await harness.run(ended=ended)
    assert harness.forge.calls[act] == calls[act] + 1


@pytest.mark.parametrize("memory", ["kept", "lost"])
async def test_a_marker_that_is_edited_to_name_a_people_commit_does_not_make_it_ours(
    harness: ProposalHarness, memory: str
) -> None:
    await harness.run()
    theirs = harness.remote.commit_on(harness.branch, {"mine.yaml": "a: 1\n"})
    harness.forge.edited_by_person(1, harness.forge.pulls[1].body.replace(harness.status.head, theirs))
    harness.status = harness.status if memory == "kept" else ProposalRecord()
    assert (await harness.settle()).decision.reason == "ModifiedByOthers"
    assert harness.remote.head(harness.branch) == theirs


async def test_a_pull_request_into_another_base_gets_no_push_and_closing_it_is_no_no(harness: ProposalHarness) -> None:
    await harness.run()
    pull = harness.forge.pulls[1]
    harness.forge.pulls[1] = replace(pull, base=replace(pull.base, branch="production"))
    harness.edits = (REPLACE, ADD)
    assert ((await harness.settle()).decision.reason, len(harness.git.pushes)) == ("OtherBase", 1)
    harness.edits = (REPLACE,)
    harness.forge.closed_by_person(1)
    await harness.settle()
    assert [(item.number, item.base.branch) for item in harness.forge.open()] == [(2, "main")]


def crash_before(name: str) -> Callable[[str, str], None]:
    def point(call: str, when: str) -> None:
        if (call, when) == (name, "before"):
            raise Crash

    return point
