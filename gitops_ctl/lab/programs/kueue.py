"""Run Kueue's minimal build on a local control plane: core controllers, scheduler and topologies.

It has no configuration, webhooks or job integrations, so nothing turns Jobs or Pods into Workloads. Its CRDs must be
established and discoverable before it starts, or it exits immediately.
"""

from pathlib import Path
from typing import Final

from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.server.processes import ProcessSpec
from gitops_ctl.server.programs.builder import ProgramBuilder
from gitops_ctl.server.programs.manifests import ModuleFiles
from gitops_ctl.server.programs.recipes import Recipe

KUEUE: Final = Recipe(
    name="kueue",
    module="sigs.k8s.io/kueue",
    programs={"minimalkueue": "sigs.k8s.io/kueue/test/performance/scheduler/minimalkueue"},
    disk_bytes=3 * 1024**3,
    modules=Path(__file__).with_name("modules"),
)
KUEUE_CRDS: Final = ModuleFiles(KUEUE.directory, KUEUE.module, KUEUE.version, ("config/components/crd/bases/*.yaml",))


async def find_kueue(*, progress: ProgressDisplay) -> Path:
    """Return the Kueue program, building it unless it is cached.

    Raises:
        GitopsError: the build failed.
    """
    return (await ProgramBuilder(progress=progress).ensure_programs((KUEUE,)))["minimalkueue"]


def build_kueue_process(program: Path, *, kubeconfig: Path, log: Path) -> ProcessSpec:
    """Return the spec of a Kueue process with topology-aware scheduling, which logs its decisions to `log`."""
    flags = (f"--kubeconfig={kubeconfig}", "--enableTAS", "--metricsPort=0", "--zap-log-level=2")
    return ProcessSpec("kueue", (str(program), *flags), log)
