"""The RBAC objects of `bootstrap --grant`, which let a new Sync apply the root commit at its first attempt."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_objects
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NAMESPACE
from gitops_ctl.workflows.bootstrap.rbac import ROLE_KINDS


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


async def _keep_rules(client: KubeClient, obj: JsonObject) -> JsonObject:
    name = ObjectId.from_object(obj)
    if name.kind not in ROLE_KINDS:
        return obj
    scope = f"namespaces/{name.namespace}/roles" if name.namespace else "clusterroles"
    kept = get_objects(await client.find(f"/apis/{RBAC_GROUP}/v1/{scope}/{name.name}") or EMPTY, "rules")
    return {**obj, "rules": [*kept, *(rule for rule in get_objects(obj, "rules") if rule not in kept)]}
