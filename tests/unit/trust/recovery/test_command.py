"""`gitops-ctl recover`, `verify` and the pull request check in a history with rejected commits."""

import json
import os
from datetime import UTC, datetime
from pathlib import Path

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.commit_status import build_commit_status
from gitops_ctl.git.source.checks.messages import format_comment
from gitops_ctl.kube.resources import GIT_SOURCE
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.git.source.checks import CheckHarness, build_forge_settings
from tests.support.trust.recovery import ratify, revert
from tests.support.trust.scenario import NOW, POLICY_PATH, Team, TrustScenario, config_map, person, ssh_line

A, B, C = "clusters/a.yaml", "clusters/b.yaml", "clusters/c.yaml"


@pytest.fixture
def recover(scenario: TrustScenario, team: Team, monkeypatch, capsys):
    """Runs the command as a person, and returns its exit code and output."""
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)

    def run_as(name: str, *arguments: str) -> tuple[int, str]:
        for setting in (*team[name].git_config(), f"user.name={name}", f"user.email={name}@example.net"):
            scenario.repo.git("config", *setting.split("=", 1))
        code = run(["recover", *arguments, "-C", str(scenario.repo.path)])
        return code, " ".join("".join(capsys.readouterr()).split())

    return run_as


def list_files(scenario: TrustScenario) -> set[str]:
    assert scenario.repo.git("status", "--porcelain") == ""
    return set(scenario.repo.git("ls-files", "clusters").split())


@pytest.mark.slow
@pytest.mark.parametrize("is_named", [True, False])
def test_revert_keeps_the_later_good_commits_and_drops_every_rejected_one(scenario, team, recover, is_named) -> None:
    base = scenario.repo.commit({"clusters/old.yaml": config_map("old")}, signer=team["ann"])
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    tip = scenario.repo.commit({C: config_map("c")}, signer=team["eve"])
    assert recover("ann", "revert", *([base[:12]] if is_named else []), "--yes")[0] == 0
    assert (scenario.repo.head("HEAD^"), list_files(scenario)) == (tip, {"clusters/old.yaml", B})
    assert scenario.verify().accepted == scenario.repo.head()
    code, text = recover("ann", "revert", base)
    assert (code, "nothing to recover" in text) == (1, True)


def test_revert_does_not_keep_what_only_a_rejected_policy_allows(scenario, team, recover) -> None:
    scenario.repo.commit({POLICY_PATH: team.policy({"author": ["eve"], "approver": [], "admin": ["eve"]})})
    scenario.repo.commit({A: config_map("a")}, signer=team["eve"])
    assert recover("ann", "revert")[0] == 0
    assert scenario.repo.tree() == scenario.repo.tree(scenario.root.commit)


def test_ratify_shows_the_net_change_and_signs_only_after_confirmation(scenario, recover) -> None:
    scenario.repo.commit({A: config_map("a", v="superseded"), "clusters/.gitattributes": "* -diff\n", B: b"\xff\x00"})
    tip = scenario.repo.commit({A: config_map("a", v="final")})
    code, text = recover("ann", "ratify")
    assert (code, scenario.repo.head()) == (1, tip)
    assert ("final" in text, "superseded" in text, "--yes" in text) == (True, False, True)
    assert recover("ann", "ratify", "--yes")[0] == 0
    assert (scenario.verify().accepted, scenario.repo.tree()) == (scenario.repo.head(), scenario.repo.tree(tip))


def test_a_recovery_that_would_be_rejected_is_not_committed_and_the_hint_works(scenario, team, recover) -> None:
    scenario.repo.commit({A: config_map("a")})
    good = scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    code, text = recover("bob", "revert", "--yes")
    assert (code, scenario.repo.head()) == (1, good)
    assert "GC1106" in text
    assert f"--drop {good[:12]}" in text
    assert recover("bob", "revert", "--drop", good[:12])[0] == 0
    assert (scenario.verify().verdict, list_files(scenario)) == ("Accepted", set())


