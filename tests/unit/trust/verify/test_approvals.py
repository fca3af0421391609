"""With `requireReview`, a change counts only through a merge that a second person signs as an approval (ADR 74)."""

import json

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.trust.policy.lockout import find_lockout
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.verify.approval import format_approval_message
from tests.support.trust.recovery import ratify, revert
from tests.support.trust.scenario import NOW, POLICY_PATH, TrustScenario, config_map, person, ssh_line, usual_team
from tests.support.trust.sites import SOURCE, Sites, a_device, a_secret, a_switch_config

A, B, SWITCH = "app/a.yaml", "app/b.yaml", "app/switch.yaml"
REQUIRED, DENIED = "ReviewRequired", "PathNotAuthorised"
ROLES = {"author": ["ann", "bob", "eve", "adm"], "admin": ["ann", "adm"], "merger": ["ann", "bob", "adm"]}
RULES = (
    {"paths": ["**"], "verbs": ["trust", "enforce", "secret", "topology", "endpoint", "consent"], "roles": ["admin"]},
    {"paths": ["**"], "verbs": ["edit", "delete"], "roles": ["author"]},
    {"verbs": ["merge"], "roles": ["merger"]},
)


def build_policy(*, roles=ROLES, rules=RULES, is_on=True, **members):
    """`ann` has a second key, and `eve` may not merge."""
    team = usual_team()
    people = [person("ann", team["ann"], team["ann-laptop"]), *(person(x, team[x]) for x in ("bob", "eve", "adm"))]
    return team.policy(roles, rules=rules, **{"people": people, "requireReview": is_on, **members})


def propose(repo, files, *, by="ann", branch="proposal", **options):
    repo.branch(branch, at="main")
    head = repo.commit(files, signer=usual_team()[by], **options)
    repo.switch("main")
    return head


def approve(repo, head, *, by="bob", **options):
    return repo.merge(head, signer=usual_team()[by], message=format_approval_message("x", head=head), **options)


def read_refusal(scenario):
    refused = scenario.verify().refused
    assert refused is not None
    return refused.commit, refused.reason


@pytest.fixture
def begin_scenario(tmp_path):
    return lambda **options: TrustScenario.begin(tmp_path / "repo", build_policy(**options))


@pytest.fixture
def scenario(begin_scenario):
    return begin_scenario()


def test_an_approved_change_is_accepted_and_names_both_people(scenario):
    merge = approve(scenario.repo, propose(scenario.repo, {A: config_map("a"), B: config_map("b")}))
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.accepted, verdict.signer) == ("Accepted", merge, "ann, approved by bob")


@pytest.mark.parametrize("files", [{A: config_map("a")}, {"README.md": "text"}, {}], ids=["document", "text", "empty"])
def test_a_direct_commit_is_rejected_whatever_it_changes(scenario, team, files):
    commit = scenario.repo.commit(files, signer=team["adm"])
    assert read_refusal(scenario) == (commit, REQUIRED)


@pytest.mark.parametrize("key", ["ann", "ann-laptop"])
def test_the_author_cannot_approve_with_any_of_their_keys(scenario, key):
    merge = approve(scenario.repo, propose(scenario.repo, {A: config_map("a")}), by=key)
    assert read_refusal(scenario) == (merge, REQUIRED)


def test_an_author_who_was_renamed_since_cannot_approve(scenario, team):
    repo = scenario.repo
    waiting = propose(repo, {A: config_map("a")}, by="bob", branch="waiting")
    approve(repo, propose(repo, {POLICY_PATH: build_policy().replace('"bob"', '"rob"')}), by="adm")
    merge = approve(repo, waiting, by="bob")
    assert read_refusal(scenario) == (merge, REQUIRED)


@pytest.mark.parametrize(
    "message",
    ["Merge branch", "Merge tag\n\nGitops-Approves: {head}", "Approve\n\nGitops-Approves: " + "1" * 40, "Approve"],
    ids=["pull", "text of a tag", "another commit", "no trailer"],
)
def test_a_merge_that_does_not_declare_the_approval_of_its_second_parent_is_none(scenario, team, message):
    head = propose(scenario.repo, {A: config_map("a")})
    merge = scenario.repo.merge(head, signer=team["bob"], message=message.format(head=head))
    assert read_refusal(scenario) == (merge, REQUIRED)


def test_the_words_of_an_approval_on_a_plain_commit_approve_nothing(scenario, team):
    repo, head = scenario.repo, propose(scenario.repo, {A: config_map("a")})
    commit = repo.commit({A: config_map("a")}, signer=team["bob"], message=format_approval_message("x", head=head))
    assert read_refusal(scenario) == (commit, REQUIRED)


