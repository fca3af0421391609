"""The RBAC objects, credential files and command line with which the CNI demo runs the cluster worker as a process.

They replace what the chart and a kubelet provide in a real cluster, with the same RBAC rules and file layout.
"""

import sys
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import GROUP, ICHOR_GROUP, RBAC_GROUP
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.server.processes import ProcessSpec
from gitops_ctl.server.state import SystemDirectory

WORKER_ACCOUNT: Final = "gitops-ctl-worker"

_KINDS: Final = ("talosclusters", "talosmachines", "talosoperations")


def get_worker_user(namespace: str) -> str:
    """Return the user name of the cluster worker's ServiceAccount, as the admission policies list it."""
    return f"system:serviceaccount:{namespace}:{WORKER_ACCOUNT}"


def build_worker_objects(namespace: str) -> tuple[JsonObject, ...]:
    """Return the worker's ServiceAccount and RBAC objects in apply order."""
    metadata: JsonObject = {"name": WORKER_ACCOUNT, "namespace": namespace}
    subjects = [{"kind": "ServiceAccount", "name": WORKER_ACCOUNT, "namespace": namespace}]
    in_namespace = [
        {"apiGroups": [ICHOR_GROUP], "resources": list(_KINDS), "verbs": ["get", "list", "watch"]},
        {"apiGroups": [ICHOR_GROUP], "resources": [f"{kind}/status" for kind in _KINDS], "verbs": ["patch"]},
        {"apiGroups": [GROUP], "resources": ["syncs"], "verbs": ["get"]},
        {"apiGroups": ["events.k8s.io"], "resources": ["events"], "verbs": ["create"]},
    ]
    cluster_wide = [
        {"apiGroups": [""], "resources": ["namespaces"], "resourceNames": ["kube-system"], "verbs": ["get"]}
    ]

    def granted(kind: str, meta: JsonObject, rules: list[dict[str, list[str]]]) -> tuple[JsonObject, JsonObject]:
        role: JsonObject = {"apiVersion": f"{RBAC_GROUP}/v1", "kind": kind, "metadata": meta, "rules": rules}
        reference = {"apiGroup": RBAC_GROUP, "kind": kind, "name": WORKER_ACCOUNT}
        binding: JsonObject = {
            "apiVersion": f"{RBAC_GROUP}/v1",
            "kind": f"{kind}Binding",
            "metadata": meta,
            "roleRef": reference,
            "subjects": subjects,
        }
        return role, binding

    return (
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
        *granted("Role", metadata, in_namespace),
        *granted("ClusterRole", {"name": WORKER_ACCOUNT}, cluster_wide),
    )


def mount_credentials(mounts: Path, *, cluster: str, talosconfig: bytes, kubeconfig: bytes | None = None) -> None:
    """Write the credentials of a TalosCluster where the worker expects them, readable only by their owner."""
    directory = mounts / "clusters" / cluster
    write_private(directory / "talosconfig", talosconfig)
    if kubeconfig is not None:
        write_private(directory / "kubeconfig", kubeconfig)


def build_worker_process(  # noqa: PLR0913 - one parameter per option
    directory: SystemDirectory,
    *,
    url: str,
    namespace: str,
    credentials: Path,
    clock: Clock,
    probe_port: int = 0,
    interval_s: float = 10.0,
    write_s: float = 10.0,
) -> ProcessSpec:
    """Issue a kubeconfig for the cluster worker of a namespace, and return the spec of its process, not yet started.

    Args:
        url: API server of the management cluster, whose state is in `directory`.
        credentials: the directory that was passed to `mount_credentials`.
        probe_port: port for probing the Service `kubernetes`; 0 for the Service's own port.
        interval_s: time between observations while an operation runs.
        write_s: minimum time between status writes.
    """
    groups = ("system:serviceaccounts", f"system:serviceaccounts:{namespace}", "system:authenticated")
    kubeconfig = issue_kubeconfig(
        directory, f"worker-{namespace}", server=url, user=get_worker_user(namespace), groups=groups, clock=clock
    )
    options = (
        f"--kubeconfig={kubeconfig}",
        f"--namespace={namespace}",
        f"--credentials-dir={credentials}",
        "--service-probe=on",
        f"--service-probe-port={probe_port}",
        f"--observation-interval={interval_s:g}",
        f"--observation-write-interval={write_s:g}",
    )
    argv = (sys.executable, "-P", "-m", "gitops_ctl", "worker", "cluster", *options)
    return ProcessSpec(f"worker-{namespace}", argv, directory.logs / f"worker-{namespace}.log", grace_s=30.0)
