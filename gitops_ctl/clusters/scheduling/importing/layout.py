"""Matches a list of racks with a cluster's Nodes, and turns its names into label values that form a tree. No I/O."""

import re
import unicodedata
from collections.abc import Collection, Iterator, Mapping, Sequence

from gitops_ctl.clusters.scheduling.importing.hostlist import format_hostlist
from gitops_ctl.clusters.scheduling.importing.model import ListedHost, Location, RackLayout, RackList, build_refusal
from gitops_ctl.clusters.scheduling.names import HOSTNAME, MAX_LABEL_LENGTH, TOPOLOGY, fnv64
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.core.conditions import format_list


def plan_layout(
    racks: RackList, nodes: Mapping[str, Labels], selected: Collection[str], earlier: RackLayout | None
) -> RackLayout:
    """Return the snapshot for the `selected` ones of all `nodes`. One that the list omits keeps its `earlier` rack."""
    levels = tuple(f"{TOPOLOGY}/{build_label_value(level)}" for level in racks.levels)
    matched, unknown = match_nodes(racks.hosts, nodes)
    too_long = {name for name in matched if name in selected and len(name) > MAX_LABEL_LENGTH}
    listed = {name: host for name, host in matched.items() if name in selected and name not in too_long}
    if not listed:
        hosts = format_list([host.name for host in racks.hosts], limit=3)
        hint = f"the selected Nodes are {format_list(sorted(selected), limit=3)}"
        if too_long:
            hint = f"NFD labels only Nodes whose names have at most {MAX_LABEL_LENGTH} characters"
        raise build_refusal(f"no listed host is a selected Node: {hosts}", racks.hosts[0].place, hint)

    before = earlier.nodes if earlier and earlier.needs_snapshot else {}
    kept = {name: location for name, location in before.items() if name in selected and name not in listed}
    has_same_levels = earlier is not None and earlier.levels == levels
    if kept and not has_same_levels:
        message = f"the list has other levels than the snapshot, and omits {format_hostlist(kept)}"
        raise build_refusal(message, racks.hosts[0].place, "list those Nodes too, or delete them from the snapshot")

    paths = {"/".join(host.location) for host in listed.values()}
    _require_distinct_spellings(list(listed.values()))
    values = _choose_values(
        {host.location for host in listed.values()}, kept.values(), before.values() if has_same_levels else ()
    )
    findings = {
        "Not matched, but they differ from a Node only in leading zeros": _find_lookalikes(
            unknown, nodes.keys() - matched
        ),
        "Separate racks, although they differ only in leading zeros": _find_lookalikes(paths, paths),
        "Listed, but not in the cluster": unknown,
        "Listed, but outside the source's selector, which --selector sets": matched.keys() - set(selected),
        f"Left out, because NFD cannot label a Node whose name has over {MAX_LABEL_LENGTH} characters": too_long,
        "Not listed, so they keep their racks": kept,
        "Removed from the snapshot, because they are gone or not selected": before.keys() - set(selected),
    }
    notes = [f"{text}: {format_hostlist(names)}" for text, names in findings.items() if names]
    located = kept | {name: values[host.location] for name, host in listed.items()}
    return RackLayout(levels, dict(sorted(located.items())), True, (*racks.notes, *notes, *_describe_renames(values)))


def match_nodes(hosts: Sequence[ListedHost], nodes: Mapping[str, Labels]) -> tuple[dict[str, ListedHost], list[str]]:
    """Return the listed host of each Node, and the hosts that are no Node. One side may omit the domain."""
    full: dict[str, set[str]] = {}
    short: dict[str, set[str]] = {}
    for node, labels in nodes.items():
        for name in (node, _fold_name(labels.get(HOSTNAME, node))):
            full.setdefault(name, set()).add(node)
            short.setdefault(name.partition(".")[0], set()).add(node)

    matched: dict[str, ListedHost] = {}
    unknown = []
    for host in hosts:
        name = _fold_name(host.name)
        found = {name} if name in nodes else full.get(name) or short.get(name) or full.get(name.partition(".")[0])
        if not found:
            unknown.append(host.name)
            continue
        if len(found) > 1:
            raise build_refusal(f"{host.name} could be {' or '.join(sorted(found))}", host.place, "write the full name")

        first = matched.setdefault(min(found), host)
        if first.location != host.location:
            message = (
                f"{min(found)} is in {'/'.join(host.location)}, but in {'/'.join(first.location)} at {first.place}"
            )
            raise build_refusal(message, host.place, "list each Node once")
    return matched, unknown


