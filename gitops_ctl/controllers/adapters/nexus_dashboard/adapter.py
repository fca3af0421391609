"""Sessions, health, inventory and adoption for the `/api/v1` interface of Nexus Dashboard 4."""

from collections.abc import Mapping
from typing import Final
from urllib.parse import quote

import structlog

from gitops_ctl.controllers.adapters.api import ControllerApi, ControllerError, Paging, Request, Send
from gitops_ctl.controllers.adapters.base import AdoptingAdapter
from gitops_ctl.controllers.adapters.model import Health, Inventory
from gitops_ctl.controllers.adapters.nexus_dashboard.plan import OUTCOMES, DeviceWrite, is_nxos, plan_adoption
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import AlreadyExists
from gitops_ctl.kube.resources import DEVICE

log = structlog.get_logger(__name__)

_FABRICS_PATH: Final = "/api/v1/manage/fabrics"
_REMAINING: Final = ("meta", "counts", "remaining")
_FABRICS: Final = Paging(items="fabrics", id="name", limit_param="max", remaining=_REMAINING)
_SWITCHES: Final = Paging(items="switches", id="switchId", limit_param="max", remaining=_REMAINING)
_FIELD_MANAGER: Final = "gitops-ctl-adoption"


class NexusDashboardAdapter(AdoptingAdapter):
    """Reads fabrics and their switches."""

    async def log_in(self, send: Send, credentials: Mapping[str, str]) -> Mapping[str, str]:
        body = {
            "domain": credentials.get("domain") or "local",
            "userName": credentials["username"],
            "userPasswd": credentials["password"],
        }
        # Releases before 4.2.1 have only the second path: https://github.com/CiscoDevNet/ansible-nd/pull/282
        reply = await send(Request("POST", "/api/v1/infra/login", body, fallback_path="/login"))
        result = reply.json_object() if reply.body.strip() else {}
        token = get_str(result, "token") or get_str(result, "jwttoken") or reply.cookies.get("AuthCookie")
        if not token or not token.isprintable():
            raise ControllerError("ReplyInvalid", f"the reply to {reply.request} has no token")
        return {"Cookie": f"AuthCookie={token}"}

    async def probe(self, api: ControllerApi) -> Health:
        reply = await api.find(_FABRICS_PATH, {"max": 1})
        if reply is None:
            message = f"{_FABRICS_PATH} does not exist; the Manage API needs Nexus Dashboard 4"
            raise ControllerError("ManageAPIUnavailable", message, status=404)
        reply.json_object()
        try:
            about = (await api.get("/api/v1/infra/about")).json_object()
        except ControllerError:
            # The version is optional, and a user of the Manage API may lack the right to read it.
            about = {}
        return Health(get_str(about, "productVersion") or get_str(about, "buildVersion"), "v1")

    async def read_inventory(self, api: ControllerApi) -> Inventory:
        # A fabric group lists the switches of its members again.
        listed = await api.list_all(_FABRICS_PATH, _FABRICS)
        fabrics = sorted(get_str(item, "name") for item in listed if item.get("category", "fabric") == "fabric")
        switches: dict[str, JsonObject] = {}
        for fabric in fabrics:
            for switch in await api.list_all(f"{_FABRICS_PATH}/{quote(fabric, safe='')}/switches", _SWITCHES):
                # These roles mark placeholders for switches that the fabric is linked to and does not manage.
                if switch.get("switchRole") not in ("meta", "neighbor"):
                    switches.setdefault(get_str(switch, "switchId"), {"fabricName": fabric, **switch})
        nxos = sum(map(is_nxos, switches.values()))
        return Inventory(f"fabrics: {len(fabrics)}, switches: {len(switches)}, NX-OS: {nxos}", list(switches.values()))

    async def adopt_devices(self, client: KubeClient, controller: JsonObject, inventory: Inventory) -> str:
        namespace = get_str(controller, "metadata", "namespace")
        devices = (await client.list_all(DEVICE.path(namespace))).items
        writes, counts = plan_adoption(controller, inventory.devices, devices)
        for write in writes:
            counts[await _write_device(client, namespace, write)] += 1
        return ", ".join(f"{outcome}: {counts[outcome]}" for outcome in OUTCOMES)


async def _write_device(client: KubeClient, namespace: str, write: DeviceWrite) -> str:
    """Return the outcome. A failure does not stop the other devices, and the next inventory tries again."""
    try:
        if write.is_new:
            await client.create(DEVICE.path(namespace), write.body, manager=_FIELD_MANAGER)
            return "created"
        await client.patch_merge(DEVICE.path(namespace, write.name), write.body, manager=_FIELD_MANAGER)
        return "updated"
    except AlreadyExists:
        return "conflicts"
    except GitopsError as error:
        log.warning("adoption failed", device=write.name, reason=error.reason)
        return "failed"
