"""Bare `plan`, and the hints of `diff`, `approve` and `restore`, each taken from the output and run."""

import re
import shlex

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from tests.support.devices.config.onboarded import read_state, refuse, run_onboarded
from tests.support.trust.scenario import usual_team


@pytest.fixture
def network(tmp_path, monkeypatch, capsys):
    with run_onboarded(tmp_path, monkeypatch, capsys) as made:
        yield made


def rename_vlan(network):
    network.checkout.edit("data/global.nac.yaml", "name: voice", "name: phones")


def find_hint(text, start):
    return shlex.split(re.search(rf"`gitops-ctl ({start}[^`]*)`", text)[1])


@pytest.mark.slow
def test_plan_shows_what_commit_shows_and_changes_nothing(network):
    network.run("plan", code=0)
    rename_vlan(network)
    before = read_state(network), network.git("diff"), network.git("for-each-ref")

    planned = network.run("plan", "--allow-unconfirmed", "access-1", code=2).out

    assert (read_state(network), network.git("diff"), network.git("for-each-ref")) == before
    preview, _, last_line = planned.rstrip().rpartition("\n")
    assert "voice -> phones" in preview
    assert network.run(*find_hint(last_line, "commit"), "--yes").out.startswith(preview)
    network.run("plan", code=0)


@pytest.mark.slow
def test_plan_refuses_what_commit_would_refuse_but_needs_no_key(network):
    rename_vlan(network)
    refuse(network, "plan", "--enforce", "access-9", code=ErrorCode.NOT_FOUND)
    assert find_hint(refuse(network, "plan", "rolout").err, "plan rollout")

    network.git("config", "user.signingKey", str(usual_team()["bob"].path))
    refuse(network, "plan", code=ErrorCode.UNKNOWN_SIGNER)

    network.git("config", "user.signingKey", "")
    assert "trust policy" in network.run("plan", code=2).err


@pytest.mark.slow
def test_the_name_of_a_device_leads_to_the_command_for_devices(network, tmp_path, monkeypatch):
    rename_vlan(network)
    assert find_hint(refuse(network, "restore", "access-1").err, "nac") == [
        "nac",
        "restore",
        "access-1",
        "--to",
        "WHEN",
    ]
    assert find_hint(refuse(network, "restore", "access-1").err, "history") == ["history", "access-1"]
    assert "nac diff" not in network.run("diff", "no-device", "-n", "network", code=1).err

    monkeypatch.chdir(tmp_path)
    for line in ("diff", "diff ACCESS-1 -n network", "diff access-1 -o cli", "diff --device access-1", "plan access-1"):
        refused = network.run(*line.split(), "-C", str(network.checkout.root), code=1)
        shown = network.run(*find_hint(refused.err, "nac diff"), code=2).out
        assert ("phones" in shown, "access-2" in shown) == (True, line == "diff")


@pytest.mark.slow
def test_with_review_on_plan_proposes_nothing_and_approve_leads_to_the_review(network):
    key = str(usual_team()["bob"].path)
    network.run("review", "on", "bob", "--key", f"{key}.pub", "--yes")
    rename_vlan(network)
    network.run("plan", code=2)
    assert network.git("branch", "--list", "review/*") == ""
    network.run("commit", "--yes", "-m", "phones")

    refused = refuse(network, "approve", "phones", "--key", key, "--yes")
    network.run(*find_hint(refused.err, "review"), "phones", "--key", key, "--yes")

    assert "phones" in network.git("show", "main:data/global.nac.yaml")


@pytest.mark.parametrize(
    ("line", "hints"),
    [
        ("diff --observed -o json", ["nac diff --observed -o json"]),
        ("diff --no-such", ["diff --help"]),
        ("diff main --observed", ["diff --help"]),
        ("restore sw1 --to '2026-03-01 14:30'", ["nac restore sw1 --to '2026-03-01 14:30'"]),
        ("restore", ["nac restore DEVICE --to WHEN"]),
        ("restore missing.age", ["restore --help"]),
        ("approve", ["review approve", "upgrade --approve", "rollout approve FILE"]),
        ("rollout approve missing.yaml", ["rollout approve --help"]),
        ("rollout approve missing planHash=x", ["rollout approve --help"]),
        ("rollback", ["commit"]),
        ("rollout approve spring", ["upgrade --approve"]),
    ],
)
def test_a_namesake_is_named_only_if_the_arguments_fit_it(line, hints, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    assert run(shlex.split(line)) == 1
    out, err = capsys.readouterr()
    assert (out, ErrorCode.USAGE.label in err) == ("", True)
    assert re.findall("`gitops-ctl (.*?)`", err) == hints
