"""The GitSource controller: informer, work queue and event handlers.

A GitSource is enqueued when it changes, on a webhook delivery, and at its poll interval. The controller's own status
writes enqueue nothing.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.predicates import reconcile_triggers, strip_managed_fields
from gitops_ctl.api.view import view_as
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.source.clones import get_tenant, list_clones
from gitops_ctl.git.source.delivery import DeliveryLookup
from gitops_ctl.git.source.dependencies import GitSourceDependencies, SourceGit
from gitops_ctl.git.source.follower import FollowerHooks, SourceFollower
from gitops_ctl.git.source.forge_reviews import build_reader_factory
from gitops_ctl.git.source.reconciler import GitSourceReconciler
from gitops_ctl.git.source.resolved_files import FindStaleFiles, ResolvedFilesChecker
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming
from gitops_ctl.trust.provenance import AcceptedRevisions


@dataclass(frozen=True, slots=True)
class GitSourceOptions:
    """Settings for the GitSource controller.

    Attributes:
        workers: the number of concurrent reconciles.
        namespace: watch only this namespace; empty for all.
        allow_file: accept `file://` URLs.
        require_leader: raises LeadershipLost if the manager may no longer write.
        find_stale_files: finds generated Network as Code files that no longer match their data; None turns that off.
        wait_for_quiet: returns when that search may use the CPU.
        get_delivery: tells whether the devices have a revision; None leaves out the condition Delivered.
    """

    workers: int = 12
    namespace: str = ""
    allow_file: bool = False
    require_leader: Callable[[], None] = lambda: None
    timing: InformerTiming | None = None
    find_stale_files: FindStaleFiles | None = None
    wait_for_quiet: Callable[[], Awaitable[None]] | None = None
    get_delivery: DeliveryLookup | None = None


class GitSourceController(ManagedController):
    """Polls, verifies and publishes GitSources until `stop` is called."""

    def __init__(  # noqa: PLR0913  each is a dependency that the manager injects
        self,
        client: KubeClient,
        *,
        git: SourceGit,
        clones: CloneCache,
        revisions: AcceptedRevisions,
        events: EventRecorder,
        documents: DocumentCache,
        http: HttpClient,
        options: GitSourceOptions | None = None,
    ) -> None:
        """Create the controller. `http` is used to read reviews from forges."""
        # whole: one list of what the controller is made of
        self._options = options or GitSourceOptions()
        self._clones = clones
        self._clones_changed = asyncio.Event()
        self._informer = Informer(
            client,
            GIT_SOURCE,
            trim=strip_managed_fields,
            namespace=self._options.namespace,
            timing=self._options.timing,
        )
        builder = ControllerBuilder("gitsource", client, workers=self._options.workers)
        self.queue = builder.queue
        apps = GithubAppTokens(http, client.clock)
        deps = GitSourceDependencies(
            client=client,
            resource=GIT_SOURCE,
            git=git,
            clones=clones,
            revisions=revisions,
            events=events,
            clock=client.clock,
            random=client.draw,
            require_leader=self._options.require_leader,
            reviews=build_reader_factory(client, http=http, clock=client.clock, apps=apps),
            http=http,
            apps=apps,
            resolved_files=self._add_checker(builder),
            get_delivery=self._options.get_delivery,
        )
        self._deps = deps
        self._documents = documents
        self.reconciler = GitSourceReconciler(
            deps,
            lookup=self._informer.cache.get,
            sources=self._list_sources,
            documents=documents,
            allow_file=self._options.allow_file,
        )
        builder.reconciles(self._informer, self._on_change)
        builder.runs(self._prune_clones)
        builder.runs(self.reconciler.notes.run)
        super().__init__(builder.build(self.reconciler.reconcile))
        revisions.set_exists_check(self._may_exist)

    @property
    def informer(self) -> Informer[JsonObject]:
        """The GitSource informer, which this controller runs and others share."""
        return self._informer

    def request_poll(self, source: NamespacedName) -> None:
        """Queue an urgent poll of a GitSource, as after a webhook delivery."""
        self.reconciler.request_poll(source)
        self.queue.add(source, urgent=True)

    def request_status(self, source: NamespacedName) -> None:
        """Queue an urgent update of a GitSource's status, for a result that does not come from its server."""
        self.reconciler.request_status(source)
        self.queue.add(source, urgent=True)

    def build_follower(self, hooks: FollowerHooks) -> SourceFollower:
        """Return a controller that publishes the revisions of other replicas' sources, using the same caches."""
        return SourceFollower(
            self._deps, self._informer, hooks, documents=self._documents, allow_file=self._options.allow_file
        )

    def _add_checker(self, builder: ControllerBuilder) -> ResolvedFilesChecker | None:
        if self._options.find_stale_files is None:
            return None
        checker = ResolvedFilesChecker(
            self._options.find_stale_files,
            self._clones,
            notify=self.request_status,
            wait_for_turn=self._options.wait_for_quiet,
        )
        builder.runs(checker.run)
        return checker

    def _list_sources(self) -> Iterator[JsonObject]:
        return (obj for _, obj in self._informer.cache.items())

    async def _prune_clones(self) -> None:
        """Delete unused clones at startup, and whenever a source is deleted or changes its clone."""
        while True:
            await self._informer.synced.wait()
            self._clones_changed.clear()
            self._clones.keep_only(list_clones(self._list_sources()))
            await self._clones_changed.wait()

    def _may_exist(self, source: NamespacedName) -> bool:
        """Return True if the GitSource is in the informer cache, or if the cache has not synced yet."""
        return not self._informer.settled.is_set() or self._informer.cache.get(source) is not None

    def _on_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = (value or EMPTY for value in change.values)
        if reconcile_triggers(old) != reconcile_triggers(new):
            self.reconciler.handle_change(change.key)
            self.queue.add(change.key)
        before = view_as(GitSource, old)
        after = view_as(GitSource, new)
        if (before.spec.url, get_tenant(before)) != (after.spec.url, get_tenant(after)):
            self._clones_changed.set()
