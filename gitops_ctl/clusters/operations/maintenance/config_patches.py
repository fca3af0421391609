"""Combine `spec.machineConfig` of a TalosCluster with its TalosConfigPatches into one rollout.

Only a TalosConfigPatch with `spec.rollOut: true` takes part. The others only describe what another tool applies.
"""

import re
from collections.abc import Iterable, Mapping
from typing import Final

from msgspec.structs import replace

from gitops_ctl.api import patterns
from gitops_ctl.api.talos.limits import MAX_PATCH_MACHINES, MAX_PATCHES
from gitops_ctl.clusters.operations.maintenance.spec import ConfigPatch, ConfigRollout, MaintenanceRequest
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_object, get_str

_MAX_NAME_LENGTH: Final = 63


def get_target_cluster(obj: JsonObject) -> str:
    """Return the name of the TalosCluster that a TalosConfigPatch targets; empty unless `spec.rollOut` is true."""
    return get_str(obj, "spec", "targets", "clusterRef", "name") if get_bool(obj, "spec", "rollOut") else ""


def parse_config_patch(obj: JsonObject) -> ConfigPatch:
    """Parse a TalosConfigPatch."""
    name = get_str(obj, "metadata", "name")
    targets = get_object(obj, "spec", "targets")
    text = get_str(obj, "spec", "patch")
    return ConfigPatch(name, text, get_strings(targets, "roles"), get_strings(targets, "machines"))


def add_config_patches(
    requests: Mapping[str, MaintenanceRequest], objects: Iterable[JsonObject], *, is_removing: bool = False
) -> Mapping[str, MaintenanceRequest]:
    """Return a cluster's maintenance requests, by kind, with the TalosConfigPatches `objects` added to its rollout.

    They are appended in the order of their names. A rollout is created if there is none. One without a patch stays,
    because it removes what earlier patches added. So does the one that a removal asks for, with `is_removing`.
    """
    own = requests.get(ConfigRollout.kind)
    rollout = own if isinstance(own, ConfigRollout) else ConfigRollout.from_json(EMPTY)
    patches = (*rollout.patches, *sorted(map(parse_config_patch, objects), key=lambda patch: patch.name))
    others = {kind: request for kind, request in requests.items() if kind != ConfigRollout.kind}
    return (
        {ConfigRollout.kind: replace(rollout, patches=patches), **others} if patches or own or is_removing else others
    )


def describe_patch_problem(patch: ConfigPatch, rollout: MaintenanceRequest) -> str:
    """Describe why a TalosConfigPatch cannot be part of `rollout`, or return an empty string if it can.

    Its name may be invalid or taken, it may name too many machines, or it may exceed the limit on patches.
    """
    assert isinstance(rollout, ConfigRollout)
    if len(patch.name) > _MAX_NAME_LENGTH or not re.fullmatch(patterns.LABEL, patch.name):
        return f"needs a name of at most {_MAX_NAME_LENGTH} lower-case letters, digits and hyphens; rename it"
    if sum(other.name == patch.name for other in rollout.patches) > 1:
        return "has the name of a patch in spec.machineConfig of its TalosCluster; rename one of them"
    if len(patch.machines) > MAX_PATCH_MACHINES:
        return f"names more than {MAX_PATCH_MACHINES} machines; select them by role, or split it"
    if patch in rollout.patches[MAX_PATCHES:]:
        return f"exceeds the {MAX_PATCHES} patches that a cluster may have; merge some"
    return ""
