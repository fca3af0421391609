"""Build a device worker from its settings, for one of two planes.

The network plane runs upgrades, configuration, diagnostics and telemetry. The node plane runs devices as Kubernetes Nodes.
"""

import asyncio
import secrets
import uuid
from collections.abc import Callable
from contextlib import AbstractContextManager, closing, nullcontext, suppress
from functools import partial
from pathlib import Path

from gitops_ctl.api.names import HISTORY_LOCAL, HISTORY_OFF_OPTION
from gitops_ctl.app.device_worker_settings import DeviceWorkerSettings
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.core.url_policy import AddressRules
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.command_client import CommandClient, CommandRunner
from gitops_ctl.devices.access.gnmi.client import SampleSource, subscribe
from gitops_ctl.devices.access.gnoi.client import GnoiClient
from gitops_ctl.devices.access.images.sources import ImageSources
from gitops_ctl.devices.access.images.spool import ImageSpool
from gitops_ctl.devices.access.journal.store import ClaimJournal, JournalLocked
from gitops_ctl.devices.access.lab_clients import LabGnoiClient, LabNetconfClient, LabShell, subscribe_in_lab
from gitops_ctl.devices.access.netconf.client import MAX_SESSIONS, NetconfClient
from gitops_ctl.devices.access.netconf.device_sessions import MAX_CHECK_SESSIONS, DeviceSessions
from gitops_ctl.devices.access.shell import SshShell
from gitops_ctl.devices.config.worker.baseline import BaselineFiles
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies, HistoryDependencies
from gitops_ctl.devices.config.worker.given_specs import GivenSpecFiles
from gitops_ctl.devices.config.worker.masking import KnownSecretFiles, MaskKeyCopy, MaskKeyFile, fetch_shared_key
from gitops_ctl.devices.config.worker.network_check.other_workers import OtherWorkers
from gitops_ctl.devices.config.worker.step_records import StepFiles
from gitops_ctl.devices.config.worker.takeover import Takeovers
from gitops_ctl.devices.config.worker.transcript import TranscriptFiles
from gitops_ctl.devices.config.worker.undo import UndoFiles
from gitops_ctl.devices.config.worker.worker import ConfigWorker
from gitops_ctl.devices.diagnostics.worker.dependencies import DiagnosticsDependencies
from gitops_ctl.devices.diagnostics.worker.worker import DiagnosticsWorker
from gitops_ctl.devices.telemetry.series import SeriesStore
from gitops_ctl.devices.telemetry.worker import TelemetryWorker
from gitops_ctl.devices.upgrades.worker.executor import UpgradeExecutor
from gitops_ctl.devices.worker.device_context import (
    DeviceWorkerDependencies,
    DeviceWorkerIntervals,
    NetworkWorkerDependencies,
)
from gitops_ctl.devices.worker.identity import fetch_identity
from gitops_ctl.devices.worker.network.worker import NetworkWorker
from gitops_ctl.devices.worker.node.app_packages import PackageDownloads
from gitops_ctl.devices.worker.node.app_supply import AppTransport
from gitops_ctl.devices.worker.node.worker import NodeWorker
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.telemetry.device_worker_metrics import DeviceMetrics
from gitops_ctl.kube.worker_pod import GRACE_PERIOD_S

_NETWORK_SESSIONS = 2 * MAX_SESSIONS + MAX_CHECK_SESSIONS
"""For configuration, for samples and upgrades, and for checks."""
_CONTROLLER = "gitops-ctl.dev/device-worker"
_LOCK_POLL_S = 0.5


async def build_worker_context(
    client: KubeClient, settings: DeviceWorkerSettings, *, counted: Callable[[str, bool], None]
) -> DeviceWorkerDependencies:
    """Build the dependencies that network and node workers share, including the worker's Pod identity.

    `counted` is called after each task with its name and whether it succeeded.

    Raises:
        GitopsError: the token is not bound to a Pod, or the server does not report the identity.
    """
    return DeviceWorkerDependencies(
        client=client,
        namespace=settings.namespace,
        identity=await fetch_identity(client),
        template_digest=settings.template_digest,
        secrets=SecretReader(client, namespace=settings.namespace),
        lease_namespace=settings.lease_namespace or settings.namespace,
        intervals=build_intervals(settings),
        count_result=counted,
        accounts=AccountGuard(client, settings.namespace, serves_all=settings.share.total == 1, share=settings.share),
    )


def build_intervals(settings: DeviceWorkerSettings) -> DeviceWorkerIntervals:
    """Return the worker's polling, heartbeat and Lease intervals, as its settings give them."""
    return DeviceWorkerIntervals(
        worker_poll_s=settings.worker_poll,
        preflight_s=settings.preflight_interval,
        secrets_s=settings.secret_interval,
        heartbeat_s=settings.heartbeat_interval,
        lease_s=settings.node_lease_interval,
        spread_s=settings.start_spread,
    )


