"""Sends the requests that change a device: install or add, activation (which reloads it), rollback and install commit.

Each request is sent once, after its claim. The session is opened before the claim is written, so that nothing is
claimed that cannot be sent.
"""

import asyncio
from contextlib import AsyncExitStack, suppress
from dataclasses import replace

from gitops_ctl.core.errors import Conflict, GitopsError, Unavailable
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.access.gnoi.client import StreamingSession
from gitops_ctl.devices.access.gnoi.install_stream import InstallLimits, InstallParameters
from gitops_ctl.devices.access.images.spool import SpooledImage
from gitops_ctl.devices.access.journal.records import INSTALL_COMMIT
from gitops_ctl.devices.access.journal.store import JournalUnavailable
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.install import CommitState, observe_commit
from gitops_ctl.devices.access.outcome import CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.plan.spec import NO_REBOOT
from gitops_ctl.devices.upgrades.worker import responses, status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import get_install_timeout_s, get_transfer_deadline
from gitops_ctl.devices.upgrades.worker.flash_path import get_flash_path
from gitops_ctl.devices.upgrades.worker.flash_work import FLASH_CLEANED, STAGED_CHECKED, is_pending
from gitops_ctl.devices.upgrades.worker.gate import (
    GateClosed,
    StepTimeout,
    reobserve_upgrade,
    run_while_allowed,
    start_deadline,
    watch_gate,
)
from gitops_ctl.devices.upgrades.worker.model import ClaimDenial, Requeue, StepResult, UpgradeAction, UpgradeObservation
from gitops_ctl.devices.upgrades.worker.progress import ProgressReporter
from gitops_ctl.devices.upgrades.worker.steps.claim import claim_commit, claim_stage
from gitops_ctl.devices.upgrades.worker.steps.clean_flash import clean_flash
from gitops_ctl.devices.upgrades.worker.steps.compare import record_baseline
from gitops_ctl.devices.upgrades.worker.steps.copy_image import copy_image
from gitops_ctl.devices.upgrades.worker.steps.evaluate import MEMBER_MISSING, find_missing_members
from gitops_ctl.devices.upgrades.worker.steps.flash_file import check_file_unchanged
from gitops_ctl.devices.upgrades.worker.steps.observe import connect_gnoi, connect_netconf, connect_software
from gitops_ctl.devices.upgrades.worker.steps.preconditions import (
    check_before_claim,
    check_commit,
    check_early,
    check_unchanged,
    check_unexpired,
)
from gitops_ctl.devices.upgrades.worker.steps.staged_image import verify_staged
from gitops_ctl.devices.upgrades.worker.steps.start import get_image_spec


async def send_stage(ctx: StepContext, observed: UpgradeObservation, action: UpgradeAction) -> StepResult:
    """Claim a stage and send its request, if all preconditions hold."""
    if denial := await check_early(ctx, observed, action.stage):
        return StepResult(finding=denial)

    # An activation or a rollback. The device is compared with the baseline after its reload.
    if action.stage not in status.INSTALL_STAGES:
        if denial := await record_baseline(ctx, observed.upgrade):
            return StepResult(finding=denial)
        return await send_activation(ctx, observed, action.stage)
    return await _advance_install(ctx, observed, action.stage)


async def _advance_install(ctx: StepContext, observed: UpgradeObservation, stage: str) -> StepResult:
    # The image's first check has found what earlier upgrades have left on flash.
    if is_pending(observed.upgrade, FLASH_CLEANED):
        return await clean_flash(ctx, observed, stage)
    if is_pending(observed.upgrade, STAGED_CHECKED):
        return await verify_staged(ctx, observed, stage)

    # Without gNOI, the image is first copied to the flash, and a later step adds it from there.
    if get_flash_path(observed.upgrade):
        return await send_add(ctx, observed, stage)
    if ctx.access.uses_gnoi:
        return await send_install(ctx, observed, stage)
    return await copy_image(ctx, observed, stage)


