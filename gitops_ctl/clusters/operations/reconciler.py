"""Reconciler for TalosClusters: reads a cluster's objects, runs the planner, and makes one write at a time.

It never connects to a machine or a target cluster, and the only specs it writes are those of the TalosOperations and
Proposals that it creates. The TalosCluster and its unfinished operations are read from the API server in every
iteration, so no plan is based on a cache that has missed the last write. Statuses that carry state are written with a
compare-and-swap.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final, Literal, Protocol

import structlog

from gitops_ctl.api.names import FIELD_MANAGER_CNI
from gitops_ctl.clusters.operations.decode import parse_cluster, parse_machine, parse_operation
from gitops_ctl.clusters.operations.kube_proxy.git_mode import NO_GIT_MODE, GitMode, describe_unlocated
from gitops_ctl.clusters.operations.kube_proxy.plan.reliance import needs_replacement
from gitops_ctl.clusters.operations.maintenance.config_patches import add_config_patches
from gitops_ctl.clusters.operations.maintenance.inherited import plan_inherited_values
from gitops_ctl.clusters.operations.maintenance.spec import MaintenanceRequest
from gitops_ctl.clusters.operations.messages import ValuesStatus
from gitops_ctl.clusters.operations.model import (
    KINDS,
    Cluster,
    ClusterAuthorization,
    ClusterOperation,
    ClusterRecord,
    ConsentCommit,
    OperationState,
    Phase,
)
from gitops_ctl.clusters.operations.observed import ClusterObservation, ClusterProblem
from gitops_ctl.clusters.operations.plan.operation import ClusterDecision, ClusterPlanInputs, plan
from gitops_ctl.clusters.operations.plan.pending import build_machine_report
from gitops_ctl.clusters.operations.plan.start import list_open_migrations
from gitops_ctl.clusters.operations.proposals import (
    build_pull_request_status,
    cleanup_name,
    values_name,
)
from gitops_ctl.clusters.operations.readiness import list_cluster_conditions
from gitops_ctl.clusters.operations.status import (
    build_cluster_status,
    build_operation,
    build_operation_status,
    strip_worker_fields,
)
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.conditions import merge_conditions
from gitops_ctl.core.errors import GitopsError, InternalError
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_str
from gitops_ctl.git.forge.proposal_request import build_withdrawn, extract_desired, get_rejection, is_watched
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import AlreadyExists
from gitops_ctl.kube.resources import PROPOSAL, TALOS_CLUSTER, TALOS_MACHINE, TALOS_OPERATION
from gitops_ctl.kube.retry import with_preconditions
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.kube.runtime.status import apply_status, swap_status, write_status

CACHE_RETRY_S: Final = 2.0
"""Requeue delay while the machine or operation cache is incomplete."""

VALUES_RETRY_S: Final = 10.0
"""Requeue delay while Cilium's values count. A commit of theirs that no source accepts is no event."""

MAX_WRITES: Final = 16
"""Limit on writes per reconcile; more than any path through the planner needs before it has to wait."""

UNKNOWN_LOCATION: Final = ValuesStatus("the Application's or release's Helm values in Git")

log = structlog.get_logger(__name__)


class AuthorizationSource(Protocol):
    """Provides what Git declares for a cluster; implemented by `AuthorizationReader`."""

    async def read(self, obj: JsonObject) -> ClusterAuthorization: ...


class ProposalSource(Protocol):
    """Provides the mode and location of the Cilium values and the desired proposals; implemented by `ValuesLookup`."""

    async def read_mode(self, cluster: Cluster) -> GitMode: ...

    async def locate_values(
        self, cluster: Cluster, operation: ClusterOperation, observed: ClusterObservation
    ) -> ValuesStatus: ...

    async def desired_proposal(
        self, cluster: Cluster, operation: ClusterOperation, authorization: ClusterAuthorization
    ) -> JsonObject | None: ...


@dataclass(frozen=True, slots=True)
class TalosClusterCaches:
    """Views of the informer caches. While `usable` is false, an object that they lack may still exist."""

    usable: Callable[[], bool]
    machines: Callable[[NamespacedName], tuple[JsonObject, ...]]
    operations: Callable[[NamespacedName], tuple[JsonObject, ...]]
    proposal: Callable[[NamespacedName], JsonObject | None]
    patches: Callable[[NamespacedName], tuple[JsonObject, ...]]


@dataclass(frozen=True, slots=True)
class TalosClusterDependencies:
    """The clients and callbacks of the reconciler."""

    client: KubeClient
    caches: TalosClusterCaches
    authorization: AuthorizationSource
    proposals: ProposalSource
    clock: Clock
    emit: Emit
    require_leader: Callable[[], None]


