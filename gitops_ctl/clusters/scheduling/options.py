"""Options of the scheduling controller, including those that restore the behaviour of gpustack-operator."""

from dataclasses import dataclass
from typing import Literal, Self

from gitops_ctl.clusters.scheduling.names import WORKER_NAMESPACE

ShortStaleness = Literal["off", "warn", "refuse"]


@dataclass(frozen=True, slots=True, kw_only=True)
class SchedulingOptions:
    """Settings of the scheduling controller, one field for each command-line flag.

    Attributes:
        snapshot_drop_percent: reject a revision that removes a larger share of a source's NodeFeatures; 100 disables
            the check.
        snapshot_drop_nodes: the minimum number of removals for that check to apply.
        admission_checks: the names of the AdmissionChecks of every queue, in order.
        drain_warn_after_s: the seconds after which a drain is reported as stuck.
        write_rate: NodeFeature writes per second and source; 0 is unlimited.
        model_namespaces: the namespaces in which ModelDeployments run; none disables their controller.
        await_labels: a source is Ready only once its labels are on the Nodes.
        tolerate_every_taint: a new flavor tolerates all taints unless its queues declare some.
    """

    worker_namespace: str = WORKER_NAMESPACE
    keep_profile_while_stale: bool = True
    snapshot_drop_percent: int = 50
    snapshot_drop_nodes: int = 5
    require_nodes: bool = True
    tolerate_unknown_nodes: bool = False
    short_staleness: ShortStaleness = "warn"
    sort_fabric_tiers: bool = False
    hold_before_drop: bool = False
    require_drain_approval: bool = True
    drain_warn_after_s: int = 15 * 60
    mixed_on_node: bool = True
    admission_checks: tuple[str, ...] = ()
    drain_when_no_flavors: bool = True
    write_rate: int = 0
    model_namespaces: tuple[str, ...] = ()
    mirror_devices_profile: bool = False
    await_labels: bool = True
    tolerate_every_taint: bool = False

    @classmethod
    def upstream_defaults(cls) -> Self:
        """Return the options for `--reference-defaults`, which turns off the safeguards that gpustack-operator lacks."""
        return cls(
            keep_profile_while_stale=False,
            snapshot_drop_percent=100,
            require_nodes=False,
            short_staleness="off",
            require_drain_approval=False,
            await_labels=False,
            tolerate_every_taint=True,
        )
