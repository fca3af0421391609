"""Ask every job that a change touches what it will do. No changed kind is left out."""

from collections.abc import Iterator

from gitops_ctl.api.names import OUR_GROUPS
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan, plan_documents


def list_plans(change: DeclaredChange) -> Iterator[ObjectPlan]:
    """Yield the plans of the jobs, and then those of the plain objects."""
    changed = {name.group_kind for name in (*change.old, *change.new)}
    for kind in registry.KINDS:
        if not kind.has_diff and any(resource.gvk.group_kind in changed for resource in (kind.resource, *kind.inputs)):
            try:
                yield from kind.description.plan_change(change)
            except GitopsError as error:
                yield ObjectPlan(kind.resource.gvk.kind, risks=(f"Not planned: {error.message}.",))

    for other in sorted(changed):
        if registry.is_undescribed(other):
            names = format_list([name.name for name in change.list_names(other)])
            yield ObjectPlan(other.kind, risks=(f"Not assessed: no job says what the change of {names} does.",))
        elif other.group not in OUR_GROUPS and registry.find_kind(other) is None:
            yield from plan_documents(change, other)
