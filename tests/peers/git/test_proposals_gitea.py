"""Proposals on a real Gitea, under user actions and branch protection.

This covers the whole path from the object to the pull request and back. See test_gitea_adapter.py for individual calls.
"""

import asyncio
import shutil
from collections.abc import AsyncIterator
from pathlib import Path
from unittest import mock

import pytest

from gitops_ctl.core.repository.remote import transport
from gitops_ctl.core.sandbox.child import start_child
from tests.support.core.repository.keys import SshKey
from tests.support.git.forge.gitea import GiteaHandle
from tests.support.git.proposal.controller import ready_of
from tests.support.git.proposal.gitea import FILE, PORT, SWITCH, GiteaProposalHarness, gitea_harness
from tests.support.waiting import until

pytestmark = [pytest.mark.peers, pytest.mark.slow, pytest.mark.timeout(240)]


@pytest.fixture
async def harness(gitea: GiteaHandle, tmp_path: Path) -> AsyncIterator[GiteaProposalHarness]:
    async with gitea_harness(gitea, tmp_path) as made:
        yield made


async def test_one_signed_commit_in_one_pull_request_and_then_silence(harness: GiteaProposalHarness):
    status = await harness.opened()
    pull = harness.repo.pull(status["number"])
    assert pull["head"]["sha"] == status["headCommit"] == harness.repo.tip(status["branch"])
    assert pull["changed_files"] == 1
    assert (pull["additions"], pull["deletions"]) == (1, 1)
    assert [label["name"] for label in pull["labels"]] == ["gitops-ctl"]
    assert pull["user"]["login"] == "bot"
    commit = harness.repo.api("GET", f"/git/commits/{status['headCommit']}").body
    assert commit["commit"]["verification"]["verified"] is True
    assert len(commit["parents"]) == 1
    updated = pull["updated_at"]
    for _ in range(3):
        harness.wake()
        await until(lambda: harness.is_idle, what="the pass has ended")
    pulls = harness.repo.api("GET", "/pulls?state=all").body
    assert [(result["number"], result["updated_at"]) for result in pulls] == [(status["number"], updated)]


@pytest.mark.parametrize("how", ["merge", "squash", "rebase"])
async def test_a_merge_with_the_button_is_seen_by_its_content(harness: GiteaProposalHarness, how: str):
    status = await harness.opened()
    harness.repo.merge(status["number"], how=how)
    merged = await harness.woken_until("Merged")
    assert merged["status"]["phase"] == "Merged"
    assert "kubeProxyReplacement: true" in harness.repo.git("show", f"{_fetched(harness)}:{FILE}")


async def test_another_change_after_a_merge_is_proposed_also_from_a_clone_without_history(
    harness: GiteaProposalHarness,
):
    status = await harness.opened()
    await harness.stop()
    harness.repo.merge(status["number"], how="squash")
    harness.repo.push("main", {"README.md": "# later\n"})
    shutil.rmtree(harness.directory / "cache")
    await harness.ask(changes=(PORT,))
    await harness.start()
    after = await harness.woken_until_it(lambda it: it["status"]["observedGeneration"] == 2, what="it is seen")
    assert (ready_of(after)["reason"], after["status"]["branch"]) == ("Open", f"{status['branch']}-2")


def _fetched(harness: GiteaProposalHarness) -> str:
    harness.repo.git("fetch", "--quiet", "origin")
    return "origin/main"


async def test_P04_a_base_that_conflicts_is_followed_with_one_commit_and_one_pull_request(
    harness: GiteaProposalHarness,
):
    status = await harness.opened()
    harness.repo.push("main", {FILE: "kubeProxyReplacement: false  # really\n"})
    await harness.woken_until_it(lambda it: it["status"]["headCommit"] != status["headCommit"], what="it is rebuilt")
    after = (await harness.woken_until("Open"))["status"]
    assert after["number"] == status["number"]
    pull = harness.repo.pull(after["number"])
    assert pull["head"]["sha"] == after["headCommit"]
    assert len(harness.repo.api("GET", f"/pulls/{after['number']}/commits").body) == 1


