"""Reads for each sample of a routing switch its routing neighbors, and its routes to the way out and to the needs."""

import math
from datetime import UTC, datetime
from typing import Final

from gitops_ctl.api.cisco.device_status import MAX_ROUTING_NEIGHBORS
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.drivers.operations import RoutingReader
from gitops_ctl.devices.model.routes import ObservedRouting, RoutingScope, SiteNeeds, encode_routing, list_prefixes

_SCOPE_MAX_AGE_S: Final = 900.0
_VALIDITY_STEP_S: Final = 300
"""The end of the validity is rounded up, so that most samples give the manager nothing new to plan."""


class RoutingPoller:
    """Reads the routes of one switch. A failure never makes a sample incomplete: its routes then settle nothing."""

    def __init__(self, clock: Clock, site: SiteNeeds) -> None:
        self._clock = clock
        self._site = site
        self._scope = RoutingScope()
        self._scope_read_s = -math.inf
        self._routing: ObservedRouting | None = None

    async def read(self, reader: RoutingReader, session: NetconfSession, *, written_s: float) -> None:
        """Read the routes. What to ask for is read again if it is old, or a routing switch was written since."""
        now_s = self._clock.boot_s()
        self._routing = None
        with log_and_suppress(GitopsError, action="read the routes", device=session.name):
            is_written = bool(self._scope.vrfs) and self._scope_read_s <= written_s
            if is_written or self._scope_read_s <= now_s - _SCOPE_MAX_AGE_S:
                self._scope_read_s = now_s
                self._scope = await reader.read_routing_scope(session)
                self._site.note(self, self._scope)
            if self._scope.vrfs:
                self._routing = _apply_limits(await reader.read_routing(session, self._site.list_needs(self._scope)))

    def take(self, freshness_s: int) -> JsonObject:
        """Return the field `routing` for the last read, once. It is empty if there is none."""
        routing = self._routing
        self._routing = None
        if routing is None:
            return {}
        steps = math.ceil((self._clock.wall().timestamp() + freshness_s) / _VALIDITY_STEP_S)
        return encode_routing(routing, datetime.fromtimestamp(steps * _VALIDITY_STEP_S, UTC))


def _apply_limits(routing: ObservedRouting) -> ObservedRouting:
    """Keep one route for each prefix that was asked for, and the neighbors only if they all fit."""
    asked = {(need.vrf, prefix) for need in routing.needs for prefix in list_prefixes(need.address)}
    routes = {(route.vrf, route.prefix): route for route in routing.routes if (route.vrf, route.prefix) in asked}
    if len(routing.neighbors) > MAX_ROUTING_NEIGHBORS:
        routing = routing._replace(neighbors=(), listed=frozenset())
    return routing._replace(routes=tuple(routes.values()))
