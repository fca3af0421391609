"""Reads the features of SD-WAN's profiles, whose definitions are completed by the Manager's JSON Schema of each."""

import json
import re
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

from msgspec.structs import replace

from gitops_ctl.network_controllers.adapters.definitions.attributes import convert_scalar, format_text
from gitops_ctl.network_controllers.adapters.definitions.codec import OPTION, get_member
from gitops_ctl.network_controllers.adapters.definitions.model import (
    AttributeCondition,
    ProviderAttribute,
    ProviderResource,
)
from tools.network_controllers.feature_templates import SECRET_NAME
from tools.network_controllers.provider import Definition, build_name, read_attribute

_VARIABLE_NAME: Final = r"^\{\{[./\[\]a-zA-Z0-9_-]{1,124}\}\}$"
_KEPT_FLAGS: Final = {"variable", "dynamic_default", "write_as_default", "always_include"}


def read_parcel(definition: Definition, models: Path) -> ProviderResource:
    """Convert a definition, with the members that every feature has."""
    model = json.loads((models / f"{definition.get('model') or build_name(definition['name'])}.json").read_text())
    schema = get_member(model, "request.properties.data")
    common = [
        ProviderAttribute("name", path="name", flags=("required",)),
        ProviderAttribute("description", path="description", flags=("always_include",)),
        ProviderAttribute(path="data", constant={}),
    ]
    common += (
        [ProviderAttribute(path="data.type", constant=definition["type_value"])] if "type_value" in definition else []
    )
    own = _read_items(definition["attributes"], get_member(schema, "oneOf.0") or schema, "data.", is_choice=False)
    return ProviderResource(definition["rest_endpoint"], {}, (*common, *own))


def _read_items(items: list[Definition], schema: Any, prefix: str, *, is_choice: bool) -> tuple[ProviderAttribute, ...]:
    completed = [_complete(item, schema, is_choice=is_choice) for item in items if item.get("reference") != "true"]
    defaults = {item.get("tf_name"): item.get("default_value") for item in completed}
    attributes = [attribute for item in completed for attribute in _convert(item, defaults)]
    # A member may be a value or a reference, and then neither is required.
    shared = {str(item.path).removesuffix(".refId") for item in attributes if str(item.path).endswith(".refId")}
    attributes = [
        replace(item, flags=tuple(sorted({*item.flags} - {"required"}))) if item.path in shared else item
        for item in attributes
    ]
    return tuple(replace(item, path=f"{prefix}{item.path}") if item.path else item for item in attributes)


def _find_schema(item: Definition, schema: Any) -> tuple[Any, bool, bool]:
    """Return the schema of a member, whether it is in one of several alternatives, and whether it is required."""
    steps = [*item.get("data_path", ()), item["model_name"]]
    is_choice = False
    is_required = True
    for index, step in enumerate(steps):
        holder = (schema.get("items") or schema) if index else schema
        if "oneOf" in holder and (index or "properties" not in holder):
            wanted = ".".join(f"properties.{name}" for name in steps[index : index + (1 if index else 2)])
            holder = next((option for option in holder["oneOf"] if get_member(option, wanted) is not None), holder)
            is_choice = is_choice or bool(index) or len(steps) == 1
            is_required = False
        is_required &= step in holder.get("required", ())
        schema = holder["properties"][step]
    return schema, is_choice, is_required


def _find_option(schema: Any, name: str) -> Any:
    options = (schema, *schema.get("oneOf", ()))
    return next((option for option in options if get_member(option, "properties.optionType.enum.0") == name), None)


def _complete(item: Definition, parent: Any, *, is_choice: bool) -> Definition:
    """Return the definition with the keys that the provider's generator takes from the schema."""
    item = {"tf_name": build_name(item.get("model_name", "")), **item}
    if not item.get("model_name") or item.get("no_augment_config") == "true":
        return item | {"children": _read_items(item.get("attributes", []), {}, "", is_choice=is_choice)}
    schema, is_in_choice, is_required = _find_schema(item, parent)
    is_choice |= is_in_choice
    if item.get("attributes"):
        arrays = [option["items"] for option in schema.get("oneOf", ()) if "items" in option]
        inner = {"properties": {k: v for items in arrays[::-1] for k, v in items["properties"].items()}}
        children = _read_items(
            item["attributes"], inner if arrays else schema["items"], "", is_choice=is_choice or bool(arrays)
        )
        is_left_out = (is_choice and not arrays) or item.get("exclude_null") == "true"
        item |= {"min_list": schema.get("minItems", item.get("min_list")), "exclude_null": format_text(is_left_out)}
        return item | {"type": item.get("type", "List"), "children": children}
    if item.get("value"):
        return item
    value = get_member(_find_option(schema, "global"), "properties.value")
    item |= _describe_value(item, value) if value is not None else {}
    item |= {"variable": "true"} if _find_option(schema, "variable") else {}
    default = _find_option(schema, "default")
    if default and (not is_choice or item.get("default_value_present") == "true"):
        return item | _describe_default(item, default, has_global=value is not None)
    if is_choice:
        return item | {"exclude_null": "true"}
    return item | {"is_required": is_required}


def _describe_default(item: Definition, default: Any, *, has_global: bool) -> Definition:
    found = (get_member(default, f"properties.value.{name}") for name in ("default", "enum.0", "minimum"))
    value = next((value for value in found if value is not None), None)
    facts: Definition = {"default_value_present": "true"}
    if value == "":
        return facts | {"default_value_empty_string": "true"}
    key = "default_value" if has_global or item.get("write_as_default") == "true" else "value"
    return facts if value is None else facts | {key: format_text(value)}


