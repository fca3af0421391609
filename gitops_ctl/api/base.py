"""Base classes of the API models: strict types, camelCase JSON names and CEL rules.

A model and its CRD reject the same objects. Bounds and patterns become JSON Schema keywords, and a method decorated
with `rule` carries the equivalent CEL expression. Models are meant for validation at the edges of the program; the core
logic works on plain values.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise
from types import FunctionType
from typing import ClassVar, Self, cast

from pydantic import BaseModel, ConfigDict, GetJsonSchemaHandler, ValidationError, model_validator
from pydantic.alias_generators import to_camel
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema, ErrorDetails, PydanticCustomError

from gitops_ctl.api.docstrings import get_field_docstrings
from gitops_ctl.api.patterns import MESSAGES
from gitops_ctl.core.canonical import canonical_json, digest
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_causes
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str

RULES_KEY = "x-kubernetes-validations"
MAX_LISTED_ERRORS = 10


@dataclass(frozen=True, slots=True)
class CelRule:
    """A CEL validation rule and the name of the method that implements it in Python."""

    expression: str
    message: str
    method: str

    def schema(self) -> dict[str, str]:
        return {"rule": self.expression, "message": self.message}


@dataclass(frozen=True, slots=True)
class TransitionRule:
    """A CEL rule that compares an object with its previous version. Only the API server can evaluate it."""

    expression: str
    message: str

    def schema(self) -> dict[str, str]:
        return {"rule": self.expression, "message": self.message}


def write_once(field: str, *, message: str = "") -> TransitionRule:
    """Return a rule that lets a field be set once and never changed or removed."""
    return TransitionRule(
        f"!has(oldSelf.{field}) || (has(self.{field}) && self.{field} == oldSelf.{field})",
        message or f"{field} must not change or go away once it is set",
    )


def non_decreasing(field: str) -> TransitionRule:
    """Return a rule that keeps a numeric field from decreasing or being removed."""
    return TransitionRule(
        f"!has(oldSelf.{field}) || (has(self.{field}) && self.{field} >= oldSelf.{field})",
        f"{field} must never fall",
    )


def rule[M](expression: str, *, message: str) -> Callable[[Callable[[M], bool]], Callable[[M], bool]]:
    """Mark a method as the Python equivalent of a CEL `expression`; `message` is reported if either is false."""

    def decorate(check: Callable[[M], bool]) -> Callable[[M], bool]:
        setattr(check, RULES_KEY, CelRule(expression, message, check.__name__))
        return check

    return decorate


class Model(BaseModel):
    """Base class of the API models. Unknown fields are ignored, just as the API server prunes them."""

    model_config = ConfigDict(
        alias_generator=to_camel,
        validate_by_name=True,
        validate_by_alias=True,
        frozen=True,
        strict=True,
        extra="ignore",
        # Build each validator on first use, to keep imports fast.
        defer_build=True,
    )
    cel_rules: ClassVar[tuple[CelRule, ...]] = ()
    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = ()

    @classmethod
    def __pydantic_init_subclass__(cls, **kwargs: object) -> None:
        super().__pydantic_init_subclass__(**kwargs)
        # Inspect only functions: getattr on the placeholder of a deferred validator would build it.
        own = (
            getattr(attribute, RULES_KEY, None)
            for attribute in vars(cls).values()
            if isinstance(attribute, FunctionType)
        )
        cls.cel_rules = (*cls.cel_rules, *(candidate for candidate in own if isinstance(candidate, CelRule)))

    @model_validator(mode="after")
    def _check_rules(self) -> Self:
        for item in type(self).cel_rules:
            if not getattr(self, item.method)():
                raise PydanticCustomError("rule", "{message}", {"message": item.message})
        return self

    @classmethod
    def __get_pydantic_json_schema__(cls, core: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        schema = handler.resolve_ref_schema(handler(core))
        cls._add_descriptions(schema.get("properties", {}))
        rules = [item.schema() for item in cls.cel_rules] + [item.schema() for item in cls.cel_transitions]
        if rules:
            schema[RULES_KEY] = rules
        return schema

    @classmethod
    def _add_descriptions(cls, properties: dict[str, JsonSchemaValue]) -> None:
        descriptions: dict[str, str] = {}
        for base in reversed(cls.__mro__):
            descriptions |= get_field_docstrings(base) if issubclass(base, Model) else {}
        for name, description in descriptions.items():
            field = cls.model_fields.get(name)
            if field is not None and field.description is None:
                properties[field.alias or name].setdefault("description", description)

    @classmethod
    def build_default(cls) -> Self:
        """Return the model with all its defaults, as the default of a field. `cls()` would build its validator."""
        return cast("Self", cls.model_construct())

    def model_copy(self, *, update: Mapping[str, object] | None = None, deep: bool = False) -> Self:
        """Return a copy with the values of `update`, whose keys are Python field names. The values are not validated.

        Raises:
            TypeError: a key is not a field. pydantic would accept it, and leave it out of the JSON form.
        """
        fields = self.__pydantic_fields__
        for name in update or ():
            if name not in fields:
                raise TypeError(f"{type(self).__name__} has no field {name!r}")
        return super().model_copy(update=update, deep=deep)

    def to_dict(self, *, minimal: bool = False) -> dict[str, JsonValue]:
        """Return the JSON form without None values. With `minimal`, also omit fields that have their default."""
        obj: dict[str, JsonValue] = self.model_dump(
            mode="json", by_alias=True, exclude_none=True, exclude_defaults=minimal
        )
        return obj

    def to_digested(self) -> dict[str, JsonValue]:
        """Return the JSON form of which `digest_spec` makes its digest."""
        return self.to_dict()


class StrictModel(Model):
    """Base class of documents that exist only in Git. Unknown fields are an error."""

    model_config = ConfigDict(extra="forbid")


def parse[K: Model](model: type[K], obj: JsonObject, *, code: ErrorCode = ErrorCode.SCHEMA) -> K:
    """Validate `obj` and return it as a `model`.

    As in the API server, a null counts as an absent field, except in a `StrictModel`.

    Raises:
        Refused: with `code`; the message lists each invalid field by path, and the subject names the object.
    """
    try:
        text = canonical_json(obj) if issubclass(model, StrictModel) else _encode_without_nulls(obj)
        return model.model_validate_json(text, by_alias=True, by_name=False)
    except ValidationError as error:
        raise Refused(_format_errors(error), code=code, subject=_format_subject(obj)) from None
    except ValueError as error:
        raise Refused(f"not JSON: {error}", code=code, subject=_format_subject(obj)) from None


def parse_or_none[K: Model](model: type[K], obj: JsonObject) -> K | None:
    """Validate `obj` and return it as a `model`, or return None if it is empty or invalid."""
    try:
        return parse(model, obj) if obj else None
    except Refused:
        return None


def digest_spec[K: Model](model: type[K], obj: JsonObject) -> str:
    """Return the digest of an object's `spec`, parsed as `model`, or an empty string if it is empty or invalid.

    Defaults are filled in, so a document in Git and the live object that was applied from it have the same digest.
    """
    spec = parse_or_none(model, get_object(obj, "spec"))
    return digest(spec.to_digested()) if spec is not None else ""


def _encode_without_nulls(obj: JsonObject) -> bytes:
    """Return the canonical JSON of an object without its null fields.

    Most objects have no null, so the object is encoded first, and walked only if the result has one.
    """
    with suppress(TypeError):  # raised for a mapping that is not a dict
        if b"null" not in (text := canonical_json(obj)):
            return text
    return canonical_json(_without_nulls(obj))


def _without_nulls(obj: JsonObject) -> dict[str, JsonValue]:
    return {key: _strip_nulls(value) for key, value in obj.items() if value is not None}


def _strip_nulls(value: JsonValue) -> JsonValue:
    if isinstance(value, Mapping):
        return _without_nulls(value)
    if isinstance(value, (list, tuple)):
        return [_strip_nulls(item) for item in value]
    return value


def list_validation_errors(error: ValidationError) -> list[tuple[tuple[int | str, ...], str]]:
    """Return the location and message of each validation error.

    A "too short" error is dropped if the list is short only because its items are invalid.
    """
    errors = error.errors(include_url=False)
    parents = {item["loc"][:end] for item in errors for end in range(len(item["loc"]))}
    return [
        (item["loc"], _format_message(item))
        for item in errors
        if item["type"] != "too_short" or item["loc"] not in parents
    ]


def _format_errors(error: ValidationError) -> str:
    problems = [(_format_path(location), message) for location, message in list_validation_errors(error)]
    return format_causes(problems, limit=MAX_LISTED_ERRORS)


def _format_message(problem: ErrorDetails) -> str:
    if problem["type"] == "string_type":
        return _describe_non_text(problem["input"], problem["loc"])
    if problem["type"] != "string_pattern_mismatch":
        return problem["msg"]
    pattern = str(problem.get("ctx", {}).get("pattern", ""))
    return MESSAGES.get(pattern, f"must match {pattern}")


def _describe_non_text(value: object, location: tuple[int | str, ...]) -> str:
    """Return the error message for a value that should be text. It never quotes the value, which may be a secret."""
    if isinstance(value, (bool, int, float)):
        return "must be text; put it in quotes"
    if not isinstance(value, Mapping):
        return "must be text, but is empty" if value is None else "must be text, but is a list"
    lists = [name for name, step in pairwise(location) if isinstance(step, int)]
    if len(lists) > 1 and isinstance(location[-1], int):
        return (
            f"must be text, but is a mapping that its indentation puts into `{lists[-1]}`; "
            f"if it belongs to `{lists[-2]}`, align its dash with those of the other entries"
        )
    return "must be text, but is a mapping"


def _format_path(location: tuple[int | str, ...]) -> str:
    path = ""
    for step in location:
        path += f"[{step}]" if isinstance(step, int) else f".{step}"
    return path.removeprefix(".") or "document"


def _format_subject(obj: JsonObject) -> str:
    name = "/".join(part for part in (get_str(obj, "metadata", "namespace"), get_str(obj, "metadata", "name")) if part)
    return f"{get_str(obj, 'kind', default='document')} {name}".strip()
