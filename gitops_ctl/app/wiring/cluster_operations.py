"""Build the controller of TalosClusters, which runs kube-proxy migrations and Talos maintenance."""

from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.clusters.operations.controller import TalosClusterController, TalosClusterOptions
from gitops_ctl.clusters.operations.kube_proxy.values_lookup import ValuesLookup


def build_cluster_operations(shared: SharedDependencies) -> TalosClusterController:
    """Build the controller of TalosClusters from the manager's shared dependencies."""
    options = TalosClusterOptions(
        emit=shared.build_emitter("Switch"),
        require_leader=shared.require_leader,
        namespace=shared.namespace,
        timing=shared.timing,
    )
    lookup = ValuesLookup(shared.client, revisions=shared.revisions, clones=shared.clones)
    return TalosClusterController(
        shared.client, revisions=shared.revisions, read=shared.reader, proposals=lookup, options=options
    )
