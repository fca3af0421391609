"""Without an optional library, each feature that needs it fails with one code, or is named as not checked."""

import json
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
from packaging.requirements import Requirement

from gitops_ctl.api.gitops.sync import HealthCheck
from gitops_ctl.cli.main import run
from gitops_ctl.clusters.operations.validation.holds import check_consent
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.libraries import list_missing_libraries
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.sync.health.cel import compile_checks
from tests.support.git.source.checks import CheckHarness
from tests.support.sync.render.inputs import config_map, write_files

ROOT = Path(__file__).parents[3]
MODULES = ("cel_expr_python", "_gojsonnet")
PACKAGES = ["cel-expr-python", "gojsonnet"]

DEFINITION = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ranges.example.net}
spec:
  group: example.net
  scope: Cluster
  names: {kind: Range, plural: ranges}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-validations: [{rule: "false"}]}}
"""
RANGE = "apiVersion: example.net/v1\nkind: Range\nmetadata: {name: a}\n"
JSONNET = "{kustomize: {}, jsonnet: {files: [app/main.jsonnet]}}"
SYNC = """
apiVersion: gitops-ctl.dev/v1alpha1
kind: Sync
metadata: {name: app, namespace: apps}
spec: {sourceRef: {name: main}, serviceAccountName: apps, path: app, targetNamespace: apps, render: %s}
"""


def hide_libraries(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in MODULES:
        monkeypatch.setitem(sys.modules, name, None)


@pytest.fixture
def without_libraries(monkeypatch):
    hide_libraries(monkeypatch)


def check(root: Path, capsys) -> tuple[int, dict]:
    code = run(["check", "-C", str(root), "-o", "json"])
    return code, json.loads(capsys.readouterr().out)


@pytest.mark.usefixtures("without_libraries")
def test_the_optional_libraries_are_those_that_pip_leaves_out_on_the_newest_python():
    dependencies = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    marked = [item for item in map(Requirement, dependencies) if item.marker]

    def list_installed(version: str) -> set[str]:
        return {item.name for item in marked if item.marker.evaluate({"python_full_version": version})}

    assert sorted(list_installed("3.14.0") - list_installed("3.15.0")) == PACKAGES
    assert [library.package for library in list_missing_libraries()] == PACKAGES


@pytest.mark.slow
def test_only_the_evaluation_of_cel_imports_an_optional_library():
    script = f"""
import importlib, pkgutil, sys
sys.modules.update(dict.fromkeys({MODULES}))
import gitops_ctl
for module in pkgutil.walk_packages(gitops_ctl.__path__, "gitops_ctl."):
    try:
        importlib.import_module(module.name)
    except ImportError:
        print(module.name.removeprefix("gitops_ctl.documents.cel."))
"""
    failed = subprocess.check_output([sys.executable, "-c", script], text=True).split()

    assert failed == ["admission_policy", "expressions", "policy_sandbox"]


@pytest.mark.usefixtures("without_libraries")
def test_a_check_with_policies_fails(tmp_path, capsys):
    write_files(tmp_path, {"a.yaml": config_map("a")})

    code = run(["check", "-C", str(tmp_path), "--policies", str(ROOT / "policies/kube-proxy-consent.yaml")])

    assert code == 1
    assert ErrorCode.LIBRARY_MISSING.label in capsys.readouterr().err


@pytest.mark.library("cel-expr-python")
def test_the_rules_of_a_crd_are_named_as_not_checked_and_that_result_is_not_reused(tmp_path, capsys, monkeypatch):
    write_files(tmp_path, {"crd.yaml": DEFINITION, "range.yaml": RANGE})

    with monkeypatch.context() as patch:
        hide_libraries(patch)
        code, result = check(tmp_path, capsys)
    (note,) = result["serverOnly"]
    assert (code, "Range" in note, "cel-expr-python" in note) == (0, True, True)

    code, result = check(tmp_path, capsys)
    assert (code, result["errors"], result["serverOnly"]) == (1, 1, [])


@pytest.mark.usefixtures("without_libraries")
@pytest.mark.ci
def test_the_rules_for_a_rendered_object_are_named_as_not_checked(tmp_path, capsys):
    write_files(tmp_path, {"crd.yaml": DEFINITION, "sync.yaml": SYNC % "{kustomize: {}}", "app/range.yaml": RANGE})

    code, result = check(tmp_path, capsys)

    (note,) = result["serverOnly"]
    assert (code, "Range" in note) == (0, True)


@pytest.mark.usefixtures("without_libraries")
def test_a_render_of_jsonnet_fails(tmp_path, capsys):
    write_files(tmp_path, {"sync.yaml": SYNC % JSONNET, "app/main.jsonnet": "[]"})

    code, result = check(tmp_path, capsys)

    assert code == 1
    assert [(problem["code"], problem["file"]) for problem in result["problems"]] == [("GC9008", "sync.yaml")]


@pytest.mark.usefixtures("without_libraries")
@pytest.mark.parametrize(
    ("render", "file", "text", "severity"),
    [
        ("", "clusters/range.yaml", RANGE, "warning"),
        (JSONNET, "app/main.jsonnet", "[ ]", "error"),
    ],
    ids=["rules of a CRD", "Jsonnet"],
)
def test_a_pull_request_is_told_what_was_not_checked(tmp_path, render, file, text, severity):
    harness = CheckHarness.make(tmp_path)
    source = harness.order(harness.base).source[1]
    sync = {"clusters/sync.yaml": (SYNC % render).replace("name: main", f"name: {source}"), "app/main.jsonnet": "[]"}
    harness.accept(sync if render else {"clusters/crd.yaml": DEFINITION})

    report = check_pull(harness.order(harness.head({file: text})))

    assert [(item.code, item.severity) for item in report.findings] == [("GC9008 library-missing", severity)]


@pytest.mark.usefixtures("without_libraries")
def test_only_a_health_check_with_an_expression_is_refused():
    plain = HealthCheck.model_validate({"kind": "Job", "name": "a"})
    expression = HealthCheck.model_validate({"kind": "Job", "current": "true"})

    assert [item.name for item in compile_checks([plain], namespace="apps").named] == ["a"]
    with pytest.raises(Refused) as caught:
        compile_checks([plain, expression], namespace="apps")
    assert (caught.value.code, caught.value.subject) == (ErrorCode.LIBRARY_MISSING, "spec.healthChecks[1].current")


@pytest.mark.usefixtures("without_libraries")
@pytest.mark.parametrize(("consent", "expected"), [("replaced", None), ("enabled", ErrorCode.CONSENT_MISSING)])
def test_the_consent_to_a_kube_proxy_mode_needs_no_library(consent, expected):
    metadata = {"annotations": {"ichor.maesh.dev/confirm-kube-proxy-switch": consent}}

    hold = check_consent(HoldInputs({"metadata": metadata, "spec": {"cni": {"kubeProxy": "replaced"}}}, {"spec": {}}))

    assert (hold and hold.code) is expected


@pytest.mark.usefixtures("without_libraries")
def test_version_and_doctor_name_the_missing_libraries(tmp_path, monkeypatch, capsys):
    assert run(["version", "-o", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["missingLibraries"] == PACKAGES

    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    run(["doctor", "-o", "json"])
    programs = json.loads(capsys.readouterr().out)["checks"][0]
    assert programs["outcome"] == "Warning"
    assert [finding["subject"] for finding in programs["findings"]][-2:] == PACKAGES
