"""Finds racks in the labels that Topograph, a cloud or an administrator has set on the Nodes. No I/O."""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import takewhile
from typing import Final

from gitops_ctl.clusters.scheduling.importing.layout import plan_layout
from gitops_ctl.clusters.scheduling.importing.model import ListedHost, Location, RackLayout, RackList
from gitops_ctl.clusters.scheduling.names import REGION, ZONE
from gitops_ctl.clusters.scheduling.profiles.plan import NO_TOPOLOGY
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.snapshot_rules import find_parent_conflicts
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused

_FABRICS: Final = (
    ("fabric.topograph.run/tier-", tuple("76543210")),
    # Topograph before 1.0 had two sets of names.
    ("network.topology.nvidia.com/", ("datacenter", "core", "spine", "block", "leaf")),
    ("cloud.google.com/gce-topology-", ("block", "subblock", "host")),
    ("topology.k8s.aws/network-node-layer-", tuple("1234")),
    ("oci.oraclecloud.com/rdma.", ("hpc_island_id", "network_block_id", "local_block_id")),
)
"""The common start of a hierarchy's label keys, and their ends, coarsest first."""
_OWN_LEVELS: Final = ("datacenter", "hall", "room", "block", "row", "rack")
_NVLINK_DOMAINS: Final = (
    "accelerator.topograph.run/domain",
    "network.topology.nvidia.com/accelerator",
    "nvidia.com/gpu.clique",
)
_FABRIC_WORDS: Final = re.compile(
    r"(?<![a-z])(rack|leaf|spine|fabric|superpod|nvlink|clique|infiniband|ib|rdma|switch|tier|topology|topograph)"
)
_NO_PLACES: Final = re.compile(
    r"([^/]*\.)?(kubernetes\.io|gpustack\.ai|gitops-ctl\.dev|nvidia\.com|amd\.com)/|.*[/.](zone|zone-id|region)$"
)
"""Keys that describe a Node's hardware, software or role, and the zones that every cloud has."""


def plan_label_layout(nodes: Mapping[str, Labels], chosen: Sequence[str], earlier: RackLayout | None) -> RackLayout:
    """Return the layout that the labels `chosen` give, or by default the known labels that most Nodes have.

    If one value has two parents, a source cannot read the labels directly. They are then copied into a snapshot.
    """
    levels = tuple(chosen) or _detect_levels(nodes)
    located = _locate_nodes(nodes, levels)
    if not located:
        message = "the Nodes have no known labels for racks or zones"
        if levels:
            message = f"no selected Node has all of these labels: {', '.join(levels)}"
        hint = "pass --slurm FILE or --csv FILE, or name each label with --level, coarsest first"
        if candidates := _list_unused_labels(list(nodes.values()), levels):
            hint += f"; the Nodes have {format_list(candidates)}"
        raise Refused(message, code=ErrorCode.USAGE, hint=hint)

    conflict = next(find_parent_conflicts({name: nodes[name] for name in located}, levels), None)
    if conflict is None:
        return RackLayout(levels, located, needs_snapshot=False)

    names = tuple(key.rpartition("/")[2] for key in levels)
    hosts = tuple(ListedHost(name, location, f"Node/{name}") for name, location in located.items())
    options = " ".join(f"--level {key}" for key in levels)
    note = f"{conflict.message}. The labels are copied into a snapshot; after they change, import with {options}"
    return plan_layout(RackList(names, hosts, (note,)), nodes, nodes.keys(), earlier)


def describe_unused_labels(nodes: Collection[Labels], levels: Sequence[str]) -> Iterator[str]:
    """Yield a note if the Nodes have other labels that may say which of them are close to each other."""
    if keys := _list_unused_labels(nodes, levels):
        yield (
            "No job can require these labels, which may describe a fabric or an NVLink domain. To use one, "
            f"import without a file, and name all levels with --level, coarsest first: {format_list(keys, limit=20)}"
        )