@pytest.mark.parametrize(("name", "code"), [("bob", "GC1106"), ("robot", "GC1103")])
def test_nobody_is_asked_to_sign_a_recovery_that_would_be_rejected(scenario, recover, name, code) -> None:
    tip = scenario.repo.commit({A: config_map("a")})
    scenario.repo.git("config", "gpg.ssh.program", "false")  # any attempt to sign would be the error
    for flags in ([], ["--yes"]):
        exit_code, text = recover(name, "ratify", *flags)
        assert (exit_code, code in text, scenario.repo.head()) == (1, True, tip)


def test_a_good_commit_that_builds_on_a_rejected_one_is_never_dropped_silently(scenario, team, recover) -> None:
    scenario.repo.commit({A: config_map("a", v="1")})
    good = scenario.repo.commit({A: config_map("a", v="2")}, signer=team["ann"])
    code, text = recover("ann", "revert", "--yes")
    assert (code, scenario.repo.head(), f"--drop {good[:12]}" in text) == (1, good, True)


def test_commits_that_need_the_forge_are_the_choice_of_the_user(scenario, team, recover) -> None:
    robot = [{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["**"]}]
    policy = team.policy(merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}]}, proposers=robot)
    base, merges = scenario.repo.commit({POLICY_PATH: policy}, signer=team["adm"]), []
    for name in "ab":
        scenario.repo.branch(name)
        scenario.repo.commit({f"clusters/{name}.yaml": config_map(name)}, signer=team["robot"])
        scenario.repo.switch("main")
        merges.append(scenario.repo.merge(name, signer=team["forge"]))
    assert "nothing to recover" in recover("ann", "revert", "--yes")[1]
    assert f"--keep {merges[1][:12]}" in recover("ann", "revert", base, "--yes")[1]
    assert recover("ann", "revert", base, "--keep", merges[1], "--yes")[0] == 0
    assert list_files(scenario) == {B}


@pytest.mark.parametrize("action", ["revert", "ratify"])
def test_a_bare_recovery_asks_the_controller_about_a_merge_without_its_review(
    scenario, team, recover, tmp_path, action
):
    policy = team.policy(**build_forge_settings(review=True))
    base = scenario.repo.commit({POLICY_PATH: policy}, signer=team["adm"])
    scenario.repo.branch("topic")
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    scenario.repo.switch("main")
    merge = scenario.repo.merge("topic", signer=team["forge"])
    scenario.repo.commit({B: config_map("b")})  # offline, only this one is known to be rejected

    status = {"accepted": {"revision": base}, "rejected": {"commit": merge, "recoverCommand": f"… {base}"}}
    sources = {"metadata": {"resourceVersion": "1"}, "items": [{"status": status}]}
    with listed_cluster(tmp_path, {}, reads={GIT_SOURCE.path(): sources}) as kubeconfig:
        code, text = recover("ann", action, "--kubeconfig", str(kubeconfig))

    assert f"last accepted: {base}" in text
    assert (code, list_files(scenario)) == ((0, set()) if action == "revert" else (1, {A, B}))


def test_a_commit_whose_key_became_valid_only_later_can_be_endorsed(scenario, team, recover) -> None:
    early = person("ann", {"ssh": ssh_line(team["ann"]), "validFrom": "2020-01-02T00:00:00Z"})
    people = [early, *(person(name, team[name]) for name in ("bob", "adm"))]
    base = scenario.repo.commit({POLICY_PATH: team.policy(people=people)}, signer=team["adm"])
    scenario.now = datetime(2020, 1, 1, tzinfo=UTC)
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"], date=scenario.now)
    assert scenario.verify().accepted == base
    assert recover("ann", "ratify", base, "--yes")[0] == 0
    scenario.now = NOW
    assert scenario.verify().accepted == scenario.repo.head()


