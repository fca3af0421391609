"""Cisco's example project for Catalyst Center, and the defaults of the Terraform module."""

import asyncio
import shutil
from ipaddress import ip_network

import pytest
import yaml

from gitops_ctl.controllers.adapters.catalyst_center.adapter import CatalystCenterAdapter
from tests.support.controllers.catalyst_center import read_with_sdk, resolve_report_and_apply
from tests.support.controllers.engine import start_engine

__all__ = ["start_engine"]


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


def test_the_defaults_are_those_of_the_module(controller_examples):
    path = controller_examples / "catalyst_center" / "module-defaults" / "defaults.yaml"
    upstream = yaml.safe_load(path.read_text())["defaults"]["catalyst_center"]
    # The adapter does not cover credentials, and the module itself never reads the other two.
    del upstream["network_settings"]["device_credentials"]
    for family in ("ipv4", "ipv6"):
        del upstream["network_settings"]["ip_pools"]["ip_pools_reservations"][family]

    assert CatalystCenterAdapter.defaults == {section: upstream[section] for section in ("sites", "network_settings")}
