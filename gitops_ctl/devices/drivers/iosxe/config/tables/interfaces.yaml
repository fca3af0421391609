# Where a key has a second row for the entry around its leaf, that row lets an imported entry leave with the key.
# Of several merged mappings, PyYAML puts the keys of the last one first.
$blocks:
  missing: &missing {$unsupported: the YANG model has no such setting on this type of interface}

  ipv4: &ipv4
    $at: ip
    address: address/primary/address
    address_mask: address/primary/mask
    address_dhcp: address/dhcp
    unnumbered_interface_type: {$to: unnumbered, $value: "{.}{unnumbered_interface_id}"}
    +secondary_addresses: &secondary_addresses
      $list: address/secondary[address={address}]
      address_mask: mask
      $also: {$to: secondary}
    proxy_arp: proxy-arp
    local_proxy_arp: local-proxy-arp
    redirects: redirects
    unreachables: unreachables
    access_group_in: &access_group_in [access-group/in/acl/acl-name, {$to: access-group/in/acl/in, $value: true}]
    access_group_out: &access_group_out [access-group/out/acl/acl-name, {$to: access-group/out/acl/out, $value: true}]
    helper_addresses: &helper_addresses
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
    +policy_route_map: policy/route-map
    +vrf_forwarding: vrf/forwarding/word
    +route_cache: route-cache-conf/route-cache
    +tcp_adjust_mss: tcp/adjust-mss
    +directed_broadcast: directed-broadcast
    +virtual_reassembly: virtual-reassembly
    +virtual_reassembly_in: virtual-reassembly/in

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
    +nd_managed_config_flag: nd/managed-config-flag
    +nd_other_config_flag: nd/other-config-flag
    +redirects: redirects
    +unreachables: unreachables
    +traffic_filter_in:
      - traffic-filter[direction=in]/access-list
      - {$to: "traffic-filter[direction=in]", $value: true, $read: never}
    +traffic_filter_out:
      - traffic-filter[direction=out]/access-list
      - {$to: "traffic-filter[direction=out]", $value: true, $read: never}
    +dhcp_relay_destinations: {$items: "dhcp/relay/destination/address[ipv6-address={.}]"}
    dhcp_client_pd: {$unsupported: true}
    dhcp_client_pd_rapid_commit: {$unsupported: true}
    dhcp_relay_option_vpn: {$unsupported: true}
    dhcp_relay_trust: {$unsupported: true}
    dhcp_servers: {$unsupported: true}
    +eigrp_autonomous_systems: {$items: "router-eigrp/eigrp[as-number={.}]"}
    +ospf_process_id: {$to: ospf/process/id, $when: ospf_area}
    +ospf_area: {$to: ospf/process/area, $when: ospf_process_id}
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
    +ntp_disable: ntp/disable
    +ntp_disable_protocol: {$to: ntp/disable/ip-ipv6, $when: ntp_disable=true}
    snmp_trap_link_status: snmp/trap/link-status
    logging_event_link_status: logging/event/link-status-enable
    service_policy_input: service-policy/input
    service_policy_output: service-policy/output
    zone_member_security: zone-member/security
    ipv4: *ipv4
    ipv6: *ipv6
    +delay: delay
    +eigrp:
      $list: ip
      $shared: true
      hello_interval:
        - hello-interval-eigrp/hello-interval[eigrp={autonomous_system}]/hello-interval-value
        - {$to: "hello-interval-eigrp/hello-interval[eigrp={autonomous_system}]", $value: true, $read: never}
      hold_time:
        - hold-time-eigrp/hold-time[eigrp={autonomous_system}]/hold-time-value
        - {$to: "hold-time-eigrp/hold-time[eigrp={autonomous_system}]", $value: true, $read: never}
      bandwidth_percent:
        - bandwidth-percent[eigrp={autonomous_system}]/bandwidth-percent
        - {$to: "bandwidth-percent[eigrp={autonomous_system}]", $value: true, $read: never}
      authentication_md5:
        - authentication-eigrp/authentication/mode[eigrp={autonomous_system}]/md5
        - authentication-eigrp/authentication/mode[eigrp={autonomous_system}]
      authentication_key_chain:
        - authentication-eigrp/authentication/key-chain[eigrp={autonomous_system}]/key-chain-name
        - {$to: "authentication-eigrp/authentication/key-chain[eigrp={autonomous_system}]", $value: true, $read: never}
      summary_addresses:
        $list: summary-address/eigrp[as-number={^autonomous_system}][ip-address={prefix}][ip-mask={mask}]
        leak_route_map: leak-map
    igmp:
      version: ip/igmp/version
    mpls:
      ip: mpls/ip
      mtu: mpls/mtu
      +traffic_eng_tunnels: mpls/traffic-eng/tunnels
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
      +authentication_key: {$to: authentication-key/auth-key, $secret: true}
      +authentication_key_type: {$to: authentication-key/auth-type, $writeonly: true}
      +bfd: bfd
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
      +process_ids:
        $list: process-id[id={id}]
        ipv4_areas: {$items: "ipv4/area[id={.}]"}
        ipv6_areas: {$items: "ipv6/area[id={.}]"}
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

  hsrp_options: &hsrp_options
    hsrp_mac_refresh: {$unsupported: true}
    hsrp_redirect_timers_advertisement: {$unsupported: true}
    hsrp_redirect_timers_holddown: {$unsupported: true}
    hsrp_redirect_unknown: {$unsupported: true}
    hsrp_use_bia_scope_interface: {$unsupported: true}

  gateway: &gateway
    <<: *hsrp_options
    vrrp_v2:
      $list: vrrp/vrrp-group-v2[group-id={group_id}]
      description: description
      shutdown: shutdown
      priority: priority
      ip_primary_address: ip/primary/address
      ip_secondary_addresses:
        - $items: ip/secondary[address={.}]/secondary
        - $items: ip/secondary[address={.}]
      preempt: preempt-config/preempt
      preempt_delay_minimum: preempt/delay/minimum
      timers_advertise_interval: timers/advertise/interval
      +timers_advertise_msec: timers/advertise/msec
      +timers_learn: timers/learn
      authentication_text: {$to: authentication/text, $secret: true}
      tracks:
        $list: track/event[object-id={object_id}]
        decrement: decrement
    +vrrp_v3:
      $list: vrrp/vrrp-group[group-id={group_id}]/address-family/{address_family:ipv4|ipv6}
      description: description
      shutdown: shutdown
      priority: priority
      ip_primary_address:
        - {$to: address/primary/address, $when: address_family=ipv4}
        - {$to: address/primary/primary, $value: true, $when: address_family=ipv4}
      ip_secondary_addresses:
        - $items: address/secondary[address={.}]/secondary
        - $items: address/secondary[address={.}]
      ipv6_link_local_address:
        - {$to: address/primary/ipv6-link-local, $when: address_family=ipv6}
        - {$to: address/primary/primary, $value: true, $when: address_family=ipv6}
      ipv6_addresses: {$items: "address/ipv6-prefix[prefix={.}]"}
      preempt: preempt-new/preempt
      preempt_delay_minimum: preempt-new/preempt-delay/preempt/delay/minimum
      timers_advertise_msec: timers/advertise
      vrrpv2: vrrpv2
      tracks:
        $list: track/event[object-id={object_id}]
        decrement: decrement
        shutdown: shutdown
    +hsrp: &hsrp
      $at: standby
      version: version
      bfd: bfd-config
      delay_minimum: delay/minimum
      delay_reload: delay/reload
      use_bia: use-bia
      groups:
        $list: standby-list[group-number={group_id}]
        ip: {$unsupported: it must be true exactly if the group has an IPv4 address}
        name: name
        follow: follow
        mac_address: {$to: mac-address, $convert: dotted_mac}
        ip_primary_address: [ip-config/address, {$to: ip-config, $value: true, $read: never}]
        ip_secondary_addresses:
          - $items: ip-config/secondary-address[address={.}]/secondary
          - $items: ip-config/secondary-address[address={.}]
        ipv6_link_local_address: ipv6-config/ipv6-link-local
        ipv6_addresses: {$items: "ipv6-config/ipv6_prefix[prefix={.}]"}
        priority: priority
        preempt: preempt
        preempt_delay_minimum: preempt/delay/minimum
        preempt_delay_reload: preempt/delay/reload
        preempt_delay_sync: preempt/delay/sync
        timers_hello_interval: timers/hello-interval/seconds
        timers_hello_msec: timers/hello-interval/msec
        timers_hold_time: timers/hold-time/seconds
        timers_hold_msec: timers/hold-time/msec
        # The running configuration has this password without the word `text`.
        authentication_text: {$to: authentication/word, $secret: true}
        authentication_key_chain: authentication/md5/md5-config/key-chain
        authentication_key_string: {$to: authentication/md5/md5-config/key-string/string, $secret: true}
        authentication_key_type: {$to: authentication/md5/md5-config/key-string/encrypt, $writeonly: true}
        authentication_key_timeout: authentication/md5/md5-config/key-string/timeout
        tracks:
          $list: track[number={object_id}]
          decrement: {$first: [track-decrement, decrement]}
          shutdown: {$first: [track-shutdown, shutdown]}

  mop: &mop
    +mop_enabled: mop/enabled
    +mop_sysid: mop/sysid

  # The keys are those of Cisco's interface templates.
  storm_control: &storm_control
    $at: storm-control
    broadcast_level_threshold: {$to: broadcast/level/threshold/rising-threshold, $convert: percent}
    broadcast_level_falling_threshold: {$to: broadcast/level/threshold/falling-threshold, $convert: percent}
    broadcast_level_bps_threshold: {$to: broadcast/level/bps/rising-threshold, $convert: rate}
    broadcast_level_bps_falling_threshold: {$to: broadcast/level/bps/falling-threshold, $convert: rate}
    broadcast_level_pps_threshold: {$to: broadcast/level/pps/rising-threshold, $convert: rate}
    broadcast_level_pps_falling_threshold: {$to: broadcast/level/pps/falling-threshold, $convert: rate}
    multicast_level_threshold: {$to: multicast/level/threshold/rising-threshold, $convert: percent}
    multicast_level_falling_threshold: {$to: multicast/level/threshold/falling-threshold, $convert: percent}
    multicast_level_bps_threshold: {$to: multicast/level/bps/rising-threshold, $convert: rate}
    multicast_level_bps_falling_threshold: {$to: multicast/level/bps/falling-threshold, $convert: rate}
    multicast_level_pps_threshold: {$to: multicast/level/pps/rising-threshold, $convert: rate}
    multicast_level_pps_falling_threshold: {$to: multicast/level/pps/falling-threshold, $convert: rate}
    unicast_level_threshold: {$to: unicast/level/threshold/rising-threshold, $convert: percent}
    unicast_level_falling_threshold: {$to: unicast/level/threshold/falling-threshold, $convert: percent}
    unicast_level_bps_threshold: {$to: unicast/level/bps/rising-threshold, $convert: rate}
    unicast_level_bps_falling_threshold: {$to: unicast/level/bps/falling-threshold, $convert: rate}
    unicast_level_pps_threshold: {$to: unicast/level/pps/rising-threshold, $convert: rate}
    unicast_level_pps_falling_threshold: {$to: unicast/level/pps/falling-threshold, $convert: rate}
    unknown_unicast_level_threshold: {$to: unknown-unicast/level/threshold/rising-threshold, $convert: percent}
    unknown_unicast_level_falling_threshold: {$to: unknown-unicast/level/threshold/falling-threshold, $convert: percent}
    unknown_unicast_level_bps_threshold: {$to: unknown-unicast/level/bps/rising-threshold, $convert: rate}
    unknown_unicast_level_bps_falling_threshold: {$to: unknown-unicast/level/bps/falling-threshold, $convert: rate}
    unknown_unicast_level_pps_threshold: {$to: unknown-unicast/level/pps/rising-threshold, $convert: rate}
    unknown_unicast_level_pps_falling_threshold: {$to: unknown-unicast/level/pps/falling-threshold, $convert: rate}
    action_shutdown: action/shutdown
    action_trap: action/trap

  # The sticky addresses that a switch learns have no key; see port_security.py.
  port_security: &port_security
    +port_security: port-security-conf
    +port_security_aging_static: port-security-config/port-security/aging/static
    +port_security_aging_time: port-security-config/port-security/aging/time
    +port_security_aging_type: port-security-config/port-security/aging/type
    +port_security_violation_protect: port-security-config/port-security/violation/protect
    +port_security_violation_restrict: port-security-config/port-security/violation/restrict
    +port_security_violation_shutdown:  # the default, which has no node
      - {$to: port-security-config/port-security/violation/protect, $value: false, $when: .=true}
      - {$to: port-security-config/port-security/violation/restrict, $value: false, $when: .=true}
    +port_security_violation_shutdown_vlan: port-security-config/port-security/violation/shutdown/vlan
    +port_security_mac_address_sticky: port-security-config/port-security/mac-address-sticky-on/mac-address/sticky
    +port_security_mac_addresses:
      $items: port-security-config/port-security/mac-address-config/mac-address/hw-address-access[hw-address={.}]
      $convert: dotted_mac
    +port_security_maximum:
      $first:
        - port-security-config/port-security/maximum-address-config/maximum/maximum
        - {$to: "port-security-config/port-security/maxcount[max-addresses={.}]", $read: empty}
    +port_security_maximum_vlan_access:
      - $when: mode
        $first:
          - port-security-config/port-security/maximum-address-config/maximum-vlan-access/maximum
          - {$to: "port-security-config/port-security/maxcount[max-addresses={.}]/vlan", $value: access}
      - $when: mode
        $first:
          - {$to: port-security-config/port-security/maximum-address-config/maximum-vlan-access/vlan, $value: access}
          - {$to: "port-security-config/port-security/maxcount[max-addresses={.}]", $value: true, $read: never}
    +port_security_maximum_vlan_voice:
      - $when: mode
        $first:
          - port-security-config/port-security/maximum-address-config/maximum-vlan-voice/maximum
          - {$to: "port-security-config/port-security/maxcount[max-addresses={.}]/vlan", $value: voice}
      - $when: mode
        $first:
          - {$to: port-security-config/port-security/maximum-address-config/maximum-vlan-voice/vlan, $value: voice}
          - {$to: "port-security-config/port-security/maxcount[max-addresses={.}]", $value: true, $read: never}

  switchport: &switchport
    $at: switchport-config/switchport
    mode:
      - mode/{.:access|trunk|dot1q-tunnel}
      - mode/private-vlan/{.:private-vlan-trunk=trunk|private-vlan-host=host|private-vlan-promiscuous=promiscuous}
      - {$to: mode/dynamic, $value: "{.:dynamic-auto=auto|dynamic-desirable=desirable}"}
    nonegotiate: nonegotiate
    host: host
    access_vlan: access/vlan/vlan
    voice_vlan: voice/vlan/vlan
    <<: *port_security
    +protected: protected
    +block_unicast: block/unicast
    +block_multicast: block/multicast
    +trunk_encapsulation: trunk/encapsulation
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
    <<: [*gateway, *routed]
    encapsulation_dot1q_vlan_id: encapsulation/dot1Q/vlan-id
    +encapsulation_dot1q_native: {$to: encapsulation/dot1Q/native, $when: encapsulation_dot1q_vlan_id}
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
    <<: [*mop, *port]
    negotiation_auto: negotiation/auto
    +storm_control: *storm_control
    +flowcontrol_receive: flowcontrol/receive
    +flowcontrol_send: flowcontrol/send
    +logging_event_trunk_status: logging/event/trunk-status
    +logging_event_bundle_status: logging/event/bundle-status
    +logging_event_spanning_tree: logging/event/spanning-tree
    +logging_event_status: logging/event/status
    +logging_event_subif_link_status: logging/event/subif-link-status
    +dampening: dampening
    ipv4:
      <<: *ipv4
      +dhcp_snooping_limit_rate: dhcp/snooping/limit/rate
      +verify_source: verify/source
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
      +bpdufilter: {$to: bpdufilter, $value: "{.:true=enable|false=disable}"}
      +cost: cost
      +port_priority: port-priority
      +vlans:
        $list: vlan[vlan-ids={id}]
        cost: cost
        port_priority: port-priority
      +mst_instances:
        $list: mst/mst-instance[instance={id}]
        cost: cost
        port_priority: port-priority
    device_tracking: device-tracking
    device_tracking_attached_policies: {$items: "device-tracking/attached-policies[attach-policy={.}]"}
    source_templates: &source_templates
      $list: source/template/template-name[template-name={name}]
      merge: merge

  ethernet: &ethernet
    media_type: media-type
    +crypto_map: crypto/map/tag
    speed: ["speed/value-{.}", "speed/{.:auto}"]
    speed_nonegotiate: speed/nonegotiate
    +duplex: duplex
    +mdix_auto: mdix/auto
    +keepalive: {$first: [keepalive-config/keepalive, keepalive]}
    +power_inline:
      $at: power/inline
      mode:
        - "{.:static|never}-choice"
        # A switch does not show the default.
        - {$to: static-choice, $value: false, $when: .=auto}
        - {$to: never-choice, $value: false, $when: .=auto}
      max: "{mode:auto|static}-choice/max"
      consumption: consumption
      priority: port/priority
      poe_ha: port/poe-ha
      perpetual_poe_ha: port/perpetual-poe-ha
      two_event: port/two-event
      four_pair_forced: four-pair/forced
      police: police
      police_action: police/action/{.:errdisable|log}
    +logging_event_power_inline_status: logging/event/power-inline-status
    +udld_port: udld/port
    +udld_port_aggressive: udld/port/aggressive
    +udld_port_disable: udld/port/disable
    +lldp_transmit: lldp/transmit
    +lldp_receive: lldp/receive
    +channel_protocol: channel-protocol
    +lacp_rate: lacp/rate
    +lacp_port_priority: lacp/port-priority
    +macro_description: macro/description
    +service_policy_type_control_subscriber: service-policy/type/control/subscriber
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
      +dot1x_credentials: dot1x/credentials
      +dot1x_supplicant_eap_profile: dot1x/supplicant/eap/profile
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
      +access_session_closed: access-session/closed
      +access_session_monitor: access-session/monitor
      +access_session_port_control: access-session/port-control-config
      +access_session_control_direction: access-session/control-direction-config
      +access_session_host_mode: access-session/host-mode-config/modes
      +authentication_open: authentication/open
      +authentication_port_control: authentication/port-control
      +authentication_control_direction: authentication/control-direction
      +authentication_host_mode: authentication/host-mode
      +authentication_violation: authentication/violation
      +authentication_timer_restart: authentication/timer/restart
      +authentication_timer_inactivity: authentication/timer/inactivity/value-config/value
      +authentication_timer_inactivity_dynamic: authentication/timer/inactivity/value-config/dynamic
      +authentication_timer_inactivity_server: authentication/timer/inactivity/server-config
      +authentication_timer_inactivity_server_dynamic: authentication/timer/inactivity/server-config/dynamic
      +authentication_order_dot1x: authentication/order-config/dot1x-config
      +authentication_order_dot1x_mab: authentication/order-config/dot1x-config/mab
      +authentication_order_dot1x_webauth: authentication/order-config/dot1x-config/webauth
      +authentication_order_mab: authentication/order-config/mab-config
      +authentication_order_mab_dot1x: authentication/order-config/mab-config/dot1x
      +authentication_order_mab_webauth: authentication/order-config/mab-config/webauth
      +authentication_order_webauth: authentication/order-config/webauth-config
      +authentication_priority_dot1x: authentication/priority-config/dot1x-config
      +authentication_priority_dot1x_mab: authentication/priority-config/dot1x-config/mab
      +authentication_priority_dot1x_webauth: authentication/priority-config/dot1x-config/webauth
      +authentication_priority_mab: authentication/priority-config/mab-config
      +authentication_priority_mab_dot1x: authentication/priority-config/mab-config/dot1x
      +authentication_priority_mab_webauth: authentication/priority-config/mab-config/webauth
      +authentication_priority_webauth: authentication/priority-config/webauth-config
      +authentication_event_fail_action_authorize_vlan: authentication/event/fail-config/action/authorize/vlan
      +authentication_event_fail_action_next_method: authentication/event/fail-config/action/next-method
      +authentication_event_no_response_action_authorize_vlan: authentication/event/no-response/action/authorize/vlan
      +authentication_event_server_alive_action_reinitialize: authentication/event/server/alive/action/reinitialize
      +authentication_event_server_dead_action_authorize: authentication/event/server/dead/action/authorize
      +authentication_event_server_dead_action_authorize_vlan: authentication/event/server/dead/action/authorize/vlan
      +authentication_event_server_dead_action_authorize_voice: authentication/event/server/dead/action/authorize/voice
      +authentication_event_server_dead_action_reinitialize_vlan: authentication/event/server/dead/action/reinitialize/vlan

  # Bridge domain interfaces and virtual port groups.
  basic: &basic
    <<: *mop
    +description: description
    +shutdown: shutdown
    +vrf_forwarding: vrf/forwarding
    +logging_event_link_status: logging/event/link-status-enable
    +ipv4:
      $at: ip
      address: address/primary/address
      address_mask: address/primary/mask
      secondary_addresses: *secondary_addresses
      unnumbered_interface_type: {$to: unnumbered, $value: "{.}{unnumbered_interface_id}"}
      helper_addresses: *helper_addresses
      access_group_in: *access_group_in
      access_group_out: *access_group_out
      nat_inside: nat/inside
      nat_outside: nat/outside

  vni_range: &vni_range
    ipv4_multicast_group: mcast-group/multicast-group-min
    ingress_replication: ir-cp-config/ingress-replication
    local_routing: ir-cp-config/local-routing

