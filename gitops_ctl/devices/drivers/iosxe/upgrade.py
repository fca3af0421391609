"""The capability `UPGRADE` for IOS-XE: the install requests, and the preflight checks that know the platform."""

import re
from collections.abc import Iterator, Sequence
from contextlib import aclosing
from dataclasses import replace
from typing import Final

from lxml import etree

from gitops_ctl.api.names import ANNOTATION_SSH_PORT
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.leaves import get_leaf, iter_entries
from gitops_ctl.devices.access.operational.model import (
    BootMode,
    DeviceReading,
    InstallState,
    Platform,
    SavedConfiguration,
    find_installed,
)
from gitops_ctl.devices.access.preflight import MAX_MESSAGE_LENGTH, CheckStatus, PreflightCheck, fail_check, warn_check
from gitops_ctl.devices.access.shell import DeviceShell, ScpRefused
from gitops_ctl.devices.drivers.iosxe.install_rpc import send_abort as send_abort  # noqa: PLC0414
from gitops_ctl.devices.drivers.iosxe.install_rpc import send_activate as send_activate  # noqa: PLC0414
from gitops_ctl.devices.drivers.iosxe.install_rpc import send_add as send_add  # noqa: PLC0414
from gitops_ctl.devices.drivers.iosxe.install_rpc import send_commit as send_commit  # noqa: PLC0414
from gitops_ctl.devices.drivers.iosxe.install_rpc import send_remove_file as send_remove_file  # noqa: PLC0414
from gitops_ctl.devices.drivers.iosxe.install_rpc import send_remove_version as send_remove_version  # noqa: PLC0414
from gitops_ctl.devices.drivers.iosxe.operational.boot import (
    IGNORE_STARTUP,
    NextBoot,
    parse_show_boot,
    shows_ignored_startup,
)
from gitops_ctl.devices.drivers.iosxe.operational.queries import read_next_boot, try_read
from gitops_ctl.devices.drivers.iosxe.releases import find_copy_problem, find_release_problem

_BOOT_COMMANDS: Final = ("show boot system", "show boot", "show bootvar")
"""Platforms differ in which of them they have, and in which one covers every member."""
_PROVISIONING_FILE: Final = re.compile(r"(?:(?:boot)?flash(?:-[0-9]+)?:/?)?packages\.conf(?:,[0-9]+)?")
"""`BOOT path-list` may omit the file system: https://github.com/networktocode/pyntc/issues/286"""
_BOOT_FIELD: Final = 0x000F
_IGNORE_NVRAM: Final = 0x8040
_INSTALL_RPC: Final = "Cisco-IOS-XE-install-rpc"
_INSTALL_OPER: Final = "Cisco-IOS-XE-install-oper"
_MODULES_FILTER: Final = (
    '<modules-state xmlns="urn:ietf:params:xml:ns:yang:ietf-yang-library">'
    f"<module><name>{_INSTALL_RPC}</name></module><module><name>{_INSTALL_OPER}</name></module></modules-state>"
)
_PROBE_FILE: Final = "flash:packages.conf"
"""A small file that a device in install mode boots from."""
_FLASH_PERCENT: Final = 201
"""Of the image size: an install keeps the image and unpacks it into packages that are slightly larger."""
_BUNDLE_MODE: Final = (
    "the device booted in bundle mode: configure `no boot system` and `boot system flash:packages.conf`, then run "
    "`write memory` and `install add file flash:IMAGE activate commit`, which reloads it"
)
_UNSAVED: Final = "the running configuration is not saved, and a reload would lose it: run `write memory` on the device"


