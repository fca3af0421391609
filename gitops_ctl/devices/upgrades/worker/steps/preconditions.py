"""Checks that must pass before the worker claims and sends a request that changes a device.

A failed check is a `ClaimDenial`, and a passed one is None.
"""

from dataclasses import replace
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Conflict, GitopsError, TransientError
from gitops_ctl.core.json_value import get_bool, get_str
from gitops_ctl.devices.access.gnoi.client import SoftwareSession, StandbySupervisor
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.access.preflight import PreflightCheck, check_hosted_apps
from gitops_ctl.devices.drivers.readiness import find_standby_problem
from gitops_ctl.devices.model.apps import hosts_apps, is_app_name
from gitops_ctl.devices.model.network_gate import is_authorization_current
from gitops_ctl.devices.model.upgrade import ACTIVATIONS, Upgrade
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import (
    find_window_problem,
    get_activation_deadline,
    get_rollback_deadline,
    get_transfer_deadline,
    has_passed,
)
from gitops_ctl.devices.upgrades.worker.gate import reobserve_upgrade
from gitops_ctl.devices.upgrades.worker.model import ClaimDenial, UpgradeObservation
from gitops_ctl.devices.upgrades.worker.status import INSTALL_STAGES
from gitops_ctl.devices.upgrades.worker.steps.claim import record_stack_members
from gitops_ctl.devices.upgrades.worker.steps.evaluate import (
    MEMBER_MISSING,
    find_missing_members,
    find_third_version_problem,
)
from gitops_ctl.devices.upgrades.worker.steps.observe import (
    DeviceObservation,
    connect_netconf,
    fetch_apps,
    observe_device,
)
from gitops_ctl.devices.worker.network.journal_check import find_history_problem

_ENDED_POD_PHASES: Final = ("Succeeded", "Failed")
_WINDOWED_STAGES: Final = frozenset({"StandbyActivation", "PrimaryActivation"})


async def check_early(ctx: StepContext, observed: UpgradeObservation, stage: str) -> ClaimDenial | None:
    """Return why `stage` may not be claimed yet, or None, using the checks that can fail for hours.

    They cover the deadline, journal, maintenance window and session, budget, network health, the rollout's other
    upgrades, and workloads. This also requests the maintenance Lease. They come first, so that no image is read during
    such a wait.
    """
    return _check_deadline(observed.upgrade, stage, ctx.now) or await _check_environment(ctx, observed, stage)


async def check_before_claim(
    ctx: StepContext, observed: UpgradeObservation, stage: str
) -> tuple[UpgradeObservation, ClaimDenial | None]:
    """Read the objects and the device again, and run every check for claiming `stage`.

    Return the observation that the claim must use, and the denial or None. Changed stack members are written to the
    status. It takes the device's lock for its own sessions, so the caller must not hold it.

    Raises:
        Conflict: the upgrade changed since it was observed.
    """
    if denial := _check_deadline(observed.upgrade, stage, ctx.now):
        return observed, denial
    try:
        observed = await reobserve_upgrade(ctx, observed.upgrade)
        if not observed.gate.may_claim:
            return observed, ClaimDenial("ClaimNotAllowed", _describe_gate(observed), is_timed=False)
        if denial := await _check_environment(ctx, observed, stage):
            return observed, denial
        return await _check_device(ctx, observed, stage)
    except Conflict:
        raise
    except GitopsError as error:
        return observed, ClaimDenial(error.reason, error.message)


async def check_unchanged(
    ctx: StepContext, observed: UpgradeObservation, session: SoftwareSession, stage: str
) -> ClaimDenial | None:
    """Return a denial if the device's running version changed, or the window or network evidence expired, else None.

    It runs on the session that will send the request, because a slow device can take minutes to get through
    `check_before_claim`.
    """
    upgrade = observed.upgrade
    expected = get_str(upgrade.status, "runningVersion" if stage == "RollbackActivation" else "previousVersion")
    verified = await session.verify()
    if verified.version != expected:
        return ClaimDenial("DeviceNotQuiescent", f"the device runs {verified.version}, not {expected}")
    return check_unexpired(ctx, observed, stage)


