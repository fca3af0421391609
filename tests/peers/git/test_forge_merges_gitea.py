"""Verify merges made on a real Gitea against the trust policy."""

import json
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.git.source.forge_reviews import ReviewReading
from gitops_ctl.git.source.verify_with_reviews import ReviewedResult
from gitops_ctl.server.forge.gitea import BOT
from gitops_ctl.trust.chain import RefusedCommit
from gitops_ctl.trust.changes.kind_verbs import ROLLOUT
from tests.support.git.forge.gitea import GiteaHandle
from tests.support.git.forge.merges import (
    APPROVER,
    AUTHOR,
    SECOND,
    STRANGER,
    OnForge,
    instance_key,
    on_forge,
    people_of,
)
from tests.support.trust.recovery import ratify
from tests.support.trust.rollouts import rollout
from tests.support.trust.scenario import POLICY_PATH, Team, config_map

pytestmark = [pytest.mark.peers, pytest.mark.slow]

A, B, R = "clusters/a.yaml", "clusters/b.yaml", "clusters/r.yaml"
PLACE = DocumentKey(R, ObjectId(ROLLOUT.group, ROLLOUT.kind, "demo", "r"))
PLAN, APPROVED = rollout(plan={"image": "17.12"}), rollout(plan={"image": "17.12"}, approval={"planHash": "x"})


@pytest.fixture(scope="session")
def team(tmp_path_factory: pytest.TempPathFactory) -> Team:
    return Team(tmp_path_factory.mktemp("forge-keys"))


@pytest.fixture
async def forge(gitea: GiteaHandle, team: Team, tmp_path: Path) -> AsyncIterator[OnForge]:
    async with on_forge(gitea, team, tmp_path) as made:
        yield made


def refused(result: ReviewedResult) -> RefusedCommit:
    verdict = result.verified.verdict
    assert verdict.refused is not None
    assert not verdict.pending, verdict.message
    return verdict.refused


def proposal(forge: OnForge, text: str = "", *, path: str = A) -> tuple[str, int]:
    """The proposer's commit on its branch and its pull request: (head, number)."""
    head = forge.commit({path: text or config_map("a", x="proposed")}, by="robot", branch="robot")
    return head, forge.open("robot")


async def test_a_clean_merge_of_commits_that_people_signed_needs_no_review(forge: OnForge) -> None:
    forge.commit({A: config_map("a")}, by=AUTHOR, branch="topic")
    merge = forge.merge(forge.open("topic", user=AUTHOR))
    result = await forge.judge()
    assert (result.verified.verdict.accepted, result.readings) == (merge, ())


async def test_X16_a_merge_of_proposed_changes_needs_a_review_of_exactly_its_head(forge: OnForge) -> None:
    head, number = proposal(forge)
    merge = forge.merge(number)
    assert merge != head
    lacking = refused(await forge.judge())
    assert (lacking.commit, lacking.reason) == (head, "PathNotAuthorised")
    assert f"commit {head} needs 1 approval, but it has 0 (nobody)" in lacking.message
    assert f"approve pull request {number} at exactly {head}" in lacking.hint
    forge.take_back()
    again = forge.open("robot")
    forge.approve(again, AUTHOR)
    merge = forge.merge(again)
    result = await forge.judge()
    assert result.verified.verdict.accepted == merge
    assert people_of(result) == [AUTHOR]
    (reading,) = result.readings
    assert (reading.evidence.head, reading.evidence.number, reading.forge) == (head, again, "gitea")


async def test_an_approval_of_an_older_head_is_not_counted(forge: OnForge) -> None:
    old, number = proposal(forge)
    forge.approve(number, AUTHOR)
    head = forge.commit({A: config_map("a", x="worse")}, by="robot", branch="robot")
    forge.merge(number)
    result = refused(await forge.judge())
    assert f"commit {head} needs 1 approval, but it has 0" in result.message
    # Gitea itself calls it stale; either way it is not a review of what was merged.
    assert f"{AUTHOR}#{forge.gitea.account_id(AUTHOR)}: " in result.message
    assert old != head


async def test_an_account_that_maps_to_nobody_is_not_counted(forge: OnForge) -> None:
    _, number = proposal(forge)
    forge.approve(number, STRANGER)
    forge.merge(number)
    result = refused(await forge.judge())
    assert f"{STRANGER}#{forge.gitea.account_id(STRANGER)}: is not an account in the policy" in result.message


async def test_two_accounts_of_one_person_count_once(gitea: GiteaHandle, team: Team, tmp_path: Path) -> None:
    async with on_forge(gitea, team, tmp_path, requireReviews=2) as forge:
        forge.commit({R: PLAN}, by=AUTHOR)
        _, number = proposal(forge, APPROVED, path=R)
        forge.approve(number, APPROVER, SECOND)
        forge.merge(number)
        result = refused(await forge.judge())
        assert f"has 1 ({APPROVER})" in result.message
        forge.take_back()
        again = forge.open("robot")
        forge.approve(again, APPROVER, AUTHOR)
        merge = forge.merge(again)
        assert (await forge.judge()).verified.verdict.accepted == merge


