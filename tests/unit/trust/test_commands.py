"""`gitops-ctl trust` and `gitops-ctl verify` in a checkout: output, JSON, exit codes."""

import json
from pathlib import Path

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.trust.policy.parser import load_policy
from tests.support.core.repository.keys import GpgHome, GpgKey
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.trust.scenario import DEFAULT_RULES, POLICY_PATH, Team, TrustScenario, config_map, person, ssh_line

A = "clusters/a.yaml"


def _json(capsys: pytest.CaptureFixture[str], *arguments: str, code: int = 0) -> dict:
    assert run([*arguments, "-o", "json"]) == code
    return json.loads(capsys.readouterr().out)


def test_verify_reports_per_commit_who_which_changes_and_which_rule(
    scenario: TrustScenario, team: Team, capsys
) -> None:
    commit = scenario.repo.commit({A: config_map("a")}, signer=team["ann"], message="add a")
    result = _json(capsys, "verify", "-C", str(scenario.repo.path))
    assert result["apiVersion"] == "cli.gitops-ctl.dev/v1"
    assert (result["kind"], result["verdict"], result["tip"], result["base"]) == (
        "Verification",
        "Accepted",
        commit,
        scenario.root.commit,
    )
    (reported,) = result["commits"]
    assert (reported["signer"], reported["key"], reported["subject"]) == ("ann", team["ann"].fingerprint, "add a")
    assert reported["changes"] == [
        {
            "path": A,
            "verb": "edit",
            "kind": "ConfigMap",
            "object": "ConfigMap/demo/a",
            "rule": "rule 4 (verbs delete, edit; roles author)",
            "persons": ["ann"],
        }
    ]


def test_verify_continues_after_a_rejection_names_all_and_exits_with_1(
    scenario: TrustScenario, team: Team, capsys
) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["eve"])
    scenario.repo.commit({A: config_map("a", x="1")})
    result = _json(capsys, "verify", "-C", str(scenario.repo.path), code=1)
    assert [reported["verdict"] for reported in result["commits"]] == ["PathNotAuthorised", "Unsigned"]
    assert result["commits"][0]["refusal"]["person"] == "eve"
    assert result["verdict"] == "PathNotAuthorised"


def test_verify_of_a_range_starts_after_its_first_commit(scenario: TrustScenario, team: Team, capsys) -> None:
    first = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    second = scenario.repo.commit({A: config_map("a", x="1")}, signer=team["ann"])
    result = _json(capsys, "verify", f"{first}..main", "-C", str(scenario.repo.path))
    assert [reported["commit"] for reported in result["commits"]] == [second]


def test_verify_shows_its_progress_only_for_a_long_range(
    scenario: TrustScenario, team: Team, capsys, monkeypatch
) -> None:
    monkeypatch.setattr("gitops_ctl.cli.commands.verify._MANY_COMMITS", 3)
    shown = []
    for number in range(3):
        scenario.repo.commit({A: config_map("a", x=str(number))}, signer=team["ann"])
        assert run(["verify", "-C", str(scenario.repo.path), "-o", "json"]) == 0
        out, err = capsys.readouterr()
        shown.append((len(json.loads(out)["commits"]), "1 of 3" in err))
    assert shown == [(1, False), (2, False), (3, True)]


def _clone(scenario: TrustScenario, directory: Path) -> RepoBuilder:
    clone = RepoBuilder(directory)
    clone.git("remote", "add", "origin", scenario.repo.url)
    clone.git("fetch", "--quiet", "origin")
    clone.git("reset", "--quiet", "--hard", "origin/main")
    clone.git("branch", "--quiet", "--set-upstream-to=origin/main")
    return clone


def test_verify_without_a_range_starts_at_the_upstream_branch(
    scenario: TrustScenario, team: Team, tmp_path: Path, capsys
) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    clone = _clone(scenario, tmp_path / "clone")
    mine = clone.commit({A: config_map("a", x="mine")}, signer=team["ann"])
    result = _json(capsys, "verify", "-C", str(clone.path))
    assert [reported["commit"] for reported in result["commits"]] == [mine]


def test_verify_warns_that_a_revert_does_not_clear_a_pushed_rejection(
    scenario: TrustScenario, team: Team, tmp_path: Path, capsys
) -> None:
    unsigned = scenario.repo.commit({A: config_map("a")})
    clone = _clone(scenario, tmp_path / "clone")
    clone.commit({A: config_map("a", x="back")}, signer=team["ann"])
    run(["verify", "-C", str(clone.path)])
    assert f"warning: the pushed commit {unsigned[:12]} is rejected (Unsigned)" in capsys.readouterr().err


