"""What stops working when Cilium replaces kube-proxy, and the Helm value that prevents it.

The repository search, the pull request and the checks of the live cluster all read `CONFLICTS`. No list of
programs is complete, so its precautions keep today's packet path for those that it does not name.
"""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.operations.plan.versions import Triple
from gitops_ctl.core.json_value import JsonScalar, JsonValue
from gitops_ctl.documents.edit.values import to_token

AGENT_OPTIONS: Final = {
    "kubeProxyReplacement": "kube-proxy-replacement",
    "socketLB.hostNamespaceOnly": "bpf-lb-sock-hostns-only",
    "socketLB.enabled": "bpf-lb-sock",
    "bpf.masquerade": "enable-bpf-masquerade",
    "bpf.hostLegacyRouting": "enable-host-legacy-routing",
    "bpf.datapathMode": "datapath-mode",
    "bpf.tproxy": "enable-bpf-tproxy",
    "enableIPv4Masquerade": "enable-ipv4-masquerade",
    "bandwidthManager.bbr": "enable-bbr",
    "enableIPv4BIGTCP": "enable-ipv4-big-tcp",
    "enableIPv6BIGTCP": "enable-ipv6-big-tcp",
    "kubeProxyReplacementHealthzBindAddr": "kube-proxy-replacement-healthz-bind-address",
    "loadBalancer.mode": "bpf-lb-mode",
    "loadBalancer.dsrDispatch": "bpf-lb-dsr-dispatch",
    "routingMode": "routing-mode",
    "tunnelProtocol": "tunnel-protocol",
    "tunnel": "tunnel",
}
"""The Helm values that the table reads, and the key of `cilium-config` that the chart renders each to."""

Settings = Mapping[str, str]
"""Each Helm value of `AGENT_OPTIONS` as text in lower case; empty if it is not set."""


@dataclass(frozen=True, slots=True)
class Signs:
    """How to tell that a cluster uses something. One sign is enough.

    Attributes:
        api_group: an API group that it installs.
        deployment: a pattern for `namespace/name` of its Deployment.
        artifact: a pattern for the name or URL of its chart, image or release manifest.
        providers: prefixes of the `spec.providerID` of a Node.
    """

    api_group: str = ""
    deployment: str = ""
    artifact: str = ""
    providers: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ReplacementConflict:
    """Something that the kube-proxy replacement breaks.

    Attributes:
        name: its name in `spec.cni.ignoredFeatures`.
        is_possible: whether Cilium's settings allow the conflict.
        signs: None if those settings alone cause it.
        fix: the Helm value that prevents it; None if the user must choose.
        advice: what else the user can or must do.
        fixed_in: the first release of Cilium without the conflict.
        is_precaution: nothing is known to break. Its `fix` is proposed, and a migration also ends without it.
    """

    name: str
    effect: str
    source: str
    is_possible: Callable[[Settings], bool]
    signs: Signs | None = None
    fix: tuple[str, JsonScalar] | None = None
    advice: str = ""
    fixed_in: Triple | None = None
    is_precaution: bool = False


def _balances_pod_sockets(settings: Settings) -> bool:
    return settings["socketLB.hostNamespaceOnly"] != "true"


def _uses_bpf_host_routing(settings: Settings) -> bool:
    return settings["bpf.masquerade"] not in ("", "false") and settings["bpf.hostLegacyRouting"] != "true"


def _may_choose_netkit(settings: Settings) -> bool:
    """Return True if `auto` can mean netkit with the replacement; see canUseNetkit in pkg/datapath/connector/config.go."""
    uses_iptables = settings["bpf.masquerade"] in ("", "false") and settings["enableIPv4Masquerade"] != "false"
    is_veth = uses_iptables or "true" in (settings["bpf.hostLegacyRouting"], settings["bpf.tproxy"])
    return settings["bpf.datapathMode"] == "auto" and not is_veth


def _needs_bpf_host_routing(settings: Settings) -> bool:
    is_replaced = settings["kubeProxyReplacement"] == "true"
    may_run_netkit = settings["bpf.datapathMode"].startswith("netkit") or (is_replaced and _may_choose_netkit(settings))
    tunings = ("bandwidthManager.bbr", "enableIPv4BIGTCP", "enableIPv6BIGTCP")
    return may_run_netkit or any(settings[name] == "true" for name in tunings)


def _can_leave_bpf_host_routing(settings: Settings) -> bool:
    return _uses_bpf_host_routing(settings) and not _needs_bpf_host_routing(settings)


