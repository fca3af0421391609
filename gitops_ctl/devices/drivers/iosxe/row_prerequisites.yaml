# What Cisco's `must`, `when`, `mandatory` and references need beside a row; see docs/develop/conformance.md.
#
#   REGEX FOR THE UPSTREAM KEY[ REGEX FOR THE YANG PATH]: {KEY: VALUE, ...}
#
# Every matching entry applies; a later one wins. `.key` is a sibling of the row and `..key` a sibling of its parent.
# Generated names are `sample` and generated numbers are 10, where the type allows it. $NODE is the row's YANG node.

.* .*[vV]rf.*: &vrf
  {vrfs.name: sample, vrfs.address_family_ipv4.enable: true, vrfs.address_family_ipv6.enable: true}
.*vrf.*: *vrf

aaa.(accounting.commands.groups|authorization.commands.methods): {aaa.tacacs_groups.name: sample}
aaa.radius.attributes.access_request_include: {.number: 25}
aaa.radius.attributes.attribute_31_parameters.*: {aaa.radius.attributes.number: 31}
aaa.radius.attributes.attribute_31_parameters.id_send_\w+: {.calling_station_id: send}

access_lists.\w+.entries.prefix_mask: {.prefix: 192.0.2.0}
access_lists.extended.entries.\w+.prefix(_mask)?: {.prefix: 192.0.2.0, .prefix_mask: 0.0.0.255}
access_lists.extended.entries.\w+.\w*port.*: {..protocol: tcp}
access_lists.extended.entries.service_object_group: {object_groups_service.name: sample}
access_lists.extended.entries.\w+.object_group: {object_groups_network.name: sample}
access_lists.\w+.entries.\w+.fqdn_group: {object_groups_fqdn.name: sample}
access_lists.ipv6.entries.\w+.\w*port.*: {..protocol: tcp}
access_lists.as_path: {.as_path.entries.action: permit, .as_path.entries.regex: sample}

bfd.\w+.interval_milliseconds_min_\w+: {.interval_milliseconds_min_tx: 100, .interval_milliseconds_min_rx: 100}
bfd.\w+.(interval_microseconds_min_\w+|\$also): {.interval_microseconds_min_tx: 5000, .interval_microseconds_min_rx: 5000}
bfd.multi_hop_templates.interval_microseconds_\w+: {.interval_microseconds: true}
bfd.ipv4_maps.*: {bfd.ipv4_maps.template: sample, bfd.multi_hop_templates.name: sample}
bfd.ipv6_maps.*: {bfd.ipv6_maps.template: sample, bfd.multi_hop_templates.name: sample}

cdp.filter_tlv: {.tlv_lists.name: sample}
community_lists.expanded: {.expanded.entries.action: permit, .expanded.entries.regex: sample}

crypto.ipsec_profiles.set_transform_set: {crypto.ipsec_transform_sets.name: sample, crypto.ipsec_transform_sets.esp: esp-aes}
crypto.(ipsec_profiles|maps).set_ikev2_profile: {crypto.ikev2.profiles.name: sample}
crypto.ipsec_transform_sets.(?!ah_)\w+: {.esp: esp-aes}
crypto.ikev2.profiles.dpd_\w+: {.dpd_interval: 10, .dpd_retry: 10, .dpd_query: periodic}
crypto.ikev2.profiles.keyring_local: {..keyrings.name: sample}
crypto.ikev2.policies.proposals:
  {..proposals.name: sample, ..proposals.encryption: aes_cbc_256, ..proposals.integrity: sha256, ..proposals.group: 19}

cts.role_based_permissions_default_acl_name:
  access_lists.role_based: [{name: sample, entries: [{sequence: 10, action: permit, protocol: ip}]}]
cts.sxp_listener_hold_max_time: {.sxp_listener_hold_min_time: 5}
cts.sxp_connection_peers_ipv4.max_time: {.connection_mode: local, .option: listener}

dhcp_pools.host_mask: {.host_number: 192.0.2.1}
eem.applets.event.cli.skip: {.sync: "no"}
evpn.instances.vlan_based.re_originate_route_type5: {.encapsulation: vxlan}

