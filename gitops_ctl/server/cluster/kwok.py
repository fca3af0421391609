"""Simulate Nodes with kwok, which reports them as ready and their Pods as running.

kwok manages only Nodes with its annotation, so it never touches the Node of a device.
"""

from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.programs.builder import ProgramBuilder
from gitops_ctl.server.programs.manifests import ModuleFiles, fetch_module_files
from gitops_ctl.server.programs.recipes import KWOK

MAX_NODES_WITHOUT_KWOK = 16
"""Up to this many Nodes the simulated kubelet is enough, and kwok need not be compiled."""

_ANNOTATION = "kwok.x-k8s.io/node"
_VALUE = "fake"

# The heartbeat stage renews the Node's Lease, which a real controller-manager requires.
STAGES = ModuleFiles(
    directory=KWOK.directory,
    module=KWOK.module,
    version=KWOK.version,
    patterns=(
        "kustomize/stage/node/fast/*.yaml",
        "kustomize/stage/node/heartbeat-with-lease/*.yaml",
        "kustomize/stage/pod/fast/*.yaml",
    ),
)


@dataclass(frozen=True, slots=True)
class Kwok:
    """The kwok executable and its stage files."""

    program: Path
    stages: tuple[Path, ...]


async def find_kwok(*, progress: ProgressDisplay) -> Kwok:
    """Return kwok, building it unless it is cached.

    Raises:
        GitopsError: the build or the download failed.
    """
    programs = await ProgramBuilder(progress=progress).ensure_programs((KWOK,))
    return Kwok(programs["kwok"], tuple((await fetch_module_files(STAGES)).values()))


def build_kwok_argv(kwok: Kwok, *, kubeconfig: Path, config: Path) -> tuple[str, ...]:
    """Write the stages to `config` and return kwok's command line."""
    write_private(config, b"\n---\n".join(path.read_bytes() for path in kwok.stages))
    return (
        str(kwok.program),
        f"--kubeconfig={kubeconfig}",
        f"--config={config}",
        f"--manage-nodes-with-annotation-selector={_ANNOTATION}={_VALUE}",
        "--node-lease-duration-seconds=40",
        "--cidr=10.244.0.0/16",
    )


def is_simulated_node(node: JsonObject) -> bool:
    """Return True if kwok or the simulated kubelet manages this Node."""
    return get_str(node, "metadata", "annotations", _ANNOTATION) == _VALUE


def build_node(name: str) -> JsonObject:
    """Return the manifest of a Node with a fixed capacity, annotated so that kwok or the simulated kubelet runs it."""
    capacity: JsonObject = {"cpu": "32", "memory": "256Gi", "pods": "110"}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {
            "name": name,
            "annotations": {_ANNOTATION: _VALUE},
            "labels": {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"},
        },
        "status": {"allocatable": capacity, "capacity": capacity},
    }
