"""How a Proposal's earlier pull requests and pushes affect later ones."""

from dataclasses import replace

import pytest

from gitops_ctl.core.errors import ReplyLost, Unavailable
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlEdit
from gitops_ctl.git.forge.file_edits import FileEdit
from gitops_ctl.git.forge.marker import Marker, read_marker
from gitops_ctl.git.proposal.model import ProposalRecord
from tests.support.git.proposal.harness import ADD, REPLACE, TEXT, VALUES, Crash, ProposalHarness, no_point

pytestmark = pytest.mark.ci

ON_TOP: FileEdit = (VALUES, YamlEdit(0, "/kubeProxyReplacement", "replace", True, "strict"))


@pytest.mark.slow
@pytest.mark.parametrize("edit", [ADD, ON_TOP], ids=["beside", "on-top"])
async def test_after_a_merge_another_change_of_the_same_operation_is_proposed(harness: ProposalHarness, edit: FileEdit):
    await harness.run()
    harness.forge.merged_by_person(1)
    harness.edits = (edit,)
    assert (await harness.run()).decision.reason == "Open"
    assert [(pull.number, pull.head.branch) for pull in harness.forge.open()] == [(2, f"{harness.branch}-2")]


async def test_a_reverted_part_of_a_merged_change_is_not_proposed_again(harness: ProposalHarness):
    harness.edits = (REPLACE, ADD)
    await harness.run()
    harness.forge.merged_by_person(1, how="squash")
    harness.remote.commit({VALUES: TEXT + "k8sServicePort: 7445\n"})
    harness.edits = (REPLACE,)
    assert (await harness.run()).decision.reason == "MergedButNotEffective"


async def ended_at(harness: ProposalHarness, call: str, when: str, ends: type[Exception] = Crash) -> None:
    """Run one reconcile that crashes at that point."""

    def point(*here: str) -> None:
        if here == (call, when):
            raise ends(f"{when} {call}")

    harness.watch(point)
    with pytest.raises(ends):
        await harness.run()
    harness.watch(no_point)


async def test_a_push_whose_answer_was_lost_stays_ours(harness: ProposalHarness):
    await harness.run()
    harness.remote.commit({"README.md": "# moved\n"})
    harness.edits = (REPLACE, ADD)
    await ended_at(harness, "push", "after")
    await harness.run()
    status, marker = harness.status, read_marker(harness.forge.pulls[1].body)
    assert (status.head, status.base, status.pushing) == (
        harness.remote.head(harness.branch),
        harness.remote.head("main"),
        "",
    )
    assert isinstance(marker, Marker)
    assert (marker.head, marker.base, marker.content) == (status.head, status.base, status.content)
    harness.edits = (ADD,)
    await ended_at(harness, "push", "before", Unavailable)
    assert (await harness.run()).decision.reason == "Open"


async def test_a_closed_one_does_not_hide_a_newer_one_whose_answer_was_lost(harness: ProposalHarness):
    await harness.run()
    await harness.run(ended="withdrawn")
    await ended_at(harness, "create", "after", ReplyLost)
    await harness.run(ended="withdrawn")
    assert (harness.status.number, harness.forge.open()) == (2, [])
    before = harness.forge.calls.copy()
    await harness.run(ended="withdrawn")
    assert not {"find_open", "find_by_marker"} & set(harness.forge.calls - before)


async def test_a_no_to_a_pull_request_that_was_never_recorded_is_heard(harness: ProposalHarness):
    await harness.run()
    harness.forge.closed_by_person(1)
    harness.edits = (ADD,)
    await ended_at(harness, "create", "after")
    harness.forge.closed_by_person(2)
    assert (await harness.run()).decision.reason == "DeclinedByHuman"
    assert list(harness.forge.pulls) == [1, 2]


@pytest.mark.slow
async def test_the_search_for_a_free_name_continues_in_the_next_reconcile_and_beyond_nine(harness: ProposalHarness):
    theirs = harness.remote.head("main")
    for suffix in ("", *(f"-{number}" for number in range(2, 11))):
        harness.remote.point(harness.branch + suffix, theirs)
    with pytest.raises(Unavailable, match="are all taken"):
        await harness.run()
    await harness.run()
    assert [pull.head.branch for pull in harness.forge.open()] == [f"{harness.branch}-11"]
    harness.status = ProposalRecord()
    await harness.run()
    assert (harness.status.number, len(harness.git.pushes)) == (1, 1)


async def test_the_title_follows_the_change_unless_a_person_wrote_it(harness: ProposalHarness):
    await harness.run()
    harness.edits, harness.why = (ADD,), "Cancel the rollout"
    await harness.run()
    assert harness.forge.pulls[1].title == "gitops-ctl: Cancel the rollout"
    harness.forge.pulls[1] = replace(harness.forge.pulls[1], title="WIP: not before Monday")
    harness.why = "Pause the rollout"
    await harness.run()
    assert harness.forge.pulls[1].title == "WIP: not before Monday"


REMOVE: FileEdit = (VALUES, YamlEdit(0, "/hubble/enabled", "remove", True))


async def test_a_key_that_only_moved_to_another_document_is_not_removed(harness: ProposalHarness):
    harness.edits = (REMOVE,)
    await harness.run()
    harness.remote.commit({VALUES: f"a: 1\n---\n{TEXT}"})
    with pytest.raises(SpliceRefused, match="another document"):
        await harness.run()
    harness.edits = ((VALUES, replace(REMOVE[1], document=1)),)
    await harness.run()
    assert [pull.number for pull in harness.forge.open()] == [1]


async def test_a_key_is_removed_although_another_document_always_had_the_same(harness: ProposalHarness):
    harness.remote.commit({VALUES: f"{TEXT}---\n{TEXT}"})
    harness.edits = (REMOVE,)
    await harness.run()
    harness.remote.commit({VALUES: f"a: 1\n---\n{TEXT}"})
    assert (await harness.run()).decision.phase == "Merged"
