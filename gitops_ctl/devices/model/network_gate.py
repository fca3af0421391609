"""The network gate: decides whether a sample of interfaces and neighbors allows an upgrade.

The checks run in a fixed order and the first failure gives the reason. A sample shows what one device sees; it does not
prove a path through the network.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Annotated, Final

from msgspec import field
from msgspec.structs import replace

from gitops_ctl.core.json_fields import Record, decode_record, get_strings
from gitops_ctl.core.json_value import (
    JsonObject,
    JsonValue,
    get_bool,
    get_int,
    get_list,
    get_object,
    get_objects,
    get_str,
)
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.encoding import order_fields, sha256_json
from gitops_ctl.devices.model.identity import device_identity_hash
from gitops_ctl.devices.model.neighbors import DISCOVERY_SOURCES
from gitops_ctl.devices.model.upgrade import NetworkAuthorization

READY: Final = "NetworkHealthReady"
MAX_ENTRIES: Final = 64
"""Limit for each of the interface and neighbor lists of a sample."""
SKEW_S: Final = 30
SLOW_S: Final = 60
FULL: Final = "full"


def _read_headroom(interface: JsonObject, name: str) -> int | None:
    return get_int(interface, name, default=-1) if name in interface else None


class SampledInterface(Record, frozen=True):
    """An interface in a network sample. `headroom` is its unused capacity in percent, or None if unknown."""

    name: str
    oper_up: bool
    headroom: Annotated[int | None, _read_headroom] = field(name="headroomPercent")


class SampledNeighbor(Record, frozen=True):
    """An adjacency. `identity` includes the local interface; `id` names the remote device."""

    identity: str
    id: str
    state: str
    source: str


class NetworkSample(Record, frozen=True):
    """The interfaces and neighbors that a worker read from a device at one time, and who collected them.

    `invalid_reason` is set if its lists cannot be used.
    """

    worker_pod_uid: str
    started_at: datetime | None = field(name="collectionStartedAt")
    ended_at: datetime | None = field(name="collectionEndedAt")
    sequence: int = field(name="sampleSequence")
    observed_at: datetime | None
    complete: bool
    unknown_reason: str
    producer_revision: str
    device_identity_hash: str
    interfaces: tuple[SampledInterface, ...]
    neighbors: tuple[SampledNeighbor, ...]
    invalid_reason: str


@dataclass(frozen=True, slots=True)
class NetworkRules:
    """The `health.network` rules of a plan.

    Without a list of names, a rule applies to all interfaces or routing neighbors, and fails if there are none.
    """

    require_complete: bool = True
    required_interfaces: tuple[str, ...] = ()
    required_neighbors: tuple[str, ...] = ()
    interfaces_up: bool = False
    neighbors_full: bool = False
    minimum_headroom: int | None = None

    @classmethod
    def from_json(cls, obj: JsonObject) -> NetworkRules:
        """Parse the stored rules. `requireCompleteEvidence` defaults to true, as on the API server."""
        return cls(
            require_complete=get_bool(obj, "requireCompleteEvidence", default=True),
            required_interfaces=get_strings(obj, "requiredInterfaces"),
            required_neighbors=get_strings(obj, "requiredNeighbors"),
            interfaces_up=get_bool(obj, "requireInterfacesUp"),
            neighbors_full=get_bool(obj, "requireNeighborsFull"),
            minimum_headroom=get_int(obj, "minimumHeadroomPercent") if "minimumHeadroomPercent" in obj else None,
        )


@dataclass(frozen=True, slots=True)
class ExpectedProducer:
    """The worker that must have collected a sample, and the chassis it must come from."""

    producer_revision: str
    worker_pod_uid: str
    device_identity_hash: str

    @classmethod
    def from_device(cls, device: Device) -> ExpectedProducer:
        """Use the device's proven network worker and recorded chassis. Unknown values are empty."""
        worker = device.network_worker_revision
        bound = device.node_identity
        is_proven = worker is not None and worker.is_proven
        return cls(
            producer_revision=worker.observed if worker is not None and is_proven else "",
            worker_pod_uid=worker.pod_uid if worker is not None and is_proven else "",
            device_identity_hash=device_identity_hash(bound.physical_identity)
            if bound is not None and bound.physical_identity
            else "",
        )


