"""A VXLAN fabric on the engine: comparison, and VRFs and networks from creation to removal."""

from typing import Any

import pytest

from gitops_ctl.network_controllers.adapters.nexus_dashboard import REGISTRATION
from tests.support.network_controllers.conformance import ApplyConformance, reconcile_until_killed
from tests.support.network_controllers.engine import AdapterCase, EngineHarness, StartEngine, start_engine, summarize
from tests.support.network_controllers.nexus_dashboard import build_sections, make_simulator

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow]

PAIR = ("EAST1", "EAST2")


def build_changed_sections() -> Any:
    """Another port and no DHCP server in `web`, and neither `red` nor its network."""
    sections = build_sections()
    overlay = sections["overlay"]
    del overlay["vrfs"][1], overlay["networks"][1], overlay["networks"][0]["dhcp_servers"]
    overlay["network_attach_groups"][0]["switches"][0]["ports"] = ["eth1/14", "eth1/15"]
    return sections


CASE = AdapterCase(
    REGISTRATION,
    make_simulator,
    build_sections(),
    build_changed_sections(),
    secrets={"/overlay/vrfs/0/bgp_password": "9125d59c18a9b015"},
    private_values=("tenant-one", "203.0.113.129", "192.0.2.67"),
)
PLAIN = AdapterCase(REGISTRATION, make_simulator, build_sections())


class TestNexusDashboardAdapter(ApplyConformance):
    case = CASE
    has_equal_pushes = True

    async def test_no_write_is_repeated_if_the_worker_is_killed_at_every_one(self, engine: EngineHarness) -> None:
        """A deployment that was recorded and not sent waits for a person."""
        await engine.put_config(mode="apply")
        for number in range(100):
            if not await reconcile_until_killed(engine):
                state = summarize(await engine.read_status())
                if state[0] == "InSync":
                    break
                if state[0] == "Failed" and not is_deploying(engine):
                    await engine.request_reconcile(str(number))
            engine.clock.now_s += 3600
        assert summarize(await engine.read_status()) == ("InSync", "InSync")
        assert engine.list_repeated_mutations() == []


def is_deploying(engine: EngineHarness) -> bool:
    return "IN PROGRESS" in list_states(engine.simulator.configuration.get_fabric("east")).values()


def list_drift(status: Any) -> set[tuple[str, ...]]:
    return {(item["change"], item["resource"], item.get("path", "")) for item in status.get("drift", ())}


def list_states(fabric: Any) -> dict[tuple[str, ...], str]:
    return {key: item.state for key, item in fabric.attachments.items() if item.state != "NA"}


async def apply_fabric(start_engine: StartEngine) -> tuple[EngineHarness, Any]:
    engine = await start_engine(PLAIN)
    await engine.put_config(mode="apply")
    await engine.converge(most=1)
    return engine, engine.simulator.configuration.get_fabric("east")


