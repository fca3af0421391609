"""Read requests from a TalosOperation's status, and write claims and receipts to it.

A claim records that the worker is about to execute a request, and a receipt records the result. Every write is a
compare-and-swap on the version that was read, because withdrawing and claiming a request race: the first write wins. A
request id is claimed at most once. The worker applies all of its fields together, so it always starts from the stored
object.
"""

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_CNI_WORKER
from gitops_ctl.api.talos.operation import WORKER_FIELDS
from gitops_ctl.clusters.operations.decode import parse_operation
from gitops_ctl.clusters.operations.model import ClusterOperation, RequestResult, parse_request_number
from gitops_ctl.clusters.operations.worker.observe.kube_proxy import ProxyObject
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.conditions import MESSAGE_LIMIT, truncate
from gitops_ctl.core.errors import BlockedError, Conflict, GitopsError, NotFound, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import TALOS_CLUSTER, TALOS_OPERATION
from gitops_ctl.kube.retry import ConflictRetry, retry_on_conflict
from gitops_ctl.kube.runtime.status import swap_status

MAX_WARNINGS: Final = 20

CLAIM_S: Final = 15.0
"""An effect must start within this time after its claim. Later, another worker may have settled the claim."""

CHECKED_S: Final = 60.0
"""A claim is valid only if written within this time after its checks began, since their results go stale."""

WorkerFields = dict[str, JsonValue]
StatusUpdate = Callable[[JsonObject, ClusterOperation, WorkerFields], bool]
"""Modifies the worker's fields, given the stored object. Returns False if there is nothing to write."""

# Transient errors are retried too: after a lost reply, the next read shows whether the write succeeded.
_RETRY: Final = ConflictRetry((0.05, 0.15, 0.5, 1.0, 2.5), jitter=1.0, errors=(Conflict, TransientError))


class RequestWithdrawn(BlockedError):
    """The worker must not act on a request, such as one that was withdrawn, is already claimed or is paused."""


