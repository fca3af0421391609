"""Name the settings that machines keep although their patches have left Git without a rollout."""

from contextlib import suppress

from gitops_ctl.clusters.operations.maintenance.config_tree import PatchRefused
from gitops_ctl.clusters.operations.maintenance.patches import parse_patch
from gitops_ctl.clusters.operations.maintenance.settings import list_settings
from gitops_ctl.clusters.operations.maintenance.spec import RERUN_HINT, ConfigRollout
from gitops_ctl.clusters.operations.maintenance.start import find_record
from gitops_ctl.clusters.operations.model import Cluster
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
    declared: set[str] = set()
    for patch in patches:
        with suppress(PatchRefused):  # no machine has got such a patch
            declared.update(id for setting in list_settings(parse_patch(patch.patch)) for id in setting.ids)
    names = {name for added in cluster.added.values() for id, name in added.items() if name and id not in declared}
    if not names:
        return ""
    settings = format_list(sorted(names))
    return f"these settings have left Git and stay on the machines: {settings}; to remove them, {RERUN_HINT}"
