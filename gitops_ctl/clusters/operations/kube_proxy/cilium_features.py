"""Cilium features that stop working when its kube-proxy replacement is turned off.

Helm values and `cilium-config` keys are those of templates/cilium-configmap.yaml in the charts 1.14 to 1.20. The source of each
requirement is named beside it; paths are those of cilium/cilium.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.conflicts import CONFLICTS
from gitops_ctl.core.json_value import JsonValue

_NODE_PORT_REMOVED: Final = (1, 19)
"""The first chart without `nodePort.enabled`, which before could stand in for the replacement."""

_OFF: Final = frozenset({"", "false", "0", "none"})


@dataclass(frozen=True, slots=True)
class CiliumFeature:
    """A Cilium feature that may need the kube-proxy replacement, and the settings that turn it on.

    Attributes:
        name: the Helm value, with dots between its keys.
        keys: the keys of `cilium-config` that the value is rendered to.
        modes: the values that select it; empty for a boolean.
        node_port_suffices: BPF NodePort alone is enough in the releases that have that option.
        independent_since: the first release in which it works without the replacement.
        stops_agents: without the replacement, the agents do not start.
        only_with: a setting without which it has no effect.
        unless: a setting with which it needs no replacement.
    """

    name: str
    keys: tuple[str, ...]
    modes: tuple[str, ...] = ()
    node_port_suffices: bool = False
    independent_since: tuple[int, int] | None = None
    stops_agents: bool = False
    only_with: CiliumFeature | None = None
    unless: CiliumFeature | None = None

    def is_enabled_by(self, value: JsonValue) -> bool:
        """Return True if `value` turns the feature on, or may do so because it has a `${...}` variable."""
        text = str(value).strip().lower()
        return text in self.modes or "${" in text if self.modes else text not in _OFF


_NODE_PORT: Final = CiliumFeature("nodePort.enabled", ("enable-node-port",))

FEATURES: Final = (
    # Documentation/network/l2-announcements.rst, "Prerequisites".
    CiliumFeature("l2announcements.enabled", ("enable-l2-announcements",)),
    # The prerequisites of Gateway API and Ingress in Documentation/network/servicemesh/.
    CiliumFeature("gatewayAPI.enabled", ("enable-gateway-api",), node_port_suffices=True),
    CiliumFeature("ingressController.enabled", ("enable-ingress-controller",), node_port_suffices=True),
    # Documentation/network/egress-gateway/egress-gateway.rst. The key was renamed in 1.18.
    CiliumFeature("egressGateway.enabled", ("enable-egress-gateway", "enable-ipv4-egress-gateway")),
    # The agent exits with "BPF masquerade requires NodePort" (daemon/cmd/daemon.go).
    CiliumFeature(
        "bpf.masquerade",
        ("enable-bpf-masquerade",),
        node_port_suffices=True,
        independent_since=_NODE_PORT_REMOVED,
        stops_agents=True,
    ),
    # The agent exits (pkg/kpr/initializer/kube_proxy_replacement.go).
    CiliumFeature("installNoConntrackIptablesRules", ("install-no-conntrack-iptables-rules",), stops_agents=True),
    # netkit needs BPF host routing (cilium/cilium#44713), which the same file turns off without the replacement.
    CiliumFeature("bpf.datapathMode", ("datapath-mode",), modes=("netkit", "netkit-l2"), stops_agents=True),
    # `auto` falls back from netkit to veth (pkg/datapath/connector/config.go), and the agent exits because the Pods
    # have the other kind of device (daemon/cmd/endpoint_restore.go). With legacy host routing, they have veth already.
    CiliumFeature(
        "bpf.datapathMode",
        ("datapath-mode",),
        modes=("auto",),
        stops_agents=True,
        unless=CiliumFeature("bpf.hostLegacyRouting", ("enable-host-legacy-routing",)),
    ),
    # Without BPF host routing, the agent exits for each of the rest. For BBR in pkg/datapath/linux/bandwidth/.
    CiliumFeature(
        "bandwidthManager.bbr",
        ("enable-bbr",),
        stops_agents=True,
        only_with=CiliumFeature("bandwidthManager.enabled", ("enable-bandwidth-manager",)),
        unless=CiliumFeature("bandwidthManager.bbrHostNamespaceOnly", ("enable-bbr-hostns-only",)),
    ),
    # pkg/datapath/linux/bigtcp/bigtcp.go.
    CiliumFeature("enableIPv4BIGTCP", ("enable-ipv4-big-tcp",), stops_agents=True),
    CiliumFeature("enableIPv6BIGTCP", ("enable-ipv6-big-tcp",), stops_agents=True),
    # daemon/cmd/daemon.go, since 1.20. The chart has no value for it.
    CiliumFeature("extraConfig.fib-table-id-annotation", ("fib-table-id-annotation",), stops_agents=True),
)
FEATURE_NAMES: Final = (*dict.fromkeys(feature.name for feature in FEATURES), *(item.name for item in CONFLICTS))
"""What a user may ignore when the values are edited, in either direction."""


def find_in_config(data: Mapping[str, JsonValue], *, version: tuple[int, ...] | None) -> tuple[str, ...]:
    """Return the names of the features that `cilium-config` data turns on and that need the kube-proxy replacement.

    `version` is Cilium's. If it is None, every enabled feature counts.
    """
    return _find(lambda feature: (data.get(key) for key in feature.keys), version)


def find_in_values(lookup: Callable[[str], JsonValue], *, version: tuple[int, ...] | None) -> tuple[str, ...]:
    """Return the names of the features that Helm values turn on and that need the kube-proxy replacement.

    `lookup` gives the effective value of a dotted name, or None. If Cilium's `version` is None, every enabled feature
    counts.
    """
    return _find(lambda feature: map(lookup, (feature.name, *(f"extraConfig.{key}" for key in feature.keys))), version)


def describe_blocking(features: Iterable[str], *, ignored: Collection[str]) -> str:
    """Return a message that the `features` not in `ignored` stop working without the kube-proxy replacement.

    Returns an empty string if there are none.
    """
    names = ", ".join(name for name in features if name not in ignored)
    return names and f"these Cilium features stop working without the kube-proxy replacement: {names}"


def list_start_failures(features: Collection[str]) -> list[str]:
    """Return a note for each of the `features` that a user must not ignore, because no agent would start."""
    names = dict.fromkeys(feature.name for feature in FEATURES if feature.stops_agents and feature.name in features)
    return [f"without the replacement, Cilium's agents do not start where {name} is in effect" for name in names]


def _find(settings: Callable[[CiliumFeature], Iterable[JsonValue]], version: tuple[int, ...] | None) -> tuple[str, ...]:
    def is_enabled(feature: CiliumFeature) -> bool:
        return any(map(feature.is_enabled_by, settings(feature)))

    def is_surely_enabled(feature: CiliumFeature) -> bool:
        return {str(value).strip().lower() for value in settings(feature) if value is not None} == {"true"}

    def needs_replacement(feature: CiliumFeature) -> bool:
        if feature.only_with is not None and not is_enabled(feature.only_with):
            return False
        if feature.unless is not None and is_surely_enabled(feature.unless):
            return False
        if version is None:
            return True
        if feature.independent_since is not None and version >= feature.independent_since:
            return False
        return not (feature.node_port_suffices and version < _NODE_PORT_REMOVED and is_enabled(_NODE_PORT))

    found = (feature.name for feature in FEATURES if is_enabled(feature) and needs_replacement(feature))
    return tuple(dict.fromkeys(found))
