"""Saves the devices that had unsaved changes when they were read, once a person has asked for that."""

import asyncio
from collections.abc import Sequence

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.drivers.base import digest_payload
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.onboarding.login_gate import LoginGate
from gitops_ctl.devices.onboarding.model import OnboardedDevice
from gitops_ctl.devices.worker.startup import read_synced, save_if_ours


async def save_devices(devices: Sequence[OnboardedDevice], *, parallel: int) -> None:
    """Save each device to startup, and set its `is_saved` or its `save_problem`."""
    gate = LoginGate(parallel)
    await asyncio.gather(*(_save_device(gate, device) for device in devices))


async def _save_device(gate: LoginGate, device: OnboardedDevice) -> None:
    facts = device.facts
    assert facts is not None
    assert device.endpoint is not None
    driver = load_driver(facts.driver)

    # The answer covers only what was read. Someone may have started a trial while the question was open.
    async def is_as_read(running: Payload | None) -> bool:
        return digest_payload(driver, running) == facts.unsaved_digest

    try:
        async with gate.open_session(device.endpoint) as opened:
            session = load_importer(facts.driver).wrap_session(opened)
            whole = await read_synced(session, driver, device=device.name)
            device.is_saved = await save_if_ours(session, whole, is_as_read)
    except GitopsError as error:
        device.save_problem = error.message
        return
    if not device.is_saved:
        device.save_problem = "its configuration has changed since it was read"
