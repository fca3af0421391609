"""Observed state of each namespace's two worker planes."""

from collections.abc import Collection

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.caches import TopologyCaches
from gitops_ctl.devices.nodes.lifecycle.plan.worker_revision import WorkerDeployment
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.nodes.workers.plan import Plane, WorkerNamespace, desired_digest, pod_labels


def build_worker_namespace(policy: FleetPolicy, namespace: str, *, secrets: Collection[str] = ()) -> WorkerNamespace:
    """Build the inputs for a namespace's workers. `secrets` are those that they need to read."""
    return WorkerNamespace(
        namespace=namespace,
        accounts={Plane.NODE: policy.app_hosting_account, Plane.NETWORK: policy.network_management_account},
        secrets=frozenset(secrets),
        lease_namespace=policy.config_lease_namespace or namespace,
        freshness_s=policy.health_freshness_s,
    )


class WorkerDeployments:
    """Caches the planes of each namespace until one of their objects changes."""

    def __init__(self, caches: TopologyCaches, options: ManagedTopologyOptions) -> None:
        self._caches, self._options = caches, options
        self._known: dict[str, tuple[FleetPolicy, tuple[WorkerDeployment, WorkerDeployment]]] = {}
        self._quarantines: dict[str, str] = {}

    def get(self, policy: FleetPolicy, namespace: str) -> tuple[WorkerDeployment, WorkerDeployment]:
        """Return the node plane and the network plane. Secrets do not affect their templates."""
        known = self._known.get(namespace)
        if known is not None and known[0] is policy:
            return known[1]
        tenant = build_worker_namespace(policy, namespace)
        planes = (self._observe(tenant, Plane.NODE), self._observe(tenant, Plane.NETWORK))
        self._known[namespace] = (policy, planes)
        return planes

    def get_quarantine(self, namespace: str) -> str:
        """Return why one of the namespace's accounts is in quarantine, or ""."""
        return self._quarantines.get(namespace, "")

    def set_quarantine(self, namespace: str, cause: str) -> None:
        """Record the result of the latest audit, for the conditions of the namespace's devices."""
        self._quarantines[namespace] = cause

    def forget(self, namespace: str) -> None:
        """Invalidate a namespace after one of its Deployments or Pods changed."""
        self._known.pop(namespace, None)

    def _observe(self, tenant: WorkerNamespace, plane: Plane) -> WorkerDeployment:
        namespace, account = tenant.namespace, tenant.accounts[plane]
        return WorkerDeployment(
            plane=plane,
            account=account,
            username=service_account_username(namespace, account),
            digest=desired_digest(tenant, plane, self._options),
            deployment=self._caches.deployments.cache.get(NamespacedName(namespace, account)),
            pods=self._caches.find_pods(namespace, pod_labels(account, plane)),
        )
