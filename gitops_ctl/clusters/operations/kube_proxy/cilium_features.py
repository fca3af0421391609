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
    """

    name: str
    keys: tuple[str, ...]
    modes: tuple[str, ...] = ()
    node_port_suffices: bool = False
    independent_since: tuple[int, int] | None = None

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
        "bpf.masquerade", ("enable-bpf-masquerade",), node_port_suffices=True, independent_since=_NODE_PORT_REMOVED
    ),
    # The agent exits (pkg/kpr/initializer/kube_proxy_replacement.go).
    CiliumFeature("installNoConntrackIptablesRules", ("install-no-conntrack-iptables-rules",)),
    # netkit needs BPF host routing (cilium/cilium#44713), which the same file turns off without the replacement.
    CiliumFeature("bpf.datapathMode", ("datapath-mode",), modes=("netkit", "netkit-l2")),
)
FEATURE_NAMES: Final = (*(feature.name for feature in FEATURES), *(conflict.name for conflict in CONFLICTS))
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


def _find(settings: Callable[[CiliumFeature], Iterable[JsonValue]], version: tuple[int, ...] | None) -> tuple[str, ...]:
    def is_enabled(feature: CiliumFeature) -> bool:
        return any(map(feature.is_enabled_by, settings(feature)))

    def needs_replacement(feature: CiliumFeature) -> bool:
        if version is None:
            return True
        if feature.independent_since is not None and version >= feature.independent_since:
            return False
        return not (feature.node_port_suffices and version < _NODE_PORT_REMOVED and is_enabled(_NODE_PORT))

    return tuple(feature.name for feature in FEATURES if is_enabled(feature) and needs_replacement(feature))