@pytest.mark.parametrize("part", ["base", "proposal", "tree"])
def test_the_signature_of_an_approval_fits_no_other_base_proposal_or_tree(scenario, part):
    repo, root = scenario.repo, scenario.root.commit
    head, other = propose(repo, {A: config_map("a")}), propose(repo, {B: config_map("b")}, branch="other")
    approval = repo.raw(approve(repo, head))
    repo.git("reset", "--hard", root)
    moved = approve(repo, other) if part == "base" else root
    old, new = {"base": (root, moved), "proposal": (head, other), "tree": (repo.tree(head), repo.tree(other))}[part]
    forged = repo.write_object("commit", approval.replace(old.encode(), new.encode()))
    repo.point("refs/heads/main", forged)
    assert read_refusal(scenario) == (forged, "BadSignature")


def test_a_change_after_the_approval_needs_its_own(scenario, team):
    repo = scenario.repo
    merge = approve(repo, propose(repo, {A: config_map("a")}))
    later = repo.commit({A: config_map("a", x="1")}, signer=team["ann"])
    assert (read_refusal(scenario), scenario.accepted) == ((later, REQUIRED), merge)


def test_the_author_cannot_carry_an_approval_to_a_main_that_has_moved(scenario):
    repo = scenario.repo
    stale = approve(repo, propose(repo, {A: config_map("a")}))
    repo.git("reset", "--hard", scenario.root.commit)
    approve(repo, propose(repo, {B: config_map("b")}, branch="other"))
    carried = approve(repo, stale, by="ann")
    assert read_refusal(scenario) == (carried, REQUIRED)


def test_a_proposal_can_be_approved_on_a_main_that_has_moved(scenario):
    repo = scenario.repo
    first, second = propose(repo, {A: config_map("a")}), propose(repo, {B: config_map("b")}, by="bob", branch="other")
    approve(repo, first)
    merge = approve(repo, second, by="ann")
    assert scenario.verify().accepted == merge


def test_a_reverted_change_does_not_come_back_by_merging_it_again(scenario, team):
    repo = scenario.repo
    head = propose(repo, {A: config_map("a")})
    approve(repo, head)
    reverted = approve(repo, propose(repo, {}, delete=[A], by="bob"), by="ann")
    text = f"tree {repo.tree(head)}\nparent {reverted}\nparent {head}\n"
    text += "".join(f"{role} a <a@example.net> 1790000000 +0000\n" for role in ("author", "committer"))
    again = repo.signed_object(f"{text}\n{format_approval_message('x', head=head)}".encode(), team["bob"])
    repo.point("refs/heads/main", again)
    assert (read_refusal(scenario), scenario.accepted) == ((again, REQUIRED), reverted)


@pytest.mark.parametrize("path", [A, B])
def test_an_approval_has_no_changes_of_its_own_even_if_the_approver_may_make_them(scenario, path):
    head = propose(scenario.repo, {A: config_map("a")})
    approve(scenario.repo, head, by="adm", resolve={path: config_map("evil")})
    refused = scenario.verify().refused
    assert (refused.reason, refused.path) == (REQUIRED, path)


def test_an_approval_of_two_branches_at_once_is_rejected(scenario, team):
    repo = scenario.repo
    heads = propose(repo, {A: config_map("a")}), propose(repo, {B: config_map("b")}, by="bob", branch="own")
    repo.merge(*heads, signer=team["bob"], message=format_approval_message("x", head=heads[0]))
    assert (scenario.verify().refused is not None, scenario.accepted) == (True, scenario.root.commit)


@pytest.mark.parametrize(("approver", "is_accepted"), [("ann", False), ("bob", False), ("adm", True)])
def test_of_several_authors_none_can_approve(scenario, team, approver, is_accepted):
    repo = scenario.repo
    repo.branch("proposal")
    for name in ("ann", "bob", "eve"):
        head = repo.commit({A: config_map("a", by=name)}, signer=team[name])
    repo.switch("main")
    approve(repo, head, by=approver)
    assert scenario.verify().verdict == ("Accepted" if is_accepted else REQUIRED)


def test_an_author_cannot_hide_below_a_merge_by_someone_else(scenario, team):
    repo = scenario.repo
    own = propose(repo, {A: config_map("a")}, by="bob")
    repo.branch("wrapper")
    head = repo.merge(own, signer=team["ann"])
    repo.switch("main")
    merge = approve(repo, head, by="bob")
    assert read_refusal(scenario) == (merge, REQUIRED)