async def send_activation(ctx: StepContext, observed: UpgradeObservation, stage: str) -> StepResult:
    """Check the preconditions, claim an activation or rollback, and send it.

    This is the call that reloads a switch, unless the strategy is NoReboot. The result has a denial or the response.
    """
    upgrade = observed.upgrade
    is_rollback = stage == "RollbackActivation"
    version = get_str(upgrade.status, "previousVersion" if is_rollback else "validatedVersion")
    if not is_rollback and not matches_target(version, upgrade.target_version):
        message = f"the device validated {version or 'no version'}, but the plan has {upgrade.target_version}"
        return StepResult(finding=ClaimDenial("ValidatedVersionMismatch", message, is_final=True))

    no_reboot = upgrade.strategy == NO_REBOOT and not is_rollback
    is_claiming = False
    try:
        async with connect_software(ctx.deps, ctx.access) as session:
            observed, denial = await check_before_claim(ctx, observed, stage)
            if denial:
                return StepResult(finding=denial, observed=observed)

            async with ctx.access.lock:
                if denial := await check_unchanged(ctx, observed, session, stage):
                    return StepResult(finding=denial, observed=observed)

                # After the claim, an error leaves the outcome unknown, and the request is not repeated.
                is_claiming = True
                upgrade = await claim_stage(ctx, observed.upgrade, stage)
                try:
                    outcome = await session.activate(
                        version,
                        standby=stage == "StandbyActivation",
                        no_reboot=no_reboot,
                        operation_id=status.get_operation_id(upgrade, stage),
                    )
                except GitopsError as error:
                    outcome = CallUnknown(error.message)
    except GitopsError as error:
        return _deny_or_raise(error, observed, is_claiming=is_claiming)
    return StepResult(
        response=lambda latest: responses.record_activation(latest, stage, outcome, now=ctx.now),
        observed=replace(observed, upgrade=upgrade),
    )


async def send_install(ctx: StepContext, observed: UpgradeObservation, stage: str) -> StepResult:
    """Claim an install and stream the image with OS.Install. It does not reload the switch."""
    timeout_s = _get_install_time_left_s(ctx, observed.upgrade, stage)
    is_claiming = False
    try:
        async with AsyncExitStack() as stack:
            image = await _open_image(ctx, observed.upgrade, stack, timeout_s=timeout_s)
            session = await stack.enter_async_context(connect_gnoi(ctx.deps, ctx.access))

            # Opening the image can take long, so the checks come after it.
            observed, denial = await check_before_claim(ctx, observed, stage)
            if denial:
                return StepResult(finding=denial, observed=observed)
            if denial := await check_unchanged(ctx, observed, session, stage):
                return StepResult(finding=denial, observed=observed)

            is_claiming = True
            upgrade = await claim_stage(ctx, observed.upgrade, stage)
            outcome = await _stream_image(ctx, upgrade, session, image, stage)
    except GateClosed:
        return StepResult()
    except StepTimeout:
        message = f"the image was not read from the spool or downloaded again within {timeout_s:.0f} s"
        return StepResult(finding=ClaimDenial("InstallTimeout", message))
    except GitopsError as error:
        return _deny_or_raise(error, observed, is_claiming=is_claiming)
    return StepResult(
        response=lambda latest: responses.record_install(latest, stage, outcome, now=ctx.now),
        observed=replace(observed, upgrade=upgrade),
    )


async def send_add(ctx: StepContext, observed: UpgradeObservation, stage: str) -> StepResult:
    """Check the preconditions, claim the install, and tell the device to install the image file in its own storage.

    It does not reload the switch. The result has a denial or the device's response.
    """
    observed, denial = await check_before_claim(ctx, observed, stage)
    if denial:
        return StepResult(finding=denial, observed=observed)

    upgrade = observed.upgrade
    is_claiming = False
    outcome = None
    try:
        async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
            if denial := await check_file_unchanged(ctx, upgrade, session):
                return StepResult(finding=denial, observed=observed)
            if denial := check_unexpired(ctx, observed, stage):
                return StepResult(finding=denial, observed=observed)

            driver = ctx.access.upgrade_driver
            is_claiming = True
            upgrade = await claim_stage(ctx, upgrade, stage)
            try:
                outcome = await driver.send_add(
                    session, get_flash_path(upgrade), operation_id=status.get_operation_id(upgrade, stage)
                )
            except GitopsError as error:
                outcome = CallUnknown(error.message)
    except GitopsError as error:
        # A session that fails to close must not lose the device's response.
        if outcome is None:
            return _deny_or_raise(error, observed, is_claiming=is_claiming)
    return StepResult(
        response=lambda latest: responses.record_add(latest, outcome, now=ctx.now),
        observed=replace(observed, upgrade=upgrade),
    )


