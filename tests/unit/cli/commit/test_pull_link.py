"""A forge offers a pull request for every branch but its default one, also if the controller follows that branch."""

from unittest.mock import Mock

import pytest

from gitops_ctl.cli.commit import publishing

LINK = "https://git.example.net/team/ops/pulls/new/talos"


@pytest.mark.parametrize(("followed", "is_shown"), [("main", True), ("talos", False)])
def test_the_link_is_shown_only_for_a_branch_that_needs_a_merge(monkeypatch, capsys, followed, is_shown):
    monkeypatch.setattr(publishing, "run_git_push", Mock(return_value=LINK))
    monkeypatch.setattr(publishing, "get_branch", Mock(return_value="talos"))
    publishing.push_head(Mock(), (), policy_path="", sources=[{"spec": {"ref": {"branch": followed}}}])
    assert (LINK in capsys.readouterr().out) is is_shown