def _describe_value(item: Definition, value: Any) -> Definition:
    declared = item.get("type", "")
    kinds = {
        get_member(value, f"{prefix}type")
        for prefix in ("", "anyOf.0.", "oneOf.0.")
        if not isinstance(get_member(value, f"{prefix}type"), list)
    }
    if declared.startswith("String") or "string" in kinds:
        words = [*item.get("enum_values", ()), *map(format_text, value.get("enum", ()))]
        lengths = {f"string_{end}_length": value[f"{end}Length"] for end in ("min", "max") if f"{end}Length" in value}
        shape = {"pattern": value.get("pattern"), "format": value.get("format")}
        return {"type": declared if declared == "StringInt64" else "String", "enum_values": words, **lengths, **shape}
    if declared == "Bool" or "boolean" in (value.get("type"), get_member(value, "oneOf.0.properties.value.type")):
        return {"type": "Bool"}
    if declared == "Int64" or kinds & {"integer", "number"}:
        name = "float" if "multipleOf" in value else "int"
        limits = {f"{end}_{name}": value[f"{end}imum"] for end in ("min", "max") if f"{end}imum" in value}
        return {"type": f"{name.title()}64", **limits}
    if item.get("element_type") and declared:
        return {}
    if value.get("type") == "array":
        return {"type": "Set", "element_type": "Int64" if get_member(value, "items.type") == "integer" else "String"}
    return {"type": "Bool" if isinstance(value.get("const"), bool) else "String"}


def _convert(item: Definition, defaults: dict[Any, Any]) -> list[ProviderAttribute]:
    value_type = item.get("type", "").replace("StringInt64", "String")
    plain = read_attribute({**item, "type": value_type or "String", "attributes": (), "value": "", "default_value": ""})
    plain = replace(plain, when=_allow_defaults(plain.when, defaults))
    if item.get("value"):
        leaf = {"optionType": item.get("value_type", "default"), "value": _read_literal(item["value"], value_type)}
        return [ProviderAttribute(path=plain.path, constant=leaf, when=plain.when)]
    flags = _KEPT_FLAGS.intersection(plain.flags)
    if children := item.get("children"):
        flags |= set() if int(item.get("min_list") or 0) or item.get("exclude_null") == "true" else {"always_include"}
        return [replace(plain, attributes=children, flags=tuple(sorted(flags)))]
    if plain.path is None or item.get("no_option_type") == "true":
        return [replace(plain, flags=tuple(sorted(flags)))]
    unset = _build_unset(item, plain)
    flags |= {"number_if_digits"} if item.get("type") == "StringInt64" else set()
    flags |= (
        {"secret"}
        if "encrypted" in plain.flags or (plain.type == "String" and SECRET_NAME.search(plain.name))
        else set()
    )
    flags |= {"required"} if item.get("is_required") and unset is None and not plain.when else set()
    form = _find_address_kind(item)
    attribute = replace(
        plain,
        wrapper=OPTION,
        unset=unset,
        flags=tuple(sorted(flags - {"always_include"})),
        pattern=None if form or item["model_name"] == "refId" else item.get("pattern"),
        address=form,
    )
    attributes = [attribute]
    attributes += [ProviderAttribute(f"{plain.name}_variable", pattern=_VARIABLE_NAME)] if "variable" in flags else []
    if unset is None and not {"always_include", "always_include_parent"}.isdisjoint(plain.flags):
        is_unset = tuple(AttributeCondition(attribute.name) for attribute in attributes)
        attributes.append(
            ProviderAttribute(
                path=".".join((*item.get("data_path", ()), "optionType")), constant="default", when=(is_unset,)
            )
        )
    return attributes


def _find_address_kind(item: Definition) -> Any:
    """Most schemas describe an address by a pattern. One that admits nothing else is recognized by samples."""
    samples = {
        "ipv4": "192.0.2.1",
        "ipv6": "2001:db8::1",
        "prefix": "192.0.2.0/24",
        "name": "a.example.net",
        "number": "1",
    }
    pattern = item.get("pattern") or ""
    found = [kind for kind, text in samples.items() if re.fullmatch(pattern, text)] if pattern else [item.get("format")]
    return found[0] if found in (["ipv4"], ["ipv6"]) and "/" not in pattern else None


def _build_unset(item: Definition, plain: ProviderAttribute) -> Definition | None:
    if item.get("default_value_present") == "true" and item.get("exclude_null") != "true":
        has_value = item.get("default_value") or item.get("default_value_empty_string") == "true"
        value = {"value": _read_literal(item.get("default_value", ""), plain.type)} if has_value else {}
        return {"optionType": "default", **value}
    if item.get("force_include") == "true":
        return {"optionType": "global", **({"value": []} if plain.element else {})}
    return None


def _read_literal(text: str, value_type: str) -> Any:
    if value_type != "String":
        with suppress(ValueError):
            return json.loads(text)
    return convert_scalar(text, "String")


def _allow_defaults(
    when: tuple[tuple[AttributeCondition, ...], ...], defaults: dict[Any, Any]
) -> tuple[tuple[AttributeCondition, ...], ...]:
    """An attribute that is not set has the word that is its default."""

    def convert(test: AttributeCondition) -> AttributeCondition:
        name = build_name(test.name)
        is_default = test.value not in ("", "true", "false") and defaults.get(name) == test.value
        return replace(test, name=name, test="equal_or_unset" if is_default else test.test)

    return tuple(tuple(map(convert, group)) for group in when)
