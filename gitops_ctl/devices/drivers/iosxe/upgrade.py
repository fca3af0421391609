"""Preflight checks that are evaluated from NETCONF readings. No I/O.

A check that cannot be evaluated is Unknown and counts as failed. The reasons are part of the API; the message has the
values.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.operational.model import (
    BootMode,
    DeviceReading,
    InstallState,
    Platform,
    SavedConfiguration,
    VersionState,
)
from gitops_ctl.devices.model.releases import find_release_problem

_MAX_MESSAGE_LENGTH: Final = 256
_FLASH_PERCENT: Final = 201
"""Of the image size: an install keeps the image and unpacks it into packages that are slightly larger."""
_UNSAVED: Final = "the running configuration is not saved, and a reload would lose it: run `write memory` on the device"


class CheckStatus(StrEnum):
    """The result of a check."""

    PASS = "Pass"  # noqa: S105  the word of the contract
    WARN = "Warn"
    FAIL = "Fail"
    UNKNOWN = "Unknown"


@dataclass(frozen=True, slots=True)
class PreflightCheck:
    """One check: its name, its result, a reason unless it passed, and a message."""

    name: str
    status: CheckStatus
    reason: str = ""
    message: str = ""

    @property
    def is_blocking(self) -> bool:
        return self.status in (CheckStatus.FAIL, CheckStatus.UNKNOWN)


def summarize_checks(checks: Iterable[PreflightCheck]) -> str:
    """Return `Failed` if a check blocks, `Warned` if one warns, and otherwise `Passed`."""
    results = tuple(checks)
    if any(check.is_blocking for check in results):
        return "Failed"
    return "Warned" if any(check.status is CheckStatus.WARN for check in results) else "Passed"


def check_netconf(error: GitopsError | None) -> PreflightCheck:
    """Check that a session with the pinned host key was opened; `error` is why it was not."""
    if error is None:
        return PreflightCheck("Netconf", CheckStatus.PASS)
    return _fail("Netconf", "NetconfUnavailable", f"{error.reason}: {error.message}")


def check_flash_space(
    platform: DeviceReading[Platform], install: DeviceReading[InstallState], *, needed: int, target: str = ""
) -> PreflightCheck:
    """Check that every supervisor and stack member reports space for an image of `needed` bytes."""
    name, reason = "FlashSpace", "FlashSpaceInsufficient"
    if install.is_complete and install.value.on_all_supervisors.find_version(
        target, states=(VersionState.ADDED, VersionState.COMMITTED)
    ):
        return PreflightCheck(name, CheckStatus.PASS, message=f"{target} is already installed")
    flashes, expected, required = platform.value.flash, install.value.supervisors, needed * _FLASH_PERCENT // 100
    too_small = [flash for flash in flashes if flash.free < required]
    if too_small:
        summary = ", ".join(f"{flash.location} has {flash.free} bytes free" for flash in too_small)
        return _fail(
            name, reason, f"image and packages need {required} bytes; try `install remove inactive`: {summary}"
        )
    known = len({flash.location for flash in flashes})  # several locations may mount the flash of one member
    if not platform.is_complete or not 0 < expected <= known:
        detail = platform.gap_summary or f"the flash of {known} of {expected or '?'} supervisors is known"
        return _fail(name, reason, detail, unknown=True)
    return PreflightCheck(
        name, CheckStatus.PASS, message=f"{min(flash.free for flash in flashes)} bytes free, {required} needed"
    )


def check_releases(*, running: str, target: str) -> PreflightCheck | None:
    """Return a failed InstallMode check if the install model of either release is too old to prove an outcome."""
    problem = find_release_problem(running) or find_release_problem(target)
    return _fail("InstallMode", "ReleaseUnsupported", problem) if problem else None


def check_install_mode(install: DeviceReading[InstallState]) -> PreflightCheck:
    """Check that the device booted in install mode."""
    name, reason, mode = "InstallMode", "NotInstallMode", install.value.mode
    if mode is BootMode.BUNDLE:
        return _fail(name, reason, "the device booted in bundle mode")
    if mode is not BootMode.INSTALL:
        return _fail(name, reason, install.gap_summary or "the device does not report its boot mode", unknown=True)
    return PreflightCheck(name, CheckStatus.PASS)


def find_quiescence_problem(install: DeviceReading[InstallState], *, verified: str) -> str:
    """Return why the device is not idle at a known version, or an empty string if it is.

    `verified` is the running version according to OS.Verify, or empty if that call failed.
    """
    state = install.value
    if not verified:
        return "OS.Verify does not respond"
    causes = (
        (state.operation, "an install operation is in progress"),
        (bool(state.pending), f"the activation of {', '.join(state.pending)} is pending"),
        (state.timer, "the auto-abort timer is running"),
        (bool(state.running) and not state.committed, f"the running version {state.running} is not committed"),
        (not install.is_complete, install.gap_summary),
        (not state.running, "the running version is unknown"),
        (
            not is_same_version(state.running, verified),
            f"install-oper reports {state.running}, but OS.Verify reports {verified}",
        ),
    )
    return next((detail for applies, detail in causes if applies), "")


def check_quiescent(install: DeviceReading[InstallState], *, verified: str) -> PreflightCheck:
    """Check that the device is idle at a known version."""
    problem = find_quiescence_problem(install, verified=verified)
    if not problem:
        return PreflightCheck("Quiescent", CheckStatus.PASS, message=install.value.running)
    return _fail("Quiescent", "DeviceNotQuiescent", problem, unknown=not install.is_complete or not verified)


def check_saved_configuration(saved: DeviceReading[SavedConfiguration], *, block: bool) -> PreflightCheck:
    """Check that a reload would lose no configuration. Without `block`, a failure is only a warning."""
    name, reason = "SavedConfiguration", "UnsavedConfiguration"
    if saved.is_complete and saved.value.saved:
        return PreflightCheck(name, CheckStatus.PASS)
    message = saved.gap_summary or _UNSAVED
    if not block:
        return PreflightCheck(name, CheckStatus.WARN, reason, message[:_MAX_MESSAGE_LENGTH])
    return _fail(name, reason, message, unknown=not saved.is_complete)


def is_same_version(first: str, second: str) -> bool:
    """Return True if both name one version; OS.Verify and install-oper may give it in different lengths."""
    return first == second or first.startswith(f"{second}.") or second.startswith(f"{first}.")


def _fail(name: str, reason: str, message: str, *, unknown: bool = False) -> PreflightCheck:
    return PreflightCheck(
        name, CheckStatus.UNKNOWN if unknown else CheckStatus.FAIL, reason, message[:_MAX_MESSAGE_LENGTH]
    )
