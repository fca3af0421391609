"""Converts the configurations of devices outside the event loop: in processes for many devices, or else in one thread.

Converting takes more CPU than reading. On the event loop it would let sessions time out.
"""

import asyncio
import os
from queue import LifoQueue
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.sandbox.function import Sandbox
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.devices.access.netconf.client import UnusableResponse
from gitops_ctl.devices.onboarding.conversion import Converted, build_conversion_handler, convert_configuration
from gitops_ctl.devices.yang.profile import DeviceProfile

_DEVICES_PER_PROCESS: Final = 16
"""Starting a process takes as long as converting this many access switches."""
_MAX_PROCESSES: Final = 8
_DEADLINE_S: Final = 600.0


class ConverterPool:
    """Converts the configurations of `devices` devices. The owner must call `close`."""

    def __init__(self, devices: int) -> None:
        count = min(os.cpu_count() or 1, _MAX_PROCESSES, devices // _DEVICES_PER_PROCESS)
        self._has_processes = count > 1
        self._threads = ThreadPool(max(count, 1))

        # The last one used is taken first, so a process starts only when the others are busy.
        self._idle: LifoQueue[Sandbox] = LifoQueue()
        for _ in range(count):
            self._idle.put(Sandbox(build_conversion_handler, None, deadline_s=_DEADLINE_S))

    async def convert(self, driver: str, xml: bytes, profile: DeviceProfile, text: str = "") -> Converted:
        """Return the result of `convert_configuration`, or raise its error."""
        convert = self._convert_in_process if self._has_processes else convert_configuration
        return await asyncio.wrap_future(self._threads.submit(convert, driver, xml, profile, text))

    def close(self) -> None:
        """Wait for the conversions that have begun, and end the processes."""
        self._threads.shutdown(cancel_futures=True)
        while not self._idle.empty():
            self._idle.get().close()

    def _convert_in_process(self, driver: str, xml: bytes, profile: DeviceProfile, text: str) -> Converted:
        sandbox = self._idle.get()
        try:
            response = sandbox.call((driver, xml, profile, text))
        finally:
            self._idle.put(sandbox)

        if response is None:
            message = "the process that converts its configuration failed, or exceeded its time or memory limit"
            raise UnusableResponse(message, hint="onboard this device alone")
        result: Converted | GitopsError = response[0]
        if isinstance(result, GitopsError):
            raise result
        return result
