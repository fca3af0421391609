"""The routes of device tags."""

import uuid
from collections.abc import Callable
from typing import Final

from aiohttp import web

from gitops_ctl.lab.simulators.controllers.sdwan.parcels import build_refusal
from gitops_ctl.lab.simulators.controllers.sdwan.state import ManagerState

_ROOT: Final = "/dataservice/v1/tags"


class TagRoutes:
    """Serves tags. A tag cannot be changed, and the reply to its creation has no id."""

    def __init__(self, state: ManagerState, get_release: Callable[[], str]) -> None:
        self._state = state
        self._get_release = get_release

    def add_to(self, router: web.UrlDispatcher) -> None:
        router.add_get(_ROOT, self._list)
        router.add_post(_ROOT, self._create)
        router.add_delete(_ROOT, self._delete)
        router.add_post(f"{_ROOT}/associate", self._associate)
        router.add_get(_ROOT + "/{tag}", self._get)

    async def _list(self, request: web.Request) -> web.Response:
        tags = list(self._state.tags.values())
        # Pull request 711 of the Terraform provider: from 20.18 on, only a single tag lists its devices.
        if tuple(map(int, self._get_release().split(".")[:2])) >= (20, 18):
            tags = [{**tag, "tagAssociation": []} for tag in tags]
        return web.json_response(tags)

    async def _get(self, request: web.Request) -> web.Response:
        return web.json_response(self._state.tags[request.match_info["tag"]])

    async def _create(self, request: web.Request) -> web.Response:
        for item in (await request.json())["data"]:
            if any(tag["name"] == item["name"] for tag in self._state.tags.values()):
                raise build_refusal("DUPLICATE_NAME", f"a tag is already named {item['name']}")
            tag_id = str(uuid.uuid4())
            self._state.tags[tag_id] = {**item, "id": tag_id, "tagAssociation": []}
        return web.json_response({})

    async def _delete(self, request: web.Request) -> web.Response:
        if self._state.tags[request.query["tagId"]]["tagAssociation"]:
            raise build_refusal("IN_USE", "devices have the tag")
        del self._state.tags[request.query["tagId"]]
        return web.Response()

    async def _associate(self, request: web.Request) -> web.Response:
        devices = {item["tagId"]: item["objects"] for item in (await request.json())["data"]}
        named = {device["id"] for objects in devices.values() for device in objects}
        if named - self._state.routers.keys() or devices.keys() - self._state.tags.keys():
            raise build_refusal("INVALID_DEVICE", "a device or a tag does not exist")

        # Pull request 745 of the Terraform provider: each device that is named keeps only the tags of this request.
        is_removal = request.query.get("operationType") == "DELETE"
        for tag_id, tag in self._state.tags.items():
            objects = devices.get(tag_id, [])
            removed = {device["id"] for device in objects} if is_removal else named
            kept = [device for device in tag["tagAssociation"] if device["id"] not in removed]
            tag["tagAssociation"] = kept if is_removal else kept + objects
        return web.json_response({})
