"""The informers of the ModelDeployment controller, and reads that bypass them."""

from collections.abc import Collection
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.clusters.scheduling.deployments import names
from gitops_ctl.clusters.scheduling.deployments.model import (
    Deployment,
    QueuedWorkload,
    Replica,
    ReplicaMember,
    collect_replicas,
)
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import ADMISSION_CHECK, KUEUE_WORKLOAD, MODEL_DEPLOYMENT, POD
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming

_OWNER_INDEX: Final = "owner"
_GROUP_INDEX: Final = "group"


@dataclass(frozen=True, slots=True)
class DeploymentCaches:
    """ModelDeployments, Workloads and the AdmissionCheck of the cluster, and the Pods of each enabled namespace."""

    client: KubeClient
    deployments: Informer[JsonObject]
    workloads: Informer[QueuedWorkload]
    checks: Informer[JsonObject]
    pods: dict[str, Informer[ReplicaMember]]

    def get_owner(self, workload: NamespacedName) -> NamespacedName | None:
        """Return the key of the ModelDeployment that owns a Workload's cached Pods, or None if there is none."""
        if workload.namespace not in self.pods:
            return None
        cache = self.pods[workload.namespace].cache
        members = filter(None, map(cache.get, cache.by_index(_GROUP_INDEX, workload.name)))
        return next((NamespacedName(workload.namespace, member.owner) for member in members if member.owner), None)

    async def fetch_is_owned(self, workload: NamespacedName) -> bool:
        """Return True if the Workload of a Pod group belongs to a ModelDeployment, according to the API server."""
        if workload.namespace not in self.pods:
            return False
        members = await self._fetch_members(workload.namespace, f"{names.GROUP_LABEL}={workload.name}")
        return bool(members)

    def get_replicas(self, key: NamespacedName, deployment: Deployment | None) -> list[Replica]:
        """Return the cached replicas of the ModelDeployment `key`."""
        cache = self.pods[key.namespace].cache
        members = filter(None, map(cache.get, cache.by_index(_OWNER_INDEX, key.name)))
        workloads = self.workloads.cache
        return collect_replicas(members, lambda name: workloads.get(NamespacedName(key.namespace, name)), deployment)

    async def fetch_replicas(self, key: NamespacedName, deployment: Deployment | None) -> list[Replica]:
        """Read the Pods and Workloads of the ModelDeployment `key` from the API server, and group them into replicas.

        Workloads are read first. A Workload is created after its Pods, so one without Pods has really lost them.
        """
        workloads = await self.client.collect(KUEUE_WORKLOAD.path(key.namespace), keep=QueuedWorkload.from_json)
        members = await self._fetch_members(key.namespace, f"{names.DEPLOYMENT_LABEL}={key.name}")
        owned = (member for member in members if member.owner == key.name)
        return collect_replicas(owned, {workload.name: workload for workload in workloads.items}.get, deployment)

    async def _fetch_members(self, namespace: str, selector: str) -> list[ReplicaMember]:
        listed = await self.client.collect(POD.path(namespace), keep=ReplicaMember.from_json, label_selector=selector)
        return [member for member in listed.items if member.owner]


def build_caches(client: KubeClient, namespaces: Collection[str], timing: InformerTiming | None) -> DeploymentCaches:
    """Create, without starting them, the informers of ModelDeployments, Workloads, the joint AdmissionCheck and Pods.

    Pods are watched only in `namespaces`, and only those that have a ModelDeployment's label.
    """
    pods = {
        namespace: Informer(
            client,
            POD,
            trim=ReplicaMember.from_json,
            selector=names.DEPLOYMENT_LABEL,
            namespace=namespace,
            timing=timing,
        )
        for namespace in namespaces
    }
    for informer in pods.values():
        informer.cache.add_index(_OWNER_INDEX, lambda _key, member: [member.owner])
        informer.cache.add_index(_GROUP_INDEX, lambda _key, member: [member.group])
    own_check = f"metadata.name={names.JOINT_CHECK}"
    return DeploymentCaches(
        client=client,
        deployments=Informer(client, MODEL_DEPLOYMENT, trim=strip_managed_fields, timing=timing),
        workloads=Informer(client, KUEUE_WORKLOAD, trim=QueuedWorkload.from_json, timing=timing),
        checks=Informer(client, ADMISSION_CHECK, trim=strip_managed_fields, field_selector=own_check, timing=timing),
        pods=pods,
    )
