"""In a misleading checkout, `verify` and `trust` agree with the controller or report that they cannot tell."""

import json
import re
import subprocess
from pathlib import Path
from typing import get_args

import pytest

from gitops_ctl.api.gitops.trust_policy import RuleVerb
from gitops_ctl.cli.main import run
from gitops_ctl.trust.policy.parser import load_policy
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.trust.scenario import POLICY_PATH, Team, TrustScenario, config_map

A = "clusters/a.yaml"
OF_EVE = {"author": ["eve"], "approver": ["eve"], "admin": ["eve"]}


def verdicts(capsys: pytest.CaptureFixture[str], directory: Path, *arguments: str) -> list[str]:
    code = run(["verify", *arguments, "-C", str(directory), "-o", "json"])
    result = [reported["verdict"] for reported in json.loads(capsys.readouterr().out)["commits"]]
    assert code == (0 if set(result) == {"Accepted"} else 1)
    return result


@pytest.mark.parametrize("depth", [1, 2])
def test_the_edge_of_a_shallow_clone_is_no_root(
    scenario: TrustScenario, team: Team, tmp_path: Path, capsys, depth: int
) -> None:
    scenario.repo.commit({POLICY_PATH: team.policy(OF_EVE)})
    scenario.repo.commit({A: config_map("a")}, signer=team["eve"])
    scenario.repo.git("clone", "-q", f"--depth={depth}", scenario.repo.url, str(tmp_path / "clone"))
    assert run(["verify", "HEAD", "-C", str(tmp_path / "clone")]) == 1
    assert "git fetch --unshallow" in capsys.readouterr().err


def test_a_shallow_clone_is_verified_from_a_commit_that_is_named(
    scenario: TrustScenario, team: Team, tmp_path: Path, capsys
) -> None:
    for value in "12":
        scenario.repo.commit({A: config_map("a", x=value)}, signer=team["ann"])
    scenario.repo.git("clone", "-q", "--depth=2", scenario.repo.url, str(tmp_path / "clone"))
    assert verdicts(capsys, tmp_path / "clone", "HEAD~1..HEAD") == ["Accepted"]
    assert verdicts(capsys, tmp_path / "clone", "HEAD", "--root", "HEAD~1") == ["Accepted"]


def test_a_policy_that_is_deleted_and_brought_back_makes_no_new_root(
    scenario: TrustScenario, team: Team, capsys
) -> None:
    scenario.repo.commit(delete=[POLICY_PATH])
    scenario.repo.commit({POLICY_PATH: team.policy(OF_EVE)})
    scenario.repo.commit({A: config_map("a")}, signer=team["eve"])
    assert verdicts(capsys, scenario.repo.path)[0] == scenario.verify().verdict == "Unsigned"


@pytest.mark.parametrize("commits", ["HEAD", "HEAD~1..HEAD"])
def test_a_revocation_names_the_older_commits_that_fall_with_it(
    scenario: TrustScenario, team: Team, capsys, commits: str
) -> None:
    stolen = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    revoked = [{"fingerprint": team["ann"].fingerprint, "from": stolen}]
    scenario.repo.commit({POLICY_PATH: team.policy(revoked=revoked)}, signer=team["adm"])
    assert (
        verdicts(capsys, scenario.repo.path, commits)
        == [scenario.verify().verdict, "Accepted"]
        == ["RevokedSigner", "Accepted"]
    )


@pytest.mark.parametrize(("year", "verdict"), [(2001, "RevokedSigner"), (2099, "Accepted")])
def test_a_revocation_from_a_time_goes_by_the_dates_of_the_commits(
    scenario: TrustScenario, team: Team, capsys, year: int, verdict: str
) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    revoked = [{"fingerprint": team["ann"].fingerprint, "from": f"{year}-01-01T00:00:00Z"}]
    scenario.repo.commit({POLICY_PATH: team.policy(revoked=revoked)}, signer=team["adm"])
    assert verdicts(capsys, scenario.repo.path) == [verdict, "Accepted"]


def test_a_repository_of_another_format_is_one_clear_error(scenario: TrustScenario, tmp_path: Path, capsys) -> None:
    scenario.repo.git("init", "-q", "--object-format=sha256", str(tmp_path / "other"))
    assert run(["verify", "-C", str(tmp_path / "other")]) == 1
    assert "cannot be opened" in capsys.readouterr().err


def test_three_dots_are_no_range(scenario: TrustScenario, capsys) -> None:
    assert run(["verify", "HEAD...HEAD", "-C", str(scenario.repo.path)]) == 1
    assert "with two dots" in capsys.readouterr().err


def test_in_a_directory_of_a_checkout_the_policy_is_that_of_its_top(tmp_path: Path, team: Team) -> None:
    below = RepoBuilder(tmp_path / "repo").path / "clusters"
    below.mkdir()
    assert run(["trust", "init", "--key", f"ann={team['ann'].public}", "-C", str(below)]) == 0
    assert (below.parent / POLICY_PATH).is_file()
    assert run(["trust", "test", "ann", "edit", A, "-C", str(below)]) == 0


def test_a_first_policy_names_every_verb_that_it_does_not_give(
    tmp_path: Path, team: Team, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("ssh-ann.pub").write_text(team["ann"].public)
    assert run(["trust", "init", "--key", "ann=ssh-ann.pub"]) == 0
    text = Path(POLICY_PATH).read_text()
    given = {verb for rule in load_policy(text.encode()).rules for verb in rule.verbs}
    (named,) = re.findall(r"grants these verbs yet: (.*)\.", text.replace(",\n#", ","))
    assert set(named.split(", ")) == set(get_args(RuleVerb)) - given


@pytest.mark.parametrize(
    ("more", "said"),
    [
        (("--email", "anne=ann@example.net"), "without a key: anne"),
        (("--key", "bob=~nobody-at-all/key"), "cannot read the public key"),
        (("--policy-path", "file/trust.yaml"), "cannot write"),
        (("--policy-path", "../trust.yaml"), "not a path inside"),
    ],
)
def test_a_slip_in_the_options_of_init_writes_nothing(
    tmp_path: Path, team: Team, capsys, more: tuple[str, str], said: str
) -> None:
    directory = tmp_path / "checkout"
    directory.mkdir()
    (directory / "file").touch()
    assert run(["trust", "init", "--key", f"ann={team['ann'].public}", *more, "-C", str(directory)]) != 0
    assert said in capsys.readouterr().err
    assert [item.name for item in directory.iterdir()] == ["file"]


def test_the_first_person_is_the_one_that_git_commits_as(
    tmp_path: Path, team: Team, monkeypatch: pytest.MonkeyPatch
) -> None:
    subprocess.run(["git", "init", "-q", str(tmp_path / "repo")], check=True)
    user = f"[user]\nname = Network Author\nemail = network-author@example.net\nsigningKey = {team['ann'].path}.pub\n"
    (tmp_path / "settings").write_text(f"{user}[gpg]\nformat = ssh\n")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(tmp_path / "settings"))
    assert run(["trust", "init", "-C", str(tmp_path / "repo")]) == 0
    people = load_policy((tmp_path / "repo" / POLICY_PATH).read_bytes()).people
    assert {name: item.emails for name, item in people.items()} == {"network-author": {"network-author@example.net"}}
