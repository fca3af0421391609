"""Reads SD-WAN's feature templates, whose definitions are completed by the Manager's own description of each."""

import json
import re
from pathlib import Path
from typing import Any, Final

from msgspec.structs import replace

from gitops_ctl.network_controllers.adapters.definitions.attributes import convert_scalar, format_text
from gitops_ctl.network_controllers.adapters.definitions.model import ProviderAttribute, ProviderResource
from tools.network_controllers.provider import Definition, build_name, read_attribute

_TYPES: Final = {
    **dict.fromkeys(("number", "numberFixedInterval", "holdTime", "bandwidth"), "Int64"),
    "float": "Float64",
    "boolean": "Bool",
    "enumList": "Set",
}
_PASSPHRASES: Final = ("passphrase", "restrictedPassphrase")
# Secrets that the Manager describes as plain text.
SECRET_NAME: Final = re.compile(
    r"(^|_)(password|secret|token|key_string|(md5|shared|server|secret|digest|api)_key)$|^key$"
)


def read_feature_template(definition: Definition, models: Path) -> ProviderResource:
    """Convert a definition, with the members that every feature template has."""
    model = definition.get("model") or build_name(definition["name"])
    fields = json.loads((models / f"{model}.json").read_text())["fields"]
    constants = {"factoryDefault": False, "templateMinVersion": "15.0.0", "templateType": model}
    constants |= {"isGlobal": True} if definition.get("feature_template_is_global") == "true" else {}
    common = (
        ProviderAttribute("name", path="templateName", flags=("required",)),
        ProviderAttribute("description", path="templateDescription", flags=("required",)),
        ProviderAttribute("device_types", "Set", path="deviceType", element="String", flags=("required",)),
        *(ProviderAttribute(path=path, constant=value) for path, value in constants.items()),
        ProviderAttribute(path="templateDefinition", constant={}),
    )
    own = _read_fields(definition["attributes"], fields, "templateDefinition.")
    return ProviderResource(
        "/template/feature/",
        {"template_type": model, "get_rest_endpoint": "/template/feature/object/"},
        (*common, *own),
    )


def _read_fields(items: list[Definition], fields: list[Any], prefix: str = "") -> tuple[ProviderAttribute, ...]:
    attributes = []
    for item in items:
        field = {} if item.get("no_augment_config") == "true" else _find_field(item, fields)
        attribute = _read_field(item, field)
        attributes.append(replace(attribute, path=f"{prefix}{attribute.path}"))
        if "variable" in attribute.flags:
            attributes.append(ProviderAttribute(f"{attribute.name}_variable"))
    return tuple(attributes)


def _find_field(item: Definition, fields: list[Any]) -> Any:
    found = [field for field in fields if field["key"] == item["model_name"]]
    parents = set(item.get("data_path", ()))
    return next(field for field in found if len(found) == 1 or parents.issuperset(field.get("dataPath", ())))


def _read_field(item: Definition, field: Any) -> ProviderAttribute:
    data_type = field.get("dataType") if isinstance(field.get("dataType"), dict) else {}
    wrapper = field.get("objectType", item.get("object_type", ""))
    options = field.get("optionType", ())
    plain = read_attribute({**_describe_type(item, wrapper, data_type), **item, "attributes": ()})
    flags = set(plain.flags) - {"required"}
    if field and wrapper != "tree":
        flags |= {"mandatory"} if "ignore" not in options and "exclude_ignore" not in flags else set()
        flags |= {"variable"} if "variable" in options and "node_only_container" not in flags else set()
    is_community = (item["model_name"], plain.type) == ("name", "String") and "communit" in field.get("details", "")
    if data_type.get("type") in _PASSPHRASES or "encrypted" in flags or is_community or SECRET_NAME.search(plain.name):
        flags |= {"secret"} if plain.type == "String" else set()
    unset = None
    if "include_default_option" in flags and not flags.isdisjoint({"mandatory", "exclude_ignore"}):
        value = convert_scalar(data_type.get("default", item.get("default_value", "")), plain.type)
        unset = {"vipType": field.get("defaultOption", item.get("default_option")), "vipValue": value}
    children = _read_fields(item.get("attributes", []), field.get("children", []))
    return replace(
        plain,
        path=".".join((*(item.get("data_path") or field.get("dataPath", ())), item["model_name"])),
        attributes=(*children, ProviderAttribute("optional", "Bool")) if children else (),
        default=None,
        flags=tuple(sorted(flags)),
        wrapper=wrapper,
        keys=tuple(item.get("keys") or field.get("primaryKeys", ())) if children else (),
        unset=unset,
    )


def _describe_type(item: Definition, wrapper: str, data_type: Any) -> Definition:
    """Return the keys that a definition would need if it were complete."""
    kind = data_type.get("type", "")
    if wrapper == "tree":
        return {"type": "List"}
    if wrapper == "list":
        return {"type": "Set", "element_type": "Int64" if kind == "number" else "String"}
    if "type" in item:
        return {}
    facts: Definition = {"type": _TYPES.get(kind, "String")}
    if kind == "enumList":
        facts["element_type"] = "String"
    elif kind in ("enum", "radioButtonList"):
        words = [format_text(value["key" if kind == "enum" else "value"]) for value in data_type["values"]]
        item["enum_values"] = [*item.get("enum_values", ()), *words]
    elif kind not in _PASSPHRASES:
        for end in ("min", "max"):
            facts |= dict.fromkeys((f"{end}_int", f"{end}_float"), data_type.get(end) or 0)
            facts[f"string_{end}_length"] = data_type.get(f"{end}Length", 0)
    return facts
