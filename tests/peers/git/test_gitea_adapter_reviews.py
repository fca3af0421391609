"""Read reviews, branch protection and merges from a real Gitea."""

from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.git.forge.errors import Conflict
from gitops_ctl.git.forge.model import select_approvals, select_latest_reviews
from tests.support.git.forge.gitea import GiteaHandle, GiteaRepo
from tests.support.git.forge.gitea_adapter import Forge, adapter_of, described_by, forge_on
from tests.support.git.forge.openapi import Interface
from tests.support.waiting import block_until, until

pytestmark = [pytest.mark.peers, pytest.mark.slow]

HEAD = "gitops-ctl/cni-fabric-3f1c9a52e07b6d84"
CHANGE = {"values.yaml": "kubeProxyReplacement: true\n"}
AUTHOR, APPROVER, SECOND = "network-author", "change-approver", "second-approver"


@pytest.fixture(scope="module")
def interface(gitea: GiteaHandle) -> Interface:
    return described_by(gitea)


@pytest.fixture
async def forge(gitea: GiteaHandle, interface: Interface):
    async with forge_on(gitea, interface) as made:
        yield made


async def opened(forge: Forge):
    forge.repo.push(HEAD, CHANGE, base="main", sign=True)
    return await forge.adapter.create(HEAD, base="main", title="Cilium takes over", body="why")


def protect(repo: GiteaRepo, **members: object) -> None:
    desired = {"rule_name": "main", "branch_name": "main", "enable_push": False, "required_approvals": 1, **members}
    output = repo.api("POST", "/branch_protections", desired)
    assert output.status == 201, output


async def test_the_activity_shows_a_push_a_review_and_a_merge(forge):
    marks = await forge.adapter.read_activity("main")

    async def wait_for_news(number, *, moves_branch):
        nonlocal marks

        async def is_shown():
            new = await forge.adapter.read_activity("main") - marks
            return (number, moves_branch) in {(mark.number, mark.moves_branch) for mark in new}

        await until(is_shown)
        marks = await forge.adapter.read_activity("main")

    forge.repo.push("main", {"first.yaml": "a: 1\n"})
    await wait_for_news(0, moves_branch=True)
    pr = await opened(forge)
    await wait_for_news(pr.number, moves_branch=False)
    forge.repo.push("main", {"second.yaml": "a: 1\n"})
    await wait_for_news(0, moves_branch=True)
    forge.repo.push(HEAD, {"third.yaml": "a: 1\n"})
    await wait_for_news(pr.number, moves_branch=False)

    # Gitea gives times in seconds.
    updated = (await forge.adapter.get(pr.number)).updated
    await until(lambda: datetime.now(UTC) > updated + timedelta(seconds=2))
    marks = await forge.adapter.read_activity("main")
    forge.repo.review(pr.number, APPROVER, "APPROVED")
    await wait_for_news(pr.number, moves_branch=False)
    forge.repo.merge(pr.number)
    await wait_for_news(pr.number, moves_branch=True)


async def test_reviews_in_neutral_words(forge):
    pr = await opened(forge)
    assert forge.repo.review(pr.number, AUTHOR, "COMMENT").status == 200
    assert forge.repo.review(pr.number, APPROVER, "APPROVED").status == 200
    assert forge.repo.review(pr.number, SECOND, "REQUEST_CHANGES").status == 200
    reviews = await forge.adapter.list_reviews(pr)
    assert [(each.user.login, each.state, each.commit == pr.head.sha, each.stale) for each in reviews] == [
        (AUTHOR, "commented", True, False),
        (APPROVER, "approved", True, False),
        (SECOND, "changes_requested", True, False),
    ]
    assert reviews[1].user.id == forge.gitea.account_id(APPROVER)
    assert [each.user.login for each in select_latest_reviews(reviews)] == [APPROVER, SECOND]
    assert [each.user.login for each in select_approvals(reviews, head=pr.head.sha)] == [APPROVER]


