"""From signed commits to three switches whose BGP and OSPF are real: FRR, each with a link to one core router."""

import asyncio
from contextlib import ExitStack

import pytest

from gitops_ctl.lab.demo.campus.environment import start_campus
from gitops_ctl.lab.demo.environment import create_environment
from gitops_ctl.lab.demo.repository import NETWORK
from tests.support.cluster.campus_steps import CampusSteps
from tests.support.devices.config.frr import UPLINK, Router, SwitchRouter

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.root, pytest.mark.timeout(1200)]

FILE = "network/data/routing.nac.yaml"
DATA = """iosxe:
  devices:
    - {name: access-a1, variables: {link: 1}}
    - {name: access-b1, variables: {link: 2}}
    - {name: access-c1, variables: {link: 3}}
  global:
    configuration:
      route_maps:
        - {name: FROM-CORE, entries: [{seq: 10, operation: permit}]}
        - {name: NOTHING, entries: [{seq: 10, operation: deny}]}
      interfaces:
        ethernets:
          - type: TenGigabitEthernet
            id: 1/1/2
            shutdown: false
            switchport: {enable: false}
            ipv4: {address: "10.0.${link}.2", address_mask: 255.255.255.0}
            ospf: {hello_interval: 1, dead_interval: 6, cost: 10, process_ids: [{id: 1, areas: [0]}]}
      routing:
        ospf_processes: [{id: 1}]
        bgp:
          as_number: 64501
          neighbors:
            - {ip: "10.0.${link}.9", remote_as: 64509}
            - {ip: "10.0.${link}.1", remote_as: 64500}
          address_family:
            ipv4_unicast:
              neighbors:
                - {ip: "10.0.${link}.1", route_maps: [{direction: in, name: FROM-CORE}]}
"""
ENDS = ("access-a1", "access-b1")
LINK = """iosxe:
  devices:
    - {name: access-a1, variables: {host: 1}}
    - {name: access-b1, variables: {host: 2}}
  device_groups:
    - name: link
      devices: [access-a1, access-b1]
      configuration:
        interfaces:
          ethernets:
            - type: TenGigabitEthernet
              id: 1/1/2
              switchport: {enable: false}
              ipv4: {address: "10.0.0.${host}", address_mask: 255.255.255.0}
              ospf: {hello_interval: 1, dead_interval: 6, process_ids: [{id: 1, areas: [0]}]}
        routing:
          ospf_processes: [{id: 1}]
"""
CORE_PEER = DATA[DATA.index('            - {ip: "10.0.${link}.1", remote_as') :]
WAYS = ("received", "sent")
"""FRR sends a peer's prefixes back to it."""
MISTAKES = (
    ("remote_as: 64500", "remote_as: 64050", ["BGP 10.0.{}.1: Established"]),
    ("hello_interval: 1", "hello_interval: 2", [f"OSPF 10.255.0.1 on {UPLINK}: Full"]),
    ("in, name: FROM-CORE", "in, name: NOTHING", ["BGP 10.0.{}.1: 2 ipv4-unicast prefixes " + way for way in WAYS]),
    ("shutdown: false", "shutdown: true", ["BGP 10.0.{}.1: Established", f"OSPF 10.255.0.1 on {UPLINK}: Full"]),
)


def cable(stack, switches):
    core = stack.enter_context(Router())
    bgp = ["router bgp 64500", "no bgp ebgp-requires-policy", "no bgp network import-check", "timers bgp 1 6"]
    core.send(
        "configure", "router ospf", "ospf router-id 10.255.0.1", *bgp, "network 10.1.0.0/16", "network 10.2.0.0/16"
    )
    for link, switch in enumerate(switches, start=1):
        router = stack.enter_context(SwitchRouter())
        core.connect(f"link{link}", router)
        ospf = (
            f"ip ospf {line}" for line in ("network point-to-point", "hello-interval 1", "dead-interval 6", "area 0")
        )
        peer = (f"neighbor 10.0.{link}.2 {line}" for line in ("remote-as 64501", "timers connect 1"))
        core.send("configure", f"interface link{link}", f"ip address 10.0.{link}.1/24", *ospf, bgp[0], *peer)
        switch.network = router


def is_converged(switch):
    """The peer that does not exist stays down through all changes."""
    with switch.access():
        state = switch.network.observe()
    received = sorted(peer["received"] for peer in state["bgp"])
    return received == [0, 2] and [neighbor["state"] for neighbor in state["ospf"]] == ["full"]


async def test_a_change_of_both_ends_of_a_link_passes_as_a_group(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    with SwitchRouter() as first, SwitchRouter() as second:
        async with create_environment("routing", write_line=print) as env:
            demo = await start_campus(env)
            scenario, ends = CampusSteps(demo), [demo.switches[name] for name in ENDS]
            first.connect("uplink", second)
            ends[0].network, ends[1].network = first, second

            def list_neighbors():
                with ends[0].access(), ends[1].access():
                    return [(item["state"], item["holdS"]) for end in ends for item in end.network.observe()["ospf"]]

            demo.repository.write(FILE, LINK)
            await scenario.configure()
            await demo.wait_until("converged", lambda: asyncio.to_thread(lambda: list_neighbors() == [("full", 6)] * 2))
            demo.repository.replace(
                FILE, {"hello_interval: 1, dead_interval: 6": "hello_interval: 2, dead_interval: 8"}
            )
            scenario.resolve("--group", ",".join(ENDS))
            await demo.commit("Change the timers at both ends", author=NETWORK)
            await scenario.wait_until_in_sync()
            configs = await demo.list_configs()
            assert [configs[name]["status"]["networkCheck"]["result"] for name in ENDS] == ["Passed"] * 2
            assert list_neighbors() == [("full", 8)] * 2


async def test_mistakes_are_undone_on_the_first_switch_and_valid_changes_reach_all(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    with ExitStack() as routers:
        async with create_environment("routing", write_line=print) as env:
            demo = await start_campus(env)
            scenario, switches = CampusSteps(demo), list(demo.switches.values())
            cable(routers, switches)

            async def converge():
                await demo.wait_until("converged", lambda: asyncio.to_thread(all, map(is_converged, switches)))

            def edit(old, new):
                demo.repository.replace(FILE, {old: new})
                scenario.resolve("--checks", "undo", "--outages", "report")  # so that each mistake reaches a switch

            async def list_checks():
                configs = (await demo.list_configs()).values()
                checks = [(item["status"].get("networkCheck", {}), item["metadata"]["generation"]) for item in configs]
                return [check if check.get("generation") == generation else {} for check, generation in checks]

            demo.repository.write(FILE, DATA)
            await scenario.configure()
            for old, new, lost in MISTAKES:
                await converge()
                edit(old, new)
                await scenario.commit_and_require_halt(f"Set {new}", "NetworkDegraded")
                ((link, check),) = (item for item in enumerate(await list_checks(), start=1) if item[1])
                assert [text.partition(", now")[0] for text in check["findings"]] == [t.format(link) for t in lost]
                await converge()
                await scenario.revert()
            for old, new in (("cost: 10", "cost: 20"), (CORE_PEER, "")):
                edit(old, new)
                await demo.commit("Make a sound change", author=NETWORK)
                await scenario.wait_until_in_sync()
                assert [(check["result"], check["settleSeconds"]) for check in await list_checks()] == [
                    ("Passed", 11)
                ] * 3
