"""The process of one NetworkController's worker. It needs no leader election: its Deployment never runs two Pods."""

from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.app.lifecycle import run_unless_shutdown, run_until_shutdown
from gitops_ctl.core.json_value import get_object
from gitops_ctl.core.system.process import make_replica_identity, watch_shutdown_signals
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.telemetry.endpoints import Endpoints, build_worker_apps
from gitops_ctl.kube.telemetry.logs import get_logger
from gitops_ctl.network_controllers import names
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.model import WorkerBinding
from gitops_ctl.network_controllers.worker.material import MaterialPaths
from gitops_ctl.network_controllers.worker.startup import StartRefusedError, fetch_bound_controller, verify_pod
from gitops_ctl.network_controllers.worker.worker import ControllerWorker

log = get_logger(__name__)


@dataclass(frozen=True, slots=True, kw_only=True)
class ControllerWorkerSettings:
    """Settings of a NetworkController's worker process. The Pod's volume mount paths are resolved under `root`."""

    binding: WorkerBinding
    kubeconfig: Path | None
    root: Path
    health_address: str
    metrics_address: str

    def locate(self, mount_path: str) -> Path:
        """Return the local directory of the volume that a Pod mounts at `mount_path`."""
        return self.root / mount_path.lstrip("/")


async def run_controller_worker(settings: ControllerWorkerSettings) -> int:
    """Run a NetworkController's worker until SIGTERM or SIGINT and return 0, or a failed start-up check's exit code.

    Raises:
        GitopsError: the cluster is not configured, or an address is in use.
    """
    try:
        await _run(settings)
    except StartRefusedError as error:
        log.error("worker not started", reason=error.failure.name, error=str(error))  # noqa: TRY400 - not a bug
        return error.failure.value
    return 0


async def _run(settings: ControllerWorkerSettings) -> None:
    shutdown = watch_shutdown_signals()
    binding = settings.binding
    bootstrap = settings.locate(names.BOOTSTRAP_DIR) / names.BOOTSTRAP_FILE
    registration = verify_pod(binding, bootstrap=bootstrap, adapters=ADAPTERS)
    config = await load_cluster(settings.kubeconfig, None, allow_exec=False)
    async with KubeClient(config, component="controller-worker") as client:
        controller = await run_unless_shutdown(shutdown, step=fetch_bound_controller(client, binding))
        paths = MaterialPaths(
            credentials=settings.locate(names.CREDENTIALS_DIR),
            ca=settings.locate(names.CA_DIR) if get_object(controller, "spec", "tls", "caConfigMapRef") else None,
            intent=settings.locate(names.INTENT_DIR),
        )
        worker = ControllerWorker(client, controller, registration, paths, identity=make_replica_identity(None))
        apps = build_worker_apps(
            worker.metrics,
            is_ready=lambda: worker.is_ready,
            health_address=settings.health_address,
            metrics_address=settings.metrics_address,
        )
        async with Endpoints(apps) as endpoints:
            name = f"{binding.controller.namespace}/{binding.controller.name}"
            log.info("working", controller=name, generation=binding.generation, **endpoints.addresses)
            observe_lag = worker.metrics.loop_lag_seconds.observe
            await run_until_shutdown(shutdown, worker, clock=client.clock, observe_lag=observe_lag)
