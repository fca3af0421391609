"""The documents of a first import, and what a second one changes and keeps."""

import pytest

from gitops_ctl.clusters.scheduling.explain.forecast import LiveCluster
from gitops_ctl.clusters.scheduling.explain.live_cluster import by_name
from gitops_ctl.clusters.scheduling.flavors.tolerations import TOLERATE_TAINTS
from gitops_ctl.clusters.scheduling.importing.cluster import require_no_takeover, require_same_cluster
from gitops_ctl.clusters.scheduling.importing.documents import TopologyFiles
from gitops_ctl.clusters.scheduling.importing.model import ListedHost, RackList
from gitops_ctl.clusters.scheduling.importing.planner import ImportChoices, plan_import, require_usable_nodes
from gitops_ctl.clusters.scheduling.names import is_label_value
from gitops_ctl.core.errors import BlockedError, Refused
from tests.support.clusters.scheduling.gpu_nodes import GPU_TAINT, build_node

NODES = [build_node(f"n{number}") for number in range(1, 5)]


@pytest.fixture
def files():
    return TopologyFiles({}, path="", worker_namespace="gpustack-system")


def run(files, text="", nodes=NODES, **choices):
    """Import a list such as `n1=b1/r1, n2=b1/r2`. The place of a host is its name."""
    pairs = [item.split("=") for item in text.split(", ") if item]
    hosts = tuple(ListedHost(name, tuple(location.split("/")), name) for name, location in pairs)
    racks = RackList(("block", "rack")[-len(hosts[0].location) :], hosts) if hosts else None
    return plan_import(by_name(nodes), ImportChoices(racks=racks, **choices), files)


def read_racks(files):
    return {name: location[-1] for name, location in files.read_layout().nodes.items()}


def list_named(plan):
    return [note.rpartition(": ")[2] for note in plan.notes]


def test_nodes_that_are_missing_on_either_side_are_named(files):
    plan = run(files, "n1=01, n2=no, n3=1e3, login=01")
    assert read_racks(files) == {"n1": "01", "n2": "no", "n3": "1e3"}
    assert list_named(plan) == ["login", "n4"]


def test_either_side_may_omit_the_domain(files):
    nodes = [
        *map(build_node, ("a.example.net", "b", "c.example.net")),
        build_node("i-1", {"kubernetes.io/hostname": "d-1"}),
    ]
    run(files, "A=r1, b.example.net=r2, c.example.org=r3, d_1=r4", nodes)
    assert read_racks(files) == {"a.example.net": "r1", "b": "r2", "i-1": "r4"}


@pytest.mark.parametrize(
    ("text", "place"), [("a=r1", "a"), ("n1=r1, N1=r2", "N1"), ("n1=Rack 1, n2=rack-1", "n2"), ("x=r1", "x")]
)
def test_an_ambiguous_or_foreign_list_is_refused(files, text, place):
    with pytest.raises(Refused) as caught:
        run(files, text, [*NODES, build_node("a.example.net"), build_node("a.example.org")])
    assert caught.value.subject == place
    assert files.contents == {}


def test_the_same_rack_name_in_two_blocks_gives_two_racks_that_keep_their_values(files):
    run(files, "n1=b1/r1, n2=b2/r1, n3=b2/r2")
    run(files, "n1=b1/r1, n4=b1/r2")
    assert read_racks(files) == {"n1": "b1.r1", "n2": "b2.r1", "n3": "r2", "n4": "b1.r2"}


def test_any_name_becomes_a_label_value_of_its_own(files):
    run(files, f"n1=东1, n2=西1, n3={'r' * 70}a, n4={'r' * 70}b")
    assert len(set(filter(is_label_value, read_racks(files).values()))) == 4


def test_a_second_import_moves_adds_and_removes_nodes_and_keeps_all_edits(files):
    run(files, "n1=r1, n2=r1, n3=r2")
    edits = {
        "source.yaml": (b"24h", b"2h  # short"),
        "snapshot.yaml": (b"r2}", "r2}  # Süd".encode()),
        "queue-gpu.yaml": (b"  namespaceSelector", b"  cohortName: all\n  namespaceSelector"),
    }
    files.contents = {name: b"# ours\n" + data.replace(*edits[name]) for name, data in files.contents.items()}
    before = dict(files.contents)
    run(files)
    run(files, "n1=r1, n2=r1, n3=r2")
    assert files.contents == before

    plan = run(files, "n3=r3, n4=r3", NODES[1:])
    assert read_racks(files) == {"n2": "r1", "n3": "r3", "n4": "r3"}
    assert list_named(plan) == ["n2", "n1"]

    run(files, "n2=b/r1, n3=b/r2", NODES[1:3])
    assert files.read_layout().nodes == {"n2": ("b", "r1"), "n3": ("b", "r2")}
    for name, (_, edit) in edits.items():
        assert files.contents[name].startswith(b"# ours\n")
        assert edit in files.contents[name]


def test_new_levels_need_every_node_of_the_snapshot(files):
    run(files, "n1=r1, n2=r1")
    with pytest.raises(Refused, match="n2"):
        run(files, "n1=b1/r1")


