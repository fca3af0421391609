# Of several merged mappings, PyYAML puts the keys of the last one first.
$interface_blocks:
  - &routed
    description: description | {.}
    encapsulation_dot1q_vlan_id: encapsulation dot1Q | {.} {encapsulation_dot1q_native?native}
    vrf_forwarding: vrf forwarding | {.}
    mtu: mtu | {.}
    ip_mtu: ip mtu | {.}
    bandwidth: bandwidth | {.}
    ipv4: &ipv4
      vrf_forwarding: ip vrf forwarding | {.}
      address: ip address | {.} {address_mask}
      address_dhcp: ip address | dhcp
      secondary_addresses: {$command: "ip address {address} {address_mask} secondary"}
      directed_broadcast: ip directed-broadcast
      policy_route_map: ip policy route-map | {.}
      route_cache: ~ip route-cache
      tcp_adjust_mss: ip tcp adjust-mss | {.}
      virtual_reassembly: ip virtual-reassembly | {virtual_reassembly_in?in}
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
      dhcp_snooping_limit_rate: ip dhcp snooping limit rate | {.}
      verify_source: ip verify source
      flow_monitors: {$command: "ip flow monitor {name} {direction}"}
      verify_unicast_source_reachable_via: ip verify unicast source reachable-via | {.} {verify_unicast_source_allow_default?allow-default} {verify_unicast_source_allow_self_ping?allow-self-ping}
    ipv6:
      $flags: [ipv6, enable, address dhcp, address autoconfig default, nd ra suppress all]
      link_local_addresses: {$line: "ipv6 address {.} link-local", $each: true}
      addresses: {$command: "ipv6 address {prefix} || {eui_64?} {eui64?eui-64}"}
      mtu: ipv6 mtu | {.}
      nd_managed_config_flag: ipv6 nd managed-config-flag
      nd_other_config_flag: ipv6 nd other-config-flag
      redirects: ~ipv6 redirects
      unreachables: ~ipv6 unreachables
      dhcp_relay_destinations: {$line: "ipv6 dhcp relay destination {.}", $each: true}
      eigrp_autonomous_systems: {$line: "ipv6 eigrp {.}", $each: true}
      traffic_filter_in: ipv6 traffic-filter {.} in
      traffic_filter_out: ipv6 traffic-filter {.} out
      ospf_process_id: ipv6 ospf {.} area {ospf_area}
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
      authentication_key: ip ospf authentication-key | [{authentication_key_type}] {.}
      bfd: ip ospf bfd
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
      process_ids:
        ipv4_areas: {$line: "ospfv3 {id} ipv4 area {.}", $each: true}
        ipv6_areas: {$line: "ospfv3 {id} ipv6 area {.}", $each: true}
      priority: ospfv3 priority | {.}
      dead_interval: ospfv3 dead-interval | {.}
      hello_interval: ospfv3 hello-interval | {.}
      $flags: [ospfv3, mtu-ignore, bfd]
    isis:
      area_tag: ip router isis {.}
      network_point_to_point: ~isis network point-to-point
      ipv4_metric_levels: {value: "isis metric {.} {level}"}
    mpls: {ip: mpls ip, mtu: "mpls mtu | {.}", traffic_eng_tunnels: mpls traffic-eng tunnels}
    bfd:
      enable: ~bfd enable
      template: bfd template | {.}
      local_address: bfd local-address | {.}
      interval: bfd interval | {.} min_rx {interval_min_rx} multiplier {interval_multiplier}
      echo: ~bfd echo
    delay: delay | {.}
    eigrp:
      authentication_md5: ip authentication mode eigrp {autonomous_system} md5
      authentication_key_chain: ip authentication key-chain eigrp {autonomous_system} | {.}
      bandwidth_percent: ip bandwidth-percent eigrp {autonomous_system} | {.}
      hello_interval: ip hello-interval eigrp {autonomous_system} | {.}
      hold_time: ip hold-time eigrp {autonomous_system} | {.}
      summary_addresses:
        $command: ip summary-address eigrp {^autonomous_system} {prefix} {mask} | [leak-map {leak_route_map}]
    hsrp: &hsrp
      delay_minimum: standby delay | minimum {.} [reload {delay_reload}]
      delay_reload: {$line: "standby delay | reload {.}", $when: "!delay_minimum"}
      version: standby version | {.}
      use_bia: standby use-bia
      bfd: ~standby bfd
      groups:
        ip_primary_address: standby {group_id} ip {.}
        ip_secondary_addresses: {$line: "standby {group_id} ip {.} secondary", $each: true}
        ipv6_link_local_address: standby {group_id} ipv6 {.}
        ipv6_addresses: {$line: "standby {group_id} ipv6 {.}", $each: true}
        follow: standby {group_id} follow | {.}
        timers_hello_interval: standby {group_id} timers | {.} [{timers_hold_time}] [msec {timers_hold_msec}]
        timers_hello_msec: standby {group_id} timers | msec {.} [{timers_hold_time}] [msec {timers_hold_msec}]
        priority: standby {group_id} priority | {.}
        preempt: standby {group_id} preempt || [delay [minimum {preempt_delay_minimum}] [reload {preempt_delay_reload}] [sync {preempt_delay_sync}]]
        authentication_text: standby {group_id} authentication | {.}
        authentication_key_chain: standby {group_id} authentication | md5 key-chain {.}
        authentication_key_string: standby {group_id} authentication | md5 key-string [{authentication_key_type}] {.} [timeout {authentication_key_timeout}]
        name: standby {group_id} name | {.}
        mac_address: standby {group_id} mac-address | {.}
        tracks: {$command: "standby {^group_id} track {object_id} | [decrement {decrement}] {shutdown?}"}
    vrrp_v3:
      $mode: vrrp {group_id} address-family {address_family}
      $exit: " exit-vrrp"
      description: description | {.}
      timers_advertise_msec: timers advertise | {.}
      priority: priority | {.}
      preempt: ~preempt
      preempt_delay_minimum: preempt delay | minimum {.}
      vrrpv2: vrrpv2
      tracks: {$command: "track {object_id} | [decrement {decrement}] {shutdown?}"}
      ip_primary_address: address {.} primary
      ip_secondary_addresses: {$line: "address {.} secondary", $each: true}
      ipv6_link_local_address: address {.} primary
      ipv6_addresses: {$line: "address {.}", $each: true}
      shutdown: shutdown
    vrrp_v2:
      description: vrrp {group_id} description | {.}
      ip_primary_address: vrrp {group_id} ip {.}
      ip_secondary_addresses: {$line: "vrrp {group_id} ip {.} secondary", $each: true}
      timers_advertise_interval: vrrp {group_id} timers advertise | {.}
      preempt: ~vrrp {group_id} preempt
      timers_advertise_msec: vrrp {group_id} timers advertise | msec {.}
      timers_learn: vrrp {group_id} timers learn
      preempt_delay_minimum: vrrp {group_id} preempt delay | minimum {.}
      priority: vrrp {group_id} priority | {.}
      authentication_text: vrrp {group_id} authentication | text {.}
      tracks: {$command: "vrrp {^group_id} track {object_id} | [decrement {decrement}]"}
      shutdown: vrrp {group_id} shutdown
    nbar_protocol_discovery: ip nbar protocol-discovery
    arp_timeout: arp timeout | {.}
    load_interval: load-interval | {.}
    ntp_disable: ntp disable | [{ntp_disable_protocol}]
    snmp_trap_link_status: ~snmp trap link-status
    logging_event_link_status: ~logging event link-status
    service_policy_input: service-policy input {.}
    service_policy_output: service-policy output {.}
    zone_member_security: zone-member security {.}
    shutdown: shutdown
  - &switchport
    access_vlan: switchport access vlan | {.}
    trunk_encapsulation: switchport trunk encapsulation | {.}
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
      - switchport mode | {.:dynamic-auto=dynamic auto,dynamic-desirable=dynamic desirable,private-vlan-trunk=private-vlan trunk,private-vlan-host=private-vlan host,private-vlan-promiscuous=private-vlan promiscuous}
    voice_vlan: switchport voice vlan | {.}
    nonegotiate: switchport nonegotiate
    host: switchport host
    protected: switchport protected
    block_multicast: switchport block multicast
    block_unicast: switchport block unicast
    port_security_maximum: switchport port-security maximum | {.}
    port_security_maximum_vlan_access: switchport port-security maximum {.} vlan access
    port_security_maximum_vlan_voice: switchport port-security maximum {.} vlan voice
    port_security_violation_protect: switchport port-security violation | protect
    port_security_violation_restrict: switchport port-security violation | restrict
    port_security_violation_shutdown: switchport port-security violation | shutdown
    port_security_violation_shutdown_vlan: switchport port-security violation | shutdown vlan
    port_security_mac_address_sticky: switchport port-security mac-address sticky
    port_security_mac_addresses: {$line: "switchport port-security mac-address {.}", $each: true}
    port_security_aging_time: switchport port-security aging time | {.}
    port_security_aging_type: switchport port-security aging type | {.}
    port_security_aging_static: switchport port-security aging static
    port_security: switchport port-security
  - &mop
    mop_enabled: ~mop enabled
    mop_sysid: ~mop sysid
  - &basic
    description: description | {.}
    vrf_forwarding: vrf forwarding | {.}
    ipv4: *ipv4
    logging_event_link_status: ~logging event link-status
    shutdown: shutdown
  - &switched
    description: description | {.}
    switchport:
      - enable: ~switchport
      - {$when: mode, <<: *switchport}
      - {$when: "!mode && enable=true", <<: *switchport}
    negotiation_auto: ~negotiation auto
    dampening: dampening
    flowcontrol_receive: flowcontrol receive | {.}
    flowcontrol_send: flowcontrol send | {.}
    logging_event_trunk_status: logging event trunk-status
    logging_event_bundle_status: logging event bundle-status
    logging_event_spanning_tree: logging event spanning-tree
    logging_event_status: logging event status
    logging_event_subif_link_status: logging event subif-link-status
    storm_control:
      broadcast_level_threshold: storm-control broadcast level | {.} [{broadcast_level_falling_threshold}]
      broadcast_level_bps_threshold: storm-control broadcast level | bps {.} [{broadcast_level_bps_falling_threshold}]
      broadcast_level_pps_threshold: storm-control broadcast level | pps {.} [{broadcast_level_pps_falling_threshold}]
      multicast_level_threshold: storm-control multicast level | {.} [{multicast_level_falling_threshold}]
      multicast_level_bps_threshold: storm-control multicast level | bps {.} [{multicast_level_bps_falling_threshold}]
      multicast_level_pps_threshold: storm-control multicast level | pps {.} [{multicast_level_pps_falling_threshold}]
      unicast_level_threshold: storm-control unicast level | {.} [{unicast_level_falling_threshold}]
      unicast_level_bps_threshold: storm-control unicast level | bps {.} [{unicast_level_bps_falling_threshold}]
      unicast_level_pps_threshold: storm-control unicast level | pps {.} [{unicast_level_pps_falling_threshold}]
      unknown_unicast_level_threshold: storm-control unknown-unicast level | {.} [{unknown_unicast_level_falling_threshold}]
      unknown_unicast_level_bps_threshold: storm-control unknown-unicast level | bps {.} [{unknown_unicast_level_bps_falling_threshold}]
      unknown_unicast_level_pps_threshold: storm-control unknown-unicast level | pps {.} [{unknown_unicast_level_pps_falling_threshold}]
      action_shutdown: storm-control action shutdown
      action_trap: storm-control action trap
    device_tracking: device-tracking
    device_tracking_attached_policies: {$line: "device-tracking attach-policy {.}", $each: true}
    source_templates: &source_templates {$command: "source template {name} || {merge?}"}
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
      bpdufilter: spanning-tree bpdufilter | {.:true=enable,false=disable}
      cost: spanning-tree cost | {.}
      port_priority: spanning-tree port-priority | {.}
      vlans:
        cost: spanning-tree vlan {id} cost | {.}
        port_priority: spanning-tree vlan {id} port-priority | {.}
      mst_instances:
        cost: spanning-tree mst {id} cost | {.}
        port_priority: spanning-tree mst {id} port-priority | {.}

