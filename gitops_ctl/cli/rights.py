"""`gitops-ctl rights SYNC`: the least rights of its account, from what it applied and what it could not apply (gitops.md, section 13)."""

from collections.abc import Iterable
from pathlib import Path

import click
import yaml

from gitops_ctl.api.gitops import parse_sync
from gitops_ctl.api.sync import Sync
from gitops_ctl.cli.clusteruid import cluster_uid_of
from gitops_ctl.cli.connection import Target, checked_name, cluster_options, connected, require_namespace, run_async
from gitops_ctl.cli.installing import applier_rights, required_rules
from gitops_ctl.cli.kinds import SYNC
from gitops_ctl.cli.output import say
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.kube.mapper import Mapper, Resource
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.sync.inventory import recorded_of
from gitops_ctl.sync.model import OwnerId


@click.command()
@click.argument("name", metavar="SYNC")
@cluster_options
def rights(*, name: str, kubeconfig: Path | None, context: str | None, namespace: str) -> None:
    """Print the least rights of the account of SYNC, for `kubectl apply -f -`.

    They are for the kinds in the inventories of all Syncs of that account, and for those of objects that are held: what it may not
    apply yet is among them.  They hold in every namespace; to confine them, bind the ClusterRole by RoleBindings instead.
    """
    require_namespace(namespace)
    found = run_async(_rights(Target(kubeconfig, context, namespace), name=checked_name(name)))
    say(*yaml.safe_dump_all(found, sort_keys=False).splitlines())


async def _rights(target: Target, *, name: str) -> tuple[JsonObject, ...]:
    async with connected(target) as client:
        sync = parse_sync(await client.get(SYNC.path(target.namespace, name)))
        subject = f"Sync/{target.namespace}/{name}"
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
    return applier_rights(target.namespace, sync.spec.service_account_name, rules=rules)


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
        say(f"{subject}: the cluster does not serve {kind}: no right for it is printed", err=True)
    return [known[kind] for kind in kinds if kind in known]
