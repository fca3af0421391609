"""Merges: what they may bring in, what they change themselves, and that they hide no signer."""

from pathlib import Path

import pytest

from gitops_ctl.trust.verify.reviews import ReviewEvidence
from tests.support.core.repository.repositories import tree_bytes
from tests.support.trust.scenario import POLICY_PATH, Team, TrustScenario, config_map, person, ssh_line

A, B = "clusters/a.yaml", "clusters/b.yaml"


def _branch(scenario: TrustScenario, team: Team, *, signer: str | None = "ann", path: str = B) -> str:
    """Create one commit on `side` and one on `main`."""
    scenario.repo.branch("side")
    commit = scenario.repo.commit({path: config_map("b")}, signer=team[signer] if signer else None)
    scenario.repo.switch("main")
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    return commit


def test_a_clean_merge_needs_only_the_verb_merge(scenario: TrustScenario, team: Team) -> None:
    _branch(scenario, team)
    merge = scenario.repo.merge("side", signer=team["adm"])  # adm may merge and may not edit
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.accepted, verdict.judged) == ("Accepted", merge, 3)


def test_a_merge_without_the_verb_merge_is_rejected(scenario: TrustScenario, team: Team) -> None:
    _branch(scenario, team)
    scenario.repo.merge("side", signer=team["bob"])
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.reason, refused.verb) == ("PathNotAuthorised", "merge")


def test_a_merged_in_commit_is_verified_like_any_other(scenario: TrustScenario, team: Team) -> None:
    bad = _branch(scenario, team, signer="bob")
    scenario.repo.merge("side", signer=team["ann"])
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.commit, refused.reason) == (bad, "PathNotAuthorised")


def test_X17_a_signed_merge_does_not_cover_unsigned_commits_below_it_and_the_message_names_them(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.branch("side")
    unsigned = [scenario.repo.commit({B: config_map("b", x=str(count))}) for count in range(12)]
    scenario.repo.switch("main")
    scenario.repo.merge("side", signer=team["ann"])
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.reason, refused.commit) == ("Unsigned", unsigned[0])
    newest = ", ".join(reversed(unsigned[2:]))
    assert f"unsigned commits: {newest} and 2 more" in refused.message


def test_X16_what_a_merge_changes_beside_the_replay_is_verified_for_its_signer(
    scenario: TrustScenario, team: Team
) -> None:
    _branch(scenario, team)
    scenario.repo.merge("side", signer=team["adm"], resolve={"clusters/evil.yaml": config_map("evil")})
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.path, refused.verb, refused.reason) == ("clusters/evil.yaml", "edit", "PathNotAuthorised")


def test_a_merge_with_own_changes_by_a_person_who_may_make_them_is_accepted(
    scenario: TrustScenario, team: Team
) -> None:
    _branch(scenario, team)
    merge = scenario.repo.merge("side", signer=team["ann"], resolve={"clusters/more.yaml": config_map("more")})
    assert scenario.verify().accepted == merge


def test_a_resolved_conflict_is_a_change_of_the_merger(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({A: config_map("a", x="0")}, signer=team["ann"])
    scenario.repo.branch("side")
    scenario.repo.commit({A: config_map("a", x="1")}, signer=team["ann"])
    scenario.repo.switch("main")
    scenario.repo.commit({A: config_map("a", x="2")}, signer=team["ann"])
    scenario.repo.merge("side", signer=team["adm"], resolve={A: config_map("a", x="3")})
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.path, refused.reason) == (A, "PathNotAuthorised")


