"""Drains a device's Node before an upgrade: cordons it, evicts one Pod at a time, and later uncordons it.

Every step starts from `status.managerDrain` and the live objects, and every write is conditional, so any manager can
continue after any write. A drain runs while the admission is Pending, under the target's reservation. The reservation
is released only after the drain is Settled.
"""

import uuid
from collections.abc import Awaitable, Callable
from datetime import timedelta
from typing import Final

from gitops_ctl.core.errors import Forbidden, RateLimited
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.model.policy.model import WorkloadDrain
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.drain.model import (
    DRAINING,
    OUTSIDE_WINDOW,
    PROTOCOL,
    RECOVERING,
    SESSION,
    TIMED_OUT,
    DrainRecord,
    DrainWait,
    format_name,
    get_drain,
)
from gitops_ctl.devices.upgrades.drain.plan import PodAction, RecordPhase, plan_pod
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.drain_node import RBAC_HINT, NodeWorkloads
from gitops_ctl.kube.resources import UPGRADE
from gitops_ctl.kube.retry import retry_on_conflict
from gitops_ctl.kube.runtime.status import Precondition, patch_status

Authorize = Callable[[], Awaitable[Blocker | None]]
"""Repeats the checks of a grant on fresh inputs. Called before the drain begins and before each eviction."""
_Stop = DrainWait | Blocker | None
"""Result of a step. None means that it changed something, so the next step follows at once."""

_NEXT_STATES: Final = {"Guarded": "Evicting", "Evicting": "Drained", "Drained": "Promoting"}
_PHASE_TIMES: Final = {
    "Protected": "protectedAt",
    "EvictionRequested": "evictionRequestedAt",
    "TerminationObserved": "deletionObservedAt",
    "Released": "releasedAt",
}


async def recover_drain(deps: StepDependencies, rollout: FrozenRollout, target: FrozenTarget, upgrade: Upgrade) -> str:
    """Undo the Node drain of an upgrade that can no longer change its device.

    Return what that still waits for, or "" if the drain has ended or there was none.
    """
    drain = get_drain(upgrade)
    if drain is None or drain.state == "Settled":
        return ""
    stop = await DrainSession(deps, rollout, target, upgrade).recover()
    return "" if stop is None else stop.message


