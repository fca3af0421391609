"""The revert that `status` and the web view offer, typed as it is shown."""

import pytest

from gitops_ctl.devices.config.explain.next_steps import build_revert
from tests.support.devices.config.nac_checkout import GROUP
from tests.unit.devices.config.commands.test_commit import repo  # noqa: F401 - a fixture

pytestmark = pytest.mark.ci


@pytest.mark.parametrize("count", [1, 2])
def test_the_commit_of_an_offered_revert_is_named_for_what_it_takes_back(repo, count):  # noqa: F811
    repo.commit("-m", "Rename the VLAN")
    repo.checkout.edit(GROUP, "staff", "guests")
    repo.commit("-m", "Give the VLAN to guests")
    commits = repo.git("rev-list", f"-{count}", "HEAD").split()

    step = build_revert("", commits)
    repo.git(*step.words[1:])
    repo.commit(*step.then[2:])

    subject, _, body = repo.git("log", "-1", "--format=%B").partition("\n")
    assert subject.startswith('Revert "Give the VLAN to guests"' if count == 1 else "Revert ")
    assert all(commit[:12] in subject + body for commit in commits)
