"""The settings that can disturb traffic, and that the model of the network does not follow.

A key that neither a row nor `quiet_keys.py` has is named as it is. The manual's list is generated from these rows.
"""

from typing import Final, NamedTuple


class Subject(NamedTuple):
    """Settings that the model does not follow.

    Attributes:
        paths: dotted keys of the data, which go through lists. `interface` stands for each interface and template.
        example: a ticket that has such a setting.
        skipped: the keys below `paths` that are judged, or have no effect.
        is_partly_judged: the model follows it to what hosts need, but not to every address.
        may_be_added: a new one is judged or harmless, so only one that is removed or replaced counts.
    """

    words: str
    paths: str
    example: str
    skipped: tuple[str, ...] = ()
    is_partly_judged: bool = False
    may_be_added: bool = False


_JUDGED_IN_PROCESSES: Final = (
    *("networks", "passive_interface_default", "passive_interfaces", "non_passive_interfaces", "passive_interface"),
    *("distance", "distance_internal", "distance_external", "router_id"),
    *("default_information_originate", "default_information_originate_always"),
)

SUBJECTS: Final = (
    Subject(
        "who uses a static route",
        "routing.static_routes",
        "ip route 198.18.0.0 255.255.0.0 192.0.2.9",
        skipped=("name", "tag"),
        is_partly_judged=True,
        may_be_added=True,
    ),
    Subject(
        "who uses the routes of OSPF",
        "routing.ospf_processes",
        "router ospf 1; network 192.0.2.0 0.0.0.255 area 0",
        skipped=_JUDGED_IN_PROCESSES,
        is_partly_judged=True,
        may_be_added=True,
    ),
    Subject(
        "who uses the routes of EIGRP",
        "routing.eigrp_processes",
        "router eigrp 1; network 192.0.2.0 0.0.0.255",
        skipped=_JUDGED_IN_PROCESSES,
        is_partly_judged=True,
        may_be_added=True,
    ),
    Subject("BGP", "routing.bgp", "router bgp 64500; neighbor 192.0.2.9 remote-as 64501"),
    Subject("IS-IS", "routing.isis_processes interface.isis", "router isis CORE; net 49.0001.0000.0000.0001.00"),
    Subject(
        "the keys of a routing protocol",
        "interface.ospf.authentication_key interface.ospf.authentication_key_chain interface.ospf.message_digest_keys "
        "interface.ospf.ttl_security_hops",
        "interface Vlan10; ip ospf authentication key-chain KEYS",
    ),
    Subject(
        "the keys and summaries of EIGRP",
        "interface.eigrp.authentication_md5 interface.eigrp.authentication_key_chain interface.eigrp.summary_addresses",
        "interface Vlan10; ip authentication mode eigrp 1 md5",
    ),
    Subject(
        "whether EIGRP neighbors still hear each other in time",
        "interface.eigrp.hello_interval interface.eigrp.hold_time routing.eigrp_processes.af_interfaces.hello_interval "
        "routing.eigrp_processes.af_interfaces.hold_time routing.eigrp_processes.neighbors",
        "interface Vlan10; ip hello-interval eigrp 1 60",
    ),
    Subject(
        "whether a DHCP server answers",
        "interface.ipv4.helper_addresses",
        "interface Vlan10; ip helper-address 192.0.2.67",
        is_partly_judged=True,
        may_be_added=True,
    ),
    Subject(
        "IPv6 and its access lists",
        "routing.ipv6_static_routes routing.ipv6_eigrp_processes routing.ospfv3_processes system.ipv6_unicast_routing "
        "routing.ipv6_ospf_processes ipv6_dhcp_pools interface.ipv6 interface.ospfv3",
        "ipv6 route 2001:db8::/32 2001:db8::1",
    ),
    Subject("VRFs and their route targets", "vrfs ip_vrfs", "vrf definition RED; rd 64500:1"),
    Subject("tracking", "system.track_objects system.ip_sla", "track 1 interface GigabitEthernet1/0/1 line-protocol"),
    Subject("policy routing", "interface.ipv4.policy_route_map", "interface Vlan10; ip policy route-map OUT"),
    Subject("NAT", "nat interface.ipv4.nat_inside interface.ipv4.nat_outside", "interface Vlan10; ip nat inside"),
    Subject(
        "the zone firewall",
        "zone_security zone_pair_security interface.zone_member_security",
        "interface Vlan10; zone-member security INSIDE",
    ),
    Subject(
        "source address checks",
        "interface.ipv4.verify_source interface.ipv4.verify_unicast_source_reachable_via",
        "interface GigabitEthernet1/0/1; ip verify source",
    ),
    Subject(
        "tunnels and IPsec",
        "interfaces.tunnels crypto.maps crypto.isakmp crypto.ipsec_profiles crypto.ipsec_transform_sets interface.crypto_map",
        "interface Tunnel1; tunnel destination 192.0.2.9",
    ),
    Subject(
        "MPLS, VXLAN and bridge domains",
        "mpls evpn evpn_profile l2_vfi bridge_domains interfaces.nves interfaces.bdis interface.mpls interface.service_instances "
        "vlan.vlans.evpn_instance vlan.vlans.vni",
        "interface Vlan10; mpls ip",
    ),
    Subject(
        "multicast routing",
        "pim msdp multicast system.ip_multicast_routing system.ip_multicast_routing_distributed interface.pim",
        "interface Vlan10; ip pim sparse-mode",
    ),
    Subject(
        "who uses an address of HSRP or VRRP",
        "interface.hsrp.groups.ip_primary_address interface.hsrp.groups.ip_secondary_addresses "
        "interface.vrrp_v2.ip_primary_address interface.vrrp_v2.ip_secondary_addresses "
        "interface.vrrp_v3.ip_primary_address interface.vrrp_v3.ip_secondary_addresses",
        "interface Vlan10; standby 10 ip 192.0.2.1",
        is_partly_judged=True,
        may_be_added=True,
    ),
    Subject(
        "who uses a VRRP group that is shut down or enabled",
        "interface.vrrp_v2.shutdown interface.vrrp_v3.shutdown",
        "interface Vlan10; vrrp 10 shutdown",
        is_partly_judged=True,
    ),
    Subject(
        "whether HSRP routers agree",
        "interface.hsrp.version interface.hsrp.groups.authentication_text interface.hsrp.groups.authentication_key_string "
        "interface.hsrp.groups.authentication_key_chain",
        "interface Vlan10; standby version 2",
    ),
    Subject(
        "AAA servers",
        "aaa.radius.servers aaa.tacacs.servers aaa.tacacs.key aaa.radius_groups aaa.tacacs_groups",
        "radius server ISE-1; address ipv4 192.0.2.20 auth-port 1812 acct-port 1813",
        is_partly_judged=True,
        may_be_added=True,
    ),
    Subject(
        "who passes 802.1X",
        "dot1x.system_auth_control aaa.authentication.dot1xs aaa.authentication.dot1x_defaults aaa.authorization.networks "
        "service_templates cts interface.service_policy_type_control_subscriber",
        "dot1x system-auth-control",
    ),
    Subject(
        "what DHCP tells the hosts",
        "dhcp_pools.options dhcp_pools.dns_servers dhcp_pools.next_servers",
        "ip dhcp pool PHONES; dns-server 192.0.2.68",
        is_partly_judged=True,
        may_be_added=True,
    ),
    Subject(
        "the MST region",
        "spanning_tree.mst_name spanning_tree.mst_revision spanning_tree.mst_instances",
        "spanning-tree mst configuration; name CAMPUS",
    ),
    Subject("VTP pruning, versions and passwords", "vtp.pruning vtp.version vtp.password", "vtp version 3"),
    Subject(
        "private VLANs and protected ports",
        "vlan.vlans.private_vlan_primary vlan.vlans.private_vlan_isolated vlan.vlans.private_vlan_community "
        "vlan.vlans.private_vlan_association vlan.vlans.remote_span interface.switchport.protected",
        "interface GigabitEthernet1/0/1; switchport protected",
    ),
    Subject("VLAN filters", "vlan.filters", "vlan filter QUIET vlan-list 10"),
    Subject("StackWise Virtual", "stackwise_virtual", "stackwise-virtual; domain 1"),
)


class Definition(NamedTuple):
    """Named objects whose every edit counts, if one of the `users` has that name as a value."""

    noun: str
    paths: str
    users: str


_ROUTING: Final = "routing route_maps vrfs pim msdp"
DEFINITIONS: Final = (
    Definition(
        "access list",
        "access_lists.standard access_lists.extended",
        f"{_ROUTING} nat crypto policy vlan.access_maps service_templates",
    ),
    Definition("IPv6 access list", "access_lists.ipv6", "interface.ipv6 policy vlan.access_maps"),
    Definition("route map", "route_maps", "routing vrfs pim msdp nat interface.ipv4.policy_route_map"),
    Definition("prefix list", "prefix_lists ipv6_prefix_lists", _ROUTING),
    Definition("community list", "community_lists.standard community_lists.expanded", _ROUTING),
    Definition("VLAN access map", "vlan.access_maps", "vlan.filters"),
    Definition("key chain", "key_chains", "routing interface.ospf interface.eigrp interface.isis interface.hsrp"),
    Definition(
        "policy map",
        "policy.policy_maps",
        "zone_pair_security system.control_plane_service_policy_input interface.service_policy_type_control_subscriber",
    ),
)
