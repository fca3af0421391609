"""Read the accepted revision of a GitSource that another replica holds.

The follower takes the commit from the source's status, fetches it if necessary, verifies it as a restarted manager
would, and publishes it in this process. It never accepts a commit and writes nothing to the cluster.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

import structlog

from gitops_ctl.api.gitops.kinds import GitSource, parse_git_source
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.remote.transport import FetchRequest, RemoteTip
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.github_app import discard_if_rejected
from gitops_ctl.git.source.dependencies import GitSourceDependencies, add_remote_settings
from gitops_ctl.git.source.model import GitSourceSnapshot
from gitops_ctl.git.source.plan import compute_retry_s
from gitops_ctl.git.source.restore import is_acceptance_void, parse_snapshot
from gitops_ctl.git.source.revision import build_local_request, collect_garbage, publish_revision, verify_tip
from gitops_ctl.git.source.state import GitSourceContext, GitSourceState, PollResult, SourceOutdated
from gitops_ctl.git.source.status import format_error
from gitops_ctl.git.source.verify import SourceCaches, has_commits
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.trust.chain import VerdictCache

WORKERS: Final = 6
REVIEW_S: Final = 300.0
"""How often a followed source is checked for still being needed and for still being in the cache."""

RETRY_S: Final = 60.0
PATIENT_ATTEMPTS: Final = 3
"""Readers stop waiting after this many transient failures, so that one tenant's server does not block the others."""

_NOT_FOLLOWED: Final = ErrorCode.SOURCE_NOT_FOLLOWED

log = structlog.get_logger(__name__)

RevisionInputs = tuple[object, ...]
"""The fields of a GitSource that decide which revision is in force. It is only compared with another."""


@dataclass(frozen=True, slots=True)
class FollowerHooks:
    """The follower's connection to the rest of the replica.

    Attributes:
        holds: returns True for a source of this replica, which is never followed.
        is_needed: returns True while a Sync needs a source.
        on_read: called when the current revision was published, or cannot be.
        on_dropped: called when a published revision was withdrawn without a successor.
    """

    holds: Callable[[NamespacedName], bool]
    is_needed: Callable[[NamespacedName], bool]
    on_read: Callable[[NamespacedName], None]
    on_dropped: Callable[[NamespacedName], None]


@dataclass(slots=True)
class _Followed:
    """The state of one followed GitSource: its caches, failure count, and the version last published or given up on."""

    state: GitSourceState | None = None
    published: RevisionInputs | None = None
    abandoned: RevisionInputs | None = None
    failures: int = 0


