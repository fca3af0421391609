"""Report on each ModelDeployment why it does not run, if the manager has no namespace enabled for their Pods."""

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.clusters.scheduling.deployments.status import NOT_ENABLED, build_blocked_status
from gitops_ctl.clusters.scheduling.deployments.writer import ReplicaWriter
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.resources import MODEL_DEPLOYMENT
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming


class NotEnabledController(ManagedController):
    """Reports `NamespaceNotEnabled` in each ModelDeployment's status and as an Event. Creates no Pods."""

    def __init__(self, writer: ReplicaWriter, *, emit: Emit, namespace: str, timing: InformerTiming | None) -> None:
        self._writer = writer
        self._emit = emit
        self._informer = Informer(
            writer.client, MODEL_DEPLOYMENT, trim=strip_managed_fields, namespace=namespace, timing=timing
        )
        builder = ControllerBuilder("modeldeployment", writer.client, workers=2)
        builder.reconciles(self._informer, lambda change: builder.queue.add(change.key))
        super().__init__(builder.build(self._reconcile))

    async def _reconcile(self, key: NamespacedName) -> None:
        if (obj := self._informer.cache.get(key)) is not None:
            status = build_blocked_status(obj, NOT_ENABLED, now=self._writer.client.clock.wall())
            await self._writer.report(obj, status, NOT_ENABLED, emit=self._emit)
