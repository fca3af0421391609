"""Find Cilium in a cluster, in whichever namespace it is installed, and read its objects."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

import structlog

from gitops_ctl.clusters.operations.observed import DEFAULT_NAMESPACE
from gitops_ctl.clusters.operations.worker.observe.cilium import CiliumObjects
from gitops_ctl.clusters.operations.worker.observe.cilium_pods import HOST, PORT, get_variable, list_client_containers
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed

_NODE_CONFIGS: Final = tuple(f"/apis/cilium.io/{version}/ciliumnodeconfigs" for version in ("v2", "v2alpha1"))

log = structlog.get_logger(__name__)


async def find_cilium_namespaces(client: KubeClient) -> tuple[str, ...]:
    """Return the namespaces that have a DaemonSet `cilium`.

    Raises:
        GitopsError: the DaemonSets cannot be listed.
    """
    listed = await client.collect(
        "/apis/apps/v1/daemonsets",
        keep=lambda obj: get_str(obj, "metadata", "namespace"),
        field_selector="metadata.name=cilium",
        metadata_only=True,
    )
    return tuple(sorted(listed.items))


async def read_cilium(client: KubeClient) -> CiliumObjects:
    """Read Cilium's objects from kube-system, or else from the only namespace that has its agents.

    A permission that is missing outside kube-system is reported in the result, because maintenance does not need it.

    Raises:
        GitopsError: a read failed.
    """
    objects = await _read_namespace(client, DEFAULT_NAMESPACE)
    if objects.daemonset is not None:
        return objects

    try:
        namespaces = await find_cilium_namespaces(client)
    except Forbidden:
        return replace(objects, search_problem="the worker may not list the DaemonSets of other namespaces")
    if not namespaces:
        return objects
    if len(namespaces) > 1:
        problem = f"several namespaces have a DaemonSet cilium: {format_list(namespaces)}"
        return CiliumObjects(None, namespace=namespaces[0], search_problem=problem)

    try:
        return await _read_namespace(client, namespaces[0])
    except Forbidden:
        problem = "the worker needs get and list on the ConfigMaps, DaemonSets, Deployments and Pods there"
        return CiliumObjects(None, namespace=namespaces[0], search_problem=problem)


async def _read_namespace(client: KubeClient, namespace: str) -> CiliumObjects:
    core = f"/api/v1/namespaces/{namespace}"
    apps = f"/apis/apps/v1/namespaces/{namespace}"
    objects = CiliumObjects(
        config=await client.find(f"{core}/configmaps/cilium-config"),
        daemonset=await client.find(f"{apps}/daemonsets/cilium"),
        operator=await client.find(f"{apps}/deployments/cilium-operator"),
        pods=(await client.list_all(f"{core}/pods", label_selector="k8s-app=cilium")).items,
        operator_pods=(await client.list_all(f"{core}/pods", label_selector="io.cilium/app=operator")).items,
        node_configs=await _list_node_configs(client),
        namespace=namespace,
    )

    # Read what the addresses of the API server refer to.
    names = {
        get_str(get_variable(container, variable), "valueFrom", "configMapKeyRef", "name")
        for spec in objects.list_pod_specs()
        for container in list_client_containers(spec)
        for variable in (HOST, PORT)
    }
    config_maps = {name: await client.find(f"{core}/configmaps/{name}") or {} for name in sorted(names) if name}
    objects = replace(objects, config_maps=config_maps)
    if any(item.route == "Unknown" and item.host for item in objects.list_api_clients()):
        return replace(objects, services=await _list_services(client))
    return objects


async def _list_services(client: KubeClient) -> Sequence[JsonObject] | None:
    """Return all Services, or None if the worker may not list them."""
    try:
        return (await client.list_all("/api/v1/services")).items
    except Forbidden as error:
        log.debug("Services not listed", error=error.message)
        return None


async def _list_node_configs(client: KubeClient) -> Sequence[JsonObject]:
    """List the CiliumNodeConfigs at the first served version; empty if the kind does not exist."""
    for path in _NODE_CONFIGS:
        try:
            return (await client.list_all(path)).items
        except KindNotServed:
            continue
    return ()