def check_unexpired(ctx: StepContext, observed: UpgradeObservation, stage: str) -> ClaimDenial | None:
    """Return a denial if `stage` is outside the maintenance window or the network health evidence expired, else None.

    It is the last check before a claim.
    """
    return _check_window(observed.upgrade, stage, ctx.now) or _check_network_evidence(observed, ctx.now)


def check_commit(ctx: StepContext, observed: UpgradeObservation) -> ClaimDenial | None:
    """Return a denial if the upgrade may not progress at all or the worker's journal is incomplete, else None.

    It guards the install commit. That completes an accepted activation, so it is allowed even if new claims are not.
    """
    if not observed.gate.may_progress:
        return ClaimDenial("CommitNotAllowed", _describe_gate(observed))
    return check_journal(ctx, observed)


def check_journal(ctx: StepContext, observed: UpgradeObservation) -> ClaimDenial | None:
    """Return a denial that never times out if the worker's journal may lack requests to the device, else None."""
    problem = find_history_problem(ctx.deps.journal, observed.device, observed.upgrade)
    # Giving up would release a device that may have a forgotten request. Only a recovery or a cancel ends this wait.
    return ClaimDenial("ClaimHistoryLost", problem, is_timed=False) if problem else None


def _describe_gate(observed: UpgradeObservation) -> str:
    return observed.gate.message or f"the claim gate is in state {observed.gate.effective_state}"


def _is_first_claim(upgrade: Upgrade, stage: str) -> bool:
    return {claim.stage for claim in upgrade.claims} <= {stage}


def _check_deadline(upgrade: Upgrade, stage: str, now: datetime) -> ClaimDenial | None:
    """Deny a claim for good if the deadline of its kind (install, activation or rollback) has passed."""
    if stage in INSTALL_STAGES:
        deadline = get_transfer_deadline(upgrade, stage)
        reason = "InstallTimeout"
        kind = "install"
    elif stage == "RollbackActivation":
        deadline = get_rollback_deadline(upgrade)
        reason = "RollbackTimeout"
        kind = "rollback"
    elif stage in ACTIVATIONS:
        deadline = get_activation_deadline(upgrade)
        reason = "ActivationTimeout"
        kind = "activation"
    else:
        return None
    return ClaimDenial(reason, f"the {kind} deadline has passed", is_final=True) if has_passed(deadline, now) else None


async def _check_environment(ctx: StepContext, observed: UpgradeObservation, stage: str) -> ClaimDenial | None:
    upgrade = observed.upgrade
    return (
        check_journal(ctx, observed)
        or _check_window(upgrade, stage, ctx.now)
        or _check_budget(upgrade, stage)
        # Removing an application needs the mutation Lease, so the upgrade must not wait for Pods while it holds it.
        or (await _check_pods(ctx, observed) if observed.device and hosts_apps(observed.device.spec) else None)
        or await _check_maintenance(ctx, upgrade)
        or _check_network_evidence(observed, ctx.now)
        or await _check_siblings(ctx, upgrade)
        or await _check_pods(ctx, observed)
        or await _check_apps(ctx, upgrade)
    )


def _check_window(upgrade: Upgrade, stage: str, now: datetime) -> ClaimDenial | None:
    # A rollback belongs to its activation and may outlast the window, but only until the activation's deadline.
    # After that, no operator expects a reload any more (docs/explanation/upgrades.md).
    is_late_rollback = stage == "RollbackActivation" and has_passed(get_activation_deadline(upgrade), now)
    if not (_is_first_claim(upgrade, stage) or is_late_rollback or stage in _WINDOWED_STAGES):
        return None
    problem, is_final = find_window_problem(upgrade, now)
    reason = "MaintenanceWindowClosed" if is_final else "MaintenanceWindowNotOpen"
    return ClaimDenial(reason, problem, is_final, is_timed=False) if problem else None


def _check_budget(upgrade: Upgrade, stage: str) -> ClaimDenial | None:
    """Deny an upgrade's first activation while the manager reports that too many devices are unavailable.

    No other stage waits: an install disrupts nothing, and a half-activated device must proceed.
    """
    must_wait = upgrade.over_budget and stage in ACTIVATIONS and not upgrade.has_activation_claim
    return ClaimDenial("UnavailableBudgetExhausted", upgrade.over_budget) if must_wait else None


