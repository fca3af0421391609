"""Combine the snapshots of the machines and the target cluster into an operation's `status.observed`."""

from collections.abc import Collection, Mapping, Sequence
from typing import Final

from gitops_ctl import __version__
from gitops_ctl.api.talos.observed import Observed, ServiceObservation
from gitops_ctl.clusters.operations.model import ClusterOperation
from gitops_ctl.clusters.operations.worker.desired import (
    MAX_VERSION_LENGTH,
    DesiredMode,
    build_operation_machine,
    with_contract,
)
from gitops_ctl.clusters.operations.worker.observe.cilium import observe_cilium
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSnapshot
from gitops_ctl.clusters.operations.worker.observe.survey import observe_survey
from gitops_ctl.clusters.operations.worker.observe.target_cluster import TargetSnapshot
from gitops_ctl.clusters.operations.worker.upgrade import find_lowest_version
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue

_TIMES: Final = frozenset({"at"})


def build_observation(  # noqa: PLR0913 - one parameter per source
    target: TargetSnapshot,
    snapshots: Sequence[MachineSnapshot],
    *,
    desired_mode: DesiredMode,
    request: str,
    service: ServiceObservation | None,
    at: str,
    probe_failed_on: str = "",
) -> JsonObject:
    """Build a TalosOperation's `status.observed` from the snapshots of the target cluster and its machines.

    `request` is the ID of the observe request that all snapshots fulfil, or empty. `service` is the last probe's
    result.
    """
    rendered = [snapshot.rendered for snapshot in snapshots if snapshot.rendered is not None]
    known = next((item for item in rendered if item), rendered[0] if rendered else None)
    desired_mode = with_contract(desired_mode, snapshots)
    is_upgrade = desired_mode.edit is not None and bool(desired_mode.edit.version)
    daemonset = target.kube_proxy.daemonset if known and target.kube_proxy is not None else None
    proxy_pods = target.kube_proxy.pods_by_node if is_upgrade and target.kube_proxy is not None else {}
    return Observed(
        at=at,
        request=request or None,
        release=__version__,
        cilium=observe_cilium(target.cilium) if target.cilium is not None else None,
        kube_proxy=target.kube_proxy.to_observation(known) if target.kube_proxy is not None else None,
        machines=tuple(
            build_operation_machine(
                snapshot,
                desired_mode=desired_mode,
                snapshots=snapshots,
                nodes=target.nodes,
                mirrors=target.mirrors,
                proxy_pod=proxy_pods.get(snapshot.spec.node),
            )
            for snapshot in snapshots
        ),
        service=service,
        probe_failed_on=probe_failed_on or None,
        host_ports=target.host_ports,
        survey=observe_survey(target.survey, nodes=target.nodes.values(), machines=snapshots)
        if target.survey
        else None,
        kubernetes_version=truncate(target.version, limit=MAX_VERSION_LENGTH),
        lowest_version=find_lowest_version(target.mirrors, daemonset or EMPTY) if is_upgrade else None,
        problems=(target.problem,) if target.problem is not None else (),
    ).to_dict()


def is_same_observation(old: JsonObject, new: JsonObject) -> bool:
    """Return True if two observations are equal apart from their `at` fields, at any depth."""
    return _strip_times(old) == _strip_times(new)


def select_operation(operations: Collection[ClusterOperation], *, lock: str) -> ClusterOperation | None:
    """Return the operation to observe: the unfinished lock holder, else the oldest unfinished, else the newest.

    `lock` is the operation UID in the cluster's lock. Returns None if there is no operation.
    """
    ordered = sorted(operations, key=lambda item: (item.created, item.key.name))
    running = [item for item in ordered if not item.is_finished]
    holding = [item for item in running if item.uid == lock]
    return next(iter([*holding, *running, *reversed(ordered)]), None)


def _strip_times(value: JsonValue) -> JsonValue:
    if isinstance(value, Mapping):
        return {name: _strip_times(child) for name, child in value.items() if name not in _TIMES}
    if isinstance(value, (list, tuple)):
        return [_strip_times(item) for item in value]
    return value
