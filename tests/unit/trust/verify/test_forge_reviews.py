"""Forge merges of proposed changes: which reviews count, the introducer and the messages."""

from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.documents.revision_cache import load_set
from gitops_ctl.trust.attribution.build import build_provenance
from gitops_ctl.trust.chain import RangeRequest, RefusedCommit
from gitops_ctl.trust.provenance import Provenance
from gitops_ctl.trust.verify.reviews import Review, ReviewEvidence
from tests.support.trust.rollouts import ROLLOUT, rollout
from tests.support.trust.scenario import DEFAULT_RULES, NOW, POLICY_PATH, URL, Team, TrustScenario, person, ssh_line

FILE = "clusters/r.yaml"
PLAN = rollout(plan={"a": 1})
APPROVED = rollout(plan={"a": 1}, approval={"hash": "x"})
NUMBERS = {"ann": 1, "bob": 2, "cid": 3, "eve": 4, "bob-two": 5}
OBJECT = DocumentKey(FILE, ObjectId(ROLLOUT.group, ROLLOUT.kind, "demo", "r"))
RULES = (
    *DEFAULT_RULES,
    {"paths": ["clusters/**"], "verbs": ["plan", "control"], "roles": ["author"]},
    {"paths": ["clusters/**"], "verbs": ["approve"], "roles": ["approver"]},
)


@dataclass(slots=True)
class ForgeMerge:
    """ann's plan on main, the robot's proposal on a branch, and the forge's merge of it."""

    scenario: TrustScenario
    head: str
    merge: str

    def evidence(self, *reviews: Review, head: str | None = None) -> dict[str, ReviewEvidence]:
        return {self.merge: ReviewEvidence(self.merge, head or self.head, reviews, number=7)}

    def by(self, login: str, *, minutes: int = 0, head: str | None = None, approves: bool = True) -> Review:
        at = NOW + timedelta(minutes=minutes)
        return Review(login, NUMBERS[login], self.head if head is None else head, approves, at)

    def refused(self, *reviews: Review) -> RefusedCommit:
        refused = self.scenario.verify(reviews=self.evidence(*reviews)).refused
        assert refused is not None
        return refused


def forged(path: Path, team: Team, *, text: str = APPROVED, need: int = 1, **merges: object) -> ForgeMerge:
    people = [
        person("ann", team["ann"], forgeAccounts=["ann#1"]),
        person("bob", team["bob"], forgeAccounts=["bob", "bob-two"]),
        person("cid", team["cid"], forgeAccounts=["cid"]),
        person("adm", team["adm"]),
    ]
    policy = team.policy(
        {"author": ["ann"], "approver": ["ann", "bob", "cid"], "admin": ["adm"], "board": ["bob", "cid"]},
        rules=RULES,
        people=people,
        merges={
            "forgeKeys": [{"ssh": ssh_line(team["forge"])}],
            "requireReviews": need,
            "allowVerbs": ["approve"],
            **merges,
        },
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["clusters/**"]}],
    )
    scenario = TrustScenario.begin(path, policy)
    scenario.repo.commit({FILE: PLAN}, signer=team["ann"])
    scenario.repo.branch("robot")
    head = scenario.repo.commit({FILE: text}, signer=team["robot"])
    scenario.repo.switch("main")
    merge = scenario.repo.merge("robot", signer=team["forge"])
    return ForgeMerge(scenario, head, merge)


@pytest.fixture
def forge_merge(tmp_path: Path, team: Team) -> ForgeMerge:
    return forged(tmp_path / "repo", team)


def answers(scenario: TrustScenario, reviews: dict[str, ReviewEvidence]) -> Provenance:
    tip = scenario.repo.head("main")
    request = RangeRequest(URL, "main", scenario.root, tip, tip, scenario.first_seen, scenario.now, reviews=reviews)
    with ObjectStore.open(scenario.repo.git_dir) as store:
        documents = load_set(store, tree=store.links(tip).tree, cache=scenario.cache.documents).documents
        return build_provenance(store, request=request, commit=tip, documents=documents, cache=scenario.cache)


def test_one_entitled_reviewer_of_exactly_the_merged_head_is_enough(forge_merge: ForgeMerge) -> None:
    verdict = forge_merge.scenario.verify(reviews=forge_merge.evidence(forge_merge.by("bob")))
    assert verdict.accepted == forge_merge.merge
    assert verdict.signer == "bob (by forge)"


def test_a_review_of_an_older_head_does_not_count_and_both_heads_are_named(forge_merge: ForgeMerge) -> None:
    old = forge_merge.scenario.root.commit
    refused = forge_merge.refused(forge_merge.by("bob", head=old))
    assert refused.reason == "PathNotAuthorised"
    assert f"commit {forge_merge.head} needs 1 approval, but it has 0 (nobody)" in refused.message
    assert f"bob#2: reviewed {old}" in refused.message
    assert f"have 1 more reviewer approve pull request 7 at exactly {forge_merge.head}" in refused.hint


