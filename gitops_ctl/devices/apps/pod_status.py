"""Reads the state of a device's application from its Pod, and builds the Pod's status. No I/O."""

import re
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.apps.model import (
    DAEMON_SET,
    STEP_TIMEOUT_S,
    AppProblem,
    AppSpec,
    AppStep,
    AppStepOutcome,
    AppWorkload,
    StepRecord,
)
from gitops_ctl.devices.apps.plan import AppRemoved, AppRunning
from gitops_ctl.devices.model.apps import APP_NETWORK, APP_STEP, DEVICE_CLEAN, get_app_name, get_container_id

APP_FAILED: Final = "cisco.vk/AppFailed"
"""Pod condition that says why the Pod was given up."""
MAYBE_SAVED: Final = "cisco.vk/MaybeSaved"
"""Pod condition that says that a save for the Pod may have kept a change by hand."""
UNSAVED: Final = "cisco.vk/Unsaved"
"""Pod condition that asks for a save by hand."""
_ENDED: Final = ("Succeeded", "Failed")
TIMEOUT_ANNOTATION: Final = "cisco.io/apphost-package-timeout"
_MAX_TIMEOUT_S: Final = 1800
_TIMEOUT: Final = re.compile(r"([0-9]{1,5})([sm]?)")


def find_refusal(pod: JsonObject, hosting: JsonObject) -> AppProblem | None:
    """Return why a device refuses a Pod whatever its driver, or None. `hosting` is the device's `spec.appHosting`.

    It refuses a Pod of a DaemonSet, one from a namespace that is not listed, and one whose status already reports an
    unsupported field or an invalid variable.
    """
    if any(get_str(owner, "kind") == "DaemonSet" for owner in get_objects(pod, "metadata", "ownerReferences")):
        return AppProblem(DAEMON_SET, "a device runs no DaemonSet: add nodeSelector {kubernetes.io/os: linux} to it")
    namespace = get_str(pod, "metadata", "namespace")
    if namespace not in get_list(hosting, "namespaces"):
        return AppProblem("NamespaceNotAllowed", f"spec.appHosting.namespaces of the CiscoDevice lacks {namespace}")
    waiting = get_object(_get_container_status(pod), "state", "waiting")
    earlier = AppProblem(get_str(waiting, "reason"), get_str(waiting, "message"))
    # These fields of a Pod never change. A release that supports more of them must not start old Pods by itself.
    is_final = earlier.reason == "UnsupportedPod" or (earlier.reason, earlier.message[:9]) == (
        "InvalidPod",
        "variable ",
    )
    return earlier if is_final else None


def read_workload(pod: JsonObject, spec: AppSpec | AppProblem | None) -> AppWorkload:
    """Return the `AppWorkload` of a Pod: its application's name, last step, failure and whether it is to be removed.

    `spec` is the driver's translation of the Pod, or the reason why it has none.
    """
    status = get_object(pod, "status")
    failed = get_condition(status, APP_FAILED)
    return AppWorkload(
        name=get_app_name(get_str(pod, "metadata", "uid")),
        pod=pod,
        spec=spec,
        record=_parse_record(get_condition(status, APP_STEP) or EMPTY),
        failure=AppProblem(get_str(failed, "reason"), get_str(failed, "message")) if failed else None,
        is_ending=bool(failed or is_terminating(pod)) or get_str(status, "phase") in _ENDED,
        was_ready=is_true(status, "Ready"),
        is_unsaved=is_true(status, UNSAVED),
        restarts=get_int(_get_container_status(pod), "restartCount"),
        timeout_s=parse_timeout(pod) or STEP_TIMEOUT_S,
    )


def _parse_record(condition: JsonObject) -> StepRecord | None:
    at = get_time(condition, "lastTransitionTime")
    step = get_str(condition, "reason")
    if at is None or step not in tuple(AppStep):
        return None
    return StepRecord(AppStep(step), AppStepOutcome(get_str(condition, "status")), at, get_str(condition, "message"))


def build_pod_status(
    workload: AppWorkload, state: AppProblem | AppRunning | AppRemoved, *, now: datetime
) -> JsonObject:
    """Return the merge patch for the status of the workload's Pod."""
    old = get_object(workload.pod, "status")
    status: dict[str, JsonValue] = {
        "phase": "Running" if isinstance(state, AppRunning) else get_str(old, "phase", default="Pending"),
        "startTime": get_str(old, "startTime") or to_rfc3339(now),
        "conditions": _build_conditions(workload, state, now=now),
        "containerStatuses": [_build_container_status(workload, state, now=now)],
    }
    if isinstance(state, AppRunning) and state.address:
        status |= {"podIP": state.address, "podIPs": [{"ip": state.address}]}
    if isinstance(state, AppRemoved) and status["phase"] not in _ENDED:
        status |= {"phase": "Failed", **workload.failure._asdict()} if workload.failure else {"phase": "Succeeded"}
    return status


