"""`gitops-ctl rights SYNC`: the least rights of its account, from what it applied and what it could not apply."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from pathlib import Path

import click
import yaml

from gitops_ctl.api.gitops import parse_sync
from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.api.sync import Sync
from gitops_ctl.cli.clusteruid import cluster_uid_of
from gitops_ctl.cli.connection import Target, cluster_options, connected, run_async
from gitops_ctl.cli.kinds import SYNC, Named, naming_the_others, parse_sync_name
from gitops_ctl.cli.output import say
from gitops_ctl.cli.rbac import LABEL_RIGHTS, ROLE_KINDS, Account, RightsOptions, build_rights, build_role, is_guard
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.ids import GroupKind, GroupVersionKind, NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, objects_at, text_at
from gitops_ctl.kube.mapper import Mapper, Resource
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.local.product import MANAGER_ACCOUNT
from gitops_ctl.sync.inventory import recorded_of
from gitops_ctl.sync.model import OwnerId
from gitops_ctl.sync.order import RBAC_GROUP

_RBAC = f"/apis/{RBAC_GROUP}/v1"
_NAMESPACE = Resource(GroupVersionKind("", "v1", "Namespace"), "namespaces", namespaced=False)


@click.command()
@click.argument("name", metavar="SYNC")
@click.option(
    "--cluster-wide",
    is_flag=True,
    help="Grant each kind in every namespace and for every name.  One Secret in Git then opens all Secrets of the cluster.",
)
@click.option(
    "--escalate",
    is_flag=True,
    help="Add bind and escalate on the roles that it applies, by name.  This is a path to cluster-admin.",
)
@click.option("--no-watch", is_flag=True, help="Leave out the manager's right to list and watch custom kinds.")
@cluster_options
def rights(  # noqa: PLR0913  each is an option
    *,
    name: str,
    cluster_wide: bool,
    escalate: bool,
    no_watch: bool,
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
) -> None:
    """Print the least rights of the account of SYNC, for `kubectl apply -f -`.

    They cover what all Syncs of that account have applied or hold: a Role in each namespace for the kinds that are used there, and
    cluster-scoped objects by name.  The manager gets list and watch on custom kinds, so that it sees drift at once.  Run it again when
    Git gets a new kind, namespace or cluster-scoped object; the output also takes away what is no longer needed.

    Kubernetes lets an account write or bind a role only when it holds every right of that role, or the verbs escalate and bind.
    Those are printed only with --escalate; applying what is printed without it takes them away again.
    """
    named = parse_sync_name(name, namespace=namespace)
    options = RightsOptions(cluster_wide=cluster_wide, escalate=escalate, watch=not no_watch)
    found = run_async(_rights(Target(kubeconfig, context, namespace), named=named, options=options))
    say(*yaml.safe_dump_all(found, sort_keys=False).splitlines())


async def _rights(target: Target, *, named: Named, options: RightsOptions) -> list[JsonObject]:
    async with connected(target) as client:
        async with naming_the_others(client, named):
            sync = parse_sync(await client.get(named.path))
        subject = str(named)
        if sync.spec.kube_config_secret_ref is not None:
            raise Refused(
                "it applies to another cluster, whose kinds are not known here",
                code=ErrorCode.USAGE,
                subject=subject,
                hint="its kubeconfig names a user of that cluster: grant the rights there",
            )
        account = Account(sync.metadata.namespace, sync.spec.service_account_name)
        options = replace(options, manager_namespace=await _find_manager_namespace(client))
        recorded = await _recorded_for_account(client, sync, cluster=await cluster_uid_of(client, syncs=[sync]))
        served = await _served(client, {item.group_kind for item in recorded}, subject=subject)
        by_kind = {resource.gvk.group_kind: resource for resource in served}
        resources = {item: by_kind[item.group_kind] for item in recorded if item.group_kind in by_kind}
        wanted = build_rights(account, resources, options)
        wanted = await _add_missing_namespaces(client, wanted, recorded=recorded, subject=subject)
        revoked = await _revoke_unused_roles(client, account, wanted=wanted, subject=subject)
    for item in sorted(recorded):
        if is_guard(item, options.manager_namespace):
            say(f"{subject}: {item} guards gitops-ctl itself: no right for it is printed; remove it from Git", err=True)
    for note in _notes_on_roles(recorded, escalate=options.escalate):
        say(f"{subject}: {note}", err=True)
    return [*wanted, *revoked]


async def _find_manager_namespace(client: KubeClient) -> str:
    """The chart can be installed into any namespace; its ClusterRoleBinding has a fixed name."""
    try:
        binding = await client.find(f"{_RBAC}/clusterrolebindings/{MANAGER_ACCOUNT}") or EMPTY
    except Forbidden:
        return SYSTEM_NAMESPACE
    return next((text_at(one, "namespace") for one in objects_at(binding, "subjects")), "") or SYSTEM_NAMESPACE


async def _add_missing_namespaces(
    client: KubeClient, wanted: Sequence[JsonObject], *, recorded: Collection[ObjectId], subject: str
) -> list[JsonObject]:
    """A Role needs its namespace: put one that Git declares first, and leave out the Roles of any other missing one."""
    created: list[JsonObject] = []
    skipped = set()
    for name in sorted({ObjectId.of(tree).namespace for tree in wanted} - {""}):
        if await _has_namespace(client, name):
            continue
        if ObjectId("", "Namespace", "", name) in recorded:
            created.append({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        else:
            skipped.add(name)
            again = "declare it in Git or create it, then run this again"
            say(f"{subject}: namespace {name} does not exist: no right in it is printed; {again}", err=True)
    return [*created, *(tree for tree in wanted if ObjectId.of(tree).namespace not in skipped)]


async def _has_namespace(client: KubeClient, name: str) -> bool:
    try:
        return await client.find(_NAMESPACE.path(name=name)) is not None
    except Forbidden:
        return True


async def _revoke_unused_roles(
    client: KubeClient, account: Account, *, wanted: Iterable[JsonObject], subject: str
) -> list[JsonObject]:
    """Return the roles of earlier runs that are not needed now, without rules: `kubectl apply` deletes nothing."""
    try:
        roles = await client.list_all(f"{_RBAC}/roles", label_selector=f"{LABEL_RIGHTS}={account.namespace}")
        live = [role for role in roles.items if text_at(role, "metadata", "name") == account.role]
        for name in (account.cluster_role, account.watch_role):
            if await _is_granted_to(client, name, account):
                live.append(await client.find(f"{_RBAC}/clusterroles/{name}") or EMPTY)
    except Forbidden:
        unknown = f"rights that were granted before, such as ClusterRole {account.cluster_role}, are not taken away"
        say(f"{subject}: warning: you may not read roles, so {unknown}", err=True)
        return []
    kept = {NamespacedName.of(tree) for tree in wanted}
    unused = sorted({NamespacedName.of(role) for role in live if objects_at(role, "rules")} - kept)
    return [build_role(key.name, (), namespace=key.namespace) for key in unused]


async def _is_granted_to(client: KubeClient, name: str, account: Account) -> bool:
    """NAMESPACE-ACCOUNT can also be the name of somebody else's ClusterRole, which must stay as it is."""
    binding = await client.find(f"{_RBAC}/clusterrolebindings/{name}") or EMPTY
    subjects = [Account(text_at(one, "namespace"), text_at(one, "name")) for one in objects_at(binding, "subjects")]
    return name == account.watch_role or subjects == [account]