def test_an_unsigned_proposal_is_not_covered_by_its_approval(scenario):
    repo = scenario.repo
    repo.branch("proposal")
    head = repo.commit({A: config_map("a")})
    repo.switch("main")
    approve(repo, head)
    assert read_refusal(scenario) == (head, "Unsigned")


def test_the_key_of_a_proposer_is_no_second_person(begin_scenario, team):
    scenario = begin_scenario(proposers=[{"name": "bot", "keys": [{"ssh": ssh_line(team["bot"])}], "paths": ["**"]}])
    merge = approve(scenario.repo, propose(scenario.repo, {A: config_map("a")}, by="bot"))
    assert read_refusal(scenario) == (merge, REQUIRED)


def test_an_approver_needs_the_verb_merge(scenario):
    approve(scenario.repo, propose(scenario.repo, {A: config_map("a")}), by="eve")
    refused = scenario.verify().refused
    assert (refused.reason, refused.verb) == (DENIED, "merge")


@pytest.mark.parametrize("verb", ["trust", "enforce"])
@pytest.mark.parametrize(("author", "approver"), [("ann", "bob"), ("bob", "ann")])
def test_the_author_and_the_approver_each_need_every_verb(scenario, verb, author, approver):
    files = {
        "trust": {POLICY_PATH: build_policy(is_on=False)},
        "enforce": {SWITCH: json.dumps(a_switch_config("a", "a"))},
    }
    approve(scenario.repo, propose(scenario.repo, files[verb], by=author), by=approver)
    refused = scenario.verify().refused
    assert (refused.reason, refused.verb, refused.person) == (DENIED, verb, "bob")


@pytest.mark.parametrize(("approver", "reason"), [("stranger", "UnknownSigner"), ("bob", DENIED)])
def test_a_proposal_cannot_create_or_promote_its_own_approver(scenario, team, approver, reason):
    people = [person(name, team[name]) for name in ("ann", "bob", "stranger")]
    roles = {role: ["ann", "bob", "stranger"] for role in ROLES}
    merge = approve(
        scenario.repo, propose(scenario.repo, {POLICY_PATH: build_policy(people=people, roles=roles)}), by=approver
    )
    assert read_refusal(scenario) == (merge, reason)


def test_review_is_turned_off_only_by_an_approved_change(scenario, team):
    repo, off = scenario.repo, {POLICY_PATH: build_policy(is_on=False)}
    direct = repo.commit(off, signer=team["adm"])
    assert read_refusal(scenario) == (direct, REQUIRED)
    repo.git("reset", "--hard", scenario.root.commit)
    own = approve(repo, propose(repo, off), by="ann")
    assert read_refusal(scenario) == (own, REQUIRED)
    repo.git("reset", "--hard", scenario.root.commit)
    approve(repo, propose(repo, off), by="adm")
    assert repo.commit({A: config_map("a")}, signer=team["ann"]) == scenario.verify().accepted


def test_review_starts_after_the_commit_that_turns_it_on_and_covers_older_branches(begin_scenario, team):
    scenario = begin_scenario(is_on=False)
    repo = scenario.repo
    repo.commit({A: config_map("a")}, signer=team["ann"])
    old = propose(repo, {B: config_map("b")})
    turned_on = repo.commit({POLICY_PATH: build_policy()}, signer=team["ann"])
    merge = repo.merge(old, signer=team["ann"])
    assert (read_refusal(scenario), scenario.accepted) == ((merge, REQUIRED), turned_on)


@pytest.mark.parametrize(
    ("rule", "is_on", "verdict"),
    [
        ({"threshold": 2}, True, "Accepted"),
        ({"distinctFromAuthor": True}, True, "Accepted"),
        ({"threshold": 3}, True, DENIED),
        ({"threshold": 2}, False, DENIED),
    ],
)
def test_the_approver_counts_once_for_a_threshold_and_only_with_review_on(begin_scenario, rule, is_on, verdict):
    scenario = begin_scenario(
        rules=[{"paths": ["app/**"], "verbs": ["edit"], "roles": ["author"], **rule}, *RULES], is_on=is_on
    )
    approve(scenario.repo, propose(scenario.repo, {A: config_map("a"), B: config_map("b")}))
    assert scenario.verify().verdict == verdict


def test_revoking_the_key_of_an_approver_rejects_what_they_approved(scenario, team):
    repo = scenario.repo
    merge = approve(repo, propose(repo, {A: config_map("a")}))
    assert scenario.verify().accepted == merge
    revoked = [{"fingerprint": team["bob"].fingerprint, "from": merge}]
    approve(repo, propose(repo, {POLICY_PATH: build_policy(revoked=revoked)}), by="adm")
    verdict = scenario.verify()
    assert (verdict.refused.commit, verdict.verdict, verdict.effects_allowed) == (merge, "RevokedSigner", False)


