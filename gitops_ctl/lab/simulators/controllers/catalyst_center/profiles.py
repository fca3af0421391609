"""The simulated Catalyst Center's API for network profiles, and for assigning them to sites."""

from collections.abc import Callable
from functools import partial
from typing import Final

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import Record
from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import ApiCall, ObjectNotFound, Route, wrap
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import define, list_values, require_members
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, ObjectTable, SimulatedObjects, TableStyle

_ROOT: Final = f"{V1}/networkProfilesForSites"
_SWITCHING: Final = "/api/v1/siteprofile"
"""The path that the web interface uses. The Intent API cannot create a switching profile."""
_TYPES: Final = {"Switching": ("siteprofile", "name"), "Wireless": ("wirelessProfiles", "wirelessProfileName")}

TABLES: Final = (
    ObjectTable(
        name="siteprofile",
        path=_SWITCHING,
        style=TableStyle.ID_IN_PATH,
        shape=define(
            "name",
            namespace=("switching",),
            profileAttributes=[define(key=("cli.templates", "day0.templates"), attribs=[define("key value")])],
        ),
        key="name",
        required="name namespace",
        refers={"profileAttributes.attribs.value": "templates.id"},
        defaults={"profileAttributes": []},
    ),
    # A site has one profile of each type.
    ObjectTable(
        name="siteAssignments",
        key="siteId type",
        refers={"Switching": "siteprofile.id", "Wireless": "wirelessProfiles.id"},
    ),
)


def _render_switching(profile: Record) -> Record:
    return {"siteProfileUuid": profile["id"], **{key: value for key, value in profile.items() if key != "id"}}


def _list_switching(call: ApiCall) -> Record:
    profiles = call.filter(call.store.select("siteprofile"), "name namespace")
    left_out: Record = {} if call.is_set("populated") else {"profileAttributes": []}
    return wrap([_render_switching(profile | left_out) for profile in profiles])


def _list_profiles(store: SimulatedObjects) -> list[Record]:
    return [
        {"id": profile["id"], "name": profile[member], "type": kind}
        for kind, (table, member) in _TYPES.items()
        for profile in store.select(table)
    ]


def _find_profile(call: ApiCall) -> Record:
    for profile in _list_profiles(call.store):
        if profile["id"] == call.ids["id"]:
            return profile
    raise ObjectNotFound


def _list_templates(call: ApiCall) -> Record:
    profile = call.store.rows["siteprofile"].get(_find_profile(call)["id"], {})
    identifiers = list_values(profile, "profileAttributes.attribs.value")
    return wrap([{"id": item, "name": call.store.rows["templates"][item]["name"]} for item in identifiers])


def _list_sites(call: ApiCall) -> Record:
    """Reply with the sites that use a profile, including those that inherit it from a site above."""
    profile = _find_profile(call)
    design = call.store.design
    kind = profile["type"]
    direct = {item["siteId"]: item[kind] for item in call.store.select("siteAssignments", type=kind)}
    nearest = {site: next((direct[s] for s in design.list_lineage(site) if s in direct), "") for site in design.sites}
    return call.reply_page([{"id": site} for site, identifier in nearest.items() if identifier == profile["id"]])


def _assign(call: ApiCall) -> Callable[[], object]:
    profile = _find_profile(call)
    store = call.store
    items = call.body.get("items") or [call.body]
    shared = {"type": profile["type"], profile["type"]: profile["id"]}
    for item in items:
        require_members(item, "id")

    def assign() -> None:
        wanted = [shared | {"siteId": store.get("sites", id=item["id"])["id"]} for item in items]
        store.save("siteAssignments", *(item for item in wanted if not store.select("siteAssignments", **item)))

    return assign


def _unassign(call: ApiCall) -> Callable[[], object]:
    """Return the function that removes a network profile from the sites that the request names.

    A site that only inherits the profile keeps it, without an error.
    """
    profile = _find_profile(call)
    site_ids = [call.ids["site"]] if "site" in call.ids else call.query.get("siteId", "").split(",")
    assigned = call.store.select("siteAssignments", **{profile["type"]: profile["id"]})
    return partial(call.store.delete, "siteAssignments", *(a["id"] for a in assigned if a["siteId"] in site_ids))


def _delete(call: ApiCall) -> Callable[[], object]:
    return partial(call.store.delete, _TYPES[_find_profile(call)["type"]][0], call.ids["id"])


ROUTES: Final = (
    Route("GET", _SWITCHING, _list_switching),
    Route("GET", f"{_SWITCHING}/{{id}}", lambda call: wrap(_render_switching(call.find("siteprofile")))),
    Route("GET", _ROOT, lambda call: call.reply_page(call.filter(_list_profiles(call.store), "type"))),
    Route("GET", f"{_ROOT}/{{id}}", lambda call: wrap(_find_profile(call))),
    Route("DELETE", f"{_ROOT}/{{id}}", _delete),
    Route("GET", f"{_ROOT}/{{id}}/templates", _list_templates),
    Route("GET", f"{_ROOT}/{{id}}/siteAssignments", _list_sites),
    Route("POST", f"{_ROOT}/{{id}}/siteAssignments", _assign, define("id")),
    Route("POST", f"{_ROOT}/{{id}}/siteAssignments/bulk", _assign, define(items=[define("id")])),
    Route("DELETE", f"{_ROOT}/{{id}}/siteAssignments/bulk", _unassign),
    Route("DELETE", f"{_ROOT}/{{id}}/siteAssignments/{{site}}", _unassign),
)
