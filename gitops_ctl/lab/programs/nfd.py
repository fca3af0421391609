"""Run nfd-master on a local control plane. It copies the labels of NodeFeatures to Nodes.

Its CRDs must be served before it starts. Its own Node must exist too, because it patches that Node first.
"""

from pathlib import Path
from typing import Final

from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.server.processes import ProcessSpec
from gitops_ctl.server.programs.builder import ProgramBuilder
from gitops_ctl.server.programs.manifests import ModuleFiles
from gitops_ctl.server.programs.recipes import Recipe

NFD: Final = Recipe(
    name="nfd",
    module="sigs.k8s.io/node-feature-discovery",
    programs={"nfd-master": "sigs.k8s.io/node-feature-discovery/cmd/nfd-master"},
    disk_bytes=3 * 1024**3,
    modules=Path(__file__).with_name("modules"),
)

NFD_NAMESPACE: Final = "node-feature-discovery"
"""NFD's own namespace. Other NodeFeatures are in other namespaces."""

NFD_CRDS: Final = ModuleFiles(NFD.directory, NFD.module, NFD.version, ("deployment/base/nfd-crds/nfd-api-crds.yaml",))


async def find_nfd(*, progress: ProgressDisplay) -> Path:
    """Return nfd-master, building it unless it is cached.

    Raises:
        GitopsError: the build failed.
    """
    return (await ProgramBuilder(progress=progress).ensure_programs((NFD,)))["nfd-master"]


def build_nfd_process(program: Path, *, kubeconfig: Path, node: str, log: Path) -> ProcessSpec:
    """Return the nfd-master process, configured as if it ran on `node`."""
    flags = (
        f"-kubeconfig={kubeconfig}",
        # An invalid port keeps it from serving metrics on every address of the machine.
        "-port=-1",
        # A missing file selects the defaults. An empty value would be dropped and the arguments misparsed.
        f"-config={log.with_suffix('.conf')}",
    )
    environment = {"NODE_NAME": node, "KUBERNETES_NAMESPACE": NFD_NAMESPACE}
    return ProcessSpec("nfd-master", (str(program), *flags), log, environment)
