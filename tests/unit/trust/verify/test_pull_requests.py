"""Work by pull request: who may update a branch, and whose review approves a merge of the forge."""

from dataclasses import dataclass, field, replace

import pytest

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.attribution.input_history import InputHistoryCache
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.signatures.ssh_key import parse_key_line
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.approval import format_approval_message
from gitops_ctl.trust.verify.inspection import MergedPull, inspect_pull
from gitops_ctl.trust.verify.reviews import PullInspection, Review, ReviewEvidence
from tests.support.trust.scenario import NOW, POLICY_PATH, URL, TrustScenario, person, ssh_line, usual_team

NAMES = ("adm", "ann", "bob", "cid", "eve")
ROLES = {"admin": ["adm", "cid"], "author": ["adm", "ann", "bob", "cid"], "merger": ["adm", "bob", "cid"]}
RULES = (
    {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
    {"paths": ["core/**"], "verbs": ["edit", "delete"], "roles": ["admin"]},
    {"paths": ["pair/**"], "verbs": ["edit"], "roles": ["author"], "threshold": 2},
    {"paths": ["**"], "verbs": ["edit", "delete"], "roles": ["author"]},
    {"verbs": ["merge"], "roles": ["merger"]},
)


def build_policy(*, merges=None, rules=RULES, **fields):
    team = usual_team()
    return team.policy(
        ROLES,
        rules=rules,
        people=[person(name, team[name], forgeAccounts=[name]) for name in NAMES],
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}], "allowSquash": True, **(merges or {})},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["**"]}],
        **{"requireReview": True, "allowBranchUpdates": True, **fields},
    )


@dataclass
class Project:
    """A repository, and what its forge reports about each merge."""

    scenario: TrustScenario
    reviews: dict = field(default_factory=dict)

    @property
    def repo(self):
        return self.scenario.repo

    def propose(self, author, files=None, *, branch="work", message="change"):
        self.repo.branch(branch, at="main")
        return self.repo.commit(files or {"port": "printer"}, signer=usual_team()[author], message=message)

    def merge(self, *reviewers, branch="work", method="merge", authors=()):
        head = self.repo.head(branch)
        self.repo.switch("main")
        if method == "squash":
            self.repo.git("merge", "--squash", branch)
            merge = self.repo.commit(signer=usual_team()["forge"])
        else:
            merge = self.repo.merge(branch, signer=usual_team()["forge"])
        reviews = tuple(Review(name, 0, head, True, NOW) for name in reviewers)
        self.reviews[merge] = ReviewEvidence(merge, head, reviews, 7, PullInspection(authors=authors))
        return merge

    def fall_behind(self):
        """Leave ann's branch checked out, behind a change of main that only an admin may make."""
        self.propose("ann")
        self.propose("adm", {"core/acl": "deny"}, branch="acl")
        self.merge("cid", branch="acl")
        self.repo.switch("work")

    def verify(self):
        return self.scenario.verify(reviews=self.reviews)


@pytest.fixture
def begin(tmp_path):
    return lambda **fields: Project(TrustScenario.begin(tmp_path / "repo", build_policy(**fields)))


@pytest.mark.ci
@pytest.mark.parametrize(
    ("updater", "is_allowed", "verdict"),
    [
        ("ann", True, "Accepted"),
        ("ann", False, "PathNotAuthorised"),
        ("eve", True, "PathNotAuthorised"),
        ("forge", False, "Accepted"),
        ("bob", True, "Accepted"),
        ("bob", False, "ReviewRequired"),
    ],
)
def test_an_allowed_branch_update_needs_only_a_role_and_makes_no_author(begin, team, updater, is_allowed, verdict):
    project = begin(allowBranchUpdates=is_allowed)
    project.fall_behind()
    project.repo.merge("main", signer=team[updater])
    project.merge("bob")
    assert project.verify().verdict == verdict


def test_an_author_may_pull_the_update_that_the_forge_made(begin, team):
    project = begin()
    project.fall_behind()
    project.repo.branch("pushed")
    project.repo.merge("main", signer=team["forge"])
    project.repo.switch("work")
    project.repo.commit({"port": "camera"}, signer=team["ann"])
    project.repo.merge("pushed", signer=team["ann"])
    assert project.merge("bob") == project.verify().accepted


@pytest.mark.parametrize(("updater", "reason"), [("ann", "PathNotAuthorised"), ("cid", "ReviewRequired")])
def test_an_update_that_drops_a_change_of_main_is_the_change_of_its_signer(begin, team, updater, reason):
    project = begin()
    project.fall_behind()
    project.repo.merge("main", signer=team[updater], options=("-s", "ours"))
    project.merge("cid")
    assert project.verify().verdict == reason


@pytest.mark.parametrize(("options", "verdict"), [((), "Accepted"), (("-s", "ours"), "ReviewRequired")])
def test_a_squash_does_not_hide_what_its_reviewer_changed_in_an_update(begin, team, options, verdict):
    project = begin()
    project.fall_behind()
    head = project.repo.merge("main", signer=team["cid"], options=options)
    with ObjectStore.open(project.repo.git_dir) as store:
        pull = MergedPull(project.repo.head("main"), head, store.links(head).tree)
        policy = load_policy(build_policy().encode(), path=POLICY_PATH)
        documents = BlobDocuments(store, cache=project.scenario.cache.documents, policy_path=POLICY_PATH)
        authors = inspect_pull(store, pull, policy=policy, documents=documents).authors

    project.merge("cid", method="squash", authors=authors)
    assert project.verify().verdict == verdict


