"""Sorts the keys of the data. To remove or replace a key that no table has is held, also one that is new to the data.

A key is dotted, and includes all below it. `*` stands for any text, and `interface` for each interface with its templates.
"""

import re
from fnmatch import translate
from functools import cache
from typing import Final

HARMLESS: Final = {
    "Names and notes": (
        "*.description *.remark *.remarks *.macro_description system.hostname banner vlan.vlans.name "
        "interface.hsrp.groups.name routing.*static_routes.next_hops.name"
    ),
    "Logging and monitoring": (
        "logging snmp_server flow mdt_subscriptions device_sensor device_tracking *.log *.log_* *.logging *.logging_* "
        "*.snmp_trap_* *.flow_monitors *.load_interval *.nbar_protocol_discovery interface.device_tracking* "
        "interface.cdp* interface.lldp_* cdp.holdtime cdp.timer lldp.holdtime lldp.timer aaa.accounting "
        "arp.inspection_log_* routing.bgp.bmp_servers system.archive system.call_home_* system.epm_logging "
        "system.login_on_* system.mac_address_table_* system.memory_free_* system.temperature_* system.transceiver_*"
    ),
    "Time and the switch's own lookups": (
        "clock ntp interface.ntp_* system.ip_domain_* system.ip_hosts system.ip_name_servers*"
    ),
    "Services of the switch itself": (
        "service eem line.consoles line.auxes license.smart_* system.boot_* system.diagnostic_* system.exec_aliases "
        "system.file_prompt system.ftp system.ip_ftp_* system.sftp system.tftp_* system.http system.ip_scp_* "
        "system.ip_tcp_* system.ip_bootp_server system.ip_source_route system.ip_icmp_* system.ip_gratuitous_arps "
        "system.security_passwords_* system.login_block system.login_delay system.pnp_profiles interface.mop_* "
        "interface.ipv?.redirects interface.ipv?.unreachables"
    ),
    "Protection against faulty links and hosts": (
        "errdisable udld interface.udld_* interface.storm_control interface.switchport.port_security_aging_* "
        "interface.switchport.port_security_mac_address* interface.ipv4.*_limit_rate spanning_tree.loopguard_default "
        "spanning_tree.portfast_bpdufilter_default "
        "*.bfd* *.fall_over_* *.nsf* *.nsr *.graceful_restart"
    ),
    "Metrics and preferences": (
        "interface.bandwidth interface.delay *.cost *.port_priority *.metric *.*_metric *.metric_type *.*_metric_type "
        "*.auto_cost_* *.*maximum_paths* *.variance *.weight *.max_metric_* *.preempt* interface.hsrp.groups.tracks "
        "interface.vrrp_v?.tracks route_maps.entries.set.metric_* route_maps.entries.set.local_preference "
        "route_maps.entries.set.as_path_prepend_* spanning_tree.pathcost_method system.port_channel*"
    ),
    "QoS": "qos interface.auto_qos interface.service_policy_input interface.service_policy_output",
    "Timers that no neighbor depends on": (
        "dhcp_pools.lease_* dhcp.snooping_database_* *.*timeout *.retransmit *.deadtime *.dead_criteria_* *.automate_* "
        "*.authentication_timer_* *.dot1x_timeout_* *.dot1x_max_* *.timers_throttle_* routing.bgp*.timers_*"
    ),
    "Tuning": (
        "interface.carrier_delay_* interface.dampening interface.hold_queue_* interface.flowcontrol_* interface.lacp_rate "
        "interface.ipv4.tcp_adjust_mss interface.spanning_tree.link_type interface.hsrp.groups.timers_* "
        "interface.hsrp.delay_* *.soft_reconfiguration dhcp_pools.domain_name"
    ),
}

MODELLED: Final = {
    "Ports and links": (
        "interface.type interface.id interface.name interface.managed interface.speed interface.mtu interface.ip_mtu "
        "interface.min_links interface.port_channel_* interface.switchport.enable interface.switchport.mode "
        "interface.switchport.host interface.switchport.nonegotiate interface.switchport.access_vlan "
        "interface.switchport.trunk_allowed_* interface.switchport.trunk_native_vlan_id "
        "interface.switchport.trunk_encapsulation interface.switchport.port_security* monitor_sessions"
    ),
    "VLANs and the spanning tree": (
        "vlan.vlans.id vlan.vlans.shutdown vtp.mode* vtp.domain spanning_tree.mode spanning_tree.vlans "
        "spanning_tree.mst_priorities spanning_tree.extend_system_id spanning_tree.portfast_default "
        "spanning_tree.portfast_bpduguard_default interface.spanning_tree.portfast* interface.spanning_tree.bpduguard* "
        "interface.spanning_tree.guard"
    ),
    "OSPF, EIGRP and the choice of a gateway": (
        "routing.ospf_processes.networks routing.eigrp_processes*.networks "
        "routing.ospf_processes.*passive_interface* routing.eigrp_processes*.passive_interface* "
        "routing.ospf_processes.router_id routing.eigrp_processes*.router_id routing.ospf_processes.distance "
        "routing.eigrp_processes*.distance_* routing.ospf_processes.areas.id routing.ospf_processes.areas.authentication* "
        "routing.eigrp_processes*.metric_weights routing.eigrp_processes.af_interfaces.name interface.ospf.process_ids interface.ospf.*_interval "
        "interface.ospf.network_type interface.ospf.priority interface.ospf.mtu_ignore "
        "interface.ospf.authentication_message_digest interface.ospf.authentication_null "
        "interface.eigrp.autonomous_system interface.hsrp.groups.priority interface.vrrp_v?.priority"
    ),
    "DHCP snooping and ARP inspection": (
        "dhcp.snooping dhcp.snooping_vlans dhcp.snooping_information_option* dhcp.relay_information_trust_all "
        "dhcp.excluded_addresses interface.ipv4.*_trust"
    ),
    "Logins, which also have the rules for lockouts": (
        "line.vtys system.ssh system.enable_* system.netconf_* system.privilege_* system.ip_*_source_interface_* "
        "aaa.new_model aaa.usernames aaa.session_id aaa.local_authentication_max_* aaa.tacacs* "
        "aaa.radius_groups.source_interface_* aaa.authentication.logins aaa.authentication.enable_* "
        "aaa.authorization.execs aaa.authorization.commands aaa.authorization.con* aaa.authentication.attempts_login "
        "aaa.common_criteria_policies"
    ),
}

