"""The review evidence and provenance that are collected along with the verdict."""

from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.core.repository.tree import TreeLimits
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.source.verify import SourceCaches, VerificationResult, verify_source
from gitops_ctl.trust.chain import RangeRequest, Root, VerdictCache
from gitops_ctl.trust.changes.kind_verbs import CONFIRM_SWITCH
from tests.support.trust.scenario import POLICY_PATH, URL, Team, TrustScenario
from tests.unit.trust.attribution.test_void_consents import CLUSTER, FILE, ROLES, cluster
from tests.unit.trust.verify.test_forge_reviews import ForgeMerge, forged

pytestmark = pytest.mark.ci


@pytest.fixture(scope="session")
def team(tmp_path_factory: pytest.TempPathFactory) -> Team:
    return Team(tmp_path_factory.mktemp("judging-keys"))


@pytest.fixture
def caches() -> SourceCaches:
    return SourceCaches(VerdictCache(), DocumentCache())


def request_of(scenario: TrustScenario, **members: object) -> RangeRequest:
    tip = scenario.repo.head("main")
    seen = scenario.first_seen.observed(tip, at=scenario.now)
    request = RangeRequest(URL, "refs/heads/main", scenario.root, scenario.accepted, tip, seen, scenario.now)
    return replace(request, **members)  # type: ignore[arg-type]


def evaluate(scenario: TrustScenario, caches: SourceCaches, **members: object) -> VerificationResult:
    result = verify_source(
        scenario.repo.git_dir, request=request_of(scenario, **members), caches=caches, limits=TreeLimits()
    )
    scenario.accepted = result.verdict.accepted
    return result


def test_what_counted_for_an_accepted_merge_is_reported_and_what_is_stored_is_not_reported_again(
    tmp_path: Path, team: Team, caches: SourceCaches
) -> None:
    one: ForgeMerge = forged(tmp_path / "repo", team)
    reported = one.evidence(one.by("eve"), one.by("cid", minutes=2), one.by("bob", minutes=1))
    result = evaluate(one.scenario, caches, reviews=reported)
    assert result.verdict.accepted == one.merge
    assert [(person, review.account) for person, review in result.counted[one.merge]] == [
        ("bob", "bob#2"),
        ("cid", "cid#3"),
    ]
    again = evaluate(one.scenario, caches, reviews=reported, stored_reviews=frozenset(reported))
    assert again.counted == {}


def test_the_evidence_of_a_rejected_merge_is_not_reported(tmp_path: Path, team: Team, caches: SourceCaches) -> None:
    one = forged(tmp_path / "repo", team)
    result = evaluate(one.scenario, caches, reviews=one.evidence(one.by("ann")))
    assert result.verdict.verdict == "PathNotAuthorised"
    assert result.counted == {}


def test_under_a_new_root_a_consent_that_stands_there_authorises_nothing_any_more(
    tmp_path: Path, team: Team, caches: SourceCaches
) -> None:
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES), files={FILE: cluster("enabled")})
    scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["bob"])
    tip = scenario.repo.commit({"clusters/note.txt": "n"}, signer=team["ann"])
    assert evaluate(scenario, caches).provenance.get(CLUSTER, CONFIRM_SWITCH) is not None
    before = scenario.root.commit
    scenario.pin(tip)
    result = evaluate(scenario, caches, accepted_root=before)
    assert result.verdict.accepted == tip
    assert result.provenance.get(CLUSTER, CONFIRM_SWITCH) is None
    assert "since the pinned root" in result.provenance.get_void_reason(CLUSTER, CONFIRM_SWITCH)


def test_the_signer_of_what_was_accepted_is_reported(tmp_path: Path, team: Team, caches: SourceCaches) -> None:
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES))
    scenario.repo.commit({"clusters/note.txt": "n"}, signer=team["ann"])
    assert evaluate(scenario, caches).verdict.signer == "ann"
    assert evaluate(scenario, caches).verdict.signer == "", "nothing was judged in this pass"
    assert isinstance(scenario.root, Root)
    assert POLICY_PATH in scenario.repo.git("ls-tree", "-r", "--name-only", "main")


def test_under_a_root_that_the_clone_does_not_have_the_verdict_is_reported_and_nothing_may_have_effects(
    tmp_path: Path, team: Team, caches: SourceCaches
) -> None:
    one = forged(tmp_path / "repo", team)
    reported = one.evidence(one.by("cid", minutes=2), one.by("bob", minutes=1))
    before = evaluate(one.scenario, caches, reviews=reported)
    elsewhere = Root("1" * 40, "sha256:" + "0" * 64)
    result = evaluate(one.scenario, caches, root=elsewhere, accepted_root=one.scenario.root.commit)
    assert result.verdict.accepted == before.verdict.accepted
    assert not result.verdict.effects_allowed
    assert result.provenance.fields == {}


def test_documents_of_one_identity_in_two_directories_each_have_their_own_consent(
    tmp_path: Path, team: Team, caches: SourceCaches
) -> None:
    first, second = DocumentKey("clusters/a/x.yaml", CLUSTER.id), DocumentKey("clusters/b/x.yaml", CLUSTER.id)
    files = {first.file: cluster("enabled"), second.file: cluster("enabled")}
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES), files=files)
    agreed = scenario.repo.commit({second.file: cluster("replaced", "replaced")}, signer=team["bob"])
    result = evaluate(scenario, caches).provenance
    assert result.list_fields(first).keys().isdisjoint([CONFIRM_SWITCH])
    assert result.list_fields(second)[CONFIRM_SWITCH].commit == agreed


def test_the_clone_of_a_consent_is_introduced_by_the_commit_that_clones_it(
    tmp_path: Path, team: Team, caches: SourceCaches
) -> None:
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES), files={FILE: cluster("enabled")})
    text, copy = cluster("replaced", "replaced"), DocumentKey("clusters/z/x.yaml", CLUSTER.id)
    agreed = scenario.repo.commit({FILE: text}, signer=team["bob"])
    copied = scenario.repo.commit({FILE: f"{text}\n", copy.file: text}, signer=team["bob"])
    result = evaluate(scenario, caches).provenance
    assert (result.list_fields(CLUSTER)[CONFIRM_SWITCH].commit, result.list_fields(copy)[CONFIRM_SWITCH].commit) == (
        agreed,
        copied,
    )


def test_a_changed_file_is_parsed_once_for_the_verdict_the_provenance_and_the_syncs(
    tmp_path: Path, team: Team, caches: SourceCaches
) -> None:
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES), files={FILE: cluster("enabled")})
    evaluate(scenario, caches)
    shared, own = caches.documents, caches.verdicts.documents
    before = sum(cache.parsed for cache in {shared, own})
    tip = scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["bob"])
    assert evaluate(scenario, caches).verdict.accepted == tip
    assert sum(cache.parsed for cache in {shared, own}) == before + 1