async def test_a_requested_review_is_none(forge):
    pr = await opened(forge)
    output = forge.repo.api("POST", f"/pulls/{pr.number}/requested_reviewers", {"reviewers": [APPROVER]})
    assert output.status == 201
    assert await forge.adapter.list_reviews(pr) == ()


async def test_nobody_approves_a_pull_request_of_his_own(forge):
    pr = await opened(forge)
    assert forge.repo.review(pr.number, "bot", "APPROVED").status == 422


async def test_a_push_makes_an_approval_stale(forge):
    pr = await opened(forge)
    forge.repo.review(pr.number, APPROVER, "APPROVED")
    forge.repo.push(HEAD, {"values.yaml": "kubeProxyReplacement: true\nmore: 1\n"})
    fresh = await forge.adapter.get(pr.number)
    assert fresh.head.sha != pr.head.sha
    reviews = await forge.adapter.list_reviews(fresh)
    assert [(each.state, each.stale, each.commit) for each in reviews] == [("approved", True, pr.head.sha)]
    assert select_approvals(reviews, head=fresh.head.sha) == ()
    assert select_approvals(reviews, head=pr.head.sha) == ()


async def test_an_approval_stays_with_its_commit_after_a_force_push_of_the_same_patch(forge):
    pr = await opened(forge)
    forge.repo.review(pr.number, APPROVER, "APPROVED")
    forge.repo.git("commit", "--quiet", "--amend", "--message=reworded")
    head = forge.repo.git("rev-parse", "HEAD").strip()
    forge.repo.put(HEAD, commit=head, source=forge.repo.checkout)
    fresh = await forge.adapter.get(pr.number)
    assert fresh.head.sha == head
    reviews = await forge.adapter.list_reviews(fresh)
    assert [(each.stale, each.commit) for each in reviews] == [(True, pr.head.sha)]


async def test_a_protection_that_dismisses_stale_approvals_dismisses_them(forge):
    protect(forge.repo, dismiss_stale_approvals=True)
    pr = await opened(forge)
    forge.repo.review(pr.number, APPROVER, "APPROVED")
    forge.repo.push(HEAD, {"values.yaml": "kubeProxyReplacement: true\nmore: 1\n"})
    path = f"/pulls/{pr.number}/reviews"
    block_until(lambda: forge.repo.api("GET", path).body[0]["dismissed"], what="the server has dismissed the approval")
    fresh = await forge.adapter.get(pr.number)
    reviews = await forge.adapter.list_reviews(fresh)
    assert [(each.state, each.dismissed, each.stale) for each in reviews] == [("dismissed", True, True)]
    assert select_approvals(reviews, head=fresh.head.sha) == ()


async def test_a_review_that_was_dismissed_by_hand_does_not_count(forge):
    pr = await opened(forge)
    review = forge.repo.review(pr.number, APPROVER, "APPROVED").body["id"]
    output = forge.repo.api("POST", f"/pulls/{pr.number}/reviews/{review}/dismissals", {"message": "too early"})
    assert output.status == 200
    reviews = await forge.adapter.list_reviews(pr)
    assert [each.state for each in reviews] == ["dismissed"]
    assert select_approvals(reviews, head=pr.head.sha) == ()


async def test_the_merge_state_names_what_is_in_the_way(forge):
    protect(forge.repo, required_approvals=2, enable_status_check=True, status_check_contexts=["lint"])
    pr = await opened(forge)
    forge.repo.review(pr.number, APPROVER, "APPROVED")
    forge.repo.review(pr.number, SECOND, "REQUEST_CHANGES")
    blocked = (await forge.adapter.get_merge_state(pr)).blocked
    assert set(blocked) >= {
        "approvals missing: 1 of 2",
        f"changes requested by {SECOND}",
        "check not successful: lint",
    }
    forge.repo.review(pr.number, SECOND, "APPROVED")
    await forge.adapter.set_status(pr.head.sha, context="lint", state="success", text="good")
    left = set((await forge.adapter.get_merge_state(pr)).blocked)
    assert left <= {"conflicts, or the forge is still comparing"}


