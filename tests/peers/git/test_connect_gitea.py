"""`forge connect` for real Gitea, also for one that does not sign, which is its default."""

import asyncio
import re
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
from gitops_ctl.git.forge.address import ForgeAddress
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.server.forge.gitea import BOT
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.workflows.doctor.check import CheckedInstallation
from gitops_ctl.workflows.doctor.forges import check_forges
from gitops_ctl.workflows.doctor.signed_commits import find_signature_problem
from gitops_ctl.workflows.forge import access
from gitops_ctl.workflows.forge.preparation import ConnectPreparation, ConnectRequest
from gitops_ctl.workflows.forge.proposer import prepare_proposer
from tests.support.git.forge.pull_team import PullTeam, wait_for
from tests.support.git.proposal.gitea import gitea_harness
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


@pytest.mark.parametrize("may_add_keys", [True, False], ids=["registered", "pasted"])
async def test_a_branch_that_requires_signatures_takes_the_controllers_pull_request(gitea, tmp_path, may_add_keys):
    async with gitea_harness(gitea, tmp_path) as harness, ForgeHttpClient(clock=SystemClock()) as http:
        token = gitea.limited_token(
            BOT, "write:repository", "write:issue", "write:user" if may_add_keys else "read:user"
        )
        forge = access.ForgeAccess(ForgeAddress("gitea", gitea.url, harness.repo.project), token, gitea.ca, False)
        new = view_as(GitSource, {"metadata": {"name": "network", "namespace": "lab"}})
        proposer = await prepare_proposer(harness.admin, new, forge, http)
        left = await proposer.register(forge, http)
        assert (proposer.email, left is None) == ("bot@example.net", may_add_keys)

        await harness.secret("proposer", identity="", openpgp=proposer.data["openpgp"].decode())
        await harness.protect("main", require_signed_commits=True)
        number = (await harness.opened())["number"]
        source = view_as(GitSource, await harness.admin.get(harness.path("gitsources", "network")))
        if not may_add_keys:
            problem = await find_signature_problem(harness.admin, source, forge, http)
            assert (problem.fix, problem.is_blocking) == (left.fix, False)
            as_admin = replace(forge, token=gitea.admin_token)
            assert (await find_signature_problem(harness.admin, source, as_admin, http)).is_blocking

            pasted = {"armored_public_key": problem.fix.partition("\n")[2]}
            assert gitea.call("POST", "/user/gpg_keys", pasted, user=BOT).status == 201

        assert await proposer.account.has_key(forge.build_rest_client(http), proposer.key)
        assert await find_signature_problem(harness.admin, source, forge, http) is None
        assert harness.repo.merge(number) == harness.repo.tip()


async def test_a_refused_push_of_review_on_names_a_way_that_works(gitea, tmp_path):
    team = create_team(gitea, tmp_path)
    lead = team.lead
    (lead.checkout / POLICY_PATH).write_bytes((await plan(team)).policy_after)
    lead.enter(f"git commit -qam Connect && git remote add origin {team.repo.clone_url} && git push -qu origin main")
    wait_for(team.repo.tip, lead.enter("git rev-parse HEAD").strip())
    team.call(lead, "POST", "/branch_protections", {"rule_name": "main"})

    shown = lead.enter(f"gitops-ctl review on peer --key {team.peer.public_key} --yes", code=1)
    push, branch = re.search(r"`(git push origin HEAD:refs/heads/(\S+))`", shown).groups()
    lead.enter(push)
    team.merge(lead, team.call(lead, "POST", "/pulls", {"head": branch, "base": "main", "title": branch})["number"])
    lead.enter("git pull --quiet && gitops-ctl verify")
    assert load_policy((lead.checkout / POLICY_PATH).read_bytes(), path=POLICY_PATH).requires_review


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
