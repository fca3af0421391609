"""Build, compare and apply the objects that `gitops-ctl bootstrap` creates for one tenant: a GitSource and its Sync.

They are built as plain values, so that the user can review them before anything is sent. None of them grants the Sync's
ServiceAccount a permission: those RBAC objects are built separately.
"""

from base64 import b64encode
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from gitops_ctl.api.names import (
    ADMISSION,
    API_VERSION,
    GROUP,
    MANAGER_ACCOUNT,
    POLICY_PATH,
    RBAC_GROUP,
    SYSTEM_NAMESPACE,
)
from gitops_ctl.core.errors import Conflict, TransientError
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import CONFIG_MAP, DEPLOYMENT
from gitops_ctl.kube.retry import ConflictRetry, retry_on_conflict
from gitops_ctl.sync.drift.diff import FieldDifference, format_differences
from gitops_ctl.sync.explain.model import list_differences
from gitops_ctl.workflows.bootstrap.manifests import force_apply

TENANT_MANAGER = "gitops-ctl-bootstrap"
"""Field manager of tenant objects.

It differs from that of the installation, because both write the ConfigMap of the admission policies.
"""

_SYNC_ACCOUNTS = "syncAccounts"
_RETRY = ConflictRetry.immediately(attempts=10)


@dataclass(frozen=True, slots=True)
class Tenant:
    """The settings from which `bootstrap` builds one GitSource, its Sync and their supporting objects.

    Attributes:
        root, policy_digest: the confirmed trust root, on which all later trust rests.
        credentials: data of the Git Secret; empty for a public repository.
        ca, known_hosts: contents of the ConfigMaps; empty if not needed.
        system_namespace: that of the manager.
    """

    namespace: str
    source: str
    sync: str
    url: str
    branch: str
    path: str
    service_account: str
    root: str
    policy_digest: str
    policy_path: str = POLICY_PATH
    prune: bool = True
    credentials: Mapping[str, str] = field(default_factory=dict, repr=False)
    ca: str = ""
    known_hosts: str = ""
    interval: str = "60s"
    system_namespace: str = SYSTEM_NAMESPACE

    @property
    def account(self) -> str:
        """Kubernetes user name of the Sync's ServiceAccount."""
        return f"system:serviceaccount:{self.namespace}:{self.service_account}"

    @property
    def role(self) -> str:
        """Name of the manager's Role for this source. Each source has its own, so they can share a namespace."""
        return f"gitops-ctl-{self.source}"


