"""The manager process: all controllers, their HTTP endpoints and leader election.

At startup the manager checks the CRDs, opens its endpoints, and then waits for the Lease. A process that loses the
Lease stops writing and exits with 1; it never leads again. With `--shards`, several processes are active (`app.sharding.controllers`).
"""

import asyncio
import tempfile
from contextlib import AsyncExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from gitops_ctl.api.names import MANAGER_LEASE
from gitops_ctl.app.controllers import SPARE_CHECK_MODULE, Controllers, build_controllers, run_controllers
from gitops_ctl.app.leader import Leadership, LeaderWork, run_as_leader
from gitops_ctl.app.lifecycle import run_unless_shutdown
from gitops_ctl.app.metrics import HoldsSource, MeasuredGit, build_refresher, measure_domains
from gitops_ctl.app.monitoring import NotifyOptions, run_monitoring
from gitops_ctl.app.render_options import RenderOptions
from gitops_ctl.app.sharding.controllers import ShardedControllers
from gitops_ctl.app.sharding.coordinator import ShardCoordinator
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.repository.remote.transport import ChildTransport
from gitops_ctl.core.system.process import wait_for_start, watch_shutdown_signals
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.git.source.checks.sandbox import SpareCheck
from gitops_ctl.git.source.webhook import build_webhook_app
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.first_uid import fetch_cluster_id
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.leader_election import LeaderElector, LeadershipLost, LeaseTiming
from gitops_ctl.kube.runtime.loop_lag import watch_lag
from gitops_ctl.kube.telemetry.endpoints import Endpoints, add_availability_guard, build_health_app, build_metrics_app
from gitops_ctl.kube.telemetry.metrics import Metrics
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.workflows.crds import require_crds


@dataclass(frozen=True, slots=True)
class ManagerSettings:
    """Settings of the manager process. An empty `metrics` or `webhook` address disables that endpoint."""

    kubeconfig: Path | None
    context: str | None
    namespace: str
    identity: str
    cache: Path
    allow_file: bool
    health: str
    metrics: str
    webhook: str
    lease: LeaseTiming
    scheduling: SchedulingOptions
    devices: ManagedTopologyOptions | None
    rollouts: RolloutIntervals
    network: NetworkOptions | None = None
    notifications: Path | None = None
    render: RenderOptions | None = None
    shards: int = 1


async def run_manager(settings: ManagerSettings) -> int:
    """Run the manager, and return 0 after a signal or 1 if the Lease was lost.

    Raises:
        GitopsError: the cache or the cluster is unusable, or the CRDs are outdated. Nothing was started.
    """
    shutdown = watch_shutdown_signals()
    prepare_cache(settings.cache)
    config = await load_cluster(settings.kubeconfig, settings.context, allow_exec=False)
    # Leader election needs its own client: the controllers' client writes only while the Lease is held.
    leader = _build_leadership(KubeClient(config, component="lease"), settings)
    async with KubeClient(config, component="manager", require_leader=leader.require) as client:
        await run_unless_shutdown(shutdown, step=wait_for_start(client.clock))
        await run_unless_shutdown(shutdown, step=require_crds(client, has_devices=settings.devices is not None))
        events = EventRecorder(client, instance=settings.identity, require_leader=leader.require)
        metrics = Metrics(requests=lambda: client.calls)
        transport = ChildTransport(keeps_spare=True)
        spare_check = SpareCheck(SPARE_CHECK_MODULE, client.clock)
        controllers = build_controllers(
            client,
            cache=settings.cache,
            events=events,
            require_leader=leader.require,
            allow_file=settings.allow_file,
            scheduling=settings.scheduling,
            devices=settings.devices,
            rollouts=settings.rollouts,
            network=settings.network,
            render=settings.render,
            system_namespace=settings.namespace,
            held=leader.held if isinstance(leader, ShardCoordinator) else None,
            git=MeasuredGit(transport, metrics, client.clock),
            spare_check=spare_check,
        )
        lag = asyncio.create_task(watch_lag(client.clock, observe=metrics.loop_lag_seconds.observe), name="lag")
        try:
            notify = _build_notify_options(settings, leader)
            holds = _get_holds(leader)
            monitoring = run_monitoring(controllers, metrics, events, client=client, notify=notify, holds=holds)
            async with monitoring, AsyncExitStack() as stack:
                await run_unless_shutdown(shutdown, step=stack.enter_async_context(controllers.syncs))
                work = partial(_lead, _build_work(controllers, leader, metrics), controllers.syncs.deps)
                async with _build_endpoints(
                    settings, leader=leader, controllers=controllers, client=client, metrics=metrics
                ):
                    return await run_as_leader(leader, work=work, events=events, shutdown=shutdown)
        finally:
            await cancel_tasks(lag)
            await transport.close()
            await spare_check.close()


