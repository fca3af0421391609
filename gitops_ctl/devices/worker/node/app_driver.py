"""Sends the steps of a device's applications in one NETCONF session, and reports the results on their Pods."""

from dataclasses import replace
from typing import Final

import structlog

from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.outcome import CallAccepted, CallRejected
from gitops_ctl.devices.apps.model import (
    CONFIGURING,
    FILE_STEPS,
    UNCONFIGURING,
    AppInventory,
    AppProblem,
    AppStep,
    AppStepOutcome,
    AppWorkload,
    SaveResult,
    StepRecord,
)
from gitops_ctl.devices.apps.plan import AppAction, AppRemoved, AppRunning, AppWait, GiveUp, plan_app
from gitops_ctl.devices.apps.pod_status import build_pod_status
from gitops_ctl.devices.drivers.operations import (
    APPS,
    INSTALL,
    require_capability,
)
from gitops_ctl.devices.model.apps import find_maintenance_blocker
from gitops_ctl.devices.worker.device_context import DeviceContext
from gitops_ctl.devices.worker.node.app_lease import AppLease
from gitops_ctl.devices.worker.node.app_supply import AppSupply
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.merge_patch import covers
from gitops_ctl.kube.resources import POD
from gitops_ctl.kube.runtime.status import patch_status
from gitops_ctl.kube.write_holds import fetch_hold

log = structlog.get_logger(__name__)

_WITHOUT_SAVE: Final = {
    AppStep.CONFIGURE: AppStep.CONFIGURE_WITHOUT_SAVE,
    AppStep.UNCONFIGURE: AppStep.UNCONFIGURE_WITHOUT_SAVE,
}
_SAVING: Final = AppWait(AppProblem("StepInProgress", "waiting for the configuration to be saved"), is_in_flight=True)


async def report_state(
    client: KubeClient, workload: AppWorkload, state: AppProblem | AppRunning | AppRemoved
) -> AppWorkload:
    """Write an application's state to its Pod's status if that differs, and return the workload with the new Pod.

    If the application is removed and the Pod is terminating, its deletion is completed. A workload without a Pod is
    returned unchanged.

    Raises:
        Conflict: the Pod changed since it was read.
    """
    if not workload.pod:
        return workload
    metadata = get_object(workload.pod, "metadata")
    path = POD.path(get_str(metadata, "namespace"), get_str(metadata, "name"))
    status = build_pod_status(workload, state, now=client.clock.wall())
    if not covers(get_object(workload.pod, "status"), status):
        pod = await patch_status(client, path, workload.pod, status, manager=FIELD_MANAGER_DEVICE_WORKER)
        workload = replace(workload, pod=pod)
    if isinstance(state, AppRemoved) and metadata.get("deletionGracePeriodSeconds"):
        await client.delete(path, uid=get_str(metadata, "uid"), grace_s=0)
    return workload


async def fetch_inventory(driver: str, session: NetconfSession) -> AppInventory:
    """Read the applications on a device with the driver of that name. Raise Unavailable if the list is incomplete."""
    reading = await require_capability(driver, APPS).read_inventory(session)
    if not reading.is_complete:
        raise Unavailable(f"the applications cannot be listed: {reading.gap_summary}", subject=session.name)
    return reading.value


