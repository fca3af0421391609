"""Determine whether kube-proxy or Cilium serves Services, and whether it is ready.

`check_cilium` guards the removal of kube-proxy: the reconciler calls it before each machine and before the removal, and
the worker calls it once more before it deletes anything.
"""

import enum
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime

from gitops_ctl.clusters.operations.model import AgentBaseline, Cluster, Mode
from gitops_ctl.clusters.operations.observed import ClusterObservation, ObservedCilium, ObservedKubeProxy

_TRUE = frozenset({"true", "strict"})
_FALSE = frozenset({"false", "disabled", ""})


class ReplacementValue(enum.Enum):
    """The meaning of a `kube-proxy-replacement` value."""

    TRUE = "true"
    FALSE = "false"
    MIXED = "mixed"


def parse_replacement(value: str | None) -> ReplacementValue:
    """Classify Cilium's `kube-proxy-replacement` value as TRUE, FALSE, or MIXED if it is neither. None is FALSE."""
    normalized = (value or "").strip().lower()
    if normalized in _TRUE:
        return ReplacementValue.TRUE
    return ReplacementValue.FALSE if normalized in _FALSE else ReplacementValue.MIXED


def current_mode(cluster: Cluster, observed: ClusterObservation | None) -> Mode:
    """Return the mode in effect: the live Cilium value, else the mode set by a migration, else the spec."""
    cilium = observed.cilium if observed is not None else None
    if cilium is not None and cilium.present:
        return Mode.REPLACED if parse_replacement(cilium.value) is ReplacementValue.TRUE else Mode.ENABLED
    return cluster.record.mode or cluster.mode


def is_configured_for(cilium: ObservedCilium | None, target: Mode) -> bool:
    """Return True if Cilium's live `kube-proxy-replacement` is true for the target `replaced`, or false for `enabled`.

    Returns False if its configuration was not observed.
    """
    if cilium is None or not cilium.present:
        return False
    replacement = parse_replacement(cilium.value)
    return replacement is (ReplacementValue.TRUE if target is Mode.REPLACED else ReplacementValue.FALSE)


def check_cilium(observed: ClusterObservation | None, target: Mode, baseline: AgentBaseline | None) -> tuple[str, ...]:
    """Return the reasons why Cilium is not yet ready in the `target` mode on every node; empty if it is.

    `baseline` is the agents' pod template before the change, which helps to prove a restart. No reason contains a
    count, so the status does not change with each Pod.
    """
    cilium = observed.cilium if observed is not None else None
    if cilium is None:
        return ("the state of Cilium cannot be read",)
    return tuple(_find_cilium_problems(cilium, target, baseline))


def _find_cilium_problems(cilium: ObservedCilium, target: Mode, baseline: AgentBaseline | None) -> Iterator[str]:
    if not is_configured_for(cilium, target):
        yield f"live kube-proxy-replacement is {format_live_value(cilium)}"
        return
    if cilium.running_job:
        yield f"the Helm Job {cilium.running_job} is running"
    if cilium.agents is None:
        yield f"there is no DaemonSet {cilium.namespace}/cilium"
    elif not cilium.agents.is_complete:
        yield "the Cilium agents are rolling out"
    if not find_restart_proof(cilium, baseline):
        restart = f"kubectl -n {cilium.namespace} rollout restart daemonset/cilium"
        yield (
            f"the agents do not appear to have restarted since cilium-config changed: run `{restart}`, or set "
            "rollOutCiliumPods: true"
        )
    if cilium.operator is None:
        yield f"there is no Deployment {cilium.namespace}/cilium-operator"
    elif not cilium.operator.is_complete:
        yield "the Cilium operator is rolling out"
    yield from _find_other_modes(cilium)


def _find_other_modes(cilium: ObservedCilium) -> Iterator[str]:
    for value in cilium.agent_values:
        if parse_replacement(value) is not parse_replacement(cilium.value):
            yield f"the agents override kube-proxy-replacement with {value}; remove it from extraArgs or extraEnv"
    for override in cilium.overrides:
        if parse_replacement(override.value) is not parse_replacement(cilium.value):
            yield f"CiliumNodeConfig {override.object} sets {override.value} for {', '.join(override.nodes) or 'nodes'}"


def find_restart_proof(cilium: ObservedCilium, baseline: AgentBaseline | None) -> str:
    """Name the evidence that the Cilium agents have read the current configuration, or return an empty string.

    It is `checksum` if that of the pod template differs from the `baseline`, `containers` if all started after the
    change, or `generation` if the template is newer than the baseline. A pod template counts only if it was written
    with or after the configuration: an earlier one was rolled out for another reason, and its pods may have read the
    old values. The API server stores only whole seconds.
    """
    written = _truncate_to_second(cilium.written)
    start = _truncate_to_second(cilium.oldest_start)
    rolled = _truncate_to_second(cilium.template_written)
    follows = written is not None and rolled is not None and rolled >= written
    if baseline is not None and cilium.checksum and follows and cilium.checksum != baseline.checksum:
        return "checksum"
    if start is not None and written is not None and start > written:
        return "containers"
    is_newer = baseline is not None and cilium.template_generation > baseline.generation
    return "generation" if cilium.checksum and follows and is_newer else ""


def _truncate_to_second(timestamp: datetime | None) -> datetime | None:
    return timestamp.replace(microsecond=0) if timestamp is not None else None


def compute_baseline(
    known: AgentBaseline | None, cilium: ObservedCilium | None, target: Mode, *, now: datetime
) -> AgentBaseline | None:
    """Return the baseline for proving an agent restart: the pod template last seen before Cilium had the target mode.

    `known` is the baseline so far, and is kept if Cilium was not observed. If the mode matched from the start, the
    first observation is the baseline.
    """
    if cilium is None or (known is not None and is_configured_for(cilium, target)):
        return known
    fresh = AgentBaseline(cilium.checksum, cilium.template_generation, now)
    return known if known is not None and replace(fresh, at=known.at) == known else fresh


def is_proxy_gone(proxy: ObservedKubeProxy | None) -> bool:
    """Return True if no kube-proxy object or pod is left in the cluster. False if they were not observed."""
    return proxy is not None and not proxy.present and not proxy.objects and proxy.pods == 0


def format_live_value(cilium: ObservedCilium | None) -> str:
    """Format the live `kube-proxy-replacement` value for a message."""
    if cilium is None or not cilium.present:
        return "unknown (there is no ConfigMap cilium-config)"
    return "unset" if cilium.value is None else cilium.value or '""'