$at: interface
ethernets:
  $list: "{type:@ethernet}[name={id}]"
  $when: managed!=false
  $permanent: id!~\.
  <<: [*switched, *ethernet]
  subinterfaces:
    $list: ../{^type:@ethernet}[name={id}]
    $prefix: "{^id}."
    <<: *port
    logging_event_link_status: *missing
port_channels:
  $list: Port-channel[name={id}]
  <<: *switched
  +min_links: port-channel/min-links
  +lacp_max_bundle: lacp/max-bundle
  +network_access_control:
    access_session_monitor: access-session/monitor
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
    +ntp_disable: *missing
    +ntp_disable_protocol: *missing
    ipv6: {<<: *ipv6, +dhcp_relay_destinations: *missing}
    ipv4:
      <<: *ipv4
      dhcp_relay_source_interface_type: *missing
      dhcp_relay_source_interface_id: *missing
      dhcp_relay_information_option_vpn_id: *missing
      dhcp_snooping_trust: *missing
vlans:
  $list: Vlan[name={id}]
  $permanent: id=1
  <<: [*mop, *gateway, *routed]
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
  <<: [*hsrp_options, *basic]
  +hsrp: *hsrp
+virtual_port_groups:
  $list: VirtualPortGroup[name={id}]
  <<: *basic
