"""Finds names that a device's configuration uses and does not define.

These are warnings: the device may have the object without Git, as it has `Mgmt-vrf` or VLAN 1.
"""

import difflib
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_list, get_str
from gitops_ctl.devices.yang.data.leaves import ConfigLeaf, walk_leaves
from gitops_ctl.devices.yang.data.references import ReferenceTarget
from gitops_ctl.documents.shape import ObjectDiagnostic

_MAX_SUGGESTION_CANDIDATES: Final = 200
"""A suggestion compares a name with every candidate, which is quadratic in a large configuration."""


@dataclass(frozen=True, slots=True)
class DanglingReference:
    """A leaf that names an object which the configuration does not define."""

    pointer: str
    target: ReferenceTarget
    name: str
    defined: frozenset[str]


_AAA_METHODS: Final = (
    "radius",
    "tacacs+",
    "tacacs",
    "ldap",
    "local",
    "local-case",
    "local_case",
    "none",
    "enable",
    "line",
    "if-authenticated",
    "if_authenticated",
    "krb5",
    "krb5-telnet",
    "krb5-instance",
    "cache",
)

TARGETS: Final = (
    ReferenceTarget(
        "VRF",
        ("vrfs.name", "ip_vrfs.name"),
        r"vrf|vrf_forwarding|ivrf|match_fvrf|(tunnel|source|destination|source_interface|next_hop|domain_list)_vrf",
        ("Mgmt-vrf", "Mgmt-intf", "global", "default"),
    ),
    ReferenceTarget(
        "access list",
        ("access_lists.standard.name", "access_lists.extended.name"),
        r"ipv4\.access_group_(in|out)|(access_classes|rp_addresses|data_multicast)\.access_list|access_groups"
        r"|ipv4_(address|next_hop)_access_lists|ntp\.access_group_\w+_acl|ipv4_acl|(access_)?standard_acl"
        r"|access[._]acl_name|admin_distances\.acl|rp_candidates\.group_list|http\.access_class"
        r"|(in|out|filter)_access_list|inside_source_pools\.id|maps\.match_address|netconf_access_list",
    ),
    ReferenceTarget(
        "IPv6 access list",
        ("access_lists.ipv6.name",),
        r"ipv6_access_classes\.access_list|ipv6\.(traffic_filter|access_group)_(in|out)|netconf_ipv6_access_list",
    ),
    ReferenceTarget("crypto map", ("crypto.maps.name",), r"crypto_map"),
    ReferenceTarget(
        "EIGRP autonomous system",
        ("routing.eigrp_processes.autonomous_system", "routing.eigrp_processes.vrfs.autonomous_system"),
        r"interfaces\.[\w.]+\.eigrp\.autonomous_system",
    ),
    ReferenceTarget("NAT pool", ("nat.pools.name",), r"inside_source_\w+\.pools\.name"),
    ReferenceTarget("transform set", ("crypto.ipsec_transform_sets.name",), r"maps\.set_transform_set", ("default",)),
    ReferenceTarget("route map", ("route_maps.name",), r"(\w+_)?route_map|leak_map|\w+\.route_maps\.(route_map_)?name"),
    ReferenceTarget(
        "prefix list",
        ("prefix_lists.name",),
        r"ipv4_(address|next_hop)_prefix_lists|(in_|out_|filter_lists\.)prefix_list"
        r"|ipv4_unicast\.[\w.]+\.prefix_lists\.name",
    ),
    ReferenceTarget(
        "IPv6 prefix list",
        ("ipv6_prefix_lists.name",),
        r"ipv6_(address|next_hop)_prefix_lists|ipv6_unicast\.[\w.]+\.prefix_lists\.name",
    ),
    ReferenceTarget(
        "community list",
        ("community_lists.standard.name", "community_lists.expanded.name"),
        r"match\.community_lists|set\.community_list_name",
    ),
    ReferenceTarget(
        "VLAN",
        ("vlan.vlans.id",),
        r"switchport\.(access_vlan|voice_vlan|trunk_native_vlan_id)|interfaces\.vlans\.id"
        r"|monitor_sessions\.(\w+_remote_vlan|source_vlans\.id)",
        ("1",),
    ),
    ReferenceTarget(
        "loopback", ("interfaces.loopbacks.id",), r"source_loopback|loopback_number", interface_type="Loopback"
    ),
    ReferenceTarget(
        "policy map",
        ("policy.policy_maps.name",),
        r"(control_plane_)?service_policy_(qos_)?(input|output)|service_policy_type_\w+|actions\.service_policy",
        ("system-cpp-policy",),
    ),
    ReferenceTarget(
        "class map",
        ("policy.class_maps.name",),
        r"policy_maps\.classes\.name|match\.class_maps",
        ("class-default",),
    ),
    ReferenceTarget(
        "AAA server group",
        ("aaa.radius_groups.name", "aaa.tacacs_groups.name"),
        r"aaa\.(accounting|authentication|authorization)\.[\w.]*(groups|methods)",
        _AAA_METHODS,
    ),
    ReferenceTarget("RADIUS server", ("aaa.radius.servers.name",), r"radius_groups\.server_names"),
    ReferenceTarget("TACACS+ server", ("aaa.tacacs.servers.name",), r"tacacs_groups\.server_names"),
    ReferenceTarget("key chain", ("key_chains.name",), r"\w+_key_?chain"),
    ReferenceTarget(
        "interface template", ("templates.name",), r"source_template|source_templates\.name|interface_templates"
    ),
    ReferenceTarget(
        "BFD template", ("bfd.single_hop_templates.name", "bfd.multi_hop_templates.name"), r"bfd\.(\w+\.)?template"
    ),
    ReferenceTarget("flow monitor", ("flow.monitors.name",), r"flow_monitors\.name"),
    ReferenceTarget("flow exporter", ("flow.exporters.name",), r"flow\.monitors\.exporters"),
    ReferenceTarget("IPsec profile", ("crypto.ipsec_profiles.name",), r"tunnel_protection_ipsec_profile", ("default",)),
    ReferenceTarget(
        "tracked object",
        ("system.track_objects.number",),
        r"next_hops\.track_id|match\.track|(groups|vrrp_v3)\.tracks\.object_id",
    ),
)
DELETABLE: Final = (
    *(target for target in TARGETS if target.noun != "VLAN"),
    ReferenceTarget(
        "port channel", ("interfaces.port_channels.id",), r"port_channel_id", interface_type="Port-channel"
    ),
    ReferenceTarget(
        "IPv6 access list", ("access_lists.ipv6.name",), r"(access_)?ipv6_acl|ipv6_(address|next_hop)_access_lists"
    ),
    ReferenceTarget("BGP peer group", ("routing.bgp.peer_groups.name",), r"neighbors\.peer_group"),
    ReferenceTarget("SVI", ("interfaces.vlans.id",), "", ("1",), interface_type="Vlan"),
    ReferenceTarget("tunnel", ("interfaces.tunnels.name",), "", interface_type="Tunnel"),
)
"""The objects whose users are named when an edit deletes them. `stopped_vlans` does that for VLANs."""

