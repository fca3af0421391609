"""Find writes that would wait for a member of their `checks.group` that does not declare that group.

Resolving drops the group of an earlier change from a changed file. A merge of that file keeps it.
"""

import json
import posixpath
from collections.abc import Iterator

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import get_list
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_configs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.forecast import WriteObstacle
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.documents.diagnostic import Diagnostic


def list_group_members(spec: DeclaredSpec) -> tuple[str, ...]:
    """Return the names in a spec's `checks.group`; none if it has no group."""
    group = spec.settings.get("checks.group")
    return tuple(map(str, get_list(json.loads(group), "members"))) if group else ()


def list_group_obstacles(store: ObjectStore, changed: ChangedSpecs, spec: DeclaredSpec) -> Iterator[WriteObstacle]:
    """Yield an obstacle if a changed spec has such a member."""
    for error in _check_group(store, changed, spec):
        yield WriteObstacle(GrantReason.GROUP_PENDING, f"{error.message}; {error.hint}")


def list_broken_groups(store: ObjectStore, changed: ChangedSpecs) -> Iterator[Diagnostic]:
    """Yield an error for each enforced spec of a merge that has such a member. Its write would never start."""
    for spec in changed.after:
        if spec.settings["driftPolicy"] == "revert":
            yield from _check_group(store, changed, spec)


def _check_group(store: ObjectStore, changed: ChangedSpecs, spec: DeclaredSpec) -> Iterator[Diagnostic]:
    """Only members whose file is beside that of the spec are read."""
    if spec.id in changed.kept:
        return

    former = []
    for name in list_group_members(spec):
        path = posixpath.join(posixpath.dirname(spec.file), f"{name}.yaml")
        for document in load_configs(store, path, find_entry(store, changed.tree, path)):
            member = read_device_spec(document.tree)
            if member.name == name and member.settings.get("checks.group") != spec.settings["checks.group"]:
                former.append(name)

    if former:
        message = f"nothing will be written (GroupPending): its checks.group is missing on {format_list(former)}"
        hint = f"merge the main branch if you are behind it, and remove that field from {spec.file}"
        yield Diagnostic(ErrorCode.NAC_RESOLVED_STALE, message, spec.file, hint=hint)
