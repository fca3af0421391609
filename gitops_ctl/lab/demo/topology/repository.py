"""The repository of `gitops-ctl demo topology`: the example's Node inventory and queues for one data center hall."""

from typing import Final

from gitops_ctl.lab.demo.repository import DemoRepository, Team, build_apply_rule, build_watch_rule, read_example

DIRECTORY: Final = "clusters/hall"
SOURCE_FILE: Final = f"{DIRECTORY}/inventory/source.yaml"
SNAPSHOT_FILE: Final = f"{DIRECTORY}/inventory/hall-7.yaml"
QUEUE_FILE: Final = f"{DIRECTORY}/scheduling/queue.yaml"
TEAM: Final = Team(
    "team-scheduling",
    "hall",
    DIRECTORY,
    rbac_rules={
        "": (
            build_apply_rule("", "namespaces", names=("training",)),
            build_apply_rule("worker.gpustack.ai", "topologysources"),
            build_apply_rule("kueue.x-k8s.io", "clusterqueues"),
            build_apply_rule("nfd.k8s-sigs.io", "nodefeaturerules"),
        ),
        "gpustack-system": (build_apply_rule("", "configmaps"),),
        "training": (
            build_apply_rule("kueue.x-k8s.io", "localqueues"),
            build_apply_rule("gitops-ctl.dev", "modeldeployments"),
        ),
    },
    watch_rules=(
        build_watch_rule("kueue.x-k8s.io", "localqueues"),
        build_watch_rule("nfd.k8s-sigs.io", "nodefeaturerules"),
    ),
)
NODES: Final = ("gpu-n01", "gpu-n02", "gpu-n03", "gpu-n04")
_RULE: Final = "topology/machine-types.yaml"
_RACKS: Final = {"gpu-n01": "a1", "gpu-n02": "a2", "gpu-n03": "b1", "gpu-n04": "b2"}
_ZONE_LEVEL: Final = "    - topology.gpustack.ai/zone\n"


def write_hall(repository: DemoRepository) -> None:
    """Write the example's Node inventory and queues, and the NodeFeatureRule for machine types, into the checkout."""
    repository.copy(DIRECTORY)
    repository.write(f"{DIRECTORY}/inventory/machine-types.yaml", read_example(_RULE))


def add_racks(source: str, snapshot: str) -> tuple[str, str]:
    """Return the YAML texts of the TopologySource and its snapshot, with a rack level and each Node's rack added."""
    wider = source.replace(_ZONE_LEVEL, f"{_ZONE_LEVEL}    - topology.gpustack.ai/rack\n")
    lines = [_add_rack(line) for line in snapshot.replace("hall-7/1", "hall-7/2").splitlines(keepends=True)]
    return wider, "".join(lines)


def _add_rack(line: str) -> str:
    name = line.strip().partition(":")[0]
    return line.replace("}", f", topology.gpustack.ai/rack: {_RACKS[name]}}}") if name in _RACKS else line