_LOOPBACK: Final = next(target for target in TARGETS if target.noun == "loopback")
_DEFINITIONS: Final = {path: target for target in TARGETS for path in target.definition_paths}


def find_dangling_references(configuration: JsonObject) -> list[DanglingReference]:
    """Return the uses of names, such as VRFs or ACLs, that are neither defined nor built in, in document order."""
    leaves = [leaf for leaf in walk_leaves(configuration, _may_hold_name) if not isinstance(leaf.value, bool)]
    names: dict[str, set[str]] = {target.noun: set() for target in TARGETS}
    for leaf in leaves:
        if leaf.path in _DEFINITIONS:
            names[_DEFINITIONS[leaf.path].noun].add(_read_name(leaf))
    defined = {noun: frozenset(noun_names) for noun, noun_names in names.items()}
    return [
        DanglingReference(leaf.pointer, target, name, defined[target.noun])
        for leaf, target in _find_uses(leaves)
        if (name := _read_name(leaf)) not in defined[target.noun] and name not in target.built_in
    ]


def _may_hold_name(path: str) -> bool:
    return path in _DEFINITIONS or _match_target(path) is not None or path.endswith("interface_id")


def _find_uses(leaves: Iterable[ConfigLeaf]) -> Iterator[tuple[ConfigLeaf, ReferenceTarget]]:
    for leaf in leaves:
        target = _match_target(leaf.path)
        if target is not None:
            yield leaf, target
        elif leaf.path.endswith("interface_id"):
            # An interface is named by a pair of keys, such as source_interface_type and source_interface_id.
            type_key = leaf.path.rpartition(".")[2].removesuffix("id") + "type"
            if leaf.parent.get(type_key) == "Loopback":
                yield leaf, _LOOPBACK


@cache
def _match_target(path: str) -> ReferenceTarget | None:
    return next((target for target in TARGETS if target.is_used_at(path)), None)


def _read_name(leaf: ConfigLeaf) -> str:
    return str(leaf.value).removeprefix("$string ")


def check_references(configuration: JsonObject, *, secret_pointers: Collection[str]) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each name that the data uses and does not define, with a similar name as a hint.

    Values at the JSON pointers in `secret_pointers` are skipped, because a warning would quote them.
    """
    references = list(find_dangling_references(configuration))
    learns_vlans = _learns_vlans(configuration, {item.name for item in references if item.target.noun == "VLAN"})
    for reference in references:
        target = reference.target
        if reference.pointer in secret_pointers or (target.noun == "VLAN" and learns_vlans):
            continue
        hint = f"define it in {target.definition_paths[0].rpartition('.')[0]}, unless the device has it already"
        if not reference.name.isdecimal() and len(reference.defined) <= _MAX_SUGGESTION_CANDIDATES:
            by_lower = {name.lower(): name for name in sorted(reference.defined)}
            for similar in difflib.get_close_matches(reference.name.lower(), by_lower, n=1, cutoff=0.75):
                hint = f"did you mean {by_lower[similar]}? Otherwise {hint}"
        message = f"the {target.noun} {reference.name} is not defined"
        yield ObjectDiagnostic(ErrorCode.REFERENCE, message, reference.pointer, hint, "warning")


def _learns_vlans(configuration: JsonObject, undefined: Collection[str]) -> bool:
    """Return True for a VTP server or client whose data lacks most VLANs, as its running configuration does.

    The data has only those that were added to it since, so the first of them must not bring a warning for all others.
    """
    mode = get_str(configuration, "vtp", "mode", default="server")
    defined = get_list(configuration, "vlan", "vlans")
    return mode in ("server", "client") and len(undefined) > 2 * len(defined)
