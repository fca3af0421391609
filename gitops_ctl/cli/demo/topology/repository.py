"""The repository of `gitops-ctl demo topology`: the example's hall of Nodes, and who may apply it."""

from typing import Final

from gitops_ctl.cli.demo.repository import Repository, Team, example_text, may_apply, may_watch

FOLDER: Final = "clusters/hall"
SOURCE_FILE: Final = f"{FOLDER}/inventory/source.yaml"
SNAPSHOT_FILE: Final = f"{FOLDER}/inventory/hall-7.yaml"
TEAM: Final = Team(
    "team-scheduling",
    "hall",
    FOLDER,
    rights={
        "": (
            may_apply("", "namespaces", names=("training",)),
            may_apply("worker.gpustack.ai", "topologysources"),
            may_apply("kueue.x-k8s.io", "clusterqueues"),
            may_apply("nfd.k8s-sigs.io", "nodefeaturerules"),
        ),
        "gpustack-system": (may_apply("", "configmaps"),),
        "training": (may_apply("kueue.x-k8s.io", "localqueues"),),
    },
    watched=(may_watch("kueue.x-k8s.io", "localqueues"), may_watch("nfd.k8s-sigs.io", "nodefeaturerules")),
)
NODES: Final = ("gpu-n01", "gpu-n02", "gpu-n03", "gpu-n04")
_RULE: Final = "topology/machine-types.yaml"
_RACKS: Final = {"gpu-n01": "a1", "gpu-n02": "a2", "gpu-n03": "b1", "gpu-n04": "b2"}
_ZONE_LEVEL: Final = "    - topology.gpustack.ai/zone\n"


def write_hall(repository: Repository) -> None:
    """The hall, and the rule that names its types of machines."""
    repository.copy(FOLDER)
    repository.write(f"{FOLDER}/inventory/machine-types.yaml", example_text(_RULE))


def with_racks(source: str, snapshot: str) -> tuple[str, str]:
    """Both documents with one level more: which rack each Node stands in."""
    wider = source.replace(_ZONE_LEVEL, f"{_ZONE_LEVEL}    - topology.gpustack.ai/rack\n")
    lines = [_in_rack(line) for line in snapshot.replace("hall-7/1", "hall-7/2").splitlines(keepends=True)]
    return wider, "".join(lines)


def _in_rack(line: str) -> str:
    name = line.strip().partition(":")[0]
    return line.replace("}", f", topology.gpustack.ai/rack: {_RACKS[name]}}}") if name in _RACKS else line
