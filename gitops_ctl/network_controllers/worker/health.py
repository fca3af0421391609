"""The worker's loops that probe a controller, read its inventory, and write both to the NetworkController's status."""

from collections.abc import Callable, Iterator
from typing import Final

import structlog

from gitops_ctl import __version__
from gitops_ctl.api.cisco.network_controller import ControllerCondition, ControllerReason
from gitops_ctl.core.conditions import Condition, get_condition, is_true, merge_conditions
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.resources import NETWORK_CONTROLLER
from gitops_ctl.kube.runtime.events import EventKind
from gitops_ctl.kube.runtime.status import build_status_patch, replace_status
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.base import AdoptingAdapter
from gitops_ctl.network_controllers.adapters.model import ControllerHealth, ControllerInventory
from gitops_ctl.network_controllers.worker.client import translate_adapter_errors
from gitops_ctl.network_controllers.worker.dependencies import ControllerWorkerDependencies
from gitops_ctl.network_controllers.worker.status import clean_text
from gitops_ctl.network_controllers.worker.store import FIELD_MANAGER, find_current_controller

INVENTORY_INTERVAL_S: Final = 300.0
_PUBLISH_RETRY_S: Final = 1.0
_LOGIN_REASONS: Final = ("AuthenticationFailed", "InvalidCredentials")
_ERROR_REASONS: Final = (*_LOGIN_REASONS, "CertificateRefused", ControllerReason.INVALID_SPEC)
"""Failures that last until someone acts."""

log = structlog.get_logger(__name__)


