"""`search` over the history of many access switches, each with its own ports, VLANs, descriptions and ACL entries.

The switches have 24 to 96 ports. The figures are CPU times: of the first search, which builds the index, and of later
ones.
"""

import json
import random
import subprocess
import sys
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import TypeAlias

from lxml import etree

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.model import StateOrigin
from gitops_ctl.devices.config.history.repository import HistoryRepository
from tools.bench.figures import Figure, Report

Timings: TypeAlias = dict[str, dict[str, float]]
"""What `search_timer` measured, by the text of the search."""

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


def _time_searches(history: Path, texts: Sequence[str]) -> Timings:
    """Search in a new process, so that no round gains from the caches of another."""
    command = [sys.executable, "-m", "tools.bench.search_timer", str(history), *texts]
    timings: Timings = json.loads(subprocess.check_output(command, cwd=Path(__file__).resolve().parents[2]))
    return timings


def _list_figures(name: str, text: str, rounds: Sequence[Timings]) -> Iterator[Figure]:
    for key, suffix in (("wall_s", ""), ("cpu_s", ", CPU time")):
        yield Figure(name + suffix, "s", tuple(timings[text][key] for timings in rounds))


def measure_search(report: Report, directory: Path, *, devices: int, rounds: int) -> None:
    """Time what the worker does for a search. The first one also builds the index, which a worker does in advance."""
    history = directory / "history.git"
    fill_history(HistoryRepository(history), devices)

    first = _time_searches(history, SEARCHES[:1])
    later = [_time_searches(history, SEARCHES) for _ in range(rounds)]

    report.add(*_list_figures(f"first search of {devices} switches", SEARCHES[0], [first]))
    for text in SEARCHES:
        report.add(*_list_figures(f"search for `{text}`", text, later))
        assert later[0][text]["searched"] == devices, "a switch was not searched"
    report.counts["search"] = {"ours": later}
    assert later[0][SEARCHES[0]]["matching"] == len(range(0, devices, 10)), "an open ACL was not found"
