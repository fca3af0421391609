$blocks:
  missing: &missing {$unsupported: the YANG model has no such setting on this type of interface}

  ipv4: &ipv4
    $at: ip
    address: address/primary/address
    address_mask: address/primary/mask
    address_dhcp: address/dhcp
    unnumbered_interface_type: {$to: unnumbered, $value: "{.}{unnumbered_interface_id}"}
    proxy_arp: proxy-arp
    local_proxy_arp: local-proxy-arp
    redirects: redirects
    unreachables: unreachables
    access_group_in: [access-group/in/acl/acl-name, {$to: access-group/in/acl/in, $value: true}]
    access_group_out: [access-group/out/acl/acl-name, {$to: access-group/out/acl/out, $value: true}]
    helper_addresses:
      $list: helper-address[address={address}]
      global: global
      vrf: vrf
    dhcp_relay_source_interface_type: {$to: dhcp/relay/source-interface, $value: "{.}{dhcp_relay_source_interface_id}"}
    dhcp_relay_information_option_vpn_id: dhcp/relay/information/option/vpn-id
    dhcp_snooping_trust: dhcp/snooping/trust
    arp_inspection_trust: arp/inspection/trust
    arp_inspection_limit_rate: arp/inspection/limit/rate
    flow_monitors: {$list: "flow/monitor-new[name={name}][direction={direction}]"}
    verify_unicast_source_reachable_via: verify/unicast/source/reachable-via
    verify_unicast_source_allow_self_ping: verify/unicast/source/allow-self-ping
    verify_unicast_source_allow_default: verify/unicast/source/allow-default
    nat_inside: nat/inside
    nat_outside: nat/outside

  ipv6: &ipv6
    $at: ipv6
    enable: enable
    addresses:
      $list: address/prefix-list[prefix={prefix}]
      eui_64: eui-64
      eui64: eui-64  # module 0.1.0
    link_local_addresses: {$items: "address/link-local-address[address={.}]/link-local"}
    address_autoconfig_default: address/autoconfig/default
    address_dhcp: address/dhcp
    mtu: mtu
    nd_ra_suppress_all: nd/ra/suppress/all
    flow_monitors: {$list: "flow/monitor-new[name={name}][direction={direction}]"}
    pim:
      pim: pim-conf/pim
      bfd: pim-container/bfd
      bsr_border: pim-container/bsr/border
      dr_priority: pim-container/dr-priority

  # What every interface with an IP stack has.
  routed: &routed
    description: description
    shutdown: shutdown
    vrf_forwarding: vrf/forwarding
    mtu: mtu
    ip_mtu: ip/mtu
    bandwidth: bandwidth/kilobits
    arp_timeout: arp/timeout
    load_interval: load-interval
    snmp_trap_link_status: snmp/trap/link-status
    logging_event_link_status: logging/event/link-status-enable
    service_policy_input: service-policy/input
    service_policy_output: service-policy/output
    zone_member_security: zone-member/security
    ipv4: *ipv4
    ipv6: *ipv6
    igmp:
      version: ip/igmp/version
    mpls:
      ip: mpls/ip
      mtu: mpls/mtu
    bfd:
      $at: bfd
      enable: enable
      template: template
      local_address: local-address
      interval: interval-interface/msecs
      interval_min_rx: interval-interface/min_rx
      interval_multiplier: interval-interface/multiplier
      echo: echo
    ospf:
      $at: ip/router-ospf/ospf
      network_type: network/{.:broadcast|non-broadcast|point-to-multipoint|point-to-point}
      cost: cost
      priority: priority
      dead_interval: dead-interval
      hello_interval: hello-interval
      mtu_ignore: mtu-ignore
      ttl_security_hops: ttl-security/hops
      authentication_key_chain: authentication/key-chain
      authentication_message_digest: authentication/message-digest
      authentication_null: authentication/null
      message_digest_keys:
        $list: message-digest-key[id={id}]
        md5_auth_key: {$to: md5/auth-key, $secret: true}
        md5_auth_type: {$to: md5/auth-type, $writeonly: true}
      multi_area_ids: {$items: "multi-area/multi-area-id[area-id={.}]"}
      process_ids:
        $list: process-id[id={id}]
        areas: {$items: "area[area-id={.}]"}
    ospfv3:
      $at: ospfv3
      network_type: network-type/{.:broadcast|non-broadcast|point-to-multipoint|point-to-point}
      cost: cost-config/value
      priority: priority
      dead_interval: dead-interval
      hello_interval: hello-interval
      mtu_ignore: mtu-ignore
      bfd: bfd
    isis: &isis
      area_tag: ip/router/isis/tag
      network_point_to_point: isis/network/point-to-point
      ipv4_metric_levels:
        $list: isis/metric/metric-list[levels={level}]
        value: value
    pim:
      $at: ip/pim
      passive: pim-mode-choice-cfg/passive
      dense_mode: pim-mode-choice-cfg/dense-mode
      sparse_mode: pim-mode-choice-cfg/sparse-mode
      sparse_dense_mode: pim-mode-choice-cfg/sparse-dense-mode
      bfd: bfd
      border: border
      bsr_border: bsr-border
      dr_priority: dr-priority

  vrrp: &vrrp
    vrrp_v2:
      $list: vrrp/vrrp-group-v2[group-id={group_id}]
      description: description
      shutdown: shutdown
      priority: priority
      ip_primary_address: ip/primary/address
      ip_secondary_addresses: {$items: "ip/secondary[address={.}]/secondary"}
      preempt: preempt-config/preempt
      preempt_delay_minimum: preempt/delay/minimum
      timers_advertise_interval: timers/advertise/interval
      authentication_text: {$to: authentication/text, $secret: true}
      tracks:
        $list: track/event[object-id={object_id}]
        decrement: decrement

  switchport: &switchport
    $at: switchport-config/switchport
    mode:
      - mode/{.:access|trunk|dot1q-tunnel}
      - mode/private-vlan/{.:private-vlan-trunk=trunk|private-vlan-host=host|private-vlan-promiscuous=promiscuous}
    nonegotiate: nonegotiate
    host: host
    access_vlan: access/vlan/vlan
    voice_vlan: voice/vlan/vlan
    trunk_native_vlan_id: trunk/native/vlan/vlan-id
    trunk_native_vlan_tag: trunk/native/vlan/tag
    trunk_allowed_vlans:
      $at: trunk/allowed
      vlans: {$first: [vlan-v2/vlan-choices/vlans, vlan/vlans], $convert: trunk_vlans}
      all:
        $first: [vlan-v2/vlan-choices/all, {$to: vlan/vlans, $value: 1-4094}]
        $when: .!=false  # false names no set, and must not replace a list
      none: {$first: [vlan-v2/vlan-choices/none, vlan/none]}
      add: {$first: ["vlan-v2/add-vlans/add[vlans={.}]", vlan/add], $convert: vlan_set}
      except: {$first: [vlan-v2/except, vlan/except], $convert: vlan_set}
      remove: {$first: [vlan-v2/remove, vlan/remove], $convert: vlan_set}
    trunk_allowed_vlans_legacy:
      - {$to: trunk/allowed/vlan/vlans, $convert: vlan_set}
      - {$to: trunk/allowed/vlan/none, $convert: no_vlans}
    $also:
      $first: [trunk/allowed/vlan-v2/vlan-choices/all, {$to: trunk/allowed/vlan/vlans, $value: 1-4094}]
      $when: mode=trunk|private-vlan-trunk && !trunk_allowed_vlans && !trunk_allowed_vlans_legacy

  # Ethernet ports, port channels and their subinterfaces.
  port: &port
    <<: [*routed, *vrrp]
    encapsulation_dot1q_vlan_id: encapsulation/dot1Q/vlan-id
    nbar_protocol_discovery: ip/nbar/protocol-discovery
    auto_qos:
      $at: auto/qos
      classify: classify
      classify_police: classify/police
      trust: trust
      trust_cos: trust/cos
      trust_dscp: trust/dscp
      video_cts: video/cts
      video_ip_camera: video/ip-camera
      video_media_player: video/media-player
      voip: {$ignore: the voip_ keys create this setting}  # module 0.1.0
      voip_cisco_phone: voip/cisco-phone
      voip_cisco_softphone: voip/cisco-softphone
      voip_trust: voip/trust
      trust_device: ../../trust/device

  # Ethernet ports and port channels.
  switched: &switched
    <<: *port
    negotiation_auto: negotiation/auto
    # Upstream configures a switch port only if it is enabled or has a mode.
    switchport:
      - enable: switchport-conf/switchport
      - {$when: mode, <<: *switchport}
      - {$when: "!mode && enable=true", <<: *switchport}
    spanning_tree:
      $at: spanning-tree
      guard: guard
      link_type: link-type
      portfast: portfast
      portfast_trunk: portfast/trunk
      portfast_disable: portfast/disable
      portfast_edge: portfast/edge
      bpduguard: bpduguard/enable
      bpduguard_disable: bpduguard/disable
    device_tracking: device-tracking
    device_tracking_attached_policies: {$items: "device-tracking/attached-policies[attach-policy={.}]"}
    source_templates: &source_templates
      $list: source/template/template-name[template-name={name}]
      merge: merge

  ethernet: &ethernet
    media_type: media-type
    speed: speed/value-{.}
    speed_nonegotiate: speed/nonegotiate
    port_channel_id: channel-group/number
    port_channel_mode: channel-group/mode
    carrier_delay_msec: carrier-delay/msec
    hold_queue_in: hold-queue[direction=in]/queue-length
    hold_queue_out: hold-queue[direction=out]/queue-length
    cdp: cdp/enable
    cdp_tlv_app: cdp/tlv/default-wrp/app
    cdp_tlv_location: cdp/tlv/location-config
    cdp_tlv_server_location: cdp/tlv/server-location-config
    evpn_ethernet_segments: {$list: "evpn/ethernet-segment[es-value={es_value}]"}
    service_instances:
      $list: service/instance[id={id}]
      type: "{.:ethernet}"
      encapsulation: encapsulation/{.:untagged}
    network_access_control:
      authentication_periodic: authentication/periodic
      authentication_timer_reauthenticate: authentication/timer/reauthenticate/value-config
      authentication_timer_reauthenticate_server: authentication/timer/reauthenticate/server-config
      mab: mab
      mab_eap: mab/eap
      dot1x_pae: dot1x/pae
      dot1x_max_req: dot1x/max-req
      dot1x_max_reauth_req: dot1x/max-reauth-req
      dot1x_timeout_auth_period: dot1x/timeout/auth-period
      dot1x_timeout_held_period: dot1x/timeout/held-period
      dot1x_timeout_quiet_period: dot1x/timeout/quiet-period
      dot1x_timeout_ratelimit_period: dot1x/timeout/ratelimit-period
      dot1x_timeout_server_timeout: dot1x/timeout/server-timeout
      dot1x_timeout_start_period: dot1x/timeout/start-period
      dot1x_timeout_supp_timeout: dot1x/timeout/supp-timeout
      dot1x_timeout_tx_period: dot1x/timeout/tx-period

  vni_range: &vni_range
    ipv4_multicast_group: mcast-group/multicast-group-min
    ingress_replication: ir-cp-config/ingress-replication
    local_routing: ir-cp-config/local-routing

