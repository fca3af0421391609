"""The simulated Manager shows the behaviours of a real one that a client must cope with."""

import json
import ssl

import aiohttp
import pytest

from gitops_ctl.lab.simulators.controllers.sdwan.server import SdwanSimulator
from tests.support.network_controllers.sdwan import read_with_catalystwan

ADDRESS = "/0/GigabitEthernet1/interface/ip/address"
NEXT_HOP = "/0/vpn-instance/ip/route/0.0.0.0/0/next-hop/gateway/address"


def constant(value):
    return {"vipObjectType": "object", "vipType": "constant", "vipValue": value}


def variable(name):
    return {"vipObjectType": "object", "vipType": "variableName", "vipValue": "", "vipVariableName": name}


def table(key, row):
    return {"vipObjectType": "tree", "vipType": "constant", "vipPrimaryKey": [key], "vipValue": [row]}


def build_feature(kind, definition):
    names = {"templateName": kind, "templateDescription": "", "templateType": kind}
    return {**names, "deviceType": ["vedge-C8000V"], "templateDefinition": definition}


def build_interface(mtu):
    definition = {"if-name": constant("GigabitEthernet1"), "ip": {"address": variable("uplink")}, "mtu": constant(mtu)}
    return build_feature("cisco_vpn_interface", definition)


def build_sites(site):
    return {"name": "hubs", "type": "site", "entries": [{"siteId": site}]}


class Manager:
    """A Manager with two attached routers and an active policy."""

    def __init__(self, simulator, session):
        self.simulator, self.classic, self._session = simulator, simulator.classic, session

    async def call(self, method, path, body=None, root="template"):
        async with self._session.request(method, f"/dataservice/{root}/{path}", json=body) as reply:
            return json.loads(await reply.text() or "{}")

    async def attach(self, *routers, template="", is_edited=False, values=None):
        rows = [{"csv-deviceId": router, **(values or {ADDRESS: "192.0.2.9/24"})} for router in routers]
        entry = {"templateId": template or self.device, "device": rows, "isEdited": is_edited}
        return await self.call("POST", "device/config/attachfeature", {"deviceTemplateList": [entry]})

    async def read_mtu(self):
        return (await self.call("GET", f"feature/object/{self.interface}"))["templateDefinition"]["mtu"]["vipValue"]

    async def add_template(self):
        route = {"prefix": constant("0.0.0.0/0"), "next-hop": table("address", {"address": variable("gateway")})}
        vpn = {"vpn-id": constant(0), "ip": {"route": table("prefix", {**route, "vipOptional": True})}}
        vpn_id = (await self.call("POST", "feature", build_feature("cisco_vpn", vpn)))["templateId"]
        self.interface = (await self.call("POST", "feature/", build_interface(1500)))["templateId"]
        slots = [{"templateId": self.interface, "templateType": "cisco_vpn_interface"}]
        device = {"templateName": "branch", "templateDescription": "", "deviceType": "vedge-C8000V"}
        device["generalTemplates"] = [{"templateId": vpn_id, "templateType": "cisco_vpn", "subTemplates": slots}]
        self.device = (await self.call("POST", "device/feature/", {**device, "configType": "template"}))["templateId"]
        await self.attach("north", "south")

    async def add_policy(self):
        self.sites = (await self.call("POST", "policy/list/site", build_sites("1")))["listId"]
        control = {"name": "star", "type": "control", "description": "", "defaultAction": {"type": "reject"}}
        reply = await self.call("POST", "policy/definition/control", {**control, "sequences": []})
        part = {**reply, "type": "control", "entries": [{"direction": "out", "siteLists": [self.sites]}]}
        policy = {"policyName": "central", "policyDescription": "", "policyType": "feature"}
        reply = await self.call("POST", "policy/vsmart", {**policy, "policyDefinition": {"assembly": [part]}})
        self.policy = reply["policyId"]
        await self.call("POST", f"policy/vsmart/activate/{self.policy}", {})


@pytest.fixture
async def manager(tmp_path):
    async with SdwanSimulator(tmp_path, routers=["north", "south"]) as simulator:
        connector = aiohttp.TCPConnector(ssl=ssl.create_default_context(cafile=simulator.ca_path))
        cookies = {"Cookie": f"JSESSIONID={simulator.start_session(simulator.username, simulator.password)}"}
        async with aiohttp.ClientSession(simulator.url, connector=connector, headers=cookies) as session:
            session.headers["X-XSRF-TOKEN"] = await (await session.get("/dataservice/client/token")).text()
            manager = Manager(simulator, session)
            await manager.add_template()
            await manager.add_policy()
            yield manager


async def test_columns_have_the_paths_of_a_real_manager(manager):
    reply = await manager.call("POST", "device/config/input/", {"templateId": manager.device, "deviceIds": ["north"]})
    columns = {item["property"]: (item["title"], item["optional"]) for item in reply["header"]["columns"][4:]}
    assert columns == {NEXT_HOP: ("Address(gateway)", True), ADDRESS: ("Address(uplink)", False)}
    assert (reply["data"][0]["csv-status"], reply["data"][0][ADDRESS]) == ("complete", "192.0.2.9/24")