async def test_a_conflict_is_not_known_as_one_since_the_server_may_still_compare(forge):
    pr = await opened(forge)
    forge.repo.push("main", {"values.yaml": "kubeProxyReplacement: partial\n"}, user="owner")
    state = await forge.adapter.get_merge_state(pr)
    assert state.mergeable in (None, True)  # True until the server has compared again
    assert state.state == "open"


async def test_the_merge_of_a_commit_is_found_with_the_head_that_was_merged(forge):
    pr = await opened(forge)
    head = pr.head.sha
    forge.repo.review(pr.number, APPROVER, "APPROVED")
    merge = forge.repo.merge(pr.number, user=AUTHOR)
    result = await forge.adapter.find_by_merge_commit(merge)
    assert result is not None
    assert (result.number, result.state, result.head.sha, result.merge_sha) == (pr.number, "merged", head, merge)
    assert result.merged_by is not None
    assert (result.merged_by.login, result.merged_at is not None) == (AUTHOR, True)
    assert [each.user.login for each in select_approvals(await forge.adapter.list_reviews(result), head=head)] == [
        APPROVER
    ]
    assert await forge.adapter.find_by_merge_commit(head) is None
    assert await forge.adapter.find_by_merge_commit("0" * 40) is None
    state = await forge.adapter.get_merge_state(pr)
    assert (state.state, state.merge_sha, state.blocked) == ("merged", merge, ())
    with pytest.raises(Conflict):
        await forge.adapter.close(result, reason="too late")


@pytest.mark.parametrize("how", ["squash", "rebase"])
async def test_a_squash_and_a_rebase_land_another_commit(forge, how):
    pr = await opened(forge)
    forge.repo.push("main", {"other.yaml": "a: 1\n"}, user="owner")  # else a rebase changes nothing
    landed = forge.repo.merge(pr.number, user=AUTHOR, how=how)
    result = await forge.adapter.find_by_merge_commit(landed)
    assert result is not None
    assert (result.number, result.merge_sha, landed != pr.head.sha) == (pr.number, landed, True)


async def test_the_merge_button_signs_with_the_instance_key(forge):
    pr = await opened(forge)
    merge = forge.repo.merge(pr.number, user=AUTHOR)
    forge.repo.git("fetch", "--quiet", "origin", "main")
    raw = forge.repo.git("cat-file", "commit", merge)
    assert raw.count("parent ") == 2
    assert f"committer {AUTHOR} " in raw
    assert "BEGIN SSH SIGNATURE" in raw
    assert await forge.adapter.get_verification(merge) == "verified"
    assert forge.gitea.signing_key_pub.split()[1] in _public_key(forge.gitea)


async def test_a_server_without_a_key_signs_nothing(gitea_unsigned: GiteaHandle):
    async with forge_on(gitea_unsigned, described_by(gitea_unsigned)) as forge:
        pr = await opened(forge)
        merge = forge.repo.merge(pr.number, user=AUTHOR)
        forge.repo.git("fetch", "--quiet", "origin", "main")
        assert "SIGNATURE" not in forge.repo.git("cat-file", "commit", merge)
        assert await forge.adapter.get_verification(merge) == "gpg.error.not_signed_commit"


async def test_required_signatures_refuse_an_unsigned_push(forge):
    protect(forge.repo, rule_name="gitops-ctl/**", branch_name="", enable_push=True, require_signed_commits=True)
    with pytest.raises(AssertionError, match="pre-receive hook declined"):
        forge.repo.push(HEAD, CHANGE, base="main")
    assert forge.repo.push(HEAD, CHANGE, base="main", sign=True)


async def test_another_account_sees_the_same(forge):
    pr = await opened(forge)
    forge.repo.review(pr.number, APPROVER, "APPROVED")
    other = adapter_of(forge.gitea, forge.repo.project, token=forge.gitea.token_of(SECOND), http=forge.http)
    assert await other.list_reviews(pr) == await forge.adapter.list_reviews(pr)


def _public_key(gitea: GiteaHandle) -> str:
    """Return the key that the server signs its merges with."""
    output = gitea.call("GET", "/signing-key.pub")
    assert output.status == 200
    return str(output.body)