class SourceFollower(ManagedController):
    """A controller that fetches, verifies and publishes locally the accepted revisions of other replicas' sources.

    It follows the GitSources that are passed to `follow` or `pin`, until `stop` is called.
    """

    def __init__(
        self,
        deps: GitSourceDependencies,
        informer: Informer[JsonObject],
        hooks: FollowerHooks,
        *,
        documents: DocumentCache,
        allow_file: bool,
    ) -> None:
        self._deps = deps
        self._informer = informer
        self._hooks = hooks
        self._documents = documents
        self._allow_file = allow_file
        self._followed: dict[NamespacedName, _Followed] = {}
        self._pinned: set[NamespacedName] = set()
        builder = ControllerBuilder("follower", deps.client, workers=WORKERS)
        self.queue = builder.queue
        builder.shares(informer, self._on_change)
        super().__init__(builder.build(self._reconcile))

    def follow(self, key: NamespacedName) -> None:
        """Start to keep a GitSource's accepted revision published in this process, for as long as it is needed.

        The work is queued. Nothing happens if the source is already followed, or if this replica reconciles it itself.
        """
        if key not in self._followed and not self._hooks.holds(key):
            self._followed[key] = _Followed()
            self.queue.add(key)

    def pin(self, key: NamespacedName) -> bool:
        """Follow a GitSource whenever another replica reconciles it, even while no Sync needs it.

        Return True if this replica reconciles the source itself, or has published its current state.
        """
        self._pinned.add(key)
        self.follow(key)
        return self._hooks.holds(key) or self._followed[key].published == self._get_record(key)

    def is_read(self, key: NamespacedName) -> bool:
        """Return True if the source is followed, and its current revision or absence was published or given up on."""
        followed = self._followed.get(key)
        return followed is not None and self._get_record(key) in (followed.published, followed.abandoned)

    def list_followed(self) -> list[NamespacedName]:
        return list(self._followed)

    def resume_pinned(self) -> None:
        """Start to follow each GitSource that was passed to `pin` and that this replica no longer reconciles itself."""
        for key in self._pinned:
            self.follow(key)

    def drop(self, key: NamespacedName) -> None:
        """Stop following a source and withdraw its revision."""
        if (followed := self._followed.pop(key, None)) is not None:
            self._withdraw(key, followed)

    def _withdraw(
        self, key: NamespacedName, followed: _Followed, *, reason: str = "", record: RevisionInputs | None = None
    ) -> None:
        """Withdraw the source's published revision, call `on_dropped`, and release its clone.

        If the source is known to have no revision, pass the `reason`, and its current fields as `record`, so that
        `is_read` returns True.
        """
        state = followed.state
        followed.state = None
        followed.published = record
        self._deps.revisions.withdraw(key, reason=reason)
        self._hooks.on_dropped(key)
        if state is not None:
            state.mark_outdated()
            if state.lease is not None:
                state.lease.close()

    def _get_object(self, key: NamespacedName) -> JsonObject:
        obj = self._informer.cache.get(key) or EMPTY
        return EMPTY if is_terminating(obj) else obj

    def _get_record(self, key: NamespacedName) -> RevisionInputs:
        return _build_record(self._get_object(key))

    def _on_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = (_build_record(value or EMPTY) for value in change.values)
        if change.key in self._followed and old != new:
            self._followed[change.key].failures = 0
            self.queue.add(change.key)
            if change.key in self._pinned:
                self._deps.revisions.notify(change.key)  # what was authorized by the old revision must be read again

    async def _reconcile(self, key: NamespacedName) -> float | None:
        published = self._deps.revisions.get(key)
        # The cache directory may be deleted at any time.
        is_intact = published is None or await asyncio.to_thread(has_commits, published.store_path, published.commit)

        followed = self._followed.get(key)
        record = self._get_record(key)
        if followed is None:
            return None
        if self.is_read(key) and key not in self._pinned and not self._hooks.is_needed(key):
            self.drop(key)
            return None

        delay_s = REVIEW_S
        if followed.published != record or not is_intact:
            try:
                await self._publish_accepted(key, followed, record)
                followed.failures = 0
            except SourceOutdated:
                return None
            except GitopsError as error:
                if self._followed.get(key) is not followed:
                    return None
                delay_s = self._record_failure(key, followed, record, error)

        if self.is_read(key):
            self._hooks.on_read(key)
        return delay_s

    def _record_failure(
        self, key: NamespacedName, followed: _Followed, record: RevisionInputs, error: GitopsError
    ) -> float:
        """Count a failure to read a source, and return the seconds until the next attempt.

        After a permanent error or too many attempts, also withdraw its revision and emit an Event, unless that was
        already done.
        """
        followed.failures += 1
        log.warning("source not followed", source=str(key), code=error.code.label, error=format_error(error))

        is_final = not isinstance(error, TransientError) or followed.failures >= PATIENT_ATTEMPTS
        if is_final and (followed.abandoned != record or followed.published is not None):
            followed.abandoned = record
            self._withdraw(key, followed)
            if obj := self._get_object(key):
                _emit_failure(self._deps.events, obj, error)

        return compute_retry_s(error, failures=followed.failures, interval_s=RETRY_S, rand=self._deps.random())

    async def _publish_accepted(self, key: NamespacedName, followed: _Followed, record: RevisionInputs) -> None:
        """Fetch, verify and publish the revision that a GitSource's status accepts, or publish why there is none.

        Raises:
            SourceOutdated: the source is no longer followed.
            GitopsError: the revision cannot be fetched or verified.
        """
        obj = self._get_object(key)
        if not obj:
            self._withdraw(key, followed, reason=ErrorCode.SOURCE_NOT_FOUND.reason, record=record)
            return

        source = parse_git_source(obj)
        snapshot = parse_snapshot(source.status, trusted=source.spec.trust is not None)
        state = self._get_state(key, followed, obj, source=source, snapshot=snapshot)
        context = GitSourceContext(key, obj, source, state)

        with context.leases:
            result = await self._fetch_and_verify(context, snapshot)
            if self._followed.get(key) is not followed:
                raise SourceOutdated

            if result is not None:
                followed.published = record  # first, so that the subscribers find it current
                publish_revision(self._deps, obj, result, state=state)
            else:
                code = ErrorCode.SOURCE_NOT_ACCEPTED if snapshot.trusted else ErrorCode.SOURCE_NOT_TRUSTED
                self._withdraw(key, followed, reason=code.reason, record=record)

    def _get_state(
        self,
        key: NamespacedName,
        followed: _Followed,
        obj: JsonObject,
        *,
        source: GitSource,
        snapshot: GitSourceSnapshot,
    ) -> GitSourceState:
        uid = source.metadata.uid
        trust = get_json(view_as(GitSource, obj).spec.trust)
        if followed.state is not None and (followed.state.uid, followed.state.trust) != (uid, trust):
            self._withdraw(key, followed)
        if followed.state is None:
            followed.state = GitSourceState(uid, trust, SourceCaches(VerdictCache(), self._documents), snapshot)
        followed.state.follow_spec(source.spec)
        return followed.state

    async def _fetch_and_verify(self, context: GitSourceContext, snapshot: GitSourceSnapshot) -> PollResult | None:
        """Fetch and verify the source's accepted revision, and return the result.

        Returns None if the source has no trust root or no accepted revision, or if verification here does not confirm
        it. Raises TransientError while the verification is pending.
        """
        accepted = snapshot.accepted
        if not snapshot.trusted and snapshot.observed is not None and context.key in self._pinned:
            await self._fetch_if_missing(
                context, snapshot.observed.revision
            )  # a Proposal can edit a repository without trust
        if not snapshot.trusted or accepted is None:
            return None

        request = await self._fetch_if_missing(context, accepted.revision)
        tip = RemoteTip(accepted.revision, accepted.tag or None)
        result = await verify_tip(self._deps, context, request, tip=tip, snapshot=snapshot, is_polled=False)

        verified = result.snapshot
        if verified.pending:
            raise TransientError(f"{accepted.revision} is not verified yet: {verified.message}", code=_NOT_FOLLOWED)
        if verified.accepted is None or verified.accepted.revision != accepted.revision:
            return None

        is_allowed = verified.effects_allowed and snapshot.effects_allowed
        return replace(result, snapshot=replace(verified, effects_allowed=is_allowed))

    async def _fetch_if_missing(self, context: GitSourceContext, commit: str) -> FetchRequest:
        """Fetch the source unless its clone already has `commit`, and return the fetch request that names the clone.

        Raises BlockedError if the commit is missing and the source is suspended, or if the ref no longer contains it.
        """
        deps = self._deps
        request = build_local_request(deps, context, allow_file=self._allow_file)
        if await asyncio.to_thread(has_commits, request.repository, commit):
            return request
        if context.source.spec.suspend:
            raise BlockedError(f"the source is suspended, and {commit} is not in the local clone", code=_NOT_FOLLOWED)

        request = await add_remote_settings(deps, context.source, request)
        try:
            with discard_if_rejected(deps.apps, request.credentials.password if request.credentials else ""):
                await context.state.call_remote(partial(deps.git.fetch, request))
        except GitopsError as error:
            if error.code is ErrorCode.REPOSITORY_DAMAGED:
                deps.clones.discard(request.repository)
            raise

        sources = [obj for _, obj in self._informer.cache.items()]
        request = await collect_garbage(deps, context, request, sources=sources)
        if not await asyncio.to_thread(has_commits, request.repository, commit):
            raise BlockedError(f"{request.ref.full} no longer contains {commit}", code=_NOT_FOLLOWED)
        return request


def _build_record(obj: JsonObject) -> RevisionInputs:
    """Return the fields of a GitSource that decide which revision is in force, as a tuple for detecting changes."""
    source = view_as(GitSource, obj)
    metadata = source.metadata
    status = source.status
    unverified_tip = status.observed.revision if status.observed and source.spec.trust is None else ""
    return (
        metadata.uid,
        metadata.generation,
        metadata.deletion_timestamp,
        get_json(status.accepted),
        is_acceptance_void(get_json(status)),
        unverified_tip,
    )


def _emit_failure(events: EventRecorder, obj: JsonObject, error: GitopsError) -> None:
    note = f"a manager of another shard cannot read the accepted revision: {format_error(error)}"
    events.emit(obj, type="Warning", reason=_NOT_FOLLOWED.reason, action="Follow", note=note)
