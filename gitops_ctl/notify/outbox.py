"""The notification queue of one endpoint. Adding never waits; one task sends what is queued, within a rate limit."""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from itertools import islice, takewhile
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.jobs.notices import Topic
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.kube.runtime.workqueue import TokenBucket
from gitops_ctl.kube.telemetry.logs import get_logger
from gitops_ctl.kube.telemetry.notification_metrics import NotificationMetrics
from gitops_ctl.notify.messages import CHAT_LINES
from gitops_ctl.notify.model import Notification, NotificationSubject
from gitops_ctl.notify.options import Endpoint

MAX_QUEUED: Final = 1000
MAX_QUEUED_FAILURES: Final = 20_000
"""The longer queue limit for failures, which are still queued when other notifications are dropped."""
MAX_BATCH: Final = 200
MAX_AGE_S: Final = 3600.0
"""How long a notification stays queued before it is dropped. A failure never expires."""
GATHER_S: Final = 1.0
"""How long to wait before sending, so that the many objects of one commit share a message."""
BURST: Final = 5
INTERVAL_S: Final = 10.0
FIRST_RETRY_S: Final = 5.0
MAX_RETRY_S: Final = 300.0

Send = Callable[[Endpoint, Sequence[Notification], str], Awaitable[None]]
"""Sends notifications as one message from the named cluster, or raises TransientError."""

log = get_logger(__name__)


@dataclass(frozen=True, slots=True)
class NotifyDependencies:
    """What the notifier and its outboxes share."""

    clock: Clock
    send: Send
    emit: Emit
    metrics: NotificationMetrics


class Outbox:
    """Queues the notifications of one endpoint, and sends them in batches, with a rate limit and retries.

    `endpoint` and `cluster` may be replaced while it runs.
    """

    def __init__(self, endpoint: Endpoint, cluster: str, deps: NotifyDependencies, on_done: Callable[[], None]) -> None:
        """Create an empty outbox. `on_done` is called whenever notifications have left the queue."""
        self.endpoint = endpoint
        self.cluster = cluster
        self._deps = deps
        self._on_done = on_done
        self._queue: deque[tuple[float, Notification]] = deque()
        self._is_filled = asyncio.Event()
        self._bucket = TokenBucket(rate=1 / INTERVAL_S, burst=BURST)
        self._metrics = deps.metrics.add_endpoint(endpoint.name, count_queued=lambda: len(self._queue))
        self._retry_s = 0.0
        self._batch_size = MAX_BATCH
        self._last_failure = ""
        self._has_overflowed = False

    @property
    def queued(self) -> list[Notification]:
        """What is not delivered yet, including the message that is being sent."""
        return [notification for _, notification in self._queue]

    @property
    def is_sending(self) -> bool:
        """True while something is queued, and no attempt to send it has failed."""
        return bool(self._queue) and not self._retry_s

    def add(self, notification: Notification) -> None:
        """Queue a notification, or drop it if the queue is full."""
        if len(self._queue) < (MAX_QUEUED_FAILURES if notification.problem.must_arrive else MAX_QUEUED):
            self._queue.append((self._deps.clock.boot_s(), notification))
            self._is_filled.set()
            return
        self._metrics.dropped.inc()
        if not self._has_overflowed:
            log.warning("notification queue is full", endpoint=self.endpoint.name)
        self._has_overflowed = True

    async def run(self) -> None:
        """Send queued notifications in batches until cancelled, retrying with backoff and dropping expired ones."""
        clock = self._deps.clock
        while True:
            await self._is_filled.wait()
            await clock.sleep(max(GATHER_S, self._retry_s, self._bucket.reserve(now_s=clock.boot_s())))
            self._drop_expired()
            if self._queue:
                await self._send_batch()
            if not self._queue:
                self._is_filled.clear()
                self._retry_s = 0.0
                self._last_failure = ""
                self._has_overflowed = False

    def _drop_expired(self) -> None:
        oldest_s = self._deps.clock.boot_s() - MAX_AGE_S
        before = len(self._queue)
        self._queue = deque((at_s, item) for at_s, item in self._queue if at_s >= oldest_s or item.problem.must_arrive)
        if count := before - len(self._queue):
            self._on_done()
            self._metrics.dropped.inc(count)
            log.warning("notifications expired", endpoint=self.endpoint.name, count=count)

    def _choose_batch(self) -> list[Notification]:
        batch = [notification for _, notification in islice(self._queue, self._batch_size)]
        if not self.endpoint.chat:
            return batch

        # A chat message only counts what it cannot list, and lasting trouble is told only once.
        trouble = list(takewhile(lambda item: item.problem.topic is Topic.TROUBLE, batch))
        return trouble[:CHAT_LINES] or list(takewhile(lambda item: item.problem.topic is not Topic.TROUBLE, batch))

    async def _send_batch(self) -> None:
        batch = self._choose_batch()
        try:
            await self._deps.send(self.endpoint, batch, self.cluster)
        except TransientError as error:
            self._back_off(error.retry_after_s or 0.0)
            self._report(error, batch[0].subject)
            self._make_way(len(batch))
        except Exception:  # a bug here must not end the manager
            self._back_off(MAX_RETRY_S)
            log.exception("notification crashed", endpoint=self.endpoint.name)
        else:
            for _ in batch:
                self._queue.popleft()
            self._on_done()
            self._retry_s = 0.0
            self._last_failure = ""
            self._batch_size = min(MAX_BATCH, 2 * self._batch_size)
            self._metrics.delivered.inc(len(batch))
            self._metrics.up.set(1)

    def _make_way(self, count: int) -> None:
        """After a failed send of `count` notifications, keep an old one from blocking the queue.

        Once the first has waited an hour, the message itself may be the cause, and notifications of failures never
        expire. The next batch is then half as large. If it was a single notification, that moves to the end of the
        queue.
        """
        if self._queue[0][0] < self._deps.clock.boot_s() - MAX_AGE_S:
            self._batch_size = max(1, count // 2)
            if count == 1:
                # The end of trouble has the fingerprint of its start, and must stay behind it.
                moved = self._queue[0][1].fingerprint
                self._queue = deque(sorted(self._queue, key=lambda item: item[1].fingerprint == moved))

    def _back_off(self, requested_s: float) -> None:
        self._retry_s = min(MAX_RETRY_S, max(FIRST_RETRY_S, 2 * self._retry_s, requested_s))
        self._metrics.failures.inc()
        self._metrics.up.set(0)

    def _report(self, error: TransientError, subject: NotificationSubject) -> None:
        """Log a failed send and record an Event on `subject`, unless the previous failure had the same message."""
        if error.message == self._last_failure:
            return
        self._last_failure = error.message
        log.warning("notification failed", endpoint=self.endpoint.name, code=error.code.label, error=error.message)
        metadata = {"namespace": subject.key.namespace, "name": subject.key.name, "uid": subject.uid}
        regarding: JsonObject = {"apiVersion": subject.api_version, "kind": subject.kind, "metadata": metadata}
        self._deps.emit(regarding, "Warning", error.reason, error.message)
