"""Field types, validators and small models shared by several kinds. The string types have a maximum length."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Annotated, Final, Literal

from pydantic import AfterValidator, Field, GetCoreSchemaHandler, GetJsonSchemaHandler
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema, PydanticCustomError, core_schema

from gitops_ctl.api import patterns
from gitops_ctl.api.base import RULES_KEY, Model
from gitops_ctl.core.conditions import MESSAGE_LIMIT, truncate
from gitops_ctl.core.duration import DURATION_PATTERN, to_seconds
from gitops_ctl.core.timestamps import from_rfc3339

DnsLabel = Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.LABEL)]
DnsName = Annotated[str, Field(min_length=1, max_length=253, pattern=patterns.NAME)]
DataKey = Annotated[str, Field(min_length=1, max_length=253, pattern=patterns.DATA_KEY)]
KindName = Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.KIND)]
CustomKindName = Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.CUSTOM_KIND)]
GroupName = Annotated[str, Field(max_length=253, pattern=patterns.OPTIONAL_NAME)]
"""An API group; the empty string is the core group."""

CommitId = Annotated[str, Field(min_length=40, max_length=40, pattern=patterns.COMMIT)]
Digest = Annotated[str, Field(min_length=71, max_length=71, pattern=patterns.DIGEST)]
DirectoryPath = Annotated[
    str, Field(max_length=1024, pattern=patterns.DIRECTORY_PATH), AfterValidator(patterns.normalize_directory)
]
FilePath = Annotated[str, Field(min_length=1, max_length=4096, pattern=patterns.FILE_PATH)]
ObjectName = Annotated[str, Field(min_length=1, max_length=640)]
"""An object as `<Kind>.<group>/<namespace>/<name>`; cluster-scoped objects have no namespace."""

Uid = Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.UID)]
ShortText = Annotated[str, Field(max_length=256)]
LongText = Annotated[str, Field(max_length=1000)]
Count = Annotated[int, Field(ge=0, le=2**31 - 1)]
Generation = Annotated[int, Field(ge=0, le=2**53)]


def _validate_timestamp(text: str) -> str:
    try:
        from_rfc3339(text)
    except ValueError:
        raise PydanticCustomError("timestamp", "must be a valid date and time, such as 2026-11-30T08:00:00Z") from None
    return text


Timestamp = Annotated[
    str,
    Field(max_length=35, pattern=patterns.TIMESTAMP, json_schema_extra={"format": "date-time"}),
    AfterValidator(_validate_timestamp),
]


@dataclass(frozen=True, slots=True)
class ValueRule:
    """A CEL rule on a string value, with the equivalent Python predicate."""

    expression: str
    message: str
    predicate: Callable[[str], bool]

    def _validate(self, text: str) -> str:
        if not self.predicate(text):
            raise PydanticCustomError("rule", "{message}", {"message": self.message})
        return text

    def __get_pydantic_core_schema__(self, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        return core_schema.no_info_after_validator_function(self._validate, handler(source))

    def __get_pydantic_json_schema__(self, core: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        schema = handler(core)
        schema[RULES_KEY] = [*schema.get(RULES_KEY, []), {"rule": self.expression, "message": self.message}]
        return schema


@dataclass(frozen=True, slots=True)
class KeyedList:
    """Marks a list as a map keyed by the field `key`, or as a set if `key` is empty.

    Duplicates are rejected, and server-side apply merges the list by item. `attribute` is the Python name of the key
    field, if it differs. `also` names a second key field.
    """

    key: str = ""
    attribute: str = ""
    also: str = ""

    def _validate(self, items: tuple[object, ...]) -> tuple[object, ...]:
        keys = [getattr(item, self.attribute or self.key) if self.key else item for item in items]
        if self.also:
            keys = [(key, getattr(item, self.also)) for key, item in zip(keys, items, strict=True)]
        if len(set(keys)) != len(keys):
            what = f"{self.key} and {self.also}" if self.also else self.key or "item"
            raise PydanticCustomError("duplicate", "must not name the same {what} twice", {"what": what})
        return items

    def __get_pydantic_core_schema__(self, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        return core_schema.no_info_after_validator_function(self._validate, handler(source))

    def __get_pydantic_json_schema__(self, core: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        schema = handler(core)
        schema["x-kubernetes-list-type"] = "map" if self.key else "set"
        if self.key:
            schema["x-kubernetes-list-map-keys"] = [self.key, self.also] if self.also else [self.key]
        return schema


UNIQUE = KeyedList()


@dataclass(frozen=True, slots=True)
class Immutable:
    """Marks a field as immutable. Only the API server enforces this, because it needs the old object."""

    def __get_pydantic_json_schema__(self, core: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        schema = handler(core)
        unchanged = {"rule": "self == oldSelf", "message": "must not change"}
        # A referenced schema is shared with other fields, so the rule is added next to the reference.
        schema[RULES_KEY] = [*schema.get(RULES_KEY, []), unchanged]
        return schema


IMMUTABLE = Immutable()


@dataclass(frozen=True, slots=True)
class Atomic:
    """Marks an object as atomic: server-side apply replaces it as a whole and tracks one owner for it."""

    def __get_pydantic_json_schema__(self, core: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        return {**handler(core), "x-kubernetes-map-type": "atomic"}


ATOMIC = Atomic()


def duration_within(low: str, high: str) -> ValueRule:
    """Return a rule that requires a duration between `low` and `high`, inclusive."""
    return ValueRule(
        expression=f"duration(self) >= duration('{low}') && duration(self) <= duration('{high}')",
        message=f"must be between {low} and {high}",
        predicate=lambda text: to_seconds(low) <= to_seconds(text) <= to_seconds(high),
    )


_DURATION = Field(min_length=2, max_length=20, pattern=DURATION_PATTERN)
PollInterval = Annotated[str, _DURATION, duration_within("5s", "24h")]
SyncInterval = Annotated[str, _DURATION, duration_within("30s", "24h")]
Timeout = Annotated[str, _DURATION, duration_within("1s", "1h")]
Delay = Annotated[str, _DURATION, duration_within("0s", "24h")]
Soak = Annotated[str, _DURATION, duration_within("0s", "720h")]
WindowDuration = Annotated[str, _DURATION, duration_within("1m", "8784h")]
MaxAge = Annotated[str, _DURATION, duration_within("1h", "8784h")]


class SecretRef(Model):
    """Reference to a Secret in the same namespace."""

    name: DnsName
    """Name of the Secret."""


class SecretKeyRef(Model):
    """Reference to one key of a Secret in the same namespace."""

    name: DnsName
    """Name of the Secret."""
    key: DataKey = "kubeconfig"
    """Key in the Secret."""


class ConfigMapRef(Model):
    """Reference to a ConfigMap in the same namespace."""

    name: DnsName
    """Name of the ConfigMap."""


class ConditionEntry(Model):
    """A status condition that follows the kstatus conventions."""

    type: Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.KIND)]
    """Condition type, in CamelCase."""
    status: Literal["True", "False", "Unknown"]
    """Status of the condition."""
    reason: Annotated[str, Field(min_length=1, max_length=128, pattern=patterns.KIND)]
    """CamelCase reason for the status."""
    message: Annotated[str, Field(max_length=MESSAGE_LIMIT)] = ""
    """Human-readable explanation of the status."""
    observed_generation: Generation = 0
    """Generation of the object that the condition was computed for."""
    last_transition_time: Timestamp
    """Time at which the status last changed."""


Conditions = Annotated[
    tuple[ConditionEntry, ...],
    Field(max_length=16),
    KeyedList("type"),
]


def find_condition(conditions: tuple[ConditionEntry, ...], condition_type: str) -> ConditionEntry | None:
    """Return the condition of this type, if there is one."""
    return next((condition for condition in conditions if condition.type == condition_type), None)


class ObjectMeta(Model):
    """The metadata fields that the controllers read."""

    name: DnsName
    namespace: Annotated[str, Field(max_length=63)] = ""
    uid: str = ""
    resource_version: str = ""
    generation: int = 0
    creation_timestamp: str | None = None
    deletion_timestamp: str | None = None
    labels: Mapping[str, str] = Field(default_factory=dict)
    annotations: Mapping[str, str] = Field(default_factory=dict)
    finalizers: tuple[str, ...] = ()


MAX_DUE_CONSENTS: Final = 20
_MAX_GIVEN_LENGTH: Final = 256


class DueConsent(Model):
    """A consent that something waits for. It counts once it is in Git, in a commit by someone who may give it."""

    annotation: ShortText = ""
    """Key of the annotation."""
    field: ShortText = ""
    """For the approval of a rollout, which is no annotation: the path of the field. Its value is JSON."""
    value: Annotated[str, Field(max_length=128 * 1024)]
    """The value that it needs."""
    given: Annotated[str, Field(max_length=_MAX_GIVEN_LENGTH)] = ""
    """Set if Git has another value, which does not count: the start of that value."""
    object: Annotated[str, Field(max_length=640)] = ""
    """Set if it belongs on another object: that one, as `<Kind>.<group>/<namespace>/<name>`."""
    file: Annotated[str, Field(max_length=4096)] = ""
    """The file that declares the object, if it is known."""


DueConsents = Annotated[tuple[DueConsent, ...], Field(max_length=MAX_DUE_CONSENTS)]


def build_due_consent(
    annotation: str, value: str, *, given: str, file: str = "", on: str = "", field: str = ""
) -> DueConsent:
    """Return the consent `annotation: value`. `given` is the value that Git has, and `on` the object, if it is another."""
    wrong = "" if given == value else truncate(given, limit=_MAX_GIVEN_LENGTH)
    return DueConsent(annotation=annotation, field=field, value=value, given=wrong, object=on, file=file)