async def test_P10_an_open_one_stays_on_its_base_until_a_person_asks_and_follows_each_move_where_the_source_says_so(
    harness: GiteaProposalHarness,
):
    status = await harness.opened()
    one = harness.repo.push("main", {"README.md": "# one\n"})
    await harness.annotate(reopen_at="1")
    await harness.woken_until_it(lambda it: it["status"]["baseCommit"] == one, what="it is rebuilt on request")
    await harness.admin.patch_merge(
        harness.path("gitsources", "network"), {"spec": {"proposer": {"refresh": "Always"}}}
    )
    two = harness.repo.push("main", {"README.md": "# two\n"})
    await harness.woken_until_it(lambda it: it["status"]["baseCommit"] == two, what="it follows the base")
    after = (await harness.woken_until("Open"))["status"]
    assert (after["number"], after["branch"]) == (status["number"], status["branch"])
    assert harness.repo.pull(after["number"])["head"]["sha"] == after["headCommit"]
    assert len(harness.repo.api("GET", f"/pulls/{after['number']}/commits").body) == 1


async def test_P09_a_branch_that_a_person_forced_is_left_alone(harness: GiteaProposalHarness):
    status = await harness.opened()
    person = harness.repo.push(status["branch"], {"mine.yaml": "a: 1\n"}, base="main", user="network-author")
    await harness.woken_until("ModifiedByOthers")
    await harness.ask(changes=(SWITCH, PORT))
    await harness.woken_until_it(
        lambda it: it["status"]["observedGeneration"] == it["metadata"]["generation"], what="seen"
    )
    await harness.woken_until("ModifiedByOthers")
    assert harness.repo.tip(status["branch"]) == person
    comments = harness.repo.api("GET", f"/issues/{status['number']}/comments").body
    assert len(comments) == 1
    assert "no longer updates this pull request" in comments[0]["body"]


async def test_P11_closed_by_hand_is_remembered_and_opened_again_by_hand_is_heard(harness: GiteaProposalHarness):
    status = await harness.opened()
    place = f"/pulls/{status['number']}"
    assert harness.repo.api("PATCH", place, {"state": "closed"}, user="change-approver").status == 201
    await harness.woken_until("DeclinedByHuman")
    assert harness.repo.api("PATCH", place, {"state": "open"}, user="change-approver").status == 201
    again = await harness.woken_until("Open")
    assert again["status"]["number"] == status["number"]
    assert len(harness.repo.api("GET", "/pulls?state=all").body) == 1


async def test_a_deleted_branch_closes_it_and_the_command_continues_under_a_new_name(harness: GiteaProposalHarness):
    status = await harness.opened()
    branch = status["branch"].replace("/", "%2F")
    assert harness.repo.api("DELETE", f"/branches/{branch}").status == 204
    await harness.woken_until("DeclinedByHuman")
    assert harness.repo.tip(status["branch"]) == ""
    await harness.annotate(reopen_at="1")
    again = (await harness.woken_until("Open"))["status"]
    assert again["number"] != status["number"]
    assert again["branch"] == f"{status['branch']}-2"
    assert harness.repo.pull(again["number"])["head"]["sha"] == again["headCommit"]


async def test_the_command_opens_a_closed_one_again_with_our_commit_as_its_head(harness: GiteaProposalHarness):
    status = await harness.opened()
    harness.repo.api("PATCH", f"/pulls/{status['number']}", {"state": "closed"}, user="change-approver")
    await harness.woken_until("DeclinedByHuman")
    await harness.annotate(reopen_at="1")
    again = (await harness.woken_until("Open"))["status"]
    assert again["number"] == status["number"]
    assert harness.repo.pull(again["number"])["state"] == "open"


async def test_one_that_was_closed_with_a_conflict_can_be_merged_after_the_command(harness: GiteaProposalHarness):
    number = (await harness.opened())["number"]
    await harness.stop()
    harness.repo.push("main", {FILE: "kubeProxyReplacement: false  # until the window\n"})
    await until(lambda: not harness.repo.pull(number)["mergeable"], what="the server has seen the new base")
    harness.repo.api("PATCH", f"/pulls/{number}", {"state": "closed"}, user="change-approver")
    await harness.start()
    await harness.woken_until("DeclinedByHuman")

    await harness.annotate(reopen_at="1")
    head = (await harness.woken_until("Open"))["status"]["headCommit"]

    # Gitea ignores a push to a closed pull request: that keeps its conflict, and its ref keeps the old head.
    await until(lambda: harness.repo.pull(number)["mergeable"], what="the conflict is gone")
    assert harness.repo.api("GET", f"/git/refs/pull/{number}/head").body[0]["object"]["sha"] == head
    harness.repo.merge(number)
    await harness.woken_until("Merged")


