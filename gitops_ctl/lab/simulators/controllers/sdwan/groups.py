"""The routes of configuration groups and policy groups, their routers and their tasks."""

from typing import Any, Final

from aiohttp import web

from gitops_ctl.lab.simulators.controllers.sdwan.parcels import build_refusal, check_envelope
from gitops_ctl.lab.simulators.controllers.sdwan.profiles import AUDIT
from gitops_ctl.lab.simulators.controllers.sdwan.state import Group, ManagerState, Router

_ROOT: Final = "/dataservice/v1/{sort:config|policy}-group"


class GroupRoutes:
    """Serves configuration groups and policy groups.

    Attributes:
        task_polls: how often a task must be polled before it ends. With 0 it ends at once.
    """

    def __init__(self, state: ManagerState) -> None:
        self._state = state
        self.task_polls = 0

    def add_to(self, router: web.UrlDispatcher) -> None:
        group = _ROOT + "/{group}"
        device = _ROOT + "/{group}/device"
        router.add_get(_ROOT, self._list_groups)
        router.add_post(_ROOT, self._create_group)
        router.add_get(group, self._get_group)
        router.add_put(group, self._update_group)
        router.add_delete(group, self._delete_group)
        router.add_get(f"{device}/associate", self._list_routers)
        router.add_post(f"{device}/associate", self._associate)
        router.add_put(f"{device}/associate", self._associate)
        router.add_delete(f"{device}/associate", self._start_task)
        router.add_get(f"{device}/variables", self._get_variables)
        router.add_put(f"{device}/variables", self._set_variables)
        router.add_get(f"{device}/variables/schema", self._get_variable_schema)
        router.add_post(f"{device}/deploy", self._start_task)
        router.add_get("/dataservice/device/action/status/{task}", self._get_task)

    async def _list_groups(self, request: web.Request) -> web.Response:
        return web.json_response(
            [self._describe_group(group) for group in self._get_groups(_is_policy(request)).values()]
        )

    async def _create_group(self, request: web.Request) -> web.Response:
        return self._store_group(Group("", is_policy=_is_policy(request)), await request.json())

    async def _get_group(self, request: web.Request) -> web.Response:
        group = self._find_group(request)
        return web.json_response({**self._describe_group(group), "topology": group.topology})

    async def _update_group(self, request: web.Request) -> web.Response:
        return self._store_group(self._find_group(request), await request.json())

    async def _delete_group(self, request: web.Request) -> web.Response:
        group = self._find_group(request)
        if self._state.list_routers(group):
            raise build_refusal("IN_USE", f"devices are associated with {group.name}")
        del self._get_groups(group.is_policy)[group.id]
        return web.Response()

    async def _list_routers(self, request: web.Request) -> web.Response:
        group = self._find_group(request)
        devices = [
            {
                "id": router.chassis_id,
                "host-name": router.variables.get("host_name", ""),
                "configStatusMessage": router.status,
                f"{request.match_info['sort']}GroupUpToDate": str(group.get_membership(router).is_up_to_date),
                "groupTopologyLabel": router.topology_label,
                "isDeployable": True,
            }
            for router in self._state.list_routers(group)
        ]
        return web.json_response({"devices": devices})

    async def _associate(self, request: web.Request) -> web.Response:
        group = self._find_group(request)
        labels = {device["id"]: device.get("groupTopologyLabel", "") for device in (await request.json())["devices"]}
        routers = self._find_routers(list(labels))
        if request.method == "POST" and any(group.get_membership(router).group_id for router in routers):
            raise build_refusal("ALREADY_ASSOCIATED", "only PUT moves a device from another group")
        for router in routers:
            self._state.associate(group, router)
            if not group.is_policy:
                router.topology_label = labels[router.chassis_id]
        return web.Response()

    async def _get_variables(self, request: web.Request) -> web.Response:
        group = self._find_group(request)
        self._state.drop_unused_variables(group)
        names = self._state.get_variable_types(group)
        devices = []
        for router in self._state.list_routers(group):
            values = group.get_membership(router).variables
            variables = [{"name": name, "value": values[name]} if name in values else {"name": name} for name in names]
            devices.append({"device-id": router.chassis_id, "variables": variables})
        groups = [{"name": group.name, "group-variables": []}]
        return web.json_response({"family": "sdwan", "groups": groups, "devices": devices})

    async def _set_variables(self, request: web.Request) -> web.Response:
        group = self._find_group(request)
        body = await request.json()
        if body.get("solution") != "sdwan":
            raise build_refusal("INVALID_SOLUTION", "solution must be sdwan")
        for device in body["devices"]:
            (router,) = self._find_routers([device["device-id"]], group)
            self._state.set_variables(group, router, {item["name"]: item["value"] for item in device["variables"]})
        return web.Response()

    async def _get_variable_schema(self, request: web.Request) -> web.Response:
        types = self._state.get_variable_types(self._find_group(request))
        properties = {name: {"properties": {"value": {"type": kind}}} for name, kind in types.items() if kind}
        return web.json_response([{"variables": [{"schema": {"properties": properties}}]}])

    async def _start_task(self, request: web.Request) -> web.Response:
        group = self._find_group(request)
        routers = self._find_routers([device["id"] for device in (await request.json())["devices"]], group)
        task = self._state.start_task(group, routers, is_deploy=request.method == "POST", polls=self.task_polls)
        return web.json_response({"parentTaskId": task.id})

    async def _get_task(self, request: web.Request) -> web.Response:
        task = self._state.tasks.get(request.match_info["task"])
        if task is None:
            return web.json_response({"data": []})
        self._state.advance_task(task)
        results = (task.results or {}).items()
        activity = ["Skipped: another operation is already in progress"] if task.has_skipped else []
        return web.json_response(
            {
                "summary": {"status": "in_progress" if task.results is None else "done"},
                "validation": {"status": "Success" if task.is_valid else "Failure", "activity": activity},
                "data": [{"uuid": router, "statusId": result, "status": result.title()} for router, result in results],
            }
        )

    def _store_group(self, group: Group, body: dict[str, Any]) -> web.Response:
        check_envelope(body, "solution", "profiles", *(() if group.is_policy else ("topology",)))
        groups = self._get_groups(group.is_policy)
        ids = [profile["id"] for profile in body.get("profiles", ())]
        if body.get("solution") != "sdwan" or "description" not in body or set(ids) - set(self._state.profiles):
            raise build_refusal("INVALID_GROUP", "solution or description is missing, or a profile does not exist")
        if any(item.name == body["name"] and item is not group for item in groups.values()):
            raise build_refusal("DUPLICATE_NAME", f"a group is already named {body['name']}")
        group.name = body["name"]
        group.description = body["description"]
        group.solution = body["solution"]
        group.profile_ids = ids
        group.topology = body.get("topology")
        groups[group.id] = group
        self._state.mark_out_of_date(group)
        return web.json_response({"id": group.id, "profiles": [{"profileId": item} for item in ids]})

    def _describe_group(self, group: Group) -> dict[str, Any]:
        routers = self._state.list_routers(group)
        profiles = [self._state.profiles[profile_id] for profile_id in group.profile_ids]
        return {
            "id": group.id,
            "name": group.name,
            "description": group.description,
            "solution": group.solution,
            "profiles": [
                {"id": item.id, "name": item.name, "type": item.type, "solution": "sdwan", "description": None, **AUDIT}
                for item in profiles
            ],
            "numberOfDevices": len(routers),
            "numberOfDevicesUpToDate": sum(group.get_membership(router).is_up_to_date for router in routers),
        }

    def _get_groups(self, is_policy: bool) -> dict[str, Group]:
        return self._state.policy_groups if is_policy else self._state.groups

    def _find_group(self, request: web.Request) -> Group:
        group = self._get_groups(_is_policy(request)).get(request.match_info["group"])
        if group is None:
            raise build_refusal("INVALID_GROUP", f"Invalid {request.match_info['sort']} group passed")
        return group

    def _find_routers(self, chassis_ids: list[str], group: Group | None = None) -> list[Router]:
        routers = [self._state.routers[item] for item in chassis_ids if item in self._state.routers]
        if not routers or len(routers) < len(chassis_ids):
            raise build_refusal("INVALID_DEVICE", "no device, or one that is not in the inventory")
        if group is not None and any(group.get_membership(router).group_id != group.id for router in routers):
            raise build_refusal("INVALID_DEVICE", f"a device is not associated with {group.name}")
        return routers


def _is_policy(request: web.Request) -> bool:
    return request.match_info["sort"] == "policy"
