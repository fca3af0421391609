"""`search` over the history of many access switches, each with its own ports, VLANs, descriptions and ACL entries.

The switches have 24 to 96 ports. The figures are CPU times: of the first search, which builds the index, and of later
ones. The reference is an earlier release, so the clone needs the whole Git history.
"""

import json
import os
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
from tools.bench.figures import Figure, Report, Target
from tools.bench.releases import extract_release

Timings: TypeAlias = dict[str, dict[str, float]]
"""What `search_timer` measured, by the text of the search."""

REFERENCE = "fb13d45f"
"""The last release that did not search IOS commands."""
_ROOT = Path(__file__).resolve().parents[2]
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


def _time_searches(source: Path, history: Path, texts: Sequence[str]) -> Timings:
    """Search in a new process, with the package that is in the directory `source`."""
    command = [sys.executable, "-P", str(Path(__file__).with_name("search_timer.py")), str(history), *texts]
    result = json.loads(subprocess.check_output(command, env={**os.environ, "PYTHONPATH": str(source)}))
    assert Path(result["package"]).is_relative_to(source), "another release was measured"
    timings: Timings = result["searches"]
    return timings


def _compare(name: str, text: str, ours: Sequence[Timings], reference: Sequence[Timings]) -> Iterator[Figure]:
    for key, suffix in (("wall_s", ""), ("cpu_s", ", CPU time")):
        yield Figure(
            name + suffix,
            "s",
            tuple(timings[text][key] for timings in ours),
            tuple(timings[text][key] for timings in reference),
            against=REFERENCE,
            target=Target(2, of_ratio=True),
        )


def measure_search(report: Report, directory: Path, *, devices: int, rounds: int) -> None:
    """Time what the worker does for a search, in this release and in the reference, on one history.

    The first search also builds the index, which a worker does in advance.
    """
    released = directory / REFERENCE
    extract_release(REFERENCE, released)
    history = directory / "history.git"
    fill_history(HistoryRepository(history), devices)

    first = _time_searches(_ROOT, history, SEARCHES[:1])
    ours: list[Timings] = []
    reference: list[Timings] = []
    sides = [(released, reference), (_ROOT, ours)]
    for _ in range(rounds):
        for source, results in sides:
            results.append(_time_searches(source, history, SEARCHES))
        sides.reverse()

    report.add(*_compare(f"first search of {devices} switches", SEARCHES[0], [first], reference))
    for text in SEARCHES:
        report.add(*_compare(f"search for `{text}`", text, ours, reference))
        assert ours[0][text]["searched"] == reference[0][text]["searched"] == devices, "a switch was not searched"
    report.counts["search"] = {"ours": ours, REFERENCE: reference}
    assert ours[0][SEARCHES[0]]["matching"] == len(range(0, devices, 10)), "an open ACL was not found"