async def test_a_revert_after_the_merge_is_reported(harness: GiteaProposalHarness):
    status = await harness.opened()
    harness.repo.merge(status["number"])
    await harness.woken_until("Merged")
    harness.repo.push("main", {FILE: "kubeProxyReplacement: false\n"})
    reverted = await harness.woken_until("MergedButNotEffective")
    assert reverted["status"]["phase"] == "Pending"


async def test_protection_of_our_names_is_shown_with_the_words_of_the_server(harness: GiteaProposalHarness):
    await harness.protect("gitops-ctl/**", enable_push=False)
    await harness.ask(changes=(SWITCH,))
    await harness.until_reason("PushRefused")
    message = (await harness.ready())["message"]
    assert "Not allowed to push to protected branch" in message
    assert harness.gitea.bot_token not in message
    assert harness.repo.api("GET", "/pulls?state=all").body == []


async def test_rule_05_where_force_is_forbidden_the_next_name_is_used(harness: GiteaProposalHarness):
    await harness.protect("gitops-ctl/**", enable_push=True, enable_force_push=False)
    status = await harness.opened()
    await harness.ask(changes=(SWITCH, PORT))
    await harness.woken_until_it(lambda it: it["status"]["number"] != status["number"], what="another pull request")
    after = (await harness.woken_until("Open"))["status"]
    assert after["branch"] == f"{status['branch']}-2"
    assert harness.repo.pull(status["number"])["state"] == "closed"
    assert harness.repo.pull(after["number"])["state"] == "open"


async def test_required_signatures_take_the_bots_key_and_refuse_another(harness: GiteaProposalHarness, tmp_path: Path):
    await harness.protect("gitops-ctl/**", enable_push=True, require_signed_commits=True)
    await harness.secret("proposer", identity=SshKey.generate(tmp_path).path.read_text())
    await harness.ask(changes=(SWITCH,))
    await harness.until_reason("PushRefused")
    assert "hook declined" in (await harness.ready())["message"] or "verify" in (await harness.ready())["message"]
    await harness.secret("proposer", identity=harness.gitea.bot_key.read_text())
    status = (await harness.woken_until("Open"))["status"]
    assert harness.repo.tip(status["branch"]) == status["headCommit"]


async def test_a_base_that_requires_signatures_is_explained_although_the_token_cannot_read_that(
    harness: GiteaProposalHarness, tmp_path: Path
):
    await harness.protect("main", require_signed_commits=True)
    await harness.secret("proposer", identity=SshKey.generate(tmp_path).path.read_text())
    mergeable = next(item for item in (await harness.opened())["conditions"] if item["type"] == "Mergeable")
    assert mergeable["reason"] == "SignatureUnverified"
    assert "if it requires signed commits, give the server a signing key" in mergeable["message"]
    assert "gpg.error.no_gpg_keys_found" in mergeable["message"]


async def test_a_repository_that_was_made_again_under_the_name_gets_nothing_until_a_person_asks(
    harness: GiteaProposalHarness,
):
    before = await harness.opened()
    assert harness.repo.api("DELETE", "").status == 204
    harness.repo = harness.gitea.create_repo(harness.repo.name)
    await harness.woken_until("RepositoryUnavailable")
    assert "gitops-ctl proposal reopen" in (await harness.ready())["message"]
    assert [item["name"] for item in harness.repo.api("GET", "/branches").body] == ["main"]
    await harness.annotate(reopen_at="now")
    after = (await harness.woken_until("Open"))["status"]
    assert after["repositoryID"] != before["repositoryID"]
    assert harness.repo.pull(after["number"])["state"] == "open"


