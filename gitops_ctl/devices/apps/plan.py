"""Decides the next step of one application from its record and the device's inventory.

The device's state, never a reply, shows whether a step worked. A step that starts an application is sent once: without
an effect in time, the Pod is given up and its controller creates another. A removal cannot be given up, so its step is
tried again after twice the timeout, which leaves the mutation Lease to others in between.
"""

from dataclasses import dataclass
from datetime import datetime
from typing import Final, TypeAlias

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.devices.apps.model import (
    CONFIGURING,
    DAEMON_SET,
    UNCONFIGURING,
    AppInventory,
    DeviceApp,
    Problem,
    Step,
    StepOutcome,
    StepRecord,
    Workload,
)

_STARTING: Final = {"": Step.INSTALL, "DEPLOYED": Step.ACTIVATE, "ACTIVATED": Step.START, "STOPPED": Step.START}
_REMOVING: Final = {"RUNNING": Step.STOP, "ACTIVATED": Step.DEACTIVATE, "STOPPED": Step.DEACTIVATE}
_STATES_AFTER: Final = {
    Step.INSTALL: ("DEPLOYED", "ACTIVATED", "RUNNING", "STOPPED"),
    Step.ACTIVATE: ("ACTIVATED", "RUNNING", "STOPPED"),
    Step.START: ("RUNNING",),
    Step.STOP: ("STOPPED", "ACTIVATED", "DEPLOYED", ""),
    Step.DEACTIVATE: ("DEPLOYED", ""),
    Step.UNINSTALL: ("",),
}
_FIRST_BACKOFF_S: Final = 10
_MAX_BACKOFF_S: Final = 300


@dataclass(frozen=True, slots=True)
class Wait:
    """Do nothing yet. While `is_in_flight`, the device may still act on a step, so the mutation Lease is kept."""

    problem: Problem
    is_in_flight: bool = False


@dataclass(frozen=True, slots=True)
class GiveUp:
    """Remove the application, and then fail the Pod."""

    problem: Problem


@dataclass(frozen=True, slots=True)
class Running:
    """The application runs."""

    address: str


@dataclass(frozen=True, slots=True)
class Removed:
    """The device has nothing of the application."""


AppAction: TypeAlias = Step | Wait | GiveUp | Running | Removed


def plan_untouched(workload: Workload) -> Wait | GiveUp | Removed | None:
    """Decide without the device, if possible: nothing was sent for a Pod without a record."""
    if workload.record is not None:
        return None
    if workload.is_ending:
        return Removed()
    if not isinstance(workload.spec, Problem):
        return None
    # A ReplicaSet would replace a failed Pod at once and for ever. A DaemonSet backs off, and its Pod must not stay.
    return GiveUp(workload.spec) if workload.spec.reason == DAEMON_SET else Wait(workload.spec)


def plan_app(workload: Workload, inventory: AppInventory, *, now: datetime) -> AppAction:
    """Return the next action for an application."""
    app, record = inventory.apps.get(workload.name, DeviceApp()), workload.record
    if record is not None and record.outcome is not StepOutcome.RUNNING:
        age_s = (now - record.at).total_seconds()
        if not _has_effect(record.step, app):
            if action := _plan_unfinished(workload, record, inventory, age_s=age_s):
                return action
        elif (
            record.step in (Step.CONFIGURE, Step.UNCONFIGURE) and age_s < workload.timeout_s and not inventory.is_saved
        ):
            return Step.SAVE
    if workload.is_ending:
        return _plan_removal(app, inventory)
    if isinstance(workload.spec, Problem):
        return GiveUp(workload.spec)
    return _plan_start(workload, app, inventory, now=now)


def _has_effect(step: Step, app: DeviceApp) -> bool:
    if step in _STATES_AFTER:
        return app.state in _STATES_AFTER[step]
    return step is Step.SAVE or app.is_configured == (step in CONFIGURING)


def _plan_unfinished(
    workload: Workload, record: StepRecord, inventory: AppInventory, *, age_s: float
) -> Wait | GiveUp | None:
    """Handle a step without an effect. None lets the removal go on."""
    is_recent = age_s < workload.timeout_s
    rejection = record.message if record.outcome is StepOutcome.REJECTED else ""
    if record.step is Step.INSTALL:
        rejection = rejection or inventory.failed_installs.get(workload.name, "")
    if is_recent and not rejection:
        return Wait(Problem("StepInProgress", f"waiting for the effect of step {record.step}"), is_in_flight=True)
    problem = Problem("StepFailed", f"{record.step}: {rejection or f'no effect within {workload.timeout_s} s'}")
    if not workload.is_ending:
        # Waiting out the timeout keeps a controller from replacing the Pod in a tight loop.
        return Wait(problem) if is_recent else GiveUp(problem)
    is_removal = record.step in (Step.STOP, Step.DEACTIVATE, Step.UNINSTALL, *UNCONFIGURING)
    return Wait(problem) if is_removal and age_s < 2 * workload.timeout_s else None


def _plan_removal(app: DeviceApp, inventory: AppInventory) -> Step | Removed:
    """The configuration goes last, because it marks the application as ours."""
    if app.state:
        return _REMOVING.get(app.state, Step.UNINSTALL)
    if app.is_configured:
        return Step.UNCONFIGURE if inventory.is_saved else Step.UNCONFIGURE_WITHOUT_SAVE
    return Removed()


def _plan_start(workload: Workload, app: DeviceApp, inventory: AppInventory, *, now: datetime) -> AppAction:
    record = workload.record
    if app.state == "RUNNING":
        return Running(app.address)
    if inventory.quota is None:
        return Wait(Problem("IOxUnavailable", "IOx is not running on the device"))
    if record is not None and record.outcome is StepOutcome.RUNNING:
        backoff_s = compute_backoff_s(workload.restarts + 1, first_s=_FIRST_BACKOFF_S, cap_s=_MAX_BACKOFF_S)
        if (now - record.at).total_seconds() < backoff_s:
            return Wait(Problem("CrashLoopBackOff", f"the application stopped within {backoff_s:g} s of its start"))
    if not app.is_configured:
        return Step.CONFIGURE if inventory.is_saved else Step.CONFIGURE_WITHOUT_SAVE
    return _STARTING.get(app.state) or Wait(Problem("UnknownAppState", f"the application is {app.state}"))