$at: interface
ethernets:
  $list: "{type:@ethernet}[name={id}]"
  $when: managed!=false
  $permanent: id!~\.
  <<: [*ethernet, *switched]
  subinterfaces:
    $list: ../{^type:@ethernet}[name={id}]
    $prefix: "{^id}."
    <<: *port
    logging_event_link_status: *missing
port_channels:
  $list: Port-channel[name={id}]
  <<: *switched
  evpn_ethernet_segments:
    $first:
      - $list: evpn/ethernet-segment-num/ethernet-segment[es-value={es_value}]
      - $list: evpn/ethernet-segment[es-value={es_value}]
  evpn_ethernet_segments_legacy: {$list: "evpn/ethernet-segment[es-value={es_value}]"}
  subinterfaces:
    $list: ../Port-channel-subinterface/Port-channel[name={id}]
    $prefix: "{^id}."
    <<: *port
    snmp_trap_link_status: *missing
    logging_event_link_status: *missing
    mpls: *missing
    ipv4:
      <<: *ipv4
      dhcp_relay_source_interface_type: *missing
      dhcp_relay_information_option_vpn_id: *missing
      dhcp_snooping_trust: *missing
vlans:
  $list: Vlan[name={id}]
  $permanent: id=1
  <<: [*routed, *vrrp]
  type: {$ignore: the type is always Vlan}
  snmp_trap_link_status: *missing
  autostate: autostate
  mac_address: mac-address