async def test_an_edit_locks_until_one_push_uses_it_up(manager):
    reply = await manager.call("PUT", f"feature/{manager.interface}", build_interface(1400))
    assert (reply["masterTemplatesAffected"], await manager.read_mtu()) == ([manager.device], 1500)
    second = await manager.call("PUT", f"feature/{manager.interface}", build_interface(1300))
    assert second["error"]["code"] == "LOCKED"

    await manager.attach("north", is_edited=True)
    assert (await manager.read_mtu(), manager.classic.list_outdated()) == (1400, ["south"])
    assert manager.simulator.state.routers["south"].status == "In Sync"
    assert (await manager.attach("south", is_edited=True))["error"]["code"] == "EXPIRED"
    await manager.attach("south")
    assert manager.classic.list_outdated() == []
    assert manager.simulator.state.list_pushes()[-2:] == [("attach", ["north"]), ("attach", ["south"])]


@pytest.mark.ci
@pytest.mark.parametrize("cause", ["not edited", "rejected", "incomplete"])
async def test_an_edit_is_lost_without_a_good_push(manager, cause):
    await manager.call("PUT", f"feature/{manager.interface}", build_interface(1400))
    manager.simulator.state.routers["north"].rejects_deploys = cause == "rejected"
    values = {ADDRESS: ""} if cause == "incomplete" else None
    await manager.attach("north", is_edited=cause != "not edited", values=values)
    assert (await manager.read_mtu(), manager.classic.edits, manager.classic.list_outdated()) == (1500, [], [])


async def test_a_list_of_the_active_policy_changes_only_with_the_template_of_the_vsmarts(manager):
    path, (vsmart,) = f"policy/list/site/{manager.sites}", manager.simulator.state.vsmarts.values()
    reply = await manager.call("PUT", path, build_sites("2"))
    await manager.call("POST", f"policy/vsmart/activate/{manager.policy}", {"isEdited": True})
    assert (await manager.call("GET", path))["entries"] == [{"siteId": "2"}]
    await manager.call("DELETE", f"lock/{reply['processId']}")
    assert (await manager.call("GET", path))["entries"] == [{"siteId": "1"}]

    (template,) = (await manager.call("PUT", path, build_sites("2")))["masterTemplatesAffected"]
    await manager.attach(vsmart.chassis_id, template=template, is_edited=True, values=vsmart.values)
    manager.classic.expire_edits()
    assert ((await manager.call("GET", path))["entries"], manager.classic.list_outdated()) == ([{"siteId": "2"}], [])


async def test_what_is_in_use_cannot_be_deleted(manager):
    paths = [f"policy/vsmart/{manager.policy}", f"policy/list/site/{manager.sites}"]
    paths += [f"device/{manager.device}", f"feature/{manager.interface}"]
    assert [(await manager.call("DELETE", path))["error"]["code"] for path in paths] == ["MTEMP0007", "IN_USE"] * 2
    await manager.call("POST", f"policy/vsmart/deactivate/{manager.policy}", {})
    await manager.call("POST", "config/device/mode/cli", {"devices": [{"deviceId": "north"}, {"deviceId": "south"}]})
    assert [await manager.call("DELETE", path) for path in paths] == [{}] * 4


async def test_a_profile_lists_associated_and_referenced_features_twice_and_keeps_them(manager):
    async def call(method, path, body=None):
        return await manager.call(method, path, body, root="v1/feature-profile/sdwan")

    async def add(kind, name, /, **data):
        options = {key: {"optionType": "global", "value": value} for key, value in data.items()}
        return (await call("POST", f"{profile}/{kind}", {"name": name, "data": options}))["parcelId"]

    profile = "service/" + (await call("POST", "service", {"name": "office"}))["id"]
    policy = await add("route-policy", "filter")
    bgp, vpn = await add("routing/bgp", "bgp", refId=policy), await add("lan/vpn", "staff", vpnId=10, name="staff")
    await call("POST", f"{profile}/lan/vpn/{vpn}/routing/bgp", {"parcelId": bgp})
    parcels = (await call("GET", profile))["associatedProfileParcels"]
    below = {item["parcelType"]: [child["parcelId"] for child in item["subparcels"]] for item in parcels}
    assert below == {"route-policy": [], "routing/bgp": [policy], "lan/vpn": [bgp]}

    paths = [f"{profile}/routing/bgp/{bgp}", f"{profile}/route-policy/{policy}"]
    assert [(await call("DELETE", path))["error"]["code"] for path in paths] == ["IN_USE"] * 2
    await call("DELETE", f"{profile}/lan/vpn/{vpn}/routing/bgp/{bgp}")
    assert [await call("DELETE", path) for path in paths] == [{}] * 2


@pytest.mark.slow
@pytest.mark.timeout(300)
async def test_catalystwan_reads_templates_and_policies(manager):
    localized = {"policyName": "edge", "policyDescription": "", "policyType": "feature"}
    await manager.call("POST", "policy/vedge", {**localized, "policyDefinition": {"assembly": [], "settings": {}}})
    assert (await read_with_catalystwan(manager.simulator))["classic"] == {
        "features": {"cisco_vpn": 2, "cisco_vpn_interface": 2},
        "devices": {"controllers": 1, "branch": 2},
        "site_lists": {"hubs": 1},
        "controls": {"star": True},
        "localized": ["edge"],
        "centralized": {"central": True},
        "vsmarts": ["vmanage"],
        "routers": {"north": "branch", "south": "branch"},
    }
