"""Turn changes of objects into notifications, and keep one outbox for each endpoint of the settings file.

Nothing here blocks or fails a reconcile. Invalid settings are reported, and the last valid ones stay in use.
"""

import asyncio
from collections import OrderedDict
from pathlib import Path
from typing import Final

from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.notify.model import Notification, Problem, Subject
from gitops_ctl.notify.options import NotificationSettings, load_settings
from gitops_ctl.notify.outbox import NotifyDependencies, Outbox
from gitops_ctl.notify.plan import plan_for_event, plan_notifications
from gitops_ctl.telemetry.logs import get_logger

RELOAD_S: Final = 30.0
REPEAT_S: Final = 3600.0
"""A problem that clears and returns within this time is not announced again."""
MAX_REMEMBERED: Final = 20_000

log = get_logger(__name__)


class Notifier:
    """Queues notifications from its creation on, and sends them while `run` runs."""

    def __init__(self, path: Path, deps: NotifyDependencies) -> None:
        self._path, self._deps = path, deps
        self._outboxes: dict[str, Outbox] = {}
        self._announced: OrderedDict[str, float] = OrderedDict()
        self._last_error = ""
        self._reload()

    def observe_change(self, subject: Subject, old: ObjectSummary | None, new: ObjectSummary) -> None:
        """Announce the new problems of an object."""
        for problem in plan_notifications(subject.kind, old, new, now=self._deps.clock.wall()):
            self._announce(subject, problem)

    def observe_event(self, obj: JsonObject, reason: str, note: str) -> None:
        """Announce the problem that an Event is about, if any."""
        kind = get_str(obj, "kind")
        if (problem := plan_for_event(kind, reason=reason, note=note)) is not None:
            key, uid = NamespacedName.from_object(obj), get_str(obj, "metadata", "uid")
            self._announce(Subject(get_str(obj, "apiVersion"), kind, key, uid), problem)

    async def run(self) -> None:
        """Send notifications and follow the settings file until cancelled."""
        tasks: dict[Outbox, asyncio.Task[None]] = {}
        async with asyncio.TaskGroup() as group:
            while True:
                for outbox in tasks.keys() - self._outboxes.values():
                    tasks.pop(outbox).cancel()
                for outbox in self._outboxes.values() - tasks.keys():
                    tasks[outbox] = group.create_task(outbox.run(), name=f"notify {outbox.endpoint.name}")
                await self._deps.clock.sleep(RELOAD_S)
                self._reload()

    def _announce(self, subject: Subject, problem: Problem) -> None:
        notification, now_s = Notification(subject, problem, self._deps.clock.wall()), self._deps.clock.boot_s()
        announced, fingerprint = self._announced, notification.fingerprint
        while announced and (len(announced) >= MAX_REMEMBERED or next(iter(announced.values())) <= now_s - REPEAT_S):
            announced.popitem(last=False)
        if fingerprint in announced:
            return
        announced[fingerprint] = now_s
        for outbox in self._outboxes.values():
            if outbox.endpoint.accepts(notification):
                outbox.add(notification)

    def _reload(self) -> None:
        try:
            self._apply(load_settings(self._path))
            self._last_error = ""
        except Refused as error:
            if error.message != self._last_error:
                log.warning(
                    "notification settings invalid", code=error.code.label, at=error.subject, error=error.message
                )
            self._last_error = error.message
        self._deps.metrics.settings_invalid.set(bool(self._last_error))

    def _apply(self, settings: NotificationSettings) -> None:
        """An endpoint keeps its queue while it keeps its name, so that a corrected URL gets what is waiting."""
        for name in self._outboxes.keys() - {endpoint.name for endpoint in settings.endpoints}:
            del self._outboxes[name]
            self._deps.metrics.remove_endpoint(name)
        for endpoint in settings.endpoints:
            if (outbox := self._outboxes.get(endpoint.name)) is None:
                self._outboxes[endpoint.name] = Outbox(endpoint, settings.cluster, self._deps)
            else:
                outbox.endpoint, outbox.cluster = endpoint, settings.cluster