def _list_unused_labels(nodes: Collection[Labels], levels: Sequence[str]) -> list[str]:
    """Return the keys that are no levels but sound like one, and then any other that divides the Nodes into groups."""
    values: dict[str, Counter[str]] = {}
    for labels in nodes:
        for key, value in labels.items():
            if key not in levels and value not in ("", "true", "false", NO_TOPOLOGY):
                values.setdefault(key, Counter())[value] += 1

    known = (*_NVLINK_DOMAINS, *(prefix for prefix, _ in _FABRICS))
    keys = sorted(key for key in values if key.startswith(known) or not _NO_PLACES.match(key))
    named = [key for key in keys if key.startswith(known) or _FABRIC_WORDS.search(key)]
    return named + [key for key in keys if key not in named and 1 < len(values[key]) < values[key].total()]


def read_location(labels: Labels, levels: Sequence[str]) -> Location:
    """Return a Node's values for the levels, up to the first that it lacks."""
    return tuple(takewhile(lambda value: value not in ("", NO_TOPOLOGY), (labels.get(key, "") for key in levels)))


def _locate_nodes(nodes: Mapping[str, Labels], levels: Sequence[str]) -> dict[str, Location]:
    locations = {name: read_location(labels, levels) for name, labels in sorted(nodes.items())}
    return {name: location for name, location in locations.items() if levels and len(location) == len(levels)}


def _detect_levels(nodes: Mapping[str, Labels]) -> tuple[str, ...]:
    """Return the hierarchy that locates the most Nodes. If there is none, take NVLink domains, and then zones."""
    keys = {key for labels in nodes.values() for key, value in labels.items() if value not in ("", NO_TOPOLOGY)}
    for candidates in (list(_list_hierarchies(keys)), [(key,) for key in _NVLINK_DOMAINS], [(REGION, ZONE)]):
        present = [_keep_common_levels(nodes, levels) for levels in candidates]
        best = max(present, key=lambda levels: len(_locate_nodes(nodes, levels)))
        if _locate_nodes(nodes, best):
            return _add_nvlink_domain(nodes, best)
    return ()


def _add_nvlink_domain(nodes: Mapping[str, Labels], levels: tuple[str, ...]) -> tuple[str, ...]:
    """Insert a label of NVLink domains at the finest place where all located Nodes still form a tree, if there is one."""
    if set(levels) & set(_NVLINK_DOMAINS):
        return levels

    located = {name: nodes[name] for name in _locate_nodes(nodes, levels)}
    for key in _NVLINK_DOMAINS:
        domains = {read_location(labels, [key]) for labels in located.values()}
        if () in domains or len(domains) == 1:
            continue
        for place in range(len(levels), -1, -1):
            extended = (*levels[:place], key, *levels[place:])
            if next(find_parent_conflicts(located, extended), None) is None:
                return extended
    return levels


def _keep_common_levels(nodes: Mapping[str, Labels], levels: Sequence[str]) -> tuple[str, ...]:
    """Return the levels that most Nodes of a hierarchy have, and any parent that tells two racks of one name apart."""
    values = [{key: labels[key] for key in levels if read_location(labels, [key])} for labels in nodes.values()]
    # Every Node of a cloud has a zone, also outside the hierarchy.
    members = [item for item in values if item.keys() - {ZONE}] or [item for item in values if item]
    common = [key for key in levels if 2 * sum(key in item for item in members) > len(members)]
    if not common:
        return ()
    finest = common[-1]

    def separates(key: str) -> bool:
        pairs = {(item[finest], item[key]) for item in members if finest in item and key in item}
        return len(pairs) > len(dict(pairs))

    return tuple(key for key in levels[: levels.index(finest) + 1] if key in common or separates(key))


def _list_hierarchies(keys: set[str]) -> Iterator[tuple[str, ...]]:
    for prefix, names in _FABRICS:
        yield tuple(f"{prefix}{name}" for name in names)
    for key in sorted(keys):
        if key == "rack" or key.endswith(("/rack", "-rack", ".rack")):
            levels = tuple(key.removesuffix("rack") + name for name in _OWN_LEVELS)
            # Racks of the same name in two zones are different racks.
            yield (ZONE, *levels)