async def test_the_author_of_the_plan_does_not_approve_it_by_a_review(forge: OnForge) -> None:
    forge.commit({R: PLAN}, by=AUTHOR)
    _, number = proposal(forge, APPROVED, path=R)
    forge.approve(number, AUTHOR)
    forge.merge(number)
    result = refused(await forge.judge())
    assert (result.verb, result.reason) == ("approve", "PathNotAuthorised")
    assert f"{AUTHOR} introduced what it authorizes" in result.message
    forge.take_back()
    again = forge.open("robot")
    forge.approve(again, AUTHOR, SECOND, APPROVER)
    merge = forge.merge(again)
    accepted = await forge.judge()
    assert accepted.verified.verdict.accepted == merge
    responses = forge.answers(accepted)
    approval = responses.get(PLACE, "/spec/approval")
    assert approval is not None
    assert (approval.person, approval.principals) == (APPROVER, (AUTHOR, APPROVER))


async def test_a_dismissed_approval_does_not_count_and_what_counted_once_counts_again_without_the_forge(
    forge: OnForge,
) -> None:
    _, number = proposal(forge)
    forge.approve(number, AUTHOR)
    (review,) = forge.repo.api("GET", f"/pulls/{number}/reviews").body
    output = forge.repo.api("POST", f"/pulls/{number}/reviews/{review['id']}/dismissals", {"message": "no"})
    assert output.status == 200, output
    forge.merge(number)
    assert "does not approve, or was dismissed" in refused(await forge.judge()).message
    forge.take_back()
    again = forge.open("robot")
    forge.approve(again, AUTHOR)
    merge = forge.merge(again)
    accepted = await forge.judge()
    assert accepted.verified.verdict.accepted == merge
    forge.scenario.accepted = None  # re-verified from the root with the stored evidence, without the forge
    kept = await forge.judge(read=_never, reviews=accepted.request.reviews)
    assert kept.verified.verdict.accepted == merge


async def _never(merge: str) -> ReviewReading:
    raise Unavailable(f"nobody is asked about {merge}")


async def test_a_verb_outside_of_allow_verbs_is_rejected(gitea: GiteaHandle, team: Team, tmp_path: Path) -> None:
    async with on_forge(gitea, team, tmp_path, allowVerbs=[]) as forge:
        forge.commit({R: PLAN}, by=AUTHOR)
        _, number = proposal(forge, APPROVED, path=R)
        forge.approve(number, APPROVER)
        forge.merge(number)
        result = refused(await forge.judge())
        assert (result.verb, result.rule) == ("approve", "merges.allowVerbs")


# Gitea 1.25 does not sign the commits of a rebase, so they are refused earlier, as unsigned.
@pytest.mark.parametrize("how", ["squash", pytest.param("rebase", marks=pytest.mark.needs("newest"))])
async def test_a_squash_or_a_rebase_by_the_forge_is_rejected_with_the_hint(forge: OnForge, how: str) -> None:
    forge.commit({B: config_map("b")}, by=AUTHOR, branch="topic")
    number = forge.open("topic", user=AUTHOR)
    forge.commit({A: config_map("a")}, by=AUTHOR)  # main moves, so that a rebase makes new commits
    tip = forge.merge(number, how=how)
    result = refused(await forge.judge())
    assert (result.commit, result.reason) == (tip, "PathNotAuthorised")
    assert "use merge commits" in result.hint


async def edit_in_browser(forge: OnForge) -> RefusedCommit:
    content = {"content": "eDogMQo=", "message": "by the browser", "branch": "main"}
    output = forge.repo.api("POST", "/contents/clusters/web.yaml", content)
    assert output.status == 201, output
    forge.pull()
    result = refused(await forge.judge())
    assert result.commit == forge.scenario.repo.head("main")
    return result


async def test_an_edit_in_the_browser_is_rejected_although_the_forge_signs_it(forge: OnForge) -> None:
    result = await edit_in_browser(forge)
    assert result.reason == "PathNotAuthorised"
    assert "use merge commits" in result.hint


async def test_an_unsigned_edit_in_the_browser_is_rejected(
    gitea_unsigned: GiteaHandle, team: Team, tmp_path: Path
) -> None:
    async with on_forge(gitea_unsigned, team, tmp_path, forgeKeys=[]) as forge:
        assert (await edit_in_browser(forge)).reason == "Unsigned"


async def test_X16_the_forges_own_key_on_a_merge_with_an_extra_change_is_rejected(
    forge: OnForge, tmp_path: Path
) -> None:
    key = instance_key(forge.gitea, tmp_path)
    forge.commit({B: config_map("b")}, by=AUTHOR, branch="topic")
    forge.scenario.repo.git("checkout", "--quiet", "main")
    forge.scenario.repo.merge("topic", signer=key, resolve={"clusters/evil.yaml": config_map("evil")})
    forge.push()
    result = refused(await forge.judge())
    assert "the forge's key signed a merge that is not clean; it differs in clusters/evil.yaml" in result.message


