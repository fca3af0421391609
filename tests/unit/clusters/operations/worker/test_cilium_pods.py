"""What the specs of Cilium's Pods say about the API server and the agents' options."""

from typing import Any

import pytest

from gitops_ctl.clusters.operations.worker.observe.cilium import CiliumObjects, observe_cilium
from tests.support.clusters.operations.target_cluster_fakes import build_address

PRISM = build_address("localhost", "7445")
SERVICES = [
    {
        "metadata": {"annotations": {"external-dns.alpha.kubernetes.io/hostname": "lb.example.net"}},
        "spec": {"type": "LoadBalancer", "selector": {"k8s-app": "kube-apiserver"}, "ports": [{"port": 8443}]},
    },
    {"spec": {"clusterIP": "10.43.0.1", "clusterIPs": ["10.43.0.1", "fd00::1"]}},
    {"spec": {"ports": [{"port": 443}]}, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.20"}]}}},
]


def build_pod(env: Any = (), *, args: Any = (), name: str = "cilium-agent", **spec: Any) -> Any:
    containers = [{"name": name, "env": list(env), "args": list(args)}]
    return {"metadata": {"name": "a"}, "spec": {"hostNetwork": True, "containers": containers, **spec}}


def refer_to(**source: Any) -> Any:
    return [*PRISM, {"name": "KUBERNETES_SERVICE_HOST", "valueFrom": source}]


def list_routes(objects: CiliumObjects) -> set[tuple[str, str]]:
    return {(client.container, client.route) for client in objects.list_api_clients()}


@pytest.mark.parametrize(
    ("pod", "route"),
    [
        (build_pod(), "Unset"),
        (build_pod(PRISM), "Loopback"),
        (build_pod(PRISM, hostNetwork=False), "PodLoopback"),
        (build_pod(PRISM[:1]), "Invalid"),
        (build_pod(build_address("auto", "6443")), "Invalid"),
        (build_pod([*PRISM, *build_address("10.43.0.1", "443")]), "Service"),
        (build_pod(PRISM, args=["--k8s-api-server-urls", "https://[fd00::1]"]), "Service"),
        (build_pod(build_address("192.0.2.20", "443")), "Service"),
        (build_pod(build_address("192.0.2.20", "6443")), "Direct"),
        (build_pod(build_address("kubernetes.default.svc", "443")), "ClusterDNS"),
        (build_pod(build_address("api.svc.example.net", "6443")), "Direct"),
        (build_pod(build_address("api.example.net", "6443"), dnsPolicy="ClusterFirstWithHostNet"), "ClusterDNS"),
        (build_pod(build_address("lb.example.net", "8443")), "Service"),
        (build_pod(build_address("api.example.net", "8443")), "Unknown"),
        (build_pod(build_address("api", "443"), hostAliases=[{"ip": "10.43.0.1", "hostnames": ["api"]}]), "Service"),
        (build_pod(refer_to(configMapKeyRef={"name": "api", "key": "host"})), "Direct"),
        (build_pod(refer_to(configMapKeyRef={"name": "gone", "key": "host"})), "Unknown"),
        (build_pod(refer_to(secretKeyRef={"name": "api", "key": "host"})), "Unknown"),
    ],
)
def test_the_route_to_the_api_server(pod: Any, route: str) -> None:
    objects = CiliumObjects({}, pods=[pod], services=SERVICES, config_maps={"api": {"data": {"host": "192.0.2.10"}}})
    assert list_routes(objects) == {("cilium-agent", route)}


@pytest.mark.parametrize(("args", "route"), [([], "Unset"), (["--k8s-api-server-urls=https://192.0.2.1"], "Direct")])
def test_the_init_container_cannot_use_the_urls_in_cilium_config(args: list[str], route: str) -> None:
    pod = build_pod(initContainers=[{"name": "config", "command": ["build-config", *args]}, {"name": "mount-bpf-fs"}])
    config = {"data": {"k8s-api-server-urls": "https://192.0.2.1:6443 https://192.0.2.2:6443"}}
    assert list_routes(CiliumObjects(config, pods=[pod], services=())) == {
        ("cilium-agent", "Direct"),
        ("config", route),
    }


@pytest.mark.parametrize(("phase", "counts"), [("Running", True), ("Failed", False)])
def test_a_running_pod_counts_although_its_template_is_right(phase: str, counts: bool) -> None:
    operator = {"spec": {"template": build_pod(PRISM, name="cilium-operator")}}
    pod = {**build_pod(name="cilium-operator"), "status": {"phase": phase}}
    routes = list_routes(CiliumObjects({}, operator=operator, operator_pods=[pod]))
    assert (("cilium-operator", "Unset") in routes) is counts


@pytest.mark.parametrize(
    ("more", "is_possible"),
    [
        ({}, False),
        ({"pods": [build_pod(args=["--bpf-lb-sock-hostns-only=false"])]}, True),
        ({"pods": [build_pod([{"name": "CILIUM_BPF_LB_SOCK_HOSTNS_ONLY", "value": "false"}])]}, True),
        ({"node_configs": [{"spec": {"defaults": {"bpf-lb-sock-hostns-only": "false"}}}]}, True),
    ],
)
def test_an_override_of_cilium_config_counts(more: Any, is_possible: bool) -> None:
    objects = CiliumObjects({"data": {"bpf-lb-sock-hostns-only": "true"}}, {"spec": {"template": build_pod()}}, **more)
    assert ("istio" in (observe_cilium(objects).possible_conflicts or ())) is is_possible
