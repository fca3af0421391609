"""The Proposal reconciler.

Proposals of one GitSource share a clone, so they are reconciled one at a time. The record of a push is written to the
status before the push; everything else is written once at the end. A finalizer keeps the object until its pull request
is closed, but for at most ten minutes, so that an unreachable forge never blocks the deletion of a namespace.
"""

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import Final
from weakref import WeakValueDictionary

import pygit2
import structlog

from gitops_ctl.api.gitops.kinds import GitSource, Proposal, parse_git_source, parse_proposal
from gitops_ctl.api.names import (
    ANNOTATION_REOPEN_AT,
    ANNOTATION_WHY,
    FIELD_MANAGER,
    FIELD_MANAGER_STATUS,
    FINALIZER,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import (
    BlockedError,
    Conflict,
    GitopsError,
    InternalError,
    NotFound,
    TransientError,
    Unavailable,
)
from gitops_ctl.core.ids import GroupVersionKind, NamespacedName, ObjectId, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_int, get_list, get_object, get_str
from gitops_ctl.core.repository.url import get_repository_key, parse_url
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import AnswerRefused, TokenRejected
from gitops_ctl.git.forge.file_edits import ProposedChange, parse_change
from gitops_ctl.git.forge.messages import MessageInputs, format_manual_steps
from gitops_ctl.git.forge.proposal_request import has_change
from gitops_ctl.git.proposal.branch_name import build_branch_name
from gitops_ctl.git.proposal.dependencies import (
    ProposalDependencies,
    judge_proposal,
    load_authorship,
    load_change,
    open_branch,
)
from gitops_ctl.git.proposal.executor import ProposalExecutor
from gitops_ctl.git.proposal.model import EndReason, ProposalAction, ProposalDecision, ProposalRecord, RefreshPolicy
from gitops_ctl.git.proposal.request import ProposalOutcome, ProposalRequest
from gitops_ctl.git.proposal.state import ProposalState
from gitops_ctl.git.proposal.status import STALLED_REASONS, ProposalResult, build_status, parse_record, record_to_json
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from gitops_ctl.kube.runtime.status import swap_status

OPEN_POLL_S: Final = 60.0
"""The maximum interval between polls of an open or declined pull request. A new base tip enqueues it sooner."""

IDLE_POLL_S: Final = 300.0
DELETION_TIMEOUT_S: Final = 600.0
MOVE_TIMEOUT_S: Final = 600.0
"""How long a Proposal that moved to another repository waits for the previous forge."""

MAX_WHY_LENGTH: Final = 32_000

log = structlog.get_logger(__name__)

Lookup = Callable[[NamespacedName], JsonObject | None]


class ProposalReconciler:
    """Keeps each Proposal's branch and pull request in line with its spec, and writes its status and finalizer."""

    def __init__(
        self,
        deps: ProposalDependencies,
        *,
        lookup: Lookup,
        source: Lookup,
        all_proposals: Callable[[], Iterable[JsonObject]],
        allow_file: bool = False,
    ) -> None:
        """Create the reconciler. `lookup` and `source` read the informer caches; `allow_file` permits `file://`."""
        self._deps = deps
        self._lookup = lookup
        self._lookup_source = source
        self._list_proposals = all_proposals
        self._allow_file = allow_file
        self._states: dict[NamespacedName, ProposalState] = {}
        self._locks: WeakValueDictionary[NamespacedName, asyncio.Lock] = WeakValueDictionary()
        self.store_verdict: Callable[[JsonObject], Awaitable[JsonObject]] | None = None
        """Stores the verdict on a Proposal, and returns that. No other writer may do so while it is reconciled."""

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Reconcile one Proposal. Return the seconds until the next reconcile, or None if it is gone or finished.

        Raises:
            GitopsError: the reconcile failed. A Git or forge error is also in the status, except during deletion.
        """
        obj = self._lookup(key)
        if obj is None:
            self._states.pop(key, None)
            return None
        state = self._states.setdefault(key, ProposalState())
        obj = state.select_newest(obj, now_s=self._deps.clock.boot_s())
        proposal = parse_proposal(obj)
        deleted = is_terminating(obj)
        if deleted and FINALIZER not in get_list(obj, "metadata", "finalizers"):
            return None
        ended = self._get_end_reason(proposal, obj, deleted=deleted)
        if not deleted and self._is_finished(proposal, obj) and not self._is_taken_over(proposal, obj, ended):
            return None
        lock = self._get_lock(NamespacedName(key.namespace, proposal.spec.source_ref.name))
        async with lock:
            if self._is_taken_over(proposal, obj, ended):
                return await self._finish_superseded(obj, proposal, state)
            return await self._reconcile_locked(obj, proposal=proposal, state=state, ended=ended)

    def _get_lock(self, source: NamespacedName) -> asyncio.Lock:
        lock = self._locks.get(source)
        if lock is None:
            lock = self._locks[source] = asyncio.Lock()
        return lock

    async def _reconcile_locked(
        self, obj: JsonObject, *, proposal: Proposal, state: ProposalState, ended: EndReason
    ) -> float | None:
        if ended != "deleted":
            obj = await self._ensure_finalizer(obj, state)
        result = await self._attempt(obj, proposal=proposal, state=state, ended=ended)
        if ended == "deleted":
            return await self._release(state.stored or obj, result.error)
        await self._write_status(state.stored or obj, result, state=state)
        # The pull request of a rejected proposal may be open, and is still watched.
        if result.error is not None and result.error.code is not ErrorCode.WOULD_BE_REJECTED:
            raise result.error
        return self._compute_requeue_s(proposal, result)

    async def _attempt(
        self, obj: JsonObject, *, proposal: Proposal, state: ProposalState, ended: EndReason
    ) -> ProposalResult:
        """Execute the Proposal once. Errors but LeadershipLost and InternalError are returned in the result."""
        before = parse_record(proposal.status)
        state.stored = obj
        executor: ProposalExecutor | None = None
        manual_steps = ""
        try:
            manual_steps = format_manual_steps(parse_change(proposal.spec))
            source = self._get_source(proposal, proposal.spec.source_ref.name)
            edits = await load_change(self._deps, proposal, is_ended=bool(ended))
            request = self._build_request(proposal, obj, edits, ended=ended, source=source)
            before = await self._follow_repository(source, proposal, request=request, state=state)
            async with self._open_executor(source, proposal, request=request, before=before, state=state) as executor:
                outcome = await executor.run()
            return ProposalResult(
                executor.record,
                outcome,
                manual_steps=manual_steps,
                branch_text=await self._describe_branch(source, executor, outcome),
            )
        except LeadershipLost, InternalError:
            raise
        except TokenRejected as error:
            state.rejected_token = state.token
            self._deps.apps.discard(state.token)
            problem: GitopsError = error
        except GitopsError as error:
            problem = error
        except (OSError, pygit2.GitError) as error:
            text = f"the manager cannot use its local disk: {error.strerror if isinstance(error, OSError) else error}"
            problem = Unavailable(text, code=ErrorCode.UNAVAILABLE)
        record = executor.record if executor is not None else before
        log.info("proposal not executed", proposal=str(NamespacedName.from_object(obj)), code=problem.code.label)
        return ProposalResult(record, error=problem, manual_steps=manual_steps if _needs_manual_steps(problem) else "")

    @asynccontextmanager
    async def _open_executor(
        self,
        source: GitSource,
        proposal: Proposal,
        *,
        request: ProposalRequest,
        before: ProposalRecord,
        state: ProposalState,
    ) -> AsyncIterator[ProposalExecutor]:
        forge = await self._build_adapter(source, state)
        async with await open_branch(self._deps, source, allow_file=self._allow_file) as branch:
            authorship = await load_authorship(self._deps, source, proposal)
            executor = ProposalExecutor(
                request,
                branch=branch,
                forge=forge,
                authorship=authorship,
                previous=before,
                persist=lambda record: self._persist(record, state),
                clock=self._deps.clock,
                judge=partial(judge_proposal, self._deps, source, proposal, request.edits, authorship),
            )
            try:
                yield executor
            except AnswerRefused as error:
                # Editing the Proposal cannot fix this, but the next response may be valid. Keep polling, and keep the
                # finalizer.
                raise Unavailable(error.message, code=error.code, subject=error.subject, hint=error.hint) from error

    async def _follow_repository(
        self, source: GitSource, proposal: Proposal, *, request: ProposalRequest, state: ProposalState
    ) -> ProposalRecord:
        """Return the status record for the GitSource's repository, first closing a pull request in a previous one."""
        before = parse_record(proposal.status)
        current = replace(before, source=source.metadata.name, repository=get_repository_key(source.spec.url))
        is_moved = before.repository not in ("", current.repository)
        problem = await self._close_former(proposal, request=request, before=before, state=state) if is_moved else ""
        state.move_failed_s = math.inf
        if not is_moved:
            return current
        if problem:
            note = (
                f"{before.url or before.repository} is no longer watched ({problem}); close its open pull request "
                "manually"
            )
            self._deps.events.emit(state.stored, type="Warning", reason="LeftBehind", action="Propose", note=note)
        return replace(
            current, phase="" if current.phase == "Open" else current.phase, number=0, url="", repository_id=""
        )

    async def _close_former(
        self, proposal: Proposal, *, request: ProposalRequest, before: ProposalRecord, state: ProposalState
    ) -> str:
        """Close the pull request in the repository that the Proposal used before. Return why that was given up, or "".

        Transient errors are raised for a retry, until `MOVE_TIMEOUT_S` has passed.
        """
        if not (before.pushing or (before.head and before.phase in ("Pending", "Open"))):
            return ""
        ended = replace(request, inputs=replace(request.inputs, edits=()), ended="withdrawn", reopen="")
        try:
            former = self._get_source(proposal, before.source)
            if get_repository_key(former.spec.url) != before.repository:
                return "its GitSource now has a different URL"
            async with self._open_executor(former, proposal, request=ended, before=before, state=state) as executor:
                await executor.run()
        except LeadershipLost, InternalError:
            raise
        except GitopsError as error:
            now_s = self._deps.clock.boot_s()
            state.move_failed_s = min(state.move_failed_s, now_s)
            if isinstance(error, TransientError | Conflict) and now_s - state.move_failed_s < MOVE_TIMEOUT_S:
                raise
            return error.message
        return ""

    # -- Request --

    def _get_end_reason(self, proposal: Proposal, obj: JsonObject, *, deleted: bool) -> EndReason:
        if deleted:
            return "deleted"
        if proposal.spec.is_withdrawn:
            return "withdrawn"
        if self._list_newer(proposal, obj):
            return "superseded"
        expires = proposal.spec.expires
        if expires and from_rfc3339(expires) <= self._deps.clock.wall():
            return "expired"
        return ""

    def _list_newer(self, proposal: Proposal, obj: JsonObject) -> tuple[JsonObject, ...]:
        """Return the namespace's newer Proposals with the same purpose and repository, unless withdrawn or deleted."""
        own = _get_age_key(obj)
        spec = proposal.spec
        repository = self._get_repository_key(proposal.metadata.namespace, spec.source_ref.name)
        return tuple(
            other
            for other in self._list_proposals()
            if get_str(other, "metadata", "namespace") == proposal.metadata.namespace
            and get_str(other, "spec", "reason") == spec.reason
            and has_change(other)
            and not is_terminating(other)
            and _get_age_key(other) > own
            and self._get_repository_key(proposal.metadata.namespace, get_str(other, "spec", "sourceRef", "name"))
            == repository
        )

    def _get_repository_key(self, namespace: str, name: str) -> str:
        """Return the normalized host and path of a GitSource's URL, or `name` if the GitSource is unknown."""
        obj = self._lookup_source(NamespacedName(namespace, name))
        url = get_str(obj, "spec", "url") if obj is not None else ""
        return get_repository_key(url) if url else name

    def _is_finished(self, proposal: Proposal, obj: JsonObject) -> bool:
        """Return True if the Proposal is superseded, or merged and withdrawn, with a current and Ready status.

        A superseded one is never withdrawn by its owner, so it restarts only on a request to reopen or a new spec.
        """
        status = get_object(obj, "status")
        is_current = get_int(status, "observedGeneration") == get_int(obj, "metadata", "generation")
        if not is_current or get_str(_get_ready(status), "status") != "True" or _get_pending_reopen(proposal, obj):
            return False
        # A merged Proposal that still has changes is watched for a revert. A new repository must be recorded in the
        # status.
        if proposal.status.phase == "Merged" and proposal.spec.is_withdrawn:
            current = self._get_repository_key(proposal.metadata.namespace, proposal.spec.source_ref.name)
            return proposal.status.repository == current
        return proposal.status.phase == "Superseded"

    def _is_taken_over(self, proposal: Proposal, obj: JsonObject, ended: EndReason) -> bool:
        """Return True if this Proposal is superseded, deleted or withdrawn, and a newer one uses the same branch."""
        if ended not in ("superseded", "deleted", "withdrawn"):
            return False
        own = build_branch_name(_get_subject(proposal), purpose=proposal.spec.reason)
        names = (
            build_branch_name(_get_subject(parse_proposal(other)), purpose=proposal.spec.reason)
            for other in self._list_newer(proposal, obj)
        )
        return own in names

    async def _finish_superseded(self, obj: JsonObject, proposal: Proposal, state: ProposalState) -> float | None:
        if is_terminating(obj):
            return await self._release(obj, None)
        before = parse_record(proposal.status)
        decision = ProposalDecision(
            ProposalAction.NOTHING, "Superseded", "Superseded", "a newer Proposal has taken over the branch"
        )
        if before.phase == "Merged":
            decision = ProposalDecision(
                ProposalAction.NOTHING, "Merged", "Merged", "the change was merged and is no longer watched"
            )
        record = replace(before, phase=decision.phase)
        await self._write_status(obj, ProposalResult(record, ProposalOutcome(decision)), state=state)
        return None

    def _build_request(
        self, proposal: Proposal, obj: JsonObject, edits: ProposedChange, *, ended: EndReason, source: GitSource
    ) -> ProposalRequest:
        spec = proposal.spec
        proposer = source.spec.proposer
        inputs = MessageInputs(
            subject=_get_subject(proposal),
            purpose=spec.reason,
            explanation=get_str(obj, "metadata", "annotations", ANNOTATION_WHY)[:MAX_WHY_LENGTH],
            edits=edits,
            notes=(),
            branch="",
            base="",
            expires=from_rfc3339(spec.expires) if spec.expires else None,
            is_verified=source.spec.trust is not None,
        )
        return ProposalRequest(
            inputs=inputs,
            operation=spec.subject.uid or proposal.metadata.uid,
            ended=ended,
            reopen=_get_pending_reopen(proposal, obj),
            refresh=RefreshPolicy(proposer.refresh) if proposer else RefreshPolicy.ON_CONFLICT,
        )

    # -- Dependencies --

    def _get_source(self, proposal: Proposal, name: str) -> GitSource:
        key = NamespacedName(proposal.metadata.namespace, name)
        obj = self._lookup_source(key)
        if obj is None:
            raise NotFound("the GitSource does not exist", code=ErrorCode.SOURCE_NOT_FOUND, subject=f"GitSource/{key}")
        source = parse_git_source(obj)
        if source.spec.suspend:
            raise BlockedError("the source is suspended", code=ErrorCode.SUSPENDED, subject=f"GitSource/{key}")
        if not source.spec.ref.branch:
            message = "the source follows a tag, so there is no branch to propose a change to"
            raise BlockedError(message, code=ErrorCode.PROPOSER_MISSING, subject=f"GitSource/{key}")
        return source

    async def _build_adapter(self, source: GitSource, state: ProposalState) -> ForgeAdapter | None:
        forge = source.spec.forge
        if forge is None or forge.provider == "plain":
            return None
        token = await credentials.read_forge_token(self._deps.client, source=source, apps=self._deps.apps)
        subject = f"GitSource/{source.metadata.namespace}/{source.metadata.name}"
        if not token:
            message = "spec.forge names no Secret with a token"
            raise BlockedError(message, code=ErrorCode.CREDENTIALS_MISSING, subject=subject)
        if token == state.rejected_token:
            raise TokenRejected("the forge rejected this token; nothing is retried until it changes", subject=subject)
        state.token = token
        state.rejected_token = ""
        ca = await credentials.read_ca_bundle(self._deps.client, source=source)
        return self._deps.adapter(source, token, ca)

    async def _describe_branch(self, source: GitSource, executor: ProposalExecutor, outcome: ProposalOutcome) -> str:
        """Return a request to merge the pushed branch by hand, or "" unless it is open without a pull request."""
        if outcome.decision.phase != "Open" or executor.record.number:
            return ""
        url = parse_url(source.spec.url, allow_file=True).display
        branch = executor.record.branch
        text = f"branch pushed, merge it manually: {branch} of {url} at {executor.record.head}"
        return f"{text}\n{outcome.diff}" if outcome.diff else text

    # -- Status --

    async def _persist(self, record: ProposalRecord, state: ProposalState) -> None:
        """Write `record` to the Proposal's status, as before a push, and keep its conditions. Requires leadership."""
        self._deps.require_leader()
        obj = state.stored
        status = {**get_object(obj, "status"), **record_to_json(record)}
        stored = await self._swap_status(obj, status)
        if stored is not None:
            state.record_write(stored, self._deps.clock)

    async def _write_status(self, obj: JsonObject, result: ProposalResult, *, state: ProposalState) -> None:
        self._deps.require_leader()
        previous = get_object(obj, "status")
        status = build_status(
            result,
            previous=previous,
            generation=get_int(obj, "metadata", "generation"),
            now=self._deps.clock.wall(),
        )
        stored = await self._swap_status(obj, status)
        state.stored = obj
        if stored is not None:
            state.record_write(stored, self._deps.clock)
            self._emit_event(obj, previous=previous, status=status)

    async def _swap_status(self, obj: JsonObject, status: JsonObject) -> JsonObject | None:
        """Write a changed status and then its verdict, so that kubectl shows READY and REASON with the phase."""
        stored = await swap_status(self._deps.client, self._deps.resource, obj, status, manager=FIELD_MANAGER_STATUS)
        if stored is None or self.store_verdict is None:
            return stored
        return await self.store_verdict(stored)

    def _emit_event(self, obj: JsonObject, *, previous: JsonObject, status: JsonObject) -> None:
        """Emit an Event if the Ready reason changed."""
        before = _get_ready(previous)
        after = _get_ready(status)
        if get_str(before, "reason") == get_str(after, "reason"):
            return
        reason = get_str(after, "reason")
        note = get_str(after, "message")
        is_warning = get_str(after, "status") != "True" or reason in STALLED_REASONS
        self._deps.events.emit(
            obj, type="Warning" if is_warning else "Normal", reason=reason, action="Propose", note=note
        )

    async def _ensure_finalizer(self, obj: JsonObject, state: ProposalState) -> JsonObject:
        finalizers = list(get_list(obj, "metadata", "finalizers"))
        if FINALIZER in finalizers:
            return obj
        stored = await self._set_finalizers(obj, [*finalizers, FINALIZER])
        if stored is None:
            state.stored = obj
        else:
            state.record_write(stored, self._deps.clock)
        return state.stored

    async def _release(self, obj: JsonObject, error: GitopsError | None) -> float | None:
        """Remove a deleted Proposal's finalizer. Until a timeout, raise a transient or conflict `error` instead."""
        since = from_rfc3339(get_str(obj, "metadata", "deletionTimestamp"))
        waited_s = (self._deps.clock.wall() - since).total_seconds()
        if isinstance(error, TransientError | Conflict) and waited_s < DELETION_TIMEOUT_S:
            raise error
        remaining = [item for item in get_list(obj, "metadata", "finalizers") if item != FINALIZER]
        await self._set_finalizers(obj, remaining)
        return None

    async def _set_finalizers(self, obj: JsonObject, finalizers: Sequence[object]) -> JsonObject | None:
        self._deps.require_leader()
        metadata = {
            "resourceVersion": get_str(obj, "metadata", "resourceVersion"),
            "finalizers": [str(item) for item in finalizers],
        }
        path = self._deps.resource.path(get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name"))
        try:
            return await self._deps.client.patch_merge(path, {"metadata": metadata}, manager=FIELD_MANAGER)
        except NotFound:
            return None

    def _compute_requeue_s(self, proposal: Proposal, result: ProposalResult) -> float:
        # A person may reopen a declined pull request on the forge.
        poll = OPEN_POLL_S if result.record.phase in ("Open", "Closed") else IDLE_POLL_S
        if not proposal.spec.expires:
            return poll
        remaining = (from_rfc3339(proposal.spec.expires) - self._deps.clock.wall()).total_seconds()
        return min(poll, max(remaining, 0.0)) if remaining > 0 else poll


def _get_subject(proposal: Proposal) -> ObjectId:
    subject = proposal.spec.subject
    group = GroupVersionKind.from_object({"apiVersion": subject.api_version}).group
    return ObjectId(group, subject.kind, subject.namespace or "", subject.name)


def _get_pending_reopen(proposal: Proposal, obj: JsonObject) -> str:
    """Return the value of an unhandled reopen annotation, or an empty string."""
    requested = get_str(obj, "metadata", "annotations", ANNOTATION_REOPEN_AT)[:256]
    return requested if requested != (proposal.status.last_handled_reopen_at or "") else ""


def _get_age_key(obj: JsonObject) -> tuple[datetime, str]:
    return from_rfc3339(get_str(obj, "metadata", "creationTimestamp")), get_str(obj, "metadata", "name")


def _get_ready(status: JsonObject) -> JsonObject:
    matches = (
        item for item in get_list(status, "conditions") if isinstance(item, dict) and item.get("type") == "Ready"
    )
    return next(matches, {})


def _needs_manual_steps(error: GitopsError) -> bool:
    """Return True unless the Proposal will go on by itself. The status then says how to make the change by hand."""
    return not isinstance(error, TransientError | Conflict) and error.code is not ErrorCode.WOULD_BE_REJECTED
