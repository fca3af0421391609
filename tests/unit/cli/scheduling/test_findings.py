"""The findings of `gitops-ctl diff` that need live Nodes: unknown Nodes, zones, the drop guard and conflicts."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.cli.commands.diff import build_diff_result, format_details
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.sources.node_features import feature_name
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.documents.loader import load
from gitops_ctl.sync.explain.model import CheckoutComparison, LiveDiagnostic
from gitops_ctl.workflows.checkout.topology import evaluate_sources

RACK, ZONE = "topology.gpustack.ai/rack", "topology.kubernetes.io/zone"
SOURCE = f"""\
apiVersion: worker.gpustack.ai/v1alpha1
kind: TopologySource
metadata: {{name: hall-7}}
spec:
  nodeSelector: {{}}
  levels: [{ZONE}, {RACK}]
  configMap:
    configMapRef: {{namespace: gpustack-system, name: hall-7}}
    key: snapshot.yaml
    maxStaleness: 1h
"""
NOW = datetime(2026, 11, 30, 8, tzinfo=UTC)


def snapshot(*nodes, zone="z1"):
    lines = "".join(f"      {node}: {{{ZONE}: {zone}, {RACK}: r1}}\n" for node in nodes)
    return (
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: hall-7, namespace: gpustack-system}\ndata:\n"
        "  snapshot.yaml: |\n    apiVersion: topology.gpustack.ai/v1alpha1\n    revision: r1\n"
        f"    nodes:{' {}' if not nodes else ''}\n{lines}"
    )


def reported(*texts, nodes=("n1",), live=(), features=(), options=None):
    documents = [
        document for place, text in enumerate(texts) for document in load(text.encode(), file=f"{place}.yaml").documents
    ]
    result = evaluate_sources(
        documents,
        nodes={name: {ZONE: "z1"} for name in nodes},
        live={obj["metadata"]["name"]: obj for obj in live},
        features=features,
        options=options or SchedulingOptions(),
        namespace="",
        now=NOW,
    )
    return [(item.object.name, item.reason, item.message) for item in result]


def test_what_passes_is_not_reported():
    assert reported(SOURCE, snapshot("n1")) == []


@pytest.mark.parametrize(
    ("text", "rule"),
    [(snapshot("n1", "gone"), "node gone does not exist"), (snapshot("n1", zone="z2"), "=z2 does not match node n1")],
    ids=["unknown-node", "other-zone"],
)
def test_rules_that_need_nodes_are_reported_at_the_source(text, rule):
    ((name, reason, message),) = reported(SOURCE, text)
    assert (name, reason) == ("hall-7", "SnapshotInvalid")
    assert rule in message


def test_a_large_removal_is_reported_with_the_digest_that_agrees_to_it():
    stored = {"apiVersion": "worker.gpustack.ai/v1alpha1", "kind": "TopologySource"}
    stored |= {
        "metadata": {"name": "hall-7", "uid": "7f1c"},
        "spec": load(SOURCE.encode(), file="a").documents[0].tree["spec"],
    }
    nodes = [f"n{number}" for number in range(8)]
    features = [
        {
            "metadata": {
                "name": feature_name("7f1c", node),
                "labels": {"nfd.node.kubernetes.io/node-name": node, "topology.gpustack.ai/source-uid": "7f1c"},
            }
        }
        for node in nodes
    ]
    given = {"nodes": nodes, "live": [stored], "features": features}
    ((_, reason, message),) = reported(SOURCE, snapshot("n0"), **given)
    assert reason == "SnapshotInvalid"
    assert "would remove 7 of 8 NodeFeatures" in message
    digest = message.partition("allow-node-drop: ")[2].partition(";")[0]
    agreed = SOURCE.replace(
        "{name: hall-7}\nspec", f'{{name: hall-7, annotations: {{gitops-ctl.dev/allow-node-drop: "{digest}"}}}}\nspec'
    )
    assert reported(agreed, snapshot("n0"), **given) == []
    assert reported(SOURCE, snapshot("n0"), options=SchedulingOptions.upstream_defaults(), **given) == []


def test_a_conflict_with_a_source_of_the_cluster_is_reported():
    spec = load(SOURCE.encode(), file="a").documents[0].tree["spec"]
    other = {"kind": "TopologySource", "metadata": {"name": "other", "uid": "90ce"}, "spec": spec}
    assert reported(SOURCE, snapshot("n1"), live=[other]) == [
        ("hall-7", "OverlappingSources", "other sources write to the same Nodes: other")
    ]


def test_what_a_document_error_holds_already_is_not_evaluated_again():
    assert reported(SOURCE.replace(RACK, "kubernetes.io/hostname"), snapshot("gone")) == []
    assert reported(SOURCE, snapshot("gone").replace("revision: r1", 'revision: " "')) == []
    assert reported(SOURCE) == []


def test_a_finding_is_shown_with_its_place_and_holds_nothing():
    source = ObjectId("worker.gpustack.ai", "TopologySource", "", "hall-7")
    result = CheckoutComparison(
        NamespacedName("team-a", "fabric"),
        (),
        findings=(LiveDiagnostic(source, "a.yaml", 3, "SnapshotInvalid", "unknown Node"),),
    )
    assert "TopologySource.worker.gpustack.ai/hall-7 (a.yaml:3) would be SnapshotInvalid: unknown Node" in [
        *format_details(result)
    ]
    assert build_diff_result(result).data["findings"] == [
        {"object": str(source), "file": "a.yaml", "line": 3, "reason": "SnapshotInvalid", "message": "unknown Node"}
    ]
    assert result.exit_code == 0
