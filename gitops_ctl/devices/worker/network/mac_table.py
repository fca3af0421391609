"""Reads a switch's MAC address table for its samples. A table that cannot be read never makes a sample incomplete."""

import math
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.suppression import log_and_suppress, log_device_event
from gitops_ctl.devices.drivers.operations import MacTableReader
from gitops_ctl.devices.model.port_lists import LearnedVlans

_INTERVAL_S: Final = 240.0
"""A table is a long reply, and keeps an address for 300 seconds by default. Reading it more often would add nothing."""
_PAUSE_AFTER_FAILURE_S: Final = 3600.0
"""A reply that is too long or too slow ends its session, which must not happen with each sample."""


class MacTablePoller:
    """Reads the table of one switch when that is due, and keeps the result for the next sample."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._due_s = -math.inf
        self._learned: LearnedVlans = {}

    async def read_if_due(self, reader: MacTableReader, session: NetconfSession) -> None:
        """Read the table. Call it last in a session, which may be closed afterwards."""
        now_s = self._clock.boot_s()
        if now_s < self._due_s:
            return

        # Set first, because the deadline of a lent session cancels the read.
        self._due_s = now_s + _PAUSE_AFTER_FAILURE_S
        with log_and_suppress(GitopsError, action="read the MAC address table", device=session.name):
            reading = await reader.read_learned_vlans(session)
            self._learned = reading.value
            if reading.is_complete:
                self._due_s = now_s + _INTERVAL_S
            else:
                log_device_event("the MAC address table is unknown", device=session.name, cause=reading.gap_summary)

    def take(self) -> LearnedVlans:
        """Return what was read since the last call."""
        learned = self._learned
        self._learned = {}
        return learned
