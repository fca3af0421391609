"""The SD-WAN Manager adapter: sessions, health, inventory and tasks, and the dispatch of reads and writes by kind.

It uses the API as Cisco's `catalystwan` and Terraform provider do.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from typing import ClassVar, Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.network_controllers.adapters.api import (
    ControllerApi,
    ControllerError,
    OpenEdit,
    Reply,
    Request,
    Send,
    join_path,
)
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.model import (
    ControllerHealth,
    ControllerInventory,
    EntryOperation,
    Intent,
    Key,
    Observed,
    ObserveScope,
    TaskState,
)
from gitops_ctl.network_controllers.adapters.sdwan.classic import model as classic
from gitops_ctl.network_controllers.adapters.sdwan.classic import pushes
from gitops_ctl.network_controllers.adapters.sdwan.classic import writes as classic_writes
from gitops_ctl.network_controllers.adapters.sdwan.classic.observe import ClassicObserver
from gitops_ctl.network_controllers.adapters.sdwan.classic.parse import ClassicParser
from gitops_ctl.network_controllers.adapters.sdwan.groups import model as groups
from gitops_ctl.network_controllers.adapters.sdwan.groups import tags
from gitops_ctl.network_controllers.adapters.sdwan.groups import writes as group_writes
from gitops_ctl.network_controllers.adapters.sdwan.groups.observe import GroupObserver
from gitops_ctl.network_controllers.adapters.sdwan.groups.parse import GroupParser
from gitops_ctl.network_controllers.adapters.sdwan.observer import read_list, read_release
from gitops_ctl.network_controllers.adapters.sdwan.profiles import model as profiles
from gitops_ctl.network_controllers.adapters.sdwan.profiles import writes as profile_writes

_HEADER_VALUE: Final = re.compile(r"[!-~]{1,4096}")
_ROUTES: Final = {"ipv4_static_routes": {"gateway": "nexthop"}, "ipv6_static_routes": {"gateway": "nexthop"}}
_SYSTEM_KEYS: Final = ("aaa", "banner", "basic", "bfd", "global", "logging", "mrf", "ntp", "omp", "security", "snmp")
_SYSTEM_NAMES: Final = {key: {"name": key} for key in _SYSTEM_KEYS}


class SdwanAdapter(ConfigAdapter):
    """Manages SD-WAN Manager's feature profiles, groups, classic templates and policies, and their routers."""

    least_release = "20.15"
    kinds = (*profiles.KINDS, *groups.KINDS, *tags.KINDS, *classic.KINDS)
    # Only the profile tells which variables are secret, and it may be in another document.
    private_keys = frozenset(
        {
            "authentication_key",
            "cli_config",
            "cli_configuration",
            "community_name",
            "device_variables",
            "ike_preshared_key",
            "policy_variables",
        }
    )
    # Values of netascode/terraform-sdwan-nac-sdwan 1.4.0 that resolved files spell out. The rules have all the others.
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
        if _is_html_page(reply) or not _HEADER_VALUE.fullmatch(token):
            raise ControllerError("AuthenticationFailed", "the Manager accepted the login but issued no CSRF token")
        return {**cookie, "X-XSRF-TOKEN": token}

    async def log_out(self, send: Send, headers: Mapping[str, str]) -> None:
        await send(Request("POST", "/logout", headers=headers))

    def is_session_expired(self, reply: Reply) -> bool:
        # Some releases answer a request without a session with a redirect to the login page.
        is_sent_to_login = reply.status == 302 and "/welcome.html" in f"/{reply.headers.get('location', '')}"
        return reply.status == 401 or is_sent_to_login or (reply.status == 200 and _is_html_page(reply))

    def read_error_code(self, reply: Reply) -> str:
        return get_str(reply.json_object(), "error", "code")

    async def probe(self, api: ControllerApi) -> ControllerHealth:
        return ControllerHealth(await self.read_release(api), "v1")

    async def read_release(self, api: ControllerApi) -> str:
        return await read_release(api)

    async def read_inventory(self, api: ControllerApi) -> ControllerInventory:
        devices = await read_list(api, "/dataservice/device", "data")
        routers = [device for device in devices if device["device-type"] == "vedge"]
        unreachable = sum(device.get("reachability") != "reachable" for device in devices)
        counts = f"routers: {len(routers)}, control components: {len(devices) - len(routers)}"
        return ControllerInventory(f"{counts}, unreachable: {unreachable}")

    def parse(self, sections: JsonObject, managed: Collection[str]) -> Intent:
        first = GroupParser(sections, managed).parse()
        second = ClassicParser(sections, managed).parse()
        problems = list(dict.fromkeys(first.problems + second.problems))
        return Intent(
            first.entries + second.entries,
            problems,
            first.unsupported + second.unsupported,
            first.warnings + second.warnings,
            first.unused + second.unused,
        )

    async def observe(self, api: ControllerApi, scope: ObserveScope) -> Mapping[Key, Observed]:
        return {**await GroupObserver(api, scope).observe(), **await ClassicObserver(api, scope).observe()}

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        if operation.key.kind in classic.KIND_NAMES:
            return await classic_writes.build_write(api, operation, observed)
        if operation.key.kind in groups.TYPES_BY_KIND:
            return await group_writes.build_write(api, operation, observed)
        if operation.key.kind in (tags.TAG, tags.ROUTER_TAG):
            return await tags.build_write(api, operation, observed)
        return await profile_writes.build_write(api, operation, observed)

    def find_open_edit(
        self, api: ControllerApi, operation: EntryOperation, reply: Reply, observed: Mapping[Key, Observed]
    ) -> OpenEdit | None:
        is_edit = operation.change == "Update" and operation.key.kind in classic.RESOURCES
        return pushes.find_open_edit(api, operation, reply, observed) if is_edit else None

    def read_task_id(self, operation: EntryOperation, reply: Reply) -> str:
        if operation.key.kind in classic.KIND_NAMES:
            return pushes.read_task_id(reply)
        names = groups.TYPES_BY_KIND.get(operation.key.kind)
        if names and operation.key.kind == names.deployment:
            task_id = get_str(reply.json_object(), "parentTaskId")
            if not task_id:
                raise ControllerError("ReplyInvalid", f"the reply to {reply.request} names no task")
            return task_id
        if names and operation.key.kind == names.router and operation.change == "Delete" and reply.body.strip():
            return get_str(reply.json_object(), "parentTaskId")
        return ""

    async def poll_task(self, api: ControllerApi, task_id: str) -> TaskState:
        reply = await api.find(join_path("/dataservice/device/action/status", task_id))
        task = reply.json_object() if reply else {}
        validation = get_object(task, "validation")
        routers = get_objects(task, "data")
        is_invalid = "failure" in get_str(validation, "status").lower()
        status = get_str(task, "summary", "status").lower()
        if status != "done" and not is_invalid:
            return TaskState("Running" if status == "in_progress" else "Unknown")
        if any(map(_is_skipped, (validation, *routers))):
            return TaskState("Failed", "DeviceBusy", is_skipped=True, details=_list_logs([validation, *routers]))
        if is_invalid:
            return TaskState("Failed", "ValidationFailure", details=_list_logs([validation]))
        if failed := [router for router in routers if "failure" in get_str(router, "statusId").lower()]:
            return TaskState("Failed", "DeviceFailure", is_final=True, details=_list_logs(failed))
        return TaskState("Succeeded") if routers else TaskState("Failed", "NoDeviceReached", is_skipped=True)


def _list_logs(results: Sequence[JsonObject]) -> JsonValue:
    return [[result.get("uuid"), result.get("activity")] for result in results]


def _is_skipped(result: JsonObject) -> bool:
    """Return True if a task's result shows that it skipped a router, such as a busy one.

    For a busy router, only the log says so: https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/586.
    """
    is_logged = "operation is already in progress" in str(result.get("activity")).lower()
    return is_logged or get_str(result, "statusId").lower() == "skipped"


def _is_html_page(reply: Reply) -> bool:
    """Return True for HTML, which the Manager sends with status 200 to a request without a session."""
    return reply.body[:256].lstrip().lower().startswith((b"<html", b"<!doctype html"))
