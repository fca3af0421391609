"""Leader election with a Lease, timed on the boot clock.

- A Lease has expired when its record has not changed for its duration on the local clock. The timestamps in the record
  come from another machine and are informational.
- Leadership is counted from when the last successful renewal was sent. It is lost once the renew deadline passes, even
  if a late response reports success.
- `require` is called before each batch of writes, which also covers a process that was suspended and resumes later.
- A process that lost the Lease never reacquires it; it drains and exits.
- Renewals use a dedicated connection, so a large list or a full pool cannot starve them.
"""

import asyncio
import enum
import math
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

import structlog

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Conflict, GitopsError
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_str
from gitops_ctl.core.timestamps import format_micro_time
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import KubeClientLimits

_SHARED_RETRIES: Final = 5

log = structlog.get_logger(__name__)


class LeadershipLost(BlockedError):
    """Another replica may be the leader. This process must not write anything more."""

    code = ErrorCode.LEADERSHIP_LOST


@dataclass(frozen=True, slots=True)
class LeaseTiming:
    """Leader election timing in seconds. `call_s` is the timeout of one request, and `retry_s` the renewal interval.

    Raises:
        ValueError: unless `call_s` and `retry_s` are below `renew_deadline_s`, and that is below `duration_s`.
    """

    duration_s: float = 15.0
    renew_deadline_s: float = 10.0
    retry_s: float = 2.0
    call_s: float = 4.0

    def __post_init__(self) -> None:
        if not 0 < self.retry_s < self.renew_deadline_s or not self.call_s < self.renew_deadline_s < self.duration_s:
            raise ValueError("the order must be: call and retry < renew deadline < lease duration")

    @property
    def whole_duration_s(self) -> int:
        """The duration written to the Lease, rounded up so that no replica takes over too early."""
        return math.ceil(self.duration_s)


class LeaseStep(enum.Enum):
    """The next action on the Lease."""

    ACQUIRE = "acquire"
    RENEW = "renew"
    WAIT = "wait"


@dataclass(frozen=True, slots=True)
class ObservedLease:
    """An observed Lease record. `first_seen_s` is the local boot-clock time at which it was first read."""

    holder: str
    duration_s: float
    renewed: str
    version: str
    first_seen_s: float

    def is_same_as(self, other: ObservedLease) -> bool:
        """Return True if both observations have the same holder, renewal time and resource version."""
        return (self.holder, self.renewed, self.version) == (other.holder, other.renewed, other.version)


def plan_lease_step(*, identity: str, observed: ObservedLease | None, now_s: float) -> LeaseStep:
    """Return ACQUIRE for a missing, free or expired Lease, RENEW if `identity` holds it, and otherwise WAIT.

    A Lease has expired if it has not changed for its duration on the local clock.
    """
    if observed is None or not observed.holder:
        return LeaseStep.ACQUIRE
    if observed.holder == identity:
        return LeaseStep.RENEW
    expired = now_s - observed.first_seen_s >= observed.duration_s
    return LeaseStep.ACQUIRE if expired else LeaseStep.WAIT


def observe_lease(before: ObservedLease | None, *, lease: JsonObject, now_s: float) -> ObservedLease:
    """Return the observed record of `lease`, or `before` with its original time if nothing changed."""
    spec = get_object(lease, "spec")
    observed = ObservedLease(
        holder=get_str(spec, "holderIdentity"),
        duration_s=float(get_int(spec, "leaseDurationSeconds")),
        renewed=get_str(spec, "renewTime"),
        version=get_str(lease, "metadata", "resourceVersion"),
        first_seen_s=now_s,
    )
    return before if before is not None and before.is_same_as(observed) else observed


