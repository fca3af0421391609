"""The simulated Catalyst Center's API for devices: their sites, roles, provisioning and tags."""

from collections.abc import Callable
from functools import partial
from typing import Final

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import Record, require
from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import (
    ApiCall,
    Route,
    delete_selected,
    save_objects,
    wrap,
)
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import BadRequest, define, require_members
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, ObjectTable, SimulatedObjects, TableStyle

_DEVICE_FILTERS: Final = "id hostname managementIpAddress serialNumber family platformId role"
_MEMBER_TABLES: Final = {"networkdevice": "devices", "template": "templates"}


def _place_devices(store: SimulatedObjects, device_ids: list[str], site_id: str | None) -> None:
    is_place = site_id is None or store.get("sites", id=site_id)["type"] in ("building", "floor")
    require(is_place, "A device belongs to a building or a floor")
    devices = [store.get("devices", id=identifier) for identifier in device_ids]
    for device in devices:
        is_provisioned = store.select("provisionDevices", networkDeviceId=device["id"])
        require(not is_provisioned or device.get("siteId") == site_id, "A provisioned device cannot leave its site")
    for device in devices:
        device["siteId"] = site_id


def _remove_device(store: SimulatedObjects, provisioning: Record) -> None:
    """Remove the device of a deleted provisioning from the inventory, with its tags and access point locations."""
    store.design.devices.remove(store.get("devices", id=provisioning["networkDeviceId"]))
    for name, member in (("tagMembers", "instanceUuid"), ("apLocations", "deviceId")):
        for record in store.select(name, **{member: provisioning["networkDeviceId"]}):
            del store.rows[name][record["id"]]


_PROVISIONING: Final = ObjectTable(
    name="provisionDevices",
    path=f"{V1}/sda/provisionDevices",
    style=TableStyle.LIST,
    shape=define("siteId networkDeviceId"),
    key="networkDeviceId",
    required="siteId networkDeviceId",
    fixed="siteId networkDeviceId",
    most=10,
    prepare=lambda store, new, old: _place_devices(store, [new["networkDeviceId"]], new["siteId"]),
    release=_remove_device,
    list_targets=lambda store, record: [record["networkDeviceId"]],
)
TABLES: Final = (
    _PROVISIONING,
    ObjectTable(
        name="tag",
        path=f"{V1}/tag",
        style=TableStyle.ID_IN_BODY,
        shape=define(
            "name description",
            flags="systemTag",
            dynamicRules=[define("memberType", rules=define("name operation value", lists="values", items=[dict]))],
        ),
        key="name",
        required="name",
        defaults={"systemTag": False},
        built_in=({"name": "WAN", "systemTag": True},),
    ),
    ObjectTable(name="tagMembers", key="tagId instanceUuid", refers={"tagId": "tag.id"}),
)


def _render_device(device: Record) -> Record:
    return {member: value for member, value in device.items() if member != "siteId"}


def _list_devices(call: ApiCall) -> Record:
    devices = call.reply_page(call.filter(call.store.design.devices, _DEVICE_FILTERS))["response"]
    return wrap([_render_device(device) for device in devices])


def _render_assignment(store: SimulatedObjects, device: Record) -> Record:
    if not (site := store.design.sites.get(device.get("siteId") or "")):
        return {"deviceId": device["id"]}
    place = {"siteId": site["id"], "siteNameHierarchy": site["nameHierarchy"], "siteType": site["type"]}
    return {"deviceId": device["id"], **place}


def _list_assigned(call: ApiCall) -> Record:
    require_members(dict(call.query), "siteId")
    devices = call.store.select("devices", siteId=call.query["siteId"])
    return call.reply_page([_render_assignment(call.store, device) for device in devices])


def _list_unassigned(call: ApiCall) -> Record:
    devices = call.reply_page(call.store.select("devices", siteId=None))["response"]
    return wrap({"deviceIds": [device["id"] for device in devices]})