class PreconditionFailed(BlockedError):
    """A check before a change to a machine or cluster failed. `cause` is the machine-readable reason."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.cause = reason


@dataclass(frozen=True, slots=True)
class RequestClaim:
    """The worker's short-lived permission to execute a request, after it has recorded that in the status.

    `checked_s` is when the request's checks began, and `written_s` when the first attempt to store the claim did. Both
    are on the boot clock.
    """

    clock: Clock
    checked_s: float
    written_s: float

    def require_fresh(self) -> None:
        """Require that the claim and its checks are recent, so that a stalled process does not act on old data.

        Call it immediately before every mutating call.

        Raises:
            PreconditionFailed: the claim is too old and must not be used.
        """
        if (before_s := self.written_s - self.checked_s) > CHECKED_S:
            raise PreconditionFailed(
                "ClaimStale",
                f"the worker's checks were {before_s:.0f} s old when it claimed the request, so it did nothing",
            )
        age_s = self.clock.boot_s() - self.written_s
        if age_s > CLAIM_S:
            raise PreconditionFailed(
                "ClaimStale", f"the worker stalled for {age_s:.0f} s after its claim and did nothing more"
            )


@dataclass(frozen=True, slots=True)
class RequestOutcome:
    """The result of the worker's attempt to execute a request, which it writes as the request's receipt.

    Attributes:
        removed, restored: the objects that the attempt deleted or created.
        remaining: the kube-proxy objects left after a removal, which are not listed as removed; None if unknown.
        reason: why the request was not done. The receipt's message starts with it too.
    """

    result: RequestResult
    message: str
    hash_applied: str = ""
    warnings: tuple[str, ...] = ()
    removed: tuple[ProxyObject, ...] = ()
    restored: tuple[ProxyObject, ...] = ()
    remaining: tuple[ProxyObject, ...] | None = None
    reason: str = ""


def refused_outcome(error: GitopsError) -> RequestOutcome:
    """Return the outcome of a request that changed nothing because of `error`."""
    reason = error.cause if isinstance(error, PreconditionFailed) else error.reason
    return RequestOutcome(RequestResult.REFUSED, error.message, reason=reason)


class OperationStore:
    """Reads one operation without a cache and writes the worker's part of its status."""

    def __init__(self, client: KubeClient, key: NamespacedName, *, worker: str) -> None:
        """Create the store. `worker` is the identity that is recorded in claims."""
        self.key = key
        self._client = client
        self._worker = worker
        self._path = TALOS_OPERATION.path(key.namespace, key.name)
        self._write_lock = asyncio.Lock()

    async def get_pending(self, request_id: str) -> ClusterOperation:
        """Return the stored operation, provided that the request is still pending and has no receipt.

        Raises:
            RequestWithdrawn: the request is no longer pending.
            NotFound: the operation was deleted.
        """
        return _require_pending(_parse_operation(await self._client.get(self._path)), request_id)

    async def claim(self, request_id: str, *, checked_s: float, removing: Sequence[ProxyObject] = ()) -> RequestClaim:
        """Record in the status that this worker will execute a request. It may then do so once, and must start soon.

        `checked_s` is when the checks of the request began. The objects in `removing` are listed as removed in the same
        write, so the list is complete even if this process is killed. The receipt unlists any that still exist.

        Raises:
            RequestWithdrawn: the request was withdrawn first, or is already claimed.
        """
        clock = self._client.clock
        attempts: list[float] = []

        def add(obj: JsonObject, operation: ClusterOperation, owned: WorkerFields) -> bool:
            if attempts and self._is_ours(obj, request_id):
                return False  # the reply to the first attempt was lost
            _require_pending(operation, request_id)
            if request_id in operation.claims:
                raise RequestWithdrawn(f"the request {request_id} is already claimed")
            owned["claims"] = [
                *get_list(owned, "claims"),
                {"id": request_id, "worker": self._worker, "at": self._now()},
            ]
            if removing:
                owned["removed"] = _merge_objects(get_list(owned, "removed"), removing, at=self._now())
            attempts.append(clock.boot_s())
            return True

        await self.update(add)
        return RequestClaim(clock, checked_s, attempts[0])

    async def settle(self, request_id: str, outcome: RequestOutcome) -> None:
        """Record a request's outcome as its receipt, unless it has one. Old claims and receipts are pruned.

        A claimed request gets a receipt even if it was withdrawn.

        Raises:
            RequestWithdrawn: the request was not claimed and is no longer pending.
        """

        def add(obj: JsonObject, operation: ClusterOperation, owned: WorkerFields) -> bool:
            if request_id in operation.receipts:
                return False
            if request_id not in operation.claims:
                _require_pending(operation, request_id)
            owned["receipts"] = [*get_list(owned, "receipts"), self._encode_receipt(request_id, outcome)]
            for field_name, items in (("removed", outcome.removed), ("restored", outcome.restored)):
                if items:
                    owned[field_name] = _merge_objects(get_list(owned, field_name), items, at=self._now())
            if outcome.remaining is not None:
                _unlist_remaining(owned, outcome.remaining)
            _prune_history(obj, operation, owned)
            return True

        await self.update(add)

    async def update(self, change: StatusUpdate) -> None:
        """Read the operation, let `change` modify the worker's status fields, and write them if it returns True.

        Conflicts and transient errors are retried.

        Raises:
            NotFound: the operation was deleted.
            Conflict, TransientError: all attempts failed.
        """
        async with self._write_lock:
            await retry_on_conflict(self._client, lambda: self._update_once(change), _RETRY)

    async def _update_once(self, change: StatusUpdate) -> None:
        obj = await self._client.get(self._path)
        owned = {name: value for name, value in get_object(obj, "status").items() if name in WORKER_FIELDS}
        if change(obj, _parse_operation(obj), owned):
            await swap_status(self._client, TALOS_OPERATION, obj, owned, manager=FIELD_MANAGER_CNI_WORKER)

    def _is_ours(self, obj: JsonObject, request_id: str) -> bool:
        claims = get_objects(obj, "status", "claims")
        return any(get_str(item, "id") == request_id and get_str(item, "worker") == self._worker for item in claims)

    def _encode_receipt(self, request_id: str, outcome: RequestOutcome) -> JsonObject:
        message = f"{outcome.reason}: {outcome.message}" if outcome.reason else outcome.message
        obj: dict[str, JsonValue] = {
            "id": request_id,
            "result": outcome.result.value,
            "at": self._now(),
            "message": truncate(redact_text(message), limit=MESSAGE_LIMIT),
        }
        if outcome.reason:
            obj["reason"] = outcome.reason
        if outcome.hash_applied:
            obj["hashApplied"] = outcome.hash_applied
        if outcome.warnings:
            displayed = [truncate(redact_text(text), limit=MESSAGE_LIMIT) for text in outcome.warnings[:MAX_WARNINGS]]
            obj["warnings"] = displayed
        return obj

    def _now(self) -> str:
        return to_rfc3339(self._client.clock.wall())


