"""The pinned programs of the node and of the tests. They are fetched first, because the node has no network."""

from pathlib import Path

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.binaries import CONTROL_PLANE_PACKAGES
from gitops_ctl.server.programs.conda import HELM_PACKAGES, KUSTOMIZE_PACKAGE, CondaPackage, install_package
from tools.peers.signing_tools import install_signing_tools
from tools.peers.sops import SOPS

KUBERNETES_NODE = CondaPackage(
    "kubernetes-node-1.34.3-h6950dcc_0.conda",
    "d1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16",
    41_702_021,
    ("bin/kubeadm", "bin/kubelet", "bin/kube-proxy"),
)
PACKAGES = (HELM_PACKAGES[4], KUSTOMIZE_PACKAGE, *CONTROL_PLANE_PACKAGES, KUBERNETES_NODE, SOPS)


async def install_programs() -> None:
    """Download what is not cached."""
    for package in PACKAGES:
        await install_package(package, progress=stderr_progress())
    await install_signing_tools(progress=stderr_progress())


def list_program_directories() -> list[Path]:
    """Return the directories to put on PATH."""
    return [package.directory / "bin" for package in PACKAGES]
