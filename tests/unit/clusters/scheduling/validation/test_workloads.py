"""Validation of the levels that workloads in Git require."""

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.clusters.scheduling.validation.workloads import (
    check_required_levels,
    find_requirements,
    get_local_queue,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.rules.document_rules import check_rules

JOB = """\
apiVersion: batch/v1
kind: Job
metadata:
  name: train
  namespace: default
  labels: {kueue.x-k8s.io/queue-name: users}
spec:
  template:
    metadata:
      annotations:
        kueue.x-k8s.io/podset-required-topology: LEVEL
    spec: {restartPolicy: Never, containers: [{name: main, image: registry.example.net/train:1}]}
"""


def job(level):
    (document,) = load(JOB.replace("LEVEL", level).encode(), file="jobs/train.yaml").documents
    return document


def test_a_label_key_of_a_level_is_accepted():
    assert list(check_required_levels(job("topology.kubernetes.io/zone"))) == []
    assert [item.level for item in find_requirements(job("topology.kubernetes.io/zone").tree)] == [
        "topology.kubernetes.io/zone"
    ]


@pytest.mark.parametrize(
    ("level", "why"),
    [
        ("not a label", "label key"),
        (f"topology.gpustack.ai/{'x' * 60}", "63 characters"),
    ],
)
def test_what_cannot_be_required_is_an_error_at_its_line(level, why):
    (problem,) = check_rules(job(level))
    assert (problem.code, problem.file, problem.line) == (ErrorCode.RULE, "jobs/train.yaml", 11)
    assert why in problem.message
    assert "label key" in problem.advice


def test_the_annotation_is_found_in_any_kind_and_in_the_object_itself():
    text = """\
apiVersion: example.net/v1
kind: Gang
metadata: {name: g, annotations: {kueue.x-k8s.io/podset-required-topology: a.example.net/x}}
spec:
  roles:
    - template: {metadata: {annotations: {kueue.x-k8s.io/podset-required-topology: not a label}}}
"""
    (document,) = load(text.encode(), file="gang.yaml").documents
    assert [item.pointer for item in find_requirements(document.tree)] == [
        "/metadata/annotations/kueue.x-k8s.io~1podset-required-topology",
        "/spec/roles/0/template/metadata/annotations/kueue.x-k8s.io~1podset-required-topology",
    ]
    (flaw,) = check_required_levels(document)
    assert flaw.pointer.startswith("/spec/roles/0/")


def test_the_queue_of_a_workload_is_that_of_its_namespace():
    assert get_local_queue(job("a").tree) == "default/users"
    assert get_local_queue({"metadata": {"name": "x"}}) == ""


def test_check_refuses_it_where_a_person_meets_it(tmp_path, capsys):
    (tmp_path / "train.yaml").write_text(JOB.replace("LEVEL", "not a label"))
    assert run(["check", "--no-cache", str(tmp_path)]) == 1
    reported = capsys.readouterr().out
    assert "error GC1017 rule" in reported
    assert "train.yaml:11:" in reported
    (tmp_path / "train.yaml").write_text(JOB.replace("LEVEL", "kubernetes.io/hostname"))
    assert run(["check", "--no-cache", str(tmp_path)]) == 0
