# Of several merged mappings, PyYAML puts the keys of the last one first.
$blocks:
  host: &host
    encryption: {$to: encryption, $writeonly: true}
    version: version
    +informs: informs
    +traps: traps
    security_level: security-level
  community: &community
    community: {$secret: true}
  # A device does not return what belongs to an SNMPv3 user.
  access: &access
    access:
      $at: access-config
      ipv6_acl: {$to: ipv6-acl, $writeonly: true}
      standard_acl: {$to: standard-acl, $writeonly: true}
      acl_name: {$to: acl-name, $writeonly: true}
  privacy: &privacy
    $when: enable=true
    <<: *access
    password: {$to: password, $secret: true}

$at: snmp-server
chassis_id: chassis-id
contact: contact
enable_informs: enable/enable-choice/informs
enable_logging_getop: enable/enable-choice/logging/getop
enable_logging_setop: enable/enable-choice/logging/setop
enable_traps: enable/enable-choice/traps
ifindex_persist: ifindex/persist
location: location
packet_size: packetsize
queue_length: queue-length
system_shutdown: system-shutdown
+manager: manager
+ip_dscp: ip/dscp
source_interface_informs_id:
  - source-interface/informs/{source_interface_informs_type:@interface}
  - source-interface/informs/{source_interface_informs_type:PortChannelSubinterface=Port-channel-subinterface}/Port-channel
source_interface_traps_id:
  - source-interface/traps/{source_interface_traps_type:@interface}
  - source-interface/traps/{source_interface_traps_type:PortChannelSubinterface=Port-channel-subinterface}/Port-channel
contexts: {$items: "context[name={.}]"}
# A community and a user share one leaf. The community comes first, so that import treats the value as a secret.
hosts:
  - $list: host-config/ip-community[ip-address={ip}][community-or-user={community}]
    $when: "!vrf && !user"
    <<: [*community, *host]
  - $list: host-config/ip-community[ip-address={ip}][community-or-user={user}]
    $when: "!vrf"
    <<: *host
  - $list: host-config/ip-vrf-community[ip-address={ip}][vrf={vrf}][community-or-user={community}]
    $when: "!user"
    <<: [*community, *host]
  - $list: host-config/ip-vrf-community[ip-address={ip}][vrf={vrf}][community-or-user={user}]
    <<: *host
snmp_communities:
  $list: community-config[name={name}]
  name: {$secret: true}
  ipv4_acl: access-list-name
  ipv6_acl: ipv6
  permission: permission
  view: view
# It follows `snmp_communities`, whose entry for the same community it overrides.
+revoked_communities:
  $list: .
  name: {$to: "community-config[name={.}]", $value: false, $secret: true, $read: never}
views:
  $list: view[name={name}][mib={mib}]
  scope: inc-exl
groups:
  $list: group[id={name}]
  v3_security_levels:
    $list: v3/security-level-list[security-level={security_level}]
    context_node: context-node
    match_node: match-node
    read_node: read-node
    write_node: write-node
    notify_node: notify-node
    access_ipv6_acl: access-config/ipv6-acl
    access_standard_acl: access-config/standard-acl
    access_acl_name: access-config/acl-name
users:
  $list: user/names[username={name}][grpname={group}]
  v3_authentication:
    $at: v3/auth-config
    <<: *access
    algorithm:
      - {$to: algorithm, $when: ".!~^sha-2-", $writeonly: true}
      - {$to: sha-2, $value: "{.:sha-2-256=256|sha-2-384=384|sha-2-512=512}", $writeonly: true}
    password: {$to: password, $secret: true}
    privacy:
      $at: priv-config
      aes:
        $at: aes
        <<: *privacy
        algorithm: {$to: algorithm, $writeonly: true}
      des: {$at: des, <<: *privacy}
      des3: {$at: des3, <<: *privacy}
