"""The controller that posts commit statuses and pull request comments to the forge.

A GitSource is enqueued when its commit status would change, when it accepts a new revision, when its forge shows
activity, and periodically to poll its open pull requests.

The controller shares the GitSource and Sync informers but has its own queue and workers, so a slow or unreachable forge
never delays fetching or verification.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from gitops_ctl.api.gitops.kinds import GitSource, Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import Refused, Unavailable
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.remote.push import GitPusher
from gitops_ctl.core.repository.remote.transport import GitTransport
from gitops_ctl.core.repository.url import get_repository_key
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.registry import AdapterFactory, build_adapter_factory
from gitops_ctl.git.source.checks.completer import PullCompleter
from gitops_ctl.git.source.checks.merge_methods import is_check_required, read_methods
from gitops_ctl.git.source.checks.publisher import ChecksDependencies, ChecksIntervals, PullChecker
from gitops_ctl.git.source.checks.reconciler import ChecksReconciler
from gitops_ctl.git.source.checks.watcher import ForgeWatcher
from gitops_ctl.git.source.delivery import DeliveryJudge
from gitops_ctl.git.source.resolved_files import FindStaleFiles
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.trust.provenance import AcceptedRevisions


@dataclass(frozen=True, slots=True)
class ChecksOptions:
    """Settings for the checks controller.

    Attributes:
        workers: the number of concurrent reconciles, and so of concurrent checks.
        allow_file: accept `file://` URLs.
        require_leader: raises LeadershipLost if the manager may no longer write.
        adapter: the adapter factory; by default it uses `http`.
        deliveries: tells whether a commit is delivered. With None, only the Syncs count.
        find_stale_files: compares the resolved files of an overtaken commit with its data.
        pusher: pushes the resolved files of a pull request. With None, no pull request is completed.
        on_push: is told of a GitSource whose branch may have moved.
        on_pulls: is told of the pull requests of a GitSource that have had activity.
    """

    workers: int = 2
    allow_file: bool = False
    require_leader: Callable[[], None] = lambda: None
    adapter: AdapterFactory | None = None
    intervals: ChecksIntervals | None = None
    deliveries: DeliveryJudge | None = None
    find_stale_files: FindStaleFiles | None = None
    pusher: GitPusher | None = None
    on_push: Callable[[NamespacedName], None] = lambda _source: None
    on_pulls: Callable[[NamespacedName, frozenset[int]], None] = lambda _source, _numbers: None


@dataclass(frozen=True, slots=True)
class SharedCaches:
    """The caches shared with the GitSource and Sync controllers, so nothing is watched twice.

    Attributes:
        sources, syncs: informers that their own controllers run.
    """

    sources: Informer[JsonObject]
    syncs: Informer[JsonObject]
    git: GitTransport
    clones: CloneCache
    revisions: AcceptedRevisions


class ChecksController(ManagedController):
    """Posts commit statuses and pull request comments to the forge for each GitSource, until `stop` is called."""

    def __init__(
        self,
        client: KubeClient,
        shared: SharedCaches,
        *,
        events: EventRecorder,
        check: PullChecker,
        http: HttpClient,
        options: ChecksOptions | None = None,
    ) -> None:
        """Create the controller. `check` checks a pull request head, and `http` reaches the forges."""
        self._options = options or ChecksOptions()
        self._sources = shared.sources
        self._syncs = shared.syncs
        builder = ControllerBuilder("telling", client, workers=self._options.workers)
        self.queue = builder.queue
        apps = GithubAppTokens(http, client.clock)
        deps = ChecksDependencies(
            client=client,
            git=shared.git,
            clones=shared.clones,
            revisions=shared.revisions,
            events=events,
            clock=client.clock,
            require_leader=self._options.require_leader,
            adapter=self._options.adapter or build_adapter_factory(http, client.clock),
            apps=apps,
            read_methods=partial(read_methods, client=client, http=http, apps=apps),
            find_stale_files=self._options.find_stale_files,
            checker=check,
            completer=self._build_completer(client, check, http, apps),
            intervals=self._options.intervals or ChecksIntervals(),
            allow_file=self._options.allow_file,
        )
        watcher = ForgeWatcher(client.clock, on_push=self._options.on_push, on_pulls=self._on_pulls)
        self.reconciler = ChecksReconciler(
            deps,
            lookup=self._sources.cache.get,
            syncs=self._list_syncs,
            list_followed=self._list_followed,
            deliveries=self._options.deliveries,
            watcher=watcher,
        )
        builder.runs(watcher.run)
        builder.shares(self._sources, self._on_source_change, on_error=self.queue.add)
        builder.shares(self._syncs, self._on_sync_change, on_error=self._enqueue_all)
        super().__init__(builder.build(self.reconciler.reconcile))
        shared.revisions.subscribe(self._enqueue)

    def _build_completer(
        self, client: KubeClient, checker: PullChecker, http: HttpClient, apps: GithubAppTokens
    ) -> PullCompleter | None:
        if self._options.pusher is None:
            return None
        return PullCompleter(
            client=client,
            git=self._options.pusher,
            clock=client.clock,
            require_leader=self._options.require_leader,
            run_check=checker.check,
            is_check_required=partial(is_check_required, client=client, http=http, apps=apps),
            list_followed=self._list_followed,
            apps=apps,
        )

    def _list_followed(self, source: GitSource) -> set[str]:
        """Return the branches that any GitSource follows in the repository of this one."""
        repository = get_repository_key(source.spec.url)
        branches = set()
        for _, obj in self._sources.cache.items():
            spec = view_as(GitSource, obj).spec
            with suppress(Refused):  # a source with an invalid URL follows nothing
                if get_repository_key(spec.url) == repository:
                    branches.add(spec.ref.branch or "")
        return branches

    def _list_syncs(self, source: NamespacedName) -> Iterable[JsonObject]:
        if not self._syncs.usable:
            raise Unavailable("the Sync cache is not synced", subject=f"GitSource/{source}")
        return [
            obj
            for key, obj in self._syncs.cache.items()
            if key.namespace == source.namespace and _get_source_name(obj) == source.name
        ]

    def _on_pulls(self, source: NamespacedName, numbers: frozenset[int]) -> None:
        self.reconciler.notice_pulls(source, numbers)
        self._enqueue(source)
        self._options.on_pulls(source, numbers)

    def _on_source_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = (value or EMPTY for value in change.values)
        if _get_triggers(old) != _get_triggers(new):
            self.queue.add(change.key)

    def _on_sync_change(self, change: CacheChange[JsonObject]) -> None:
        for side in (change.old, change.new):
            if side is not None:
                # A reconcile looks at every Sync, and one commit changes the status of each: coalesce the changes.
                source = NamespacedName(change.key.namespace, _get_source_name(side.value))
                self._enqueue(source, delay_s=len(self._syncs.cache) // 10 * 0.03)

    def _enqueue(self, source: NamespacedName, *, delay_s: float = 0.0) -> None:
        if self._sources.cache.get(source) is None:
            return
        if delay_s:
            self.queue.add_after(source, delay_s)
        else:
            self.queue.add(source)

    def _enqueue_all(self, _sync: NamespacedName) -> None:
        for source, _ in self._sources.cache.items():
            self.queue.add(source)


def _get_source_name(sync: JsonObject) -> str:
    return view_as(Sync, sync).spec.source_ref.name


def _get_triggers(obj: JsonObject) -> tuple[object, ...]:
    source = view_as(GitSource, obj)
    return source.spec, source.status, source.metadata.deletion_timestamp
