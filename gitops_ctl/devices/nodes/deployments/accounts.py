"""Replaces a worker's ServiceAccount when it is from another epoch, was exposed, or is for another number of workers.

The order is: revoke its bindings, delete it, which invalidates its tokens, and wait until none of its Pods is left. Only
then may the new account exist. Each step follows from the objects that are left, so any manager can continue.

Another number of network workers gives devices to other workers. The mutation Lease would not keep the old and the new
one apart, because it names the operation and not the Pod. So the number is fixed for the life of an account: every old
worker has lost its token and its Pod before the first new one can start.
"""

import enum
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

import structlog

from gitops_ctl.api.names import FIELD_MANAGER_TOPOLOGY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.nodes.deployments.audit import (
    GRANTS,
    AccessObjects,
    AccountAudit,
    Exposure,
    audit_account,
    fetch_access,
    uses_account,
)
from gitops_ctl.devices.nodes.deployments.count import WorkerCount, plan_worker_count
from gitops_ctl.devices.nodes.deployments.fence import MutationFence
from gitops_ctl.devices.nodes.deployments.plan import (
    ACCOUNT_EPOCH,
    ACCOUNT_WORKERS,
    Plane,
    WorkerNamespace,
    desired_objects,
    get_access,
    is_worker_object,
    parse_worker_count,
)
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions, WorkerAccess
from gitops_ctl.devices.nodes.settlement import format_object
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CLUSTER_ROLE_BINDING, DEPLOYMENT, POD, ROLE_BINDING, SERVICE_ACCOUNT, Resource
from gitops_ctl.kube.runtime.events import Emit

QUARANTINED: Final = "topology.cisco.vk/quarantined"
"""Annotation of an account, with the cause. It outlasts a crash after the evidence was deleted."""

log = structlog.get_logger(__name__)


class AccountState(enum.Enum):
    """Which objects of a worker may be applied, given the state of its ServiceAccount."""

    CURRENT = enum.auto()
    """Everything, including a new account."""
    OUTDATED = enum.auto()
    """Everything but the account, whose rotation waits. A running rollout still needs its Secrets and its worker."""
    WITHHELD = enum.auto()
    """Nothing."""


@dataclass(frozen=True, slots=True)
class AccountVerdict:
    """The state of the ServiceAccount of one type of worker, after a step of its rotation.

    Attributes:
        quarantine: the cause, if it is in quarantine.
        workers: the number of workers that may run under it, if there is to be an account.
    """

    state: AccountState
    quarantine: str = ""
    workers: int | None = None


