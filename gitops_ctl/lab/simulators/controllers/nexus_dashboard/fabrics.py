"""The Fabric Controller API of a simulated Nexus Dashboard: settings, topology, VRFs and networks.

The replies have the shapes of those in `tests/unit/modules/dcnm/fixtures` of https://github.com/CiscoDevNet/ansible-dcnm.
"""

import json
from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import count
from typing import Any, Final

from aiohttp import web

_REST: Final = "/appcenter/cisco/ndfc/api/v1/lan-fabric/rest"
_VLAN_MEMBERS: Final = {"vrf": "vrfVlanId", "network": "vlanId"}
_DETAILS: Final = ("freeformConfig", "extensionValues", "instanceValues")


@dataclass(slots=True)
class Attachment:
    """A VRF or network on one switch. `reads_left` counts the reads until a deployment ends."""

    state: str = "NA"
    is_attached: bool = False
    vlan: int = 0
    ports: list[str] = field(default_factory=list)
    details: dict[str, str] = field(default_factory=dict)
    was_deployed: bool = False
    reads_left: int = 0


@dataclass(slots=True)
class SimulatedFabric:
    """A test may change every attribute.

    Attributes:
        peers: the serial numbers of each vPC pair.
        interfaces: each with `policy`, `ifName`, `serialNumber` and `nvPairs`.
        definitions: by kind and name, each with its template's members as a mapping.
        attachments: by kind, name and serial number.
        failing: the switches on which a deployment fails.
    """

    settings: dict[str, str] = field(default_factory=lambda: {"REPLICATION_MODE": "Multicast"})
    template: str = "Easy_Fabric"
    peers: list[tuple[str, str]] = field(default_factory=list)
    interfaces: list[dict[str, Any]] = field(default_factory=list)
    links: list[dict[str, Any]] = field(default_factory=list)
    policies: list[dict[str, Any]] = field(default_factory=list)
    definitions: dict[tuple[str, str], dict[str, Any]] = field(default_factory=dict)
    attachments: dict[tuple[str, str, str], Attachment] = field(default_factory=dict)
    failing: set[str] = field(default_factory=set)

    def find_peer(self, serial: str) -> str | None:
        return next((pair[pair[0] == serial] for pair in self.peers if serial in pair), None)

    def list_attachments(self, kind: str, name: str) -> list[Attachment]:
        return [item for key, item in self.attachments.items() if key[:2] == (kind, name) and item.state != "NA"]

    def list_taken(self, member: Callable[[str, dict[str, Any]], Any]) -> set[str]:
        return {str(member(kind, record)) for (kind, _), record in self.definitions.items()}


