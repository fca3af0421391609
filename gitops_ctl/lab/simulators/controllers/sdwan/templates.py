"""The routes that read and write classic templates and policies."""

import json
from collections import Counter
from typing import Any, Final

from aiohttp import web

from gitops_ctl.lab.simulators.controllers.sdwan.classic import ClassicState
from gitops_ctl.lab.simulators.controllers.sdwan.library import Item
from gitops_ctl.lab.simulators.controllers.sdwan.parcels import build_refusal
from gitops_ctl.lab.simulators.controllers.sdwan.state import ManagerState

_ROOT: Final = "/dataservice/template"
_ID: Final = "{id:[0-9a-f-]{36}}"
_TIME: Final = 1_700_000_000_000
_DEVICE_SUMMARY: Final = ("templateName", "templateDescription", "deviceType", "deviceRole", "configType")
_DEFINITION_SUMMARY: Final = ("name", "type", "description", "mode", "optimized")


class TemplateRoutes:
    """Serves feature templates, device templates, lists, definitions and policies."""

    def __init__(self, state: ManagerState, classic: ClassicState) -> None:
        self._state = state
        self._classic = classic
        self._library = classic.library

    def add_to(self, router: web.UrlDispatcher) -> None:
        for collection, reader in (
            (_ROOT + "/{kind:feature|device}", "/object"),
            (_ROOT + "/policy/{kind:(?:list|definition)/[a-zA-Z0-9]+}", ""),
            (_ROOT + "/{kind:policy/(?:vedge|vsmart|security)}", "/definition"),
        ):
            for path in (collection, f"{collection}/"):
                router.add_get(path, self._list)
                router.add_post(path, self._create)
            router.add_get(f"{collection}{reader}/{_ID}", self._get)
            router.add_put(f"{collection}/{_ID}", self._update)
            router.add_delete(f"{collection}/{_ID}", self._delete)
        router.add_post(_ROOT + "/{kind:device}/{form:(?:feature|cli)/?}", self._create)
        router.add_put(_ROOT + "/{kind:policy/security}/{form:staging}/" + _ID, self._update)
        router.add_put(_ROOT + "/{kind:policy/vsmart}/central/" + _ID, self._update)
        router.add_get(_ROOT + "/policy/{kind:list}", self._list)
        router.add_delete(_ROOT + "/lock/{process}", self._discard_edit)

    async def _list(self, request: web.Request) -> web.Response:
        kind = _get_kind(request)
        items = [item for item in self._library.items.values() if kind in (item.kind, item.family)]
        self._library.stale -= {item.id for item in items}
        attached = Counter(device.template_id for device in self._state.list_devices())
        rows = [self._summarize(item) | self._describe_use(item, attached) for item in items]
        if request.query.get("summary", "").lower() == "true":
            rows = [{key: value for key, value in row.items() if key != "templateDefinition"} for row in rows]
        return web.json_response({"header": {"generatedOn": _TIME}, "data": rows})

    async def _get(self, request: web.Request) -> web.Response:
        item = self._find(request)
        body = item.get_body(is_edited=item.family not in ("feature", "device"))
        if item.family == "policy":
            return web.json_response(body | {"isPolicyActivated": item is self._classic.active_policy})
        if item.family == "feature":
            body = body | {"editedTemplateDefinition": item.get_body(is_edited=True)["templateDefinition"]}
        if item.family == "device":
            return web.json_response({"policyId": "", "draftMode": False, **body, "templateId": item.id})
        attached = Counter(device.template_id for device in self._state.list_devices())
        return web.json_response(body | self._describe_use(item, attached))

    async def _create(self, request: web.Request) -> web.Response:
        kind = _get_kind(request)
        body = await request.json()
        form = request.match_info.get("form", "").rstrip("/")
        if kind == "device" and form != {"template": "feature", "file": "cli"}[body["configType"]]:
            raise build_refusal("INVALID_TYPE", "configType does not fit the path")
        item = self._library.add(kind, body)
        return web.Response() if kind == "policy/security" else web.json_response({item.id_key: item.id})

    async def _update(self, request: web.Request) -> web.Response:
        item = self._find_writable(request)
        is_direct = item.kind == "policy/security" and "form" not in request.match_info
        if is_direct and self._classic.list_attached(*self._library.list_users(item)):
            raise build_refusal("IN_USE", "an attached security policy is changed through staging")
        edit = self._classic.update(item, await request.json())
        if item.kind == "policy/vsmart":
            return web.json_response([{"deviceId": vsmart} for vsmart in self._state.vsmarts] if edit else [])
        process = {"processId": edit.id} if edit else {}
        if item.family == "device":
            devices = [{"uuid": device.chassis_id} for device in self._classic.list_attached(item)]
            return web.json_response({"data": {**process, "attachedDevices": devices}})
        affected = [template.id for template in edit.templates] if edit else []
        return web.json_response({**process, "masterTemplatesAffected": affected})

    async def _delete(self, request: web.Request) -> web.Response:
        self._classic.delete(self._find_writable(request))
        return web.Response()

    async def _discard_edit(self, request: web.Request) -> web.Response:
        edits = [edit for edit in self._classic.edits if edit.id == request.match_info["process"]]
        self._classic.close(edits, keep=False)
        return web.Response()

    def _summarize(self, item: Item) -> dict[str, Any]:
        """Return what the list of a collection shows of a body."""
        body = item.get_body(is_edited=item.family not in ("feature", "device"))
        if item.family == "device":
            summary = {key: body[key] for key in _DEVICE_SUMMARY if key in body}
            return summary | {"templateClass": "cedge", "templateAttached": len(body.get("generalTemplates", ()))}
        if item.family == "definition":
            return {key: body[key] for key in _DEFINITION_SUMMARY if key in body}
        nested = {key: body[key] for key in ("templateDefinition", "policyDefinition") if key in body}
        return body | {key: value if isinstance(value, str) else json.dumps(value) for key, value in nested.items()}

    def _describe_use(self, item: Item, attached: Counter[str]) -> dict[str, Any]:
        """Return what the Manager adds to a body."""
        owner = "system" if item.is_factory else "admin"
        users = self._library.list_users(item)
        dependents = self._library.list_dependents(item)
        is_active = self._classic.active_policy in dependents
        if item.family in ("list", "definition"):
            references = [{"id": user.id, "type": user.body.get("type", ""), "property": ""} for user in users]
            use = {"referenceCount": len(users), "references": references, "isActivatedByVsmart": is_active}
            flags = {"readOnly": _is_read_only(item), "version": "0"} if item.family == "list" else {}
            return {item.id_key: item.id, "owner": owner, "lastUpdated": _TIME, "infoTag": "", **use, **flags}
        audit = {"createdBy": owner, "createdOn": _TIME, "lastUpdatedBy": owner, "lastUpdatedOn": _TIME}
        added = {item.id_key: item.id, "devicesAttached": sum(attached[user.id] for user in dependents), **audit}
        if item.family == "policy":
            if item.kind == "policy/security":
                added |= {"virtualApplicationTemplates": [], "supportedDevices": []}
            return added | {"isPolicyActivated": is_active, "mastersAttached": len(users)}
        feature = {"attachedMastersCount": len(users), "configType": "xml", "templateMinVersion": "15.0.0"}
        return added | {"factoryDefault": item.is_factory, **(feature if item.family == "feature" else {})}

    def _find(self, request: web.Request) -> Item:
        item = self._library.items.get(request.match_info["id"])
        if item is None or item.kind != _get_kind(request):
            raise build_refusal("NOT_FOUND", "no such id", "Failed to find specified resource")
        return item

    def _find_writable(self, request: web.Request) -> Item:
        item = self._find(request)
        if _is_read_only(item):
            raise build_refusal("READ_ONLY", f"{item.name} is a factory default")
        return item


def _get_kind(request: web.Request) -> str:
    return request.match_info["kind"].lower()


def _is_read_only(item: Item) -> bool:
    return item.is_factory and item.kind != "list/sla"