class AccountRotator:
    """Removes the workers' ServiceAccounts that are outdated or exposed, with their bindings and Deployments.

    `WorkersReconciler` creates the new ones. Reads no cache.
    """

    def __init__(
        self, client: KubeClient, options: ManagedTopologyOptions, *, emit: Emit, require_leader: Callable[[], None]
    ) -> None:
        self._client = client
        self._options = options
        self._emit = emit
        self._require_leader = require_leader
        self.fence = MutationFence(client, require_leader=require_leader)

    async def advance(self, tenant: WorkerNamespace) -> dict[Plane, AccountVerdict]:
        """Take the possible steps to replace a namespace's outdated or exposed worker accounts.

        Return the state of the account of each type of worker.
        """
        found = await self._inspect_planes(tenant)
        verdicts = dict.fromkeys(Plane, AccountVerdict(AccountState.CURRENT))
        # Exposed accounts are handled first, so that an error in the other plane does not delay them.
        for plane in sorted(found, key=lambda plane: not found[plane][1].exposures):
            verdicts[plane] = await self._advance_plane(tenant, plane, *found[plane])
        return verdicts

    async def find_quarantine(self, tenant: WorkerNamespace) -> str:
        """Return why one of a namespace's worker accounts must be in quarantine, or "". Writes nothing."""
        causes = (_describe_exposure(*found) for found in (await self._inspect_planes(tenant)).values())
        return next(filter(None, causes), "")

    async def _inspect_planes(self, tenant: WorkerNamespace) -> dict[Plane, tuple[JsonObject | None, AccountAudit]]:
        observed = await fetch_access(self._client, tenant) if self._options.quarantine else None
        planes = [plane for plane in Plane if get_access(plane, self._options) is not WorkerAccess.DISABLED]
        return {plane: await self._inspect(tenant, plane, observed) for plane in planes}

    async def _inspect(
        self, tenant: WorkerNamespace, plane: Plane, observed: AccessObjects | None
    ) -> tuple[JsonObject | None, AccountAudit]:
        account = await self._client.find(SERVICE_ACCOUNT.path(tenant.namespace, tenant.accounts[plane]))
        recorded = _get_annotation(account, GRANTS)
        return account, audit_account(observed, tenant, plane, recorded=recorded) if observed else AccountAudit()

    async def _advance_plane(
        self, tenant: WorkerNamespace, plane: Plane, account: JsonObject | None, audit: AccountAudit
    ) -> AccountVerdict:
        if account is not None and not is_worker_object(account):
            return AccountVerdict(AccountState.CURRENT)  # applying it reports the collision
        if cause := _describe_exposure(account, audit):
            await self._quarantine(tenant, plane, account, audit.exposures, cause)
            return AccountVerdict(AccountState.WITHHELD, cause)
        for resource, binding in audit.retired:
            await self._delete(resource, binding)
        count = self._plan_count(tenant, plane)
        if account is not None and not is_terminating(account):
            workers = parse_worker_count(_get_annotation(account, ACCOUNT_WORKERS))
            state = AccountState.CURRENT
            if workers not in count.acceptable or _get_annotation(account, ACCOUNT_EPOCH) != tenant.epoch:
                state = await self._rotate(tenant, plane, account, moves_devices=workers != count.target)
            if state is not AccountState.WITHHELD and _get_annotation(account, GRANTS) != audit.grants:
                await self._annotate(account, GRANTS, audit.grants)  # before any of them is applied
            return AccountVerdict(state, workers=workers)
        left = await self._stop_workloads(tenant, plane) or (
            account and format_object(SERVICE_ACCOUNT.gvk.kind, account)
        )
        if left:
            note = f"the new account is created once {left} is gone"
            self._emit(_build_ref(tenant, plane), "Normal", "WorkerStopping", note)
        return AccountVerdict(AccountState.WITHHELD if left else AccountState.CURRENT, workers=count.target)

    def _plan_count(self, tenant: WorkerNamespace, plane: Plane) -> WorkerCount:
        if plane is Plane.NODE:
            return WorkerCount(1, range(1, 2))
        return plan_worker_count(
            self._options, tenant.namespace, devices=tenant.device_count, is_growing=tenant.is_growing
        )

    async def _rotate(
        self, tenant: WorkerNamespace, plane: Plane, account: JsonObject, *, moves_devices: bool
    ) -> AccountState:
        cause = "for another number of workers" if moves_devices else "from another epoch"
        if plane is Plane.NETWORK:
            blocker = await self.fence.acquire(tenant, moves_devices=moves_devices)
        else:
            blocker = await self.fence.find_app_step(tenant)
        if blocker:
            code = ErrorCode.ROTATION_PENDING
            self._emit(account, "Normal", code.reason, f"the account is {cause}, and stays while {blocker}")
            return AccountState.OUTDATED
        await self._revoke(tenant, plane, account)
        self._emit(account, "Normal", "WorkerAccountRevoked", f"the account was {cause}, and is replaced")
        await self._stop_workloads(tenant, plane)
        return AccountState.WITHHELD

    async def _quarantine(
        self,
        tenant: WorkerNamespace,
        plane: Plane,
        account: JsonObject | None,
        exposures: Sequence[Exposure],
        cause: str,
    ) -> None:
        """Revoke an exposed account at once, stop its workers, and delete the removable objects that expose it.

        It does not wait for a running mutation: the next worker finds the claim in the journal, and does not send it
        again.
        """
        code = ErrorCode.WORKER_QUARANTINED
        self._emit(account or _build_ref(tenant, plane), "Warning", code.reason, f"{cause}; {code.fix}")
        if account is not None and not _get_annotation(account, QUARANTINED):
            log.warning("worker account quarantined", namespace=tenant.namespace, plane=plane.value, cause=cause)
            await self._annotate(account, QUARANTINED, cause)
        removable = [item for item in exposures if item.is_removable]
        for grant in removable:
            if grant.resource is not POD:
                await self._delete(grant.resource, grant.obj)
        await self._revoke(tenant, plane, account)
        await self._stop_workloads(tenant, plane)
        for grant in removable:
            if grant.resource is POD:
                await self._delete(POD, grant.obj)

    async def _annotate(self, account: JsonObject, key: str, value: str) -> None:
        """Set an annotation on the account, or remove it if `value` is empty.

        Only the UID is a precondition, so that other writes to the account cannot delay this one.
        """
        namespace, name, uid = (get_str(account, "metadata", field) for field in ("namespace", "name", "uid"))
        patch: JsonObject = {"metadata": {"uid": uid, "annotations": {key: value or None}}}
        self._require_leader()
        await self._client.patch_merge(SERVICE_ACCOUNT.path(namespace, name), patch, manager=FIELD_MANAGER_TOPOLOGY)

    async def _revoke(self, tenant: WorkerNamespace, plane: Plane, account: JsonObject | None) -> None:
        for item in desired_objects(tenant, self._options):
            if item.plane is plane and item.resource in (ROLE_BINDING, CLUSTER_ROLE_BINDING):
                binding = await self._client.find(item.resource.path(item.namespace, item.name))
                if binding is not None and is_worker_object(binding):
                    await self._delete(item.resource, binding)
        if account is not None:
            await self._delete(SERVICE_ACCOUNT, account)

    async def _stop_workloads(self, tenant: WorkerNamespace, plane: Plane) -> str:
        """Delete the Deployments of one type of worker. Return the name of a Pod or Deployment to wait for, or ""."""
        account = tenant.accounts[plane]
        deployments = [
            obj
            for obj in (await self._client.list_all(DEPLOYMENT.path(tenant.namespace))).items
            if is_worker_object(obj) and get_str(obj, "spec", "template", "spec", "serviceAccountName") == account
        ]
        for deployment in deployments:
            await self._delete(DEPLOYMENT, deployment)
        pods = await self._client.collect(
            POD.path(tenant.namespace), keep=lambda pod: format_object("Pod", pod) if uses_account(pod, account) else ""
        )
        return next(filter(None, pods.items), format_object("Deployment", deployments[0]) if deployments else "")

    async def _delete(self, resource: Resource, obj: JsonObject) -> None:
        """Delete the object with this UID, with its usual grace period, unless it is being deleted already."""
        if is_terminating(obj):
            return
        namespace, name, uid = (get_str(obj, "metadata", field) for field in ("namespace", "name", "uid"))
        self._require_leader()
        # A Deployment stays until its ReplicaSets are gone, which could otherwise start a Pod under the new account.
        await self._client.delete(
            resource.path(namespace, name), uid=uid, propagation="Foreground" if resource is DEPLOYMENT else None
        )


def _describe_exposure(account: JsonObject | None, audit: AccountAudit) -> str:
    return format_list(list(map(str, audit.exposures)), limit=3) or _get_annotation(account, QUARANTINED)


def _get_annotation(account: JsonObject | None, name: str) -> str:
    return get_str(account or {}, "metadata", "annotations", name)


def _build_ref(tenant: WorkerNamespace, plane: Plane) -> JsonObject:
    metadata: JsonObject = {"namespace": tenant.namespace, "name": tenant.accounts[plane]}
    return {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}