class FabricControllerApi:
    """Serves the fabrics of a NexusDashboardSimulator, whose switches `get_switches` returns by fabric.

    Attributes:
        deployments: the kind, the name and the serial numbers of each deploy request.
    """

    def __init__(self, get_switches: Callable[[], dict[str, list[dict[str, Any]]]]) -> None:
        self._get_switches = get_switches
        self._fabrics: dict[str, SimulatedFabric] = {}
        self.deployments: list[tuple[str, ...]] = []

    def get_fabric(self, name: str) -> SimulatedFabric:
        if name not in self._get_switches():
            raise _refuse("Invalid Fabric Name", web.HTTPNotFound)
        return self._fabrics.setdefault(name, SimulatedFabric())

    def add_routes(self, router: web.UrlDispatcher) -> None:
        objects = f"{_REST}/top-down/fabrics/{{fabric}}/{{kind:vrf|network}}s"
        router.add_get(f"{_REST}/control/fabrics", self._list_fabrics)
        router.add_get(f"{_REST}/control/fabrics/{{fabric}}/inventory/switchesByFabric", self._list_switches)
        router.add_get(f"{_REST}/control/links/fabrics/{{fabric}}", self._list_links)
        router.add_get(f"{_REST}/control/policies/switches/{{serial}}", self._list_policies)
        router.add_get(f"{_REST}/interface", self._list_interfaces)
        router.add_get(f"{_REST}/vpcpair", self._get_pair)
        router.add_get(f"{_REST}/resource-manager/vlan/{{fabric}}", self._propose_vlan)
        router.add_get(f"{_REST}/top-down/fabrics/{{fabric}}/{{kind:vrf|net}}info", self._propose_vni)
        router.add_get(objects, self._list_definitions)
        router.add_post(objects, self._put_definition)
        router.add_get(f"{objects}/attachments", self._list_attachments)
        router.add_post(f"{objects}/attachments", self._attach)
        router.add_get(f"{objects}/switches", self._list_details)
        router.add_put(f"{objects}/{{name}}", self._put_definition)
        router.add_delete(f"{objects}/{{name}}", self._delete_definition)
        router.add_post(f"{_REST}/top-down/{{kind:vrf|network}}s/deploy", self._deploy)

    def _find_fabric_of(self, serial: str) -> SimulatedFabric:
        for name, switches in self._get_switches().items():
            if any(switch["serialNumber"] == serial for switch in switches):
                return self.get_fabric(name)
        raise _refuse("Invalid serial number")

    def _open(self, request: web.Request) -> tuple[SimulatedFabric, str]:
        return self.get_fabric(request.match_info["fabric"]), request.match_info.get("kind", "")

    async def _list_fabrics(self, request: web.Request) -> web.Response:
        fabrics = {name: self.get_fabric(name) for name in self._get_switches()}
        return web.json_response(
            [
                {"fabricName": name, "templateName": item.template, "nvPairs": item.settings}
                for name, item in fabrics.items()
            ]
        )

    async def _list_switches(self, request: web.Request) -> web.Response:
        fabric, _ = self._open(request)
        rows = []
        for switch in self._get_switches()[request.match_info["fabric"]]:
            peer = fabric.find_peer(switch["serialNumber"])
            rows.append(
                {
                    "logicalName": switch["hostname"],
                    "serialNumber": switch["serialNumber"],
                    "ipAddress": switch["fabricManagementIp"],
                    "switchRole": switch["switchRole"],
                    "isVpcConfigured": peer is not None,
                    "peerSerialNumber": peer,
                    "vpcDomain": int(peer is not None),
                }
            )
        return web.json_response(rows)

    async def _list_links(self, request: web.Request) -> web.Response:
        return web.json_response(self._open(request)[0].links)

    async def _list_policies(self, request: web.Request) -> web.Response:
        serial = request.match_info["serial"]
        return web.json_response(
            [item for item in self._find_fabric_of(serial).policies if item["serialNumber"] == serial]
        )

    async def _list_interfaces(self, request: web.Request) -> web.Response:
        serial = request.query["serialNumber"]
        groups = dict[str, list[Any]]()
        for item in self._find_fabric_of(serial).interfaces:
            if item["serialNumber"].split("~")[0] == serial:
                groups.setdefault(item["policy"], []).append({key: item[key] for key in item if key != "policy"})
        return web.json_response([{"policy": policy, "interfaces": items} for policy, items in groups.items()])

    async def _get_pair(self, request: web.Request) -> web.Response:
        serial = request.query["serialNumber"]
        peer = self._find_fabric_of(serial).find_peer(serial)
        return web.json_response({"peerOneId": serial, "peerTwoId": peer, "useVirtualPeerlink": False})

    async def _propose_vlan(self, request: web.Request) -> web.Response:
        """A proposal reserves nothing."""
        taken = self._open(request)[0].list_taken(
            lambda kind, item: item[f"{kind}TemplateConfig"].get(_VLAN_MEMBERS[kind])
        )
        first = 2000 if request.query["vlanUsageType"] == "TOP_DOWN_VRF_VLAN" else 2300
        return web.json_response(next(vlan for vlan in count(first) if str(vlan) not in taken))

    async def _propose_vni(self, request: web.Request) -> web.Response:
        fabric, kind = self._open(request)
        taken = fabric.list_taken(lambda kind, item: item[f"{kind}Id"])
        member, first = ("l3vni", 50000) if kind == "vrf" else ("l2vni", 30000)
        return web.json_response({member: next(vni for vni in count(first) if str(vni) not in taken)})

    async def _list_definitions(self, request: web.Request) -> web.Response:
        fabric, kind = self._open(request)
        return web.json_response(
            [
                {
                    **record,
                    f"{kind}TemplateConfig": json.dumps(record[f"{kind}TemplateConfig"]),
                    f"{kind}Status": next((item.state for item in fabric.list_attachments(kind, name)), "NA"),
                }
                for (other, name), record in fabric.definitions.items()
                if other == kind
            ]
        )

    async def _put_definition(self, request: web.Request) -> web.Response:
        (fabric, kind) = self._open(request)
        body = await request.json()
        name = body[f"{kind}Name"]
        vni = body[f"{kind}Id"]
        before = fabric.definitions.get((kind, name))
        if (before is None) != (request.method == "POST"):
            raise _refuse(f"{name} exists already" if before else f"{name} does not exist")
        if (
            before[f"{kind}Id"] != vni
            if before
            else str(vni) in fabric.list_taken(lambda kind, item: item[f"{kind}Id"])
        ):
            raise _refuse("The segment id cannot be used")
        if kind == "network" and body["vrf"] != "NA" and ("vrf", body["vrf"]) not in fabric.definitions:
            raise _refuse("Invalid VRF")
        config = json.loads(body[f"{kind}TemplateConfig"])
        texts = {key: value if isinstance(value, str) else json.dumps(value) for key, value in config.items()}
        fabric.definitions[kind, name] = {**body, f"{kind}TemplateConfig": {"nveId": "1", **texts}}
        for attachment in fabric.list_attachments(kind, name):
            attachment.state = "PENDING"
        return web.json_response({f"{kind}Name": name, f"{kind}Id": vni})

    async def _delete_definition(self, request: web.Request) -> web.Response:
        (fabric, kind) = self._open(request)
        name = request.match_info["name"]
        is_used = kind == "vrf" and any(record.get("vrf") == name for record in fabric.definitions.values())
        if is_used or fabric.list_attachments(kind, name) or fabric.definitions.pop((kind, name), None) is None:
            raise _refuse(f"{name} cannot be deleted")
        return web.Response()

    async def _list_attachments(self, request: web.Request) -> web.Response:
        (fabric, kind) = self._open(request)
        listed = []
        for name in request.query[f"{kind}-names"].split(","):
            rows = []
            for switch in self._get_switches()[request.match_info["fabric"]]:
                item = fabric.attachments.get((kind, name, switch["serialNumber"]), Attachment())
                _advance_deployment(item, is_failing=switch["serialNumber"] in fabric.failing)
                row = {"switchName": switch["hostname"], "switchSerialNo": switch["serialNumber"]}
                row |= {"lanAttachState": item.state, "isLanAttached": item.is_attached, "vlanId": item.vlan or None}
                rows.append(row | ({"portNames": ",".join(item.ports) or None} if kind == "network" else {}))
            listed.append({f"{kind}Name": name, "lanAttachList": rows})
        return web.json_response(listed)

    async def _list_details(self, request: web.Request) -> web.Response:
        (fabric, kind) = self._open(request)
        name = request.query[f"{kind}-names"]
        rows = [
            {"serialNumber": serial, **fabric.attachments.get((kind, name, serial), Attachment()).details}
            for serial in request.query["serial-numbers"].split(",")
        ]
        return web.json_response([{f"{kind}Name": name, "switchDetailsList": rows}])

    async def _attach(self, request: web.Request) -> web.Response:
        # A refusal has the status 200: https://github.com/CiscoDevNet/ansible-dcnm/issues/388
        (fabric, kind) = self._open(request)
        results = {}
        for group in await request.json():
            name = group[f"{kind}Name"]
            serials = [item["serialNumber"] for item in group["lanAttachList"]]
            for item in group["lanAttachList"]:
                peer = fabric.find_peer(item["serialNumber"])
                results[f"{name}-[{item['serialNumber']}]"] = (
                    _change_attachment(fabric, kind, name, item)
                    if peer is None or peer in serials
                    else f"Attach Response : Failed : VPC details not found for Peer Serial no: {peer}"
                )
        return web.json_response(results)

    async def _deploy(self, request: web.Request) -> web.Response:
        kind = request.match_info["kind"]
        body = await request.json()
        self.deployments.append((kind, *sorted(set(body.values())), *sorted(body)))
        items = [
            self._find_fabric_of(serial).attachments.get((kind, name, serial), Attachment())
            for serial, names in body.items()
            for name in names.split(",")
        ]
        pending = [item for item in items if item.state in ("PENDING", "OUT-OF-SYNC", "FAILED")]
        for item in pending:
            item.state = "IN PROGRESS"
            item.reads_left = 1
            item.was_deployed = True
        return web.json_response({"status": ""}) if pending else web.Response(text="No switches PENDING for deployment")