async def test_a_fabric_is_built_and_each_change_by_hand_is_seen(start_engine: StartEngine) -> None:
    engine, east = await apply_fabric(start_engine)
    deployments = engine.simulator.configuration.deployments
    assert sorted(deployments) == [
        ("network", "storage", "EAST3"),
        ("network", "web", *PAIR),
        ("vrf", "blue", *PAIR),
        ("vrf", "blue", "EAST3"),
        ("vrf", "red", "EAST3"),
    ]
    assert deployments.index(("vrf", "blue", *PAIR)) < deployments.index(("network", "web", *PAIR))
    assert set(list_states(east).values()) == {"DEPLOYED"}
    assert (east.definitions["vrf", "red"]["vrfId"], east.attachments["vrf", "red", "EAST3"].vlan) == (50000, 2000)

    east.settings |= {"DNS_SERVER_VRF": "management,default", "ISIS_OVERLOAD_ELAPSE_TIME": "5"}
    east.interfaces[1]["nvPairs"]["PEER2_ACCESS_VLAN"] = "31"
    east.links.clear()
    east.policies[0]["nvPairs"]["NEIGHBOR_ASN"] = "65101"
    east.definitions["network", "storage"]["networkTemplateConfig"] |= {"gatewayIpAddress": "198.51.100.9/29", "x": "1"}
    east.attachments["network", "web", "EAST2"].ports = ["Ethernet1/20"]
    east.attachments["vrf", "blue", "EAST3"].state = "OUT-OF-SYNC"
    east.attachments["vrf", "red", "EAST3"].details |= {"instanceValues": "", "extensionValues": "lite"}
    await engine.put_config(mode="report")
    reported = {
        ("Update", "global east", "/ibgp/dns_servers/1/vrf"),
        ("Update", "underlay east", "/isis/overload_bit_elapsed_time"),
        ("Update", "interface east/leaf-1/Port-channel10", "/access_vlan"),
        ("Update", "vpc_pair east/leaf-1/leaf-2", "/peer1_peerlink_interfaces/0/name"),
        ("Add", "fabric_link east/leaf-1/Ethernet1/3", ""),
        ("Update", "edge_connection east/leaf-3/Ethernet1/9/wan/core", "/bgp_section/neighbor_asn"),
    }
    assert list_drift(await engine.reconcile()) == reported | {
        ("Update", "network east/storage", "/gw_ip_address"),
        ("Update", "network_deployment east/storage/leaf-3", "/state"),
        ("Update", "network_attachment east/web/leaf-1+leaf-2", "/leaf-2/ports"),
        ("Update", "network_deployment east/web/leaf-1+leaf-2", "/state"),
        ("Update", "vrf_deployment east/blue/leaf-3", "/state"),
        ("Update", "vrf_attachment east/red/leaf-3", "/leaf-3/loopback_id"),
        ("Update", "vrf_attachment east/red/leaf-3", "/leaf-3/loopback_ipv4"),
        ("Update", "vrf_deployment east/red/leaf-3", "/state"),
    }
    await engine.put_config(mode="apply")
    assert list_drift(await engine.reconcile()) == reported
    assert east.definitions["network", "storage"]["networkTemplateConfig"]["x"] == "1"
    assert east.attachments["vrf", "red", "EAST3"].details["extensionValues"] == "lite"


async def test_a_failed_deployment_stops_the_rest_and_a_removal_needs_consent(start_engine: StartEngine) -> None:
    engine = await start_engine(PLAIN)
    controller = engine.simulator.configuration
    east = controller.get_fabric("east")
    east.failing = {"EAST1", "EAST3"}
    await engine.put_config(mode="apply")
    for _ in range(2):
        assert summarize(await engine.reconcile()) == ("Failed", "ApplyFailed")
        engine.clock.now_s += 7200
    assert len(controller.deployments) == 1

    # A person deploys it. The config must still be able to take it off the switches.
    east.failing.clear()
    for item in east.attachments.values():
        item.state = item.state.replace("FAILED", "DEPLOYED")
    await engine.request_reconcile("1")
    await engine.converge(most=1)

    empty = {**build_sections(), "overlay": {}}
    east.failing = {"EAST1", "EAST3"}
    controller.deployments.clear()
    await engine.put_config(empty, mode="apply", prunePolicy="Delete")
    assert summarize(await engine.reconcile()) == ("Failed", "ApplyFailed")
    assert (len(controller.deployments), len(east.definitions)) == (1, 4)
    east.failing.clear()
    await engine.request_reconcile("2")
    await engine.converge(most=1)
    assert (east.definitions, list_states(east)) == ({}, {})

    await engine.put_config(mode="apply")
    await engine.converge(most=1)
    sent = len(engine.simulator.mutations)
    await engine.put_config(empty, mode="apply")
    await engine.converge(most=1)
    assert len(engine.simulator.mutations) == sent


async def test_a_renamed_switch_keeps_its_vrfs(start_engine: StartEngine) -> None:
    engine, _ = await apply_fabric(start_engine)
    sections, sent = build_sections(), len(engine.simulator.mutations)
    sections["topology"]["switches"][2] |= {"name": "border", "management": {"management_ipv4_address": "leaf-3"}}
    await engine.put_config(sections, mode="apply", prunePolicy="Delete")
    assert ("Update", "switch east/border", "/name") in list_drift(await engine.reconcile())
    assert len(engine.simulator.mutations) == sent


@pytest.mark.parametrize("cause", ["VlanInUse", "topology.vpc_peers"])
async def test_a_refused_attachment_is_named_and_not_deployed(start_engine: StartEngine, cause: str) -> None:
    engine, sections = await start_engine(PLAIN), build_sections()
    if cause == "VlanInUse":
        sections["overlay"]["networks"][0]["vlan_id"] = 2001
    else:
        del sections["topology"]["vpc_peers"]
    await engine.put_config(sections, mode="apply")
    status = await engine.reconcile()
    assert summarize(status) == ("Failed", "ApplyFailed")
    assert any(cause in task["message"] for task in status["tasks"])
    assert "web" not in [name for _, name, *_ in engine.simulator.configuration.deployments]
