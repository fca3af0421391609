"""A target cluster for kube-proxy migrations: a control plane with simulated Nodes and Cilium's objects.

The objects are those of the Cilium chart, reduced to what a migration reads; their Pods are simulated. Services get
addresses in 127.96.0.0/24, which is loopback on Linux, so a forwarder on the address of the Service `kubernetes` makes
the final probe real.
"""

import asyncio
import hashlib
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions

SERVICE_RANGE: Final = "127.96.0.0/24"
SERVICE_ADDRESS: Final = "127.96.0.1"
CONTROL_PLANES: Final = ("cp-1", "cp-2", "cp-3")
WORKERS: Final = ("worker-1", "worker-2")
OWNER: Final = "helm"
"""Field manager of Cilium's objects."""

_CHECKSUM: Final = "cilium.io/cilium-configmap-checksum"
_SYSTEM: Final = "kube-system"


def build_target_options(
    nodes: Sequence[str] = (*CONTROL_PLANES, *WORKERS), *, audit: bool = False
) -> ControlPlaneOptions:
    """Return the options of a control plane for a kube-proxy migration: simulated `nodes`, and Services on loopback."""
    return ControlPlaneOptions(
        durable=False,
        nodes=len(nodes),
        node_names=tuple(nodes),
        service_range=SERVICE_RANGE,
        audit=audit,
        event_ttl="10m",
    )


@dataclass(frozen=True, slots=True)
class CiliumValues:
    """The Helm values of Cilium that affect a migration from or to kube-proxy.

    Attributes:
        replacement: `kubeProxyReplacement`.
        roll_out_pods: `rollOutCiliumPods`, which restarts the agents when the configuration changes.
        host, port: `k8sServiceHost` and `k8sServicePort`; "" and 0 if unset.
    """

    replacement: bool = False
    roll_out_pods: bool = False
    host: str = ""
    port: int = 0
    version: str = "1.18.2"


def build_cilium_objects(values: CiliumValues) -> tuple[JsonObject, ...]:
    """Return Cilium's ConfigMap, agent DaemonSet and operator Deployment for these Helm values, in apply order."""
    data: JsonObject = {"kube-proxy-replacement": str(values.replacement).lower(), "cluster-name": "default"}
    config: JsonObject = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": _build_metadata("cilium-config"),
        "data": data,
    }
    checksum = hashlib.sha256(canonical_json(config)).hexdigest()
    annotations: JsonObject = {_CHECKSUM: checksum} if values.roll_out_pods else {}
    return config, _build_agents(values, annotations), _build_operator(values)


async def deploy_cilium(client: KubeClient, values: CiliumValues) -> None:
    """Apply Cilium's objects as Helm would.

    Raises:
        GitopsError: the server rejects an object.
    """
    for obj in build_cilium_objects(values):
        await client.apply(_get_path(obj), obj, manager=OWNER, force=True)


def _build_agents(values: CiliumValues, annotations: JsonObject) -> JsonObject:
    labels: JsonObject = {"k8s-app": "cilium"}
    spec: JsonObject = {
        "hostNetwork": True,
        "tolerations": [{"operator": "Exists"}],
        "containers": [
            {
                "name": "cilium-agent",
                "image": f"quay.io/cilium/cilium:v{values.version}",
                "env": _build_environment(values),
            }
        ],
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {**_build_metadata("cilium"), "labels": labels},
        "spec": {
            "selector": {"matchLabels": labels},
            "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 2}},
            "template": {"metadata": {"labels": labels, "annotations": annotations}, "spec": spec},
        },
    }


def _build_operator(values: CiliumValues) -> JsonObject:
    labels: JsonObject = {"io.cilium/app": "operator", "name": "cilium-operator"}
    spec: JsonObject = {
        "hostNetwork": True,
        "containers": [
            {
                "name": "cilium-operator",
                "image": f"quay.io/cilium/operator-generic:v{values.version}",
                "env": _build_environment(values),
            }
        ],
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {**_build_metadata("cilium-operator"), "labels": labels},
        "spec": {
            "replicas": 2,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec},
        },
    }


def _build_environment(values: CiliumValues) -> list[JsonObject]:
    given = (("KUBERNETES_SERVICE_HOST", values.host), ("KUBERNETES_SERVICE_PORT", str(values.port or "")))
    return [{"name": name, "value": value} for name, value in given if value]


def _build_metadata(name: str) -> JsonObject:
    return {"name": name, "namespace": _SYSTEM}


def _get_path(obj: JsonObject) -> str:
    kinds = {"ConfigMap": "api/v1", "DaemonSet": "apis/apps/v1", "Deployment": "apis/apps/v1"}
    kind = str(obj["kind"])
    metadata = obj["metadata"]
    assert isinstance(metadata, dict)
    return f"/{kinds[kind]}/namespaces/{_SYSTEM}/{kind.lower()}s/{metadata['name']}"


