"""What `doctor` says without a cluster, and about Pods that do not run."""

import json
import ssl
from datetime import timedelta
from unittest.mock import Mock

import aiohttp
import pytest

from gitops_ctl.cli.commands import doctor as command
from gitops_ctl.cli.main import run
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.kube.request import translate_client_error
from gitops_ctl.server import health, state
from gitops_ctl.server.backup_schedule import LastBackup
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.replacements import ReplacementRecord
from gitops_ctl.workflows.doctor.product import diagnose_pod

pytestmark = pytest.mark.ci

OOM = {"lastState": {"terminated": {"reason": "OOMKilled"}}}


def write_kubeconfig(tmp_path, url):
    kubeconfig = {
        "clusters": [{"name": "site", "cluster": {"server": url}}],
        "users": [{"name": "lead", "user": {"token": "token"}}],
        "contexts": [{"name": "site", "context": {"cluster": "site", "user": "lead"}}],
        "current-context": "site",
    }
    (tmp_path / "kubeconfig").write_text(json.dumps(kubeconfig))
    return str(tmp_path / "kubeconfig")


def waiting(reason):
    return {"state": {"waiting": {"reason": reason}}}


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        ({"containerStatuses": [waiting("ContainerCreating")]}, []),
        ({"containerStatuses": [waiting("ImagePullBackOff")]}, [("Problem", "imagePullSecrets")]),
        ({"containerStatuses": [waiting("CrashLoopBackOff")]}, [("Problem", "-n campus logs --previous worker")]),
        ({"containerStatuses": [waiting("CrashLoopBackOff") | OOM]}, [("Problem", "memory")]),
        ({"containerStatuses": [OOM]}, [("Warning", "memory")]),
        ({"conditions": [{"type": "PodScheduled", "status": "False"}]}, [("Problem", "capacity")]),
    ],
)
def test_a_pod_that_does_not_run_gets_the_fix_of_its_cause(status, expected):
    findings = list(diagnose_pod({"metadata": {"namespace": "campus", "name": "worker"}, "status": status}))
    for finding, (outcome, word) in zip(findings, expected, strict=True):
        assert (finding.outcome, word in finding.fix) == (outcome, True)


def test_no_cluster_is_a_problem_with_a_fix(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    assert run(["doctor", "-o", "json"]) == 1
    check = json.loads(capsys.readouterr().out)["checks"][-1]
    assert (check["name"], check["outcome"], bool(check["findings"][0]["fix"])) == ("kubernetes", "Problem", True)


@pytest.mark.parametrize(
    ("url", "is_this_server"),
    [
        ("https://127.0.0.1:6443", True),
        ("https://gitops.example.net:6443", True),
        ("https://127.0.0.1:7443", False),
        ("https://cluster.example.net:6443", False),
    ],
)
def test_a_stopped_server_is_checked_if_the_kubeconfig_names_it(tmp_path, monkeypatch, capsys, url, is_this_server):
    def refuse_connection(_config):
        raise BlockedError("not reachable", code=ErrorCode.CLUSTER_UNREACHABLE)

    monkeypatch.setattr(state, "SERVER_DIRECTORY", tmp_path / "server")
    monkeypatch.setattr(state, "SERVER_UNIT", tmp_path / "unit")
    state.SERVER_UNIT.touch()
    SystemOptions(port=6443, names=("gitops.example.net",)).save(state.find_system())
    service = {"ActiveState": "inactive", "UnitFileState": "enabled", "NRestarts": "0"}
    monkeypatch.setattr(health, "read_service_state", lambda: service)
    monkeypatch.setattr(command, "connect", refuse_connection)
    assert run(["doctor", "--kubeconfig", write_kubeconfig(tmp_path, url), "-o", "json"]) == 1
    outcomes = {check["name"]: check["outcome"] for check in json.loads(capsys.readouterr().out)["checks"]}
    assert outcomes.get("service") == ("Problem" if is_this_server else None)


def test_the_kubeconfig_of_an_earlier_installation_is_distinguished_from_a_stopped_server(
    tmp_path, monkeypatch, capsys
):
    async def refuse_certificate(*_args, **_options):
        error = aiohttp.ClientConnectorCertificateError(Mock(), ssl.SSLCertVerificationError())
        raise translate_client_error(error, Mock(subject="list")) from error

    monkeypatch.setattr(command, "check_cluster", refuse_certificate)
    assert run(["doctor", "--kubeconfig", write_kubeconfig(tmp_path, "https://gitops.example.net"), "-o", "json"]) == 1
    assert "server grant" in json.loads(capsys.readouterr().out)["checks"][-1]["findings"][0]["fix"]


@pytest.mark.parametrize(("age_days", "outcome"), [(None, None), (1, "OK"), (30, "Warning")])
def test_an_old_backup_and_a_replaced_process_are_shown_without_the_database(tmp_path, capsys, age_days, outcome):
    directory = state.SystemDirectory(tmp_path)
    record = ReplacementRecord(directory, clock=SystemClock())
    record.add_hang("manager", "hung")
    record.save()
    if age_days:
        LastBackup(SystemClock().wall() - timedelta(days=age_days), "file").save(directory)

    assert run(["doctor", "--directory", str(tmp_path), "-o", "json"]) == 1
    checks = {check["name"]: check for check in json.loads(capsys.readouterr().out)["checks"]}
    assert checks.get("backup", {}).get("outcome") == outcome
    assert [finding["outcome"] for finding in checks["processes"]["findings"]] == ["Problem", "Warning"]
