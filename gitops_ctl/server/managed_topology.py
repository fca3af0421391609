"""Install managed topology, the feature that runs workers for devices, from pre-rendered chart objects."""

import json
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import ANNOTATION_STORAGE_UNSET, FIELD_MANAGER
from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.names import COMPONENT, COMPONENT_POLICY
from gitops_ctl.devices.model.policy.local_default import build_local_policy
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.server.manager import install_object
from gitops_ctl.server.processes import ProcessSpec

PLACEHOLDER: Final = "namespace-placeholder"
LOCAL_IMAGE_OPTION: Final = "--worker-image=gitops-ctl:local"
"""The image is never pulled: the Pods are simulated."""
TOPOLOGY_VALUES: Final = {
    "managedTopology": {
        "enabled": True,
        "namespaces": [PLACEHOLDER],
        "createFleetPolicy": True,
        "appHosting": True,
        "quarantine": False,
    }
}
TOPOLOGY_FILE: Final = Path(__file__).with_name("managed-topology.yaml")
QUARANTINE_VALUES: Final = {"managedTopology": {**TOPOLOGY_VALUES["managedTopology"], "quarantine": True}}
QUARANTINE_FILE: Final = Path(__file__).with_name("quarantine.yaml")


def load_topology_objects(namespace: str) -> list[JsonObject]:
    """Return the manifests that enabling managed topology for `namespace` adds to or changes in the installation."""
    return load_rendered_objects(TOPOLOGY_FILE, namespace)


def load_rendered_objects(path: Path, namespace: str) -> list[JsonObject]:
    """Return the manifests in a YAML file rendered from the chart, with `namespace` in place of `PLACEHOLDER`."""
    # Quoted, because `123` and `no` are valid names too.
    text = path.read_text(encoding="utf-8").replace(PLACEHOLDER, json.dumps(namespace))
    return load_all(text)


async def install_topology(
    client: KubeClient, namespace: str, *, create_fleet_policy: bool, workers: int = 1, is_storage_set: bool = False
) -> None:
    """Apply what the device workers of a namespace need in a local system.

    That is the namespace, the chart's objects for managed topology, and a volume for each of the network `workers` in
    place of a storage class. With `create_fleet_policy`, the local default fleet policy is created unless one exists.
    `is_storage_set` says that the manager has an option for packed storage.
    """
    objects = [
        build_local_policy(obj) if _is_policy(obj) else obj
        for obj in load_topology_objects(namespace)
        if create_fleet_policy or not _is_policy(obj)
    ]
    if is_storage_set:
        objects = [_omit_storage_mark(obj) for obj in objects]
    volumes = [_build_journal_volume(namespace, number) for number in range(1, workers + 1)]
    await _apply_objects(client, namespace, (*volumes, *objects))


async def install_cluster_topology(client: KubeClient, namespace: str) -> None:
    """Apply the namespace and what its device workers need in a cluster with real Pods.

    That is the chart's objects for managed topology and for `--worker-quarantine`. An existing fleet policy is kept.

    Raises:
        GitopsError: the server rejects an object.
    """
    objects = (*load_topology_objects(namespace), *load_rendered_objects(QUARANTINE_FILE, namespace))
    await _apply_objects(client, namespace, objects)


async def _apply_objects(client: KubeClient, namespace: str, objects: Iterable[JsonObject]) -> None:
    mapper = RestMapper(client)
    namespace_object: JsonObject = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}
    for obj in (namespace_object, *objects):
        if _is_policy(obj):
            await _create_fleet_policy(client, obj)
        else:
            await install_object(client, mapper, obj)


def _omit_storage_mark(obj: JsonObject) -> JsonObject:
    if ANNOTATION_STORAGE_UNSET not in get_object(obj, "metadata", "annotations"):
        return obj
    return {**obj, "metadata": {**get_object(obj, "metadata"), "annotations": {}}}


def _is_policy(obj: JsonObject) -> bool:
    return get_str(obj, "metadata", "labels", COMPONENT) == COMPONENT_POLICY


async def _create_fleet_policy(client: KubeClient, policy: JsonObject) -> None:
    """Create the fleet policy ConfigMap unless it exists, so that a policy from Git wins.

    It uses the field manager of Syncs, so that a later apply from Git causes no conflict.
    """
    name = ObjectId.from_object(policy)
    path = f"/api/v1/namespaces/{name.namespace}/configmaps/{name.name}"
    if await client.find(path) is None:
        await client.apply(path, policy, manager=FIELD_MANAGER)


def enable_topology(manager: ProcessSpec, *options: str) -> ProcessSpec:
    """Return the manager's process spec with `--managed-topology`, the local worker image and `options` appended."""
    return replace(manager, argv=(*manager.argv, "--managed-topology", LOCAL_IMAGE_OPTION, *options))


def _build_journal_volume(namespace: str, number: int) -> JsonObject:
    """Build the PersistentVolume that a network worker's claim binds to, so that its Pod is scheduled.

    Nothing mounts it.
    """
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": f"journal-{namespace}" if number == 1 else f"journal-{namespace}.{number}"},
        "spec": {
            "capacity": {"storage": "1Gi"},
            "accessModes": ["ReadWriteOnce"],
            "hostPath": {"path": "/var/lib/gitops-ctl/journal"},
        },
    }
