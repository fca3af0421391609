"""`gitops-ctl worker cluster`: the worker that observes and changes Talos machines and their Kubernetes clusters.

It needs no leader election: the first worker to claim a request executes it. On shutdown nothing new is started, and
running actions finish within their timeout. The next worker settles unfinished ones from the observed state.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.app.lifecycle import run_until_shutdown
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.run.controller_worker import controller
from gitops_ctl.cli.run.device_worker import device
from gitops_ctl.cli.run.options import context_option, kubeconfig_option, process_options
from gitops_ctl.core.system.process import make_replica_identity, watch_shutdown_signals
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.telemetry.cluster_worker_metrics import ClusterWorkerMetrics
from gitops_ctl.kube.telemetry.endpoints import Endpoints, build_worker_apps
from gitops_ctl.kube.telemetry.logs import get_logger

if TYPE_CHECKING:
    from aiohttp import web

    from gitops_ctl.clusters.operations.worker.cluster import WorkerDependencies
    from gitops_ctl.clusters.operations.worker.observe.probe import When
    from gitops_ctl.clusters.operations.worker.worker import ClusterWorker

log = get_logger(__name__)


@dataclass(frozen=True, slots=True)
class ClusterWorkerSettings:
    """Settings of the cluster worker process, named as its options."""

    kubeconfig: Path | None
    context: str | None
    namespace: str
    identity: str
    credentials_dir: Path
    service_probe: When
    service_probe_port: int
    observation_interval: float
    health_address: str
    metrics_address: str = ""
    observation_write_interval: float | None = None


@click.group()
def worker() -> None:
    """Run a worker, which holds device or cluster credentials."""


worker.add_command(controller)
worker.add_command(device)


@worker.command()
@kubeconfig_option
@context_option
@click.option("--namespace", default=SYSTEM_NAMESPACE, show_default=True, help="Namespace of the TalosClusters.")
@click.option("--identity", default="", help="Name of this worker in claims. Default: host name and process id.")
@click.option(
    "--credentials-dir",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path("/etc/gitops-ctl"),
    show_default=True,
    help="Directory of the mounted Secrets: clusters/<name>/ and machines/<name>/.",
)
@click.option(
    "--service-probe",
    type=click.Choice(["auto", "on", "off"]),
    default="auto",
    show_default=True,
    help="Probe Services from a Pod in a migration. Without a Pod, on probes from the worker, and auto only inside the cluster.",
)
@click.option(
    "--service-probe-port",
    type=click.IntRange(0, 65535),
    default=0,
    help="Port that the worker itself probes instead of the Service's port.",
)
@click.option(
    "--observation-interval",
    type=click.FloatRange(0.5, 60.0),
    default=10.0,
    show_default=True,
    help="Seconds between observations while an operation runs.",
)
@click.option(
    "--observation-write-interval",
    type=click.FloatRange(0.5, 60.0),
    help="Minimum seconds between status writes of observations. Default: --observation-interval.",
)
@process_options
@group_options("settings", ClusterWorkerSettings)
def cluster(settings: ClusterWorkerSettings) -> int:
    """Observe Talos machines and target clusters and execute operations until SIGTERM."""
    return run_loop(run_worker(replace(settings, identity=make_replica_identity(settings.identity))))


async def run_worker(settings: ClusterWorkerSettings) -> int:
    """Run the cluster worker, with its health and metrics endpoints, until SIGTERM or SIGINT. Return exit code 0.

    Raises:
        GitopsError: the management cluster is not configured. Nothing was started.
    """
    from gitops_ctl.clusters.operations.worker.worker import ClusterWorker  # noqa: PLC0415 - the Talos client is not needed to print a help text

    shutdown = watch_shutdown_signals()
    config = await load_cluster(settings.kubeconfig, settings.context, allow_exec=False)
    async with KubeClient(config, component="cluster-worker") as client:
        metrics = ClusterWorkerMetrics(requests=lambda: client.calls)
        cluster_worker = ClusterWorker(build_dependencies(client, settings, metrics), namespace=settings.namespace)
        async with Endpoints(_build_apps(settings, cluster_worker, metrics)) as endpoints:
            log.info("working", namespace=settings.namespace, identity=settings.identity, **endpoints.addresses)
            await run_until_shutdown(
                shutdown, cluster_worker, clock=client.clock, observe_lag=metrics.loop_lag_seconds.observe
            )
    return 0


def _build_apps(
    settings: ClusterWorkerSettings, cluster_worker: ClusterWorker, metrics: ClusterWorkerMetrics
) -> Mapping[str, tuple[web.Application, str]]:
    """Return, by name, the worker's health and metrics HTTP applications, each with its listen address."""
    return build_worker_apps(
        metrics,
        is_ready=lambda: cluster_worker.is_ready,
        refresh=partial(_refresh_metrics, cluster_worker, metrics),
        health_address=settings.health_address,
        metrics_address=settings.metrics_address,
    )


def _refresh_metrics(cluster_worker: ClusterWorker, metrics: ClusterWorkerMetrics) -> None:
    machines: Counter[str] = Counter()
    for managed in cluster_worker.runners:
        machines += managed.machine_states()
    metrics.set_gauges(
        clusters=len(cluster_worker.runners),
        machines=machines,
        running=sum(managed.running for managed in cluster_worker.runners),
    )


def build_dependencies(
    client: KubeClient, settings: ClusterWorkerSettings, metrics: ClusterWorkerMetrics
) -> WorkerDependencies:
    """Build the dependencies that all clusters of this worker share."""
    from gitops_ctl.clusters.operations.worker.cluster import WorkerDependencies, WorkerIntervals  # noqa: PLC0415 - as above
    from gitops_ctl.clusters.operations.worker.connections import build_connector  # noqa: PLC0415 - as above
    from gitops_ctl.clusters.operations.worker.credentials import MountedCredentials  # noqa: PLC0415 - as above
    from gitops_ctl.clusters.operations.worker.observe.probe import ProbeOptions  # noqa: PLC0415 - as above

    observe_s = settings.observation_interval
    return WorkerDependencies(
        own=client,
        worker=settings.identity,
        credentials=MountedCredentials(settings.credentials_dir),
        connect=build_connector(client.clock),
        probe=ProbeOptions(settings.service_probe, settings.service_probe_port),
        intervals=WorkerIntervals(observe_s=observe_s, write_s=settings.observation_write_interval or observe_s),
        on_receipt=lambda action, result: metrics.effects.labels(action, result).inc(),
    )
