"""The GitSource reconciler: poll, fetch, verify, write the status and publish the revision.

The accepted revision is always written to the status before it is published to the Syncs. No effect can therefore come
from a revision that a restarted manager would not know.

The object can change while a reconcile waits. `handle_change` runs in the informer's handler: it cancels a wait for the
server, and drops the state if the UID or `spec.trust` is new. Verification and the status write are not interrupted, so
`_accept_commits` checks after them that its state is still the current one. Either way `SourceOutdated` ends the
reconcile before it publishes, and another starts at once.

Most polls find the same tip. `verdict_key` holds the inputs of the last final verdict, and an equal key skips the fetch
and the verification. It is set only after publishing, and cleared if the clone is damaged or another manager has
changed the accepted revision.

A server that hangs keeps a worker busy. A source whose last attempt failed slowly therefore needs one of a few slots
(`has_slot`), which leaves workers for the others.
"""

import asyncio
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

import structlog

from gitops_ctl.api.gitops.kinds import GitSource, parse_git_source
from gitops_ctl.api.names import FIELD_MANAGER_STATUS
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import BlockedError, GitopsError, InternalError, NotFound
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.repository.remote.transport import RemoteTip
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.github_app import discard_if_rejected
from gitops_ctl.git.source.acceptance import (
    apply_offline_verdict,
    clear_verdict,
    observe_tip,
)
from gitops_ctl.git.source.delivery import select_condition
from gitops_ctl.git.source.dependencies import GitSourceDependencies, add_remote_settings
from gitops_ctl.git.source.emergencies import propose_ratifications
from gitops_ctl.git.source.expiring_keys import build_keys_condition
from gitops_ctl.git.source.model import GitSourceReason, GitSourceSnapshot
from gitops_ctl.git.source.note_writer import NoteWriter
from gitops_ctl.git.source.plan import (
    PENDING_RETRY_S,
    compute_poll_delay_s,
    compute_retry_s,
    compute_review_retry_s,
    get_exceeded_tip_age,
    get_stale_threshold_s,
)
from gitops_ctl.git.source.restore import (
    fetch_last_restore,
    parse_acceptance,
    parse_first_seen,
    parse_observed,
    parse_silence_s,
    parse_snapshot,
)
from gitops_ctl.git.source.revision import build_local_request, collect_garbage, publish_revision, verify_tip
from gitops_ctl.git.source.state import SLOW_S, GitSourceContext, GitSourceState, PollResult, SourceOutdated, has_slot
from gitops_ctl.git.source.status import build_status, emit_events, format_error
from gitops_ctl.git.source.verify import SourceCaches, has_commits, is_intact
from gitops_ctl.kube.runtime.expectations import has_reached
from gitops_ctl.kube.runtime.status import swap_status
from gitops_ctl.trust.chain import VERIFIER_VERSION, VerdictCache

PROGRESS_EVERY_S: Final = 10.0
"""The minimum interval between progress updates while a long range is verified."""

SLOT_WAIT_S: Final = 1.0

_NOT_ACCEPTED: Final = ErrorCode.SOURCE_NOT_ACCEPTED.reason
_NOT_TRUSTED: Final = ErrorCode.SOURCE_NOT_TRUSTED.reason
_NOT_FOUND: Final = ErrorCode.SOURCE_NOT_FOUND.reason

log = structlog.get_logger(__name__)

Lookup = Callable[[NamespacedName], JsonObject | None]


