parameter_maps:
  $list: parameter-map/type/inspect[name={name}]
  type: {$ignore: every parameter map is of type inspect}
  alert: alert/on
  application_inspect_dns: application-inspect/dns
  application_inspect_exec: application-inspect/exec
  application_inspect_ftp: application-inspect/ftp
  application_inspect_gtp: application-inspect/gtp
  application_inspect_h323: application-inspect/h323
  application_inspect_http: application-inspect/http
  application_inspect_imap: application-inspect/imap
  application_inspect_login: application-inspect/login
  application_inspect_msrpc: application-inspect/msrpc
  application_inspect_netbios: application-inspect/netbios
  application_inspect_pop3: application-inspect/pop3
  application_inspect_rtsp: application-inspect/rtsp
  application_inspect_shell: application-inspect/shell
  application_inspect_sip: application-inspect/sip
  application_inspect_skinny: application-inspect/skinny
  application_inspect_smtp: application-inspect/smtp
  application_inspect_sunrpc: application-inspect/sunrpc
  application_inspect_tftp: application-inspect/tftp
  audit_trail: audit-trail/on
  dns_timeout: dns-timeout
  icmp_idle_time: icmp/idle-time/timeout
  icmp_idle_time_ageout: icmp/idle-time/ageout-time
  icmp_unreachable_allow: icmp-unreachable-allow
  log_dropped_packets: log/dropped-packets
  log_flow: log/flow
  max_incomplete_high: max-incomplete/high
  max_incomplete_low: max-incomplete/low
  one_minute_high: one-minute/high
  one_minute_low: one-minute/low
  sessions_maximum: sessions/maximum
  sessions_packet: sessions/packet
  sessions_rate_high: sessions/rate/high/value
  sessions_rate_high_time: sessions/rate/high/time
  sessions_rate_low: sessions/rate/low/value
  sessions_rate_low_time: sessions/rate/low/time
  tcp_finwait_time: tcp/finwait-time/timeout
  tcp_finwait_time_ageout: tcp/finwait-time/ageout-time
  tcp_half_close_reset_off: tcp/half-close/reset/off
  tcp_half_open_reset_off: tcp/half-open/reset/off
  tcp_idle_reset_off: tcp/idle/reset/off
  tcp_idle_time: tcp/idle-time/timeout
  tcp_idle_time_ageout: tcp/idle-time/ageout-time
  tcp_max_incomplete_host: tcp/max-incomplete/host/value
  tcp_max_incomplete_host_block_time: tcp/max-incomplete/host/block-time
  tcp_synwait_time: tcp/synwait-time/timeout
  tcp_synwait_time_ageout: tcp/synwait-time/ageout-time
  tcp_window_scale_enforcement_loose: tcp/window-scale-enforcement/loose
  udp_half_open_idle_time: udp/half-open/idle-time/timeout
  udp_half_open_idle_time_ageout: udp/half-open/idle-time/ageout-time
  udp_idle_time: udp/idle-time/timeout
  udp_idle_time_ageout: udp/idle-time/ageout-time
  zone_mismatch_drop: zone-mismatch/drop

class_maps:
  $list: policy/class-map[name={name}]
  type: type
  subscriber: subscriber
  prematch: prematch
  description: description
  match:
    $at: match
    # The model has room for one numbered access list.
    access_groups: &access_groups
      - {$items: access-group/index, $when: '.~^\d+$'}
      - {$items: access-group/name, $when: '.!~^\d+$'}
    access_groups_legacy: *access_groups
    authorizing_method_priority_greater_than: {$items: authorizing-method-priority/greater-than}
    class_maps: {$items: class-map}
    dscp: {$items: dscp}
    +cos: {$items: cos}
    ip_dscp: {$items: ip/dscp}
    ip_precedence: {$items: ip/precedence}
    authorization_status_authorized: authorization-status/authorized
    result_type_aaa_timeout: result-type/aaa-timeout
    result_type_success: result-type/success
    authorization_status_unauthorized: authorization-status/unauthorized
    activated_service_templates:
      $list: activated-service-template[service-name={service_name}]
    method_dot1x: method/dot1x
    result_type_method_dot1x_authoritative: result-type/method/dot1x/authoritative
    result_type_method_dot1x_agent_not_found: result-type/method/dot1x/agent-not-found
    result_type_method_dot1x_method_timeout: result-type/method/dot1x/method-timeout
    method_mab: method/mab
    result_type_method_mab_authoritative: result-type/method/mab/authoritative
    protocols: {$items: "protocol/protocols-list[protocols={.}]"}

