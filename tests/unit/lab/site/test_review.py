"""Review on the repository of the practice site. No part of the site is started."""

import os
from dataclasses import replace

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.main import run
from gitops_ctl.lab.demo.cni.repository import list_example_machines
from gitops_ctl.lab.demo.repository import NETWORK, DemoRepository
from gitops_ctl.lab.git.checkout import DemoCheckout
from gitops_ctl.lab.git.server import GitLogin
from gitops_ctl.lab.site.repository import build_team, write_site
from gitops_ctl.lab.site.review import write_review
from gitops_ctl.trust.policy.parser import load_policy

pytestmark = pytest.mark.ci


@pytest.fixture
def begin(tmp_path, monkeypatch):
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))

    def build(*edits, author=NETWORK, **changes):
        (tmp_path / "ca.crt").touch()
        login = GitLogin("user", "password")
        git = DemoCheckout(tmp_path, tmp_path / "ca.crt", login)
        team = replace(build_team(has_queues=False), **changes)
        repository = DemoRepository(team, git, url=str(tmp_path / "origin.git"), reader=login)
        write_site(repository, {item.name: "127.0.0.1:1" for item in list_example_machines()}, has_queues=False)
        for edit in edits:
            edit(repository)
        git.commit("Describe the site", author=NETWORK)
        git.run("init", "--bare", repository.url)
        git.run("push", "-u", "origin", "main")
        git.configure_author(author)
        monkeypatch.chdir(git.checkout)
        return git

    return build


def read_policy(git):
    return load_policy(git.run("show", f"origin/main:{POLICY_PATH}").encode())


def test_the_user_of_the_site_can_turn_review_on(begin):
    git = begin()
    assert run(["review", "on", "--yes"]) == 0
    assert (read_policy(git).requires_review, run(["verify", "HEAD"])) == (True, 0)


def test_with_review_the_first_commit_is_accepted_and_the_user_is_on_call(begin):
    policy = read_policy(begin(write_review))
    rule = policy.find_rule(path="network/data/access.nac.yaml", verb="emergency", kind=None)
    assert (policy.requires_review, policy.has_role(NETWORK, rule.roles)) == (True, True)
    assert (run(["verify", "HEAD"]), run(["check"])) == (0, 0)


@pytest.mark.parametrize(
    ("author", "advice"),
    [(NETWORK, "ask policy-admin-a or policy-admin-b"), ("policy-admin-a", "add-person policy-admin-a --role network")],
)
def test_the_hint_asks_for_no_colleague_if_one_with_the_same_roles_would_not_help(begin, capsys, author, advice):
    begin(author=author, further_members={"platform": (NETWORK,)})
    assert run(["review", "on", "--yes"]) == 1
    assert advice in " ".join(capsys.readouterr().err.split())
