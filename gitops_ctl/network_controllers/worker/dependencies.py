"""The dependencies that the reconciler and the health monitor of a NetworkController's worker share."""

from dataclasses import dataclass

from gitops_ctl.api.cisco.network_controller import NetworkController
from gitops_ctl.core.clock import Clock
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.telemetry.controller_worker_metrics import ControllerWorkerMetrics
from gitops_ctl.network_controllers.adapters.base import Adapter
from gitops_ctl.network_controllers.adapters.registry import Descriptor
from gitops_ctl.network_controllers.worker.client import ControllerClient
from gitops_ctl.network_controllers.worker.leases import SectionLeaser
from gitops_ctl.network_controllers.worker.material import MaterialPaths


@dataclass(frozen=True, slots=True, kw_only=True)
class ControllerWorkerDependencies:
    """The clients and the fixed inputs of one worker process.

    Attributes:
        controller: the NetworkController, at the generation that the worker was started for.
        identity: names this process as a Lease holder, and differs for each start.
    """

    kube: KubeClient
    client: ControllerClient
    leaser: SectionLeaser
    controller: NetworkController
    descriptor: Descriptor
    adapter: Adapter
    paths: MaterialPaths
    identity: str
    clock: Clock
    events: EventRecorder
    metrics: ControllerWorkerMetrics
