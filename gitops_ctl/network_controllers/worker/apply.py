"""Observes a controller and applies the differences. This is the only module that changes its configuration.

An operation is recorded in the journal before it is sent, and is sent only while the section's Lease is held.
"""

import dataclasses
import re
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import Final

from msgspec.structs import replace

from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.api.cisco.network_controller_config_status import MAX_TASKS
from gitops_ctl.api.write_holds import WriteHold
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.network_controllers.adapters.api import ControllerError, Reply, Request
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Key, Observed, TaskState
from gitops_ctl.network_controllers.worker.client import PauseBudget, format_error_code, translate_adapter_errors
from gitops_ctl.network_controllers.worker.dependencies import ControllerWorkerDependencies
from gitops_ctl.network_controllers.worker.leases import SectionLease
from gitops_ctl.network_controllers.worker.plan.checkpoint import Checkpoint
from gitops_ctl.network_controllers.worker.plan.journal import OperationAttempt, build_entry_id
from gitops_ctl.network_controllers.worker.plan.model import Difference, ReconcileProgress
from gitops_ctl.network_controllers.worker.plan.operations import build_scope, compute_plan
from gitops_ctl.network_controllers.worker.plan.owned_values import add_values, find_dropped_values
from gitops_ctl.network_controllers.worker.plan.serial import split_batch
from gitops_ctl.network_controllers.worker.store import Superseded, find_current_controller
from gitops_ctl.network_controllers.worker.transport import NoCompleteReply

BATCH_SIZE: Final = 16
"""The operations that share a journal write."""
MAX_OPEN: Final = MAX_TASKS
"""The most operations that are running or have an unknown outcome. It stops the writes to a controller that is down."""
ROUND_SIZE: Final = 512
"""The operations that are planned from one observation."""
MAX_FAILURES: Final = 16
"""The rejected operations after which a reconcile starts no further batch."""
TASK_WAIT_S: Final = 30.0
"""How long a reconcile waits for tasks. A later one resumes from the journal."""
CHECKPOINT_S: Final = 10.0
"""How often a long comparison stores its progress."""

_REJECTIONS: Final = ("RequestRefused", "Forbidden", "ReplyInvalid")
"""Errors that concern one request. The others concern the controller, and end the reconcile."""


class WritesHeld(Exception):
    """Raised when a pause or a suspended Sync forbids the next write to the controller."""

    def __init__(self, hold: WriteHold) -> None:
        super().__init__(hold.message)
        self.hold = hold


@dataclass(frozen=True, slots=True)
class ApplyHooks:
    """The callbacks through which `SectionApplier` stores its progress and learns that it must stop.

    Attributes:
        publish: stores the status with the journal. If it raises, nothing more is sent.
        is_interrupted: tells whether the inputs have changed or the worker is stopping.
        save_checkpoint: stores `checkpoint`, which the applier fills.
        find_hold: returns the pause or suspended Sync that forbids writes, or None. It is asked before each write.
    """

    publish: Callable[[], Awaitable[None]]
    is_interrupted: Callable[[], bool]
    checkpoint: Checkpoint
    save_checkpoint: Callable[[], Awaitable[None]]
    find_hold: Callable[[], Awaitable[WriteHold | None]]


@dataclass(slots=True)
class _Submission:
    """An operation of a batch. Its attempt is taken out of the journal again unless `may_be_sent` is set."""

    operation: EntryOperation
    request: Request
    difference: Difference
    entry_id: str
    may_be_sent: bool = False


