$interface_blocks:
  - &routed
    description: description | {.}
    encapsulation_dot1q_vlan_id: encapsulation dot1Q | {.}
    vrf_forwarding: vrf forwarding | {.}
    mtu: mtu | {.}
    ip_mtu: ip mtu | {.}
    bandwidth: bandwidth | {.}
    ipv4:
      address: ip address | {.} {address_mask}
      address_dhcp: ip address | dhcp
      unnumbered_interface_type: ip unnumbered | {.}{unnumbered_interface_id}
      helper_addresses: {$command: "ip helper-address {global?} [vrf {vrf}] {address}"}
      proxy_arp: ~ip proxy-arp
      local_proxy_arp: ip local-proxy-arp
      redirects: ~ip redirects
      unreachables: ~ip unreachables
      access_group_in: ip access-group {.} in
      access_group_out: ip access-group {.} out
      dhcp_relay_source_interface_type: ip dhcp relay source-interface | {.}{dhcp_relay_source_interface_id}
      $flags: [ip, dhcp relay information option vpn-id, dhcp snooping trust, arp inspection trust, nat inside, nat outside]
      arp_inspection_limit_rate: ip arp inspection limit rate | {.}
      flow_monitors: {$command: "ip flow monitor {name} {direction}"}
      verify_unicast_source_reachable_via: ip verify unicast source reachable-via | {.} {verify_unicast_source_allow_default?allow-default} {verify_unicast_source_allow_self_ping?allow-self-ping}
    ipv6:
      $flags: [ipv6, enable, address dhcp, address autoconfig default, nd ra suppress all]
      link_local_addresses: {$line: "ipv6 address {.} link-local", $each: true}
      addresses: {$command: "ipv6 address {prefix} || {eui_64?} {eui64?eui-64}"}
      mtu: ipv6 mtu | {.}
      flow_monitors: {$command: "ipv6 flow monitor {name} {direction}"}
      pim: {pim: ~ipv6 pim, bfd: ipv6 pim bfd, bsr_border: ipv6 pim bsr border, dr_priority: "ipv6 pim dr-priority | {.}"}
    igmp: {version: "ip igmp version | {.}"}
    pim:
      $flags: [ip pim, passive, dense-mode, sparse-mode, sparse-dense-mode, bfd, border, bsr-border]
      dr_priority: ip pim dr-priority | {.}
    ospf:
      authentication_key_chain: ip ospf authentication | key-chain {.}
      authentication_message_digest: ip ospf authentication | message-digest
      authentication_null: ip ospf authentication | null
      message_digest_keys: {md5_auth_key: "ip ospf message-digest-key {id} || md5 [{md5_auth_type}] {.}"}
      network_type: ip ospf network | {.}
      cost: ip ospf cost | {.}
      priority: ip ospf priority | {.}
      dead_interval: ip ospf dead-interval | {.}
      hello_interval: ip ospf hello-interval | {.}
      mtu_ignore: ~ip ospf mtu-ignore
      ttl_security_hops: ip ospf ttl-security | hops {.}
      multi_area_ids: {$line: "ip ospf multi-area {.}", $each: true}
      process_ids: {areas: {$line: "ip ospf {id} area {.}", $each: true}}
    ospfv3:
      network_type: ospfv3 network | {.}
      cost: ospfv3 cost | {.}
      priority: ospfv3 priority | {.}
      dead_interval: ospfv3 dead-interval | {.}
      hello_interval: ospfv3 hello-interval | {.}
      $flags: [ospfv3, mtu-ignore, bfd]
    isis:
      area_tag: ip router isis {.}
      network_point_to_point: ~isis network point-to-point
      ipv4_metric_levels: {value: "isis metric {.} {level}"}
    mpls: {ip: mpls ip, mtu: "mpls mtu | {.}"}
    bfd:
      enable: ~bfd enable
      template: bfd template | {.}
      local_address: bfd local-address | {.}
      interval: bfd interval | {.} min_rx {interval_min_rx} multiplier {interval_multiplier}
      echo: ~bfd echo
    vrrp_v2:
      description: vrrp {group_id} description | {.}
      ip_primary_address: vrrp {group_id} ip {.}
      ip_secondary_addresses: {$line: "vrrp {group_id} ip {.} secondary", $each: true}
      timers_advertise_interval: vrrp {group_id} timers advertise | {.}
      preempt: ~vrrp {group_id} preempt
      preempt_delay_minimum: vrrp {group_id} preempt delay | minimum {.}
      priority: vrrp {group_id} priority | {.}
      authentication_text: vrrp {group_id} authentication | text {.}
      tracks: {$command: "vrrp {^group_id} track {object_id} | [decrement {decrement}]"}
      shutdown: vrrp {group_id} shutdown
    arp_timeout: arp timeout | {.}
    load_interval: load-interval | {.}
    snmp_trap_link_status: ~snmp trap link-status
    logging_event_link_status: ~logging event link-status
    service_policy_input: service-policy input {.}
    service_policy_output: service-policy output {.}
    zone_member_security: zone-member security {.}
    shutdown: shutdown
  - &switchport
    access_vlan: switchport access vlan | {.}
    trunk_native_vlan_id: switchport trunk native vlan | {.}
    trunk_native_vlan_tag: ~switchport trunk native vlan tag
    trunk_allowed_vlans:
      vlans: &allowed_vlans
        $line: switchport trunk allowed vlan | {.}
        $delta: [switchport trunk allowed vlan add, switchport trunk allowed vlan remove]
      all: {$line: switchport trunk allowed vlan | all, $when: .=true}
      none: {$line: switchport trunk allowed vlan | none, $when: .=true}
      except: switchport trunk allowed vlan | except {.}
      add:
        $line: switchport trunk allowed vlan add | {.}
        $undo: switchport trunk allowed vlan remove {.}
        $delta: [switchport trunk allowed vlan add, switchport trunk allowed vlan remove]
      remove:
        $line: switchport trunk allowed vlan remove | {.}
        $undo: switchport trunk allowed vlan add {.}
        $delta: [switchport trunk allowed vlan remove, switchport trunk allowed vlan add]
    trunk_allowed_vlans_legacy: *allowed_vlans
    mode:
      - $line: switchport trunk allowed vlan | all
        $when: .=trunk|private-vlan-trunk && !trunk_allowed_vlans && !trunk_allowed_vlans_legacy
      - switchport mode | {.:private-vlan-trunk=private-vlan trunk,private-vlan-host=private-vlan host,private-vlan-promiscuous=private-vlan promiscuous}
    voice_vlan: switchport voice vlan | {.}
    nonegotiate: switchport nonegotiate
    host: switchport host
  - &switched
    description: description | {.}
    switchport:
      - enable: ~switchport
      - {$when: mode, <<: *switchport}
      - {$when: "!mode && enable=true", <<: *switchport}
    negotiation_auto: ~negotiation auto
    nbar_protocol_discovery: ip nbar protocol-discovery
    device_tracking: device-tracking
    device_tracking_attached_policies: {$line: "device-tracking attach-policy {.}", $each: true}
    source_templates: {$command: "source template {name} || {merge?}"}
    auto_qos:
      classify: auto qos classify | {classify_police?police}
      trust: auto qos trust | {trust_cos?cos} {trust_dscp?dscp}
      $flags: [auto qos, video cts, video ip-camera, video media-player, voip cisco-phone, voip cisco-softphone, voip trust]
      trust_device: trust device | {.}
    spanning_tree:
      portfast: spanning-tree portfast | {portfast_edge?edge} {portfast_trunk?trunk} {portfast_disable?disable}
      bpduguard: spanning-tree bpduguard | enable
      bpduguard_disable: spanning-tree bpduguard | disable
      guard: spanning-tree guard | {.}
      link_type: spanning-tree link-type | {.}

