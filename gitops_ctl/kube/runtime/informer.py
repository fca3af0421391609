"""Keep a cache of one kind in sync with the API server by listing and watching.

- Every full list is diffed against the cache, which recovers deletions that a gap in the watch hid.
- Only a healthy watch resets the backoff: one that delivered an event or bookmark, or lasted 30 s. A server that closes
  every watch immediately, or always returns 410, therefore causes no request storm.
- A watch that is silent for 75 s is closed. Two in a row force a relist, because a server restored from backup accepts
  the old resource version and sends nothing.
- An outage forces a relist. The server may have been restored, and once its versions catch up, a resumed watch looks
  healthy but never reports what was rolled back. A watch is resumed only if it ended, broke or was throttled.
- If the kind is not served, is forbidden, or its list cannot be decoded, the cache is kept but `usable` is False.
"""

import asyncio
import enum
import math
from collections import Counter
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing, asynccontextmanager
from dataclasses import dataclass
from sys import intern
from typing import Any, Final

import structlog

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.errors import Forbidden, GitopsError, RateLimited, Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.client import IDLE_S, PAGE_SIZE, KubeClient, StreamBroken, StreamSilent, WatchEvent
from gitops_ctl.kube.errors import Gone, KindNotServed
from gitops_ctl.kube.resources import Resource
from gitops_ctl.kube.runtime.cache import Cache, CacheChange, CacheEntry, diff_event, diff_relist, is_mass_removal
from gitops_ctl.kube.watch_lines import ProtocolFailed

type Handler[T] = Callable[[CacheChange[T]], None]

_YIELD_EVERY: Final = 500
_LOG_EVERY_S: Final = 60.0

log = structlog.get_logger(__name__)


class StreamClosedEarly(Unavailable):
    """The server closed a watch before sending anything."""


class InformerState(enum.Enum):
    """The state of an informer."""

    LISTING = "Listing"
    WATCHING = "Watching"
    BACKOFF = "Backoff"
    ABSENT = "Absent"
    FORBIDDEN = "Forbidden"
    UNREADABLE = "Unreadable"
    STOPPED = "Stopped"


UNAVAILABLE_STATES: Final = frozenset({InformerState.ABSENT, InformerState.FORBIDDEN, InformerState.UNREADABLE})
"""States in which no changes are received. They last until a list succeeds."""


class ListUnreadable(Unavailable):
    """The server responded, but an object in the response could not be decoded."""


@dataclass(frozen=True, slots=True)
class InformerTiming:
    """Informer timeouts and intervals in seconds. Tests scale them down."""

    idle_s: float = IDLE_S
    healthy_s: float = 30.0
    backoff_s: float = 0.8
    backoff_cap_s: float = 30.0
    absent_s: float = 5.0
    absent_cap_s: float = 60.0
    stream_s: tuple[float, float] = (300.0, 540.0)
    safety_s: tuple[float, float] = (6 * 3600.0, 12 * 3600.0)
    confirm_s: float = 5.0


@dataclass(frozen=True, slots=True)
class InformerHealth:
    """Informer state for metrics and the readiness endpoint. `error` is that of the last attempt."""

    state: InformerState
    error: GitopsError | None = None
    failures: int = 0