def _change_attachment(fabric: SimulatedFabric, kind: str, name: str, item: dict[str, Any]) -> str:
    serial = item["serialNumber"]
    current = fabric.attachments.setdefault((kind, name, serial), Attachment())
    if not item["deployment"]:
        current.is_attached = False
        current.state = "PENDING" if current.was_deployed else "NA"
        return "SUCCESS"
    vlan = item["vlan"] or int(fabric.definitions[kind, name][f"{kind}TemplateConfig"].get(_VLAN_MEMBERS[kind]) or 0)
    others = (other for key, other in fabric.attachments.items() if key[2] == serial and other is not current)
    if vlan and any(other.vlan == vlan and other.state != "NA" for other in others):
        return f"Entered {kind} VLAN ID {vlan} is in use already"
    added, removed = (set(filter(None, item.get(key, "").split(","))) for key in ("switchPorts", "detachSwitchPorts"))
    if taken := added & _list_taken_ports(fabric, serial, current):
        return f"Attach Response : Failed : access port {min(taken)} belongs to another network"
    current.ports = sorted({*current.ports, *added} - removed)
    current.details = {key: item[key] for key in _DETAILS}
    current.is_attached = True
    current.state = "PENDING"
    current.vlan = vlan
    return "SUCCESS"


def _list_taken_ports(fabric: SimulatedFabric, serial: str, own: Attachment) -> set[str]:
    """Return the access ports of a switch that another network has. Only a trunk takes several.

    The refusal is that of https://github.com/CiscoDevNet/ansible-dcnm/issues/691, but its text is made up.
    """
    on_switch = (item for item in fabric.interfaces if item["serialNumber"] == serial)
    access = {item["ifName"] for item in on_switch if "access" in item["policy"]}
    others = (item for key, item in fabric.attachments.items() if key[2] == serial and item is not own)
    return access & {port for item in others if item.state != "NA" for port in item.ports}


def _advance_deployment(item: Attachment, *, is_failing: bool) -> None:
    if item.state != "IN PROGRESS":
        return
    if item.reads_left:
        item.reads_left -= 1
    elif is_failing:
        item.state = "FAILED"
    elif item.is_attached:
        item.state = "DEPLOYED"
    else:
        item.state = "NA"
        item.vlan = 0
        item.ports = []
        item.was_deployed = False


def _refuse(message: str, error: type[web.HTTPClientError] = web.HTTPBadRequest) -> web.HTTPClientError:
    return error(text=json.dumps({"message": message}), content_type="application/json")
