"""The cluster that `onboard` used for a checkout, so that later commands there need no options.

It is kept in the section `gitops-ctl` of the checkout's Git configuration, which a clone does not copy.
"""

import os
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.repository.git_cli import read_local_git_section, run_git

_SECTION: Final = "gitops-ctl"


@dataclass(frozen=True, slots=True)
class CheckoutCluster:
    """A kubeconfig file with its context, and the namespace of the checkout's devices.

    If `is_pinned`, KUBECONFIG does not override it. After `cni import`, that variable usually names the Talos cluster.
    """

    kubeconfig: Path
    context: str
    namespace: str
    is_rehearsal: bool = False
    is_pinned: bool = False

    def require_kubeconfig(self) -> Path:
        """Return the kubeconfig's path. If it is gone, raise BlockedError, so that no other cluster is used."""
        if self.is_rehearsal and not os.path.isfile(self.kubeconfig):
            hint = "pull its commits into your own checkout, or start a new one there with `gitops-ctl lab`"
            raise BlockedError(
                "the rehearsal of this checkout has ended", code=ErrorCode.CLUSTER_UNREACHABLE, hint=hint
            )
        if not os.path.isfile(self.kubeconfig):
            command = "cni import" if self.is_pinned else "onboard"
            raise BlockedError(
                f"the system that `{command}` used for this checkout no longer exists",
                code=ErrorCode.CLUSTER_UNREACHABLE,
                subject=str(self.kubeconfig),
                hint=f"run `gitops-ctl {command}` again, or forget it with `git config --remove-section {_SECTION}`",
            )
        return self.kubeconfig


def read_checkout_cluster(directory: Path) -> CheckoutCluster | None:
    """Return the cluster that is recorded in the checkout that contains `directory`, or None."""
    values = read_local_git_section(_SECTION, directory=directory)
    if not values.get("kubeconfig"):
        return None
    names = values.get("context", ""), values.get("namespace", "")
    return CheckoutCluster(
        Path(values["kubeconfig"]), *names, is_rehearsal="rehearsal" in values, is_pinned="pinned" in values
    )


def require_no_rehearsal(directory: Path) -> None:
    """Raise Refused if `directory` is in the checkout of a rehearsal, whose devices `gitops-ctl lab` simulates.

    It guards the commands that would themselves connect to the real address of a device.
    """
    if (recorded := read_checkout_cluster(directory)) and recorded.is_rehearsal:
        hint = "run it in your own checkout; `gitops-ctl lab show NAME` reads a simulated switch"
        raise Refused("this command reads real devices, and this is a rehearsal", code=ErrorCode.USAGE, hint=hint)


def record_checkout_cluster(directory: Path, cluster: CheckoutCluster) -> None:
    """Save the cluster in the local Git configuration of the checkout that contains `directory`."""
    values = {"kubeconfig": str(cluster.kubeconfig), "context": cluster.context, "namespace": cluster.namespace}
    values |= {"rehearsal": "true"} if cluster.is_rehearsal else {}
    values |= {"pinned": "true"} if cluster.is_pinned else {}
    for name, value in values.items():
        run_git("config", "--local", f"{_SECTION}.{name}", value, directory=directory)
