"""Adds to the rights of a Sync, as `bootstrap --grant` and `rights --grant` do. It keeps those that it has."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_objects
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import NAMESPACE
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER
from gitops_ctl.workflows.bootstrap.manifests import force_apply
from gitops_ctl.workflows.bootstrap.rbac import ROLE_KINDS, RbacOptions, ServiceAccountRef, build_rbac, is_grantable


@dataclass(frozen=True, slots=True)
class RbacGrant:
    """The objects that grant a Sync its permissions, and the namespaces skipped as neither existing nor in Git."""

    objects: tuple[JsonObject, ...]
    missing_namespaces: tuple[str, ...]


async def plan_grant(
    client: KubeClient, rbac: Sequence[JsonObject], *, declared: Collection[ObjectId], created: str
) -> RbacGrant:
    """Return the objects that grant `rbac`: first the missing namespaces that Git declares, then roles and bindings.

    Existing rules are kept, because other Syncs may share the account. The caller creates the namespace `created`.
    """
    namespaces: list[JsonObject] = []
    missing: list[str] = []
    for name in sorted({ObjectId.from_object(obj).namespace for obj in rbac} - {"", created}):
        if await client.find(NAMESPACE.path(name=name)) is not None:
            continue
        if ObjectId("", "Namespace", "", name) in declared:
            namespaces.append({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        else:
            missing.append(name)
    granted = [await _keep_rules(client, obj) for obj in rbac if ObjectId.from_object(obj).namespace not in missing]
    return RbacGrant((*namespaces, *granted), tuple(missing))


async def add_object_rights(client: KubeClient, account: ServiceAccountRef, objects: Collection[ObjectId]) -> None:
    """Let the account apply these objects, with the rules that `gitops-ctl rights` would print for them.

    Raises:
        Refused: no right is given for such an object, or its namespace is wrong or does not exist.
    """
    mapper = RestMapper(client)
    options = RbacOptions(manager_namespace=await client.fetch_system_namespace())
    resources = {item: await mapper.get_preferred(item.group_kind) for item in objects}
    for item, resource in resources.items():
        if not is_grantable(item, options.manager_namespace):
            raise Refused(f"{item} controls gitops-ctl itself", code=ErrorCode.USAGE, hint="apply it with kubectl")
        if item.group == RBAC_GROUP:
            hint = "commit it, and run `gitops-ctl rights` without --grant, which explains --escalate"
            raise Refused(f"{item} also needs every right that it grants", code=ErrorCode.USAGE, hint=hint)
        if resource.namespaced != bool(item.namespace):
            form = f"{item.group_kind}/{'NAMESPACE/' if resource.namespaced else ''}{item.name}"
            raise Refused(f"{item} has the wrong scope", code=ErrorCode.USAGE, hint=f"write it as {form}")

    grant = await plan_grant(client, build_rbac(account, resources, options), declared=objects, created="")
    if missing := grant.missing_namespaces:
        hint = f"create it, or add --grant Namespace/{missing[0]} if Git declares it"
        raise Refused(f"the namespace {format_list(missing)} does not exist", code=ErrorCode.USAGE, hint=hint)
    for obj in grant.objects:
        await force_apply(client, mapper, obj=obj, manager=TENANT_MANAGER)


async def _keep_rules(client: KubeClient, obj: JsonObject) -> JsonObject:
    name = ObjectId.from_object(obj)
    if name.kind not in ROLE_KINDS:
        return obj
    scope = f"namespaces/{name.namespace}/roles" if name.namespace else "clusterroles"
    kept = get_objects(await client.find(f"/apis/{RBAC_GROUP}/v1/{scope}/{name.name}") or EMPTY, "rules")
    return {**obj, "rules": [*kept, *(rule for rule in get_objects(obj, "rules") if rule not in kept)]}