def _must_use_bpf_host_routing(settings: Settings) -> bool:
    return _uses_bpf_host_routing(settings) and _needs_bpf_host_routing(settings)


def _starts_balancing_pod_sockets(settings: Settings) -> bool:
    return not settings["socketLB.hostNamespaceOnly"] and settings["socketLB.enabled"] != "true"


def _starts_bpf_host_routing(settings: Settings) -> bool:
    return not settings["bpf.hostLegacyRouting"] and _can_leave_bpf_host_routing(settings)


def _may_start_netkit(settings: Settings) -> bool:
    return _may_choose_netkit(settings) and settings["kubeProxyReplacement"] != "true"


def _binds_health_port(settings: Settings) -> bool:
    return settings["kubeProxyReplacementHealthzBindAddr"].endswith(":10256")


def _has_unsupported_dsr(settings: Settings) -> bool:
    if settings["loadBalancer.mode"] not in ("dsr", "hybrid"):
        return False
    if "${" in settings["routingMode"] + settings["tunnelProtocol"] + settings["loadBalancer.dsrDispatch"]:
        return False  # the preflight sees the substituted values

    # Chart 1.14 still accepts `tunnel` for both the routing mode and the protocol.
    if settings["loadBalancer.dsrDispatch"] == "geneve":
        return "geneve" not in (settings["tunnelProtocol"], settings["tunnel"])
    return settings["routingMode"] != "native" and settings["tunnel"] != "disabled"


_HOST_SOCKETS_ONLY: Final = ("socketLB.hostNamespaceOnly", True)
_LEGACY_ROUTING: Final = ("bpf.hostLegacyRouting", True)
_LOCAL_ROUTES_FIXED: Final = (1, 18, 2)
"""Since cilium/cilium#41275, BPF host routing passes a packet for a local address, such as the host DNS, to the kernel."""

FIREWALL: Final = "firewall"
"""The conflict whose sign is Talos's ingress firewall."""
KUBESPAN: Final = ("kubeSpan", "kubeSpanRouting")
"""The conflicts whose sign is KubeSpan in the machine configuration."""
HOST_DNS: Final = ("hostDNS", "hostRouting")
"""The conflicts whose sign is `forwardKubeDNSToHost` in the machine configuration."""
OTHER_SYSTEMS: Final = "otherSystems"
"""The conflict whose sign is a Node that runs no Talos."""

