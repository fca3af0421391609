vtp:
  domain: {$line: "vtp domain | {.}", $undo: ""}
  version: {$line: "vtp version | {.}", $undo: ""}
  mode: vtp mode | {.} [{mode_instance}]
  password: vtp password | {.} {password_hidden?hidden} {password_secret?secret}
  pruning: vtp pruning

udld:
  $flags: [udld, aggressive, enable]
  message_time: udld message time | {.}

cdp:
  run: ~cdp run
  timer: cdp timer | {.}
  holdtime: cdp holdtime | {.}

lldp:
  run: lldp run
  timer: lldp timer | {.}
  holdtime: lldp holdtime | {.}

dhcp:
  excluded_addresses: {$command: "ip dhcp excluded-address [vrf {vrf}] {from} [{to}]"}
  snooping: ip dhcp snooping
  snooping_vlans: {$line: "ip dhcp snooping vlan | {.}", $undo: "no ip dhcp snooping vlan {.}", $delta: [ip dhcp snooping vlan, no ip dhcp snooping vlan]}
  snooping_information_option: ~ip dhcp snooping information option
  relay_information_trust_all: ip dhcp relay information trust-all
  relay_information_option_default: ip dhcp relay information option
  relay_information_option_vpn: ip dhcp relay information option vpn
  compatibility_suboption_link_selection: ip dhcp compatibility suboption link-selection | {.}
  compatibility_suboption_server_override: ip dhcp compatibility suboption server-override | {.}

dhcp_pools:
  $mode: ip dhcp pool {name}
  vrf: vrf | {.}
  network_number: network | {.} [{network_mask}]
  default_routers: default-router | {.}
  dns_servers: dns-server | {.}
  domain_name: domain-name | {.}
  lease_days: lease | {.} [{lease_hours} [{lease_minutes}]]

spanning_tree:
  $flags: [spanning-tree, logging, loopguard default, portfast default, portfast bpduguard default, portfast bpdufilter default, backbonefast, uplinkfast]
  mode: spanning-tree mode | {.}
  extend_system_id: {$line: spanning-tree extend system-id, $undo: ""}
  etherchannel_guard_misconfig: ~spanning-tree etherchannel guard misconfig
  pathcost_method: spanning-tree pathcost method | {.}
  mst_instances: {$within: spanning-tree mst configuration, vlans: "instance {id} || vlan {.}"}
  mst_priorities: {priority: "spanning-tree mst {instances} priority | {.}"}
  vlans: {priority: "spanning-tree vlan [{id}][{vlans}] priority | {.}"}

vlan:
  internal_allocation_policy: vlan internal allocation policy | {.}
  dot1q_tag_native: vlan dot1q tag native
  vlans:
    - $mode: vlan {id}
      $permanent: id=1|1002|1003|1004|1005
      name: name | {.}
      shutdown: shutdown
      remote_span: remote-span
      private_vlan_primary: private-vlan primary
      private_vlan_community: private-vlan community
      private_vlan_isolated: private-vlan isolated
      private_vlan_association: private-vlan association | {.}
    - $within: vlan configuration {id}
      vni: member vni {.}
      evpn_instance: member evpn-instance {.} [vni {evpn_instance_vni}] {evpn_instance_protected?protected}
  access_maps:
    $mode: vlan access-map {name} {sequence}
    match_ipv4_addresses: match ip address {.}
    match_ipv6_addresses: match ipv6 address {.}
    action: action | {.}
  filters: {vlan_lists: {$line: "vlan filter {name} vlan-list {.}", $each: true}}
  groups: {vlan_lists: {$line: "vlan group {name} vlan-list {.}", $each: true}}

evpn:
  $within: l2vpn evpn
  replication_type: replication-type | {.}
  router_id_interface_id: router-id | {router_id_interface_type}{.}
  default_gateway_advertise: default-gateway advertise
  logging_peer_state: logging peer state
  route_target_auto_vni: route-target auto vni
  mac_duplication_limit: mac duplication | limit {.} time {mac_duplication_time}
  ip_duplication_limit: ip duplication | limit {.} time {ip_duplication_time}
  instances:
    vlan_based:
      $mode: l2vpn evpn instance {^number} vlan-based
      $top: true
      encapsulation: encapsulation | {.}
      replication_type: replication-type | {.}
      rd: rd {.}
      route_target_exports: {$line: "route-target export {.}", $each: true}
      route_target_imports: {$line: "route-target import {.}", $each: true}
