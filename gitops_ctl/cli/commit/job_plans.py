"""Ask the jobs what a commit does besides configuring switches."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

from gitops_ctl.api.names import OUR_GROUPS
from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.cli.connection import ClusterTarget, run_with_client
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.scheduling.commit_preview import add_forecast
from gitops_ctl.clusters.scheduling.job import changes_scheduling
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.model.names import DEFAULT_POLICY_NAME
from gitops_ctl.documents.loader import Document
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan
from gitops_ctl.jobs.plans import list_plans
from gitops_ctl.jobs.registry import KINDS, RegisteredKind
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import (
    CLUSTER_QUEUE,
    CONFIG_MAP,
    NETWORK_CONTROLLER_CONFIG,
    ROLLOUT,
    SYNC,
    TOPOLOGY_SOURCE,
)
from gitops_ctl.kube.reviews import is_allowed
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.declared import load_declared_change
from gitops_ctl.workflows.changes.documents import load_changed_documents
from gitops_ctl.workflows.changes.draft import CommitDraft
from gitops_ctl.workflows.changes.missing_rights import DeclaredObject, list_missing_rights
from gitops_ctl.workflows.status.objects import fetch_live_objects


def plan_jobs(
    checkout: Checkout, draft: CommitDraft, changed: ChangedSpecs, target: ClusterTarget, view: ClusterView
) -> list[ObjectPlan]:
    """Return what a draft does besides configuring switches. A plan says itself what it cannot know without a cluster.

    Raises:
        Refused: a live object cannot take its change.
    """
    commits = (draft.parent, draft.commit)
    unread = LiveObjects(SystemClock().wall())
    change = load_declared_change(checkout.store, checkout.documents, commits, target.namespace, unread)

    kinds = [kind for kind in KINDS if kind.plans_live and _list_changed(change, kind)]
    if kinds and not view.error:
        named = {name.namespace or target.namespace for kind in kinds for name in _list_changed(change, kind)}
        try:
            live = run_with_client(target, lambda client: fetch_live_objects(client, *sorted(named), kinds=kinds))
        except GitopsError as error:
            echo(f"warning: the plan lacks the live state: {error.message}", err=True)
        else:
            change = _read_controllers(replace(change, live=live), target)
    if not view.error:
        change = _read_fleet_policy(_read_queues(change, target), target)

    plans = list(list_plans(change))
    _require_accepted(plans)
    _, documents = load_changed_documents(checkout.store, changed.files, checkout.documents)
    return [*_plan_rights(documents.values(), draft, target, view), *plans, *_plan_rendered(change, changed, view)]


def _require_accepted(plans: Iterable[ObjectPlan]) -> None:
    for plan in plans:
        if refusal := plan.refusal:
            message = f"the cluster would refuse this change: {refusal.message}"
            raise Refused(message, code=refusal.code, subject=plan.subject, hint=refusal.hint)


def _plan_rights(
    documents: Iterable[Document], draft: CommitDraft, target: ClusterTarget, view: ClusterView
) -> list[ObjectPlan]:
    """Return a plan with the rights that a Sync lacks for a draft's new and changed documents, if there are any."""
    # A command that writes a document itself also sees to its rights.
    objects = [DeclaredObject(item.id, item.file) for item in documents if item.file not in draft.rewritten]
    if view.error or not objects:
        return []

    async def read(client: KubeClient) -> list[str]:
        manager_namespace = await client.fetch_system_namespace()
        ask = partial(_ask_about, client)
        lines = []
        for source in map(NamespacedName.from_object, view.sources):
            lines += await list_missing_rights(client, source, objects, ask, manager_namespace=manager_namespace)
        return lines

    try:
        risks = run_with_client(target, read)
    except GitopsError as error:
        echo(f"Not known: whether the Sync has the rights for these objects ({error.message}).", err=True)
        return []
    return [ObjectPlan("Rights", risks=tuple(risks))] if risks else []


async def _ask_about(client: KubeClient, account: str, action: JsonObject) -> bool:
    namespace = account.split(":")[2]
    groups = ("system:authenticated", "system:serviceaccounts", f"system:serviceaccounts:{namespace}")
    return await is_allowed(client, user=account, groups=groups, action=action)


def _list_changed(change: DeclaredChange, kind: RegisteredKind) -> list[ObjectId]:
    """Return the changed objects of a kind, and its changed inputs that serve no other purpose."""
    own = (kind.resource, *(resource for resource in kind.inputs if resource.gvk.group in OUR_GROUPS))
    return [name for resource in own for name in change.list_names(resource.gvk.group_kind)]


def _plan_rendered(change: DeclaredChange, changed: ChangedSpecs, view: ClusterView) -> Iterator[ObjectPlan]:
    """Yield a plan for each Sync that may render a changed file. Without a cluster, the Syncs in Git stand in.

    A render can read any file. A commit for switches is taken to concern only the Syncs in whose path it is.
    """
    has_devices = bool(changed.before or changed.after)
    syncs = view.rendering
    if view.error:
        declared = (obj for name, obj in change.read_after(SYNC).items() if name.group_kind == SYNC.gvk.group_kind)
        syncs = [obj for obj in declared if get_object(obj, "spec", "render")]

    for sync in syncs:
        path = normalize_directory(get_str(sync, "spec", "path"))
        inside = [file.path for file in changed.files if not path or file.path.startswith(f"{path}/")]
        if files := inside or ([] if has_devices else [file.path for file in changed.files]):
            name = get_str(sync, "metadata", "name")
            risk = f"Not assessed: what the change of {format_list(files)} does to the objects that it renders."
            yield ObjectPlan(
                f"Sync {name}", (f"To compare them with the cluster, run `gitops-ctl diff {name}`.",), (risk,)
            )


def _read_controllers(change: DeclaredChange, target: ClusterTarget) -> DeclaredChange:
    """Return `change` with the present values of the network controllers that it starts to enforce."""
    if not change.list_names(NETWORK_CONTROLLER_CONFIG.gvk.group_kind):
        return change
    from gitops_ctl.workflows.changes.live_controllers import add_controller_values  # noqa: PLC0415 - loads the adapters

    return run_with_client(target, lambda client: add_controller_values(client, change, warn=partial(echo, err=True)))


def _read_fleet_policy(change: DeclaredChange, target: ClusterTarget) -> DeclaredChange:
    """Return `change` with the live fleet policy, if it adds a rollout. Without that, the plan says what it lacks."""
    if all(old for _, old, _ in change.list_changed(ROLLOUT)):
        return change
    from gitops_ctl.devices.upgrades.explain.commit_plan import FLEET, ObservedFleet  # noqa: PLC0415 - loads the planners

    async def read(client: KubeClient) -> JsonObject | None:
        return await client.find(CONFIG_MAP.path(await client.fetch_system_namespace(), DEFAULT_POLICY_NAME))

    with suppress(GitopsError):
        if policy := run_with_client(target, read):
            fleet = ObservedFleet(NamespacedName.from_object(policy), [policy])
            return replace(change, observed={**change.observed, FLEET: fleet})
    return change


def _read_queues(change: DeclaredChange, target: ClusterTarget) -> DeclaredChange:
    """Return `change` with a forecast of the managed queues, if it changes them or their Nodes."""
    if not any(change.list_names(kind.gvk.group_kind) for kind in (TOPOLOGY_SOURCE, CLUSTER_QUEUE, CONFIG_MAP)):
        return change
    if not changes_scheduling(change):
        return change
    return add_forecast(change, target)