def test_verify_shows_a_table_and_a_merged_in_commit_is_indented(scenario: TrustScenario, team: Team, capsys) -> None:
    scenario.repo.branch("side")
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    scenario.repo.switch("main")
    scenario.repo.merge("side", signer=team["adm"])
    assert run(["verify", "-C", str(scenario.repo.path)]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[0].split() == ["COMMIT", "VERDICT", "WHO", "CHANGES", "RULES", "OR", "REASON"]
    assert lines[1].startswith("  ")
    assert "edit clusters/a.yaml" in lines[1]
    assert "rule 5" in lines[2]


def test_verify_of_the_root_says_that_nothing_was_verified(scenario: TrustScenario, capsys) -> None:
    assert run(["verify", "-C", str(scenario.repo.path)]) == 0
    assert f"nothing to verify: {scenario.root.commit} is the root" in capsys.readouterr().err


def test_verify_with_nothing_new_names_the_upstream_branch(
    scenario: TrustScenario, team: Team, tmp_path: Path, capsys
) -> None:
    tip = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    clone = _clone(scenario, tmp_path / "clone")
    assert run(["verify", "-C", str(clone.path)]) == 0
    assert capsys.readouterr().err.startswith(f"nothing to verify: {tip} is at the upstream branch")


def test_verify_before_the_first_commit_says_to_commit(tmp_path: Path, capsys) -> None:
    RepoBuilder(tmp_path / "empty")
    assert run(["verify", "-C", str(tmp_path / "empty")]) == 1
    assert "hint:  create a commit first" in capsys.readouterr().err


def test_a_verb_that_does_not_exist_is_an_error_and_not_a_no(scenario: TrustScenario, capsys) -> None:
    assert run(["trust", "test", "ann", "paint", A, "-C", str(scenario.repo.path)]) == 1
    text = capsys.readouterr().err
    assert "unknown verb paint" in text
    assert "known: edit" in text


def test_verify_outside_of_a_repository_is_one_clear_error(tmp_path: Path, capsys) -> None:
    assert run(["verify", "-C", str(tmp_path)]) == 1
    assert "is not in a Git repository" in capsys.readouterr().err


def test_verify_of_an_unknown_revision_is_one_clear_error(scenario: TrustScenario, capsys) -> None:
    assert run(["verify", "nowhere", "-C", str(scenario.repo.path)]) == 1
    assert "commit 'nowhere' not found" in capsys.readouterr().err


def test_verify_with_commit_time_reads_old_history_as_git_does(tmp_path: Path, team: Team, capsys) -> None:
    policy = team.policy().replace('"keys": [', '"keys": [', 1)
    tree = json.loads(policy)
    tree["people"][0]["keys"][0]["validUntil"] = "2026-06-01T00:00:00Z"
    scenario = TrustScenario.begin(tmp_path / "old", json.dumps(tree))
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])  # the builder's clock is in January
    assert run(["verify", "-C", str(scenario.repo.path)]) == 1
    assert run(["verify", "--commit-time", "-C", str(scenario.repo.path)]) == 0


def test_trust_show_prints_what_an_operator_pins_and_who_may_sign(scenario: TrustScenario, team: Team, capsys) -> None:
    result = _json(capsys, "trust", "show", "-C", str(scenario.repo.path))
    assert result["root"] == {"commit": scenario.root.commit, "policyDigest": scenario.root.policy_digest}
    assert result["lockout"] == ""
    assert result["people"][0] == {
        "name": "ann",
        "kubernetesUser": "gitops-ctl:ann",
        "roles": ["author"],
        "fingerprints": [team["ann"].fingerprint],
    }
    assert run(["trust", "show", "-C", str(scenario.repo.path)]) == 0
    text = capsys.readouterr().out
    assert scenario.root.policy_digest in text
    assert team["bob"].fingerprint in text


