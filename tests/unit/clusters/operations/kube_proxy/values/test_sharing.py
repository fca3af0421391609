"""An edit that affects several clusters names them."""

import pytest

from tests.support.clusters.operations.values import files, planned

BASE = files("""
    === base/cilium/release.yaml
    kind: HelmRelease
    metadata: {name: cilium}
    spec:
      chart: {spec: {chart: cilium, version: 1.18.6}}
      values:
        kubeProxyReplacement: false
    === base/cilium/kustomization.yaml
    resources: [release.yaml]
    """)


def flux(path):
    return f"apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nspec: {{path: {path}}}\n".encode()


def argo(path):
    return f"apiVersion: argoproj.io/v1alpha1\nkind: Application\nspec: {{source: {{path: {path}}}}}\n".encode()


def overlay(path):
    return f"resources: [{path}]\n".encode()


def notes(repository, **locator):
    return [warning for warning in planned(repository, **locator).warnings if "is shared" in warning]


@pytest.mark.parametrize(
    "others",
    [
        {"east/net.yaml": flux("./base/cilium"), "west/net.yaml": flux("base/")},
        {f"{name}/kustomization.yaml": overlay("../base/cilium") for name in ("east", "west")},
        {"apps/east.yaml": argo("base/cilium"), "apps/west.yaml": argo("base/cilium"), "hub.yaml": argo("apps")},
        {
            "common/net.yaml": flux("base/cilium"),
            **{f"{name}/kustomization.yaml": overlay("../common/net.yaml, sync.yaml") for name in ("east", "west")},
            **{f"{name}/sync.yaml": flux(name) for name in ("east", "west")},
        },
    ],
    ids=["Flux", "overlays", "Applications of one hub", "a shared Kustomization below roots that deploy themselves"],
)
def test_both_clusters_are_named(others):
    (note,) = notes(BASE | others)
    assert "east" in note
    assert "west" in note


def test_one_cluster_beside_an_index_that_nothing_deploys_gets_no_note():
    others = {
        "east/net.yaml": flux("base/cilium"),
        "east/sync.yaml": flux("east"),
        "east/tenant-with-its-own-repository.yaml": flux("./"),
        "index/kustomization.yaml": overlay("../base/cilium"),
    }
    assert notes(BASE | others) == []


def test_an_application_set_above_the_base_is_named():
    generator = (
        b"kind: ApplicationSet\nmetadata: {name: all}\nspec: {template: {spec: {source: {path: base/cilium}}}}\n"
    )
    (note,) = notes(BASE | {"set.yaml": generator})
    assert "ApplicationSet all" in note


def test_a_values_file_of_two_deployments_is_shared():
    chart = b"helmCharts: [{name: cilium, valuesFile: ../values.yaml}]\n"
    repository = {"east/kustomization.yaml": chart, "west/kustomization.yaml": chart}
    (note,) = notes(repository | {"values.yaml": b"kubeProxyReplacement: false\n"}, path="east")
    assert "west/kustomization.yaml" in note
