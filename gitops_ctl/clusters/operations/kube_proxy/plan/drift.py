"""Detect drift after a migration: kube-proxy came back or disappeared, or Cilium cannot replace it any more.

Drift is reported, never repaired.
"""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.plan.mode import format_live_value, is_configured_for
from gitops_ctl.clusters.operations.kube_proxy.plan.preconditions import check_api_address
from gitops_ctl.clusters.operations.model import Cluster, ClusterOperation, Machine, Mode, ModeDrift
from gitops_ctl.clusters.operations.observed import ObservedCilium
from gitops_ctl.clusters.operations.plan.start import is_mode_reached, newest_operation
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.timestamps import to_rfc3339

REASON: Final = "KubeProxyDrift"


def detect_drift(
    cluster: Cluster, machines: Sequence[Machine], operations: Sequence[ClusterOperation], *, now: datetime
) -> ModeDrift | None:
    """Return the drift from the kube-proxy mode that the last migration reached, or None if there is none.

    A failed observation does not clear known drift, because unknown never counts as healthy.
    """
    newest = newest_operation(operations)
    if newest is None or not is_mode_reached(cluster, operations):
        return None
    observed = newest.observed
    if observed is None or observed.proxy is None:
        return cluster.record.drift
    message = _describe_drift(cluster.record.mode, machines, observed.cilium, has_proxy=observed.proxy.present)
    if not message:
        return None
    known = cluster.record.drift
    since = known.since if known is not None else to_rfc3339(now)
    return ModeDrift(REASON, message, since)


def _describe_drift(
    mode: Mode | None, machines: Sequence[Machine], cilium: ObservedCilium | None, *, has_proxy: bool
) -> str:
    if mode is Mode.ENABLED:
        return "" if has_proxy else "the DaemonSet kube-proxy is missing although it should serve Services"
    if has_proxy:
        return f"the DaemonSet kube-proxy is back although Cilium serves Services; {_describe_renderers(machines)}"
    if cilium is None:
        return ""
    if is_configured_for(cilium, Mode.REPLACED):
        return "; ".join(problem.message for problem in check_api_address(cilium, tolerated=("Unknown",)))
    return (
        f"live kube-proxy-replacement is {format_live_value(cilium)} although kube-proxy is gone; set it to true again"
    )


def _describe_renderers(machines: Sequence[Machine]) -> str:
    names = [machine.name for machine in machines if machine.is_control_plane and machine.renders_proxy]
    if not names:
        return "no control plane is known to render it"
    return f"rendered by {format_list(names)}, where kube-proxy is enabled"
