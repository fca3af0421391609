"""Takes a DeviceOperation from its request to its deletion.

The phase `Running` is stored, on the version that was read, before the device is contacted. A reconcile that finds it
stored has lost the result, and does not send the command again.
"""

import math
from typing import Final

import structlog

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.device_operation import START_WITHIN_S, DeviceOperation
from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.core.conditions import Condition, merge_conditions, truncate
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.diagnostics.model import DiagnosticState
from gitops_ctl.devices.diagnostics.worker.dependencies import DiagnosticsDependencies
from gitops_ctl.devices.diagnostics.worker.execution import (
    PreparedCommand,
    prepare_command,
    read_history,
    read_transcript,
    send_command,
)
from gitops_ctl.devices.drivers.diagnostics import DIAGNOSTICS
from gitops_ctl.devices.drivers.registry import load_capability, supports
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.worker.device_context import DeviceContext
from gitops_ctl.kube.resources import DEVICE_OPERATION
from gitops_ctl.kube.runtime.status import Precondition, patch_status

log = structlog.get_logger(__name__)

_POLL_S: Final = 2.0
_MAX_MESSAGE: Final = 1000


class OperationReconciler:
    """Reconciles DeviceOperations. It runs one command at a time on a device, which has few terminal lines."""

    def __init__(self, deps: DiagnosticsDependencies) -> None:
        self._deps = deps
        self._client = deps.devices.deps.client
        self._busy: set[str] = set()

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Run a DeviceOperation that has not ended, and delete one whose time to live is over.

        Return the seconds until the next reconcile, or None if there is nothing left to do.
        """
        if not self._deps.devices.is_ready:
            return _POLL_S
        if (obj := await self._client.find(DEVICE_OPERATION.path(*key))) is None:
            return None
        operation = parse(DeviceOperation, obj)
        if operation.status.completion_time is None:
            operation = parse(DeviceOperation, await self._advance(obj, operation))
        ended = operation.status.completion_time
        ttl_s = operation.spec.ttl_seconds_after_finished
        if ended is None or not ttl_s:
            return _POLL_S if ended is None else None
        if (left_s := ttl_s - self._measure_age_s(ended)) > 0:
            return left_s
        await self._client.delete(DEVICE_OPERATION.path(*key), uid=operation.metadata.uid)
        return None

    async def _advance(self, obj: JsonObject, operation: DeviceOperation) -> JsonObject:
        name = operation.spec.device_ref.name
        if operation.status.phase == "Running":
            message = "the worker lost the result, for example in a restart; the command may have run"
            return await self._store(obj, DiagnosticState("Failed", "CommandInterrupted", message))
        if self._measure_age_s(operation.metadata.creation_timestamp or "") > START_WITHIN_S:
            cause = operation.status.message or "no worker was running"
            message = f"the command was not sent within {START_WITHIN_S} s: {cause}"
            return await self._store(obj, DiagnosticState("Failed", "RequestExpired", message))
        if operation.spec.operation.kind == "Transcript":
            return await self._store(obj, await read_transcript(self._deps, name, operation.spec.operation.commands[0]))
        if operation.spec.operation.kind == "History":
            obj = await self._store(obj, DiagnosticState("Running", "CommandRunning"))
            return await self._store(obj, await read_history(self._deps, operation.spec.operation))
        return await self._run_command(obj, operation)

    async def _run_command(self, obj: JsonObject, operation: DeviceOperation) -> JsonObject:
        name = operation.spec.device_ref.name
        if name in self._busy:
            return await self._store(obj, DiagnosticState("Pending", "DeviceBusy", "another command is running"))
        self._busy.add(name)
        try:
            prepared = await self._prepare(operation)
            if isinstance(prepared, DiagnosticState):
                return await self._store(obj, prepared)
            obj = await self._store(obj, DiagnosticState("Running", "CommandRunning"))
            return await self._store(obj, await send_command(self._deps, prepared))
        finally:
            self._busy.discard(name)

    async def _prepare(self, operation: DeviceOperation) -> PreparedCommand | DiagnosticState:
        """Return an operation's command, checked and ready to send, or a Failed or Pending state that says why not."""
        key = NamespacedName(operation.metadata.namespace, operation.spec.device_ref.name)
        context = self._deps.devices.find_context(key)
        if context is None or (device := context.device) is None or device.deleting or device.retired is not None:
            message = f"CiscoDevice {key} does not exist, or is retired or released"
            return DiagnosticState("Failed", "DeviceNotFound", message)
        if not supports(device.driver, DIAGNOSTICS.name):
            return DiagnosticState("Failed", "CommandNotAllowed", f"driver {device.driver} runs no commands")
        driver = load_capability(device.driver, DIAGNOSTICS)
        try:
            command = driver.parse_command(operation.spec.operation.commands[0])
        except Refused as error:
            return DiagnosticState("Failed", "CommandNotAllowed", f"{error.message}; {error.hint}")
        if holder := _find_holder(context, device):
            return DiagnosticState("Pending", "DeviceBusy", holder)
        try:
            return await prepare_command(self._deps, context, device, driver, command)
        except GitopsError as error:
            return DiagnosticState("Failed", "CredentialsUnusable", error.message)

    async def _store(self, obj: JsonObject, state: DiagnosticState) -> JsonObject:
        """Write a state to the operation's status unless its phase and message are unchanged, and return the object.

        It is also logged, and gets an Event once it has ended, unless it is Pending or a history query.
        """
        old = get_object(obj, "status")
        now = self._client.clock.wall()
        message = truncate(state.message, limit=_MAX_MESSAGE)
        if (get_str(old, "phase"), get_str(old, "message")) == (state.phase, message):
            return obj
        ready = Condition("Ready", "True" if state.phase == "Succeeded" else "False", state.reason, message)
        status: dict[str, JsonValue] = {"phase": state.phase, "message": message, "observedGeneration": 1}
        status["conditions"] = merge_conditions(old, desired=[ready], generation=1, now=now)
        if state.phase != "Pending":
            status["completionTime" if state.has_ended else "startTime"] = to_rfc3339(now)
        if state.output is not None:
            status["outputs"] = [state.output.to_dict()]
        metadata = get_object(obj, "metadata")
        # A label that is added while the command runs must not cost its output.
        read = Precondition(get_str(metadata, "uid"), None) if state.output is not None else obj
        path = DEVICE_OPERATION.path(get_str(metadata, "namespace"), get_str(metadata, "name"))
        stored = await patch_status(self._client, path, read, status, manager=FIELD_MANAGER_DEVICE_WORKER)
        if state.phase != "Pending" and get_str(obj, "spec", "operation", "kind") != "History":
            self._log_and_emit(stored, state)
        return stored

    def _log_and_emit(self, obj: JsonObject, state: DiagnosticState) -> None:
        """Log who ran which command, and emit an Event if it has ended. Neither includes the output.

        The log keeps this record after the object is deleted.
        """
        operation = parse(DeviceOperation, obj)
        spec = operation.spec
        name = operation.metadata.name
        device = spec.device_ref.name
        user = spec.requested_by
        command = spec.operation.commands[0]
        log.info("diagnostic command", operation=name, device=device, user=user, command=command, reason=state.reason)
        if state.has_ended:
            self._deps.events.emit(
                obj,
                type="Normal" if state.phase == "Succeeded" else "Warning",
                reason=state.reason,
                action="Diagnose",
                note=f"{user} asked {device} for `{command}`",
            )

    def _measure_age_s(self, timestamp: str) -> float:
        return (self._client.clock.wall() - from_rfc3339(timestamp)).total_seconds()


def _find_holder(context: DeviceContext, device: Device) -> str:
    """Return a message if a software upgrade or a configuration write is changing the device, otherwise ""."""
    if device.session is not None and device.session.phase != "Settled":
        return f"software upgrade {device.session.operation.name} holds the device"
    return "its configuration is being written" if context.written_until_s == math.inf else ""