def _notes_on_roles(recorded: Collection[ObjectId], *, escalate: bool) -> list[str]:
    """What plain rights do not do for roles and bindings, and what the verbs that do it cost."""
    of_rbac = [item for item in recorded if item.group == RBAC_GROUP]
    roles = ", ".join(sorted({f"{item.kind} {item.name}" for item in of_rbac if item.kind in ROLE_KINDS}))
    risk = "whoever may commit a role of such a name can then give any right with it, which is a path to cluster-admin"
    notes = []
    if roles and escalate:
        notes.append(f"warning: bind and escalate are printed for {roles}; {risk}")
    elif roles:
        notes.append(
            f"Kubernetes refuses {roles} and bindings to them unless the account holds every right that they give: "
            f"grant it those, or add --escalate for the verbs bind and escalate on these names; {risk}"
        )
    if any(item.kind not in ROLE_KINDS for item in of_rbac) and (escalate or not roles):
        notes.append(
            "a binding to a role that the account does not apply needs that role's rights, or bind on it: neither is printed"
        )
    return notes


async def _recorded_for_account(client: KubeClient, sync: Sync, *, cluster: str) -> set[ObjectId]:
    """The role is named after the account: with the kinds of one Sync alone it would take their rights from the others."""
    namespace, found = sync.metadata.namespace, set[ObjectId]()
    for one in map(parse_sync, (await client.list_all(SYNC.path(namespace))).items):
        if one.spec.service_account_name == sync.spec.service_account_name and one.spec.kube_config_secret_ref is None:
            owner = OwnerId(cluster, namespace, one.spec.source_ref.name, one.metadata.name)
            found |= await recorded_of(client, one, owner=owner)
    return found


async def _served(client: KubeClient, kinds: Iterable[GroupKind], *, subject: str) -> list[Resource]:
    known = (await Mapper(client).all()).preferred
    unknown = sorted(str(kind) for kind in kinds if kind not in known)
    for kind in unknown:
        again = "run this again once its definition is applied"
        say(f"{subject}: the cluster does not serve {kind}: no right for it is printed; {again}", err=True)
    return [known[kind] for kind in kinds if kind in known]
