"""Find the settings of a Talos machine configuration that Cilium's kube-proxy replacement can break."""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.conflicts import FIREWALL, HOST_DNS, KUBESPAN
from gitops_ctl.clusters.talos.config_documents import split_documents
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_str

_KEYWORDS: Final = re.compile(rb"forwardKubeDNSToHost|NetworkRuleConfig|NetworkDefaultActionConfig|kubespan|KubeSpan")


def find_machine_signs(config: bytes) -> dict[str, str]:
    """Return the setting that is the sign of each conflict, by the conflict's name. It holds no value of `config`."""
    if not _KEYWORDS.search(config):
        return {}

    signs: dict[str, str] = {}
    for document in split_documents(config):
        for names, setting in _list_signs(document.kind, document.content):
            signs = dict.fromkeys(names, setting) | signs
    return signs


def _list_signs(kind: str, content: JsonObject) -> Iterator[tuple[tuple[str, ...], str]]:
    # Talos 1.14 moved the setting into the document ResolverConfig.
    parent = () if kind == "ResolverConfig" else ("machine", "features")
    host_dns = get_object(content, *parent, "hostDNS")
    if get_bool(host_dns, "enabled") and get_bool(host_dns, "forwardKubeDNSToHost"):
        yield HOST_DNS, "forwardKubeDNSToHost"

    section = () if kind == "KubeSpanConfig" else ("machine", "network", "kubespan")
    if get_bool(content, *section, "enabled"):
        yield KUBESPAN, "KubeSpan"

    # A rule closes its ports to all other subnets, also if the default action accepts.
    is_blocking = kind == "NetworkDefaultActionConfig" and get_str(content, "ingress") == "block"
    if is_blocking or kind == "NetworkRuleConfig":
        yield (FIREWALL,), f"a {kind}"
