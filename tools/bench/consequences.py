"""The CPU that `plan` spends on the consequences of a change.

The campus has two cores, a distribution switch for each 48 closets, and 48 desks in each closet. Its CiscoDevices are
on a real API server, with samples of real size. No manager runs. The caches are warm, but for the first analysis.
"""

import asyncio
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE
from tools.bench.environment import BenchEnvironment, start_environment
from tools.bench.figures import Figure, Report, Target
from tools.bench.nac_resolve import ACCESS_TEMPLATE, PROGRAM, run_command, start_repository, write_files

_NAMESPACE = "campus"
_CLOSETS_PER_DIST = 48
_UPLINK = "TenGigabitEthernet1/1/1"
_BINDING = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/gitops-ctl-rollout-status"
_DIGEST = "sha256:" + "0" * 64
_NOW = "2027-01-01T00:00:00Z"
_EDITED = "data/closet-0.yaml"
_EDITS = {"one trunk": ('"10,99"', '"99"'), "a description": ("to dist", "uplink to dist")}

Tree = dict[str, Any]
Cable = tuple[str, str, str, str]


def list_cables(switches: int) -> list[Cable]:
    dists = -(-(switches - 2) // (_CLOSETS_PER_DIST + 1))
    cables = [
        (f"core-{core}", f"TenGigabitEthernet1/0/{dist + 1}", f"dist-{dist}", f"TenGigabitEthernet1/1/{core}")
        for core in (1, 2)
        for dist in range(dists)
    ]
    for closet in range(switches - 2 - dists):
        dist, port = divmod(closet, _CLOSETS_PER_DIST)
        cables.append((f"dist-{dist}", f"TenGigabitEthernet1/0/{port + 1}", f"closet-{closet}", _UPLINK))
    return cables


def group_ends(cables: list[Cable]) -> dict[str, list[tuple[str, str, str]]]:
    ends: dict[str, list[tuple[str, str, str]]] = {}
    for device, port, peer, peer_port in cables:
        ends.setdefault(device, []).append((port, peer, peer_port))
        ends.setdefault(peer, []).append((peer_port, device, port))
    return ends


def build_device_data(name: str, number: int, ends: list[tuple[str, str, str]]) -> str:
    trunk = {"mode": "trunk", "trunk_allowed_vlans": {"vlans": "10,99"}}
    ports = [
        {"type": "TenGigabitEthernet", "id": port.removeprefix("TenGigabitEthernet"), "description": f"to {peer}"}
        | {"switchport": trunk}
        for port, peer, _ in ends
    ]
    svis: list[Tree] = [{"id": 99, "ipv4": {"address": _get_address(number), "address_mask": "255.255.0.0"}}]
    system: Tree = {"ip_default_gateway": "10.99.255.1"}
    if name.startswith("core"):
        svis.append({"id": 10, "ipv4": {"address": f"10.10.0.{number + 2}", "address_mask": "255.255.0.0"}})
        for svi in svis:
            svi["hsrp"] = {"groups": [{"group_id": svi["id"], "ip_primary_address": f"10.{svi['id']}.255.1"}]}
        system = {"ip_routing": True}
    configuration = {"system": system, "interfaces": {"ethernets": ports, "vlans": svis}}
    device = {"name": name, "variables": {"hostname": name}, "configuration": configuration}
    groups = {"device_groups": ["ACCESS"]} if name.startswith("closet") else {}
    return json.dumps({"iosxe": {"devices": [device | groups]}}, indent=1)


def _get_address(number: int) -> str:
    return f"10.99.{number // 250}.{number % 250 + 1}"


def build_shared_data() -> str:
    access = {"switchport": {"mode": "access", "access_vlan": 10}, "spanning_tree": {"portfast": True}}
    vlans = [{"id": number, "name": f"v{number}"} for number in (*range(2, 21), 99)]
    shared = {
        "templates": [{"name": "ports", "type": "file", "file": "ports.tftpl"}],
        "interface_groups": [{"name": "access", "configuration": access}],
        "device_groups": [{"name": "ACCESS", "templates": ["ports"]}],
        "global": {"configuration": {"system": {"hostname": "${hostname}"}, "vlan": {"vlans": vlans}}},
    }
    return json.dumps({"iosxe": shared})


def build_status(name: str, number: int, ends: list[tuple[str, str, str]]) -> Tree:
    """Return the health of a switch with all its ports, and phones on half of its desks."""
    desks = [f"GigabitEthernet1/0/{port}" for port in range(1, 49)] if name.startswith("closet") else []
    rates: Tree = {"capacityBitsPerSecond": 10**9, "ingressBitsPerSecond": 1000, "egressBitsPerSecond": 1000}
    rates |= {"headroomPercent": 99, "rateSource": "cisco-ios-xe-interfaces-oper:statistics-kbps"}
    neighbors = [{"id": f"{peer}.example.net", "interface": port, "remoteInterface": far} for port, peer, far in ends]
    neighbors += [
        {"id": f"SEP{number:06}{index:06}", "interface": port, "role": "Phone"} for index, port in enumerate(desks[::2])
    ]
    sample = {
        **dict.fromkeys(("collectionStartedAt", "collectionEndedAt", "observedAt"), _NOW),
        "workerPodUID": "00000000-0000-0000-0000-000000000000",
        "sampleSequence": 1,
        "complete": True,
        "producerRevision": _DIGEST,
        "interfaces": [{"name": port, "operUp": True, **rates} for port in (*desks, *(end[0] for end in ends))],
        "neighbors": [
            item | {"identity": f"cdp|{item['id']}|{item['interface']}|", "source": "cdp", "state": "discovered"}
            for item in neighbors
        ],
        "addressing": {"complete": True, "hostname": name, "addresses": [_get_address(number)], "gateways": []},
    }
    health = {"observedAt": _NOW, "deviceConditionsHash": _DIGEST, "network": sample, "acceptedNetwork": sample}
    return {"healthObservation": health}


async def create_objects(made: BenchEnvironment, ends: dict[str, list[tuple[str, str, str]]], root: str) -> None:
    client = made.client
    await client.delete(_BINDING)  # no worker runs, so the benchmark writes the samples
    await asyncio.sleep(2.0)  # the server reloads its policies once a second
    await client.create(
        "/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": _NAMESPACE}}
    )
    trust = {"root": {"commit": root, "policyDigest": _DIGEST}}
    spec = {"url": "https://git.example.net/network.git", "ref": {"branch": "main"}, "trust": trust}
    source = {"apiVersion": GIT_SOURCE.gvk.api_version, "kind": "GitSource", "metadata": {"name": "main"}, "spec": spec}
    await client.create(GIT_SOURCE.path(_NAMESPACE), source)

    for number, name in enumerate(ends):
        spec = {"driver": "XE", "address": _get_address(number), "credentialSecretRef": {"name": "login"}}
        device = {"apiVersion": DEVICE.gvk.api_version, "kind": "CiscoDevice", "metadata": {"name": name}}
        await client.create(DEVICE.path(_NAMESPACE), {**device, "spec": spec})

    pending: Iterator[tuple[int, str]] = enumerate(ends)

    async def write_samples() -> None:
        for number, name in pending:
            status = {"status": build_status(name, number, ends[name])}
            await client.patch_merge(DEVICE.path(_NAMESPACE, name), status, subresource="status")

    await asyncio.gather(*(write_samples() for _ in range(4)))


