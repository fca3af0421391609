"""Build the controller that reports, on each ModelDeployment, that no namespace is enabled for them."""

from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.clusters.scheduling.deployments.not_enabled import NotEnabledController
from gitops_ctl.clusters.scheduling.deployments.writer import ReplicaWriter


def build_models(shared: SharedDependencies) -> NotEnabledController:
    """Build the controller that reports on each ModelDeployment that no namespace is enabled for them."""
    writer = ReplicaWriter(shared.client, shared.require_leader)
    emit = shared.build_emitter("Schedule")
    return NotEnabledController(writer, emit=emit, namespace=shared.namespace, timing=shared.timing)
