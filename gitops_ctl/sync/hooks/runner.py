"""Advance the run of a Sync's hooks as far as it gets without waiting, and apply the other objects in between.

The record in the Inventory moves on only after a result was read, and objects are cleaned up only after that. So a
process that stops at any point finds either the object of the current step, or the record that it has finished.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.gitops.hook_run import HookOperation, HookRun
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import REQUEST_WITHOUT_RETRY
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, truncate
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.documents.rules.hooks import INSTALL_EVENTS
from gitops_ctl.sync.apply.stages import REPAIRS, ApplyContext, apply_stages, find_unfinished_wave
from gitops_ctl.sync.desired.self_managed import get_sync_id
from gitops_ctl.sync.health.wait import HealthResult, evaluate_health
from gitops_ctl.sync.hooks import plan
from gitops_ctl.sync.hooks.objects import (
    RUNNING,
    HookHeld,
    HookObjects,
    HookObservation,
    compute_task_result,
    get_token,
)
from gitops_ctl.sync.model import CURRENT, ApplyAction, ApplyMode, HealthStatus, SyncReason
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.status import MAX_MESSAGE, HookReport

POLL_S: Final = 5.0
"""Poll interval while a run waits, because not every kind is watched."""

HELD_POLL_S: Final = 30.0
"""Retry interval for a hook that the server refuses."""


@dataclass(frozen=True, slots=True)
class HookInputs:
    """The values and callbacks that a run of Helm or Argo CD hooks needs from the Sync's reconcile.

    Attributes:
        requested: the value of the annotation that requests a reconcile.
        closed_window: why the Sync's windows forbid changes now, if they do.
        emit: emits a normal Event with a reason and a message.
    """

    sync: Sync
    commit: str
    input_key: tuple[object, ...]
    requested: str
    closed_window: str
    remover: Remover
    emit: Callable[[str, str], None]


class HookRunner:
    """Runs a Sync's due Helm and Argo CD hooks during one reconcile, and makes the other applies in between.

    `health` is set if a hook waits for the other objects to become healthy.
    """

    def __init__(self, context: ApplyContext, inputs: HookInputs) -> None:
        self._context = context
        self._inputs = inputs
        self._state = context.state
        self._objects = HookObjects(context, inputs.remover)
        self._pending: list[ApplyAction] = []
        self._timeout_s = to_seconds(inputs.sync.spec.timeout)
        self._waiting = ""
        self._is_current = False
        inventory = context.sync_state.inventory
        stored = inventory.hooks if inventory is not None else None
        # The status has a copy, for an Inventory that was deleted.
        self._run = HookRun.model_validate(stored) if stored else inputs.sync.status.hooks
        self.health: HealthResult | None = None
        self.requeue_after_s: float | None = None

    async def apply(self, applies: Sequence[ApplyAction]) -> HookReport:
        """Make the planned applies and run the due hooks as far as possible without waiting; return the hooks' state.

        Drift repairs and the Sync's own document never wait for a hook.
        """
        context = self._context
        render = self._inputs.sync.spec.render
        own = get_sync_id(self._inputs.sync)
        runs_hooks = render is not None and render.hooks == "Run"
        has_none = runs_hooks and self._state.complete and not self._state.hooks

        # Without hooks, apply everything at once. But the prune must not delete a removed hook that is still running.
        skips_hooks = not runs_hooks or has_none
        if has_none and self._run is not None:
            skips_hooks = await self._finish_previous_tasks(self._run)
        if skips_hooks:
            await apply_stages(context, applies)
            if self._run is not None:
                await context.save_inventory(hooks={})
            return HookReport()

        self._pending = [action for action in applies if action.reason not in REPAIRS and action.id != own]
        await apply_stages(context, [action for action in applies if action.reason in REPAIRS or action.id == own])

        # The other applies are made between the steps of the hooks.
        try:
            if not has_none and await self._select_run():
                while await self._advance():
                    pass
        except HookHeld:
            self._wait("the run of the hooks waits", poll_s=HELD_POLL_S)
            if any(item.code is ErrorCode.DEPENDENCY_NOT_READY for item in context.held.values()):
                self.requeue_after_s = POLL_S

        return self._build_report()

    def _build_report(self) -> HookReport:
        run = self._run
        failure = ""
        if run is not None and run.failure and self._is_current:
            failure = run.failure

        # An existing object with the mode IfNotPresent is in no Inventory, so it is planned again and again.
        unapplied = sum(action.desired.mode is not ApplyMode.IF_NOT_PRESENT for action in self._pending)
        return HookReport(run.to_dict() if run is not None else {}, self._waiting, failure, unapplied)

    def _wait(self, reason: str, *, poll_s: float | None = POLL_S) -> bool:
        self._waiting = reason
        self.requeue_after_s = poll_s
        return False

    async def _save(self, run: HookRun) -> None:
        await self._context.save_inventory(hooks=run.to_dict())
        self._run = run

    async def _select_run(self) -> bool:
        """Continue the recorded hook run, or start a new one if the Sync's content has changed.

        Return False if the hooks must wait: for a document error, a closed window, or a Job of the previous run.
        """
        state = self._state
        inputs = self._inputs
        run = self._run
        if not state.complete:
            return self._wait(plan.INCOMPLETE, poll_s=None)

        key = digest([inputs.commit, inputs.sync.metadata.generation])
        # The same inputs can give other content after a restart, if the chart has a timestamp.
        if run is not None and (run.digest == state.content or run.inputs == key):
            self._is_current = True
            await self._save(run.model_copy(update={"digest": state.content, "inputs": key}))
            return True

        if inputs.closed_window:
            return self._wait(f"the hooks wait: {inputs.closed_window}", poll_s=None)
        if run is not None and not await self._finish_previous_tasks(run):
            return False

        if self._run is None:
            operation = await self._find_operation()
        else:
            operation = plan.get_next_operation(self._run)
        number = run.number + 1 if run is not None else 1
        await self._save(plan.start_run(state, operation=operation, number=number, commit=inputs.commit, inputs=key))
        self._is_current = True
        return True

    async def _find_operation(self) -> HookOperation:
        evidence = plan.list_install_indicators(self._state)
        entries = self._context.entries
        is_applied = any(desired.id in entries and entries[desired.id].uid for desired in evidence)
        if not (is_applied or await self._objects.find_existing(evidence)):
            return "Install"

        if skipped := [str(item) for item, hook in self._state.hooks.items() if hook.settings.events <= INSTALL_EVENTS]:
            text = f"the objects of the Sync exist already, so these install hooks are not run: {format_list(skipped)}"
            self._inputs.emit(SyncReason.HOOKS_SKIPPED, text)
        return "Upgrade"

    async def _finish_previous_tasks(self, run: HookRun) -> bool:
        """Return True if a new run may start, and False while a Job or similar hook of the previous `run` is running.

        A database migration must not be cut off. The wait ends if that run has failed or timed out. If all such hooks
        of its current step succeeded, the step counts as finished.
        """
        token = plan.compute_token(run, run.step)
        entries = self._context.entries
        tasks = [entry for entry in entries.values() if entry.declared == token and plan.is_task(entry.id)]
        results = {}
        for entry in tasks:
            live = await self._inputs.remover.fetch(entry)
            results[entry.id] = compute_task_result(live) if live and get_token(live) == token else None

        running = [str(item) for item, result in results.items() if result is RUNNING]
        if running and not run.failure and not await self._is_overdue(run):
            return self._wait(f"waiting for the hook {format_list(running)} of {run.revision} to finish")
        if results and all(result is CURRENT for result in results.values()):
            self._run = plan.finish_step(run)
        return True

    async def _is_overdue(self, run: HookRun) -> bool:
        """Return True once the current step has run for `spec.timeout`. The first call starts the time."""
        now = self._context.target.clock.wall()
        if run.started_at is None:
            await self._save(run.model_copy(update={"started_at": to_rfc3339(now)}))
            return False
        return (now - from_rfc3339(run.started_at)).total_seconds() >= self._timeout_s

    async def _advance(self) -> bool:
        """Make the applies that precede the current hook step, then start or check that step.

        Return True if the run has moved on and this should be called again, and False if it waits or is done.
        """
        context = self._context
        run = self._run
        assert run is not None
        if self._inputs.closed_window and run.phase != "Done":
            return self._wait(f"the hooks wait: {self._inputs.closed_window}", poll_s=None)

        steps = plan.list_steps(self._state, run, context.entries.values())
        step = steps[run.step] if run.step < len(steps) else None
        needed = plan.collect_prerequisites(self._state, run, context.entries) if step is not None else set()
        if early := self._take_pending(lambda action: action.id in needed):
            await apply_stages(context, early, is_for_hooks=True)
        if due := self._take_pending(lambda action: plan.is_before(action.id, step, run=run, state=self._state)):
            await apply_stages(context, due)

        if run.phase == "Done":
            return False
        if context.interrupted or not context.should_continue():
            context.interrupted = True
            return self._wait("the hooks were interrupted")

        if step is None:
            await self._objects.clean_up(plan.list_finished(self._state, run), has_failed=False)
            await self._save(plan.finish_phase(self._state, run))
            return True

        is_started = any(entry.declared == step.token and entry.uid for entry in context.entries.values())
        if not is_started:
            reason = await self._find_obstacle(run, step, needed)
            if reason:
                return self._wait(f"the {_describe(step)} is {reason}")
        return await self._run_step(run, step)

    def _take_pending(self, is_due: Callable[[ApplyAction], bool]) -> list[ApplyAction]:
        due = [action for action in self._pending if is_due(action)]
        self._pending = [action for action in self._pending if not is_due(action)]
        return due

    async def _find_obstacle(self, run: HookRun, step: plan.HookStep, needed: set[ObjectId]) -> str:
        """Return why a hook step cannot start yet, or an empty string. `needed` are the objects that it depends on."""
        for item, held in sorted(self._context.held.items()):
            is_earlier = item in needed or plan.is_before(item, step, run=run, state=self._state)
            # The hooks must not work on an application that belongs to another Sync.
            if is_earlier or held.code is ErrorCode.OWNED_ELSEWHERE:
                return f"waiting for {item}, which is held ({held.effective_reason})"

        if run.phase == "During":
            return await find_unfinished_wave(self._context, before=step.weight)
        if run.phase == "Post":
            sync = self._inputs.sync
            if step.is_argo:  # Helm waits for health only when it is asked to
                sync = sync.model_copy(update={"spec": sync.spec.model_copy(update={"wait": True})})
            health = await evaluate_health(self._context, sync, input_key=self._inputs.input_key)
            if unhealthy := {**health.waiting, **health.failed}:
                self.health = health
                return f"waiting for {format_list(sorted(map(str, unhealthy)))} to be healthy"
        return ""

    async def _run_step(self, run: HookRun, step: plan.HookStep) -> bool:
        observed = await self._objects.observe(step)

        # A failed step is repeated only on a user's request.
        if run.failure is not None and any(item.status is not HealthStatus.CURRENT for item in observed):
            requested = self._inputs.requested
            if requested in ("", run.request) or requested.startswith(REQUEST_WITHOUT_RETRY):
                return await self._clean_up_failed_hooks(observed)
            await self._reset(run, observed)
            return True

        has_failure = any(item.status is HealthStatus.FAILED for item in observed)
        absent = [item for item in observed if item.result is None]
        if absent and not has_failure:
            await self._objects.start(absent)
            if self._context.interrupted:
                return self._wait("the hooks were interrupted")
            self._announce_step(SyncReason.HOOK_STARTED, "started", step)
            observed = await self._objects.observe(step)

        return await self._record_results(run, step, observed)

    async def _record_results(self, run: HookRun, step: plan.HookStep, observed: Sequence[HookObservation]) -> bool:
        unfinished = [item for item in observed if item.status is not HealthStatus.CURRENT]
        if not unfinished:
            await self._save(plan.finish_step(run))
            self._announce_step(SyncReason.HOOK_SUCCEEDED, "finished", step)
            return True

        # The hooks that started together with a failed one are not cut off.
        running = [str(item.hook.id) for item in unfinished if item.status is HealthStatus.IN_PROGRESS]
        failed = next((item for item in unfinished if item.status is HealthStatus.FAILED), unfinished[0])
        if (running or failed.result is None) and not await self._is_overdue(run):
            text = f"waiting for the {step.event} hook {format_list(running or [str(failed.hook.id)])}"
            return self._wait(text, poll_s=min(POLL_S, self._timeout_s))

        cause = f"did not finish within spec.timeout ({self._inputs.sync.spec.timeout})"
        if failed.result is not None and failed.status is HealthStatus.FAILED:
            cause = f"failed: {failed.result.message}"
        failure = truncate(redact_text(f"the {step.event} hook {failed.hook.id} {cause}"), limit=MAX_MESSAGE)
        await self._save(run.model_copy(update={"failure": failure, "request": self._inputs.requested or None}))
        return await self._clean_up_failed_hooks(observed)

    async def _clean_up_failed_hooks(self, observed: Sequence[HookObservation]) -> bool:
        """Apply the delete policies of the hooks that did not succeed, report the failure, and return False.

        The other hooks stay, because a retry needs them.
        """
        failed = [item.hook for item in observed if item.status is not HealthStatus.CURRENT and item.live is not None]
        await self._objects.clean_up(failed, has_failed=True)
        return self._wait("a hook has failed", poll_s=None)

    async def _reset(self, run: HookRun, observed: Sequence[HookObservation]) -> None:
        """Prepare to retry a failed step: delete its unsuccessful Jobs and similar hooks, then clear the failure.

        The retry request counts as handled only by that last write.
        """
        entries = self._context.entries
        for item in observed:
            if item.status is not HealthStatus.CURRENT and item.result is not None and plan.is_task(item.hook.id):
                if item.live is not None:
                    await self._objects.delete(item.hook.desired, item.live)
                entries[item.hook.id] = replace(entries[item.hook.id], uid="")
        await self._context.save_inventory()
        await self._save(run.model_copy(update={"failure": None, "request": None, "started_at": None}))

    def _announce_step(self, reason: str, verb: str, step: plan.HookStep) -> None:
        if any(plan.is_task(hook.id) for hook in step.hooks):
            self._inputs.emit(reason, f"{verb} the {_describe(step)}, as declared at {self._inputs.commit}")


def _describe(step: plan.HookStep) -> str:
    return f"{step.event} hook {format_list([str(hook.id) for hook in step.hooks])}"
