"""Checks an image file that is already on the device, before it is installed. Nothing here changes the device."""

from dataclasses import dataclass

from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.json_value import get_int, get_str
from gitops_ctl.devices.access.gnoi.errors import GnoiUnsupported
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.model import DeviceReading, FlashFile, find_installed
from gitops_ctl.devices.access.preflight import CheckStatus, PreflightCheck, check_flash_file, fail_check
from gitops_ctl.devices.access.timeouts import ProgressDeadline
from gitops_ctl.devices.drivers.flash_plan import plan_flash, read_flash_contents
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import get_install_timeout_s, get_readiness_left_s
from gitops_ctl.devices.upgrades.worker.flash_path import get_flash_path
from gitops_ctl.devices.upgrades.worker.flash_work import build_flash_request, list_flash_work
from gitops_ctl.devices.upgrades.worker.gate import GateClosed, StepTimeout, run_while_allowed, start_deadline
from gitops_ctl.devices.upgrades.worker.model import ClaimDenial, StepResult, UpgradeAction, UpgradeObservation
from gitops_ctl.devices.upgrades.worker.status import PRESENT_BEFORE, StatusPatch
from gitops_ctl.devices.upgrades.worker.steps.observe import connect_netconf, connect_software
from gitops_ctl.devices.upgrades.worker.steps.start import fail_preflight, retry_until_deadline


@dataclass(frozen=True, slots=True)
class _CheckedFile:
    """The result of checking an image file on the device.

    Attributes:
        installed: the full name of the target version if the device has it installed, else "".
        failed: the first check that failed, if any.
        work: the conditions for the steps that precede the install.
    """

    file: FlashFile
    installed: str
    failed: PreflightCheck | None
    work: tuple[Condition, ...]


async def pin_file(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Check that the upgrade's image file is on the device, can be installed there, and has the plan's SHA-256.

    On success, the result records the file's digest, size and modification time. A failed check fails the upgrade.
    Other errors are retried until the deadline.
    """
    upgrade = observed.upgrade
    try:
        deadline = start_deadline(ctx, upgrade, get_readiness_left_s(upgrade, ctx.now))
        checked = await run_while_allowed(ctx, upgrade, _check_file(ctx, upgrade, deadline), deadline=deadline)
    except GateClosed:
        return StepResult()
    except StepTimeout:
        message = f"reading {upgrade.local_path} did not advance for {get_install_timeout_s(upgrade)} s"
        return fail_preflight(ctx, upgrade, "InstallTimeout", message)
    except GnoiUnsupported:
        message = f"the device has no gNOI File.Get to verify {upgrade.local_path}: use a url"
        return fail_preflight(ctx, upgrade, "SourceUnsupported", message)
    except GitopsError as error:
        return retry_until_deadline(ctx, upgrade, error)
    if checked.failed is not None:
        return fail_preflight(ctx, upgrade, checked.failed.reason, checked.failed.message)
    return StepResult(_build_pin(ctx, upgrade, checked))


async def check_file_unchanged(ctx: StepContext, upgrade: Upgrade, session: NetconfSession) -> ClaimDenial | None:
    """Return None if the image file on the device still has its recorded size and modification time, else a denial.

    The install may have waited hours for its window since the file was checked.
    """
    path = get_flash_path(upgrade)
    reading = await ctx.access.state_reader.read_flash_file(session, path)
    file = reading.value
    pinned = (get_int(upgrade.status, "sourceSize"), get_str(upgrade.status, "sourceModified"))
    if not reading.is_complete:
        return ClaimDenial("SourceUnreachable", reading.gap_summary)
    if file.locations and (file.size, file.modified) == pinned:
        return None
    message = f"{path} was changed or deleted after it was checked"
    return ClaimDenial("SourceFileChanged", message, is_final=True)


def _get_sha256(upgrade: Upgrade) -> str:
    return get_str(upgrade.spec, "imageSource", "localPathSHA256")


async def _check_file(ctx: StepContext, upgrade: Upgrade, deadline: ProgressDeadline) -> _CheckedFile:
    path = upgrade.local_path
    async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
        reading = await read_flash_contents(ctx.access.driver, session, path)
    contents = reading.value
    install = contents.install
    file = contents.image

    request = build_flash_request(upgrade, size=file.size, uses_gnoi=ctx.access.uses_gnoi)
    plan = plan_flash(ctx.access.upgrade_driver, contents, request, accepted=upgrade.accepted_removals)
    work = tuple(list_flash_work(contents, request, plan))
    is_replaced = request.prepares and not plan.unproven  # an added version is either read back or removed
    installed = "" if is_replaced else find_installed(install, request.target)

    expected = _get_sha256(upgrade)
    checks = (check_flash_file(DeviceReading(file, reading.gaps), path), plan.space)
    failed = next((check for check in checks if check.is_blocking), None)
    if not install.is_complete or (failed is not None and failed.status is CheckStatus.UNKNOWN):
        raise Unavailable(install.gap_summary or (failed.message if failed else ""), subject=upgrade.device_name)
    if failed is None:
        # Like a transfer, this takes minutes and does not hold the device's lock.
        async with connect_software(ctx.deps, ctx.access) as software:
            actual = await software.hash_file(path, limiter=ctx.create_limiter(upgrade, deadline))
        if actual != expected:
            message = f"{path} has the SHA-256 {actual}: copy the image again, or correct the digest in a new plan"
            failed = fail_check("Source", "SourceDigestMismatch", message)
    return _CheckedFile(file, installed, failed, work)


def _build_pin(ctx: StepContext, upgrade: Upgrade, checked: _CheckedFile) -> StatusPatch:
    path = upgrade.local_path
    patch: StatusPatch = {
        "phase": "Staging",
        "message": "",
        "sourceDigest": f"sha256:{_get_sha256(upgrade)}",
        "sourceSize": checked.file.size,
        "sourceModified": checked.file.modified,
    }
    conditions = [Condition("ImageResolved", "True", "ImagePinned", f"{path} has the plan's SHA-256")]
    if checked.installed:
        patch["validatedVersion"] = checked.installed
        message = f"the device already had {checked.installed}, so {path} is not added"
        conditions.append(Condition("Transferred", "False", PRESENT_BEFORE, message))
    return patch | status.set_conditions(upgrade, *conditions, *checked.work, now=ctx.now)
