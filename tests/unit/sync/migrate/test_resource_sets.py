"""A ResourceSet of the Flux Operator whose inputs are in Git becomes manifests and a Sync."""

from typing import Any

import pytest
import yaml

from tests.support.sync.migrate.checkouts import (
    MigrateHarness,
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


def write_set(harness: MigrateHarness, *, provider: str = "Static", **spec: Any) -> None:
    values = {"type": provider, "defaultValues": {"apps": ["First App", "second"]}}
    labels = {"labels": {"use": "apps"}}
    harness.write(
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


def read_objects(harness: MigrateHarness) -> dict[str, Any]:
    text = (harness.root / harness.read_specs()["shop-apps-set"]["path"] / "objects.yaml").read_text()
    return {obj["metadata"]["name"]: obj["data"] for obj in yaml.safe_load_all(text)}


def test_a_template_is_filled_from_a_provider_that_another_kustomization_applies(harness: MigrateHarness) -> None:
    dependency = {"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization", "name": "inputs"}
    write_set(
        harness,
        inputsFrom=[{"selector": {"matchLabels": {"use": "apps"}}}],
        resourcesTemplate=TEMPLATE,
        dependsOn=[{**dependency, "namespace": "flux-system", "ready": True}],
    )

    (cluster,) = harness.migrate().clusters

    data = {"text": "{{ inputs }} {list}", "list": "- First App\n- second\n"}
    assert read_objects(harness) == {"first-app": data, "second": data}
    spec = harness.read_specs()["shop-apps-set"]
    assert (spec["dependsOn"], spec["takeOverFrom"]) == (["inputs"], ["flux-operator"])
    assert [item.severity for item in cluster.findings] == ["todo"]
    assert {item.action for item in harness.migrate().files} == {"same"}


def test_resources_keep_their_types_the_first_of_a_name_wins_and_releases_are_migrated(harness: MigrateHarness) -> None:
    switch = {"annotations": {"fluxcd.controlplane.io/reconcile": "<< inputs.mode >>"}}
    resources = [
        build_config_map("shared", data={"first": "<< inputs.size | quote >>"}),
        build_config_map("<< inputs.name >>", metadata=switch),
        *build_release("<< inputs.name >>", values={"size": "<< inputs.size >>"}),
    ]
    inputs = [{"name": "a", "size": 1, "mode": "enabled"}, {"name": "b", "size": 2, "mode": "disabled"}]
    write_set(harness, inputs=inputs, resources=resources)

    harness.migrate()

    assert read_objects(harness) == {"shared": {"first": "1"}, "a": {"key": "value"}}
    assert harness.read_specs()["shop-b-chart"]["render"]["helm"]["values"] == {"size": 2}


def test_an_integer_stays_an_integer_and_text_stays_text(harness: MigrateHarness) -> None:
    data = {"size": 'x<< inputs.size >>-<< printf "%d" (first inputs.ports) >>', "text": "<< inputs.text | quote >>"}
    inputs = [{"size": 10_000_000, "ports": [2], "text": '}} "ä😀" \\', "empty": {}, "none": None}]
    write_set(harness, inputs=inputs, resources=[build_config_map("map", data=data)])

    harness.migrate()

    assert read_objects(harness) == {"map": {"size": "x10000000-2", "text": inputs[0]["text"]}}


def test_the_comparison_does_not_call_a_set_equal(harness: MigrateHarness) -> None:
    write_set(harness, resources=[build_config_map("map")])
    assert {verdict for verdict, name, _ in compare_checkout(harness.root, sources={}) if "Set" in name} == {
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
def test_a_set_that_needs_more_than_git_is_blocked(harness: MigrateHarness, changes: Any) -> None:
    write_set(harness, **{"inputsFrom": [{"name": "list"}], "resources": [build_config_map("map")], **changes})

    (cluster,) = harness.migrate().clusters

    blocked = {item.object.partition(".")[0] for item in cluster.findings if item.severity == "blocked"}
    assert (blocked, set(harness.read_specs())) == ({"ResourceSet"}, {"inputs"})
