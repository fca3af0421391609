"""Make a refused status write visible on its object, for every kind and every writer (docs/explanation/manager.md).

The stored status is kept, except that Ready becomes False and a phase that says "healthy" is withdrawn. The writer still
gets the error, so nothing that waits for the record goes ahead. Its next accepted status replaces the condition.
"""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from typing import Any, Final

import msgspec

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP, GROUP, ICHOR_GROUP, OPS_GROUP, WORKER_GROUP
from gitops_ctl.core.canonical import digest_lines
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import Condition, get_condition, merge_conditions
from gitops_ctl.core.errors import Forbidden, GitopsError, InternalError
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.core.system.imports import DeferredLogger
from gitops_ctl.kube.apply_body import escape_for_yaml
from gitops_ctl.kube.errors import FieldConflict, ServerRefused, StatusRefused
from gitops_ctl.kube.event_body import EventText, build_event, get_events_path
from gitops_ctl.kube.request import APPLY, JSON_PATCH, MERGE_PATCH, ApiRequest, HttpTransport, parse_resource
from gitops_ctl.kube.resources import UPGRADE

STATUS_LIMIT_BYTES: Final = 512 * 1024
"""Maximum size of an applied status. A larger one has an unbounded list."""

REPORT_GAP_S: Final = 2.0
"""Minimum time between reports on one object. Two writers could otherwise set and clear the condition nonstop."""

_REASON: Final = ErrorCode.STATUS_REFUSED.reason
_OWN_PREFIXES: Final = tuple(
    f"/apis/{group}/" for group in (GROUP, CISCO_GROUP, CONFIG_GROUP, OPS_GROUP, ICHOR_GROUP, WORKER_GROUP)
)
_WITHDRAWN_PHASES: Final = {"InSync": "Pending", "Ready": "Error"}
"""The phases to replace after a refusal. They only summarize conditions; other phases are state, and stay."""

log = DeferredLogger(__name__)


def is_own_status_write(request: ApiRequest) -> bool:
    """Return True if the request writes the status of one of gitops-ctl's own kinds, without impersonation.

    A dry run and a JSON patch do not count.
    """
    return (
        request.path.startswith(_OWN_PREFIXES)
        and parse_resource(request.path).endswith("/status")
        and request.verb != "dry-run"
        and request.content_type != JSON_PATCH  # its failed `test` looks like a refusal
        and request.account is None
    )


class StatusWriteGuard:
    """Sends the status writes of one client, and reports a refused one on its object, by an Event and in Ready."""

    def __init__(self) -> None:
        self._reported_s: dict[str, float] = {}

    async def perform(self, transport: HttpTransport, request: ApiRequest, *, manager: str) -> bytes:
        """Send a status write by the field manager `manager`, and return the response body.

        If it is refused, that is reported on the object, at most once per `REPORT_GAP_S`, before the error is raised.

        Raises:
            StatusRefused: the schema or an admission policy does not allow the status.
            InternalError: an applied status exceeds `STATUS_LIMIT_BYTES`.
            GitopsError: as for any request.
        """
        try:
            _require_bounded(request)
            return await transport.perform(request)
        except (ServerRefused, FieldConflict, Forbidden, InternalError) as error:
            log.warning("status refused", request=request.subject, error=error.message)
            if self._claim_report(request.path, now_s=transport.clock.boot_s()):
                with suppress(GitopsError):
                    await _report(transport, request, error, manager=manager)
            if isinstance(error, ServerRefused):
                raise StatusRefused(
                    error.message, status=error.status, fields=error.fields, subject=error.subject
                ) from error
            raise

    def _claim_report(self, path: str, *, now_s: float) -> bool:
        self._reported_s = {key: at_s for key, at_s in self._reported_s.items() if now_s - at_s < REPORT_GAP_S}
        is_due = path not in self._reported_s
        self._reported_s.setdefault(path, now_s)
        return is_due


def _require_bounded(request: ApiRequest) -> None:
    if request.content_type == APPLY and (size := len(request.body or b"")) > STATUS_LIMIT_BYTES:
        message = f"a status of {size} bytes is over the limit of {STATUS_LIMIT_BYTES}"
        raise InternalError(message, subject=request.subject)


