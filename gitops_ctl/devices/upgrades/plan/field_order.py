"""Puts a rollout's plan in hash order.

The input is the plan as the API server stores it, with defaults. Fields follow a declared order, lists are unchanged,
and only maps are sorted. An empty field is omitted unless absent and zero mean different things.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339

_Encode = Callable[[JsonValue], JsonValue]


@dataclass(frozen=True, slots=True)
class _Field:
    """A hashed field and its encoder.

    Attributes:
        keeps_zero: include it even if it is zero, false or empty.
        absent: the value to use if it is missing; None omits it.
    """

    name: str
    encode: _Encode
    keeps_zero: bool = False
    absent: JsonValue = None


def order_plan(plan: JsonObject) -> JsonObject:
    """Return the hashed fields of `spec.plan`, in hash order.

    Raises:
        ValueError: a timestamp is not RFC 3339, which the API server does not allow.
    """
    return _object(_PLAN)(plan)


def order_intent(plan: JsonObject) -> JsonObject:
    """Return the hashed fields of `spec.plan` in hash order, without the requester and the request time."""
    return {name: value for name, value in order_plan(plan).items() if name not in _IDENTITY}


def _unchanged(value: JsonValue) -> JsonValue:
    return value


def _time(value: JsonValue) -> JsonValue:
    return to_rfc3339(from_rfc3339(value)) if isinstance(value, str) else value


def _sorted_map(value: JsonValue) -> JsonValue:
    return dict(sorted(value.items())) if isinstance(value, Mapping) else value


def _object(fields: tuple[_Field, ...]) -> Callable[[JsonValue], JsonObject]:
    def encode(value: JsonValue) -> JsonObject:
        obj = value if isinstance(value, Mapping) else EMPTY
        return dict(_encode_fields(obj, fields))

    return encode


def _encode_fields(obj: JsonObject, fields: tuple[_Field, ...]) -> Iterator[tuple[str, JsonValue]]:
    for field in fields:
        stored = obj.get(field.name)
        value = field.absent if stored is None else field.encode(stored)
        if value is not None and (field.keeps_zero or value):
            yield field.name, value


def _list_of(fields: tuple[_Field, ...]) -> _Encode:
    encode = _object(fields)

    def listed(value: JsonValue) -> JsonValue:
        return [encode(item) for item in value] if isinstance(value, (list, tuple)) else []

    return listed


def _plain(*names: str) -> tuple[_Field, ...]:
    return tuple(_Field(name, _unchanged) for name in names)


def _pointer(name: str, encode: _Encode = _unchanged) -> _Field:
    return _Field(name, encode, keeps_zero=True)


def _required_object(name: str, *fields: _Field) -> _Field:
    """Declare an object field that is included even when empty."""
    encode = _object(fields)
    return _Field(name, encode, keeps_zero=True, absent=encode({}))


_IDENTITY: Final = frozenset({"requestedBy", "requestedAt"})
_SELECTOR: Final = (
    _Field("matchLabels", _sorted_map),
    _Field("matchExpressions", _list_of(_plain("key", "operator", "values"))),
)
_SOURCE: Final = (
    _pointer("catalystCenter"),
    *_plain("name"),
    _pointer("deviceSelector", _object(_SELECTOR)),
    _Field("priority", _unchanged, keeps_zero=True, absent=0),
    *_plain("url"),
    _pointer("urlSecretRef", _object(_plain("name"))),
    *_plain("localPath", "localPathSHA256"),
    _pointer("deviceFile", _object(_plain("path", "sha256"))),
    *_plain("stored"),
)
_NETWORK: Final = (
    _Field("enabled", _unchanged, keeps_zero=True, absent=False),
    *_plain(
        "requireCompleteEvidence",
        "requiredInterfaces",
        "requiredNeighbors",
        "requireInterfacesUp",
        "requireNeighborsFull",
    ),
    _pointer("minimumHeadroomPercent"),
)
_WINDOW: Final = (_pointer("notBefore", _time), _pointer("notAfter", _time))
_COMPARISON: Final = (_pointer("enabled"), *_plain("convergenceSeconds", "ignore"))
_DRAIN: Final = _plain("namespaces", "timeoutSeconds", "maxPods", "maxTerminationGraceSeconds")
_BUDGET: Final = _plain("topologyKey", "maxConcurrentTransfers", "maxUnavailable")
_PLAN: Final = (
    *_plain("requestedBy"),
    _Field("requestedAt", _time),
    _required_object(
        "targets", _required_object("selector", *_SELECTOR), *_plain("allowAll", "maxTargets", "device", "devices")
    ),
    _required_object("image", *_plain("sha256", "imageFamily"), _Field("sources", _list_of(_SOURCE))),
    *_plain("targetVersion", "strategy"),
    _pointer("rollbackOnFailure"),
    *_plain("installTimeoutSeconds", "rebootTimeoutSeconds"),
    _pointer("maintenanceWindow", _object(_WINDOW)),
    _pointer("activationWindow", _object((*_WINDOW, *_plain("repeat", "timeZone")))),
    _Field("canaries", _list_of(_plain("name", "devices"))),
    *_plain("untried"),
    _pointer("pauseAfterCanary"),
    _required_object(
        "budgets",
        *_plain("maxConcurrentTransfers", "maxUnavailable"),
        _Field("domains", _list_of(_BUDGET)),
        *_plain("keepRedundantApart", "inWaves"),
    ),
    _required_object("workloads", *_plain("policy"), _pointer("drain", _object(_DRAIN))),
    _required_object(
        "health",
        *_plain("maxObservationAgeSeconds", "canarySoakSeconds", "waveSoakSeconds"),
        _pointer("network", _object(_NETWORK)),
        _pointer("comparison", _object(_COMPARISON)),
    ),
)