class AppRunner:
    """Installs, starts and removes a device's applications step by step, in one NETCONF session.

    `inventory` lists the applications on the device, and is read again after each step.
    """

    def __init__(
        self,
        client: KubeClient,
        context: DeviceContext,
        *,
        supply: AppSupply,
        lease: AppLease,
        inventory: AppInventory,
    ) -> None:
        self.inventory = inventory
        self._client = client
        self._context = context
        self._supply = supply
        self._driver = supply.driver
        self._session = supply.session
        self._lease = lease

    async def drive(self, workload: AppWorkload) -> tuple[AppWait | AppRunning | AppRemoved, StepRecord | None]:
        """Send steps to the device until the application runs, is removed or has to wait, and update its Pod's status.

        Return that state, and the record of the latest step or None.
        """
        previous = None
        while True:
            action = plan_app(workload, self.inventory, now=self._client.clock.wall())
            workload = replace(workload, is_unsaved=self._is_left_unsaved(workload, action))
            if isinstance(action, GiveUp):
                workload = replace(workload, failure=action.problem, is_ending=True)
            elif not isinstance(action, AppStep):
                return await self._settle(workload, action), workload.record
            elif wait := (_SAVING if action is previous else await self._find_blocker(workload)):
                return await self._settle(workload, wait), workload.record
            elif isinstance(complete := await self._supply.complete(workload, action), AppProblem):
                return await self._settle(workload, AppWait(complete)), workload.record
            else:
                workload = await self._send(complete, action)
                previous = action
                self.inventory = await fetch_inventory(self._driver, self._session)

    def _is_left_unsaved(self, workload: AppWorkload, action: AppAction) -> bool:
        record = workload.record
        is_edit = record is not None and record.step in CONFIGURING | UNCONFIGURING
        return not self.inventory.is_saved and (workload.is_unsaved or (is_edit and action is not AppStep.SAVE))

    async def _settle(
        self, workload: AppWorkload, action: AppWait | AppRunning | AppRemoved
    ) -> AppWait | AppRunning | AppRemoved:
        if not (isinstance(action, AppWait) and action.is_in_flight):
            await self._lease.release_for_app(workload.name)
        record = workload.record
        if isinstance(action, AppRunning) and (record is None or not record.is_start):
            workload = replace(
                workload, record=StepRecord(AppStep.START, AppStepOutcome.DONE, self._client.clock.wall())
            )
        if app := self.inventory.apps.get(workload.name):
            workload = replace(workload, network=app.network)
        await report_state(self._client, workload, action.problem if isinstance(action, AppWait) else action)
        return action

    async def _find_blocker(self, workload: AppWorkload) -> AppWait | None:
        device = self._context.device
        if device and (hold := await fetch_hold(self._client, self._context.key, device.owning_sync)):
            return AppWait(AppProblem(*hold))
        blocker = find_maintenance_blocker(device) if device else "the device is gone"
        blocker = blocker or self._lease.find_blocker(workload.name)
        if not blocker:
            # Someone may also upgrade the device by hand.
            install = await require_capability(self._driver, INSTALL).read_install_state(self._session)
            is_upgrading = install.value.operation or install.value.timer
            blocker = install.gap_summary or ("a software upgrade is in progress" if is_upgrading else "")
        return AppWait(AppProblem("DeviceBusy", blocker)) if blocker else None

    async def _send(self, workload: AppWorkload, step: AppStep) -> AppWorkload:
        """Take the device's mutation Lease, record the step on the Pod, and only then send it to the device.

        Return the workload with that record, updated if the device rejected the step or confirmed an upload. A SAVE
        step is sent without a record.
        """
        await self._lease.hold_for_step(workload, step)
        if step is AppStep.SAVE:  # its record is the step that made it necessary
            return await self._save(workload)
        was_running = workload.record is not None and workload.record.is_start
        saved_digest = await self._supply.digest_saved() if step in _WITHOUT_SAVE else ""
        record = StepRecord(step, AppStepOutcome.SENT, self._client.clock.wall(), saved_digest)
        claimed = replace(
            workload, record=record, restarts=workload.restarts + (was_running and not workload.is_ending)
        )
        state = AppProblem("StepInProgress", f"waiting for the effect of step {step}")
        claimed = await report_state(self._client, claimed, state)
        log.info("sending an application step", device=str(self._context.key), app=workload.name, step=step.value)
        try:
            outcome = await self._supply.send(step, claimed)
        except Unavailable as error:
            await report_state(
                self._client, replace(workload, pod=claimed.pod), AppProblem("DeviceBusy", error.message)
            )
            await self._lease.release_for_app(workload.name)
            raise
        if isinstance(outcome, CallRejected):
            record = replace(record, outcome=AppStepOutcome.REJECTED, message=outcome.message)
        elif isinstance(outcome, CallAccepted) and step in FILE_STEPS:
            record = replace(record, outcome=AppStepOutcome.DONE)
        else:
            return claimed
        return await report_state(self._client, replace(claimed, record=record), state)

    async def _save(self, workload: AppWorkload) -> AppWorkload:
        """Save the edit of the workload's record. If someone else has changed the device since, record that it is not."""
        record = workload.record
        assert record is not None
        result = await self._supply.save(record.message)
        if result is SaveResult.HELD:
            workload = replace(workload, record=replace(record, step=_WITHOUT_SAVE[record.step], message=""))
        elif result is SaveResult.WITH_FOREIGN_CHANGE:
            log.warning("a change by hand may have been saved", device=str(self._context.key), app=workload.name)
            workload = replace(workload, may_have_saved_change=True)
        else:
            return workload
        return await report_state(self._client, workload, _SAVING.problem)
