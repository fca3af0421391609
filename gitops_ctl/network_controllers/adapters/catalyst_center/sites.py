"""Parse, read and write Catalyst Center's areas, buildings and floors, named by paths such as `Global/Europe`."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Any, Final, NamedTuple

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_int, get_object
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.network_controllers.adapters.api import ControllerApi, ControllerError, Request
from gitops_ctl.network_controllers.adapters.catalyst_center import credentials
from gitops_ctl.network_controllers.adapters.catalyst_center.client import PAGING, V1, V2, build_change
from gitops_ctl.network_controllers.adapters.fields import (
    Field,
    FieldTable,
    Values,
    build_choice,
    build_number,
    decode_members,
    encode_members,
    read_fields,
    read_items,
    read_mapping,
    to_name,
    to_text,
)
from gitops_ctl.network_controllers.adapters.model import (
    Entry,
    EntryKind,
    EntryOperation,
    Intent,
    IntentProblem,
    Key,
    Observed,
)

ROOT: Final = Key("area", "Global")
DEFAULTS: Final[JsonObject] = {
    "areas": {"parent_name": ROOT.name},
    "floors": {
        "rf_model": "Cubes And Walled Offices",
        "width": 30,
        "length": 30,
        "height": 3,
        "units_of_measure": "feet",
    },
}
_RF_MODELS: Final = (
    "Cubes And Walled Offices",
    "Drywall Office Only",
    "Free Space",
    "Indoor High Ceiling",
    "Outdoor Open Space",
)
_METERS: Final = {"meters": 1.0, "feet": 0.3048}
_DIMENSIONS: Final = ("width", "length", "height")
REFERENCES: Final = ("ip_pools_reservations", "network_settings", *credentials.NAMES)
_READ_ATTEMPTS: Final = 3
# https://github.com/CiscoDevNet/terraform-provider-catalystcenter/issues/327
_NO_LOCATION: Final = "Catalyst Center takes a building only with an address, or with both latitude and longitude"


def _to_path(value: JsonValue) -> str:
    path = to_name(value)
    if not f"{path}/".startswith("Global/") or "//" in f"{path}/":
        raise ValueError("the full path of a site, such as Global/Europe")
    return path


class _SiteType(NamedTuple):
    """The API path and keys of areas, buildings or floors. `fields` is `table` plus the keys that identify a site."""

    plural: str
    path: str
    parent: str
    table: FieldTable

    @property
    def fields(self) -> FieldTable:
        parent = Field("", _to_path, required=self.plural != "areas")
        return {"name": Field("", to_name, required=True), "parent_name": parent, **self.table}


_BUILDING: Final[FieldTable] = {
    "country": Field("country", to_text, required=True),
    "address": Field("address", to_text),
    "latitude": Field("latitude", build_number(-90, 90, digits=5), tolerance=0.000015),
    "longitude": Field("longitude", build_number(-180, 180, digits=5), tolerance=0.000015),
}
_FLOOR: Final[FieldTable] = {
    "floor_number": Field("floorNumber", build_number(-1000, 1000), required=True),
    "rf_model": Field("rfModel", build_choice(*_RF_MODELS)),
    # The controller converts between units, so a length comes back with a rounding error.
    **{name: Field(name, build_number(0.001, 100_000, digits=3), tolerance=0.005) for name in _DIMENSIONS},
    "units_of_measure": Field("unitsOfMeasure", build_choice(*_METERS)),
}
TYPES: Final = {
    "area": _SiteType("areas", f"{V1}/areas", "area", {}),
    "building": _SiteType("buildings", f"{V2}/buildings", "area", _BUILDING),
    "floor": _SiteType("floors", f"{V2}/floors", "building", _FLOOR),
}
_LOCATION: Final = ("address", "latitude", "longitude")
KINDS: Final = (
    EntryKind("area", "sites"),
    # The controller may work out the coordinates from the address, and the reverse.
    EntryKind(
        "building",
        "sites",
        clearable={(name,): None for name in _LOCATION},
        defaulted=frozenset(f"/{name}" for name in _LOCATION),
    ),
    EntryKind("floor", "sites"),
)


class Site(NamedTuple):
    """A declared site that may refer to reservations, settings or credentials. `node` is its data in the document."""

    key: Key
    pointer: str
    node: JsonObject


def parse_sites(intent: Intent, sections: JsonObject) -> list[Site]:
    """Add entries for the declared areas, buildings and floors to `intent`.

    Return the root site Global, and the sites that refer to reservations, settings or credentials.
    """
    section = read_mapping(intent, sections, "", "sites")
    read_fields(intent, section, "/sites", {}, children=("global", *(row.plural for row in TYPES.values())))
    root = read_mapping(intent, section, "/sites", "global")
    read_fields(intent, root, "/sites/global", {}, children=REFERENCES)
    referring = [Site(ROOT, "/sites/global", root)]
    entries = []
    for kind, row in TYPES.items():
        fields = row.fields
        for pointer, node in read_items(intent, section, "/sites", row.plural):
            values = read_fields(intent, node, pointer, fields, children=REFERENCES)
            if values is None:
                continue
            name = values.pop("name")
            parent = Key(row.parent, values.pop("parent_name", ROOT.name))
            # Older projects give the root its settings through an area named Global.
            key = ROOT if (kind, name, parent) == (*ROOT, ROOT) else Key(kind, f"{parent.name}/{name}")
            entry = Entry(key, pointer, values, (parent,))
            if key != ROOT:
                entries.append(entry)
            if kind == "building" and not _has_location(values):
                # Not an error: a building that exists keeps its location if the document omits it.
                entry.add_hold = _NO_LOCATION
                intent.warnings.append(IntentProblem(pointer, _NO_LOCATION))
            if not node.keys().isdisjoint(REFERENCES):
                referring.append(Site(key, pointer, node))
    intent.problems += _check_hierarchy(entries)
    intent.entries += entries
    return referring


def _has_location(values: JsonObject) -> bool:
    return bool(str(values.get("address", "")).strip()) or {"latitude", "longitude"} <= values.keys()


def _check_hierarchy(entries: list[Entry]) -> Iterator[IntentProblem]:
    kinds = {ROOT.name: ROOT.kind}
    for entry in entries:
        if kinds.setdefault(entry.key.name, entry.key.kind) != entry.key.kind:
            yield IntentProblem(entry.pointer, "a site of another type has the same name and parent_name")
    for entry in entries:
        (parent,) = entry.needs
        if kinds.get(parent.name, parent.kind) != parent.kind:
            yield IntentProblem(f"{entry.pointer}/parent_name", f"parent_name must name a site of type {parent.kind}")


async def observe_sites(api: ControllerApi, entries: Mapping[Key, Entry]) -> dict[Key, Observed]:
    """Read all sites, by key. Only those in `entries` get values. Raise ControllerError if Global is not listed."""
    items: list[Any] = await _list_sites(api)
    with pause_gc():
        keys = {item["id"]: _identify(item) for item in items}
        observed = {}
        for item in items:
            key = keys[item["id"]]
            parent = keys.get(item.get("parentId"))
            entry = entries.get(key)
            values = _decode_site(item, entry) if entry else EMPTY
            observed[key] = Observed(item["id"], values, (parent,) if parent else ())
    if ROOT not in observed:
        raise ControllerError("Forbidden", "the site Global is not listed; the account must have access to all sites")
    return observed


async def _list_sites(api: ControllerApi) -> list[JsonObject]:
    """Read all sites. Try up to three times while there are fewer than the controller counted just before, then raise.

    A site that is deleted between two pages hides another one, which only the earlier count reveals.
    """
    for _ in range(_READ_ATTEMPTS):
        count = get_int((await api.get(f"{V1}/sites/count")).json_object(), "response", "count")
        items = await api.list_all(f"{V1}/sites", replace(PAGING, expected=count))
        if len(items) >= count:
            return items
    raise ControllerError("ReplyInvalid", "the list of sites is shorter than their count")


def _identify(item: Values) -> Key:
    return ROOT if item["type"] == "global" else Key(item["type"], item["nameHierarchy"])


def _decode_site(item: Values, entry: Entry) -> JsonObject:
    if entry.key.kind == "floor":
        # The unit is not a property of a floor: a reply uses the controller's display setting.
        unit = str(entry.values.get("units_of_measure", "feet"))
        sent = item.get("unitsOfMeasure", "feet")
        item = {**item, "unitsOfMeasure": unit}
        if sent != unit:
            for name in _DIMENSIONS:
                with suppress(KeyError, TypeError):
                    item[name] = float(item[name]) * _METERS[sent] / _METERS[unit]
    return decode_members(item, TYPES[entry.key.kind].table, entry.values)


def build_site_request(operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that creates, updates or deletes a site.

    An update replaces the whole site, so it repeats the observed values that the document does not name.
    """
    row = TYPES[operation.key.kind]
    current = observed.get(operation.key)
    if operation.change == "Delete":
        return build_change(row.path, current, None)
    (parent,) = operation.needs
    merged = {**(current.values if current else get_object(DEFAULTS, row.plural)), **operation.values}
    values = {name: value for name, value in merged.items() if value is not None}
    clears_values = len(values) < len(merged)
    if operation.key.kind == "building" and clears_values and not _has_location(values):
        raise ControllerError("RequestRefused", _NO_LOCATION)
    name = operation.key.name.removeprefix(f"{parent.name}/")
    body = {"parentId": observed[parent].id, "name": name, **encode_members(values, row.table)}
    return build_change(row.path, current, body)