def open_journal(settings: DeviceWorkerSettings) -> AbstractContextManager[ClaimJournal | None]:
    """Open the journal in which a network worker records the device operations it claims. A node worker gets None.

    With a damaged journal the worker claims nothing, but still observes devices.

    Raises:
        JournalUnavailable: the directory is unusable, or another worker has locked it.
    """
    if settings.plane == "node":
        return nullcontext()
    return closing(ClaimJournal.open(settings.journal_dir, new_id=new_uuid(), allow_degraded=True))


async def wait_for_journal(
    settings: DeviceWorkerSettings, *, clock: Clock
) -> AbstractContextManager[ClaimJournal | None]:
    """Open the worker's claim journal, retrying for two Pod grace periods while another worker has locked it.

    The lock may be held because a deleted Pod is replaced while it still runs. A node worker gets None.
    """
    deadline_s = clock.boot_s() + 2 * GRACE_PERIOD_S
    while clock.boot_s() < deadline_s:
        with suppress(JournalLocked):
            return open_journal(settings)
        await clock.sleep(_LOCK_POLL_S)
    return open_journal(settings)


def build_plane_worker(
    context: DeviceWorkerDependencies, settings: DeviceWorkerSettings, journal: ClaimJournal | None
) -> NetworkWorker | NodeWorker:
    """Build a `NetworkWorker` if there is a claim journal, or a `NodeWorker` if `journal` is None."""
    create_spool = partial(ImageSpool, settings.spool_dir, limit_bytes=settings.spool_limit)
    sources = ImageSources(AddressRules.from_cidrs(settings.image_source_allow), ca_file=settings.image_source_ca_file)
    if journal is None:
        packages = PackageDownloads(create_spool, sources, clock=context.clock)
        transport = AppTransport(packages, LabShell if settings.lab_switches else SshShell)
        return NodeWorker(context, netconf=_build_netconf_client(settings), transport=transport)
    netconf = _build_netconf_client(settings, _NETWORK_SESSIONS)
    deps = NetworkWorkerDependencies(
        client=context.client,
        namespace=context.namespace,
        identity=context.identity,
        template_digest=context.template_digest,
        secrets=context.secrets,
        intervals=context.intervals,
        count_result=context.count_result,
        accounts=context.accounts,
        lease_namespace=context.lease_namespace,
        netconf=DeviceSessions(netconf, context.clock),
        open_shell=netconf.open_shell if isinstance(netconf, LabNetconfClient) else SshShell,
        gnoi=(LabGnoiClient if settings.lab_switches else GnoiClient)(context.clock),
        journal=journal,
        spool=create_spool(stored=settings.image_dir),
        sources=sources,
        new_id=new_uuid,
        share=settings.share,
        read_only=settings.read_only,
        block_on_unsaved=settings.unsaved_configuration == "block",
        freshness_s=settings.evidence_freshness,
        allowed_networks=settings.image_source_allow,
    )
    executor = UpgradeExecutor(deps, lambda device: worker.fetch_secrets(device))  # noqa: PLW0108  it is built next
    worker: NetworkWorker = NetworkWorker(deps, executor=None if settings.read_only else executor)
    return worker


def _build_netconf_client(settings: DeviceWorkerSettings, max_sessions: int = MAX_SESSIONS) -> NetconfClient:
    if settings.lab_switches:
        return LabNetconfClient(settings.lab_switches, max_sessions=max_sessions)
    return NetconfClient(max_sessions=max_sessions)


def _build_history(settings: DeviceWorkerSettings, reader: SecretReader, clock: Clock) -> HistoryDependencies:
    from gitops_ctl.devices.config.history import (  # noqa: PLC0415 - need libgit2
        hand_changes,
        queries,
        remote,
        repository,
        search,
    )

    store = repository.HistoryRepository(settings.volume / repository.DIRECTORY_NAME)
    push = None
    if settings.history != HISTORY_LOCAL:
        push = remote.HistoryRemote(store, parse_url(settings.history, allow_file=True), reader).push
    netconf = _build_netconf_client(settings, settings.history_sessions)
    # Of the workers that share a repository, only the first packs it.
    is_packer = settings.shared_dir is None or settings.share.number == 1
    return HistoryDependencies(
        append=store.append,
        purge=store.purge_replaced,
        pack=store.pack if is_packer else None,
        list_outdated=store.list_outdated,
        rename=store.rename,
        import_pack=store.import_branches,
        answer=partial(queries.answer_query, store, clock=clock),
        update_index=partial(search.update_index, store),
        list_changed_by_hand=partial(hand_changes.list_changed_by_hand, store),
        push=push,
        netconf=netconf,
        max_subscriptions=settings.history_sessions,
    )


