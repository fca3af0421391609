"""`gitops-ctl rights SYNC`: the least rights of its account, from what it applied and what it could not apply (gitops.md, section 13)."""

from collections.abc import Collection, Iterable
from pathlib import Path

import click
import yaml

from gitops_ctl.api.gitops import parse_sync
from gitops_ctl.api.sync import Sync
from gitops_ctl.cli.clusteruid import cluster_uid_of
from gitops_ctl.cli.connection import Target, cluster_options, connected, run_async
from gitops_ctl.cli.installing import applier_rights, required_rules
from gitops_ctl.cli.kinds import SYNC, Named, naming_the_others, parse_sync_name
from gitops_ctl.cli.output import say
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.kube.mapper import Mapper, Resource
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.sync.inventory import recorded_of
from gitops_ctl.sync.model import OwnerId
from gitops_ctl.sync.order import RBAC_GROUP

_ROLES = {"ClusterRole": "clusterroles", "Role": "roles"}


@click.command()
@click.argument("name", metavar="SYNC")
@click.option(
    "--escalate",
    is_flag=True,
    help="Add bind and escalate on the roles that it applies, by name.  This is a path to cluster-admin.",
)
@cluster_options
def rights(*, name: str, escalate: bool, kubeconfig: Path | None, context: str | None, namespace: str) -> None:
    """Print the least rights of the account of SYNC, for `kubectl apply -f -`.

    They are for the kinds in the inventories of all Syncs of that account, and for those of objects that are held: what it may not
    apply yet is among them.  They hold in every namespace; to confine them, bind the ClusterRole by RoleBindings instead.

    Kubernetes lets an account write or bind a role only when it holds every right of that role, or the verbs escalate and bind.
    Those are printed only with --escalate; applying what is printed without it takes them away again.
    """
    named = parse_sync_name(name, namespace=namespace)
    found = run_async(_rights(Target(kubeconfig, context, namespace), named=named, escalate=escalate))
    say(*yaml.safe_dump_all(found, sort_keys=False).splitlines())


async def _rights(target: Target, *, named: Named, escalate: bool) -> tuple[JsonObject, ...]:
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
        recorded = await _recorded_for_account(client, sync, cluster=await cluster_uid_of(client, syncs=[sync]))
        served = await _served(client, {item.group_kind for item in recorded}, subject=subject)
    rules = required_rules((resource.gvk, resource.plural) for resource in served)
    rules += _escalation(recorded) if escalate else ()
    for note in _notes_on_roles(recorded, escalate=escalate):
        say(f"{subject}: {note}", err=True)
    return applier_rights(target.namespace, sync.spec.service_account_name, rules=rules)


def _escalation(recorded: Collection[ObjectId]) -> tuple[JsonObject, ...]:
    """The server honours the names because an apply names its object in the address.  A rule without names would be for all roles."""
    return tuple(
        {"apiGroups": [RBAC_GROUP], "resources": [plural], "resourceNames": names, "verbs": ["bind", "escalate"]}
        for kind, plural in _ROLES.items()
        if (names := sorted({item.name for item in recorded if item.group_kind == (RBAC_GROUP, kind)}))
    )


def _notes_on_roles(recorded: Collection[ObjectId], *, escalate: bool) -> list[str]:
    """What plain rights do not do for roles and bindings, and what the verbs that do it cost."""
    of_rbac = [item for item in recorded if item.group == RBAC_GROUP]
    roles = ", ".join(sorted({f"{item.kind} {item.name}" for item in of_rbac if item.kind in _ROLES}))
    risk = "whoever may commit a role of such a name can then give any right with it, which is a path to cluster-admin"
    notes = []
    if roles and escalate:
        notes.append(f"warning: bind and escalate are printed for {roles}; {risk}")
    elif roles:
        notes.append(
            f"Kubernetes refuses {roles} and bindings to them unless the account holds every right that they give: "
            f"grant it those, or add --escalate for the verbs bind and escalate on these names; {risk}"
        )
    if any(item.kind not in _ROLES for item in of_rbac) and (escalate or not roles):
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