def _assign(required: str, call: ApiCall) -> Callable[[], object]:
    require_members(call.body, required)
    return partial(_place_devices, call.store, call.body["deviceIds"], call.body.get("siteId"))


def _set_role(call: ApiCall) -> Callable[[], object]:
    require_members(call.body, "id role roleSource")
    return lambda: call.store.get("devices", id=call.body["id"]).update(call.body)


def _set_address(call: ApiCall) -> Callable[[], object]:
    require_members(call.body, "newIP")
    device = call.find("devices")

    def change() -> None:
        require(not call.store.select("devices", managementIpAddress=call.body["newIP"]), "A device has this address")
        device["managementIpAddress"] = call.body["newIP"]

    return change


def _provision(call: ApiCall) -> Callable[[], object]:
    if any(call.store.select("provisionDevices", networkDeviceId=item.get("networkDeviceId")) for item in call.body):
        raise BadRequest("Cannot provision already provisioned device", "NCHS20405")
    return save_objects(_PROVISIONING, "", call)


def _list_members(call: ApiCall) -> Record:
    require_members(dict(call.query), "memberType")
    members = call.store.select("tagMembers", tagId=call.find("tag")["id"], memberType=call.query["memberType"])
    return call.reply_page([{"id": item["instanceUuid"], "instanceUuid": item["instanceUuid"]} for item in members])


def _add_members(call: ApiCall) -> Callable[[], object]:
    store = call.store
    tag_id = call.find("tag")["id"]

    def add() -> None:
        members = [
            {"tagId": tag_id, "memberType": kind, "instanceUuid": store.get(table, id=identifier)["id"]}
            for kind, table in _MEMBER_TABLES.items()
            for identifier in call.body.get(kind) or ()
        ]
        store.save("tagMembers", *(member for member in members if not store.select("tagMembers", **member)))

    return add


def _remove_member(call: ApiCall) -> Callable[[], object]:
    member = {"tagId": call.find("tag")["id"], "instanceUuid": call.ids["member"]}
    return lambda: call.store.delete("tagMembers", call.store.get("tagMembers", **member)["id"])


_ROLE: Final = define(
    "id", role=("ACCESS", "CORE", "DISTRIBUTION", "BORDER ROUTER", "UNKNOWN"), roleSource=("AUTO", "MANUAL")
)
_DEVICES: Final = f"{V1}/networkDevices"
ROUTES: Final = (
    Route("GET", f"{V1}/network-device", _list_devices),
    Route("GET", f"{V1}/network-device/count", lambda call: wrap(len(call.store.design.devices))),
    Route("GET", f"{V1}/network-device/{{id}}", lambda call: wrap(_render_device(call.find("devices")))),
    Route("PUT", f"{V1}/network-device/brief", _set_role, _ROLE),
    Route("PUT", f"{V1}/network-device/{{id}}/management-address", _set_address, define("newIP")),
    Route("GET", f"{_DEVICES}/assignedToSite", _list_assigned),
    Route("GET", f"{_DEVICES}/notAssignedToSite", _list_unassigned),
    Route("GET", f"{_DEVICES}/{{id}}/assignedToSite", lambda c: wrap(_render_assignment(c.store, c.find("devices")))),
    Route(
        "POST",
        f"{_DEVICES}/assignToSite/apply",
        partial(_assign, "deviceIds siteId"),
        define("siteId", lists="deviceIds"),
    ),
    Route("POST", f"{_DEVICES}/unassignFromSite/apply", partial(_assign, "deviceIds"), define(lists="deviceIds")),
    Route("POST", _PROVISIONING.path, _provision, [_PROVISIONING.shape]),
    Route("DELETE", _PROVISIONING.path, partial(delete_selected, _PROVISIONING)),
    Route("GET", f"{V1}/tag/{{id}}/member", _list_members),
    Route("POST", f"{V1}/tag/{{id}}/member", _add_members, define(lists=" ".join(_MEMBER_TABLES))),
    Route("DELETE", f"{V1}/tag/{{id}}/member/{{member}}", _remove_member),
)
