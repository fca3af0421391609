"""Reads the state of the network in a session of any driver."""

from collections.abc import Sequence

from gitops_ctl.api.cisco.network_checks import Expectation
from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.operational.health import HealthEntry, PingTarget, RouteQuery, normalize_address
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.base import HealthSession, PingSession


async def read_entries(session: object, routes: Sequence[RouteQuery] = ()) -> DeviceReading[list[HealthEntry]]:
    """Return the neighbors and interfaces, and those of the routes that exist."""
    if not isinstance(session, HealthSession):
        return DeviceReading([], ("the device's driver reads no neighbors",))
    return await session.read_health(routes)


async def read_with_expected(
    session: object, expected: Sequence[Expectation], clock: Clock
) -> DeviceReading[list[HealthEntry]]:
    """Also look up the routes and send the pings that are expected."""
    routes, pings = (
        sorted({(item.vrf or "", normalize_address(item.name)) for item in expected if item.type == kind})
        for kind in ("Route", "Ping")
    )
    reading = await read_entries(session, [RouteQuery(*route) for route in routes])
    if not pings or not reading.is_complete:
        return reading
    if not isinstance(session, PingSession):
        return DeviceReading(reading.value, ("the device's driver sends no pings",))
    answers = await session.ping([PingTarget(*target) for target in pings], clock)
    return DeviceReading([*reading.value, *answers.value], answers.gaps)