async def _report(transport: HttpTransport, request: ApiRequest, error: GitopsError, *, manager: str) -> None:
    """Report a refused status write on its object with a Warning Event, unless the object has been replaced.

    Ready is also set to False if this writer maintains the conditions and the error is not Forbidden.
    """
    sent = _decode(request.body or b"")
    live = _decode(await transport.perform(ApiRequest("get", "GET", request.path.removesuffix("/status"))))
    uid = get_str(live, "metadata", "uid")
    now = transport.clock.wall()
    if get_str(sent, "metadata", "uid", default=uid) != uid:
        return
    message = f"the status is out of date, because the update by {manager} was refused: {error.message}"
    owned = _get_owned_fields(live, manager=manager, operation="Apply" if request.content_type == APPLY else "Update")
    # Another writer's conditions are off limits: its next apply would conflict, and admission denies it.
    # The worker of an upgrade sets them only in a step, so the retry of any other patch would not restore them.
    restores_conditions = "f:conditions" in owned and get_str(live, "kind") != UPGRADE.gvk.kind
    writes_conditions = "conditions" in get_object(sent, "status") or restores_conditions
    if writes_conditions and not isinstance(error, Forbidden) and (change := _plan_fallback(live, message, now=now)):
        with suppress(GitopsError):
            await transport.perform(_build_request(request, live, change, owned=owned))
    # The name repeats, so a retry adds no second Event until the first has expired.
    suffix = digest_lines([uid, manager, error.reason, *getattr(error, "fields", ())])[-16:]
    text = EventText("Warning", _REASON, "WriteStatus", message)
    event = build_event(live, text, suffix=suffix, controller=f"{GROUP}/status", instance=manager, now=now)
    body = msgspec.json.encode(event)
    await transport.perform(ApiRequest("create", "POST", get_events_path(event), body=body, idempotent=False))


def _plan_fallback(live: JsonObject, message: str, *, now: datetime) -> JsonObject:
    """Return the status fields that report a refused write: Ready as False, and a replacement for a healthy phase.

    The result is empty if the live status already says so.
    """
    status = get_object(live, "status")
    generation = get_int(live, "metadata", "generation")
    ready = get_condition(status, "Ready") or EMPTY
    change: dict[str, JsonValue] = {}
    if (get_str(ready, "reason"), get_int(ready, "observedGeneration")) != (_REASON, generation):
        refusal = Condition("Ready", "False", _REASON, message)
        others = [item for item in get_objects(status, "conditions") if item is not ready]
        change["conditions"] = [*others, *merge_conditions(status, desired=[refusal], generation=generation, now=now)]
    if phase := _WITHDRAWN_PHASES.get(get_str(status, "phase")):
        change["phase"] = phase
    return change


def _build_request(refused: ApiRequest, live: JsonObject, change: JsonObject, *, owned: JsonObject) -> ApiRequest:
    """Build the status write that stores `change` in place of the refused write.

    It has the same field manager and operation, so the writer's next accepted status replaces it.
    """
    names = ("name", "namespace", "uid", "resourceVersion")
    metadata = {name: value for name in names if (value := get_str(live, "metadata", name))}
    if refused.content_type != APPLY:
        body = msgspec.json.encode({"metadata": metadata, "status": change})
        return replace(refused, verb="patch", method="PATCH", content_type=MERGE_PATCH, body=body)
    # An apply removes every field of its manager that it omits.
    status = {**_select_owned(get_object(live, "status"), owned), **change}
    obj = {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": metadata, "status": status}
    return replace(refused, body=escape_for_yaml(msgspec.json.encode(obj)))


def _get_owned_fields(live: JsonObject, *, manager: str, operation: str) -> JsonObject:
    for entry in get_objects(live, "metadata", "managedFields"):
        if [entry.get(name) for name in ("manager", "operation", "subresource")] == [manager, operation, "status"]:
            return get_object(entry, "fieldsV1", "f:status")
    return EMPTY


def _select_owned(stored: JsonObject, owned: JsonObject) -> JsonObject:
    """Return the part of `stored` that the `fieldsV1` tree `owned` covers. Lists and atomic objects are taken whole."""
    selected: dict[str, JsonValue] = {}
    for name, value in stored.items():
        if f"f:{name}" in owned:
            inner = get_object(owned, f"f:{name}")
            selected[name] = _select_owned(value, inner) if inner and isinstance(value, Mapping) else value
    return selected


def _decode(data: bytes) -> JsonObject:
    try:
        return msgspec.json.decode(data, type=dict[str, Any])
    except msgspec.MsgspecError as error:
        raise InternalError("the body is not a JSON object") from error
