"""Reconciles one upgrade: observe, plan, act, record, until there is nothing to do but wait.

Two upgrades of one device never run at the same time.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import UTC, datetime
from typing import Final, TypeAlias

from gitops_ctl.core.errors import Conflict
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.access.journal.store import JournalUnavailable
from gitops_ctl.devices.model.upgrade import Upgrade, find_retained
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StabilityTracker, StepContext
from gitops_ctl.devices.upgrades.worker.dependencies import AccessProvider, UpgradeDependencies
from gitops_ctl.devices.upgrades.worker.gate import observe_upgrade
from gitops_ctl.devices.upgrades.worker.journal import observe_journal
from gitops_ctl.devices.upgrades.worker.model import (
    PatchBuilder,
    Requeue,
    StepResult,
    UpgradeAction,
    UpgradeObservation,
    UpgradeStep,
)
from gitops_ctl.devices.upgrades.worker.plan import plan_action, plan_follow_up
from gitops_ctl.devices.upgrades.worker.steps import (
    abort,
    claim,
    flash_file,
    prepare,
    release,
    resend,
    send,
    settle,
    start,
    wait,
)
from gitops_ctl.devices.upgrades.worker.store import UpgradeStore

_Step: TypeAlias = Callable[[StepContext, UpgradeObservation, UpgradeAction], Awaitable[StepResult]]

_STEPS: Final[dict[UpgradeStep, _Step]] = {
    UpgradeStep.WAIT: wait.wait,
    UpgradeStep.REPORT_WAITING: wait.report_waiting,
    UpgradeStep.EXPLAIN_GATE: wait.explain_gate,
    UpgradeStep.REPORT_DENIAL: wait.report_denial,
    UpgradeStep.RESTORE_CLAIMS: start.restore_claims,
    UpgradeStep.RESTORE_FOLLOW_UP: claim.restore_follow_up,
    UpgradeStep.START: start.start_upgrade,
    UpgradeStep.RESTART: start.restart_upgrade,
    UpgradeStep.CHECK_DEVICE: start.check_device,
    UpgradeStep.PIN_IMAGE: start.pin_image,
    UpgradeStep.PIN_FILE: flash_file.pin_file,
    UpgradeStep.CLAIM: send.send_stage,
    UpgradeStep.RESEND: resend.resend_stage,
    UpgradeStep.ABORT: abort.send_install_abort,
    UpgradeStep.COMMIT: send.send_install_commit,
    UpgradeStep.SETTLE_INSTALL: settle.settle_install,
    UpgradeStep.SETTLE_STANDBY: settle.settle_standby,
    UpgradeStep.SETTLE_ACTIVATION: settle.settle_activation,
    UpgradeStep.SETTLE_ROLLBACK: settle.settle_rollback,
    UpgradeStep.SETTLE_ENDED: settle.settle_ended,
    UpgradeStep.FINISH_PREPARATION: prepare.finish_preparation,
    UpgradeStep.INVALIDATE: prepare.invalidate_preparation,
    UpgradeStep.GIVE_UP: settle.give_up,
    UpgradeStep.ACCEPT_RECOVERY: settle.accept_recovery,
    UpgradeStep.RELEASE: release.release_abandoned,
    UpgradeStep.DONE: release.release_resolved,
}
_MAX_ITERATIONS: Final = 64
"""Per reconcile. A whole upgrade needs fewer than twenty."""
_LATEST_TIME = datetime.max.replace(tzinfo=UTC)


class UpgradeReconciler:
    """Reconciles all upgrades of one worker process."""

    def __init__(self, deps: UpgradeDependencies) -> None:
        self._deps = deps
        self._store = UpgradeStore(deps.client)
        self._stability = StabilityTracker()
        self._unrecorded: dict[str, PatchBuilder] = {}
        """Responses of devices that are not in the status yet, by upgrade UID."""
        self._device_locks: dict[str, asyncio.Lock] = {}

    async def reconcile(self, get_access: AccessProvider, *, namespace: str, name: str) -> float | None:
        """Advance an upgrade as far as possible.

        Returns:
            The seconds until the next reconcile, or None to wait for a change of the upgrade, device or Secrets.

        Raises:
            TransientError: the caller should retry; no response is lost.
        """
        for _ in range(_MAX_ITERATIONS):
            try:
                requeue = await self._take_next_step(get_access, namespace, name)
            except Conflict:  # the upgrade changed since it was read
                continue
            if requeue is Requeue.AFTER_POLL:
                return self._deps.poll_s
            if requeue is Requeue.ON_CHANGE:
                return None
        return self._deps.poll_s

    async def _take_next_step(self, get_access: AccessProvider, namespace: str, name: str) -> Requeue:
        """Observe an upgrade, plan one action, execute it and record its result. `plan_action` orders the actions."""
        # Read the upgrade, the credentials, the device and its Node again, since a grant can be revoked at any time.
        upgrade = await self._store.get_upgrade(namespace, name)
        if upgrade is None:
            return Requeue.ON_CHANGE
        access = await get_access(upgrade)
        ctx = StepContext(self._deps, self._store, access, self._stability)
        observed = await observe_upgrade(ctx, upgrade)
        if not observed.is_ours:
            await release.release_foreign(ctx, observed)
            return Requeue.AFTER_POLL

        # A device runs one upgrade at a time.
        lock = self._device_locks.setdefault(f"{namespace}/{upgrade.device_name}", asyncio.Lock())
        if lock.locked() or not await is_first_in_queue(self._store, observed):
            return Requeue.AFTER_POLL

        async with lock:
            # The planner reads the status, so a device's response that could not be stored there comes first.
            response = self._unrecorded.get(upgrade.uid)
            if response is not None:
                await self._record(observed.upgrade, StepResult(response=response))
                return Requeue.NOW

            journal = observe_journal(self._deps.journal, observed)
            action = plan_action(observed, journal)
            return await self._execute_and_record(ctx, observed, action)

    async def _execute_and_record(
        self, ctx: StepContext, observed: UpgradeObservation, action: UpgradeAction
    ) -> Requeue:
        """Execute an action and record its result, then do the same for the action that its finding calls for."""
        try:
            result = await _STEPS[action.step](ctx, observed, action)
        except JournalUnavailable as error:
            patch = status.report_waiting(observed.upgrade, error.reason, error.message, now=ctx.now)
            await self._store.patch_status_with_retry(observed.upgrade, lambda _: patch)
            return Requeue.AFTER_POLL

        if result.observed is not None:
            observed = result.observed
        recorded = await self._record(observed.upgrade, result)
        if result.finding is None:
            return result.requeue

        # The step found that its claim is denied, or that the device needs a commit, an abort or a rollback.
        observed = replace(observed, upgrade=recorded)
        follow_up = plan_follow_up(observed, result.finding, now=ctx.now)
        return await self._execute_and_record(ctx, observed, follow_up)

    async def _record(self, upgrade: Upgrade, result: StepResult) -> Upgrade:
        """Write a step's result to the status, and return the new version of the upgrade."""
        if result.response is None:
            return await self._store.patch_status(upgrade, result.patch)
        # If the write fails, the next iteration records the response before it plans anything.
        self._unrecorded[upgrade.uid] = result.response
        recorded = await self._store.patch_status_with_retry(upgrade, result.response)
        del self._unrecorded[upgrade.uid]
        return recorded


