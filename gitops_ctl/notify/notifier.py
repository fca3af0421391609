"""Turn new verdicts into notifications, and keep one outbox for each endpoint of the settings file.

Nothing here blocks or fails a reconcile. Invalid settings are reported, and the last valid ones stay in use.

A problem is new if the stored delivery record does not list it. It is listed in the same write that stores its
notification, so a crash at any point repeats a notification at worst.
"""

import asyncio
from collections import OrderedDict
from collections.abc import Collection, Iterable, Sequence
from pathlib import Path
from typing import Final

from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.jobs.judgement import JudgedObject
from gitops_ctl.jobs.notices import NotifiedProblem
from gitops_ctl.kube.telemetry.logs import get_logger
from gitops_ctl.notify.model import Notification, NotificationSubject
from gitops_ctl.notify.options import NotificationSettings, load_settings
from gitops_ctl.notify.outbox import NotifyDependencies, Outbox
from gitops_ctl.notify.plan import list_problems, plan_for_event, plan_notifications
from gitops_ctl.notify.record import DeliveryRecord, RecordKeeper
from gitops_ctl.notify.trouble.model import Trouble
from gitops_ctl.notify.trouble.plan import Incident, plan_incidents

RELOAD_S: Final = 30.0
REPEAT_S: Final = 3600.0
"""A problem that clears and returns within this time is not announced again."""
MAX_REMEMBERED: Final = 20_000
RECORD_RETRY_S: Final = 5.0
_FINISH_POLL_S: Final = 0.1

log = get_logger(__name__)