def write_checkout(checkout: Path, ends: dict[str, list[tuple[str, str, str]]]) -> str:
    """Write and commit the campus, and return the commit."""
    files = {
        f"data/{name}.yaml": build_device_data(name, number, own) for number, (name, own) in enumerate(ends.items())
    }
    write_files(checkout, {**files, "ports.tftpl": ACCESS_TEMPLATE, "data/all.yaml": build_shared_data()})
    run_command(
        checkout, *PROGRAM, "nac", "resolve", ".", "--write", "resolved", "-n", _NAMESPACE, "--drift-policy", "revert"
    )
    start_repository(checkout)
    return run_command(checkout, "git", "rev-parse", "HEAD")[1].strip()


def run_plan(checkout: Path, kubeconfig: Path) -> tuple[float, str]:
    """Return the CPU time and the output of `plan`, with caches that only this checkout uses."""
    program = ("env", f"XDG_CACHE_HOME={checkout.parent / 'cache'}", *PROGRAM)
    return run_command(checkout, *program, "plan", "--kubeconfig", str(kubeconfig), code=2)


def measure_plan(checkout: Path, kubeconfig: Path, edit: str) -> float:
    """Return the CPU time of `plan` for one edit."""
    file = checkout / _EDITED
    text = file.read_text()
    file.write_text(text.replace(*_EDITS[edit]))
    seconds, output = run_plan(checkout, kubeconfig)
    file.write_text(text)
    assert ("outage: closet-0: 48 ports" in output) == (edit == "one trunk"), output
    return seconds


async def measure_size(directory: Path, *, switches: int, rounds: int) -> dict[str, list[float]]:
    """Return the times of each edit, and that of the first analysis."""
    ends = group_ends(list_cables(switches))
    checkout = directory / "checkout"
    root = await asyncio.to_thread(write_checkout, checkout, ends)
    async with start_environment(directory / "cluster") as made:
        await create_objects(made, ends, root)
        kubeconfig = made.plane.directory.admin_kubeconfig

        async def measure(edit: str) -> float:
            return await asyncio.to_thread(measure_plan, checkout, kubeconfig, edit)

        await measure("a description")
        times = {"first": [await measure("one trunk")]}
        for _ in range(rounds):
            for edit in _EDITS:
                times.setdefault(edit, []).append(await measure(edit))
    return times


async def measure_consequences(directory: Path, report: Report, *, switches: int, rounds: int) -> None:
    large = await measure_size(directory / "large", switches=switches, rounds=rounds)
    small = await measure_size(directory / "small", switches=switches // 4, rounds=rounds)

    for edit in _EDITS:
        report.add(Figure(f"plan of {edit} among {switches} switches, CPU", "s", tuple(large[edit])))
    report.add(Figure("the first plan of a trunk in a checkout, CPU", "s", tuple(large["first"])))

    growth = Target(4, of_ratio=True)
    name = "plan of one trunk, beside a quarter of the switches"
    report.add(
        Figure(
            name, "s", tuple(large["one trunk"]), tuple(small["one trunk"]), f"{switches // 4} switches", target=growth
        )
    )