def parse_sample(obj: JsonObject) -> NetworkSample:
    """Parse a network sample. Malformed lists or duplicate entries set its `invalid_reason`, and do not raise."""
    sample = decode_record(NetworkSample, obj)
    return replace(sample, invalid_reason=_validate_lists(obj, sample.interfaces, sample.neighbors))


def _validate_lists(
    obj: JsonObject, interfaces: tuple[SampledInterface, ...], neighbors: tuple[SampledNeighbor, ...]
) -> str:
    for name, count_read in (("interfaces", len(interfaces)), ("neighbors", len(neighbors))):
        value = obj.get(name, [])
        if not isinstance(value, (list, tuple)) or len(value) != count_read or count_read > MAX_ENTRIES:
            return "EvidenceInvalid"
    named = all(item.name.strip() for item in interfaces) and all(item.identity.strip() for item in neighbors)
    bounded = all(item.headroom is None or 0 <= item.headroom <= 100 for item in interfaces)
    typed = all(isinstance(item.get("operUp"), bool) for item in get_objects(obj, "interfaces"))
    is_consistent = get_bool(obj, "complete") != bool(get_str(obj, "unknownReason"))
    if not (named and bounded and typed and is_consistent):
        return "EvidenceInvalid"
    distinct = len({item.name for item in interfaces}) + len({item.identity for item in neighbors})
    return "EvidenceAmbiguous" if distinct < len(interfaces) + len(neighbors) else ""


def check_sample(
    obj: JsonObject | None, *, rules: NetworkRules, expected: ExpectedProducer, now: datetime, freshness_s: int
) -> str:
    """Check a network sample's origin, age, interfaces and neighbors against `rules` and the expected worker.

    Return the reason of the first failing check, such as `EvidenceStale`, or "" if the sample passes.
    """
    if not expected.producer_revision or not expected.worker_pod_uid:
        return "ExpectedIdentityMissing"
    if not obj:
        return "EvidenceMissing"
    sample = parse_sample(obj)
    checks = (
        _check_provenance(sample, expected, now),
        _check_age(sample, rules, now, freshness_s),
        _check_interfaces(sample, rules),
        _check_neighbors(sample, rules),
    )
    return next((reason for check in checks for reason in check), "")


def check_accepted_sample(device: Device, *, rules: NetworkRules, now: datetime, freshness_s: int) -> str:
    """Check the network sample that the manager accepted for a device. Return why it fails, or "" if it passes."""
    accepted = device.health.accepted if device.health is not None else None
    return check_sample(
        accepted, rules=rules, expected=ExpectedProducer.from_device(device), now=now, freshness_s=freshness_s
    )


def _check_provenance(sample: NetworkSample, expected: ExpectedProducer, now: datetime) -> Iterator[str]:
    """Yield a reason for each fault in a sample's origin: its worker, its chassis, or the times of its collection."""
    if not expected.device_identity_hash or not sample.device_identity_hash:
        yield "DeviceIdentityMissing"
    if sample.producer_revision != expected.producer_revision:
        yield "ProducerRevisionMismatch"
    if sample.worker_pod_uid != expected.worker_pod_uid:
        yield "WorkerPodMismatch"
    if sample.started_at is None or sample.ended_at is None or sample.sequence < 1:
        yield "EvidenceProvenanceMissing"
        return
    if sample.ended_at < sample.started_at or sample.ended_at > now + timedelta(seconds=SKEW_S):
        yield "EvidenceProvenanceInvalid"
    if sample.ended_at - sample.started_at > timedelta(seconds=SLOW_S):
        yield "EvidenceCollectionSlow"
    if sample.device_identity_hash != expected.device_identity_hash:
        yield "DeviceIdentityMismatch"


def _check_age(sample: NetworkSample, rules: NetworkRules, now: datetime, freshness_s: int) -> Iterator[str]:
    """Yield a reason if a sample is stale, dated in the future, malformed, or incomplete against the rules."""
    observed_at = sample.observed_at
    if observed_at is None:
        yield "EvidenceStale"
        return
    if observed_at > now + timedelta(seconds=SKEW_S):
        yield "EvidenceClockSkew"
    if min(observed_at, sample.started_at or observed_at) < now - timedelta(seconds=freshness_s):
        yield "EvidenceStale"
    if not sample.complete and rules.require_complete:
        yield "EvidenceIncomplete"
    if sample.invalid_reason:
        yield sample.invalid_reason