@pytest.mark.parametrize("into", ["work", "main"])
def test_merging_anything_but_main_still_needs_the_verb(begin, team, into):
    project = begin(requireReview=False)
    project.propose("adm", {"core/acl": "permit"}, branch="withdrawn")
    project.propose("ann")
    project.repo.switch(into)
    merge = project.repo.merge("withdrawn", signer=team["ann"])
    project.merge("cid")
    refused = project.verify().refused
    assert (refused.commit, refused.verb) == (merge, "merge")


@pytest.mark.parametrize("method", ["merge", "squash"])
@pytest.mark.parametrize(
    ("path", "reviewers", "is_accepted"),
    [
        ("port", ["bob"], True),
        ("port", [], False),
        ("port", ["adm"], False),
        ("port", ["ann"], False),
        ("port", ["stranger"], False),
        ("core/acl", ["adm", "bob"], False),
        ("core/acl", ["bob", "cid"], True),
    ],
    ids=str,
)
def test_the_forge_merges_only_what_another_person_with_the_roles_approved(begin, method, path, reviewers, is_accepted):
    project = begin(merges={"requireReviews": 0})
    project.propose("adm", {path: "x"})
    merge = project.merge(*reviewers, method=method, authors=("adm",) if method == "squash" else ())
    verdict = project.verify()
    assert (verdict.accepted == merge, verdict.pending) == (is_accepted, False)


def test_a_merge_waits_for_its_reviews_and_needs_enough_of_the_merged_head(begin):
    project = begin(merges={"requireReviews": 2})
    project.propose("ann")
    merge = project.merge("bob", "cid")
    unread = project.scenario.verify()
    assert (unread.verdict, unread.refused.merge, unread.refused.head) == ("NeedsForgeReviews", merge, "")

    first, second = project.reviews[merge].reviews
    outdated = replace(project.reviews[merge], reviews=(first, replace(second, head="a" * 40)))
    assert project.scenario.verify(reviews={merge: outdated}).verdict == "ReviewRequired"
    assert project.verify().signer == "ann, approved by bob, cid"


def test_without_review_a_merge_of_signed_commits_needs_no_evidence(begin):
    project = begin(requireReview=False)
    project.propose("ann")
    assert project.merge() == project.scenario.verify().accepted


def test_a_direct_push_is_rejected_and_a_signed_approval_is_accepted(begin, team):
    project = begin()
    head = project.propose("adm")
    assert project.scenario.verify(head).verdict == "ReviewRequired"
    project.repo.switch("main")
    merge = project.repo.merge("work", signer=team["bob"], message=format_approval_message("x", head=head))
    assert project.verify().accepted == merge


@pytest.mark.parametrize(("author", "verdict"), [("ann", "PathNotAuthorised"), ("robot", "Accepted")])
def test_a_reviewer_lends_verbs_only_to_a_proposer(begin, author, verdict):
    project = begin()
    project.propose(author, {"core/acl": "permit"})
    project.merge("adm")
    assert project.verify().verdict == verdict


def test_a_reviewer_counts_toward_a_threshold_and_the_audit_asks_for_lost_reviews(begin):
    project = begin()
    project.propose("ann", {"pair/a": "x"})
    merge = project.merge("bob")
    assert project.verify().accepted == merge

    request = RangeRequest(URL, "main", project.scenario.root, merge, merge, project.scenario.first_seen, NOW)
    cache = InputHistoryCache()
    with ObjectStore.open(project.repo.git_dir) as store:
        history = cache.open(store, request=request, commit=merge)
        with pytest.raises(CommitRefused) as raised:
            history.require_evidence(*history.list_authors(0, "pair/a"))
        assert raised.value.details.merge == merge
        history = cache.open(store, request=replace(request, reviews=project.reviews), commit=merge)
        assert [(item.persons, item.consenters) for item in history.list_authors(0, "pair/a")] == [(("ann",), ("bob",))]


@pytest.mark.parametrize(("verbs", "verdict"), [([], "PathNotAuthorised"), (["trust"], "Accepted")])
def test_a_reviewer_counts_toward_the_threshold_of_a_sensitive_verb_only_if_it_is_listed(begin, verbs, verdict):
    project = begin(rules=({**RULES[0], "threshold": 2}, *RULES[1:]), merges={"allowVerbs": verbs})
    project.propose("adm", {POLICY_PATH: build_policy()})
    project.merge("cid")
    assert project.verify().verdict == verdict


def test_a_revocation_keeps_accepted_merges_without_their_reviews(begin, team):
    project = begin()
    project.propose("ann")
    first = project.merge("bob")
    assert project.verify().accepted == first
    project.reviews.clear()

    revoked = [{"fingerprint": parse_key_line(ssh_line(team["ann"])).fingerprint, "from": first}]
    project.propose("adm", {POLICY_PATH: build_policy(revoked=revoked)})
    project.merge("cid")
    verdict = project.verify()
    assert (verdict.verdict, verdict.effects_allowed) == ("Accepted", True)


@pytest.mark.ci
@pytest.mark.parametrize("is_dropped", [True, False])
def test_a_review_approves_only_a_recovery_that_drops_the_rejected_change(begin, team, is_dropped):
    project = begin()
    project.propose("ann")
    trailer = f"Gitops-Recovers: {project.scenario.root.commit}..{project.merge()}"
    project.repo.branch("work", at="main")
    project.repo.commit(delete=["port"] if is_dropped else [], signer=team["ann"], message=f"x\n\n{trailer}\n")
    assert (project.merge("bob") == project.verify().accepted) == is_dropped
