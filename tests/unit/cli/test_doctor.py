"""What `doctor` says without a cluster, and about Pods that do not run."""

import json

import pytest

from gitops_ctl.cli.doctor.product import diagnose_pod
from gitops_ctl.cli.main import run

OOM = {"lastState": {"terminated": {"reason": "OOMKilled"}}}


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