def _find_lookalikes(names: Collection[str], others: Collection[str]) -> list[str]:
    """Return the names that differ from one of `others` only in leading zeros, such as `gpu1` and `gpu01`."""
    zeros = re.compile(r"(?<![0-9])0+(?=[0-9])")
    spellings: dict[str, set[str]] = {}
    for other in others:
        spellings.setdefault(zeros.sub("", other), set()).add(other)
    return [name for name in names if spellings.get(zeros.sub("", name), set()) - {name}]


def _fold_name(name: str) -> str:
    """Spell a host name as that of a Node, which can have neither capitals nor underscores."""
    return name.lower().replace("_", "-").removesuffix(".")


def build_label_value(name: str) -> str:
    """Return a valid label value for a name. If letters are lost, a hash keeps different names apart."""
    plain = "".join(char for char in unicodedata.normalize("NFKD", name) if not unicodedata.combining(char))
    value = re.sub(r"[^A-Za-z0-9_.-]+", "-", plain).strip("-_.")
    if value and len(value) <= MAX_LABEL_LENGTH and all(char.isascii() for char in plain if char.isalnum()):
        return value
    return f"{value[: MAX_LABEL_LENGTH - 17]}-{fnv64(name)}".lstrip("-")


def _require_distinct_spellings(hosts: Sequence[ListedHost]) -> None:
    """Refuse names such as `Rack 1` and `rack-1` in one block, which may or may not mean the same rack."""
    seen: dict[Location, ListedHost] = {}
    for host in hosts:
        for depth, name in enumerate(host.location):
            first = seen.setdefault((*host.location[:depth], build_label_value(name).lower()), host)
            if first.location[depth] != name:
                message = (
                    f"{name!r} differs only in case or punctuation from {first.location[depth]!r} at {first.place}"
                )
                raise build_refusal(message, host.place, "spell both alike, or give them different names")


def _choose_values(
    locations: Collection[Location], kept: Collection[Location], earlier: Collection[Location]
) -> dict[Location, Location]:
    """Return the label values for each location and each of its parents.

    A value may have only one parent, so rack `r1` of two blocks becomes `b1.r1` and `b2.r1`. A rack keeps the value
    that it has in `earlier`. The values in `kept` belong to other Nodes, and stay in use.
    """
    values: dict[Location, Location] = {(): ()}
    for depth in range(1, max(map(len, locations)) + 1):
        known = {location[:depth] for location in earlier}
        plain = {item[:depth]: (*values[item[: depth - 1]], build_label_value(item[depth - 1])) for item in locations}
        uses: dict[str, set[Location]] = {}
        for location in (*plain.values(), *(item[:depth] for item in kept if len(item) >= depth)):
            uses.setdefault(location[-1], set()).add(location)

        taken = set(plain.values())
        for name, location in sorted(plain.items()):
            qualified = (*location[:-1], build_label_value(".".join(location[-2:])))
            is_shared = len(uses[location[-1]]) > 1
            if qualified in taken:  # the list has a rack of that very name
                qualified = (*location[:-1], build_label_value(f"{qualified[-1]}-{fnv64(*name)}"))
            needs_parent = location not in known and (is_shared or qualified in known)
            values[name] = qualified if needs_parent else location
    return values


def _describe_renames(values: Mapping[Location, Location]) -> Iterator[str]:
    renamed = [f"{'/'.join(name)} is {value[-1]}" for name, value in values.items() if name[-1:] != value[-1:]]
    if renamed:
        yield f"A label value must be unique and plain, so {format_list(renamed)}"
