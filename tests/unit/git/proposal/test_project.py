"""Every reconcile first checks whether the project was moved, archived or replaced."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.git.forge.errors import BaseMissing, RepositoryUnavailable
from gitops_ctl.git.forge.project import get_active_project
from gitops_ctl.git.forge.registry import build_adapter
from tests.support.clocks import JumpingClock
from tests.support.git.proposal.harness import ADD, REPLACE, Crash, ProposalHarness, no_point
from tests.unit.git.forge.test_forgejo_dialect import BASE, Recorded


def left_alone(harness: ProposalHarness, before: Any) -> None:
    """Assert that nothing was written and only the project was read."""
    assert (len(harness.git.pushes), harness.forge.pulls, harness.forge.said) == before


def standing(harness: ProposalHarness) -> Any:
    return len(harness.git.pushes), dict(harness.forge.pulls), dict(harness.forge.said)


def moved(harness: ProposalHarness) -> None:
    def point(call: str, when: str) -> None:
        if call == "repo":
            raise RepositoryUnavailable("the project net/fabric was moved to net/fabric-eu")

    harness.watch(point)


@pytest.mark.parametrize("ended", ["", "withdrawn"])
async def test_a_project_that_was_moved_is_reported_before_anything_else_is_asked(
    harness: ProposalHarness, ended: str
) -> None:
    await harness.run()
    before, calls = standing(harness), harness.forge.calls.copy()
    harness.edits = (REPLACE, ADD)
    moved(harness)
    with pytest.raises(RepositoryUnavailable, match="moved to net/fabric-eu"):
        await harness.run(ended=ended)
    left_alone(harness, before)
    assert harness.forge.calls - calls == {"repo": 1}
    harness.watch(no_point)
    await harness.settle(ended=ended)
    assert (harness.forge.open() == []) is (ended == "withdrawn")


async def test_an_archived_project_is_reported_and_nothing_is_pushed_to_it(harness: ProposalHarness) -> None:
    harness.forge.project = replace(harness.forge.project, archived=True)
    with pytest.raises(RepositoryUnavailable, match="net/fabric is archived"):
        await harness.run()
    left_alone(harness, (0, {}, {}))
    harness.forge.project = replace(harness.forge.project, archived=False)
    assert (await harness.run()).decision.phase == "Open"


@pytest.mark.parametrize("way", ["number", "branch", "marker"])
async def test_a_pull_request_of_another_repository_is_rejected_however_it_is_found(
    harness: ProposalHarness, way: str
) -> None:
    await harness.run()
    if way == "marker":
        harness.forge.closed_by_person(1)
    if way != "number":
        harness.status = replace(harness.status, number=0)
    harness.edits = (REPLACE, ADD)
    pull = harness.forge.pulls[1]
    there = {"head": replace(pull.head, repository="there"), "base": replace(pull.base, repository="there")}
    harness.forge.pulls[1] = replace(pull, **there)
    before = standing(harness)
    with pytest.raises(
        RepositoryUnavailable, match=r"repository here\) the forge returned pull request 1 of repository there"
    ):
        await harness.run()
    left_alone(harness, before)


async def test_one_that_is_found_after_a_lost_creation_is_compared_too(harness: ProposalHarness) -> None:
    def lost(call: str, when: str) -> None:
        if (call, when) == ("create", "before"):
            raise Crash

    harness.watch(lost)
    with pytest.raises(Crash):
        await harness.run()
    harness.watch(no_point)
    harness.forge.opened_by_person(harness.branch, body="mine")
    harness.forge.project = replace(harness.forge.project, id="there")
    harness.status = replace(harness.status, repository_id="there")
    with pytest.raises(RepositoryUnavailable, match="returned pull request 1 of repository here"):
        await harness.run()
    assert len(harness.forge.pulls) == 1


async def test_a_base_branch_that_is_gone_is_reported_with_the_default_branch_of_now_and_never_replaced(
    harness: ProposalHarness,
) -> None:
    harness.remote.git("branch", "-m", "main", "trunk")
    harness.forge.project = replace(harness.forge.project, default_branch="trunk")
    with pytest.raises(BaseMissing, match="the default branch of net/fabric is trunk now"):
        await harness.run()
    left_alone(harness, (0, {}, {}))


async def test_a_base_branch_that_goes_while_the_request_is_opened_is_reported_so_too(harness: ProposalHarness) -> None:
    def point(call: str, when: str) -> None:
        if (call, when) == ("create", "before"):
            raise BaseMissing("the base branch main is not there")

    harness.watch(point)
    harness.forge.project = replace(harness.forge.project, default_branch="")
    with pytest.raises(BaseMissing, match="net/fabric has no default branch now"):
        await harness.run()


async def test_plain_git_has_no_project_to_ask(harness: ProposalHarness) -> None:
    harness.plain = True
    moved(harness)
    assert (await harness.run()).decision.phase == "Open"
    assert harness.forge.calls["repo"] == 0


@pytest.mark.parametrize(("version", "name"), [("11.0.1+gitea-1.22.0", "forgejo"), ("1.26.0", "gitea")])
async def test_the_look_at_the_project_finds_out_which_server_it_is(version: str, name: str) -> None:
    adapter = build_adapter(
        "gitea", base_url=BASE, project="net/fabric", token="t", http=Recorded(version), clock=JumpingClock()
    )
    assert (await get_active_project(adapter)).id == "5"
    assert adapter.name == name