GUARDS: Final = (
    "*.shutdown *.maximum_prefix *.prefix_suppression *.track_id *.ttl_security_hops interface.ipv4.access_group_* "
    "interface.ipv6.traffic_filter_* interface.ipv4.verify_source interface.ipv4.verify_unicast_source_reachable_via "
    "interface.switchport.protected interface.spanning_tree.bpdufilter "
    "routing.*.passive_interface* vlan.filters vtp.pruning dot1x.system_auth_control "
    "arp.inspection_vlan system.control_plane_service_policy_input"
)
"""They only stop traffic. So a new one is a replacement, and its removal is harmless."""

REPLACEMENTS: Final = {
    "A filter": (
        "routing.*route_map routing.*route_maps routing.*.prefix_lists routing.*.filter_lists routing.*.distribute_list* "
        "routing.*.stub* routing.*.nssa* routing.*.summary_only routing.*.advertise routing.*.auto_summary "
        "*.summary_addresses *vrfs*.??port_map route_maps.entries.match interface.ipv4.policy_route_map "
        "interface.zone_member_security interface.crypto_map interface.power_inline.mode *.private_vlan_* "
        "interface.network_access_control.*_port_control interface.network_access_control.access_session_closed"
    ),
    "A password": (
        "*.password *.authentication_key* *.authentication_text *.authentication_md5 *.authentication_hmac_* "
        "*.ao_keychain *.domain_password interface.ip_nhrp_authentication interface.tunnel_key interface.tunnel_protection_*"
    ),
    "A default that neighbors rely on": (
        "interface.duplex interface.hsrp.version interface.*vrf_forwarding interface.eigrp.hello_interval "
        "interface.encapsulation_* interface.tunnel_mode_* interface.tunnel_vrf routing.*.hello_interval "
        "routing.bgp*.local_as routing.bgp*.update_source_* routing.bgp*.router_id* "
        "route_maps.entries.set.*next_hop* spanning_tree.mst_* vlan.dot1q_tag_native vtp.version"
    ),
}
"""A new one of these takes something away from what was there, and so does its removal."""

COMPUTED_IN_BGP: Final = (
    "routing.bgp*.networks routing.bgp*.redistribute routing.bgp*.aggregate_addresses routing.bgp*.ip "
    "routing.bgp*.remote_as routing.bgp*.peer_group routing.bgp*.peer_groups.name routing.bgp*.shutdown "
    "routing.bgp*.activate routing.bgp*.update_source_* routing.bgp*.ebgp_multihop* routing.bgp*.route_maps "
    "routing.bgp*.prefix_lists routing.bgp*.next_hop_self routing.bgp*.route_reflector_client "
    "routing.bgp*.default_originate prefix_lists route_maps.entries.operation route_maps.entries.match.ipv4_address_*"
)
"""An edit of these is cleared if all routes stay."""

ON_BY_DEFAULT: Final = (
    "system.ip_routing cdp.run interface.negotiation_auto routing.bgp.default_ipv4_unicast routing.bgp*.activate"
)
"""To write `false` removes one of these."""

FILTER_LISTS: Final = "access_lists route_maps prefix_lists ipv6_prefix_lists community_lists vlan.access_maps"
DEFINITIONS: Final = (
    f"{FILTER_LISTS} object_groups_* key_chains policy vrfs ip_vrfs nat.pools crypto.maps crypto.ipsec_* "
    "crypto.ikev2.keyrings crypto.ikev2.pro* zone_security service_templates system.track_objects system.ip_sla "
    "aaa.radius.servers aaa.radius_groups routing.bgp*.peer_groups routing.bgp.*template* ipv6_dhcp_pools"
)
"""Named objects. One is in use only if a setting in use names it."""

ALL_HARMLESS: Final = " ".join(HARMLESS.values())
ALL_MODELLED: Final = " ".join(MODELLED.values())
ALL_REPLACEMENTS: Final = " ".join((GUARDS, *REPLACEMENTS.values()))


@cache
def has_key(keys: str, key: str) -> bool:
    """Return True if a key is one of the `keys` of a table, or is below one."""
    return _compile_keys(keys).match(f"{key}.") is not None


@cache
def _compile_keys(keys: str) -> re.Pattern[str]:
    return re.compile("|".join(translate(f"{key}.*") for key in keys.split()))
