"""The second checkout, and the address of the project."""

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.workflows.checkout.repository import find_user_repository
from gitops_ctl.workflows.cni_import.repository import (
    BRANCH,
    derive_project_url,
    find_checkouts,
    link_checkouts,
    open_verified_checkout,
)

PROJECT = "https://git.example.net/team/ops"


@pytest.fixture
def deployed(tmp_path):
    run_git("init", "--initial-branch=main", "ops", directory=tmp_path)
    for line in ("config user.name lead", "config user.email lead@example.net", "commit --allow-empty -m Start"):
        run_git(*line.split(), directory=tmp_path / "ops")
    return find_user_repository(tmp_path / "ops")


@pytest.mark.parametrize(
    ("remote", "project"),
    [
        ("git@git.example.net:team/ops.git", PROJECT),
        ("ssh://git@git.example.net:2222/team/ops", PROJECT),
        ("https://lead:secret@git.example.net/team/ops.git/", PROJECT),
        ("file:///srv/team/ops", ""),
        ("/srv/team/ops", ""),
    ],
)
def test_a_remote_gives_the_project_without_a_login(remote, project):
    assert derive_project_url(remote) == project


def test_the_second_checkout_has_the_users_identity_and_access_and_goes_without_a_commit(deployed):
    _, verified = find_checkouts(deployed.checkout, verified=None)
    with open_verified_checkout(verified, deployed, push_url=str(deployed.checkout)):
        link_checkouts(verified, deployed.checkout, url=PROJECT, push_url="git@git.example.net:team/ops")
        assert run_git("remote", "get-url", "origin", directory=verified) == "git@git.example.net:team/ops"
        assert run_git("config", "user.email", directory=verified) == "lead@example.net"
        assert find_checkouts(verified, verified=None) == (deployed, verified)
    assert not verified.exists()


def test_an_existing_branch_or_directory_is_not_taken_over(deployed, tmp_path):
    run_git("branch", BRANCH, directory=deployed.checkout)
    for directory in (tmp_path / "new", tmp_path):
        with pytest.raises(Refused), open_verified_checkout(directory, deployed, push_url=str(deployed.checkout)):
            pytest.fail("it was opened")
    assert [entry.name for entry in tmp_path.iterdir()] == ["ops"]