async def _lead(work: LeaderWork, deps: SyncDependencies, *, until: list[asyncio.Task[Any]]) -> None:
    """Run `work` as the elected manager, unless the cluster's ID has changed since startup: then raise LeadershipLost.

    A restore changes the ID while it holds the Lease, so a standby may have read the old one.
    """
    if await fetch_cluster_id(deps.client) != deps.cluster_uid:
        raise LeadershipLost("a backup was restored while this process waited; it ends, to be started again")
    await work(until=until)


def _build_leadership(client: KubeClient, settings: ManagerSettings) -> Leadership:
    namespace = settings.namespace
    identity = settings.identity
    timing = settings.lease
    if settings.shards == 1:
        return LeaderElector(client, namespace=namespace, name=MANAGER_LEASE, identity=identity, timing=timing)
    return ShardCoordinator(
        client,
        namespace=namespace,
        identity=identity,
        count=settings.shards,
        timing=timing,
        has_devices=settings.devices is not None,
    )


def _build_notify_options(settings: ManagerSettings, leader: Leadership) -> NotifyOptions | None:
    if settings.notifications is None:
        return None
    elected = leader.fleet if isinstance(leader, ShardCoordinator) else leader
    return NotifyOptions(settings.notifications, settings.namespace, elected.leading)


def _get_holds(leader: Leadership) -> HoldsSource:
    return leader.held.holds if isinstance(leader, ShardCoordinator) else lambda _source: True


def _build_work(controllers: Controllers, leader: Leadership, metrics: Metrics) -> LeaderWork:
    if not isinstance(leader, ShardCoordinator):
        return partial(run_controllers, controllers)
    sharded = ShardedControllers(controllers, leader)
    sharded.instrument(metrics)
    return sharded.run


def prepare_cache(directory: Path) -> None:
    """Create the clone cache directory and check that it is writable.

    Raises:
        BlockedError: LOCAL_SYSTEM, it is not writable.
    """
    try:
        directory.mkdir(parents=True, exist_ok=True)
        tempfile.TemporaryFile(dir=directory).close()
    except OSError as error:
        raise BlockedError(
            f"cannot write to the cache directory: {error.strerror}",
            code=ErrorCode.LOCAL_SYSTEM,
            subject=str(directory),
            hint="pass a writable directory with --cache-dir",
        ) from error


def _build_endpoints(
    settings: ManagerSettings, *, leader: Leadership, controllers: Controllers, client: KubeClient, metrics: Metrics
) -> Endpoints:
    apps = {"health": (build_health_app(is_ready=lambda: not leader.lost.is_set()), settings.health)}
    if settings.metrics:
        _instrument(metrics, controllers, leader)
        refresh = build_refresher(
            metrics, syncs=controllers.syncs.syncs, drains=controllers.domains.get_drain_ages, holds=_get_holds(leader)
        )
        apps["metrics"] = (build_metrics_app(metrics, refresh=refresh), settings.metrics)
    if settings.webhook:
        app = build_webhook_app(
            get_secret=controllers.sources.reconciler.get_webhook_secret,
            trigger=(leader if isinstance(leader, ShardCoordinator) else controllers.sources).request_poll,
            clock=client.clock,
        )
        # Only an active manager knows the sources; a standby would treat every delivery as forged.
        add_availability_guard(
            app, is_available=lambda: leader.leading.is_set() and controllers.sources.informer.settled.is_set()
        )
        apps["webhook"] = (app, settings.webhook)
    return Endpoints(apps)


def _instrument(metrics: Metrics, controllers: Controllers, leader: Leadership) -> None:
    queues = {
        "gitsource": controllers.sources.queue,
        "sync": controllers.syncs.queue,
        "proposal": controllers.proposals.queue,
        "telling": controllers.checks.queue,
        "verdict": controllers.verdicts.queue,
    }
    for name, queue in queues.items():
        metrics.controllers.instrument(name, queue)
    metrics.leading.labels(MANAGER_LEASE).set_function(leader.leading.is_set)
    measure_domains(metrics, controllers.domains)