@pytest.mark.parametrize(
    ("prefix", "names"),
    [
        ("fabric.topograph.run/tier-", "2 1 0"),
        ("network.topology.nvidia.com/", "core spine leaf"),
        ("network.topology.nvidia.com/", "datacenter spine block"),
        ("cloud.google.com/gce-topology-", "block subblock host"),
        ("topology.k8s.aws/network-node-layer-", "1 2 3"),
        ("oci.oraclecloud.com/rdma.", "hpc_island_id network_block_id local_block_id"),
        ("example.net/", "block rack"),
        ("topology.kubernetes.io/", "region zone"),
    ],
)
def test_known_labels_are_read_in_place(files, prefix, names):
    levels = [prefix + name for name in names.split()]
    plan = run(
        files, nodes=[build_node("n1", dict.fromkeys(levels, "a")), build_node("n2", {levels[-1]: "no-topology"})]
    )
    assert files.get_source_spec()["levels"] == levels
    assert sorted(files.contents) == ["queue-gpu.yaml", "source.yaml"]
    assert list_named(plan) == ["n2"]


def test_labels_with_one_rack_name_in_two_blocks_are_copied_into_a_snapshot(files):
    nodes = [build_node(f"n{number}", {"block": f"b{number}", "rack": "r1"}) for number in (1, 2)]
    run(files, nodes=nodes[:1])
    run(files, nodes=nodes)
    assert read_racks(files) == {"n1": "b1.r1", "n2": "b2.r1"}
    assert "nodeLabels" not in files.get_source_spec()


def test_only_the_gpu_taint_is_tolerated_and_another_is_named(files):
    plan = run(files, "n1=r1", [build_node("n1", taints=[GPU_TAINT, {"key": "broken", "effect": "NoSchedule"}])])
    (queue,) = files.list_documents("ClusterQueue")
    assert queue.tree["metadata"]["annotations"] == {TOLERATE_TAINTS: "nvidia.com/gpu:NoSchedule"}
    assert ["broken:NoSchedule" in note for note in plan.notes] == [True]


def test_listed_cpu_nodes_get_a_queue_but_the_control_plane_does_not(files):
    nodes = [
        NODES[0],
        build_node("c1", gpus=0),
        build_node("cp", {"node-role.kubernetes.io/control-plane": ""}, gpus=0),
    ]
    plan = run(files, "n1=r1, c1=r1", nodes, job_namespaces=["ml"], queue_prefix="hall-")
    assert list(plan.nodes) == ["n1", "c1"]
    assert [(item.id.namespace, item.id.name) for item in files.list_documents("LocalQueue")] == [
        ("ml", "hall-cpu"),
        ("ml", "hall-gpu"),
    ]


@pytest.mark.parametrize(
    "objects",
    [
        {"queues": ({"metadata": {"name": "gpu"}},)},
        {"local_queues": ({"metadata": {"name": "gpu", "namespace": "default"}},)},
        {"sources": ({"metadata": {"name": "gpu"}, "spec": {"nodeSelector": {}}},)},
    ],
)
def test_the_queues_and_nodes_of_others_are_not_taken_over(files, objects):
    plan = run(files, "n1=r1")
    with pytest.raises(Refused, match="gpu"):
        require_no_takeover(LiveCluster(by_name(NODES), **objects), plan, files, sync=("scheduling", "topology"))


def test_the_snapshot_of_another_cluster_is_not_rewritten(files):
    run(files, "n1=r1")
    require_same_cluster(LiveCluster(by_name(NODES)), files)
    with pytest.raises(Refused):
        require_same_cluster(LiveCluster(by_name(NODES[1:])), files)


def test_a_label_of_one_odd_node_is_no_level(files):
    nodes = [build_node(f"n{n}", {"rack": "r1"} | ({} if n else {"row": "a"})) for n in range(4)]
    assert run(files, nodes=nodes).layout.levels == ("rack",)


def test_nodes_without_a_zone_do_not_join_the_racks_of_two_zones(files):
    zones = [{"topology.kubernetes.io/zone": "a"}, {"topology.kubernetes.io/zone": "b"}, {}, {}]
    run(files, nodes=[build_node(f"n{n}", {"rack": "r1"} | zone) for n, zone in enumerate(zones)])
    assert read_racks(files) == {"n0": "a.r1", "n1": "b.r1"}


def test_the_suggested_level_has_room_for_two_nodes(files):
    assert run(files, "n1=b/r1, n2=b/r2").layout.find_shared_level() == "topology.gpustack.ai/block"


@pytest.mark.parametrize(
    ("change", "suggests_toleration"),
    [
        ({"spec": {"taints": [{"key": "sku", "effect": "NoSchedule"}]}}, True),
        ({"spec": {"taints": [{"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}]}}, False),
        ({"status": {"allocatable": {"cpu": "8", "nvidia.com/gpu": "0"}}}, False),
        ({"status": {"allocatable": {"cpu": "8", "vpc.amazonaws.com/efa": "4"}}}, False),
    ],
)
def test_a_queue_without_a_usable_node_is_not_called_ready(files, change, suggests_toleration):
    require_usable_nodes(run(files, "n1=r1", [NODES[0] | change, NODES[1]]), files)
    with pytest.raises(BlockedError) as caught:
        require_usable_nodes(run(files, "n1=r1", [NODES[0] | change]), files)
    assert (TOLERATE_TAINTS in caught.value.hint) == suggests_toleration


def test_names_that_differ_only_in_leading_zeros_are_pointed_out(files):
    assert list_named(run(files, "n1=r1, n2=r01, n03=r1"))[:2] == ["n03", "r1, r01"]
