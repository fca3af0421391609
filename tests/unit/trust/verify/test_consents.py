"""Consents for rules with a threshold: every condition that makes one count or void."""

import hashlib
from datetime import timedelta
from pathlib import Path

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from tests.support.trust.scenario import NOW, POLICY_PATH, Team, TrustScenario, config_map, person, ssh_line

A = "clusters/a.yaml"
FOLDER = ".gitops-ctl/consents"
RULES = (
    {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
    {"paths": [f"{FOLDER}/**"], "verbs": ["consent", "edit"], "roles": ["author", "approver", "visitor"]},
    {"paths": ["clusters/**"], "verbs": ["edit", "delete"], "roles": ["author", "approver"], "threshold": 2},
    {"verbs": ["merge"], "roles": ["author"]},
)
ROLES = {"author": ["ann"], "approver": ["bob"], "visitor": ["eve"], "admin": ["adm"]}


@pytest.fixture
def scenario(tmp_path: Path, team: Team) -> TrustScenario:
    policy = team.policy(
        ROLES,
        rules=RULES,
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["clusters/**"]}],
    )
    return TrustScenario.begin(tmp_path / "repo", policy)


def blob_of(text: str) -> str:
    data = text.encode()
    return hashlib.sha1(b"blob %d\0" % len(data) + data).hexdigest()


def consent(text: str, *, verb: str = "edit", path: str = A, not_after: str = "2026-12-31T00:00:00Z") -> str:
    blob = blob_of(text) if text else "0" * 40
    return (
        "apiVersion: gitops-ctl.dev/v1alpha1\nkind: Consent\n"
        f'verb: {verb}\npath: {path}\nblob: "{blob}"\nnotAfter: "{not_after}"\n'
    )


WANTED = config_map("a", x="wanted")


def test_a_matching_consent_by_another_person_reaches_the_threshold(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["bob"])
    tip = scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().accepted == tip