async def send_install_commit(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Claim and send the install commit, which keeps the running version. The next observation shows its outcome."""
    observed = await reobserve_upgrade(ctx, observed.upgrade)
    upgrade = observed.upgrade
    if denial := check_commit(ctx, observed):
        return _postpone_commit(ctx, upgrade, denial)

    is_claiming = False
    outcome = None
    try:
        async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
            if denial := await _check_commit_needed(ctx, upgrade, session):
                return _postpone_commit(ctx, upgrade, denial)

            driver = ctx.access.upgrade_driver
            is_claiming = True
            upgrade = await claim_commit(ctx, upgrade)
            try:
                outcome = await driver.send_commit(
                    session, operation_id=status.get_operation_id(upgrade, INSTALL_COMMIT)
                )
            except Unavailable as error:  # nothing was sent, so another attempt may follow
                outcome = CallRejected("NOT_SENT", error.message)
            except GitopsError as error:
                outcome = CallUnknown(error.message)
    except GitopsError as error:
        if not is_claiming and not isinstance(error, Conflict):
            return _postpone_commit(ctx, upgrade, ClaimDenial(error.reason, error.message))
        # A session that fails to close must not lose the device's response.
        if outcome is None:
            raise
    return StepResult(
        response=lambda latest: responses.record_commit(latest, outcome, now=ctx.now),
        observed=replace(observed, upgrade=upgrade),
    )


def _deny_or_raise(error: GitopsError, observed: UpgradeObservation, *, is_claiming: bool) -> StepResult:
    """Return `error` as a denial of the claim, or raise it so that the next iteration reads the upgrade again.

    It is raised if it is a Conflict, or if the claim may have been written (`is_claiming`) and it is not a journal
    error.
    """
    if isinstance(error, Conflict) or (is_claiming and not isinstance(error, JournalUnavailable)):
        raise error
    return StepResult(finding=ClaimDenial(error.reason, error.message), observed=observed)


def _get_install_time_left_s(ctx: StepContext, upgrade: Upgrade, stage: str) -> float:
    deadline = get_transfer_deadline(upgrade, stage)
    return get_install_timeout_s(upgrade) if deadline is None else (deadline - ctx.now).total_seconds()


async def _open_image(ctx: StepContext, upgrade: Upgrade, stack: AsyncExitStack, *, timeout_s: float) -> SpooledImage:
    """Open the upgrade's image in the worker's spool and verify it, downloading it again if it is gone.

    `stack` closes it. Raises the errors of `run_while_allowed`.
    """
    spec = get_image_spec(upgrade)
    deadline = start_deadline(ctx, upgrade, timeout_s)
    limiter = ctx.create_limiter(upgrade)
    image = ctx.deps.spool.open_image(spec, ctx.access.open_download, limiter=limiter)
    return await run_while_allowed(ctx, upgrade, stack.enter_async_context(image), deadline=deadline)


async def _stream_image(
    ctx: StepContext, upgrade: Upgrade, session: StreamingSession, image: SpooledImage, stage: str
) -> CallOutcome:
    """Send the image with gNOI OS.Install, while publishing its progress and acknowledging a pause in the status.

    A GitopsError is returned as an unknown outcome.
    """
    clock = ctx.deps.clock
    standby = stage == "StandbyInstall"
    parameters = InstallParameters(upgrade.target_version, image.size, get_image_spec(upgrade).sha256, standby=standby)
    left_s = _get_install_time_left_s(ctx, upgrade, stage)
    reporter = ProgressReporter(ctx.store, upgrade, total=image.size, clock=clock)
    idle_s = get_install_timeout_s(upgrade)
    limits = InstallLimits(clock.boot_s() + left_s, ctx.create_limiter(upgrade), reporter.on_progress, idle_s)

    background = (asyncio.create_task(reporter.run()), asyncio.create_task(watch_gate(ctx, upgrade)))
    try:
        return await session.install(parameters, image, limits=limits)
    except GitopsError as error:
        return CallUnknown(error.message)
    finally:
        for task in background:
            task.cancel()
            with suppress(asyncio.CancelledError):
                await task


async def _check_commit_needed(ctx: StepContext, upgrade: Upgrade, session: NetconfSession) -> ClaimDenial | None:
    install = await ctx.access.state_reader.read_install_state(session)
    is_rollback = upgrade.claim("RollbackActivation") is not None
    version = get_str(upgrade.status, "previousVersion") if is_rollback else upgrade.target_version
    commit = observe_commit(install, version=version)
    if commit.state is not CommitState.NEEDED:
        return ClaimDenial("CommitNotNeededNow", commit.message)
    missing = find_missing_members(upgrade, install.value)
    return ClaimDenial(MEMBER_MISSING, missing) if missing else None


def _postpone_commit(ctx: StepContext, upgrade: Upgrade, denial: ClaimDenial) -> StepResult:
    """Report why the install commit is denied, and try again after a poll. The activation's deadline applies."""
    return StepResult(status.report_waiting(upgrade, denial.reason, denial.message, now=ctx.now), Requeue.AFTER_POLL)
