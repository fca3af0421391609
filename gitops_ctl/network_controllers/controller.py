"""Controller that runs one worker for each NetworkController.

A NetworkController is enqueued when its spec, finalizers or annotations change, or those of another one with the same
endpoint. It is also enqueued when one of its configs or worker objects changes and, if it has a config in apply mode,
when a source accepts a revision. Workers' status writes enqueue nothing, except for a report of finished cleanup. While
a CRD is not installed, the informers keep retrying and nothing else happens.
"""

from typing import Final

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.kube import resources
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming
from gitops_ctl.network_controllers.cached import get_worker_owner, trim_config
from gitops_ctl.network_controllers.dependencies import NetworkDependencies
from gitops_ctl.network_controllers.model import ConfigState
from gitops_ctl.network_controllers.names import WORKER_SELECTOR
from gitops_ctl.network_controllers.reconciler import NetworkReconciler

_CONFIG_PAGE_SIZE: Final = 50
"""A config can be as large as a megabyte, and a page is held in memory untrimmed."""
_WORKER_RESOURCES: Final = (
    resources.CONFIG_MAP,
    resources.SERVICE_ACCOUNT,
    resources.ROLE_BINDING,
    resources.DEPLOYMENT,
)
_RETRY_INTERVALS: Final = RetryIntervals(blocked_s=30.0, terminal_s=60.0)


class NetworkControllerManager(ManagedController):
    """Watches NetworkControllers, their configs and their workers' objects until `stop` is called."""

    def __init__(self, deps: NetworkDependencies, *, timing: InformerTiming | None = None) -> None:
        client = deps.client
        namespace = deps.namespace
        # One worker, so that the owner of an endpoint never reads a rival's objects while they are being created.
        builder = ControllerBuilder("networkcontroller", client, workers=1, intervals=_RETRY_INTERVALS)
        self.queue = builder.queue
        self.controllers: Informer[JsonObject] = Informer(
            client, resources.NETWORK_CONTROLLER, trim=strip_managed_fields, namespace=namespace, timing=timing
        )
        configs: Informer[ConfigState] = Informer(
            client,
            resources.NETWORK_CONTROLLER_CONFIG,
            trim=self._trim_config,
            namespace=namespace,
            timing=timing,
            page_size=_CONFIG_PAGE_SIZE,
        )
        self.configs = configs
        builder.reconciles(self.controllers, self._on_controller_change)
        builder.watches(configs, self._on_config_change)
        for resource in _WORKER_RESOURCES:
            objects: Informer[str] = Informer(
                client,
                resource,
                trim=get_worker_owner,
                selector=WORKER_SELECTOR,
                namespace=namespace,
                timing=timing,
                metadata_only=True,
            )
            builder.watches(objects, self._on_worker_object_change)
        super().__init__(builder.build(NetworkReconciler(deps, self.controllers, configs).reconcile))
        deps.revisions.subscribe(self._on_revision_change)

    def _trim_config(self, obj: JsonObject) -> ConfigState:
        return trim_config(obj, self.configs.cache.get(NamespacedName.from_object(obj)))

    def _on_revision_change(self, _source: NamespacedName) -> None:
        for key, config in self.configs.cache.items():
            if config.applies:
                self.queue.add(NamespacedName(key.namespace, config.controller))

    def _on_controller_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = change.values
        if _get_inputs(old) == _get_inputs(new):
            return
        self.queue.add(change.key)
        endpoints = {get_str(obj, "spec", "endpoint") for obj in (old, new) if obj is not None}
        for key, other in self.controllers.cache.items():
            if key.namespace == change.key.namespace and get_str(other, "spec", "endpoint") in endpoints:
                self.queue.add(key)

    def _on_config_change(self, change: CacheChange[ConfigState]) -> None:
        old, new = change.values
        if old == new:
            return
        for config in (old, new):
            if config is not None:
                self.queue.add(NamespacedName(change.key.namespace, config.controller))

    def _on_worker_object_change(self, change: CacheChange[str]) -> None:
        for owner in filter(None, change.values):
            self.queue.add(NamespacedName(change.key.namespace, owner))


def _get_inputs(obj: JsonObject | None) -> list[JsonValue]:
    """Return the fields whose change needs a reconcile. A deletion is covered, since it raises the generation."""
    metadata = get_object(obj or {}, "metadata")
    status = get_object(obj or {}, "status")
    worker = (get_str(status, "workerRelease"), "lastAttemptTime" in status)
    return [*worker, *(metadata.get(name) for name in ("uid", "generation", "finalizers", "annotations"))]
