"""A rate-limited Kubernetes Event recorder that never fails a reconcile.

`emit` only queues; `run` sends, without retries. Repeats of the same object, reason, action and note are counted and
written as a series of the first Event, at most once a minute. A different note, such as one for another commit or
signer, is a new Event. A token bucket limits the overall rate, and notes are redacted.
"""

import asyncio
from collections import Counter, OrderedDict, deque
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

import structlog

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.timestamps import format_micro_time
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.event_body import NOTE_LIMIT, EventKind, EventText, build_event, get_events_path
from gitops_ctl.kube.runtime.workqueue import TokenBucket

__all__ = ["CONTROLLER", "NOTE_LIMIT", "Emit", "EventKind", "EventRecorder", "discard_event"]

CONTROLLER: Final = "gitops-ctl.dev/manager"
REPEAT_S: Final = 60.0
SERIES_S: Final = 360.0
MAX_TRACKED: Final = 1000
RATE: Final = 5.0
BURST: Final = 20.0

Emit = Callable[[JsonObject, EventKind, str, str], None]
"""Emits an Event, given the object, the type, the reason and the note."""
_Key = tuple[str, str, str, str]

log = structlog.get_logger(__name__)


def discard_event(_obj: JsonObject, _kind: EventKind, _reason: str, _note: str) -> None:
    """Ignore a Kubernetes Event. This is the default where an `Emit` callback is expected."""
    return


@dataclass(frozen=True, slots=True)
class _Series:
    """Tracks the repeats of one Event."""

    path: str
    sent_s: float
    last_seen_s: float
    count: int


@dataclass(frozen=True, slots=True)
class _CreateEvent:
    path: str
    body: JsonObject


@dataclass(frozen=True, slots=True)
class _UpdateSeries:
    path: str
    series: JsonObject


class EventRecorder:
    """Queues and sends the Events of one process. `counts` tracks emitted, repeated, dropped and failed Events.

    `on_emit` is called with the object, the reason and the note of each Event, also of one that is dropped.
    """

    def __init__(
        self,
        client: KubeClient,
        *,
        instance: str,
        controller: str = CONTROLLER,
        require_leader: Callable[[], None] = lambda: None,
    ) -> None:
        """Create the recorder. `instance` names the process. `require_leader` raises if it may not write."""
        self.counts: Counter[str] = Counter()
        self.on_emit: Callable[[JsonObject, str, str], object] = lambda _obj, _reason, _note: None
        self._client = client
        self._clock: Clock = client.clock
        self._controller = controller
        self._instance = instance
        self._require_leader = require_leader
        self._suffix = digest_bytes(instance.encode())[7:13]
        self._number = 0
        self._bucket = TokenBucket(rate=RATE, burst=BURST)
        self._series: OrderedDict[_Key, _Series] = OrderedDict()
        self._pending: deque[_CreateEvent | _UpdateSeries] = deque()
        self._ready = asyncio.Event()
        self._sending = asyncio.Lock()

    def emit(
        self,
        regarding: JsonObject,
        *,
        type: EventKind,
        reason: str,
        action: str,
        note: str,
        annotations: Mapping[str, str] | None = None,
    ) -> None:
        """Queue an Event about `regarding`. Never blocks and never raises an API error.

        A recent identical Event is counted as a repeat instead. Beyond the rate limit, the Event is dropped.

        Args:
            regarding: the object, or at least its apiVersion, kind and metadata.
            reason: a CamelCase reason from the error code registry.
            action: the operation, in CamelCase.
            note: the human-readable message; truncated to 1,000 characters and 1,024 bytes.
        """
        self.on_emit(regarding, reason, note)
        now_s = self._clock.boot_s()
        note_digest = digest_bytes(note.encode(errors="replace"))
        key = (get_str(regarding, "metadata", "uid") or _object_key(regarding), reason, action, note_digest)
        if (before := self._series.get(key)) is not None and now_s - before.last_seen_s < SERIES_S:
            self._record_repeat(key, before, now_s)
            return
        if not self._bucket.take(now_s=now_s) or len(self._pending) >= MAX_TRACKED:
            self.counts["dropped"] += 1
            return
        body = self._build_event(regarding, EventText(type, reason, action, note, annotations or {}))
        path = get_events_path(body)
        name = get_str(body, "metadata", "name")
        self._track(key, _Series(f"{path}/{name}", now_s, now_s, 1))
        self.counts["emitted"] += 1
        self._enqueue(_CreateEvent(path, body))

    @property
    def tracked_count(self) -> int:
        """The number of Events tracked for repeat counting."""
        return len(self._series)

    async def run(self) -> None:
        """Send queued Events until cancelled."""
        while True:
            await self._ready.wait()
            self._ready.clear()
            await self.flush()

    async def flush(self) -> None:
        """Send all queued Events, after any write in progress. Also called at shutdown, under its deadline."""
        async with self._sending:
            while self._pending:
                await self._write(self._pending.popleft())

    async def _write(self, item: _CreateEvent | _UpdateSeries) -> None:
        try:
            self._require_leader()
            if isinstance(item, _CreateEvent):
                await self._client.create(item.path, item.body)
            else:
                await self._client.patch_merge(item.path, {"series": item.series})
        except NotFound:
            self.counts["failed"] += 1  # the Event has expired
        except GitopsError as error:
            self.counts["failed"] += 1
            log.warning("event not written", code=error.code.name)

    def _record_repeat(self, key: _Key, before: _Series, now_s: float) -> None:
        self.counts["repeated"] += 1
        count = before.count + 1
        due = now_s - before.sent_s >= REPEAT_S and len(self._pending) < MAX_TRACKED
        self._track(key, _Series(before.path, now_s if due else before.sent_s, now_s, count))
        if due:
            self._enqueue(
                _UpdateSeries(before.path, {"count": count, "lastObservedTime": format_micro_time(self._clock.wall())})
            )

    def _track(self, key: _Key, repeat: _Series) -> None:
        self._series[key] = repeat
        self._series.move_to_end(key)
        while len(self._series) > MAX_TRACKED:
            self._series.popitem(last=False)

    def _enqueue(self, item: _CreateEvent | _UpdateSeries) -> None:
        self._pending.append(item)
        self._ready.set()

    def _build_event(self, regarding: JsonObject, text: EventText) -> JsonObject:
        now = self._clock.wall()
        self._number += 1
        suffix = f"{int(now.timestamp() * 1_000_000):x}{self._suffix}{self._number:x}"
        return build_event(
            regarding, text, suffix=suffix, controller=self._controller, instance=self._instance, now=now
        )


def _object_key(regarding: JsonObject) -> str:
    return "/".join(
        (
            get_str(regarding, "kind"),
            get_str(regarding, "metadata", "namespace"),
            get_str(regarding, "metadata", "name"),
        )
    )
