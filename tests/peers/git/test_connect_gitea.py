"""`forge connect` for real Gitea, also for one that does not sign, which is its default."""

import asyncio
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.cli import connection
from gitops_ctl.cli.main import run
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import NotFound
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.workflows.doctor.check import CheckedInstallation
from gitops_ctl.workflows.doctor.forges import check_forges
from gitops_ctl.workflows.forge import access
from gitops_ctl.workflows.forge.preparation import ConnectPreparation, ConnectRequest
from tests.support.git.forge.pull_team import PullTeam
from tests.support.git.source.checks_gitea import SOURCE, lab_on

pytestmark = [pytest.mark.peers, pytest.mark.slow]


def create_team(server, directory):
    team = PullTeam(server, directory)
    team.lead.enter("git init --quiet -b main && gitops-ctl trust init; git add -A && git commit --quiet -m Start")
    return team


async def plan(team, **changed):
    request = ConnectRequest(
        url=team.repo.clone_url.removesuffix(".git"),
        provider="",
        base_url="",
        token="",
        ask_token=lambda: team.token,
        ca_file=team.repo.server.ca_file,
        forge_key="",
        accounts={team.lead.login: "lead"},
        allow_squash=False,
    )
    spec = {"url": team.lead.checkout.as_uri(), "trust": {"policyPath": POLICY_PATH}}
    source = view_as(GitSource, {"metadata": {"name": "main", "namespace": "network"}, "spec": spec})
    empty_cluster = AsyncMock(
        clock=SystemClock(), **{"find.return_value": None, "collect.return_value": Mock(items=[])}
    )
    async with ForgeHttpClient(clock=SystemClock()) as http:
        with open_checkout(team.lead.checkout) as checkout:
            return await ConnectPreparation(empty_cluster, http, checkout, source, replace(request, **changed)).plan()


async def test_a_server_without_a_key_is_named_and_not_trusted(gitea_unsigned, tmp_path):
    planned = await plan(create_team(gitea_unsigned, tmp_path))
    assert not load_policy(planned.policy_after, path=POLICY_PATH).has_forge
    assert {problem.setting for problem in planned.problems} == {"signing", "rebase", "squash", "fast-forward", "check"}


async def test_an_account_is_listed_with_its_id_and_a_token_must_be_able_to_write(gitea, tmp_path):
    team = create_team(gitea, tmp_path)
    policy = load_policy((await plan(team)).policy_after, path=POLICY_PATH)
    assert (policy.has_forge, policy.people["lead"].accounts) == (True, (f"owner#{gitea.account_id('owner')}",))
    with pytest.raises(NotFound):
        await plan(team, accounts={"nobody": "lead"})

    team.call(team.lead, "PUT", "/collaborators/bot", {"permission": "read"})
    assert [problem.setting for problem in (await plan(team)).problems if problem.is_blocking] == ["token"]


async def test_a_former_origin_is_kept_and_a_pushed_branch_gets_its_link(gitea, tmp_path, monkeypatch):
    team = create_team(gitea, tmp_path)
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(team.lead.home / ".gitconfig"))
    monkeypatch.delenv("GIT_SSL_CAINFO", raising=False)
    team.lead.enter(f"git remote add origin {tmp_path}/earlier.git")
    (await plan(team)).remote.push("main")
    assert team.lead.enter("git remote; git rev-parse --abbrev-ref @{upstream}").split() == [
        "former-1",
        "origin",
        "origin/main",
    ]

    team.lead.enter("git switch --quiet -c notes && echo text > notes.txt && git add notes.txt")
    team.merge(team.lead, team.open_pull(team.lead, team.lead.enter("gitops-ctl commit --push")))
    team.lead.enter("git switch --quiet main && git pull --quiet")
    team.protect_branch()
    assert (await plan(team)).problems == ()


async def test_a_source_that_was_connected_by_hand_moves_to_another_project(gitea, tmp_path, monkeypatch):
    team = PullTeam(gitea, tmp_path)
    async with lab_on(gitea, tmp_path) as lab:
        team.lead.enter(
            f"git clone --quiet {lab.repo.clone_url} . && git config user.signingKey {lab.team['adm'].path}"
        )
        monkeypatch.chdir(team.lead.checkout)
        monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(team.lead.home / ".gitconfig"))
        monkeypatch.delenv("GIT_SSL_CAINFO", raising=False)
        monkeypatch.setattr(connection, "load_cluster_config", AsyncMock(return_value=ClusterConfig(lab.server.url)))
        may_read = AsyncMock(return_value=True)  # the API server in memory answers no access reviews
        monkeypatch.setattr(access, "may_manager", may_read)
        (tmp_path / "token").write_text(f"{team.token}\n")

        options = ["--token-file", str(tmp_path / "token"), "--ca-file", str(gitea.ca_file), "--timeout", "20", "--yes"]
        assert await asyncio.to_thread(run, ["forge", "connect", team.repo.clone_url, *options]) == 0
        assert await asyncio.to_thread(run, ["forge", "connect"]) == 0  # it has nothing to ask
        spec = (await lab.admin.get(lab.path("gitsources", SOURCE)))["spec"]
        assert (spec["url"], spec["trust"]["root"]["commit"]) == (team.repo.clone_url, lab.root)

        installation = CheckedInstallation(lab.admin, "", "system", None)
        assert "rebase" in {finding.message.partition(":")[0] async for finding in check_forges(installation)}
        may_read.return_value = False
        assert [finding.outcome async for finding in check_forges(installation)] == ["Problem"]