def test_a_review_that_a_push_has_dismissed_asks_for_a_new_approval(forge_merge: ForgeMerge) -> None:
    dismissed = forge_merge.by("bob", head=forge_merge.scenario.root.commit, approves=False)
    assert "a new approval is due" in forge_merge.refused(dismissed).message


def test_reviews_count_for_nothing_when_the_forge_merged_another_head_than_it_says(forge_merge: ForgeMerge) -> None:
    other = forge_merge.scenario.root.commit
    verdict = forge_merge.scenario.verify(reviews=forge_merge.evidence(forge_merge.by("bob"), head=other))
    assert verdict.verdict == "PathNotAuthorised"


def test_an_account_that_maps_to_nobody_counts_nothing(forge_merge: ForgeMerge) -> None:
    assert "eve#4: is not an account in the policy" in forge_merge.refused(forge_merge.by("eve")).message


def test_an_account_whose_number_is_another_one_is_someone_else(forge_merge: ForgeMerge) -> None:
    taken_over = Review("ann", 99, forge_merge.head, True, NOW)
    assert "ann#99: is not an account in the policy" in forge_merge.refused(taken_over).message


def test_the_latest_review_of_an_account_decides(forge_merge: ForgeMerge) -> None:
    withdrawn = (forge_merge.by("bob"), forge_merge.by("bob", minutes=5, approves=False))
    assert "bob#2: does not approve, or was dismissed" in forge_merge.refused(*withdrawn).message
    again = (*withdrawn, forge_merge.by("bob", minutes=9))
    assert forge_merge.scenario.verify(reviews=forge_merge.evidence(*again)).accepted == forge_merge.merge


def test_a_forge_that_binds_no_review_to_a_head_has_no_reviews_that_count(forge_merge: ForgeMerge) -> None:
    assert "bob#2: the forge does not bind it to a head" in forge_merge.refused(forge_merge.by("bob", head="")).message


def test_two_accounts_of_one_person_count_once(tmp_path: Path, team: Team) -> None:
    two = forged(tmp_path / "repo", team, need=2)
    refused = two.refused(two.by("bob"), two.by("bob-two", minutes=1))
    assert "needs 2 approvals" in refused.message
    assert "has 1 (bob)" in refused.message
    assert two.scenario.verify(reviews=two.evidence(two.by("bob"), two.by("cid", minutes=1))).accepted == two.merge


def test_only_people_in_the_roles_of_reviewers_count(tmp_path: Path, team: Team) -> None:
    roles = forged(tmp_path / "repo", team, reviewerRoles=["board"])
    refused = roles.refused(roles.by("ann"))
    assert "from the role board" in refused.message
    assert "ann#1: ann is in none of board" in refused.message
    assert roles.scenario.verify(reviews=roles.evidence(roles.by("cid"))).accepted == roles.merge


def test_the_author_of_the_plan_is_no_distinct_reviewer_of_its_approval(forge_merge: ForgeMerge) -> None:
    refused = forge_merge.refused(forge_merge.by("ann"))
    assert (refused.reason, refused.verb) == ("PathNotAuthorised", "approve")
    assert "ann introduced what it authorizes" in refused.message


def test_a_reviewer_without_the_role_of_the_rule_is_not_enough_and_the_roles_are_named(
    tmp_path: Path, team: Team
) -> None:
    changed = forged(tmp_path / "repo", team, text=rollout(plan={"a": 2}))
    refused = changed.refused(changed.by("bob"))
    assert (refused.verb, refused.reason) == ("plan", "PathNotAuthorised")
    assert f"by reviews of {changed.head}" in refused.message
    assert f"have 1 of the roles author approve the pull request at exactly {changed.head}" in refused.hint


def test_a_verb_outside_of_allow_verbs_is_rejected_however_many_approve(tmp_path: Path, team: Team) -> None:
    gated = forged(tmp_path / "repo", team, allowVerbs=[])
    refused = gated.refused(gated.by("bob"), gated.by("cid"))
    assert "merges.allowVerbs lists it" in refused.message


def test_without_evidence_it_waits_and_says_what_the_reviews_would_have_to_satisfy(forge_merge: ForgeMerge) -> None:
    verdict = forge_merge.scenario.verify()
    refused = verdict.refused
    assert refused is not None
    assert (verdict.verdict, verdict.pending) == ("NeedsForgeReviews", True)
    assert (refused.merge, refused.head) == (forge_merge.merge, forge_merge.head)
    assert f"needs forge reviews: 1 approval for {forge_merge.head}" in refused.message
    assert f"approve {FILE}: 1 of the roles approver (rule 7, not the author)" in refused.message
    assert (
        forge_merge.scenario.verify(reviews=forge_merge.evidence(forge_merge.by("bob"))).accepted == forge_merge.merge
    )


