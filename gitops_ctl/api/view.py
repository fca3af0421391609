"""Typed reading of raw objects, without validation.

Informers keep objects as plain JSON, and an event handler reads only a few fields of each. `get_str(obj, "spec", "ulr")`
silently gives "", and `parse` costs too much there and rejects a whole object for one bad field. A view lies between:

    view_as(GitSource, obj).spec.ref.branch

To mypy it is the model, so a misspelt field is an error. At run time each attribute reads one key of the JSON. Nothing
is copied or checked beforehand, and no read raises. A field that is missing or has the wrong type gives the model's
default. If it has none, it gives an empty value: "", 0, False, () or a view of an empty object.

A view has the fields of its model, and the properties that the model defines. It has none of the methods, such as
`to_dict`; `get_json` returns the JSON behind it. Use `parse` where an invalid object must be refused.
"""

from collections.abc import Callable, Mapping
from functools import cache
from types import NoneType, UnionType
from typing import Annotated, Any, Final, ForwardRef, Literal, TypeAlias, Union, cast, get_args, get_origin

from pydantic.fields import FieldInfo

from gitops_ctl.api.base import Model
from gitops_ctl.core.json_value import EMPTY, JsonObject

_Convert: TypeAlias = Callable[[Any], Any]
"""Turns a JSON value into the value of a field. It returns None if the JSON value has another type."""

_EMPTY_SCALARS: Final = {str: "", int: 0, float: 0.0, bool: False}


class _JsonView:
    """Base of the generated classes that read raw JSON by the fields of a model.

    Two views are equal if they have the same class and equal JSON. Comparing one with a parsed model raises TypeError.
    """

    __slots__ = ("_json",)
    __hash__ = None  # type: ignore[assignment]

    def __init__(self, json: JsonObject) -> None:
        self._json = json

    def __eq__(self, other: object) -> bool:
        if isinstance(other, Model):
            raise TypeError("a view cannot be compared with a parsed model; compare their fields")
        return isinstance(other, _JsonView) and type(self) is type(other) and self._json == other._json


def view_as[M: Model](model: type[M], obj: JsonObject | None) -> M:
    """Wrap `obj` so that it is read by the fields of `model`, without validation. None counts as an empty object."""
    return cast("M", _build_view_class(model)(obj or EMPTY))


def get_json(view: Model | None) -> JsonObject:
    """Return the raw JSON that a result of `view_as` wraps, including unknown fields. None gives an empty object."""
    return EMPTY if view is None else cast("_JsonView", view)._json


@cache
def _build_view_class(model: type[Model]) -> type[_JsonView]:
    members: dict[str, object] = {"__slots__": ()}
    for base in reversed(model.__mro__[: model.__mro__.index(Model)]):
        members |= {name: member for name, member in vars(base).items() if isinstance(member, property)}
    if any(isinstance(field.annotation, ForwardRef) for field in model.model_fields.values()):
        model.model_rebuild()  # the model refers to one that is defined after it
    members |= {name: _build_property(field.alias or name, field) for name, field in model.model_fields.items()}
    return type(f"{model.__name__}View", (_JsonView,), members)


def _build_property(key: str, field: FieldInfo) -> property:
    convert, empty = _build_converter(field.annotation)
    default = empty if field.is_required() else field.get_default(call_default_factory=True)
    if isinstance(default, Model):
        # `to_dict` builds the model's validator, which a view has no other use for.
        default = convert(default.to_dict(minimal=True) if default.model_fields_set else EMPTY)

    def read(view: _JsonView) -> Any:
        value = convert(view._json.get(key))
        return default if value is None else value

    return property(read)


def _build_converter(annotation: Any) -> tuple[_Convert, object]:
    """Return the function that converts JSON to a field's type, and the empty value that stands in for a missing field.

    The function returns None for a JSON value of another type.
    """
    origin = get_origin(annotation)
    arguments = get_args(annotation)
    if origin is Annotated:
        return _build_converter(arguments[0])
    if origin in (Union, UnionType):
        return _build_union_converter(arguments)
    if origin is tuple:
        return _build_tuple_converter(arguments[0]), ()
    if origin in (Mapping, dict):
        return _build_mapping_converter(arguments[1]), EMPTY
    if isinstance(annotation, type) and issubclass(annotation, Model):
        view_class = _build_view_class(annotation)
        # Decoders produce dicts, and the exact type check is much faster than the ABC check.
        return (
            lambda value: view_class(value) if type(value) is dict or isinstance(value, Mapping) else None,
            view_class(EMPTY),
        )
    return _build_scalar_converter(type(arguments[0]) if origin is Literal else annotation)


def _build_scalar_converter(kind: Any) -> tuple[_Convert, object]:
    if kind not in _EMPTY_SCALARS:  # free-form JSON
        return lambda value: value, None
    if kind is str:  # a status that this process built can hold members of a StrEnum
        return lambda value: value if isinstance(value, str) else None, ""
    accepted = (int, float) if kind is float else (kind,)  # exact types, because a bool is an int
    return lambda value: value if type(value) in accepted else None, _EMPTY_SCALARS[kind]


def _build_union_converter(members: tuple[Any, ...]) -> tuple[_Convert, object]:
    converters, empties = zip(*(_build_converter(member) for member in members if member is not NoneType), strict=True)
    empty = None if NoneType in members else empties[0]
    if len(converters) == 1:
        return converters[0], empty
    return lambda value: next((found for convert in converters if (found := convert(value)) is not None), None), empty


def _build_tuple_converter(item_type: Any) -> _Convert:
    convert_item, _ = _build_converter(item_type)

    def convert(value: Any) -> tuple[Any, ...] | None:
        if not isinstance(value, (list, tuple)):
            return None
        return tuple([item for item in map(convert_item, value) if item is not None])

    return convert


def _build_mapping_converter(value_type: Any) -> _Convert:
    convert_item, empty = _build_converter(value_type)

    def convert(value: Any) -> Mapping[str, Any] | None:
        if not isinstance(value, Mapping):
            return None
        if empty is None:  # free-form JSON, in which null is a value
            return value
        return {key: found for key, item in value.items() if (found := convert_item(item)) is not None}

    return convert