def test_a_rename_on_one_side_never_lets_an_edit_land_in_a_protected_path(tmp_path: Path, team: Team) -> None:
    rules = (
        {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
        {"paths": ["protected/**"], "verbs": ["edit"], "roles": ["admin"]},
        {"paths": ["free/**"], "verbs": ["edit", "delete"], "roles": ["author", "admin"]},
        {"verbs": ["merge"], "roles": ["author", "admin"]},
    )
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(rules=rules), files={"free/x.txt": "line\n" * 30})
    scenario.repo.branch("side")
    scenario.repo.commit({"free/x.txt": "line\n" * 30 + "attack\n"}, signer=team["ann"])
    scenario.repo.switch("main")
    scenario.repo.write("protected/x.txt", "line\n" * 30)
    scenario.repo.commit(delete=["free/x.txt"], signer=team["adm"])
    assert scenario.verify().verdict == "Accepted"
    scenario.repo.merge("side", signer=team["ann"])  # git follows the rename
    assert "attack" in scenario.repo.git("show", "HEAD:protected/x.txt")
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.path, refused.verb) == ("protected/x.txt", "edit")


def test_an_octopus_merge_is_rejected(scenario: TrustScenario, team: Team) -> None:
    for name in ("one", "two"):
        scenario.repo.branch(name, at=scenario.root.commit)
        scenario.repo.commit({f"clusters/{name}.yaml": config_map(name)}, signer=team["ann"])
    scenario.repo.switch("main")
    scenario.repo.merge("one", "two", signer=team["ann"])
    assert scenario.verify().verdict == "MalformedObject"


def test_a_tip_that_reaches_the_accepted_commit_only_through_its_second_parent_is_rejected(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.branch("old", at=scenario.root.commit)
    scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    scenario.repo.switch("main")
    accepted = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    assert scenario.verify().accepted == accepted
    scenario.repo.switch("old")
    turned = scenario.repo.merge("main", signer=team["ann"])
    verdict = scenario.verify(turned)
    assert (verdict.verdict, verdict.accepted) == ("MalformedObject", accepted)
    assert verdict.refused is not None
    assert "rebase" in verdict.refused.hint


def test_a_key_that_was_removed_on_main_is_of_no_use_on_an_older_branch(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.branch("side")
    late = scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    scenario.repo.switch("main")
    people = [person(name, team[name]) for name in ("bob", "adm", "new")]
    roles = {"author": ["new"], "approver": ["bob"], "admin": ["adm"]}
    scenario.repo.commit({POLICY_PATH: team.policy(roles, people=people)}, signer=team["adm"])
    assert scenario.verify().verdict == "Accepted"
    scenario.repo.merge("side", signer=team["adm"])
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.commit, refused.reason) == (late, "UnknownSigner")


def test_a_branch_that_began_before_its_authors_key_was_added_must_be_rebased(
    scenario: TrustScenario, team: Team
) -> None:
    early = _branch(scenario, team, signer="new")
    people = [person(name, team[name]) for name in ("ann", "bob", "adm", "new")]
    roles = {"author": ["ann", "new"], "approver": ["bob"], "admin": ["adm"]}
    scenario.repo.commit({POLICY_PATH: team.policy(roles, people=people)}, signer=team["adm"])
    scenario.repo.merge("side", signer=team["ann"])
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.commit, refused.reason) == (early, "UnknownSigner")


def test_a_branch_that_began_below_the_pinned_root_is_verified_by_the_policy_of_the_root(
    tmp_path: Path, team: Team
) -> None:
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy())
    before = scenario.repo.commit({"clusters/old.yaml": config_map("old")})
    scenario.repo.branch("side")
    scenario.repo.git("rm", "--quiet", "--cached", POLICY_PATH)
    scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    scenario.repo.commit({B: config_map("b", x="1")}, signer=team["ann"])
    scenario.repo.git("checkout", "--quiet", "--force", "main")
    root = scenario.repo.commit({A: config_map("a")})
    scenario.pin(root)
    assert before != root
    merge = scenario.repo.merge("side", signer=team["ann"])
    assert scenario.verify().accepted == merge


