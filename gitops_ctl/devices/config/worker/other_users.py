"""Hears whether someone else changes a device in the seconds before its save, when it cannot be locked.

The side effects of a write appear in the same seconds, so no read tells a trial from them. The user in a notification
does. A device to which the history has no subscription gets one for these seconds, in the same place of
`DeviceSessions`. It has a session of its own, because a device may answer nothing else in a subscribed one.
"""

import asyncio
from contextlib import AsyncExitStack

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.history.model import clean_text
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.drivers.base import ChangeSession


class OtherUsers:
    """Tells whether one device has named another user than the worker's for a change. Use it with `aclosing`."""

    def __init__(self, device: DeviceAccess, recorder: HistoryRecorder | None) -> None:
        self._device = device
        self._recorder = recorder
        self._name = device.context.key.name
        self._subscription = AsyncExitStack()
        self._has_tried = False
        self._is_heard = False
        self._known = self._count_recorded()

    def forget_earlier(self) -> None:
        """Leave the changes up to now out of `is_heard`, because a read under the lock has shown them."""
        self._known = self._count_recorded()

    def is_heard(self) -> bool:
        return self._is_heard or self._count_recorded() != self._known

    async def listen(self) -> None:
        """Subscribe, unless the history or an earlier call has. A device that does not allow it is saved all the same."""
        if self._has_tried or (self._recorder is not None and self._recorder.is_subscribed(self._name)):
            return
        self._has_tried = True

        device = self._device
        with log_and_suppress(GitopsError, action="subscribe until the save", device=self._name):
            connection = device.driver.connect(device.deps.netconf.for_subscription, device.endpoint)
            session = await self._subscription.enter_async_context(connection)
            if isinstance(session, ChangeSession) and await session.subscribe():
                self._subscription.push_async_callback(cancel_tasks, asyncio.create_task(self._receive(session)))
                return
        await self.aclose()

    async def aclose(self) -> None:
        with log_and_suppress(GitopsError, action="end the subscription", device=self._name):
            await self._subscription.aclose()

    async def _receive(self, session: ChangeSession) -> None:
        with log_and_suppress(GitopsError, action="listen until the save", device=self._name):
            while True:
                user = clean_text(await session.wait_for_change())
                self._is_heard |= self._device.is_other_user(user)
                if self._recorder is not None:
                    self._recorder.note_notification(self._device, user)

    def _count_recorded(self) -> int:
        return 0 if self._recorder is None else self._recorder.count_other_notifications(self._name)