interfaces.ethernets.subinterfaces.*: {interfaces.ethernets.subinterfaces.id: "10.10"}
interfaces.port_channels.subinterfaces.*: {interfaces.port_channels.subinterfaces.id: "10.10"}
interfaces.ethernets.port_channel_\w+: {.port_channel_id: 10, ..port_channels.id: 10}
.*service_policy_(input|output): &policy_map {policy.policy_maps.name: sample}
interfaces.*.zone_member_security: {zone_security.zones.name: sample}
interfaces.*.flow_monitors: {flow.monitors.name: sample}
interfaces.*.bfd.(interval\w*|echo): {.interval: 100, .interval_min_rx: 100, .interval_multiplier: 3}
interfaces.*.ospf.process_ids.*: {routing.ospf_processes.id: 10}
interfaces.*.isis.area_tag:
  {routing.isis_processes.area_tag: sample, ..ipv4.address: 192.0.2.1, ..ipv4.address_mask: 255.255.255.0}
interfaces.\w+.subinterfaces.(ipv4.address|isis.area_tag): {..encapsulation_dot1q_vlan_id: 10}
interfaces.*.isis.ipv4_metric_levels: {.ipv4_metric_levels.value: 10}
interfaces.*.device_tracking_attached_policies: {device_tracking.policies.name: sample}
interfaces.\w+.switchport.trunk_allowed_vlans.add .*/vlan-v2/.*: {.none: true}
interfaces.*.ipv4.secondary_addresses:
  {.secondary_addresses.address_mask: 255.255.255.0, .address: 198.51.100.1, .address_mask: 255.255.255.0}
interfaces.*.ipv4.secondary_addresses.[$\w]+:
  {.address_mask: 255.255.255.0, ..address: 198.51.100.1, ..address_mask: 255.255.255.0}
interfaces.ethernets.subinterfaces.ipv4.secondary_addresses.*:
  {interfaces.ethernets.subinterfaces.encapsulation_dot1q_vlan_id: 10}
interfaces.port_channels.subinterfaces.ipv4.secondary_addresses.*:
  {interfaces.port_channels.subinterfaces.encapsulation_dot1q_vlan_id: 10}
interfaces.*.port_security_maximum_vlan_\w+: {.mode: access, .voice_vlan: 20}
interfaces.*.eigrp.\w+.*: {routing.eigrp_processes.autonomous_system: 10}
interfaces.*.ipv6.ospf_\w+: {.ospf_process_id: 10, routing.ospfv3_processes.process_id: 10}
interfaces.*.ospfv3.process_ids.\w+:
  routing.ospfv3_processes.process_id: 10
  routing.ospfv3_processes.address_family_ipv4.router_id: 192.0.2.1
  routing.ospfv3_processes.address_family_ipv6.router_id: 192.0.2.1
interfaces.*.vrrp_v3.tracks: {.tracks.decrement: 10}
interfaces.*.spanning_tree.(vlans.)?port_priority: {.port_priority: 16}
interfaces.nves.vnis.\w+: {..host_reachability_protocol_bgp: true}

ipv6_dhcp_pools.\w+.preferred_lifetime: {.valid_lifetime: 1000, .preferred_lifetime: 100}
ipv6_dhcp_pools.prefix_delegation_pool_preferred_lifetime:
  {.prefix_delegation_pool_valid_lifetime: 1000, .prefix_delegation_pool_preferred_lifetime: 100}
ipv6_dhcp_pools.information_refresh_(hours|minutes): {.information_refresh_days: 10, .information_refresh_hours: 10}

key_chains.keys.(\w+_tcp|send_id|recv_id|include_tcp_options|accept_ao_mismatch): {..tcp: true}
key_chains.keys.\w*macsec\w*: {..macsec: true}
key_chains.keys.accept_lifetime_(start_year|duration|infinite|end_time):
  {.accept_lifetime_start_time: "10:00:00", .accept_lifetime_start_year: 2030}
key_chains.keys.accept_lifetime_start_year: {.accept_lifetime_infinite: true}
key_chains.keys.send_lifetime_(start_year|duration|infinite|end_time):
  {.send_lifetime_start_time: "10:00:00", .send_lifetime_start_year: 2030}
key_chains.keys.send_lifetime_start_year: {.send_lifetime_infinite: true}
key_chains.keys.macsec_lifetime_(start_year|duration|infinite|end_time):
  {.macsec_lifetime_start_time: "10:00:00", .macsec_lifetime_start_year: 2030}
key_chains.keys.macsec_lifetime_start_year: {.macsec_lifetime_infinite: true}