@dataclass(frozen=True, slots=True)
class _Snapshot:
    """A TalosCluster, its operations by UID and its machines as read in one iteration, and the planner's inputs."""

    obj: JsonObject
    operations: dict[str, JsonObject]
    machines: tuple[JsonObject, ...]
    inputs: ClusterPlanInputs

    @property
    def now(self) -> datetime:
        return self.inputs.now


class TalosClusterReconciler:
    """Starts and advances the kube-proxy migrations and maintenance of TalosClusters, and writes their statuses."""

    def __init__(self, deps: TalosClusterDependencies) -> None:
        self._deps = deps
        self._created: dict[NamespacedName, set[str]] = {}

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Read, plan and write for one TalosCluster until nothing is left to write.

        Returns the requeue delay in seconds, or None if no requeue is needed.

        Raises:
            GitopsError: a read or write failed. Earlier writes remain, and the next reconcile continues from them.
            LeadershipLost: this process is no longer the leader.
        """
        if not self._deps.caches.usable():
            return CACHE_RETRY_S

        for _ in range(MAX_WRITES):
            obj = await self._deps.client.find(TALOS_CLUSTER.path(key.namespace, key.name))
            if obj is None or is_terminating(obj):
                self._created.pop(key, None)
                return None

            snapshot = await self._read(key, obj)
            decision = plan(snapshot.inputs)
            wrote = await self._write(snapshot, decision)
            if wrote:
                continue  # the next decision must see this write

            await self._update_dependents(snapshot, decision)
            return _compute_delay_s(snapshot, decision)
        raise InternalError(f"the reconcile did not converge after {MAX_WRITES} writes", subject=f"TalosCluster {key}")

    async def _read(self, key: NamespacedName, obj: JsonObject) -> _Snapshot:
        machines = self._deps.caches.machines(key)
        operations = await self._read_operations(key, obj)
        parsed = tuple(operation for item in operations.values() if (operation := parse_operation(item)) is not None)

        cluster = parse_cluster(obj)
        authorization = await self._deps.authorization.read(obj)
        patches = self._deps.caches.patches(key)
        requests = add_config_patches(cluster.maintenance, patches, is_removing=authorization.is_removing)
        cluster = replace(cluster, maintenance=requests)

        inputs = ClusterPlanInputs(
            cluster=cluster,
            machines=tuple(
                sorted(map(parse_machine, machines), key=lambda item: (not item.is_control_plane, item.name))
            ),
            operations=parsed,
            authorization=authorization,
            now=self._deps.clock.wall(),
            location=await self._locate_values(cluster, parsed),
            git=await self._read_git_mode(cluster, parsed),
        )
        return _Snapshot(obj, operations, machines, inputs)

    async def _read_operations(self, key: NamespacedName, obj: JsonObject) -> dict[str, JsonObject]:
        """Return the operations by UID: finished ones from the cache, all others (even uncached) from the server."""
        cached = {get_str(item, "metadata", "name"): item for item in self._deps.caches.operations(key)}
        lock = get_object(obj, "status", "lock")
        names = set(cached) | self._created.setdefault(key, set())
        if get_str(lock, "kind") in KINDS:
            names.add(get_str(lock, "holder"))

        operations: dict[str, JsonObject] = {}
        for name in sorted(names):
            known = cached.get(name)
            parsed = parse_operation(known) if known is not None else None
            if known is None or parsed is None or not parsed.is_finished:
                known = await self._deps.client.find(TALOS_OPERATION.path(key.namespace, name))
            if known is not None and get_str(known, "spec", "clusterRef", "name") == key.name:
                operations[get_str(known, "metadata", "uid")] = known

        self._created[key] -= set(cached)
        return operations

    async def _read_git_mode(self, cluster: Cluster, operations: tuple[ClusterOperation, ...]) -> GitMode:
        if not (list_open_migrations(operations) or needs_replacement(cluster, operations)):
            return NO_GIT_MODE
        return describe_unlocated(cluster) or await self._deps.proposals.read_mode(cluster)

    async def _locate_values(self, cluster: Cluster, operations: tuple[ClusterOperation, ...]) -> ValuesStatus:
        """Return where Cilium's Helm values are in Git, and the URL of the pull request that changes them.

        Returns a general description if no operation waits for such a change, or if a Helm Job deploys Cilium.
        """
        if cluster.helm is not None:
            return UNKNOWN_LOCATION  # nobody is asked to change them
        for operation in operations:
            if operation.observed is not None and operation.state.phase is Phase.AWAITING:
                location = await self._deps.proposals.locate_values(cluster, operation, operation.observed)
                stored = self._deps.caches.proposal(NamespacedName(cluster.key.namespace, values_name(operation)))
                status = get_object(stored or {}, "status")
                url = get_str(status, "url") or location.url
                return replace(
                    location, url=url, proposal_phase=get_str(status, "phase"), rejection=get_rejection(stored or {})
                )
        return UNKNOWN_LOCATION

    async def _write(self, snapshot: _Snapshot, decision: ClusterDecision) -> bool:
        """Carry out one part of a decision: create an operation, else write the cluster's status, else the operations'.

        Returns False if there was nothing to write.
        """
        self._deps.require_leader()
        if await self._write_inherited_values(snapshot):
            return True
        if decision.create is not None:
            await self._create(snapshot, decision.create, decision.maintenance, decision.machines)
            return True
        if decision.record is not None:
            status = self._build_cluster_status(snapshot, decision.record, problem=decision.problem)
            await self._apply_record(snapshot.obj, status)
            return True
        written = [await self._write_state(snapshot, operation, state) for operation, state in decision.states]
        return any(written)

    async def _write_inherited_values(self, snapshot: _Snapshot) -> bool:
        """Add to the worker's record what an earlier release has left out. Returns False if nothing is missing."""
        inputs = snapshot.inputs
        added = plan_inherited_values(inputs.cluster, inputs.machines, inputs.operations)
        if added is None:
            return False
        patch = with_preconditions(snapshot.obj, {"status": {"added": added}})
        path = TALOS_CLUSTER.path(*inputs.cluster.key)
        await self._deps.client.patch_merge(path, patch, manager=f"{FIELD_MANAGER_CNI}-added", subresource="status")
        return True

    async def _create(
        self,
        snapshot: _Snapshot,
        introduced: ConsentCommit,
        maintenance: MaintenanceRequest | None,
        machines: tuple[str, ...],
    ) -> None:
        cluster = snapshot.inputs.cluster
        body = build_operation(
            cluster,
            introduced=introduced,
            commit=snapshot.inputs.authorization.revision,
            maintenance=maintenance,
            machines=machines,
            earlier=snapshot.inputs.operations,
        )

        try:
            created = await self._deps.client.create(
                TALOS_OPERATION.path(cluster.key.namespace), body, manager=FIELD_MANAGER_CNI
            )
        except AlreadyExists:
            log.info("operation already exists", cluster=str(cluster.key))
        else:
            reason = "SwitchRequested"
            act = f"consented to {cluster.mode}"
            if maintenance is not None:
                reason = "MaintenanceRequested"
                act = f"changed spec.{maintenance.field}"
            self._deps.emit(created, "Normal", reason, f"{introduced.person} {act} in {introduced.commit[:12]}")

        self._created.setdefault(cluster.key, set()).add(get_str(body, "metadata", "name"))

    def _build_cluster_status(
        self, snapshot: _Snapshot, record: ClusterRecord, *, problem: ClusterProblem | None
    ) -> JsonObject:
        cluster = replace(snapshot.inputs.cluster, record=record)
        generation = get_int(snapshot.obj, "metadata", "generation")
        desired = list_cluster_conditions(replace(snapshot.inputs, cluster=cluster), problem=problem)
        conditions = merge_conditions(
            get_object(snapshot.obj, "status"), desired=desired, generation=generation, now=snapshot.now
        )
        return {**build_cluster_status(record), "observedGeneration": generation, "conditions": conditions}

    async def _apply_record(self, obj: JsonObject, status: JsonObject) -> None:
        """Compare-and-swap the reconciler's status fields, leaving those of the worker in place."""
        metadata = {name: get_str(obj, "metadata", name) for name in ("name", "namespace", "uid", "resourceVersion")}
        await apply_status(self._deps.client, TALOS_CLUSTER, metadata, status, manager=FIELD_MANAGER_CNI)

    async def _write_state(self, snapshot: _Snapshot, operation: ClusterOperation, state: OperationState) -> bool:
        obj = snapshot.operations[operation.uid]
        state = replace(state, pull_request=self._get_pull_request(operation) or state.pull_request)
        status = build_operation_status(state, obj=obj, now=snapshot.now)
        owned = {**obj, "status": strip_worker_fields(get_object(obj, "status"))}
        written = await swap_status(self._deps.client, TALOS_OPERATION, owned, status, manager=FIELD_MANAGER_CNI)
        if written is None:
            return False

        if state.phase is not operation.state.phase:
            kind: Literal["Normal", "Warning"] = "Warning" if state.phase is Phase.PAUSED else "Normal"
            note = state.status.message or f"step {state.step}"
            reason = state.status.reason if state.phase in (Phase.PAUSED, Phase.CANCELLED) else state.phase.value
            self._deps.emit(obj, kind, reason or state.phase.value, note)
        return True

    def _get_pull_request(self, operation: ClusterOperation) -> JsonObject | None:
        key = NamespacedName(operation.key.namespace, values_name(operation))
        stored = self._deps.caches.proposal(key)
        return build_pull_request_status(stored) if stored is not None else None

    async def _update_dependents(self, snapshot: _Snapshot, decision: ClusterDecision) -> None:
        """Write what no decision depends on: the cluster's condition, the machine statuses and the proposals."""
        status = self._build_cluster_status(snapshot, snapshot.inputs.cluster.record, problem=decision.problem)
        stored = get_object(snapshot.obj, "status")
        if any(stored.get(name) != status.get(name) for name in ("conditions", "observedGeneration")):
            await self._apply_record(snapshot.obj, status)
            if decision.problem is not None:
                self._deps.emit(snapshot.obj, "Warning", decision.problem.reason, decision.problem.message)

        for obj in snapshot.machines:
            await self._write_machine_status(snapshot, obj)
        for operation in snapshot.inputs.operations:
            await self._mirror_pull_request(snapshot, operation)
            await self._sync_proposals(snapshot.inputs, operation)

    async def _mirror_pull_request(self, snapshot: _Snapshot, operation: ClusterOperation) -> None:
        """Copy the pull request state to the operation, even if nothing else in it changes."""
        pull_request = self._get_pull_request(operation)
        if pull_request is None or pull_request == operation.state.pull_request:
            return
        obj = snapshot.operations[operation.uid]
        owned = strip_worker_fields(get_object(obj, "status"))
        desired = {**owned, "pullRequest": pull_request}
        await swap_status(
            self._deps.client, TALOS_OPERATION, {**obj, "status": owned}, desired, manager=FIELD_MANAGER_CNI
        )

    async def _write_machine_status(self, snapshot: _Snapshot, obj: JsonObject) -> None:
        """Write the Ready condition and reboot paths of one machine."""
        report = build_machine_report(snapshot.inputs.cluster, parse_machine(obj))
        generation = get_int(obj, "metadata", "generation")
        status: dict[str, JsonValue] = {
            "observedGeneration": generation,
            "conditions": merge_conditions(
                get_object(obj, "status"), desired=[report.ready], generation=generation, now=snapshot.now
            ),
        }
        if report.reboot_paths:
            status["rebootPaths"] = list(report.reboot_paths)
        await write_status(
            self._deps.client, TALOS_MACHINE, obj, status, manager=FIELD_MANAGER_CNI, foreign=("observed",)
        )

    async def _sync_proposals(self, inputs: ClusterPlanInputs, operation: ClusterOperation) -> None:
        """Apply the Proposal that an operation needs, and withdraw those that are obsolete.

        Does nothing while the cluster has no usable accepted revision, or if the Proposal cannot be built.
        """
        if not inputs.authorization.revision:
            return  # even if the values are in another source that has an accepted revision
        try:
            desired = await self._deps.proposals.desired_proposal(inputs.cluster, operation, inputs.authorization)
        except GitopsError as error:
            log.info("proposal not created", operation=str(operation.key), code=error.code.label, error=error.message)
            return

        if desired is not None:
            key = NamespacedName.from_object(desired)
            stored = self._deps.caches.proposal(key)
            if stored is None or extract_desired(stored) != desired:
                await self._deps.client.apply(
                    PROPOSAL.path(key.namespace, key.name), desired, manager=FIELD_MANAGER_CNI
                )

        for name in _list_obsolete_proposals(operation, desired):
            stored = self._deps.caches.proposal(NamespacedName(operation.key.namespace, name))
            if stored is not None and is_watched(stored):
                path = PROPOSAL.path(operation.key.namespace, name)
                await self._deps.client.apply(path, build_withdrawn(stored), manager=FIELD_MANAGER_CNI)


def _compute_delay_s(snapshot: _Snapshot, decision: ClusterDecision) -> float | None:
    """Return the seconds until the next timer expires, or until Cilium's values are looked at again."""
    delays = []
    if decision.requeue_at is not None:
        delays.append(max(0.0, (decision.requeue_at - snapshot.now).total_seconds()))
    if snapshot.inputs.git.source:
        delays.append(VALUES_RETRY_S)
    return min(delays, default=None)


def _list_obsolete_proposals(operation: ClusterOperation, desired: JsonObject | None) -> list[str]:
    """Return the names of the proposals that an operation may have created but no longer needs."""
    desired_name = get_str(desired, "metadata", "name") if desired is not None else ""
    names = [values_name(operation)] if operation.is_finished else []
    return [name for name in (*names, cleanup_name(operation)) if name != desired_name]
