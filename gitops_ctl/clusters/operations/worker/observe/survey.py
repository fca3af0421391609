"""Find what a cluster has although Git may not declare it: control planes, and what Cilium's replacement can break.

Each has two sources, so that a worker which may not list Nodes or Deployments still gets an answer.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass

import structlog

from gitops_ctl.api.talos.observed import ConflictSign, SurveyObservation
from gitops_ctl.clusters.operations.kube_proxy.conflicts import CONFLICTS, OTHER_SYSTEMS, Signs, is_in_group
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSnapshot
from gitops_ctl.clusters.operations.worker.observe.rollout_status import MAX_NAMES
from gitops_ctl.clusters.talos.nodes import CONTROL_PLANE_LABEL, runs_other_system
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.kube.client import KubeClient

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class ClusterSurvey:
    """What a cluster runs.

    Attributes:
        undeclared: the control plane Nodes without a TalosMachine; None if that is unknown.
        deployments: as `namespace/name`.
        other_system_node: a Node that does not run Talos; empty if none was found.
        undeclared_nodes: the Nodes that run Talos and have no TalosMachine.
    """

    undeclared: Sequence[str] | None
    api_groups: Sequence[str]
    deployments: Sequence[str]
    other_system_node: str = ""
    undeclared_nodes: Sequence[str] = ()


async def read_survey(client: KubeClient, *, declared: Collection[str], mirrors: Sequence[JsonObject]) -> ClusterSurvey:
    """Survey a cluster. `declared` are the Nodes of its TalosMachines, and `mirrors` its control planes' static Pods.

    Raises:
        GitopsError: a read failed.
    """
    labeled = await _list_names(client, "/api/v1/nodes", label_selector=CONTROL_PLANE_LABEL)
    api_servers = [pod for pod in mirrors if get_str(pod, "metadata", "name").startswith("kube-apiserver-")]
    control_planes = {get_str(pod, "spec", "nodeName") for pod in api_servers}.union(labeled or ()) - {""}
    is_known = labeled is not None or bool(control_planes)
    talos_nodes, other_nodes = await _split_undeclared_nodes(client, declared)
    return ClusterSurvey(
        undeclared=sorted(control_planes.difference(declared)) if is_known else None,
        api_groups=sorted(get_str(group, "name") for group in get_objects(await client.get("/apis"), "groups")),
        deployments=await _list_names(client, "/apis/apps/v1/deployments") or (),
        other_system_node=next(iter(other_nodes), ""),
        undeclared_nodes=talos_nodes,
    )


async def _split_undeclared_nodes(client: KubeClient, declared: Collection[str]) -> tuple[list[str], list[str]]:
    """Return the Nodes without a TalosMachine: those that run Talos, and those that do not."""
    # Most clusters have none, and their names cost far less than the whole Nodes.
    names = await _list_names(client, "/api/v1/nodes") or ()
    if not set(names).difference(declared):
        return [], []

    listed = await client.collect("/api/v1/nodes", keep=lambda node: (_format_name(node), runs_other_system(node)))
    undeclared = sorted(item for item in listed.items if item[0] not in declared)
    talos_nodes = [name for name, is_other in undeclared if not is_other]
    other_nodes = [name for name, is_other in undeclared if is_other]
    return talos_nodes, other_nodes


def observe_survey(
    survey: ClusterSurvey, *, nodes: Collection[JsonObject], machines: Iterable[MachineSnapshot]
) -> SurveyObservation:
    """Summarize a survey for `status.observed.survey`."""
    evidence = {item.name: next(_find_signs(item.signs, survey, nodes), "") for item in CONFLICTS if item.signs}
    for machine in machines:
        if not machine.configuration:
            continue
        for name, setting in machine.configuration.signs.items():
            evidence[name] = evidence[name] or f"{machine.spec.name} has {setting}"

    if survey.other_system_node:
        evidence[OTHER_SYSTEMS] = f"the Node {survey.other_system_node} does not run Talos"

    return SurveyObservation(
        control_planes_known=survey.undeclared is not None,
        undeclared_control_planes=tuple(survey.undeclared or ())[:MAX_NAMES],
        undeclared_nodes=tuple(survey.undeclared_nodes)[:MAX_NAMES] or None,
        undeclared_count=len(survey.undeclared_nodes) or None,
        signs=tuple(ConflictSign(name=name, evidence=text) for name, text in evidence.items() if text),
    )


def _find_signs(signs: Signs, survey: ClusterSurvey, nodes: Iterable[JsonObject]) -> Iterator[str]:
    for name in survey.deployments:
        if signs.deployment and re.search(signs.deployment, name):
            yield f"the cluster has the Deployment {name}"
    for group in survey.api_groups:
        if is_in_group(group, signs):
            yield f"the cluster serves the API group {group}"
    for node in nodes:
        if get_str(node, "spec", "providerID").startswith(signs.providers):
            yield f"see the providerID of the Node {get_str(node, 'metadata', 'name')}"


async def _list_names(client: KubeClient, path: str, *, label_selector: str | None = None) -> Sequence[str] | None:
    """Return the names of the objects at `path`, or None if the worker may not list them."""
    try:
        listed = await client.collect(path, keep=_format_name, label_selector=label_selector, metadata_only=True)
    except Forbidden as error:
        log.debug("objects not listed", path=path, error=error.message)
        return None
    return listed.items


def _format_name(obj: JsonObject) -> str:
    return f"{get_str(obj, 'metadata', 'namespace')}/{get_str(obj, 'metadata', 'name')}".removeprefix("/")
