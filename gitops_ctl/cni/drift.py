"""kube-proxy that came back, or went, after a switch has ended: reported, never repaired (cni-switch.md, section 8.4)."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from gitops_ctl.cni.model import Cluster, Drift, Machine, Mode, Operation
from gitops_ctl.cni.plan_start import is_reached, newest_of
from gitops_ctl.core.conditions import listed
from gitops_ctl.core.moment import to_rfc3339

REASON: Final = "KubeProxyDrift"


def drift_of(
    cluster: Cluster, machines: Sequence[Machine], operations: Sequence[Operation], *, now: datetime
) -> Drift | None:
    """What differs from the mode that the last switch reached; None when nothing does, or nobody looked.

    A look that saw nothing ends no drift: what is unknown is not fine (promise P6).
    """
    newest = newest_of(operations)
    if newest is None or not is_reached(cluster, operations):
        return None
    proxy = newest.observed.proxy if newest.observed is not None else None
    if proxy is None:
        return cluster.record.drift
    if proxy.present is (cluster.record.mode is Mode.ENABLED):
        return None
    if cluster.record.mode is Mode.REPLACED:
        message = f"the DaemonSet kube-proxy is back although Cilium serves Services; {_renderers(machines)}"
    else:
        message = "the DaemonSet kube-proxy is gone although it serves Services"
    known = cluster.record.drift
    since = known.since if known is not None else to_rfc3339(now)
    return Drift(REASON, message, since)


def _renderers(machines: Sequence[Machine]) -> str:
    names = [machine.name for machine in machines if machine.is_control_plane and machine.renders_proxy]
    if not names:
        return "no control plane is known to render it"
    return f"rendered by {listed(names)}, where kube-proxy is enabled"
