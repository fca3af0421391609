"""Encoding, decoding and validation of the reservation ledger.

Both directions are strict, and a ledger has only one encoding.
"""

import re
from collections.abc import Callable, Mapping
from datetime import datetime
from functools import lru_cache
from operator import attrgetter
from typing import Any, Final, TypeAlias

import msgspec

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.name_formats import is_dns_label, is_lock_id, is_printable, is_subdomain
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.encoding import drop_empty, encode_plain, sorted_map
from gitops_ctl.devices.model.ledger.model import Ledger, ReleaseFence, Reservation, ReservationState
from gitops_ctl.devices.model.strict_json import MalformedError, StrictReader, decode_object, pointer_to

__all__ = [
    "Ledger",
    "ReleaseFence",
    "Reservation",
    "ReservationState",
    "decode_ledger",
    "encode_ledger",
    "validate_ledger",
]

MAX_RECORDS: Final = 256
MAX_LEDGER_BYTES: Final = 262144
MAX_DOMAINS: Final = 16
MAX_GROUPS: Final = 16
MAX_ID_LENGTH: Final = 64
MAX_REVISION: Final = 2**63 - 1

_CACHE_SIZE: Final = 4 * MAX_RECORDS
"""Records whose validation result and encoding are cached; enough for a few reconciles."""

_UNPRINTABLE: Final = re.compile(r"[^!-~]")
_TIMESTAMP: Final = re.compile(r"\d{4}-\d\d-\d\dT(?!24)\d\d:\d\d:\d\d(?:\.\d{0,8}[1-9])?Z", re.ASCII)
"""RFC 3339 has no hour 24, although Python 3.14 and later parse it."""


def decode_ledger(text: str, uid: str) -> Ledger:
    """Decode the `ledger.json` value of the ConfigMap with the given UID.

    Raises:
        Refused: the UID differs, a field is unknown or duplicated, data follows the document, or the ledger is invalid.
    """
    try:
        ledger = _decode_fast(text, uid) or _parse_ledger(decode_object(text, max_bytes=MAX_LEDGER_BYTES), uid)
        _check(ledger)
    except MalformedError as error:
        raise _to_refused(error) from error
    return ledger


def validate_ledger(ledger: Ledger) -> None:
    """Validate a ledger. Its encoded size is checked by `encode_ledger`.

    Raises:
        Refused: the ledger is invalid.
    """
    try:
        _check(ledger)
    except MalformedError as error:
        raise _to_refused(error) from error


def encode_ledger(ledger: Ledger) -> str:
    """Encode a ledger as compact JSON, with records sorted by ID and a fixed field order.

    Raises:
        Refused: the ledger is invalid or exceeds the absolute size limit.
    """
    validate_ledger(ledger)
    text = _serialize(ledger)
    if len(text) > MAX_LEDGER_BYTES:
        message = f"the ledger would have {len(text)} bytes; the limit is {MAX_LEDGER_BYTES}"
        raise _to_refused(MalformedError("", message))
    return text


def _to_refused(error: MalformedError) -> Refused:
    return Refused(error.message, code=ErrorCode.LEDGER_INVALID, subject=f"{names.LEDGER_KEY}#{error.pointer}")


# ---- fast path for canonical input ----


class _RawLedger(msgspec.Struct, forbid_unknown_fields=True):
    """A ledger whose records are not decoded yet."""

    version: str
    uid: str
    reservations: dict[str, msgspec.Raw]
    fence: msgspec.Raw = msgspec.field(name="lastReleaseFence", default_factory=msgspec.Raw)


_decode_raw: Final = msgspec.json.Decoder(_RawLedger).decode


def _decode_fast(text: str, uid: str) -> Ledger | None:
    """Return the ledger that encodes to exactly `text`, or None to fall back to the strict parser.

    An exact round trip proves that no field was unknown, duplicated or skipped. Usually only one record changed since
    the last read, and only that one is decoded.
    """
    try:
        document = _decode_raw(text)
        ledger = Ledger(
            uid=uid,
            reservations=tuple(_decode_record(name, bytes(record)) for name, record in document.reservations.items()),
            last_release_fence=_decode_fence(bytes(document.fence)) if bytes(document.fence) else None,
        )
        return ledger if len(text) <= MAX_LEDGER_BYTES and _serialize(ledger) == text else None
    except msgspec.DecodeError, ValueError, RecursionError, MalformedError:
        return None


@lru_cache(maxsize=_CACHE_SIZE)
def _decode_record(name: str, text: bytes) -> Reservation:
    return _parse_record(name, decode_object(text.decode(), max_bytes=MAX_LEDGER_BYTES))


def _decode_fence(text: bytes) -> ReleaseFence:
    return _parse_fence(
        StrictReader({"lastReleaseFence": decode_object(text.decode(), max_bytes=MAX_LEDGER_BYTES)}, "")
    )


