"""Build the controllers of the manager, connect them to each other, and run them."""

import asyncio
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import msgspec

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.app.checks.live_state import JobPlaces
from gitops_ctl.app.checks.rights_checker import RightsChecker
from gitops_ctl.app.delivery_monitor import DeliveryMonitor
from gitops_ctl.app.lifecycle import Runnable
from gitops_ctl.app.on_demand import run_together
from gitops_ctl.app.optional_domains import OptionalDomains, prepare_domains
from gitops_ctl.app.registry import register_domains
from gitops_ctl.app.render_options import RenderDependencies, RenderOptions
from gitops_ctl.app.rendering import ManagerRendering
from gitops_ctl.app.revision_reader import RevisionReader
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.app.verdicts.caches import CachedKind
from gitops_ctl.app.verdicts.controller import VerdictController
from gitops_ctl.app.wiring.shared import STALE_CHECK_MODULE, SharedDependencies
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.remote.transport import ChildTransport
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.proposal.branch import ProposalGit
from gitops_ctl.git.proposal.controller import ProposalController, ProposalOptions
from gitops_ctl.git.source.checks.controller import ChecksController, ChecksOptions, SharedCaches
from gitops_ctl.git.source.checks.sandbox import CheckSandbox, SpareCheck
from gitops_ctl.git.source.controller import GitSourceController, GitSourceOptions
from gitops_ctl.git.source.delivery import SourceDelivery
from gitops_ctl.git.source.resolved_files import StaleSandbox
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import InformerTiming
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.sync.controller import SyncController, SyncOptions
from gitops_ctl.sync.desired.loader import CheckedLoader
from gitops_ctl.trust.attribution.restored import predates_restore
from gitops_ctl.trust.provenance import AcceptedRevisions
from gitops_ctl.workflows.follow.judge import WatchedConfig, trim_object

PULL_CHECK_MODULE = "gitops_ctl.app.checks.pull_request"
SPARE_CHECK_MODULE = "gitops_ctl.app.checks.spare"


@dataclass(frozen=True, slots=True)
class Controllers:
    """The controllers of one manager. Enter `syncs` as a context manager before running any of them."""

    sources: GitSourceController
    syncs: SyncController
    proposals: ProposalController
    checks: ChecksController
    domains: OptionalDomains
    http: ForgeHttpClient
    rendering: ManagerRendering
    deliveries: DeliveryMonitor
    verdicts: VerdictController

    @property
    def enabled(self) -> tuple[Runnable, ...]:
        """All controllers that are enabled in this process."""
        always = (self.sources, self.syncs, self.proposals, self.checks, self.deliveries, self.verdicts)
        return (*always, *self.domains.enabled)