traps:
  $at: enable/enable-choice/traps
  auth_framework_sec_violation: auth-framework/sec-violation
  bfd: bfd
  bgp: snmp:bgp
  bgp_cbgp2: bgp/cbgp2
  bgp_cbgp2_state_changes: {$unsupported: true}
  bgp_cbgp2_threshold_prefix: {$unsupported: true}
  cbgp2: bgp-traps/cbgp2
  bridge_newroot: bridge/newroot
  bridge_topologychange: bridge/topologychange
  bulkstat_collection: bulkstat/collection
  bulkstat_transfer: bulkstat/transfer
  call_home_message_send_fail: call-home/message-send-fail
  call_home_server_fail: call-home/server-fail
  cef_inconsistency: cef/inconsistency
  cef_peer_fib_state_change: cef/peer-fib-state-change
  cef_peer_state_change: cef/peer-state-change
  cef_resource_failure: cef/resource-failure
  config: config
  config_copy: config-copy
  config_ctid: config-ctid
  cpu_threshold: cpu/threshold
  dhcp: dhcp
  eigrp: eigrp
  energywise: energywise
  entity: entity
  entity_diag_boot_up_fail: entity-diag/boot-up-fail
  entity_diag_hm_test_recover: entity-diag/hm-test-recover
  entity_diag_hm_thresh_reached: entity-diag/hm-thresh-reached
  entity_diag_scheduled_test_fail: entity-diag/scheduled-test-fail
  entity_perf_throughput_notif: entity-perf/throughput-notif
  envmon: envmon
  errdisable: errdisable
  event_manager: event-manager
  fast_reroute_protected: mpls/fast-reroute/protected
  flash_insertion: flash/insertion
  flash_lowspace: flash/lowspace
  flash_removal: flash/removal
  flowmon: flowmon
  fru_ctrl: fru-ctrl
  hsrp: hsrp
  ike_policy_add: ike/policy/add
  ike_policy_delete: ike/policy/delete
  ike_tunnel_start: ike/tunnel/start
  ike_tunnel_stop: ike/tunnel/stop
  ip_multicast: ipmulticast
  ipsec_cryptomap_add: ipsec/cryptomap/add
  ipsec_cryptomap_attach: ipsec/cryptomap/attach
  ipsec_cryptomap_delete: ipsec/cryptomap/delete
  ipsec_cryptomap_detach: ipsec/cryptomap/detach
  ipsec_too_many_sas: ipsec/too-many-sas
  ipsec_tunnel_start: ipsec/tunnel/start
  ipsec_tunnel_stop: ipsec/tunnel/stop
  ipsla: ipsla
  isis: isis
  license: license
  local_auth: local-auth
  mac_notification_change: mac-notification/change
  mac_notification_move: mac-notification/move
  mac_notification_threshold: mac-notification/threshold
  memory_bufferpeak: memory/bufferpeak
  mpls_ldp: mpls/ldp
  mpls_rfc_ldp: mpls/rfc/ldp
  +mpls_rfc_traffic_eng: mpls/rfc/traffic-eng
  mpls_traffic_eng: mpls/traffic-eng
  mpls_vpn: mpls/vpn
  msdp: msdp
  nhrp_nhc: nhrp/nhc
  nhrp_nhp: nhrp/nhp
  nhrp_nhs: nhrp/nhs
  nhrp_quota_exceeded: nhrp/quota-exceeded
  ospf_config_errors: ospf-config/errors/enable
  ospf_config_lsa: ospf-config/lsa/enable
  ospf_config_retransmit: ospf-config/retransmit/enable
  ospf_config_state_change: ospf-config/state-change/enable
  ospf_errors_enable: ospf-config/cisco-specific/errors/enable
  ospf_lsa_enable: ospf-config/cisco-specific/lsa/enable
  ospf_nssa_trans_change: ospf-config/cisco-specific/state-change/nssa-trans-change
  ospf_retransmit_enable: ospf-config/cisco-specific/retransmit/enable
  ospf_shamlink_interface: ospf-config/cisco-specific/state-change/shamlink/interface
  ospf_shamlink_neighbor: ospf-config/cisco-specific/state-change/shamlink/neighbor
  ospfv3_config_errors: ospfv3-config/errors/enable
  ospfv3_config_state_change: ospfv3-config/state-change/enable
  ospfv3_errors_legacy: {$unsupported: write ospfv3_config_errors}
  ospfv3_state_change_legacy: {$unsupported: write ospfv3_config_state_change}
  pim_invalid_pim_message: pim/invalid-pim-message
  pim_neighbor_change: pim/neighbor-change
  pim_rp_mapping_change: pim/rp-mapping-change
  port_security: port-security
  power_ethernet_group: power-ethernet/group
  power_ethernet_police: power-ethernet/police
  pw_vc: pw/vc
  rep: rep
  rf: rf
  smart_license: smart-licenseing/smart-license
  snmp_authentication: snmp/authentication
  snmp_coldstart: snmp/coldstart
  snmp_linkdown: snmp/linkdown
  snmp_linkup: snmp/linkup
  snmp_warmstart: snmp/warmstart
  stackwise: stackwise
  stpx_inconsistency: stpx/inconsistency
  stpx_loop_inconsistency: stpx/loop-inconsistency
  stpx_root_inconsistency: stpx/root-inconsistency
  syslog: syslog
  transceiver_all: transceiver/all
  tty: tty
  udld_link_fail_rpt: udld/link-fail-rpt
  udld_status_change: udld/status-change
  vlan_membership: vlan-membership
  vlancreate: vlancreate
  vlandelete: vlandelete
  vrfmib_vnet_trunk_down: vrfmib/vnet-trunk-down
  vrfmib_vnet_trunk_up: vrfmib/vnet-trunk-up
  vrfmib_vrf_down: vrfmib/vrf-down
  vrfmib_vrf_up: vrfmib/vrf-up
  vtp: vtp
  aaa_server: aaa_server
  adslline: adslline
  alarm_type: alarms/alarm-type
  casa: casa
  cnpd: cnpd
  dial: dial
  dlsw: dlsw
  ds1: ds1
  dsp_card_status: dsp/card-status
  dsp_oper_state: dsp/oper-state
  ether_oam: ether-oam
  ethernet_cfm_alarm: ethernet/cfm/alarm
  ethernet_cfm_cc_config: ethernet/cfm/cc/config
  ethernet_cfm_cc_cross_connect: ethernet/cfm/cc/cross-connect
  ethernet_cfm_cc_loop: ethernet/cfm/cc/loop
  ethernet_cfm_cc_mep_down: ethernet/cfm/cc/mep-down
  ethernet_cfm_cc_mep_up: ethernet/cfm/cc/mep-up
  ethernet_cfm_crosscheck_mep_missing: ethernet/cfm/crosscheck/mep-missing
  ethernet_cfm_crosscheck_mep_unknown: ethernet/cfm/crosscheck/mep-unknown
  ethernet_cfm_crosscheck_service_up: ethernet/cfm/crosscheck/service-up
  ethernet_evc_create: ethernet/evc/create
  ethernet_evc_delete: ethernet/evc/delete
  ethernet_evc_status: ethernet/evc/status
  firewall_serverstatus: firewall/serverstatus
  frame_relay_config_bundle_mismatch: frame-relay-config/frame-relay-options/frame-relay/multilink/bundle-mismatch
  frame_relay_config_only: frame-relay-config/only-frame-relay/frame-relay
  frame_relay_config_subif_configs: frame-relay-config/frame-relay-options/frame-relay/subif-configs/subif
  frame_relay_multilink_bundle_mismatch: frame-relay/multilink/bundle-mismatch
  frame_relay_subif_count: frame-relay/subif/count
  frame_relay_subif_interval: frame-relay/subif/interval
  ip_local_pool: ip/local/pool
  isdn_call_information: isdn/call-information
  isdn_chan_not_avail: isdn/chan-not-avail
  isdn_ietf: isdn/ietf
  isdn_layer2: isdn/layer2
  l2tun_pseudowire_status: l2tun/pseudowire/status
  l2tun_session: l2tun/session
  l2tun_tunnel: l2tun/tunnel
  lisp: lisp
  mpls: mpls
  mpls_rfc: mpls/rfc
  mvpn: mvpn
  pfr: pfr
  pimstdmib_interface_election: pimstdmib/interface-election
  pimstdmib_invalid_join_prune: pimstdmib/invalid-join-prune
  pimstdmib_invalid_register: pimstdmib/invalid-register
  pimstdmib_neighbor_loss: pimstdmib/neighbor-loss
  pimstdmib_rp_mapping_change: pimstdmib/rp-mapping-change
  pki: pki
  pppoe: pppoe
  resource_policy: resource-policy
  rsvp: rsvp
  sonet: sonet
  srp: srp
  vdsl2line: vdsl2line
  voice: voice
  vrrp: vrrp
  entity_qfp_mem_res_thresh: entity-qfp/mem-res-thresh
  entity_qfp_throughput_notif: entity-qfp/throughput-notif
  entity_sensor: entity-sensor
  entity_state: entity-state
  +atm_subif: atm/subif
  +c3g: c3g
  +diameter: diameter
  +lte: LTE
