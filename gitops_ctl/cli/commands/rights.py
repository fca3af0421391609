"""`gitops-ctl rights SYNC`: print minimal RBAC objects for what a Sync has applied or is holding back."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace

import click
import yaml

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, run_async
from gitops_ctl.cli.kinds import SYNC, ObjectRef, parse_sync_name, suggest_existing_names
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.reconcile_requests import make_request_token, request_comparisons
from gitops_ctl.kube.resources import NAMESPACE, Resource
from gitops_ctl.sync.explain.cluster_uid import fetch_cluster_uid
from gitops_ctl.sync.inventory.store import load_recorded_ids
from gitops_ctl.sync.model import OwnerId
from gitops_ctl.workflows.bootstrap.grant import add_object_rights
from gitops_ctl.workflows.bootstrap.rbac import (
    LABEL_RBAC_NAMESPACE,
    ROLE_KINDS,
    RbacOptions,
    ServiceAccountRef,
    build_rbac,
    build_role,
    is_guard,
)
from gitops_ctl.workflows.bootstrap.rollout_rights import add_rollout_rights

_RBAC = f"/apis/{RBAC_GROUP}/v1"


@click.command()
@click.argument("name", metavar="SYNC")
@click.option(
    "--cluster-wide",
    is_flag=True,
    help="Grant each kind in every namespace and for every name. One Secret in Git then exposes all Secrets of the "
    "cluster.",
)
@click.option(
    "--escalate",
    is_flag=True,
    help="Add bind and escalate on the roles that the Sync applies, by name. This is a path to cluster-admin.",
)
@click.option("--no-watch", is_flag=True, help="Omit the manager's permission to list and watch custom kinds.")
@click.option(
    "--grant-upgrades",
    is_flag=True,
    help="Instead of printing, allow the Sync to apply the software rollouts of its namespace. Needs an admin.",
)
@click.option(
    "--grant",
    "granted",
    multiple=True,
    type=ObjectId.parse,
    metavar="OBJECT",
    help="Instead of printing, add the rights for an object, such as Service/serving/chat. Repeatable. Needs an admin.",
)
@cluster_options
def rights(  # noqa: PLR0913 - one parameter per option
    *,
    name: str,
    cluster_wide: bool,
    escalate: bool,
    no_watch: bool,
    grant_upgrades: bool,
    granted: tuple[ObjectId, ...],
    target: ClusterTarget,
) -> None:
    """Print minimal RBAC objects for the ServiceAccount of SYNC.

    Pipe the output to `kubectl apply --server-side --force-conflicts -f -`. It covers what all Syncs of that account
    have applied or hold: a Role in each namespace for the kinds used there, and cluster-scoped objects by name. The
    manager gets list and watch on custom kinds, so that it detects drift immediately. Run the command again when Git
    gets a new kind, namespace or cluster-scoped object; the output also revokes unused permissions.

    Kubernetes lets an account write or bind a role only if it holds every permission of that role, or the verbs
    escalate and bind. These verbs are printed only with --escalate; applying the output without that flag revokes them.
    """
    ref = parse_sync_name(name, namespace=target.namespace)
    if granted:
        if cluster_wide or escalate or no_watch or grant_upgrades:
            raise click.UsageError("--grant cannot be combined with another option of this command")
        run_async(_grant_objects(target, ref, granted))
        echo(f"{ref} may apply {format_list([str(item) for item in granted])} now.")
        return
    if grant_upgrades:
        if cluster_wide or escalate or no_watch:
            raise click.UsageError("--grant-upgrades cannot be combined with --cluster-wide, --escalate or --no-watch")
        run_async(_grant_upgrades(target, ref))
        echo(f"{ref} may apply software rollouts now. The trust policy decides who plans and approves them.")
        return

    options = RbacOptions(cluster_wide=cluster_wide, escalate=escalate, watch=not no_watch)
    result = run_async(_build_rbac_objects(target, ref=ref, options=options))
    echo(*yaml.safe_dump_all(result, sort_keys=False).splitlines())


async def _grant_objects(target: ClusterTarget, ref: ObjectRef, objects: Collection[ObjectId]) -> None:
    async with connect(target) as client:
        sync = await _fetch_local_sync(client, ref)
        await add_object_rights(
            client, ServiceAccountRef(sync.metadata.namespace, sync.spec.service_account_name), objects
        )
        await request_comparisons(client, [ref.path], make_request_token(client.clock))


async def _grant_upgrades(target: ClusterTarget, ref: ObjectRef) -> None:
    async with connect(target) as client:
        sync = await _fetch_local_sync(client, ref)
        account = ServiceAccountRef(sync.metadata.namespace, sync.spec.service_account_name)
        await add_rollout_rights(client, account, sync=sync.metadata.name)


async def _fetch_local_sync(client: KubeClient, ref: ObjectRef) -> Sync:
    """Return a Sync, or raise Refused if it applies to another cluster."""
    async with suggest_existing_names(client, ref):
        sync = parse_sync(await client.get(ref.path))
    if sync.spec.kube_config_secret_ref is not None:
        raise Refused(
            "the Sync applies to another cluster, whose kinds are not known here",
            code=ErrorCode.USAGE,
            subject=str(ref),
            hint="grant the permissions in that cluster, to the user in the Sync's kubeconfig",
        )
    return sync


async def _build_rbac_objects(target: ClusterTarget, *, ref: ObjectRef, options: RbacOptions) -> list[JsonObject]:
    async with connect(target) as client:
        sync = await _fetch_local_sync(client, ref)
        subject = str(ref)
        account = ServiceAccountRef(sync.metadata.namespace, sync.spec.service_account_name)
        options = replace(options, manager_namespace=await client.fetch_system_namespace())
        recorded = await _list_recorded_objects(client, sync, cluster=await fetch_cluster_uid(client, syncs=[sync]))
        served = await _find_served_resources(client, {item.group_kind for item in recorded}, subject=subject)
        by_kind = {resource.gvk.group_kind: resource for resource in served}
        resources = {item: by_kind[item.group_kind] for item in recorded if item.group_kind in by_kind}
        desired = build_rbac(account, resources, options)
        desired = await _add_missing_namespaces(client, desired, recorded=recorded, subject=subject)
        revoked = await _revoke_unused_roles(client, account, desired=desired, subject=subject)
    for item in sorted(recorded):
        if is_guard(item, options.manager_namespace):
            echo(
                f"{subject}: {item} protects gitops-ctl itself, so no permission for it is printed; remove it from Git",
                err=True,
            )
    for note in _list_role_notes(recorded, escalate=options.escalate):
        echo(f"{subject}: {note}", err=True)
    if sync.spec.decryption is not None:
        key = f"{account.namespace}/{sync.spec.decryption.secret_ref.name}"
        echo(f"{subject}: the account must also be allowed to get Secret {key}, which has the age keys", err=True)
    return [*desired, *revoked]


async def _add_missing_namespaces(
    client: KubeClient, desired: Sequence[JsonObject], *, recorded: Collection[ObjectId], subject: str
) -> list[JsonObject]:
    """Return the RBAC objects `desired`, adjusted for namespaces that do not exist in the cluster.

    A missing namespace that is among the Syncs' objects, `recorded`, is prepended as a Namespace object. The objects of
    any other missing namespace are dropped, with a warning that starts with `subject`.
    """
    created: list[JsonObject] = []
    skipped = set()
    for name in sorted({ObjectId.from_object(obj).namespace for obj in desired} - {""}):
        if await _has_namespace(client, name):
            continue
        if ObjectId("", "Namespace", "", name) in recorded:
            created.append({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        else:
            skipped.add(name)
            remedy = "declare it in Git or create it, then run this again"
            echo(f"{subject}: namespace {name} does not exist, so no permissions in it are printed; {remedy}", err=True)
    return [*created, *(obj for obj in desired if ObjectId.from_object(obj).namespace not in skipped)]


async def _has_namespace(client: KubeClient, name: str) -> bool:
    try:
        return await client.find(NAMESPACE.path(name=name)) is not None
    except Forbidden:
        return True


async def _revoke_unused_roles(
    client: KubeClient, account: ServiceAccountRef, *, desired: Iterable[JsonObject], subject: str
) -> list[JsonObject]:
    """Return a role with empty rules for each of the account's roles in the cluster that is not in `desired`.

    Applying these revokes the permissions, since `kubectl apply` deletes nothing. If the user may not read roles, print
    a warning and return none.
    """
    try:
        roles = await client.list_all(f"{_RBAC}/roles", label_selector=f"{LABEL_RBAC_NAMESPACE}={account.namespace}")
        live = [role for role in roles.items if get_str(role, "metadata", "name") == account.role]
        for name in (account.cluster_role, account.watch_role):
            if await _is_granted_to(client, name, account):
                live.append(await client.find(f"{_RBAC}/clusterroles/{name}") or EMPTY)
    except Forbidden:
        unknown = f"permissions granted earlier, such as ClusterRole {account.cluster_role}, are not revoked"
        echo(f"{subject}: warning: you may not read roles, so {unknown}", err=True)
        return []
    kept = {NamespacedName.from_object(obj) for obj in desired}
    unused = sorted({NamespacedName.from_object(role) for role in live if get_objects(role, "rules")} - kept)
    return [build_role(key.name, (), namespace=key.namespace) for key in unused]


async def _is_granted_to(client: KubeClient, name: str, account: ServiceAccountRef) -> bool:
    """Return True if the ClusterRole `name` is the account's watch role, or is bound to the account alone.

    The name is not enough, because an unrelated ClusterRole can also be named NAMESPACE-ACCOUNT.
    """
    binding = await client.find(f"{_RBAC}/clusterrolebindings/{name}") or EMPTY
    subjects = [
        ServiceAccountRef(get_str(item, "namespace"), get_str(item, "name"))
        for item in get_objects(binding, "subjects")
    ]
    return name == account.watch_role or subjects == [account]


def _list_role_notes(recorded: Collection[ObjectId], *, escalate: bool) -> list[str]:
    """Return notes on what applying roles and bindings requires, and on the risk of `--escalate`."""
    of_rbac = [item for item in recorded if item.group == RBAC_GROUP]
    roles = ", ".join(sorted({f"{item.kind} {item.name}" for item in of_rbac if item.kind in ROLE_KINDS}))
    risk = (
        "anyone who may commit a role with such a name can then grant any permission, which is a path to cluster-admin"
    )
    notes = []
    if roles and escalate:
        notes.append(f"warning: bind and escalate are printed for {roles}; {risk}")
    elif roles:
        notes.append(
            f"Kubernetes denies {roles} and bindings to them unless the account holds every permission that they "
            f"grant. Grant those, or add --escalate for the verbs bind and escalate on these names; {risk}"
        )
    if any(item.kind not in ROLE_KINDS for item in of_rbac) and (escalate or not roles):
        notes.append(
            "a binding to a role that the account does not apply needs that role's permissions, or bind on it; "
            "neither is printed"
        )
    return notes


async def _list_recorded_objects(client: KubeClient, sync: Sync, *, cluster: str) -> set[ObjectId]:
    """Return the IDs of the applied and held objects of all Syncs that use the ServiceAccount of `sync`.

    These Syncs share the account's roles. Syncs that apply to another cluster are left out. `cluster` is this cluster's
    UID.
    """
    namespace = sync.metadata.namespace
    result = set[ObjectId]()
    for item in map(parse_sync, (await client.list_all(SYNC.path(namespace))).items):
        if (
            item.spec.service_account_name == sync.spec.service_account_name
            and item.spec.kube_config_secret_ref is None
        ):
            owner = OwnerId(cluster, namespace, item.spec.source_ref.name, item.metadata.name)
            result |= await load_recorded_ids(client, item, owner=owner)
    return result


async def _find_served_resources(client: KubeClient, kinds: Iterable[GroupKind], *, subject: str) -> list[Resource]:
    known = (await RestMapper(client).get_discovery()).preferred
    unknown = sorted(str(kind) for kind in kinds if kind not in known)
    for kind in unknown:
        remedy = "run this again once its CRD is applied"
        echo(f"{subject}: the cluster does not serve {kind}, so no permission for it is printed; {remedy}", err=True)
    return [known[kind] for kind in kinds if kind in known]
