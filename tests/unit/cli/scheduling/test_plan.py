"""`gitops-ctl plan topology` offline, with a checkout and kubectl output."""

import json
import subprocess
from copy import deepcopy
from pathlib import Path

import pytest
import yaml

from gitops_ctl.cli.main import run
from gitops_ctl.clusters.scheduling.queues.model import PHASE, USED_CONSENT
from tests.support.clusters.scheduling.objects import (
    RACK,
    RACKED,
    REGION,
    ZONE,
    ZONED,
    ZONED_FLAVOR,
    applied,
    as_json,
    as_list,
    feature,
    flavors,
    local_queue,
    nodes,
    owned,
    queue,
    queue_document,
    snapshot,
    source,
    workload,
)

pytestmark = pytest.mark.ci

HALL = {"region": "north", "zone": "hall7"}
LIVE = {
    "nodes": tuple(nodes("a", "b").values()),
    "flavors": flavors(nodes("a", "b")),
    "queues": (queue(nodes("a", "b"), reserved=2),),
    "workloads": (workload("train-1", queue="pool", flavor=ZONED_FLAVOR), workload("train-2", queue="pool")),
    "sources": (source(REGION, ZONE),),
    "features": (feature("a", **HALL), feature("b", **HALL)),
}


@pytest.fixture(autouse=True)
def _checkout(tmp_path, monkeypatch):
    root = tmp_path / "repo"
    root.mkdir()
    subprocess.run(["git", "init", "-q", str(root)], check=True)
    monkeypatch.chdir(root)
    monkeypatch.delenv("KUBECONFIG", raising=False)


def committed(*trees, levels=(REGION, ZONE, RACK), racks=True):
    """Write the checkout: source, snapshot, queue and any extra documents."""
    described = {name: {**HALL, **({"rack": f"r-{name}"} if racks else {})} for name in ("a", "b")}
    text = snapshot("hall-7/2", described)
    block = "".join(f"    {line}\n" for line in text["data"]["snapshot.yaml"].splitlines())
    Path("snapshot.yaml").write_text(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: hall, namespace: gpustack-system}\n"
        f"data:\n  snapshot.yaml: |\n{block}"
    )
    documents = (source(*levels, live=False), queue_document(), *trees)
    Path("hall.yaml").write_text(yaml.safe_dump_all(documents))


def given(tmp_path, form=as_list, **more):
    """Return the command-line options for a cluster in files."""
    result = []
    for name, items in {**LIVE, **more}.items():
        file = tmp_path / f"{name}.yaml"
        file.write_text(form(items))
        result += [f"--{name}", str(file)]
    return result


@pytest.mark.parametrize("form", [as_list, as_json])
def test_a_new_level_names_nodes_flavors_the_drain_and_who_is_evicted(tmp_path, capsys, form):
    committed()
    assert run(["plan", "topology", *given(tmp_path, form)]) == 2
    reported = capsys.readouterr().out
    assert f"{ZONED} -> {RACKED}" in reported
    assert "gitops-ctl.dev/allow-drain: sha256:" in reported
    assert "default/train-1" in reported
    assert (
        "2 Nodes would change profile; 1 flavor would be created and 1 deleted; 1 queue would drain; "
        "2 Workloads would be evicted." in reported
    )


def test_a_consent_in_the_document_is_seen(tmp_path, capsys):
    committed()
    assert run(["plan", "topology", "-o", "json", *given(tmp_path)]) == 2
    (before,) = json.loads(capsys.readouterr().out)["queues"]
    assert before["isConsented"] is False
    agreed = queue_document()
    agreed["metadata"] |= {"annotations": {"gitops-ctl.dev/allow-drain": before["digest"]}}
    Path("hall.yaml").write_text(yaml.safe_dump_all((source(REGION, ZONE, RACK, live=False), agreed)))
    assert run(["plan", "topology", *given(tmp_path)]) == 2
    assert "consent is given" in capsys.readouterr().out


