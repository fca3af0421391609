"""Builds the request for each operation on a group or its routers."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any, Final

from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request
from gitops_ctl.network_controllers.adapters.definitions.attributes import convert_scalar
from gitops_ctl.network_controllers.adapters.definitions.codec import get_member
from gitops_ctl.network_controllers.adapters.definitions.model import ValueType
from gitops_ctl.network_controllers.adapters.definitions.rules import format_reference
from gitops_ctl.network_controllers.adapters.model import EntryOperation, Key, Observed
from gitops_ctl.network_controllers.adapters.sdwan.groups import model
from gitops_ctl.network_controllers.adapters.sdwan.groups.observe import API_VARIABLE_NAMES, list_profiles
from gitops_ctl.network_controllers.adapters.sdwan.profiles.model import FEATURES, PROFILES
from gitops_ctl.network_controllers.adapters.sdwan.values import SECRET, format_variable

_VARIABLE_TYPES: Final[Mapping[str, ValueType]] = {
    "string": "String",
    "integer": "Int64",
    "number": "Float64",
    "boolean": "Bool",
}


async def build_write(api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that writes a group, a router's membership or variables, or deploys a group to routers."""
    key = operation.key
    names = model.TYPES_BY_KIND[operation.key.kind]
    if key.kind == names.router:
        return _build_association(operation, observed)
    if key.kind == names.variables:
        return await _build_variables(api, operation, observed)
    if key.kind == names.deployment:
        return await _build_deploy(api, operation, observed)
    if operation.change == "Delete":
        return Request("DELETE", observed[key].raw)
    body = await _build_group(api, operation, observed)
    return Request("POST", names.path, body) if operation.change == "Add" else Request("PUT", observed[key].raw, body)


async def _build_group(
    api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
) -> dict[str, Any]:
    """Return the request body that creates or updates a configuration group or a policy group.

    An update replaces the group, so it repeats the current topology unless `device_tags` is declared, and the profiles
    of types that the entry does not control.
    """
    current: Any = {} if operation.change == "Add" else (await api.get(observed[operation.key].raw)).json_object()
    replaced = {*model.TYPES_BY_KIND[operation.key.kind].exclusive, *(need.kind for need in operation.needs)}
    ids = [observed[need].id for need in operation.needs if need.kind in PROFILES]
    topology = _build_topology(operation, observed) if "device_tags" in operation.values else current.get("topology")
    ids += [profile_id for profile, profile_id in list_profiles(current) if profile.kind not in replaced]
    return {
        "name": operation.key.name,
        "description": operation.values["description"],
        "solution": model.SOLUTION,
        "profiles": [{"id": profile_id} for profile_id in ids],
        **({"topology": topology} if topology else {}),
    }


def _build_topology(operation: EntryOperation, observed: Mapping[Key, Observed]) -> dict[str, Any]:
    parcels = {
        format_reference(need): {"parcelType": FEATURES[need.kind].parcel_type, "parcelId": observed[need].id}
        for need in operation.needs
        if need.kind in FEATURES
    }
    tags: Any = operation.values["device_tags"]
    devices = [
        {
            "criteria": {"attribute": "tag", "value": tag["name"]},
            "unsupportedFeatures": [parcels[name] for name in tag["features"]],
        }
        for tag in tags
    ]
    return {"devices": devices, "siteDevices": 2} if devices else {}


def _build_association(operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that moves a router into a group, or removes it from one. Neither deploys anything."""
    label = operation.values.get("topology_label")
    body = {"devices": [{"id": operation.key.name, **({"groupTopologyLabel": label} if label else {})}]}
    if operation.change == "Delete":
        return Request("DELETE", f"{observed[operation.key].raw.group_path}/device/associate", body)
    return Request("PUT", f"{observed[operation.needs[0]].raw}/device/associate", body)


async def _build_variables(api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that sets the declared variables of one router, and repeats its others."""
    path = f"{observed[operation.needs[0]].raw.group_path}/device/variables"
    types = await _read_variable_types(api, path)
    values = dict(observed[operation.key].raw)
    for key, declared in operation.values.items():
        name = API_VARIABLE_NAMES.get(key, key)
        current = values.get(name)
        if declared is None:
            values.pop(name, None)
        elif isinstance(declared, Mapping):
            values[name] = _convert_variable(declared[SECRET], types.get(name, "string"))
        elif current is None or format_variable(current, declared) != declared:
            values[name] = _convert_variable(declared, types.get(name, "string" if isinstance(current, str) else ""))
    variables = [{"name": name, "value": value} for name, value in values.items()]
    device: dict[str, Any] = {"device-id": operation.key.name, "variables": variables}
    return Request("PUT", path, {"solution": model.SOLUTION, "devices": [device]})


async def _read_variable_types(api: ControllerApi, path: str) -> dict[str, str]:
    reply = await api.find(f"{path}/schema")
    features: Any = reply.json() if reply else []
    types = {}
    for feature in features:
        for variable in feature.get("variables") or ():
            for name, schema in (get_member(variable, "schema.properties") or {}).items():
                value = get_member(schema, "properties.value")
                if found := get_member(value, "items.type") or get_member(value, "type"):
                    types[name] = str(found)
    return types


def _convert_variable(text: Any, type_name: str) -> Any:
    """Convert a variable's text, or list of texts, to the JSON schema type `type_name`. Keep the text if that fails.

    For an unknown type, it becomes an integer or a boolean if that does not change its spelling.
    """
    if isinstance(text, list):
        return [_convert_variable(item, type_name) for item in text]
    for candidate in (type_name,) if type_name in _VARIABLE_TYPES else ("integer", "boolean"):
        with suppress(ValueError):
            value = convert_scalar(text, _VARIABLE_TYPES[candidate])
            # A guess must not change the text, as it would that of 0815.
            if candidate == type_name or format_variable(value) == text:
                return value
    return text


async def _build_deploy(api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that deploys a group to those of the operation's routers that are out of date.

    If `operation.part` is set, it names the only router to deploy to.
    """
    names = model.TYPES_BY_KIND[operation.key.kind]
    path = observed[operation.needs[0]].raw
    if names is model.POLICY:
        # Only this read makes the Manager forget the variables that no policy uses any more. Until then, it refuses
        # the deploy: https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/552
        await api.get(f"{path}/device/variables")

    routers = [need for need in operation.needs if need.kind == names.router and observed[need].raw.needs_deploy]
    if operation.part:
        routers = [router for router in routers if model.locate_deploy(router.name) == operation.part]
    body = {"devices": [{"id": router.name} for router in routers]}
    return Request("POST", f"{path}/device/deploy", body)
