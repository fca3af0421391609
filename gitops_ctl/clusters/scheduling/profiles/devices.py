"""Mirror each Node's profile onto the GPUStack `Devices` object of the same name.

GPUStack's accelerator admission selects these objects by a flavor's Node labels, and those include the profile.
"""

from collections.abc import Callable
from contextlib import suppress

from gitops_ctl.clusters.scheduling.cached import CachedNode
from gitops_ctl.clusters.scheduling.names import PROFILE
from gitops_ctl.clusters.scheduling.queues.model import FIELD_MANAGER
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GPUSTACK_DEVICES
from gitops_ctl.kube.runtime.builder import ControllerBuilder, WiredController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming


def build_mirror_controller(
    client: KubeClient,
    nodes: Informer[CachedNode],
    *,
    require_leader: Callable[[], None],
    intervals: RetryIntervals,
    timing: InformerTiming | None,
) -> WiredController:
    """Return the controller that copies each Node's profile label to the GPUStack `Devices` object of the same name.

    It writes only that label, and never creates or deletes an object.
    """
    devices = Informer(client, GPUSTACK_DEVICES, trim=_get_profile, timing=timing, metadata_only=True)
    builder = ControllerBuilder("devicesprofile", client, workers=4, intervals=intervals, per_namespace=False)

    def enqueue(change: CacheChange[str] | CacheChange[CachedNode]) -> None:
        if change.key in devices.cache:
            builder.queue.add(change.key)

    async def reconcile(key: NamespacedName) -> None:
        node = nodes.cache.get(key)
        mirrored = devices.cache.get(key)
        if node is None or mirrored is None or node.labels.get(PROFILE, "") == mirrored:
            return
        patch: JsonObject = {"metadata": {"labels": {PROFILE: node.labels.get(PROFILE)}}}
        require_leader()
        with suppress(NotFound):
            await client.patch_merge(GPUSTACK_DEVICES.path("", key.name), patch, manager=FIELD_MANAGER)

    builder.reconciles(devices, enqueue)
    nodes.add_handler(enqueue)
    return builder.build(reconcile)


def _get_profile(obj: JsonObject) -> str:
    return get_str(obj, "metadata", "labels", PROFILE)
