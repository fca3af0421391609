"""The check succeeds only while the verifier would accept the forge's merge."""

from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.git.forge.model import ForgeAccount, PullReview
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.messages import build_check_status, format_comment
from gitops_ctl.git.source.checks.model import keep_offered_methods
from gitops_ctl.trust.verify.reviews import Review
from tests.support.git.source.checks import CheckHarness, build_forge_settings
from tests.support.git.source.checks_forge import AT, KEY, ChecksHarness
from tests.support.trust.recovery import revert
from tests.support.trust.scenario import DEFAULT_RULES, NOW, POLICY_PATH, config_map

CHANGE = {"clusters/a.yaml": config_map("a", v="2")}
OTHER = {"clusters/c.yaml": config_map("c")}


def check(harness, head, *approvers, **members):
    reviews = tuple(Review(name, 0, head, True, NOW) for name in approvers)
    return check_pull(harness.order(head, pull_reviews=reviews, **members))


def get_state(report, *offered):
    return build_check_status(keep_offered_methods(report, offered))[0]


def test_only_the_approval_of_another_person_with_the_role_counts(tmp_path):
    harness = CheckHarness.make(tmp_path, **build_forge_settings(review=True))
    head = harness.head(CHANGE, signer=harness.team["ann"])

    states = {name: get_state(check(harness, head, name)) for name in ("stranger", "ann", "eve", "bob")}

    assert states == {"stranger": "pending", "ann": "pending", "eve": "pending", "bob": "success"}
    assert check(harness, head).merges[0].reason == "ReviewRequired"
    assert get_state(check(harness, head, "bob", opened_by="bob#2")) == "failure"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("by", "is_allowed", "state"), [("ann", False, "failure"), ("ann", True, "success"), ("forge", False, "success")]
)
def test_a_branch_update_is_evaluated_as_after_the_merge(tmp_path, by, is_allowed, state):
    rules = [{**rule, "roles": ["admin"]} if "merge" in rule["verbs"] else rule for rule in DEFAULT_RULES]
    harness = CheckHarness.make(tmp_path, rules=rules, allowBranchUpdates=is_allowed, **build_forge_settings())
    harness.head(CHANGE, signer=harness.team["ann"])
    harness.accept(OTHER)
    harness.scenario.repo.switch("topic")

    report = check(harness, harness.scenario.repo.merge("main", signer=harness.team[by]))

    assert (get_state(report), report.trusted) == (state, True)


def test_each_method_that_the_forge_offers_must_pass(tmp_path):
    harness = CheckHarness.make(tmp_path, **build_forge_settings(review=True, allowSquash=True))
    report = check(harness, harness.head(CHANGE), "bob")

    assert get_state(report, "squash") == "success"
    assert get_state(report, "squash", "merge") == get_state(report) == get_state(report, "rebase") == "failure"


def test_without_the_key_of_the_forge_only_a_fast_forward_passes(tmp_path):
    harness = CheckHarness.make(tmp_path)
    report = check(harness, harness.head(CHANGE, signer=harness.team["ann"]))

    assert (get_state(report), get_state(report, "fast-forward")) == ("pending", "success")
    assert get_state(check(harness, harness.head(CHANGE))) == "failure"


@pytest.mark.parametrize(("owner", "state"), [("eve", "success"), ("adm", "failure"), ("forge", "failure")])
def test_a_revocation_that_would_stop_the_source_fails(tmp_path, owner, state):
    harness = CheckHarness.make(tmp_path, **build_forge_settings())
    revoked = [{"fingerprint": harness.team[owner].fingerprint, "from": harness.base}]
    policy = harness.team.policy(revoked=revoked, **build_forge_settings())

    assert get_state(check(harness, harness.head({POLICY_PATH: policy}, signer=harness.team["adm"]))) == state


def test_only_a_current_recovery_passes_on_a_rejected_base(tmp_path):
    harness = CheckHarness.make(tmp_path, **build_forge_settings(review=True, allowSquash=True))
    ordinary = harness.head(CHANGE, signer=harness.team["ann"])
    rejected = harness.scenario.repo.commit(OTHER)
    recovery = revert(harness.scenario.repo, harness.base, signer=harness.team["ann"])

    assert get_state(check(harness, ordinary, "bob", rejected_tip=rejected)) == "failure"
    assert get_state(check(harness, recovery, rejected_tip=rejected)) == "pending"
    assert get_state(check(harness, recovery, "bob", rejected_tip=rejected)) == "success"
    assert get_state(check(harness, recovery, "bob", rejected_tip=ordinary)) == "failure"


