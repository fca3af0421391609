"""`gitops-ctl worker device`: the workers that connect to the switches and routers of a namespace.

They need no leader election. A device has one network worker Pod and one node worker Pod, and a write to the Kubernetes
API counts only for the Pod that its token is bound to.
"""

import gc
import re
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import fields
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click

from gitops_ctl.app.device_worker_settings import SPOOL_LIMIT, DeviceWorkerSettings
from gitops_ctl.app.lifecycle import run_unless_shutdown, run_until_shutdown
from gitops_ctl.cli.history_option import history_option, history_sessions_option
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.run.device_options import image_source_allow_option, unsaved_configuration_option
from gitops_ctl.cli.run.options import context_option, kubeconfig_option, process_options
from gitops_ctl.core.system.imports import import_without
from gitops_ctl.core.system.process import watch_shutdown_signals
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.health import DEFAULT_OBSERVATION_AGE_S
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.devices.nodes.options import MAX_NETWORK_WORKERS
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.request import CONCURRENCY, FLEET_CONCURRENCY
from gitops_ctl.kube.telemetry.device_worker_metrics import DeviceMetrics
from gitops_ctl.kube.telemetry.endpoints import Endpoints, build_worker_apps
from gitops_ctl.kube.telemetry.logs import get_logger

if TYPE_CHECKING:
    from aiohttp import web

    from gitops_ctl.devices.worker.network.worker import NetworkWorker
    from gitops_ctl.devices.worker.node.worker import NodeWorker

log = get_logger(__name__)


_DIGEST: Final = re.compile(r"sha256:[0-9a-f]{64}")
_DEFAULTS: Final = {field.name: field.default for field in fields(DeviceWorkerSettings)}
_GC_THRESHOLDS: Final = (50_000, 2)
"""Allocations between two garbage collections, and after how many of those the middle generation is collected too.

The first is high, so that most trees of a write are freed before they are scanned. The second is low, because closed
sessions leave cycles.
"""


def _seconds_option[F: Callable[..., Any]](name: str, help_text: str, *, minimum: float = 0.1) -> Callable[[F], F]:
    """Return a Click option for a time in seconds. Its default is the same-named field of `DeviceWorkerSettings`."""
    default = _DEFAULTS[name.removeprefix("--").replace("-", "_")]
    return click.option(
        name, type=click.FloatRange(min=minimum), default=default, show_default=True, help=f"Seconds {help_text}"
    )


def _parse_share(_context: click.Context, _option: click.Parameter, text: str) -> WorkerShare:
    match = re.fullmatch(r"([0-9]{1,2})/([0-9]{1,2})", text)
    if match is None or not 1 <= int(match[1]) <= int(match[2]) <= MAX_NETWORK_WORKERS:
        raise click.BadParameter(f"{text!r} is not NUMBER/TOTAL, such as 2/3, of at most {MAX_NETWORK_WORKERS}")
    return WorkerShare(int(match[1]), int(match[2]))


