"""Steps for an upgrade that cannot proceed at the moment."""

from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.model import ClaimDenial, Requeue, StepResult, UpgradeAction, UpgradeObservation
from gitops_ctl.devices.upgrades.worker.steps.preconditions import check_journal


async def wait(_ctx: StepContext, _observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Do nothing until the next poll."""
    return StepResult(requeue=Requeue.AFTER_POLL)


async def report_waiting(ctx: StepContext, observed: UpgradeObservation, action: UpgradeAction) -> StepResult:
    """Report why the upgrade is waiting."""
    patch = status.report_waiting(observed.upgrade, action.reason, action.message, now=ctx.now)
    return StepResult(patch, Requeue.AFTER_POLL)


async def explain_gate(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Return a result with the reason why the upgrade may not make its next claim.

    A lost journal takes precedence over the gate's message, because that wait must not time out.
    """
    return StepResult(finding=check_journal(ctx, observed) or ClaimDenial("ClaimNotAllowed", observed.gate.message))


async def report_denial(ctx: StepContext, observed: UpgradeObservation, action: UpgradeAction) -> StepResult:
    """Report why the next claim is denied."""
    patch = status.report_denial(observed.upgrade, action.reason, action.message, is_timed=action.is_timed, now=ctx.now)
    return StepResult(patch, Requeue.AFTER_POLL)
