"""`gitops-ctl consent` writes nothing that would be rejected, or that would not let the write happen."""

import pytest
import yaml

from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.devices.config.configs import DIGEST, a_config, a_plan
from tests.support.trust.scenario import DEFAULT_RULES, TrustScenario, usual_team

pytestmark = pytest.mark.ci

PATH = "/apis/config.cisco.vk/v1alpha1/namespaces/campus/iosxeconfigs/access-1"
NEEDED = {"consentsNeeded": ["ManagementChange"]}
OTHER_DIGEST = "sha256:" + "b" * 64


def build_text(policy="revert"):
    return yaml.safe_dump(a_config(metadata={"namespace": "campus"}, driftPolicy=policy))


@pytest.mark.parametrize(
    ("command", "policy", "plan", "reported"),
    [
        ("management-change", "revert", a_plan(**NEEDED), ""),
        ("management-change", "report", a_plan(**NEEDED), "driftPolicy"),
        ("management-change", "revert", a_plan(**NEEDED, digest=OTHER_DIGEST), OTHER_DIGEST),
        ("management-change", "revert", a_plan(0, **NEEDED), "access-1"),
        ("management-change", "revert", a_plan(**NEEDED, blockers=[{"reason": "SecretMissing"}]), "SecretMissing"),
        ("mass-removal", "revert", a_plan(**NEEDED), "access-1"),
        ("halted-change", "revert", a_plan(), "access-1"),
    ],
    ids=["needed", "report", "other plan", "old plan", "blocked", "other consent", "no halt"],
)
def test_a_consent_is_written_only_if_the_device_waits_for_it(tmp_path, capsys, command, policy, plan, reported):
    file = tmp_path / "access-1.yaml"
    file.write_text(build_text(policy))
    live = a_config(metadata={"namespace": "campus", "generation": 1}, driftPolicy=policy) | {"status": {"plan": plan}}
    with listed_cluster(tmp_path, {}, reads={PATH: live}) as kubeconfig:
        arguments = ["consent", command, DIGEST, str(file), "--kubeconfig", str(kubeconfig)]
        assert (run(arguments), DIGEST in file.read_text()) == ((1, False) if reported else (2, True))
        assert reported in capsys.readouterr().err
        assert run([*arguments, "--no-check"]) == (2 if reported else 0)


@pytest.mark.parametrize(("restore", "code"), [("Held", 2), ("Released", 1)])
def test_a_consent_after_a_restore_names_the_plan_of_a_held_device(tmp_path, restore, code):
    file = tmp_path / "access-1.yaml"
    file.write_text(build_text())
    status = {"plan": a_plan(), "grant": {"generation": 1, "state": "Waiting", "restore": restore}}
    live = a_config(metadata={"namespace": "campus", "generation": 1}, driftPolicy="revert") | {"status": status}
    with listed_cluster(tmp_path, {}, reads={PATH: live}) as kubeconfig:
        assert run(["consent", "after-restore", DIGEST, str(file), "--kubeconfig", str(kubeconfig)]) == code


@pytest.mark.parametrize(("person", "code"), [("bob", 2), ("ann", 1)])
def test_a_consent_is_written_only_for_a_key_that_has_its_verb(tmp_path, capsys, monkeypatch, person, code):
    monkeypatch.delenv("KUBECONFIG", raising=False)
    team = usual_team()
    rule = {"kinds": ["IOSXEConfig.config.cisco.vk"], "verbs": ["management-change"], "roles": ["approver"]}
    policy = team.policy(
        {"author": ["ann", "bob"], "approver": ["bob"], "admin": ["adm"]}, rules=(*DEFAULT_RULES, rule)
    )
    repo = TrustScenario.begin(tmp_path / "repo", policy, files={"apps/access-1.yaml": build_text()}).repo
    repo.git("reset", "--hard")
    identity = {"user.name": person, "user.email": f"{person}@example.net"}
    for name, value in {**identity, "gpg.format": "ssh", "user.signingKey": str(team[person].path)}.items():
        repo.git("config", name, value)
    monkeypatch.chdir(repo.path)
    assert run(["consent", "management-change", DIGEST, "apps/access-1.yaml"]) == code
    assert (ErrorCode.PATH_NOT_AUTHORISED.label in capsys.readouterr().err) == (code == 1)
    assert (DIGEST in (repo.path / "apps/access-1.yaml").read_text()) == (code == 2)