def test_a_running_drain_asks_for_no_second_consent(tmp_path, capsys):
    committed()
    (queue,) = deepcopy(LIVE["queues"])
    queue["metadata"].setdefault("annotations", {}).update({PHASE: "draining", USED_CONSENT: "sha256:" + "a" * 64})

    assert run(["plan", "topology", *given(tmp_path, queues=[queue])]) == 2
    (row,) = (line for line in capsys.readouterr().out.splitlines() if line.startswith("ClusterQueue"))
    assert (row.split()[2], "sha256:" in row) == ("drain", False)


def test_json_has_all_of_it(tmp_path, capsys):
    committed()
    assert run(["plan", "topology", "-o", "json", *given(tmp_path)]) == 2
    result = json.loads(capsys.readouterr().out)
    assert result["kind"] == "TopologyPlan"
    assert result["nodes"] == [{"name": name, "before": ZONED, "after": RACKED} for name in ("a", "b")]
    assert result["profiles"][RACKED] == [REGION, ZONE, RACK, "kubernetes.io/hostname"]
    assert [(item["name"], item["fate"], item["busy"]) for item in result["queues"]] == [
        ("pool", "drain", [ZONED_FLAVOR])
    ]
    assert [item["workload"] for item in result["evicted"]] == ["default/train-1", "default/train-2"]


def test_the_documents_as_they_are_change_nothing(tmp_path, capsys):
    committed(levels=(REGION, ZONE), racks=False)
    assert run(["plan", "topology", *given(tmp_path)]) == 0
    assert "Nothing would change." in capsys.readouterr().out


def rewritten(old, new):
    """Replace the first occurrence of a string in the checkout's snapshot."""
    Path("snapshot.yaml").write_text(Path("snapshot.yaml").read_text().replace(old, new, 1))


def test_a_node_that_moves_has_a_row(tmp_path, capsys):
    committed(levels=(REGION, ZONE), racks=False)
    rewritten("hall7", "hall8")
    assert run(["plan", "topology", *given(tmp_path)]) == 2
    reported = capsys.readouterr().out
    assert f"Node a labels {ZONE}: hall7 -> hall8" in " ".join(reported.split())
    assert "1 Node would be relabelled; 0 Nodes would change profile" in reported
    assert run(["plan", "topology", "-o", "json", *given(tmp_path)]) == 2
    assert json.loads(capsys.readouterr().out)["labels"] == [
        {"node": "a", "key": ZONE, "before": "hall7", "after": "hall8"}
    ]
    assert run(["plan", "topology", "-o", "name", *given(tmp_path)]) == 2
    assert capsys.readouterr().out.split() == ["a"]


def test_a_move_is_not_hidden_behind_a_new_level(tmp_path, capsys):
    committed()
    rewritten("hall7", "hall8")
    assert run(["plan", "topology", *given(tmp_path)]) == 2
    reported = capsys.readouterr().out
    assert f"{ZONE}: hall7 -> hall8" in reported
    assert "1 Node would be relabelled; 2 Nodes would change profile" in reported


def test_a_source_that_would_be_stale_says_what_follows(tmp_path, capsys):
    committed(levels=(REGION, ZONE), racks=False)
    rewritten(" a:", " ghost:")
    assert run(["plan", "topology", *given(tmp_path, sources=(source(REGION, ZONE, sourceKind="ConfigMap"),))]) == 2
    reported = capsys.readouterr().out
    assert "would be Stale, and lose its labels when maxStaleness is over and its flavors are idle; line " in reported
    assert "node ghost does not exist" in reported
    assert "1 source would not be Ready" in reported


def test_a_snapshot_that_is_deleted_is_seen_with_the_config_maps(tmp_path, capsys):
    committed(levels=(REGION, ZONE), racks=False)
    Path("snapshot.yaml").unlink()
    standing = (applied(snapshot("hall-7/1", {"a": HALL, "b": HALL})),)
    assert run(["plan", "topology", *given(tmp_path, configmaps=standing)]) == 2
    assert "ConfigMap gpustack-system/hall would not exist" in capsys.readouterr().out