l2_vfi.vpn_id: {.mode: manual}
license.accept_(agreement|end|user): {.accept_agreement: true, .accept_end: true, .accept_user: true}
line.vtys.access_classes.*: {line.vtys.access_classes.access_list: sample}
line.\w+.accounting_commands: {.accounting_commands.list_name: sample}
line.\w+.authorization_commands: {.authorization_commands.list_name: sample}
logging.source_interfaces_vrf: {.source_interfaces_vrf.interface_type: Loopback, .source_interfaces_vrf.interface_id: 10}
msdp.passwords.*: {msdp.peers.host: sample, msdp.passwords.password: sample}
msdp.vrfs.passwords.*: {msdp.vrfs.peers.host: sample, msdp.vrfs.passwords.password: sample}
nat.inside_source_interfaces.interfaces.*: &loopback {interfaces.loopbacks.id: 10}
nat.inside_source_static_ports.interface_id: {.interface_id: 10}
nat.pools.end_address: {.start_address: 192.0.2.1}
nat.\w+.reversible: {.route_map: sample}
pim.*bsr_candidate_(priority|accept_rp_candidate): {.bsr_candidate_mask: 10, .bsr_candidate_priority: 10}

mpls.label_range_max: {.label_range_min: 16}
mpls.ldp_router_id_force: {.ldp_router_id_interface_type: Loopback, .ldp_router_id_interface_id: 1}

policy.class_maps.*: {policy.class_maps.prematch: match-all}
policy.policy_maps.classes.(action|log|parameter_map): {.type: inspect, ..type: inspect}
policy.policy_maps.classes.log: {.action: drop}
policy.policy_maps.classes.parameter_map: {.action: inspect, policy.parameter_maps.name: sample}
policy.policy_maps.classes.actions.bandwidth_remaining_percent: {.bandwidth_remaining_option: percent}
policy.policy_maps.classes.actions.bandwidth_remaining_ratio: {.bandwidth_remaining_option: ratio}
policy.policy_maps.classes.actions.priority_\w+: {.type: priority}
policy.policy_maps.classes.actions.queue_limit\w*: {.type: queue-limit}
policy.policy_maps.classes.actions.queue_buffers_\w+: {.type: queue-buffers}
policy.policy_maps.classes.actions.fair_queue_\w+: {.type: fair-queue}
policy.policy_maps.classes.actions.shape_\w+: {.type: shape}
policy.policy_maps.classes.actions.police_\w+: {.type: police}
policy.policy_maps.classes.actions.set_\w+: {.type: set}
policy.policy_maps.classes.actions.shape_average_bits_per_interval_excess: {.shape_average_bits_per_interval_sustained: 1000}
policy.policy_maps.classes.actions.police_be: {.police_bc: 1000}
policy.policy_maps.classes.actions.police_pir_be: {.police_pir: 8000}
policy.policy_maps.events.classes.class: {.class: always}

route_maps.entries.match.community_list_exact_match: {.community_lists: sample}
route_maps.entries.set.metric_(delay|loading|mtu|reliability):
  {.metric_value: 10, .metric_delay: 10, .metric_loading: 10, .metric_mtu: 10, .metric_reliability: 10}

