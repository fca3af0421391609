"""Record each machine that is prepared for a reboot, and take that back once no operation needs it.

The record is in the TalosCluster's status, and is written before a change is staged or a Node is cordoned. So it outlives
a broken lock, a deleted TalosOperation or TalosMachine, and a machine that is off. Only the staged configuration with
the recorded hash is discarded, and only our own cordon is removed.
"""

import asyncio
from collections.abc import Callable, Sequence
from typing import Final

import structlog

from gitops_ctl.api.names import FIELD_MANAGER_CNI_WORKER
from gitops_ctl.api.talos.maintenance import PreparedMachine
from gitops_ctl.clusters.operations.decode import parse_operation
from gitops_ctl.clusters.operations.model import (
    Action,
    ClusterOperation,
    MachinePhase,
    Mode,
    RequestResult,
    WorkerRequest,
)
from gitops_ctl.clusters.operations.worker.apply_config import (
    ApplyAttempt,
    MachineUnavailable,
    read_back,
    unstage_config,
)
from gitops_ctl.clusters.operations.worker.drain import is_cordoned_by_us, uncordon_node
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSpec, MachineWatch, error_to_problem
from gitops_ctl.clusters.operations.worker.observe.target_cluster import TargetCluster
from gitops_ctl.clusters.operations.worker.operation_store import (
    PreconditionFailed,
    RequestClaim,
    RequestOutcome,
    read_cluster,
)
from gitops_ctl.clusters.operations.worker.permission import require_no_hold
from gitops_ctl.clusters.talos.errors import MachineUnreachable
from gitops_ctl.core.conditions import MESSAGE_LIMIT, truncate
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NODE, TALOS_CLUSTER, TALOS_MACHINE, TALOS_OPERATION
from gitops_ctl.kube.retry import retry_on_conflict, with_preconditions

RETRY_S: Final = 30.0
"""How often a machine that could not be cleaned up is tried again."""

_ANSWER_S: Final = 10.0
"""How long a machine may take to answer. The observation of the cluster waits meanwhile."""

_MANAGER: Final = f"{FIELD_MANAGER_CNI_WORKER}-prepared"
"""A separate field manager, because the worker applies its other fields at other times."""

log = structlog.get_logger(__name__)


class PreparedRecord:
    """Reads and writes `status.prepared` of a TalosCluster, without a cache."""

    def __init__(self, own: KubeClient, cluster: NamespacedName) -> None:
        self._own = own
        self._cluster = cluster

    async def add(self, spec: MachineSpec, request: WorkerRequest, operation: ClusterOperation) -> None:
        """Record that `request` is about to stage a change on a machine, or to cordon its Node."""
        entry = PreparedMachine(
            name=spec.name,
            address=spec.address,
            endpoint=spec.endpoint or None,
            node_name=spec.node,
            role=spec.role,
            operation_uid=operation.uid,
            hash_staged=request.hash_desired,
        )
        await self._update(spec.name, lambda _old: entry)

    async def forget_staged(self, name: str) -> None:
        """Record that a machine boots its change, so that nothing discards it while the machine shuts down."""
        await self._update(name, lambda old: old and old.model_copy(update={"hash_staged": None}))

    async def replace(self, entry: PreparedMachine, new: PreparedMachine | None) -> None:
        """Replace an entry, or remove it for None, unless it has changed since it was read."""
        await self._update(entry.name, lambda old: new if old == entry else old)

    async def _update(self, name: str, change: Callable[[PreparedMachine | None], PreparedMachine | None]) -> None:
        async def attempt() -> None:
            cluster = await read_cluster(self._own, self._cluster)
            entries = {entry.name: entry for entry in list_prepared(cluster)}
            old = entries.pop(name, None)
            new = change(old)
            if new == old:
                return

            stored = [entry.to_dict() for entry in (*entries.values(), new) if entry is not None]
            patch = with_preconditions(cluster, {"status": {"prepared": stored or None}})
            path = TALOS_CLUSTER.path(*self._cluster)
            await self._own.patch_merge(path, patch, manager=_MANAGER, subresource="status")

        await retry_on_conflict(self._own, attempt)


def list_prepared(cluster: JsonObject) -> Sequence[PreparedMachine]:
    """Return the machines in `status.prepared` of a TalosCluster."""
    return [PreparedMachine.model_validate(item) for item in get_objects(cluster, "status", "prepared")]


def is_needed(entry: PreparedMachine, operation: ClusterOperation | None, *, is_declared: bool) -> bool:
    """Return True if `operation` may still reboot the machine. `is_declared` means that its TalosMachine exists."""
    if operation is None or operation.uid != entry.operation_uid or operation.is_finished or not is_declared:
        return False
    is_requested = any(request.machine == entry.name for request in operation.state.requests)
    states = {row.name: row.state for row in operation.state.progress}
    return is_requested or states.get(entry.name) not in (MachinePhase.DONE, MachinePhase.ON_HOLD)


