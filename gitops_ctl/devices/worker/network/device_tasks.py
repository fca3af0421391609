"""The network worker's periodic tasks for one device: report, samples, preflights, Lease and certificate."""

import asyncio
from functools import partial

from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies
from gitops_ctl.devices.worker.network.certificate import CertificateProvisioner, has_certificate_work
from gitops_ctl.devices.worker.network.images import ImageChecker
from gitops_ctl.devices.worker.network.maintenance import release_if_orphaned
from gitops_ctl.devices.worker.network.preflight import PreflightRunner
from gitops_ctl.devices.worker.network.report import WorkerReporter
from gitops_ctl.devices.worker.network.rollout_requests import CachedRollouts
from gitops_ctl.devices.worker.network.sampler import NetworkSampler


class DeviceTasks:
    """Runs the periodic tasks of one device until it is cancelled."""

    def __init__(
        self, deps: NetworkWorkerDependencies, context: DeviceContext, *, images: ImageChecker, cached: CachedRollouts
    ) -> None:
        self.context = context
        self._deps = deps
        actions = (
            ("report", WorkerReporter(deps, context, cached=cached).run_once),
            ("sample", NetworkSampler(deps, context, cached=cached).run_once),
            ("preflight", PreflightRunner(deps, context, images=images, cached=cached).run_once),
            ("lease", partial(release_if_orphaned, deps, context)),
        )
        retry_s = deps.intervals.worker_poll_s
        self._tasks = tuple(
            PeriodicTask(name, action, clock=deps.clock, retry_s=retry_s, subject=str(context.key))
            for name, action in actions
        )
        provision = CertificateProvisioner(deps, context).run_once
        self._certificate = PeriodicTask(
            "certificate", provision, clock=deps.clock, retry_s=retry_s, subject=str(context.key)
        )
        context.on_reload = self._on_reload
        context.samples.on_request = next(task.trigger for task in self._tasks if task.name == "sample")
        self._last_inputs = ""

    async def run(self) -> None:
        """Run the device's periodic tasks until cancelled. Most start after a random delay.

        The status report starts at once. So does a device's first sample, because plans and waves need its cables.
        """
        device = self.context.device
        has_sample = device is not None and device.health is not None and device.health.network is not None
        urgent = ("report",) if has_sample else ("report", "sample")
        random = self._deps.client.draw
        spread_s = self._deps.intervals.spread_s
        async with asyncio.TaskGroup() as group:
            for task in self._tasks:
                delay_s = 0.0 if task.name in urgent else spread_s * random()
                group.create_task(task.run(delay_s=delay_s), name=f"{task.name} {self.context.key}")
            group.create_task(self._certificate.run(delay_s=delay_s), name=f"certificate {self.context.key}")

    def on_device_change(self) -> None:
        """Wake the periodic tasks after a change of the CiscoDevice, including the worker's own writes.

        The report and the preflight are woken only if the device's UID, generation or desired worker revision changed,
        or the loaded credentials are outdated. The certificate task is woken only if it has work.
        """
        device = self.context.device
        credentials = self.context.credentials
        report, sample, preflight, lease = self._tasks
        if device is None:
            return
        revision = device.network_worker_revision
        inputs = f"{device.uid} {device.generation} {revision.desired if revision is not None else ''}"
        is_outdated = credentials is None or (revision is not None and revision.desired != credentials.revision)
        if inputs != self._last_inputs or is_outdated:
            report.trigger()
            preflight.trigger()
        self._last_inputs = inputs
        sample.trigger()
        lease.trigger()
        self._trigger_certificate()

    def on_rollout_change(self) -> None:
        """Wake the sample, preflight and Lease tasks after a rollout or an upgrade changed.

        The report is woken too if the device's journal is lost.
        """
        report, *others = self._tasks
        for task in others:
            task.trigger()
        device = self.context.device
        if device is not None and device.is_journal_lost:
            report.trigger()

    def on_journal_change(self) -> None:
        """Wake the task that writes `status.workerReport`, after the journal got a new record for the device."""
        self._tasks[0].trigger()

    def _on_reload(self) -> None:
        self.on_rollout_change()
        self._trigger_certificate()

    def _trigger_certificate(self) -> None:
        device = self.context.device
        if device is not None and has_certificate_work(device):
            self._certificate.trigger()
