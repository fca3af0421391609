"""Take over the patches that a release up to 0.6.0 rolled out, which did not record what they overwrote or deleted.

Each of their settings that may have done so is recorded once, without an earlier value. That has no effect while the
patch stays in Git. After its revert, the cluster names the setting, as it does for a secret one.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from msgspec import structs

from gitops_ctl.api.talos.limits import MAX_ADDED_SETTINGS
from gitops_ctl.clusters.operations.maintenance.added import OverwrittenValue, encode_added
from gitops_ctl.clusters.operations.maintenance.config_tree import is_deletion
from gitops_ctl.clusters.operations.maintenance.replaced_paths import OLDEST_RULES
from gitops_ctl.clusters.operations.maintenance.settings import list_patch_settings
from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout
from gitops_ctl.clusters.operations.maintenance.start import find_record
from gitops_ctl.clusters.operations.model import Cluster, ClusterOperation, ClusterRecord, Machine
from gitops_ctl.core.json_value import JsonObject


def plan_inherited_values(
    cluster: Cluster, machines: Sequence[Machine], operations: Sequence[ClusterOperation]
) -> list[JsonObject] | None:
    """Return `status.added` with those settings, or None if it lacks none."""
    entry = find_record(cluster.record, ConfigRollout.kind)
    if entry is None or entry.has_overwritten:
        return None
    # Git may have dropped a patch while the manager was being upgraded, and the operation may be deleted.
    requests = (cluster.maintenance.get(entry.kind), *(operation.maintenance for operation in operations))
    rollout = next((item for item in requests if isinstance(item, ConfigRollout) and item.digest == entry.digest), None)
    if rollout is None:
        return None

    overwritten = dict(cluster.overwritten)
    for machine in machines:
        if entry.machines is None or machine.name in entry.machines or not entry.succeeded:
            values = list(_list_unrecorded(cluster, machine, rollout))[:MAX_ADDED_SETTINGS]
            by_id = {value.id: value for value in (*values, *overwritten.get(machine.name, ()))}
            overwritten[machine.name] = list(by_id.values())

    encoded = encode_added(cluster.added, overwritten)
    return None if encoded == encode_added(cluster.added, cluster.overwritten) else encoded


def record_inherited_values(record: ClusterRecord) -> ClusterRecord:
    """Return the record with the mark that ends `plan_inherited_values`. Store it only after that one's result."""
    entry = find_record(record, ConfigRollout.kind)
    if entry is None or entry.has_overwritten:
        return record
    marked = structs.replace(entry, has_overwritten=True)
    return replace(record, maintenance=tuple(marked if item is entry else item for item in record.maintenance))


def _list_unrecorded(cluster: Cluster, machine: Machine, rollout: ConfigRollout) -> Iterator[OverwrittenValue]:
    patches = (patch for patch in rollout.patches if patch.selects(machine.name, machine.role))
    for setting in list_patch_settings(patches, OLDEST_RULES):
        if is_deletion(setting.value):
            yield OverwrittenValue(setting.deleted_id, setting.label, setting.place, None)
        elif setting.may_overwrite and not setting.is_among(cluster.added.get(machine.name, ())):
            yield OverwrittenValue(setting.id, setting.label, setting.place, None)
