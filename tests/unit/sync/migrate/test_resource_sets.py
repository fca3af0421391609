"""A ResourceSet of the Flux Operator whose inputs are in Git becomes manifests and a Sync."""

from typing import Any

import pytest
import yaml

from tests.support.sync.migrate.checkouts import (
    MigrationBench,
    build_config_map,
    build_kustomization,
    build_object,
    build_release,
)
from tools.migration.__main__ import Verdict, compare_checkout

API = "fluxcd.controlplane.io/v1"
TEMPLATE = """<<- range $app := inputs.apps >>
---
apiVersion: v1
kind: ConfigMap
metadata: {name: << slugify $app >>, namespace: shop}
data: {text: "{{ inputs }} {<< inputs.provider.name >>}", list: << inputs.apps | toYaml | quote >>}
<<- end >>
"""
pytestmark = pytest.mark.slow


def write_set(bench: MigrationBench, *, provider: str = "Static", **spec: Any) -> None:
    values = {"type": provider, "defaultValues": {"apps": ["First App", "second"]}}
    labels = {"labels": {"use": "apps"}}
    bench.write(
        {
            "clusters/lab/all.yaml": [
                build_object(API, "ResourceSet", "apps", namespace="shop", spec=spec),
                build_kustomization("inputs", "inputs"),
            ],
            "inputs/all.yaml": [
                build_object(API, "ResourceSetInputProvider", "list", namespace="shop", metadata=labels, spec=values),
                build_config_map("other"),
            ],
        }
    )


def read_objects(bench: MigrationBench) -> dict[str, Any]:
    text = (bench.root / bench.read_specs()["shop-apps-set"]["path"] / "objects.yaml").read_text()
    return {obj["metadata"]["name"]: obj["data"] for obj in yaml.safe_load_all(text)}


def test_a_template_is_filled_from_a_provider_that_another_kustomization_applies(bench: MigrationBench) -> None:
    dependency = {"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization", "name": "inputs"}
    write_set(
        bench,
        inputsFrom=[{"selector": {"matchLabels": {"use": "apps"}}}],
        resourcesTemplate=TEMPLATE,
        dependsOn=[{**dependency, "namespace": "flux-system", "ready": True}],
    )

    (cluster,) = bench.migrate().clusters

    data = {"text": "{{ inputs }} {list}", "list": "- First App\n- second\n"}
    assert read_objects(bench) == {"first-app": data, "second": data}
    spec = bench.read_specs()["shop-apps-set"]
    assert (spec["dependsOn"], spec["takeOverFrom"]) == (["inputs"], ["flux-operator"])
    assert [item.severity for item in cluster.findings] == ["todo"]
    assert {item.action for item in bench.migrate().files} == {"same"}


def test_resources_keep_their_types_the_first_of_a_name_wins_and_releases_are_migrated(bench: MigrationBench) -> None:
    switch = {"annotations": {"fluxcd.controlplane.io/reconcile": "<< inputs.mode >>"}}
    resources = [
        build_config_map("shared", data={"first": "<< inputs.size | quote >>"}),
        build_config_map("<< inputs.name >>", metadata=switch),
        *build_release("<< inputs.name >>", values={"size": "<< inputs.size >>"}),
    ]
    inputs = [{"name": "a", "size": 1, "mode": "enabled"}, {"name": "b", "size": 2, "mode": "disabled"}]
    write_set(bench, inputs=inputs, resources=resources)

    bench.migrate()

    assert read_objects(bench) == {"shared": {"first": "1"}, "a": {"key": "value"}}
    assert bench.read_specs()["shop-b-chart"]["render"]["helm"]["values"] == {"size": 2}


def test_an_integer_stays_an_integer_and_text_stays_text(bench: MigrationBench) -> None:
    data = {"size": 'x<< inputs.size >>-<< printf "%d" (first inputs.ports) >>', "text": "<< inputs.text | quote >>"}
    inputs = [{"size": 10_000_000, "ports": [2], "text": '}} "ä😀" \\', "empty": {}, "none": None}]
    write_set(bench, inputs=inputs, resources=[build_config_map("map", data=data)])

    bench.migrate()

    assert read_objects(bench) == {"map": {"size": "x10000000-2", "text": inputs[0]["text"]}}


def test_the_comparison_does_not_call_a_set_equal(bench: MigrationBench) -> None:
    write_set(bench, resources=[build_config_map("map")])
    assert {verdict for verdict, name, _ in compare_checkout(bench.root, sources={}) if "Set" in name} == {
        Verdict.NO_REFERENCE
    }


@pytest.mark.parametrize(
    "changes",
    [
        {"provider": "GitHubPullRequest"},
        {"inputsFrom": [{"name": "in-cluster"}]},
        {"inputStrategy": {"name": "Permute"}},
        {"resources": [build_config_map("map-<< inputs.id >>")]},
        {"resources": [build_config_map("map<< inputs.missing >>")]},
        {"resources": [build_config_map("map", metadata={"annotations": {"fluxcd.controlplane.io/copyFrom": "a/b"}})]},
    ],
    ids=["forge", "no provider", "permute", "uid", "missing input", "copy"],
)
def test_a_set_that_needs_more_than_git_is_blocked(bench: MigrationBench, changes: Any) -> None:
    write_set(bench, **{"inputsFrom": [{"name": "list"}], "resources": [build_config_map("map")], **changes})

    (cluster,) = bench.migrate().clusters

    blocked = {item.object.partition(".")[0] for item in cluster.findings if item.severity == "blocked"}
    assert (blocked, set(bench.read_specs())) == ({"ResourceSet"}, {"inputs"})