def build_controllers(  # noqa: PLR0913 - one parameter per setting
    client: KubeClient,
    *,
    cache: Path,
    events: EventRecorder,
    require_leader: Callable[[], None],
    allow_file: bool = False,
    namespace: str = "",
    timing: InformerTiming | None = None,
    git: ProposalGit | None = None,
    scheduling: SchedulingOptions | None = None,
    devices: ManagedTopologyOptions | None = None,
    rollouts: RolloutIntervals | None = None,
    network: NetworkOptions | None = None,
    render: RenderOptions | None = None,
    held: HeldShards | None = None,
    system_namespace: str = SYSTEM_NAMESPACE,
    spare_check: SpareCheck | None = None,
) -> Controllers:
    """Build the manager's controllers, connected through the accepted revisions of the GitSource controller.

    Args:
        client: a client with the manager's identity.
        cache: directory for the clones.
        events: records state changes.
        require_leader: raises LeadershipLost once the process may not write.
        allow_file: accept file:// URLs.
        namespace: watch only this namespace; empty for all.
        timing: informer timing.
        git: the Git transport; by default, child processes.
        scheduling, devices: options for topology-aware scheduling and managed devices; None disables them.
        rollouts: intervals of the rollout controller, which runs if `devices` is set.
        network: options for network controllers; None disables them.
        render: options for Syncs that render.
        held: the shards of this replica, if the manager is sharded.
        system_namespace: the one that the manager runs in.
        spare_check: keeps the process for the next check of a pull request. The caller closes it.
    """
    # whole: one list of the controllers and what they share
    register_domains(scheduling)
    git = git or ChildTransport()
    clones = CloneCache(cache)
    revisions = AcceptedRevisions()
    http = ForgeHttpClient(clock=client.clock, jitter=client.draw)
    # Shared, because the GitSource and Sync controllers read the same files of the same revisions.
    documents = DocumentCache()
    reader = RevisionReader(documents, clones=clones)
    shared = SharedDependencies(client, events, require_leader, namespace, timing, clones, revisions, reader, held)
    render_deps = RenderDependencies(client, revisions, reader, documents, clones.root / "remotes")
    rendering = ManagerRendering(render_deps, render or RenderOptions())

    def get_delivery(source: NamespacedName) -> SourceDelivery | None:
        return deliveries.get_delivery(source)

    stale_sandbox = StaleSandbox(STALE_CHECK_MODULE)
    find_stale_files = stale_sandbox.find_stale_files
    sources = GitSourceController(
        client,
        git=git,
        clones=clones,
        revisions=revisions,
        events=events,
        documents=documents,
        http=http,
        options=GitSourceOptions(
            allow_file=allow_file,
            require_leader=require_leader,
            namespace=namespace,
            timing=timing,
            find_stale_files=find_stale_files,
            wait_for_quiet=lambda: domains.wait_for_quiet_fleet(),  # noqa: PLW0108  `domains` is built last
            get_delivery=get_delivery,
        ),
    )
    syncs = _build_syncs(shared, rendering, system_namespace)
    jobs = {
        "devices.config": devices,
        "devices.telemetry": devices,
        "network_controllers": network,
        "clusters.scheduling": scheduling,
    }
    disabled = [package for package, settings in jobs.items() if settings is None]
    deliveries = DeliveryMonitor(shared, documents, sources=sources.informer, syncs=syncs.informer, disabled=disabled)
    options = ProposalOptions(
        allow_file=allow_file,
        require_leader=require_leader,
        namespace=namespace,
        timing=timing,
        revisions=revisions,
        plan_resolve=stale_sandbox.plan_resolve,
    )
    proposals = ProposalController(client, git=git, clones=clones, events=events, http=http, options=options)
    sandbox = replace(
        build_pull_sandbox(scheduling or SchedulingOptions()),
        list_programs=rendering.list_programs,
        remotes=str(render_deps.directory),
        get_resolve_cache=sources.reconciler.get_resolve_cache,
        connect_budget=rendering.connect_budget,
        spare=spare_check,
    )
    checks = ChecksController(
        client,
        SharedCaches(sources.informer, syncs.informer, git, clones, revisions),
        events=events,
        check=RightsChecker(
            LiveStateChecker(sandbox, client, _locate_jobs(devices, scheduling)), client, system_namespace
        ),
        http=http,
        options=ChecksOptions(
            allow_file=allow_file,
            require_leader=require_leader,
            deliveries=deliveries,
            find_stale_files=find_stale_files,
            pusher=git,
            on_push=sources.request_poll,
            on_pulls=proposals.enqueue_pulls,
        ),
    )
    deliveries.on_condition = sources.request_status
    deliveries.on_progress = checks.queue.add
    deliveries.get_stale_commits = checks.reconciler.get_stale_commits
    domains = prepare_domains(shared, scheduling, devices, rollouts or RolloutIntervals(), network)
    verdicts = VerdictController(shared, _list_caches(deliveries), sources, syncs, proposals)
    proposals.reconciler.store_verdict = verdicts.store_for_proposal
    if domains.fleet is not None:
        domains.fleet.when_loaded(lambda fleet: verdicts.add_fleet(fleet.devices, fleet.configs, trim_object))
    if domains.devices is not None:  # with shards, the fleet's controllers run in one replica only
        domains.devices.when_loaded(lambda sharded: deliveries.share_devices(sharded.topology.caches.devices))
    elif domains.fleet is not None:
        domains.fleet.when_loaded(lambda fleet: deliveries.share_devices(fleet.devices.caches.devices))
    return Controllers(sources, syncs, proposals, checks, domains, http, rendering, deliveries, verdicts)


def _list_caches(deliveries: DeliveryMonitor) -> list[CachedKind]:
    others = [CachedKind(informer) for informer in deliveries.others.values()]
    return others + [CachedKind(informer, WatchedConfig.unpack) for informer in deliveries.configs.values()]


def _build_syncs(shared: SharedDependencies, rendering: ManagerRendering, system_namespace: str) -> SyncController:
    options = SyncOptions(
        emit=shared.build_emitter("Sync"),
        require_leader=shared.require_leader,
        draw=shared.client.draw,
        render=rendering,
        forget_render=rendering.forget,
        list_changes=shared.reader.list_changes,
        predates_restore=predates_restore,
        system_namespace=system_namespace,
        namespace=shared.namespace,
        timing=shared.timing,
    )
    return SyncController(shared.client, revisions=shared.revisions, load=CheckedLoader(shared.reader), options=options)


def _locate_jobs(devices: ManagedTopologyOptions | None, scheduling: SchedulingOptions | None) -> JobPlaces:
    policy = NamespacedName(devices.namespace, devices.policy) if devices else None
    return JobPlaces(policy, scheduling.worker_namespace if scheduling else "")


def build_pull_sandbox(options: SchedulingOptions) -> CheckSandbox:
    """Return the sandbox that checks pull requests in a child process.

    It gets this manager's scheduling options, so that its verdict matches the Sync's after the merge.
    """
    return CheckSandbox(PULL_CHECK_MODULE, settings=msgspec.json.encode(options).decode())


async def run_controllers(controllers: Controllers, *, until: Iterable[asyncio.Task[Any]]) -> None:
    """Run all controllers until one of them or of the `until` tasks ends, then let running reconciles finish.

    Cancelling this coroutine cancels the reconciles.
    """
    controllers.rendering.loop = asyncio.get_running_loop()
    async with controllers.http:
        await run_together(controllers.enabled, until=until)
