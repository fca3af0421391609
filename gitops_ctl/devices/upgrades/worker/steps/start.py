"""The steps from the grant to the first claim: check the device and pin the image. None of them changes the device.

A failure to connect is retried until `installTimeoutSeconds` have passed. A failed check ends the upgrade.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.errors import GitopsError, Refused, Unavailable
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.access.chassis import ChassisMismatch, ChassisUnknown
from gitops_ctl.devices.access.gnoi.errors import GnoiNotProvisioned, GnoiUnsupported
from gitops_ctl.devices.access.images.identity import ImageIdentity, check_image, read_identity
from gitops_ctl.devices.access.images.spool import ImageSpec
from gitops_ctl.devices.access.operational.model import get_inventory_state
from gitops_ctl.devices.access.preflight import CheckStatus, PreflightCheck
from gitops_ctl.devices.drivers.flash_plan import plan_flash, read_flash_contents
from gitops_ctl.devices.drivers.readiness import UpgradeRequest, check_readiness
from gitops_ctl.devices.model.receipt import validate_receipt
from gitops_ctl.devices.model.upgrade import ACTIVATIONS, PREPARE_ONLY, Upgrade
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.plan.spec import NO_REBOOT
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import (
    get_install_timeout_s,
    get_readiness_deadline,
    get_readiness_left_s,
    has_passed,
)
from gitops_ctl.devices.upgrades.worker.flash_path import COPIED
from gitops_ctl.devices.upgrades.worker.flash_work import build_flash_request, list_flash_work
from gitops_ctl.devices.upgrades.worker.gate import GateClosed, StepTimeout, run_while_allowed, start_deadline
from gitops_ctl.devices.upgrades.worker.model import Requeue, StepResult, UpgradeAction, UpgradeObservation
from gitops_ctl.devices.upgrades.worker.status import StatusPatch
from gitops_ctl.devices.upgrades.worker.steps.evaluate import find_missing_members
from gitops_ctl.devices.upgrades.worker.steps.observe import DeviceObservation, connect_netconf, fetch_readiness
from gitops_ctl.devices.upgrades.worker.store import UpgradeStore

_UNSUPPORTED_STRATEGIES: Final = ("ISSU",)


@dataclass(frozen=True, slots=True)
class _CheckedImage:
    """An image in the spool, the checks of its version and of the flash, and the `work` that precedes its install."""

    size: int
    checks: tuple[PreflightCheck, ...]
    work: tuple[Condition, ...]


async def restore_claims(ctx: StepContext, observed: UpgradeObservation, action: UpgradeAction) -> StepResult:
    """Add the claims that the journal has and a restored cluster has lost. This precedes every other step."""
    upgrade = observed.upgrade
    claims = action.journal.lost_claims
    commit = action.journal.lost_commit
    patch = status.add_claims(upgrade, claims) if claims else {}
    if not upgrade.claims and any(claim.key.stage in ACTIVATIONS for claim in claims):
        # Until its first claim an upgrade may restart on another version, so the backup's is not safe to roll back to.
        patch["previousVersion"] = None

    if (
        not ctx.access.uses_gnoi
        and not upgrade.local_path
        and any(claim.key.stage == "PrimaryInstall" for claim in claims)
    ):
        copied = Condition(COPIED, "True", COPIED, "the install was claimed, which needs a finished copy")
        patch |= status.set_conditions(upgrade, copied, now=ctx.now)

    if commit is not None:
        patch["installCommit"] = {"state": "Requested", "requestedAt": commit.claimed_at}
    return StepResult(patch)


async def start_upgrade(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Mark the upgrade as started."""
    return StepResult(status.mark_started(observed.upgrade, now=ctx.now))