def test_the_last_source_of_a_sync_is_taken_to_stay_until_the_sync_is_named(tmp_path, capsys):
    marks = owned("kueue.x-k8s.io/ClusterQueue", "pool", owner="cluster/team/lab/queues")
    cluster = given(tmp_path, queues=(queue(nodes("a", "b"), reserved=2, marks=marks),))
    assert run(["plan", "topology", *cluster]) == 0
    reported = " ".join(capsys.readouterr().out.split())
    assert "TopologySource hall elsewhere not declared here and assumed to stay" in reported
    assert "ClusterQueue pool elsewhere not declared here and assumed to stay" in reported
    assert run(["plan", "topology", "--sync", "team/lab", *cluster]) == 2
    reported = " ".join(capsys.readouterr().out.split())
    assert "TopologySource hall goes" in reported
    assert "ClusterQueue pool drain" in reported
    assert "NAMESPACE/NAME" in refused("--sync", "lab", *cluster, capsys=capsys)


def test_what_goes_says_that_the_path_is_taken_for_the_whole_of_its_sync(tmp_path, capsys):
    committed(levels=(REGION, ZONE), racks=False)
    Path("inventory").mkdir()
    Path("inventory/source.yaml").write_text(yaml.safe_dump(source(REGION, ZONE, live=False)))
    assert run(["plan", "topology", "inventory", *given(tmp_path)]) == 2
    assert "not declared below PATH, which is assumed to be the whole path of its Sync" in capsys.readouterr().out


def test_nodes_alone_are_enough(tmp_path, capsys):
    committed()
    file = tmp_path / "nodes.yaml"
    file.write_text(as_list(LIVE["nodes"]))
    assert run(["plan", "topology", "-o", "name", "--nodes", str(file)]) == 2
    assert capsys.readouterr().out.split() == ["a", "b"]


def test_a_job_that_requires_a_level_which_its_queue_does_not_have_is_named(tmp_path, capsys):
    annotations = {"kueue.x-k8s.io/podset-required-topology": "topology.gpustack.ai/block"}
    job = {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": "train", "namespace": "default", "labels": {"kueue.x-k8s.io/queue-name": "users"}},
        "spec": {"template": {"metadata": {"annotations": annotations}}},
    }
    committed(local_queue(), job)
    assert run(["plan", "topology", *given(tmp_path)]) == 2
    reported = capsys.readouterr().out
    assert "requires topology.gpustack.ai/block, which no flavor of queue pool would have" in reported
    assert "Job.batch/default/train" in reported


def test_options_of_the_manager_count(tmp_path, capsys):
    committed()
    assert run(["plan", "topology", "--worker-namespace", "elsewhere", *given(tmp_path)]) == 1
    reported = capsys.readouterr().err
    assert "GC1017" in reported
    assert "must be elsewhere" in reported


def test_without_drain_when_no_flavors_a_busy_queue_without_a_pool_is_kept_and_nobody_evicted(tmp_path, capsys):
    committed(levels=(REGION, ZONE), racks=False)
    bare = nodes("a", "b")
    for obj in bare.values():
        del obj["metadata"]["labels"]["gpustack.ai/managed"]
    cluster = given(tmp_path, nodes=tuple(bare.values()))
    assert run(["plan", "topology", *cluster]) == 2
    assert "train-1" in capsys.readouterr().out
    assert run(["plan", "topology", "--no-drain-when-no-flavors", "-o", "json", *cluster]) == 0
    result = json.loads(capsys.readouterr().out)
    assert [(item["fate"], item["after"] == item["before"]) for item in result["queues"]] == [("kept", True)]
    assert result["evicted"] == []
    assert run(["plan", "topology", "--no-drain-when-no-flavors", *cluster]) == 0
    assert "currently 2 Workloads (drain-when-no-flavors)" in capsys.readouterr().out