async def _check_maintenance(ctx: StepContext, upgrade: Upgrade) -> ClaimDenial | None:
    if await ctx.access.maintenance.request(upgrade):
        return None
    return ClaimDenial("MaintenancePending", "the manager has not acknowledged the device's maintenance session")


def _check_network_evidence(observed: UpgradeObservation, now: datetime) -> ClaimDenial | None:
    admission = observed.upgrade.admission
    authorization = admission.network if admission is not None else None
    if not observed.upgrade.require_network_evidence and authorization is None:
        return None
    health = observed.device.health if observed.device is not None else None
    if is_authorization_current(authorization, health.accepted if health is not None else None, now=now):
        return None
    message = "the grant's network evidence has expired or is not the accepted sample"
    return ClaimDenial("NetworkEvidenceAuthorityInvalid", message)


async def _check_siblings(ctx: StepContext, upgrade: Upgrade) -> ClaimDenial | None:
    siblings = await ctx.store.list_siblings(upgrade)
    failed = sorted(sibling.name for sibling in siblings if sibling.is_failed and sibling.uid != upgrade.uid)
    if not failed:
        return None
    message = f"upgrade {format_list(failed)} of the same rollout failed"
    return ClaimDenial("CampaignTargetFailed", message, is_final=bool(upgrade.claims))


async def _check_pods(ctx: StepContext, observed: UpgradeObservation) -> ClaimDenial | None:
    if observed.node is None:
        return ClaimDenial("WorkloadGateUnavailable", "the device's Node cannot be read")
    try:
        pods = await ctx.store.list_pods(observed.node.name)
    except TransientError:
        raise
    except GitopsError as error:
        return ClaimDenial("WorkloadCheckFailed", error.message)
    active = sorted(
        f"{get_str(pod, 'metadata', 'namespace')}/{get_str(pod, 'metadata', 'name')}"
        for pod in pods
        if get_str(pod, "status", "phase") not in _ENDED_POD_PHASES
    )
    return ClaimDenial("WorkloadsRunning", f"Pods are active on the Node: {format_list(active)}") if active else None


async def _check_apps(ctx: StepContext, upgrade: Upgrade) -> ClaimDenial | None:
    try:
        apps = await fetch_apps(ctx.deps, ctx.access)
    except GitopsError as error:
        return ClaimDenial("DeviceWorkloadCheckFailed", error.message)
    if own := [name for name in apps.value.names if is_app_name(name)]:
        return ClaimDenial("DeviceWorkloadsRunning", f"the device has applications of Pods: {format_list(own)}")
    return _find_denial(check_hosted_apps(apps, accepted=upgrade.accepted_restarts))


async def _check_device(
    ctx: StepContext, observed: UpgradeObservation, stage: str
) -> tuple[UpgradeObservation, ClaimDenial | None]:
    upgrade = observed.upgrade
    device = await observe_device(ctx.deps, ctx.access)
    if stage == "RollbackActivation":
        return observed, _check_rollback(upgrade, device) or await _check_next_boot(ctx, device)
    if denial := _check_quiescent(upgrade, stage, device) or _check_supervisors(upgrade, stage, device):
        return observed, denial
    upgrade = await record_stack_members(ctx, upgrade, device.install.value.members)
    return replace(observed, upgrade=upgrade), await _recheck_preflight(ctx, upgrade, stage, device)


def _check_rollback(upgrade: Upgrade, device: DeviceObservation) -> ClaimDenial | None:
    """Deny a rollback unless the device provably runs neither the target nor the previous version.

    A missing stack member denies it too.
    """
    problem = find_third_version_problem(device)
    previous = get_str(upgrade.status, "previousVersion")
    if not problem and (device.running == previous or matches_target(device.full_running, upgrade.target_version)):
        problem = f"the device has since changed to {device.running}"
    if problem:
        return ClaimDenial("DeviceNotQuiescent", problem)
    missing = find_missing_members(upgrade, device.install.value)
    return ClaimDenial(MEMBER_MISSING, missing) if missing else None


