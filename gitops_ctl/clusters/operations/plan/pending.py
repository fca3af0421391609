"""Compute a TalosMachine's status from the differences between its active and its supplied configuration.

The supplied one is the "base" in `configSecretRef`. A change that the kube-proxy migration will apply must not look
like a reason to reboot: a node that is rebooted into the new mode bypasses every check of the migration.
"""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.operations.model import Cluster, Machine
from gitops_ctl.clusters.operations.observed import PendingChange
from gitops_ctl.clusters.operations.plan.start import is_pending
from gitops_ctl.core.conditions import Condition, format_list

REBOOT: Final = frozenset({"reboot", "kube-proxy"})
"""Classes of changes that take effect only at a reboot, unless the migration applies them."""

_API_SERVER: Final = "api-server"
"""The class of changes that restart the API server. While one is pending, the migration does not proceed."""

_MIXED_CHANGE_HINT: Final = (
    "keep the kube-proxy settings of the base at the current mode until the other paths have converged, then migrate"
)


@dataclass(frozen=True, slots=True)
class MachineReport:
    """The Ready condition and reboot paths of one machine."""

    ready: Condition
    reboot_paths: tuple[str, ...] = ()


def build_machine_report(cluster: Cluster, machine: Machine) -> MachineReport:
    """Return a TalosMachine's Ready condition, and the pending configuration paths that need a reboot.

    No path is listed if a pending kube-proxy migration will apply all of them without a reboot.
    """
    if machine.pending is None:
        return MachineReport(Condition("Ready", "Unknown", "NotObserved", "no cluster worker has observed it yet"))
    waiting = [item for item in machine.pending if item.cls in REBOOT] if machine.has_base else []
    if not waiting:
        return MachineReport(Condition("Ready", "True", "Observed"))
    others = [item for item in waiting if not is_kube_proxy(item)]
    restarts = _api_server_paths(machine)
    if is_pending(cluster) and not others and not restarts:
        message = (
            f"the kube-proxy migration to {cluster.mode} applies this change without a reboot; do not reboot "
            "the machine for it"
        )
        return MachineReport(Condition("Ready", "False", "KubeProxySwitchPending", message))
    paths = tuple(item.path for item in waiting)
    message = f"a reboot applies {format_list(paths)}"
    if is_pending(cluster) and len(others) < len(waiting):
        also = f"; {format_list(restarts)} restarts the API server" if restarts else ""
        message = f"{message}{also}; {_MIXED_CHANGE_HINT}"
    return MachineReport(Condition("Ready", "False", "RebootRequired", message), paths)


def _api_server_paths(machine: Machine) -> tuple[str, ...]:
    """Return the pending configuration paths that restart the API server of a control plane; empty for a worker.

    They block the migration of that machine.
    """
    if not machine.is_control_plane or not machine.pending:
        return ()
    return tuple(item.path for item in machine.pending if item.cls == _API_SERVER)


def is_kube_proxy(item: PendingChange) -> bool:
    """Return True if a pending change is a kube-proxy setting, which the migration applies itself."""
    return item.cls == "kube-proxy"
