"""Sessions, health, inventory and tasks of SD-WAN Manager, as Cisco's `catalystwan` and Terraform provider use them."""

import re
from collections.abc import Collection, Mapping
from typing import ClassVar, Final

from gitops_ctl.controllers.adapters.api import ControllerApi, ControllerError, Reply, Request, Send, join_path
from gitops_ctl.controllers.adapters.base import ConfigAdapter
from gitops_ctl.controllers.adapters.model import (
    Health,
    Intent,
    Inventory,
    Key,
    Observed,
    ObserveScope,
    Operation,
    TaskState,
)
from gitops_ctl.controllers.adapters.sdwan import model
from gitops_ctl.controllers.adapters.sdwan.observe import ManagerObserver, read_list
from gitops_ctl.controllers.adapters.sdwan.parse import DocumentParser
from gitops_ctl.controllers.adapters.sdwan.writes import build_write
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str

_HEADER_VALUE: Final = re.compile(r"[!-~]{1,4096}")
_ROUTES: Final = {"ipv4_static_routes": {"gateway": "nexthop"}, "ipv6_static_routes": {"gateway": "nexthop"}}
_SYSTEM_NAMES: Final = {feature.key: {"name": feature.key} for feature in model.PROFILES["system_profile"].features}


class SdwanAdapter(ConfigAdapter):
    """Manages feature profiles, configuration groups and the routers of sites."""

    least_release = "20.15"
    kinds = model.KINDS
    # Only the profile tells which variables are secret, and it may be in another document.
    private_keys = frozenset({"cli_configuration", "device_variables"})
    # The values of netascode/terraform-sdwan-nac-sdwan 1.4.0 for the keys that the tables cover.
    defaults: ClassVar[JsonObject] = {
        "sites": {"routers": {"configuration_group_deploy": True}},
        "feature_profiles": {
            "cli_profiles": {"config": {"name": "config"}},
            "service_profiles": {"lan_vpns": _ROUTES},
            "system_profiles": {**_SYSTEM_NAMES, "aaa": {"name": "aaa", "auth_order": ["local"]}},
            "transport_profiles": {
                "gps_features": {"gps_enable": True},
                "management_vpn": {"name": "management_vpn", **_ROUTES},
                "wan_vpn": {
                    "name": "wan_vpn",
                    "ethernet_interfaces": {"tunnel_interface": {"ipsec_encapsulation": True}},
                    **_ROUTES,
                },
            },
        },
    }

    async def log_in(self, send: Send, credentials: Mapping[str, str]) -> Mapping[str, str]:
        form = {"j_username": credentials["username"], "j_password": credentials["password"]}
        reply = await send(Request("POST", "/j_security_check", form=form))
        # A refused login also answers 200 and sets the cookie, but it has the login page as its body.
        if reply.body.strip() or not reply.cookies.get("JSESSIONID"):
            raise ControllerError("AuthenticationFailed", "the Manager refused the user name or password")
        cookie = {"Cookie": f"JSESSIONID={reply.cookies['JSESSIONID']}"}
        reply = await send(Request("GET", "/dataservice/client/token", headers=cookie))
        token = reply.body.decode("latin-1").strip()
        if _is_page(reply) or not _HEADER_VALUE.fullmatch(token):
            raise ControllerError("AuthenticationFailed", "the Manager accepted the login but issued no CSRF token")
        return {**cookie, "X-XSRF-TOKEN": token}

    async def log_out(self, send: Send, headers: Mapping[str, str]) -> None:
        await send(Request("POST", "/logout", headers=headers))

    def is_session_expired(self, reply: Reply) -> bool:
        return reply.status == 401 or (reply.status == 200 and _is_page(reply))

    def read_error_code(self, reply: Reply) -> str:
        return get_str(reply.json_object(), "error", "code")

    async def probe(self, api: ControllerApi) -> Health:
        return Health(await self.read_release(api), "v1")

    async def read_release(self, api: ControllerApi) -> str:
        return get_str((await api.get("/dataservice/client/server")).json_object(), "data", "platformVersion")

    async def read_inventory(self, api: ControllerApi) -> Inventory:
        devices = await read_list(api, "/dataservice/device", "data")
        routers = [device for device in devices if device["device-type"] == "vedge"]
        unreachable = sum(device.get("reachability") != "reachable" for device in devices)
        counts = f"routers: {len(routers)}, control components: {len(devices) - len(routers)}"
        return Inventory(f"{counts}, unreachable: {unreachable}")

    def parse(self, sections: JsonObject, managed: Collection[str]) -> Intent:
        return DocumentParser(sections, managed).parse()

    async def observe(self, api: ControllerApi, scope: ObserveScope) -> Mapping[Key, Observed]:
        return await ManagerObserver(api, scope).observe()

    async def build_request(
        self, api: ControllerApi, operation: Operation, observed: Mapping[Key, Observed]
    ) -> Request:
        return await build_write(api, operation, observed)

    def read_task_id(self, operation: Operation, reply: Reply) -> str:
        if operation.key.kind == model.DEPLOYMENT:
            task_id = get_str(reply.json_object(), "parentTaskId")
            if not task_id:
                raise ControllerError("ReplyInvalid", f"the reply to {reply.request} names no task")
            return task_id
        if operation.key.kind == model.ROUTER and operation.change == "Delete" and reply.body.strip():
            return get_str(reply.json_object(), "parentTaskId")
        return ""

    async def poll_task(self, api: ControllerApi, task_id: str) -> TaskState:
        reply = await api.find(join_path("/dataservice/device/action/status", task_id))
        task = reply.json_object() if reply else {}
        validation, routers = get_object(task, "validation"), get_objects(task, "data")
        is_invalid = "failure" in get_str(validation, "status").lower()
        status = get_str(task, "summary", "status").lower()
        if status != "done" and not is_invalid:
            return TaskState("Running" if status == "in_progress" else "Unknown")
        if any(map(_is_skipped, (validation, *routers))):
            return TaskState("Failed", "DeviceBusy", is_skipped=True)
        if is_invalid:
            return TaskState("Failed", "ValidationFailure")
        if any("failure" in get_str(router, "statusId").lower() for router in routers):
            return TaskState("Failed", "DeviceFailure", is_final=True)
        return TaskState("Succeeded") if routers else TaskState("Failed", "NoDeviceReached", is_skipped=True)


def _is_skipped(result: JsonObject) -> bool:
    """Only its log tells that a task left out a busy router: https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/586."""
    is_logged = "operation is already in progress" in str(result.get("activity")).lower()
    return is_logged or get_str(result, "statusId").lower() == "skipped"


def _is_page(reply: Reply) -> bool:
    """Return True for HTML, which the Manager sends with status 200 to a request without a session."""
    return reply.body[:256].lstrip().lower().startswith((b"<html", b"<!doctype html"))
