"""The checks before a software upgrade that are the same for every driver. No I/O.

A check that cannot be evaluated is Unknown and counts as failed. The reasons are part of the API; the message has the
values. The checks of flash space, boot mode and saved configuration are in the driver (`UpgradeDriver`).
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.operational.model import (
    DeviceReading,
    FlashFile,
    HostedApps,
    InstallState,
)
from gitops_ctl.devices.model.device import APPS_NOT_ACCEPTED
from gitops_ctl.devices.model.versions import is_same_version, matches_target

MAX_MESSAGE_LENGTH: Final = 256
_CHECK_NAMES: Final = (
    "Netconf",
    "Gnoi",
    "Source",
    "Spool",
    "FlashSpace",
    "InstallMode",
    "Quiescent",
    "SavedConfiguration",
)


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
    """Return `Failed` if a check failed or is Unknown, `Warned` if one warns, and otherwise `Passed`."""
    results = tuple(checks)
    if any(check.is_blocking for check in results):
        return "Failed"
    return "Warned" if any(check.status is CheckStatus.WARN for check in results) else "Passed"


def merge_checks(checks: Iterable[PreflightCheck]) -> tuple[PreflightCheck, ...]:
    """Return one check for each name: its first most severe one, with as many further findings as fit into the message.

    The status has one entry for each name.
    """
    merged: dict[str, PreflightCheck] = {}
    for check in sorted(checks, key=lambda item: (not item.is_blocking, item.status is CheckStatus.PASS)):
        first = merged.setdefault(check.name, check)
        message = f"{first.message}; {check.message}"
        fits = len(f"{first.reason}: {message}") <= MAX_MESSAGE_LENGTH
        if check.reason and check.message not in first.message and fits:
            merged[check.name] = replace(first, message=message)
    return tuple(sorted(merged.values(), key=lambda item: _CHECK_NAMES.index(item.name)))


def check_hosted_apps(apps: DeviceReading[HostedApps], *, accepted: Collection[str]) -> PreflightCheck:
    """Return the check `Quiescent` for hosted applications. It fails if one of them is not `accepted`."""
    if not apps.is_complete:
        return fail_check("Quiescent", "DeviceWorkloadCheckFailed", apps.gap_summary, unknown=True)
    names = [name for name in apps.value.names if name not in accepted]
    if not names:
        return PreflightCheck("Quiescent", CheckStatus.PASS)
    message = (
        f"the reload would restart {format_list(names, limit=3)}: accept that in approval.acceptedRestarts, or run "
        "`app-hosting stop|deactivate|uninstall appid NAME` and configure `no app-hosting appid NAME`"
    )
    return fail_check("Quiescent", APPS_NOT_ACCEPTED, message)


def check_netconf(error: GitopsError | None) -> PreflightCheck:
    """Return the check `Netconf`, which fails if there is an `error` from opening a NETCONF session."""
    if error is None:
        return PreflightCheck("Netconf", CheckStatus.PASS)
    return fail_check("Netconf", "NetconfUnavailable", f"{error.reason}: {error.message}")


def find_quiescence_problem(install: DeviceReading[InstallState], *, verified: str) -> str:
    """Return why the device is not ready for an install, or an empty string if it is.

    It is ready if no install operation, activation or auto-abort timer is pending, and it runs a committed version that
    matches `verified`. That is the running version according to OS.Verify, or empty if that call failed.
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
            f"install-oper reports {state.running}, but the device runs {verified}",
        ),
    )
    return next((detail for applies, detail in causes if applies), "")


def check_quiescent(install: DeviceReading[InstallState], *, verified: str) -> PreflightCheck:
    """Return the check `Quiescent`, which passes if no install is under way and the running version is committed.

    That version must match `verified`, the one that OS.Verify reported. The check is Unknown if `verified` is empty or
    the install state could not be read completely.
    """
    problem = find_quiescence_problem(install, verified=verified)
    if not problem:
        return PreflightCheck("Quiescent", CheckStatus.PASS, message=install.value.running)
    if not verified:
        problem = install.gap_summary or problem
    if not verified or not install.is_complete:
        return fail_check("Quiescent", "DeviceNotQuiescent", problem, unknown=True)
    return fail_check("Quiescent", "DeviceNotQuiescent", f"{problem}: {_suggest_quiescence(install.value)}")