# ---- strict parser ----

_STRING_FIELDS: Final = (
    "id",
    "campaignUID",
    "planHash",
    "policyUID",
    "policyVersion",
    "topologyLockID",
    "physicalID",
    "deviceUID",
    "nodeUID",
    "childNamespace",
    "childName",
    "state",
)
_OPTIONAL_STRING_FIELDS: Final = ("childUID", "drainSessionToken", "drainStartedAt", "drainCompletedAt")
_INT_FIELDS: Final = frozenset({"policyEpoch", "controlRevision"})
_NON_STRING_FIELDS: Final = _INT_FIELDS | {"domains", "riskGroups"}
_STATES: Final = {str(state): state for state in ReservationState}
_REQUIRED: Final = frozenset({*_STRING_FIELDS, *_INT_FIELDS, "domains"})
_ATTRIBUTES: Final = {name: re.sub("(?<=[a-z])(?=[A-Z])", "_", name).lower() for name in names.RESERVATION_FIELDS}
"""The attribute of `Reservation` for each stored field, in the stored order."""
_KNOWN: Final = frozenset(_ATTRIBUTES)


def _parse_ledger(obj: JsonObject, expected_uid: str) -> Ledger:
    reader = StrictReader(obj, "")
    if reader.read_str("version") != "v1":
        raise MalformedError("/version", "version must be 'v1'")
    uid = reader.read_str("uid")
    if uid != expected_uid:
        raise MalformedError("/uid", f"the ledger belongs to the ConfigMap with UID {uid[:64]!r}, not {expected_uid!r}")
    records = reader.read_map("reservations", minimum=0, maximum=MAX_RECORDS)
    reader.take("reservations")
    fence = _parse_fence(reader) if reader.has("lastReleaseFence") else None
    reader.end()
    reservations = tuple(_parse_record(name, records[name]) for name in sorted(records))
    return Ledger(uid=uid, reservations=reservations, last_release_fence=fence)


def _parse_record(name: str, obj: JsonValue) -> Reservation:
    pointer = pointer_to("/reservations", name)
    if not isinstance(obj, dict):
        raise MalformedError(pointer, "a reservation must be an object")
    _check_fields(obj, pointer)
    if obj["id"] != name:
        raise MalformedError(f"{pointer}/id", "id must equal the key of the reservation")
    state = _STATES.get(obj["state"])
    if state is None:
        raise MalformedError(f"{pointer}/state", f"{obj['state'][:64]!r} is not a valid reservation state")
    values: dict[str, Any] = {_ATTRIBUTES[field]: value for field, value in obj.items()}
    domains = tuple(sorted(obj["domains"].items()))
    groups = tuple(obj.get("riskGroups", ()))
    values.update(state=state, domains=domains, risk_groups=groups)
    return Reservation(**values)


def _check_fields(obj: Mapping[str, object], pointer: str) -> None:
    """Raise MalformedError if a reservation has an unknown, missing, mistyped or empty field.

    Optional fields must not be empty either, so that a ledger has only one encoding.
    """
    if not obj.keys() <= _KNOWN:
        unknown = sorted(obj.keys() - _KNOWN)[0]
        raise MalformedError(pointer_to(pointer, unknown), f"unknown reservation field {unknown!r}")
    if not obj.keys() >= _REQUIRED:
        missing = sorted(_REQUIRED - obj.keys())[0]
        raise MalformedError(f"{pointer}/{missing}", f"{missing} is required")
    for name, value in obj.items():
        # Fast path: almost every field is a non-empty string.
        if not ((type(value) is str and value and name not in _NON_STRING_FIELDS) or _has_expected_type(name, value)):
            raise MalformedError(f"{pointer}/{name}", f"{name} has the wrong type or is empty")


def _has_expected_type(name: str, value: object) -> bool:
    if name in _INT_FIELDS:
        return type(value) is int
    if name == "domains":
        return isinstance(value, dict) and all(isinstance(text, str) for text in value.values())
    if name == "riskGroups":
        return isinstance(value, list) and bool(value) and all(isinstance(text, str) for text in value)
    return False


def _parse_fence(reader: StrictReader) -> ReleaseFence:
    fence = StrictReader(reader.take("lastReleaseFence"), "/lastReleaseFence")
    result = ReleaseFence(
        reservation_id=fence.read_str("reservationID"),
        policy_epoch=fence.read_int("policyEpoch", 1, MAX_REVISION),
        topology_lock_id=fence.read_str("topologyLockID"),
        drain_session_token=fence.read_str("drainSessionToken", default=""),
        drain_child_uid=fence.read_str("drainChildUID", default=""),
    )
    fence.end()
    return result


# ---- validation ----


