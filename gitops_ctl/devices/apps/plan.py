"""Decides the next step to start or remove one application on a device, from its last step and the device's state.

Except for files, the device's state and not a reply shows whether a step worked. A step that starts an application is
sent once: without an effect in time, the Pod is given up and its controller creates another. A removal cannot be given
up, so its step is tried again after twice the timeout. In between, others can take the Lease that allows changing the
device.
"""

from dataclasses import dataclass
from datetime import datetime
from typing import Final, TypeAlias

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.devices.apps.model import (
    CONFIGURING,
    DAEMON_SET,
    FILE_STEPS,
    UNCONFIGURING,
    AppInventory,
    AppProblem,
    AppSpec,
    AppStep,
    AppStepOutcome,
    AppWorkload,
    DeviceApp,
    StepRecord,
)

_STARTING: Final = {
    "": AppStep.INSTALL,
    "DEPLOYED": AppStep.ACTIVATE,
    "ACTIVATED": AppStep.START,
    "STOPPED": AppStep.START,
}
_REMOVING: Final = {"RUNNING": AppStep.STOP, "ACTIVATED": AppStep.DEACTIVATE, "STOPPED": AppStep.DEACTIVATE}
_STATES_AFTER: Final = {
    AppStep.INSTALL: ("DEPLOYED", "ACTIVATED", "RUNNING", "STOPPED"),
    AppStep.ACTIVATE: ("ACTIVATED", "RUNNING", "STOPPED"),
    AppStep.START: ("RUNNING",),
    AppStep.STOP: ("STOPPED", "ACTIVATED", "DEPLOYED", ""),
    AppStep.DEACTIVATE: ("DEPLOYED", ""),
    AppStep.UNINSTALL: ("",),
}
_FIRST_BACKOFF_S: Final = 10
_MAX_BACKOFF_S: Final = 300


@dataclass(frozen=True, slots=True)
class AppWait:
    """The decision to do nothing yet for an application, and why.

    While `is_in_flight`, the device may still act on a step, so the Lease that allows changing the device is kept.
    """

    problem: AppProblem
    is_in_flight: bool = False


@dataclass(frozen=True, slots=True)
class GiveUp:
    """The decision to remove an application from the device, and then fail its Pod with this problem."""

    problem: AppProblem


@dataclass(frozen=True, slots=True)
class AppRunning:
    """The application runs at `address`. `unready`, if set, says why its readiness probe keeps it from being Ready."""

    address: str
    unready: AppProblem | None = None


@dataclass(frozen=True, slots=True)
class AppRemoved:
    """The application is not on the device: it is neither installed nor configured."""


AppAction: TypeAlias = AppStep | AppWait | GiveUp | AppRunning | AppRemoved


def plan_without_device(workload: AppWorkload) -> AppWait | GiveUp | AppRemoved | None:
    """Return the action for a Pod that can be decided without reading the device, or None for any other.

    That is a Pod for which no step was ever sent, and which is being deleted or cannot run.
    """
    if workload.record is not None:
        return None
    if workload.is_ending:
        return AppRemoved()
    if not isinstance(workload.spec, AppProblem):
        return None
    # A ReplicaSet would replace a failed Pod at once and for ever. A DaemonSet backs off, and its Pod must not stay.
    return GiveUp(workload.spec) if workload.spec.reason == DAEMON_SET else AppWait(workload.spec)


def plan_app(workload: AppWorkload, inventory: AppInventory, *, now: datetime) -> AppAction:
    """Decide what to do next for an application, given its last step and the device's `inventory`.

    The result is a step to send, a reason to wait or to give up, or the finding that it is running or removed.
    """
    app = inventory.apps.get(workload.name, DeviceApp())
    record = workload.record
    if record is not None and record.outcome is not AppStepOutcome.DONE:
        age_s = (now - record.at).total_seconds()
        if not _has_effect(record.step, app):
            if action := _plan_unfinished(workload, record, inventory, age_s=age_s):
                return action
        elif (
            record.step in (AppStep.CONFIGURE, AppStep.UNCONFIGURE)
            and age_s < workload.timeout_s
            and not inventory.is_saved
        ):
            return AppStep.SAVE
    if workload.is_ending:
        return _plan_removal(workload, app, inventory)
    if isinstance(workload.spec, AppProblem):
        return GiveUp(workload.spec)
    if app.state == "RUNNING":
        return _plan_running(workload, app, now=now)
    return _plan_start(workload, app, inventory, now=now)


def _has_effect(step: AppStep, app: DeviceApp) -> bool:
    if step in FILE_STEPS:
        return False
    if step in _STATES_AFTER:
        return app.state in _STATES_AFTER[step]
    return step is AppStep.SAVE or app.is_configured == (step in CONFIGURING)