def check_flash_space(
    platform: DeviceReading[Platform],
    install: DeviceReading[InstallState],
    *,
    needed: int,
    target: str = "",
    present_on: tuple[str, ...] = (),
    freed: int = 0,
) -> PreflightCheck:
    """Return the check `FlashSpace`: every supervisor and stack member needs room for an image and its packages.

    That is about twice `needed`, the image's bytes. The locations in `present_on` hold the image already, and need room
    only for the packages. Each gains `freed` bytes from removals. It passes if `target` is installed, and is Unknown if
    a supervisor's flash is not reported.
    """
    name = "FlashSpace"
    reason = "FlashSpaceInsufficient"
    if find_installed(install, target):
        return PreflightCheck(name, CheckStatus.PASS, message=f"{target} is already installed")
    flashes = [replace(flash, free=flash.free + freed) for flash in platform.value.flash]
    expected = install.value.supervisors
    required = needed * _FLASH_PERCENT // 100
    too_small = [flash for flash in flashes if flash.free + needed * (flash.location in present_on) < required]
    if all(flash.location in present_on for flash in too_small or flashes) and flashes:
        required -= needed
    if too_small:
        summary = ", ".join(f"{flash.location} has {flash.free} bytes free" for flash in too_small)
        fix = "delete other files, or try `install remove inactive`"
        return fail_check(name, reason, f"image and packages need {required} bytes; {fix}: {summary}")
    known = len({flash.location for flash in flashes})  # several locations may mount the flash of one member
    if not platform.is_complete or not 0 < expected <= known:
        detail = platform.gap_summary or f"the flash of {known} of {expected or '?'} supervisors is known"
        return fail_check(name, reason, detail, unknown=True)
    return PreflightCheck(
        name, CheckStatus.PASS, message=f"{min(flash.free for flash in flashes)} bytes free, {required} needed"
    )


def check_releases(*, running: str, target: str, uses_files: bool = False) -> PreflightCheck | None:
    """Return a failed `InstallMode` check if the running or the target release is too old to upgrade, else None."""
    problem = find_release_problem(running) or find_release_problem(target)
    if uses_files:
        problem = problem or find_copy_problem(running)
    return fail_check("InstallMode", "ReleaseUnsupported", problem) if problem else None


def check_install_mode(install: DeviceReading[InstallState]) -> PreflightCheck:
    """Check that the device booted in install mode."""
    name = "InstallMode"
    reason = "NotInstallMode"
    mode = install.value.mode
    if mode is BootMode.BUNDLE:
        return fail_check(name, reason, _BUNDLE_MODE)
    if mode is not BootMode.INSTALL:
        return fail_check(name, reason, install.gap_summary or "the device does not report its boot mode", unknown=True)
    return PreflightCheck(name, CheckStatus.PASS)


def check_saved_configuration(saved: DeviceReading[SavedConfiguration], *, block: bool) -> PreflightCheck:
    """Check that a reload would lose no configuration. Without `block`, a failure is only a warning."""
    name = "SavedConfiguration"
    reason = "UnsavedConfiguration"
    if saved.is_complete and saved.value.saved:
        return PreflightCheck(name, CheckStatus.PASS)
    message = saved.gap_summary or _UNSAVED
    if not block:
        return PreflightCheck(name, CheckStatus.WARN, reason, message[:MAX_MESSAGE_LENGTH])
    return fail_check(name, reason, message, unknown=not saved.is_complete)


async def check_next_boot(
    session: NetconfSession, shell: DeviceShell | None, install: InstallState
) -> list[PreflightCheck]:
    """Return a finding for each setting that would keep a member from booting the installed release, configured.

    A device that reports no settings gets a warning. One whose report cannot be read does not pass.
    """
    reading = await read_next_boot(session)
    boots = reading.value
    supervisors = install.supervisors
    known = sum(bool(boot.variables) for boot in boots)
    if known < supervisors and shell is not None:
        try:
            shown = await _show_next_boot(shell, supervisors)
        except GitopsError as error:
            message = f"only `show boot` has the boot settings, so allow the login over SSH: {error.message}"
            return [*evaluate_boots(boots), fail_check("InstallMode", "NextBootUnknown", message, unknown=True)]
        known = max(known, len(shown))
        boots = [*boots, *shown]

    findings = evaluate_boots(boots)
    if known >= supervisors:
        return findings
    if not reading.is_complete:
        message = f"the boot settings cannot be read: {reading.gap_summary}"
        return [*findings, fail_check("InstallMode", "NextBootUnknown", message, unknown=True)]
    message = (
        f"NETCONF and SSH gave the boot settings of {known} of {supervisors} members: "
        "see that `show boot` has packages.conf and automatic boot for each"
    )
    return [*findings, warn_check("InstallMode", "NextBootUnknown", message)]


async def _show_next_boot(shell: DeviceShell, supervisors: int) -> list[NextBoot]:
    boots: list[NextBoot] = []
    for command in _BOOT_COMMANDS:
        if len(boots) < supervisors:
            boots = max(boots, parse_show_boot(await shell.show(command)), key=len)
    if boots and shows_ignored_startup(await shell.show("show romvar")):
        boots = [replace(boot, variables={**boot.variables, IGNORE_STARTUP: "1"}) for boot in boots]
    return boots


