"""Say which replicas of a ModelDeployment a commit stops, replaces or starts. The rules are those of `plan.py`."""

from collections.abc import Iterator

from gitops_ctl.clusters.scheduling.deployments.model import Deployment, DeploymentRole
from gitops_ctl.core.conditions import format_list
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan
from gitops_ctl.kube.resources import MODEL_DEPLOYMENT


def plan_deployments(change: DeclaredChange) -> Iterator[ObjectPlan]:
    """Yield a plan for each ModelDeployment whose replicas change."""
    for name, old, new in change.list_changed(MODEL_DEPLOYMENT):
        before, after = map(Deployment.from_json, (old, new))
        risks = tuple(_list_stops(before, after))
        effects = tuple(_list_starts(before, after))
        if risks or effects:
            yield ObjectPlan(f"Model server {name.name}", effects, risks)


def _list_stops(before: Deployment, after: Deployment) -> Iterator[str]:
    successors = {role.name: role for role in after.roles}
    for role in before.roles:
        successor = successors.get(role.name)
        kept = min(role.replicas, successor.replicas) if successor is not None else 0
        if kept < role.replicas:
            yield f"These replicas stop and are removed: {_name_replicas(role, range(kept, role.replicas))}."
        if successor is not None and (successor.revision, after.queue) != (role.revision, before.queue):
            names = _name_replicas(role, range(kept))
            yield f"These replicas stop one at a time, and their successors wait for quota: {names}."
            if successor.replicas == 1:
                yield f"The role {role.name} has one replica, so it serves nothing until the successor is ready."
    if before.roles and not after.roles:
        yield "No replica is left, so the model is no longer served."


def _list_starts(before: Deployment, after: Deployment) -> Iterator[str]:
    counts = {role.name: role.replicas for role in before.roles}
    for role in after.roles:
        if added := range(counts.get(role.name, 0), role.replicas):
            yield f"+ replicas: {_name_replicas(role, added)}"


def _name_replicas(role: DeploymentRole, indexes: range) -> str:
    return format_list([f"{role.name}-{index}" for index in indexes])
