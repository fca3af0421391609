"""Reads the devices in parallel: one session each, with no lock.

Each account is first tried on one device at a time, until one accepts it. A rejection there ends the run, so that a
mistyped password does not lock the account. Then all other devices are read, at the pace of the `LoginGate`.
"""

import asyncio
from collections.abc import Sequence
from contextlib import closing

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.devices.access.netconf.client import NetconfSession, UnusableResponse
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.history.model import clean_text
from gitops_ctl.devices.drivers.base import digest_payload
from gitops_ctl.devices.drivers.importing import DeviceRead, load_importer, read_whole_device
from gitops_ctl.devices.drivers.netconf import select_mode
from gitops_ctl.devices.drivers.operations import STATE
from gitops_ctl.devices.drivers.registry import load_capability, supports
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.onboarding.conversion import Converted
from gitops_ctl.devices.onboarding.converter_pool import ConverterPool
from gitops_ctl.devices.onboarding.login_gate import LoginGate
from gitops_ctl.devices.onboarding.model import DeviceFacts, OnboardedDevice
from gitops_ctl.devices.onboarding.running_text import DeviceText, TextReader
from gitops_ctl.devices.worker.startup import read_flag


async def read_devices(
    devices: Sequence[OnboardedDevice], *, parallel: int, progress: ProgressDisplay, texts: TextReader | None = None
) -> None:
    """Read each device that has an endpoint, and set its `facts` or its `error`.

    With `texts`, what NETCONF shows is compared with the text of the configuration.

    Raises:
        BlockedError: DEVICE_CREDENTIAL_REFUSED, a device rejected an account before any other had accepted it.
    """
    waiting = [device for device in devices if device.endpoint is not None]
    with closing(ConverterPool(len(waiting))) as converter:
        await _read_all(waiting, LoginGate(parallel), converter, texts, progress)


async def _read_all(
    waiting: Sequence[OnboardedDevice],
    gate: LoginGate,
    converter: ConverterPool,
    texts: TextReader | None,
    progress: ProgressDisplay,
) -> None:
    total = len(waiting)
    done = 0

    async def read(device: OnboardedDevice) -> None:
        nonlocal done
        try:
            device.facts = await _read_device(gate, converter, texts, device)
        except GitopsError as error:
            device.error = error
        done += 1
        progress.update("reading devices", done=done, total=total)

    progress.update("reading devices", total=total)
    for device in waiting:  # one at a time, until a device has admitted each account
        assert device.endpoint is not None
        if device.endpoint.login.username not in gate.admitted:
            await read(device)
            _require_login_not_rejected(device, device.endpoint.login.username)
    await asyncio.gather(*(read(device) for device in waiting if device.facts is None and device.error is None))


def _require_login_not_rejected(device: OnboardedDevice, username: str) -> None:
    if device.error is not None and device.error.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED:
        raise BlockedError(
            f"{device.name} rejected the login of {username}: {device.error.message.rpartition(': ')[2]}\n"
            "it was tried once, on this device only, and nothing was written",
            code=ErrorCode.DEVICE_CREDENTIAL_REFUSED,
            subject=device.address,
            hint="check the user name and the password; the account needs the group root-lr on IOS-XR, and privilege 15 "
            "on IOS-XE, where `aaa new-model` needs `aaa authorization exec default local`, or the same with its server group",
        )


async def _read_device(
    gate: LoginGate, converter: ConverterPool, texts: TextReader | None, device: OnboardedDevice
) -> DeviceFacts:
    assert device.endpoint is not None
    serial = model = ""
    async with gate.open_session(device.endpoint) as session:
        driver, running, profile = await read_whole_device(session)
        unsaved_digest = await _digest_if_unsaved(session, driver, running)
        if supports(driver, STATE.name):
            state = load_capability(driver, STATE)
            serial = (await state.read_chassis_serial(session, device.spec.physical_identity or "")).value
            model = clean_text((await state.read_chassis_model(session, serial)).value)
    if running is None:
        hint = f"check that it runs {profile.product}, and that the account has privilege 15 or the group root-lr"
        raise UnusableResponse(f"it shows no {profile.product} configuration", subject=device.name, hint=hint)
    _require_driver(device, driver, profile.product)
    if serial:
        canonical_identity(serial)
    text = await texts.read(device.endpoint) if texts and load_importer(driver).reads_text else DeviceText()
    imported, coverage, communities = await _convert(converter, device, DeviceRead(driver, running, profile), text)
    if device.is_imported:
        _require_valid_import(device, driver, imported.configuration)
    kept = running if device.keeps_running else None
    mode = select_mode(session.capabilities)
    return DeviceFacts(driver, serial, profile, mode, imported, coverage, model, kept, communities, unsaved_digest)


async def _digest_if_unsaved(session: NetconfSession, driver_name: str, running: etree._Element | None) -> str:
    """Return the digest of `running` if the device reports unsaved changes, and "" if it does not or cannot tell."""
    flag = await read_flag(load_importer(driver_name).wrap_session(session))
    is_unsaved = flag.is_complete and not flag.value.saved
    return digest_payload(load_driver(driver_name), running) if is_unsaved else ""


def _require_valid_import(device: OnboardedDevice, driver: str, configuration: JsonObject) -> None:
    """Raise Refused if the imported data has an error. In the resolved data, it would stop the other devices too."""
    for problem in load_importer(driver).check_import(configuration):
        if problem.severity == "error":
            hint = "correct it on the device, or write the data with `gitops-ctl nac import` and remove it there"
            raise Refused(problem.message, code=problem.code, subject=device.name, hint=hint)


async def _convert(converter: ConverterPool, device: OnboardedDevice, read: DeviceRead, text: DeviceText) -> Converted:
    """Convert a configuration, and note on the device whether it was compared with its text."""
    assert read.running is not None
    xml = etree.tostring(read.running)
    device.text_problem = text.problem
    try:
        converted = await converter.convert(read.driver, xml, read.profile, text.text)
    except GitopsError as error:
        if not text.text:
            raise
        # A text that is too large must not keep the device out.
        device.text_problem = error.message
        return await converter.convert(read.driver, xml, read.profile)
    device.text_source = text.source
    return converted


def _require_driver(device: OnboardedDevice, driver: str, system: str) -> None:
    for place, expected in (("CiscoDevice", device.spec.driver.upper()), ("data", device.data_driver)):
        if expected not in ("", driver):
            message = f"it runs {system}, but its {place} is for the driver {expected}"
            raise Refused(
                message, code=ErrorCode.USAGE, subject=device.name, hint=f"correct its address or its {place}"
            )