def test_trust_show_warns_of_a_policy_that_nobody_could_change(tmp_path: Path, team: Team, capsys) -> None:
    revoked = [{"fingerprint": team["adm"].fingerprint, "from": "2026-01-01T00:00:00Z"}]
    scenario = TrustScenario.begin(tmp_path / "locked", team.policy(revoked=revoked))
    assert run(["trust", "show", "-C", str(scenario.repo.path)]) == 0
    assert "warning: the policy could never be changed again" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("question", "code", "rule"),
    [
        (("ann", "edit", A), 0, "rule 4"),
        (("bob", "edit", A), 1, "rule 4"),
        (("ann", "edit", "elsewhere.txt"), 1, ""),
        (("ann", "edit", f"./{A}"), 0, "rule 4"),
        (("ann", "edit", "clusters/../elsewhere.txt"), 1, ""),
        (("adm", "merge", "."), 0, "rule 5"),
    ],
)
def test_trust_test_says_whether_a_person_may_and_by_which_rule(
    scenario: TrustScenario, capsys, question, code, rule
) -> None:
    result = _json(capsys, "trust", "test", *question, "-C", str(scenario.repo.path), code=code)
    assert result["may"] is (code == 0)
    assert result["rule"].startswith(rule)


@pytest.mark.parametrize("path", ["", "/clusters/a.yaml", "../a.yaml", "clusters/\udcff"], ids=ascii)
def test_a_path_outside_of_the_repository_is_an_error_and_no_response(
    scenario: TrustScenario, capsys, path: str
) -> None:
    assert run(["trust", "test", "ann", "edit", path, "-C", str(scenario.repo.path)]) == 1
    assert "is not a path inside a repository" in capsys.readouterr().err


def test_a_policy_that_cannot_be_read_is_reported_and_is_no_bug(capsys) -> None:
    assert run(["trust", "test", "ann", "edit", A, "--policy-path", "x" * 300]) == 1
    assert ": File name too long" in capsys.readouterr().err


def test_trust_test_says_for_which_kinds_its_yes_does_not_hold(team: Team, tmp_path: Path, capsys) -> None:
    kind, policy = "TalosCluster.ichor.maesh.dev", tmp_path / "policy.yaml"
    policy.write_text(team.policy(rules=[{"kinds": [kind], "verbs": ["edit"], "roles": ["admin"]}, *DEFAULT_RULES]))
    question = ("trust", "test", "ann", "edit", A, "--policy", str(policy))
    for more in ((), ("--kind", "TalosCluster")):
        assert _json(capsys, *question, *more)["conditions"] == f"another rule decides with --kind {kind}"
    assert _json(capsys, *question, "--kind", kind, code=1)["conditions"] == ""


def test_trust_test_names_the_commits_that_another_policy_would_evaluate_differently(
    scenario: TrustScenario, team: Team, tmp_path: Path, capsys
) -> None:
    lost = scenario.repo.commit({A: config_map("a")}, signer=team["ann"], message="by ann")
    scenario.repo.commit({A: config_map("a", x="1")}, signer=team["bob"], message="by bob")
    other = tmp_path / "other.yaml"
    other.write_text(team.policy({"author": ["bob"], "approver": ["bob"], "admin": ["adm"]}))
    where = ("--history", f"{scenario.root.commit}..HEAD", "-C", str(scenario.repo.path))
    result = _json(capsys, "trust", "test", *where, "--policy", str(other), code=2)
    assert (result["different"], [reported["differs"] for reported in result["commits"]]) == (2, [True, True])
    assert [(reported["verdictNow"], reported["verdict"]) for reported in result["commits"]] == [
        ("Accepted", "PathNotAuthorised"),
        ("PathNotAuthorised", "Accepted"),
    ]
    assert run(["trust", "test", *where, "--policy", str(other)]) == 2
    reported = capsys.readouterr()
    assert "2 commits, 2 with a different verdict" in reported.err
    assert lost[:12] in reported.out


def test_trust_test_is_content_with_a_policy_that_changes_no_verdict(
    scenario: TrustScenario, team: Team, tmp_path: Path, capsys
) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    wider = tmp_path / "wider.yaml"
    wider.write_text(team.policy({"author": ["ann", "bob"], "approver": ["bob"], "admin": ["adm"]}))
    where = ("--history", f"{scenario.root.commit}..HEAD", "-C", str(scenario.repo.path))
    assert _json(capsys, "trust", "test", *where, "--policy", str(wider))["different"] == 0
    assert _json(capsys, "trust", "test", *where)["commits"][0]["verdict"] == "Accepted"


