"""Decides whether a device needs its Node now, and removes a Node that no job needs.

Only a device with the annotation `gitops-ctl.dev/node: WhenNeeded` is ever without one. The budgets of a rollout count
every device of the fleet by its Node, so all of them have one while a rollout runs.
"""

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import is_node_optional
from gitops_ctl.devices.model.handoff import get_request, is_returning
from gitops_ctl.devices.nodes.dependencies import TopologyDependencies
from gitops_ctl.devices.nodes.deployments.demand import RolloutDemand
from gitops_ctl.devices.nodes.deployments.plan import has_lasting_node_worker
from gitops_ctl.devices.nodes.lifecycle import leases
from gitops_ctl.devices.nodes.lifecycle.plan.handoff import find_rollout_blocker
from gitops_ctl.devices.nodes.lifecycle.plan.identity import get_node_name
from gitops_ctl.devices.nodes.lifecycle.plan.node import is_owned
from gitops_ctl.kube.resources import NODE, UPGRADE


class NodeDemand:
    """Knows which devices need a Node."""

    def __init__(self, deps: TopologyDependencies) -> None:
        self._deps = deps
        self._demand = RolloutDemand()

    async def is_needed(self, device: JsonObject) -> bool:
        """Return True if the device must have a Node now."""
        # A device that returns from a handoff takes its Node back, which may then be removed.
        if not is_node_optional(device) or is_returning(device):
            return True

        is_bound = bool(get_object(device, "status", "nodeIdentity"))
        uid = get_str(device, "metadata", "uid")
        has_rollout = any(rollout.needs_node(uid) for rollout in self._deps.caches.list_evidence_needs())
        key = str(NamespacedName.from_object(device))
        if self._demand.update(key, has_rollout=has_rollout, is_running=is_bound, now_s=self._deps.clock.boot_s()):
            return True
        return is_bound and await self._is_in_use(device)

    async def _is_in_use(self, device: JsonObject) -> bool:
        """Return True if applications, a handoff, a lock, an unsettled upgrade or a prepared image need the Node."""
        if has_lasting_node_worker(self._deps.options) and self._deps.caches.may_have_apps(get_node_name(device)):
            return True
        if get_request(device):
            return True
        keys = self._deps.caches.find_upgrades(NamespacedName.from_object(device))
        upgrades = [await self._deps.client.find(UPGRADE.path(*key)) for key in keys]
        return bool(find_rollout_blocker(device, filter(None, upgrades)))

    async def remove_node(self, device: JsonObject) -> None:
        """Delete the device's Node and its heartbeat Lease, if they exist.

        Call it once `status.nodeIdentity` is cleared. No rollout can take the device then, and a manager that dies in
        between leaves a Node that the next one deletes or binds again.
        """
        deps = self._deps
        await leases.remove(deps, NamespacedName.from_object(device), purposes=(names.LEASE_NODE_HEARTBEAT,))
        name = get_node_name(device)
        node = deps.caches.node(name)
        if node is not None and is_owned(device, node):
            deps.require_leader()
            await deps.client.delete(NODE.path("", name), uid=get_str(node, "metadata", "uid"))