class ControllerMonitor:
    """Probes a controller's health and reads its inventory periodically, and writes both to its status.

    Attributes:
        health: the result of the last successful probe.
        tasks: the loops, which the worker runs.
    """

    def __init__(self, deps: ControllerWorkerDependencies, *, on_recovery: Callable[[], None]) -> None:
        """Create the monitor. `on_recovery` is called when a probe succeeds after a failure."""
        self.health = ControllerHealth()
        self._deps = deps
        self._on_recovery = on_recovery
        self._times: dict[str, str] = {}
        self._probe_error: ControllerError | None = None
        self._inventory_error: ControllerError | None = None
        self._capabilities: dict[str, tuple[bool, str]] = {}
        self._prober = PeriodicTask("health", self.probe, clock=deps.clock)
        self._lister = PeriodicTask("inventory", self.refresh_inventory, clock=deps.clock)
        self._publisher = PeriodicTask("status", self.publish, clock=deps.clock, retry_s=_PUBLISH_RETRY_S)
        self.tasks = (self._publisher,) if find_spec_problem(deps) else (self._prober, self._lister, self._publisher)

    def request_probe(self) -> None:
        self._prober.trigger()

    def request_publish(self) -> None:
        self._publisher.trigger()

    async def probe(self) -> float:
        """Probe the controller and return the seconds until the next probe."""
        deps = self._deps
        was_healthy = self._is_healthy()
        had_failed = self._probe_error is not None
        try:
            with translate_adapter_errors("probe the controller"):
                self.health = ControllerHealth(
                    *(clean_text(text, 128) for text in await deps.adapter.probe(deps.client))
                )
            self._times["lastSuccessfulConnectionTime"] = to_rfc3339(deps.clock.wall())
            deps.adapter.require_release(self.health.controller_version)
            self._probe_error = None
        except ControllerError as error:
            self._probe_error = error
        self._times["lastAttemptTime"] = to_rfc3339(deps.clock.wall())
        self._capabilities["health"] = (self._is_healthy(), self._probe_error.message if self._probe_error else "")
        deps.metrics.up.set(self._is_healthy())
        if self._is_healthy() != was_healthy or self._inventory_error:
            self._lister.trigger()
        if had_failed and self._is_healthy():
            self._on_recovery()
        self._publisher.trigger()
        return to_seconds(deps.controller.spec.connection.health_check_interval)

    async def refresh_inventory(self) -> float:
        """Read the inventory, adopt its devices if that is enabled, and return the seconds until the next refresh.

        Nothing is read unless the last health probe succeeded.
        """
        deps = self._deps
        inventory = None
        if not self._is_healthy():
            self._inventory_error = None
        else:
            try:
                with translate_adapter_errors("read the inventory"):
                    inventory = await deps.adapter.read_inventory(deps.client)
                inventory = inventory._replace(read_s=deps.clock.wall().timestamp())
                self._inventory_error = None
            except ControllerError as error:
                self._inventory_error = error
        failure = self._inventory_error.message if self._inventory_error else "waiting for a successful health probe"
        self._capabilities["inventory"] = (True, inventory.summary) if inventory else (False, failure)
        if isinstance(deps.adapter, AdoptingAdapter):
            self._capabilities["device-adoption"] = await self._adopt(deps.adapter, inventory)
        self._publisher.trigger()
        return INVENTORY_INTERVAL_S * (0.9 + 0.2 * deps.kube.draw())

    async def _adopt(self, adapter: AdoptingAdapter, inventory: ControllerInventory | None) -> tuple[bool, str]:
        deps = self._deps
        if not deps.controller.spec.adopts_devices:
            return False, "spec.deviceAdoption.enabled is not set"
        if inventory is None:
            return False, "waiting for a complete inventory"
        try:
            live = await find_current_controller(deps.kube, deps.controller.metadata)
            if live is None or is_terminating(live):
                return False, "the NetworkController has changed"
            return True, await adapter.adopt_devices(deps.kube, live, inventory)
        except GitopsError as error:
            return False, f"cannot adopt devices: {error.reason}"

    async def publish(self) -> None:
        """Write the NetworkController's status if it has changed, and emit an Event if Ready has a new reason.

        The manager's fields and conditions are kept. Nothing is written before the first result, while the manager
        reports the worker as unavailable, or if the NetworkController has changed or is being deleted.
        """
        deps = self._deps
        live = await find_current_controller(deps.kube, deps.controller.metadata)
        has_result = bool(self._times) or bool(find_spec_problem(deps))
        if live is None or is_terminating(live) or not has_result:
            return
        previous = get_object(live, "status")
        # Until the manager has seen the Pod ready, it would overwrite the result.
        if get_str(get_condition(previous, ControllerCondition.WORKER_AVAILABLE) or {}, "status") == "False":
            return
        status = self._build_status(previous)
        if build_status_patch(previous, status) is None:
            return
        await replace_status(deps.kube, NETWORK_CONTROLLER, live, status, manager=FIELD_MANAGER)
        before, ready = (get_condition(item, ControllerCondition.READY) or {} for item in (previous, status))
        if (reason := get_str(ready, "reason")) != get_str(before, "reason"):
            log.info("controller changed state", phase=status["phase"], reason=reason)
            kind: EventKind = "Normal" if is_true(status, ControllerCondition.READY) else "Warning"
            deps.events.emit(live, type=kind, reason=reason, action="Probe", note=get_str(ready, "message"))

    def _is_healthy(self) -> bool:
        return bool(self._times) and self._probe_error is None

    def _build_status(self, previous: JsonObject) -> JsonObject:
        deps = self._deps
        own = list(self._list_conditions())
        generation = deps.controller.metadata.generation
        ready = own[0]
        kept = [item for item in get_objects(previous, "conditions") if item.get("type") not in {c.type for c in own}]
        merged = merge_conditions(previous, desired=own, generation=generation, now=deps.clock.wall())
        conditions: list[JsonObject] = [*kept, *merged]
        conditions.sort(key=lambda item: get_str(item, "type"))
        capabilities: list[JsonValue] = [
            {"name": name, "supported": is_supported, "message": clean_text(message, 512)}
            for name, (is_supported, message) in sorted(self._capabilities.items())
        ]
        return {
            **previous,
            **self._times,
            "phase": "Ready" if ready.status == "True" else "Error" if ready.reason in _ERROR_REASONS else "Degraded",
            "observedGeneration": generation,
            "controllerVersion": self.health.controller_version or get_str(previous, "controllerVersion"),
            "apiVersion": self.health.api_version or get_str(previous, "apiVersion"),
            "workerRelease": __version__,
            "capabilities": capabilities,
            "conditions": conditions,
        }

    def _list_conditions(self) -> Iterator[Condition]:
        """Yield the condition Ready and then, unless the spec is invalid, Authenticated and APICompatible."""
        if problem := find_spec_problem(self._deps):
            yield Condition(ControllerCondition.READY, "False", ControllerReason.INVALID_SPEC, problem)
            return
        error = self._probe_error or self._inventory_error
        if error is None:
            yield Condition(ControllerCondition.READY, "True", ControllerReason.CONNECTED, "the controller answers")
        else:
            yield Condition(ControllerCondition.READY, "False", error.reason, clean_text(error.message))
        if error is not None and error.reason in _LOGIN_REASONS:
            yield Condition(ControllerCondition.AUTHENTICATED, "False", error.reason)
        elif self._probe_error is None or self._deps.client.has_session:
            yield Condition(ControllerCondition.AUTHENTICATED, "True", ControllerReason.LOGIN_SUCCEEDED)
        else:
            yield Condition(ControllerCondition.AUTHENTICATED, "Unknown", self._probe_error.reason)
        if self._probe_error is None:
            yield Condition(ControllerCondition.API_COMPATIBLE, "True", ControllerReason.CONNECTED)
        else:
            is_known = self._probe_error.reason in (
                "ManageAPIUnavailable",
                "UnsupportedRelease",
                "ReplyInvalid",
                "RequestRefused",
                "Forbidden",
            )
            yield Condition(
                ControllerCondition.API_COMPATIBLE, "False" if is_known else "Unknown", self._probe_error.reason
            )


def find_spec_problem(deps: ControllerWorkerDependencies) -> str:
    """Return why the adapter cannot serve the NetworkController, or an empty string if it can.

    While there is such a problem, the worker sends no request.
    """
    spec = deps.controller.spec
    name = deps.descriptor.display_name
    if spec.adopts_devices and not isinstance(deps.adapter, AdoptingAdapter):
        return f"the {name} adapter cannot adopt devices; remove spec.deviceAdoption"
    if spec.preferred_api_version not in (None, *deps.adapter.api_versions):
        return f"spec.preferredAPIVersion must be {' or '.join(deps.adapter.api_versions)} for {name}"
    return ""
