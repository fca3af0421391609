"""No update of a site, pool or reservation changes a member that its plan did not show."""

import json
from functools import partial
from typing import Any

import pytest

from gitops_ctl.lab.simulators.controllers.catalyst_center.server import Quirk
from gitops_ctl.network_controllers.adapters.model import Key
from tests.support.network_controllers.catalyst_center import (
    BUILDING,
    HEADQUARTERS,
    POOLS,
    build_case,
    build_sections,
    edit,
)
from tests.support.network_controllers.writes import Member, list_members, start_harness

pytestmark = pytest.mark.slow

FLOOR, POOL, USERS = "/sites/floors/0", f"{POOLS}/0", f"{POOLS}/0/ip_pools_reservations/0"
# A change of these makes another object, which is added and not updated. A stored floor has no unit of its own.
IDENTITY = {"name", "parentId", "unitsOfMeasure"}
SERVERS = {"dhcpServers": ["192.0.2.9"], "dnsServers": ["192.0.2.8"]}
OTHER_VALUES = {
    "building": {"country": "Norway", "address": "Other Street", "latitude": 1.23456789, "longitude": 2.5},
    "floor": {"floorNumber": 7, "rfModel": "Free Space", "width": 11.5, "length": 12.5, "height": 4.5},
    "ip_pool": {
        "poolType": "Tunnel",
        "addressSpace": {"subnet": "10.41.0.0", "prefixLength": 15, "gatewayIpAddress": "10.40.0.9", **SERVERS},
    },
    "ip_pool_reservation": {
        "poolType": "LAN",
        "siteId": "other",
        "ipV4AddressSpace": {
            "subnet": "10.40.8.0",
            "prefixLength": 23,
            "globalPoolId": "other",
            "gatewayIpAddress": "10.40.0.9",
            "slaacSupport": False,
            **SERVERS,
        },
        "ipV6AddressSpace": {
            "subnet": "2001:db8:0:9::",
            "prefixLength": 65,
            "globalPoolId": "other",
            "slaacSupport": False,
            "gatewayIpAddress": "2001:db8:0:1::9",
            "dhcpServers": ["2001:db8::9"],
            "dnsServers": ["2001:db8::8"],
        },
    },
}


@pytest.mark.parametrize(
    ("key", "change", "quirks"),
    [
        (Key("building", HEADQUARTERS), {f"{BUILDING}/country": "Belgium"}, set()),
        (Key("building", HEADQUARTERS), {f"{BUILDING}/address": "New", f"{BUILDING}/latitude": None}, set()),
        (Key("floor", f"{HEADQUARTERS}/1"), {f"{FLOOR}/floor_number": 2}, set()),
        (Key("floor", f"{HEADQUARTERS}/Café"), {"/sites/floors/1/height": 9}, set()),
        (Key("ip_pool", "campus"), {f"{POOL}/dns_servers": [], f"{POOL}/type": "Generic"}, set()),
        (
            Key("ip_pool", "campus"),
            {f"{POOL}/gateway": "10.40.0.7", f"{POOL}/dns_servers": None},
            {Quirk.POOL_LIST_FAILS},
        ),
        (Key("ip_pool_reservation", "users"), {f"{USERS}/gateway": "10.40.0.7"}, set()),
        (Key("ip_pool_reservation", "users"), {f"{USERS}/gateway": None, f"{USERS}/dns_servers": ["192.0.2.7"]}, set()),
    ],
)
async def test_an_update_keeps_or_shows_every_member(tmp_path, key: Key, change: dict[str, Any], quirks: set[Quirk]):
    async with start_harness(build_case(), tmp_path) as harness:
        design, identifier = harness.simulator.design, (await harness.plan()).observed[key].id
        harness.simulator.quirks = quirks
        (records,) = (table for table in (design.sites, design.pools, design.reservations) if identifier in table)
        changes: dict[Member, Any] = dict(list_members(OTHER_VALUES[key.kind]))
        harness.declare(edit(build_sections(), change))

        await harness.check_update(key, lambda: records[identifier], partial(records.__setitem__, identifier), changes)

        bodies = [json.loads(request.body) for request in harness.simulator.mutations if request.method == "PUT"]
        assert {path for body in bodies for path, _ in list_members(body) if path[0] not in IDENTITY} <= changes.keys()
