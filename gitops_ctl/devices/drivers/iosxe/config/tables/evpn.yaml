$at: l2vpn/evpn_cont
replication_type: evpn/replication-type/{.:ingress|static|p2mp|mp2mp}
router_id_interface_id: evpn/router-id/interface/{router_id_interface_type:@interface}
mac_duplication_limit: evpn/mac/duplication/limit
mac_duplication_time: evpn/mac/duplication/time
ip_duplication_limit: evpn/ip/duplication/limit
ip_duplication_time: evpn/ip/duplication/time
default_gateway_advertise: evpn/default-gateway/advertise
logging_peer_state: evpn/logging/peer/state
route_target_auto_vni: evpn/route-target/auto/vni
anycast_gateway_mac_auto: evpn/anycast-gateway/mac/auto
multicast_advertise: evpn/multicast/advertise
instances:
  $list: evpn-instance/evpn/instance/instance[evpn-instance-num={number}]
  vlan_based:
    $at: vlan-based
    replication_type: replication-type/{.:ingress|static|p2mp|mp2mp}
    default_gateway_advertise: {$to: default-gateway/advertise, $value: "{.:true=enable|false=disable}"}
    encapsulation: encapsulation
    auto_route_target: auto-route-target_cont/auto-route-target-boolean
    rd: rd/rd-value
    ip_local_learning_disable: ip/local-learning/disable
    ip_local_learning_enable: ip/local-learning/enable
    re_originate_route_type5: re-originate/route-type5
    route_target_imports: {$items: "route-target-v2/import[rt-value={.}]"}
    route_target_exports: {$items: "route-target-v2/export[rt-value={.}]"}
    multicast_advertise: multicast/advertise
    auto_route_target_legacy: {$unsupported: write auto_route_target}
    route_target_legacy: &single_target {$unsupported: write route_target_imports and route_target_exports}
    route_target_both_legacy: *single_target
    route_target_export_legacy: *single_target
    route_target_import_legacy: *single_target
ethernet_segments:
  $list: evpn-ethernet-segment/evpn/ethernet-segment[es-value={es_value}]
  df_election_wait_time: df-election/wait-time
  redundancy: redundancy/{.:all-active|single-active}
  # Nine dotted octets are an identifier of type 0; anything else is the system MAC address of type 3.
  identifier:
    - $to: identifier/type[identifier-type=0]/hex-string
      $when: .~^([^.]*\.){8}[^.]*$
    - $to: identifier/type[identifier-type=3]/system-mac
      $when: .!~^([^.]*\.){8}[^.]*$
      $convert: dotted_mac
flooding_suppression_address_resolution_disable: {$unsupported: true}