def _suggest_quiescence(state: InstallState) -> str:
    if state.operation:
        return "wait until `show install log` has its end"
    if state.timer or not state.committed:
        return "run `install commit` to keep what runs, or `install abort` to reload into the previous version"
    if state.pending:
        return "finish it with `install activate`, which reloads, or drop it with `install remove inactive`"
    return "compare `show version` with `show install summary`"


def check_gnoi(error: GitopsError | None, *, running: str = "", unsupported_call: str = "") -> PreflightCheck:
    """Return the check `Gnoi`, which passes if OS.Verify responded and no call that an upgrade needs is missing.

    Args:
        error: why OS.Verify failed, or None.
        running: the version that it reported.
        unsupported_call: a message if this version is known to lack a call that an upgrade needs.
    """
    if error is None and unsupported_call:
        return fail_check("Gnoi", "GnoiUnavailable", unsupported_call)
    if error is None:
        return PreflightCheck("Gnoi", CheckStatus.PASS, message=running)
    is_unprovisioned = error.code is ErrorCode.GNOI_NOT_PROVISIONED
    reason = "NotProvisioned" if is_unprovisioned else "GnoiUnavailable"
    return fail_check("Gnoi", reason, error.message)


def check_target_not_running(running: str, target: str) -> PreflightCheck | None:
    """Return a failed `Gnoi` check if the device already runs the target version, else None.

    Such a device gets no receipt for a staged image, and a rollout needs one from every device to activate.
    """
    if not matches_target(running, target):
        return None
    message = (
        f"the device already runs {target}, so it gets no receipt and the rollout could never be activated: "
        "cancel it, and create one whose plan.targets.selector excludes this device"
    )
    return fail_check("Gnoi", "TargetAlreadyRuns", message)


def check_source_and_spool(error: GitopsError | None, *, size: int | None) -> tuple[PreflightCheck, PreflightCheck]:
    """Return the checks `Source` and `Spool` for one attempt to download the image into the spool, the local cache.

    Args:
        error: why the image is not in the spool or not available at its source; None on success.
        size: the image size in bytes, if it is in the spool.
    """
    size_text = "" if size is None else f"{size} bytes"
    spool = PreflightCheck("Spool", CheckStatus.PASS, message=size_text)
    if error is None:
        return PreflightCheck("Source", CheckStatus.PASS, message=size_text), spool
    if error.code is ErrorCode.SPOOL_FULL:
        source = fail_check(
            "Source", "SourceUnreachable", "nothing is downloaded while the spool is full", unknown=True
        )
        return source, fail_check("Spool", "SpoolFull", error.message)
    if size is None:
        spool = fail_check("Spool", "SpoolFull", "the image was not downloaded, so its size is unknown", unknown=True)
    reason = "SourceDigestMismatch" if error.code is ErrorCode.IMAGE_DIGEST_MISMATCH else "SourceUnreachable"
    return fail_check("Source", reason, error.message), spool


def check_flash_file(file: DeviceReading[FlashFile], path: str) -> PreflightCheck:
    """Return the check `Source`, which passes if the image file `path` exists on the device's flash.

    It is Unknown if the file was not found and the reading is incomplete.
    """
    if file.value.locations:
        return PreflightCheck("Source", CheckStatus.PASS, message=f"{path} has {file.value.size} bytes")
    if not file.is_complete:
        return fail_check("Source", "SourceUnreachable", file.gap_summary, unknown=True)
    message = f"{path} does not exist: copy the image there, or compare the name with `dir {path.partition(':')[0]}:`"
    return fail_check("Source", "SourceFileMissing", message)


def warn_check(name: str, reason: str, message: str) -> PreflightCheck:
    """Return a check that the approver should read, and that blocks nothing."""
    return PreflightCheck(name, CheckStatus.WARN, reason, message[:MAX_MESSAGE_LENGTH])


def fail_check(name: str, reason: str, message: str, *, unknown: bool = False) -> PreflightCheck:
    """Return a check that blocks: Unknown if it could not be evaluated, otherwise Fail."""
    return PreflightCheck(
        name, CheckStatus.UNKNOWN if unknown else CheckStatus.FAIL, reason, message[:MAX_MESSAGE_LENGTH]
    )