def test_a_checkout_behind_its_upstream_and_uncommitted_work_are_left_alone(scenario, recover) -> None:
    first = scenario.repo.commit({A: config_map("a")})
    scenario.repo.write(A, "work in progress")
    scenario.repo.git("config", "gpg.ssh.program", "false")  # any attempt to sign would be the error
    code, text = recover("ann", "revert")
    assert (code, "stash" in text) == (1, True)
    assert (scenario.repo.head(), (scenario.repo.path / A).read_text()) == (first, "work in progress")
    scenario.repo.branch("upstream")
    scenario.repo.commit({A: config_map("a", v="2")})
    scenario.repo.switch("main")
    scenario.repo.git("branch", "--set-upstream-to", "upstream")
    assert "git pull" in recover("ann", "revert")[1]


def test_verify_follows_a_recovery_below_the_upstream_branch(scenario, team, capsys) -> None:
    bad = scenario.repo.commit({A: config_map("a")})
    scenario.repo.git("branch", "upstream")
    scenario.repo.git("branch", "--set-upstream-to", "upstream")
    wrong = ratify(scenario.repo, scenario.root.commit, signer=team["bob"])
    assert run(["verify", "-C", str(scenario.repo.path), "-o", "json"]) == 1
    reports = json.loads(capsys.readouterr().out)["commits"]
    assert [(item["commit"], item["verdict"]) for item in reports] == [(bad, "Unsigned"), (wrong, "PathNotAuthorised")]
    right = ratify(scenario.repo, scenario.root.commit, signer=team["ann"])
    assert run(["verify", "-C", str(scenario.repo.path), "-o", "json"]) == 0
    out, err = capsys.readouterr()
    *skipped, last = json.loads(out)["commits"]
    assert [(item["verdict"], item["skippedBy"]) for item in skipped] == [("Skipped", right)] * 2
    assert (last["recovers"], [change["path"] for change in last["changes"]], err) == (scenario.root.commit, [A], "")
    scenario.repo.git("branch", "--force", "upstream")
    scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    assert (run(["verify", "-C", str(scenario.repo.path)]), capsys.readouterr().err) == (0, "")


def test_the_pull_request_check_verifies_a_recovery_for_its_net_change(tmp_path: Path) -> None:
    harness = CheckHarness.make(tmp_path)
    repo = harness.scenario.repo
    bad = repo.commit({C: config_map("c")})
    ordinary = check_pull(harness.order(harness.head({A: config_map("a")}, signer=harness.team["ann"], at=bad)))
    assert ([item.commit for item in ordinary.refused], ordinary.recovered_by) == ([bad], "")
    command = f"gitops-ctl recover revert {harness.base}"
    assert f"`{command}`" in format_comment(ordinary, head=bad, base_branch="main", recover_command=command)
    wrong = ratify(repo, harness.base, signer=harness.team["bob"])
    assert [(item.commit, item.reason) for item in check_pull(harness.order(wrong)).refused] == [
        (wrong, "PathNotAuthorised")
    ]
    report = check_pull(harness.order(ratify(repo, harness.base, signer=harness.team["ann"])))
    assert (report.recovered_by, report.refused, report.commits) == ("ann", (), 1)
    assert [(item.action, item.object) for item in report.touched] == [("added", "ConfigMap/demo/c")]


def test_the_pull_request_check_rejects_a_branch_from_a_skipped_commit(tmp_path: Path) -> None:
    harness = CheckHarness.make(tmp_path)
    bad = harness.scenario.repo.commit({C: config_map("c")})
    harness.base = revert(harness.scenario.repo, harness.base, signer=harness.team["ann"])
    report = check_pull(harness.order(harness.head({A: config_map("a")}, signer=harness.team["ann"], at=bad)))
    assert [item.commit for item in report.refused] == [bad]


def test_the_commit_status_has_the_command_before_forges_cut_it_off() -> None:
    rejected = {"commit": "b" * 40, "reason": "PathNotAuthorised", "path": "p" * 200}
    status = {
        "observed": {"revision": "c" * 40},
        "conditions": [{"type": "Verified", "status": "False"}],
        "rejected": {**rejected, "recoverCommand": f"gitops-ctl recover revert {'a' * 40}"},
    }
    result = build_commit_status({"spec": {"trust": {"root": {}}}, "status": status}, [])
    assert f"gitops-ctl recover revert {'a' * 12};" in result.text[:140]