def refused(*arguments, capsys):
    assert run(["plan", "topology", *arguments]) == 1
    return capsys.readouterr().err


def test_a_document_with_an_error_is_named_with_its_place_and_the_way_to_all_of_them(tmp_path, capsys):
    committed(levels=("kubernetes.io/hostname",))
    reported = refused(*given(tmp_path), capsys=capsys)
    assert "error GC1017 rule" in reported
    assert "hall.yaml:" in reported
    assert "gitops-ctl check" in reported


def test_a_snapshot_with_an_error_is_named_at_its_line(tmp_path, capsys):
    committed(levels=(REGION, ZONE))
    reported = refused(*given(tmp_path), capsys=capsys)
    assert "is not one of spec.levels" in reported
    assert "snapshot.yaml:" in reported


def test_a_wrong_key_passes_neither_the_plan_nor_the_check(tmp_path, capsys):
    committed()
    Path("hall.yaml").write_text(Path("hall.yaml").read_text().replace("snapshot.yaml", "racks.yaml"))
    assert "reads the key racks.yaml" in refused(*given(tmp_path), capsys=capsys)
    assert run(["check"]) == 1
    assert "reads the key racks.yaml" in "".join(capsys.readouterr())


def test_a_file_that_is_no_yaml_hides_nothing(tmp_path, capsys):
    committed()
    Path("broken.yaml").write_text("a: [")
    assert "broken.yaml:2" in refused(*given(tmp_path), capsys=capsys)


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("", "it is empty"),
        ("a: [", "it is not YAML"),
        ('{"a": ', "it is not JSON"),
        ("NAME   STATUS\nn1     Ready\n", "it contains no objects"),
        ("- 1\n", "it contains no objects"),
        ("kind: Pod\nmetadata: {name: x}\n", "it contains Pod, not Node"),
        ("kind: Node\nmetadata: {}\n", "without a name"),
        ("\xff", "it is not UTF-8"),
    ],
)
def test_a_file_that_kubectl_did_not_write_is_one_clear_error(tmp_path, capsys, text, why):
    committed()
    file = tmp_path / "nodes.yaml"
    file.write_bytes(text.encode("latin-1"))
    reported = refused("--nodes", str(file), capsys=capsys)
    assert "error GC9002 usage" in reported
    assert why in reported
    assert str(file) in reported
    assert "kubectl get nodes -o yaml" in reported


def test_files_without_nodes_are_a_mistake(tmp_path, capsys):
    committed()
    file = tmp_path / "queues.yaml"
    file.write_text(as_list(LIVE["queues"]))
    reported = refused("--queues", str(file), capsys=capsys)
    assert "--queues without --nodes" in reported
    assert "add --nodes FILE" in reported


def test_a_file_that_is_not_there_is_a_mistake(capsys):
    assert "does not exist" in refused("--nodes", "nowhere.yaml", capsys=capsys)


def test_a_typed_list_gives_its_kind_to_its_items(tmp_path):
    committed()
    items = [{key: value for key, value in item.items() if key not in ("kind", "apiVersion")} for item in LIVE["nodes"]]
    file = tmp_path / "nodes.json"
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "NodeList", "items": items}))
    assert run(["plan", "topology", "--nodes", str(file)]) == 2


@pytest.mark.parametrize(
    "text",
    ["a: " + "9" * 5000, '{"a":' + "[" * 100_000, "a: !!timestamp x", "kind: Node\nmetadata: &a {name: a, labels: *a}"],
    ids=["long number", "deep", "tag", "circle"],
)
def test_a_file_with_values_that_no_object_has_is_refused_by_name(text, tmp_path, capsys):
    committed()
    (tmp_path / "odd.yaml").write_text(text)
    assert run(["plan", "topology", "--nodes", str(tmp_path / "odd.yaml")]) == 1
    assert "the file for Nodes cannot be used" in capsys.readouterr().err
