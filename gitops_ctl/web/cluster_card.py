"""The card of a TalosCluster: its mode, drift and progress, and how to start a migration. No I/O."""

import shlex
from dataclasses import dataclass
from typing import Final, Literal

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.clusters.operations.decode import parse_operation
from gitops_ctl.clusters.operations.plan.sequence import CLEANUP_STEP, list_steps
from gitops_ctl.clusters.operations.summary import (
    find_migration,
    format_machines_done,
    get_mode,
    is_unfinished,
    summarize_operation,
)
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.jobs.state import LiveObjects, get_key
from gitops_ctl.kube import resources

_PROVIDERS: Final = {"enabled": "kube-proxy", "replaced": "Cilium"}


@dataclass(frozen=True, slots=True)
class ShownStep:
    """One step of an operation. `state` is `stopped` for the step at which it is paused or was cancelled."""

    name: str
    state: Literal["done", "running", "stopped", "due"]


@dataclass(frozen=True, slots=True)
class MigrationStart:
    """What starts the migration to the other mode.

    Attributes:
        provider: what serves Services afterwards.
        needs_new_consent: Git still has the consent of an earlier attempt, which must be removed first.
    """

    provider: str
    yaml: str
    commands: tuple[str, ...]
    needs_new_consent: bool


@dataclass(frozen=True, slots=True)
class ClusterCard:
    """What the web view shows of a TalosCluster.

    Attributes:
        modes: the kube-proxy mode in Git, on the machines and in Cilium, by label.
        operation: the summary of the operation that holds the lock, or else of the last migration; empty for none.
        start: None while an operation is under way, or if the cluster has no Cilium that can be read.
    """

    modes: dict[str, str]
    drift: JsonObject
    operation: JsonObject
    steps: tuple[ShownStep, ...]
    machines: str
    pull_request: JsonObject
    start: MigrationStart | None


def build_cluster_card(key: tuple[str, str], live: LiveObjects) -> ClusterCard:
    """Return the card of the TalosCluster with this namespace and name."""
    cluster = live.get_object(resources.TALOS_CLUSTER, *key)
    cni = get_object(cluster, "status", "cni")
    holder = live.get_object(resources.TALOS_OPERATION, key[0], get_str(cluster, "status", "lock", "holder"))
    migration = find_migration(cluster, live.get_objects(resources.TALOS_OPERATION).values())
    operation = holder or migration

    observed = get_str(cni, "observedMode", default="unknown")
    is_idle = not is_unfinished(operation) and not get_object(cluster, "status", "lock")
    can_start = is_idle and observed != "unknown"
    return ClusterCard(
        modes={
            "In Git": _describe_mode(get_mode(cluster)),
            "On the machines": _describe_mode(get_str(cni, "kubeProxy", default="not set by a migration")),
            "In Cilium": _describe_mode(observed),
        },
        drift=get_object(cni, "drift"),
        operation=summarize_operation(operation) if operation else EMPTY,
        steps=_list_shown_steps(operation),
        machines=format_machines_done(get_objects(operation, "status", "machines")),
        pull_request=get_object(operation, "status", "pullRequest"),
        start=_build_start(cluster, live, target=_find_next_mode(cluster, migration)) if can_start else None,
    )


def _describe_mode(mode: str) -> str:
    return f"{mode} ({_PROVIDERS[mode]})" if mode in _PROVIDERS else mode


def _find_next_mode(cluster: JsonObject, migration: JsonObject) -> str:
    """Return the mode that a new migration would go to."""
    configured = get_str(cluster, "status", "cni", "kubeProxy")
    if migration and not configured:
        return get_str(migration, "spec", "target")  # it ended before it changed a machine
    return "replaced" if (configured or get_mode(cluster)) == "enabled" else "enabled"


def _list_shown_steps(obj: JsonObject) -> tuple[ShownStep, ...]:
    operation = parse_operation(obj) if obj else None
    if operation is None:
        return ()
    current = operation.state.step
    names = [step.name for step in list_steps(operation) if step is not CLEANUP_STEP]
    if current == CLEANUP_STEP.name:
        names = [current]  # it is entered from any step, so the others are not known to be done

    reached = names.index(current) if current in names else -1
    states: dict[str, Literal["done", "stopped"]] = {"Succeeded": "done", "Paused": "stopped", "Cancelled": "stopped"}
    shown = []
    for index, name in enumerate(names):
        label = name.partition("/")[2]
        if index == reached:
            shown.append(ShownStep(label, states.get(operation.state.phase.value, "running")))
        else:
            shown.append(ShownStep(label, "done" if index < reached else "due"))
    return tuple(shown)


def _build_start(cluster: JsonObject, live: LiveObjects, *, target: str) -> MigrationStart:
    namespace, name = get_key(cluster)
    is_ambiguous = sum(other == name for _, other in live.get_objects(resources.TALOS_CLUSTER)) > 1
    prepare = ("gitops-ctl", "cni", "kube-proxy", target, "--cluster", f"{namespace}/{name}" if is_ambiguous else name)
    lines = (
        "metadata:",
        "  annotations:",
        f"    {ANNOTATION_CONFIRM_SWITCH}: {target}",
        "spec:",
        "  cni:",
        f"    kubeProxy: {target}",
    )
    return MigrationStart(
        provider=_PROVIDERS[target],
        yaml="\n".join(lines),
        commands=(shlex.join(prepare), "gitops-ctl commit --push", "gitops-ctl follow"),
        needs_new_consent=get_str(cluster, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH) == target,
    )
