templates:
  $mode: template {name}
  storm_control:
    broadcast_level_threshold: storm-control broadcast level | {.}
    broadcast_level_bps_threshold: storm-control broadcast level | bps {.}
    broadcast_level_pps_threshold: storm-control broadcast level | pps {.}
    multicast_level_threshold: storm-control multicast level | {.}
    multicast_level_bps_threshold: storm-control multicast level | bps {.}
    multicast_level_pps_threshold: storm-control multicast level | pps {.}
    $flags: [storm-control, action shutdown, action trap]
  spanning_tree:
    portfast: spanning-tree portfast | {portfast_edge?edge} {portfast_network?network} {portfast_disable?disable}
    bpduguard: spanning-tree bpduguard | enable
    service_policy: spanning-tree service-policy
  switchport:
    access_vlan: switchport access vlan | {.}
    trunk_native_vlan_id: switchport trunk native vlan | {.}
    trunk_native_vlan_tag: switchport trunk native vlan tag
    trunk_allowed_vlans:
      vlans: switchport trunk allowed vlan | {.}
      all: {$line: switchport trunk allowed vlan | all, $when: .=true}
      none: {$line: switchport trunk allowed vlan | none, $when: .=true}
    mode: switchport mode | {.}
    nonegotiate: switchport nonegotiate
    block_unicast: switchport block unicast
    voice_vlan: switchport voice vlan | {.}
    private_vlan_host_association_primary_range: switchport private-vlan host-association | {.} {private_vlan_host_association_secondary_range}
    port_security_maximum_ranges:
      $command:
        - {$line: "switchport port-security maximum {range} {vlan?}", $when: vlan_access!=true}
        - {$line: "switchport port-security maximum {range} vlan access", $when: vlan_access=true}
    port_security_violation_protect: switchport port-security violation | protect
    port_security_violation_restrict: switchport port-security violation | restrict
    port_security_violation_shutdown: switchport port-security violation | shutdown
    port_security_aging_time: switchport port-security aging time | {.}
    port_security_aging_type: {$line: "switchport port-security aging type | {.}", $when: .=absolute|inactivity}
    port_security_aging_type_inactivity: switchport port-security aging type | inactivity
    port_security_aging_static: switchport port-security aging static
    port_security: switchport port-security
  network_access_control:
    dot1x_pae: dot1x pae | {.}
    dot1x_timeout_quiet_period: dot1x timeout quiet-period | {.}
    dot1x_timeout_ratelimit_period: dot1x timeout ratelimit-period | {.}
    dot1x_timeout_server_timeout: dot1x timeout server-timeout | {.}
    dot1x_timeout_supp_timeout: dot1x timeout supp-timeout | {.}
    dot1x_timeout_tx_period: dot1x timeout tx-period | {.}
    dot1x_max_req: dot1x max-req | {.}
    dot1x_max_reauth_req: dot1x max-reauth-req | {.}
    mab: mab | {mab_eap?eap}
    access_session_monitor: ~access-session monitor
    access_session_host_mode: access-session host-mode | {.}
    access_session_control_direction: access-session control-direction | {.}
    access_session_closed: access-session closed
    access_session_port_control: access-session port-control | {.}
    access_session_interface_template_sticky: access-session interface-template sticky | [timer {access_session_interface_template_sticky_timer}]
    authentication_periodic: authentication periodic
    authentication_timer_reauthenticate_range: authentication timer reauthenticate | {.}
    authentication_timer_reauthenticate_server: authentication timer reauthenticate | server
    cts_role_based_enforcement: ~cts role-based enforcement
    cts_manual: cts manual
    $inner:
      $within: cts manual
      cts_manual_policy_static_sgt: policy static | sgt {.} {cts_manual_policy_static_trusted?trusted}
      cts_manual_propagate_sgt: ~propagate sgt
  subscriber_aging_inactivity_timer_value: subscriber aging | inactivity-timer {.} {subscriber_aging_inactivity_timer_probe?probe}
  subscriber_aging_probe: subscriber aging | probe
  service_policy_type_control_subscriber: service-policy type control subscriber {.}
  service_policy_input: service-policy input {.}
  service_policy_output: service-policy output {.}
  device_tracking: device-tracking | [vlan {device_tracking_vlan_range}]
  device_tracking_attached_policies: {$command: "device-tracking attach-policy {name} | [vlan {vlan_range}]"}
  ipv4:
    access_group_in: ip access-group {.} in
    access_group_out: ip access-group {.} out
    dhcp_snooping_limit_rate: ip dhcp snooping limit rate | {.}
    dhcp_snooping_trust: ip dhcp snooping trust
  load_interval: load-interval | {.}
  source_template: source template {.}
