"""A commit in which the controller writes the resolved files gives nobody a right. Each attempt to gain one is here."""

import json
from dataclasses import replace

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.attribution.input_history import InputHistoryCache
from gitops_ctl.trust.chain import RangeRequest, build_verifier
from gitops_ctl.trust.changes.classify import ClassifiedChange
from gitops_ctl.trust.verify.approval import format_approval_message
from gitops_ctl.trust.verify.completion_trailer import format_trailers
from gitops_ctl.trust.verify.merge_graph import MergeGraph
from tests.support.devices.config.nac_checkout import build_config
from tests.support.trust.scenario import NOW, POLICY_PATH, URL, TrustScenario, usual_team
from tests.unit.trust.verify.test_pull_requests import RULES, Project, build_policy

ACCESS, CORE, PAIR = "access/sw.yaml", "core/sw.yaml", "pair/sw.yaml"
CLI = {"cli": [{"name": "a", "content": "reload"}]}
ADMIN_VERBS = {"paths": ["**"], "verbs": ["cli", "enforce", "consent"], "roles": ["admin"]}
REFUSED = "PathNotAuthorised"


def build_file(path, vlan=20, *, consent="", **spec):
    config = build_config({"vlan": {"vlans": [{"id": vlan}]}}, name=path.partition("/")[0], **spec)
    if consent:
        config["metadata"]["annotations"] = {ANNOTATION_ALLOW_OUTAGE: consent}
    return {path: json.dumps(config, indent=1)}


class Site(Project):
    """ann and bob may edit the data and the access switch. Only adm and cid may edit the core switch."""

    def edit(self, signer, files=None):
        return self.repo.commit(files or {f"data/{signer}": "20"}, signer=usual_team()[signer])

    def complete(self, files, *, signer="robot", completes=None):
        message = f"Write the resolved files\n\n{format_trailers([completes or self.repo.head('HEAD')])}"
        return self.repo.commit(files, signer=usual_team()[signer], message=message)

    def complete_by_merge(self, files, other="main"):
        message = f"Merge\n\n{format_trailers([self.repo.head('HEAD')])}"
        return self.repo.merge(other, signer=usual_team()["robot"], message=message, resolve=files)

    def change_main(self, signer, files):
        self.repo.switch("main")
        commit = self.edit(signer, files)
        self.repo.switch("work")
        return commit

    def judge(self, *reviewers, **options):
        self.merge(*reviewers, **options)
        return self.verify().verdict

    def find_writers(self, commit, **members):
        request = replace(self.build_request(), **members)
        with ObjectStore.open(self.repo.git_dir) as store:
            graph = MergeGraph(store, root=request.root.commit, tip=request.tip)
            verifier = build_verifier(store, request=request, cache=self.scenario.cache, graph=graph)
            change = ClassifiedChange(ACCESS, "edit", None, None, (), "")
            return verifier.find_writers(commit, near=graph.find_step(commit), change=change)

    def build_request(self):
        scenario = self.scenario
        tip = self.repo.head("main")
        return RangeRequest(
            url=URL, ref="", root=scenario.root, accepted=None, tip=tip, first_seen=scenario.first_seen, now=NOW
        )


@pytest.fixture
def begin(tmp_path):
    def start(*, review=False, **merges):
        policy = build_policy(
            requireReview=review, rules=(ADMIN_VERBS, *RULES), merges={"allowSquash": False, **merges}
        )
        files = build_file(ACCESS, 10) | build_file(CORE, 10) | build_file(PAIR, 10)
        site = Site(TrustScenario.begin(tmp_path / "repo", policy, files=files))
        site.repo.branch("work")
        return site

    return start


@pytest.fixture
def site(begin):
    return begin()


@pytest.mark.parametrize("review", [False, True])
def test_an_approved_completion_is_accepted(begin, review):
    site = begin(review=review)
    site.edit("ann")
    site.complete(build_file(ACCESS))
    assert site.judge("bob") == "Accepted"


def test_the_author_of_the_data_needs_the_verbs_of_the_resolved_files(site):
    site.edit("ann")
    site.complete(build_file(CORE))
    assert site.judge("cid") == REFUSED


def test_each_author_needs_them_also_below_an_earlier_completion(site):
    site.edit("ann")
    site.complete(build_file(ACCESS))
    site.edit("adm")
    site.complete(build_file(CORE))
    assert site.judge("cid") == REFUSED


def test_an_author_cannot_approve_with_review_off(site):
    site.edit("bob")
    site.edit("ann")
    site.complete(build_file(ACCESS))
    assert site.judge("bob") == REFUSED


def test_a_completion_adds_no_enforcing(site):
    site.edit("adm")
    site.complete(build_file(ACCESS, driftPolicy="revert"))
    assert site.judge("cid") == REFUSED


@pytest.mark.parametrize(
    ("files", "verdict"),
    [pytest.param(build_file(CORE), "Accepted", marks=pytest.mark.ci), (build_file(CORE, **CLI), REFUSED)],
)
def test_a_web_edit_is_completed_only_where_edit_and_delete_suffice(begin, files, verdict):
    site = begin(allowForgeCommits=True)
    site.edit("forge")
    site.edit("adm")
    site.complete(files)
    assert site.judge("cid") == verdict


