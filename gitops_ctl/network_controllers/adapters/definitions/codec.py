"""Turns the attributes of a resource into a request body, and a reply into attributes."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from typing import Any, Final

from msgspec.structs import replace

from gitops_ctl.network_controllers.adapters.definitions.attributes import convert_scalar, format_text
from gitops_ctl.network_controllers.adapters.definitions.model import (
    AttributeCondition,
    Attributes,
    ProviderAttribute,
    ProviderResource,
    ValueType,
)

OPTION: Final = "option"
_ZEROS: Final[Mapping[str, Any]] = {"String": "", "Int64": 0, "Float64": 0, "Bool": False}
_VARIABLE_TYPES: Final = ("variableName", "variable")


def encode_body(resource: ProviderResource, values: Attributes, *, is_update: bool = False) -> Any:
    """Return the JSON body that creates the resource with these attribute values or, with `is_update`, updates it.

    It is a list if the paths of the resource's attributes start with a number.
    """
    return _encode_item(resource.attributes, values, is_update=is_update)


def decode_body(resource: ProviderResource, body: Any, *, is_request: bool = False) -> Attributes:
    """Return the attribute values in a reply or, with `is_request`, in a request body.

    A missing attribute gets its default or None. Write-only attributes are left out.
    """
    return _decode_item(resource.attributes, body, is_request=is_request)


def get_member(node: Any, path: str) -> Any:
    """Return the value at a dotted path, in which a number indexes a list, or None if it is missing."""
    if not path:
        return node
    for step in path.split("."):
        if isinstance(node, dict):
            node = node.get(step)
        elif isinstance(node, list) and step.isdecimal() and int(step) < len(node):
            node = node[int(step)]
        else:
            return None
    return node


def set_member(node: Any, path: str, value: Any) -> Any:
    """Set the value at a dotted path, creating missing parents, and return `node` or the container that replaces it."""
    if not path:
        return value
    step, _, rest = path.partition(".")
    if step.isdecimal() and not isinstance(node, dict):
        items = node if isinstance(node, list) else []
        items += [None] * (int(step) + 1 - len(items))
        items[int(step)] = set_member(items[int(step)], rest, value)
        return items
    members = node if isinstance(node, dict) else {}
    members[step] = set_member(members.get(step), rest, value)
    return members


def _holds(attribute: ProviderAttribute, values: Attributes) -> bool:
    return not attribute.when or any(
        all(_test(condition, values.get(condition.name)) != condition.is_negated for condition in group)
        for group in attribute.when
    )


def _test(condition: AttributeCondition, value: Any) -> bool:
    if value is None or value == []:
        return condition.value in ("", "false") or condition.test == "equal_or_unset"
    return (
        condition.value in str(value) if condition.test == "contains" else format_text(value) == condition.value != ""
    )


def select_release(resource: ProviderResource, release: tuple[int, ...]) -> ProviderResource:
    """Return the resource definition with only the attributes whose release conditions hold for `release`."""

    def select(attributes: tuple[ProviderAttribute, ...]) -> Iterator[ProviderAttribute]:
        for attribute in attributes:
            groups = [group for group in attribute.when if all(map(is_met, group))]
            if groups or not attribute.when:
                when = tuple(tuple(item for item in group if item.test != "release") for group in groups)
                yield replace(attribute, when=when, attributes=tuple(select(attribute.attributes)))

    def is_met(condition: AttributeCondition) -> bool:
        return (
            condition.test != "release"
            or (release >= tuple(map(int, condition.value.split(".")))) != condition.is_negated
        )

    return replace(resource, attributes=tuple(select(resource.attributes)))


def _encode_item(attributes: Sequence[ProviderAttribute], values: Attributes, *, is_update: bool) -> Any:
    body: Any = None
    for attribute in attributes:
        path = attribute.put_path if is_update and attribute.put_path is not None else attribute.path
        if path is None or (is_update and "exclude_from_put" in attribute.flags):
            continue
        if attribute.wrapper not in (None, OPTION):
            for member, value in _encode_wrapped(attribute, path, values):
                # An empty object only makes sure that its place exists.
                if value != {} or get_member(body, member) is None:
                    body = set_member(body, member, value)
        elif _holds(attribute, values) and (value := _encode_plain(attribute, values, is_update=is_update)) is not None:
            body = set_member(body, path, value)
        elif "null_if_unset" in attribute.flags and _holds(attribute, values):
            body = set_member(body, path, None)
    return {} if body is None else body


def _encode_plain(attribute: ProviderAttribute, values: Attributes, *, is_update: bool) -> Any:
    if attribute.wrapper == OPTION:
        return _encode_option(attribute, values)
    if attribute.constant is not None:
        return deepcopy(attribute.constant)
    value = values.get(attribute.name)
    is_forced = "always_include" in attribute.flags
    if attribute.attributes:
        items = [_encode_item(attribute.attributes, item, is_update=is_update) for item in value or ()]
        return items if items or is_forced else None
    if value is None and is_forced:
        value = _ZEROS.get(attribute.type)
    if value is None:
        return None
    if "bool_empty_string" in attribute.flags:
        return "" if value else None
    return format_text(value) if "model_type_string" in attribute.flags else _convert(attribute, value)


def _encode_option(attribute: ProviderAttribute, values: Attributes) -> Any:
    value = values.get(attribute.name)
    flags = attribute.flags
    if (variable := values.get(f"{attribute.name}_variable")) is not None and "variable" in flags:
        return {"optionType": "variable", "value": variable}
    if value is None or ("dynamic_default" in flags and value == get_member(attribute.unset, "value")):
        return deepcopy(attribute.unset)
    value = _convert(attribute, value)
    value = int(value) if "number_if_digits" in flags and isinstance(value, str) and value.isdecimal() else value
    return {"optionType": "default" if "write_as_default" in flags else "global", "value": value}


def _encode_wrapped(attribute: ProviderAttribute, path: str, values: Attributes) -> Iterator[tuple[str, Any]]:
    """Yield the dotted path and the value of each `vip…` member that encodes an attribute of a feature template."""
    value = values.get(attribute.name)
    variable = values.get(f"{attribute.name}_variable")
    flags = attribute.flags
    members: dict[str, Any] = {}
    if attribute.attributes:
        members = _wrap_list(attribute, value)
    elif "node_only_container" in flags:
        members = {"vipType": "ignore"} if value is False else {}
        if value:
            yield path, {}
    elif variable is not None or value is not None:
        members = _wrap_value(attribute, value, variable)
    elif attribute.unset is not None:
        members = attribute.unset if _holds(attribute, values) else {}
    elif "mandatory" not in flags and "exclude_ignore" not in flags:
        members = {"vipType": "ignore"}
    elif "exclude_ignore" not in flags and "." in path:
        yield path.rpartition(".")[0], {}
    if not members:
        return
    for name, member in {"vipObjectType": attribute.wrapper, **members}.items():
        yield f"{path}.{name}", member


def _wrap_list(attribute: ProviderAttribute, value: Any) -> dict[str, Any]:
    if not value and "exclude_ignore" in attribute.flags:
        return {}
    items = [_encode_wrapped_item(attribute, item) for item in value or ()]
    return {"vipType": "constant" if items else "ignore", "vipPrimaryKey": [*attribute.keys], "vipValue": items}


def _wrap_value(attribute: ProviderAttribute, value: Any, variable: str | None) -> dict[str, Any]:
    members: dict[str, Any] = {"vipType": "constant" if variable is None else "variableName"}
    has_both = "requires_const_and_var" in attribute.flags
    if variable is None or has_both:
        value = _ZEROS[attribute.type] if value is None else _convert(attribute, value)
        members["vipValue"] = format_text(value) if attribute.type == "Bool" else value
    if variable is not None or (has_both and "variable" in attribute.flags):
        members["vipVariableName"] = variable or ""
    return members


def _encode_wrapped_item(attribute: ProviderAttribute, values: Attributes) -> Any:
    item = _encode_item(attribute.attributes, values, is_update=False)
    if values.get("optional") is not None and "priority_order_always" not in attribute.flags:
        item["vipOptional"] = values["optional"]
    if values.get("optional") is not None or "priority_order_always" in attribute.flags:
        item["priority-order"] = [child.path.partition(".")[0] for child in attribute.attributes if child.path]
    return item


def _convert(attribute: ProviderAttribute, value: Any) -> Any:
    """Return a value converted to the attribute's type, or as it is if it cannot be converted.

    A secret arrives as text, and replies quote some numbers.
    """

    def convert(item: Any, value_type: ValueType) -> Any:
        with suppress(ValueError):
            return convert_scalar(item, value_type)
        return item

    if attribute.element:
        return [convert(item, attribute.element) for item in (value if isinstance(value, list) else [value])]
    return convert(value, attribute.type)


def _decode_item(attributes: Sequence[ProviderAttribute], body: Any, *, is_request: bool) -> Attributes:
    values: Attributes = {}
    for attribute in attributes:
        if attribute.name and attribute.path is not None and "write_only" not in attribute.flags:
            paths = (attribute.path,) if is_request else attribute.reply_paths or (attribute.path,)
            member = next((found for path in paths if (found := get_member(body, path)) is not None), None)
            if attribute.wrapper == OPTION:
                values |= _decode_option(attribute, member)
            elif attribute.wrapper is not None:
                values |= _decode_wrapped(attribute, member)
            else:
                values[attribute.name] = _decode_plain(attribute, member, is_request=is_request)
    # Several attributes share a member, and another attribute tells which of them it is.
    for attribute in attributes:
        if attribute.when and attribute.wrapper is None and attribute.name in values:
            is_known = all(item.name in values for group in attribute.when for item in group)
            if is_known and not _holds(attribute, values):
                values[attribute.name] = None
    return values


def _decode_plain(attribute: ProviderAttribute, member: Any, *, is_request: bool) -> Any:
    if "bool_empty_string" in attribute.flags and member is not None:
        return member == "" or _convert(attribute, member)
    if member in (None, "", [], {}):
        return attribute.default
    if attribute.attributes:
        items = member if isinstance(member, list) else [member]
        return [_decode_item(attribute.attributes, item, is_request=is_request) for item in items]
    return _convert(attribute, member)


def _decode_option(attribute: ProviderAttribute, member: Any) -> Attributes:
    kind = get_member(member, "optionType")
    value = get_member(member, "value")
    # A payload keeps the default of the release or tool that wrote it, such as 60 for the OMP hold time, now 300.
    is_other_default = kind == "default" and get_member(attribute.unset, "value") not in (None, value)
    is_set = kind == "global" or is_other_default or (kind == "default" and "write_as_default" in attribute.flags)
    values = {attribute.name: _convert(attribute, value) if is_set and value not in (None, []) else None}
    if "variable" in attribute.flags:
        values[f"{attribute.name}_variable"] = value if kind == "variable" else None
    return values


def _decode_wrapped(attribute: ProviderAttribute, member: Any) -> Attributes:
    kind = get_member(member, "vipType")
    value = get_member(member, "vipValue")
    if attribute.attributes:
        if kind == "ignore" or not isinstance(value, list):
            return {attribute.name: None}
        items = [
            _decode_item(attribute.attributes, item, is_request=False) | {"optional": item.get("vipOptional") or None}
            for item in value
        ]
        return {attribute.name: items or None}
    if "node_only_container" in attribute.flags and kind != "constant":
        return {attribute.name: (member is not None and kind != "ignore") or None}
    values = {attribute.name: _convert(attribute, value) if kind == "constant" and value not in (None, []) else None}
    if "variable" in attribute.flags:
        values[f"{attribute.name}_variable"] = member.get("vipVariableName") if kind in _VARIABLE_TYPES else None
    return values
