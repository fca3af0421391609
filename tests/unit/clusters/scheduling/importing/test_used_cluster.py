"""An import into a cluster that has queues, several kinds of Nodes, and labels for its fabric."""

import pytest

from gitops_ctl.clusters.scheduling.explain.forecast import LiveCluster
from gitops_ctl.clusters.scheduling.explain.live_cluster import by_name
from gitops_ctl.clusters.scheduling.importing.cluster import require_no_overlap
from gitops_ctl.clusters.scheduling.importing.documents import POOL_LABELS, TopologyFiles
from gitops_ctl.clusters.scheduling.importing.planner import ImportChoices, plan_import, require_usable_nodes
from gitops_ctl.core.errors import BlockedError, Refused
from tests.support.clusters.scheduling.gpu_nodes import build_node
from tests.support.clusters.scheduling.kueue import cluster_queue, flavor

RACK = "example.net/rack"
DOMAIN = "accelerator.topograph.run/domain"
TIERS = ("fabric.topograph.run/tier-1", "fabric.topograph.run/tier-0")
GPUS = [build_node(name, {RACK: "r1"}) for name in ("gpu1", "gpu2")]
HEAD = build_node("head", {RACK: "r1"}, gpus=0)
PRESENT = {"nvidia.com/gpu.present": "true"}


@pytest.fixture
def files():
    return TopologyFiles({}, path="", worker_namespace="gpustack-system")


def run(files, nodes, **choices):
    return plan_import(by_name(nodes), ImportChoices(**choices), files)


def list_named(plan):
    return [note.rpartition(": ")[2] for note in plan.notes]


def read_pools(files):
    return {queue.id.name: queue.tree["metadata"]["labels"] for queue in files.list_documents("ClusterQueue")}


def build_queue(resource="nvidia.com/gpu", quota=16, *, used=0, **spec):
    resources = [{"name": resource, "nominalQuota": quota}]
    groups = [{"coveredResources": [resource], "flavors": [{"name": "h100", "resources": resources}]}]
    status = {"flavorsUsage": [{"name": "h100", "resources": [{"name": resource, "total": used}]}]}
    return {**cluster_queue("research", {}, resourceGroups=groups, **spec), "status": status}


@pytest.mark.parametrize(
    ("queue", "theirs"),
    [
        (build_queue(), flavor("h100", PRESENT, levels="hall")),
        (build_queue("cpu"), flavor("h100", PRESENT, levels="hall")),
        (build_queue(), flavor("h100", {})),
        (build_queue(quota=0, cohortName="all"), flavor("h100", PRESENT)),
        (build_queue(used=8, stopPolicy="Hold"), flavor("h100", PRESENT)),
    ],
)
def test_nodes_that_another_queue_gives_out_are_refused(files, queue, theirs):
    with pytest.raises(Refused, match="research"):
        require_no_overlap(LiveCluster({}, queues=(queue,), flavors=(theirs,)), run(files, GPUS))


@pytest.mark.parametrize(
    ("queue", "theirs"),
    [
        (build_queue(), flavor("h100", {RACK: "r2"}, levels="hall")),
        (build_queue("cpu"), flavor("h100", {})),
        (build_queue(stopPolicy="Hold"), flavor("h100", PRESENT, levels="hall")),
    ],
)
def test_a_queue_of_other_nodes_of_mere_cpus_or_on_hold_does_not_stop_the_import(files, queue, theirs):
    plan = run(files, GPUS)
    require_no_overlap(LiveCluster({}, queues=(queue,), flavors=(theirs,)), plan)
    assert plan.nodes.keys() == {"gpu1", "gpu2"}


@pytest.mark.parametrize(
    ("domains", "levels", "named"),
    [
        ("aabbccdd", (*TIERS, DOMAIN), []),
        ("aaaabbbb", (*TIERS, DOMAIN), []),
        ("abababab", TIERS, [DOMAIN]),
        ("aabbcc--", TIERS, [DOMAIN]),
    ],
)
def test_nvlink_domains_become_a_level_if_they_fit_the_tree_and_are_else_named(files, domains, levels, named):
    nodes = [
        build_node(f"n{index}", {TIERS[0]: "spine", TIERS[1]: f"leaf{index // 4}", DOMAIN: domain.strip("-")})
        for index, domain in enumerate(domains)
    ]
    plan = run(files, nodes)
    assert (plan.layout.levels, list_named(plan)) == (levels, named)


def test_an_nvlink_domain_over_several_leaves_is_the_coarser_level(files):
    nodes = [
        build_node(f"n{index}", {TIERS[0]: "spine", TIERS[1]: f"leaf{index}", DOMAIN: f"d{index // 2}"})
        for index in range(4)
    ]
    assert run(files, nodes).layout.levels == (TIERS[0], DOMAIN, TIERS[1])


def test_the_fabric_labels_of_an_unknown_cloud_are_named(files):
    labels = {"topology.kubernetes.io/zone": "a", "ib.example.net/fabric": "f1", "example.net/image": "12"}
    nodes = [build_node(f"n{index}", {**labels, "example.net/island": f"i{index // 2}"}) for index in range(4)]
    assert list_named(run(files, nodes)) == ["ib.example.net/fabric, example.net/island"]


def test_the_gpus_of_other_makers_are_selected_and_get_the_gpu_queue(files):
    amd = build_node("amd1", {RACK: "r1"}, gpus=0)
    amd["status"]["allocatable"]["amd.com/gpu"] = "8"
    plan = run(files, [*GPUS, amd])
    assert (list_named(plan), read_pools(files)) == (["amd1"], {"gpu": POOL_LABELS["all"]})


def test_cpu_nodes_are_named_and_join_the_gpu_queue_once_they_are_selected(files):
    assert list_named(run(files, [*GPUS, HEAD])) == ["head"]
    assert read_pools(files) == {"gpu": POOL_LABELS["gpu"]}

    assert list_named(run(files, [*GPUS, HEAD], selector={})) == []
    assert read_pools(files) == {"gpu": POOL_LABELS["all"], "cpu": POOL_LABELS["cpu"]}


def test_an_import_does_not_end_well_if_all_gpu_nodes_are_cordoned(files):
    nodes = [HEAD, *({**node, "spec": {"unschedulable": True}} for node in GPUS)]
    with pytest.raises(BlockedError, match="queue gpu"):
        require_usable_nodes(run(files, nodes, selector={}), files)
