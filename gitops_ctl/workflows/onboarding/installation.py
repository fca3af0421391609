"""Makes a cluster follow the repository, by applying the GitSource, the Sync, its permissions and the Secrets."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.names import GROUP, POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS, IOSXE_CONFIG, IOSXE_TELEMETRY
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.bootstrap.grant import plan_grant
from gitops_ctl.workflows.bootstrap.install import (
    TENANT_MANAGER,
    Tenant,
    apply_change,
    plan_change,
)
from gitops_ctl.workflows.bootstrap.job_rights import DEVICE_JOB, JobKinds, build_job_rights
from gitops_ctl.workflows.bootstrap.manifests import force_apply
from gitops_ctl.workflows.bootstrap.permissions import build_permissions, list_resources
from gitops_ctl.workflows.bootstrap.rbac import Resources, ServiceAccountRef
from gitops_ctl.workflows.bootstrap.rollout_rights import build_rollout_rights
from gitops_ctl.workflows.bootstrap.update import ExistingObjects, build_desired_objects


@dataclass(frozen=True, slots=True)
class LiveState:
    """What a cluster already has in the namespace of `onboard`. Empty if it is not running yet.

    `has_workers` tells whether it runs the workers for what is onboarded: devices, or network controllers.
    `is_storage_unset` tells whether their manager has no option for packed storage, and `is_new` whether no namespace
    has a GitSource or a device.
    """

    host: str = ""
    existing: ExistingObjects = field(default_factory=lambda: ExistingObjects(EMPTY, EMPTY, EMPTY))
    secrets: Mapping[str, JsonObject] = field(default_factory=dict, repr=False)
    has_workers: bool = False
    has_manager_deployment: bool = False
    is_storage_unset: bool = False
    is_new: bool = True


@dataclass(frozen=True, slots=True)
class TenantNeeds:
    """The objects and the job that a Sync must be allowed to apply, their Secrets, and further roles and bindings."""

    resources: Resources
    job: JobKinds
    secrets: Sequence[JsonObject] = field(default=(), repr=False)
    rights: Sequence[JsonObject] = ()


async def follow_repository(
    client: KubeClient,
    checkout: Checkout,
    tenant: Tenant,
    live: LiveState,
    secrets: Sequence[JsonObject],
    *,
    kinds: Iterable[str] = (),
) -> None:
    """Make the cluster follow a checkout's repository: apply the GitSource, the Sync, its permissions and `secrets`.

    A new GitSource trusts HEAD. An existing one keeps its trust root, so every later commit is verified. The Sync may
    apply CiscoDevices, their configurations, telemetry and rollouts; with a new GitSource, also what HEAD declares.
    The manager may watch the configurations of `kinds`.
    """
    resources: Resources = {
        ObjectId(kind.gvk.group, kind.gvk.kind, tenant.namespace, "device"): kind
        for kind in (DEVICE, IOSXE_CONFIG, IOSXE_TELEMETRY, *(DEVICE_CONFIGS[name] for name in kinds))
    }
    rights = build_rollout_rights(ServiceAccountRef(tenant.namespace, tenant.service_account))
    needs = TenantNeeds(resources, DEVICE_JOB, secrets, rights)
    await apply_tenant(client, checkout, tenant, live.existing, needs)


async def apply_tenant(
    client: KubeClient, checkout: Checkout, tenant: Tenant, existing: ExistingObjects, needs: TenantNeeds
) -> None:
    """Apply a GitSource, its Sync and what they need. A new GitSource trusts HEAD, and its Sync may apply all of it."""
    head = checkout.commit("HEAD")
    resources = needs.resources
    if existing.source:
        trust = view_as(GitSource, existing.source).spec.trust
        root, policy_digest = (trust.root.commit, trust.root.policy_digest) if trust else ("", "")
    else:
        root = head
        policy_digest = checkout.read_policy_digest(head, POLICY_PATH)
        tree = checkout.store.links(head).tree
        resources = {**list_resources(checkout.store, tree, path=tenant.path, target_namespace=""), **resources}

    tenant = replace(
        tenant, root=root, policy_digest=policy_digest, system_namespace=await client.fetch_system_namespace()
    )
    objects = list(build_desired_objects(tenant, existing, given=frozenset() if existing.sync else {"path"}))
    account = ServiceAccountRef(tenant.namespace, tenant.service_account)
    job_rights = build_job_rights(account, needs.job, resources, manager_namespace=tenant.system_namespace)
    rbac = [*build_permissions(tenant, resources), *needs.rights, *job_rights]
    grant = await plan_grant(client, rbac, declared=resources.keys(), created=tenant.namespace)

    # The GitSource and the Sync come last, so that they start with their permissions and the logins.
    last = [obj for obj in objects if ObjectId.from_object(obj).group == GROUP]
    mapper = RestMapper(client)
    await _apply(client, mapper, (*(obj for obj in objects if obj not in last), *grant.objects))
    for secret in needs.secrets:
        await force_apply(client, mapper, obj=secret, manager=TENANT_MANAGER)
    await _apply(client, mapper, last)


async def _apply(client: KubeClient, mapper: RestMapper, objects: Iterable[JsonObject]) -> None:
    for desired in objects:
        if (item := await plan_change(client, mapper, desired=desired, manager=TENANT_MANAGER)).is_pending:
            await apply_change(client, mapper, item=item, manager=TENANT_MANAGER)