class PreparedCleaner:
    """Discards the staged change and removes the cordon of each prepared machine that no operation needs."""

    def __init__(
        self,
        own: KubeClient,
        cluster: NamespacedName,
        *,
        target: TargetCluster,
        watch: Callable[[JsonObject], MachineWatch],
    ) -> None:
        """Create the cleaner. `watch` returns the observer of a TalosMachine, also of one that was deleted."""
        self._own = own
        self._cluster = cluster
        self._target = target
        self._watch = watch
        self._record = PreparedRecord(own, cluster)
        self._retry_at_s: dict[str, float] = {}

    async def clean_up(self, entry: PreparedMachine) -> None:
        """Clean a machine up and remove its entry, or record in the entry what is left.

        Raises:
            GitopsError: the record cannot be read or written.
        """
        clock = self._own.clock
        if entry.problem and clock.boot_s() < self._retry_at_s.get(entry.name, 0.0):
            return
        machine = await self._own.find(TALOS_MACHINE.path(self._cluster.namespace, entry.name))
        if await self._is_needed_now(entry, is_declared=machine is not None):
            return

        problems = await self._take_back(entry, machine)
        self._retry_at_s[entry.name] = clock.boot_s() + RETRY_S
        left = (
            entry.model_copy(update={"problem": truncate("; ".join(problems), limit=MESSAGE_LIMIT)})
            if problems
            else None
        )
        await self._record.replace(entry, left)

    async def _is_needed_now(self, entry: PreparedMachine, *, is_declared: bool) -> bool:
        """Decide from the API server, because a cache may not have the operation yet."""
        holder = get_str(await read_cluster(self._own, self._cluster), "status", "lock", "holder")
        obj = await self._own.find(TALOS_OPERATION.path(self._cluster.namespace, holder)) if holder else None
        return is_needed(entry, parse_operation(obj) if obj else None, is_declared=is_declared)

    async def _take_back(self, entry: PreparedMachine, machine: JsonObject | None) -> list[str]:
        """Uncordon the Node and discard the staged change. Return what is left, and why."""
        problems = []
        has_node = True
        try:
            has_node = await self._uncordon(entry.node_name)
        except GitopsError as error:
            problems.append(f"its Node may still be cordoned: {error_to_problem(error).message}")

        try:
            await self._discard(entry, self._watch(machine or _build_machine(entry)))
        except MachineUnavailable, TimeoutError:
            if machine is not None or has_node:  # a machine that has lost both was taken out of the cluster
                problems.append("it does not answer, and boots its staged change if it restarts first")
        except GitopsError as error:
            problems.append(f"it may still have a change staged: {error_to_problem(error).message}")
        return problems

    async def _uncordon(self, name: str) -> bool:
        """Remove our cordon from a Node. Return False if the Node does not exist."""
        client = await self._target.client()
        node = await client.find(NODE.path(name=name))
        if node is not None and is_cordoned_by_us(node):
            await require_no_hold(self._own, self._cluster)
            _require_done(await uncordon_node(client, name))
        return node is not None

    async def _discard(self, entry: PreparedMachine, watch: MachineWatch) -> None:
        if entry.hash_staged is None:
            return
        clock = self._own.clock
        async with asyncio.timeout(_ANSWER_S):
            snapshot = await watch.observe()
        configuration = snapshot.configuration
        if configuration is None and not snapshot.reachable:
            raise MachineUnavailable(MachineUnreachable(f"{entry.address} does not answer"))
        if configuration is None:
            raise PreconditionFailed("ConfigUnknown", snapshot.problem.message if snapshot.problem else "")
        if configuration.hash_active == entry.hash_staged:
            log.warning("machine runs its staged change", machine=entry.name)
            return

        async def permit() -> RequestClaim:
            await require_no_hold(self._own, self._cluster)
            return RequestClaim(clock, clock.boot_s(), clock.boot_s())

        async def settle(attempt: ApplyAttempt) -> RequestOutcome:
            return await read_back(request, watch, attempt=attempt, clock=clock, settle_s=_ANSWER_S)

        hashes = (configuration.hash_active, entry.hash_staged)
        request = WorkerRequest("", Action.UNSTAGE, Mode.ENABLED, entry.name, *hashes)
        async with watch.lock:
            _require_done(await unstage_config(request, watch, claim=permit, settle=settle))
        watch.task.trigger()


def _require_done(outcome: RequestOutcome) -> None:
    if outcome.result is not RequestResult.DONE:
        raise PreconditionFailed(outcome.reason, outcome.message)


def _build_machine(entry: PreparedMachine) -> JsonObject:
    """Return what a deleted TalosMachine said about how to reach its machine."""
    spec = {"address": entry.address, "endpoint": entry.endpoint, "nodeName": entry.node_name, "role": entry.role}
    return {"metadata": {"name": entry.name}, "spec": spec}
