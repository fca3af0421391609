"""What earlier pull requests and pushes of a Proposal mean for its later ones."""

import pytest

from gitops_ctl.documents.splice import Edit
from gitops_ctl.forge.content import FileEdit
from tests.support.proposals import ADD, REPLACE, TEXT, VALUES, Desktop

ON_TOP: FileEdit = (VALUES, Edit(0, "/kubeProxyReplacement", "replace", True, "strict"))


@pytest.mark.parametrize("edit", [ADD, ON_TOP], ids=["beside", "on-top"])
async def test_after_a_merge_another_change_of_the_same_operation_is_proposed(desk: Desktop, edit: FileEdit):
    await desk.run()
    desk.forge.merged_by_person(1)
    desk.edits = (edit,)
    assert (await desk.run()).decision.reason == "Open"
    assert [(pull.number, pull.head.branch) for pull in desk.forge.open()] == [(2, f"{desk.branch}-2")]


async def test_a_reverted_part_of_a_merged_change_is_not_proposed_again(desk: Desktop):
    desk.edits = (REPLACE, ADD)
    await desk.run()
    desk.forge.merged_by_person(1, how="squash")
    desk.remote.commit({VALUES: TEXT + "k8sServicePort: 7445\n"})
    desk.edits = (REPLACE,)
    assert (await desk.run()).decision.reason == "MergedButNotEffective"