async def test_a_people_branch_of_our_name_stays_untouched(harness: GiteaProposalHarness):
    status = await harness.opened()
    harness.repo.api("PATCH", f"/pulls/{status['number']}", {"state": "closed"}, user="change-approver")
    await harness.woken_until("DeclinedByHuman")
    person = harness.repo.push(status["branch"], {"mine.yaml": "a: 1\n"}, base="main", user="network-author")
    await harness.admin.delete(harness.path("proposals", "site-1-cni"))
    await harness.ask("other", changes=(SWITCH, PORT))
    after = (await harness.until_reason("Open", name="other"))["status"]
    assert after["branch"] == f"{status['branch']}-2"
    assert harness.repo.tip(status["branch"]) == person


async def test_a_project_that_was_moved_or_archived_is_reported_and_the_redirect_is_not_followed(
    harness: GiteaProposalHarness,
):
    status = await harness.opened()
    name = harness.repo.name
    place = f"/pulls/{status['number']}"
    before = harness.repo.pull(status["number"])["updated_at"]
    assert harness.repo.api("PATCH", "", {"name": f"{name}-moved"}).status == 200
    await harness.ask(changes=(SWITCH, PORT))
    await harness.woken_until("RepositoryUnavailable")
    assert f"was moved to {harness.repo.project}-moved" in (await harness.ready())["message"]
    harness.repo.name = f"{name}-moved"
    assert harness.repo.api("GET", place).body["updated_at"] == before
    assert harness.repo.api("PATCH", "", {"name": name, "archived": True}).status == 200
    harness.repo.name = name
    await harness.woken_until("RepositoryUnavailable")
    archived = f"{harness.repo.project} is archived"
    await harness.woken_until_it(lambda it: archived in ready_of(it)["message"], what=f"it is said that {archived}")
    assert harness.repo.tip(status["branch"]) == status["headCommit"]
    assert harness.repo.api("PATCH", "", {"archived": False}).status == 200
    assert (await harness.woken_until("Open"))["status"]["number"] == status["number"]


async def test_a_base_branch_that_was_renamed_is_reported_with_its_new_name_and_not_guessed(
    harness: GiteaProposalHarness,
):
    output = harness.repo.api("PATCH", "/branches/main", {"name": "trunk"})
    assert output.status == 204, output
    await harness.ask(changes=(SWITCH,))
    await harness.woken_until("BaseMissing")
    assert f"the default branch of {harness.repo.project} is trunk now" in (await harness.ready())["message"]
    assert harness.repo.api("GET", "/pulls?state=all").body == []


async def test_P13_a_token_that_may_only_read_is_reported_with_the_right_that_is_missing(harness: GiteaProposalHarness):
    await harness.secret(
        "forge", token=harness.gitea.limited_token("bot", "read:repository", "read:user", "read:issue")
    )
    await harness.ask(changes=(SWITCH,))
    refused = await until(lambda: _refused(harness), what="a refusal")
    assert refused["reason"] in ("PushRefused", "ForbiddenOrMissing")
    await harness.secret("forge", token="0" * 40)
    await harness.woken_until("TokenRejected")
    await harness.secret("forge", token=harness.gitea.bot_token)
    await harness.woken_until("Open")


async def _refused(harness: GiteaProposalHarness) -> dict[str, str]:
    result = dict(await harness.ready())
    return result if result.get("status") == "False" else {}


async def test_P15_the_token_is_in_no_argument_environment_file_status_or_log(
    harness: GiteaProposalHarness, capfd: pytest.CaptureFixture[str]
):
    token, seen = harness.gitea.bot_token.encode(), set()

    async def watch() -> None:
        while True:
            for place in Path("/proc").glob("[0-9]*"):
                for name in ("cmdline", "environ"):
                    try:
                        seen.add(
                            (token in (text := (place / name).read_bytes()), b"gitops_ctl.core.repository" in text)
                        )
                    except OSError:
                        continue
            await asyncio.sleep(0.005)

    watching = asyncio.create_task(watch())
    with mock.patch.object(transport, "start_child", start_child):
        await harness.opened()
    watching.cancel()
    assert (False, True) in seen  # a child was inspected
    assert not any(has_token and is_child for has_token, is_child in seen)
    for file in harness.directory.rglob("*"):
        assert not file.is_file() or token not in file.read_bytes(), file
    out, err = capfd.readouterr()
    assert harness.gitea.bot_token not in out + err + str(await harness.get())
