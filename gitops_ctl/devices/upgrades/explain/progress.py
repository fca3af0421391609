"""Summarizes a rollout's progress by wave, device and bytes transferred.

`status`, `report` and `explain` all use this module, so they describe a device in the same way.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.conditions import format_list, get_condition
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.names import ROLLOUT_UID_KEY
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.plan.waves import CANARY_WAVE, LAST_WAVE

KIND: Final = "IOSXESoftwareRollout"
HEALTH_WAIT: Final = "PostMutationHealthGate"
"""Each device is Blocked with this reason between its upgrade and the next reading of its health."""
CHECKS_FAILED: Final = "PreflightFailed"
"""The reason of a rollout that is not approved yet, and whose switches have all failed their checks."""
_READY: Final = {"Succeeded": "True", "Cancelled": "True", "Failed": "False"}
_STOPPED: Final = frozenset({"PolicyChanged", "SourceChanged"})
_UNITS: Final = (("GiB", 2**30), ("MiB", 2**20), ("KiB", 2**10))
_TIMES: Final = ("startTime", "installStartTime", "activationStartTime", "rollbackStartTime", "completionTime")
_STEPS: Final = {
    "Transferring": "receiving the image",
    "Staging": "preparing the install",
    "Validating": "installing the image",
    "Activating": "reloading",
    "AwaitingReachability": "reloading",
    "Verifying": "checking the version and the network",
    "RollingBack": "returning to the old version",
    "Succeeded": "upgraded",
    "Prepared": "has the image, not reloaded",
    "PreparedInvalidated": "has the image, not reloaded",
    "StagedForNextBoot": "boots the image next",
}
_ORDINARY_WAITS: Final = frozenset(
    {"", "PreflightPassed", "PreflightPending", "AdmissionBlocked", "ActivationWindowNotOpen", "ActivationAuthorized"}
)
_FAILED_STEPS: Final = frozenset({"Failed", "PreflightFailed", "ValidationFailed", "RolledBack", "RebootTimeout"})


@dataclass(frozen=True, slots=True)
class DeviceUpgradeProgress:
    """Progress of one target.

    Attributes:
        wave: the frozen wave; 0 for canaries.
        phase, reason, message: from the target's status. The phase defaults to Planned.
        step: the upgrade's phase, or "".
        sent, size: image bytes. `size` is 0 if unknown.
        since: when the target entered its phase.
        times: the name and start time of each part of the upgrade, in order.
        claims: the stages that the worker has claimed.
        abort_at: when the device returns to its old version unless the new one is committed, or "".
        findings: what the network check misses after the reload.
        obstacle: why the worker has failed or may not take its next step, or "".
    """

    name: str
    wave: int
    phase: str
    reason: str = ""
    message: str = ""
    step: str = ""
    sent: int = 0
    size: int = 0
    since: str = ""
    times: tuple[tuple[str, str], ...] = ()
    claims: tuple[str, ...] = ()
    abort_at: str = ""
    obstacle: str = ""
    findings: tuple[str, ...] = ()

    def to_json(self) -> JsonObject:
        """Return the JSON output form, omitting empty fields."""
        obj: dict[str, JsonValue] = {"device": self.name, "wave": self.wave, "phase": self.phase}
        optional: dict[str, JsonValue] = {
            "reason": self.reason,
            "message": self.message,
            "step": self.step,
            "bytesTransferred": self.sent,
            "totalBytes": self.size,
            "since": self.since,
            "times": [{"what": what, "at": at} for what, at in self.times],
            "claims": list(self.claims),
            "abortTimerEndsAt": self.abort_at,
            "obstacle": self.obstacle,
            "findings": list(self.findings),
        }
        return obj | {name: value for name, value in optional.items() if value}


def format_bytes(count: int) -> str:
    """Format a byte count, such as `312 MiB` or `1.2 GiB`."""
    for unit, size in _UNITS:
        if count >= size:
            return f"{count / size:.1f} {unit}" if unit == "GiB" else f"{count // size} {unit}"
    return f"{count} B"


def list_device_progress(rollout: JsonObject, upgrades: Mapping[str, JsonObject]) -> tuple[DeviceUpgradeProgress, ...]:
    """Return the progress of each target, in plan order.

    Args:
        upgrades: by name. Those of other rollouts are ignored.
    """
    status = get_object(rollout, "status")
    uid = get_str(rollout, "metadata", "uid")
    stored = {get_str(item, "deviceUID"): item for item in get_objects(status, "targets")}
    return tuple(
        _build_device_progress(
            target,
            stored.get(get_str(target, "deviceUID"), {}),
            install=_get_upgrade_status(upgrades, get_str(target, "childName"), uid),
            activation=_get_upgrade_status(upgrades, activation_child_name(get_str(target, "childName")), uid),
        )
        for target in get_objects(status, "frozenPlan", "targets")
    )


def _get_upgrade_status(upgrades: Mapping[str, JsonObject], name: str, uid: str) -> JsonObject:
    upgrade = upgrades.get(name, {})
    return get_object(upgrade, "status") if get_str(upgrade, "metadata", "labels", ROLLOUT_UID_KEY) == uid else {}


def _build_device_progress(
    target: JsonObject, stored: JsonObject, *, install: JsonObject, activation: JsonObject
) -> DeviceUpgradeProgress:
    """Build a target's progress from its entry in the rollout's status and from the statuses of its upgrades.

    Only a PrepareOnly rollout has a second upgrade, the `activation`. Once that reports, the step and times are its own.
    """
    status = activation or install
    transfer = get_object(install, "transferProgress")
    claims = (*get_objects(install, "managedMutationClaims"), *get_objects(activation, "managedMutationClaims"))
    return DeviceUpgradeProgress(
        name=get_str(target, "deviceName"),
        wave=get_int(target, "wave"),
        phase=get_str(stored, "phase", default="Planned"),
        reason=get_str(stored, "reason"),
        message=get_str(stored, "message") or get_str(status, "message"),
        step=get_str(status, "phase"),
        sent=get_int(transfer, "bytesTransferred"),
        size=get_int(transfer, "totalBytes") or get_int(install, "sourceSize"),
        since=get_str(stored, "lastTransitionTime"),
        times=tuple((name, at) for name in _TIMES if (at := get_str(status, name))),
        claims=tuple(get_str(claim, "stage") for claim in claims),
        abort_at=get_str(status, "abortTimerEndsAt"),
        findings=tuple(map(str, get_list(status, "comparison", "findings"))),
        obstacle=_get_obstacle(status),
    )


def _get_obstacle(status: JsonObject) -> str:
    if get_str(status, "phase") in _FAILED_STEPS:
        return get_str(status, "message")
    # Every upgrade waits a moment for its maintenance session.
    blocked = _get_condition(status, "ClaimBlocked")
    if get_str(blocked, "status") == "True" and get_str(blocked, "reason") != "MaintenancePending":
        return get_str(blocked, "message")
    return ""


def group_by_wave(devices: Iterable[DeviceUpgradeProgress]) -> dict[int, tuple[DeviceUpgradeProgress, ...]]:
    """Group devices by wave, in wave order."""
    waves: dict[int, tuple[DeviceUpgradeProgress, ...]] = {}
    for device in devices:
        waves[device.wave] = (*waves.get(device.wave, ()), device)
    return dict(sorted(waves.items()))


def wave_name(number: int) -> str:
    """Return the display name of a wave."""
    return {CANARY_WAVE: "canaries", LAST_WAVE: "last, untried"}.get(number, f"wave {number}")


def format_wave(number: int, devices: Sequence[DeviceUpgradeProgress]) -> str:
    """Summarize a wave, such as `canaries: 2 of 2 succeeded`, with counts of the other phases."""
    counted = Counter(device.phase for device in devices)
    done = counted.pop("Succeeded", 0)
    others = "".join(f", {count} {phase}" for phase, count in sorted(counted.items()))
    return f"{wave_name(number)}: {done} of {len(devices)} succeeded{others}"


def rollout_summary(rollout: JsonObject, upgrades: Mapping[str, JsonObject]) -> JsonObject:
    """Build a rollout's entry for `gitops-ctl status`: its readiness, phase, waves and devices.

    `upgrades` are the IOSXESoftwareUpgrades by name.
    """
    status = get_object(rollout, "status")
    devices = list_device_progress(rollout, upgrades)
    phase = get_str(status, "phase")
    waves = group_by_wave(devices)
    message = get_str(status, "message")

    # A rollout that has prepared its devices goes on once their activation is approved.
    is_behind = get_int(status, "observedGeneration") < get_int(rollout, "metadata", "generation")
    if phase == "Succeeded" and is_behind and get_object(rollout, "spec", "activationApproval"):
        phase = "Executing"
        message = "the manager has not taken up the approved activation yet"

    # An approval would upgrade no switch that has failed its checks. With none left, the failure is all there is to say.
    ready = _get_ready(status, phase)
    reason = _get_reason(status, phase)
    failed = [device.message for device in devices if phase == "AwaitingApproval" and _has_failed_checks(device)]
    if failed and len(failed) == len(devices):
        ready = "False"
        reason = CHECKS_FAILED
    if failed:
        message = format_list(failed, limit=3) + ("" if reason == CHECKS_FAILED else f"; {message}")

    numbers = "; ".join(format_wave(number, members) for number, members in waves.items())
    return {
        "kind": KIND,
        "namespace": get_str(rollout, "metadata", "namespace"),
        "name": get_str(rollout, "metadata", "name"),
        "ready": ready,
        "reason": reason,
        "message": "; ".join(part for part in (numbers, message) if part),
        "cause": message,
        "revision": "",
        "since": _get_since(status),
        "phase": phase,
        "targetVersion": get_str(rollout, "spec", "plan", "targetVersion"),
        "planHash": get_str(status, "frozenPlan", "hash"),
        "counts": get_object(status, "counts"),
        "control": get_object(status, "control"),
        "waves": [{"wave": number, "text": format_wave(number, members)} for number, members in waves.items()],
        "devices": [device.to_json() for device in devices],
        "down": list(_list_down_targets(status, devices)),
        "conditions": list(get_objects(status, "conditions")),
    }


def _has_failed_checks(device: DeviceUpgradeProgress) -> bool:
    """Return True if a target of a plan that is not approved yet has the result of a failed preflight."""
    return bool(device.message) and device.reason not in _ORDINARY_WAITS


def _list_down_targets(status: JsonObject, devices: Iterable[DeviceUpgradeProgress]) -> Iterator[str]:
    """Yield the targets that do not answer, and have not begun their upgrade."""
    listed = {get_str(entry, "name") for entry in get_objects(status, "downDevices")}
    for device in devices:
        is_unstarted = not device.step and device.phase in ("Blocked", "WaitingForAdmission")
        if device.reason == RolloutBlockReason.TARGET_DOWN or (is_unstarted and device.name in listed):
            yield device.name


def _get_condition(status: JsonObject, kind: str) -> JsonObject:
    return get_condition(status, kind) or {}


def _get_ready(status: JsonObject, phase: str) -> str:
    """Return a rollout's readiness: "True" if it succeeded or was cancelled, "False" if waiting cannot help.

    That is if it failed, cannot be planned, is out of date, or was stopped by a changed policy or source. Otherwise it is "Unknown".
    """
    if _get_reason(status, phase) in ("PlanningFailed", "PlanOutdated"):
        return "False"
    if any(get_str(_get_condition(status, kind), "status") == "True" for kind in _STOPPED):
        return "False"
    return _READY.get(phase, "Unknown")


def _get_reason(status: JsonObject, phase: str) -> str:
    """Return the reason to show for a rollout: its phase, or `Planning` if it has none.

    If it is Paused, Failed or has no phase, the more specific reason of a condition is preferred.
    """
    resume = _get_condition(status, "CanaryResumeRequired")
    if phase == "Paused" and get_str(resume, "status") == "True":
        return get_str(resume, "reason")
    reason = get_str(_get_condition(status, "Ready"), "reason")
    return reason if reason and phase in ("Paused", "Failed", "") else phase or "Planning"


def _get_since(status: JsonObject) -> str:
    times = (get_str(_get_condition(status, kind), "lastTransitionTime") for kind in ("Progressing", "Ready"))
    return next(filter(None, times), "")


def detail_lines(summary: JsonObject) -> Iterator[str]:
    """Yield the lines below the `status` table that list a rollout's devices by wave.

    There are none if it has succeeded or was cancelled.
    """
    if get_str(summary, "phase") in ("Succeeded", "Cancelled"):
        return
    for wave in get_objects(summary, "waves"):
        yield f"  {get_str(wave, 'text')}"
        for device in get_objects(summary, "devices"):
            if device.get("wave") == wave.get("wave"):
                yield f"    {format_device(device)}".rstrip()


def format_device(device: JsonObject) -> str:
    """Format a device, such as `edge-1  Running  Transferring  312 MiB of 1.2 GiB (26 %)`."""
    transfer = _format_transfer(device)
    phase, reason, step = (get_str(device, name) for name in ("phase", "reason", "step"))
    cells = [f"{get_str(device, 'device'):<16}", f"{phase:<20}"]
    cells += [step] if step not in ("", phase) else []
    cells += [transfer] if transfer and phase not in ("Succeeded", "Cancelled") else []
    cells += [reason] if reason not in ("", phase, step) else []
    message = get_str(device, "message") if phase in ("Blocked", "Failed", "Soaking") else ""
    return " ".join(cells) + (f": {message}" if message else "") + _describe_timer(device)


def describe_device(device: JsonObject) -> str:
    """Say in plain words what happens on a device. Return "" while it only waits for its turn."""
    phase, reason, step, message = (get_str(device, name) for name in ("phase", "reason", "step", "message"))
    if reason == "DeviceRetired":
        return "retired or replaced, and no longer part of this upgrade"

    # The step is the worker's, and the phase the rollout's. The first match wins. A device that has failed or soaks
    # has done its work, so its waits and its progress no longer matter.
    text = _STEPS.get(step, "")
    if step in _FAILED_STEPS or phase == "Failed":
        text = f"{step or phase}: {get_str(device, 'obstacle') or message}"
    elif phase == "Soaking":
        text += ", and is being watched" if step == "Succeeded" else ""
    # Each device is Blocked like this after its upgrade, so it is added to the step, and is not an obstacle.
    elif reason == HEALTH_WAIT:
        text += f"; waits for a healthy reading ({message})"
    # A cancellation does not stop a step that is under way, so that step is shown.
    elif phase == "Cancelled":
        text = text or "cancelled"
    # Waiting for its turn or its window is ordinary, and is not named. Other waits may need a person.
    elif _has_unusual_wait(device) or reason == RolloutBlockReason.TARGET_DOWN:
        text = f"waits ({reason}): {message}"
    elif obstacle := get_str(device, "obstacle"):
        text = f"waits: {obstacle}"
    elif step == "Transferring" and (transfer := _format_transfer(device)):
        text += f": {transfer}"
    elif findings := get_list(device, "findings"):
        text += f": {'; '.join(map(str, findings))}"

    # Whatever the step, the device returns to its old version when its abort timer ends.
    return text + _describe_timer(device)


def is_held_by_budget(device: JsonObject) -> bool:
    """Return True if a device has its turn, but may not reload, for example because another one has gone down since."""
    return get_str(device, "reason") == RolloutBlockReason.UNAVAILABLE_BUDGET


def _has_unusual_wait(device: JsonObject) -> bool:
    if is_held_by_budget(device):
        return get_str(device, "step") != "Transferring"  # the copy goes on
    is_waiting = get_str(device, "phase") in ("Blocked", "Planned", "Cancelling")
    return is_waiting and bool(get_str(device, "message")) and get_str(device, "reason") not in _ORDINARY_WAITS


def _format_transfer(device: JsonObject) -> str:
    sent = get_int(device, "bytesTransferred")
    size = get_int(device, "totalBytes")
    if sent and size:
        return f"{format_bytes(sent)} of {format_bytes(size)} ({100 * sent // size} %)"
    return format_bytes(sent) if sent else ""


def _describe_timer(device: JsonObject) -> str:
    end = get_str(device, "abortTimerEndsAt")
    return f"; not committed, and its abort timer ends at {end}" if end else ""
