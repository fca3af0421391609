"""Pings from an IOS-XE device, with the live tools of 17.15 and later: an RPC starts a job, whose result is state."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.netconf.reply import NetconfRefused, UnusableResponse
from gitops_ctl.devices.access.operational.health import HealthEntry, PingTarget
from gitops_ctl.devices.access.operational.leaves import get_leaf, iter_entries
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

PING_RPC: Final = f"{MODELS}livetools-actions-rpc"
PING_RESULTS: Final = f"{MODELS}livetools-oper"
_ECHOES: Final = 3
"""The first is lost if the device has to ask for a MAC address."""
_ECHO_TIMEOUT_S: Final = 2
_MARGIN_S: Final = 10
_POLL_S: Final = 1.0


async def ping_targets(
    session: NetconfSession, targets: Sequence[PingTarget], clock: Clock
) -> DeviceReading[list[HealthEntry]]:
    """Ping the targets from the device, and return a health entry for each ping that ended in time.

    An unfinished ping or a refused request is a gap in the reading. A lost session raises.
    """
    entries: list[HealthEntry] = []
    try:
        jobs = {await _start_job(session, target): target for target in targets}
        # The model has a state for queued jobs, so they may run one after the other.
        end_s = clock.boot_s() + len(jobs) * _ECHOES * _ECHO_TIMEOUT_S + _MARGIN_S
        while jobs and clock.boot_s() < end_s:
            await clock.sleep(_POLL_S)
            trees = (await session.get(_build_filter(list(jobs)))).data
            for result in (result for tree in trees for result in iter_entries(tree, "ip-ping-result")):
                if (state := _parse_state(result)) and (target := jobs.pop(get_leaf(result, "job-id"), None)):
                    entries.append(HealthEntry("Ping", target.address, state, state == "answered", vrf=target.vrf))
    except (NetconfRefused, UnusableResponse) as error:
        return DeviceReading(entries, (f"the device does not ping, which needs IOS-XE 17.15: {error.message}",))
    return DeviceReading(entries, tuple(f"the ping of {target.address} did not end" for target in jobs.values()))


async def _start_job(session: NetconfSession, target: PingTarget) -> str:
    request = etree.fromstring(f'<ip-ping-action xmlns="{PING_RPC}"/>')
    instance = {"ni-type": "net-inst-vrf", "ni-name": target.vrf} if target.vrf else {}
    for name, value in {**instance, "count": str(_ECHOES), "host-ip": target.address}.items():
        etree.SubElement(request, f"{{{PING_RPC}}}{name}").text = value
    output = (await session.call(request, secrets=())).output
    if not (job := next(((leaf.text or "").strip() for leaf in output if leaf.tag.endswith("}job-id")), "")):
        raise UnusableResponse("the reply names no job")
    return job


def _build_filter(jobs: Sequence[str]) -> etree._Element:
    root = etree.fromstring(f'<livetools-oper-data xmlns="{PING_RESULTS}"/>')
    for job in jobs:
        result = etree.SubElement(root, f"{{{PING_RESULTS}}}ip-ping-result")
        etree.SubElement(result, f"{{{PING_RESULTS}}}job-id").text = job
    return root


def _parse_state(result: etree._Element) -> str:
    """Return the state of a ping job: `answered`, `unanswered`, `not sent (…)`, or "" while it is undecided."""
    echoes = (echo for response in iter_entries(result, "resp-info") for echo in iter_entries(response, "echo-info"))
    if any(get_leaf(echo, "status") == "echo-success" for echo in echoes):
        return "answered"
    if get_leaf(result, "job-info/status") not in ("job-completed", "job-failed"):
        return ""
    error = get_leaf(result, "error")
    return "unanswered" if error in ("", "ip-ping-no-err", "ip-ping-failed") else f"not sent ({error[:40]})"