class GitSourceReconciler:
    """Polls and verifies each GitSource, writes its status, and publishes its accepted revision to the Syncs."""

    def __init__(
        self,
        deps: GitSourceDependencies,
        *,
        lookup: Lookup,
        sources: Callable[[], Iterable[JsonObject]],
        documents: DocumentCache,
        allow_file: bool = False,
    ) -> None:
        """Create the reconciler. `lookup` and `sources` read the informer cache; the Syncs share `documents`."""
        self.notes = NoteWriter(deps, allow_file=allow_file)
        self._deps = deps
        self._lookup = lookup
        self._sources = sources
        self._documents = documents
        self._allow_file = allow_file
        self._states: dict[NamespacedName, GitSourceState] = {}
        self._slow_namespaces: list[str] = []
        """The namespace of each running reconcile whose previous attempt failed slowly."""

    def handle_change(self, key: NamespacedName) -> None:
        """React to a change of a GitSource immediately, without a worker or any I/O.

        A reconcile of an older spec stops waiting for the server. If the object is gone, or has another UID or
        `spec.trust`, its state is dropped and its published revision is withdrawn or halted.
        """
        obj = self._get_live(key)
        state = self._states.get(key)
        revisions = self._deps.revisions
        if state is None:
            return

        source = view_as(GitSource, obj)
        trust = get_json(source.spec.trust)
        is_same = obj is not None and source.metadata.uid == state.uid
        if is_same and trust == state.trust:
            if source.metadata.generation > state.generation:
                state.mark_outdated()
            return

        del self._states[key]
        state.mark_outdated()
        if obj is None:
            revisions.withdraw(key, reason=_NOT_FOUND)
        elif not trust:
            revisions.withdraw(key, reason=_NOT_TRUSTED)
        elif is_same and revisions.get(key) is not None:
            revisions.halt(key)
        else:
            revisions.withdraw(key, reason=_NOT_ACCEPTED)

        if state.lease is not None:
            state.lease.close()

    def interrupt(self, key: NamespacedName) -> None:
        """Make a running reconcile stop waiting for the server."""
        if (state := self._states.get(key)) is not None:
            state.mark_outdated()

    def forget(self, key: NamespacedName) -> None:
        """Drop a GitSource's in-memory state and withdraw its revision. No reconcile of it may be running."""
        state = self._states.pop(key, None)
        self._deps.revisions.withdraw(key)
        if state is not None and state.lease is not None:
            state.lease.close()

    def request_poll(self, key: NamespacedName) -> None:
        """Make the next reconcile of this source poll, regardless of its interval."""
        if (state := self._states.get(key)) is not None:
            state.poll_requested = True

    def request_status(self, key: NamespacedName) -> None:
        """Make the next reconcile of this source write its status, also if no poll is due."""
        if (state := self._states.get(key)) is not None:
            state.is_status_due = True

    def get_resolve_cache(self, key: NamespacedName) -> str:
        """Return the resolver's cache from the source's last check for stale files; empty if there is none."""
        state = self._states.get(key)
        return state.resolved_files.cache if state else ""

    async def get_webhook_secret(self, key: NamespacedName) -> bytes | None:
        """Return the secret that signs this source's webhook deliveries, or None if it has none or is unreadable."""
        obj = self._lookup(key)
        if obj is None:
            return None
        try:
            return await credentials.read_webhook_secret(self._deps.client, source=parse_git_source(obj))
        except GitopsError as error:
            log.warning("webhook secret not read", source=str(key), code=error.code.label)
            return None

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Poll a GitSource, or only write its status, if that is due.

        Return the seconds until the next reconcile, or None if it is gone.

        Raises:
            Refused: the object is invalid, so no status can be written.
            TransientError, Conflict: the status write failed. Nothing was published, and the next reconcile polls.
        """
        self.handle_change(key)
        obj = self._get_live(key)
        if obj is None:
            self._deps.revisions.withdraw(key, reason=_NOT_FOUND)
            return None

        obj = self._select_newest(key, obj)
        source = parse_git_source(obj)
        generation = source.metadata.generation
        state = self._get_state(key, obj, source=source)
        is_poll_due = self._is_due(state, generation=generation, requested=get_reconcile_request(obj))
        if not is_poll_due and not state.is_status_due:
            return self._get_time_to_poll_s(state)

        # A spec change may be the fix, so it never waits for a slot.
        is_slow = state.is_slow and state.generation == generation
        if is_slow and not has_slot(key.namespace, taken=self._slow_namespaces):
            return SLOT_WAIT_S

        state.push_announced = state.poll_requested
        state.poll_requested = False
        state.is_status_due = False
        state.generation = generation
        state.is_outdated = False

        context = GitSourceContext(key, obj, source, state)
        with context.leases:
            if is_slow:
                self._slow_namespaces.append(key.namespace)
                context.leases.callback(self._slow_namespaces.remove, key.namespace)
            try:
                return await self._accept_commits(context, is_poll_due=is_poll_due)
            except SourceOutdated:
                return 0.0
            except GitopsError:
                state.poll_requested = True
                raise

    async def _accept_commits(self, context: GitSourceContext, *, is_poll_due: bool) -> float:
        """Accept the new commits that the trust policy allows, and pass them to the Syncs. Return the requeue delay."""
        source = context.source
        state = context.state

        # Start from the stored status: another manager may have accepted a commit since the last poll.
        state.follow_spec(source.spec)
        snapshot = self._restore_snapshot(source, state=state, requested=get_reconcile_request(context.obj))
        if snapshot.observed is None and snapshot.restored is None:
            snapshot = replace(snapshot, restored=await fetch_last_restore(self._deps.client))

        # Fetch the ref, and verify each commit above the accepted revision (`trust.chain.judge_range`). A rejected
        # commit is part of the result. Without the server, only the accepted revision is verified, in the local clone.
        # A final verdict holds until the next poll is due.
        needs_poll = is_poll_due or state.failures > 0 or not state.verdict_key
        began_s = self._deps.clock.boot_s()
        try:
            result = await self._poll(context, snapshot) if needs_poll else PollResult(snapshot)
            state.failures = 0
            delay_s = self._compute_delay_s(context, result.snapshot)
        except InternalError:
            raise
        except GitopsError as error:
            state.failures += 1
            result = await self._fall_back_to_clone(context, snapshot, error)
            interval_s = to_seconds(source.spec.interval)
            delay_s = compute_retry_s(error, failures=state.failures, interval_s=interval_s, rand=self._deps.random())
            log.info("source not polled", source=str(context.key), code=error.code.label, error=format_error(error))

        has_failed = bool(state.failures or state.review_failures)
        state.is_slow = has_failed and self._deps.clock.boot_s() - began_s >= SLOW_S

        # Add the alarms. They do not change the verdict.
        result = self._add_staleness(context, result)
        result = self._add_outdated_files(context, result)
        result = self._add_expiring_keys(context, result)
        result = replace(result, snapshot=replace(result.snapshot, ratifying_pulls=state.ratifying_pulls))

        # Store the verdict before it has any effect, so that a restarted manager knows it.
        await self._write_status(context.obj, source=source, snapshot=result.snapshot, state=state)

        # Stop if the object was deleted or replaced meanwhile, or got other trust settings. An unchanged status is not
        # written, so no conflict would have revealed that.
        self.handle_change(context.key)
        if self._states.get(context.key) is not state:
            raise SourceOutdated

        state.snapshot = result.snapshot
        state.has_unstored_reviews = False
        self._publish_or_withdraw_revision(context, result)
        if accepted := result.snapshot.accepted:
            state.ratifying_pulls = await propose_ratifications(
                self._deps.client, source, accepted.emergencies, withdrawn=state.withdrawn_ratifications
            )
        if result.snapshot.accepted is not None and result.snapshot.effects_allowed:
            self.notes.request(context.obj, source, state.notes, result.snapshot.accepted)

        if not needs_poll:
            return self._get_time_to_poll_s(state)
        state.poll_due_s = self._deps.clock.boot_s() + delay_s
        return delay_s

    async def _poll(self, context: GitSourceContext, snapshot: GitSourceSnapshot) -> PollResult:
        if context.source.spec.suspend:
            return await self._verify_offline(context, snapshot)
        return await self._fetch_and_verify(context, snapshot)

    def _add_staleness(self, context: GitSourceContext, result: PollResult) -> PollResult:
        """Add to the result whether the server has been silent, or the tip unchanged, for too long."""
        spec = context.source.spec
        snapshot = result.snapshot
        stale_since_s = None
        old_tip = ""

        if not spec.suspend:
            silent_s = self._deps.clock.boot_s() - context.state.last_success_s
            if silent_s > get_stale_threshold_s(to_seconds(spec.interval)):
                stale_since_s = silent_s
            first_seen = snapshot.observed.at if snapshot.observed else None
            old_tip = get_exceeded_tip_age(spec.max_tip_age, first_seen=first_seen, now=self._deps.clock.wall())

        return replace(result, snapshot=replace(snapshot, stale_since_s=stale_since_s, old_tip=old_tip))

    def _add_expiring_keys(self, context: GitSourceContext, result: PollResult) -> PollResult:
        policy = context.state.caches.policy
        if policy is None:
            return result
        condition = build_keys_condition(policy, now=self._deps.clock.wall())
        return replace(result, snapshot=replace(result.snapshot, expiring_keys=condition))

    def _add_outdated_files(self, context: GitSourceContext, result: PollResult) -> PollResult:
        """Request a background check for stale generated files, and add its current condition to the result."""
        checker = self._deps.resolved_files
        check = context.state.resolved_files
        snapshot = result.snapshot
        if checker is None:
            return result

        if result.verified and result.verified.has_resolved_files and result.request and snapshot.accepted:
            check.repository = result.request.repository
            stored = get_object(context.obj, "status")
            checker.request(context.key, check, commit=snapshot.accepted.revision, stored=stored)
        elif result.verified is not None:
            check.commit = ""
            check.condition = None

        if snapshot.requested_at != context.state.snapshot.requested_at:
            checker.retry(context.key, check)
        return replace(result, snapshot=replace(snapshot, resolved_files=check.condition, stale_configs=check.configs))

    def _publish_or_withdraw_revision(self, context: GitSourceContext, result: PollResult) -> None:
        """Publish or withdraw the revision. Call this only after the status is stored."""
        key = context.key
        state = context.state
        snapshot = result.snapshot
        revisions = self._deps.revisions
        published = revisions.get(key)

        if not snapshot.trusted:
            if revisions.get_absence_reason(key) != _NOT_TRUSTED:
                revisions.withdraw(key, reason=_NOT_TRUSTED)
        elif result.verified is not None and result.request is not None:
            state.verdict_key = ()
            publish_revision(self._deps, context.obj, result, state=state)
            if result.is_final and snapshot.observed is not None:
                # Later polls that find this tip need no fetch and no verification.
                tip = RemoteTip(snapshot.observed.revision, result.verified.tag)
                state.verdict_key = _get_verdict_key(state, tip, clone=result.request.repository)
                state.verdict_commits = (snapshot.observed.revision,)
                if snapshot.accepted and result.verified.tree:
                    state.verdict_commits += (snapshot.accepted.revision,)
        elif published is None:
            if revisions.get_absence_reason(key) != _NOT_ACCEPTED:
                revisions.withdraw(key, reason=_NOT_ACCEPTED)
        elif published.effects_allowed and not snapshot.effects_allowed:
            revisions.withdraw(key, reason=_NOT_ACCEPTED)

    def _get_live(self, key: NamespacedName) -> JsonObject | None:
        obj = self._lookup(key)
        return None if obj is None or is_terminating(obj) else obj

    def _get_state(self, key: NamespacedName, obj: JsonObject, *, source: GitSource) -> GitSourceState:
        if key not in self._states:
            interval_s = to_seconds(source.spec.interval)
            silent_s = parse_silence_s(source.status, interval_s=interval_s, now=self._deps.clock.wall())
            self._states[key] = GitSourceState(
                source.metadata.uid,
                get_json(view_as(GitSource, obj).spec.trust),
                SourceCaches(VerdictCache(), self._documents),
                parse_snapshot(source.status, trusted=source.spec.trust is not None),
                last_success_s=self._deps.clock.boot_s() - silent_s,
            )
        return self._states[key]

    def _select_newest(self, key: NamespacedName, obj: JsonObject) -> JsonObject:
        """Return the cached object, or the result of the last write if the cache is behind."""
        state = self._states.get(key)
        if state is None:
            return obj

        cached = view_as(GitSource, obj).metadata
        written = view_as(GitSource, state.stored).metadata
        if cached.uid != written.uid or has_reached(cached.resource_version, target=written.resource_version):
            return obj
        return state.stored

    def _restore_snapshot(self, source: GitSource, *, state: GitSourceState, requested: str) -> GitSourceSnapshot:
        """Return the last snapshot, updated from the spec and stored status, which another manager may have changed."""
        status = source.status
        snapshot = replace(
            state.snapshot,
            suspended=source.spec.suspend,
            first_seen=parse_first_seen(status),
            observed=parse_observed(status),
            accepted=parse_acceptance(status),
            restored=status.restored,
            requested_at=requested or state.snapshot.requested_at,
            error=None,
        )
        if snapshot.accepted != state.snapshot.accepted:
            state.verdict_key = ()
        return snapshot

    def _is_due(self, state: GitSourceState, *, generation: int, requested: str) -> bool:
        return (
            state.poll_requested
            or state.generation != generation
            or requested not in ("", state.snapshot.requested_at)
            or self._deps.clock.boot_s() >= state.poll_due_s
        )

    def _get_time_to_poll_s(self, state: GitSourceState) -> float:
        return max(0.0, state.poll_due_s - self._deps.clock.boot_s())

    def _compute_delay_s(self, context: GitSourceContext, snapshot: GitSourceSnapshot) -> float:
        """Return the seconds from a successful poll to the next one."""
        state = context.state
        delay_s = compute_poll_delay_s(to_seconds(context.source.spec.interval), rand=self._deps.random())

        # Continue at once if this reconcile stopped at its limit of commits or of reviews.
        if snapshot.verdict == GitSourceReason.VERIFICATION_IN_PROGRESS:
            return 0.0
        if snapshot.pending and state.has_unread_reviews:
            return 0.0

        if state.review_failures:
            requested_s = getattr(state.review_error, "retry_after_s", None)
            return compute_review_retry_s(state.review_failures, rand=self._deps.random(), retry_after_s=requested_s)
        if snapshot.pending:
            return min(delay_s, PENDING_RETRY_S)
        return delay_s

    async def _fetch_and_verify(self, context: GitSourceContext, snapshot: GitSourceSnapshot) -> PollResult:
        """Ask the server for the tip of the ref. Fetch and verify it, unless it already has a final verdict."""
        deps = self._deps
        state = context.state
        request = build_local_request(deps, context, allow_file=self._allow_file)
        request = await add_remote_settings(deps, context.source, request)
        token = request.credentials.password if request.credentials else ""

        with discard_if_rejected(deps.apps, token):
            # The cache directory, or part of it, may be deleted at any time.
            if state.verdict_key and not await asyncio.to_thread(is_intact, request.repository, *state.verdict_commits):
                state.verdict_key = ()

            # After a webhook, skip the ref lookup: the fetch does it too, which saves a child process.
            if not state.push_announced:
                tip = await state.call_remote(partial(deps.git.resolve, request))
                if tip.commit is None:
                    message = f"the server has no {request.ref.full}"
                    raise NotFound(message, code=ErrorCode.REF_NOT_FOUND, subject=request.url.display)
                snapshot = observe_tip(snapshot, commit=tip.commit, now=deps.clock.wall())
                if state.verdict_key == _get_verdict_key(state, tip, clone=request.repository):
                    state.last_success_s = deps.clock.boot_s()
                    return PollResult(snapshot)

            fetched = await state.call_remote(partial(deps.git.fetch, request))
            state.last_success_s = deps.clock.boot_s()
            request = await collect_garbage(deps, context, request, sources=self._sources())
            tip = RemoteTip(fetched.tip, fetched.tag)
            snapshot = observe_tip(snapshot, commit=fetched.tip, now=deps.clock.wall())

            # Without trust, keep the record, so that a rewind is still detected if the same root returns.
            if not snapshot.trusted or state.verdict_key == _get_verdict_key(state, tip, clone=request.repository):
                return PollResult(snapshot)
            return await verify_tip(deps, context, request, tip=tip, snapshot=snapshot, is_polled=True)

    async def _fall_back_to_clone(
        self, context: GitSourceContext, snapshot: GitSourceSnapshot, poll_error: GitopsError
    ) -> PollResult:
        """Verify the accepted revision in the local clone after a failed poll. If that fails, disallow its effects."""
        if poll_error.code is ErrorCode.REPOSITORY_DAMAGED and context.clone is not None:
            self._deps.clones.discard(context.clone)

        try:
            result = await self._verify_offline(context, snapshot)
        except GitopsError as error:
            log.info("local clone not usable", code=error.code.label)
            context.state.verdict_key = ()
            result = PollResult(replace(snapshot, effects_allowed=False))

        return replace(result, snapshot=replace(result.snapshot, error=poll_error))

    async def _verify_offline(self, context: GitSourceContext, snapshot: GitSourceSnapshot) -> PollResult:
        """Verify the accepted revision in the local clone, unless it is already published.

        This runs when the source is suspended or the server is unreachable. Drift repair needs no server, and a new
        root needs none to stop the effects of a revision that it excludes.

        Raises:
            BlockedError: the clone does not have the accepted revision.
        """
        accepted = snapshot.accepted
        if accepted is None or not snapshot.trusted:
            return PollResult(snapshot)

        if await self._is_published(context.key, accepted.revision):
            # A pending verdict waits for the next poll, which a suspended source never has.
            if snapshot.suspended and snapshot.pending:
                snapshot = clear_verdict(snapshot)
            return PollResult(snapshot)

        request = build_local_request(self._deps, context, allow_file=self._allow_file)
        if not await asyncio.to_thread(has_commits, request.repository, accepted.revision):
            text = f"{accepted.revision} is not in the local clone, so its Syncs cannot repair drift"
            raise BlockedError(text, code=ErrorCode.SUSPENDED, hint="resume the source; it can be suspended again")

        tip = RemoteTip(accepted.revision, accepted.tag or None)
        result = await verify_tip(self._deps, context, request, tip=tip, snapshot=snapshot, is_polled=False)
        return replace(result, snapshot=apply_offline_verdict(snapshot, verified=result.snapshot))

    async def _is_published(self, key: NamespacedName, commit: str) -> bool:
        """Return True if the Syncs may apply this commit, and the clone that they read still has it."""
        published = self._deps.revisions.get(key)
        if published is None or not published.effects_allowed or published.commit != commit:
            return False
        return await asyncio.to_thread(has_commits, published.store_path, commit)

    async def _write_status(
        self, obj: JsonObject, *, source: GitSource, snapshot: GitSourceSnapshot, state: GitSourceState
    ) -> None:
        """Write the status and emit Events for changes. Progress on a long range is rate limited."""
        now_s = self._deps.clock.boot_s()
        before = state.snapshot
        moved = (snapshot.accepted, snapshot.observed) != (before.accepted, before.observed)
        is_verifying = snapshot.verdict == GitSourceReason.VERIFICATION_IN_PROGRESS
        if is_verifying and not moved and now_s - state.progress_s < PROGRESS_EVERY_S:
            return
        state.progress_s = now_s

        self._deps.require_leader()
        delivered = None
        commits = source.status.commits
        if self._deps.get_delivery is not None:
            judged = self._deps.get_delivery(NamespacedName.from_object(obj))
            delivered = select_condition(snapshot, source.status, judged)
            commits = judged.commits if judged else commits
        status = build_status(
            snapshot,
            previous=get_object(obj, "status"),
            generation=state.generation,
            interval_s=to_seconds(source.spec.interval),
            now=self._deps.clock.wall(),
            delivered=delivered,
            commits=commits,
        )

        deps = self._deps
        stored = await swap_status(deps.client, deps.resource, obj, status, manager=FIELD_MANAGER_STATUS)
        if stored:
            state.stored = stored
        emit_events(deps.events, obj, snapshot=snapshot, before=before)


def _get_verdict_key(state: GitSourceState, tip: RemoteTip, *, clone: Path) -> tuple[object, ...]:
    """Return a tuple of the verification inputs that can change at run time. An equal one means the same verdict.

    It includes the clone's path, so that the Syncs move to a new clone and the old one can be deleted.
    """
    return (state.generation, tip.commit, tip.tag, VERIFIER_VERSION, clone)
