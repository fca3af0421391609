"""Squashes and the commits of bots on the doubles of GitHub and GitLab, and the rules that depend on no forge."""

import json
from typing import Any

import pytest

from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.cli.main import run
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.git.source import restore, verify_with_reviews
from gitops_ctl.server.forge.gitea import OWNER
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.recovery.declaration import format_trailer
from gitops_ctl.workflows.checkout.origin import describe_origin
from tests.support.git.forge.github import FakeGithub
from tests.support.git.forge.gitlab import FakeGitlab
from tests.support.git.forge.merges import APPROVER, AUTHOR, SECOND
from tests.support.git.forge.pulls import GithubPulls, GitlabPulls
from tests.support.git.forge.squash_contract import APPROVED, PLAN, A, B, SquashContract, TeamFixture, with_merges
from tests.support.git.forge.squashing_team import OPT_IN, ROLLOUT_FILE, SquashingTeam, build_policy
from tests.support.trust.rollouts import rollout
from tests.support.trust.scenario import POLICY_PATH, config_map, usual_team

pytestmark = pytest.mark.ci


@pytest.fixture
def forge(github: FakeGithub) -> GithubPulls:
    return GithubPulls(github, usual_team()["forge"])


class TestGithub(SquashContract):
    async def test_a_late_approval_clears_a_rejection_and_a_late_objection_changes_nothing(
        self, team: SquashingTeam, github: FakeGithub
    ) -> None:
        head = team.commit(PLAN)
        squash = team.merge()
        await team.require_rejected()
        github.review(1, SECOND, "APPROVED", commit=head, hour=10)
        await team.require_accepted(squash)
        head = team.commit({A: config_map("a")}, branch="second")
        squash = team.merge(SECOND, branch="second")
        github.review(2, SECOND, "CHANGES_REQUESTED", commit=head, hour=10)
        await team.require_accepted(squash)

    async def test_a_merge_queue_lands_several_pull_requests_in_one_push(self, team: SquashingTeam) -> None:
        count = verify_with_reviews.MERGES_PER_RECONCILE + 1
        for number in range(count):
            team.commit({f"clusters/{number}.yaml": config_map(f"n{number}")}, branch=f"b{number}")
        tips = [team.merge(SECOND, branch=f"b{number}") for number in range(count)]
        await team.require_accepted(tips[-2])
        assert team.delay_s == 0
        await team.require_accepted(tips[-1])


class TestGitlab(SquashContract):
    @pytest.fixture
    def forge(self) -> GitlabPulls:
        return GitlabPulls(FakeGitlab(), usual_team()["forge"])

    @pytest.mark.slow
    async def test_a_merge_train_lands_merges_of_squashes_or_the_squashes_alone(self, team: SquashingTeam) -> None:
        team.commit({A: config_map("a")}, branch="first")
        team.commit({B: config_map("b")}, branch="second")
        team.commit(PLAN, branch="third")
        team.merge(SECOND, branch="first")
        team.merge(SECOND, branch="second")
        await team.require_accepted(team.merge(SECOND, branch="third", how="squash-ff"))

    @with_merges(allowForgeCommits=True)
    async def test_the_opt_in_for_bots_does_not_cover_a_squash_below_a_merge(self, team: SquashingTeam) -> None:
        team.commit({A: config_map("a")})
        team.merge(SECOND)
        assert (await team.require_rejected())["rule"] == "merges.allowSquash"

    async def test_who_opened_the_merge_request_cannot_approve_it(self, team: SquashingTeam) -> None:
        team.commit({A: config_map("a")})
        team.merge(AUTHOR, user=AUTHOR)
        assert f"{AUTHOR} opened the pull request" in (await team.require_rejected())["message"]


