"""`gitops-ctl check` rejects a Helm Job that is invalid or could change Cilium's mode, and names the place."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.cli.main import run
from tests.support.clusters.operations.helm import build_helm

pytestmark = pytest.mark.ci


@pytest.fixture
def check(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Any:
    """Check a TalosCluster, and return the code, severity and source line of each diagnostic."""

    def check_cni(cni: Any) -> list[tuple[str, str, str]]:
        obj = {
            "apiVersion": "ichor.maesh.dev/v1alpha1",
            "kind": "TalosCluster",
            "metadata": {"name": "north", "namespace": "lab"},
            "spec": {"talosconfigSecretRef": {"name": "talos"}, "cni": {"handover": "helmJob", **cni}},
        }
        text = yaml.safe_dump(obj)
        (tmp_path / "north.yaml").write_text(text)
        run(["check", str(tmp_path), "-o", "json"])
        problems = json.loads(capsys.readouterr().out)["problems"]
        lines = text.splitlines()
        return [
            (item["code"], item["severity"], lines[item["line"] - 1].strip().partition(":")[0]) for item in problems
        ]

    return check_cni


def test_ordinary_values_pass(check: Any) -> None:
    values = {
        "ipam": {"mode": "kubernetes"},
        "kubeProxyReplacementHealthzBindAddr": ":10256",
        "rollOutCiliumPods": True,
    }
    assert check({"helm": build_helm(values=values)}) == []
    assert check({"helm": build_helm(repository="oci://quay.io/cilium/charts", digest=f"sha256:{'a' * 64}")}) == []


@pytest.mark.parametrize(
    ("values", "place"),
    [
        ({"kubeProxyReplacement": False}, "kubeProxyReplacement"),
        ({"extraConfig": {"kube-proxy-replacement": "true"}}, "kube-proxy-replacement"),
        ({"extraArgs": ["--debug", "--kube-proxy-replacement=true"]}, "- --kube-proxy-replacement=true"),
        ({"extraEnv": [{"name": "CILIUM_KUBE_PROXY_REPLACEMENT", "value": "true"}]}, "- name"),
        ({"agent": False}, "agent"),
        ({"preflight": {"enabled": True}}, "enabled"),
        ({"rollOutCiliumPods": False}, "rollOutCiliumPods"),
        ({"namespaceOverride": "cilium"}, "namespaceOverride"),
        ({"name": "agent"}, "name"),
        ({"large": "x" * 140_000}, "values"),
    ],
    ids=lambda item: item if isinstance(item, str) else "",
)
def test_values_that_set_or_hide_the_mode_are_rejected(check: Any, values: Any, place: str) -> None:
    assert check({"helm": build_helm(values=values)}) == [("GC2190", "error", place)]


@pytest.mark.parametrize(
    ("fields", "place"),
    [
        ({"image": "registry.example.net/helm:4.2.0"}, "image"),
        ({"version": "1.18.x"}, "version"),
        ({"version": "1.13.4"}, "version"),
        ({"repository": "http://charts.example.net"}, "repository"),
        ({"values": "debug: true"}, "values"),
    ],
)
def test_an_invalid_field_is_rejected(check: Any, fields: Any, place: str) -> None:
    assert [item[1:] for item in check({"helm": build_helm(**fields)})] == [("error", place)]


@pytest.mark.parametrize(
    "cni", [{}, {"handover": "git", "helm": build_helm()}, {"helm": build_helm(digest=f"sha256:{'a' * 64}")}]
)
def test_fields_that_do_not_go_together_are_rejected(check: Any, cni: Any) -> None:
    assert [item[:2] for item in check(cni)] == [("GC1015", "error")]


def test_a_null_gets_a_warning_because_it_never_reaches_helm(check: Any) -> None:
    helm = build_helm(values={"nodeSelector": {"kubernetes.io/os": None}})
    assert check({"helm": helm}) == [("GC2190", "warning", "nodeSelector")]