interfaces:
  loopbacks: {$mode: "interface Loopback{id}", <<: *routed, source_templates: *source_templates}
  port_channels:
    $mode: interface Port-channel{id}
    <<: [*routed, *switched, *mop]
    min_links: port-channel min-links | {.}
    lacp_max_bundle: lacp max-bundle | {.}
    network_access_control: {access_session_monitor: ~access-session monitor}
    evpn_ethernet_segments: &segments {$command: "evpn ethernet-segment {es_value}"}
    evpn_ethernet_segments_legacy: *segments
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
    tunnel_bandwidth_transmit: tunnel bandwidth transmit | {.}
    tunnel_bandwidth_receive: tunnel bandwidth receive | {.}
    mpls_nhrp: mpls nhrp
    logging_event_link_status_enable: ~logging event link-status
    tunnel_vrf: tunnel vrf | {.}
    tunnel_protection_ipsec_profile: tunnel protection ipsec profile | {.}
  ethernets:
    $mode: interface {type}{id}
    $when: managed!=false
    $permanent: id!~\.
    <<: [*routed, *switched, *mop]
    media_type: media-type | {.}
    crypto_map: crypto map | {.}
    speed: speed | {.}
    speed_nonegotiate: speed | nonegotiate
    duplex: duplex | {.}
    mdix_auto: ~mdix auto
    keepalive: ~keepalive
    power_inline:
      mode: power inline | {.} [max {max}]
      consumption: power inline consumption | {.}
      priority: power inline port priority | {.}
      poe_ha: power inline port poe-ha
      perpetual_poe_ha: power inline port perpetual-poe-ha
      two_event: power inline port 2-event
      four_pair_forced: power inline four-pair forced
      police: power inline police | [action {police_action}]
    logging_event_power_inline_status: logging event power-inline-status
    udld_port: udld port || {udld_port_aggressive?aggressive} {udld_port_disable?disable}
    lldp_transmit: ~lldp transmit
    lldp_receive: ~lldp receive
    macro_description: macro description || {.}
    service_policy_type_control_subscriber: service-policy type control subscriber {.}
    channel_protocol: channel-protocol | {.}
    lacp_port_priority: lacp port-priority | {.}
    lacp_rate: lacp rate | {.}
    carrier_delay_msec: carrier-delay | msec {.}
    hold_queue_in: hold-queue {.} in
    hold_queue_out: hold-queue {.} out
    cdp: ~cdp enable
    cdp_tlv_app: ~cdp tlv app
    cdp_tlv_location: ~cdp tlv location
    cdp_tlv_server_location: ~cdp tlv server-location
    evpn_ethernet_segments: *segments
    service_instances: {$mode: "service instance {id} [{type}]", encapsulation: "encapsulation | {.}"}
    network_access_control:
      access_session_monitor: ~access-session monitor
      access_session_host_mode: access-session host-mode | {.}
      access_session_control_direction: access-session control-direction | {.}
      access_session_closed: access-session closed
      access_session_port_control: access-session port-control | {.}
      authentication_control_direction: authentication control-direction | {.}
      authentication_event_fail_action_authorize_vlan: authentication event fail | action authorize vlan {.}
      authentication_event_fail_action_next_method: authentication event fail | action next-method
      authentication_event_server_dead_action_authorize:
        $line: authentication event server dead action authorize
        $when: "!authentication_event_server_dead_action_authorize_vlan && !authentication_event_server_dead_action_authorize_voice"
      authentication_event_server_dead_action_authorize_vlan: authentication event server dead action authorize | vlan {.}
      authentication_event_server_dead_action_reinitialize_vlan: authentication event server dead action reinitialize | vlan {.}
      authentication_event_server_dead_action_authorize_voice: authentication event server dead action authorize voice
      authentication_event_no_response_action_authorize_vlan: authentication event no-response | action authorize vlan {.}
      authentication_event_server_alive_action_reinitialize: authentication event server alive action reinitialize
      authentication_host_mode: authentication host-mode | {.}
      authentication_open: authentication open
      authentication_order_dot1x: authentication order | dot1x {authentication_order_dot1x_mab?mab} {authentication_order_dot1x_webauth?webauth}
      authentication_order_mab: authentication order | mab {authentication_order_mab_dot1x?dot1x} {authentication_order_mab_webauth?webauth}
      authentication_order_webauth: authentication order | webauth
      authentication_priority_dot1x: authentication priority | dot1x {authentication_priority_dot1x_mab?mab} {authentication_priority_dot1x_webauth?webauth}
      authentication_priority_mab: authentication priority | mab {authentication_priority_mab_dot1x?dot1x} {authentication_priority_mab_webauth?webauth}
      authentication_priority_webauth: authentication priority | webauth
      authentication_port_control: authentication port-control | {.}
      authentication_timer_restart: authentication timer restart | {.}
      authentication_timer_inactivity: authentication timer inactivity | {.} {authentication_timer_inactivity_dynamic?dynamic}
      authentication_timer_inactivity_server: authentication timer inactivity | server {authentication_timer_inactivity_server_dynamic?dynamic}
      authentication_violation: authentication violation | {.}
      authentication_periodic: authentication periodic
      authentication_timer_reauthenticate: authentication timer reauthenticate | {.}
      authentication_timer_reauthenticate_server: authentication timer reauthenticate | server
      mab: mab | {mab_eap?eap}
      dot1x_pae: dot1x pae | {.}
      dot1x_credentials: dot1x credentials | {.}
      dot1x_supplicant_eap_profile: dot1x supplicant eap profile | {.}
      dot1x_max_req: dot1x max-req | {.}
      dot1x_max_reauth_req: dot1x max-reauth-req | {.}
      dot1x_timeout_auth_period: dot1x timeout auth-period | {.}
      dot1x_timeout_held_period: dot1x timeout held-period | {.}
      dot1x_timeout_start_period: dot1x timeout start-period | {.}
      dot1x_timeout_quiet_period: dot1x timeout quiet-period | {.}
      dot1x_timeout_ratelimit_period: dot1x timeout ratelimit-period | {.}
      dot1x_timeout_server_timeout: dot1x timeout server-timeout | {.}
      dot1x_timeout_supp_timeout: dot1x timeout supp-timeout | {.}
      dot1x_timeout_tx_period: dot1x timeout tx-period | {.}
    port_channel_id: channel-group || {.} mode {port_channel_mode}
    subinterfaces: {$mode: "interface {^type}{id}", $top: true, <<: *routed}
  vlans:
    $mode: interface Vlan{id}
    $permanent: id=1
    <<: [*routed, *mop]
    mac_address: mac-address | {.}
    autostate: ~autostate
  bdis:
    $mode: interface BDI{id}
    <<: [*basic, *mop]
    mac_address: mac-address | {.}
    ip_mtu: ip mtu | {.}
    hsrp: *hsrp
  virtual_port_groups: {$mode: "interface VirtualPortGroup{id}", <<: [*basic, *mop]}
  nves:
    $mode: interface nve{id}
    description: description | {.}
    source_interface_id: source-interface | {source_interface_type}{.}
    host_reachability_protocol_bgp: host-reachability protocol bgp
    vnis: {$command: "member vni {vni_from}[-{vni_to}] || [mcast-group {ipv4_multicast_group}] {ingress_replication?} {local_routing?}"}
    vni_vrfs: {$command: "member vni {vni_from}[-{vni_to}] || vrf {vrf}"}
    shutdown: shutdown