async def is_first_in_queue(store: UpgradeStore, observed: UpgradeObservation) -> bool:
    """Return True if the upgrade may run now, rather than wait for another upgrade of the same device.

    Only an upgrade that is about to make its first claim can be made to wait.
    """
    upgrade = observed.upgrade
    if upgrade.is_terminal or upgrade.claims or not observed.gate.may_claim:
        return True
    return find_queue_head(await store.list_upgrades(upgrade.namespace), upgrade) == upgrade.uid


def find_queue_head(upgrades: tuple[Upgrade, ...], upgrade: Upgrade) -> str:
    """Return the UID of the upgrade that may run next on the device of `upgrade`.

    Started upgrades come first, then the oldest, then by name. A prepared upgrade stays first until it is consumed or
    invalidated; only its own activation may pass it.
    """
    device = (upgrade.device_name, upgrade.binding.device_uid)
    same_device = [other for other in upgrades if (other.device_name, other.binding.device_uid) == device]
    for other in find_retained(same_device):
        if other.uid not in (upgrade.uid, upgrade.binding.prepared_upgrade_uid):
            return other.uid
    return min((upgrade, *filter(_is_waiting, same_device)), key=_rank_in_queue).uid


def _is_waiting(upgrade: Upgrade) -> bool:
    """Return True if an upgrade has a place in its device's queue, and False if it is over or will never run.

    Those that never run are the revoked placeholders of a stopped rollout, and an upgrade whose admission was
    interrupted: it needs the device's lock to be admitted, and the upgrade behind it holds that lock.
    """
    if upgrade.admission is None and not upgrade.claims:
        return False
    return not (upgrade.is_outcome_resolved or upgrade.is_released or upgrade.is_abandoned)


def _rank_in_queue(upgrade: Upgrade) -> tuple[bool, datetime, str]:
    has_started = bool(upgrade.claims) or bool(get_str(upgrade.status, "startTime"))
    return not has_started, upgrade.created or _LATEST_TIME, upgrade.name
