"""Reconciles the ServiceAccounts, RBAC objects and Deployments of a namespace's workers."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_TOPOLOGY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.nodes.cached import CachedDevice
from gitops_ctl.devices.nodes.dependencies import TopologyDependencies
from gitops_ctl.devices.nodes.deployments.accounts import AccountRotator, AccountState
from gitops_ctl.devices.nodes.deployments.count import GROWTH_QUIET_S
from gitops_ctl.devices.nodes.deployments.demand import RolloutDemand
from gitops_ctl.devices.nodes.deployments.observed import build_worker_namespace
from gitops_ctl.devices.nodes.deployments.plan import (
    ROLE_PREFIX,
    DesiredObject,
    Plane,
    WorkerNamespace,
    desired_objects,
    get_template_digest,
    is_worker_object,
    plan_teardown,
)
from gitops_ctl.devices.nodes.deployments.rbac import PODS_ROLE
from gitops_ctl.devices.nodes.settlement import awaits_outcome
from gitops_ctl.kube.merge_patch import covers
from gitops_ctl.kube.resources import DEPLOYMENT, PERSISTENT_VOLUME_CLAIM, ROLE, SERVICE_ACCOUNT, UPGRADE

AUDIT_S: Final = 300.0
"""Time between audits for quarantine. Bindings are watched, but Roles, token Secrets and foreign Pods are not."""


class WorkersReconciler:
    """Reconciles the workers of a namespace. The key is `(namespace, "")`."""

    def __init__(self, deps: TopologyDependencies) -> None:
        self._deps = deps
        self._demand = RolloutDemand()
        self._accounts = AccountRotator(deps.client, deps.options, emit=deps.emit, require_leader=deps.require_leader)

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Create, update or delete the namespace's worker objects.

        Raises:
            BlockedError: a foreign object has a required name. Nothing further is written in this namespace.
        """
        deps = self._deps
        policy = self._deps.policy()
        if policy is None or not deps.options.worker_image:
            return None
        if not deps.caches.usable:
            return deps.options.resync_s
        config_secrets = deps.caches.list_config_secrets(key.namespace)
        if config_secrets is None:
            return 1.0  # a Role written now would briefly revoke access to these Secrets
        cached = deps.caches.devices.cache.items()
        devices = [device for at, device in cached if at.namespace == key.namespace and not device.is_released]
        secrets = deps.caches.source_secrets(key.namespace)
        named = {name for device in devices for name in device.secrets}
        tenant = build_worker_namespace(deps.caches, policy, key.namespace, secrets={*secrets, *named, *config_secrets})
        app_nodes = await self._find_app_nodes(tenant, devices)
        tenant = replace(
            tenant,
            app_nodes=app_nodes,
            epoch=deps.epoch(),
            device_count=len(devices),
            is_growing=self._is_growing(devices),
            undoable_commit=deps.caches.find_undoable_commit(key.namespace),
            needs_node_worker=self._needs_node_worker(tenant),
        )
        if devices:
            return await self._maintain(key, tenant)
        for item in plan_teardown(tenant, deps.options):
            if await self._must_wait(key, item):
                return deps.options.resync_s
            await self._apply(item)
        return None

    async def observe(self, key: NamespacedName) -> float | None:
        """Audit the namespace's accounts without writing, and return the seconds until the next audit or None.

        The devices can then report a quarantine that another replica carries out.
        """
        deps = self._deps
        policy = self._deps.policy()
        is_audited = deps.options.quarantine and deps.options.worker_image
        if policy is None or not is_audited or deps.caches.get_secret_versions(key.namespace) is None:
            return None
        cause = await self._accounts.find_quarantine(build_worker_namespace(deps.caches, policy, key.namespace))
        deps.workers.set_quarantine(key.namespace, cause)
        return deps.options.resync_s if cause else AUDIT_S

    async def _find_app_nodes(self, tenant: WorkerNamespace, devices: Sequence[CachedDevice]) -> set[str]:
        """Return the Nodes that host applications, and those that did and from which they are not yet removed."""
        hosting = {device.app_node for device in devices if device.app_node}
        others = {device.claim.node_name for device in devices} - hosting
        leaving = set(filter(self._deps.caches.may_have_apps, others))
        if not leaving:
            return hosting

        # The worker writes that report itself, so it can only keep a right, and never gain one.
        role = await self._deps.client.find(ROLE.path(tenant.namespace, tenant.app_nodes_role)) or {}
        granted = [name for rule in get_objects(role, "rules") for name in get_list(rule, "resourceNames")]
        return hosting | leaving.intersection(granted)

    def _is_growing(self, devices: Sequence[CachedDevice]) -> bool:
        newest = max((device.claim.created for device in devices), default="")
        if not newest or not self._deps.options.devices_per_worker:
            return False
        return abs((self._deps.clock.wall() - from_rfc3339(newest)).total_seconds()) < GROWTH_QUIET_S

    def _needs_node_worker(self, tenant: WorkerNamespace) -> bool:
        if not self._deps.options.node_worker_on_demand:
            return True

        caches = self._deps.caches
        deployment = caches.deployments.cache.get(NamespacedName(tenant.namespace, tenant.accounts[Plane.NODE]))
        return self._demand.update(
            tenant.namespace,
            has_rollout=any(rollout.namespace == tenant.namespace for rollout in caches.list_evidence_needs()),
            is_running=deployment is not None,
            now_s=self._deps.clock.boot_s(),
        )

    async def _maintain(self, key: NamespacedName, tenant: WorkerNamespace) -> float | None:
        deps = self._deps
        verdicts = await self._accounts.advance(tenant)
        deps.workers.set_quarantine(
            key.namespace, verdicts[Plane.NETWORK].quarantine or verdicts[Plane.NODE].quarantine
        )
        # The cache may be behind, and a Deployment for another number of workers would share devices with these.
        tenant = replace(tenant, network_workers=verdicts[Plane.NETWORK].workers or tenant.network_workers)
        is_done = all(verdict.state is AccountState.CURRENT for verdict in verdicts.values())
        for item in desired_objects(tenant, deps.options):
            state = verdicts[item.plane].state
            if state is AccountState.WITHHELD or (state is AccountState.OUTDATED and item.resource is SERVICE_ACCOUNT):
                continue
            if await self._must_wait(key, item) or not await self._apply_if_allowed(key, item):
                is_done = False
        if verdicts[Plane.NETWORK].state is not AccountState.WITHHELD:
            await self._accounts.fence.release(deps.caches.find_fenced_leases(key.namespace))
        if not is_done or tenant.is_growing or self._demand.is_lingering(key.namespace):
            return deps.options.resync_s
        return AUDIT_S if deps.options.quarantine else None

    async def _must_wait(self, key: NamespacedName, item: DesiredObject) -> bool:
        """Return True, and emit an Event, if applying `item` would restart or delete a network worker too early.

        That is while an upgrade in its namespace awaits the outcome of a step.
        """
        if item.resource is not DEPLOYMENT or item.plane is not Plane.NETWORK:
            return False
        if upgrade := await self._find_blocking_upgrade(item):
            note = f"Deployment {item.name} waits for {upgrade}"
            self._deps.emit(_namespace_ref(key), "Normal", "WorkerRolloutPending", note)
        return bool(upgrade)

    async def _apply_if_allowed(self, key: NamespacedName, desired: DesiredObject) -> bool:
        """Apply an object and return True, or return False with an Event if the binding for app hosting is forbidden.

        That refusal comes from the chart's values, and must not keep the workers from running. Other errors are raised.
        """
        try:
            await self._apply(desired)
        except Forbidden as error:
            if get_str(desired.manifest or {}, "roleRef", "name") != f"{ROLE_PREFIX}{PODS_ROLE}":
                raise
            message = f"spec.appHosting needs the chart value managedTopology.appHosting: {error.message}"
            self._deps.emit(_namespace_ref(key), "Warning", "AppHostingNotAllowed", message)
            return False
        return True

    async def _find_blocking_upgrade(self, desired: DesiredObject) -> str:
        """Return the upgrade that a change or deletion of a network worker's Deployment must wait for, or ""."""
        deps = self._deps
        live = deps.caches.deployments.cache.get(NamespacedName(desired.namespace, desired.name))
        if live is None or (
            desired.manifest is not None and get_template_digest(live) == get_template_digest(desired.manifest)
        ):
            return ""
        page = await deps.client.list_all(UPGRADE.path(desired.namespace))
        claimed = sorted(get_str(upgrade, "metadata", "name") for upgrade in page.items if awaits_outcome(upgrade))
        return f"IOSXESoftwareUpgrade {desired.namespace}/{claimed[0]}" if claimed else ""

    async def _apply(self, desired: DesiredObject) -> None:
        """Apply one worker object, or delete it if it has no manifest.

        An object of that name without our labels is never touched: applying over it raises BlockedError. A volume claim
        that has a storage class or a volume is left as it is.
        """
        client = self._deps.client
        path = desired.resource.path(desired.namespace, desired.name)
        live = await client.find(path)
        if live is not None and not is_worker_object(live):
            if desired.manifest is None:
                return
            self._reject_foreign(desired, live)
        if desired.manifest is None:
            if live is not None:
                self._deps.require_leader()
                await client.delete(path, uid=get_str(live, "metadata", "uid"))
            return
        if live is not None and covers(live, desired.manifest):
            return
        if live is not None and desired.resource is PERSISTENT_VOLUME_CLAIM and _is_volume_claim_fixed(live):
            self._report_storage_class(desired.manifest, live)
            return
        self._deps.require_leader()
        if live is not None and live.get("roleRef", {}) != desired.manifest.get("roleRef", {}):
            # roleRef is immutable.
            await client.delete(path, uid=get_str(live, "metadata", "uid"))
        await client.apply(path, desired.manifest, manager=FIELD_MANAGER_TOPOLOGY, force=True)

    def _report_storage_class(self, desired: JsonObject, live: JsonObject) -> None:
        requested, present = (get_str(obj, "spec", "storageClassName") for obj in (desired, live))
        if requested not in ("", present):
            note = (
                f"the claim keeps StorageClass {present or '(none)'}: Kubernetes cannot change it to {requested}. "
                "If the claim is still Pending, delete it and restart the manager"
            )
            self._deps.emit(live, "Warning", "StorageClassKept", note)

    def _reject_foreign(self, desired: DesiredObject, live: JsonObject) -> None:
        kind = desired.resource.gvk.kind
        location = f"{desired.namespace}/{desired.name}" if desired.namespace else desired.name
        error = BlockedError(
            f"{kind} {location} was not created by gitops-ctl",
            code=ErrorCode.OBJECT_OCCUPIED,
            subject=f"{kind}/{location}",
        )
        self._deps.emit(
            {"apiVersion": desired.resource.gvk.api_version, "kind": kind, "metadata": get_object(live, "metadata")},
            "Warning",
            error.reason,
            f"{error.message}; {error.hint}",
        )
        raise error


def _is_volume_claim_fixed(claim: JsonObject) -> bool:
    """Return True if a PersistentVolumeClaim has a storage class or a volume.

    From then on, the server refuses another class or a smaller size.
    """
    spec = get_object(claim, "spec")
    return "storageClassName" in spec or "volumeName" in spec


def _namespace_ref(key: NamespacedName) -> JsonObject:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": key.namespace}}
