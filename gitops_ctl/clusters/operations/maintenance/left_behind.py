"""Name the settings that machines keep although their patches have left Git."""

from collections.abc import Iterable

from gitops_ctl.clusters.operations.maintenance.overwritten import list_released
from gitops_ctl.clusters.operations.maintenance.settings import add_older_forms, list_patch_settings
from gitops_ctl.clusters.operations.maintenance.spec import RERUN_HINT, ConfigRollout
from gitops_ctl.clusters.operations.maintenance.start import find_record
from gitops_ctl.clusters.operations.model import Cluster, Machine
from gitops_ctl.clusters.operations.observed import ClusterProblem
from gitops_ctl.core.conditions import format_list


def describe_left_behind(cluster: Cluster) -> str:
    """Return a message that names those settings, or an empty string. Call it only while no rollout is due.

    Releases up to 0.5.0 started no rollout for a removed patch.
    """
    last = find_record(cluster.record, ConfigRollout.kind)
    rollout = cluster.maintenance.get(ConfigRollout.kind)
    if last is None or (rollout is not None and rollout.digest == last.digest):
        return ""

    patches = rollout.patches if isinstance(rollout, ConfigRollout) else ()
    declared = {id for setting in add_older_forms(list_patch_settings(patches)) for id in setting.ids}
    names = {name for added in cluster.added.values() for id, name in added.items() if name and id not in declared}
    if not names:
        return ""
    settings = format_list(sorted(names))
    return f"these settings have left Git and stay on the machines: {settings}; to remove them, {RERUN_HINT}"


def check_restored(cluster: Cluster, machines: Iterable[Machine]) -> ClusterProblem | None:
    """Return a problem if a machine lacks a value that a removed patch overwrote or deleted, and that is not recorded."""
    rollout = cluster.maintenance.get(ConfigRollout.kind)
    patches = rollout.patches if isinstance(rollout, ConfigRollout) else ()

    machines_of: dict[str, list[str]] = {}
    for machine in machines:
        lost = [value for value in cluster.overwritten.get(machine.name, ()) if value.earlier is None]
        if not lost:
            continue
        settings = list_patch_settings(patch for patch in patches if patch.selects(machine.name, machine.role))
        for name in {value.name for value in list_released(lost, settings)}:
            machines_of.setdefault(name, []).append(machine.name)
    if not machines_of:
        return None

    places = format_list([f"{name} on {format_list(names)}" for name, names in sorted(machines_of.items())])
    message = (
        f"these settings stay as a patch left them that is no longer in Git: {places}; their earlier values are not "
        "recorded, so set or delete each in a patch, or change it with talosctl"
    )
    return ClusterProblem("SettingNotRestored", message)
