"""Give a cluster's patches to the machines that its last rollout left out: new ones, and those that were on hold.

The signed request is the same, so this needs no new commit of it. The operation changes no other machine.
"""

from collections.abc import Sequence

from msgspec import structs

from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout, MaintenanceRecord
from gitops_ctl.clusters.operations.maintenance.start import find_record, have_patches_succeeded
from gitops_ctl.clusters.operations.model import Cluster, ClusterAuthorization, ClusterOperation, Machine


def list_left_out(
    cluster: Cluster,
    machines: Sequence[Machine],
    operations: Sequence[ClusterOperation],
    authorization: ClusterAuthorization,
) -> tuple[str, ...]:
    """Return the machines for which a rollout of the patches in Git is due now."""
    entry = find_record(cluster.record, ConfigRollout.kind)
    signed = authorization.maintenance.get(ConfigRollout.kind)
    if entry is None or entry.machines is None or signed is None or authorization.held:
        return ()
    if cluster.maintenance.get(ConfigRollout.kind) != signed.request:
        return ()
    if not have_patches_succeeded(cluster.record, authorization):
        return ()
    if any(operation.kind == ConfigRollout.kind and not operation.is_finished for operation in operations):
        return ()
    return tuple(machine.name for machine in machines if not machine.held and machine.name not in entry.machines)


def update_patched_machines(cluster: Cluster, machines: Sequence[Machine]) -> tuple[MaintenanceRecord, ...]:
    """Return the cluster's maintenance records, with only existing machines counted as patched.

    So a machine that is deleted and imported again gets the patches again. A cluster that has no patches leaves no
    machine out. Up to 0.4.0, a rollout recorded no machines. It counts as having left out only those on hold, or
    upgrading the manager could reboot machines.
    """
    present = {machine.name for machine in machines}
    held = {machine.name for machine in machines if machine.held}
    updated = []
    for entry in cluster.record.maintenance:
        if entry.kind != ConfigRollout.kind or not entry.succeeded:
            updated.append(entry)
        elif ConfigRollout.kind not in cluster.maintenance:
            updated.append(structs.replace(entry, machines=tuple(sorted(present))))
        elif entry.machines is None:
            updated.append(structs.replace(entry, machines=tuple(sorted(present - held))))
        else:
            updated.append(structs.replace(entry, machines=tuple(name for name in entry.machines if name in present)))
    return tuple(updated)
