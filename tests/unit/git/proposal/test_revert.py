"""A Proposal that takes a commit back gives what `git revert` gives."""

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.edit.editor import SpliceRefused
from gitops_ctl.git.forge.file_edits import Revert
from tests.support.git.proposal.harness import TEXT, VALUES

HARMFUL = TEXT.replace("# the CNI", "# thé CNI")


def commit_harm(harness):
    commit = harness.remote.commit({VALUES: HARMFUL, "new/added.yaml": "a: 1\n"}, delete=["README.md"])
    harness.edits = Revert(commit)
    return commit


@pytest.mark.ci
async def test_changed_added_and_removed_files_go_back_and_later_commits_stay(harness):
    commit = commit_harm(harness)
    harness.remote.commit({VALUES: HARMFUL + "later: ü\n", "other.yaml": "b: 2\n"})
    assert (await harness.settle()).decision.phase == "Open"
    files = harness.remote.git("ls-tree", "-r", "--name-only", harness.branch).split()
    assert (files, harness.remote.show(harness.branch, VALUES)) == (
        ["README.md", VALUES, "other.yaml"],
        TEXT + "later: ü",
    )
    harness.remote.commit({"other.yaml": "b: 3\n"})
    await harness.settle()
    (pull,) = harness.forge.open()
    assert (len(harness.git.pushes), commit in pull.body) == (1, True)
    harness.forge.merged_by_person(pull.number)
    assert (await harness.settle()).decision.phase == "Merged"


async def test_nothing_is_pushed_if_a_later_commit_has_changed_the_same_line(harness):
    commit_harm(harness)
    harness.remote.commit({VALUES: TEXT.replace("# the CNI", "# fixed")})
    with pytest.raises(SpliceRefused) as refusal:
        await harness.run()
    assert (refusal.value.splice_reason, harness.git.pushes) == ("FromMismatch", [])


@pytest.mark.parametrize("is_root", [True, False])
async def test_a_commit_without_a_parent_or_outside_the_repository_is_refused(harness, is_root):
    harness.edits = Revert(harness.remote.head("main") if is_root else "1" * 40)
    with pytest.raises(Refused) as refusal:
        await harness.run()
    assert refusal.value.reason == "ChangeInvalid"