class DrainSession:
    """Advances or undoes the drain of a device's Node for one upgrade. An instance serves one reconcile."""

    def __init__(
        self,
        deps: StepDependencies,
        rollout: FrozenRollout,
        target: FrozenTarget,
        upgrade: Upgrade,
        *,
        is_halted: bool = False,
    ) -> None:
        self._is_halted = is_halted
        self._deps = deps
        self._rollout = rollout
        self._target = target
        self._upgrade = upgrade
        self._node = NodeWorkloads(deps.client, target)
        self._guarded: DrainRecord | None = None
        """The drain for which this process last set a cordon or a finalizer."""

    async def advance(self, limits: WorkloadDrain, authorize: Authorize) -> _Stop:
        """Cordon the Node and evict its Pods as far as possible now. Return what the drain must wait for.

        Return None once the Node is drained, or the upgrade's admission is no longer Pending. `authorize` repeats the
        checks of a grant before the drain begins and before each eviction.
        """

        async def run() -> _Stop:
            while self._upgrade.admission_state == "Pending":
                drain = get_drain(self._upgrade)
                if drain is not None and drain.state == "Promoting" and not await self._is_interrupted(drain):
                    return None
                if (stop := await self._step(drain, limits, authorize)) is not None:
                    return stop
            return None

        return await self._run_fresh(run)

    async def recover(self) -> _Stop:
        """Undo the drain as far as possible now: uncordon the Node, release its Pods, and wait for their workloads.

        The Node stays cordoned until the upgrade's outcome is known, or it is abandoned or recovered. Return None once
        the drain is Settled or if there is none, else what it waits for or is blocked by.
        """

        async def run() -> _Stop:
            while (drain := get_drain(self._upgrade)) is not None and drain.state != "Settled":
                upgrade = self._upgrade
                if not (upgrade.is_outcome_resolved or upgrade.is_abandoned or upgrade.recovery):
                    return DrainWait(
                        RECOVERING, f"the Node stays cordoned until the outcome of {upgrade.name} is known"
                    )
                if (stop := await self._recover(drain)) is not None:
                    return stop
            return None

        return await self._run_fresh(run)

    async def _run_fresh(self, run: Callable[[], Awaitable[_Stop]]) -> _Stop:
        async def attempt() -> _Stop:
            current = await self._deps.read_upgrade(self._upgrade.namespace, self._upgrade.name)
            if current is None or current.uid != self._upgrade.uid:
                return Blocker(RolloutBlockReason.NOT_PROVEN, f"upgrade {self._upgrade.name} no longer exists")
            self._upgrade = current
            await self._undo_late_guards()
            return await run()

        record = (await self._deps.ledger(self._rollout).read()).get(self._upgrade.binding.reservation_id)
        if record is not None and record.drain_session_token:
            return Blocker(RolloutBlockReason.DRAIN, "cisco-virtual-kubelet began this drain, and only it can end it")
        try:
            return await retry_on_conflict(self._deps.client, attempt)
        except Forbidden as error:
            return Blocker(RolloutBlockReason.DRAIN, f"{error.message}; {RBAC_HINT}")

    async def _undo_late_guards(self) -> None:
        """Remove a cordon or finalizer that this process set after another manager had ended the drain."""
        own = self._guarded
        current = get_drain(self._upgrade)
        if own is None or (current is not None and current.token == own.token and current.is_active):
            return
        await self._node.uncordon(own.token)
        for record in own.pods:
            metadata = get_object(pod := await self._node.read_pod(record) or {}, "metadata")
            if get_str(metadata, "annotations", SESSION) == own.token and "deletionTimestamp" not in metadata:
                await self._node.set_protection(pod, None)

    # ---- draining ----

    async def _step(  # noqa: PLR0911  one for each state
        self, drain: DrainRecord | None, limits: WorkloadDrain, authorize: Authorize
    ) -> _Stop:
        """Take one step through the states Preparing, Guarded, Evicting, Drained and Promoting.

        Return None if the next step can follow. In a chain of `or`, the first check that stops keeps the rest from running.
        """
        if drain is None:
            return self._check_window() or await authorize() or await self._begin(limits)
        # An earlier drain was undone. Its record is removed so that a new one can begin; after a timeout, only on a resume.
        if drain.state == "Settled":
            return self._check_timed_out(drain) or await authorize() or await self._write(None)
        # `advance` passes on a Promoting drain only if it was interrupted.
        if drain.state in {"Recovering", "Promoting"} or await self._is_interrupted(drain):
            return await self._recover(drain)
        if drain.state == "Preparing":
            return await self._cordon(drain)

        if drain.state == "Evicting":
            # One Pod at a time: the next is touched only when this one is Complete.
            record = next((item for item in drain.pods if get_str(item, "phase") != "Complete"), None)
            if record is not None:
                return await self._step_pod(drain, record, limits, authorize)
            # The Node counts as drained only when the workloads of its Pods have recovered.
            if waiting := await self._await_workloads(drain, DRAINING):
                return waiting
        return await self._write({"state": _NEXT_STATES[drain.state]})

    def _check_window(self) -> DrainWait | None:
        """Return a wait if the plan's maintenance window is not open.

        The worker enforces the window only at its claims, which come after the evictions.
        """
        window = get_object(self._rollout.plan.obj, "maintenanceWindow")
        now = self._deps.clock.wall()
        opens = get_time(window, "notBefore")
        closes = get_time(window, "notAfter")
        if opens is not None and now < opens:
            return DrainWait(OUTSIDE_WINDOW, f"the drain begins at {to_rfc3339(opens)}")
        if closes is not None and now > closes:
            return DrainWait(OUTSIDE_WINDOW, f"the window closed at {to_rfc3339(closes)}; cancel the rollout")
        return None

    def _check_timed_out(self, drain: DrainRecord) -> DrainWait | None:
        if not drain.awaits_resume(revision=self._rollout.control.revision, epoch=self._rollout.effective.number):
            return None
        message = f"the drain did not finish by {to_rfc3339(drain.deadline)} and was undone; resume to try again"
        return DrainWait(TIMED_OUT, message)

    async def _begin(self, limits: WorkloadDrain) -> _Stop:
        pods = await self._node.select_all(limits)
        node = await self._node.read_node()
        if isinstance(pods, str):
            return Blocker(RolloutBlockReason.DRAIN, pods)
        now = self._deps.clock.wall()
        before = decode_node(node or {})
        return await self._write(
            {
                "protocolVersion": PROTOCOL,
                "state": "Preparing",
                "sessionToken": str(uuid.UUID(self._deps.new_id(), version=4)),
                "reservationID": self._upgrade.binding.reservation_id,
                "policyEpoch": self._rollout.effective.number,
                "controlRevision": self._rollout.control.revision,
                "nodeUID": self._target.node_uid,
                "nodeUnschedulableBefore": before.unschedulable,
                "maintenanceTaintPresentBefore": before.taint(names.DEVICE_MAINTENANCE) is not None,
                "startedAt": to_rfc3339(now),
                "drainDeadline": to_rfc3339(now + timedelta(seconds=limits.max_timeout_s)),
                "pods": pods,
            }
        )

    async def _is_interrupted(self, drain: DrainRecord) -> bool:
        """Return True if the drain must be undone, because the rollout is paused or halted, or its deadline has passed.

        Once the Node was cordoned, that also holds if the cordon is gone or another Pod has reached the Node.
        """
        if self._rollout.control.pause or self._is_halted or self._deps.clock.wall() >= drain.deadline:
            return True
        if drain.state == "Preparing":
            return False
        if not get_bool(await self._node.read_node() or {}, "spec", "unschedulable"):
            return True
        selected = {get_str(record, "uid") for record in drain.pods}
        return any(get_str(pod, "metadata", "uid") not in selected for pod in await self._node.list_pods())

    async def _cordon(self, drain: DrainRecord) -> _Stop:
        node = await self._node.read_node()
        if node is None:
            return await self._recover(drain)
        self._guarded = drain
        await self._node.cordon(node, drain.token)
        return await self._write({"state": "Guarded"})

    async def _step_pod(
        self, drain: DrainRecord, record: JsonObject, limits: WorkloadDrain, authorize: Authorize
    ) -> _Stop:
        pod = await self._node.read_pod(record)
        action = plan_pod(get_str(record, "phase"), pod, is_recovering=False, is_attested=False)
        if action is PodAction.LOST:
            return await self._recover(drain)
        if pod is None or action not in {PodAction.PROTECT, PodAction.EVICT}:
            return await self._finish_pod(drain, record, pod, action)
        if stop := await self._await_workloads(drain, DRAINING) or await authorize():
            return stop
        current = await self._node.select(pod, limits)
        if isinstance(current, str) or current["eligibilityHash"] != record["eligibilityHash"]:
            return DrainWait(DRAINING, current) if isinstance(current, str) else await self._recover(drain)
        if action is PodAction.PROTECT:
            self._guarded = drain
            await self._node.set_protection(pod, drain.token)
            return await self._record(drain, record, "Protected")
        return await self._evict(drain, record, pod)

    async def _evict(self, drain: DrainRecord, record: JsonObject, pod: JsonObject) -> _Stop:
        try:
            await self._node.evict(pod, grace_s=get_int(record, "terminationGracePeriodSeconds"))
        except RateLimited as error:
            return DrainWait(DRAINING, f"the eviction of Pod {format_name(record)} was denied: {error.message}")
        return await self._record(drain, record, "EvictionRequested")

    async def _finish_pod(
        self, drain: DrainRecord, record: JsonObject, pod: JsonObject | None, action: PodAction | RecordPhase
    ) -> _Stop:
        """Carry out an `action` for a Pod that needs no eviction: record its phase, or remove its finalizer.

        Return None if that was done. For any other action, return a wait for the Pod to be deleted or leave the device.
        """
        if isinstance(action, RecordPhase):
            return await self._record(drain, record, action.phase)
        if pod is not None and action is PodAction.UNPROTECT:
            await self._node.set_protection(pod, None)
            return None
        awaited = "to be removed from the device" if action is PodAction.AWAIT_CLEAN else "to be deleted"
        return DrainWait(
            DRAINING if drain.is_active else RECOVERING, f"waiting for Pod {format_name(record)} {awaited}"
        )

    async def _await_workloads(self, drain: DrainRecord, reason: str) -> DrainWait | None:
        problem = await self._node.find_unrecovered(drain.pods)
        return DrainWait(reason, f"waiting for {problem}") if problem else None

    # ---- recovering ----

    async def _recover(self, drain: DrainRecord) -> _Stop:
        if drain.is_active:
            now = self._deps.clock.wall()
            revision = self._rollout.control.revision
            return await self._write(drain.build_recovery(now=now, revision=revision))
        await self._node.uncordon(drain.token)
        is_attested = self._upgrade.recovery is not None
        for record in drain.pods:
            if get_str(record, "phase") == "Complete":
                continue
            pod = await self._node.read_pod(record)
            action = plan_pod(get_str(record, "phase"), pod, is_recovering=True, is_attested=is_attested)
            if action is not PodAction.LOST:
                return await self._finish_pod(drain, record, pod, action)
        stop = None if is_attested else await self._await_workloads(drain, RECOVERING)
        return stop or await self._write({"state": "Settled"})

    # ---- status ----

    async def _record(self, drain: DrainRecord, record: JsonObject, phase: str) -> _Stop:
        time = {_PHASE_TIMES[phase]: to_rfc3339(self._deps.clock.wall())} if phase in _PHASE_TIMES else {}
        changed = {**record, **time, "phase": phase}
        return await self._write({"pods": [changed if item["uid"] == record["uid"] else item for item in drain.pods]})

    async def _write(self, change: JsonObject | None) -> _Stop:
        """Merge `change` into the upgrade's `status.managerDrain`, unless the upgrade changed since it was read.

        None removes the drain, so that a new one can begin. The result is always None.
        """
        upgrade = self._upgrade
        drain = None if change is None else {**change, "updatedAt": to_rfc3339(self._deps.clock.wall())}
        path = UPGRADE.path(upgrade.namespace, upgrade.name)
        read = Precondition(upgrade.uid, upgrade.resource_version)
        written = await patch_status(self._deps.client, path, read, {"managerDrain": drain}, manager=FIELD_MANAGER)
        self._upgrade = decode_upgrade(written)
        return None
