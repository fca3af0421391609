"""Finds signs that a worker's ServiceAccount has other permissions or other users than the manager gave it.

Another release may have given it other Roles and bindings. So each manager records on the account, which only it can
change, what it is about to grant, and the next one accepts that until it has replaced it.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_TOPOLOGY
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.nodes.deployments.plan import (
    NODE_LEASES,
    DesiredObject,
    Plane,
    WorkerNamespace,
    desired_objects,
    is_worker_object,
    is_worker_pod,
)
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions, WorkerAccess
from gitops_ctl.devices.nodes.settlement import format_object
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CLUSTER_ROLE_BINDING, POD, ROLE, ROLE_BINDING, SECRET, Resource

GRANTS: Final = "topology.cisco.vk/worker-grants"
"""Annotation of an account: the digests of the Roles and bindings that a manager may have written for it."""

_TOKEN_SECRETS: Final = "type=kubernetes.io/service-account-token"  # noqa: S105  a selector
_TOKEN_ACCOUNT: Final = "kubernetes.io/service-account.name"  # noqa: S105  an annotation
_ACCOUNT_PREFIX: Final = "system:serviceaccount:"
_GRANTING: Final = (ROLE, ROLE_BINDING, CLUSTER_ROLE_BINDING)


@dataclass(frozen=True, slots=True)
class Exposure:
    """An object that gives a worker's ServiceAccount unplanned permissions, or lets someone else use them.

    Attributes:
        is_removable: the manager may delete it. Otherwise it also serves others, or is a cluster administrator's.
    """

    resource: Resource
    obj: JsonObject
    cause: str
    is_removable: bool

    def __str__(self) -> str:
        return f"{format_object(self.resource.gvk.kind, self.obj)} {self.cause}"


@dataclass(frozen=True, slots=True, kw_only=True)
class AccessObjects:
    """The objects that can grant something to a namespace's accounts, or hold their tokens."""

    bindings: Sequence[JsonObject]
    roles: Sequence[JsonObject]
    token_secrets: Sequence[JsonObject]
    pods: Sequence[JsonObject]


@dataclass(frozen=True, slots=True)
class AccountAudit:
    """The findings for one account.

    Attributes:
        retired: the bindings of another release that this one does not have.
        grants: the new value of the annotation `GRANTS`.
    """

    exposures: Sequence[Exposure] = ()
    retired: Sequence[tuple[Resource, JsonObject]] = ()
    grants: str = ""


async def fetch_access(client: KubeClient, tenant: WorkerNamespace) -> AccessObjects:
    """Read the bindings, Roles, token Secrets and Pods that can expose a namespace's worker accounts.

    Of Secrets, only the metadata is read. RoleBindings are read only in that namespace and in those of its Leases.
    Otherwise the administrator of any namespace could stop the workers.
    """
    namespaces = sorted({tenant.namespace, tenant.lease_namespace, NODE_LEASES})
    bindings: list[JsonObject] = []
    for path in (*map(ROLE_BINDING.path, namespaces), CLUSTER_ROLE_BINDING.path()):
        bindings += (await client.list_all(path)).items
    secrets = await client.collect(
        SECRET.path(tenant.namespace), keep=lambda obj: obj, field_selector=_TOKEN_SECRETS, metadata_only=True
    )
    return AccessObjects(
        bindings=bindings,
        roles=(await client.list_all(ROLE.path(tenant.namespace))).items,
        token_secrets=secrets.items,
        pods=(await client.list_all(POD.path(tenant.namespace))).items,
    )


def list_account_subjects(binding: JsonObject) -> frozenset[str]:
    """Return the user names of the ServiceAccounts that a binding names, as a ServiceAccount or as a User subject."""
    own = get_str(binding, "metadata", "namespace")
    users = (
        service_account_username(get_str(subject, "namespace") or own, get_str(subject, "name"))
        if get_str(subject, "kind") == "ServiceAccount"
        else get_str(subject, "name")
        for subject in get_objects(binding, "subjects")
        if get_str(subject, "kind") != "Group"
    )
    return frozenset(user for user in users if user.startswith(_ACCOUNT_PREFIX))


def uses_account(pod: JsonObject, account: str) -> bool:
    """Return True if the Pod runs, or may yet run, as this ServiceAccount."""
    has_ended = get_str(pod, "status", "phase") in ("Succeeded", "Failed")
    return get_str(pod, "spec", "serviceAccountName") == account and not has_ended


