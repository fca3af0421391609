"""Builds the request for each operation."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any, Final

from gitops_ctl.controllers.adapters.api import ControllerApi, ControllerError, Request
from gitops_ctl.controllers.adapters.model import Key, Observed, Operation
from gitops_ctl.controllers.adapters.sdwan import model
from gitops_ctl.controllers.adapters.sdwan.encode import PayloadEncoder
from gitops_ctl.controllers.adapters.sdwan.observe import API_VARIABLE_NAMES, GROUPS_PATH
from gitops_ctl.controllers.adapters.sdwan.scalars import (
    InvalidValueError,
    format_variable,
    parse_boolean,
    parse_integer,
    parse_number,
)
from gitops_ctl.controllers.adapters.sdwan.table import get_member, load_table
from gitops_ctl.core.json_value import JsonScalar

_VARIABLE_PARSERS: Final[Mapping[str, Callable[[str], JsonScalar]]] = {
    "string": str,
    "integer": parse_integer,
    "number": parse_number,
    "boolean": parse_boolean,
}


async def build_write(api: ControllerApi, operation: Operation, observed: Mapping[Key, Observed]) -> Request:
    """Return the one request that performs an operation."""
    key = operation.key
    if key.kind == model.ROUTER:
        return _build_association(operation, observed)
    if key.kind == model.VARIABLES:
        return await _build_variables(api, operation, observed)
    if key.kind == model.DEPLOYMENT:
        return _build_deploy(operation, observed)
    if operation.change == "Delete":
        return Request("DELETE", observed[key].raw)
    if key.kind == model.GROUP:
        collection, body = GROUPS_PATH, await _build_group(api, operation, observed)
    elif key.kind in model.PROFILES:
        collection, body = model.PROFILES[key.kind].path, {"name": key.name, **operation.values}
    else:
        collection = f"{observed[operation.needs[0]].raw}/{model.FEATURES[key.kind].path}"
        body = _build_feature(operation)
    return Request("POST", collection, body) if operation.change == "Add" else Request("PUT", observed[key].raw, body)


def _build_feature(operation: Operation) -> dict[str, Any]:
    settings = dict(operation.values)
    name, description = settings.pop("name"), settings.pop("description")
    encoder = PayloadEncoder()
    data = encoder.encode(load_table(operation.key.kind), settings, "")
    if encoder.problems:
        # The document was checked before, so the value came from a Secret.
        pointer, message = encoder.problems[0]
        raise ControllerError("RequestRefused", f"the secret at {pointer} of {operation.key} {message}")
    return {"name": name, "description": description, "data": data}


async def _build_group(api: ControllerApi, operation: Operation, observed: Mapping[Key, Observed]) -> dict[str, Any]:
    """Build a group. An update replaces it, so the topology and the profiles of other types are sent again."""
    current: Any = {} if operation.change == "Add" else (await api.get(observed[operation.key].raw)).json_object()
    ids = [observed[need].id for need in operation.needs]
    ids += [item["id"] for item in current.get("profiles") or () if f"{item['type']}_profile" not in model.PROFILES]
    return {
        "name": operation.key.name,
        "description": operation.values["description"],
        "solution": model.SOLUTION,
        "profiles": [{"id": profile_id} for profile_id in ids],
        **({"topology": current["topology"]} if current.get("topology") else {}),
    }


def _build_association(operation: Operation, observed: Mapping[Key, Observed]) -> Request:
    """Associate a router, which also moves it from another group, or take it out. Neither deploys anything."""
    body = {"devices": [{"id": operation.key.name}]}
    if operation.change == "Delete":
        return Request("DELETE", f"{observed[operation.key].raw.group_path}/device/associate", body)
    return Request("PUT", f"{observed[operation.needs[0]].raw}/device/associate", body)


async def _build_variables(api: ControllerApi, operation: Operation, observed: Mapping[Key, Observed]) -> Request:
    """Set the declared variables of one router, and send its others as they are."""
    path = f"{observed[operation.needs[0]].raw.group_path}/device/variables"
    types = await _read_variable_types(api, path)
    values = dict(observed[operation.key].raw)
    for key, declared in operation.values.items():
        name = API_VARIABLE_NAMES.get(key, key)
        current = values.get(name)
        if isinstance(declared, Mapping):
            values[name] = _convert_variable(declared[model.SECRET], types.get(name, "string"))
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
            for name, schema in (get_member(variable, ("schema", "properties")) or {}).items():
                value = get_member(schema, ("properties", "value"))
                if found := get_member(value, ("items", "type")) or get_member(value, ("type",)):
                    types[name] = str(found)
    return types


def _convert_variable(text: Any, type_name: str) -> Any:
    """Convert to the type that the Manager states, or else to the one that the text looks like."""
    if isinstance(text, list):
        return [_convert_variable(item, type_name) for item in text]
    for candidate in (type_name,) if type_name in _VARIABLE_PARSERS else ("integer", "boolean"):
        with suppress(InvalidValueError):
            value = _VARIABLE_PARSERS[candidate](text)
            # A guess must not change the text, as it would that of 0815.
            if candidate == type_name or format_variable(value) == text:
                return value
    return text


def _build_deploy(operation: Operation, observed: Mapping[Key, Observed]) -> Request:
    """Deploy a group to those routers that ask for it and that the plan lists."""
    routers = [need for need in operation.needs if need.kind == model.ROUTER and observed[need].raw.needs_deploy]
    body = {"devices": [{"id": router.name} for router in routers]}
    return Request("POST", f"{observed[operation.needs[0]].raw}/device/deploy", body)