CONFLICTS: Final = (
    ReplacementConflict(
        name=OTHER_SYSTEMS,
        effect="a Node without Talos has no KubePrism, so its agent cannot reach the API server on localhost",
        source="https://docs.siderolabs.com/kubernetes-guides/advanced-guides/kubeprism",
        is_possible=lambda _settings: True,
        signs=Signs(),
        advice="remove that Node, or give k8sServiceHost an address that it reaches",
    ),
    ReplacementConflict(
        name=FIREWALL,
        effect="Cilium serves NodePorts and LoadBalancers before Talos's firewall sees a packet, so closed ports open",
        source="https://github.com/siderolabs/talos/issues/12955",
        is_possible=lambda _settings: True,
        signs=Signs(),
        advice="first protect those Services in another way, such as with a network policy or a firewall in front",
    ),
    ReplacementConflict(
        name="istio",
        effect="socket load balancing in Pods bypasses Istio's routing and mTLS",
        source="https://github.com/istio/istio/issues/35531",
        is_possible=_balances_pod_sockets,
        signs=Signs(
            api_group="istio.io",
            deployment=r"/istiod(-|$)",
            artifact=r"(^|/)(istiod|sail-operator|istio/pilot|istio-release/pilot)([:@]|$)",
        ),
        fix=_HOST_SOCKETS_ONLY,
    ),
    ReplacementConflict(
        name="tailscale",
        effect="the proxies of Tailscale's operator cannot forward to Services with socket load balancing in Pods",
        source="https://github.com/hcloud-k8s/terraform-hcloud-kubernetes/issues/261",
        is_possible=_balances_pod_sockets,
        signs=Signs(
            api_group="tailscale.com",
            deployment=r"^tailscale[^/]*/operator$|/tailscale-operator$",
            artifact=r"(^|/)(tailscale-operator|tailscale/k8s-operator)([:@]|$)|/tailscale/.*/k8s-operator/",
        ),
        fix=_HOST_SOCKETS_ONLY,
    ),
    ReplacementConflict(
        name="kubevirt",
        effect="KubeVirt's virtual machines cannot reach Services with socket load balancing in Pods",
        source="https://github.com/cilium/cilium/pull/17847",
        is_possible=_balances_pod_sockets,
        signs=Signs(
            api_group="kubevirt.io",
            deployment=r"/virt-(operator|controller)$",
            artifact=r"(^|/)(kubevirt|virt-operator|kubevirt-operator(\.yaml)?)([:@]|$)",
        ),
        fix=_HOST_SOCKETS_ONLY,
    ),
    ReplacementConflict(
        name="hostDNS",
        effect="with bpf.masquerade, the replacement turns on BPF host routing, and CoreDNS loses Talos's host DNS",
        source="https://github.com/cilium/cilium/pull/36852",
        is_possible=_can_leave_bpf_host_routing,
        signs=Signs(),
        fix=_LEGACY_ROUTING,
        advice="or first upgrade Cilium to 1.18.2, or set forwardKubeDNSToHost: false on the machines",
        fixed_in=_LOCAL_ROUTES_FIXED,
    ),
    ReplacementConflict(
        name="hostRouting",
        effect="netkit, BBR and BIG TCP need BPF host routing, with which CoreDNS loses Talos's host DNS",
        source="https://github.com/cilium/cilium/issues/35153",
        is_possible=_must_use_bpf_host_routing,
        signs=Signs(),
        advice="first upgrade Cilium to 1.18.2, or set forwardKubeDNSToHost: false on the machines",
        fixed_in=_LOCAL_ROUTES_FIXED,
    ),
    ReplacementConflict(
        name="kubeSpan",
        effect="with bpf.masquerade, the replacement turns on BPF host routing, and Pod traffic bypasses KubeSpan",
        source="https://github.com/siderolabs/talos/issues/9043",
        is_possible=_can_leave_bpf_host_routing,
        signs=Signs(),
        fix=_LEGACY_ROUTING,
    ),
    ReplacementConflict(
        name="kubeSpanRouting",
        effect="netkit, BBR and BIG TCP need BPF host routing, with which Pod traffic bypasses KubeSpan",
        source="https://github.com/siderolabs/talos/issues/9043",
        is_possible=_must_use_bpf_host_routing,
        signs=Signs(),
        advice="turn netkit, BBR and BIG TCP off",
    ),
    ReplacementConflict(
        name="healthPort",
        effect="the agents fail to open the health port 10256 while kube-proxy listens on it",
        source="https://github.com/rancher/rke2/issues/3490",
        is_possible=_binds_health_port,
        fix=("kubeProxyReplacementHealthzBindAddr", ""),
        advice="and restore it as soon as kube-proxy is removed",
    ),
    ReplacementConflict(
        name="cloudHealthChecks",
        effect="this cloud's load balancers check kube-proxy's health port 10256, which closes when it is removed",
        source="https://github.com/cilium/cilium/issues/27502",
        is_possible=lambda _: True,
        signs=Signs(providers=("gce://", "digitalocean://", "oci://", "ocid1.")),
        advice="plan to set kubeProxyReplacementHealthzBindAddr: 0.0.0.0:10256 as soon as kube-proxy is removed",
    ),
    ReplacementConflict(
        name="dsr",
        effect="the agents do not start with DSR over a tunnel, unless both the tunnel and the dispatch are Geneve",
        source="https://github.com/cilium/cilium/issues/10114",
        is_possible=_has_unsupported_dsr,
        advice="set loadBalancer.mode: snat, or both tunnelProtocol: geneve and loadBalancer.dsrDispatch: geneve",
    ),
    ReplacementConflict(
        name="podSockets",
        effect="the replacement moves load balancing into the Pods' sockets, which gVisor, Kata and some proxies bypass",
        source="https://github.com/cilium/cilium/pull/25322",
        is_possible=_starts_balancing_pod_sockets,
        fix=_HOST_SOCKETS_ONLY,
        advice="which keeps today's behavior, or choose false",
        is_precaution=True,
    ),
    ReplacementConflict(
        name="hostStack",
        effect="with bpf.masquerade, the replacement takes Pod traffic past the host's netfilter rules",
        source="https://github.com/siderolabs/talos/issues/9043",
        is_possible=_starts_bpf_host_routing,
        fix=_LEGACY_ROUTING,
        advice="which keeps today's behavior, or choose false",
        is_precaution=True,
    ),
    ReplacementConflict(
        name="autoDatapath",
        effect="with the replacement, bpf.datapathMode: auto can change from veth to netkit under running Pods, and the agents then do not start",
        source="https://github.com/cilium/cilium/blob/v1.20.6/pkg/datapath/connector/config.go",
        is_possible=_may_start_netkit,
        fix=("bpf.datapathMode", "veth"),
        advice="which keeps today's behavior",
        is_precaution=True,
    ),
)