async def test_without_an_instance_key_a_web_merge_is_rejected_with_the_hint(
    gitea_unsigned: GiteaHandle, team: Team, tmp_path: Path
) -> None:
    async with on_forge(gitea_unsigned, team, tmp_path, forgeKeys=[]) as forge:
        forge.commit({A: config_map("a")}, by=AUTHOR, branch="topic")
        merge = forge.merge(forge.open("topic", user=AUTHOR))
        result = refused(await forge.judge())
        assert (result.commit, result.reason) == (merge, "Unsigned")
        assert "let the forge sign its merges and list its key in merges.forgeKeys" in result.hint


async def test_a_forge_that_is_down_is_waited_for(forge: OnForge) -> None:
    _, number = proposal(forge)
    forge.approve(number, AUTHOR)
    merge = forge.merge(number)
    down = await forge.judge(read=_never)
    assert (down.verified.verdict.verdict, down.verified.verdict.pending) == ("NeedsForgeReviews", True)
    assert "nobody is asked about" in down.verified.verdict.message
    assert down.verified.verdict.accepted == forge.scenario.root.commit
    assert (await forge.judge()).verified.verdict.accepted == merge


async def test_offline_verify_says_what_the_reviews_would_have_to_satisfy(
    forge: OnForge, capsys: pytest.CaptureFixture[str]
) -> None:
    head, number = proposal(forge)
    forge.approve(number, AUTHOR)
    forge.merge(number)
    assert (
        run(["verify", f"{forge.scenario.root.commit}..HEAD", "-C", str(forge.scenario.repo.path), "-o", "json"]) == 1
    )
    reported: Any = json.loads(capsys.readouterr().out)
    assert reported["verdict"] == "NeedsForgeReviews"
    assert f"needs forge reviews: 1 approval for {head}" in reported["commits"][0]["refusal"]["message"]


async def test_a_proposal_merged_by_a_people_signed_merge_is_that_people(forge: OnForge, team: Team) -> None:
    forge.commit({R: PLAN}, by=AUTHOR)
    proposal(forge, APPROVED, path=R)
    forge.scenario.repo.git("checkout", "--quiet", "main")
    merge = forge.scenario.repo.merge("robot", signer=team[APPROVER])
    forge.push()
    result = await forge.judge()
    assert (result.verified.verdict.accepted, result.readings) == (merge, ())
    approval = forge.answers(result).get(PLACE, "/spec/approval")
    assert approval is not None
    assert approval.person == APPROVER


async def test_a_proposal_squashed_by_a_person_is_that_people_own_commit(forge: OnForge, team: Team) -> None:
    proposal(forge)
    forge.scenario.repo.git("checkout", "--quiet", "main")
    forge.scenario.repo.git("merge", "--quiet", "--squash", "robot")
    squash = forge.scenario.repo.commit(signer=team[AUTHOR])
    forge.push()
    assert (await forge.judge()).verified.verdict.accepted == squash


async def test_a_proposal_that_is_fast_forwarded_is_rejected_with_the_hint(forge: OnForge) -> None:
    head, number = proposal(forge)
    forge.approve(number, AUTHOR)
    assert forge.merge(number, how="fast-forward-only") == head
    result = refused(await forge.judge())
    assert (result.commit, result.reason, result.hint) == (head, "PathNotAuthorised", "merge it, don't fast-forward")


async def test_a_proposal_outside_of_its_paths_is_rejected_whoever_merges_it(forge: OnForge, team: Team) -> None:
    outside, number = proposal(forge, "x: 1\n", path="other/x.yaml")
    forge.approve(number, AUTHOR)
    forge.merge(number)
    result = refused(await forge.judge())
    assert (result.commit, result.reason) == (outside, "PathNotAuthorised")
    assert "may not propose a change of other/x.yaml" in result.message


async def test_the_bot_reviews_nothing(forge: OnForge) -> None:
    forge.commit({A: config_map("a")}, by="robot", branch="robot")
    number = forge.open("robot", user=AUTHOR)
    forge.approve(number, BOT)
    forge.merge(number)
    assert "is not an account in the policy" in refused(await forge.judge()).message
    assert POLICY_PATH in forge.scenario.repo.git("ls-tree", "-r", "--name-only", "main")


async def test_a_ratification_changes_no_file_and_still_arrives_by_pull_request(forge: OnForge) -> None:
    forge.commit({A: config_map("a")}, by=STRANGER)
    assert refused(await forge.judge()).reason == "UnknownSigner"
    forge.scenario.repo.branch("recovery")
    ratify(forge.scenario.repo, forge.scenario.accepted, signer=forge.team[AUTHOR])
    forge.push("recovery")
    merge = forge.merge(forge.open("recovery", user=AUTHOR))
    verdict = (await forge.judge()).verified.verdict
    assert (verdict.accepted, [record.person for record in verdict.recoveries]) == (merge, [AUTHOR])