@pytest.fixture
async def approved(tmp_path):
    """A harness whose pull request 1 is approved, and has passed."""
    harness = await ChecksHarness.make(tmp_path, review=True)
    head = harness.pull(1, CHANGE, signer=harness.team["ann"])
    assert await poll(harness) == "pending"
    harness.forge.reviews[1] = [PullReview(ForgeAccount("bob", 3), "approved", head, AT)]
    assert await poll(harness) == "success"
    return harness


async def poll(harness, *, after_s=10):
    harness.passes(after_s)
    await harness.tell()
    return harness.status_of(harness.forge.pulls[0].head.sha)[0]


async def test_a_dismissed_approval_takes_the_result_back(approved):
    approved.forge.reviews[1] = [replace(approved.forge.reviews[1][0], dismissed=True)]
    assert await poll(approved) == "pending"


@pytest.mark.ci
async def test_an_approval_for_another_base_branch_does_not_count(approved):
    approved.forge.base_changed_at = AT + timedelta(seconds=1)
    approved.restart()
    assert await poll(approved) == "pending"


async def test_a_result_does_not_outlive_its_base(approved):
    tip = approved.remote.commit({"clusters/a.yaml": config_map("a", v="3")})
    assert await poll(approved) == "pending"

    await approved.accept(tip)
    assert await poll(approved, after_s=0) == "failure"


@pytest.mark.ci
async def test_a_merge_during_the_check_discards_its_result(approved):
    tip = approved.remote.commit(OTHER)
    await approved.accept(tip)
    tips = iter([tip, "1" * 40])
    approved.forge.read_tip = lambda _branch: next(tips)
    assert await poll(approved) == "pending"


async def test_a_source_that_stops_takes_its_results_back(approved):
    approved.revisions.halt(KEY)
    assert await poll(approved, after_s=0) == "pending"


@pytest.mark.ci
async def test_a_second_pull_request_of_the_same_head_needs_its_own_approval(approved):
    first = approved.forge.pulls[0]
    approved.remote.git("update-ref", "refs/pull/2/head", first.head.sha)
    approved.forge.pulls.insert(0, replace(first, number=2))
    approved.restart()
    assert await poll(approved) == "pending"


@pytest.mark.ci
async def test_a_forge_that_offers_no_accepted_method_fails_at_the_next_check(approved):
    approved.forge.methods = ("squash",)
    assert await poll(approved, after_s=approved.pace.recheck_s) == "failure"


@pytest.mark.ci
@pytest.mark.parametrize("method", ["rebase", "squash", "fast-forward"])
async def test_a_method_that_would_be_rejected_fails_until_it_is_turned_off(approved, method):
    approved.forge.methods = ("merge", method)
    assert await poll(approved, after_s=approved.pace.poll_s) == "failure"
    assert method in approved.forge.comments[1]

    approved.forge.methods = ()  # they cannot be read
    assert await poll(approved, after_s=approved.pace.poll_s) == "failure"

    approved.forge.methods = ("merge",)
    approved.status["lastHandledReconcileAt"] = "now"
    assert await poll(approved, after_s=0) == "success"
    assert method not in approved.forge.comments[1]


def test_without_review_a_success_names_its_base_and_the_methods_that_it_does_not_cover(tmp_path):
    harness = CheckHarness.make(tmp_path, **build_forge_settings())
    report = keep_offered_methods(check(harness, harness.head(CHANGE, signer=harness.team["ann"])), ("merge", "rebase"))

    state, text = build_check_status(report)

    assert (state, harness.base[:10] in text, "rebase" in text) == ("success", True, True)


def test_the_reviewer_sees_what_a_change_of_the_policy_allows_and_stops(tmp_path):
    settings = build_forge_settings(review=True)
    harness = CheckHarness.make(tmp_path, **settings)
    fingerprint = harness.team["eve"].fingerprint
    settings["roles"]["author"] = ["bob", "adm"]
    settings["merges"]["allowVerbs"] = ["consent"]
    settings["rules"] = [{"paths": ["lab/**"], "verbs": ["enforce"], "roles": ["author"]}, *DEFAULT_RULES]
    policy = harness.team.policy(revoked=[{"fingerprint": fingerprint, "from": harness.base}], **settings)
    head = harness.head({POLICY_PATH: policy}, signer=harness.team["adm"])

    comment = format_comment(check(harness, head), head=head, base_branch="main")

    assert "ann is no longer author" in comment
    assert fingerprint in comment
    assert "adm becomes author" in comment
    assert "authorize consent" in comment
    assert (comment.count("may use"), "enforce on lab/**: 1 of bob, adm" in comment) == (1, True)
    assert "More may stop" not in comment
    assert check(harness, head, is_fork=True).policy_effects == ()
