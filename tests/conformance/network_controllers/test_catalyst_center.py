"""Cisco's example project for Catalyst Center, and the defaults of the Terraform module."""

import asyncio
import shutil
from ipaddress import ip_network

import pytest
import yaml

from gitops_ctl.network_controllers.adapters.catalyst_center.adapter import HANDLERS, CatalystCenterAdapter
from gitops_ctl.network_controllers.adapters.catalyst_center.inventory import DEPLOY_DEFAULTS
from tests.support.network_controllers.catalyst_center import load_project_case, read_with_sdk, resolve_report_and_apply
from tests.support.network_controllers.engine import start_engine, summarize
from tests.support.network_controllers.examples import list_examples

__all__ = ["start_engine"]


def pytest_generate_tests(metafunc):
    """Any further project in the directory is tried too."""
    if "example" in metafunc.fixturenames:
        metafunc.parametrize("example", list_examples("catalyst_center"), ids=lambda path: path.name)


@pytest.mark.cluster
async def test_the_simple_example_is_applied_once_and_the_sdk_reads_it(start_engine, controller_examples, tmp_path):
    project = shutil.copytree(controller_examples / "catalyst_center" / "simple", tmp_path / "project")
    data = {}
    for path in (project / "data").iterdir():
        data |= yaml.safe_load(path.read_text())["catalyst_center"]

    engine = await resolve_report_and_apply(start_engine, project, tmp_path / "configs")

    sites, pools, reservations = await asyncio.to_thread(read_with_sdk, engine.simulator)
    declared = {f"{site['parent_name']}/{site['name']}": site for items in data["sites"].values() for site in items}
    assert set(sites) == {"Global", *declared}
    for path, site in declared.items():
        for key in ("latitude", "longitude", "address", "country"):
            assert sites[path].get(key) == site.get(key)
        assert sites[path].get("floorNumber") == site.get("floor_number")
        names = {name for name, item in reservations.items() if item["siteId"] == sites[path]["id"]}
        assert names == set(site.get("ip_pools_reservations", ()))
    for pool in data["network_settings"]["ip_pools"]:
        space = pools[pool["name"]]["addressSpace"]
        assert ip_network((space["subnet"], space["prefixLength"])) == ip_network(pool["ip_pool_cidr"])
        assert (space["dhcpServers"], space["dnsServers"]) == (pool["dhcp_servers"], pool["dns_servers"])
        for item in pool["ip_pools_reservations"]:
            space = reservations[item["name"]]["ipV4AddressSpace"]
            expected = (pools[pool["name"]]["id"], item["subnet"], item["prefix_length"])
            assert (space["globalPoolId"], space["subnet"], space["prefixLength"]) == expected


@pytest.mark.cluster
@pytest.mark.timeout(600)
async def test_each_example_is_applied_once_and_kept_in_sync_and_removed(start_engine, controller_examples, example):
    """Devices in the state INIT are provisioned too, as the example's guide does next."""
    case = load_project_case(example)
    for device in case.sections.get("inventory", {}).get("devices", ()):
        device["state"] = device["state"].replace("INIT", "PROVISION")
    engine = await start_engine(case)
    design, store = engine.simulator.design, engine.simulator.store
    await engine.put_config(mode="apply")
    await engine.converge(most=1)
    sent = len(engine.simulator.mutations)
    await engine.restart()
    assert (summarize(await engine.reconcile()), len(engine.simulator.mutations)) == (("InSync", "InSync"), sent)

    for reservation in design.reservations.values():
        reservation["ipV4AddressSpace"]["subnet"] = "192.0.2.0"
    for gateway in store.select("anycastGateways"):
        gateway["trafficType"] = "VOICE"
    await engine.put_config()
    kinds = {item["resource"].split()[0] for item in (await engine.reconcile())["drift"]}
    assert ("ip_pool_reservation" in kinds, "anycast_gateway" in kinds) == (True, "fabric" in case.sections)

    await engine.put_config({name: {} for name in case.sections}, mode="apply", prunePolicy="Delete")
    await engine.converge(most=1)
    assert (design.list_paths(), design.pools, store.select("templates")) == (["Global"], {}, [])


def test_the_defaults_are_those_of_the_module(controller_examples):
    path = controller_examples / "catalyst_center" / "module-defaults" / "defaults.yaml"
    upstream = yaml.safe_load(path.read_text())["defaults"]["catalyst_center"]
    # These are filled in when the document is parsed, so a resolved file does not have them.
    for name, values in upstream["network_settings"].pop("device_credentials").items():
        assert HANDLERS[name].defaults == values
    site = upstream["fabric"]["fabric_sites"]
    assert HANDLERS["anycast_gateway"].defaults == site.pop("anycast_gateways")
    site["authentication_template.name"] = site.pop("authentication_template")["name"]
    assert (HANDLERS["fabric_site"].defaults, HANDLERS["transit"].defaults) == (site, upstream["fabric"]["transits"])
    assert (HANDLERS["template"].defaults | DEPLOY_DEFAULTS).items() <= upstream["templates"].items()
    # The module itself never reads these two.
    for family in ("ipv4", "ipv6"):
        del upstream["network_settings"]["ip_pools"]["ip_pools_reservations"][family]

    assert CatalystCenterAdapter.defaults == {section: upstream[section] for section in ("sites", "network_settings")}