def _check_interfaces(sample: NetworkSample, rules: NetworkRules) -> Iterator[str]:
    by_name = {item.name: item for item in sample.interfaces}
    if any(name not in by_name for name in rules.required_interfaces):
        yield "InterfaceEvidenceMissing"
        return
    checked = [by_name[name] for name in rules.required_interfaces] or list(sample.interfaces)
    if not checked and (rules.interfaces_up or rules.minimum_headroom is not None):
        yield "InterfaceEvidenceMissing"
    if rules.interfaces_up and not all(item.oper_up for item in checked):
        yield "InterfaceDown"
    if rules.minimum_headroom is None:
        return
    if any(item.headroom is None for item in checked):
        yield "HeadroomUnknown"
    if any(item.headroom is not None and item.headroom < rules.minimum_headroom for item in checked):
        yield "TransferHeadroomInsufficient"


def _check_neighbors(sample: NetworkSample, rules: NetworkRules) -> Iterator[str]:
    """Yield a reason if a required neighbor is missing or ambiguous, or breaks the rule that it must be `full`.

    A required neighbor is matched by its ID or by the full identity of the adjacency. If none is required, the rule
    applies to all routing neighbors, and fails if there are none.
    """
    matches = [
        [item for item in sample.neighbors if name in (item.id, item.identity)] for name in rules.required_neighbors
    ]
    routing = [item for item in sample.neighbors if item.source not in DISCOVERY_SOURCES]
    checked = [item for candidates in matches for item in candidates] if rules.required_neighbors else routing
    if not all(matches) or (rules.neighbors_full and not checked):
        yield "AlternatePathUnavailable"
    if any(len(candidates) > 1 for candidates in matches):
        yield "EvidenceAmbiguous"
    if rules.neighbors_full and any(item.state.casefold() != FULL for item in checked):
        yield "NeighborUnhealthy"


def sample_hash(obj: JsonObject) -> str:
    """Hash a stored sample. The field order is our own, so the hash is not portable to other programs.

    Raises:
        ValueError: the sample contains a non-integer number.
    """
    parts: dict[str, JsonValue] = {
        "interfaces": [order_fields(item, names.SAMPLE_INTERFACE_FIELDS) for item in get_objects(obj, "interfaces")],
        "neighbors": [order_fields(item, names.SAMPLE_NEIGHBOR_FIELDS) for item in get_objects(obj, "neighbors")],
        "otherHosts": [order_fields(item, names.SAMPLE_NEIGHBOR_FIELDS) for item in get_objects(obj, "otherHosts")],
        "lastNeighbors": [
            order_fields(item, names.SAMPLE_NEIGHBOR_FIELDS) for item in get_objects(obj, "lastNeighbors")
        ],
    }
    present = {name: part for name, part in parts.items() if get_list(obj, name)}
    if addressing := get_object(obj, "addressing"):
        present["addressing"] = order_fields(addressing, names.SAMPLE_ADDRESSING_FIELDS)
    return sha256_json(order_fields({**obj, **present}, names.SAMPLE_FIELDS))


def build_network_authorization(obj: JsonObject, *, freshness_s: int) -> NetworkAuthorization | None:
    """Build the record that ties an upgrade's grant to the accepted network sample `obj`.

    It expires `freshness_s` after the sample's collection started. Return None if the sample has no start time.
    """
    sample = parse_sample(obj)
    if sample.started_at is None:
        return None
    return NetworkAuthorization(
        evidence_hash=sample_hash(obj),
        producer_revision=sample.producer_revision,
        worker_pod_uid=sample.worker_pod_uid,
        sample_sequence=sample.sequence,
        not_after=sample.started_at + timedelta(seconds=freshness_s),
    )


def is_authorization_current(
    authorization: NetworkAuthorization | None, accepted: JsonObject | None, *, now: datetime
) -> bool:
    """Return True if the authorization matches the currently accepted sample and has not expired."""
    if authorization is None or not accepted or authorization.not_after is None or now >= authorization.not_after:
        return False
    sample = parse_sample(accepted)
    return (
        authorization.evidence_hash == sample_hash(accepted)
        and authorization.producer_revision == sample.producer_revision
        and authorization.worker_pod_uid == sample.worker_pod_uid
        and authorization.sample_sequence == sample.sequence
    )