def build_tenant_objects(tenant: Tenant) -> Iterator[JsonObject]:
    """Yield a tenant's Namespace, ServiceAccount, Git credentials, RBAC, GitSource and Sync, in apply order.

    The admission ConfigMap among them lists only this tenant's account; `plan_change` adds those of other tenants.
    """
    yield {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": tenant.namespace}}
    yield _build_object("v1", "ServiceAccount", tenant.namespace, tenant.service_account)
    if tenant.credentials:
        data: JsonValue = {key: b64encode(value.encode()).decode() for key, value in tenant.credentials.items()}
        yield _build_object("v1", "Secret", tenant.namespace, f"{tenant.source}-git", type="Opaque", data=data)
    if tenant.ca:
        yield _build_object("v1", "ConfigMap", tenant.namespace, f"{tenant.source}-ca", data={"ca.crt": tenant.ca})
    if tenant.known_hosts:
        hosts: JsonValue = {"known_hosts": tenant.known_hosts}
        yield _build_object("v1", "ConfigMap", tenant.namespace, f"{tenant.source}-known-hosts", data=hosts)
    yield _build_tenant_role(tenant)
    yield _build_object(
        f"{RBAC_GROUP}/v1",
        "RoleBinding",
        tenant.namespace,
        tenant.role,
        roleRef={"apiGroup": RBAC_GROUP, "kind": "Role", "name": tenant.role},
        subjects=[{"kind": "ServiceAccount", "name": MANAGER_ACCOUNT, "namespace": tenant.system_namespace}],
    )
    yield _build_admission_config(tenant.system_namespace, [tenant.account])
    yield build_git_source(tenant)
    yield build_sync(tenant)


def _build_admission_config(namespace: str, accounts: Iterable[str]) -> JsonObject:
    return _build_object("v1", "ConfigMap", namespace, ADMISSION, data={_SYNC_ACCOUNTS: "\n".join(sorted(accounts))})


def _is_admission_config(item: ObjectId) -> bool:
    return item == ObjectId("", "ConfigMap", item.namespace, ADMISSION)


def _build_tenant_role(tenant: Tenant) -> JsonObject:
    """Build the Role that lets the manager impersonate the tenant's account and read its Git Secret and ConfigMaps."""
    rules: list[JsonValue] = [_build_rule("serviceaccounts", [tenant.service_account], "impersonate")]
    if tenant.credentials:
        rules.append(_build_rule("secrets", [f"{tenant.source}-git"], "get"))
    maps = [f"{tenant.source}-ca"] if tenant.ca else []
    maps += [f"{tenant.source}-known-hosts"] if tenant.known_hosts else []
    if maps:
        rules.append(_build_rule("configmaps", maps, "get"))
    return _build_object(f"{RBAC_GROUP}/v1", "Role", tenant.namespace, tenant.role, rules=rules)


def _build_rule(resource: str, names: list[str], verb: str) -> JsonValue:
    return {"apiGroups": [""], "resources": [resource], "resourceNames": list(names), "verbs": [verb]}


def build_git_source(tenant: Tenant) -> JsonObject:
    """Build the GitSource. It defines the trust root, so it exists only in the cluster, never in Git."""
    spec: dict[str, JsonValue] = {
        "url": tenant.url,
        "ref": {"branch": tenant.branch},
        "interval": tenant.interval,
        "trust": {
            "policyPath": tenant.policy_path,
            "root": {"commit": tenant.root, "policyDigest": tenant.policy_digest},
        },
    }
    if tenant.credentials:
        spec["credentialsSecretRef"] = {"name": f"{tenant.source}-git"}
    if tenant.ca:
        spec["caConfigMapRef"] = {"name": f"{tenant.source}-ca"}
    if tenant.known_hosts:
        spec["knownHostsConfigMapRef"] = {"name": f"{tenant.source}-known-hosts"}
    return _build_object(API_VERSION, "GitSource", tenant.namespace, tenant.source, spec=spec)


def build_sync(tenant: Tenant) -> JsonObject:
    """Build a tenant's Sync. The user should also commit it, so that its consents and settings come from Git."""
    spec: dict[str, JsonValue] = {
        "sourceRef": {"name": tenant.source},
        "path": tenant.path,
        "serviceAccountName": tenant.service_account,
        "prune": {"enabled": tenant.prune},
    }
    return _build_object(API_VERSION, "Sync", tenant.namespace, tenant.sync, spec=spec)


def _build_object(api_version: str, kind: str, namespace: str, name: str, **fields: JsonValue) -> JsonObject:
    return {
        "apiVersion": api_version,
        "kind": kind,
        "metadata": {"name": name, "namespace": namespace},
        **fields,
    }


@dataclass(frozen=True, slots=True)
class PlannedChange:
    """A desired object and the effect of applying it. `before` is None if it does not exist."""

    desired: JsonObject
    before: JsonObject | None = None
    changes: tuple[FieldDifference, ...] = ()

    @property
    def id(self) -> ObjectId:
        return ObjectId.from_object(self.desired)

    @property
    def is_pending(self) -> bool:
        return self.before is None or bool(self.changes)

    @property
    def replaces_value(self) -> bool:
        """True if an existing value would change, as opposed to only adding fields."""
        return any(change.live is not None for change in self.changes)

    def format_lines(self) -> list[str]:
        """Describe the change for the user. Secret values are never shown."""
        head = f"{'create' if self.before is None else 'change'}  {self.id}"
        return [head, *(f"          {line}" for line in format_differences(self.changes))]


def with_image(obj: JsonObject, image: str, *, more_arguments: Sequence[str] = ()) -> JsonObject:
    """Return a Deployment with `image` set, and `more_arguments` appended, in every container.

    Objects of other kinds are returned unchanged.
    """
    if get_str(obj, "kind") != "Deployment":
        return obj
    spec = get_object(obj, "spec")
    template = get_object(spec, "template")
    pod = get_object(template, "spec")
    containers: list[JsonValue] = [
        {**item, "image": image, **({"args": [*get_list(item, "args"), *more_arguments]} if more_arguments else {})}
        for item in get_objects(pod, "containers")
    ]
    return {**obj, "spec": {**spec, "template": {**template, "spec": {**pod, "containers": containers}}}}


def get_manager_image(obj: JsonObject) -> str:
    """Return the image of the manager's container, or "" for other objects."""
    containers = get_objects(obj, "spec", "template", "spec", "containers")
    return next(
        (get_str(container, "image") for container in containers if get_str(container, "name") == "manager"), ""
    )


async def fetch_manager_deployment(client: KubeClient) -> JsonObject:
    """Return the manager's Deployment, in whichever namespace it is installed. It is empty if there is none."""
    return await client.find(DEPLOYMENT.path(await client.fetch_system_namespace(), "gitops-ctl-manager")) or EMPTY


async def fetch_installed_image(client: KubeClient) -> str:
    """Return the image of the installed manager, or "" if there is none."""
    return get_manager_image(await fetch_manager_deployment(client))


async def is_installed_by_helm(client: KubeClient) -> bool:
    """Return True if the manager's Deployment comes from the chart: from a release, or rendered for a namespace."""
    deployment = await fetch_manager_deployment(client)
    is_elsewhere = get_str(deployment, "metadata", "namespace") not in ("", SYSTEM_NAMESPACE)
    return is_elsewhere or bool(get_str(deployment, "metadata", "annotations", "meta.helm.sh/release-name"))


async def plan_change(client: KubeClient, mapper: RestMapper, *, desired: JsonObject, manager: str) -> PlannedChange:
    """Return what applying `desired` would create or change, without changing anything.

    An existing object is compared with a server-side dry run by the field manager `manager`, so that defaults do not
    count as changes.

    Raises:
        GitopsError: the server rejects the object or does not serve its kind.
    """
    resource = await mapper.get_resource(GroupVersionKind.from_object(desired))
    name = ObjectId.from_object(desired)
    path = resource.path(name.namespace, name.name)
    before = await client.find(path)
    if before is None:
        return PlannedChange(desired)
    if _is_admission_config(name) and manager == TENANT_MANAGER:
        desired = _build_admission_config(name.namespace, {*get_sync_accounts(before), *get_sync_accounts(desired)})
    if name.group == GROUP:
        after = await client.patch_merge(path, desired, manager=manager, dry_run=True)
    else:
        after = await client.apply(path, desired, manager=manager, force=True, dry_run=True)
    return PlannedChange(desired, before, list_differences(before, after))


async def apply_change(client: KubeClient, mapper: RestMapper, *, item: PlannedChange, manager: str) -> None:
    """Write a planned object to the cluster as the field manager `manager`, normally by a forced server-side apply.

    An existing GitSource or Sync is patched, because an apply would remove settings that only the first run passed. A
    tenant's account is added to the current list in the admission ConfigMap.

    Raises:
        GitopsError: the server rejects the object.
    """
    if _is_admission_config(item.id) and manager == TENANT_MANAGER:
        added = {*get_sync_accounts(item.desired)} - {*get_sync_accounts(item.before)}
        await _add_sync_accounts(client, item.id, added)
    elif item.id.group == GROUP and item.before is not None:
        resource = await mapper.get_resource(GroupVersionKind.from_object(item.desired))
        await client.patch_merge(resource.path(item.id.namespace, item.id.name), item.desired, manager=manager)
    else:
        await force_apply(client, mapper, obj=item.desired, manager=manager)


async def _add_sync_accounts(client: KubeClient, config: ObjectId, accounts: set[str]) -> None:
    """Add Sync accounts to the admission ConfigMap, re-reading it because other tenants may have changed it."""
    path = CONFIG_MAP.path(config.namespace, config.name)

    async def attempt() -> None:
        live = await client.find(path)
        desired = _build_admission_config(config.namespace, {*get_sync_accounts(live), *accounts})
        if live is None:
            await client.create(CONFIG_MAP.path(config.namespace), desired, manager=TENANT_MANAGER)
        else:
            version = get_str(live, "metadata", "resourceVersion")
            patch: JsonObject = {"metadata": {"resourceVersion": version}, "data": desired["data"]}
            await client.patch_merge(path, patch, manager=TENANT_MANAGER)

    try:
        await retry_on_conflict(client, attempt, _RETRY)
    except Conflict as error:
        raise TransientError(
            "the update kept conflicting with other writers", subject=str(config), hint="run the command again"
        ) from error


def get_sync_accounts(admission: JsonObject | None) -> tuple[str, ...]:
    """Return the Sync accounts that bootstrap has listed in the admission ConfigMap. The chart uses other keys."""
    text = get_str(admission or {}, "data", _SYNC_ACCOUNTS)
    return tuple(line for line in text.splitlines() if line)