def test_the_introducer_is_the_earliest_reviewer_whom_the_rule_counts(forge_merge: ForgeMerge) -> None:
    reported = forge_merge.evidence(
        forge_merge.by("ann"), forge_merge.by("cid", minutes=3), forge_merge.by("bob", minutes=2)
    )
    assert forge_merge.scenario.verify(reviews=reported).accepted == forge_merge.merge
    result = answers(forge_merge.scenario, reported).get(OBJECT, "/spec/approval")
    assert result is not None
    # ann approved first and is the author of the plan: the rule does not count her.
    assert (result.person, result.commit, result.principals) == ("bob", forge_merge.head, ("ann", "bob", "cid"))
    plan = answers(forge_merge.scenario, reported).get(OBJECT, "/spec/plan")
    assert plan is not None
    assert plan.person == "ann"


def test_a_consent_document_that_two_reviewed_counts_for_the_earliest_alone(tmp_path: Path, team: Team) -> None:
    from tests.unit.trust.verify.test_consents import FOLDER, blob_of

    desired = team.policy({"author": ["ann"], "approver": ["bob"], "admin": ["adm"]}, rules=RULES)
    agreed = (
        "apiVersion: gitops-ctl.dev/v1alpha1\nkind: Consent\nverb: trust\n"
        f'path: {POLICY_PATH}\nblob: "{blob_of(desired)}"\nnotAfter: "2026-12-31T00:00:00Z"\n'
    )
    rules = ({"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin", "board"], "threshold": 3}, *RULES[1:])
    people = [person(name, team[name], forgeAccounts=[name]) for name in ("bob", "cid", "adm")]
    policy = team.policy(
        {"author": ["adm"], "approver": ["bob", "cid"], "admin": ["adm"], "board": ["bob", "cid"]},
        rules=rules,
        people=people,
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}], "requireReviews": 2, "allowVerbs": ["consent"]},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["**"]}],
    )
    scenario = TrustScenario.begin(tmp_path / "repo", policy)
    scenario.repo.branch("robot")
    head = scenario.repo.commit({f"{FOLDER}/1.yaml": agreed}, signer=team["robot"])
    scenario.repo.switch("main")
    merge = scenario.repo.merge("robot", signer=team["forge"])
    reviews = tuple(Review(name, 1 + place, head, True, NOW) for place, name in enumerate(("bob", "cid")))
    reported = {merge: ReviewEvidence(merge, head, reviews)}
    assert scenario.verify(reviews=reported).accepted == merge
    scenario.repo.commit({POLICY_PATH: desired}, signer=team["adm"])
    refused = scenario.verify(reviews=reported).refused
    assert refused is not None
    assert "requires 3 people but has 2 (adm, bob)" in refused.message


def test_a_commit_that_passed_below_a_rejected_merge_is_verified_again_when_the_reviews_change(
    forge_merge: ForgeMerge, team: Team
) -> None:
    repo = forge_merge.scenario.repo
    repo.git("reset", "--quiet", "--hard", f"{forge_merge.merge}^")
    repo.switch("robot")
    forge_merge.head = repo.commit({"clusters/note.txt": "n"}, signer=team["robot"])
    repo.switch("main")
    forge_merge.merge = repo.merge("robot", signer=team["forge"])
    # bob may approve and not edit; ann may edit and not approve her own plan.
    assert forge_merge.refused(forge_merge.by("bob")).verb == "edit"
    assert forge_merge.refused(forge_merge.by("bob", approves=False), forge_merge.by("ann")).verb == "approve"


@pytest.mark.ci
@pytest.mark.parametrize(
    ("renamed_on", "changed", "old", "new"),
    [
        ("main", "a.txt", "clusters/old/a.txt", "clusters/new/a.txt"),
        ("topic", "a.txt", "clusters/old/a.txt", "clusters/new/a.txt"),
        ("main", "added.txt", "clusters/old/added.txt", "clusters/new/added.txt"),
    ],
)
def test_a_forge_merge_across_a_rename_is_rejected_with_both_paths(
    forge_merge: ForgeMerge, team: Team, renamed_on: str, changed: str, old: str, new: str
) -> None:
    repo, lines = forge_merge.scenario.repo, "".join(f"{number}\n" for number in range(30))
    repo.git("reset", "--quiet", "--hard", f"{forge_merge.merge}^")
    repo.commit({"clusters/old/a.txt": lines}, signer=team["ann"])
    repo.branch("topic")
    for branch in ("topic", "main"):
        repo.switch(branch)
        if branch == renamed_on:
            repo.git("mv", "clusters/old", "clusters/new")
        repo.commit({} if branch == renamed_on else {f"clusters/old/{changed}": f"{lines}more\n"}, signer=team["ann"])
    repo.git("config", "merge.directoryRenames", "true")
    merge = repo.merge("topic", signer=team["forge"])
    refused = forge_merge.scenario.verify().refused
    assert (refused.commit, refused.reason, refused.person) == (merge, "PathNotAuthorised", "forge")
    assert f"renamed {old} to {new}" in refused.message
