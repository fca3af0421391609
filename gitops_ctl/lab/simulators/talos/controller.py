"""The manifest controller of a control plane node.

It creates objects that are in neither the inventory nor the cluster, and never deletes. It runs only when its inputs
change, and does not recreate a deleted object that the inventory lists.

Source: machined/pkg/controllers/k8s/manifest_apply.go. Talos 1.11 and 1.12 have no inventory and recreate such an
object on their next run, which is not simulated.
"""

import asyncio
from functools import partial
from pathlib import Path
from typing import Any

import aiohttp

from gitops_ctl.lab.simulators.talos.cluster import ClusterError, TargetApiClient
from gitops_ctl.lab.simulators.talos.machine import SimulatedMachine
from gitops_ctl.lab.simulators.talos.objects import INVENTORY, MANAGER, inventory_key, with_annotation

_RETRY_S = 1.0


async def run_manifest_controller(machine: SimulatedMachine, kubeconfig: Path) -> None:
    """Create a control plane machine's missing manifest objects in the cluster, whenever its manifests change.

    It waits for a healthy etcd, retries after errors, and runs until cancelled.
    """
    last_inputs: object = None
    while True:
        await machine.wait_until(partial(_has_new_inputs, machine, last_inputs))
        inputs = _get_inputs(machine)
        manifests = machine.manifests()
        try:
            async with TargetApiClient(kubeconfig) as cluster:
                await apply_manifests(cluster, [item for items in manifests.values() for item in items])
        except ClusterError, aiohttp.ClientError, OSError, TimeoutError:
            if (task := asyncio.current_task()) is not None and task.cancelling():
                raise asyncio.CancelledError from None  # the final inventory write masked the cancellation
            await asyncio.sleep(_RETRY_S)
            continue
        last_inputs = inputs
        machine.manifests_applied = tuple(manifests)
        machine.notify_change()


def _has_new_inputs(machine: SimulatedMachine, last_inputs: object) -> bool:
    return _get_inputs(machine) not in (last_inputs, None)


def _get_inputs(machine: SimulatedMachine) -> object:
    """Return a value that changes with the machine's manifests. None means a worker, or an unhealthy etcd."""
    if machine.machine_type != "controlplane" or not machine.services()["etcd"].healthy:
        return None
    return repr(machine.manifests())


async def apply_manifests(cluster: TargetApiClient, objects: list[dict[str, Any]]) -> None:
    """Create each object that the cluster lacks, and list all in Talos's inventory ConfigMap.

    An object that the inventory already lists is skipped, even if it was deleted.
    """
    async with cluster.mutex():
        entries = await cluster.read_inventory(INVENTORY)
        try:
            for obj in objects:
                key = inventory_key(obj)
                if key in entries:
                    continue
                if await cluster.get(obj) is None:
                    await cluster.apply(with_annotation(obj), manager=MANAGER)
                entries[key] = ""
        finally:
            await cluster.write_inventory(INVENTORY, entries)
