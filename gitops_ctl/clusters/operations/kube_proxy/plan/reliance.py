"""Tell whether a cluster relies on Cilium's replacement, because kube-proxy is gone or is being taken away."""

from collections.abc import Sequence

from gitops_ctl.clusters.operations.model import Cluster, ClusterOperation, Mode
from gitops_ctl.clusters.operations.plan.reversal import has_asked_for_values
from gitops_ctl.clusters.operations.plan.start import list_open_migrations, newest_operation


def needs_replacement(cluster: Cluster, operations: Sequence[ClusterOperation]) -> bool:
    """Return True if nothing but Cilium can be counted on to serve the cluster's Services."""
    newest = newest_operation(operations)
    proxy = newest.observed.proxy if newest is not None and newest.observed is not None else None
    if proxy is not None and not proxy.present:
        return True

    record = cluster.record
    if migration := newest_operation(list_open_migrations(operations)):
        if migration.target is Mode.ENABLED:
            return not has_asked_for_values(migration)  # it asks only once kube-proxy is ready
        return record.mode is Mode.REPLACED

    if record.mode is not None:
        return record.mode is Mode.REPLACED
    # The first migration was cancelled before it set a mode, or the cluster was imported as it is.
    mode = record.consumed.target.other if record.consumed is not None else cluster.mode
    return mode is Mode.REPLACED
