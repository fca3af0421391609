"""On a real Gitea, the controller completes a web edit and a plain commit, and accepts their merges."""

import asyncio
from base64 import b64encode

import pytest

from gitops_ctl.app.checks import pull_request
from gitops_ctl.server.forge.gitea import GiteaDirectory
from tests.support.git.source import checks_gitea
from tests.support.git.source.checks_forge import DirectCheck
from tests.support.git.source.checks_gitea import NAMESPACE, SOURCE, lab_on
from tests.support.git.source.completed_pulls import DATA, OTHER_DATA, PROPOSER, build_data, resolve
from tests.support.trust.scenario import POLICY_PATH, person, ssh_line
from tests.support.waiting import until

pytestmark = [pytest.mark.peers, pytest.mark.slow]

AUTHOR, APPROVER, CHECK = "network-author", "change-approver", "gitops-ctl/check"


async def set_up(lab):
    """Give the repository a switch, and let the forge require the check."""
    team = lab.team
    forge_key = GiteaDirectory(lab.gitea.ca_file.parents[1]).instance_key.with_suffix(".pub").read_text()
    policy = team.policy(
        {"author": ["ann", "bob"]},
        rules=[
            {"paths": ["**"], "verbs": ["edit", "trust"], "roles": ["author"]},
            {"verbs": ["merge"], "roles": ["author"]},
        ],
        people=[
            person("ann", team["ann"], forgeAccounts=[AUTHOR]),
            person("bob", team["bob"], forgeAccounts=[APPROVER]),
        ],
        merges={"forgeKeys": [{"ssh": " ".join(forge_key.split()[:2])}], "allowForgeCommits": True},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["configs/**"]}],
    )
    lab.commit("main", {POLICY_PATH: policy}, key=team["adm"])
    lab.commit("main", {DATA: build_data(10)}, key=team["ann"])
    lab.commit("main", resolve(lab.repo.checkout), key=team["ann"])
    rule = {"rule_name": "main", "enable_status_check": True, "status_check_contexts": [CHECK]}
    assert lab.repo.api("POST", "/branch_protections", rule).status == 201

    data = {"identity": b64encode(team["robot"].path.read_bytes()).decode()}
    await lab.admin.create(f"/api/v1/namespaces/{NAMESPACE}/secrets", {"metadata": {"name": "key"}, "data": data})
    patch = {"spec": {"proposer": {**PROPOSER, "completePullRequests": True}}}
    await lab.admin.patch_merge(lab.path("gitsources", SOURCE), patch, manager="tests")
    lab.request_poll()


async def approve_and_merge(lab, number, branch):
    head = lab.repo.tip(branch)
    await lab.told(head, CHECK, "pending")
    lab.repo.review(number, APPROVER, "APPROVED")
    await lab.told(head, CHECK, "success")
    merge = await asyncio.to_thread(lab.repo.merge, number, APPROVER)
    lab.request_poll()

    async def is_accepted():
        return (await lab.admin.get(lab.path("gitsources", SOURCE)))["status"]["accepted"]["revision"] == merge

    await until(is_accepted, what="the merge is accepted")


async def test_two_edits_of_one_switch_are_completed_and_the_second_gets_the_main_branch(gitea, tmp_path, monkeypatch):
    # It takes about ten checks, so they run in this process.
    pull_request.register_device_checks()
    monkeypatch.setattr(checks_gitea, "CheckSandbox", lambda *_, **__: DirectCheck())
    async with lab_on(gitea, tmp_path) as lab:
        await set_up(lab)
        edit = {"content": b64encode(build_data(40).encode()).decode(), "branch": "main", "new_branch": "web"}
        assert lab.repo.api("POST", f"/contents/{OTHER_DATA}", edit, user=AUTHOR).status == 201
        lab.commit("clone", {DATA: build_data(10, 30)}, key=lab.team["ann"])
        web, clone = (lab.open(branch, user=AUTHOR) for branch in ("web", "clone"))

        assert "Device configuration" in await lab.commented(web, "has written the resolved files")
        await lab.commented(clone, "has written the resolved files")
        await approve_and_merge(lab, web, "web")

        await lab.commented(clone, "has merged the base branch")
        await approve_and_merge(lab, clone, "clone")
        lab.repo.git("pull", "--quiet", "--ff-only", "origin", "main")
        assert resolve(lab.repo.checkout) == {}
