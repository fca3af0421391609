"""Build the controller of topology-aware scheduling."""

from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.clusters.scheduling.controller import SchedulingController
from gitops_ctl.clusters.scheduling.options import SchedulingOptions


def build_scheduling(shared: SharedDependencies, options: SchedulingOptions) -> SchedulingController:
    """Build the controller of topology-aware scheduling from the manager's shared dependencies."""
    return SchedulingController(
        shared.client,
        options=options,
        emit=shared.build_emitter("Schedule"),
        require=shared.require_leader,
        timing=shared.timing,
    )
