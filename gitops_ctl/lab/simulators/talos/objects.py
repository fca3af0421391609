"""The kube-proxy objects that a control plane node renders, and their inventory entries.

Sources: manifest.go and internal/k8stemplates/kube-proxy.go in machined/pkg/controllers/k8s/.
"""

import hashlib
from typing import Any

from gitops_ctl.lab.simulators.talos.config import ProxySettings

INVENTORY = "talos-bootstrap-manifests-inventory"
ANNOTATION = "config.k8s.io/owning-inventory"
MANAGER = "talos"
MANIFEST = "10-kube-proxy"
_LABELS = {"tier": "node", "k8s-app": "kube-proxy"}


def checksum(proxy: ProxySettings) -> str:
    """Return the SHA-256 of kube-proxy's configuration file, or "" for legacy settings, which have no such file."""
    if proxy.config is None:
        return ""
    return hashlib.sha256(proxy.file.encode()).hexdigest()


def render_kube_proxy(proxy: ProxySettings) -> list[dict[str, Any]]:
    """Return all kube-proxy objects in the order that Talos uses."""
    name = f"kube-proxy-config-{checksum(proxy)[:16]}"
    objects: list[dict[str, Any]] = []
    if proxy.config is not None:
        objects.append(
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": name, "namespace": "kube-system", "labels": _LABELS},
                "data": {"config.conf": proxy.file},
            }
        )
    objects.append(_build_daemon_set(proxy, config_map=name if proxy.config is not None else ""))
    objects.append(
        {
            "apiVersion": "v1",
            "kind": "ServiceAccount",
            "metadata": {"name": "kube-proxy", "namespace": "kube-system"},
        }
    )
    objects.append(
        {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "ClusterRoleBinding",
            "metadata": {"name": "kube-proxy"},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "system:node-proxier"},
            "subjects": [{"kind": "ServiceAccount", "name": "kube-proxy", "namespace": "kube-system"}],
        }
    )
    return objects


def inventory_key(obj: dict[str, Any]) -> str:
    """Return an object's key in Talos's inventory ConfigMap of applied objects: `NAMESPACE_NAME_GROUP_KIND`."""
    group = obj["apiVersion"].rpartition("/")[0]
    metadata = obj["metadata"]
    name = metadata["name"].replace(":", "__") if group == "rbac.authorization.k8s.io" else metadata["name"]
    return f"{metadata.get('namespace', '')}_{name}_{group}_{obj['kind']}"


def with_annotation(obj: dict[str, Any]) -> dict[str, Any]:
    """Return a copy of an object with the annotation that names Talos's inventory ConfigMap as its owner."""
    metadata = obj["metadata"]
    return {**obj, "metadata": {**metadata, "annotations": {**metadata.get("annotations", {}), ANNOTATION: INVENTORY}}}


def _build_daemon_set(proxy: ProxySettings, *, config_map: str) -> dict[str, Any]:
    arguments = [f"--{key}={value}" for key, value in sorted(proxy.extra_args.items())]
    volumes: list[dict[str, Any]] = [{"name": "kubeconfig", "configMap": {"name": "kubeconfig-in-cluster"}}]
    mounts: list[dict[str, Any]] = [{"name": "kubeconfig", "mountPath": "/etc/kubernetes", "readOnly": True}]
    if config_map:
        arguments = ["--config=/var/lib/kube-proxy/config.conf", *arguments]
        volumes.append({"name": "config", "configMap": {"name": config_map}})
        mounts.append({"name": "config", "mountPath": "/var/lib/kube-proxy", "readOnly": True})
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": "kube-proxy", "namespace": "kube-system", "labels": _LABELS},
        "spec": {
            "selector": {"matchLabels": _LABELS},
            "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}},
            "template": {
                "metadata": {"labels": _LABELS},
                "spec": {
                    "hostNetwork": True,
                    "priorityClassName": "system-cluster-critical",
                    "serviceAccountName": "kube-proxy",
                    "tolerations": [
                        {"effect": "NoSchedule", "operator": "Exists"},
                        {"effect": "NoExecute", "operator": "Exists"},
                    ],
                    "containers": [
                        {
                            "name": "kube-proxy",
                            "image": proxy.image,
                            "command": ["/usr/local/bin/kube-proxy", *arguments],
                            "securityContext": {"privileged": True},
                            "volumeMounts": mounts,
                        }
                    ],
                    "volumes": volumes,
                },
            },
        },
    }
