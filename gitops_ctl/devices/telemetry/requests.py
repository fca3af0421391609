"""Turns the spec of an IOSXETelemetry into gNMI requests, and checks it for `gitops-ctl check`. No I/O."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_objects, get_str
from gitops_ctl.devices.access.gnmi.model import GnmiPath, SubscriptionRequest, parse_path
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.shape import ObjectDiagnostic

_DEFAULT_INTERVAL_S: Final = 30.0
_MAX_INTERVAL_S: Final = 3600
_PATH_HINT: Final = "write a path of operational data, such as /interfaces/interface/state/counters"


def plan_requests(obj: JsonObject) -> dict[str, SubscriptionRequest]:
    """Return the request of each subscription, by a name for messages.

    Raises:
        Refused: a path or an interval is not valid. The subject is its JSON pointer.
    """
    requests = {}
    for index, subscription in enumerate(get_objects(obj, "spec", "subscriptions")):
        pointer = f"/spec/subscriptions/{index}"
        texts = map(str, get_list(subscription, "paths"))
        paths = tuple(_read_path(text, f"{pointer}/paths/{number}") for number, text in enumerate(texts))
        interval_s = _read_interval(subscription.get("sampleInterval"), f"{pointer}/sampleInterval")
        name = " ".join(filter(None, (f"subscriptions[{index}]", get_str(subscription, "name"))))
        requests[name] = SubscriptionRequest(paths, interval_s, get_str(subscription, "origin"))
    return requests


def check_telemetry(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield the error of an IOSXETelemetry that the worker would refuse."""
    try:
        plan_requests(document.tree)
    except Refused as error:
        yield ObjectDiagnostic(error.code, error.message, error.subject, error.hint)


def _read_path(text: str, pointer: str) -> GnmiPath:
    try:
        path = parse_path(text)
    except ValueError as error:
        raise Refused(f"{text!r}: {error}", code=ErrorCode.SCHEMA, subject=pointer, hint=_PATH_HINT) from None
    if path[0].local_name == "native":
        message = f"{text!r} is configuration, which has secrets and must not become metrics"
        raise Refused(message, code=ErrorCode.SCHEMA, subject=pointer, hint=_PATH_HINT)
    return path


def _read_interval(value: JsonValue, pointer: str) -> float:
    if value is None:
        return _DEFAULT_INTERVAL_S
    try:
        seconds = value / 1e9 if isinstance(value, int) else to_seconds(str(value))
    except ValueError:
        seconds = 0
    if not 1 <= seconds <= _MAX_INTERVAL_S:
        message = f"sampleInterval {value} is not a duration from 1s to 1h"
        hint = "write it with a unit, such as 30s; a plain number counts nanoseconds"
        raise Refused(message, code=ErrorCode.SCHEMA, subject=pointer, hint=hint)
    return seconds
