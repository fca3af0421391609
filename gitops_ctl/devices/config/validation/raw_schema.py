"""Builds the JSON Schema of raw data files for editors. It accepts whatever the resolver accepts."""

from functools import reduce
from typing import Any, Final

from gitops_ctl.devices.config.validation.products import build_product_profile, load_product_model
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.catalog import build_json_schema
from gitops_ctl.documents.nac.translation import KeyRule

_DIALECT: Final = "http://json-schema.org/draft-07/schema#"
"""The newest draft that the YAML support of common editors implements in full."""

_NAME: Final = {"type": ["string", "integer"]}
_NAMES: Final = {"type": ["array", "null"], "items": _NAME}
_TEXT: Final = {"type": ["string", "null"]}
_UNUSED: Final = {"description": "Not used: the CiscoDevice has the address."}
_POLICY: Final = {"enum": ["merge", "replace", None]}

Schema = dict[str, Any]


def build_raw_schema(key: str, *, definition: str = "configuration") -> Schema:
    """Return the JSON Schema of a raw Network as Code data file for a top-level `key`, such as `iosxe`.

    Files are merged, so only the names of list items are required. `definition` names the shared subschema.
    """
    profile = build_product_profile(key)
    module = load_product_model(key).module
    rules = module.select_rules("")
    configuration = _accept_expressions(_add_module_keys(build_json_schema(profile.dialect.tables), module.key_rules))
    interface = _add_interface_keys(
        configuration["properties"].get("interfaces", {}), has_ranges=rules.has_interface_ranges
    )
    reference = {"$ref": f"#/definitions/{definition}"}
    shared = {
        "variables": {"type": ["object", "null"]},
        "templates": _NAMES,
        "configuration": reference,
        "yang_profile": _build_profile_schema(profile),
    }
    cli = {"content": _TEXT, "order": {"type": "integer"}, "stage": {"enum": ["post", None]}}
    device = {
        **shared,
        **dict.fromkeys(("url", "host", "protocol"), _UNUSED),
        "managed": {"type": "boolean"},
        "device_groups": _NAMES,
        "interface_group_policy": _POLICY,
        "cli_templates": _build_named_list(cli),
    }
    template = {**cli, "type": {"enum": ["model", "file", "cli"]}, "file": _TEXT, "configuration": reference}
    product = {
        "global": _build_mapping(shared),
        "devices": _build_named_list(device),
        "device_groups": _build_named_list({**shared, "devices": _NAMES}),
        "interface_groups": _build_named_list({"configuration": interface}),
        "templates": _build_named_list(template),
    }
    # A file of routers may have switches too, which this schema then leaves open.
    root = {"iosxe": _build_mapping({}), "defaults": _build_mapping({key: _build_mapping({})})}
    return {
        "$schema": _DIALECT,
        "title": f"Network as Code data for {profile.product.replace(' ', '-')}",
        **_build_mapping(root | {key: _build_mapping(product)}),
        "definitions": {definition: {**configuration, "type": ["object", "null"]}},
    }


def _build_profile_schema(profile: DeviceProfile) -> Schema:
    properties = {
        "release": {"type": ["string", "number", "null"], "examples": list(profile.releases)},
        "platform": {"enum": [*profile.platform_names, None]},
        "extra_nodes": {"type": ["array", "null"], "items": {"type": "string"}},
    }
    return {"type": ["object", "null"], "additionalProperties": False, "properties": properties}


def _build_mapping(properties: Schema) -> Schema:
    """Return the schema of a mapping. It allows other keys, because projects keep notes and template data there."""
    return {"type": ["object", "null"], "properties": properties}


def _build_named_list(properties: Schema) -> Schema:
    item = {**_build_mapping({"name": _NAME, **properties}), "required": ["name"]}
    return {"type": ["array", "null"], "items": item}


def _add_module_keys(schema: Any, rule: KeyRule) -> Schema:
    """Return a copy of the JSON Schema of a mapping or a list, with the keys that `rule` translates."""
    if not rule.below:
        return dict(schema)
    if "items" in schema:
        return {**schema, "items": _add_module_keys(schema["items"], rule)}
    if "properties" not in schema:
        return dict(schema)

    properties = dict(schema["properties"])
    for key, child in rule.below.items():
        own = reduce(lambda parent, step: parent["properties"][step], (child.to or key).split("."), schema)
        # The translation checks a value whose form it changes.
        added = {} if child.convert and not child.below else _add_module_keys(own, child)
        properties[key] = {"anyOf": [properties[key], added]} if child.to and key in properties else added
    return {**schema, "properties": properties}


def _accept_expressions(schema: Any) -> Schema:
    """Return a copy of a JSON Schema that also accepts a `${...}` string in place of any value, list or mapping."""
    result = dict(schema)
    if "properties" in result:
        result["properties"] = {key: _accept_expressions(child) for key, child in result["properties"].items()}
    if "items" in result:
        result["items"] = _accept_expressions(result["items"])
    for combinator in {"anyOf", "oneOf"} & result.keys():
        result["anyOf"] = [_accept_expressions(child) for child in result.pop(combinator)]
    types = result.get("type", "string")
    types = [types] if isinstance(types, str) else list(types)
    if "string" not in types:
        # `pattern` applies to strings only, and gives better messages in an editor than anyOf.
        result |= {"type": [*types, "string"], "pattern": r"\$\{"}
    return result


def _add_interface_keys(interfaces: Schema, *, has_ranges: bool) -> Schema:
    """Add `interface_groups` to the JSON Schema `interfaces`, in place, and with `has_ranges` also `ranges`.

    Returns the schema of an interface group's configuration, which has the keys of all interface types.
    """
    lists: Schema = interfaces.get("properties", {})
    items = {kind: child["items"] for kind, child in lists.items() if "properties" in child.get("items", {})}
    group_keys: Schema = {}
    for item in items.values():
        item["properties"].update(interface_groups=_accept_expressions(_NAMES))
        if has_ranges:
            subinterface = item["properties"].get("subinterfaces", {}).get("items", {})
            for keys in (item["properties"], subinterface.get("properties", {})):
                keys.update(interface_groups=_accept_expressions(_NAMES), interface_group_policy={})
        for key, child in item["properties"].items():
            if child not in group_keys.setdefault(key, []):
                group_keys[key].append(child)
    bounds = {"from": _NAME, "to": _NAME}
    ranges: Schema = {
        kind: {**lists[kind], "items": {**items[kind], "properties": {**items[kind]["properties"], **bounds}}}
        for kind in ("ethernets", "port_channels")
        if kind in items
    }
    if has_ranges:
        lists["ranges"] = _build_mapping(ranges)
    properties = {key: members[0] if len(members) == 1 else {"anyOf": members} for key, members in group_keys.items()}
    return {**_build_mapping(properties), "additionalProperties": False}
