"""The CPU that `plan` spends on routes and access lists, beside a trunk.

One switch in twenty routes: two cores with a firewall each, and distribution switches with an uplink to both. Each of
those has four VLANs with a list, and its closets. All hosts need DHCP and two DNS servers, and all switches two TACACS+
servers. The servers are behind a distribution switch, so each need has a candidate path through every other one.
"""

import asyncio
import json
from pathlib import Path
from typing import Any, NamedTuple

from tools.bench.consequences import Cable, build_shared_data, create_objects, group_ends, run_plan
from tools.bench.environment import start_environment
from tools.bench.figures import Figure, Report, Target
from tools.bench.nac_resolve import ACCESS_TEMPLATE, PROGRAM, run_command, start_repository, write_files

_TEN = "TenGigabitEthernet"
_SWITCHES_PER_ROUTER = 20
_VLANS = (10, 11, 12, 99)
_SERVER_VLAN = 12
_SERVERS = ("10.0.12.10", "10.0.12.11")
_DHCP = "10.254.0.1"
_MASK = "255.255.255.0"
_LINK_MASK = "255.255.255.252"

Tree = dict[str, Any]
Ends = list[tuple[str, str, str]]


class Edit(NamedTuple):
    """A replacement in the data of one switch, and a part of the plan that shows that it was judged."""

    switch: str
    old: str
    new: str
    expected: str


EDITS = {
    "a description": Edit("closet-0", "to dist", "uplink to dist", "uplink to dist"),
    "one trunk": Edit("closet-0", '"10,99"', '"99"', "lose their gateway"),
    "one ACL": Edit("dist-1", '"prefix": "10.1.0.0"', '"prefix": "10.201.0.0"', "lose all traffic"),
    "one route": Edit("core-1", '"ip": "172.16.1.1"', '"ip": "Null0"', "may lose their way out"),
}


