"""Writes the recordings of this directory: two sessions, a refused lock, and a commit whose timer runs out."""

import asyncio
from contextlib import suppress
from pathlib import Path

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.drivers.base import CONFIG
from gitops_ctl.devices.drivers.registry import load_capability
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE, SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.configuration import MODELS
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.clocks import JumpingClock
from tests.support.devices.recording import ENDPOINT, DirectClient, record_device

EDITS = {
    "XE": f'<native xmlns="{NATIVE}"><hostname>renamed</hostname></native>',
    "XR": f'<hostname xmlns="{MODELS}um-hostname-cfg"><system-network-name>renamed</system-network-name></hostname>',
}


async def record_simulator(driver, path):
    """Write the recording of the switch or the router, and return it."""
    clock, config = JumpingClock(), load_capability(driver, CONFIG)
    device = (SimulatedRouter if driver == "XR" else SimulatedSwitch)("simulator", clock=clock)
    edit = etree.fromstring(EDITS[driver])

    async def run_transaction(opened):
        reader = config.session_type(opened, tuple)
        async with config.connect(DirectClient(device), ENDPOINT) as writer:
            await writer.lock("candidate")
            with suppress(NetconfRefused):
                await reader.lock("candidate")
            await writer.edit("candidate", edit)
            await writer.commit_confirmed(60, persist_id="attempt")
        await reader.read("running", etree.Element(edit.tag))
        await clock.sleep(61)
        await reader.lock("candidate")
        await reader.read("running", etree.Element(edit.tag))
        await reader.read_sync_state()

    return await record_device(device, path, run_transaction, {"note": "a simulator, not hardware"})


if __name__ == "__main__":
    for name in EDITS:
        asyncio.run(record_simulator(name, Path(__file__).with_name(f"not-hardware-{name.lower()}.json")))
