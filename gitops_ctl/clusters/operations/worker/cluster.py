"""The cluster worker's loop for one TalosCluster: observe it, execute requests, and write what it observes.

Observations go to the status of the cluster, its machines and its operation. One is written only when more than its
timestamp changed, and to an operation at most once per 10 s. An observe request is fulfilled only by observations that
all began after the request was seen.
"""

import asyncio
from collections import Counter
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, Protocol

import structlog

from gitops_ctl.api.talos.maintenance import PreparedMachine
from gitops_ctl.api.talos.observed import ServiceObservation
from gitops_ctl.clusters.operations.decode import parse_machine, parse_operation
from gitops_ctl.clusters.operations.kube_proxy.helm.reasons import APPLIED, IN_PROGRESS
from gitops_ctl.clusters.operations.maintenance.added import parse_added, parse_overwritten
from gitops_ctl.clusters.operations.model import Action, ClusterOperation, Mode, RequestResult, WorkerRequest
from gitops_ctl.clusters.operations.worker.added_record import AddedRecord
from gitops_ctl.clusters.operations.worker.credentials import MountedCredentials
from gitops_ctl.clusters.operations.worker.desired import DesiredMode, build_desired_mode, build_machine_observation
from gitops_ctl.clusters.operations.worker.edits import MaintenanceEdit, find_edit
from gitops_ctl.clusters.operations.worker.executor import ExecutorTimeouts, RequestExecutor
from gitops_ctl.clusters.operations.worker.helm_plan import uses_helm
from gitops_ctl.clusters.operations.worker.helm_release import HelmRelease
from gitops_ctl.clusters.operations.worker.observe.cilium import live_mode
from gitops_ctl.clusters.operations.worker.observe.held_workers import leave_out_held
from gitops_ctl.clusters.operations.worker.observe.host_ports import HostPortReader
from gitops_ctl.clusters.operations.worker.observe.machine import Connect, MachineSnapshot, MachineSpec, MachineWatch
from gitops_ctl.clusters.operations.worker.observe.observation import (
    build_observation,
    is_same_observation,
    select_operation,
)
from gitops_ctl.clusters.operations.worker.observe.probe import ProbeOptions
from gitops_ctl.clusters.operations.worker.observe.target_cluster import TargetCluster, TargetSnapshot
from gitops_ctl.clusters.operations.worker.operation_store import (
    OperationStore,
    RequestOutcome,
    RequestWithdrawn,
    WorkerFields,
)
from gitops_ctl.clusters.operations.worker.prepared import RETRY_S, PreparedCleaner, is_needed, list_prepared
from gitops_ctl.clusters.operations.worker.service_probe import probe_services, recall_failed_node
from gitops_ctl.clusters.operations.worker.status import ObservedStatusWriter
from gitops_ctl.clusters.talos.model import Mode as TalosMode
from gitops_ctl.core.conditions import MESSAGE_LIMIT, truncate
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.periodic import PeriodicTask, wait_for_event
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient

HOLD_S: Final = 3.0
"""How long a status write waits for the observations that fulfil a new request."""

HELM_RETRY_S: Final = 60.0
"""How often a Helm release that has failed or is blocked is checked again."""

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class WorkerIntervals:
    """The cluster worker's intervals, in seconds.

    Attributes:
        observe_s: between observations while an operation runs.
        idle_s: between observations otherwise.
        write_s: between writes of one operation's observation.
        drain_s: how long running requests may continue after the worker is asked to stop.
    """

    observe_s: float = 10.0
    idle_s: float = 600.0
    write_s: float = 10.0
    drain_s: float = 25.0
    timeouts: ExecutorTimeouts = field(default_factory=ExecutorTimeouts)


@dataclass(frozen=True, slots=True)
class WorkerDependencies:
    """The clients, credentials and settings that the cluster worker shares among all TalosClusters.

    Attributes:
        own: the client for the worker's own cluster.
        worker: the identity that is recorded in claims.
        connect: opens a connection to a machine.
        on_receipt: called with the action and result of each request that got a receipt.
    """

    own: KubeClient
    worker: str
    credentials: MountedCredentials
    connect: Connect
    probe: ProbeOptions
    intervals: WorkerIntervals = field(default_factory=WorkerIntervals)
    on_receipt: Callable[[str, str], None] = lambda _action, _result: None


