"""The workload of `gitops-ctl demo rollout`: a Deployment on two switches, which the second rollout drains."""

import asyncio
import json
from contextlib import AsyncExitStack
from typing import Final

from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.ids import GroupVersionKind, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import TAINT_KEY
from gitops_ctl.kube.resources import POD, Resource
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.lab.demo.chart_objects import DRAIN_FILE
from gitops_ctl.lab.demo.environment import DemoCluster
from gitops_ctl.server.managed_topology import load_rendered_objects

HOSTS: Final = ("access-a1", "access-b1")
NAMESPACE: Final = "probes"
HOSTING: Final[JsonObject] = {"namespaces": [NAMESPACE], "interface": "AppGigabitEthernet", "vlan": 30}
DRAIN: Final[JsonObject] = {
    "policy": "Drain",
    "drain": {"namespaces": [NAMESPACE], "timeoutSeconds": 900, "maxPods": 4, "maxTerminationGraceSeconds": 60},
}
_ALLOWED: Final = {
    "enabled": True,
    "allowedNamespaces": [NAMESPACE],
    "maxTimeoutSeconds": 900,
    "maxPods": 4,
    "maxTerminationGraceSeconds": 60,
}
_LEDGER_LINE: Final = '      "ledgerName"'
ALLOW_DRAIN: Final = {_LEDGER_LINE: f'      "workloadDrain": {json.dumps(_ALLOWED)},\n{_LEDGER_LINE}'}
"""The replacement that enables drains in the example's fleet policy."""
_BUDGET: Final = Resource(
    GroupVersionKind("policy", "v1", "PodDisruptionBudget"), "poddisruptionbudgets", namespaced=True
)
_OBJECTS: Final = f"""
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{name: probe, namespace: {NAMESPACE}}}
spec:
  minAvailable: 1
  selector: {{matchLabels: {{app: probe}}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{name: probe, namespace: {NAMESPACE}}}
spec:
  replicas: 2
  selector: {{matchLabels: {{app: probe}}}}
  template:
    metadata:
      labels: {{app: probe, {names.DRAIN_SAFE}: "true"}}
    spec:
      tolerations: [{{key: {TAINT_KEY}, operator: Exists}}]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{{key: {names.HOSTNAME}, operator: In, values: {json.dumps(HOSTS)}}}]
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {{matchLabels: {{app: probe}}}}
      containers:
        - name: probe
          image: flash:probe.tar
          resources:
            requests: {{cpu: 500m, memory: 128Mi, ephemeral-storage: 10Mi}}
"""


class ProbeWorkload:
    """Runs the rollout demo's Deployment on two switches, and watches its Pods and PodDisruptionBudget.

    Attributes:
        counts: each number of healthy Pods seen since `start_counting`, from the Pods and from the budget's status.
        evicted_from: the Node of each Pod that was evicted, by UID.
    """

    def __init__(self, cluster: DemoCluster, stack: AsyncExitStack) -> None:
        self._cluster = cluster
        self._stack = stack
        self._pods: Informer[JsonObject] = Informer(cluster.client, POD, trim=dict, namespace=NAMESPACE)
        self._budgets: Informer[int] = Informer(cluster.client, _BUDGET, trim=_count_healthy, namespace=NAMESPACE)
        self.counts: set[int] = set()
        self.evicted_from: dict[str, str] = {}

    async def deploy(self) -> None:
        """Apply the Deployment, its budget, its namespace and the permissions to drain that, and start watching."""
        namespace: JsonObject = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}
        rights = load_rendered_objects(DRAIN_FILE, NAMESPACE)
        await self._cluster.apply((namespace, *rights, *load_all(_OBJECTS)))
        for informer in (self._pods, self._budgets):
            self._stack.push_async_callback(cancel_tasks, asyncio.create_task(informer.run()))

    async def can_schedule(self) -> bool:
        """Return True if the Nodes of both hosting switches have room for Pods, and only the taint of app hosting."""
        nodes = [await self._cluster.client.get(f"/api/v1/nodes/{name}") for name in HOSTS]
        return all(
            get_str(node, "status", "allocatable", "pods") not in {"", "0"}
            and [get_str(taint, "key") for taint in get_objects(node, "spec", "taints")] == [TAINT_KEY]
            for node in nodes
        )

    async def is_spread(self) -> bool:
        """Return True if each of the two switches runs one healthy Pod, and the PodDisruptionBudget counts both."""
        return self.list_hosts() == list(HOSTS) and [count for _, count in self._budgets.cache.items()] == [len(HOSTS)]

    def list_hosts(self) -> list[str]:
        """Return the Node of each healthy Pod."""
        return sorted(
            get_str(pod, "spec", "nodeName")
            for _, pod in self._pods.cache.items()
            if is_true(get_object(pod, "status"), "Ready") and not is_terminating(pod)
        )

    def start_counting(self) -> None:
        self._pods.add_handler(lambda _change: self._record())
        self._budgets.add_handler(lambda _change: self._record())

    def _record(self) -> None:
        self.counts |= {len(self.list_hosts()), *(count for _, count in self._budgets.cache.items())}
        for _, pod in self._pods.cache.items():
            if is_true(get_object(pod, "status"), "DisruptionTarget"):
                self.evicted_from[get_str(pod, "metadata", "uid")] = get_str(pod, "spec", "nodeName")


def _count_healthy(budget: JsonObject) -> int:
    return get_int(budget, "status", "currentHealthy")