policy_maps:
  $list: policy/policy-map[name={name}]
  type: type
  subscriber: subscriber
  description: description
  classes:
    $list: class[name={name}]
    type: type
    action: policy/action
    log: policy/log
    parameter_map: policy/parameter-map
    actions:
      $list: action-list[action-type={type}]
      bandwidth_bits: bandwidth/bits
      bandwidth_percent: bandwidth/percent
      bandwidth_remaining_option: bandwidth/remaining/rem-option
      bandwidth_remaining_percent: bandwidth/remaining/percent
      bandwidth_remaining_ratio: bandwidth/remaining/ratio
      priority_level: priority/level
      priority_burst: priority/burst
      +priority_percent: priority/percent
      +priority_kbps: priority/kilo-bits
      +fair_queue_dynamic_queues: fair-queue/dynamic-queues
      queue_limit: queue-limit/queue-limit-value
      queue_limit_type: queue-limit/queue-limit-type
      shape_average_bit_rate: shape/average/bit-rate
      shape_average_bits_per_interval_excess: shape/average/bits-per-interval-excess
      shape_average_bits_per_interval_sustained: shape/average/bits-per-interval-sustained
      shape_average_burst_size_sustained: shape/average/burst-size-sustained
      shape_average_ms: shape/average/ms
      shape_average_percent: shape/average/percent
      police_target_bitrate_conform_transmit: police-target-bitrate/police/actions/conform-transmit/conform-action/transmit
      police_target_bitrate_exceed_transmit: police-target-bitrate/police/actions/exceed-transmit/exceed-action/transmit
      police_target_bitrate: police-target-bitrate/police/bit-rate
      police_target_bitrate_conform_burst_byte: police-target-bitrate/police/confirm_burst-byte
      police_target_bitrate_excess_burst_byte: police-target-bitrate/police/excess_burst-byte
      police_target_bitrate_exceed_drop: police-target-bitrate/police/actions/exceed-drop/exceed-action/drop
      police_cir: police-policy-map/police/cir
      police_bc: police-policy-map/police/bc
      police_be: police-policy-map/police/be
      police_pir: police-policy-map/police/pir
      police_pir_be: police-policy-map/police/pir-be/be
      police_cir_conform_transmit: police-policy-map/police/actions/conform-transmit/conform-action/transmit
      police_cir_exceed_drop: police-policy-map/police/actions/exceed-drop/exceed-action/drop
      police_rate_percent: police-rate-percent/police/rate/percent/percentage
      +police_rate: police-rate-unit/police/rate/units
      +police_rate_unit: police-rate-unit/police/rate/xps
      queue_buffers_ratio: queue-buffers/ratio
      set_dscp: set/dscp/dscp-val
      +set_cos: set/cos/val
      service_policy: service-policy
  events:
    $list: event[event-type={event_type}]
    name: {$ignore: the type names an event}
    match_type: match-type
    classes:
      $list: class-number[number={number}]
      class: class
      execution_type: execution-type
      actions:
        $list: action-number[number={number}]
        pause_reauthentication: pause/reauthentication
        authorize: authorize
        terminate_config: terminate-config
        activate_service_template_config_service_template: activate/service-template-config/service-template
        activate_service_template_config_aaa_list: activate/service-template-config/aaa-list
        activate_service_template_config_precedence: activate/service-template-config/precedence
        activate_service_template_config_replace_all: activate/service-template-config/replace-all
        activate_interface_template: activate/interface-template
        activate_policy_type_control_subscriber: activate/policy/type/control/subscriber
        deactivate_interface_template: deactivate/interface-template
        deactivate_service_template: deactivate/service-template
        deactivate_policy_type_control_subscriber: deactivate/policy/type/control/subscriber
        authenticate_using_method: authenticate/using/method
        authenticate_using_retries: authenticate/using/retries
        authenticate_using_retry_time: authenticate/using/retry-time
        authenticate_using_priority: authenticate/using/priority
        authenticate_using_aaa_config: {$ignore: the keyword aaa is sent with the method lists}
        authenticate_using_authc_list: authenticate/using/aaa/authc-list
        authenticate_using_authz_list: authenticate/using/aaa/authz-list
        authenticate_using_aaa_authc_list_legacy: authenticate/using/aaa/authc-list
        authenticate_using_aaa_authz_list_legacy: authenticate/using/aaa/authz-list
        authenticate_using_both: authenticate/using/both
        authenticate_using_parameter_map: authenticate/using/parameter-map
        replace: replace
        restrict: restrict
        clear_session: clear-session
        clear_authenticated_data_hosts_on_port: clear-authenticated-data-hosts-on-port
        protect: protect
        err_disable: err-disable
        resume_reauthentication: resume/reauthentication
        authentication_restart: authentication-restart
        set_domain: set-domain
        unauthorize: unauthorize
        notify: notify
        set_timer_name: set-timer/name
        set_timer_value: set-timer/value
        map_attribute_to_service_table: map/attribute-to-service/table
        # Module 0.1.0
        authenticate_using_aaa_authc_list: authenticate/using/aaa/authc-list
        authenticate_using_aaa_authz_list: authenticate/using/aaa/authz-list
parameter_map_webauth_global: {$unsupported: true}