def _check(ledger: Ledger) -> None:
    if not is_printable(ledger.uid):
        raise MalformedError("/uid", "uid must be printable ASCII without spaces")
    if len(ledger.reservations) > MAX_RECORDS:
        raise MalformedError(
            "/reservations", f"there are {len(ledger.reservations)} reservations; the limit is {MAX_RECORDS}"
        )
    for record in ledger.reservations:
        error = _validate_record(record)
        if error is not None:
            field, message = error
            raise MalformedError(f"{pointer_to('/reservations', record.id)}/{field}", message)
    _check_unique(ledger)
    fence = ledger.last_release_fence
    if fence is not None:
        _check_fence(fence)


def _check_unique(ledger: Ledger) -> None:
    ids = [record.id for record in ledger.reservations]
    if ids != sorted(ids):
        raise MalformedError("/reservations", "the reservations are not sorted by id")
    for field, key in _UNIQUE:
        values = [value for value in map(key, ledger.reservations) if value]
        if len(set(values)) != len(values):
            raise _describe_duplicate(ledger, field, key)


_Key: TypeAlias = Callable[[Reservation], str | tuple[str, str]]
_UNIQUE: Final[tuple[tuple[str, _Key], ...]] = (
    ("id", attrgetter("id")),
    ("physicalID", attrgetter("physical_id")),
    ("deviceUID", attrgetter("device_uid")),
    ("nodeUID", attrgetter("node_uid")),
    ("childName", attrgetter("child_namespace", "child_name")),
    ("childUID", attrgetter("child_uid")),
)


def _describe_duplicate(ledger: Ledger, field: str, key: _Key) -> MalformedError:
    """Return the error that points at the second of two reservations with the same value of a unique field."""
    seen: dict[str | tuple[str, str], str] = {}
    for record in ledger.reservations:
        value = key(record)
        if value and value in seen:
            pointer = f"{pointer_to('/reservations', record.id)}/{field}"
            return MalformedError(pointer, f"reservation {seen[value]} has the same {field}")
        seen[value] = record.id
    raise AssertionError("no duplicate found")


# Budgets must only count validated records, but usually just one record changes between reads.
@lru_cache(maxsize=_CACHE_SIZE)
def _validate_record(record: Reservation) -> tuple[str, str] | None:
    """Return the field and message of the record's first error, or None."""
    if not 0 < len(record.id) <= MAX_ID_LENGTH:
        return "id", f"id must have 1 to {MAX_ID_LENGTH} characters"
    values = _get_printable_values(record)
    # Search all strings in one call, so that the common case of a valid record is fast.
    if _UNPRINTABLE.search("".join(values)) is not None:
        field = next(name for name, text in zip(_PRINTABLE_FIELDS, values, strict=True) if _UNPRINTABLE.search(text))
        return field, f"{field} must be printable ASCII without spaces"
    if not all(values[: -len(_OPTIONAL_STRING_FIELDS)]):
        empty = _PRINTABLE_FIELDS[values.index("")]
        return empty, f"{empty} must not be empty"
    return _validate_bounds(record) or _validate_domains(record) or _validate_state(record)


_PRINTABLE_FIELDS: Final = (
    "id",
    "campaignUID",
    "planHash",
    "policyUID",
    "policyVersion",
    "physicalID",
    "deviceUID",
    "nodeUID",
    *_OPTIONAL_STRING_FIELDS,
)
_get_printable_values: Final = attrgetter(*(_ATTRIBUTES[name] for name in _PRINTABLE_FIELDS))


def _validate_bounds(record: Reservation) -> tuple[str, str] | None:
    if not 1 <= record.policy_epoch <= MAX_REVISION:
        return "policyEpoch", "policyEpoch must be at least 1"
    if not 0 <= record.control_revision <= MAX_REVISION:
        return "controlRevision", "controlRevision must be 0 to 2^63 - 1"
    if not is_lock_id(record.topology_lock_id):
        return "topologyLockID", "topologyLockID must be 32 lower-case hex characters"
    if not is_dns_label(record.child_namespace):
        return "childNamespace", "childNamespace must be a DNS label"
    if not is_subdomain(record.child_name):
        return "childName", "childName must be a DNS subdomain"
    return None


def _validate_domains(record: Reservation) -> tuple[str, str] | None:
    if not 1 <= len(record.domains) <= MAX_DOMAINS:
        return "domains", f"domains must have 1 to {MAX_DOMAINS} entries, not {len(record.domains)}"
    if len(record.domains) > 1 and list(record.domains) != sorted(dict(record.domains).items()):
        return "domains", "domains must be sorted by key, without duplicates"
    for key, value in record.domains:
        if not (0 < len(key) <= 96 and 0 < len(value) <= 63) or _UNPRINTABLE.search(key + value) is not None:
            return "domains", f"{key[:96]!r} or its value is too long, empty, or not printable ASCII without spaces"
    groups = record.risk_groups
    is_valid = len(groups) <= MAX_GROUPS and list(groups) == sorted(set(groups)) and all(map(is_dns_label, groups))
    if groups and not is_valid:
        return "riskGroups", f"riskGroups must be at most {MAX_GROUPS} names, sorted and without duplicates"
    return None


