"""Announce the trouble of a server's machine from the supervisor, which runs when the manager and the database do not."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager
from datetime import timedelta
from functools import partial
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.periodic import PeriodicTask, wait_for_event
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.resources import TALOS_CLUSTER
from gitops_ctl.kube.telemetry.notification_metrics import NotificationMetrics
from gitops_ctl.notify.notifier import Notifier
from gitops_ctl.notify.outbox import NotifyDependencies
from gitops_ctl.notify.sender import ChildSender
from gitops_ctl.notify.trouble import credentials
from gitops_ctl.notify.trouble.model import SERVER, Trouble, TroubleReason
from gitops_ctl.server import trouble
from gitops_ctl.server.cluster.control_plane import build_client
from gitops_ctl.server.liveness.probe import API_SERVER, ProbeResult, send_probe
from gitops_ctl.server.monitoring.record import RecordFile
from gitops_ctl.server.monitoring.trial import serve_trials
from gitops_ctl.server.replacements import Replacement
from gitops_ctl.server.state import SystemDirectory

PERIOD_S: Final = 10.0
_EXPIRY_PERIOD_S: Final = 60.0
_STABLE: Final = timedelta(minutes=5)
"""A process that keeps failing is one incident, until it has run for this long."""
_SEND_BEFORE_EXIT_S: Final = 25.0
_SEND_BEFORE_STOP_S: Final = 3.0


class MachineWatch:
    """Runs the detectors of the machine, with a notifier of its own that shares the manager's endpoints."""

    def __init__(
        self,
        directory: SystemDirectory,
        metrics: NotificationMetrics,
        *,
        clock: Clock,
        list_replacements: Callable[[], Sequence[Replacement]],
    ) -> None:
        self._directory = directory
        self._clock = clock
        self._list_replacements = list_replacements
        self._is_resumed = asyncio.Event()

        # No object could carry the Event of a failed delivery. It is logged.
        deps = NotifyDependencies(clock, ChildSender(clock), lambda *_event: None, metrics)
        self._notifier = Notifier(directory.endpoints, deps)

    @asynccontextmanager
    async def run(self) -> AsyncIterator[None]:
        """Watch during the block. An error that ends it is announced before the process exits."""
        sending = asyncio.create_task(self._notifier.run(), name="notify")
        detecting = asyncio.create_task(self._detect(), name="detect trouble")
        timeout_s = _SEND_BEFORE_STOP_S
        try:
            yield
        except (GitopsError, OSError) as error:
            timeout_s = _SEND_BEFORE_EXIT_S
            await wait_for_event(self._is_resumed, clock=self._clock, timeout_s=1.0)
            self._notifier.observe_trouble("start", trouble.find_start_trouble(self._directory, str(error)))
            raise
        finally:
            await cancel_tasks(detecting)
            try:
                await self._notifier.finish(timeout_s=timeout_s)
            finally:
                await cancel_tasks(sending)

    async def _detect(self) -> None:
        await self._notifier.resume(RecordFile(self._directory.notification_record))
        self._is_resumed.set()

        duties: dict[str, Callable[[], Awaitable[float | None]]] = {
            "check the machine": self._check_machine,
            "check the database": self._check_database,
            "check what expires": self._check_expiry,
            "answer notify-test": partial(serve_trials, self._directory, clock=self._clock),
        }
        async with asyncio.TaskGroup() as group:
            for name, duty in duties.items():
                group.create_task(PeriodicTask(name, duty, clock=self._clock).run())

    async def _check_machine(self) -> float:
        directory = self._directory
        observe = self._notifier.observe_trouble
        now = self._clock.wall()

        observe("processes", trouble.find_replaced_processes(self._list_replacements(), now=now, within=_STABLE))
        observe("disk", trouble.find_disk_trouble(directory))
        observe("backup", trouble.find_backup_trouble(directory, now=now))

        # During a start, its result is not known yet.
        failure = directory.last_failure()
        if failure or directory.state() is not None:
            observe("start", trouble.find_start_trouble(directory, failure))
        return PERIOD_S

    async def _check_database(self) -> float:
        if (state := self._directory.state()) is None:
            return PERIOD_S

        # The API server is ready only while it can read from etcd.
        result = await send_probe(self._directory, API_SERVER, f"{state.url}/readyz", timeout_s=PERIOD_S)
        message = "etcd or the API server does not answer, so no device is compared or changed"
        down = Trouble(TroubleReason.DATABASE_DOWN, SERVER, message, trouble.format_doctor_hint(self._directory))
        self._notifier.observe_trouble("database", [] if result is ProbeResult.HEALTHY else [down])
        return PERIOD_S

    async def _check_expiry(self) -> float:
        """Check the credentials that the manager may not read."""
        directory = self._directory
        observe = self._notifier.observe_trouble
        if (state := directory.state()) is None:
            return PERIOD_S

        observe("certificates", trouble.find_certificate_trouble(directory, now=self._clock.wall()))
        async with build_client(directory, directory.admin_kubeconfig, url=state.url, clock=self._clock) as client:
            observe("people", await credentials.check_people(client))
            clusters = (await client.list_all(TALOS_CLUSTER.path())).items
            found, unknown = await credentials.check_each(client, clusters, credentials.check_talos_cluster)
            observe("talos", found, unknown=unknown)
        return _EXPIRY_PERIOD_S
