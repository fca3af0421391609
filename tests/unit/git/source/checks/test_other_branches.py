"""A pull request into a branch that no GitSource follows is told once that it is not checked."""

from dataclasses import replace

import pytest

from gitops_ctl.git.source.checks.other_branches import MARKER
from tests.support.git.source.checks_forge import ChecksHarness
from tests.support.trust.scenario import config_map

pytestmark = pytest.mark.ci


@pytest.fixture
async def harness(tmp_path):
    harness = await ChecksHarness.make(tmp_path)
    harness.head = harness.pull(1, {"clusters/b.yaml": config_map("b")}, signer=harness.team["ann"])
    return harness


def change_base(harness, branch):
    (pr,) = harness.forge.pulls
    harness.forge.pulls = [replace(pr, base=replace(pr.base, branch=branch))]


async def poll(harness, times=1):
    for _ in range(times):
        await harness.tell()
        harness.passes(60)


async def test_it_gets_one_comment_and_no_status_also_after_a_restart(harness):
    change_base(harness, "staging")
    await poll(harness, 4)
    assert (harness.forge.calls["put_comment"], harness.status_of(harness.head)) == (1, None)
    assert all(word in harness.forge.comments[1] for word in ("`staging`", "`main`", MARKER))

    harness.restart()
    await poll(harness, 2)
    assert harness.forge.writes.count("comment 1") == 1


async def test_a_green_check_does_not_outlast_a_change_of_the_base(harness):
    await poll(harness)
    assert harness.status_of(harness.head)[0] == "success"

    change_base(harness, "staging")
    await poll(harness)
    assert (harness.status_of(harness.head)[0], MARKER in harness.forge.comments[1]) == ("pending", True)

    change_base(harness, "main")
    await poll(harness)
    assert harness.status_of(harness.head)[0] == "success"


async def test_the_branch_of_another_source_is_left_to_that(harness):
    harness.teller._list_followed = lambda _source: ("main", "staging")
    change_base(harness, "staging")
    await poll(harness, 2)
    assert harness.forge.comments == {}
