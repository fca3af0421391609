"""Pings from an IOS-XR router. The reply to the RPC comes when the last echo is answered or has timed out."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from gitops_ctl.devices.access.netconf.reply import NetconfRefused, UnusableResponse
from gitops_ctl.devices.access.operational.health import HealthEntry, PingTarget
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.iosxr.operational.filters import add_path, build_filter

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

_ECHOES: Final = 3
"""The first is lost if the router has to ask for a MAC address."""


async def ping_targets(session: NetconfSession, targets: Sequence[PingTarget]) -> DeviceReading[list[HealthEntry]]:
    """Ping the targets from the router in turn, and return a health entry for each result.

    A refused or unusable request is a gap in the reading instead. A lost session raises.
    """
    entries = []
    gaps = []
    for target in targets:
        try:
            state = await _ping(session, target)
        except (NetconfRefused, UnusableResponse) as error:
            gaps.append(f"the router did not ping {target.address}: {error.message}")
        else:
            entries.append(HealthEntry("Ping", target.address, state, state == "answered", vrf=target.vrf))
    return DeviceReading(entries, tuple(gaps))


async def _ping(session: NetconfSession, target: PingTarget) -> str:
    request = build_filter("ping-act", "ping", ())
    leaves = {"destination": target.address, "repeat-count": str(_ECHOES), "timeout": "1", "vrf-name": target.vrf}
    for name, value in leaves.items():
        if value:
            add_path(request, f"destination/{name}").text = value
    try:
        output = (await session.call(request, secrets=())).output
    except NetconfRefused as refusal:
        # A router refuses this way for a VRF or an address family that the change has yet to add.
        if all(error.tag == "operation-failed" for error in refusal.errors):
            return "not sent"
        raise
    hits = [(leaf.text or "").strip() for response in output for leaf in response.iterfind("*/{*}hits")]
    if not output:
        raise UnusableResponse("the reply has no result")
    return "answered" if any(count.isdecimal() and int(count) for count in hits) else "unanswered"
