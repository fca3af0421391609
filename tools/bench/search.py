"""`search` over the history of many access switches, each with its own ports, VLANs, descriptions and ACL entries."""

import random
import time
from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from lxml import etree

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.model import StateOrigin
from gitops_ctl.devices.config.history.queries import search_configurations
from gitops_ctl.devices.config.history.repository import HistoryRepository
from tools.bench.figures import Figure, Report

SEARCHES = ("permit ip any any", "vlan 110", "switchport mode access", "no-such-word")
_MODULE = 'xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-{}"'.format


def _build_port(number: int, vlans: list[int], draw: random.Random) -> str:
    switchport = f"""<switchport><access {_MODULE("switch")}><vlan><vlan>{draw.choice(vlans)}</vlan></vlan></access>
        <mode {_MODULE("switch")}><access/></mode></switchport>"""
    portfast = f"<spanning-tree {_MODULE('spanning-tree')}><portfast/></spanning-tree>"
    options = draw.sample(["<shutdown/>", "<load-interval>30</load-interval>", "<dampening/>", portfast], k=2)

    # A device shows the settings of a switch port in two nodes.
    return f"""<GigabitEthernet><name>{number // 48 + 1}/0/{number % 48 + 1}</name>
        <description>Room {draw.randrange(900)} desk {draw.randrange(40)}</description>
        <switchport-config>{switchport}</switchport-config>{switchport}{"".join(options)}</GigabitEthernet>"""


def _build_acl(draw: random.Random, *, is_open: bool) -> str:
    rules = [
        f"<protocol>tcp</protocol><any/><dst-host-address>192.0.2.{host}</dst-host-address><dst-eq>443</dst-eq>"
        for host in draw.sample(range(1, 255), k=draw.randint(3, 15))
    ]
    if is_open:
        rules.append("<protocol>ip</protocol><any/><dst-any/>")
    entries = "".join(
        f"""<access-list-seq-rule><sequence>{number}0</sequence>
        <ace-rule><action>permit</action>{rule}</ace-rule></access-list-seq-rule>"""
        for number, rule in enumerate(rules, start=1)
    )
    return f"<ip><access-list><extended {_MODULE('acl')}><name>EDGE</name>{entries}</extended></access-list></ip>"


def build_switch(number: int) -> bytes:
    """Return the stored XML of a switch with 24, 48 or 96 ports. Every tenth permits all traffic."""
    draw = random.Random(number)
    vlans = sorted(draw.sample(range(100, 300), k=draw.randint(4, 20)))
    names = "".join(f"<vlan-list {_MODULE('vlan')}><id>{n}</id><name>users-{n}</name></vlan-list>" for n in vlans)
    ports = "".join(_build_port(port, vlans, draw) for port in range(draw.choice((24, 24, 48, 48, 96))))
    native = etree.fromstring(
        f"""<native {_MODULE("native")}><hostname>access-{number}</hostname>{_build_acl(draw, is_open=not number % 10)}
        <vlan>{names}</vlan><interface>{ports}</interface></native>"""
    )
    etree.indent(native)
    return etree.tostring(native)


def fill_history(repository: HistoryRepository, devices: int) -> None:
    """Record one entry for each switch."""
    for number in range(devices):
        device = NamespacedName("network", f"access-{number}")
        repository.append(device, build_switch(number), StateOrigin(release="17.15"), datetime.now(UTC))


def _count_devices(repository: HistoryRepository, text: str) -> int:
    return search_configurations(repository, repository.list_devices(), text).matching_devices


def _time(report: Report, name: str, job: Callable[[], object], *, runs: int) -> None:
    wall_s = []
    cpu_s = []
    for _ in range(runs):
        began_s = time.monotonic()
        began_cpu_s = time.process_time()
        job()
        wall_s.append(time.monotonic() - began_s)
        cpu_s.append(time.process_time() - began_cpu_s)
    report.add(Figure(name, "s", tuple(wall_s)), Figure(f"{name}, CPU time", "s", tuple(cpu_s)))


def measure_search(report: Report, directory: Path, *, devices: int) -> None:
    """Time what the worker does for a search. The first also builds the index, which a worker does in advance."""
    repository = HistoryRepository(directory / "history.git")
    fill_history(repository, devices)
    _time(report, f"first search of {devices} switches", partial(_count_devices, repository, "edge"), runs=1)
    for text in SEARCHES:
        _time(report, f"search for `{text}`", partial(_count_devices, repository, text), runs=3)
    assert _count_devices(repository, SEARCHES[0]) == len(range(0, devices, 10)), "an open ACL was not found"
