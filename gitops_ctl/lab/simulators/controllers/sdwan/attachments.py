"""The routes that push classic templates and centralized policies to devices, and the inventory that shows them."""

from collections.abc import Callable
from typing import Any, Final

from aiohttp import web

from gitops_ctl.lab.simulators.controllers.sdwan.classic import ClassicState
from gitops_ctl.lab.simulators.controllers.sdwan.library import Item
from gitops_ctl.lab.simulators.controllers.sdwan.parcels import build_refusal
from gitops_ctl.lab.simulators.controllers.sdwan.state import ManagerState, Router, Task, push

_ROOT: Final = "/dataservice/template"
_FIXED_COLUMNS: Final = {
    "csv-status": "Status",
    "csv-deviceId": "Chassis Number",
    "csv-deviceIP": "System IP",
    "csv-host-name": "Hostname",
}
_CONFIG_TYPES: Final = {"attachfeature": ("template",), "attachcli": ("file",), "attachment": ("template", "file")}


class AttachmentRoutes:
    """Serves attachment and activation. `get_polls` tells how often a new task must be polled before it ends."""

    def __init__(self, state: ManagerState, classic: ClassicState, get_polls: Callable[[], int]) -> None:
        self._state = state
        self._classic = classic
        self._get_polls = get_polls

    def add_to(self, router: web.UrlDispatcher) -> None:
        config = f"{_ROOT}/device/config"
        policy = f"{_ROOT}/policy/vsmart"
        router.add_post(config + "/{name:input/?}", self._get_input)
        router.add_post(config + "/{name:config/?}", self._get_intended_config)
        router.add_post(config + "/{name:attach(?:feature|cli|ment)/?}", self._attach)
        router.add_get(config + "/attached/{id}", self._list_attached)
        router.add_post(f"{config}/detach", self._detach)
        router.add_post(f"{_ROOT}/config/device/mode/cli", self._detach)
        router.add_get(_ROOT + "/config/{name:attached|running}/{device:.+}", self._get_running_config)
        router.add_post(policy + "/{action:activate|deactivate}/{id}", self._activate)
        router.add_post(policy + "/{action:activate}/central/{id}", self._activate)
        router.add_get(f"{policy}/connectivity/status", self._list_vsmarts)
        router.add_get("/dataservice/system/device/{category:vedges|controllers}", self._list_inventory)

    async def _get_input(self, request: web.Request) -> web.Response:
        body = await request.json()
        template = self._find(body["templateId"], "device")
        columns = self._classic.list_columns(template, is_edited=bool(body.get("isEdited")))
        rows = []
        for device in map(self._find_device, body["deviceIds"]):
            values = {column.property: device.values.get(column.property, "") for column in columns}
            status = "complete" if all(values[c.property] or c.is_optional for c in columns) else "in_complete"
            fixed = (status, device.chassis_id, _get_address(device), device.values.get("//system/host-name", "-"))
            rows.append(dict(zip(_FIXED_COLUMNS, fixed, strict=True)) | values)
        header = [{"property": key, "title": title, "editable": False} for key, title in _FIXED_COLUMNS.items()]
        return web.json_response({"header": {"columns": header + [item.describe() for item in columns]}, "data": rows})

    async def _get_intended_config(self, request: web.Request) -> web.Response:
        body = await request.json()
        template = self._find(body["templateId"], "device")
        is_edited = bool(body.get("isEdited"))
        values, _ = self._read_values(template, body["device"], is_edited=is_edited)
        return web.Response(text=self._classic.render(template, values, is_edited=is_edited))

    async def _get_running_config(self, request: web.Request) -> web.Response:
        return web.json_response({"config": self._find_device(request.match_info["device"]).running})

    async def _attach(self, request: web.Request) -> web.Response:
        entries = (await request.json())["deviceTemplateList"]
        templates = [self._find(entry["templateId"], "device") for entry in entries]
        is_edited = any(entry.get("isEdited") for entry in entries)
        edits = [edit for edit in self._classic.edits if set(edit.templates) & set(templates)]
        if is_edited and not edits:
            raise build_refusal("EXPIRED", "no edit is open", "Template edit request has expired")
        desired = {}
        is_valid = True
        for template, entry in zip(templates, entries, strict=True):
            is_valid &= template.body["configType"] in _CONFIG_TYPES[request.match_info["name"].rstrip("/")]
            for row in entry["device"]:
                device = self._find_device(row["csv-deviceId"])
                if device.group_id or device.model not in ("", template.body["deviceType"]):
                    raise build_refusal("INVALID_DEVICE", "the device is in a configuration group, or another model")
                values, is_complete = self._read_values(template, row, is_edited=is_edited)
                desired[device.chassis_id] = template, values
                is_valid &= is_complete

        def send(device: Router) -> str:
            template, values = desired[device.chassis_id]
            result = push(device)
            if result != "failure":
                device.template_id = template.id
                device.values = values
            if result == "success":
                device.running = self._classic.render(template, values, is_edited=is_edited)
            return result

        def end(task: Task) -> None:
            self._classic.close(edits, keep=is_edited and task.has_effect)

        return self._start(Task("attach", list(map(self._find_device, desired)), send, is_valid, end))

    async def _detach(self, request: web.Request) -> web.Response:
        def release(device: Router) -> str:
            device.template_id = ""
            return "success"

        devices = [self._find_device(device["deviceId"]) for device in (await request.json())["devices"]]
        return self._start(Task("detach", devices, release))

    async def _activate(self, request: web.Request) -> web.Response:
        classic = self._classic
        action = request.match_info["action"]
        policy = self._find(request.match_info["id"], "policy/vsmart")
        before = classic.active_policy
        vsmarts = list(self._state.vsmarts.values())
        if not vsmarts or not all(vsmart.template_id for vsmart in vsmarts):
            raise build_refusal("NOT_MANAGED", "vSmarts are not in vManage mode", "Failed to activate policy")
        if action == "deactivate" and policy is not before:
            raise build_refusal("NOT_ACTIVE", f"{policy.name} is not active")
        is_edited = bool((await request.json()).get("isEdited"))

        def send(vsmart: Router) -> str:
            classic.active_policy = policy if action == "activate" else None
            result = push(vsmart)
            if result == "success":
                template = classic.library.items[vsmart.template_id]
                vsmart.running = classic.render(template, vsmart.values, is_edited=is_edited)
            return result

        def end(task: Task) -> None:
            classic.close([edit for edit in classic.edits if edit.item is before], keep=is_edited and task.has_effect)
            if not task.has_effect:
                classic.active_policy = before

        return self._start(Task(action, vsmarts, send, on_end=end))

    async def _list_attached(self, request: web.Request) -> web.Response:
        devices = self._classic.list_attached(self._find(request.match_info["id"], "device"))
        return web.json_response({"data": [_describe_device(device) for device in devices]})

    async def _list_vsmarts(self, request: web.Request) -> web.Response:
        rows = [
            {
                "deviceUUID": vsmart.chassis_id,
                "operationMode": "vmanage" if vsmart.template_id else "cli",
                "deviceIp": _get_address(vsmart),
                "local-system-ip": _get_address(vsmart),
                "isOnline": vsmart.is_online,
            }
            for vsmart in self._state.vsmarts.values()
        ]
        return web.json_response({"data": rows})

    async def _list_inventory(self, request: web.Request) -> web.Response:
        devices = self._state.routers if request.match_info["category"] == "vedges" else self._state.vsmarts
        rows = []
        for device in devices.values():
            template = self._classic.library.items.get(device.template_id)
            row = _describe_device(device) | {
                "chasisNumber": device.chassis_id,
                "deviceModel": device.model or "vedge-C8000V",
                "configOperationMode": "vmanage" if template or device.group_id else "cli",
                "configStatusMessage": device.status,
                "reachability": "reachable" if device.is_online else "unreachable",
            }
            rows.append(row | ({"template": template.name, "templateId": template.id} if template else {}))
        return web.json_response({"data": rows})

    def _read_values(self, template: Item, row: dict[str, Any], *, is_edited: bool) -> tuple[dict[str, str], bool]:
        """Return the values of a device as the Manager keeps them, and whether they are complete."""
        columns = self._classic.list_columns(template, is_edited=is_edited)
        values = {column.property: column.conceal(str(row.get(column.property, ""))) for column in columns}
        return values, all(c.is_optional or values[c.property] not in ("", "TEMPLATE_IGNORE") for c in columns)

    def _start(self, task: Task) -> web.Response:
        if not task.routers:
            raise build_refusal("INVALID_DEVICE", "the request names no device")
        return web.json_response({"id": self._state.run_task(task, self._get_polls()).id})

    def _find(self, item_id: str, kind: str) -> Item:
        item = self._classic.library.items.get(item_id)
        if item is None or item.kind != kind:
            raise build_refusal("NOT_FOUND", "no such id", "Failed to find specified resource")
        return item

    def _find_device(self, chassis_id: str) -> Router:
        device = self._state.routers.get(chassis_id) or self._state.vsmarts.get(chassis_id)
        if device is None:
            raise build_refusal("INVALID_DEVICE", f"{chassis_id} is not in the inventory")
        return device


def _get_address(device: Router) -> str:
    return device.values.get("//system/system-ip", "-")


def _describe_device(device: Router) -> dict[str, Any]:
    personality = "vsmart" if device.model == "vsmart" else "vedge"
    names = {
        key: device.values[f"//system/{key}"] for key in ("host-name", "site-id") if f"//system/{key}" in device.values
    }
    kinds = {"personality": personality, "deviceType": personality}
    return {"uuid": device.chassis_id, "deviceIP": _get_address(device), **kinds, **names}
