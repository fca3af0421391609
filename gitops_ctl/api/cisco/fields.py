"""Field types shared by CiscoDevice, IOSXESoftwareRollout and IOSXESoftwareUpgrade.

Field names follow cisco-virtual-kubelet, as in `deviceUID` and `reservationID`. A stored status may have been written
by an older release of that project, so these types require nothing that such objects lack.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Annotated, Final, Literal

from pydantic import Field, GetCoreSchemaHandler, GetJsonSchemaHandler
from pydantic.alias_generators import to_camel
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema, PydanticCustomError, core_schema

from gitops_ctl.api import patterns
from gitops_ctl.api.base import RULES_KEY, Model, rule
from gitops_ctl.api.fields import UNIQUE, KeyedList, Timestamp
from gitops_ctl.core.timestamps import from_rfc3339

MAX_SAFE_INT: Final = 2**53
"""Default upper bound of integers: the largest that every JSON implementation represents exactly."""

MAX_TARGETS: Final = 500
"""The most devices of one rollout. Its status lists each twice, and must fit into one object of the API server."""
DEFAULT_MAX_TARGETS: Final = 100
"""The limit of a plan or a fleet policy that sets none."""
MAX_AT_ONCE: Final = 100
MAX_PLAN_BYTES: Final = 655360
MAX_LEDGER_BYTES: Final = 262144

_ACRONYMS: Final = {"Uid": "UID", "Uids": "UIDs", "Id": "ID"}


def _to_field_name(name: str) -> str:
    camel_case = to_camel(name)
    parts = name.split("_")
    if len(parts) == 1:
        return camel_case
    last = parts[-1].capitalize()
    return camel_case.removesuffix(last) + _ACRONYMS.get(last, last)


class CiscoModel(Model):
    """Base of the Cisco models, whose JSON field names end in `UID` or `ID` rather than `Uid` or `Id`."""

    model_config = Model.model_config | {"alias_generator": _to_field_name}


class OpenCiscoModel(CiscoModel):
    """A Cisco model that preserves unknown fields, so that manifests for a newer release lose nothing."""

    model_config = CiscoModel.model_config | {"extra": "allow"}


Uid = Annotated[str, Field(min_length=1, max_length=128)]
NameText = Annotated[str, Field(min_length=1, max_length=253)]
User = Annotated[str, Field(min_length=1, max_length=253)]
"""A Kubernetes user name."""

ResourceVersion = Annotated[str, Field(min_length=1, max_length=128)]
Sha256 = Annotated[str, Field(min_length=64, max_length=64, pattern=patterns.SHA256_HEX)]
Hex32 = Annotated[str, Field(min_length=32, max_length=32, pattern=patterns.HEX_32)]
"""The ID of one acquisition of a device lock."""

SoftwareVersion = Annotated[str, Field(max_length=128, pattern=patterns.SOFTWARE_VERSION)]
VersionText = Annotated[str, Field(max_length=128)]
"""A software version as a device reports it."""

ReservationId = Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.RESERVATION)]
PhysicalIdentity = Annotated[str, Field(min_length=1, max_length=128)]
SessionUuid = Annotated[str, Field(min_length=36, max_length=36, pattern=patterns.UUID_4)]
QualifiedKey = Annotated[str, Field(min_length=1, max_length=96, pattern=patterns.QUALIFIED_KEY)]
NodeName = Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.NAME)]
Reason = Annotated[str, Field(max_length=128)]
ShortMessage = Annotated[str, Field(max_length=256)]
Message = Annotated[str, Field(max_length=512)]
Percent = Annotated[int, Field(ge=0, le=100)]
Limit = Annotated[int, Field(ge=1, le=MAX_AT_ONCE)]
"""An upper limit on transfers or unavailable devices."""
TargetLimit = Annotated[int, Field(ge=1, le=MAX_TARGETS)]
Repetition = Literal["Daily"]
TimeZone = Annotated[str, Field(min_length=1, max_length=64)]

TimeoutSeconds = Annotated[int, Field(ge=60, le=86400)]
Revision = Annotated[int, Field(ge=0, le=MAX_SAFE_INT)]
Epoch = Annotated[int, Field(ge=1, le=MAX_SAFE_INT)]
Bytes = Annotated[int, Field(ge=0, le=MAX_SAFE_INT)]
ByteRate = Annotated[int, Field(ge=1, le=1099511627776)]
"""Bytes per second."""

Outcome = Literal["DeviceRetired", "OutcomeVerifiedByHand"]
Stage = Literal[
    "Staging", "PrimaryInstall", "StandbyInstall", "StandbyActivation", "PrimaryActivation", "RollbackActivation"
]
Protocol = Literal[
    "rollout-v1", "rollout-byte-pacing-v1", "rollout-staged-activation-v1", "rollout-network-evidence-v1"
]


@dataclass(frozen=True, slots=True)
class MaxKeyLength:
    """Requires the keys of a map to have 1 to `limit` characters."""

    limit: int

    @property
    def message(self) -> str:
        return f"keys must have 1 to {self.limit} characters"

    def _validate(self, items: Mapping[str, object]) -> Mapping[str, object]:
        if not all(0 < len(key) <= self.limit for key in items):
            raise PydanticCustomError("rule", "{message}", {"message": self.message})
        return items

    def __get_pydantic_core_schema__(self, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        return core_schema.no_info_after_validator_function(self._validate, handler(source))

    def __get_pydantic_json_schema__(self, core: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        schema = handler(core)
        expression = f"self.all(key, key.size() >= 1 && key.size() <= {self.limit})"
        schema[RULES_KEY] = [{"rule": expression, "message": self.message}]
        return schema


class DeviceLabelExpression(CiscoModel):
    """A requirement on the labels of a CiscoDevice."""

    key: Annotated[str, Field(min_length=1, max_length=96)]
    """Label key."""
    operator: Literal["In", "NotIn", "Exists", "DoesNotExist"]
    """How the label relates to `values`."""
    values: Annotated[
        tuple[Annotated[str, Field(max_length=63, pattern=patterns.NONEMPTY_LABEL_VALUE)], ...],
        Field(max_length=32),
        UNIQUE,
    ] = ()
    """Label values. Required for In and NotIn; not allowed for Exists and DoesNotExist."""

    @rule(
        "(self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)",
        message="In and NotIn need values, Exists and DoesNotExist take none",
    )
    def _values_match_operator(self) -> bool:
        return (self.operator in ("In", "NotIn")) == bool(self.values)


class DeviceSelector(CiscoModel):
    """A label selector for CiscoDevices in the same namespace. An empty selector matches every device."""

    match_labels: Annotated[
        Mapping[str, Annotated[str, Field(max_length=63)]], Field(max_length=32), MaxKeyLength(96)
    ] = Field(default_factory=dict)
    """Labels that must have exactly these values."""
    match_expressions: Annotated[tuple[DeviceLabelExpression, ...], Field(max_length=32)] = ()
    """Label requirements, all of which must hold."""

    @property
    def is_empty(self) -> bool:
        """True if the selector matches every device."""
        return not self.match_labels and not self.match_expressions


def build_empty_selector_cel(path: str) -> str:
    """Return a CEL expression that is true if the selector at `path`, which must exist, is empty."""
    return (
        f"(!has({path}.matchLabels) || {path}.matchLabels.size() == 0)"
        f" && (!has({path}.matchExpressions) || {path}.matchExpressions.size() == 0)"
    )


class DomainBudget(CiscoModel):
    """Limits that apply separately to each value of a topology label, such as each zone or transfer path."""

    topology_key: QualifiedKey
    """CiscoDevice label key. The fleet policy must define a budget for it."""
    max_concurrent_transfers: Limit | None = None
    """Maximum number of concurrent image transfers per label value."""
    max_unavailable: Limit | None = None
    """Maximum number of concurrently unavailable devices per label value."""

    @rule(
        "has(self.maxConcurrentTransfers) || has(self.maxUnavailable)",
        message="a domain needs maxConcurrentTransfers, maxUnavailable, or both",
    )
    def _has_a_limit(self) -> bool:
        return self.max_concurrent_transfers is not None or self.max_unavailable is not None


Domains = Annotated[tuple[DomainBudget, ...], Field(max_length=16), KeyedList("topologyKey", "topology_key")]


class Window(CiscoModel):
    """The period in which device changes may start."""

    not_before: Timestamp | None = None
    """No change starts before this time."""
    not_after: Timestamp | None = None
    """No change starts after this time. Changes in progress continue."""

    @rule(
        "!has(self.notBefore) || !has(self.notAfter) || timestamp(self.notBefore) <= timestamp(self.notAfter)",
        message="notBefore must not be later than notAfter",
    )
    def _is_in_order(self) -> bool:
        return is_in_order(self.not_before, self.not_after)


def is_in_order(first: str | None, second: str | None, *, strictly: bool = False) -> bool:
    """Return True if the RFC 3339 time `first` is not after `second`, or if either is None.

    With `strictly`, equal times are not in order.
    """
    if first is None or second is None:
        return True
    before = from_rfc3339(first)
    after = from_rfc3339(second)
    return before < after if strictly else before <= after


class MutationClaim(CiscoModel):
    """Record that the worker was about to send one request that changes the device. Each stage is sent at most once."""

    stage: Stage
    """The request that was claimed."""
    reservation_id: ReservationId
    """ID of the device's reservation in the ledger."""
    policy_epoch: Epoch
    """Fleet policy epoch at the time of the claim."""
    control_revision: Revision
    """Control revision at the time of the claim."""
    claimed_at: Timestamp
    """Time of the claim."""