def _plan_unfinished(
    workload: AppWorkload, record: StepRecord, inventory: AppInventory, *, age_s: float
) -> AppWait | GiveUp | None:
    """Decide whether to wait or give up after a step that was rejected or shows no effect, `age_s` after it was sent.

    None means that the application is being removed, and that the removal can go on.
    """
    is_recent = age_s < workload.timeout_s
    rejection = record.message if record.outcome is AppStepOutcome.REJECTED else ""
    if record.step is AppStep.INSTALL:
        rejection = rejection or inventory.failed_installs.get(workload.name, "")
    if is_recent and not rejection:
        return AppWait(AppProblem("StepInProgress", f"waiting for the effect of step {record.step}"), is_in_flight=True)
    problem = AppProblem("StepFailed", f"{record.step}: {rejection or f'no effect within {workload.timeout_s} s'}")
    if not workload.is_ending:
        # Waiting out the timeout keeps a controller from replacing the Pod in a tight loop.
        return AppWait(problem) if is_recent else GiveUp(problem)
    is_removal = record.step in (
        AppStep.STOP,
        AppStep.DEACTIVATE,
        AppStep.UNINSTALL,
        AppStep.DELETE_FILES,
        *UNCONFIGURING,
    )
    return AppWait(problem) if is_removal and age_s < 2 * workload.timeout_s else None


def _plan_removal(workload: AppWorkload, app: DeviceApp, inventory: AppInventory) -> AppStep | AppRemoved:
    """Return the next step that removes an application, or AppRemoved if nothing is left.

    The configuration is removed last, because it marks the application as ours.
    """
    if app.state:
        return _REMOVING.get(app.state, AppStep.UNINSTALL)
    if app.uses_flash and not _is_confirmed(workload, AppStep.DELETE_FILES):
        return AppStep.DELETE_FILES
    if app.is_configured:
        return AppStep.UNCONFIGURE if inventory.is_saved else AppStep.UNCONFIGURE_WITHOUT_SAVE
    return AppRemoved()


def _is_confirmed(workload: AppWorkload, step: AppStep) -> bool:
    return workload.record is not None and (workload.record.step, workload.record.outcome) == (
        step,
        AppStepOutcome.DONE,
    )


def _compute_restart_backoff_s(workload: AppWorkload) -> float:
    return compute_backoff_s(workload.restarts + 1, first_s=_FIRST_BACKOFF_S, cap_s=_MAX_BACKOFF_S)


def _plan_running(workload: AppWorkload, app: DeviceApp, *, now: datetime) -> AppStep | AppRunning:
    """Return the readiness of a running application, or the step STOP if its liveness probe calls for a restart.

    A Pod with a readiness probe becomes Ready once that passed, and stays so until the device counts it as failed.
    """
    probe = workload.spec.probe if isinstance(workload.spec, AppSpec) else None
    record = workload.record
    if probe is None:
        return AppRunning(app.address)
    age_s = (now - record.at).total_seconds() if record is not None and record.is_start else 0.0
    restart_s = probe.restart_after_s
    has_failed = app.is_healthy is False
    if has_failed and restart_s is not None and age_s >= max(restart_s, _compute_restart_backoff_s(workload)):
        return AppStep.STOP
    if probe.ready_after_s is None:
        return AppRunning(app.address)
    is_due = age_s >= probe.ready_after_s
    if is_due and has_failed:
        return AppRunning(app.address, AppProblem("ProbeFailed", "the device reports that the readinessProbe fails"))
    if is_due and (app.is_healthy or workload.was_ready):
        return AppRunning(app.address)
    return AppRunning(
        app.address, AppProblem("ProbePending", "the device has not reported that the readinessProbe passed")
    )


def _plan_start(workload: AppWorkload, app: DeviceApp, inventory: AppInventory, *, now: datetime) -> AppAction:
    record = workload.record
    spec = workload.spec if isinstance(workload.spec, AppSpec) else None
    if inventory.quota is None:
        return AppWait(AppProblem("IOxUnavailable", "IOx is not running on the device"))
    if record is not None and record.is_start:
        backoff_s = _compute_restart_backoff_s(workload)
        if (now - record.at).total_seconds() < backoff_s:
            return AppWait(
                AppProblem("CrashLoopBackOff", f"the application stopped within {backoff_s:g} s of its start")
            )
    if not app.is_configured:
        return AppStep.CONFIGURE if inventory.is_saved else AppStep.CONFIGURE_WITHOUT_SAVE
    if spec and spec.source and not app.state and not _is_confirmed(workload, AppStep.TRANSFER):
        return AppStep.TRANSFER
    # IOx mounts the application's storage when it activates it, and rejects files before that.
    if spec and spec.has_files and app.state == "ACTIVATED" and not _is_confirmed(workload, AppStep.COPY_FILES):
        return AppStep.COPY_FILES
    return _STARTING.get(app.state) or AppWait(AppProblem("UnknownAppState", f"the application is {app.state}"))