def test_the_signers_wrote_the_spec_even_if_the_reviews_are_not_at_hand(site):
    """So neither can be the second person for its consent, and each needs the authority over its device."""
    site.edit("ann")
    site.edit("adm")
    commit = site.complete(build_file(ACCESS))
    assert site.judge("bob") == "Accepted"

    assert site.find_writers(commit) == {"ann", "adm"}
    request = site.build_request()
    with ObjectStore.open(site.repo.git_dir) as store:
        history = InputHistoryCache().open(store, request=request, commit=request.tip)
        assert [item.persons for item in history.list_authors(0, ACCESS)] == [("ann",), ("adm",)]


@pytest.mark.ci
class TestFurtherAttempts:
    @pytest.mark.parametrize(("reviewers", "files"), [((), build_file(ACCESS)), (("bob",), build_file(CORE))])
    def test_it_needs_a_reviewer_with_its_verbs(self, site, reviewers, files):
        site.edit("adm")
        site.complete(files)
        assert site.judge(*reviewers) == REFUSED

    @pytest.mark.parametrize(("author", "verdict"), [("ann", REFUSED), ("adm", "Accepted")])
    def test_a_cli_block_needs_its_verb_from_the_author(self, site, author, verdict):
        site.edit(author)
        site.complete(build_file(ACCESS, **CLI))
        assert site.judge("cid") == verdict

    @pytest.mark.parametrize(
        "files", [build_file(ACCESS, consent="sha256:0"), {"data/adm": "30"}, {POLICY_PATH: build_policy()}]
    )
    def test_it_adds_no_consent_and_touches_no_other_file(self, begin, files):
        site = begin(allowVerbs=["consent", "trust"])
        site.edit("adm")
        site.complete(files)
        assert site.judge("cid") == REFUSED

    @pytest.mark.parametrize(("reviewers", "verdict"), [(("ann", "bob"), REFUSED), (("bob", "cid"), "Accepted")])
    def test_an_author_does_not_count_toward_a_threshold(self, site, reviewers, verdict):
        site.edit("ann")
        site.complete(build_file(PAIR))
        assert site.judge(*reviewers) == verdict

    def test_only_a_marked_commit_gets_the_rule(self, site):
        site.edit("ann")
        site.edit("robot", build_file(CORE))
        assert site.judge("cid") == "Accepted"

    def test_the_trailer_gives_a_person_nothing(self, site):
        site.edit("adm")
        site.complete(build_file(CORE), signer="ann")
        assert site.judge("cid") == REFUSED

    @pytest.mark.parametrize("completes", ["root", "0" * 40])
    def test_it_must_complete_a_verified_change(self, site, completes):
        site.complete(build_file(ACCESS), completes=completes.replace("root", site.scenario.root.commit))
        assert site.judge("cid") == REFUSED

    def test_a_fast_forward_is_rejected(self, site):
        site.edit("adm")
        site.complete(build_file(ACCESS))
        site.edit("cid")
        assert site.scenario.verify(site.repo.head("work")).verdict == REFUSED

    @pytest.mark.parametrize(
        ("review", "merger", "verdict"),
        [(False, "bob", REFUSED), (False, "cid", "Accepted"), (True, "cid", "Accepted")],
    )
    def test_a_signed_merge_approves_unless_it_is_the_authors(self, begin, review, merger, verdict):
        site = begin(review=review)
        site.edit("bob")
        head = site.complete(build_file(ACCESS))
        site.repo.switch("main")
        site.repo.merge("work", signer=usual_team()[merger], message=format_approval_message("x", head=head))
        assert site.verify().verdict == verdict

    @pytest.mark.parametrize(("reviewers", "verdict"), [((), REFUSED), (("cid",), "Accepted")])
    def test_the_merge_of_a_git_pull_is_no_approval(self, site, reviewers, verdict):
        start = site.edit("bob")
        site.complete(build_file(ACCESS))
        site.repo.branch("local", at=start)
        site.edit("bob", {"README.md": "x"})
        site.repo.merge("work", signer=usual_team()["bob"])
        assert site.judge(*reviewers, branch="local") == verdict

    def test_data_in_a_merge_commit_has_an_author_too(self, site):
        site.edit("adm")
        site.change_main("cid", None)
        site.repo.merge("main", signer=usual_team()["ann"], resolve={"data/hidden": "1"})
        site.complete(build_file(CORE))
        assert site.judge("cid") == REFUSED

    def test_a_clean_update_and_a_consent_make_no_author(self, site):
        site.edit("adm")
        site.change_main("bob", None)
        site.repo.merge("main", signer=usual_team()["ann"])
        site.edit("cid", build_file(ACCESS, 10, consent="sha256:0"))
        site.complete(build_file(CORE))
        assert site.judge("cid") == "Accepted"

    @pytest.mark.parametrize(
        ("author", "reviewer", "verdict"),
        [("ann", "cid", REFUSED), ("cid", "cid", REFUSED), ("adm", "cid", "Accepted")],
    )
    def test_data_that_reached_the_main_branch_first_keeps_its_author(self, site, author, reviewer, verdict):
        commit = site.change_main(author, None)
        site.repo.git("merge", "--ff-only", "main")
        site.complete(build_file(CORE), completes=commit)
        assert site.judge(reviewer) == verdict

    def test_a_web_edit_needs_the_setting(self, site):
        site.edit("forge")
        site.complete(build_file(ACCESS))
        assert site.judge("cid") == REFUSED

    def test_the_named_author_of_a_web_edit_cannot_approve(self, begin):
        site = begin(allowForgeCommits=True)
        site.edit("forge")
        site.complete(build_file(ACCESS))
        assert site.judge("cid", authors=("cid",)) == REFUSED

    @pytest.mark.parametrize(
        ("files", "verdict"),
        [
            (build_file(ACCESS, 40, driftPolicy="revert"), "Accepted"),
            (build_file(ACCESS, 40, driftPolicy="revert") | build_file(CORE, 10), REFUSED),
        ],
    )
    def test_a_completing_merge_needs_the_verbs_for_what_it_changes_on_the_main_branch(self, site, files, verdict):
        site.edit("ann", {"data/ann": "20"} | build_file(ACCESS))
        site.change_main("adm", build_file(ACCESS, 30, driftPolicy="revert") | build_file(CORE, 30))
        site.complete_by_merge(files)
        assert site.judge("cid") == verdict

    @pytest.mark.parametrize(("consent", "verdict"), [("sha256:0", "Accepted"), ("sha256:1", REFUSED)])
    def test_a_completing_merge_keeps_the_consent_of_its_branch_and_makes_no_other(self, site, consent, verdict):
        site.edit("ann", {"data/ann": "20"} | build_file(ACCESS))
        site.edit("adm", build_file(ACCESS, consent="sha256:0"))
        site.change_main("adm", build_file(ACCESS, 30))
        site.complete_by_merge(build_file(ACCESS, 40, consent=consent))
        assert site.judge("cid") == verdict

    def test_a_completing_merge_does_not_bring_back_enforcing_that_the_main_branch_has_ended(self, site):
        site.change_main("adm", build_file(ACCESS, 10, driftPolicy="revert"))
        site.repo.git("merge", "--ff-only", "main")
        site.edit("adm", {"data/adm": "20"} | build_file(ACCESS, driftPolicy="revert"))
        site.change_main("adm", build_file(ACCESS, 30))
        site.complete_by_merge(build_file(ACCESS, 40, driftPolicy="revert"))
        assert site.judge("cid") == REFUSED

    def test_a_consent_document_in_place_of_data_hides_no_author(self, tmp_path):
        rules = ({"paths": ["data/**"], "verbs": ["consent"], "roles": ["author"]}, *RULES)
        files = build_file(CORE, 10) | {"data/core.yaml": "iosxe: {}"}
        site = Site(TrustScenario.begin(tmp_path / "repo", build_policy(requireReview=False, rules=rules), files=files))
        site.repo.branch("work")
        site.edit(
            "ann", {"data/core.yaml": "{apiVersion: gitops-ctl.dev/v1alpha1, kind: Consent, metadata: {name: a}}"}
        )
        site.edit("adm")
        site.complete(build_file(CORE))
        site.merge("cid")
        assert "ann changed the data" in site.verify().message

    @pytest.mark.parametrize(
        ("signer", "files", "reviewers", "verdict"),
        [
            ("forge", build_file(CORE), ("cid",), REFUSED),
            ("forge", build_file(CORE), ("adm",), "Accepted"),
            ("cid", build_file(PAIR), ("cid", "bob"), REFUSED),
        ],
    )
    def test_the_author_of_a_merged_pull_request_does_not_approve_its_proposal(
        self, begin, signer, files, reviewers, verdict
    ):
        site = begin(review=True, allowForgeCommits=True)
        commit = site.edit(signer)
        site.merge("bob", authors=("cid",))
        site.repo.branch("proposal")
        site.complete(files, completes=commit)
        assert site.judge(*reviewers, branch="proposal") == verdict

    def test_the_reviewer_of_a_web_edit_stays_a_writer_beside_a_signer(self, begin):
        site = begin(allowForgeCommits=True)
        site.edit("forge")
        site.edit("adm")
        commit = site.complete(build_file(ACCESS))
        assert site.judge("cid", authors=("ann",)) == "Accepted"
        assert site.find_writers(commit, reviews=site.reviews) == {"adm", "ann", "cid"}

    def test_a_completing_merge_brings_in_no_other_branch(self, site):
        site.edit("adm")
        site.repo.branch("other", at="main")
        site.edit("adm", {"data/other": "1"})
        site.repo.switch("work")
        site.complete_by_merge(build_file(ACCESS), "other")
        assert site.judge("cid") == REFUSED