def _build_conditions(
    workload: AppWorkload, state: AppProblem | AppRunning | AppRemoved, *, now: datetime
) -> list[JsonValue]:
    conditions = {get_str(item, "type"): item for item in get_objects(workload.pod, "status", "conditions")}

    def put(kind: str, status: str, reason: str = "", message: str = "", at: datetime | None = None) -> None:
        old = conditions.get(kind, EMPTY)
        since = get_str(old, "lastTransitionTime") if at is None and get_str(old, "status") == status else ""
        fields = {"type": kind, "status": status, "reason": reason, "message": message}
        conditions[kind] = {name: text for name, text in fields.items() if text} | {
            "lastTransitionTime": since or to_rfc3339(at or now)
        }

    put("Initialized", "True")
    # The container's state has the message of a Pod that waits.
    cause = AppProblem(state.reason if isinstance(state, AppProblem) else "", "")
    if isinstance(state, AppRunning) and state.unready:
        cause = state.unready
    for kind in ("ContainersReady", "Ready"):
        put(kind, str(_is_ready(state)), *cause)
    if record := workload.record:
        put(APP_STEP, record.outcome.value, record.step.value, record.message, record.at)
    else:
        conditions.pop(APP_STEP, None)
    if workload.network:
        put(APP_NETWORK, "True", *workload.network.to_condition())
    if workload.is_unsaved:
        message = (
            "a reload may undo this Pod's edit of the configuration; check the device, and run `write memory` on it"
        )
        put(UNSAVED, "True", message=message)
    else:
        conditions.pop(UNSAVED, None)
    if workload.may_have_saved_change:
        message = "a change by hand from the moment of the save may have been saved; check the startup configuration"
        put(MAYBE_SAVED, "True", message=message, at=now)
    if workload.failure:
        put(APP_FAILED, "True", *workload.failure)
    if isinstance(state, AppRemoved):
        put(DEVICE_CLEAN, "True", "Removed" if workload.record else "NeverInstalled")
    return list(conditions.values())


def _build_container_status(
    workload: AppWorkload, state: AppProblem | AppRunning | AppRemoved, *, now: datetime
) -> JsonObject:
    old = _get_container_status(workload.pod)
    container = get_container(workload.pod)
    details: JsonObject
    if isinstance(state, AppRunning):
        details = {"running": {"startedAt": to_rfc3339(workload.record.at if workload.record else now)}}
    elif isinstance(state, AppRemoved):
        reason = workload.failure.reason if workload.failure else "Completed"
        details = {"terminated": {"exitCode": int(workload.failure is not None), "reason": reason}}
    else:
        details = {"waiting": state._asdict()}
    return {
        "name": get_str(container, "name"),
        # Once a step was sent, this is the package on the device, whatever the spec says later.
        "image": (workload.record and get_str(old, "image")) or get_str(container, "image"),
        "imageID": "",
        "containerID": get_container_id(workload.name),
        "ready": _is_ready(state),
        "started": isinstance(state, AppRunning),
        "restartCount": workload.restarts,
        "state": details,
    }


def _is_ready(state: AppProblem | AppRunning | AppRemoved) -> bool:
    return isinstance(state, AppRunning) and state.unready is None


def _get_container_status(pod: JsonObject) -> JsonObject:
    return next(iter(get_objects(pod, "status", "containerStatuses")), EMPTY)


def get_container(pod: JsonObject) -> JsonObject:
    """Return the Pod's first container."""
    return get_objects(pod, "spec", "containers")[0]


def parse_timeout(pod: JsonObject) -> int | None:
    """Return the seconds that each step of a Pod's application may take, from its timeout annotation.

    The result is kept between 180, the default, and 1800. It is None if the annotation is invalid.
    """
    match = _TIMEOUT.fullmatch(get_str(pod, "metadata", "annotations", TIMEOUT_ANNOTATION, default="0"))
    if match is None:
        return None
    return min(max(int(match[1]) * (60 if match[2] == "m" else 1), STEP_TIMEOUT_S), _MAX_TIMEOUT_S)