def test_verify_never_calls_a_merge_that_needs_reviews_good_and_says_what_they_must_satisfy(
    tmp_path: Path, team: Team, capsys
) -> None:
    policy = team.policy(
        people=[person(name, team[name], forgeAccounts=[name]) for name in ("ann", "bob", "eve", "adm")],
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}], "requireReviews": 2},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["clusters/**"]}],
    )
    scenario = TrustScenario.begin(tmp_path / "forged", policy)
    scenario.repo.branch("robot")
    head = scenario.repo.commit({A: config_map("a")}, signer=team["robot"])
    scenario.repo.switch("main")
    merge = scenario.repo.merge("robot", signer=team["forge"])
    result = _json(capsys, "verify", "-C", str(scenario.repo.path), code=1)
    assert result["verdict"] == "NeedsForgeReviews"
    proposed, merged = result["commits"]
    assert (proposed["refusal"]["pending"], proposed["refusal"]["merge"], proposed["refusal"]["head"]) == (
        True,
        merge,
        head,
    )
    assert f"needs forge reviews: 2 approvals for {head}" in proposed["refusal"]["message"]
    assert f"edit {A}: 1 of the roles author (rule 4)" in proposed["refusal"]["message"]
    assert merged["verdict"] == "Accepted"


def test_trust_init_writes_a_valid_policy_from_gits_own_signing_key(tmp_path: Path, team: Team, capsys) -> None:
    repo = RepoBuilder(tmp_path / "repo")
    for name, value in {
        "gpg.format": "ssh",
        "user.signingKey": str(team["ann"].path),
        "user.name": "Ann Author",
        "user.email": "ann@example.net",
    }.items():
        repo.git("config", name, value)
    assert run(["trust", "init", "-C", str(repo.path)]) == 0
    policy = load_policy((repo.path / POLICY_PATH).read_bytes())
    assert policy.fingerprints == {"ann-author": (team["ann"].fingerprint,)}
    assert policy.people["ann-author"].emails == {"ann@example.net"}
    assert run(["trust", "init", "-C", str(repo.path)]) == 1
    assert "already exists" in capsys.readouterr().err


def test_trust_init_takes_several_people_and_both_kinds_of_keys(
    tmp_path: Path, team: Team, gpg_home: GpgHome, capsys
) -> None:
    key = GpgKey.generate(gpg_home, name="init")
    certificate = tmp_path / "bob.asc"
    certificate.write_text(key.public)
    keys = ("--key", f"ann={team['ann'].path}.pub", "--key", f"bob={certificate}", "--email", "bob=bob@example.net")
    assert run(["trust", "init", *keys, "-C", str(tmp_path)]) == 0
    policy = load_policy((tmp_path / POLICY_PATH).read_bytes())
    assert policy.fingerprints == {"ann": (team["ann"].fingerprint,), "bob": (key.fingerprint,)}


def test_trust_init_without_a_usable_key_says_what_to_do(tmp_path: Path, capsys) -> None:
    repo = RepoBuilder(tmp_path / "repo")
    repo.git("config", "user.signingKey", "")
    repo.git("config", "gpg.format", "openpgp")
    assert run(["trust", "init", "-C", str(repo.path)]) == 1
    assert "gpg --armor --export" in capsys.readouterr().err


def test_a_first_policy_from_init_lets_its_author_continue(tmp_path: Path, team: Team) -> None:
    repo = RepoBuilder(tmp_path / "repo")
    assert run(["trust", "init", "--key", f"ann={team['ann'].path}.pub", "-C", str(repo.path)]) == 0
    repo.commit(signer=team["ann"])
    repo.commit({A: config_map("a")}, signer=team["ann"])
    assert run(["verify", "-C", str(repo.path)]) == 0


def test_init_lists_each_usable_certificate_of_a_key_file(tmp_path: Path, gpg_home: GpgHome, capsys) -> None:
    weak = GpgKey.generate(gpg_home, kind="rsa2048", name="file-weak")
    usable = [GpgKey.generate(gpg_home, name=name) for name in ("file-laptop", "file-desktop")]
    (tmp_path / "keys.asc").write_text("".join(key.public for key in (weak, *usable)))
    repo = RepoBuilder(tmp_path / "repo")
    assert run(["trust", "init", "--key", f"ann={tmp_path / 'keys.asc'}", "-C", str(repo.path)]) == 0
    warnings = capsys.readouterr().err
    assert all(key.fingerprint in warnings for key in (weak, *usable))
    policy = load_policy((repo.path / POLICY_PATH).read_bytes())
    assert set(policy.fingerprints["ann"]) == {key.fingerprint for key in usable}