def evaluate_boots(boots: Sequence[NextBoot]) -> list[PreflightCheck]:
    """Return one failed check for each wrong boot setting. It names the members, and the commands that mend it."""
    members: dict[tuple[str, str, str], set[str]] = {}
    for boot in boots:
        for problem in _list_boot_problems(boot):
            members.setdefault(problem, set()).add(boot.member)

    findings = []
    for (reason, setting, commands), names in members.items():
        message = f"{setting} on {format_list(sorted(names), limit=3)}: configure {commands}, then `write memory`"
        findings.append(fail_check("InstallMode", reason, message))
    return findings


def _list_boot_problems(boot: NextBoot) -> Iterator[tuple[str, str, str]]:
    """Yield the reason, the description and the mending commands of each wrong setting."""
    variables = boot.variables
    if variables.get("MANUAL_BOOT", "").lower() in ("yes", "1"):
        yield "ManualBoot", "manual boot is set", "`no boot manual`"
    if variables.get(IGNORE_STARTUP) == "1":
        yield "StartupConfigurationIgnored", f"{IGNORE_STARTUP} is 1", "`no system ignore startupconfig switch all`"
    if "IPXE" in variables.get("BOOTMODE", "").upper():
        yield "BootVariableWrong", "network boot is set", "`no boot ipxe`"

    first = variables.get("BOOT", "").partition(";")[0].strip()
    if variables and not _PROVISIONING_FILE.fullmatch(first):
        # The platforms that have a register call their flash bootflash.
        system = "flash" if boot.register is None else "bootflash"
        commands = f"`no boot system` and `boot system {system}:packages.conf`"
        yield "BootVariableWrong", f"BOOT is {_describe_boot_file(first)}", commands

    if boot.register is None:
        return
    register = f"config-register {boot.register:#x}"
    if boot.register & _BOOT_FIELD == 0:
        yield "ManualBoot", f"{register} sets manual boot", "`config-register 0x2102`"
    elif boot.register & _BOOT_FIELD == 1:
        yield "BootVariableWrong", f"{register} ignores BOOT", "`config-register 0x2102`"
    elif boot.register & _IGNORE_NVRAM:
        yield "StartupConfigurationIgnored", f"{register} ignores the startup configuration", "`config-register 0x2102`"


def _describe_boot_file(path: str) -> str:
    if "://" in path:
        return "a URL"  # it may hold a password
    return path[:64] or "not set"


async def check_install_requests(session: NetconfSession) -> list[PreflightCheck]:
    """Return a finding if the device lists its install modules, and that of the RPCs is not among them.

    They are YANG 1.1 modules, which the hello does not list.
    """
    trees, error_text = await try_read(session.get(etree.fromstring(_MODULES_FILTER)), is_optional=True)
    if error_text:
        return [fail_check("Netconf", "InstallRpcMissing", error_text, unknown=True)]
    modules = {get_leaf(module, "name") for tree in trees for module in iter_entries(tree, "module")}
    if modules and _INSTALL_RPC not in modules:
        message = f"the device lacks {_INSTALL_RPC}: upgrade it by hand, with `install add file IMAGE activate commit`"
        return [fail_check("Netconf", "InstallRpcMissing", message)]
    return []


async def check_file_copy(shell: DeviceShell | None) -> list[PreflightCheck]:
    """Download a small file, and return a finding if SCP does not work."""
    if shell is None:
        message = f"the annotation {ANNOTATION_SSH_PORT} of the CiscoDevice is not a port from 1 to 65535"
        return [fail_check("Netconf", "ScpUnavailable", message)]

    try:
        async with aclosing(shell.read_file(_PROBE_FILE)) as chunks:
            async for _ in chunks:
                pass
    except ScpRefused as error:
        fix = "configure `ip scp server enable` (in Git, `system.ip_scp_server_enable`), and log in with privilege 15"
        return [fail_check("Netconf", "ScpUnavailable", f"{fix}; reading {_PROBE_FILE}: {error.message}")]
    except GitopsError as error:
        return [fail_check("Netconf", "ScpUnavailable", f"SCP needs a login on the SSH port: {error.message}")]
    return []