@dataclass(frozen=True, slots=True)
class FoundConflict:
    """A conflict that applies to a cluster. `evidence` says where its sign was seen, if it has signs."""

    conflict: ReplacementConflict
    evidence: str = ""

    def describe(self) -> str:
        """Say what breaks, what to set, and where that is reported."""
        conflict = self.conflict
        effect = f"{conflict.effect} ({self.evidence})" if self.evidence else conflict.effect
        actions = [f"set {format_value(*conflict.fix)}"] if conflict.fix else []
        if conflict.advice:
            actions.append(conflict.advice)
        return f"{conflict.name}: {effect}; {', '.join(actions)} (see {conflict.source})"

    def describe_if_old(self) -> str:
        """Say what breaks in releases before the fix, for a Cilium whose version is unknown."""
        conflict = self.conflict
        release = ".".join(map(str, conflict.fixed_in or ()))
        fix = f"; set {format_value(*conflict.fix)}" if conflict.fix else ""
        return (
            f"{conflict.name}: Cilium's version cannot be read from the repository, so the migration checks the one "
            f"that runs; before {release}, {conflict.effect}{fix} (see {conflict.source})"
        )


def format_value(name: str, value: JsonScalar) -> str:
    """Format a Helm value for an instruction."""
    return f'{name}: ""' if value == "" else f"{name}: {to_token(value)}"


def is_in_group(group: str, signs: Signs) -> bool:
    """Return True if an API group is that of `signs`, or lies below it."""
    return bool(signs.api_group) and f".{group}".endswith(f".{signs.api_group}")


def list_possible_in_options(options: Mapping[str, JsonValue], *, version: Triple | None) -> tuple[str, ...]:
    """Return the names of the conflicts that an agent's options allow. They have the keys of `cilium-config`.

    `version` is Cilium's. If it is None, no conflict counts as fixed.
    """
    settings = {}
    for name, key in AGENT_OPTIONS.items():
        value = options.get(key)
        settings[name] = "" if value is None else str(value).strip().lower()

    unfixed = (item for item in CONFLICTS if version is None or item.fixed_in is None or version < item.fixed_in)
    return tuple(conflict.name for conflict in unfixed if conflict.is_possible(settings))


def list_possible_in_values(lookup: Callable[[str], JsonValue], *, version: Triple | None) -> tuple[str, ...]:
    """Return the names of the conflicts that Helm values allow. `lookup` gives the value of a dotted name, or None."""
    options = {key: lookup(find_effective_name(name, lookup)) for name, key in AGENT_OPTIONS.items()}
    return list_possible_in_options(options, version=version)


def find_effective_name(name: str, lookup: Callable[[str], JsonValue]) -> str:
    """Return the entry of `extraConfig` that overrides the Helm value `name`, or else `name`."""
    override = f"extraConfig.{AGENT_OPTIONS[name]}"
    return name if lookup(override) is None else override


def find_conflicts(
    possible: Collection[str], evidence: Mapping[str, str], *, ignored: Collection[str]
) -> tuple[FoundConflict, ...]:
    """Return the `possible` conflicts that apply. `evidence` has the signs that were seen, by the conflict's name."""
    return tuple(
        FoundConflict(conflict, evidence.get(conflict.name, ""))
        for conflict in CONFLICTS
        if conflict.name in possible and conflict.name not in ignored and not conflict.is_precaution
        if conflict.signs is None or conflict.name in evidence
    )


def find_precautions(
    possible: Collection[str], *, ignored: Collection[str], found: Collection[FoundConflict]
) -> tuple[FoundConflict, ...]:
    """Return the `possible` precautions whose value is still open.

    A conflict that was `found` already sets its value, and a user who ignores a conflict has chosen against it.
    """
    decided = [item.conflict.fix for item in found] + [item.fix for item in CONFLICTS if item.name in ignored]
    return tuple(
        FoundConflict(conflict)
        for conflict in CONFLICTS
        if conflict.is_precaution and conflict.name in possible and conflict.fix not in decided
    )