@click.command()
@click.option(
    "--plane",
    type=click.Choice(["network", "node"]),
    required=True,
    help="network configures and upgrades devices; node reports their Node status and runs their Pods.",
)
@click.option("--namespace", envvar=names.ENV_WORKER_NAMESPACE, required=True, help="Namespace of the CiscoDevices.")
@kubeconfig_option
@context_option
@click.option("--lease-namespace", default="", help="Namespace of the mutation Leases. Default: --namespace.")
@click.option(
    "--share",
    metavar="NUMBER/TOTAL",
    default="1/1",
    show_default=True,
    callback=_parse_share,
    help="Which of the namespace's network workers this is; set by the Deployment.",
)
@click.option("--read-only", is_flag=True, help="Observe and report only; never claim or change a device.")
@click.option(
    "--template-digest",
    envvar=names.ENV_WORKER_TEMPLATE_DIGEST,
    required=True,
    help="Digest of the Pod template; set by the Deployment.",
)
@click.option(
    "--journal-dir",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path("/var/lib/gitops-ctl/journal"),
    show_default=True,
    help="Directory for the claim journal and the key that fingerprints secrets. Must be persistent.",
)
@click.option(
    "--shared-dir",
    type=click.Path(file_okay=False, path_type=Path),
    help="Directory that the network workers of one machine share for the key, the history and the records of "
    "writes, in place of --journal-dir; set on one server.",
)
@click.option(
    "--spool-dir",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path("/var/cache/gitops-ctl/spool"),
    show_default=True,
    help="Directory for downloaded images.",
)
@click.option(
    "--spool-limit",
    type=click.IntRange(min=1),
    default=SPOOL_LIMIT,
    show_default=True,
    help="Maximum total size of downloaded images, in bytes.",
)
@click.option(
    "--image-dir",
    type=click.Path(file_okay=False, path_type=Path),
    help="Directory with images that are named by their SHA-256, for sources with `stored: true`; set on one server.",
)
@image_source_allow_option
@click.option(
    "--image-source-ca-file",
    type=click.Path(dir_okay=False, path_type=Path),
    help="PEM file with private CAs of image servers, in addition to the system's. Read at each download.",
)
@unsaved_configuration_option
@click.option(
    "--evidence-freshness",
    type=click.IntRange(min=30),
    default=DEFAULT_OBSERVATION_AGE_S,
    show_default=True,
    help="Maximum age of evidence under the fleet policy, in seconds. Samples are renewed at a third of it.",
)
@_seconds_option("--worker-poll", "between polls while waiting, at most.")
@_seconds_option("--preflight-interval", "between preflight checks.")
@_seconds_option("--secret-interval", "between rereads of Secrets when no change is reported.")
@_seconds_option("--heartbeat-interval", "between device heartbeats of the node plane.")
@_seconds_option("--node-lease-interval", "between renewals of a Node's Lease.")
@_seconds_option("--start-spread", "over which the first device reads are spread.", minimum=0.0)
@history_option
@history_sessions_option
@click.option(
    "--lab-switches",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Connect only to the simulated switches whose ports this file lists; set by `lab`.",
)
@process_options
@group_options("settings", DeviceWorkerSettings)
def device(settings: DeviceWorkerSettings) -> int:
    """Monitor, configure and upgrade the devices of a namespace until SIGTERM."""
    if not _DIGEST.fullmatch(settings.template_digest):
        raise click.UsageError("--template-digest must be sha256: followed by 64 hex digits")
    if settings.plane == "node" and settings.read_only:
        raise click.UsageError("--read-only cannot be used with --plane node, which must write Nodes")
    if settings.plane == "node" and settings.share.total > 1:
        raise click.UsageError("--share cannot be used with --plane node: a namespace has one node worker")
    return run_loop(run_worker(settings))


async def run_worker(settings: DeviceWorkerSettings) -> int:
    """Run a device worker, with its health and metrics endpoints, until SIGTERM or SIGINT. Return exit code 0.

    Raises:
        GitopsError: no cluster is configured, the token is not bound to a Pod, or the journal is unusable.
    """
    import_without("paramiko", "invoke")  # 2 MiB for SSH configuration files, which we never read
    from gitops_ctl.app import device_worker  # noqa: PLC0415 - the clients of devices are not needed for a help text

    # Configuration trees have no cycles, yet at the default threshold a sixth of a change would go into scanning them.
    gc.freeze()
    gc.set_threshold(*_GC_THRESHOLDS)
    shutdown = watch_shutdown_signals()
    config = await load_cluster(settings.kubeconfig, settings.context, allow_exec=False)
    concurrency = FLEET_CONCURRENCY if settings.plane == "network" else CONCURRENCY
    async with KubeClient(config, component=f"device-worker-{settings.plane}", concurrency=concurrency) as client:
        metrics = DeviceMetrics(requests=lambda: client.calls)
        context = await run_unless_shutdown(
            shutdown, step=device_worker.build_worker_context(client, settings, counted=metrics.count)
        )
        opened = await run_unless_shutdown(shutdown, step=device_worker.wait_for_journal(settings, clock=client.clock))
        with opened as journal:
            plane_worker = device_worker.build_plane_worker(context, settings, journal)
            worker = device_worker.add_config_controller(plane_worker, settings, metrics)
            async with Endpoints(_build_apps(settings, plane_worker, metrics)) as endpoints:
                log.info(
                    "working",
                    plane=settings.plane,
                    namespace=settings.namespace,
                    pod=context.identity.pod_name,
                    **endpoints.addresses,
                )
                await run_until_shutdown(
                    shutdown, worker, clock=client.clock, observe_lag=metrics.loop_lag_seconds.observe
                )
    return 0


def _build_apps(
    settings: DeviceWorkerSettings, plane_worker: NetworkWorker | NodeWorker, metrics: DeviceMetrics
) -> Mapping[str, tuple[web.Application, str]]:
    """Return, by name, the worker's health and metrics HTTP applications, each with its listen address."""
    return build_worker_apps(
        metrics,
        is_ready=lambda: plane_worker.is_ready,
        refresh=partial(_refresh_metrics, plane_worker, metrics),
        health_address=settings.health_address,
        metrics_address=settings.metrics_address,
    )


def _refresh_metrics(plane_worker: NetworkWorker | NodeWorker, metrics: DeviceMetrics) -> None:
    states: Counter[str] = Counter()
    for device in plane_worker.contexts:
        credentials = device.credentials
        states["unseen" if credentials is None else "unusable" if credentials.problem else "loaded"] += 1
    metrics.set_devices(states)
    metrics.refresh_configs()