class NetworkPlane:
    """Runs the parts of a network worker, which share devices and credentials: upgrades, configuration, diagnostics."""

    def __init__(
        self,
        worker: NetworkWorker,
        metrics: DeviceMetrics,
        *,
        volume: Path,
        history: HistoryDependencies | None = None,
        commands: CommandRunner | None = None,
    ) -> None:
        deps = worker.deps
        key = MaskKeyFile(volume)
        self.worker = worker
        takes_turns = deps.share.total > 1 and not deps.read_only
        self._other_workers = OtherWorkers(deps.client, deps.namespace, deps.share) if takes_turns else None
        deps.netconf.check_turns = self._other_workers.take_login_turn if self._other_workers else None
        self._key_copy = MaskKeyCopy(key, deps.client, deps.namespace)
        fetch_key = partial(fetch_shared_key, key, deps.client, deps.namespace)
        config_deps = ConfigWorkerDependencies(
            devices=worker,
            events=EventRecorder(deps.client, instance=deps.identity.pod_name, controller=_CONTROLLER),
            steps=StepFiles(volume / "steps"),
            undo_files=UndoFiles(volume / "undo"),
            baselines=BaselineFiles(volume / "baselines"),
            given_specs=GivenSpecFiles(volume / "given"),
            takeovers=Takeovers(volume / "ownership"),
            known_secrets=KnownSecretFiles(volume / "known-secrets"),
            transcripts=TranscriptFiles(volume / "transcripts"),
            load_mask_key=key.fetch,
            fetch_origins=lambda device: self.configs.fetch_origins(device),  # noqa: PLW0108  it is built next
            copy_mask_key=self._key_copy.update if deps.share.number == 1 else fetch_key,
            observe_write=metrics.observe_config_write,
            history=history,
            other_workers=self._other_workers,
        )
        self.configs: ConfigWorker = ConfigWorker(config_deps)
        self._parts: list[NetworkWorker | ConfigWorker | DiagnosticsWorker | TelemetryWorker] = [worker, self.configs]
        if commands is not None:
            self._parts.append(self._build_diagnostics(config_deps, commands))
        worker.on_new_login = self.configs.retry_device
        worker.on_devices = self.configs.remove_unused_baselines
        worker.fetch_secrets = self.configs.fetch_secrets
        if deps.accounts is not None:
            deps.accounts.check_device = self.configs.check_device
        metrics.count_configs = self.configs.count_phases
        metrics.controllers.instrument("iosxeconfig", self.configs.queue)

    def _build_diagnostics(self, config_deps: ConfigWorkerDependencies, commands: CommandRunner) -> DiagnosticsWorker:
        diagnostics = DiagnosticsDependencies(
            devices=self.worker,
            netconf=config_deps.netconf.for_guests(),
            commands=commands,
            events=config_deps.events,
            fetch_mask_key=config_deps.fetch_mask_key,
            fetch_secrets=self.configs.fetch_secrets,
            read_transcript=config_deps.transcripts.read,
            answer_history=self.configs.history.answer if self.configs.history else None,
        )
        return DiagnosticsWorker(diagnostics)

    def add_telemetry(self, source: SampleSource, metrics: DeviceMetrics) -> None:
        """Also run the IOSXETelemetries, and serve their series with `metrics`. Call it before `run`."""
        series = SeriesStore()
        metrics.render_telemetry = series.render
        self._parts.append(TelemetryWorker(self.worker, source, series))

    async def run(self) -> None:
        """Run all parts until `stop`. If one fails, cancel the others."""
        tasks = [asyncio.create_task(part.run()) for part in self._parts]
        background = [asyncio.create_task(self._share_key(), name="share the key")]
        if (accounts := self.worker.deps.accounts) is not None:
            background.append(asyncio.create_task(accounts.run(), name="accounts"))
        if self._other_workers is not None:
            background.append(asyncio.create_task(self._other_workers.run(), name="other workers"))
        try:
            await asyncio.gather(*tasks)
        finally:
            await cancel_tasks(*tasks, *background)

    async def _share_key(self) -> None:
        """In the first of several network workers, periodically copy the key that masks secrets to a Secret.

        The other workers wait for that Secret, and the first may have no device of its own that makes it write the key.
        In any other worker, this returns at once.
        """
        deps = self.worker.deps

        async def update() -> float:
            await self._key_copy.update()
            return deps.intervals.worker_poll_s

        if deps.share.number == 1 and deps.share.total > 1:
            await PeriodicTask("key", update, clock=deps.clock, retry_s=deps.intervals.worker_poll_s).run()

    def stop(self) -> None:
        """Stop accepting work and shut down."""
        for part in self._parts:
            part.stop()


def add_config_controller(
    worker: NetworkWorker | NodeWorker, settings: DeviceWorkerSettings, metrics: DeviceMetrics
) -> NetworkPlane | NodeWorker:
    """Return a network worker together with its other controllers, such as that of configurations; a node worker unchanged."""
    if isinstance(worker, NodeWorker):
        return worker
    history = (
        _build_history(settings, worker.deps.secrets, worker.deps.clock)
        if settings.history not in ("", HISTORY_OFF_OPTION)
        else None
    )
    commands = (
        CommandClient(LabNetconfClient(settings.lab_switches).route) if settings.lab_switches else CommandClient()
    )
    plane = NetworkPlane(worker, metrics, volume=settings.volume, history=history, commands=commands)
    source = subscribe_in_lab if settings.lab_switches else partial(subscribe, clock=worker.deps.clock)
    plane.add_telemetry(source, metrics)
    return plane


def new_uuid() -> str:
    """Return a random UUID."""
    return str(uuid.UUID(bytes=secrets.token_bytes(16), version=4))
