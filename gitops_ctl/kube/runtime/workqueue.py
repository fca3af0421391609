"""The scheduling logic of the work queue. No I/O: the caller passes in the time.

- A key is never both ready and in flight. A key that is added while in flight runs again afterwards, so an object is
  never reconciled concurrently and no change is lost.
- An immediate add overrides a delayed one, and of two delays the earlier wins.
- Fresh changes run before retries, and retries before resyncs. Within a lane, tenants are served round-robin and none
  may occupy more than half of the workers (rounded up), so a busy or failing tenant cannot starve the others.
- Failures back off exponentially and share one token bucket. Fresh changes are not rate-limited.
"""

import enum
import heapq
from collections.abc import Callable, Hashable
from typing import Final

from gitops_ctl.core.backoff import compute_backoff_s

RETRY_S: Final = 0.5
RETRY_CAP_S: Final = 300.0
JITTER: Final = 0.2
BUCKET_RATE: Final = 10.0
BUCKET_BURST: Final = 100


class Lane(enum.IntEnum):
    """The priority class of a queued key; lower values run first."""

    FRESH = 0
    RETRY = 1
    RESYNC = 2


class TokenBucket:
    """A token bucket that refills at `rate` per second up to `burst`. Reservations may overdraw it."""

    def __init__(self, *, rate: float = BUCKET_RATE, burst: float = BUCKET_BURST) -> None:
        self._rate = rate
        self._burst = burst
        self._tokens = burst
        self._at_s: float | None = None

    def reserve(self, *, now_s: float) -> float:
        """Reserve one token and return the seconds until it is available."""
        self._refill(now_s)
        self._tokens -= 1.0
        return max(0.0, -self._tokens / self._rate)

    def take(self, *, now_s: float) -> bool:
        """Take one token and return True, or return False if none is available."""
        self._refill(now_s)
        if self._tokens < 1.0:
            return False
        self._tokens -= 1.0
        return True

    def _refill(self, now_s: float) -> None:
        if self._at_s is not None:
            self._tokens = min(self._burst, self._tokens + max(0.0, now_s - self._at_s) * self._rate)
        self._at_s = now_s


