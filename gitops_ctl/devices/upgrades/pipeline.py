"""The steps of one reconcile of a frozen rollout.

A reconcile reads, decides, admits one target or one wave, and returns one status. A new control, approval or epoch is
written first and acted on by the next reconcile, so that every step finds its preconditions in the cluster.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from types import MappingProxyType
from typing import Final

from gitops_ctl.api.write_holds import WriteHold
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.names import ROLLOUT_UID_KEY, service_account_username
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.active_upgrades import PREPARATION, find_unplanned, select_stage
from gitops_ctl.devices.upgrades.evaluate.approval import REVOKED, ApprovalDecision, ApprovalState, evaluate_approval
from gitops_ctl.devices.upgrades.evaluate.authorization import HALTED, RolloutAuthorization
from gitops_ctl.devices.upgrades.evaluate.control import (
    AWAITING_RESUME,
    RESUMED,
    control_status,
    deletion_control,
    evaluate_canary_pause,
    evaluate_control,
    is_resume,
)
from gitops_ctl.devices.upgrades.evaluate.preconditions import check_sources
from gitops_ctl.devices.upgrades.evaluate.preflight import add_preflight_result
from gitops_ctl.devices.upgrades.evaluate.status import (
    NOT_FENCED,
    POLICY_CHANGED,
    SOURCE_CHANGED,
    RolloutFence,
    RolloutPhase,
    RolloutProgress,
    TargetPhase,
    TargetProgress,
    build_status,
    build_target_progress,
    describe_failure,
    get_recorded_fence,
    get_stored_phase,
    initial_progress,
    parse_target_progress,
)
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import UpgradePlan
from gitops_ctl.devices.upgrades.plan.epochs import (
    BeginEpoch,
    Epoch,
    FenceRollout,
    ObservedFleetPolicy,
    PublishEpoch,
    RecordVersion,
)
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.fence import RevocationCause, fence_all
from gitops_ctl.devices.upgrades.steps.invalidation import invalidate
from gitops_ctl.devices.upgrades.steps.next_target import admit_next, merge_waiting
from gitops_ctl.devices.upgrades.steps.outlook import build_outlook
from gitops_ctl.devices.upgrades.steps.propagation import propagate_control
from gitops_ctl.devices.upgrades.steps.readiness import check_readiness
from gitops_ctl.devices.upgrades.steps.recovery import reconcile_recovery
from gitops_ctl.devices.upgrades.steps.removed_devices import release_removed_devices
from gitops_ctl.devices.upgrades.steps.settlement import RETIRED
from gitops_ctl.devices.upgrades.steps.target import TargetStepResult, TargetSteps
from gitops_ctl.kube.resources import UPGRADE

_NO_RESULTS: Final[Mapping[str, TargetStepResult]] = MappingProxyType({})


@dataclass(frozen=True, slots=True)
class ReconcileResult:
    """Result of one reconcile.

    Attributes:
        status: the status fields to write.
        requeue: the next reconcile should act on this status immediately.
        soak_ends: when the earliest soak or window wait ends, if any.
    """

    status: JsonObject
    progress: RolloutProgress
    requeue: bool = False
    soak_ends: datetime | None = None


class RolloutPipeline:
    """Runs one reconcile of a software rollout whose plan is frozen. Create one from each freshly read rollout."""

    def __init__(self, deps: StepDependencies, rollout: FrozenRollout, authorization: RolloutAuthorization) -> None:
        self._deps = deps
        self._auth = authorization
        self._control = evaluate_control(rollout.obj, authorization.control)
        self._approval = evaluate_approval(rollout.obj, authorization.approval)
        self._rollout = rollout.with_control(self._control.control)
        self._before = parse_target_progress(rollout.obj)
        self._hold = self._find_hold()
        self._upgrades: Mapping[str, Upgrade] = {}
        self._account = ""
        self._stage = PREPARATION
        self._status_fields: dict[str, JsonValue] = {}
        self._unfenced: Mapping[str, str] = {}
        # Evaluate this before any write, which would lose the revision at which the canaries passed.
        self._resumes = is_resume(rollout.obj, self._control.control)

    async def run(self) -> ReconcileResult:  # noqa: PLR0911  one return for each reason to stop
        """Take one step, such as a cancellation, a policy change or one admission, and return the status to write.

        Raises:
            TransientError, Conflict: the next reconcile repeats the same steps.
            Refused: the ledger is not the one that the plan was frozen with.
        """
        # Each admitted device has an upgrade. The stage says whether prepared images are being activated by now.
        self._upgrades = await self._list_upgrades()
        self._select_stage()

        # Pauses, cancellations and recoveries must take effect even if the fleet policy cannot be read.
        await self._propagate_control()
        await self._apply_recoveries()
        policy = await self._deps.read_policy(self._rollout)
        self._account = self._get_worker_username(policy)
        self._status_fields |= await build_outlook(self._deps, self._rollout, self._before)

        # The first reason to start nothing decides the status.
        if self._rollout.control.cancel:
            return await self._cancel()
        if stopped := await self._keep_permanent_stop():
            return stopped
        if stopped := await self._stop_if_policy_changed(policy):
            return stopped
        if stopped := await self._stop_until_approval_is_stored():
            return stopped
        if stopped := await self._stop_if_halted_or_paused():
            return stopped
        if stopped := await self._stop_if_failed_or_unplanned():
            return stopped
        if stopped := await self._stop_if_image_source_changed(policy):
            return stopped
        if stopped := await self._stop_if_activation_waits():
            return stopped

        # Drain, grant, soak or release the devices that have an upgrade. Then admit more, canaries first.
        results = await self._advance_targets(self._build_steps())
        return await self._finish_or_admit_next(results)

    def _select_stage(self) -> None:
        self._stage = select_stage(self._rollout, self._auth.activation, self._upgrades, now=self._deps.clock.wall())
        if self._stage.record is not None:
            self._status_fields["activation"] = self._stage.record

    async def _propagate_control(self) -> None:
        """Copy a pause, a cancellation or a halt to the upgrades, where the workers read it. A deletion cancels."""
        if self._rollout.deleting:
            control = deletion_control(self._rollout.live_control, self._upgrades.values())
            self._rollout = self._rollout.with_control(control)

        wrote = await propagate_control(
            self._deps,
            self._upgrades.values(),
            control=self._rollout.control,
            halted=self._should_halt(),
            is_held=bool(self._hold),
        )
        if wrote:
            self._upgrades = await self._list_upgrades()

    def _find_hold(self) -> WriteHold | None:
        """Return the write hold, such as a pause, on any target that has not succeeded yet, or None.

        It stops the whole rollout, so that the order of the targets is kept.
        """
        now = self._deps.clock.wall()
        namespace = self._rollout.namespace
        for target in self._rollout.targets:
            before = self._before.get(target.device_uid)
            key = NamespacedName(namespace, target.device_name)
            hold = self._auth.holds.find(key, now, self._deps.find_former_name(key) if self._auth.holds.pauses else "")
            if hold is not None and (before is None or before.phase is not TargetPhase.SUCCEEDED):
                return hold
        return None

    def _should_halt(self) -> bool | None:
        """Return True if upgrades must start no step for lack of approval in Git. None if unknown or cancelled."""
        if not self._auth.approval.known or self._rollout.control.cancel:
            return None
        return (
            bool(self._auth.halt_message or self._stage.rejection.reason)
            or self._approval.state is not ApprovalState.APPROVED
        )

    async def _apply_recoveries(self) -> None:
        """Apply the upgrade outcomes attested in `spec.recovery`, and release the devices that Git has given up."""
        if await release_removed_devices(self._deps, self._rollout, self._upgrades.values()):
            self._upgrades = await self._list_upgrades()

        entries = await reconcile_recovery(self._deps, self._rollout, self._auth.recovery, self._upgrades)
        if entries is not None:
            self._status_fields["recoveries"] = entries
            self._upgrades = await self._list_upgrades()

    # ---- control ----

    async def _cancel(self) -> ReconcileResult:
        """Revoke each target's admission, and report `Cancelling` until started work has a proven, healthy outcome."""
        await self._fence_all(RevocationCause.CANCELLED)
        self._upgrades = await self._list_upgrades()

        steps = self._build_steps(may_start=False)
        results = [await self._cancel_target(steps, target) for target in self._rollout.targets]
        targets = [result.progress for result in results]

        if all(target.phase is TargetPhase.CANCELLED for target in targets):
            phase = RolloutPhase.CANCELLED
            message = ""
            if self._rollout.plan.activation_window or get_stored_phase(self._rollout.obj) is phase:
                message = await invalidate(self._deps, self._rollout, self._auth.invalidation, self._upgrades)
        else:
            phase = RolloutPhase.CANCELLING
            message = "waiting for the outcome of claimed work; nothing new starts"
            # A device that never comes back must not keep the others from their next upgrade.
            if self._rollout.plan.activation_window:
                ended = {target.device_name for target in targets if target.phase is TargetPhase.CANCELLED}
                upgrades = {name: upgrade for name, upgrade in self._upgrades.items() if upgrade.device_name in ended}
                await invalidate(self._deps, self._rollout, self._auth.invalidation, upgrades)
        return self._build_result(RolloutProgress(phase, targets, message, approved=self._rollout.approved), results)

    async def _cancel_target(self, steps: TargetSteps, target: FrozenTarget) -> TargetStepResult:
        upgrade = self._upgrades.get(self._stage.upgrade_name(target))
        unfenced = self._unfenced.get(target.device_uid)
        if upgrade is None:
            is_fenced = unfenced == ""
            phase = TargetPhase.CANCELLED if is_fenced else TargetPhase.CANCELLING
            return TargetStepResult(build_target_progress(target, phase, "CancelledBeforeAdmission", unfenced or ""))
        if upgrade.is_released:
            reason = "CancelledAfterOutcome" if upgrade.claims else "CancelledBeforeMutation"
            if upgrade.is_device_removed:
                reason = RETIRED  # its upgrade keeps the phase in which the device died
            return TargetStepResult(build_target_progress(target, TargetPhase.CANCELLED, reason, upgrade=upgrade))

        step = await steps.settle_cancelled(target, upgrade)
        if step.progress.phase in {TargetPhase.SUCCEEDED, TargetPhase.FAILED}:
            return TargetStepResult(
                build_target_progress(target, TargetPhase.CANCELLED, "CancelledAfterOutcome", upgrade=upgrade)
            )
        if unfenced and not step.progress.message:
            return replace(step, progress=replace(step.progress, message=unfenced))
        return step

    async def _keep_permanent_stop(self) -> ReconcileResult | None:
        """Repeat the failure or the fence that an earlier reconcile stored. None if there is neither."""
        if get_stored_phase(self._rollout.obj) is RolloutPhase.FAILED:
            failed = self._find_failure()
            if failed is not None:
                return await self._fail(failed)

        fence = get_recorded_fence(self._rollout.obj)
        if fence is None:
            return None
        cause = RevocationCause.SOURCE if fence.kind == SOURCE_CHANGED else RevocationCause.POLICY
        await self._fence_all(cause)
        return await self._report_fence(fence)

    # ---- policy ----

    async def _stop_if_policy_changed(self, policy: ObservedFleetPolicy) -> ReconcileResult | None:
        """Stop the rollout or renew its policy epoch if the fleet policy changed. None to continue."""
        match self._rollout.decide_epoch(policy):
            case FenceRollout(reason, message):
                await self._fence_all(RevocationCause.POLICY)
                return await self._report_fence(RolloutFence(POLICY_CHANGED, str(reason), message))
            case BeginEpoch(epoch):
                self._status_fields["policyTransition"] = self._epoch_to_json(epoch, "startedAt")
                message = f"the policy changed; unclaimed upgrades are fenced before epoch {epoch.number} starts"
                return self._pause("", message, transition=True, requeue=True)
            case PublishEpoch(epoch):
                return await self._publish_epoch(epoch)
            case RecordVersion(rewritten):
                effective = Epoch(self._rollout.effective.number, rewritten)
                self._status_fields["effectivePolicy"] = self._epoch_to_json(effective, "updatedAt")
                return self._pause("", "the policy was rewritten without changes", requeue=True, keep_phase=True)
            case _:
                return None

    async def _publish_epoch(self, epoch: Epoch) -> ReconcileResult:
        is_fenced = await self._fence_all(RevocationCause.EPOCH)
        if not is_fenced:
            results = await self._observe_upgrades()
            return self._pause("", f"fencing the epoch before {epoch.number}", transition=True, results=results)

        self._status_fields["effectivePolicy"] = self._epoch_to_json(epoch, "updatedAt")
        self._status_fields["policyTransition"] = None
        return self._pause("", f"epoch {epoch.number} is in effect", transition=False, requeue=True)

    def _epoch_to_json(self, epoch: Epoch, time: str) -> JsonObject:
        return {"epoch": epoch.number, "policy": epoch.policy.to_json(), time: to_rfc3339(self._deps.clock.wall())}

    async def _fence_all(self, revocation: RevocationCause, *, skip_uid: str = "") -> bool:
        """Revoke the admission of every target except the device `skip_uid`. Return True if that is complete."""
        if not self._account and revocation is not RevocationCause.CANCELLED:
            return True  # no policy and no upgrades, so nothing was ever admitted
        plans = [
            UpgradePlan(self._rollout, target, self._account, self._stage.activation(target))
            for target in self._rollout.targets
            if target.device_uid != skip_uid
        ]
        self._unfenced = await fence_all(self._deps, plans, revocation, control=self._rollout.control)
        return not any(self._unfenced.values())

    # ---- approval ----

    async def _stop_until_approval_is_stored(self) -> ReconcileResult | None:
        """Wait for the approval, store a new one, or fail if it names another plan. None to continue."""
        decision = self._approval
        if decision.is_new:
            self._status_fields["approval"] = decision.to_json(now=self._deps.clock.wall())

        if decision.state is ApprovalState.MISMATCH:
            targets = self._list_stored_targets()
            progress = RolloutProgress(RolloutPhase.FAILED, targets, decision.message, decision.reason, approved=False)
            return self._build_result(progress)
        if decision.state is not ApprovalState.APPROVED:
            return await self._await_approval(decision)
        if decision.is_new:
            targets = self._list_stored_targets()
            progress = RolloutProgress(RolloutPhase.EXECUTING, targets, decision.message, approved=True)
            return self._build_result(progress, requeue=True)
        return None

    async def _stop_if_halted_or_paused(self) -> ReconcileResult | None:
        """Start nothing during a halt, a write hold or a user's pause, or before Git is read. None to continue."""
        # A revoked activation goes on to `_stop_if_activation_waits`, which fences it.
        if self._stage.rejection.reason != REVOKED:
            if self._auth.halt_message:
                return await self._pause_unless_failed(HALTED, self._auth.halt_message)
            if self._hold is not None:
                return await self._pause_unless_failed(*self._hold)

        if self._rollout.control.pause:
            message = self._control.message or "a user paused the rollout; accepted work continues"
            results = await self._observe_upgrades()
            return self._pause(self._control.rejection, message, results=results)

        # After a restart, the status stays until Git is read again.
        if not self._auth.approval.known:
            progress = RolloutProgress(get_stored_phase(self._rollout.obj), self._list_stored_targets(), approved=True)
            return ReconcileResult(self._status_fields, progress)
        return None

    async def _pause_unless_failed(self, reason: str, message: str) -> ReconcileResult:
        if stopped := await self._stop_if_failed_or_unplanned():
            return stopped
        results = await self._observe_upgrades()
        return self._pause(reason, message, results=results)

    async def _await_approval(self, decision: ApprovalDecision) -> ReconcileResult:
        """Report `AwaitingApproval` with the preflight results, and revoke admissions whose approval is gone."""
        results: Mapping[str, TargetStepResult] = {}
        if self._upgrades and decision.state is ApprovalState.REQUIRED:
            if decision.reason == REVOKED or not self._auth.halt_message:  # a fence is permanent, a halt is not
                await self._fence_all(RevocationCause.APPROVAL)
            results = await self._observe_upgrades()

        reason = REVOKED if decision.reason == REVOKED else ""
        rollout = self._rollout
        get_device = self._deps.get_cached_device
        targets = [
            add_preflight_result(item, get_device(NamespacedName(rollout.namespace, item.device_name)), rollout)
            for item in self._merge_stored(results)
        ]
        progress = RolloutProgress(RolloutPhase.AWAITING_APPROVAL, targets, decision.message, reason, approved=False)
        outdated = check_readiness(self._deps, rollout, self._upgrades.values(), targets, is_approved=False)
        return self._build_result(outdated or progress, results.values())

    async def _observe_upgrades(self) -> dict[str, TargetStepResult]:
        """Follow, settle and release the existing upgrades without starting any. Return the results by device UID."""
        self._upgrades = await self._list_upgrades()
        return await self._advance_targets(self._build_steps(may_start=False))

    async def _advance_targets(self, steps: TargetSteps) -> dict[str, TargetStepResult]:
        results: dict[str, TargetStepResult] = {}
        for target in self._rollout.targets:
            upgrade = self._upgrades.get(self._stage.upgrade_name(target))
            if upgrade is not None:
                results[target.device_uid] = await steps.advance(target, upgrade)
        return results

    # ---- execution ----

    async def _stop_if_image_source_changed(self, policy: ObservedFleetPolicy) -> ReconcileResult | None:
        """Stop if the image sources are no longer those of the frozen plan, even while nothing is being admitted."""
        if policy.record is None:
            return None
        secrets = await self._deps.secrets(self._rollout)
        sources = check_sources(self._rollout, policy.record, secrets)
        if isinstance(sources, Blocker):
            return await self._stop_for_blocker(sources, {})
        return None

    async def _stop_if_activation_waits(self) -> ReconcileResult | None:
        """Wait for the approval or the window in which prepared images are activated. None to continue."""
        wait = self._stage.check_wait(self._rollout, self._before, now=self._deps.clock.wall())
        if wait is None:
            return None

        has_lost_approval = self._stage.rejection.reason and self._stage.activations
        if has_lost_approval:
            await self._fence_all(RevocationCause.APPROVAL)
            results = await self._observe_upgrades()
            return self._build_result(replace(wait.progress, targets=self._merge_stored(results)), results.values())

        result = self._build_result(wait.progress, requeue=wait.requeue)
        return replace(result, soak_ends=wait.until)

    def _find_failure(self) -> Upgrade | None:
        for upgrade in self._upgrades.values():
            if upgrade.is_failed or upgrade.recovery is not None:
                return upgrade
        return None

    async def _stop_if_failed_or_unplanned(self) -> ReconcileResult | None:
        """Fail the rollout for a failed or recovered upgrade, or pause it for an unplanned one. None to continue."""
        failed = self._find_failure()
        if failed is not None:
            return await self._fail(failed)

        unplanned = find_unplanned(self._rollout, self._upgrades)
        if not unplanned:
            return None
        message = (
            f"{format_list(unplanned)}: labeled with this rollout but not part of its plan; nothing starts until "
            "it is removed"
        )
        results = await self._observe_upgrades()
        return self._pause(self._stage.conflict_reason, message, results=results)

    async def _finish_or_admit_next(self, results: dict[str, TargetStepResult]) -> ReconcileResult:
        """Report success, pause after the canaries, or admit the next device, unless a target blocks the rollout."""
        for result in results.values():
            if result.blocker is not None:
                return await self._stop_for_blocker(result.blocker, results)

        # With an activation window, a device that has succeeded in the first stage still has to reload.
        settled = {uid for uid, item in results.items() if item.progress.phase is TargetPhase.SUCCEEDED}
        reloads_follow = bool(self._rollout.plan.activation_window) and not self._stage.activations
        if len(settled) == len(self._rollout.targets) and not reloads_follow:
            targets = merge_waiting(self._rollout, results)
            message = "every device succeeded"
            return self._build_result(RolloutProgress(RolloutPhase.SUCCEEDED, targets, message, approved=True))

        targets = merge_waiting(self._rollout, results)
        if held := check_readiness(self._deps, self._rollout, self._upgrades.values(), targets, is_approved=True):
            return self._build_result(held, results.values())

        resume = evaluate_canary_pause(
            self._rollout.obj,
            self._rollout.control,
            waves={target.device_uid: target.wave for target in self._rollout.targets},
            settled=frozenset(settled),
            pauses=get_bool(self._rollout.plan.obj, "pauseAfterCanary", default=True) and not reloads_follow,
        )
        if resume == AWAITING_RESUME:
            message = "the canaries passed; resume the rollout with a new control revision to start the others"
            progress = RolloutProgress(
                RolloutPhase.PAUSED, merge_waiting(self._rollout, results), message, approved=True, canary_resume=resume
            )
            return self._build_result(progress, results.values())

        outcome = await admit_next(self._build_steps(), self._upgrades, results)
        if isinstance(outcome, Blocker):
            return await self._stop_for_blocker(outcome, results)
        return self._build_result(replace(outcome, canary_resume=resume), results.values())

    async def _fail(self, failed: Upgrade) -> ReconcileResult:
        """Fail the rollout after a failed upgrade: revoke the other targets' admissions, then watch started work.

        The revocation comes first, so that nothing is granted or admitted again after a failure.
        """
        # A recovery may have ended an upgrade that was never admitted. Fencing gives it an admission to settle.
        skip_uid = failed.binding.device_uid if failed.admission else ""
        await self._fence_all(RevocationCause.SIBLING, skip_uid=skip_uid)
        results = await self._observe_upgrades()

        message = describe_failure(failed)
        return self._build_result(
            RolloutProgress(RolloutPhase.FAILED, merge_waiting(self._rollout, results), message, approved=True),
            results.values(),
        )

    async def _stop_for_blocker(self, blocker: Blocker, results: Mapping[str, TargetStepResult]) -> ReconcileResult:
        """Pause the whole rollout for a blocker. If an image source changed, also revoke all admissions for good."""
        if blocker.reason is RolloutBlockReason.SOURCE_CHANGED:
            await self._fence_all(RevocationCause.SOURCE)
            return await self._report_fence(RolloutFence(SOURCE_CHANGED, "SourceIdentityChanged", blocker.message))

        reasons = {
            RolloutBlockReason.POLICY_CHANGED: "PolicyChangedIncompatibly",
            RolloutBlockReason.CHILD_CONFLICT: self._stage.conflict_reason,
        }
        return self._pause(reasons.get(blocker.reason, str(blocker.reason)), blocker.message, results=results)

    # ---- results ----

    def _build_steps(self, *, may_start: bool = True) -> TargetSteps:
        is_halted = bool(self._auth.halt_message)
        inputs = (self._deps, self._rollout, self._account, self._before, self._stage)
        return TargetSteps(*inputs, may_start, is_halted, self._auth.is_reverted)

    async def _list_upgrades(self) -> Mapping[str, Upgrade]:
        page = await self._deps.client.list_all(
            UPGRADE.path(self._rollout.namespace), label_selector=f"{ROLLOUT_UID_KEY}={self._rollout.uid}"
        )
        return {upgrade.name: upgrade for upgrade in map(decode_upgrade, page.items)}

    def _get_worker_username(self, policy: ObservedFleetPolicy) -> str:
        """Return the network worker's user name: that of an existing upgrade, else that of the fleet policy, or ""."""
        for target in self._rollout.targets:
            if target.child_name in self._upgrades:
                return self._upgrades[target.child_name].binding.network_worker_username

        if policy.record is None or not policy.record.policy.network_management_account:
            return ""
        return service_account_username(self._rollout.namespace, policy.record.policy.network_management_account)

    def _list_stored_targets(self) -> list[TargetProgress]:
        return [self._before.get(target.device_uid, initial_progress(target)) for target in self._rollout.targets]

    def _merge_stored(self, results: Mapping[str, TargetStepResult]) -> list[TargetProgress]:
        """Return this reconcile's results, using the stored progress for all other targets."""
        return [
            results[item.device_uid].progress if item.device_uid in results else item
            for item in self._list_stored_targets()
        ]

    def _pause(
        self,
        reason: str,
        message: str,
        *,
        transition: bool | None = None,
        requeue: bool = False,
        keep_phase: bool = False,
        results: Mapping[str, TargetStepResult] = _NO_RESULTS,
    ) -> ReconcileResult:
        phase = get_stored_phase(self._rollout.obj) if keep_phase else RolloutPhase.PAUSED
        approved = self._rollout.approved
        progress = RolloutProgress(
            phase, self._merge_stored(results), message, reason, approved=approved, transition=transition
        )
        return self._build_result(progress, results.values(), requeue=requeue)

    async def _report_fence(self, fence: RolloutFence) -> ReconcileResult:
        """Report as Paused a rollout that a changed policy or source has stopped for good, and watch started work."""
        approved = self._rollout.approved and self._approval.reason != REVOKED
        if self._approval.reason == REVOKED and self._approval.is_new:
            self._status_fields["approval"] = self._approval.to_json(now=self._deps.clock.wall())
        if REVOKED in (self._approval.reason, self._stage.rejection.reason):  # other fences let claimed work continue
            await self._fence_all(RevocationCause.APPROVAL)

        results = await self._observe_upgrades()
        targets = self._merge_stored(results)
        progress = RolloutProgress(
            RolloutPhase.PAUSED, targets, fence.message, fence.reason, approved, fenced=fence.kind
        )
        return self._build_result(progress, results.values())

    def _build_result(
        self, progress: RolloutProgress, steps: Iterable[TargetStepResult] = (), *, requeue: bool = False
    ) -> ReconcileResult:
        now = self._deps.clock.wall()
        unfenced = next(filter(None, self._unfenced.values()), "")
        if unfenced:
            progress = replace(progress, message=f"{progress.message}{NOT_FENCED}{unfenced}".removeprefix("; "))
        if self._resumes and progress.canary_resume is None:
            progress = replace(progress, canary_resume=RESUMED)

        status = {
            **build_status(self._rollout.obj, progress, now=now),
            "control": control_status(self._rollout.control, self._upgrades.values()),
            **self._status_fields,
        }
        ends = [step.until for step in steps if step.until is not None]
        return ReconcileResult(status, progress, requeue=requeue, soak_ends=min(ends, default=None))