class SectionApplier:
    """Compares the sections of one config with the controller, and applies the differences, for one reconcile.

    It keeps `progress` up to date, also when it raises, and the caller stores that.
    """

    def __init__(
        self,
        deps: ControllerWorkerDependencies,
        config: NetworkControllerConfig,
        progress: ReconcileProgress,
        hooks: ApplyHooks,
    ) -> None:
        assert isinstance(deps.adapter, ConfigAdapter)
        self._deps = deps
        self._adapter = deps.adapter
        self._scope = config.spec.scope
        self._holder = f"{config.metadata.namespace}/{config.metadata.name}#{deps.identity}"
        self._progress = progress
        self._hooks = hooks
        self._leases: dict[str, SectionLease] = {}
        self._tried: set[tuple[Key, str, str]] = set()
        self._failures = 0
        self._saved_s = deps.clock.boot_s()

    async def observe(self) -> None:
        """Read the controller, compare it with the config, and put the resulting plan and journal in `progress`."""
        progress = self._progress
        checkpoint = self._hooks.checkpoint
        scope = build_scope(progress.desired, progress.journal, progress.policy)
        checkpoint.forget(attempt.key for attempt in progress.journal.attempts.values())
        # A checkpoint knows only the declared values.
        checkpoint.forget(find_dropped_values(progress.desired, progress.journal, progress.policy))
        scope = dataclasses.replace(scope, finished=checkpoint.results, on_read=self._record_read)
        progress.plan = None  # so that two observations are never in memory
        try:
            with translate_adapter_errors("read the configuration"):
                observed = checkpoint.complete(
                    await self._adapter.observe(self._deps.client, scope) if scope.kinds else {}
                )
        except ExceptionGroup as errors:  # from `_record_read` in one of an adapter's concurrent reads
            raise errors.exceptions[0] from None
        progress.plan = compute_plan(progress.desired, observed, progress.journal, progress.policy, self._get_now_s())
        progress.journal = progress.plan.journal
        for entry_id in progress.replies.keys() - progress.journal.attempts.keys():
            del progress.replies[entry_id]

    async def _record_read(self, key: Key, observed: Observed | None) -> None:
        self._hooks.checkpoint.add(self._progress.policy.kinds[key.kind], key, observed, self._get_now_s())
        if self._hooks.is_interrupted():
            raise Superseded
        if self._deps.clock.boot_s() - self._saved_s >= CHECKPOINT_S:
            self._saved_s = float("inf")  # the other reads go on, and must not start a second write
            await self._hooks.save_checkpoint()
            self._saved_s = self._deps.clock.boot_s()

    async def apply(self) -> None:
        """Send the pending changes in rounds, reading the controller again after each.

        Stop when nothing more can be sent, an outcome is unknown, a task is still running, or too many have failed.

        Raises:
            ControllerError, LeaseLost, Superseded, WritesHeld: the journal may have changed.
        """
        await self._poll_tasks()
        await self.observe()
        if self._list_ready():
            with translate_adapter_errors("read the release"):
                self._adapter.require_release(await self._adapter.read_release(self._deps.client))
        while ready := self._list_ready():
            await self._require_no_hold()
            if sections := {difference.section for difference in ready} - self._leases.keys():
                # What was observed before a Lease was held may have been changed by its last holder.
                if await self._acquire(sections):
                    await self.observe()
                continue
            may_continue = await self._run_round(ready[:ROUND_SIZE])
            await self.observe()
            if not may_continue:
                return

    async def release(self) -> None:
        """Release the Leases. Call it after the journal is stored, so that the next holder reads the final one."""
        for lease in self._leases.values():
            await self._deps.leaser.release(lease)

    async def _require_no_hold(self) -> None:
        if hold := await self._hooks.find_hold():
            raise WritesHeld(hold)

    def _get_now_s(self) -> float:
        return self._deps.clock.wall().timestamp()

    def _list_ready(self) -> list[Difference]:
        progress = self._progress
        assert progress.plan is not None
        if not self._count_free_slots():
            return []
        return [
            difference
            for difference in progress.plan.ready
            if (difference.key, difference.change, difference.part) not in self._tried
            and difference.section not in progress.unleased
        ]

    def _count_free_slots(self) -> int:
        attempts = self._progress.journal.attempts.values()
        return max(0, MAX_OPEN - sum(attempt.phase not in ("Succeeded", "Failed") for attempt in attempts))

    async def _acquire(self, sections: set[str]) -> bool:
        """Try to acquire the Lease of each section, and return True if any was acquired.

        Why the others were not is recorded in `progress.unleased`.
        """
        for section in sorted(sections):
            lease = SectionLease(self._scope, section, self._holder)
            try:
                if await self._deps.leaser.acquire(lease):
                    self._leases[section] = lease
                else:
                    self._progress.unleased[section] = "another process holds the Lease"
                    await self._observe_other_leases(sections)
            except Forbidden:
                self._progress.unleased[section] = "the manager has not bound the mutation role yet"
        return not sections.isdisjoint(self._leases)

    async def _observe_other_leases(self, tried: set[str]) -> None:
        """Read the Leases of the other writable sections, which starts counting the time until they expire.

        A killed worker leaves several Leases. They must expire together, not one after the other.
        """
        for section in sorted(self._progress.policy.writable - tried - self._leases.keys()):
            await self._deps.leaser.observe(SectionLease(self._scope, section, self._holder))

    async def _run_round(self, ready: Sequence[Difference]) -> bool:
        """Send the operations in batches, waiting for each batch's tasks. Return False if no further round may start.

        That is so after an unknown outcome, a task that is still running, or too many failures.
        """
        budget = PauseBudget()
        while ready and (size := min(BATCH_SIZE, self._count_free_slots())):
            chosen, ready = split_batch(ready, size, self._progress.journal, self._progress.policy)
            batch = await self._prepare(chosen)
            try:
                is_answered = not batch or await self._send_batch(batch)
                budget = PauseBudget()
            except ControllerError as error:
                if any(item.may_be_sent for item in batch):
                    budget = PauseBudget()
                if not budget.spend(error):
                    raise
                # The unsent operations leave the journal for the pause, or a restart would take them for lost ones.
                await self._hooks.publish()
                await self._deps.clock.sleep(error.retry_after_s or 0.0)
                is_answered = True
                ready = [*(item.difference for item in batch if not item.may_be_sent), *ready]
            if not await self._wait_for_tasks(batch) or self._failures >= MAX_FAILURES:
                return False
            if not is_answered:
                return self._end_round_after_refusal(batch)
        return True

    def _end_round_after_refusal(self, batch: Sequence[_Submission]) -> bool:
        """Return True if a 5xx stopped the batch, and leave its unsent operations to the next round.

        The read before that round tells a refusal from a controller that is down.
        """
        unsent = (item.difference for item in batch if not item.may_be_sent)
        self._tried -= {(item.key, item.change, item.part) for item in unsent}
        last = [item for item in batch if item.may_be_sent][-1]
        return self._progress.journal.attempts[last.entry_id].is_refused

    async def _prepare(self, batch: Sequence[Difference]) -> list[_Submission]:
        progress = self._progress
        submissions = []
        assert progress.plan is not None
        for difference in batch:
            key = difference.key
            entry = progress.desired.entries.get(difference.key)
            values, needs = (add_values(entry, difference.cleared).values, entry.needs) if entry else ({}, ())
            operation = EntryOperation(difference.change, key, values, needs, difference.part)
            entry_id = build_entry_id(key)
            self._tried.add((key, difference.change, difference.part))
            try:
                with translate_adapter_errors("build the request"):
                    request = await self._adapter.build_request(self._deps.client, operation, progress.plan.observed)
            except ControllerError as error:
                if error.reason not in _REJECTIONS:
                    raise
                progress.replies[entry_id] = error.reply_text
                self._fail(entry_id, replace(self._start_attempt(difference), is_skipped=True), error.message)
                continue
            submissions.append(_Submission(operation, request, difference, entry_id))
        return submissions

    def _start_attempt(self, difference: Difference) -> OperationAttempt:
        desired = self._progress.desired
        before = self._progress.journal.attempts.get(build_entry_id(difference.key))
        assert self._progress.plan is not None
        return OperationAttempt(
            *difference.key,
            change=difference.change,
            revision=desired.revision,
            submitted_s=self._get_now_s(),
            fingerprint=self._progress.plan.fingerprints.get(difference.key, ""),
            is_visible=difference.is_visible,
            failures=before.failures if before else 0,
            part=difference.part,
            written=difference.written,
            cleared=tuple(difference.cleared),
        )

    async def _send_batch(self, submissions: Sequence[_Submission]) -> bool:
        """Store the operations in the journal, then send them in turn. Return False at the first unknown outcome."""
        attempts = self._progress.journal.attempts
        before = {item.entry_id: attempts.get(item.entry_id) for item in submissions}
        attempts.update({item.entry_id: self._start_attempt(item.difference) for item in submissions})
        try:
            self._progress.is_sending = True
            await self._hooks.publish()
            for submission in submissions:
                await self._require_no_hold()
                if not await self._send(submission):
                    return False
            return True
        finally:
            self._progress.is_sending = False
            for entry_id in (item.entry_id for item in submissions if not item.may_be_sent):
                if (earlier := before[entry_id]) is not None:
                    attempts[entry_id] = earlier
                else:
                    del attempts[entry_id]

    async def _send(self, submission: _Submission) -> bool:
        deps = self._deps
        attempts = self._progress.journal.attempts
        entry_id = submission.entry_id

        async def confirm() -> None:
            if await find_current_controller(deps.kube, deps.controller.metadata) is None:
                raise Superseded
            await deps.leaser.require(self._leases[submission.difference.section])
            if self._hooks.is_interrupted():
                raise Superseded
            submission.may_be_sent = True
            attempts[entry_id] = replace(attempts[entry_id], submitted_s=self._get_now_s())

        try:
            reply = await self._push_open_edit(submission, await deps.client.submit(submission.request, confirm))
        except NoCompleteReply as error:
            is_refused = (error.status or 0) >= 500
            self._failures += is_refused
            basis = self._progress.desired.compute_basis(submission.operation.key) if is_refused else ""
            attempts[entry_id] = replace(attempts[entry_id], message=error.message, is_refused=is_refused, basis=basis)
            self._progress.replies[entry_id] = error.reply_text
        except ControllerError as error:
            self._progress.replies[entry_id] = error.reply_text
            # A rejection of the request is kept as a failure. Anything else is as if it had not been sent.
            submission.may_be_sent = submission.may_be_sent and error.reason in _REJECTIONS
            if not submission.may_be_sent:
                raise
            self._fail(entry_id, replace(attempts[entry_id], is_skipped=True), error.message)
        else:
            self._progress.replies[entry_id] = deps.client.read_reply_text(reply)
            attempts[entry_id] = self._read_receipt(attempts[entry_id], submission.operation, reply)
            self._progress.accepted[submission.operation.change] += attempts[entry_id].phase != "Unknown"
        deps.metrics.operations.labels(submission.operation.change, attempts[entry_id].phase).inc()
        return attempts[entry_id].phase != "Unknown"

    async def _push_open_edit(self, submission: _Submission, reply: Reply) -> Reply:
        """Push an edit to devices if `reply` says that it needs that, and return the push's reply; otherwise `reply`.

        If the push certainly failed, the edit is discarded. Raises like `ControllerClient.submit`.
        """
        deps = self._deps
        plan = self._progress.plan
        assert plan is not None
        edit = self._adapter.find_open_edit(deps.client, submission.operation, reply, plan.observed)
        if edit is None:
            return reply
        # A change of the config does not stop it here, because an edit that is left open blocks the next one.
        confirm = partial(deps.leaser.require, self._leases[submission.difference.section])
        try:
            with translate_adapter_errors("build the request"):
                request = await edit.build_push()
            return await deps.client.submit(request, confirm)
        except ControllerError as error:
            if edit.discard and not isinstance(error, NoCompleteReply):
                with suppress(ControllerError):
                    await deps.client.submit(edit.discard, confirm)
            raise

    def _read_receipt(self, attempt: OperationAttempt, operation: EntryOperation, reply: Reply) -> OperationAttempt:
        try:
            with translate_adapter_errors("read the task id"):
                task_id = self._adapter.read_task_id(operation, reply)
        except ControllerError as error:
            return replace(attempt, message=error.message)
        if not re.fullmatch(r"[!-~]{0,512}", task_id):
            return replace(attempt, message=f"the reply to {reply.request} has no usable task id")
        return replace(attempt, phase="Accepted" if task_id else "Succeeded", task_id=task_id)

    def _fail(self, entry_id: str, attempt: OperationAttempt, message: str) -> None:
        self._failures += 1
        self._progress.journal.attempts[entry_id] = attempt.fail(message, self._get_now_s())

    async def _wait_for_tasks(self, batch: Sequence[_Submission]) -> bool:
        """Store the task ids of a batch, and poll the tasks for a limited time. Return True if all have ended."""

        def is_running() -> bool:
            return any(self._progress.journal.attempts[item.entry_id].is_running for item in batch if item.may_be_sent)

        if is_running():
            await self._hooks.publish()
        clock = self._deps.clock
        polls = 0
        deadline_s = clock.boot_s() + min(TASK_WAIT_S, self._progress.policy.task_timeout_s)
        while is_running() and clock.boot_s() < deadline_s:
            if self._hooks.is_interrupted():
                raise Superseded
            polls += 1
            await clock.sleep(compute_backoff_s(polls, first_s=0.05, cap_s=2.0))
            await self._poll_tasks()
        return not is_running()

    async def _poll_tasks(self) -> None:
        attempts = self._progress.journal.attempts
        for entry_id, attempt in list(attempts.items()):
            if not attempt.task_id or attempt.phase in ("Succeeded", "Failed"):
                continue
            state = await self._read_task(attempt.task_id)
            if state.phase == "Failed":
                failed = replace(attempt, is_skipped=state.is_skipped, is_final=state.is_final)
                self._fail(entry_id, failed, f"task {attempt.task_id} failed{format_error_code(state.code)}")
            else:
                ended_s = self._get_now_s() if state.phase == "Succeeded" else 0.0
                attempts[entry_id] = replace(attempt, phase=state.phase, ended_s=ended_s)

    async def _read_task(self, task_id: str) -> TaskState:
        try:
            with translate_adapter_errors("read a task"):
                return await self._adapter.poll_task(self._deps.client, task_id)
        except ControllerError as error:
            if error.reason not in _REJECTIONS:
                raise
            return TaskState("Unknown")
