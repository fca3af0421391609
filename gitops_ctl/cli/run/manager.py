"""`gitops-ctl manager`: parse the options and run the manager."""

import functools
import gc
from collections.abc import Callable
from pathlib import Path

import click

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.app.manager import ManagerSettings, run_manager
from gitops_ctl.app.render_options import RenderOptions
from gitops_ctl.app.sharding.plan import MAX_SHARDS
from gitops_ctl.cli.rollout.options import rollout_options
from gitops_ctl.cli.run.device_options import NetworkType, device_options
from gitops_ctl.cli.run.options import context_option, kubeconfig_option, process_options
from gitops_ctl.cli.scheduling.options import topology_options
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.name_formats import is_dns_label
from gitops_ctl.core.system.process import make_replica_identity
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.kube.runtime.leader_election import LeaseTiming
from gitops_ctl.kube.worker_pod import WorkerPodSettings
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.server.programs.renderers import locate_renderer

_GC_THRESHOLDS = (50_000, 20, 20)
"""Allocations between two garbage collections, and how often the older generations are collected."""


def network_options[R](function: Callable[..., R]) -> Callable[..., R]:
    """Add `--controller-namespace` to a command, which receives NetworkOptions as `network`, or None without it.

    It must wrap `device_options`, which consumes the `--worker-*` flags that both kinds of worker share.
    """

    @functools.wraps(function)
    def wrapped(
        *,
        controller_namespace: tuple[str, ...],
        worker_image: str,
        worker_pull_secret: tuple[str, ...],
        worker_fs_group: int,
        worker_pod: WorkerPodSettings,
        **others: object,
    ) -> R:
        if invalid := [name for name in controller_namespace if not is_dns_label(name)]:
            raise click.UsageError(f"--controller-namespace: {invalid[0]!r} is not the name of a namespace")
        if controller_namespace and not worker_image:
            raise click.UsageError("--controller-namespace requires --worker-image")
        options = NetworkOptions(
            namespaces=frozenset(controller_namespace),
            worker_image=worker_image,
            worker_pull_secrets=worker_pull_secret,
            worker_fs_group=worker_fs_group,
            worker_pod=worker_pod,
        )
        return function(
            network=options if controller_namespace else None,
            worker_image=worker_image,
            worker_pull_secret=worker_pull_secret,
            worker_fs_group=worker_fs_group,
            worker_pod=worker_pod,
            **others,
        )

    return click.option(
        "--controller-namespace",
        multiple=True,
        help="Run a worker for each NetworkController of this namespace. Repeatable.",
    )(wrapped)


@click.command()
@kubeconfig_option
@context_option
@click.option(
    "--namespace", default=SYSTEM_NAMESPACE, show_default=True, help="Namespace of the leader election Lease."
)
@click.option("--identity", help="Name of this replica in the Lease. Default: host name and process id.")
@click.option(
    "--cache-dir",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path("/var/cache/gitops-ctl"),
    show_default=True,
    help="Directory for Git clones. It can be deleted at any time.",
)
@click.option("--allow-file-urls", is_flag=True, help="Accept file:// sources. For local use only.")
@process_options
@click.option("--webhook-address", default="", help="Address for push webhooks. Default: disabled.")
@click.option(
    "--notifications-file",
    type=click.Path(dir_okay=False, path_type=Path),
    help="File of notification endpoints. It is read again every 30 seconds. Default: no notifications.",
)
@click.option(
    "--lease-duration",
    default=15.0,
    show_default=True,
    help="Lease duration in seconds. The renew deadline is two thirds of it.",
)
@click.option(
    "--shards",
    type=click.IntRange(1, MAX_SHARDS),
    default=1,
    show_default=True,
    help="Number of shards among which the replicas split GitSources and devices. With 1, only one replica is active.",
)
@click.option(
    "--render-source-allow",
    type=NetworkType(),
    multiple=True,
    help="Private network that may host the remote charts and bases of Syncs. Repeatable.",
)
@network_options
@device_options
@rollout_options
@topology_options
def manager(  # noqa: PLR0913 - one parameter per option
    *,
    identity: str | None,
    cache_dir: Path,
    allow_file_urls: bool,
    health_address: str,
    metrics_address: str,
    webhook_address: str,
    notifications_file: Path | None,
    lease_duration: float,
    render_source_allow: tuple[str, ...],
    options: SchedulingOptions,
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
    shards: int,
    devices: ManagedTopologyOptions | None,
    rollouts: RolloutIntervals,
    network: NetworkOptions | None,
) -> int:
    """Run the controllers until SIGTERM."""
    settings = ManagerSettings(
        identity=make_replica_identity(identity),
        cache=cache_dir,
        allow_file=allow_file_urls,
        health=health_address,
        metrics=metrics_address,
        webhook=webhook_address,
        notifications=notifications_file,
        lease=build_lease_timing(lease_duration),
        scheduling=options,
        render=RenderOptions(locate_renderer, render_source_allow),
        kubeconfig=kubeconfig,
        context=context,
        namespace=namespace,
        shards=shards,
        devices=devices,
        rollouts=rollouts,
        network=network,
    )
    # Imported objects are long-lived and JSON objects have no cycles, yet frequent collections would cost more than all
    # planning.
    gc.freeze()
    gc.set_threshold(*_GC_THRESHOLDS)
    return run_loop(run_manager(settings))


def build_lease_timing(duration_s: float) -> LeaseTiming:
    """Scale the default leader election timing to `duration_s`.

    Raises:
        click.UsageError: the duration is out of range.
    """
    if not 0.1 <= duration_s <= 3600:
        raise click.UsageError(f"--lease-duration must be between 0.1 and 3600 seconds, not {duration_s:g}")
    return LeaseTiming(
        duration_s=duration_s,
        renew_deadline_s=duration_s * 2 / 3,
        retry_s=duration_s * 2 / 15,
        call_s=duration_s * 4 / 15,
    )
