"""A Proposal that ratifies an emergency adds one file."""

import pytest

from gitops_ctl.git.forge.file_edits import Ratification
from gitops_ctl.trust.emergency.declaration import get_ratification_path

COMMIT = "e" * 40


@pytest.mark.ci
async def test_its_pull_request_adds_the_file_and_ends_with_the_merge(harness):
    harness.edits = Ratification(COMMIT)
    assert (await harness.settle()).decision.phase == "Open"
    assert harness.remote.git("diff", "--name-only", "main", harness.branch) == get_ratification_path(COMMIT)

    (pull,) = harness.forge.open()
    assert COMMIT in pull.body
    harness.forge.merged_by_person(pull.number)
    assert (await harness.settle()).decision.phase == "Merged"