def list_cables(switches: int) -> list[Cable]:
    dists = max(switches // _SWITCHES_PER_ROUTER - 2, 2)
    cables = [
        (f"core-{core}", f"{_TEN}1/0/{dist + 1}", f"dist-{dist}", f"{_TEN}1/1/{core}")
        for core in (1, 2)
        for dist in range(dists)
    ]
    for closet in range(switches - 2 - dists):
        port, dist = divmod(closet, dists)
        cables.append((f"dist-{dist}", f"{_TEN}1/0/{port + 1}", f"closet-{closet}", f"{_TEN}1/1/1"))
    return cables


def _get_number(name: str) -> int:
    return int(name.partition("-")[2])


def _build_port(name: str, port: str, peer: str) -> Tree:
    item: Tree = {"type": _TEN, "id": port.removeprefix(_TEN), "description": f"to {peer}"}
    if "closet" in name + peer:
        return item | {"switchport": {"mode": "trunk", "trunk_allowed_vlans": {"vlans": "10,99"}}}
    core, dist = map(_get_number, sorted((name, peer)))
    address = f"10.{250 + core}.{dist}.{1 if name.startswith('core') else 2}"
    return item | {"switchport": {"enable": False}, "ipv4": {"address": address, "address_mask": _LINK_MASK}}


def _build_ospf(passive: list[Tree]) -> Tree:
    networks = [{"ip": "10.0.0.0", "wildcard": "0.255.255.255", "area": 0}]
    return {"id": 1, "networks": networks, "passive_interfaces": passive}


def _build_core(core: int, dists: int) -> Tree:
    uplink = {"type": _TEN, "id": "1/1/1", "switchport": {"enable": False}}
    uplink["ipv4"] = {"address": f"172.16.{core}.2", "address_mask": _LINK_MASK}
    loopback = {"id": 0, "ipv4": {"address": f"10.254.0.{core}", "address_mask": "255.255.255.255"}}
    ospf = _build_ospf([{"interface_type": "Loopback", "interface_id": 0}]) | {"default_information_originate": True}
    default = {"prefix": "0.0.0.0", "mask": "0.0.0.0", "next_hops": [{"ip": f"172.16.{core}.1"}]}
    pools = [
        {
            "name": f"P{dist}-{vlan}",
            "network_number": f"10.{dist}.{vlan}.0",
            "network_mask": _MASK,
            "dns_servers": _SERVERS,
        }
        for dist in range(dists)
        for vlan in _VLANS
    ]
    return {
        "system": {"ip_routing": True},
        "interfaces": {"ethernets": [uplink], "loopbacks": [loopback]},
        "routing": {"static_routes": [default], "ospf_processes": [ospf]},
        **({"dhcp_pools": pools} if core == 1 else {}),
    }


def _build_list(dist: int) -> Tree:
    anywhere = {"source": {"any": True}, "destination": {"any": True}}
    rules: list[Tree] = [
        {
            "action": "permit",
            "protocol": "udp",
            **anywhere,
            "destination": {"any": True, "port_type": "equal", "port": 67},
        },
        *(
            {"action": "deny", "protocol": "tcp", **anywhere, "destination": {"host": f"10.0.12.{100 + host}"}}
            for host in range(18)
        ),
        {
            "action": "permit",
            "protocol": "ip",
            **anywhere,
            "source": {"prefix": f"10.{dist}.0.0", "prefix_mask": "0.0.255.255"},
        },
    ]
    return {"name": "HOSTS", "entries": [{"sequence": 10 * number, **rule} for number, rule in enumerate(rules, 1)]}


def _build_distribution(dist: int) -> Tree:
    settings = {"address_mask": _MASK, "helper_addresses": [{"address": _DHCP}], "access_group_in": "HOSTS"}
    svis = [{"id": vlan, "ipv4": {"address": f"10.{dist}.{vlan}.1", **settings}} for vlan in _VLANS]
    hosts = [
        {"type": "GigabitEthernet", "id": f"1/0/{vlan}", "switchport": {"mode": "access", "access_vlan": vlan}}
        for vlan in (11, _SERVER_VLAN)
    ]
    return {
        "system": {"ip_routing": True},
        "interfaces": {"ethernets": hosts, "vlans": svis},
        "access_lists": {"extended": [_build_list(dist)]},
        "routing": {
            "ospf_processes": [_build_ospf([{"interface_type": "Vlan", "interface_id": vlan} for vlan in _VLANS])]
        },
    }


def build_configuration(name: str, ends: Ends) -> Tree:
    """Return the data of one switch, without the desks that the closets get from a template."""
    if name.startswith("core"):
        configuration = _build_core(_get_number(name), len(ends))
    elif name.startswith("dist"):
        configuration = _build_distribution(_get_number(name))
    else:
        ((_, dist, port),) = ends
        subnet = f"10.{_get_number(dist)}.99"
        svi = {"id": 99, "ipv4": {"address": f"{subnet}.{10 + int(port.rpartition('/')[2])}", "address_mask": _MASK}}
        configuration = {
            "system": {"ip_default_gateway": f"{subnet}.1"},
            "interfaces": {"ethernets": [], "vlans": [svi]},
        }

    configuration["interfaces"]["ethernets"] += [_build_port(name, port, peer) for port, peer, _ in ends]
    configuration["aaa"] = {
        "new_model": True,
        "tacacs": {"servers": [{"name": f"S{number}", "ip": ip} for number, ip in enumerate(_SERVERS)]},
        "authentication": {"logins": [{"name": "default", "methods": ["tacacs+", "local"]}]},
    }
    return configuration


def write_checkout(checkout: Path, ends: dict[str, Ends]) -> str:
    """Write and commit the campus, and return the commit."""
    files = {"ports.tftpl": ACCESS_TEMPLATE, "data/all.yaml": build_shared_data()}
    for name, own in ends.items():
        device = {"name": name, "variables": {"hostname": name}, "configuration": build_configuration(name, own)}
        groups = {"device_groups": ["ACCESS"]} if name.startswith("closet") else {}
        files[f"data/{name}.yaml"] = json.dumps({"iosxe": {"devices": [device | groups]}})
    write_files(checkout, files)
    run_command(
        checkout, *PROGRAM, "nac", "resolve", ".", "--write", "resolved", "-n", "campus", "--drift-policy", "revert"
    )
    start_repository(checkout)
    return run_command(checkout, "git", "rev-parse", "HEAD")[1].strip()


def measure_plan(checkout: Path, kubeconfig: Path, edit: Edit) -> float:
    """Return the CPU time of `plan` for one edit."""
    file = checkout / f"data/{edit.switch}.yaml"
    text = file.read_text()
    file.write_text(text.replace(edit.old, edit.new))
    seconds, output = run_plan(checkout, kubeconfig)
    file.write_text(text)
    assert edit.expected in output, output
    return seconds


async def measure_routes(directory: Path, report: Report, *, switches: int, rounds: int) -> None:
    ends = group_ends(list_cables(switches))
    checkout = directory / "checkout"
    root = await asyncio.to_thread(write_checkout, checkout, ends)

    times: dict[str, list[float]] = {name: [] for name in EDITS}
    async with start_environment(directory / "cluster") as made:
        await create_objects(made, ends, root)
        kubeconfig = made.plane.directory.admin_kubeconfig
        await asyncio.to_thread(measure_plan, checkout, kubeconfig, EDITS["one trunk"])  # this fills the caches
        for name in [*EDITS] * rounds:
            times[name].append(await asyncio.to_thread(measure_plan, checkout, kubeconfig, EDITS[name]))

    among = f"among {switches} switches of which {sum('closet' not in name for name in ends)} route, CPU"
    report.add(Figure(f"plan of a description {among}", "s", tuple(times["a description"])))
    trunk = tuple(times["one trunk"])
    for name in ("one ACL", "one route"):
        target = Target(1.5, of_ratio=True)
        report.add(Figure(f"plan of {name} {among}", "s", tuple(times[name]), trunk, "one trunk", target=target))
