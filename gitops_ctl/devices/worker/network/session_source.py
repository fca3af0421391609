"""Reads the address from which a switch sees the worker's session come. NAT or a jump host may stand in between."""

import math
from contextlib import suppress
from ipaddress import ip_address
from typing import Final

from lxml import etree

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.netconf.editor import MONITORING
from gitops_ctl.devices.access.suppression import log_and_suppress

_INTERVAL_S: Final = 3600.0
"""The address changes when the worker moves, and a new worker reads it at once."""


class SessionSourcePoller:
    """Keeps the `address` that one switch last reported; "" if it reports none."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._due_s = -math.inf
        self.address = ""

    async def read_if_due(self, session: NetconfSession) -> None:
        """Read the switch's list of sessions (RFC 6022). A failure never makes a sample incomplete."""
        now_s = self._clock.boot_s()
        if now_s < self._due_s:
            return

        self._due_s = now_s + _INTERVAL_S
        with log_and_suppress(GitopsError, action="read the address of the session", device=session.name):
            subtree = etree.fromstring(f'<netconf-state xmlns="{MONITORING}"><sessions/></netconf-state>')
            reply = await session.get(subtree)
            sources = {
                entry.findtext("{*}session-id", "").strip(): entry.findtext("{*}source-host", "").strip()
                for root in reply.data
                for entry in root.iterfind("{*}sessions/{*}session")
            }
            self.address = _select_remote(sources.get(str(session.id), ""))


def _select_remote(text: str) -> str:
    """Return an IPv4 address of another machine, or else "". A device may list its own SSH server as the source."""
    with suppress(ValueError):
        address = ip_address(text.removeprefix("::ffff:"))
        if address.version == 4 and not address.is_loopback and not address.is_unspecified:
            return str(address)
    return ""
