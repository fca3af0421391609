"""Read from the specs of Cilium's Pods which options they run with, and how they reach the API server.

The chart passes `k8sServiceHost`, `k8sServiceHostRef` and `extraEnv` as environment variables. It passes
`k8s.apiServerURLs` in cilium-config, which the init container `config` must first fetch from the API server. Only newer
charts also give the URLs to that container as an argument (cilium/cilium#41108).
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from typing import Final

from gitops_ctl.api.talos.observed import ApiClient, ApiRoute
from gitops_ctl.clusters.operations.kube_proxy.api_address import is_loopback, is_service_name, parse_address
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_object, get_objects, get_str

AGENT: Final = "cilium-agent"
HOST: Final = "KUBERNETES_SERVICE_HOST"
PORT: Final = "KUBERNETES_SERVICE_PORT"

_INIT: Final = "config"
_CLIENTS: Final = (_INIT, AGENT, "cilium-operator")
_NODE_ADDRESS: Final = "status.hostIP"
_EXTERNAL_DNS: Final = "external-dns.alpha.kubernetes.io/hostname"
_URL: Final = re.compile(r"(?:https?://)?(?:[^@/\s]*@)?(\[[^\]]+\]|[^\s:/,]+)(?::(\d+))?[^\s,]*")


@dataclass(frozen=True, slots=True)
class AddressSources:
    """What the address in a container can refer to.

    Attributes:
        options: the data of cilium-config.
        config_maps: the ConfigMaps that variables name, by name.
        services: None if they cannot be read.
    """

    options: JsonObject
    config_maps: Mapping[str, JsonObject]
    services: Sequence[JsonObject] | None


def list_client_containers(spec: JsonObject) -> list[JsonObject]:
    """Return the containers of a Pod spec that need the API server to start."""
    containers = (*get_objects(spec, "initContainers"), *get_objects(spec, "containers"))
    return [container for container in containers if get_str(container, "name") in _CLIENTS]


def get_variable(container: JsonObject, name: str) -> JsonObject:
    """Return an environment variable of a container. The last entry with that name wins."""
    return next((item for item in reversed(get_objects(container, "env")) if get_str(item, "name") == name), EMPTY)


def read_own_options(container: JsonObject) -> dict[str, str]:
    """Return the options with which a container overrides cilium-config: `CILIUM_` variables, and then arguments."""
    options = {}
    for variable in get_objects(container, "env"):
        name = get_str(variable, "name")
        if name.startswith("CILIUM_") and get_str(variable, "value"):
            options[name.removeprefix("CILIUM_").lower().replace("_", "-")] = get_str(variable, "value")

    words = (*get_strings(container, "command"), *get_strings(container, "args"))
    for word, following in zip_longest(words, words[1:], fillvalue="--"):
        if not word.startswith("--"):
            continue
        key, equals, value = word.removeprefix("--").partition("=")
        if not equals:
            value = "true" if following.startswith("-") else following
        options[key] = value
    return options


def list_api_clients(specs: Sequence[JsonObject], sources: AddressSources) -> tuple[ApiClient, ...]:
    """Return each distinct way in which a container of the Pod `specs` reaches the API server, direct ones last."""
    clients: list[ApiClient] = []
    for spec in specs:
        for container in list_client_containers(spec):
            for host, port in _list_addresses(container, sources):
                client = ApiClient(
                    container=get_str(container, "name"),
                    host=(host or "")[:253],
                    port=(port or "")[:16],
                    route=_find_route(host, port, spec, sources.services),
                )
                if client not in clients:
                    clients.append(client)
    return tuple(sorted(clients, key=lambda client: client.route == "Direct"))


def _list_addresses(container: JsonObject, sources: AddressSources) -> Iterator[tuple[str | None, str | None]]:
    """Yield each host and port that a container tries. A part is empty if it is not set, and None if it is unknown."""
    shared = EMPTY if get_str(container, "name") == _INIT else sources.options
    options = {**shared, **read_own_options(container)}
    if urls := _URL.findall(get_str(options, "k8s-api-server-urls") or get_str(options, "k8s-api-server")):
        yield from ((host, port or "443") for host, port in urls)
    elif get_str(options, "k8s-kubeconfig-path"):
        yield None, None
    else:
        yield _read_variable(container, HOST, sources), _read_variable(container, PORT, sources)


def _read_variable(container: JsonObject, name: str, sources: AddressSources) -> str | None:
    variable = get_variable(container, name)
    if not variable and get_objects(container, "envFrom"):
        return None
    if "valueFrom" not in variable:
        value = get_str(variable, "value")
        return None if "$(" in value else value

    if get_str(variable, "valueFrom", "fieldRef", "fieldPath") == _NODE_ADDRESS:
        return _NODE_ADDRESS
    reference = get_object(variable, "valueFrom", "configMapKeyRef")
    config_map = sources.config_maps.get(get_str(reference, "name"), EMPTY)
    return get_str(config_map, "data", get_str(reference, "key")) or None


def _find_route(
    host: str | None, port: str | None, spec: JsonObject, services: Sequence[JsonObject] | None
) -> ApiRoute:
    if host == "":
        return "Unset"
    if host is None or port is None:
        return "Unknown"
    if host == "auto" or "${" in host or not port.isdecimal():
        return "Invalid"
    if host == _NODE_ADDRESS:
        return "Direct"

    aliases = (item for item in get_objects(spec, "hostAliases") if host in get_strings(item, "hostnames"))
    return _find_host_route(get_str(next(aliases, EMPTY), "ip") or host, int(port), spec, services)


def _find_host_route(host: str, port: int, spec: JsonObject, services: Sequence[JsonObject] | None) -> ApiRoute:
    if is_loopback(host):
        return "Loopback" if get_bool(spec, "hostNetwork") else "PodLoopback"

    address = parse_address(host)
    if address is None and (is_service_name(host) or get_str(spec, "dnsPolicy") == "ClusterFirstWithHostNet"):
        return "ClusterDNS"
    if services is None:
        return "Unknown"
    if address is None:
        return _find_name_route(host.lower().rstrip("."), port, services)
    return _find_address_route(str(address), port, services)


def _find_name_route(name: str, port: int, services: Sequence[JsonObject]) -> ApiRoute:
    """Judge a name without resolving it, because the nodes may get another answer than the worker."""
    route: ApiRoute = "Direct"
    for service in services:
        if get_str(service, "spec", "type") != "LoadBalancer" or not _has_port(service, port):
            continue
        names = get_str(service, "metadata", "annotations", _EXTERNAL_DNS).split(",")
        names += [get_str(item, "hostname") for item in get_objects(service, "status", "loadBalancer", "ingress")]
        if name in (item.strip(" .").lower() for item in names):
            return "Service"
        if "kube-apiserver" in get_object(service, "spec", "selector").values():
            route = "Unknown"
    return route


def _has_port(service: JsonObject, port: int) -> bool:
    return any(get_int(item, "port") == port for item in get_objects(service, "spec", "ports"))


def _find_address_route(address: str, port: int, services: Sequence[JsonObject]) -> ApiRoute:
    for service in services:
        spec = get_object(service, "spec")
        if address in (get_str(spec, "clusterIP"), *get_strings(spec, "clusterIPs")):
            return "Service"

        # An external address may also be a node's, so the port must match too.
        balanced = [get_str(item, "ip") for item in get_objects(service, "status", "loadBalancer", "ingress")]
        if address in (*balanced, *get_strings(spec, "externalIPs")) and _has_port(service, port):
            return "Service"
    return "Direct"
