"""The observed Deployments and Pods of each namespace's node worker and network workers."""

from collections.abc import Collection

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.identity import WorkerShare, choose_worker
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.caches import TopologyCaches
from gitops_ctl.devices.nodes.deployments.plan import Plane, WorkerNamespace, count_workers, desired_digest, pod_labels
from gitops_ctl.devices.nodes.lifecycle.plan.worker_revision import WorkerDeployment
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions


def build_worker_namespace(
    caches: TopologyCaches, policy: FleetPolicy, namespace: str, *, secrets: Collection[str] = ()
) -> WorkerNamespace:
    """Build the inputs for a namespace's workers. `secrets` are those that they need to read."""
    return WorkerNamespace(
        namespace=namespace,
        accounts={Plane.NODE: policy.app_hosting_account, Plane.NETWORK: policy.network_management_account},
        secrets=frozenset(secrets),
        lease_namespace=policy.config_lease_namespace or namespace,
        freshness_s=policy.health_freshness_s,
        network_workers=count_workers(
            obj for key, obj in caches.deployments.cache.items() if key.namespace == namespace
        ),
        packs_by_default=bool(caches.packed_default.cache),
    )


class WorkerDeployments:
    """Caches the observed workers of each namespace, until it is told to forget them or the policy changes.

    It also keeps why a namespace's accounts are in quarantine.
    """

    def __init__(self, caches: TopologyCaches, options: ManagedTopologyOptions) -> None:
        self._caches = caches
        self._options = options
        self._known: dict[str, tuple[FleetPolicy, WorkerDeployment, list[WorkerDeployment]]] = {}
        self._quarantines: dict[str, str] = {}

    def get(self, policy: FleetPolicy, device: NamespacedName) -> tuple[WorkerDeployment, WorkerDeployment]:
        """Return the node worker and the network worker of a device. Secrets do not affect their templates."""
        known = self._known.get(device.namespace)
        if known is None or known[0] is not policy:
            tenant = build_worker_namespace(self._caches, policy, device.namespace)
            shares = [self._observe(tenant, Plane.NETWORK, share) for share in tenant.list_shares(Plane.NETWORK)]
            known = self._known[device.namespace] = (policy, self._observe(tenant, Plane.NODE, WorkerShare()), shares)
        _, node, network = known
        return node, network[choose_worker(device.name, total=len(network)) - 1]

    def get_quarantine(self, namespace: str) -> str:
        """Return why one of the namespace's accounts is in quarantine, or ""."""
        return self._quarantines.get(namespace, "")

    def set_quarantine(self, namespace: str, cause: str) -> None:
        """Record the result of the latest audit, for the conditions of the namespace's devices."""
        self._quarantines[namespace] = cause

    def forget(self, namespace: str) -> None:
        """Invalidate a namespace after one of its Deployments or Pods changed."""
        self._known.pop(namespace, None)

    def _observe(self, tenant: WorkerNamespace, plane: Plane, share: WorkerShare) -> WorkerDeployment:
        namespace = tenant.namespace
        account = tenant.accounts[plane]
        return WorkerDeployment(
            plane=plane,
            account=account,
            username=service_account_username(namespace, account),
            digest=desired_digest(tenant, plane, self._options, share),
            deployment=self._caches.deployments.cache.get(
                NamespacedName(namespace, tenant.format_worker(plane, share))
            ),
            pods=self._caches.find_pods(namespace, pod_labels(account, plane, share)),
            name=tenant.format_worker(plane, share),
        )
