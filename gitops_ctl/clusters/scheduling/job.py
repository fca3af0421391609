"""Topology: what a commit does to the labels of Nodes, and what a source, a queue or a model deployment waits for."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime
from typing import TYPE_CHECKING, Final, cast

from gitops_ctl.api.fields import DueConsent
from gitops_ctl.api.names import ANNOTATION_ALLOW_DRAIN, ANNOTATION_ALLOW_NODE_DROP
from gitops_ctl.clusters.scheduling.deployments.preview import plan_deployments
from gitops_ctl.clusters.scheduling.explain.commit_plan import plan_sources
from gitops_ctl.clusters.scheduling.queues.migration import (
    CONDITION,
    MOVING_IDLE,
    NO_NODES,
    drain_age_s,
    is_draining,
    read_due_digest,
)
from gitops_ctl.clusters.scheduling.queues.model import NONE, PHASE, TAS_QUEUE, ManagedQueue, is_managed
from gitops_ctl.clusters.scheduling.sources.model import has_applied
from gitops_ctl.clusters.scheduling.sources.snapshot import decode
from gitops_ctl.core.conditions import get_condition, get_ready_condition, is_true
from gitops_ctl.core.duration import format_duration
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.next_step import build_cluster_step
from gitops_ctl.jobs.change import ChangedInput, DeclaredChange, ObjectPlan
from gitops_ctl.jobs.description import (
    NOT_OBSERVED,
    KindDescription,
    build_consent_step,
    build_finding,
    build_own_consent,
    build_row,
    describe_unread,
    is_observed,
)
from gitops_ctl.jobs.state import CommitStage, Finding, LiveObjects, Progress, get_key
from gitops_ctl.kube import resources

if TYPE_CHECKING:
    from gitops_ctl.clusters.scheduling.explain.commit_forecast import CommitForecast

FORECAST: Final = ObjectId(*resources.TOPOLOGY_SOURCE.gvk.group_kind, "", "")
"""The key in `DeclaredChange.observed` of the forecast for all sources and queues."""


class TopologyDescription(KindDescription):
    """Describes a TopologySource, with the ConfigMap that holds its snapshot."""

    def plan_change(self, change: DeclaredChange) -> Iterator[ObjectPlan]:
        kind = self.resource.gvk.group_kind
        if change.list_names(kind) or any(name.group_kind == kind for name in change.read_after(self.resource)):
            forecast = _get_forecast(change)
            yield from plan_sources(change, forecast)
            if forecast is not None and not change.list_names(resources.CLUSTER_QUEUE.gvk.group_kind):
                yield from forecast.plan_queues()

    def assess_delivery(self, obj: JsonObject, live: LiveObjects) -> Progress:
        """A source is delivered once the managed queues have followed it, and admit jobs."""
        progress = super().assess_delivery(obj, live)
        applied = get_str(obj, "status", "appliedState")
        if progress.stage is not CommitStage.APPLIED:
            return progress
        if resources.CLUSTER_QUEUE in live.forbidden:
            return Progress(CommitStage.NOT_ASSESSED, message="it is applied, but the queues cannot be read")

        queues = _list_queues(live)
        if queues and get_str(obj, "status", "plannedState") != applied:
            return Progress(CommitStage.WAITING, message="the managed queues have not followed it yet")
        return _select_worst(progress, *(_assess_queue(queue, live) for queue in queues))

    def assess_removal(self, live: LiveObjects) -> Progress | None:
        """A deleted source cannot record that the queues have followed it, so only a bad result is certain."""
        queues = _list_queues(live)
        if not queues:
            return None
        message = "it is deleted; `gitops-ctl status` shows within two minutes what that does to the managed queues"
        unknown = Progress(CommitStage.NOT_ASSESSED, message=message)
        results = (_assess_queue(queue, live) for queue in queues)
        return _select_worst(unknown, *(result for result in results if result.stage is not CommitStage.APPLIED))

    def reads(self, obj: JsonObject, changed: ChangedInput, _live: LiveObjects) -> bool:
        name = changed.name
        return get_key(get_object(obj, "spec", "configMap", "configMapRef")) == (name.namespace, name.name)

    def assess_input(self, obj: JsonObject, changed: ChangedInput, live: LiveObjects) -> Progress:
        if not changed.new:
            return super().assess_input(obj, changed, live)
        key = get_str(obj, "spec", "configMap", "key")
        new = decode(get_str(changed.new, "data", key)).snapshot
        if new is None or not has_applied(obj, new):
            return describe_unread(changed)
        return Progress(CommitStage.APPLIED)

    def summarize(self, obj: JsonObject, _live: LiveObjects) -> JsonObject:
        return source_summary(obj)

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        row = source_summary(obj)
        if get_str(row, "ready") != "True" and (digest := get_str(row, "blockedDropDigest")):
            yield build_finding(row, build_consent_step(row, "node-drop", digest))
        elif get_str(row, "ready") == "False" and (reason := get_str(row, "reason")):
            text = "Correct the source or its snapshot. To see what the reason means:"
            yield build_finding(row, build_cluster_step(text, "explain", reason, namespace=""), is_failure=True)
        else:
            yield from super().list_findings(obj, live)

    def list_consents(self, obj: JsonObject, live: LiveObjects) -> Iterator[DueConsent]:
        if digest := get_str(obj, "status", "blockedDropDigest"):
            yield build_own_consent(obj, ANNOTATION_ALLOW_NODE_DROP, digest)

        # A queue is Kueue's kind and stores no verdict, so the sources have its consent.
        for queue in _list_queues(live):
            for consent in QueueDescription(resources.CLUSTER_QUEUE).list_consents(queue, live):
                yield consent.model_copy(update={"object": str(ObjectId.from_object(queue))})


class QueueDescription(KindDescription):
    """Describes a managed ClusterQueue."""

    def plan_change(self, change: DeclaredChange) -> Iterator[ObjectPlan]:
        forecast = _get_forecast(change)
        if forecast is not None:
            yield from forecast.plan_queues()
        for name, old, new in change.list_changed(self.resource):
            if forecast is None and old and (is_managed(old) or is_managed(new)):
                risk = "It may be drained, which evicts its Workloads. Run gitops-ctl plan topology against the cluster to see."
                yield ObjectPlan(f"Queue {name.name}", risks=(risk,))
        yield from super().plan_change(change)

    def is_managed(self, obj: JsonObject) -> bool:
        return is_managed(obj)

    def assess_delivery(self, obj: JsonObject, live: LiveObjects) -> Progress:
        progress = super().assess_delivery(obj, live)
        if progress.stage is CommitStage.WAITING and progress.reason == NO_NODES:
            # Its first Nodes may come much later, so nobody should wait for them.
            return Progress(CommitStage.NOT_ASSESSED, NO_NODES, progress.message)
        return progress

    def summarize(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        return queue_summary(obj, now=live.now)

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        row = self.summarize(obj, live)
        words = ("explain", "queue", get_str(row, "name"))
        if get_str(row, "reason") == "AwaitingDrainApproval":
            # The status of a queue is Kueue's, and has no field for the digest. `explain` computes it.
            text = "To see what would be drained, and the DIGEST that the approval is missing for:"
            consent = build_consent_step(row, "drain", "DIGEST")
            yield build_finding(row, build_cluster_step(text, *words, namespace=""), consent)
        elif get_str(row, "ready") == "False" and not self.is_under_way(row):
            step = build_cluster_step("Correct in Git what this explains:", *words, namespace="")
            yield build_finding(row, step, is_failure=True)
        elif get_str(row, "ready") != "True":
            yield build_finding(row)

    def list_consents(self, obj: JsonObject, _live: LiveObjects) -> Iterator[DueConsent]:
        condition = get_condition(get_object(obj, "status"), CONDITION) or EMPTY
        if digest := read_due_digest(get_str(condition, "message")):
            yield build_own_consent(obj, ANNOTATION_ALLOW_DRAIN, digest)

    def is_under_way(self, row: JsonObject) -> bool:
        return get_str(row, "reason") in ("Migrating", MOVING_IDLE)


class ModelDescription(KindDescription):
    """Describes a ModelDeployment."""

    def plan_change(self, change: DeclaredChange) -> Iterator[ObjectPlan]:
        yield from plan_deployments(change)
        yield from super().plan_change(change)

    def summarize(self, obj: JsonObject, _live: LiveObjects) -> JsonObject:
        return summarize_model(obj)

    def is_under_way(self, row: JsonObject) -> bool:
        return get_str(row, "reason") in ("Starting", "Updating")


def changes_scheduling(change: DeclaredChange) -> bool:
    """Return True if a commit changes a TopologySource, the ConfigMap of one, or a managed queue."""
    queues = (document for _, old, new in change.list_changed(resources.CLUSTER_QUEUE) for document in (old, new))
    kind = resources.TOPOLOGY_SOURCE.gvk.group_kind
    if change.list_names(kind) or any(map(is_managed, queues)):
        return True
    names = {name.name for name in change.list_names(resources.CONFIG_MAP.gvk.group_kind)}
    if not names:
        return False
    sources = change.read_after(resources.TOPOLOGY_SOURCE).values()
    return any(get_str(source, "spec", "configMap", "configMapRef", "name") in names for source in sources)


def _get_forecast(change: DeclaredChange) -> CommitForecast | None:
    return cast("CommitForecast | None", change.observed.get(FORECAST))


def _list_queues(live: LiveObjects) -> list[JsonObject]:
    return list(filter(is_managed, live.get_objects(resources.CLUSTER_QUEUE).values()))


def _select_worst(*results: Progress) -> Progress:
    return min(results, key=lambda result: list(CommitStage).index(result.stage))


def _assess_queue(obj: JsonObject, live: LiveObjects) -> Progress:
    """Return whether a queue has its plan, as the result of a source."""
    progress = QueueDescription(resources.CLUSTER_QUEUE).assess_delivery(obj, live)
    return replace(progress, message=f"queue {get_key(obj)[1]}: {progress.message}")


def _selects_no_node(source: JsonObject) -> bool:
    """Return True if a Ready source has no effect."""
    status = get_object(source, "status")
    is_applied = is_true(status, "Ready") and is_observed(source)
    return is_applied and not get_int(status, "selectedNodes")


def _has_lost_its_nodes(queue: ManagedQueue) -> bool:
    """Return True if a queue that Git wants to admit jobs has no flavor, and had some once."""
    return queue.desired_policy == NONE and not queue.managed.groups and TAS_QUEUE in queue.managed.annotations


def source_summary(obj: JsonObject) -> JsonObject:
    """Return the row of a TopologySource."""
    status = get_object(obj, "status")
    cause = get_str(get_condition(status, "Valid") or EMPTY, "message")
    ready = get_ready_condition(obj)
    if _selects_no_node(obj):
        ready = {**ready, "status": "False", "reason": NO_NODES, "message": "its nodeSelector selects no Node"}
    message = get_str(ready, "message")
    return {
        **build_row(resources.TOPOLOGY_SOURCE, obj, ready),
        "message": message if cause in message else "; ".join(filter(None, (cause, message))),
        "revision": get_str(status, "lastSuccessfulRevision"),
        "sourceKind": get_str(status, "sourceKind"),
        "selectedNodes": get_int(status, "selectedNodes"),
        "conflictedNodes": get_int(status, "conflictedNodes"),
        **({"blockedDropDigest": digest} if (digest := get_str(status, "blockedDropDigest")) else {}),
    }


def queue_summary(obj: JsonObject, *, now: datetime) -> JsonObject:
    """Return the row of a managed ClusterQueue. During a drain, the message starts with its age."""
    queue = ManagedQueue.from_json(obj)
    ready = get_condition(get_object(obj, "status"), CONDITION) or EMPTY
    generation = get_int(obj, "metadata", "generation")
    if get_str(ready, "status") == "True" and get_int(ready, "observedGeneration", default=generation) < generation:
        ready = {"reason": NOT_OBSERVED, "message": "its status is still that of an earlier spec"}
    elif get_str(ready, "status") == "True" and _has_lost_its_nodes(queue):
        ready = {**ready, "status": "False", "reason": NO_NODES, "message": "it has no Node left, and admits no job"}
    age = drain_age_s(queue, now=now) if is_draining(queue) else None
    message = get_str(ready, "message")
    if age is not None:
        message = "; ".join(part for part in (f"draining for {format_duration(max(0, int(age)))}", message) if part)
    return {
        **build_row(resources.CLUSTER_QUEUE, obj, ready),
        "message": message,
        "phase": queue.managed.annotations.get(PHASE, ""),
        "stopPolicy": queue.managed.policy,
        "reservingWorkloads": queue.usage.reserving,
    }


def summarize_model(obj: JsonObject) -> JsonObject:
    """Return the row of a ModelDeployment. It also says if Pods missed the Nodes that hold the model."""
    message = get_str(get_ready_condition(obj), "message", default="no status yet; check that the manager runs")
    preference = get_condition(get_object(obj, "status"), "ModelPreferred") or EMPTY
    if get_str(preference, "status") == "False":
        message += f"; {get_str(preference, 'message')}"
    return {
        **build_row(resources.MODEL_DEPLOYMENT, obj),
        "message": message,
        "roles": list(get_objects(obj, "status", "roles")),
        "waiting": list(get_objects(obj, "status", "waiting")),
    }