async def restart_upgrade(_ctx: StepContext, _observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Clear `status.previousVersion`, so that the upgrade's next step checks the device again."""
    return StepResult({"previousVersion": None})


async def check_device(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Run the preflight checks on the device, and record its running version and supervisors in the status.

    A failed check ends the upgrade, and a connection error is retried until the deadline. If the device already runs
    the image's version, the upgrade succeeds at once, except for a preparation, which fails.
    """
    upgrade = observed.upgrade
    if problem := _find_unsupported(upgrade):
        return fail_preflight(ctx, upgrade, *problem)
    try:
        return await _run_preflight(ctx, upgrade)
    except ChassisUnknown as error:
        return retry_until_deadline(ctx, upgrade, error)
    except (GnoiNotProvisioned, GnoiUnsupported, ChassisMismatch) as error:
        return fail_preflight(ctx, upgrade, error.reason, error.message)
    except GitopsError as error:
        return retry_until_deadline(ctx, upgrade, error)


async def pin_image(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Download the upgrade's image to the worker's spool, and record its digest and size in the status.

    The upgrade fails if the image is refused, does not fit into the device's flash, or is not there by the deadline.
    """
    return await _check_download(ctx, observed.upgrade, partial(_record_image, ctx, observed.upgrade))


async def _check_download(
    ctx: StepContext, upgrade: Upgrade, proceed: Callable[[_CheckedImage], StepResult]
) -> StepResult:
    """Get the image into the spool and check it. If it passes, return what `proceed` makes of it."""
    spec = get_image_spec(upgrade)
    limit_s = get_install_timeout_s(upgrade)
    # A pinned image may be checked again long after the deadline, when the maintenance window opens.
    left_s = limit_s if spec.size else get_readiness_left_s(upgrade, ctx.now)
    deadline = start_deadline(ctx, upgrade, left_s)

    try:
        image = await run_while_allowed(ctx, upgrade, _fetch_image(ctx, upgrade, spec), deadline=deadline)
    except GateClosed:
        return StepResult()
    except StepTimeout:
        return fail_preflight(ctx, upgrade, "InstallTimeout", f"the image was not in the spool within {limit_s} s")
    except Refused as error:
        return fail_preflight(ctx, upgrade, error.reason, error.message)
    except GitopsError as error:
        return retry_until_deadline(ctx, upgrade, error)

    if failed := next((check for check in image.checks if check.is_blocking), None):
        return fail_preflight(ctx, upgrade, failed.reason, failed.message)
    return proceed(image)


def _record_image(ctx: StepContext, upgrade: Upgrade, image: _CheckedImage) -> StepResult:
    pinned = Condition("ImageResolved", "True", "ImagePinned", f"{image.size} bytes with the plan's SHA-256")
    patch: StatusPatch = {
        "phase": "Staging",
        "sourceDigest": f"sha256:{get_image_spec(upgrade).sha256}",
        "sourceSize": image.size,
        "message": "",
    }
    return StepResult(patch | status.set_conditions(upgrade, pinned, *image.work, now=ctx.now))


def get_image_spec(upgrade: Upgrade) -> ImageSpec:
    """Return the SHA-256 of the upgrade's image, and its size if the status has recorded that."""
    size = upgrade.status.get("sourceSize")
    return ImageSpec(get_str(upgrade.spec, "imageSource", "sha256"), size if isinstance(size, int) and size else None)


def _find_unsupported(upgrade: Upgrade) -> tuple[str, str] | None:
    if upgrade.strategy in _UNSUPPORTED_STRATEGIES:
        return "StrategyUnsupported", f"the strategy {upgrade.strategy} is not supported"
    source = get_object(upgrade.spec, "imageSource")
    location, digest = ("localPath", "localPathSHA256") if upgrade.local_path else ("url", "sha256")
    if not upgrade.is_preinstalled and not (get_str(source, location) and get_str(source, digest)):
        return "SourceUnsupported", "the image must have a url or a localPath with its SHA-256, or be preinstalled"
    return None


async def _run_preflight(ctx: StepContext, upgrade: Upgrade) -> StepResult:
    request = UpgradeRequest(
        target=upgrade.target_version,
        uses_gnoi=ctx.access.uses_gnoi,
        prepares=upgrade.strategy == PREPARE_ONLY and not upgrade.is_preinstalled,
        no_reboot=upgrade.strategy == NO_REBOOT,
        local_path=upgrade.local_path,
        block_on_unsaved=ctx.deps.block_on_unsaved,
    )
    device, readiness = await fetch_readiness(ctx.deps, ctx.access)
    # Boot settings that could not be read end no upgrade. Each claim reads them again, and waits.
    readiness = replace(readiness, boot=tuple(item for item in readiness.boot if item.status is CheckStatus.FAIL))
    runs_target = matches_target(device.full_running, request.target) and not device.quiescence_problem
    is_done = runs_target and not request.prepares

    checks = []
    if not is_done:
        checks = check_readiness(
            ctx.access.driver, readiness, request, running=device.running, verified=device.verified
        )
    if upgrade.local_path:
        checks.append(await _check_local_image(ctx, upgrade, device))
    if failed := next((check for check in checks if check.is_blocking), None):
        return fail_preflight(ctx, upgrade, failed.reason, failed.message)

    # A device that already runs the target succeeds, but only with an image that passes its checks.
    if is_done and (upgrade.local_path or upgrade.is_preinstalled):
        return _succeed_without_change(ctx, upgrade, device.running)
    if is_done:
        return await _check_download(ctx, upgrade, lambda _image: _succeed_without_change(ctx, upgrade, device.running))

    patch = _describe_device(upgrade, device)
    if upgrade.is_preinstalled:
        prepared = await find_preparation(ctx.store, upgrade)
        if message := find_preparation_problem(upgrade, prepared, device):
            return fail_preflight(ctx, upgrade, "PreparedReceiptInvalid", message)
        assert prepared is not None
        patch["validatedVersion"] = get_str(prepared.receipt or {}, "validatedVersion")
    return StepResult(patch)


async def _check_local_image(ctx: StepContext, upgrade: Upgrade, device: DeviceObservation) -> PreflightCheck:
    async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
        reading = await ctx.access.state_reader.read_flash_file(session, upgrade.local_path)
    if not reading.is_complete:
        raise Unavailable(reading.gap_summary, subject=upgrade.device_name)
    image = ImageIdentity(reading.value.version, reading.value.is_patch)
    return check_image(image, upgrade.local_path, target=upgrade.target_version, install=device.install.value)


def _describe_device(upgrade: Upgrade, device: DeviceObservation) -> StatusPatch:
    assert device.verified is not None
    members = device.install.value.members
    return {
        "stackMembers": list(members) if len(members) > 1 else None,
        "previousVersion": device.running,
        "runningVersion": device.running,
        "individualSupervisorInstall": device.verified.individual_installs,
        "inventoryState": get_inventory_state(device.install, upgrade.target_version),
        "message": "",
    }


async def _fetch_image(ctx: StepContext, upgrade: Upgrade, spec: ImageSpec) -> _CheckedImage:
    """Download the image to the spool if needed, and check it against the device."""
    async with ctx.deps.spool.open_image(spec, ctx.access.open_download, limiter=ctx.create_limiter(upgrade)) as image:
        identity = await read_identity(image)
    request = build_flash_request(upgrade, size=image.size, uses_gnoi=ctx.access.uses_gnoi)
    async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
        contents = (await read_flash_contents(ctx.access.driver, session, request.path)).value

    url = get_str(upgrade.spec, "imageSource", "url")
    version = check_image(identity, url, target=request.target, install=contents.install.value)
    plan = plan_flash(ctx.access.upgrade_driver, contents, request, accepted=upgrade.accepted_removals)
    return _CheckedImage(image.size, (version, plan.space), tuple(list_flash_work(contents, request, plan)))


def _succeed_without_change(ctx: StepContext, upgrade: Upgrade, running: str) -> StepResult:
    patch = status.mark_ended(upgrade, "Succeeded", now=ctx.now, message=f"the device already runs {running}")
    patch |= {"runningVersion": running, "previousVersion": running, "installCommit": {"state": "Committed"}}
    return StepResult(patch)


def fail_preflight(ctx: StepContext, upgrade: Upgrade, reason: str, message: str) -> StepResult:
    """Return the result that ends an upgrade as PreflightFailed, before it has changed the device."""
    return StepResult(status.mark_ended(upgrade, "PreflightFailed", now=ctx.now, reason=reason, message=message))


def retry_until_deadline(ctx: StepContext, upgrade: Upgrade, error: GitopsError) -> StepResult:
    """Return a result that shows `error` and polls again, or ends as PreflightFailed after the readiness deadline."""
    if has_passed(get_readiness_deadline(upgrade), ctx.now):
        return fail_preflight(ctx, upgrade, error.reason, error.message)
    return StepResult(status.report_waiting(upgrade, error.reason, error.message, now=ctx.now), Requeue.AFTER_POLL)


async def find_preparation(store: UpgradeStore, upgrade: Upgrade) -> Upgrade | None:
    """Return the PrepareOnly upgrade of the same rollout whose image `upgrade` activates, or None."""
    uid = upgrade.binding.prepared_upgrade_uid
    return next((sibling for sibling in await store.list_siblings(upgrade) if uid and sibling.uid == uid), None)


def find_preparation_problem(upgrade: Upgrade, prepared: Upgrade | None, device: DeviceObservation) -> str:
    """Return why `upgrade` cannot activate the image that `prepared` installed, or "".

    The receipt of `prepared` must be valid, be the one that `upgrade` names, and match the device's current state.
    """
    if prepared is None or prepared.receipt is None or prepared.phase != "Prepared":
        return "the upgrade that prepared the device is gone or has no receipt"
    receipt = prepared.receipt
    if get_str(receipt, "receiptHash") != upgrade.binding.prepared_receipt_hash:
        return "the receipt is not the one that the activation refers to"
    missing = find_missing_members(prepared, device.install.value)
    return validate_receipt(receipt) or _compare_with_receipt(upgrade, receipt, device) or missing


def _compare_with_receipt(upgrade: Upgrade, receipt: JsonObject, device: DeviceObservation) -> str:
    if get_str(receipt, "deviceUID") != upgrade.binding.device_uid:
        return "the receipt is for another device"
    if get_str(receipt, "runningVersion") != device.running:
        return f"the device runs {device.running}, but the receipt has {get_str(receipt, 'runningVersion')}"
    validated = get_str(receipt, "validatedVersion")
    if device.install.value.is_partial(validated):
        return f"not every supervisor lists {validated}"
    state = get_inventory_state(device.install, validated)
    return "" if state == "Installed" else f"the device lists {validated} as {state}"
