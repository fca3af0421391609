"""The adapter for Nexus Dashboard 4.

Sessions, health and inventory use `/api/v1`. Configuration uses the Fabric Controller API, as Cisco's collection for
this data model does.
"""

from collections.abc import Collection, Mapping
from datetime import UTC, datetime
from typing import ClassVar, Final
from urllib.parse import quote

import structlog

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import AlreadyExists
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.network_controllers.adapters.api import ControllerApi, ControllerError, Paging, Reply, Request, Send
from gitops_ctl.network_controllers.adapters.base import AdoptingAdapter, ConfigAdapter
from gitops_ctl.network_controllers.adapters.model import (
    ControllerHealth,
    ControllerInventory,
    EntryKind,
    EntryOperation,
    Intent,
    IntentProblem,
    Key,
    Observed,
    ObserveScope,
    TaskState,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard import policy, settings, topology
from gitops_ctl.network_controllers.adapters.nexus_dashboard.fabric import Fabric, read_fabrics
from gitops_ctl.network_controllers.adapters.nexus_dashboard.overlay import model as overlay
from gitops_ctl.network_controllers.adapters.nexus_dashboard.overlay import writes
from gitops_ctl.network_controllers.adapters.nexus_dashboard.overlay.observe import OverlayReader
from gitops_ctl.network_controllers.adapters.nexus_dashboard.overlay.parse import OverlayParser
from gitops_ctl.network_controllers.adapters.nexus_dashboard.plan import (
    MISSING_ANNOTATION,
    OUTCOMES,
    DeviceWrite,
    is_nxos,
    list_returned_devices,
    plan_adoption,
    plan_pruning,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.scalars import to_segment

log = structlog.get_logger(__name__)

_FABRICS_PATH: Final = "/api/v1/manage/fabrics"
_REMAINING: Final = ("meta", "counts", "remaining")
_FABRICS: Final = Paging(items="fabrics", id="name", limit_param="max", remaining=_REMAINING)
_SWITCHES: Final = Paging(items="switches", id="switchId", limit_param="max", remaining=_REMAINING)
_FIELD_MANAGER: Final = "gitops-ctl-adoption"
_OVERLAY_TEMPLATES: Final = ("Easy_Fabric", "Easy_Fabric_eBGP")


class NexusDashboardAdapter(ConfigAdapter, AdoptingAdapter):
    """Compares a fabric with `vxlan` data and applies its VRFs and networks.

    It also lists the switches of all fabrics, and creates, updates and prunes CiscoDevices for them.
    """

    kinds = (
        *(EntryKind(section, section, changes=frozenset()) for section in settings.TABLES),
        *(EntryKind(kind, "topology", changes=frozenset()) for kind in topology.KINDS),
        EntryKind(policy.KIND, "policy", changes=frozenset()),
        *overlay.KINDS,
    )
    defaults: ClassVar[JsonObject] = {"overlay": overlay.DEFAULTS}
    private_keys = settings.PRIVATE_KEYS | topology.PRIVATE_KEYS | {"template_vars"}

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
        return {"Cookie": f"AuthCookie={token}", "Authorization": f"Bearer {token}"}

    async def probe(self, api: ControllerApi) -> ControllerHealth:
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
        return ControllerHealth(get_str(about, "productVersion") or get_str(about, "buildVersion"), "v1")

    async def read_inventory(self, api: ControllerApi) -> ControllerInventory:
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
        return ControllerInventory(
            f"fabrics: {len(fabrics)}, switches: {len(switches)}, NX-OS: {nxos}", list(switches.values()), fabrics
        )

    def parse(self, sections: JsonObject, managed: Collection[str]) -> Intent:
        intent = Intent()
        # Earlier models name the fabric in `global`.
        section = next((name for name in ("fabric", "global") if "name" in get_object(sections, name)), "")
        if not section:
            return Intent(
                problems=[IntentProblem("", "the data must name its fabric in fabric.name")] if managed else []
            )
        try:
            fabric = to_segment(get_object(sections, section)["name"])
        except ValueError as error:
            return Intent(problems=[IntentProblem(f"/{section}/name", f"name must be {error}")])
        settings.parse_settings(intent, sections, managed, fabric)
        if {"topology", "overlay", "policy"}.isdisjoint(managed):
            return intent
        count = len(intent.problems)
        switches = topology.parse_topology(intent, sections, fabric)
        # The switches that a mistake has hidden would be reported again wherever they are named.
        if len(intent.problems) == count:
            if "policy" in managed:
                policy.parse_policies(intent, sections, fabric, switches)
            if "overlay" in managed:
                OverlayParser(intent, fabric, switches).parse(sections)
        return intent

    async def observe(self, api: ControllerApi, scope: ObserveScope) -> Mapping[Key, Observed]:
        observed: dict[Key, Observed] = {}
        declared = {key.name.partition("/")[0] for key in scope.entries}
        for fabric in await read_fabrics(api):
            # The journal does not tell in which fabric an entry was, so a removal searches all of them.
            if fabric.name in declared or (scope.is_complete and fabric.settings["templateName"] in _OVERLAY_TEMPLATES):
                observed |= await _observe_fabric(api, fabric, scope)
        return observed

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        return await writes.build_request(api, operation, observed)

    def read_task_id(self, operation: EntryOperation, reply: Reply) -> str:
        return writes.read_task_id(operation, reply)

    async def poll_task(self, api: ControllerApi, task_id: str) -> TaskState:
        return await writes.poll_task(api, task_id)

    async def adopt_devices(self, client: KubeClient, controller: JsonObject, inventory: ControllerInventory) -> str:
        namespace = get_str(controller, "metadata", "namespace")
        devices = (await client.list_all(DEVICE.path(namespace))).items
        writes, counts = plan_adoption(controller, inventory.devices, devices)
        for write in writes:
            counts[await _write_device(client, namespace, write)] += 1
        for device in list_returned_devices(inventory, devices):
            counts["failed"] += await _mark_device(client, device, None) == "failed"
        read_at = to_rfc3339(datetime.fromtimestamp(inventory.read_s, UTC))
        for device, step in plan_pruning(controller, inventory, devices):
            if step == "delete":
                counts[await _delete_device(client, device)] += 1
            elif step == "mark":
                counts[await _mark_device(client, device, read_at)] += 1
            else:
                counts["prune-guarded" if step == "guard" else "missing"] += 1
        return ", ".join(f"{outcome}: {counts[outcome]}" for outcome in OUTCOMES)


async def _observe_fabric(api: ControllerApi, fabric: Fabric, scope: ObserveScope) -> dict[Key, Observed]:
    entries = [entry for key, entry in scope.entries.items() if key.name.partition("/")[0] == fabric.name]
    observed = {Key("fabric", fabric.name): Observed("", {}, raw=fabric)}
    observed |= {
        entry.key: settings.observe_settings(fabric, entry) for entry in entries if entry.key.kind in settings.TABLES
    }
    if not scope.kinds <= settings.TABLES.keys():
        await fabric.read_switches(api)
        parts = [entry for entry in entries if entry.key.kind in topology.KINDS]
        observed |= await topology.TopologyReader(api, fabric, parts).read()
        observed |= await policy.observe_policies(
            api, fabric, [item for item in entries if item.key.kind == policy.KIND]
        )
    if not scope.kinds.isdisjoint(overlay.OVERLAY_OF_KIND):
        observed |= await OverlayReader(api, fabric, scope).read()
    return observed


async def _mark_device(client: KubeClient, device: JsonObject, missing_since: str | None) -> str:
    """Annotate a CiscoDevice with the time since which its switch is missing; None removes the annotation.

    Return the outcome to count: `missing` or `failed`.
    """
    namespace, name = (get_str(device, "metadata", key) for key in ("namespace", "name"))
    patch = {"metadata": {"annotations": {MISSING_ANNOTATION: missing_since}}}
    try:
        await client.patch_merge(DEVICE.path(namespace, name), patch, manager=_FIELD_MANAGER)
    except GitopsError as error:
        log.warning("pruning failed", device=name, reason=error.reason)
        return "failed"
    return "missing"


async def _delete_device(client: KubeClient, device: JsonObject) -> str:
    """Delete a CiscoDevice unless it was changed in the meantime. Return `deleted` or `failed`."""
    namespace, name, version = (get_str(device, "metadata", key) for key in ("namespace", "name", "resourceVersion"))
    try:
        await client.delete(DEVICE.path(namespace, name), resource_version=version)
    except GitopsError as error:
        log.warning("pruning failed", device=name, reason=error.reason)
        return "failed"
    log.info("adopted device deleted", device=name)
    return "deleted"


async def _write_device(client: KubeClient, namespace: str, write: DeviceWrite) -> str:
    """Create or patch a CiscoDevice, and return `created`, `updated`, `conflicts` or `failed`.

    A failure does not stop the other devices, and the next inventory tries again.
    """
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