class LeaderElector:
    """One candidate for one Lease. `run` acquires and renews it; call `release` after the last write.

    Attributes:
        leading: set while this process may write.
        lost: set permanently when leadership ends.
    """

    def __init__(
        self,
        client: KubeClient,
        *,
        namespace: str,
        name: str,
        identity: str,
        timing: LeaseTiming | None = None,
        is_shared: bool = False,
    ) -> None:
        """Create a candidate for the Lease `name` in `namespace`.

        `identity` combines pod name, pod UID and a process nonce, so a restarted container is a new holder. With
        `is_shared`, several processes use one identity and lead together. None of them may call `release`.
        """
        self._is_shared = is_shared
        self.timing = timing or LeaseTiming()
        self.identity = identity
        self.leading = asyncio.Event()
        self.lost = asyncio.Event()
        self._clock = client.clock
        self._random = client.draw
        self._client = client.create_dedicated(
            component="lease",
            limits=KubeClientLimits(
                attempts=1, timeout_s=self.timing.call_s, connect_s=self.timing.call_s, concurrency=1
            ),
        )
        self._collection = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"
        self._name = name
        self._namespace = namespace
        self._lease: JsonObject | None = None
        self._observed: ObservedLease | None = None
        self._sent_s: float | None = None
        self._running = False
        self._is_write_open = False
        """The last write got no reply, as when `run` is cancelled in it. It may have been carried out."""

    def require(self) -> None:
        """Check that this process is the leader. Call before each batch of writes.

        Raises:
            LeadershipLost: this process is not the leader, or its last renewal is too old.
        """
        self._check_deadline()
        if not self.leading.is_set():
            raise LeadershipLost(f"the lease {self._namespace}/{self._name} is not held by this process")

    async def run(self) -> None:
        """Acquire the Lease and keep renewing it. Return when it is lost.

        Raises:
            RuntimeError: the Lease was lost before; a process leads only once.
        """
        if self.lost.is_set():
            raise RuntimeError("a process that lost the lease cannot acquire it again")
        self._running = True
        try:
            async with self._client, asyncio.TaskGroup() as group:
                watching = group.create_task(self._watch_deadline())
                while not self.lost.is_set():
                    await self._try_acquire_or_renew()
                    if not self.lost.is_set():
                        await self._clock.sleep(self.timing.retry_s * (1.0 + 0.2 * self._random()))
                watching.cancel()
        finally:
            self._running = False

    async def release(self) -> None:
        """Release the Lease so that another replica can take over immediately. A no-op if not the leader.

        At shutdown, drain the workers while `run` keeps renewing, cancel `run`, then call this.

        Raises:
            RuntimeError: `run` is still active.
        """
        if self._running:
            raise RuntimeError("release must be called after run has ended")
        self._check_deadline()
        if self.lost.is_set() or not (self.leading.is_set() or self._is_write_open):
            return
        self._step_down("released")
        try:
            async with self._client:
                if self._is_write_open:
                    await self._read()
                with suppress(Conflict):
                    await self._clear_holder()
                    return
                await self._read()  # an unanswered write of ours has changed the Lease since it was read
                await self._clear_holder()
        except GitopsError as error:
            log.warning("lease not released", lease=self._name, code=error.code.name)

    async def _clear_holder(self) -> None:
        spec = get_object(self._lease or {}, "spec")
        if get_str(spec, "holderIdentity") == self.identity:
            await self._put({**spec, "holderIdentity": "", "leaseDurationSeconds": 1})

    async def _try_acquire_or_renew(self) -> None:
        """Make one attempt to acquire or renew the Lease, reading it again after a conflict. Errors are only logged."""
        try:
            if self._is_shared or self._next_step() is not LeaseStep.RENEW:
                await self._read()
            for _ in range(_SHARED_RETRIES if self._is_shared else 1):
                with suppress(Conflict):
                    await self._write()
                    return
                # The Lease changed, perhaps by our own write whose response was lost. Read it and retry immediately,
                # because the renew deadline keeps running.
                await self._read()
            await self._write()
        except GitopsError as error:
            log.warning("lease call failed", lease=self._name, code=error.code.name, error=error.message)

    def _next_step(self) -> LeaseStep:
        return plan_lease_step(identity=self.identity, observed=self._observed, now_s=self._clock.boot_s())

    async def _write(self) -> None:
        self._check_deadline()
        step = self._next_step()
        if self.lost.is_set() or step is LeaseStep.WAIT:
            return
        sent_s = self._clock.boot_s()
        self._is_write_open = True
        if self._lease is None:
            written = await self._create()
        elif step is LeaseStep.ACQUIRE:
            transitions = get_int(self._lease, "spec", "leaseTransitions") + 1
            written = await self._put(self._build_spec(transitions=transitions))
        else:
            written = await self._put(
                {**get_object(self._lease, "spec"), "renewTime": format_micro_time(self._clock.wall())}
            )
        self._record_write(written, sent_s=sent_s)

    async def _create(self) -> JsonObject:
        body: JsonObject = {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": self._name, "namespace": self._namespace},
            "spec": self._build_spec(transitions=0),
        }
        return await self._client.create(self._collection, body)

    async def _read(self) -> None:
        lease = await self._client.find(f"{self._collection}/{self._name}")
        self._lease = lease
        self._observed = (
            None if lease is None else observe_lease(self._observed, lease=lease, now_s=self._clock.boot_s())
        )
        if self.leading.is_set() and (self._observed is None or self._observed.holder != self.identity):
            self._step_down(f"held by {self._observed.holder}" if self._observed else "the Lease was deleted")

    async def _put(self, spec: Mapping[str, JsonValue]) -> JsonObject:
        body = {**(self._lease or {}), "spec": spec}
        return await self._client.replace(f"{self._collection}/{self._name}", body)

    def _build_spec(self, *, transitions: int) -> dict[str, JsonValue]:
        now = format_micro_time(self._clock.wall())
        return {
            "holderIdentity": self.identity,
            "leaseDurationSeconds": self.timing.whole_duration_s,
            "acquireTime": now,
            "renewTime": now,
            "leaseTransitions": transitions,
        }

    def _record_write(self, lease: JsonObject, *, sent_s: float) -> None:
        now_s = self._clock.boot_s()
        self._lease = lease
        self._is_write_open = False
        self._observed = observe_lease(self._observed, lease=lease, now_s=now_s)
        self._check_deadline()
        if self.lost.is_set():
            return  # the response arrived after the deadline and does not count
        self._sent_s = sent_s
        if self._remaining_s() > 0.0:
            self.leading.set()

    def _remaining_s(self) -> float:
        if self._sent_s is None:
            return 0.0
        return self._sent_s + self.timing.renew_deadline_s - self._clock.boot_s()

    async def _watch_deadline(self) -> None:
        await self.leading.wait()
        while (remaining_s := self._remaining_s()) > 0.0:
            await self._clock.sleep(remaining_s)
        self._check_deadline()

    def _check_deadline(self) -> None:
        if self.leading.is_set() and self._remaining_s() <= 0.0:
            self._step_down("no renewal succeeded in time")

    def _step_down(self, reason: str) -> None:
        log.warning("leadership ended", lease=self._name, why=reason)
        self.leading.clear()
        self.lost.set()
