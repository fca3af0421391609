"""Reads racks from Slurm's `topology.conf`, in the forms of the plugins topology/tree and topology/block.

A leaf switch or a base block is a rack. Slurm lets a switch have several parents, but Kueue needs a tree. So the
switches of one tier that share a rack, such as the spines of a fat tree, count as one.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from difflib import get_close_matches
from graphlib import CycleError, TopologicalSorter
from pathlib import Path
from typing import Final, TypeAlias

from gitops_ctl.clusters.scheduling.importing.hostlist import NameCounter, expand_hostlist, format_hostlist
from gitops_ctl.clusters.scheduling.importing.model import ListedHost, RackList, build_refusal
from gitops_ctl.clusters.scheduling.importing.slurm_syntax import SlurmLine, read_slurm_lines
from gitops_ctl.clusters.scheduling.names import MAX_LEVELS

_KEYS: Final = {
    "switchname": ("SwitchName", "Nodes", "Switches", "LinkSpeed", "Level"),
    "blockname": ("BlockName", "Nodes"),
    "blocksizes": ("BlockSizes",),
}
_MAX_LINKS: Final = 8_000_000
"""The sum, over all switches, of the racks below each of their children."""
_FORMS: Final = "pass a topology.conf with SwitchName or BlockName lines"
_Tier: TypeAlias = Mapping[str, str]
"""For each rack, the name of what contains it at one level."""


@dataclass(frozen=True, slots=True)
class _Switch:
    """A switch or a base block."""

    name: str
    hosts: Sequence[str]
    children: Sequence[str]
    place: str


def read_slurm_topology(path: Path) -> RackList:
    """Read a `topology.conf`. Its levels are `rack`, then `block`, then `tier-2` and so on."""
    lines: list[SlurmLine] = []
    for line in read_slurm_lines(path):
        lines.append(line)
        _require_known_keys(line, first=lines[0])
    switches = _parse_switches([line for line in lines if line.keyword != "blocksizes"])

    notes: list[str] = []
    racks = _assign_racks(switches, notes)
    if not racks:
        raise build_refusal("no line lists Nodes", f"{path}:1", _FORMS)
    if lines[0].keyword == "switchname":
        tiers = _build_switch_tiers(switches, racks, notes)
    else:
        tiers = _build_block_tiers(list(switches), [line for line in lines if line.keyword == "blocksizes"])

    levels = ["rack", "block", *(f"tier-{number}" for number in range(2, MAX_LEVELS))][: len(tiers) + 1]
    hosts = (
        ListedHost(host, (*(tier[rack] for tier in reversed(tiers)), rack), switches[rack].place)
        for host, rack in racks.items()
    )
    return RackList(tuple(reversed(levels)), tuple(hosts), tuple(notes))


def _require_known_keys(line: SlurmLine, *, first: SlurmLine) -> None:
    if line.keyword not in _KEYS:
        raise build_refusal(f"a line that starts with {line.keyword} defines no switch or block", line.place, _FORMS)
    if (line.keyword == "switchname") != (first.keyword == "switchname"):
        raise build_refusal("the file has both switches and blocks", line.place, "keep the form that Slurm uses")
    known = _KEYS[line.keyword]
    if unknown := line.values.keys() - map(str.lower, known):
        raise build_refusal(f"the key {min(unknown)} is unknown", line.place, f"use only {', '.join(known)} here")


def _parse_switches(lines: Sequence[SlurmLine]) -> dict[str, _Switch]:
    switches: dict[str, _Switch] = {}
    counter = NameCounter()
    for line in lines:
        name = line.values[line.keyword]
        hosts = expand_hostlist(line.values.get("nodes", ""), line.place, counter)
        children = expand_hostlist(line.values.get("switches", ""), line.place, counter)
        if not name or "=" in name:
            raise build_refusal("the name is missing", line.place, "write it after the first =")
        if name in switches:
            raise build_refusal(
                f"{name} is already defined at {switches[name].place}", line.place, "rename one of them"
            )
        if children and "level" in line.values:
            hosts = []  # `scontrol show topology` repeats the Nodes of the switches below
        if hosts and children:
            hint = "give its Nodes a leaf switch of their own, as Slurm requires"
            raise build_refusal(f"{name} has both Nodes and Switches", line.place, hint)
        switches[name] = _Switch(name, hosts, children, line.place)

    for switch in switches.values():
        if missing := set(switch.children) - switches.keys():
            hint = "add its SwitchName line, or correct the name; upper and lower case differ"
            for similar in get_close_matches(min(missing), switches.keys() - {switch.name, *switch.children}, n=1):
                hint += f"; did you mean {similar}?"
            raise build_refusal(f"the switch {min(missing)} is not defined", switch.place, hint)
    return switches


def _assign_racks(switches: Mapping[str, _Switch], notes: list[str]) -> dict[str, str]:
    """Return the rack of each host. Of several leaf switches, as in a fabric with rails, it is the first smallest."""
    racks: dict[str, str] = {}
    repeated: dict[str, list[str]] = {}
    for switch in sorted(switches.values(), key=lambda switch: len(switch.hosts)):
        for host in switch.hosts:
            if racks.setdefault(host, switch.name) != switch.name:
                repeated.setdefault(racks[host], []).append(host)

    notes += (
        f"Listed more than once, and put into {rack}: {format_hostlist(hosts)}" for rack, hosts in repeated.items()
    )
    return racks


def _measure_heights(switches: Mapping[str, _Switch]) -> dict[str, int]:
    """Return each switch's distance from its farthest leaf, with children before their parents."""
    try:
        order = list(TopologicalSorter({name: switch.children for name, switch in switches.items()}).static_order())
    except CycleError as error:
        loop = error.args[1]
        hint = "list only the switches below a switch, and not its uplinks"
        raise build_refusal(f"the switches form a loop: {', '.join(loop)}", switches[loop[0]].place, hint) from None

    heights: dict[str, int] = {}
    for name in order:
        heights[name] = 1 + max((heights[child] for child in switches[name].children), default=-1)
        # The host name is a level too.
        if heights[name] + 2 > MAX_LEVELS:
            raise build_refusal(f"Kueue allows {MAX_LEVELS - 1} tiers", switches[name].place, "remove the upper ones")
    return heights