def test_a_second_root_in_the_range_is_rejected(scenario: TrustScenario, team: Team) -> None:
    tree = scenario.repo.tree()
    payload = (
        f"tree {tree}\nauthor ann <a@example.net> 1767225600 +0000\n"
        "committer ann <a@example.net> 1767225600 +0000\n\norphan\n"
    ).encode()
    orphan = scenario.repo.signed_object(payload, team["ann"])
    scenario.repo.merge(orphan, signer=team["ann"], options=["--allow-unrelated-histories"])
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.commit, refused.reason) == (orphan, "MalformedObject")


def test_a_policy_that_merges_cleanly_into_a_third_text_is_verified_as_trust(tmp_path: Path, team: Team) -> None:
    spaced = team.policy().replace('"roles": {', '"roles": {\n' + "\n" * 12)
    scenario = TrustScenario.begin(tmp_path / "repo", spaced)
    scenario.repo.branch("side")
    scenario.repo.commit(
        {POLICY_PATH: spaced.replace('"name": "ann"', '"kubernetesUser": "a",\n"name": "ann"')}, signer=team["adm"]
    )
    scenario.repo.switch("main")
    scenario.repo.commit(
        {POLICY_PATH: spaced.replace('"nobody": []', '"nobody": [],\n"later": []')}, signer=team["adm"]
    )
    scenario.repo.merge("side", signer=team["ann"])
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.verb, refused.path, refused.reason) == ("trust", POLICY_PATH, "PathNotAuthorised")


@pytest.fixture
def forge_scenario(tmp_path: Path, team: Team) -> TrustScenario:
    """A source whose policy lists the forge's key and a proposer."""
    policy = team.policy(
        people=[person(name, team[name], forgeAccounts=[name]) for name in ("ann", "bob", "eve", "adm")],
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}]},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["clusters/**"]}],
    )
    return TrustScenario.begin(tmp_path / "forged", policy)


def test_X16_the_forge_may_sign_a_clean_merge_of_signed_commits(forge_scenario: TrustScenario, team: Team) -> None:
    _branch(forge_scenario, team)
    merge = forge_scenario.repo.merge("side", signer=team["forge"])
    assert forge_scenario.verify().accepted == merge


def test_X16_the_forge_may_not_sign_a_merge_that_is_not_clean(forge_scenario: TrustScenario, team: Team) -> None:
    _branch(forge_scenario, team)
    forge_scenario.repo.merge("side", signer=team["forge"], resolve={"clusters/evil.yaml": config_map("evil")})
    refused = forge_scenario.verify().refused
    assert refused is not None
    assert refused.reason == "PathNotAuthorised"
    assert "use merge commits" in refused.hint


def test_X16_the_forge_may_not_sign_an_ordinary_commit(forge_scenario: TrustScenario, team: Team) -> None:
    forge_scenario.repo.commit({A: config_map("a")}, signer=team["forge"])
    refused = forge_scenario.verify().refused
    assert refused is not None
    assert (refused.reason, "use merge commits" in refused.hint) == ("PathNotAuthorised", True)


def test_X16_an_unsigned_web_merge_is_rejected_with_a_hint_about_the_forges_key(
    forge_scenario: TrustScenario, team: Team
) -> None:
    _branch(forge_scenario, team)
    merge = forge_scenario.repo.merge("side")
    refused = forge_scenario.verify().refused
    assert refused is not None
    assert (refused.reason, refused.commit) == ("Unsigned", merge)
    assert "merges.forgeKeys" in refused.hint


def test_X16_without_the_merges_member_no_key_of_a_forge_counts(scenario: TrustScenario, team: Team) -> None:
    _branch(scenario, team)
    scenario.repo.merge("side", signer=team["forge"])
    assert scenario.verify().verdict == "UnknownSigner"


