"""A cluster of kind, for a machine with Docker or Podman."""

from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.server.cluster.kind import create_cluster, delete_cluster, get_cluster_name, get_engine_name
from gitops_ctl.server.state import SystemDirectory
from tools.pods.commands import run
from tools.pods.images import Engine

_KIND = Path("kind")


@dataclass(frozen=True)
class KindCluster:
    """The cluster whose kubeconfig is in `directory`. It has the methods of `Node`."""

    directory: Path
    builder = Engine
    test_prefix = ()

    @property
    def kubeconfig(self) -> Path:
        return self._system.admin_kubeconfig

    @property
    def node_prefix(self) -> tuple[str, ...]:
        return (get_engine_name(), "exec", f"{get_cluster_name(self._system)}-control-plane")

    async def find_address(self) -> str:
        """Return the node's gateway, which is this machine unless the engine is rootless or in a virtual machine."""
        return (await run(*self.node_prefix, "ip", "-4", "route", "show", "default")).split()[2]

    async def start(self, *, keep: bool) -> None:
        self._system.create()
        await create_cluster(_KIND, directory=self._system)

    async def load_image(self, archive: Path) -> None:
        await run(_KIND, "load", "image-archive", archive, "--name", get_cluster_name(self._system))

    async def stop(self) -> None:
        await delete_cluster(_KIND, directory=self._system)

    def describe(self) -> str:
        return ""

    @property
    def _system(self) -> SystemDirectory:
        return SystemDirectory(self.directory)
