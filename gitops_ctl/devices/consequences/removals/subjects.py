"""Names the settings that the model does not follow, and gives some a proof that clears an edit.

A key without a row is named as it is, and has no proof. The manual's list is generated from these rows.
"""

from collections.abc import Callable
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.removals.edits import DataEdit
from gitops_ctl.devices.consequences.removals.keys import has_key
from gitops_ctl.devices.consequences.removals.proofs import EditProofs


class Subject(NamedTuple):
    """Settings that are named together.

    Attributes:
        name: what a consent calls them.
        keys: as in `keys.py`. The first row that has a key counts.
        unless: what `is_cleared` shows, for the manual.
        blamed_at: the pointers at which a finding of the model names such an edit, if not at that of the edit itself.
    """

    name: str
    words: str
    keys: str
    unless: str = ""
    is_cleared: Callable[[EditProofs, DataEdit], bool] = lambda _proofs, _edit: False
    blamed_at: str = ""


SUBJECTS: Final = (
    Subject(
        "interface",
        "an interface or its address",
        "interface.shutdown interface.ipv4.address* interface.ipv4.secondary_addresses interface.*vrf_forwarding "
        "interface.encapsulation_*",
        "It is a port, the gateway of a VLAN or a link between managed routers, which are all judged. Or its subnet only "
        "grows, all that is routed over it has a second link, or nothing names or announces the loopback",
        EditProofs.is_subnet_judged,
    ),
    Subject(
        "route",
        "a static route",
        "routing.static_routes",
        "Another of its next hops stays, a wider route leads the same way and it is not announced, or its next hop is out of reach. A default route "
        "and a route to managed subnets are judged",
        EditProofs.keeps_route,
        blamed_at="/routing/static_routes",
    ),
    Subject(
        "route",
        "the default gateway",
        "system.ip_default_gateway",
        "The new one is managed, or the switch routes. Its removal is judged",
        EditProofs.has_managed_gateway,
    ),
    Subject(
        "routing",
        "`ip routing`",
        "system.ip_routing",
        "The switch has only one address",
        EditProofs.routes_nothing,
    ),
    Subject(
        "relay",
        "a DHCP relay",
        "interface.ipv4.helper_addresses",
        "A helper address is left that some interface had before, or the switch has a pool for the subnet",
        EditProofs.keeps_relay,
    ),
    Subject(
        "pool",
        "a DHCP pool",
        "dhcp_pools",
        "Its subnet is gone or only grows, another switch or a known relay serves it, its new router is managed, or "
        "it keeps a DNS server that some pool had before",
        EditProofs.keeps_pool,
        blamed_at="/dhcp_pools",
    ),
    Subject(
        "gateway",
        "HSRP or VRRP",
        "interface.hsrp interface.vrrp_v?",
        "A managed router keeps the address, or the managed routers of the subnet agree afterwards",
        EditProofs.keeps_gateway,
    ),
    Subject(
        "filter",
        "traffic through an access list that is not judged",
        "interface.ipv4.access_group_*",
        "The data has the list, and the interface is no tunnel",
        EditProofs.has_known_list,
    ),
    Subject(
        "sessions",
        "BGP",
        "routing.bgp",
        "The neighbor was shut down. Or the edit is computed, and each "
        "router and each AS outside keeps its routes. Or a route map only sets preferences, or a new prefix list permits "
        "all that it does not name",
        EditProofs.keeps_session,
        blamed_at="/routing/bgp",
    ),
    Subject(
        "routing",
        "the default route of OSPF",
        "routing.ospf_processes.default_information_originate routing.ospf_processes.default_information_originate_always",
        "A managed router still originates one, or all routers that may learn it are managed",
        EditProofs.keeps_default_source,
        blamed_at="/routing/ospf_processes",
    ),
    Subject(
        "routing",
        "the neighbors of OSPF or EIGRP",
        "interface.ospf interface.eigrp",
        "Another key stays, or the managed routers of the subnet agree afterwards",
        EditProofs.agrees_on_keys,
    ),
    Subject(
        "routing",
        "the routes of OSPF or EIGRP",
        "routing.ospf_processes routing.eigrp_processes",
        "EIGRP only changes to or from its named mode",
        EditProofs.keeps_process,
        blamed_at="/routing/ospf_processes /routing/eigrp_processes",
    ),
    Subject("keys", "a key chain", "key_chains.keys", "Another key stays", EditProofs.keeps_another),
    Subject(
        "filter",
        "a list or a route map",
        "access_lists route_maps *prefix_lists community_lists object_groups_*",
        "A `permit` only grows or is for addresses that cannot be behind the router, or a new `deny` names its destination. "
        "Or only BGP uses it, and all routes stay",
        EditProofs.keeps_filtered,
        blamed_at="/nat /access_lists /routing/bgp /route_maps /prefix_lists",
    ),
    Subject(
        "nat",
        "the translation of subnets",
        "nat.inside_source_interfaces nat.inside_source_pools nat.inside_source_route_maps",
        blamed_at="/nat",
    ),
    Subject("nat", "NAT", "nat interface.ipv4.nat_*"),
    Subject("tunnel", "a certificate of IPsec", "crypto.pki", "The switch has no IKE", EditProofs.has_no_ike),
    Subject("tunnel", "a tunnel or IPsec", "crypto interface.crypto_map interface.tunnel_* interface.ip_nhrp_*"),
    Subject("ipv6", "IPv6", "ipv6_* routing.ipv6_* routing.ospfv3_* system.ipv6_* interface.ipv6 interface.ospfv3"),
    Subject(
        "radius-server",
        "a RADIUS server of 802.1X",
        "aaa.radius.servers aaa.radius_groups.server_names",
        "Another server stays",
        EditProofs.keeps_another,
    ),
    Subject(
        "dot1x",
        "802.1X",
        "interface.network_access_control interface.service_policy_type_control_subscriber dot1x service_templates "
        "aaa.authentication.dot1x* aaa.authorization.networks",
        "No such port drops traffic before a login, or the port only admits more hosts",
        EditProofs.stays_open,
    ),
    Subject(
        "source-guard",
        "traffic through IP source guard",
        "interface.ipv4.verify_source",
        "DHCP snooping covers the port's VLANs",
        EditProofs.has_bindings,
    ),
    Subject(
        "inspection",
        "traffic through ARP inspection",
        "arp.inspection_vlan",
        "DHCP snooping covers the VLAN, or no untrusted trunk carries it to something that is not managed",
        EditProofs.inspects_known_hosts,
    ),
    Subject(
        "bpdus",
        "the spanning tree",
        "interface.spanning_tree.bpdufilter",
        "The port has PortFast",
        EditProofs.is_edge,
    ),
    Subject(
        "phones",
        "the VLAN of phones",
        "interface.switchport.voice_vlan cdp.run lldp.run",
        "The switch has no such phones, or deletes their VLAN. A move to another voice VLAN is judged",
        EditProofs.keeps_phones,
    ),
    Subject(
        "mst",
        "the MST region",
        "spanning_tree.mst_*",
        "The switch does not run MST, or all its neighbors are managed and agree afterwards",
        EditProofs.agrees_on_region,
    ),
    Subject(
        "trunks",
        "a setting that all switches share",
        "vtp.password vtp.version vlan.dot1q_tag_native",
        "All its neighbors are managed and agree afterwards",
        EditProofs.agrees_with_neighbors,
    ),
)


def find_subject(key: str) -> Subject:
    """Return the row of a key, or one that names it by its first two steps."""
    known = next((subject for subject in SUBJECTS if has_key(subject.keys, key)), None)
    steps = key.removeprefix("interface.").split(".")
    return known or Subject(steps[0], f"`{'.'.join(steps[:2])}`", key)
