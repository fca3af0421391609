"""The keys whose edit gets no line of "not judged". Every other key gets one, also a key that is new to the data.

A key is dotted, and includes all below it. `*` stands for any text, and `interface` for each interface and template.
"""

from typing import Final

HARMLESS: Final = {
    "Names and notes": "*.description *.remark *.remarks *.macro_description system.hostname banner vlan.vlans.name",
    "Logging and monitoring": (
        "logging snmp_server flow mdt_subscriptions device_sensor *.log *.log_* *.logging *.logging_* *.snmp_trap_* "
        "*.flow_monitors *.load_interval *.nbar_protocol_discovery aaa.accounting arp.inspection_log_* system.archive "
        "system.call_home_* system.epm_logging system.login_on_* system.mac_address_table_notification_* "
        "system.memory_free_* system.temperature_* system.transceiver_*"
    ),
    "Time and the switch's own lookups": (
        "clock ntp interface.ntp_* system.ip_domain_* system.ip_hosts system.ip_name_servers*"
    ),
    "Services of the switch itself": (
        "service system.diagnostic_* system.exec_aliases system.file_prompt system.ftp system.ip_ftp_* "
        "system.sftp system.tftp_* system.http system.ip_scp_* system.ip_tcp_* system.ip_bootp_server "
        "system.ip_source_route system.ip_icmp_* system.security_passwords_* interface.mop_* interface.ipv4.redirects "
        "interface.ipv4.unreachables"
    ),
    "Recovery of ports": "errdisable.recovery_* interface.switchport.port_security_aging_*",
    "The choice among working paths": (
        "interface.bandwidth interface.delay interface.ospf.cost interface.spanning_tree.cost "
        "interface.spanning_tree.port_priority interface.hsrp.groups.preempt* interface.vrrp_v?.preempt* "
        "system.port_channel_load_balance"
    ),
    "Timers that no neighbor depends on": "dhcp_pools.lease_* dhcp.snooping_database_* *.timeout *.retransmit *.deadtime",
    "The display of the console": "line.*.number line.*.length line.*.width line.*.history_size line.*.exec_prompt_timestamp",
    "Other": "dhcp_pools.domain_name",
}

JUDGED: Final = {
    "Ports and links": (
        "interface.type interface.id interface.name interface.managed interface.shutdown interface.speed interface.mtu "
        "interface.ip_mtu interface.min_links interface.port_channel_* interface.source_templates "
        "interface.encapsulation_* interface.switchport.enable interface.switchport.mode interface.switchport.host "
        "interface.switchport.nonegotiate interface.switchport.access_vlan interface.switchport.voice_vlan interface.switchport.trunk_allowed_* "
        "interface.switchport.trunk_native_vlan_id interface.switchport.trunk_encapsulation "
        "interface.switchport.port_security interface.switchport.port_security_violation_* monitor_sessions"
    ),
    "VLANs and the spanning tree": (
        "vlan.vlans.id vlan.vlans.shutdown vlan.dot1q_tag_native vtp.mode* vtp.domain spanning_tree.mode "
        "spanning_tree.vlans spanning_tree.mst_priorities spanning_tree.extend_system_id spanning_tree.portfast_default "
        "spanning_tree.portfast_bpduguard_default interface.spanning_tree.portfast* interface.spanning_tree.bpdu* "
        "interface.spanning_tree.guard"
    ),
    "Addresses and routes": (
        "system.ip_routing system.ip_default_gateway interface.vrf_forwarding interface.ipv4.vrf_forwarding "
        "interface.ipv4.address* interface.ipv4.secondary_addresses interface.hsrp.groups.group_id "
        "interface.vrrp_v?.group_id interface.ospf.process_ids interface.ospf.*_interval interface.ospf.network_type "
        "interface.ospf.priority interface.ospf.mtu_ignore interface.ospf.authentication_* "
        "interface.eigrp.autonomous_system interface.hsrp.groups.priority interface.vrrp_v?.priority"
    ),
    "DHCP and ARP inspection": (
        "dhcp.snooping dhcp.snooping_vlans dhcp.snooping_information_option* dhcp.relay_information_trust_all "
        "dhcp.excluded_addresses dhcp_pools.name dhcp_pools.network_* dhcp_pools.default_routers arp.inspection_vlan "
        "interface.ipv4.*_trust"
    ),
    "Access lists": "object_groups_network object_groups_service interface.ipv4.access_group_*",
    "Logins": (
        "line.vtys system.ssh system.enable_* aaa.new_model aaa.usernames aaa.session_id aaa.local_authentication_max_* "
        "aaa.authentication.logins aaa.authentication.enable_* aaa.authorization.execs aaa.authorization.commands "
        "aaa.authorization.config_commands"
    ),
}