class Notifier:
    """Turns new problems of objects into notifications, and queues them for the endpoints in a settings file.

    It queues from its creation on, and sends while `run` runs.
    """

    def __init__(self, path: Path, deps: NotifyDependencies) -> None:
        self._path = path
        self._deps = deps
        self._outboxes: dict[str, Outbox] = {}
        self._announced: OrderedDict[str, float] = OrderedDict()
        self._known: dict[str, set[str]] = {}
        self._incidents: dict[str, Sequence[Incident]] = {}
        self._store: RecordKeeper | None = None
        self._saving = PeriodicTask("notification record", self._save, clock=deps.clock, retry_s=RECORD_RETRY_S)
        self._has_settings = asyncio.Event()
        self._last_error = ""
        self._reload()

    async def resume(self, store: RecordKeeper) -> None:
        """Load the previous manager's delivery record, retrying until that works, and keep saving it to `store`."""
        await self._has_settings.wait()  # without endpoints, what is queued for them would be lost

        async def load() -> None:
            self._restore(await store.load())
            loading.stop()

        loading = PeriodicTask("notification record", load, clock=self._deps.clock, retry_s=RECORD_RETRY_S)
        await loading.run()
        self._store = store
        self._saving.trigger()  # a store may reserve its space with the first record

    def observe_change(self, old: JudgedObject | None, new: JudgedObject) -> None:
        """Queue a notification for each new problem of an object. `old` is None if this manager has not judged it."""
        subject = NotificationSubject.from_judged(new)
        if old is None and subject.kind in self._known:
            problems = list(list_problems(new))
        else:
            problems = plan_notifications(old, new, now=self._deps.clock.wall())
        for problem in problems:
            self._announce(subject, problem)

    def observe_kind(self, kind: str, objects: Iterable[JudgedObject]) -> None:
        """Given all objects of a kind, queue notifications for new problems, and forget those that have cleared."""
        current = set()
        known = self._known.get(kind)
        now = self._deps.clock.wall()
        for judged in objects:
            subject = NotificationSubject.from_judged(judged)
            found = {Notification(subject, problem, now).fingerprint for problem in list_problems(judged)}
            if found and not found <= (known or set()):
                self.observe_change(None, judged)
            current |= found
        if current != known:
            self._known[kind] = current
            self._saving.trigger()

    def observe_event(self, obj: JsonObject, reason: str, note: str) -> None:
        """Queue a notification if an Event reports drift that a Sync repaired. Other Events are ignored."""
        kind = get_str(obj, "kind")
        if (problem := plan_for_event(kind, reason=reason, note=note)) is not None:
            self._announce(NotificationSubject.from_object(obj), problem)

    def observe_trouble(
        self, detector: str, troubles: Sequence[Trouble], *, unknown: Collection[NamespacedName] = ()
    ) -> None:
        """Given all that a detector finds now, queue the starts and ends that are due. Call `resume` first.

        `unknown` are the subjects that it could not check.
        """
        stored = list(self._incidents.get(detector, ()))
        incidents, due = plan_incidents(stored, troubles, now=self._deps.clock.wall(), unknown=unknown)
        for notification in due:
            self._enqueue(notification)
        if incidents != stored:
            self._incidents[detector] = incidents
            self._saving.trigger()

    async def finish(self, *, timeout_s: float) -> None:
        """Before `run` is cancelled, let it send to the endpoints that work, and save the record a last time."""
        clock = self._deps.clock
        deadline_s = clock.boot_s() + timeout_s
        while clock.boot_s() < deadline_s and any(outbox.is_sending for outbox in self._outboxes.values()):
            await clock.sleep(_FINISH_POLL_S)
        try:
            await self._save()
        except GitopsError as error:
            log.warning("notification record not saved", error=str(error))

    async def run(self) -> None:
        """Send notifications, save the delivery record, and reload the settings file periodically, until cancelled."""
        tasks: dict[Outbox, asyncio.Task[None]] = {}
        async with asyncio.TaskGroup() as group:
            group.create_task(self._saving.run(), name="notification record")
            while True:
                for outbox in tasks.keys() - self._outboxes.values():
                    tasks.pop(outbox).cancel()
                    self._saving.trigger()
                for outbox in self._outboxes.values() - tasks.keys():
                    tasks[outbox] = group.create_task(outbox.run(), name=f"notify {outbox.endpoint.name}")
                await self._deps.clock.sleep(RELOAD_S)
                self._reload()

    def _announce(self, subject: NotificationSubject, problem: NotifiedProblem) -> None:
        notification = Notification(subject, problem, self._deps.clock.wall())
        now_s = self._deps.clock.boot_s()
        announced = self._announced
        fingerprint = notification.fingerprint
        while announced and (len(announced) >= MAX_REMEMBERED or next(iter(announced.values())) <= now_s - REPEAT_S):
            announced.popitem(last=False)
        known = self._known.get(subject.kind, set())
        if fingerprint in announced or fingerprint in known:
            return
        announced[fingerprint] = now_s
        known.add(fingerprint)
        self._enqueue(notification)

    def _enqueue(self, notification: Notification) -> None:
        for outbox in self._outboxes.values():
            if outbox.endpoint.accepts(notification):
                outbox.add(notification)
        self._saving.trigger()

    def _restore(self, record: DeliveryRecord) -> None:
        self._known = {kind: set(fingerprints) for kind, fingerprints in record.known.items()}
        self._incidents = dict(record.incidents)
        # A problem may clear for a moment while controllers and workers start.
        recent = [item for items in record.known.values() for item in items]
        for notification, names in record.queued:
            recent.append(notification.fingerprint)
            for name in self._outboxes.keys() & names:
                self._outboxes[name].add(notification)
        self._announced.update(dict.fromkeys(recent, self._deps.clock.boot_s()))

    async def _save(self) -> None:
        if self._store is None:
            return
        queued: dict[Notification, list[str]] = {}
        for name, outbox in self._outboxes.items():
            for notification in outbox.queued:
                queued.setdefault(notification, []).append(name)
        known = {kind: list(fingerprints) for kind, fingerprints in self._known.items()}
        await self._store.save(DeliveryRecord(known, list(queued.items()), self._incidents))

    def _reload(self) -> None:
        try:
            self._apply(load_settings(self._path))
            self._last_error = ""
            self._has_settings.set()
        except Refused as error:
            if error.message != self._last_error:
                log.warning(
                    "notification settings invalid", code=error.code.label, at=error.subject, error=error.message
                )
            self._last_error = error.message
        self._deps.metrics.settings_invalid.set(bool(self._last_error))

    def _apply(self, settings: NotificationSettings) -> None:
        """Create, update and remove outboxes to match the endpoints of `settings`.

        An endpoint keeps its queue while it keeps its name, so that a corrected URL gets what is waiting.
        """
        for name in self._outboxes.keys() - {endpoint.name for endpoint in settings.endpoints}:
            del self._outboxes[name]
            self._deps.metrics.remove_endpoint(name)
        for endpoint in settings.endpoints:
            if (outbox := self._outboxes.get(endpoint.name)) is None:
                self._outboxes[endpoint.name] = Outbox(endpoint, settings.cluster, self._deps, self._saving.trigger)
            else:
                outbox.endpoint = endpoint
                outbox.cluster = settings.cluster
