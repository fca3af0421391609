system:
  - $flags: ["", device classifier, ipv6 mld snooping, ipv6 mld snooping querier, authentication mac-move deny-uncontrolled,
             ip domain lookup nsap, ip domain lookup recursive, ip routing protocol purge interface, power redundancy-mode combined,
             ip nbar classification dns classify-by-domain]
    redundancy: redundancy
    power_supply_autolc_shutdown: power supply autoLC shutdown
    power_supply_autolc_priority: power supply autoLC priority | {.}
    platform:
      punt_keepalive_disable_kernel_core: ~platform punt-keepalive disable-kernel-core
      punt_keepalive_settings_fatal_count: platform punt-keepalive settings fatal-count | {.}
      punt_keepalive_settings_transmit_interval: platform punt-keepalive settings transmit-interval | {.}
      punt_keepalive_settings_warning_count: platform punt-keepalive settings warning-count | {.}
    archive:
      $within: archive
      $inner:
        $within: log config
        log_config_logging_enable: logging enable
        log_config_logging_size: logging size | {.}
        log_config_notify_syslog: notify syslog | [contenttype {log_config_notify_syslog_contenttype}]
        log_config_hidekeys: ~hidekeys
    pnp_profiles:
      $mode: pnp profile {name}
      transport_https_ipv4_ipv4_address: transport https | ipv4 {.} [port {transport_https_ipv4_port}]
    sftp: {username: "ip sftp username | {.}", password: "ip sftp password | [{encryption}] {.}"}
    ethernet_cfm_alarm_config_delay: ethernet cfm alarm delay | {.}
    ethernet_cfm_alarm_config_reset: ethernet cfm alarm reset | {.}
    standby_redirects:
      - {$line: standby redirects, $when: .=none}
      - {$line: "standby redirects | {.}", $when: .!=none}
    table_maps: {$mode: "table-map {name}", mappings: {to: "map from {from} to {.}"}, default: "default | {.}"}
    cef_ipv4_include_ports_source: &ipv4_ports
      $line: ip cef load-sharing algorithm | include-ports {cef_ipv4_include_ports_source?source} {cef_ipv4_include_ports_destination?destination}
      $when: .=true
    cef_ipv4_include_ports_destination: *ipv4_ports
    cef_ipv6_include_ports_source: &ipv6_ports
      $line: ipv6 cef load-sharing algorithm | include-ports {cef_ipv6_include_ports_source?source} {cef_ipv6_include_ports_destination?destination}
      $when: .=true
    cef_ipv6_include_ports_destination: *ipv6_ports
    ip_multicast_route_limit: ip multicast route-limit | {.}
    igmp_snooping_querier_version: ip igmp snooping querier version | {.}
    igmp_snooping_querier_max_response_time: ip igmp snooping querier max-response-time | {.}
    igmp_snooping_querier_timer_expiry: ip igmp snooping querier timer expiry | {.}
    igmp_snooping_querier_address: ip igmp snooping querier address | {.}
    igmp_snooping_vlans:
      querier: ip igmp snooping vlan {id} querier
      querier_address: ip igmp snooping vlan {id} querier address | {.}
  - {$within: redundancy, redundancy_mode: "mode | {.}"}
  - {$within: transceiver type all, transceiver_type_all_monitoring: monitoring}
  - {$within: control-plane, control_plane_service_policy_input: "service-policy input {.}"}
  - $within: call-home
    call_home_contact_email: contact-email-addr | {.}
    $inner:
      $within: profile "CiscoTAC-1"
      call_home_cisco_tac_1_profile_active: ~active
      call_home_cisco_tac_1_destination_transport_method: destination transport-method {.}

service:
  password_recovery: ~service password-recovery

logging:
  file_name: logging file | {.} [{file_max_size} [{file_min_size}]] [{file_severity}]

license:
  udi_pid: {$line: "license udi | pid {.} sn {udi_sn}", $generated: true}
  boot_level: license boot level | {.} [addon {boot_level_network_advantage_addon}] [addon {boot_level_network_essentials_addon}]
  smart_transport_type: license smart transport | {.:Off=off}
  smart_url_cslu: license smart url cslu | {.}
  smart_enable: license smart enable
  accept_eula: license accept end user agreement

stackwise_virtual:
  $within: stackwise-virtual
  domain: domain | {.}
  dual_active_detection_pagp: dual-active detection pagp
  dual_active_detection_pagp_trust_channel_group: dual-active detection pagp trust channel-group {.}
  interfaces:
    $within: interface {type}{id}
    $top: true
    link: stackwise-virtual link | {.}
    dual_active_detection: stackwise-virtual dual-active-detection