def build_worker_rbac(user: str, *, helm_account: str = "") -> tuple[JsonObject, ...]:
    """Return the RBAC objects that the cluster worker, as `user`, needs in the cluster that it migrates.

    With `helm_account`, it may also manage Helm Jobs and read that ServiceAccount.
    """
    everywhere = (
        _build_rule("", ["nodes"], "get", "list"),
        _build_rule("", ["services"], "list"),
        _build_rule("apps", ["daemonsets", "deployments"], "list"),
        _build_rule("", ["namespaces"], "get", names=[_SYSTEM]),
        _build_rule("cilium.io", ["ciliumnodeconfigs"], "list"),
        _build_rule(
            "rbac.authorization.k8s.io", ["clusterrolebindings"], "get", "patch", "delete", names=["kube-proxy"]
        ),
        _build_rule("", ["nodes"], "patch"),
        _build_rule("", ["pods"], "list"),
        _build_rule("", ["pods/eviction"], "create"),
        _build_rule("rbac.authorization.k8s.io", ["clusterrolebindings"], "create"),
        _build_rule("rbac.authorization.k8s.io", ["clusterroles"], "bind", names=["system:node-proxier"]),
    )
    in_system = (
        _build_rule("", ["configmaps"], "get", "list", "watch", "create", "patch", "delete"),
        _build_rule("", ["pods"], "get", "list", "watch", "create"),
        _build_rule("", ["pods"], "delete", names=["gitops-ctl-service-probe"]),
        _build_rule("", ["services"], "get"),
        _build_rule("", ["serviceaccounts"], "get", "patch", "delete", names=["kube-proxy"]),
        _build_rule("apps", ["daemonsets"], "patch", "delete", names=["kube-proxy"]),
        _build_rule("apps", ["daemonsets", "deployments"], "get", "list", "watch"),
        _build_rule("", ["serviceaccounts"], "create"),
        _build_rule("apps", ["daemonsets"], "create"),
    )
    for_helm = (
        _build_rule("batch", ["jobs"], "list", "create", "delete"),
        _build_rule("", ["serviceaccounts"], "get", names=[helm_account]),
    )
    in_default = (_build_rule("", ["services"], "get", names=["kubernetes"]),)
    return (
        *_build_grant("ClusterRole", "", everywhere, user=user),
        *_build_grant("Role", _SYSTEM, (*in_system, *for_helm) if helm_account else in_system, user=user),
        *_build_grant("Role", "default", in_default, user=user),
    )


def _build_rule(group: str, resources: list[str], *verbs: str, names: Sequence[str] = ()) -> JsonObject:
    rule: dict[str, list[str]] = {"apiGroups": [group], "resources": resources, "verbs": list(verbs)}
    return {**rule, "resourceNames": list(names)} if names else rule


def _build_grant(kind: str, namespace: str, rules: Sequence[JsonObject], *, user: str) -> tuple[JsonObject, JsonObject]:
    group = "rbac.authorization.k8s.io"
    metadata: JsonObject = {"name": "gitops-ctl-worker", **({"namespace": namespace} if namespace else {})}
    return (
        {"apiVersion": f"{group}/v1", "kind": kind, "metadata": metadata, "rules": list(rules)},
        {
            "apiVersion": f"{group}/v1",
            "kind": f"{kind}Binding",
            "metadata": metadata,
            "roleRef": {"apiGroup": group, "kind": kind, "name": "gitops-ctl-worker"},
            "subjects": [{"apiGroup": group, "kind": "User", "name": user}],
        },
    )


class Forwarder:
    """Simulates the data path of the Service `kubernetes` by forwarding its address to the API server.

    Port 443 requires root. For any other port, pass `--service-probe-port` to the worker.
    """

    def __init__(self, server: str, *, port: int = 0, address: str = SERVICE_ADDRESS) -> None:
        """Prepare a forwarder without starting it.

        `server` is the API server's `host:port`; a `port` of 0 picks a free one.
        """
        self._host, _, self._to = server.rpartition(":")
        self._address = address
        self.port = port
        self._server: asyncio.Server | None = None
        self._open: set[asyncio.StreamWriter] = set()

    async def start(self) -> None:
        """Start listening.

        Raises:
            OSError: the port is in use or not permitted.
        """
        self._server = await asyncio.start_server(self._accept, self._address, self.port)
        self.port = self._server.sockets[0].getsockname()[1]

    async def stop(self) -> None:
        """Stop listening and abort all connections."""
        if self._server is not None:
            self._server.close()
            for writer in tuple(self._open):
                writer.transport.abort()
            await self._server.wait_closed()
            self._server = None

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._open.add(writer)
        try:
            upstream, onward = await asyncio.open_connection(self._host, int(self._to))
            self._open.add(onward)
            await asyncio.gather(_copy(reader, onward), _copy(upstream, writer))
            self._open.discard(onward)
        except OSError:
            writer.transport.abort()
        finally:
            self._open.discard(writer)


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    except OSError:
        writer.transport.abort()
    finally:
        writer.close()