class Informer[T]:
    """Caches one Kubernetes kind by listing and watching it, and calls handlers on changes. `run` drives it.

    Attributes:
        cache: the cached objects; read-only for callers.
        synced: set once a full list has been delivered to the handlers, for as long as the kind is readable.
        settled: set once a list succeeded, or the kind proved absent, forbidden or unreadable. Startup waits for it.
        listed_s: boot-clock time at which the latest list started; used for read-your-writes.
        suspect: the latest list dropped more than half of the cache and no second list has confirmed it.
        on_lost: called when the kind becomes unreadable; its last events may have been missed.
        counts: numbers of lists, watches, errors, and changes found by periodic safety lists.
    """

    def __init__(  # noqa: PLR0913  independent informer options
        self,
        client: KubeClient,
        resource: Resource,
        *,
        trim: Callable[[JsonObject], T],
        selector: str | None = None,
        field_selector: str | None = None,
        namespace: str = "",
        timing: InformerTiming | None = None,
        metadata_only: bool = False,
        page_size: int = PAGE_SIZE,
    ) -> None:
        """Create the informer.

        Args:
            trim: reduces an object to the value to cache. If it raises, the kind counts as unreadable.
            selector: a label selector.
            metadata_only: request only metadata, so that the contents of Secrets never reach this process.
        """
        self.resource = resource
        self.cache: Cache[T] = Cache()
        self.synced = asyncio.Event()
        self.settled = asyncio.Event()
        self.listed_s = -math.inf
        self.suspect = False
        self.health = InformerHealth(InformerState.LISTING)
        self.counts: Counter[str] = Counter()
        self._client = client
        self._path = resource.path(namespace)
        self._selector = selector
        self._field_selector = field_selector
        self._trim = trim
        self._page_size = page_size
        self._metadata_only = metadata_only
        self._timing = timing or InformerTiming()
        self.on_lost: Callable[[], None] = lambda: None
        self._handlers: list[tuple[Handler[T], Callable[[NamespacedName], None] | None]] = []
        self._version: str | None = None
        self._silent_streams = 0
        self._safety_due_s = 0.0
        self._list_ended_s = -math.inf
        self._logged_s = -_LOG_EVERY_S

    @property
    def usable(self) -> bool:
        """True if the cache is synced and no mass removal awaits confirmation, so that an absence can be trusted."""
        return self.synced.is_set() and not self.suspect

    def add_handler(self, handler: Handler[T], *, on_error: Callable[[NamespacedName], None] | None = None) -> None:
        """Call `handler` for each change, and immediately for each object that is already cached.

        A handler should only enqueue a key. If it raises, the error is counted and `on_error` receives the key.
        """
        self._handlers.append((handler, on_error))
        for key, entry in list(self.cache.entries().items()):
            self._call_handler(CacheChange("added", key, None, entry), handler, on_error)

    def relist(self) -> None:
        """Force a full list when the current watch ends."""
        self._version = None

    async def run(self) -> None:
        """List and watch until cancelled. API errors are retried, never raised."""
        try:
            while True:
                await self._run_once()
        finally:
            self.health = InformerHealth(InformerState.STOPPED)

    async def _run_once(self) -> None:
        try:
            await self._list_and_watch()
        except KindNotServed as error:
            self._mark_unsynced()
            await self._back_off(InformerState.ABSENT, error)
        except Forbidden as error:
            self._mark_unsynced()
            await self._back_off(InformerState.FORBIDDEN, error)
        except (StreamClosedEarly, RateLimited) as error:
            await self._back_off(InformerState.BACKOFF, error)
        except ListUnreadable as error:
            self._mark_unsynced()
            await self._back_off(InformerState.UNREADABLE, error)
        except GitopsError as error:
            self._version = None
            await self._back_off(InformerState.BACKOFF, error)
        except Exception as error:  # one malformed object must not silently stop the informer
            log.exception("cannot process object", path=self._path)
            self._mark_unsynced()
            await self._back_off(
                InformerState.UNREADABLE, ListUnreadable(f"cannot process an object: {type(error).__name__}")
            )

    async def _list_and_watch(self) -> None:
        """List if there is no version to resume from or a periodic list is due, then watch until the stream ends.

        After a list that dropped most of the cache, wait and return instead, so that a second list confirms it.
        """
        now_s = self._client.clock.boot_s()
        safety = self._version is not None and now_s >= self._safety_due_s
        if self._version is None or safety:
            if self.health.state not in UNAVAILABLE_STATES:
                self._set_state(InformerState.LISTING)
            try:
                await self._list(safety=safety)
            except ProtocolFailed as error:
                raise ListUnreadable(f"the list cannot be read: {error.message}", subject=self._path) from error
        if self.suspect:
            await self._client.clock.sleep(self._timing.confirm_s)
            self._version = None
            return
        self._set_state(InformerState.WATCHING)
        await self._watch()

    def _set_state(self, state: InformerState) -> None:
        self.health = InformerHealth(state, self.health.error, self.health.failures)

    def _mark_unsynced(self) -> None:
        self._version = None
        if self.synced.is_set():
            self.synced.clear()
            self.on_lost()

    async def _back_off(self, state: InformerState, error: GitopsError) -> None:
        timing = self._timing
        before = self.health.failures
        first_s, cap_s = (
            (timing.absent_s, timing.absent_cap_s)
            if state is InformerState.ABSENT
            else (timing.backoff_s, timing.backoff_cap_s)
        )

        def draw_delay_s(failures: int) -> float:
            return compute_backoff_s(failures, first_s=first_s, cap_s=cap_s) * (0.5 + 0.5 * self._client.draw())

        if isinstance(error, Gone):
            # Relist immediately the first time. Later relists wait one backoff step, even if an event arrived.
            backoff_s = draw_delay_s(before) if before else 0.0
            delay_s = max(backoff_s, self._list_ended_s + first_s - self._client.clock.boot_s())
        else:
            delay_s = draw_delay_s(before + 1)
        # The kind of a feature that is off stays absent for good, so that is logged once.
        is_still_absent = state is self.health.state is InformerState.ABSENT
        self.health = InformerHealth(state, error, before + 1)
        self.counts[type(error).__name__] += 1
        if state is not InformerState.BACKOFF:
            self.settled.set()
        if not is_still_absent:
            self._log(error)
        await self._client.clock.sleep(delay_s)

    def _log(self, error: GitopsError) -> None:
        now_s = self._client.clock.boot_s()
        if now_s - self._logged_s >= _LOG_EVERY_S:
            self._logged_s = now_s
            log.warning(
                "watch failed",
                path=self._path,
                state=self.health.state.value,
                code=error.code.name,
                error=error.message,
            )

    async def _list(self, *, safety: bool) -> None:
        self.counts["list"] += 1
        started_s = self._client.clock.boot_s()
        listed = await self._client.collect(
            self._path,
            keep=self._to_entry,
            page_size=self._page_size,
            field_selector=self._field_selector,
            label_selector=self._selector,
            metadata_only=self._metadata_only,
        )
        changes = diff_relist(cached=self.cache.entries(), listed=dict(listed.items))
        suspect = is_mass_removal(changes, cached=len(self.cache))
        if safety:
            self.counts["safety_found"] += len(changes)
        self.suspect = self.suspect or suspect  # set before the handlers run, so the reconciles they trigger see it
        for count, change in enumerate(changes, start=1):
            self._apply_change(change)
            if count % _YIELD_EVERY == 0:
                await asyncio.sleep(0)
        self.suspect = suspect
        self._version = listed.resource_version
        self._silent_streams = 0
        low_s, high_s = self._timing.safety_s
        self.listed_s = started_s
        self._list_ended_s = self._client.clock.boot_s()
        self._safety_due_s = self._list_ended_s + low_s + (high_s - low_s) * self._client.draw()
        self.synced.set()
        self.settled.set()

    def _to_entry(self, obj: JsonObject) -> tuple[NamespacedName, CacheEntry[T]]:
        metadata = get_object(obj, "metadata")
        key = NamespacedName(intern(get_str(metadata, "namespace")), get_str(metadata, "name"))
        uid = get_str(metadata, "uid")
        version = get_str(metadata, "resourceVersion")
        cached = self.cache.get_entry(key)
        if cached is not None and cached.uid == uid and cached.version == version:
            return key, cached  # reuse the entry, so that a relist does not hold two copies
        return key, CacheEntry(uid, version, self._trim(obj))

    async def _watch(self) -> None:
        self.counts["watch"] += 1
        low_s, high_s = self._timing.stream_s
        started_s = self._client.clock.boot_s()
        alive = False
        stream = self._client.watch(
            self._path,
            resource_version=self._version or "",
            timeout_s=low_s + (high_s - low_s) * self._client.draw(),
            idle_s=self._timing.idle_s,
            field_selector=self._field_selector,
            label_selector=self._selector,
            metadata_only=self._metadata_only,
        )
        try:
            async with aclosing(stream) as events:
                async for event in events:
                    if not alive:
                        alive = True
                        self._mark_healthy()
                    self._handle_event(event)
        except StreamSilent:
            self._count_silence(alive=alive)
        except StreamBroken:
            # Resume immediately, as after a normal end: a delay could hide a server outage.
            self.counts["broken"] += 1
        finally:
            if self._client.clock.boot_s() - started_s >= self._timing.healthy_s:
                self._mark_healthy()
        if not alive and self._client.clock.boot_s() - started_s < self._timing.healthy_s:
            raise StreamClosedEarly("the server closed the watch immediately", subject=f"watch {self._path}")

    def _count_silence(self, *, alive: bool) -> None:
        self._silent_streams = 1 if alive else self._silent_streams + 1
        self.counts["silent"] += 1
        if self._silent_streams >= 2:
            self._version = None

    def _mark_healthy(self) -> None:
        self.health = InformerHealth(InformerState.WATCHING)

    def _handle_event(self, event: WatchEvent) -> None:
        obj = event.object
        version = get_str(obj, "metadata", "resourceVersion")
        self._silent_streams = 0
        if event.type != "BOOKMARK":
            key, entry = self._to_entry(obj)
            changes = diff_event(self.cache.get_entry(key), key=key, deleted=event.type == "DELETED", observed=entry)
            for change in changes:
                self._apply_change(change)
        if self._version is not None:  # None means that a relist was requested
            self._version = version or self._version

    def _apply_change(self, change: CacheChange[T]) -> None:
        self.cache.apply_change(change)
        for handler, on_error in self._handlers:
            self._call_handler(change, handler, on_error)

    def _call_handler(
        self, change: CacheChange[T], handler: Handler[T], on_error: Callable[[NamespacedName], None] | None
    ) -> None:
        try:
            handler(change)
        except Exception:  # a failing handler must not stop the cache; `on_error` still enqueues the key
            self.counts["handler_errors"] += 1
            log.exception("handler failed", path=self._path, key=str(change.key))
            if on_error is not None:
                on_error(change.key)


@asynccontextmanager
async def run_informers(*informers: Informer[Any]) -> AsyncIterator[None]:
    """Run informers for the duration of the context, and wait for them to stop on exit."""
    tasks = [asyncio.create_task(informer.run(), name=f"informer {informer.resource.plural}") for informer in informers]
    try:
        yield
    finally:
        await cancel_tasks(*tasks)
