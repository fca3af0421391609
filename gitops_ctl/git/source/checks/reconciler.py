"""The reconciler that posts a GitSource's commit statuses and pull request checks to its forge.

It is disabled while the source is suspended or lacks `spec.forge`, a token or `spec.trust`. The tip's status is posted
when it changes, at most every ten seconds. It reads the tenant's objects, forge token and fetch credentials, and
changes nothing in the cluster.

It has its own queue and workers, so a slow forge or check never delays a source.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.gitops.kinds import GitSource, parse_git_source
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import RepositoryUnavailable, TokenRejected
from gitops_ctl.git.forge.github_app import discard_if_rejected
from gitops_ctl.git.forge.model import ForgeRepository
from gitops_ctl.git.forge.project import get_active_project
from gitops_ctl.git.source.checks.commit_status import CONTEXT, CommitStatus, build_commit_status
from gitops_ctl.git.source.checks.merged import MergedCommits
from gitops_ctl.git.source.checks.names import qualify_context
from gitops_ctl.git.source.checks.other_branches import OtherBranches
from gitops_ctl.git.source.checks.published import PublishedState
from gitops_ctl.git.source.checks.publisher import (
    ChecksDependencies,
    ForgeWriter,
    PullRequestPublisher,
    withdraw_results,
)
from gitops_ctl.git.source.checks.stale_commits import StaleCommits
from gitops_ctl.git.source.checks.stale_proposal import StaleProposer
from gitops_ctl.git.source.checks.watcher import ForgeWatcher, WatchedBranch
from gitops_ctl.git.source.delivery import DeliveryJudge
from gitops_ctl.git.source.status import format_error

_PROJECT: Final = "project"

Lookup = Callable[[NamespacedName], JsonObject | None]
SyncLookup = Callable[[NamespacedName], Iterable[JsonObject]]


@dataclass(slots=True)
class _ChecksState:
    """The state of one source between reconciles.

    Attributes:
        verdict: the last posted status. After a restart, the forge is queried.
        rejected_token: a token that the forge rejected, which is not tried again.
    """

    inputs: tuple[object, ...]
    """The UID and spec fields that checks depend on. The state is discarded when they change."""
    proposer: StaleProposer
    published: PublishedState = field(default_factory=PublishedState)
    others: OtherBranches = field(default_factory=OtherBranches)
    verdict: CommitStatus | None = None
    verdict_due_s: float = 0.0
    rejected_token: str = ""
    merged: MergedCommits | None = None


class ChecksReconciler:
    """Keeps a forge's statuses and comments up to date for a GitSource."""

    def __init__(
        self,
        deps: ChecksDependencies,
        *,
        lookup: Lookup,
        syncs: SyncLookup,
        deliveries: DeliveryJudge | None = None,
        watcher: ForgeWatcher | None = None,
        list_followed: Callable[[GitSource], Iterable[str]] = lambda _source: (),
    ) -> None:
        """Create the reconciler. `lookup` returns a GitSource and `syncs` its Syncs, from the informer caches.

        `list_followed` returns the branches that any GitSource follows in the repository of one.
        """
        self._list_followed = list_followed
        self._deps = deps
        self._lookup = lookup
        self._syncs = syncs
        self._deliveries = deliveries
        self._watcher = watcher
        self._states: dict[NamespacedName, _ChecksState] = {}
        self._stale: dict[NamespacedName, StaleCommits] = {}

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Post a GitSource's commit status and check its pull requests, as far as either is due.

        Returns the seconds until the next reconcile, or None if the source is gone or posting is disabled for it.

        Raises:
            GitopsError: the forge or API server is unreachable. Unsent updates are retried.
        """
        try:
            return await self._reconcile(key)
        except GitopsError:
            # The token may have been withdrawn. The next pass that reaches the forge starts the watch again.
            self._stop_watch(key)
            raise

    async def _reconcile(self, key: NamespacedName) -> float | None:
        obj = self._lookup(key)
        if obj is None:
            self._stale.pop(key, None)
        source = parse_git_source(obj) if obj is not None else None
        if obj is None or source is None or not _is_enabled(source):
            self.forget(key)
            return None
        state = self._get_state(key, source)
        self._notice_new_base(key, source, state.published)
        state.published.apply_noticed()
        await state.proposer.reconcile(source)
        verdict = build_commit_status(obj, self._syncs(key))
        if state.merged is not None:
            verdict = await state.merged.assess(source, verdict)
        idle_s = self._compute_idle_s(state, verdict, poll_in_s=state.published.due_s - self._deps.clock.boot_s())
        if idle_s > 0:
            return idle_s
        token = await credentials.read_forge_token(self._deps.client, source=source, apps=self._deps.apps)
        if not token or token == state.rejected_token:
            self._stop_watch(key)
            return self._deps.intervals.denied_s
        ca = await credentials.read_ca_bundle(self._deps.client, source=source)
        adapter = self._deps.adapter(source, token, ca)
        if adapter is None:
            return None
        writer = ForgeWriter(self._deps, obj, state.published)
        try:
            with discard_if_rejected(self._deps.apps, token):
                project = await get_active_project(adapter)
            state.published.denied.discard(_PROJECT)
            if self._watcher and source.spec.forge and source.spec.ref.branch:
                forge = source.spec.forge
                branch = WatchedBranch(forge.base_url, forge.project, source.spec.ref.branch, token, ca)
                self._watcher.watch(key, branch, adapter)
            await self._post_verdict(writer, adapter, verdict, state=state)
            if state.merged is not None:
                await state.merged.publish(writer, adapter)
            poll_in_s = await self._publish_checks(writer, adapter, source, project=project, state=state)
        except (TokenRejected, RepositoryUnavailable) as error:
            self._stop_watch(key)
            return self._handle_access_error(obj, error, token=token, state=state)
        return self._compute_idle_s(state, verdict, poll_in_s=poll_in_s)

    def forget(self, key: NamespacedName) -> None:
        """Forget what was posted for a source, so that the next reconcile asks the forge."""
        self._states.pop(key, None)
        self._stop_watch(key)

    def notice_pulls(self, key: NamespacedName, numbers: frozenset[int]) -> None:
        """Have the next reconcile list the pull requests, and read the reviews of these."""
        if (state := self._states.get(key)) is not None:
            state.published.noticed = numbers.union(state.published.noticed or ())

    def _stop_watch(self, key: NamespacedName) -> None:
        if self._watcher is not None:
            self._watcher.forget(key)

    def get_stale_commits(self, key: NamespacedName) -> StaleCommits:
        """Return what is known of a source's stale commits. Its status shares that, so that each is compared once."""
        if key not in self._stale:
            self._stale[key] = StaleCommits(key, self._deps)
        return self._stale[key]

    def _get_state(self, key: NamespacedName, source: GitSource) -> _ChecksState:
        spec = source.spec
        inputs = (source.metadata.uid, spec.url, spec.ref, spec.trust, spec.forge, spec.proposer, spec.limits)
        state = self._states.get(key)
        if state is None or state.inputs != inputs:
            self._stop_watch(key)
            state = self._states[key] = _ChecksState(inputs, StaleProposer(self._deps.client))
            if self._deliveries is not None:
                state.merged = MergedCommits(key, self._deliveries, self.get_stale_commits(key))
        return state

    def _notice_new_base(self, key: NamespacedName, source: GitSource, published: PublishedState) -> None:
        """Make the poll of the pull requests due if their base has moved or has another verdict, or on request."""
        revision = self._deps.revisions.get(key)
        accepted = revision.commit if revision and revision.effects_allowed else ""
        observed = source.status.observed
        base = (
            accepted,
            observed.revision if observed else "",
            source.status.rejected is None,
            source.status.last_handled_reconcile_at,
        )
        if base != published.base:
            published.base = base
            published.request_poll()

    def _handle_access_error(
        self, obj: JsonObject, error: TokenRejected | RepositoryUnavailable, *, token: str, state: _ChecksState
    ) -> float:
        """Record a rejected token or an unavailable project, and return the seconds until the next attempt.

        A Warning Event is emitted once per outage. A rejected token is not used again.
        """
        is_known = isinstance(error, RepositoryUnavailable) and _PROJECT in state.published.denied
        if not is_known:
            self._deps.events.emit(obj, type="Warning", reason=error.reason, action="Tell", note=format_error(error))
        if isinstance(error, TokenRejected):
            state.rejected_token = token
            return self._deps.intervals.denied_s
        state.published.denied.add(_PROJECT)
        return self._deps.intervals.poll_s

    def _compute_idle_s(self, state: _ChecksState, verdict: CommitStatus | None, *, poll_in_s: float) -> float:
        """Return the seconds until pull requests are to be polled, or until a changed `verdict` may be posted."""
        idle_s = poll_in_s
        if verdict is not None and verdict != state.verdict:
            idle_s = min(idle_s, state.verdict_due_s - self._deps.clock.boot_s())
        if state.merged is not None:
            idle_s = min(idle_s, state.merged.get_due_s() - self._deps.clock.boot_s())
        return max(0.0, idle_s)

    async def _post_verdict(
        self, writer: ForgeWriter, adapter: ForgeAdapter, verdict: CommitStatus | None, *, state: _ChecksState
    ) -> None:
        """Post the tip's status if it changed and the minimum interval has passed."""
        intervals = self._deps.intervals
        now_s = self._deps.clock.boot_s()
        if verdict is None or verdict == state.verdict or now_s < state.verdict_due_s:
            return

        async def send() -> None:
            await adapter.set_status(
                verdict.commit, context=qualify_context(CONTEXT, writer.obj), state=verdict.state, text=verdict.text
            )

        posted = await writer.send("statuses", send)
        if posted:
            state.verdict = verdict
            if state.merged is not None:
                state.merged.record(verdict)
        state.verdict_due_s = now_s + (intervals.status_s if posted else intervals.denied_s)

    async def _publish_checks(
        self,
        writer: ForgeWriter,
        adapter: ForgeAdapter,
        source: GitSource,
        *,
        project: ForgeRepository,
        state: _ChecksState,
    ) -> float:
        """Check the open pull requests and post the results if a poll is due. Return the seconds until the next.

        Nothing is checked unless the source follows a branch and has an accepted revision in force.
        """
        published = writer.published
        now_s = self._deps.clock.boot_s()
        key = NamespacedName(source.metadata.namespace, source.metadata.name)
        revision = self._deps.revisions.get(key)
        if not source.spec.ref.branch or revision is None or not revision.effects_allowed:
            await withdraw_results(writer, adapter, published.pulls)
            return self._deps.intervals.poll_s
        if now_s < published.due_s:
            return published.due_s - now_s
        publisher = PullRequestPublisher(writer, source=source, adapter=adapter, project=project, revision=revision)
        wait_s = await publisher.run()
        published.due_s = self._deps.clock.boot_s() + wait_s
        await state.others.publish(writer, adapter, {source.spec.ref.branch, *self._list_followed(source)})
        return wait_s


def _is_enabled(source: GitSource) -> bool:
    forge = source.spec.forge
    trust = source.spec.trust
    if forge is None or forge.provider == "plain" or forge.credentials_secret_ref is None:
        return False
    return trust is not None and not source.spec.suspend and not source.metadata.deletion_timestamp
