"""`forge connect` and `doctor`, from an onboarded checkout to a project with Gitea's default settings."""

import json
import re

import pytest

from gitops_ctl.cli.connection import ClusterTarget, run_with_client
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.server.forge.gitea import BOT
from tests.support.git.forge.pull_team import start_team

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]


def read_spec(team):
    target = ClusterTarget(team.kubeconfig, None, "")
    return run_with_client(target, lambda client: client.get(GIT_SOURCE.path("network", "main")))["spec"]


def list_named_settings(team):
    checks = json.loads(team.lead.enter("gitops-ctl doctor -o json", code=None))["checks"]
    findings = next(check["findings"] for check in checks if check["name"] == "forges")
    return {finding["message"].partition(":")[0] for finding in findings}


def test_a_repository_moves_with_its_root_and_a_second_run_changes_nothing(gitea, tmp_path):
    with start_team(gitea, tmp_path, switches=["access-1"]) as team:
        lead = team.lead
        lead.enter("gitops-ctl onboard --csv ~/switches.csv --yes")
        before = read_spec(team)
        hint = lead.enter(f"gitops-ctl onboard --yes --url {team.repo.clone_url}", code=1)
        assert ("forge connect" in hint, "--purge" in hint) == (True, False)

        # Bad input and a failed push leave the source as it is.
        connect = f"gitops-ctl forge connect --ca-file {gitea.ca_file} --account {lead.login}"
        url = team.repo.clone_url
        assert "--ca-file" in lead.enter(f"gitops-ctl forge connect {url}", code=1)
        assert ErrorCode.TOKEN_REJECTED.label in lead.enter(f"GITOPS_CTL_FORGE_TOKEN=wrong {connect} {url}", code=1)
        assert "README" in lead.enter(f"{connect} {gitea.create_repo().clone_url}", code=1)
        assert "git push" in lead.enter(f"GIT_ALLOW_PROTOCOL=file {connect} {url}", code=1)
        assert read_spec(team) == before
        head = lead.enter("git rev-parse HEAD")

        shown = lead.enter(f"{connect} {url}")
        assert (team.token in shown, "PRIVATE" in shown) == (False, False)

        # The token may not add the signing key, and the forge takes it as it is printed.
        key = re.search(r"^-----BEGIN PGP.*-----$", shown.partition("/user/settings/keys")[2], re.MULTILINE | re.DOTALL)
        assert gitea.call("POST", "/user/gpg_keys", {"armored_public_key": key[0]}, user=BOT).status == 201
        connected = read_spec(team)
        assert (connected["url"], connected["trust"], connected["proposer"]["name"]) == (
            url,
            before["trust"],
            "gitops-ctl",
        )
        lead.enter("gitops-ctl forge connect </dev/null")
        assert (read_spec(team), lead.enter("git rev-parse @{upstream}")) == (connected, head)
        assert list_named_settings(team) == {"signing", "rebase", "squash", "fast-forward", "check", "approvals"}

        # The forge's merge is accepted.
        lead.enter("git switch --quiet -c enforce")
        number = team.open_pull(lead, lead.enter("gitops-ctl commit --enforce --push"))
        assert lead.enter("git rev-parse --abbrev-ref @{upstream}").strip() == "origin/enforce"
        team.merge(lead, number)
        lead.enter("git switch --quiet main && git pull --quiet && gitops-ctl follow")

        lead.enter("gitops-ctl forge connect --allow-squash")
        team.protect_branch()
        assert list_named_settings(team) == set()
