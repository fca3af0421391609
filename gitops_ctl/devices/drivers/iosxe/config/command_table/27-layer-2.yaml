vtp:
  file: vtp file | {.}
  interface_id: vtp interface | {interface_type}{.} {interface_only?only}

cdp:
  tlv_lists: {$mode: "cdp tlv-list {name}", $flags: ["", version, vtp-mgmt-domain, cos, duplex, trust]}
  filter_tlv: cdp filter-tlv-list | {.}

evpn:
  - $within: l2vpn evpn
    $flags: ["", anycast-gateway mac auto, multicast advertise]
  - instances:
      vlan_based:
        $mode: l2vpn evpn instance {^number} vlan-based
        auto_route_target: ~auto-route-target
        default_gateway_advertise: default-gateway advertise | {.:true=enable,false=disable}
        ip_local_learning_enable: ip local-learning | enable
        ip_local_learning_disable: ip local-learning | disable
        multicast_advertise: multicast advertise | {.}
        re_originate_route_type5: re-originate route-type5
    ethernet_segments:
      $mode: l2vpn evpn ethernet-segment {es_value}
      redundancy: redundancy | {.}
      df_election_wait_time: df-election wait-time | {.}
