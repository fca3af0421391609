"""The Proposal controller: informers, work queue and event handlers.

A Proposal is enqueued when it changes, when its GitSource's tip, accepted revision or spec changes, when its pull request
shows activity, and periodically. The controller's own status writes enqueue nothing.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from gitops_ctl.api.names import ANNOTATION_REOPEN_AT, ANNOTATION_WHY
from gitops_ctl.api.predicates import reconcile_triggers, strip_managed_fields
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_str
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.git.forge.file_edits import PlanResolve
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.registry import AdapterFactory, build_adapter_factory
from gitops_ctl.git.proposal.branch import ProposalGit
from gitops_ctl.git.proposal.dependencies import ProposalDependencies
from gitops_ctl.git.proposal.judge import ProposalJudge
from gitops_ctl.git.proposal.reconciler import ProposalReconciler
from gitops_ctl.git.proposal.resolve import ResolveReader
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE, PROPOSAL
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming
from gitops_ctl.trust.provenance import AcceptedRevisions


@dataclass(frozen=True, slots=True)
class ProposalOptions:
    """Settings for the Proposal controller.

    Attributes:
        workers: the number of concurrent reconciles.
        namespace: watch only this namespace; empty for all.
        allow_file: accept `file://` URLs.
        require_leader: raises LeadershipLost if the manager may no longer write.
        adapter: the adapter factory; by default it uses `http`.
        revisions: the accepted revisions, by whose policies proposals are judged.
        plan_resolve: resolves the data of such a revision, for a Proposal with `spec.resolve`.
    """

    workers: int = 4
    namespace: str = ""
    allow_file: bool = False
    require_leader: Callable[[], None] = lambda: None
    timing: InformerTiming | None = None
    adapter: AdapterFactory | None = None
    revisions: AcceptedRevisions | None = None
    plan_resolve: PlanResolve | None = None


class ProposalController(ManagedController):
    """Reconciles Proposals until `stop` is called."""

    def __init__(
        self,
        client: KubeClient,
        *,
        git: ProposalGit,
        clones: CloneCache,
        events: EventRecorder,
        http: HttpClient,
        options: ProposalOptions | None = None,
    ) -> None:
        """Set up the informers, work queue and reconciler for Proposals. Nothing is started yet.

        Share one `http` client per process, because it tracks the forges' rate limits.
        """
        self._options = options or ProposalOptions()
        self._proposals, self._sources = (
            Informer(
                client, kind, trim=strip_managed_fields, namespace=self._options.namespace, timing=self._options.timing
            )
            for kind in (PROPOSAL, GIT_SOURCE)
        )
        builder = ControllerBuilder("proposal", client, workers=self._options.workers)
        self.queue = builder.queue
        revisions = self._options.revisions
        if revisions is not None:
            revisions.subscribe(self._enqueue_for_source)
        plan_resolve = self._options.plan_resolve
        deps = ProposalDependencies(
            client=client,
            resource=PROPOSAL,
            git=git,
            clones=clones,
            events=events,
            clock=client.clock,
            require_leader=self._options.require_leader,
            adapter=self._options.adapter or build_adapter_factory(http, client.clock),
            apps=GithubAppTokens(http, client.clock),
            judge=None if revisions is None else ProposalJudge(revisions, clones, client.clock),
            resolver=None
            if revisions is None or plan_resolve is None
            else ResolveReader(revisions, clones, plan_resolve),
        )
        self.reconciler = ProposalReconciler(
            deps,
            lookup=self._proposals.cache.get,
            source=self._get_source,
            all_proposals=self._list_proposals,
            allow_file=self._options.allow_file,
        )
        builder.watches(self._sources, self._on_source_change, on_error=self._enqueue_for_source)
        builder.reconciles(self._proposals, self._on_proposal_change)
        super().__init__(builder.build(self.reconciler.reconcile))

    @property
    def informer(self) -> Informer[JsonObject]:
        """The Proposal informer, which this controller runs."""
        return self._proposals

    def enqueue_pulls(self, source: NamespacedName, numbers: frozenset[int]) -> None:
        """Enqueue the Proposals of a GitSource that have one of these pull requests."""
        for obj in self._list_proposals():
            key = NamespacedName.from_object(obj)
            own_source = NamespacedName(key.namespace, get_str(obj, "spec", "sourceRef", "name"))
            if own_source == source and get_int(obj, "status", "number") in numbers:
                self.queue.add(key)

    def _get_source(self, key: NamespacedName) -> JsonObject | None:
        source = self._sources.cache.get(key)
        if source is None and not self._sources.usable:
            raise Unavailable("the GitSource cache is not synced", subject=f"GitSource/{key}")
        return source

    def _list_proposals(self) -> Iterable[JsonObject]:
        return [obj for _, obj in self._proposals.cache.items()]

    def _on_proposal_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = (value or EMPTY for value in change.values)
        if _get_proposal_triggers(old) == _get_proposal_triggers(new):
            return
        self.queue.add(change.key)
        if not new or not old:
            self._enqueue_for_source(
                NamespacedName(change.key.namespace, get_str(new or old, "spec", "sourceRef", "name"))
            )

    def _on_source_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = (value or EMPTY for value in change.values)
        if _get_source_triggers(old) != _get_source_triggers(new):
            self._enqueue_for_source(change.key)

    def _enqueue_for_source(self, source: NamespacedName) -> None:
        """Enqueue every Proposal of a GitSource."""
        for obj in self._list_proposals():
            key = NamespacedName.from_object(obj)
            if key.namespace == source.namespace and get_str(obj, "spec", "sourceRef", "name") == source.name:
                self.queue.add(key)


def _get_proposal_triggers(obj: JsonObject) -> tuple[object, ...]:
    annotations = (get_str(obj, "metadata", "annotations", name) for name in (ANNOTATION_REOPEN_AT, ANNOTATION_WHY))
    return (*reconcile_triggers(obj), *annotations)


def _get_source_triggers(obj: JsonObject) -> tuple[object, ...]:
    return (*reconcile_triggers(obj), get_str(obj, "status", "observed", "revision"))