def _build_switch_tiers(switches: Mapping[str, _Switch], racks: Mapping[str, str], notes: list[str]) -> list[_Tier]:
    """Return the tiers above the racks, finest first. A rack with no switch in a tier keeps its name from below."""
    heights = _measure_heights(switches)
    tier = {rack: rack for rack in racks.values()}
    below: dict[str, set[str]] = {}
    links = 0
    for name in heights:
        switch = switches[name]
        links += sum(len(below[child]) for child in switch.children)
        if links > _MAX_LINKS:
            message = f"the switches reach their racks on more than {_MAX_LINKS:,} paths"
            raise build_refusal(message, switch.place, "keep one of the switches that list the same switches")
        own = {name} if name in tier else {racks[host] for host in switch.hosts}
        below[name] = own.union(*(below[child] for child in switch.children))

    tiers: list[_Tier] = []
    for height in range(1, max(heights[name] for name in heights if below[name]) + 1):
        names = sorted(name for name in heights if heights[name] == height and below[name])
        # The last to join a group names it, and that should be the first by name.
        for name in reversed(names):
            joined = {tier[rack] for rack in below[name]}
            tier = tier | {rack: name for rack, group in tier.items() if group in joined}
        tiers.append(tier)

        merged: dict[str, list[str]] = {}
        for name in names:
            merged.setdefault(tier[min(below[name])], []).append(name)
        for name, members in merged.items():
            if len(members) > 1:
                notes.append(f"These switches share racks, and count as {name}: {format_hostlist(members)}")
    return tiers


def _build_block_tiers(blocks: Sequence[str], size_lines: Sequence[SlurmLine]) -> list[_Tier]:
    """Return a tier for each larger entry of BlockSizes. It joins consecutive blocks, under the name of the first."""
    if not size_lines:
        return []
    line = size_lines[-1]
    hint = "list the base size, and then that size times powers of two, such as 18,36,144"
    if not re.fullmatch(r"[1-9][0-9]{0,8}(,[1-9][0-9]{0,8}){0,14}", line.values["blocksizes"]):
        raise build_refusal("BlockSizes is not a list of at most 15 sizes", line.place, hint)

    base, *larger = map(int, line.values["blocksizes"].split(","))
    tiers: list[_Tier] = []
    for size in sorted(set(larger) - {base}):
        count, rest = divmod(size, base)
        if rest or count.bit_count() != 1:
            raise build_refusal(f"the block size {size} is not {base} times a power of two", line.place, hint)
        tiers.append({name: blocks[index - index % count] for index, name in enumerate(blocks)})
    return tiers