interfaces:
  loopbacks: {$mode: "interface Loopback{id}", <<: *routed}
  port_channels:
    $mode: interface Port-channel{id}
    <<: [*switched, *routed]
    subinterfaces: {$mode: "interface Port-channel{id}", $top: true, <<: *routed}
  tunnels:
    $mode: interface Tunnel{name}
    <<: *routed
    ip_nhrp_authentication: ip nhrp authentication | {.}
    ip_nhrp_maps: {nbma_ipv4: "ip nhrp map {dest_ipv4} {.}"}
    ip_nhrp_network_id: ip nhrp network-id | {.}
    ip_nhrp_nhs: {$command: "ip nhrp nhs {ipv4}"}
    ip_nhrp_redirect: ip nhrp redirect
    ip_nhrp_shortcut: ip nhrp shortcut
    tunnel_source: tunnel source | {.}
    tunnel_mode_ipsec_ipv4: tunnel mode | ipsec ipv4
    tunnel_mode_gre_multipoint: tunnel mode | gre multipoint
    tunnel_destination_ipv4: tunnel destination | {.}
    tunnel_key: tunnel key | {.}
    tunnel_vrf: tunnel vrf | {.}
    tunnel_protection_ipsec_profile: tunnel protection ipsec profile | {.}
  ethernets:
    $mode: interface {type}{id}
    $when: managed!=false
    $permanent: id!~\.
    <<: [*switched, *routed]
    media_type: media-type | {.}
    speed: speed | {.}
    speed_nonegotiate: speed | nonegotiate
    carrier_delay_msec: carrier-delay | msec {.}
    hold_queue_in: hold-queue {.} in
    hold_queue_out: hold-queue {.} out
    cdp: ~cdp enable
    network_access_control:
      authentication_periodic: authentication periodic
      authentication_timer_reauthenticate: authentication timer reauthenticate | {.}
      authentication_timer_reauthenticate_server: authentication timer reauthenticate | server
      mab: mab | {mab_eap?eap}
      dot1x_pae: dot1x pae | {.}
      dot1x_max_req: dot1x max-req | {.}
      dot1x_max_reauth_req: dot1x max-reauth-req | {.}
      dot1x_timeout_auth_period: dot1x timeout auth-period | {.}
      dot1x_timeout_held_period: dot1x timeout held-period | {.}
      dot1x_timeout_start_period: dot1x timeout start-period | {.}
      dot1x_timeout_quiet_period: dot1x timeout quiet-period | {.}
      dot1x_timeout_server_timeout: dot1x timeout server-timeout | {.}
      dot1x_timeout_supp_timeout: dot1x timeout supp-timeout | {.}
      dot1x_timeout_tx_period: dot1x timeout tx-period | {.}
    port_channel_id: channel-group || {.} mode {port_channel_mode}
    subinterfaces: {$mode: "interface {^type}{id}", $top: true, <<: *routed}
  vlans:
    $mode: interface Vlan{id}
    $permanent: id=1
    <<: *routed
    mac_address: mac-address | {.}
    autostate: ~autostate
  bdis: {$mode: "interface BDI{id}", mac_address: "mac-address | {.}", ip_mtu: "ip mtu | {.}"}
  nves:
    $mode: interface nve{id}
    description: description | {.}
    source_interface_id: source-interface | {source_interface_type}{.}
    host_reachability_protocol_bgp: host-reachability protocol bgp
    vnis: {$command: "member vni {vni_from}[-{vni_to}] || [mcast-group {ipv4_multicast_group}] {ingress_replication?} {local_routing?}"}
    vni_vrfs: {$command: "member vni {vni_from}[-{vni_to}] || vrf {vrf}"}
    shutdown: shutdown
