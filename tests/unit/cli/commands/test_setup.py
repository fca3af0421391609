"""`gitops-ctl init` and the `gitops-ctl trust` commands that edit a policy, offline."""

import json
import os
from pathlib import Path

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.trust.policy.parser import load_policy
from tests.support.core.repository.keys import GpgHome, GpgKey
from tests.support.trust.scenario import POLICY_PATH, TrustScenario, ssh_line, usual_team

pytestmark = pytest.mark.ci

POLICY = """\
# Reviewed by the platform team.
apiVersion: gitops-ctl.dev/v1alpha1
kind: TrustPolicy
people:
  - name: ann  # on call
    keys:
      - ssh: {ann}
  - {{name: adm, keys: [{{ssh: {adm}}}]}}

# Roles
roles:
  admin: [ann, adm]  # two at least
  author:
    - ann
  approver: []
rules:
  - {{paths: [.gitops-ctl/trust.yaml], verbs: [trust], roles: [admin], threshold: 2}}
  - {{paths: ["**"], verbs: [edit, consent], roles: [admin, author]}}
"""


@pytest.fixture(autouse=True)
def _without_user_settings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    monkeypatch.setenv("GIT_CONFIG_NOSYSTEM", "1")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))


@pytest.fixture
def scenario(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> TrustScenario:
    team = usual_team()
    result = TrustScenario.begin(tmp_path / "repo", POLICY.format(ann=ssh_line(team["ann"]), adm=ssh_line(team["adm"])))
    monkeypatch.chdir(result.repo.path)
    return result


def test_init_makes_a_repository_that_checks_and_whose_next_commit_verifies(tmp_path: Path) -> None:
    directory = tmp_path / "new repo"
    assert run(["init", str(directory), "-n", "lab", "--path", "./clusters/lab/"]) == 0
    assert (tmp_path / "config/gitops-ctl/signing-key").stat().st_mode & 0o077 == 0
    assert run_git("ls-files", directory=directory).split() == [
        POLICY_PATH,
        "clusters/lab/hello.yaml",
        "clusters/lab/sync.yaml",
    ]
    assert run(["check", str(directory)]) == 0
    (directory / "clusters/lab/hello.yaml").unlink()
    run_git("commit", "-am", "next", directory=directory)
    assert run(["verify", "-C", str(directory)]) == 0


def test_init_keeps_its_key_and_leaves_existing_work_alone(tmp_path: Path) -> None:
    assert run(["init", str(tmp_path / "a")]) == run(["init", str(tmp_path / "b")]) == 0
    assert (tmp_path / "a" / POLICY_PATH).read_text() == (tmp_path / "b" / POLICY_PATH).read_text()
    assert run(["init", str(tmp_path / "a"), "--path", "other"]) == 1
    (tmp_path / "c").mkdir()
    (tmp_path / "c/hello.yaml").write_text("mine")
    assert run(["init", str(tmp_path / "c")]) == 1
    assert [(file.name, file.read_text()) for file in (tmp_path / "c").iterdir()] == [("hello.yaml", "mine")]


def test_init_can_be_repeated_after_signing_failed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    (tmp_path / "alone.pub").write_text(usual_team()["ann"].public)
    assert run(["init", str(tmp_path / "repo"), "--key", str(tmp_path / "alone.pub")]) == 1
    assert run(["init", str(tmp_path / "repo"), "--key", str(usual_team()["ann"].path)]) == 0


def test_bootstrap_local_never_falls_back_to_the_current_kubeconfig(tmp_path: Path, capsys) -> None:
    assert run(["bootstrap", str(tmp_path), "--local", "-n", "lab"]) == 1
    assert "gitops-ctl up" in capsys.readouterr().err


@pytest.mark.parametrize(("start", "newline"), [("", "\n"), ("\ufeff", "\r\n")], ids=["plain", "BOM and CRLF"])
def test_trust_add_keeps_the_comments_and_names_who_must_sign(scenario, capsys, start, newline) -> None:
    file = Path(POLICY_PATH)
    file.write_bytes((start + file.read_text().replace("\n", newline)).encode())
    before = file.read_bytes().splitlines(keepends=True)
    options = ["--key", f"{usual_team()['bob'].path}.pub", "--email", "bob@example.net", "--forge-account", "bob#7"]
    assert run(["trust", "add", "bob", *options, "--role", "author", "--role", "approver"]) == 2
    policy, after = load_policy(file.read_bytes()), file.read_bytes().splitlines(keepends=True)
    assert (set(policy.list_roles("bob")), policy.people["bob"].accounts) == ({"author", "approver"}, ("bob#7",))
    assert [line.strip() for line in before if line not in after] == [b"approver: []"]
    out = capsys.readouterr().out
    assert "2 of adm, ann" in out
    assert f"consent change --verb trust --path {POLICY_PATH}" in out
    assert run(["trust", "add", "bob", *options, "--role", "author"]) == 0


def test_trust_add_gives_a_known_person_a_key_and_a_role(scenario, tmp_path: Path) -> None:
    with GpgHome() as home:
        (tmp_path / "key.asc").write_text(GpgKey.generate(home, name="ann").public)
    assert run(["trust", "add", "ann", "--key", str(tmp_path / "key.asc"), "--role", "approver"]) == 2
    policy = load_policy(Path(POLICY_PATH).read_bytes())
    assert (len(policy.fingerprints["ann"]), "approver" in policy.list_roles("ann")) == (2, True)


def test_trust_add_edits_json_and_flow_style_but_no_list_that_two_roles_share(scenario) -> None:
    file, team = Path(POLICY_PATH), usual_team()
    arguments = ["trust", "add", "adm", "--key", f"{team['new'].path}.pub", "--email", "adm@example.net", "--role"]
    shared = (
        file.read_text().replace("author:\n    - ann", "author: &all [ann]").replace("approver: []", "approver: *all")
    )
    file.write_text(shared)
    assert (run([*arguments, "author"]), file.read_text()) == (1, shared)
    file.write_text(team.policy())
    assert run([*arguments, "author"]) == 2
    policy = json.loads(file.read_text())
    assert (policy["roles"]["author"], policy["people"][-1]["emails"]) == (["ann", "adm"], ["adm@example.net"])


@pytest.mark.parametrize(
    ("name", "key", "role"),
    [("bob", "bob", "owner"), ("bob", "ann", "author"), ("Bob B", "bob", "author"), ("bob", "", "author")],
    ids=["unknown role", "the key of another person", "invalid name", "no key"],
)
def test_trust_add_writes_nothing_that_makes_the_policy_invalid(scenario, name, key, role) -> None:
    keys = ["--key", f"{usual_team()[key].path}.pub"] if key else []
    assert run(["trust", "add", name, *keys, "--role", role]) == 1
    assert scenario.repo.git("status", "--porcelain") == ""


def test_add_person_and_add_key_do_not_mistake_one_person_for_another(scenario) -> None:
    key = f"{usual_team()['bob'].path}.pub"
    assert run(["trust", "add-person", "ann", "--key", key, "--role", "author"]) == 1
    assert run(["trust", "add-key", "bob", key]) == 1
    assert scenario.repo.git("status", "--porcelain") == ""
    assert [run(["trust", "add-person", "bob", "--key", key, "--role", "author"]) for _ in range(2)] == [2, 0]
    assert run(["trust", "add-key", "bob", f"{usual_team()['new'].path}.pub"]) == 2
    assert len(load_policy(Path(POLICY_PATH).read_bytes()).fingerprints["bob"]) == 2


@pytest.mark.parametrize("style", ["indented", "trust init", "JSON"])
def test_add_rule_decides_where_it_applies_in_any_layout(scenario, capsys, style) -> None:
    file, team = Path(POLICY_PATH), usual_team()
    if style == "JSON":
        file.write_text(team.policy())
    elif style == "trust init":
        assert (
            run(["trust", "init", "--force", *(f"--key={name}={team[name].path}.pub" for name in ("ann", "adm"))]) == 0
        )
    site = ["trust", "add-rule", "--verb", "edit", "--path", "clusters/east/**", "--role", "east", "--member", "adm"]
    devices = ["trust", "add-rule", "--verb", "topology", "--kind", "ciscodevice", "--role", "author"]
    assert [run(command) for command in (site, site, devices)] == [2, 0, 2]
    assert "takes edit from ann" in capsys.readouterr().out
    questions = (
        "adm edit clusters/east/a",
        "ann edit clusters/east/a",
        "ann edit clusters/a",
        "ann topology a --kind CiscoDevice.cisco.vk",
    )
    assert [run(["trust", "test", *question.split()]) for question in questions] == [0, 1, 0, 0]


@pytest.mark.parametrize(
    "options",
    [
        "--verb edit --role owner",
        "--verb edit --role east --member nobody",
        "--verb edit --verb consent --role approver",
        f"--verb trust --path {POLICY_PATH} --kind TrustPolicy.gitops-ctl.dev --role approver",
        "--verb merge --path east/** --role author",
    ],
    ids=["unknown role", "unknown member", "replaces a rule", "locks everyone out", "invalid rule"],
)
def test_add_rule_writes_nothing_harmful(scenario, options) -> None:
    assert run(["trust", "add-rule", *options.split()]) == 1
    assert scenario.repo.git("status", "--porcelain") == ""
