"""The routes and routing neighbors in a worker's sample of a simulated switch."""

from datetime import timedelta

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.consequences.cabling import read_sample
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.model.routes import WAY_OUT, ObservedRoute, ObservedRouting, RouteNeed, RoutingNeighbor
from tests.support.devices.config.network import PEER, UPLINK
from tests.support.devices.config.worker import DEVICE, DEVICES, run_with_worker
from tests.support.devices.consequences.campus import enter

pytestmark = pytest.mark.ci

SERVERS = (
    "int vlan10; ip address 198.51.100.1 255.255.255.0; ip helper-address 192.0.2.67; exit; "
    "ip dhcp pool A; network 198.51.100.0 255.255.255.0; dns-server 192.0.2.53; exit; "
    "aaa new-model; tacacs server A; address ipv4 192.0.2.49; exit; radius server B; address ipv4 192.0.2.18; exit"
)
LEARNED = {"prefix": WAY_OUT, "protocol": "ospfv2", "nextHop": PEER, "distance": 110}


async def sample(rig, lines):
    health = {"observedAt": "2026-01-01T00:00:00Z", "deviceConditionsHash": "sha256:" + "a" * 64}
    await rig.admin.patch_merge(f"{DEVICES}/{DEVICE}/status", {"status": {"healthObservation": health}})
    rig.switch.operational["routes"] = {"default": [LEARNED, "192.0.2.64/26", "203.0.113.0/24"]}
    rig.switch.operational["ospf"] = [{"id": PEER, "address": PEER, "interface": UPLINK, "state": "full", "holdS": 4}]
    await rig.declare(enter({}, lines), grant=False)
    digest = (await rig.wait_for_reason("GrantPending"))["plan"]["digest"]
    await rig.grant(consents=[{"type": "ManagementChange", "digest": digest}])
    await rig.wait_for(lambda status: status["phase"] == "InSync", within_s=600)
    await rig.clock.sleep(1100)  # a switch that had no routing protocol is asked for one only now and then
    return read_sample(await rig.admin.get(f"{DEVICES}/{DEVICE}"))


def test_a_routing_switch_is_asked_only_for_the_routes_to_its_needs(tmp_path):
    async def scenario(rig):
        found = await sample(rig, f"{SERVERS}; router ospf 1; network 10.0.0.0 0.0.0.255 area 0")
        routing = found.drop_stale(rig.clock.wall()).routing
        addresses = (WAY_OUT, *(f"192.0.2.{host}" for host in (18, 49, 53, 67)))
        assert routing.needs == {RouteNeed("", address) for address in addresses}
        assert routing.routes == (
            ObservedRoute("", WAY_OUT, "OSPF", PEER, 110),
            ObservedRoute("", "192.0.2.64/26", "static", "192.0.2.1", 1),
        )
        assert routing.neighbors == (RoutingNeighbor("OSPF", PEER),)
        assert (routing.lists_neighbors("OSPF", ""), routing.lists_neighbors("EIGRP", "")) == (True, False)
        assert found.drop_stale(rig.clock.wall() + timedelta(hours=1)).routing == ObservedRouting()

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("lines", "is_asked"), [("vlan 10", False), ("router ospf 1", True)])
def test_a_sample_without_routes_is_complete(tmp_path, monkeypatch, lines, is_asked):
    calls = []

    async def fail(session, needs):
        calls.append(needs)
        raise Unavailable("the reply is too long")

    async def scenario(rig):
        found = await sample(rig, lines)
        assert (found.is_read, found.routing, bool(calls)) == (True, ObservedRouting(), is_asked)

    monkeypatch.setattr(queries, "read_routing", fail)
    run_with_worker(tmp_path, scenario)