routing.static_routes.next_hops.*: *loopback
routing.bgp.*.update_source_interface_id: {.update_source_interface_id: 10}
(routing.bgp.*.update_source_|nat.*_ports.)interface_id .*/\w*(Ethernet|GigE): {interfaces.ethernets.type: $NODE, interfaces.ethernets.id: 10}
(routing.bgp.*.update_source_|nat.*_ports.)interface_id .*/BDI: {interfaces.bdis.id: 10}
(routing.bgp.*.update_source_|nat.*_ports.)interface_id .*/Loopback: *loopback
(routing.bgp.*.update_source_|nat.*_ports.)interface_id .*/Port-channel: {interfaces.port_channels.id: 10}
(routing.bgp.*.update_source_|nat.*_ports.)interface_id .*/Tunnel: {interfaces.tunnels.name: 10}
(routing.bgp.*.update_source_|nat.*_ports.)interface_id .*/Vlan: {interfaces.vlans.id: 10}
routing.bgp.peer_session_templates.inherit_peer_session: {.inherit_peer_session: other}
routing.bgp.neighbors.inherit_peer_session: {..peer_session_templates.template_name: sample}
routing.bgp.*.inherit_peer_policy: {routing.bgp.template_peer_policies.name: sample}
routing.bgp.*.ao_\w+: {.ao_keychain: sample}
routing.bgp.address_family.*.route_maps: {.route_maps.name: sample}
routing.bgp.address_family.ipv6_unicast.neighbors.route_maps: {.route_maps.route_map_name: sample}
routing.bgp.template_peer_policies.route_maps: {.route_maps.route_map_name: sample}
routing.bgp.*(neighbors|peer_groups).cluster_id: {.remote_as: 10, routing.bgp.as_number: 10}
routing.bgp.*.local_as\w*: {.remote_as: 20, .local_as: 30, .local_as_no_prepend: true, .local_as_replace_as: true}
routing.bgp.*.password_type: {.password: sample}
routing.bgp.*.timers_\w+: {.timers_keepalive: 10, .timers_holdtime: 30}
routing.bgp.*.distance_bgp_\w+: {.distance_bgp_external: 10, .distance_bgp_internal: 10, .distance_bgp_local: 10}
routing.bgp.bmp_servers.(address|port_number|activate): {.address: 192.0.2.1, .port_number: 10}
routing.eigrp_processes.*: {routing.eigrp_processes.autonomous_system: 10}
routing.eigrp_processes.vrfs.*: {routing.eigrp_processes.vrfs.autonomous_system: 20}
routing.ipv6_eigrp_processes.*: {routing.ipv6_eigrp_processes.autonomous_system: 10}
routing.*.stub.leak_map: {.connected: true}
routing.isis_processes.passive_interfaces.*: *loopback
routing.isis_processes.nsf_\w+: {.nets.tag: 49.0001.1920.0000.2001.00}
routing.ospf_processes.timers_throttle_\w+.\w+: {.delay: 10, .min_delay: 100, .max_delay: 1000}
routing.ipv6_static_routes.next_hops.*: *loopback
routing.bgp.*.prefix_lists: {.prefix_lists.name: sample}
routing.bgp.*.maximum_prefix_\w+: {.maximum_prefix: 10}
routing.ospf_processes.areas.filter_lists: {.filter_lists.prefix_list: sample}
routing.bgp.*.filter_lists: {.filter_lists.number: 10}
routing.bgp.(neighbors.peer_group|address_family.*.peer_groups.*): {routing.bgp.peer_groups.name: sample}
routing.ospf_processes.passive_interface_default:
  {.passive_interfaces: [{interface_type: Loopback, interface_id: 10}]}

snmp_server.users.v3_authentication.*: {snmp_server.users.v3_authentication.password: sample}
snmp_server.users.v3_authentication.privacy.aes.*:
  snmp_server.users.v3_authentication.privacy.aes.algorithm: 128
  snmp_server.users.v3_authentication.privacy.aes.password: sample
snmp_server.users.v3_authentication.privacy.des..*: {snmp_server.users.v3_authentication.privacy.des.password: sample}
snmp_server.users.v3_authentication.privacy.des3.*: {snmp_server.users.v3_authentication.privacy.des3.password: sample}
spanning_tree.mst_priorities.priority: {.priority: 4096}
spanning_tree.vlans.*: {spanning_tree.vlans.priority: 4096}

system.http.authentication_aaa_command_authorizations: {.authentication_aaa_command_authorizations.name: sample}
system.table_maps.mappings: {.mappings.to: 10}
system.archive.log_config_hidekeys: {.log_config_logging_enable: true}
system.track_objects.ip_vrf: {.ip_route_prefix: 192.0.2.0, .ip_route_mask: 255.255.255.0}
system.track_objects.objects.negate: {..list_boolean: and}
system.track_objects.interface_routing: {.interface_protocol: ip}
system.ip_sla.entries.icmp_echo_(source_\w+|vrf|threshold|timeout|frequency): {.icmp_echo_destination: 192.0.2.1}
system.ip_sla.schedules.*: {system.ip_sla.entries.number: 10}
(templates|interfaces.ethernets).service_policy_type_control_subscriber:
  {<<: *policy_map, policy.policy_maps.type: control, policy.policy_maps.subscriber: true}

vlan.vlans.evpn_instance_(vni|protected):
  {.evpn_instance: 10, .evpn_instance_vni: 10000, evpn.instances.number: 10, evpn.instances.vlan_based.encapsulation: vxlan}
vlan.vlans.evpn_instance_profile\w*: {.evpn_instance_profile: sample, evpn_profile.profiles.name: sample}
vlan.groups: {.groups.vlan_lists: 10}
vrfs.\w+.export_map: {..route_distinguisher: "65000:1"}
(ip_)?vrfs.\w+_route_targets: {.route_distinguisher: "65000:1"}
vrfs.*.auto_discovery_vxlan_inter_as: {.auto_discovery_vxlan: true}
vrfs.*.auto_discovery_interworking_vxlan_pim_inter_as: {.auto_discovery_interworking_vxlan_pim: true}
zone_pair_security.*: {zone_pair_security.source: sample, zone_pair_security.destination: self, zone_security.zones.name: sample}
zone_pair_security.service_policy_type_inspect: {<<: *policy_map, policy.policy_maps.type: inspect}
