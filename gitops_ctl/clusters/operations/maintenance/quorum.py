"""Decide whether etcd keeps its quorum while a control plane is changed. The worker checks again before a reboot."""

from collections.abc import Collection
from typing import Final

from gitops_ctl.clusters.operations.observed import ClusterProblem
from gitops_ctl.core.conditions import format_list, pluralize

REASON: Final = "EtcdQuorumAtRisk"
_FEWEST_FOR_A_REBOOT: Final = 3


def check_etcd_size(voters: Collection[str]) -> ClusterProblem | None:
    """Return a problem if etcd has fewer than three voting members, so that one reboot loses its quorum; else None."""
    if len(voters) >= _FEWEST_FOR_A_REBOOT:
        return None
    return ClusterProblem(
        REASON,
        f"etcd has {pluralize(len(voters), 'voting member')}, so it loses its quorum while a control plane reboots; "
        "add control planes, or limit the patch to the role worker and change the control planes by hand",
    )


def check_quorum(
    node: str, *, voters: Collection[str], healthy: Collection[str], reboots: bool
) -> ClusterProblem | None:
    """Return why changing the control plane `node` now would risk etcd's quorum, or None if it would not.

    Every other voting member must be healthy, and if the change `reboots` the machine, there must be at least three.
    `voters` are etcd's own voting members, so one without a TalosMachine counts as down, and an empty list is a
    problem. `healthy` are the Nodes of the control planes whose services, etcd among them, pass their health checks.
    """
    if not voters:
        return ClusterProblem(REASON, "no control plane returned the members of etcd")
    known = {_to_member(name) for name in (*healthy, node)}
    down = sorted(name for name in voters if _to_member(name) not in known)
    if down:
        return ClusterProblem(
            REASON, f"these members of etcd are unhealthy or have no TalosMachine: {format_list(down)}"
        )
    return check_etcd_size(voters) if reboots else None


def _to_member(name: str) -> str:
    """Return a Node or etcd member name in lower case and without its domain, so that the two can be compared."""
    return name.lower().partition(".")[0]
