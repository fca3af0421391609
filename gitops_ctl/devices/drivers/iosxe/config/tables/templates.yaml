$list: template/template_details[template_name={name}]
service_policy_type_control_subscriber: service-policy/type/control/subscriber
service_policy_input: service-policy/input/policy-map-name
service_policy_output: service-policy/output/policy-map-name
source_template: source/template
load_interval: load-interval
subscriber_aging_inactivity_timer_probe: subscriber/aging/inactivity-timer/probe
subscriber_aging_inactivity_timer_value: subscriber/aging/inactivity-timer/value
subscriber_aging_probe: subscriber/aging/probe
device_tracking: device-tracking
device_tracking_attached_policies:
  $list: device-tracking/attach-policy/policy-name[policy-name={name}]
  vlan_range: vlan/vlan-range
device_tracking_vlan_range: device-tracking/vlan/vlan-range
network_access_control:
  dot1x_pae: dot1x/pae
  dot1x_max_reauth_req: dot1x/max-reauth-req
  dot1x_max_req: dot1x/max-req
  dot1x_timeout_tx_period: dot1x/timeout/tx-period
  dot1x_timeout_quiet_period: dot1x/timeout/quiet-period
  dot1x_timeout_supp_timeout: dot1x/timeout/supp-timeout
  dot1x_timeout_ratelimit_period: dot1x/timeout/ratelimit-period
  dot1x_timeout_server_timeout: dot1x/timeout/server-timeout
  mab: mab
  mab_eap: mab/eap
  access_session_closed: access-session/closed
  access_session_monitor: access-session/monitor
  access_session_port_control: access-session/port-control
  access_session_control_direction: access-session/control-direction
  access_session_host_mode: access-session/host-mode
  access_session_interface_template_sticky: access-session/interface-template/sticky
  access_session_interface_template_sticky_timer: access-session/interface-template/sticky/timer
  authentication_periodic: authentication/periodic
  authentication_timer_reauthenticate_server: authentication/timer/reauthenticate/server
  authentication_timer_reauthenticate_range: authentication/timer/reauthenticate/range
  cts_manual: cts/manual
  cts_manual_policy_static_sgt: cts/manual/policy/static/sgt
  cts_manual_policy_static_trusted: cts/manual/policy/static/trusted
  cts_manual_propagate_sgt: cts/manual/propagate/sgt
  cts_role_based_enforcement: cts/role-based/enforcement
switchport:
  $at: switchport
  mode: mode/{.:access|trunk}
  nonegotiate: nonegotiate
  block_unicast: block/unicast
  port_security: port-security
  port_security_aging_static: port-security/aging/static
  port_security_aging_time: port-security/aging/time
  port_security_aging_type:
    - port-security/aging/type/{.:inactivity}
    - {$to: port-security/aging/type, $value: false, $when: .=absolute}
    - {$to: port-security/aging/type, $when: .=true|false}  # module 0.1.0
  port_security_aging_type_inactivity: port-security/aging/type/inactivity  # module 0.1.0 only
  port_security_maximum_ranges:
    $list: port-security/maximum/range[range={range}]
    vlan: vlan
    vlan_access: vlan/access
  port_security_violation_protect: port-security/violation/protect
  port_security_violation_restrict: port-security/violation/restrict
  port_security_violation_shutdown: port-security/violation/shutdown
  access_vlan: access/vlan
  voice_vlan: voice/vlan
  private_vlan_host_association_primary_range: private-vlan/host-association/primary-range
  private_vlan_host_association_secondary_range: private-vlan/host-association/secondary-range
  trunk_native_vlan_tag: trunk/native/vlan/tag
  trunk_native_vlan_id: trunk/native/vlan/vlan-id
  trunk_allowed_vlans:
    $at: trunk/allowed/vlan
    all: all
    none: none
    vlans: {$to: vlans, $convert: vlan_set}
    ids: &moved {$unsupported: "module 1.0.0 has it below `vlans`; write `trunk_allowed_vlans: {vlans: {ids, ranges}}`"}
    ranges: *moved
    add: {$unsupported: true}
    except: {$unsupported: true}
    remove: {$unsupported: true}
  trunk_allowed_vlans_legacy: {$unsupported: write trunk_allowed_vlans}
  enable: {$unsupported: true}
  $also: {$to: trunk/allowed/vlan/all, $when: "mode=trunk && !trunk_allowed_vlans"}
spanning_tree:
  $at: spanning-tree
  bpduguard: bpduguard/enable
  service_policy: service-policy
  portfast: portfast
  portfast_disable: portfast/disable
  portfast_edge: portfast/edge
  portfast_network: portfast/network
storm_control:
  $at: storm-control
  broadcast_level_pps_threshold: broadcast/level/pps/threshold
  broadcast_level_bps_threshold: broadcast/level/bps/threshold
  broadcast_level_threshold: broadcast/level/threshold
  multicast_level_pps_threshold: multicast/level/pps/threshold
  multicast_level_bps_threshold: multicast/level/bps/threshold
  multicast_level_threshold: multicast/level/threshold
  action_shutdown: action/shutdown
  action_trap: action/trap
ipv4:
  $at: ip
  access_group_in: access-group[direction=in]/access-list
  access_group_out: access-group[direction=out]/access-list
  dhcp_snooping_limit_rate: dhcp/snooping/limit/rate
  dhcp_snooping_trust: dhcp/snooping/trust
