"""Compute the profile of a Node.

A profile is the shape of a hierarchy: a hash of its ordered level keys, never of their values. If the sources do not
agree on one hierarchy, the Node gets only the hostname level.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.scheduling.names import HOSTNAME, fnv64
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.snapshot_rules import find_parent_conflicts

PROFILES_KEPT: Final = "profiles are kept unless levels or nodeSelector were changed (keep-profile-while-stale)"
"""A stale source still applies with its current spec, so a new level that Nodes lack is a gap."""
NO_TOPOLOGY: Final = "no-topology"
"""Topograph gives this value to all Nodes that it knows nothing about, so it is no switch."""
_TIER: Final = re.compile(r"fabric\.topograph\.run/tier-([+-]?[0-9]{1,18})")


@dataclass(frozen=True, slots=True)
class SourceCandidate:
    """Whether one TopologySource counts for a Node's profile.

    Attributes:
        source: the name of the source.
        applies: whether it is a candidate for the Node's profile.
        reason: a short explanation.
    """

    source: str
    applies: bool
    reason: str


@dataclass(frozen=True, slots=True)
class NodeProfile:
    """The profile of one Node and how it was derived.

    Attributes:
        levels: the hashed keys, coarsest first and the hostname last.
        source: the one source that applies; empty if none or several do.
        gap: the first level of that source that the Node lacks; empty if it has all.
        candidates: every source, sorted by name.
    """

    levels: tuple[str, ...]
    source: str = ""
    gap: str = ""
    candidates: tuple[SourceCandidate, ...] = ()

    @property
    def name(self) -> str:
        """The value of the profile label."""
        return profile_name(self.levels)


def profile_name(levels: tuple[str, ...]) -> str:
    """Return the profile label value for these level keys."""
    return f"fnv64-{fnv64(*levels)}"


def compute_profile(labels: Labels, sources: Iterable[TopologySource], *, options: SchedulingOptions) -> NodeProfile:
    """Return the topology levels of a Node with these labels, from the one TopologySource that applies to it.

    They are the source's levels up to the first that the Node lacks, followed by the hostname. If none or several
    sources apply, there is only the hostname. Pass the sources through `TopologySource.as_of` first.
    """
    known = sorted(sources, key=lambda source: source.name)
    candidates = tuple(_evaluate_source(source, labels, options) for source in known)
    applicable = [source for source, candidate in zip(known, candidates, strict=True) if candidate.applies]
    if len(applicable) != 1:
        return NodeProfile((HOSTNAME,), candidates=candidates)
    levels = normalize_levels(applicable[0].levels, by_number=options.sort_fabric_tiers)
    if options.require_drain_approval:
        labels = {key: labels[key] for key in levels if labels.get(key, NO_TOPOLOGY) != NO_TOPOLOGY}
    kept = _without_gap(levels, labels)
    gap = levels[len(kept)] if len(kept) < len(levels) else ""
    return NodeProfile((*kept, HOSTNAME), applicable[0].name, gap, candidates)


def normalize_levels(levels: tuple[str, ...], *, by_number: bool = False) -> tuple[str, ...]:
    """Return the level keys with each run of `fabric.topograph.run/tier-N` keys ordered from coarse to fine.

    A run is reversed if its first number is below its last. With `by_number` it is sorted, largest first.
    """
    result: list[str] = []
    run: list[str] = []
    for level in levels:
        if _TIER.fullmatch(level):
            run.append(level)
            continue
        result += [*_coarse_first(run, by_number=by_number), level]
        run = []
    return (*result, *_coarse_first(run, by_number=by_number))


def order_note(levels: tuple[str, ...], *, options: SchedulingOptions) -> str:
    """Describe the effect of `sort-fabric-tiers` on these levels; empty if it is off or changes nothing."""
    has_effect = options.sort_fabric_tiers and normalize_levels(levels, by_number=True) != normalize_levels(levels)
    return "fabric tiers are sorted by number (sort-fabric-tiers)" if has_effect else ""


def check_hierarchy(source: TopologySource, nodes: Mapping[str, Labels], *, options: SchedulingOptions) -> str:
    """Return why the labels of a `nodeLabels` source's Nodes do not form a hierarchy; empty if they do.

    A Node may have a level without a coarser one, or a value may have several parents. Only the first problem is
    reported.
    """
    levels = normalize_levels(source.levels, by_number=options.sort_fabric_tiers)
    selected = {name: labels for name, labels in nodes.items() if source.selects(labels)}
    for name in sorted(selected):
        kept = _without_gap(levels, selected[name])
        finer = next((key for key in levels[len(kept) + 1 :] if selected[name].get(key)), None)
        if finer is not None:
            return f"node {name} has {finer} but not the coarser {levels[len(kept)]}"
    present = {name: {key: labels[key] for key in _without_gap(levels, labels)} for name, labels in selected.items()}
    return next((conflict.message for conflict in find_parent_conflicts(present, levels)), "")


def _evaluate_source(source: TopologySource, labels: Labels, options: SchedulingOptions) -> SourceCandidate:
    status, reason = source.ready
    if not source.selects(labels):
        return SourceCandidate(source.name, False, "its selector does not match the Node")
    if source.is_applied:
        return SourceCandidate(source.name, True, "Ready" if status == "True" else reason)
    if options.require_drain_approval and reason == "InvalidHierarchy":
        # Kueue identifies a domain by all its levels, so one Node with wrong labels misplaces no other.
        return SourceCandidate(
            source.name, True, "some labels form no hierarchy, but each Node keeps the levels it has"
        )
    if options.keep_profile_while_stale and (status, reason) == ("False", "Stale"):
        return SourceCandidate(source.name, True, f"Stale, and {PROFILES_KEPT}")
    if options.keep_profile_while_stale and source.usable_until is not None:
        return SourceCandidate(source.name, True, f"its spec is invalid, and {PROFILES_KEPT}")
    return SourceCandidate(source.name, False, f"not Ready: {reason or 'not reconciled yet'}")


def _without_gap(levels: tuple[str, ...], labels: Labels) -> tuple[str, ...]:
    """Return the levels before the first one that the Node lacks. An empty value counts as missing."""
    first = next((index for index, key in enumerate(levels) if not labels.get(key)), len(levels))
    return levels[:first]


def _coarse_first(run: list[str], *, by_number: bool) -> list[str]:
    numbers = [_tier(level) for level in run]
    if by_number:
        return [level for _, level in sorted(zip(numbers, run, strict=True), key=lambda pair: -pair[0])]
    return run[::-1] if run and numbers[0] < numbers[-1] else run


def _tier(level: str) -> int:
    match = _TIER.fullmatch(level)
    return int(match[1]) if match is not None else 0
