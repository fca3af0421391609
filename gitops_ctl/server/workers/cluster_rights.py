"""The identity and permissions of a cluster worker that runs as a local process. They are those of the chart."""

from pathlib import Path
from typing import Final

from gitops_ctl.api.names import ADMISSION, GROUP, ICHOR_GROUP, RBAC_GROUP, SYSTEM_NAMESPACE
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import CONFIG_MAP
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.server.manager import install_object
from gitops_ctl.server.state import SystemDirectory

_ACCOUNT: Final = "gitops-ctl-worker"
_KINDS: Final = ("talosclusters", "talosmachines", "talosoperations")
_LABELS: Final = {"app.kubernetes.io/part-of": "gitops-ctl"}
"""Keeps the objects out of backups, as those of the chart."""


def get_worker_user(namespace: str) -> str:
    """Return the user name of the cluster worker's ServiceAccount, as the admission policies list it."""
    return f"system:serviceaccount:{namespace}:{_ACCOUNT}"


def issue_worker_kubeconfig(directory: SystemDirectory, namespace: str, *, url: str, clock: Clock) -> Path:
    """Write a kubeconfig with the identity of the worker's ServiceAccount, and return its path."""
    user = get_worker_user(namespace)
    groups = ("system:serviceaccounts", f"system:serviceaccounts:{namespace}", "system:authenticated")
    return issue_kubeconfig(directory, f"worker-{namespace}", server=url, user=user, groups=groups, clock=clock)


def build_worker_objects(namespace: str) -> tuple[JsonObject, ...]:
    """Return the worker's ServiceAccount and RBAC objects in apply order."""
    metadata: JsonObject = {"name": _ACCOUNT, "namespace": namespace, "labels": _LABELS}
    shared: JsonObject = {"name": _ACCOUNT, "labels": _LABELS}
    in_namespace: list[JsonObject] = [
        {"apiGroups": [ICHOR_GROUP], "resources": list(_KINDS), "verbs": ["get", "list", "watch"]},
        {"apiGroups": [ICHOR_GROUP], "resources": [f"{kind}/status" for kind in _KINDS], "verbs": ["patch"]},
        {"apiGroups": [GROUP], "resources": ["syncs", "gitsources"], "verbs": ["get"]},
        {"apiGroups": ["events.k8s.io"], "resources": ["events"], "verbs": ["create"]},
    ]
    cluster_wide: list[JsonObject] = [
        {"apiGroups": [""], "resources": ["namespaces"], "resourceNames": ["kube-system"], "verbs": ["get"]}
    ]
    version = f"{RBAC_GROUP}/v1"
    return (
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
        {"apiVersion": version, "kind": "Role", "metadata": metadata, "rules": in_namespace},
        _build_binding("Role", metadata, namespace),
        {"apiVersion": version, "kind": "ClusterRole", "metadata": shared, "rules": cluster_wide},
        _build_binding("ClusterRole", {**shared, "name": f"{_ACCOUNT}:{namespace}"}, namespace),
    )


def _build_binding(kind: str, metadata: JsonObject, namespace: str) -> JsonObject:
    return {
        "apiVersion": f"{RBAC_GROUP}/v1",
        "kind": f"{kind}Binding",
        "metadata": metadata,
        "roleRef": {"apiGroup": RBAC_GROUP, "kind": kind, "name": _ACCOUNT},
        "subjects": [{"kind": "ServiceAccount", "name": _ACCOUNT, "namespace": namespace}],
    }


async def grant_worker_rights(client: KubeClient, namespace: str) -> None:
    """Apply the worker's RBAC objects, and list it for the admission policies, which guard its status fields.

    Raises:
        GitopsError: the server rejects a write, such as after a conflict.
    """
    mapper = RestMapper(client)
    for obj in build_worker_objects(namespace):
        await install_object(client, mapper, obj)

    path = CONFIG_MAP.path(SYSTEM_NAMESPACE, ADMISSION)
    admission = await client.get(path)
    workers = {*get_str(admission, "data", "workers").split(), get_worker_user(namespace)}
    metadata = {"resourceVersion": get_str(admission, "metadata", "resourceVersion")}
    await client.patch_merge(path, {"metadata": metadata, "data": {"workers": "\n".join(sorted(workers))}})