class WorkQueue[K: Hashable]:
    """A deduplicating, rate-limited priority queue with fairness between tenants."""

    def __init__(
        self,
        *,
        workers: int,
        later_workers: int | None = None,
        get_tenant: Callable[[K], str] | None = None,
        random_fn: Callable[[], float] = lambda: 0.0,
        bucket: TokenBucket | None = None,
    ) -> None:
        """Create the queue for `workers` workers. `get_tenant` gives a key's tenant, which may use half of them.

        `later_workers` limits how many retries and resyncs may run at once; None sets no limit.
        """
        self._later_limit = later_workers
        self._tenant_limit = workers if get_tenant is None else (workers + 1) // 2
        self._get_tenant = get_tenant or (lambda _: "")
        self._random = random_fn
        self._bucket = bucket or TokenBucket()
        # Per lane: tenants in round-robin order, each with its keys in arrival order.
        self._ready: dict[Lane, dict[str, dict[K, float]]] = {lane: {} for lane in Lane}
        self._lanes: dict[K, Lane] = {}
        self._in_flight: dict[K, Lane] = {}
        self._active: dict[str, int] = {}
        self._dirty: dict[K, Lane] = {}
        self._due: dict[K, tuple[float, int]] = {}
        self._due_lane: dict[K, Lane] = {}
        self._heap: list[tuple[float, int, K]] = []
        self._order = 0
        self._failures: dict[K, int] = {}
        self._closed = False
        self.waited_s = 0.0

    def add(self, key: K, *, now_s: float, lane: Lane = Lane.FRESH) -> None:
        """Queue `key` in `lane`, or keep it in a more urgent one, and cancel any delayed entry for it.

        A key that is being processed is queued again when it is done. A closed queue ignores the call.
        """
        if self._closed:
            return
        self._forget_due(key)
        if key in self._in_flight:
            self._dirty[key] = min(lane, self._dirty.get(key, lane))
            return
        present = self._lanes.get(key)
        since_s = now_s
        if present is not None:
            if present <= lane:
                return
            since_s = self._remove_ready(key, present)
        self._lanes[key] = lane
        self._ready[lane].setdefault(self._get_tenant(key), {})[key] = since_s

    def add_after(self, key: K, delay_s: float, *, now_s: float, lane: Lane = Lane.RESYNC) -> None:
        """Make `key` ready after `delay_s`, unless it is already due earlier."""
        if delay_s <= 0.0:
            self.add(key, now_s=now_s, lane=lane)
            return
        if self._closed or key in self._lanes or key in self._dirty:
            return
        due_s = now_s + delay_s
        if key in self._due and self._due[key][0] <= due_s:
            return
        self._order += 1
        self._due[key] = (due_s, self._order)
        self._due_lane[key] = lane
        heapq.heappush(self._heap, (due_s, self._order, key))
        if len(self._heap) > 2 * len(self._due) + 64:
            self._heap = [(at_s, order, item) for item, (at_s, order) in self._due.items()]
            heapq.heapify(self._heap)

    def fail(self, key: K, *, now_s: float, at_least_s: float = 0.0) -> float:
        """Requeue `key` with backoff and return the delay. `at_least_s` is a server-requested minimum."""
        count = self._failures[key] = self._failures.get(key, 0) + 1
        computed_s = compute_backoff_s(count, first_s=RETRY_S, cap_s=RETRY_CAP_S) * (1.0 + JITTER * self._random())
        delay_s = max(computed_s, at_least_s, self._bucket.reserve(now_s=now_s))
        self.add_after(key, delay_s, now_s=now_s, lane=Lane.RETRY)
        return delay_s

    def forget(self, key: K) -> None:
        """Reset the backoff of `key` after a success."""
        self._failures.pop(key, None)

    def drop(self, key: K) -> None:
        """Remove `key` from the queue, with any delayed entry and its backoff. A running reconcile continues."""
        self.forget(key)
        self._forget_due(key)
        self._dirty.pop(key, None)
        if (lane := self._lanes.get(key)) is not None:
            self._remove_ready(key, lane)

    def take(self, *, now_s: float) -> K | None:
        """Return the next key and mark it in flight, or None if none can run. Sets `waited_s` to its queue time."""
        self._promote(now_s)
        if self._closed:
            return None
        is_full = self._later_limit is not None and sum(map(bool, self._in_flight.values())) >= self._later_limit
        for lane in (Lane.FRESH,) if is_full else Lane:
            tenants = self._ready[lane]
            for tenant in tenants:
                if self._active.get(tenant, 0) >= self._tenant_limit:
                    continue
                key = next(iter(tenants[tenant]))
                self.waited_s = now_s - self._remove_ready(key, lane)
                if tenant in tenants:  # move the tenant to the back
                    tenants[tenant] = tenants.pop(tenant)
                self._in_flight[key] = lane
                self._active[tenant] = self._active.get(tenant, 0) + 1
                return key
        return None

    def done(self, key: K, *, now_s: float) -> None:
        """Mark `key` as finished, and requeue it if it was added in the meantime.

        Raises:
            KeyError: `key` is not in flight.
        """
        del self._in_flight[key]
        tenant = self._get_tenant(key)
        self._active[tenant] -= 1
        if not self._active[tenant]:
            del self._active[tenant]
        if (lane := self._dirty.pop(key, None)) is not None:
            self.add(key, now_s=now_s, lane=lane)

    def close(self) -> None:
        """Stop handing out keys and discard the queued ones; all durable state is in the cluster."""
        self._closed = True
        for collection in (self._lanes, self._dirty, self._due, self._due_lane):
            collection.clear()
        self._heap.clear()
        for tenants in self._ready.values():
            tenants.clear()

    @property
    def closed(self) -> bool:
        return self._closed

    @property
    def in_flight(self) -> frozenset[K]:
        return frozenset(self._in_flight)

    @property
    def next_due_s(self) -> float | None:
        """The time at which the earliest delayed key is due, on the caller's clock, or None."""
        while self._heap and self._due.get(self._heap[0][2]) != self._heap[0][:2]:
            heapq.heappop(self._heap)
        return self._heap[0][0] if self._heap else None

    def depth(self, lane: Lane) -> int:
        """Return the number of ready keys in a lane."""
        return sum(len(keys) for keys in self._ready[lane].values())

    def __len__(self) -> int:
        """Return the number of keys that are ready, delayed or marked to run again."""
        return len(self._lanes) + len(self._due) + len(self._dirty)

    def failures(self, key: K) -> int:
        """Return the number of consecutive failures of `key`."""
        return self._failures.get(key, 0)

    def _promote(self, now_s: float) -> None:
        while (due_s := self.next_due_s) is not None and due_s <= now_s:
            key = heapq.heappop(self._heap)[2]
            self.add(key, now_s=now_s, lane=self._due_lane[key])

    def _remove_ready(self, key: K, lane: Lane) -> float:
        del self._lanes[key]
        tenants = self._ready[lane]
        tenant = self._get_tenant(key)
        since_s = tenants[tenant].pop(key)
        if not tenants[tenant]:
            del tenants[tenant]
        return since_s

    def _forget_due(self, key: K) -> None:
        self._due.pop(key, None)
        self._due_lane.pop(key, None)
