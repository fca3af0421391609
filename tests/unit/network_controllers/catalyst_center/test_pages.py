"""Each list is read in pages that Cisco's SDK allows, and to its end."""

from dataclasses import replace

import pytest

from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import get_page_limit
from gitops_ctl.lab.simulators.controllers.catalyst_center.server import Quirk, list_routes
from gitops_ctl.network_controllers.adapters.model import Key
from tests.support.network_controllers.catalyst_center import build_case, load_project_case
from tests.support.network_controllers.catalyst_center_schemas import list_page_limits
from tests.support.network_controllers.writes import start_harness

pytestmark = pytest.mark.slow


def test_the_simulator_has_the_page_limits_of_the_sdk():
    """It refuses a larger page, so every test of the adapter checks the limits too."""
    paths = {route.path for route in list_routes() if route.method == "GET"} | {"/dna/intent/api/v1/global-pool"}
    limits = list_page_limits(paths)
    assert (len(limits) > 25, limits["/dna/intent/api/v1/lan-automation/status"]) == (True, 10)
    assert {path: get_page_limit(path) for path in limits} == limits


@pytest.fixture
async def harness(tmp_path):
    async with start_harness(replace(load_project_case(), sections={"sites": {}}), tmp_path) as started:
        yield started


@pytest.mark.parametrize("newer", [9, 10, 1200])
async def test_a_session_that_has_completed_is_not_started_again_however_many_are_listed_before_it(harness, newer):
    place = {"primaryDeviceInterfaceNames": ["Gi1/0/10"], "discoveredDeviceSiteNameHierarchy": "Global"}
    for number in range(newer, -1, -1):
        seed = f"10.0.{number // 256}.{number % 256}"
        record = {**place, "id": f"s{number}", "primaryDeviceManagmentIPAddress": seed, "status": "Completed"}
        harness.simulator.store.rows["lanAutomation"][record["id"]] = record

    async def list_due(seed):
        session = {
            "name": "north",
            "status": "START",
            "discovered_device_site_name_hierarchy": "Global",
            "primary_device_management_ip_address": seed,
            "primary_device_interface_names": ["Gi1/0/10"],
            "ip_pools": [{"name": "underlay", "role": "PRINCIPAL_IP_ADDRESS_POOL"}],
        }
        harness.declare({"lan_automation": {"devices": [session]}})
        return [item.key for item in (await harness.plan()).differences]

    assert await list_due("10.0.0.0") == []
    assert await list_due("10.9.9.9") == [Key("lan_automation", "north")]


async def test_every_page_of_the_older_list_of_pools_is_read(tmp_path):
    pools = [{"name": f"pool-{number}", "ip_pool_cidr": f"10.{number}.0.0/16"} for number in range(26)]
    async with start_harness(build_case({"network_settings": {"ip_pools": pools}}), tmp_path) as harness:
        harness.simulator.quirks.add(Quirk.POOL_LIST_FAILS)
        assert (await harness.plan()).differences == []


async def test_every_page_of_the_sites_of_a_wireless_controller_is_read(harness):
    store, design = harness.simulator.store, harness.simulator.design
    for number in range(501):
        design.save("area", {"name": f"a{number}", "parentId": design.root_id}, "")
    sites = {site["id"]: site["nameHierarchy"] for site in design.sites.values() if site["id"] != design.root_id}
    store.replace("apLocations", {"deviceId": store.get("devices", hostname="wlc")["id"], "primary": list(sites)})
    device = {"name": "wlc", "state": "PROVISION", "site": "Global/a0", "primary_managed_ap_locations": ["Global/a0"]}
    harness.declare({"inventory": {"devices": [device]}})

    observed = (await harness.plan()).observed[Key("ap_locations", "wlc")]

    assert sorted(observed.values["primary_managed_ap_locations"]) == sorted(sites.values())
