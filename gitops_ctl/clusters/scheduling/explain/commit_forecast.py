"""Forecast a commit against the live cluster, and say for each managed queue what leaves, changes and is drained."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from fractions import Fraction
from typing import TYPE_CHECKING

from gitops_ctl.api.names import ANNOTATION_ALLOW_DRAIN, ANNOTATION_ALLOW_NODE_DROP
from gitops_ctl.clusters.scheduling.explain.forecast import Forecast, LiveCluster, ProposedDocuments, forecast
from gitops_ctl.clusters.scheduling.explain.live_cluster import by_name, read_live_cluster
from gitops_ctl.clusters.scheduling.explain.preview import QueueChange, QueueOutcome
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.model import ManagedQueue, is_managed, parse_managed_queues
from gitops_ctl.clusters.scheduling.queues.plan import pool_nodes
from gitops_ctl.clusters.scheduling.selectors import Labels, get_labels
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.jobs.change import DeclaredChange, DueAnnotation, ObjectPlan
from gitops_ctl.kube.quantity import format_quantity
from gitops_ctl.kube.resources import CLUSTER_QUEUE, CONFIG_MAP, TOPOLOGY_SOURCE, Resource

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


@dataclass(frozen=True, slots=True)
class CommitForecast:
    """What a commit would do to a cluster, with the inputs of that forecast."""

    live: LiveCluster
    proposed: ProposedDocuments
    result: Forecast
    options: SchedulingOptions

    def list_failures(self, source: str) -> Iterator[str]:
        """Yield why a TopologySource would not be Ready."""
        for change in self.result.sources:
            if change.name == source and (change.fails or change.is_refused):
                yield f"It would not be Ready ({change.reason}): {change.message}."

    def find_refusal(self, source: str) -> Refused | None:
        """Return why the controller would refuse a TopologySource or its whole snapshot, if it would."""
        for change in self.result.sources:
            if change.name == source and change.is_refused:
                return Refused(f"{change.reason}: {change.message}", code=ErrorCode.WOULD_FAIL)
        return None

    def list_due_drops(self, source: ObjectId) -> Iterator[DueAnnotation]:
        """Yield the consent that a TopologySource would wait for, if many Nodes lose their labels."""
        for change in self.result.sources:
            if change.name == source.name and change.blocked_drop:
                yield DueAnnotation(source, ANNOTATION_ALLOW_NODE_DROP, change.blocked_drop)

    def plan_queues(self) -> Iterator[ObjectPlan]:
        """Yield a plan for each managed queue whose Nodes, quota or Workloads the commit changes."""
        old = {queue.name: queue for queue in parse_managed_queues(self.live.queues)}
        new = old | {queue.name: queue for queue in parse_managed_queues(self.proposed.queues)}
        changes = {change.queue: change for change in self.result.preview.queues}
        labels = {name: get_labels(node) for name, node in self.live.nodes.items()}
        for name in sorted(new):
            change = changes.get(name)
            before = self._list_pool(old.get(name), labels)
            after = self._list_pool(new[name] if change else None, self.result.preview.labels)
            effects = tuple(self._list_effects(change, before, after)) if change else ()
            risks = (*_list_losses(before, after), *self._list_risks(name, change))
            consents = tuple(_list_consents(change)) if change else ()
            queue = ObjectId(*CLUSTER_QUEUE.gvk.group_kind, "", name)
            due = (DueAnnotation(queue, ANNOTATION_ALLOW_DRAIN, change.digest),) if change and consents else ()
            if effects or risks:
                failure = self._find_queue_refusal(change)
                yield ObjectPlan(f"Queue {name}", effects, risks, consents, failure=failure, due=due)

    def _find_queue_refusal(self, change: QueueChange | None) -> Refused | None:
        """Only an edited queue counts, so that one which is refused already does not stop each other change."""
        if change is None or change.refusal is None or change.queue not in by_name(self.proposed.queues):
            return None
        return Refused(f"{change.refusal.reason}: {change.refusal.message}", code=ErrorCode.WOULD_FAIL)

    def _list_pool(self, queue: ManagedQueue | None, nodes: Mapping[str, Labels]) -> frozenset[str]:
        return frozenset(pool_nodes(queue, nodes, options=self.options)) if queue else frozenset()

    def _list_effects(self, change: QueueChange, before: frozenset[str], after: frozenset[str]) -> Iterator[str]:
        if joining := sorted(after - before):
            yield f"+ Nodes ({len(joining)}): {format_list(joining)}"

        moved: dict[str, list[str]] = {}
        for node, _, profile in self.result.preview.profiles:
            if node in before & after:
                moved.setdefault(" > ".join(self.result.preview.levels[profile]), []).append(node)
        yield from (f"~ {format_list(nodes)}: the levels become {levels}" for levels, nodes in moved.items())

        for flavor in sorted(change.before.keys() | change.after.keys()):
            old, new = (_format_quota(quotas.get(flavor)) for quotas in (change.before, change.after))
            if old != new:
                yield f"~ quota of {flavor}: {old} -> {new}"

    def _list_risks(self, queue: str, change: QueueChange | None) -> Iterator[str]:
        if change is not None and change.refusal is not None:
            yield f"It would keep its last plan ({change.refusal.reason}): {change.refusal.message}."
        if evicted := [item.workload.name for item in self.result.evicted if item.workload.queue == queue]:
            yield f"It is drained, which evicts {format_list(evicted)}."
        elif change is not None and change.outcome is QueueOutcome.DRAIN:
            yield "It is drained. No Workload holds quota in it now."
        for workload, level in self.result.stranded:
            if workload.queue == queue:
                yield f"{workload.name} requires {level}, which no flavor would have."
        for split in self.result.splits:
            if split.workload.queue == queue:
                yield f"{split.workload.name} {split.describe()}."


async def fetch_forecast(
    client: KubeClient, change: DeclaredChange, *, now: datetime, options: SchedulingOptions
) -> CommitForecast:
    """Read the cluster, and forecast the scheduling documents that the commit changes.

    Raises:
        GitopsError: the server does not respond, or the user may not read one of the kinds.
    """
    live = await read_live_cluster(client, options=options, proposed=_list_proposed(change, options).sources)
    return build_forecast(live, change, now=now, options=options)


def build_forecast(
    live: LiveCluster, change: DeclaredChange, *, now: datetime, options: SchedulingOptions
) -> CommitForecast:
    """Forecast the scheduling documents that the commit changes. No I/O."""
    proposed = _list_proposed(change, options)
    return CommitForecast(live, proposed, forecast(live, proposed, now=now, options=options), options)


def _list_proposed(change: DeclaredChange, options: SchedulingOptions) -> ProposedDocuments:
    def list_new(resource: Resource) -> list[JsonObject]:
        return [new for _, _, new in change.list_changed(resource) if new]

    # A snapshot is only read from the worker namespace, so that is the one which its Sync must set.
    named = {name: name.namespace or options.worker_namespace for name in change.list_names(CONFIG_MAP.gvk.group_kind)}
    gone = change.old.keys() - change.new.keys()
    return ProposedDocuments(
        sources=tuple(list_new(TOPOLOGY_SOURCE)),
        config_maps={(named[name], name.name): new for name, _, new in change.list_changed(CONFIG_MAP) if new},
        queues=tuple(filter(is_managed, list_new(CLUSTER_QUEUE))),
        removed=frozenset(name._replace(namespace=named.get(name, "")) for name in gone),
    )


def _list_losses(before: frozenset[str], after: frozenset[str]) -> Iterator[str]:
    if leaving := sorted(before - after):
        yield f"These Nodes leave it ({len(leaving)} of {len(before)}): {format_list(leaving)}."
    if before and not after:
        yield "It would have no Node, and admit no job."


def _list_consents(change: QueueChange) -> Iterator[str]:
    if change.lacks_consent and change.workloads:
        command = f"gitops-ctl consent drain {change.digest} FILE --name {change.queue}"
        yield f"The drain waits for `{command}`, with the queue's file, or for the Workloads to end."


def _format_quota(quota: Fraction | None) -> str:
    return "none" if quota is None else format_quantity(quota)