class TestAdoption(TeamFixture):
    @pytest.mark.parametrize(
        ("user", "author"),
        [(AUTHOR, ""), ("renovate[bot]", f"a <17+{AUTHOR}@users.noreply.github.com>")],
        ids=["opened it", "edited it in the browser"],
    )
    async def test_who_wrote_a_squashed_plan_cannot_sign_its_approval(
        self, team: SquashingTeam, user: str, author: str
    ) -> None:
        team.commit(PLAN, by="forge", author=author)
        team.merge(SECOND, user=user)
        team.commit(APPROVED, by=AUTHOR, branch="main")
        assert (await team.require_rejected())["verb"] == "approve"

    async def test_a_bot_that_changes_a_plan_and_changes_it_back_does_not_hide_its_author(
        self, team: SquashingTeam
    ) -> None:
        team.commit(PLAN, by=AUTHOR, branch="main")
        for files in ({ROLLOUT_FILE: rollout(plan={"image": "other"})}, PLAN, APPROVED):
            team.commit(files, by="forge")
        team.merge(SECOND, AUTHOR, how="merge")
        assert (await team.require_rejected())["verb"] == "approve"

    async def test_a_squash_by_a_forge_whose_key_is_not_listed_names_every_setting(self, team: SquashingTeam) -> None:
        team.commit({A: config_map("a")}, by="stranger", branch="main", author="GitHub <noreply@github.com>")
        rejected = (await team.poll())["rejected"]
        assert rejected["reason"] == "UnknownSigner"
        assert all(f"merges.{name}" in rejected["hint"] for name in ("forgeKeys", *OPT_IN))

    async def test_a_revocation_verifies_old_squashes_again_over_several_reconciles(
        self, team: SquashingTeam, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(restore, "MAX_EVIDENCE", 1)
        for name in "abc":
            team.commit({f"clusters/{name}.yaml": config_map(name)}, branch=name)
            tip = team.merge(SECOND, branch=name)
        await team.require_accepted(tip)
        monkeypatch.setattr(verify_with_reviews, "MERGES_PER_RECONCILE", 1)
        policy = json.loads(build_policy(team.forge, **OPT_IN))
        policy["revoked"] = [{"fingerprint": "A" * 40, "from": tip}]
        tip = team.commit({POLICY_PATH: json.dumps(policy)}, by=OWNER, branch="main")
        waiting = await team.poll()
        assert (waiting["Ready"]["reason"], team.in_force, team.delay_s) == ("NeedsForgeReviews", "", 0)
        await team.require_accepted(tip)

    async def test_reviewers_of_a_merge_adopt_no_unsigned_commit(self, team: SquashingTeam) -> None:
        commit = team.commit({A: config_map("a")})
        team.merge(SECOND, how="merge")
        rejected = (await team.poll())["rejected"]
        assert (rejected["commit"], rejected["reason"]) == (commit, "Unsigned")

    async def test_a_merge_that_a_person_signs_adopts_no_web_edit(self, team: SquashingTeam) -> None:
        commit = team.commit({A: config_map("a")}, by="forge")
        team.repo.switch("main")
        team.repo.merge("topic", signer=usual_team()[AUTHOR])
        assert (await team.require_rejected())["commit"] == commit

    async def test_a_branch_that_the_forge_updated_from_a_squashed_base_is_adopted(self, team: SquashingTeam) -> None:
        team.commit({A: config_map("a")}, by="forge", branch="bot")
        team.commit({B: config_map("b")})
        team.merge(SECOND)
        team.repo.switch("bot")
        team.repo.merge("main", signer=team.forge.key)
        team.forge.push("bot")
        await team.require_accepted(team.merge(SECOND, branch="bot", how="merge"))

    async def test_a_plan_that_is_half_of_each_side_was_reviewed_by_nobody(self, team: SquashingTeam) -> None:
        def plan(first: int, last: int) -> dict[str, str]:
            return {ROLLOUT_FILE: rollout(plan={"first": first, "b": 0, "c": 0, "d": 0, "last": last})}

        team.commit(plan(0, 0), by=AUTHOR, branch="main")
        team.commit(plan(1, 0))
        team.commit(plan(0, 1), by=AUTHOR, branch="main")
        team.merge(SECOND)
        rejected = await team.require_rejected()
        assert (rejected["path"], rejected["rule"]) == (ROLLOUT_FILE, "merges.allowSquash")

    async def test_the_evidence_of_an_introducer_outlasts_newer_merges(
        self, team: SquashingTeam, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(restore, "MAX_EVIDENCE", 1)
        team.commit(PLAN)
        merges = [team.merge(SECOND)]
        for path in (A, B):
            team.commit({path: config_map(path[-6])}, branch=path)
            merges.append(team.merge(SECOND, branch=path))
        stored = (await team.require_accepted(merges[-1]))["accepted"]["reviewEvidence"]
        assert [entry["merge"] for entry in stored] == [merges[0], merges[-1]]

    async def test_evidence_that_the_status_has_no_room_for_is_kept_in_memory_and_waited_for_after_a_restart(
        self, team: SquashingTeam, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(restore, "MAX_EVIDENCE", 1)
        monkeypatch.setattr(restore, "MAX_NEEDED_BYTES", 0)
        team.commit(PLAN)
        team.merge(SECOND)
        team.commit({A: config_map("a")}, branch="second")
        await team.require_accepted(team.merge(SECOND, branch="second"))
        team.http.is_away = True
        tip = team.commit(APPROVED, by=APPROVER, branch="main")
        await team.require_accepted(tip)
        team.restart()
        waiting = await team.poll()
        assert (waiting["Ready"]["reason"], "rejected" in waiting, team.in_force) == ("NeedsForgeReviews", False, "")
        team.http.is_away = False
        await team.require_accepted(tip)
        assert team.get_origin("/spec/plan").person == SECOND

    async def test_offline_verify_neither_accepts_nor_rejects_what_depends_on_a_squash(
        self, team: SquashingTeam, capsys: pytest.CaptureFixture[str]
    ) -> None:
        team.commit(PLAN)
        squash = team.merge(SECOND)
        team.commit(APPROVED, by=APPROVER, branch="main")
        assert run(["verify", "HEAD", "-C", str(team.repo.path), "-o", "json"]) == 1
        refusals = [commit["refusal"] for commit in json.loads(capsys.readouterr().out)["commits"]]
        assert [(refusal["pending"], refusal["merge"]) for refusal in refusals] == [(True, squash)] * 2

    @pytest.mark.parametrize("how", ["squash", "merge"])
    async def test_explain_names_the_reviewers_from_the_stored_evidence(self, team: SquashingTeam, how: str) -> None:
        team.commit({A: config_map("a")}, by="forge")
        accepted = (await team.require_accepted(team.merge(SECOND, how=how)))["accepted"]
        details = {"accepted": accepted["revision"], "reviewEvidence": accepted["reviewEvidence"]}
        name = ObjectId("", "ConfigMap", "demo", "a")
        facts: Any = describe_origin(
            team.repo.path, object_id=name, details=details, policy_path="", open_renderer=open_renderer
        )
        assert (facts["pullRequest"], facts["commit"]["verdict"], facts["commit"]["judged"]) == (
            1,
            "Accepted",
            [SECOND],
        )


class TestRecoveryBySquash(TeamFixture):
    """The branch has an unsigned commit, and accepts nothing but squashes."""

    @pytest.fixture
    def message(self, team: SquashingTeam) -> str:
        accepted = team.repo.head("main")
        rejected = team.commit({A: config_map("a")}, branch="main")
        return f"ratify\n\n{format_trailer(base=accepted, parent=rejected)}"

    async def test_the_signer_of_a_reviewed_recovery_is_its_introducer(self, team: SquashingTeam, message: str) -> None:
        team.commit(PLAN, by=AUTHOR, message=message)
        squash = team.merge(SECOND, user=AUTHOR)
        await team.require_accepted(squash)
        await team.start_new_cluster()
        await team.require_accepted(squash)
        team.http.is_away = True
        team.restart()
        await team.require_accepted(squash)
        assert team.get_origin("/spec/plan").person == AUTHOR

    async def test_a_later_commit_on_the_branch_is_not_put_down_to_the_signer(
        self, team: SquashingTeam, message: str
    ) -> None:
        team.commit({}, by=AUTHOR, message=message)
        team.commit(PLAN, message=message)
        team.merge(SECOND)
        status = await team.poll()
        assert team.in_force != team.repo.head("main")
        assert "changes more" in status["Verified"]["message"]

    async def test_reviewers_of_an_empty_recovery_need_the_verbs_of_what_it_endorses(
        self, team: SquashingTeam, message: str
    ) -> None:
        team.commit({}, by=AUTHOR, message=message)
        team.merge(APPROVER, user=AUTHOR)
        status = await team.poll()
        assert team.in_force != team.repo.head("main")
        assert f"{APPROVER} is not authorized for the verb edit on {A}" in status["Verified"]["message"]

    async def test_a_trailer_that_only_the_squash_has_was_not_reviewed(self, team: SquashingTeam, message: str) -> None:
        team.commit({B: config_map("b")}, by=AUTHOR)
        number = team.forge.open("topic")
        team.forge.approve(number, SECOND)
        team.forge.mark_merged(number, team.commit({B: config_map("b")}, by="forge", branch="main", message=message))
        status = await team.poll()
        assert team.in_force != team.repo.head("main")
        assert "does not start with that recovery" in status["Verified"]["message"]

    async def test_the_approval_of_a_harmless_diff_endorses_nothing_that_the_signer_may_not_change(
        self, team: SquashingTeam, message: str
    ) -> None:
        team.commit({}, by=APPROVER, message=message)
        team.merge(SECOND, user=APPROVER)
        status = await team.poll()
        assert team.in_force != team.repo.head("main")
        assert f"{APPROVER} is not authorized for the verb edit on {A}" in status["Verified"]["message"]

    async def test_a_revoked_key_does_not_sign_the_recovery(self, team: SquashingTeam) -> None:
        policy = json.loads(build_policy(team.forge, **OPT_IN))
        fingerprint = load_policy(json.dumps(policy).encode()).fingerprints[AUTHOR][0]
        policy["revoked"] = [{"fingerprint": fingerprint, "from": team.repo.head("main")}]
        accepted = team.commit({POLICY_PATH: json.dumps(policy)}, by=OWNER, branch="main")
        rejected = team.commit({A: config_map("a")}, branch="main")
        team.commit({}, by=AUTHOR, message=f"ratify\n\n{format_trailer(base=accepted, parent=rejected)}")
        team.merge(SECOND)
        await team.require_accepted(accepted)

    async def test_evidence_that_is_read_again_takes_no_name_from_a_skipped_policy(
        self, team: SquashingTeam, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(restore, "MAX_EVIDENCE", 1)
        monkeypatch.setattr(restore, "MAX_NEEDED_BYTES", 0)
        accepted, policy = team.repo.head("main"), build_policy(team.forge, **OPT_IN)
        rejected = team.commit({POLICY_PATH: policy.replace(f'"{AUTHOR}"', '"nobody"')}, branch="main")
        message = f"revert\n\n{format_trailer(base=accepted, parent=rejected)}"
        team.commit({POLICY_PATH: policy, **PLAN}, by=AUTHOR, message=message)
        team.merge(SECOND, user=AUTHOR)
        team.commit({B: config_map("b")}, branch="second")
        await team.require_accepted(team.merge(SECOND, branch="second"))
        team.restart()
        team.commit(APPROVED, by=AUTHOR, branch="main")
        assert (await team.require_rejected())["verb"] == "approve"

    async def test_more_failed_recoveries_than_one_reconcile_reads_do_not_keep_the_forge_busy(
        self, team: SquashingTeam, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(verify_with_reviews, "MERGES_PER_RECONCILE", 1)
        accepted, parent = team.repo.head("main"), team.commit({A: config_map("a")}, branch="main")
        for branch in ("first", "second"):
            team.commit({}, branch=branch, message=f"ratify\n\n{format_trailer(base=accepted, parent=parent)}")
            parent = team.merge(SECOND, branch=branch)
        recovery = team.commit(
            {}, by=AUTHOR, branch="main", message=f"ratify\n\n{format_trailer(base=accepted, parent=parent)}"
        )
        await team.require_accepted(accepted)
        assert team.delay_s == 0
        await team.require_accepted(recovery)