def _validate_state(record: Reservation) -> tuple[str, str] | None:
    """Return the field and message if a reservation's child UID or drain data does not fit its state, or None."""
    state = record.state
    if state is ReservationState.RESERVED and record.child_uid:
        return "childUID", "a Reserved record must not have a childUID"
    if state is not ReservationState.RESERVED and not record.child_uid:
        return "childUID", f"a {state} record needs a childUID"
    if record.drain_session_token or record.drain_started_at or record.drain_completed_at:
        return _validate_drain(record)
    return (
        ("drainSessionToken", "a Draining record needs a drainSessionToken")
        if state is ReservationState.DRAINING
        else None
    )


def _validate_drain(record: Reservation) -> tuple[str, str] | None:
    state = record.state
    if state in (ReservationState.RESERVED, ReservationState.BOUND):
        return "drainSessionToken", f"a {state} record must not have drain data"
    if not record.drain_session_token or not record.drain_started_at:
        return "drainSessionToken", "drain data needs a session token and a start time"
    for field, text in (("drainStartedAt", record.drain_started_at), ("drainCompletedAt", record.drain_completed_at)):
        if text and not _is_timestamp(text):
            return field, f"{field} must be a UTC time without trailing zeros in its fraction"
    return _validate_completion(record)


def _validate_completion(record: Reservation) -> tuple[str, str] | None:
    done = record.drain_completed_at
    if record.state is ReservationState.DRAINING and done:
        return "drainCompletedAt", "a Draining record must not have a completion time"
    if record.state is ReservationState.GRANTED and not done:
        return "drainCompletedAt", "a Granted record with drain data needs a completion time"
    if done and _timestamp_key(done) < _timestamp_key(record.drain_started_at):
        return "drainCompletedAt", "the drain ends before it starts"
    return None


def _is_timestamp(text: str) -> bool:
    if _TIMESTAMP.fullmatch(text) is None:
        return False
    try:
        datetime.fromisoformat(text[:19])
    except ValueError:
        return False
    return True


def _timestamp_key(text: str) -> tuple[str, str]:
    return text[:19], text[20:-1].ljust(9, "0")


def _check_fence(fence: ReleaseFence) -> None:
    pointer = "/lastReleaseFence"
    if len(fence.reservation_id) > MAX_ID_LENGTH or not is_printable(fence.reservation_id):
        raise MalformedError(
            f"{pointer}/reservationID", f"reservationID must have 1 to {MAX_ID_LENGTH} printable characters"
        )
    if not is_lock_id(fence.topology_lock_id):
        raise MalformedError(f"{pointer}/topologyLockID", "topologyLockID must be 32 lower-case hex characters")
    if fence.policy_epoch < 1:
        raise MalformedError(f"{pointer}/policyEpoch", "policyEpoch must be at least 1")
    for field, text in (("drainSessionToken", fence.drain_session_token), ("drainChildUID", fence.drain_child_uid)):
        if text and not is_printable(text):
            raise MalformedError(f"{pointer}/{field}", f"{field} must be printable ASCII without spaces")


# ---- encoding ----


def _serialize(ledger: Ledger) -> str:
    records = ",".join(map(_serialize_record, ledger.reservations))
    fence = ledger.last_release_fence
    end = "" if fence is None else f',"lastReleaseFence":{encode_plain(_fence_to_json(fence)).decode()}'
    return f'{{"version":"v1","uid":{encode_plain(ledger.uid).decode()},"reservations":{{{records}}}{end}}}'


@lru_cache(maxsize=_CACHE_SIZE)
def _serialize_record(record: Reservation) -> str:
    """Encode one `"id":record` entry of `reservations`."""
    obj = {name: getattr(record, attribute) for name, attribute in _ATTRIBUTES.items()}
    obj["domains"] = sorted_map(dict(record.domains))
    present = {name: value for name, value in obj.items() if value or name == "controlRevision"}
    return f"{encode_plain(record.id).decode()}:{encode_plain(present).decode()}"


def _fence_to_json(fence: ReleaseFence) -> JsonObject:
    return drop_empty(
        {
            "reservationID": fence.reservation_id,
            "policyEpoch": fence.policy_epoch,
            "topologyLockID": fence.topology_lock_id,
            "drainSessionToken": fence.drain_session_token,
            "drainChildUID": fence.drain_child_uid,
        }
    )