def test_one_person_can_recover_to_the_accepted_files_and_to_nothing_else(scenario, team):
    repo, root = scenario.repo, scenario.root.commit
    direct = repo.commit({A: config_map("a")}, signer=team["ann"])
    ratify(repo, root, signer=team["adm"])
    revert(repo, root, signer=team["adm"], files={B: config_map("b")})
    assert (read_refusal(scenario), scenario.accepted) == ((direct, REQUIRED), root)
    assert revert(repo, root, signer=team["eve"]) == scenario.verify().accepted


def test_a_recovery_cannot_take_an_approved_change_back(scenario, team):
    repo = scenario.repo
    merge = approve(repo, propose(repo, {A: config_map("a")}))
    recovery = revert(repo, scenario.root.commit, signer=team["adm"])
    assert (read_refusal(scenario), scenario.accepted) == ((recovery, "RecoveryInvalid"), merge)


@pytest.mark.parametrize(("approver", "is_accepted"), [("adm", True), ("ann", False), ("bob", False)])
def test_the_approver_of_a_recovery_needs_the_verbs_of_all_that_it_keeps(scenario, team, approver, is_accepted):
    repo = scenario.repo
    repo.commit({POLICY_PATH: build_policy(is_on=False)})
    repo.branch("proposal")
    head = ratify(repo, scenario.root.commit, signer=team["ann"])
    repo.switch("main")
    merge = approve(repo, head, by=approver)
    assert scenario.verify().accepted == (merge if is_accepted else scenario.root.commit)


class ReviewedSites(Sites):
    def __init__(self, directory):
        super().__init__(directory)
        self.scenario.pin(self.repo.commit({POLICY_PATH: build_policy()}))

    def land(self, files, *, author, approver, **options):
        self.repo.branch("proposal", at="main")
        head = self.sign(author, files, **options)
        self.repo.switch("main")
        approve(self.repo, head, by=approver)
        assert self.apply()
        return head


def test_enforcing_and_a_consent_are_attributed_to_their_authors_and_not_to_the_approvers(tmp_path):
    sites, config = ReviewedSites(tmp_path / "repo"), a_switch_config("sw", "sw")
    enforced = sites.land({SWITCH: config}, author="ann", approver="adm")
    config["metadata"]["annotations"] = {"gitops-ctl.dev/recreate": "uid"}
    consented = sites.land({SWITCH: config}, author="adm", approver="ann")
    key = DocumentKey(SWITCH, ObjectId.from_object(config))
    origins = sites.revisions.get(SOURCE).provenance.list_fields(key)
    assert {origin.verb: (origin.commit, origin.person) for origin in origins.values()} == {
        "edit": (enforced, "ann"),
        "consent": (consented, "adm"),
    }


@pytest.mark.ci
@pytest.mark.parametrize(("author", "approver", "is_held"), [("ann", "adm", 0), ("ann", "bob", 1), ("bob", "ann", 1)])
def test_the_author_and_the_approver_each_need_the_authority_over_a_device(tmp_path, team, author, approver, is_held):
    sites = ReviewedSites(tmp_path / "repo")
    sites.land({SWITCH: [a_device("sw"), a_switch_config("sw", "sw")]}, author="ann", approver="adm")
    sites.land({A: a_secret("sw-login", password="x")}, author=author, approver=approver)

    def count_held():
        return len(sites.revisions.get(SOURCE).provenance.authority.held)

    assert count_held() == is_held
    accepted, endorsement = sites.repo.head(), f"Endorse-Input: {A}\n"
    unsigned = sites.repo.commit()
    sites.repo.commit(signer=team["adm"], message=f"x\n\n{endorsement}Gitops-Recovers: {accepted}..{unsigned}\n")
    assert (sites.apply(), count_held()) == (True, is_held), "a recovery has no reviewer, so it endorses nothing"
    sites.land({}, author="adm", approver="ann", message=f"x\n\n{endorsement}")
    assert count_held() == 0


@pytest.mark.parametrize(
    ("roles", "is_locked"), [({}, False), ({"admin": ["ann"]}, True), ({"merger": ["bob"]}, True)], ids=str
)
def test_a_policy_that_no_two_people_could_change_is_a_lockout(roles, is_locked):
    assert bool(find_lockout(load_policy(build_policy(roles=ROLES | roles).encode()), now=NOW)) == is_locked
