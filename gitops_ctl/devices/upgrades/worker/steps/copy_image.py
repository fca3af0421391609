"""Copies the image to the flash of a device without gNOI, before the install is claimed.

The copy has no claim, because repeating it does no harm. So a pause stops it, and a lost connection only delays the
upgrade. Only a lack of progress times it out: https://github.com/ktbyers/netmiko/issues/491 reports three hours.
"""

import asyncio
from collections.abc import Callable, Coroutine
from contextlib import aclosing
from dataclasses import replace
from typing import Any, Final, TypeAlias

from gitops_ctl.core.conditions import Condition, get_condition
from gitops_ctl.core.errors import Conflict, GitopsError, Unavailable
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.gnoi.install_stream import InstallParameters
from gitops_ctl.devices.access.images.flash_copy import build_copy_path
from gitops_ctl.devices.access.operational.model import FlashFile, find_installed
from gitops_ctl.devices.access.timeouts import ProgressDeadline
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import get_install_timeout_s
from gitops_ctl.devices.upgrades.worker.flash_path import COPIED
from gitops_ctl.devices.upgrades.worker.gate import GateClosed, StepTimeout, run_while_allowed, start_deadline
from gitops_ctl.devices.upgrades.worker.model import ClaimDenial, PatchBuilder, StepResult, UpgradeObservation
from gitops_ctl.devices.upgrades.worker.netconf_session import iter_verified_chunks, require_shell
from gitops_ctl.devices.upgrades.worker.progress import ProgressReporter
from gitops_ctl.devices.upgrades.worker.status import PRESENT_BEFORE, StatusPatch
from gitops_ctl.devices.upgrades.worker.steps.observe import connect_netconf, connect_software
from gitops_ctl.devices.upgrades.worker.steps.preconditions import check_before_claim
from gitops_ctl.devices.upgrades.worker.steps.start import get_image_spec

Transfer: TypeAlias = Callable[
    [StepContext, Upgrade, ProgressDeadline], Coroutine[Any, Any, PatchBuilder | ClaimDenial]
]
_COPY_FAILED: Final = "CopyFailed"


async def copy_image(ctx: StepContext, observed: UpgradeObservation, stage: str) -> StepResult:
    """Put the image on the device, if `stage` could be claimed now. The result records the file, or has a denial."""
    return await run_transfer(ctx, observed, stage, _copy_if_missing)


async def run_transfer(ctx: StepContext, observed: UpgradeObservation, stage: str, transfer: Transfer) -> StepResult:
    """Run a transfer that has no claim, if `stage` could be claimed now. It may take hours, as long as it advances."""
    observed, denial = await check_before_claim(ctx, observed, stage)
    if denial:
        return StepResult(finding=denial, observed=observed)

    upgrade = observed.upgrade
    limit_s = get_install_timeout_s(upgrade)
    deadline = start_deadline(ctx, upgrade, limit_s)
    try:
        outcome = await run_while_allowed(ctx, upgrade, transfer(ctx, upgrade, deadline), deadline=deadline)
    except GateClosed:
        return StepResult()
    except StepTimeout:
        outcome = ClaimDenial("InstallTimeout", f"the copy did not advance for {limit_s} s", is_final=True)
    except Conflict:
        raise
    except GitopsError as error:
        # A wait for something else, before a long copy, must not use up the time for its next attempts.
        blocked = get_condition(upgrade.status, status.CLAIM_BLOCKED) or {}
        has_waited = get_str(blocked, "status") == "True" and get_str(blocked, "reason") != _COPY_FAILED
        outcome = ClaimDenial(_COPY_FAILED, error.message, is_timed=not has_waited)
    if not isinstance(outcome, ClaimDenial):
        return StepResult(response=outcome, observed=observed)

    # The progress has changed the status, and a denial is only written to the latest version.
    latest = await ctx.store.get_upgrade(upgrade.namespace, upgrade.name)
    if latest is None or latest.uid != upgrade.uid:
        return StepResult()
    return StepResult(finding=outcome, observed=replace(observed, upgrade=latest))


async def _copy_if_missing(ctx: StepContext, upgrade: Upgrade, deadline: ProgressDeadline) -> PatchBuilder:
    spec = get_image_spec(upgrade)
    path = build_copy_path(spec.sha256)
    async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
        install = await ctx.access.state_reader.read_install_state(session)
        earlier = await ctx.access.state_reader.read_flash_file(session, path)
    if installed := find_installed(install, upgrade.target_version):
        return lambda latest: _record_installed(ctx, latest, installed)
    if not earlier.is_complete:
        raise Unavailable(earlier.gap_summary, subject=upgrade.device_name)

    # A long copy can succeed and still lose its connection, so a file of the right size is read back first.
    if earlier.value.size != spec.size or await _hash_file(ctx, upgrade, path, deadline) != spec.sha256:
        await _upload(ctx, upgrade, path, deadline)

    async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
        file = await ctx.access.state_reader.read_flash_file(session, path)
    if file.value.size != spec.size:
        message = file.gap_summary or f"after the copy, {path} has {file.value.size} of {spec.size} bytes"
        raise Unavailable(message, subject=upgrade.device_name)
    return lambda latest: _record_copy(ctx, latest, path, file.value)


async def _hash_file(ctx: StepContext, upgrade: Upgrade, path: str, deadline: ProgressDeadline) -> str:
    async with connect_software(ctx.deps, ctx.access) as session:
        return await session.hash_file(path, limiter=ctx.create_limiter(upgrade, deadline))


async def _upload(ctx: StepContext, upgrade: Upgrade, path: str, deadline: ProgressDeadline) -> None:
    """Send the image from the spool with SCP, and publish the progress. The device's lock is not held."""
    shell = require_shell(ctx.access.shell)
    spec = get_image_spec(upgrade)
    limiter = ctx.create_limiter(upgrade, deadline)
    async with ctx.deps.spool.open_image(spec, ctx.access.open_download, limiter=limiter) as image:
        reporter = ProgressReporter(ctx.store, upgrade, total=image.size, clock=ctx.deps.clock)
        await reporter.report_start(f"copying the image to {path}")

        parameters = InstallParameters(upgrade.target_version, image.size, spec.sha256)
        limiter = ctx.create_limiter(upgrade, deadline)
        chunks = iter_verified_chunks(parameters, image, limiter=limiter, on_progress=reporter.on_progress)
        reporting = asyncio.create_task(reporter.run())
        try:
            async with aclosing(chunks):
                await shell.put_file(path, image.size, chunks)
        finally:
            await cancel_tasks(reporting)


def _record_copy(ctx: StepContext, upgrade: Upgrade, path: str, file: FlashFile) -> StatusPatch:
    copied = Condition(COPIED, "True", COPIED, f"{path} has the plan's SHA-256")
    # The time of the copy must not count towards the deadline of a blocked claim.
    unblocked = Condition(status.CLAIM_BLOCKED, "False", "Progressing", "")
    patch: StatusPatch = {"message": "", "sourceModified": file.modified, **status.set_progress(file.size, file.size)}
    return patch | status.set_conditions(upgrade, copied, unblocked, now=ctx.now)


def _record_installed(ctx: StepContext, upgrade: Upgrade, version: str) -> StatusPatch:
    message = f"the device already had {version}; no bytes were sent, so it is not verified against the plan's digest"
    present = Condition("Transferred", "False", PRESENT_BEFORE, message)
    return {"validatedVersion": version, **status.set_conditions(upgrade, present, now=ctx.now)}
