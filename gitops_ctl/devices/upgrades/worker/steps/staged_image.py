"""Proves that a version which the device has added already came from the plan's image, as on a second night.

The device shows the file that the version came from. Reading that back takes the place of a new copy and install.
"""

from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.json_value import get_int, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.gnoi.errors import GnoiUnsupported
from gitops_ctl.devices.access.images.flash_copy import is_own_copy
from gitops_ctl.devices.access.operational.model import find_installed
from gitops_ctl.devices.access.timeouts import ProgressDeadline
from gitops_ctl.devices.drivers.flash_plan import find_staged_image, read_flash_contents
from gitops_ctl.devices.model.device import UNKNOWN_SOURCE
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.flash_work import STAGED_CHECKED, build_flash_request
from gitops_ctl.devices.upgrades.worker.model import ClaimDenial, PatchBuilder, StepResult, UpgradeObservation
from gitops_ctl.devices.upgrades.worker.status import StatusPatch
from gitops_ctl.devices.upgrades.worker.steps.clean_flash import send_removal
from gitops_ctl.devices.upgrades.worker.steps.copy_image import run_transfer
from gitops_ctl.devices.upgrades.worker.steps.observe import connect_netconf, connect_software


async def verify_staged(ctx: StepContext, observed: UpgradeObservation, stage: str) -> StepResult:
    """Read the staged image back, if `stage` could be claimed now. The result records it as installed, or is a denial."""
    return await run_transfer(ctx, observed, stage, _read_back)


async def _read_back(ctx: StepContext, upgrade: Upgrade, deadline: ProgressDeadline) -> PatchBuilder | ClaimDenial:
    request = build_flash_request(upgrade, size=get_int(upgrade.status, "sourceSize"), uses_gnoi=ctx.access.uses_gnoi)
    async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
        contents = (await read_flash_contents(ctx.access.driver, session, request.path)).value
    if not contents.install.is_complete:
        raise Unavailable(contents.install.gap_summary, subject=upgrade.device_name)

    # The file may have gone since it was seen.
    path = find_staged_image(contents, request)
    if not path:
        checked = Condition(STAGED_CHECKED, "True", "Progressing", "there is no staged image to read back")
        return lambda latest: status.set_conditions(latest, checked, now=ctx.now)

    try:
        async with connect_software(ctx.deps, ctx.access) as software:
            digest = await software.hash_file(path, limiter=ctx.create_limiter(upgrade, deadline))
    except GnoiUnsupported:
        message = f"the device has no gNOI File.Get to verify {path}: run `install remove inactive`"
        return ClaimDenial(UNKNOWN_SOURCE, message, is_final=True)
    if f"sha256:{digest}" == get_str(upgrade.status, "sourceDigest"):
        version = find_installed(contents.install, upgrade.target_version)
        return lambda latest: _record_staged(ctx, latest, version, path)

    message = f"{upgrade.target_version} was added from {path}, which is not the plan's image"
    if not is_own_copy(path):
        return ClaimDenial(UNKNOWN_SOURCE, f"{message}: run `install remove inactive`", is_final=True)

    # Without this file, the next preflight sees that the version is of unknown origin.
    async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
        await send_removal(ctx, upgrade, session, path, contents.install.value)
    return ClaimDenial(UNKNOWN_SOURCE, f"{message}: a new plan offers to remove it", is_final=True)


def _record_staged(ctx: StepContext, upgrade: Upgrade, version: str, path: str) -> StatusPatch:
    message = f"{version} was added earlier from {path}, which has the plan's SHA-256"
    conditions = [Condition(name, "True", status.READ_BACK, message) for name in (STAGED_CHECKED, "Transferred")]
    patch: StatusPatch = {
        "phase": "Validating",
        "message": "",
        "validatedVersion": version,
        "primarySupervisorInstalled": True,
        "installStartTime": to_rfc3339(ctx.now),
    }
    return patch | status.set_conditions(upgrade, *conditions, now=ctx.now)