tunnels:
  $list: Tunnel[name={name}]
  <<: *routed
  isis: {<<: *isis, network_point_to_point: *missing}
  logging_event_link_status_enable: logging/event/link-status-enable
  tunnel_source: tunnel/source
  tunnel_destination_ipv4: tunnel/destination-config/ipv4
  tunnel_vrf: tunnel/vrf-config/vrf-common/vrf
  tunnel_mode_ipsec_ipv4: {$first: [tunnel/mode/ipsec/ipv4, tunnel/mode/ipsec/ipv4-mode]}
  tunnel_mode_gre_multipoint: tunnel/mode/gre-config/multipoint
  tunnel_protection_ipsec_profile: tunnel/protection/ipsec/profile-option/name
  tunnel_protection_ipsec_profile_legacy: {$unsupported: write tunnel_protection_ipsec_profile}
  tunnel_key: tunnel/key
  tunnel_bandwidth_transmit: tunnel/bandwidth/transmit
  tunnel_bandwidth_receive: tunnel/bandwidth/receive
  ip_nhrp_authentication: {$to: ip/nhrp-v4/nhrp/authentication, $secret: true}
  ip_nhrp_network_id: ip/nhrp-v4/nhrp/network-id
  ip_nhrp_nhs:
    $list: ip/nhrp-v4/nhrp/nhs/ipv4[ipv4={ipv4}]
    nbma_ipv4: {$unsupported: true}
  ip_nhrp_map_multicast_dynamic: {$unsupported: true}
  ip_nhrp_map_multicast_nbma_ipv4: {$unsupported: true}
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