class WorkerCaches(Protocol):
    """The cached objects of the worker's namespace."""

    def cluster(self, key: NamespacedName) -> JsonObject | None: ...
    def machines(self, key: NamespacedName) -> Sequence[JsonObject]: ...
    def operations(self, key: NamespacedName) -> Sequence[JsonObject]: ...


class ClusterRunner:
    """Observes one TalosCluster and its machines, and executes its operation's requests, until `stop` is called."""

    def __init__(self, key: NamespacedName, *, deps: WorkerDependencies, caches: WorkerCaches) -> None:
        self.key = key
        self._deps = deps
        self._caches = caches
        self._clock = deps.own.clock
        self._triggered = asyncio.Event()
        self._stopping = False
        self._watches: dict[str, MachineWatch] = {}
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._executions: dict[str, asyncio.Task[None]] = {}
        self._drains: set[str] = set()
        self._retry_at_s: dict[str, float] = {}
        self._requested_s: dict[str, float] = {}
        self._written_s = -deps.intervals.write_s
        self._statuses = ObservedStatusWriter(deps.own)
        self._parsed: tuple[Sequence[JsonObject], Sequence[ClusterOperation]] = ((), ())
        self._admin_kubeconfig = b""
        self._target_snapshot: TargetSnapshot | None = None
        self._service: ServiceObservation | None = None
        self._probe_failed_on: str | None = None
        self._target_task = PeriodicTask("target", self._observe_target, clock=self._clock, subject=str(key))
        self.target = TargetCluster(kubeconfig=self._kubeconfig, on_change=self._target_task.trigger, clock=self._clock)
        self.helm = HelmRelease(key, own=deps.own, target=self.target, machines=self.snapshots)
        self._host_ports = HostPortReader(self.target, self._clock)
        self._helm_inputs: tuple[JsonObject | str | bool, ...] = ()
        self._helm_reason = APPLIED
        self._cleaner = PreparedCleaner(deps.own, key, target=self.target, watch=self._get_watch)
        self._unneeded: Sequence[PreparedMachine] = ()
        self._probe_task = PeriodicTask("probe", self._probe, clock=self._clock, subject=str(key))

    def trigger(self) -> None:
        """Trigger a reconcile because a cached object may have changed."""
        self._triggered.set()

    def stop(self) -> None:
        """Stop starting new work. `run` returns when the requests that are being executed have finished."""
        self._stopping = True
        self.trigger()

    async def run(self) -> None:
        """Run until stopped or cancelled."""
        self._start("target", self._target_task.run(interval_s=self._target_interval_s))
        try:
            while not (self._stopping and not self._executions):
                self._triggered.clear()
                await self._reconcile()
                await wait_for_event(self._triggered, clock=self._clock, timeout_s=self._next_reconcile_s())
        finally:
            tasks = [*self._tasks.values(), *self._executions.values()]
            await cancel_tasks(*tasks)
            await self.target.close()

    @property
    def running(self) -> int:
        """The number of requests being executed."""
        return len(self._executions)

    def machine_states(self) -> Counter[str]:
        """Count the machines that were `reachable` or `unreachable` when last observed, or are still `unseen`."""
        snapshots = [watch.latest for watch in self._watches.values()]
        return Counter(
            "unseen" if snapshot is None else "reachable" if snapshot.reachable else "unreachable"
            for snapshot in snapshots
        )

    # ClusterAccess implementation.

    def machine(self, name: str) -> MachineWatch | None:
        """Return the observer of the TalosMachine `name`, or None if the cluster has no such machine."""
        return self._watches.get(name)

    def machines(self) -> Sequence[MachineWatch]:
        """Return the observer of each of the cluster's machines, sorted by name."""
        return [watch for _, watch in sorted(self._watches.items())]

    def control_planes(self) -> Sequence[MachineWatch]:
        """Return the control planes, reachable ones first."""
        watches = [watch for watch in self._watches.values() if watch.spec.is_control_plane]
        return sorted(watches, key=lambda watch: watch.latest is None or not watch.latest.reachable)

    def snapshots(self) -> Sequence[MachineSnapshot]:
        """Return the latest snapshot of each machine that has been observed, sorted by name."""
        return [watch.latest for watch in self.machines() if watch.latest is not None]

    def desired_mode(self, mode: Mode, edit: MaintenanceEdit | None = None) -> DesiredMode:
        """Return the settings that an operation to `mode` requires on the machines."""
        talos_mode: TalosMode = "replaced" if mode is Mode.REPLACED else "enabled"
        if edit is not None:
            # The way back of a migration may have removed kube-proxy since this operation was created.
            is_replaced = get_str(self._cluster(), "status", "cni", "kubeProxy") == Mode.REPLACED
            edit = replace(edit, mode=Mode.REPLACED if is_replaced else edit.mode)
            edit = replace(edit, added=parse_added(self._cluster()), overwritten=parse_overwritten(self._cluster()))
        return build_desired_mode(
            self._cluster(),
            mode=talos_mode,
            kubernetes=self._target_snapshot.version if self._target_snapshot is not None else "",
            edit=edit,
        )

    @property
    def is_stopping(self) -> bool:
        """True if no new work may start."""
        return self._stopping

    def nodes(self) -> Sequence[str]:
        """Return the Node names of the machines."""
        return sorted({watch.spec.node for watch in self._watches.values()})

    def held_workers(self) -> Sequence[MachineSpec]:
        """Return the worker machines that are on hold."""
        return [watch.spec for watch in self.machines() if parse_machine(watch.obj).is_held_worker]

    # The reconcile loop.

    async def _reconcile(self) -> None:
        if self._caches.cluster(self.key) is None:
            return
        self._sync_watches()
        self._sync_helm()
        self._sync_cleanup()
        operation = self._operation()
        try:
            if operation is not None:
                self._sync_requests(operation)
                await self._settle_orphans(operation)
            await self._write_observations()
            if operation is not None:
                await self._write_operation(operation)
            await AddedRecord(self._deps.own, self.key).forget_absent(self._cluster(), self.machines())
        except NotFound:
            log.info("object was deleted", cluster=str(self.key))
        except GitopsError as error:
            log.warning("reconcile failed", cluster=str(self.key), code=error.code.name, error=error.message)

    def _cluster(self) -> JsonObject:
        return self._caches.cluster(self.key) or EMPTY

    def _operation(self) -> ClusterOperation | None:
        """Return the operation to observe, or None. This is called often, so they are parsed only when they change."""
        objects = self._caches.operations(self.key)
        if objects != self._parsed[0]:
            self._parsed = objects, [operation for obj in objects if (operation := parse_operation(obj)) is not None]
        return select_operation(self._parsed[1], lock=get_str(self._cluster(), "status", "lock", "operationUID"))

    def _store(self, operation: ClusterOperation) -> OperationStore:
        return OperationStore(self._deps.own, operation.key, worker=self._deps.worker)

    def _interval_s(self) -> float:
        operation = self._operation()
        is_running = operation is not None and not operation.is_finished
        return self._deps.intervals.observe_s if is_running else self._deps.intervals.idle_s

    def _target_interval_s(self) -> float:
        if self._unneeded:
            return min(self._interval_s(), RETRY_S)
        if self._helm_reason == APPLIED:
            return self._interval_s()
        if self._helm_reason in IN_PROGRESS:
            return self._deps.intervals.observe_s
        return min(self._interval_s(), HELM_RETRY_S)

    def _next_reconcile_s(self) -> float:
        """Return the delay until the next reconcile, short enough that a rate-limited write is not delayed further."""
        due_s = self._written_s + self._deps.intervals.write_s - self._clock.boot_s()
        if self._is_observation_imminent():
            due_s = max(due_s, HOLD_S)
        return min(self._interval_s(), due_s) if due_s > 0 else self._interval_s()

    def _is_observation_imminent(self) -> bool:
        """Return True if a recent observe request is about to be fulfilled, so the next write should wait for it."""
        newest = max(self._requested_s.items(), key=lambda item: item[1], default=None)
        return (
            newest is not None and newest[0] != self._fulfilled_request() and self._clock.boot_s() - newest[1] < HOLD_S
        )

    def _sync_watches(self) -> None:
        objects = {get_str(obj, "metadata", "name"): obj for obj in self._caches.machines(self.key)}
        for name in self._watches.keys() - objects.keys():
            del self._watches[name]
            self._tasks.pop(f"machine {name}").cancel()
        for name, obj in objects.items():
            if (watch := self._watches.get(name)) is not None:
                is_changed = get_object(watch.obj, "spec") != get_object(obj, "spec")
                watch.obj = obj
                if is_changed:
                    watch.task.trigger()
                continue
            watch = self._get_watch(obj)
            self._watches[name] = watch
            self._start(f"machine {name}", watch.task.run(interval_s=self._interval_s))

    def _get_watch(self, obj: JsonObject) -> MachineWatch:
        """Return the observer of a TalosMachine, or a new one that does not run yet."""
        return self._watches.get(get_str(obj, "metadata", "name")) or MachineWatch(
            obj,
            cluster=self._cluster,
            credentials=self._deps.credentials,
            connect=self._deps.connect,
            clock=self._clock,
            on_observed=self.trigger,
        )

    def _sync_requests(self, operation: ClusterOperation) -> None:
        for watch in self._watches.values():
            watch.for_maintenance = operation.maintenance is not None and not operation.is_finished
        pending = {request.id: request for request in operation.state.requests} if not operation.is_finished else {}
        for known in (self._requested_s, self._retry_at_s):
            for gone in known.keys() - pending.keys():
                del known[gone]
        # A withdrawn drain may still cordon its Node, so the observation that decides what to clean up waits for it.
        is_drain_ending = bool(self._drains - pending.keys())
        for request in pending.values():
            if request.action is Action.OBSERVE and request.id not in self._requested_s and not is_drain_ending:
                self._requested_s[request.id] = self._clock.boot_s()
                self._observe_now()
            elif request.action.is_effect and request.id not in operation.receipts and not self._stopping:
                self._start_request(request, operation)
        self._sync_probe(operation)

    def _observe_now(self) -> None:
        self._target_task.trigger()
        for watch in self._watches.values():
            watch.task.trigger()

    def _start_request(self, request: WorkerRequest, operation: ClusterOperation) -> None:
        if request.id in self._executions or self._retry_at_s.get(request.id, 0.0) > self._clock.boot_s():
            return
        if request.id not in operation.claims and not self._has_observed_all():
            return  # form, image and renderers come from the observations, each of which triggers a reconcile
        store = self._store(operation)
        executor = RequestExecutor(
            store, own=self._deps.own, cluster=self.key, access=self, timeouts=self._deps.intervals.timeouts
        )
        if request.action in (Action.DRAIN, Action.REBOOT):
            self._drains.add(request.id)
        self._executions[request.id] = asyncio.create_task(self._execute(request, executor), name=request.id)

    def _has_observed_all(self) -> bool:
        """Return True once the target cluster and every machine have been observed, successfully or not."""
        return self._target_snapshot is not None and all(watch.latest is not None for watch in self._watches.values())

    async def _execute(self, request: WorkerRequest, executor: RequestExecutor) -> None:
        try:
            outcome = await executor.execute(request)
            log.info("request executed", request=request.id, result=outcome.result.value)
            self._deps.on_receipt(request.action.value, outcome.result.value)
        except RequestWithdrawn:
            log.info("request withdrawn", request=request.id)
        except GitopsError as error:
            log.warning("request not executed", request=request.id, code=error.code.name, error=error.message)
        except Exception:  # one failing effect must not stop the others; its claim is settled by observing
            log.exception("request failed", request=request.id)
        finally:
            self._retry_at_s[request.id] = self._clock.boot_s() + self._deps.intervals.observe_s
            del self._executions[request.id]
            self._drains.discard(request.id)
            self._target_task.trigger()
            self.trigger()

    async def _settle_orphans(self, operation: ClusterOperation) -> None:
        """Record the result Unknown for each claimed request that was withdrawn and is not being executed.

        No worker will act on it any more.
        """
        pending = {request.id for request in operation.state.requests} if not operation.is_finished else set()
        for orphan in operation.claims - operation.receipts.keys() - pending - self._executions.keys():
            await self._store(operation).settle(
                orphan, RequestOutcome(RequestResult.UNKNOWN, "the request was withdrawn before its result was known")
            )

    # The target cluster.

    async def _kubeconfig(self) -> bytes:
        """Return the target cluster's kubeconfig: the mounted one, or else a control plane's admin one, cached."""
        mounted = self._deps.credentials.kubeconfig(self._cluster())
        if mounted is not None:
            return mounted
        self._admin_kubeconfig = self._admin_kubeconfig or await self._fetch_admin_kubeconfig()
        return self._admin_kubeconfig

    async def _fetch_admin_kubeconfig(self) -> bytes:
        failure: GitopsError = NotFound("the cluster has no control plane that could provide a kubeconfig")
        for watch in self.control_planes():
            try:
                async with watch.lock, watch.connect() as machine:
                    await machine.require_identity()
                    return await machine.kubeconfig()
            except GitopsError as error:
                failure = error
        raise failure

    async def _observe_target(self) -> None:
        self._sync_watches()
        await self._clean_up()
        self._target_snapshot = await self._read_target()
        await self._reconcile_helm()
        operation = self._operation()
        is_idle = operation is None or operation.is_finished
        if self._admin_kubeconfig and (is_idle or self._target_snapshot.problem is not None):
            self._admin_kubeconfig = b""
            await self.target.close()
        else:
            self.target.watch()
        self.trigger()

    async def _read_target(self) -> TargetSnapshot:
        snapshot = await self.target.observe(nodes=self.nodes(), helm=uses_helm(self._cluster()))
        operation = self._operation()
        if operation is None or operation.maintenance is not None:
            return snapshot

        snapshot = leave_out_held(snapshot, {spec.node for spec in self.held_workers()})
        if operation.target is Mode.REPLACED or operation.is_finished:
            return snapshot
        return replace(snapshot, host_ports=await self._host_ports.read(snapshot))

    # Machines that were prepared for a reboot.

    def _sync_cleanup(self) -> None:
        """Trigger the clean-up when a prepared machine is no longer needed."""
        operation = self._operation()
        prepared = list_prepared(self._cluster())
        unneeded = [item for item in prepared if not is_needed(item, operation, is_declared=item.name in self._watches)]
        if unneeded and unneeded != self._unneeded:
            self._target_task.trigger()
        self._unneeded = unneeded

    async def _clean_up(self) -> None:
        for entry in self._unneeded:
            # A request that is still being executed could stage or cordon again.
            if self._stopping or any(f"/{entry.name}#" in request_id for request_id in self._executions):
                continue
            try:
                await self._cleaner.clean_up(entry)
            except GitopsError as error:
                log.warning("machine not cleaned up", machine=entry.name, code=error.code.name, error=error.message)

    # The Helm Job.

    def _sync_helm(self) -> None:
        """Trigger an observation of the target cluster if an input to the decision about a Helm Job has changed."""
        cluster = self._cluster()
        inputs = (
            get_object(cluster, "spec", "cni", "helm"),
            get_str(cluster, "status", "cni", "authorizedHelmHash"),
            get_object(cluster, "status", "lock"),
            self._has_observed_all(),
        )
        if uses_helm(cluster) and inputs != self._helm_inputs:
            self._target_task.trigger()
        self._helm_inputs = inputs

    async def _reconcile_helm(self) -> None:
        if not uses_helm(self._cluster()) or self._stopping or not self._has_observed_all():
            self._helm_reason = APPLIED
            return
        try:
            self._helm_reason = await self.helm.reconcile()
        except GitopsError as error:
            self._helm_reason = error.reason
            log.warning("Helm release not reconciled", cluster=str(self.key), code=error.code.name, error=error.message)

    # The probe.

    def _sync_probe(self, operation: ClusterOperation) -> None:
        request = operation.state.request(Action.PROBE) if not operation.is_finished else None
        request_id = request.id if request is not None else ""
        if self._service is not None and self._service.request != request_id:
            self._service = None
        is_answered = self._service is not None and self._service.result != "NotAnswered"
        if request_id and not is_answered and "probe" not in self._tasks:
            self._start("probe", self._probe_task.run(interval_s=lambda: self._deps.intervals.observe_s))
        elif (not request_id or is_answered) and "probe" in self._tasks:
            self._tasks.pop("probe").cancel()

    async def _probe(self) -> None:
        operation = self._operation()
        request = operation.state.request(Action.PROBE) if operation is not None else None
        if request is None:
            return
        failed_on = self._get_failed_node()
        if any(spec.node == failed_on for spec in self.held_workers()):
            failed_on = ""
        try:
            outcome = await probe_services(
                self._deps.own, self.key, target=self.target, options=self._deps.probe, failed_on=failed_on
            )
        except GitopsError as error:
            log.info("Services not probed", code=error.code.name, error=error.message)
            return
        self._probe_failed_on = outcome.node
        self._service = ServiceObservation(
            request=request.id,
            result=outcome.result,
            reason=outcome.reason or None,
            message=truncate(outcome.message, limit=MESSAGE_LIMIT),
            at=self._now(),
        )
        self.trigger()

    def _get_failed_node(self) -> str:
        """Return the Node on which the last probe failed, whichever worker ran it."""
        return recall_failed_node(self._parsed[1]) if self._probe_failed_on is None else self._probe_failed_on

    # Statuses.

    async def _write_observations(self) -> None:
        for watch in self.machines():
            observed = build_machine_observation(watch.latest, at=self._now()) if watch.latest is not None else None
            if observed is not None:
                await self._statuses.write_machine(watch.obj, observed)
        if self._target_snapshot is not None and self._target_snapshot.cilium is not None:
            await self._statuses.write_cluster(self._cluster(), live_mode(self._target_snapshot.cilium.config))

    async def _write_operation(self, operation: ClusterOperation) -> None:
        is_due = self._clock.boot_s() - self._written_s >= self._deps.intervals.write_s
        if self._target_snapshot is None or not is_due or self._is_observation_imminent():
            return
        snapshots = self.snapshots()
        target = self._target_snapshot
        fulfilled = self._fulfilled_request()
        desired_mode = self.desired_mode(operation.target, find_edit(operation))

        def write(obj: JsonObject, _: ClusterOperation, owned: WorkerFields) -> bool:
            old = get_object(obj, "status", "observed")
            new = build_observation(
                target,
                snapshots,
                desired_mode=desired_mode,
                request=fulfilled or get_str(old, "request"),
                service=self._service,
                probe_failed_on=self._get_failed_node(),
                at=self._now(),
            )
            owned["observed"] = new
            return not is_same_observation(old, new)

        cached = next(
            (obj for obj in self._caches.operations(self.key) if get_str(obj, "metadata", "uid") == operation.uid),
            EMPTY,
        )
        if write(cached, operation, {}):
            await self._store(operation).update(write)
            self._written_s = self._clock.boot_s()

    def _fulfilled_request(self) -> str:
        """Return the id of the newest observe request that predates all current snapshots, or an empty string."""
        snapshots = [watch.latest for watch in self._watches.values()]
        if self._target_snapshot is None or not all(snapshots):
            return ""
        started_s = min(
            [self._target_snapshot.started_s, *(snapshot.started_s for snapshot in snapshots if snapshot is not None)]
        )
        ids = [id for id, requested_s in self._requested_s.items() if requested_s <= started_s]
        return ids[-1] if ids else ""

    def _now(self) -> str:
        return to_rfc3339(self._clock.wall())

    def _start(self, name: str, coroutine: Coroutine[object, object, None]) -> None:
        self._tasks[name] = asyncio.create_task(coroutine, name=f"{self.key} {name}")