def test_without_a_consent_one_person_of_two_is_counted(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    refused = scenario.verify().refused
    assert refused is not None
    assert "requires 2 people but has 1 (ann)" in refused.message


def test_one_people_consent_and_signature_count_once(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["ann"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


@pytest.mark.parametrize(
    "text",
    [
        pytest.param(consent(config_map("a", x="other")), id="another blob"),
        pytest.param(consent(WANTED, path="clusters/b.yaml"), id="another path"),
        pytest.param(consent(WANTED, verb="delete"), id="another verb"),
        pytest.param(consent(WANTED, not_after=to_rfc3339(NOW)), id="too late"),
        pytest.param(consent(WANTED).replace("notAfter", "notafter"), id="malformed"),
        pytest.param(consent(WANTED) + "---\n" + consent(WANTED), id="two in one file"),
    ],
)
def test_a_consent_that_does_not_match_counts_for_nothing(scenario: TrustScenario, team: Team, text: str) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": text}, signer=team["bob"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_a_consent_outside_its_directory_counts_for_nothing(tmp_path: Path, team: Team) -> None:
    rules = ({"paths": ["notes/**"], "verbs": ["consent"], "roles": ["approver"]}, *RULES)
    scenario = TrustScenario.begin(tmp_path / "other", team.policy(ROLES, rules=rules))
    scenario.repo.commit({"notes/1.yaml": consent(WANTED)}, signer=team["bob"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_a_consent_by_a_person_without_a_role_of_the_rule_counts_for_nothing(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["eve"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    refused = scenario.verify().refused
    assert refused is not None
    assert "has 1 (ann)" in refused.message


def test_a_consent_in_the_same_commit_as_the_change_counts_for_nothing(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED), A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_a_consent_is_spent_once(scenario: TrustScenario, team: Team) -> None:
    other = config_map("a", x="other")
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["bob"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    scenario.repo.commit({f"{FOLDER}/2.yaml": consent(other)}, signer=team["bob"])
    back = scenario.repo.commit({A: other}, signer=team["ann"])
    assert scenario.verify().accepted == back
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_a_consent_that_was_removed_counts_for_nothing(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["bob"])
    scenario.repo.commit(delete=[f"{FOLDER}/1.yaml"], signer=team["bob"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_the_introducer_is_who_gave_the_consent_its_present_content(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(config_map("a", x="other"))}, signer=team["bob"])
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["ann"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_forty_zeros_agree_to_the_removal_of_the_file(tmp_path: Path, team: Team) -> None:
    scenario = TrustScenario.begin(tmp_path / "removal", team.policy(ROLES, rules=RULES), files={A: WANTED})
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent("", verb="delete")}, signer=team["bob"])
    tip = scenario.repo.commit(delete=[A], signer=team["ann"])
    assert scenario.verify().accepted == tip


def test_a_consent_in_the_tree_of_the_pinned_root_has_no_introducer(tmp_path: Path, team: Team) -> None:
    scenario = TrustScenario.begin(
        tmp_path / "rooted", team.policy(ROLES, rules=RULES), files={f"{FOLDER}/1.yaml": consent(WANTED)}
    )
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_for_a_proposed_change_the_merge_is_the_changing_commit(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.branch("robot")
    scenario.repo.commit({A: WANTED}, signer=team["robot"])
    scenario.repo.switch("main")
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["bob"])
    merge = scenario.repo.merge("robot", signer=team["ann"])
    assert scenario.verify().accepted == merge


def test_a_rule_that_asks_for_someone_else_does_not_count_the_signer(tmp_path: Path, team: Team) -> None:
    rules = tuple(
        {**rule, "threshold": 1, "distinctFromAuthor": True}
        if "edit" in rule["verbs"] and "delete" in rule["verbs"]
        else rule
        for rule in RULES
    )
    scenario = TrustScenario.begin(tmp_path / "distinct", team.policy(ROLES, rules=rules))
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["bob"])
    tip = scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().accepted == tip
    scenario.repo.commit({A: config_map("a", x="alone")}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_two_keys_of_one_person_count_once(tmp_path: Path, team: Team) -> None:
    people = [
        person("ann", team["ann"], team["ann-second"]),
        person("bob", team["bob"]),
        person("adm", team["adm"]),
        person("eve", team["eve"]),
    ]
    scenario = TrustScenario.begin(tmp_path / "two", team.policy(ROLES, rules=RULES, people=people))
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["ann-second"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    refused = scenario.verify().refused
    assert refused is not None
    assert "has 1 (ann)" in refused.message


def test_the_limit_is_compared_with_the_first_seen_time_of_the_changing_commit(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.commit(
        {f"{FOLDER}/1.yaml": consent(WANTED, not_after=to_rfc3339(NOW + timedelta(hours=1)))}, signer=team["bob"]
    )
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    scenario.first_seen = scenario.first_seen.observed(scenario.repo.head(), at=NOW)
    scenario.now = NOW + timedelta(days=30)  # verified late, but first seen in time
    assert scenario.verify().verdict == "Accepted"


def test_a_consent_that_was_spent_on_main_is_spent_on_a_branch_that_began_before(
    scenario: TrustScenario, team: Team
) -> None:
    before = config_map("a", x="before")
    scenario.repo.commit({f"{FOLDER}/0.yaml": consent(before)}, signer=team["bob"])
    scenario.repo.commit({A: before}, signer=team["ann"])
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["bob"])
    scenario.repo.branch("side")
    again = scenario.repo.commit({A: WANTED}, signer=team["ann"], message="kept for later")
    scenario.repo.switch("main")
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    scenario.repo.commit({f"{FOLDER}/2.yaml": consent(before)}, signer=team["bob"])
    taken_back = scenario.repo.commit({A: before}, signer=team["ann"])
    assert scenario.verify().accepted == taken_back
    scenario.repo.merge("side", signer=team["ann"])
    assert scenario.repo.git("show", f"HEAD:{A}") == WANTED.strip(), "the merge would bring it back"
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.commit, refused.path, refused.reason) == (again, A, "PathNotAuthorised")


def test_a_comment_on_a_consent_does_not_make_its_writer_the_introducer(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["ann"])
    scenario.repo.commit({f"{FOLDER}/1.yaml": f"# seen\n{consent(WANTED)}"}, signer=team["bob"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_a_merge_of_comments_on_a_consent_does_not_make_the_merger_its_introducer(
    scenario: TrustScenario, team: Team
) -> None:
    repo, file = scenario.repo, f"{FOLDER}/1.yaml"
    repo.commit({file: consent(WANTED)}, signer=team["bob"])
    repo.branch("side")
    repo.commit({file: f"# above\n{consent(WANTED)}"}, signer=team["bob"])
    repo.switch("main")
    repo.commit({file: f"{consent(WANTED)}# below\n"}, signer=team["bob"])
    merge = repo.merge("side", signer=team["ann"])
    repo.commit({A: WANTED}, signer=team["bob"])
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.accepted) == ("PathNotAuthorised", merge)


def named(name: str, text: str) -> str:
    return consent(text) + (f"metadata: {{name: {name}}}\n" if name else "")


def test_a_merge_that_leaves_a_consent_alone_in_its_file_does_not_make_the_merger_its_introducer(
    scenario: TrustScenario, team: Team
) -> None:
    file, gap = f"{FOLDER}/1.yaml", "# 1\n# 2\n# 3\n"
    first, desired, last = named("a", "x") + "---\n", gap + named("c", WANTED) + gap, "---\n" + named("b", "y")
    scenario.repo.commit({file: first + desired + last}, signer=team["bob"])
    scenario.repo.branch("side")
    scenario.repo.commit({file: first + desired}, signer=team["bob"])
    scenario.repo.switch("main")
    scenario.repo.commit({file: desired + last}, signer=team["bob"])
    merge = scenario.repo.merge("side", signer=team["ann"])
    scenario.repo.commit({A: WANTED}, signer=team["bob"])
    assert scenario.verify().accepted == merge


@pytest.mark.ci
@pytest.mark.parametrize("name", ["c", ""])
@pytest.mark.parametrize(("signer", "verdict"), [("bob", "PathNotAuthorised"), ("ann", "Accepted")])
def test_a_moved_consent_is_still_that_of_its_introducer(
    scenario: TrustScenario, team: Team, name: str, signer: str, verdict: str
) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": named(name, WANTED)}, signer=team["bob"])
    scenario.repo.commit(
        {f"{FOLDER}/2026/1.yaml": named(name, WANTED)}, delete=[f"{FOLDER}/1.yaml"], signer=team["ann"]
    )
    scenario.repo.commit({A: WANTED}, signer=team[signer])
    assert scenario.verify().verdict == verdict


@pytest.mark.parametrize("name", ["c", ""])
def test_a_spent_consent_that_is_moved_stays_spent(scenario: TrustScenario, team: Team, name: str) -> None:
    later = config_map("a", x="later")
    scenario.repo.commit(
        {f"{FOLDER}/1.yaml": named(name, WANTED), f"{FOLDER}/2.yaml": named("d", later)}, signer=team["bob"]
    )
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    scenario.repo.commit({A: later}, signer=team["ann"])
    moved = scenario.repo.commit(
        {f"{FOLDER}/spent/1.yaml": named(name, WANTED)}, delete=[f"{FOLDER}/1.yaml"], signer=team["bob"]
    )
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().accepted == moved


def test_a_draft_that_someone_else_moves_into_the_directory_is_nobodys_consent(tmp_path: Path, team: Team) -> None:
    rules = ({**RULES[1], "paths": [f"{FOLDER}/**", "drafts/**"]}, RULES[0], *RULES[2:])
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=rules))
    scenario.repo.commit({"drafts/1.yaml": named("c", WANTED)}, signer=team["bob"])
    moved = scenario.repo.commit({f"{FOLDER}/1.yaml": named("c", WANTED)}, delete=["drafts/1.yaml"], signer=team["ann"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().accepted == moved


def test_a_consent_that_its_introducer_moved_out_of_the_directory_does_not_come_back(
    tmp_path: Path, team: Team
) -> None:
    rules = ({**RULES[1], "paths": [f"{FOLDER}/**", "drafts/**"]}, RULES[0], *RULES[2:])
    scenario, file = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=rules)), f"{FOLDER}/1.yaml"
    scenario.repo.commit({file: named("c", WANTED)}, signer=team["bob"])
    scenario.repo.commit({"drafts/1.yaml": named("c", WANTED)}, delete=[file], signer=team["bob"])
    back = scenario.repo.commit({file: named("c", WANTED)}, delete=["drafts/1.yaml"], signer=team["ann"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().accepted == back


def test_a_consent_that_shared_its_file_does_not_begin_to_count_when_its_neighbour_goes(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.commit({f"{FOLDER}/1.yaml": f"{named('c', WANTED)}---\n{named('d', 'x')}"}, signer=team["bob"])
    alone = scenario.repo.commit({f"{FOLDER}/1.yaml": named("c", WANTED)}, signer=team["ann"])
    scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert scenario.verify().accepted == alone


@pytest.mark.parametrize("changed_on", ["side", "main"])
def test_a_consent_that_was_taken_back_on_main_does_not_live_on_in_a_branch(
    scenario: TrustScenario, team: Team, changed_on: str
) -> None:
    file = f"{FOLDER}/1.yaml"
    scenario.repo.commit({file: consent(WANTED)}, signer=team["bob"])
    scenario.repo.branch("side")
    scenario.repo.commit(
        {A: WANTED} if changed_on == "side" else {file: f"# kept\n{consent(WANTED)}"}, signer=team["ann"]
    )
    scenario.repo.switch("main")
    scenario.repo.commit(delete=[file], signer=team["bob"])
    if changed_on == "side":
        scenario.repo.merge("side", signer=team["ann"])
    else:
        scenario.repo.merge("side", signer=team["ann"], resolve={file: f"# kept\n{consent(WANTED)}"})
        scenario.repo.commit({A: WANTED}, signer=team["ann"])
    assert "requires 2 people but has 1 (ann)" in scenario.verify().message


def test_a_consent_that_is_given_and_used_on_a_branch_counts_when_that_is_merged(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.branch("side")
    scenario.repo.commit({f"{FOLDER}/1.yaml": consent(WANTED)}, signer=team["bob"])
    scenario.repo.commit({A: WANTED}, delete=[f"{FOLDER}/1.yaml"], signer=team["ann"])
    scenario.repo.switch("main")
    scenario.repo.commit({f"{FOLDER}/2.yaml": consent("other")}, signer=team["bob"])
    merge = scenario.repo.merge("side", signer=team["ann"])
    assert scenario.verify().accepted == merge
