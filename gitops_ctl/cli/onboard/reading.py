"""Reads the devices in parallel: one session each, with two reads and no lock."""

import asyncio
from collections.abc import Sequence

from lxml import etree

from gitops_ctl.cli.nac.import_command import find_release
from gitops_ctl.cli.onboard.model import DeviceFacts, OnboardedDevice
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.json_value import get_str
from gitops_ctl.device.netconf.client import NetconfClient, UnusableResponse
from gitops_ctl.device.netconf.editor import NetconfEditor
from gitops_ctl.device.operational.queries import read_chassis_serial
from gitops_ctl.fleet.identity import canonical_identity
from gitops_ctl.iosxe.explain.raw_data import import_resolvable
from gitops_ctl.iosxe.mapping.coverage import measure_coverage
from gitops_ctl.iosxe.mapping.facts import load_facts
from gitops_ctl.iosxe.mapping.native_xml import parse_native
from gitops_ctl.iosxe.mapping.profile import Profile, find_platform
from gitops_ctl.iosxe.worker.transaction.context import select_mode
from gitops_ctl.local.progress import Progress


async def read_devices(devices: Sequence[OnboardedDevice], *, parallel: int, progress: Progress) -> None:
    """Set the facts or the error of each device that has an endpoint.

    Raises:
        BlockedError: DEVICE_CREDENTIAL_REFUSED, the first device that judged a login rejected it.
    """
    client = NetconfClient(max_sessions=parallel)
    waiting = [device for device in devices if device.endpoint is not None]
    total, done = len(waiting), 0

    async def read(device: OnboardedDevice) -> None:
        nonlocal done
        try:
            device.facts = await _read_device(client, device, admitted)
        except GitopsError as error:
            device.error = error
        done += 1
        progress.update("reading devices", done=done, total=total)

    # Each account is tried on one device at a time until one admits it, because AAA servers lock it after a few failures.
    admitted: set[str] = set()
    progress.update("reading devices", total=total)
    for device in waiting:
        assert device.endpoint is not None
        if device.endpoint.login.username not in admitted:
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
            hint="check the user name and the password; the account needs privilege 15, and a switch with "
            "`aaa new-model` needs `aaa authorization exec default local`, or the same with its server group",
        )


async def _read_device(client: NetconfClient, device: OnboardedDevice, admitted: set[str]) -> DeviceFacts:
    assert device.endpoint is not None
    async with client.session(device.endpoint) as session:
        admitted.add(device.endpoint.login.username)
        native = await NetconfEditor(session).read("running", etree.Element(load_facts().tag))
        serial = await read_chassis_serial(session, get_str(device.declared, "physicalIdentity"))
    if native is None:
        hint = "check that it runs IOS XE, and that the account has privilege 15"
        raise UnusableResponse("it shows no IOS XE configuration", subject=device.name, hint=hint)
    if serial.value:
        canonical_identity(serial.value)
    profile = Profile(find_release(native), find_platform(session.capabilities))
    imported = import_resolvable(parse_native(native, None, profile), profile)
    coverage = measure_coverage(native, imported.unmapped, profile)
    return DeviceFacts(serial.value, profile, select_mode(session.capabilities), imported, coverage)
