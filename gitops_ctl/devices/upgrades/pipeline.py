"""The steps of one reconcile of a frozen rollout.

A reconcile reads, decides, admits at most one target, and returns one status. A new control, approval or epoch is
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
from gitops_ctl.devices.model.names import CAMPAIGN_UID, service_account_username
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
    get_recorded_fence,
    get_stored_phase,
    initial_progress,
    parse_target_progress,
)
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import UpgradePlan
from gitops_ctl.devices.upgrades.plan.epochs import (
    BeginEpoch,
    Epoch,
    EpochDecision,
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
from gitops_ctl.devices.upgrades.steps.propagation import propagate_control
from gitops_ctl.devices.upgrades.steps.recovery import reconcile_recovery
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
        self._policy: ObservedFleetPolicy | None = None
        # Evaluate this before any write, which would lose the revision at which the canaries passed.
        self._resumes = is_resume(rollout.obj, self._control.control)

    async def run(self) -> ReconcileResult:
        """Take one step, such as a cancellation, a policy change or one admission, and return the status to write.

        Raises:
            TransientError, Conflict: the next reconcile repeats the same steps.
            Refused: the ledger is not the one that the plan was frozen with.
        """
        self._upgrades = await self._list_upgrades()
        self._stage = select_stage(self._rollout, self._auth.activation, self._upgrades, now=self._deps.clock.wall())
        self._status_fields |= {} if self._stage.record is None else {"activation": self._stage.record}
        if self._rollout.deleting:
            control = deletion_control(self._rollout.live_control, self._upgrades.values())
            self._rollout = self._rollout.with_control(control)
        if await propagate_control(
            self._deps,
            self._upgrades.values(),
            control=self._rollout.control,
            halted=self._should_halt(),
            is_held=bool(self._hold),
        ):
            self._upgrades = await self._list_upgrades()
        await self._recover()
        policy = self._policy = await self._deps.read_policy(self._rollout)
        self._account = self._get_username(policy.record.policy.network_management_account if policy.record else "")
        if self._rollout.control.cancel:
            return await self._cancel()
        if get_stored_phase(self._rollout.obj) is RolloutPhase.FAILED and (failed := self._find_failure()) is not None:
            return await self._fail(failed)
        fence = get_recorded_fence(self._rollout.obj)
        if fence is not None:
            await self._fence_all(RevocationCause.SOURCE if fence.kind == SOURCE_CHANGED else RevocationCause.POLICY)
            return await self._report_fence(fence)
        return await self._handle_policy(self._rollout.decide_epoch(policy))

    def _find_hold(self) -> WriteHold | None:
        """Return the write hold, such as a pause, on any target that has not succeeded yet, or None.

        It stops the whole rollout, so that the order of the targets is kept.
        """
        now = self._deps.clock.wall()
        namespace = self._rollout.namespace
        for target in self._rollout.targets:
            before = self._before.get(target.device_uid)
            hold = self._auth.holds.find(NamespacedName(namespace, target.device_name), now)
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

    async def _handle_policy(self, decision: EpochDecision) -> ReconcileResult:
        """Stop the rollout or renew its policy epoch if the fleet policy changed; else go on to the approval."""
        match decision:
            case FenceRollout(reason, message):
                await self._fence_all(RevocationCause.POLICY)
                return await self._report_fence(RolloutFence(POLICY_CHANGED, str(reason), message))
            case BeginEpoch(epoch):
                self._status_fields["policyTransition"] = self._epoch_to_json(epoch, "startedAt")
                message = f"the policy changed; unclaimed upgrades are fenced before epoch {epoch.number} starts"
                return self._pause("", message, transition=True, requeue=True)
            case PublishEpoch(epoch):
                return await self._publish_epoch(epoch)
            case RecordVersion(policy):
                effective = Epoch(self._rollout.effective.number, policy)
                self._status_fields["effectivePolicy"] = self._epoch_to_json(effective, "updatedAt")
                return self._pause("", "the policy was rewritten without changes", requeue=True, keep_phase=True)
            case _:
                return await self._handle_approval()

    async def _recover(self) -> None:
        """Apply the upgrade outcomes attested in `spec.recovery`. Runs before the policy is read, as it may be gone."""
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
        ended = all(result.progress.phase is TargetPhase.CANCELLED for result in results)
        phase = RolloutPhase.CANCELLED if ended else RolloutPhase.CANCELLING
        message = "" if ended else "waiting for the outcome of claimed work; nothing new starts"
        if ended and (self._rollout.plan.activation_window or get_stored_phase(self._rollout.obj) is phase):
            message = await invalidate(self._deps, self._rollout, self._auth.invalidation, self._upgrades)
        return self._build_result(
            RolloutProgress(phase, [result.progress for result in results], message, approved=self._rollout.approved),
            results,
        )

    async def _cancel_target(self, steps: TargetSteps, target: FrozenTarget) -> TargetStepResult:
        upgrade = self._upgrades.get(self._stage.upgrade_name(target))
        unfenced = self._unfenced.get(target.device_uid)
        if upgrade is None:
            phase = TargetPhase.CANCELLING if unfenced is None or unfenced else TargetPhase.CANCELLED
            return TargetStepResult(build_target_progress(target, phase, "CancelledBeforeAdmission", unfenced or ""))
        if upgrade.is_released:
            reason = "CancelledAfterOutcome" if upgrade.claims else "CancelledBeforeMutation"
            return TargetStepResult(build_target_progress(target, TargetPhase.CANCELLED, reason, upgrade=upgrade))
        step = await steps.settle_cancelled(target, upgrade)
        if step.progress.phase in {TargetPhase.SUCCEEDED, TargetPhase.FAILED}:
            return TargetStepResult(
                build_target_progress(target, TargetPhase.CANCELLED, "CancelledAfterOutcome", upgrade=upgrade)
            )
        if unfenced and not step.progress.message:
            return replace(step, progress=replace(step.progress, message=unfenced))
        return step

    # ---- policy ----

    async def _publish_epoch(self, epoch: Epoch) -> ReconcileResult:
        if not await self._fence_all(RevocationCause.EPOCH):
            message = f"fencing the epoch before {epoch.number}"
            return self._pause("", message, transition=True, results=await self._observe_upgrades())
        self._status_fields |= {"effectivePolicy": self._epoch_to_json(epoch, "updatedAt"), "policyTransition": None}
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

    async def _handle_approval(self) -> ReconcileResult:
        decision = self._approval
        if decision.is_new:
            self._status_fields["approval"] = decision.to_json(now=self._deps.clock.wall())
        if decision.state is ApprovalState.MISMATCH:
            return self._build_result(
                RolloutProgress(
                    RolloutPhase.FAILED, self._stored_targets(), decision.message, decision.reason, approved=False
                )
            )
        if decision.state is not ApprovalState.APPROVED:
            return await self._await_approval(decision)
        if decision.is_new:
            progress = RolloutProgress(RolloutPhase.EXECUTING, self._stored_targets(), decision.message, approved=True)
            return self._build_result(progress, requeue=True)
        return await self._handle_control()

    async def _handle_control(self) -> ReconcileResult:
        if self._auth.halt_message and self._stage.rejection.reason != REVOKED:  # a revoked activation is fenced later
            ended = await self._check_upgrades()
            return ended or self._pause(HALTED, self._auth.halt_message, results=await self._observe_upgrades())
        if self._hold is not None and self._stage.rejection.reason != REVOKED:
            ended = await self._check_upgrades()
            return ended or self._pause(*self._hold, results=await self._observe_upgrades())
        if self._rollout.control.pause:
            message = "a user paused the rollout; accepted work continues"
            return self._pause(
                self._control.rejection, self._control.message or message, results=await self._observe_upgrades()
            )
        if not self._auth.approval.known:  # after a restart: start nothing and keep the status
            return ReconcileResult(
                self._status_fields,
                RolloutProgress(get_stored_phase(self._rollout.obj), self._stored_targets(), approved=True),
            )
        return await self._execute()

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
        return self._build_result(progress, results.values())

    async def _observe_upgrades(self) -> dict[str, TargetStepResult]:
        """Follow, settle and release the existing upgrades without starting any. Return the results by device UID."""
        self._upgrades = await self._list_upgrades()
        return await self._step_targets(self._build_steps(may_start=False))

    async def _step_targets(self, steps: TargetSteps) -> dict[str, TargetStepResult]:
        results: dict[str, TargetStepResult] = {}
        for target in self._rollout.targets:
            upgrade = self._upgrades.get(self._stage.upgrade_name(target))
            if upgrade is not None:
                results[target.device_uid] = await steps.step(target, upgrade)
        return results

    # ---- execution ----

    async def _check_waits(self) -> ReconcileResult | None:
        """Return the status to stop with if an image source changed or the activation must wait; None to continue."""
        changed = await self._check_sources()
        if changed is not None:
            return await self._stop(changed, {})
        waits = self._stage.check_wait(self._rollout, self._before, now=self._deps.clock.wall())
        if waits is None:
            return None
        if not (self._stage.rejection.reason and self._stage.activations):
            return replace(self._build_result(waits.progress, requeue=waits.requeue), soak_ends=waits.until)
        await self._fence_all(RevocationCause.APPROVAL)
        results = await self._observe_upgrades()
        return self._build_result(replace(waits.progress, targets=self._merge_stored(results)), results.values())

    def _find_failure(self) -> Upgrade | None:
        return next(
            (upgrade for upgrade in self._upgrades.values() if upgrade.is_failed or upgrade.recovery is not None), None
        )

    async def _check_upgrades(self) -> ReconcileResult | None:
        """Fail the rollout for a failed or recovered upgrade, or pause it for an unplanned one. None to continue."""
        if (failed := self._find_failure()) is not None:
            return await self._fail(failed)
        unplanned = find_unplanned(self._rollout, self._upgrades)
        if not unplanned:
            return None
        message = (
            f"{format_list(unplanned)}: labeled with this rollout but not part of its plan; nothing starts until "
            "it is removed"
        )
        return self._pause(self._stage.conflict_reason, message, results=await self._observe_upgrades())

    async def _execute(self) -> ReconcileResult:
        stopped = await self._check_upgrades() or await self._check_waits()
        if stopped is not None:
            return stopped
        results = await self._step_targets(self._build_steps())
        blocker = next((result.blocker for result in results.values() if result.blocker is not None), None)
        if blocker is not None:
            return await self._stop(blocker, results)
        settled = {uid for uid, item in results.items() if item.progress.phase is TargetPhase.SUCCEEDED}
        reloads_follow = bool(self._rollout.plan.activation_window) and not self._stage.activations
        if len(settled) == len(self._rollout.targets) and not reloads_follow:
            targets = merge_waiting(self._rollout, results)
            message = "every device succeeded"
            return self._build_result(RolloutProgress(RolloutPhase.SUCCEEDED, targets, message, approved=True))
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
            return await self._stop(outcome, results)
        return self._build_result(replace(outcome, canary_resume=resume), results.values())

    async def _check_sources(self) -> Blocker | None:
        """Return a blocker if the image sources are no longer those of the frozen plan, or None.

        This runs even while nothing is being admitted.
        """
        record = self._policy.record if self._policy is not None else None
        if record is None:
            return None
        sources = check_sources(self._rollout, record, await self._deps.secrets(self._rollout))
        return sources if isinstance(sources, Blocker) else None

    async def _fail(self, failed: Upgrade) -> ReconcileResult:
        """Fail the rollout after a failed upgrade: revoke the other targets' admissions, then watch started work.

        The revocation comes first, so that nothing is granted or admitted again after a failure.
        """
        # A recovery may have ended an upgrade that was never admitted. Fencing gives it an admission to settle.
        await self._fence_all(RevocationCause.SIBLING, skip_uid=failed.binding.device_uid if failed.admission else "")
        results = await self._observe_upgrades()
        ended = failed.recovery.outcome if failed.recovery is not None else failed.phase
        message = (
            f"{failed.device_name} ended {ended}, so nothing else starts; inspect the device, then create a new rollout"
        )
        if failed.comparison.blocks_commit:
            message += f"; after its reload: {format_list(failed.comparison.findings)}"
        return self._build_result(
            RolloutProgress(RolloutPhase.FAILED, merge_waiting(self._rollout, results), message, approved=True),
            results.values(),
        )

    async def _stop(self, blocker: Blocker, results: Mapping[str, TargetStepResult]) -> ReconcileResult:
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
        return TargetSteps(self._deps, self._rollout, self._account, self._before, self._stage, may_start)

    async def _list_upgrades(self) -> Mapping[str, Upgrade]:
        page = await self._deps.client.list_all(
            UPGRADE.path(self._rollout.namespace), label_selector=f"{CAMPAIGN_UID}={self._rollout.uid}"
        )
        return {upgrade.name: upgrade for upgrade in map(decode_upgrade, page.items)}

    def _get_username(self, service_account: str) -> str:
        """Return the network worker's user name: that of an existing upgrade, else that of `service_account`, or ""."""
        for target in self._rollout.targets:
            if target.child_name in self._upgrades:
                return self._upgrades[target.child_name].binding.network_worker_username
        return service_account_username(self._rollout.namespace, service_account) if service_account else ""

    def _stored_targets(self) -> list[TargetProgress]:
        return [self._before.get(target.device_uid, initial_progress(target)) for target in self._rollout.targets]

    def _merge_stored(self, results: Mapping[str, TargetStepResult]) -> list[TargetProgress]:
        """Return this reconcile's results, using the stored progress for all other targets."""
        return [
            results[item.device_uid].progress if item.device_uid in results else item for item in self._stored_targets()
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