def _check_quiescent(upgrade: Upgrade, stage: str, device: DeviceObservation) -> ClaimDenial | None:
    is_first = _is_first_claim(upgrade, stage)
    if problem := device.quiescence_problem if is_first else _find_foreign_activity(upgrade, stage, device):
        return ClaimDenial("DeviceNotQuiescent", problem)
    previous = get_str(upgrade.status, "previousVersion")
    if previous and device.running == previous:
        return None
    if device.quiescence_problem:
        return ClaimDenial("DeviceNotQuiescent", device.quiescence_problem)
    message = f"the device runs {device.running}, but ran {previous or 'an unknown version'} when the upgrade started"
    return ClaimDenial("RunningVersionChanged", message, is_final=bool(upgrade.claims), restarts=not upgrade.claims)


def _find_foreign_activity(upgrade: Upgrade, stage: str, device: DeviceObservation) -> str:
    """Return why the device is not idle, ignoring the effects of this upgrade's claims; empty if it is idle.

    Between two installs, the supervisors may disagree about the target. Between two activations they run different
    versions, so only a running operation is a sign of foreign activity: the standby's own was observed to end.
    """
    if stage == "PrimaryActivation" and upgrade.claim("StandbyActivation") is not None:
        return "an install operation is in progress" if device.install.value.operation else ""
    if stage in ACTIVATIONS:
        return device.quiescence_problem
    state = device.install.value
    others = tuple(
        version for version in state.versions if not matches_target(version.true_name, upgrade.target_version)
    )
    return replace(device, install=DeviceReading(replace(state, versions=others), ())).quiescence_problem


def _check_supervisors(upgrade: Upgrade, stage: str, device: DeviceObservation) -> ClaimDenial | None:
    assert device.verified is not None
    if problem := _find_standby_problem(upgrade, stage, device.verified.standby):
        return ClaimDenial("StandbyUnavailable", problem)
    missing = find_missing_members(upgrade, device.install.value)
    return ClaimDenial(MEMBER_MISSING, missing) if missing else None


def _find_standby_problem(upgrade: Upgrade, stage: str, standby: StandbySupervisor) -> str:
    """Return why a separately upgraded standby supervisor is not ready, or "".

    It must be ready, because it takes over when the active one reloads. Before that one's activation, it must also run
    the target version.
    """
    if not get_bool(upgrade.status, "individualSupervisorInstall"):
        return ""
    has_reverted = stage == "PrimaryActivation" and not matches_target(standby.version, upgrade.target_version)
    reverted = f"the standby supervisor reverted from {upgrade.target_version} to {standby.version}"
    return find_standby_problem(standby) or (reverted if has_reverted else "")


async def _recheck_preflight(
    ctx: StepContext, upgrade: Upgrade, stage: str, device: DeviceObservation
) -> ClaimDenial | None:
    """Check install mode, next boot and saved configuration again, before the first claim and every activation.

    An activation also needs the version on every supervisor and stack member. Return a denial, or None.
    """
    if not _is_first_claim(upgrade, stage) and stage not in ACTIVATIONS:
        return None
    validated = get_str(upgrade.status, "validatedVersion")
    if stage in ACTIVATIONS and device.install.value.is_partial(validated):
        return ClaimDenial("InstallNotConverged", f"not every supervisor or stack member lists {validated}")

    driver = ctx.access.upgrade_driver
    try:
        async with ctx.access.lock, connect_netconf(ctx.deps, ctx.access) as session:
            saved = await ctx.access.state_reader.read_saved_configuration(session)
            boot = await driver.check_next_boot(session, ctx.access.shell, device.install.value)
    except GitopsError as error:
        return ClaimDenial(error.reason, error.message)
    return _find_denial(
        driver.check_install_mode(device.install),
        driver.check_saved_configuration(saved, block=ctx.deps.block_on_unsaved),
        *boot,
    )


async def _check_next_boot(ctx: StepContext, device: DeviceObservation) -> ClaimDenial | None:
    access = ctx.access
    async with access.lock, connect_netconf(ctx.deps, access) as session:
        return _find_denial(*await access.upgrade_driver.check_next_boot(session, access.shell, device.install.value))


def _find_denial(*checks: PreflightCheck) -> ClaimDenial | None:
    return next((ClaimDenial(check.reason, check.message) for check in checks if check.is_blocking), None)