def test_X16_a_forge_merge_of_proposed_changes_needs_a_reviewer_who_may_make_them(
    forge_scenario: TrustScenario, team: Team
) -> None:
    from gitops_ctl.trust.verify.reviews import Review

    head = _branch(forge_scenario, team, signer="robot")
    merge = forge_scenario.repo.merge("side", signer=team["forge"])

    def evidence(login: str, *, approves: bool = True) -> dict[str, ReviewEvidence]:
        return {merge: ReviewEvidence(merge, head, (Review(login, 1, head, approves, forge_scenario.now),))}

    assert forge_scenario.verify(reviews=evidence("bob")).verdict == "PathNotAuthorised"  # bob may not edit
    assert forge_scenario.verify(reviews=evidence("ann", approves=False)).verdict == "PathNotAuthorised"
    assert forge_scenario.verify(reviews=evidence("ann")).accepted == merge


def test_a_proposer_may_not_change_a_path_that_is_not_its_own(forge_scenario: TrustScenario, team: Team) -> None:
    outside = _branch(forge_scenario, team, signer="robot", path="other/x.yaml")
    forge_scenario.repo.merge("side", signer=team["ann"])
    refused = forge_scenario.verify().refused
    assert refused is not None
    assert refused.commit == outside
    assert "may not propose a change of other/x.yaml" in refused.message


def test_the_nearest_merge_brings_in_a_proposed_commit_and_its_signer_is_verified(
    forge_scenario: TrustScenario, team: Team
) -> None:
    forge_scenario.repo.branch("robot")
    forge_scenario.repo.commit({B: config_map("b")}, signer=team["robot"])
    forge_scenario.repo.branch("side", at=forge_scenario.root.commit)
    forge_scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    forge_scenario.repo.merge("robot", signer=team["ann"])  # ann may edit
    forge_scenario.repo.switch("main")
    merge = forge_scenario.repo.merge("side", signer=team["adm"])  # adm may only merge
    assert forge_scenario.verify().accepted == merge


def test_a_merge_whose_signer_may_not_make_the_proposed_change_is_rejected(
    forge_scenario: TrustScenario, team: Team
) -> None:
    proposed = _branch(forge_scenario, team, signer="robot")
    forge_scenario.repo.merge("side", signer=team["adm"])
    refused = forge_scenario.verify().refused
    assert refused is not None
    assert (refused.commit, refused.verb) == (proposed, "edit")


def test_a_squash_by_a_person_is_that_people_own_commit(forge_scenario: TrustScenario, team: Team) -> None:
    _branch(forge_scenario, team, signer="robot")
    forge_scenario.repo.git("merge", "--quiet", "--squash", "side")
    squash = forge_scenario.repo.commit(signer=team["ann"])
    assert forge_scenario.verify().accepted == squash


def test_a_symlink_or_a_submodule_in_place_of_a_file_is_a_change_of_that_path(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    assert scenario.verify().verdict == "Accepted"
    (scenario.repo.path / A).unlink()
    (scenario.repo.path / A).symlink_to("/etc/passwd")
    scenario.repo.commit(signer=team["bob"])
    refused = scenario.verify().refused
    assert refused is not None
    assert refused.path == A


def test_a_change_of_mode_is_a_change_of_that_path(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    (scenario.repo.path / A).chmod(0o755)
    scenario.repo.commit(signer=team["bob"])
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.path, refused.verb) == (A, "edit")


def test_X12_a_tree_with_a_name_that_a_file_system_takes_for_git_refuses_its_commit(
    scenario: TrustScenario, team: Team
) -> None:
    blob = scenario.repo.write_object("blob", b"x")
    tree = scenario.repo.write_object("tree", tree_bytes((0o100644, b".GIT", blob)))
    payload = (
        f"tree {tree}\nparent {scenario.root.commit}\nauthor ann <a@example.net> 1767225600 +0000\n"
        "committer ann <a@example.net> 1767225600 +0000\n\nodd\n"
    ).encode()
    odd = scenario.repo.signed_object(payload, team["ann"])
    verdict = scenario.verify(odd)
    assert (verdict.verdict, verdict.accepted) == ("MalformedObject", scenario.root.commit)