def audit_account(observed: AccessObjects, tenant: WorkerNamespace, plane: Plane, *, recorded: str) -> AccountAudit:
    """Find what exposes the account of one type of worker, and the bindings of other releases to remove from it.

    Roles and bindings are accepted if the manager plans them, or if `recorded`, the account's `GRANTS` annotation,
    lists their digests.
    """
    planned = [item for item in _iter_possible_objects(tenant, plane) if item.resource in _GRANTING]
    written = [
        (resource, obj)
        for resource, obj in _iter_own_grants(observed, tenant, plane)
        # Anyone can name a field manager, so it counts only for an account that has no record yet.
        if (_digest_grant(obj) in recorded.split() if recorded else _is_applied_by_manager(obj))
    ]
    grants = {*(_digest_grant(item.manifest or {}) for item in planned), *(_digest_grant(obj) for _, obj in written)}
    names = {(item.resource, item.name) for item in planned}
    return AccountAudit(
        exposures=find_exposures(observed, tenant, plane, grants),
        retired=[(kind, obj) for kind, obj in written if (kind, get_str(obj, "metadata", "name")) not in names],
        grants=" ".join(sorted(grants)),
    )


def _iter_own_grants(
    observed: AccessObjects, tenant: WorkerNamespace, plane: Plane
) -> Iterator[tuple[Resource, JsonObject]]:
    """Yield a worker account's bindings, and the Roles with its planned names, if they have the manager's labels."""
    user = service_account_username(tenant.namespace, tenant.accounts[plane])
    names = {item.name for item in _iter_possible_objects(tenant, plane) if item.resource is ROLE}
    for binding in filter(is_worker_object, observed.bindings):
        if user in list_account_subjects(binding):
            yield _get_binding_resource(binding), binding
    for role in filter(is_worker_object, observed.roles):
        if get_str(role, "metadata", "name") in names:
            yield ROLE, role


def _is_applied_by_manager(obj: JsonObject) -> bool:
    return any(
        get_str(entry, "manager") == FIELD_MANAGER_TOPOLOGY
        and {"f:rules", "f:roleRef"} & get_object(entry, "fieldsV1").keys()
        for entry in get_objects(obj, "metadata", "managedFields")
    )


def _digest_grant(obj: JsonObject) -> str:
    """Return a digest of what a Role or a binding grants.

    Of a rule's `resourceNames`, only their presence counts, because they follow the devices with a delay.
    """
    metadata = get_object(obj, "metadata")
    role = get_object(obj, "roleRef")
    rules = [{**rule, "resourceNames": bool(get_list(rule, "resourceNames"))} for rule in get_objects(obj, "rules")]
    names = [get_str(metadata, "name"), get_str(role, "kind"), get_str(role, "name")]
    return digest(["namespace" in metadata, names, rules])[-32:]


def find_exposures(
    observed: AccessObjects, tenant: WorkerNamespace, plane: Plane, grants: Collection[str]
) -> list[Exposure]:
    """Return the bindings, Roles, token Secrets and foreign Pods that expose the account of one type of worker.

    `grants` has the digests of the Roles and bindings that are accepted.
    """
    account = tenant.accounts[plane]
    return [
        *_check_bindings(observed.bindings, service_account_username(tenant.namespace, account), grants),
        *(
            Exposure(ROLE, role, "has rules that the manager did not write", is_removable=True)
            for resource, role in _iter_own_grants(observed, tenant, plane)
            if resource is ROLE and _digest_grant(role) not in grants
        ),
        *(
            Exposure(SECRET, secret, "holds a token that is bound to no Pod", is_removable=False)
            for secret in observed.token_secrets
            if get_str(secret, "metadata", "annotations", _TOKEN_ACCOUNT) == account
        ),
        *(
            Exposure(POD, pod, "uses the account, but is not the worker", is_removable=True)
            for pod in observed.pods
            if uses_account(pod, account) and not is_worker_pod(pod, account, plane)
        ),
    ]


def _iter_possible_objects(tenant: WorkerNamespace, plane: Plane) -> Iterator[DesiredObject]:
    """Yield the objects that the manager may create for one type of worker, at either level of access.

    An object that is left from earlier settings is thus not taken for an exposure.
    """
    for access in (WorkerAccess.READ_ONLY, WorkerAccess.READ_WRITE):
        for lease_namespace in (tenant.namespace, NODE_LEASES):
            widest = replace(tenant, secrets=("any",), app_nodes=("any",), lease_namespace=lease_namespace)
            objects = desired_objects(widest, ManagedTopologyOptions(app_hosting=access, network=access))
            yield from (item for item in objects if item.plane is plane and item.manifest is not None)


def _check_bindings(bindings: Sequence[JsonObject], user: str, grants: Collection[str]) -> Iterator[Exposure]:
    for binding in bindings:
        if user not in list_account_subjects(binding):
            continue
        resource = _get_binding_resource(binding)
        is_ours = is_worker_object(binding)
        is_alone = len(get_list(binding, "subjects")) == 1
        role = f"{get_str(binding, 'roleRef', 'kind')} {get_str(binding, 'roleRef', 'name')}"
        if is_ours and _digest_grant(binding) in grants:
            if not is_alone:
                yield Exposure(resource, binding, f"also gives {role} to other subjects", is_removable=True)
        else:
            yield Exposure(resource, binding, f"gives {role} to the account", is_alone and resource is ROLE_BINDING)


def _get_binding_resource(binding: JsonObject) -> Resource:
    return ROLE_BINDING if get_str(binding, "metadata", "namespace") else CLUSTER_ROLE_BINDING