def _parse_operation(obj: JsonObject) -> ClusterOperation:
    operation = parse_operation(obj)
    if operation is None:
        raise RequestWithdrawn(f"the operation {get_str(obj, 'metadata', 'name')} is of another kind")
    return operation


def _require_pending(operation: ClusterOperation, request_id: str) -> ClusterOperation:
    is_pending = any(request.id == request_id for request in operation.state.requests)
    if not is_pending or operation.is_finished or request_id in operation.receipts:
        raise RequestWithdrawn(f"the request {request_id} is no longer pending")
    return operation


def _merge_objects(entries: Sequence[JsonValue], items: Iterable[ProxyObject], *, at: str) -> list[JsonValue]:
    """Return the status `entries` plus each of `items` whose UID is not listed yet, with the time `at`."""
    known = {get_str(entry, "uid") for entry in entries if isinstance(entry, Mapping)}
    return [*entries, *(item.to_changed(at=at).to_dict() for item in items if item.uid not in known)]


def _unlist_remaining(owned: WorkerFields, remaining: Iterable[ProxyObject]) -> None:
    """Remove the objects that still exist from the list of removed objects."""
    uids = {item.uid for item in remaining}
    left = [entry for entry in get_objects(owned, "removed") if get_str(entry, "uid") not in uids]
    owned.pop("removed", None)
    if left:
        owned["removed"] = left


def retained_request_ids(status: JsonObject, *, step: str, keep: int = 50) -> frozenset[str]:
    """Return the claim and receipt ids to retain: all of the current step and the newest `keep` others."""
    ids = {get_str(item, "id") for name in ("claims", "receipts") for item in get_objects(status, name)}
    running = {request_id for request_id in ids if request_id.startswith(f"{step}/")}
    others = sorted(ids - running, key=parse_request_number)
    return frozenset(running) | frozenset(others[-keep:])


def _prune_history(obj: JsonObject, operation: ClusterOperation, owned: WorkerFields) -> None:
    """Drop old claims and receipts, except those of pending requests and claims without a receipt."""
    # Maintenance has several requests for each machine in one step, which would not all fit into the status.
    step = operation.state.step if operation.maintenance is None else ""
    kept = retained_request_ids(get_object(obj, "status"), step=step)
    kept |= {request.id for request in operation.state.requests}
    receipts = [get_str(item, "id") for item in get_objects(owned, "receipts")]
    if receipts:  # the newest one always stays
        kept |= {receipts[-1]}
    for field_name in ("claims", "receipts"):
        if field_name in owned:
            entries = [(get_str(item, "id"), item) for item in get_objects(owned, field_name)]
            owned[field_name] = [item for id, item in entries if id in kept or id not in receipts]


def require_lock(cluster: JsonObject, operation: ClusterOperation) -> None:
    """Require that this operation holds the cluster lock.

    Raises:
        PreconditionFailed: another operation, or none, holds it.
    """
    holder = get_str(cluster, "status", "lock", "operationUID")
    if not holder or holder != operation.uid:
        displayed = get_str(cluster, "status", "lock", "holder") or "no operation"
        raise PreconditionFailed("LockNotHeld", f"the cluster lock is held by {displayed}")


async def read_cluster(client: KubeClient, key: NamespacedName) -> JsonObject:
    """Read the TalosCluster from the API server.

    Raises:
        NotFound: it was deleted.
    """
    cluster = await client.find(TALOS_CLUSTER.path(key.namespace, key.name))
    if cluster is None:
        raise NotFound(f"the TalosCluster {key.name} no longer exists")
    return cluster