loopbacks:
  $list: Loopback[name={id}]
  <<: *routed
  source_templates: *source_templates
  isis: {<<: *isis, network_point_to_point: {$ignore: a loopback has no neighbours}}
bdis:
  $list: BDI[name={id}]
  mac_address: mac-address
  ip_mtu: ip/mtu
tunnels:
  $list: Tunnel[name={name}]
  <<: *routed
  isis: {<<: *isis, network_point_to_point: *missing}
  logging_event_link_status_enable: logging/event/link-status-enable
  tunnel_source: tunnel/source
  tunnel_destination_ipv4: tunnel/destination-config/ipv4
  tunnel_vrf: tunnel/vrf-config/vrf-common/vrf
  tunnel_mode_ipsec_ipv4: tunnel/mode/ipsec/ipv4
  tunnel_mode_gre_multipoint: tunnel/mode/gre-config/multipoint
  tunnel_protection_ipsec_profile: tunnel/protection/ipsec/profile-option/name
  tunnel_key: tunnel/key
  tunnel_bandwidth_transmit: tunnel/bandwidth/transmit
  tunnel_bandwidth_receive: tunnel/bandwidth/receive
  ip_nhrp_authentication: {$to: ip/nhrp-v4/nhrp/authentication, $secret: true}
  ip_nhrp_network_id: ip/nhrp-v4/nhrp/network-id
  ip_nhrp_nhs: {$list: "ip/nhrp-v4/nhrp/nhs/ipv4[ipv4={ipv4}]"}
  ip_nhrp_maps:
    $list: ip/nhrp-v4/nhrp/map/dest-ipv4[dest-ipv4={dest_ipv4}]
    nbma_ipv4: nbma-ipv4[nbma-ipv4={.}]
  ip_nhrp_redirect: ip/nhrp-v4/nhrp/redirect
  ip_nhrp_shortcut: ip/nhrp-v4/nhrp/shortcut
  mpls_nhrp: mpls/nhrp
nves:
  $list: nve[name={id}]
  description: description
  shutdown: shutdown
  host_reachability_protocol_bgp: host-reachability/protocol/bgp
  source_interface_id: source-interface/{source_interface_type:Loopback}
  vnis:
    - {$list: "member/vni[vni-range={vni_from}-{vni_to}]", <<: *vni_range}
    - {$list: "member/vni[vni-range={vni_from}]", $when: "!vni_to", <<: *vni_range}
  vni_vrfs:
    - {$list: "member-in-one-line/member/vni[vni-range={vni_from}-{vni_to}]", vrf: vrf}
    - {$list: "member-in-one-line/member/vni[vni-range={vni_from}]", $when: "!vni_to", vrf: vrf}
