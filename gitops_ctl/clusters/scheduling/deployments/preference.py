"""Prefer the Nodes that already hold a model, as GPUStack's NodeModelStores report it.

The stores are read when Pods are created and are not watched, so a finished download replaces no replica.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.scheduling.names import HOSTNAME
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import CSI_NODE, NODE, NODE_MODEL_STORE

MODEL_DRIVER: Final = "model.csi.gpustack.ai"
MAX_NODES: Final = 16
WEIGHT: Final = 100


@dataclass(frozen=True, slots=True)
class StoredModel:
    """A model that is ready on a Node. `last_used` is an RFC 3339 time in UTC, or empty."""

    node: str
    digest: str
    is_mounted: bool
    last_used: str


def list_stored_models(store: JsonObject, digests: Collection[str]) -> list[StoredModel]:
    """Return a NodeModelStore's ready models that have one of `digests`; none if the store is not Ready."""
    if not is_true(get_object(store, "status"), "Ready"):
        return []
    node = get_str(store, "metadata", "name")
    return [
        StoredModel(node, get_str(model, "digest"), get_bool(model, "referenced"), get_str(model, "lastUsedTime"))
        for model in get_objects(store, "status", "models")
        if get_str(model, "state") == "Ready" and get_str(model, "digest") in digests
    ]


def build_terms(digests: Sequence[str], models: Iterable[StoredModel], hosts: Mapping[str, str]) -> list[JsonObject]:
    """Return one preferred node affinity term for each of the model `digests` that a Node holds.

    A term lists up to 16 hosts, first those that have the model mounted, then those that used it last. `hosts` maps
    each Node that runs the model driver to its host name label; other Nodes are left out.
    """
    ranked = sorted((model for model in models if hosts.get(model.node)), key=lambda model: model.node)
    ranked.sort(key=lambda model: (model.is_mounted, model.last_used), reverse=True)
    terms: list[JsonObject] = []
    for digest in digests:
        if values := [hosts[model.node] for model in ranked if model.digest == digest][:MAX_NODES]:
            expression: JsonObject = {"key": HOSTNAME, "operator": "In", "values": values}
            terms.append({"weight": WEIGHT, "preference": {"matchExpressions": [expression]}})
    return terms


async def fetch_terms(client: KubeClient, digests: Sequence[str]) -> list[JsonObject]:
    """Return node affinity terms that prefer the Nodes with these models; none if there are no NodeModelStores."""
    if not digests:
        return []
    try:
        stores = await client.collect(NODE_MODEL_STORE.path(), keep=lambda store: list_stored_models(store, digests))
    except KindNotServed:
        return []
    models = [model for store in stores.items for model in store]
    if not models:
        return []
    # A store outlives its plugin with a stale Ready condition. The CSINode is the kubelet's own record.
    registered = set((await client.collect(CSI_NODE.path(), keep=_get_driver_node)).items)
    nodes = await client.collect(NODE.path(), keep=_get_names, metadata_only=True)
    return build_terms(digests, models, {node: host for node, host in nodes.items if node in registered})


def _get_driver_node(csi_node: JsonObject) -> str:
    has_driver = any(get_str(driver, "name") == MODEL_DRIVER for driver in get_objects(csi_node, "spec", "drivers"))
    return get_str(csi_node, "metadata", "name") if has_driver else ""


def _get_names(node: JsonObject) -> tuple[str, str]:
    return get_str(node, "metadata", "name"), get_str(node, "metadata", "labels", HOSTNAME)
