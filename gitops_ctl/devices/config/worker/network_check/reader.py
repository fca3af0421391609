"""Reads the state of the network in a session of any driver."""

from collections.abc import Sequence

from gitops_ctl.api.cisco.network_checks import Expectation
from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.operational.health import (
    NOT_REPORTED,
    HealthEntry,
    PingTarget,
    RouteQuery,
    normalize_address,
)
from gitops_ctl.devices.access.operational.intent import HealthReading, NetworkIntent, NetworkState
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.access.operational.need_routes import fold_routes, list_queries
from gitops_ctl.devices.drivers.base import HealthSession, PingSession
from gitops_ctl.devices.model.routes import RouteNeed


async def read_network(
    session: object, routes: Sequence[RouteQuery] = (), needs: Sequence[RouteNeed] = ()
) -> DeviceReading[NetworkState]:
    """Read a device's state, with its routes to `needs`. If it refuses only those, they count as not reported."""
    reading = await _read_state(session, sorted({*routes, *list_queries(needs)}))
    if not needs:
        return reading
    if reading.is_complete:
        entries = fold_routes(reading.value.entries, needs, set(routes))
    else:
        reading = await _read_state(session, routes)
        entries = [*reading.value.entries, HealthEntry("Route", "", NOT_REPORTED, False)]
    return DeviceReading(reading.value._replace(entries=entries), reading.gaps)


async def _read_state(session: object, routes: Sequence[RouteQuery]) -> DeviceReading[NetworkState]:
    """Read a device's neighbors and interfaces, those of `routes` that exist, and what its configuration asks for.

    If the driver's session cannot read them, the reading is empty and incomplete.
    """
    if not isinstance(session, HealthSession):
        return DeviceReading(NetworkState(), ("the device's driver reads no neighbors",))
    reading = await session.read_health(routes)
    intent = reading.intent if isinstance(reading, HealthReading) else NetworkIntent()
    return DeviceReading(NetworkState(reading.value, intent), reading.gaps)


async def read_with_expected(
    session: object, expected: Sequence[Expectation], clock: Clock, needs: Sequence[RouteNeed] = ()
) -> DeviceReading[NetworkState]:
    """Read a device's neighbors and interfaces, and add the routes and ping results that `checks.expect` names."""
    routes, pings = (
        sorted({(item.vrf or "", normalize_address(item.name)) for item in expected if item.type == kind})
        for kind in ("Route", "Ping")
    )
    reading = await read_network(session, [RouteQuery(*route) for route in routes], needs)
    if not pings or not reading.is_complete:
        return reading
    if not isinstance(session, PingSession):
        return DeviceReading(reading.value, ("the device's driver sends no pings",))
    answers = await session.ping([PingTarget(*target) for target in pings], clock)
    return DeviceReading(reading.value._replace(entries=[*reading.value.entries, *answers.value]), answers.gaps)
