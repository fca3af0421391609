hostname: hostname
mtu: system/mtu/size
switch_provision:
  $list: switch[number={number}]
  $permanent: true
  provision: provision
boot_system_bootfiles: {$items: "boot/system/bootfile/filename-list-ordered-by-user[filename={.}]"}
boot_system_flash_files: {$items: "boot/system/flash/flash-list-ordered-by-user[flash-leaf={.}]"}
diagnostic_bootup_level: diagnostic/bootup/level
memory_free_low_watermark_processor: memory/free/low-watermark/processor
redundancy: redundancy
redundancy_mode: redundancy/mode
transceiver_type_all_monitoring: transceivers/type/all/monitoring-enable/monitoring
power_redundancy_mode_combined: power/redundancy-mode-config/combined
power_supply_autolc_shutdown: power/supply/autoLC/shutdown
power_supply_autolc_priority: {$items: power/supply/autoLC/priority}
control_plane_service_policy_input: control-plane/service-policy/input
platform:
  $at: platform
  punt_keepalive_disable_kernel_core: punt-keepalive/disable-kernel-core
  punt_keepalive_settings_fatal_count: punt-keepalive/settings/fatal-count
  punt_keepalive_settings_transmit_interval: punt-keepalive/settings/transmit-interval
  punt_keepalive_settings_warning_count: punt-keepalive/settings/warning-count
archive:
  $at: archive
  log_config_logging_enable: log/config/logging/enable
  log_config_logging_size: log/config/logging/size
  maximum: maximum
  path: path
  time_period: time-period
  write_memory: write-memory
pnp_profiles:
  $list: pnp/profile[name={name}]
  transport_https_ipv4_ipv4_address: transport/https/ipv4/ipv4-address
  transport_https_ipv4_port: transport/https/ipv4/port
call_home_contact_email: call-home/contact-email-addr
call_home_cisco_tac_1_profile_active: call-home/tac-profile/profile/CiscoTAC-1/active
call_home_cisco_tac_1_destination_transport_method: call-home/tac-profile/profile/CiscoTAC-1/destination/transport-method

# Management access
enable_secret: {$to: enable/secret/secret, $secret: true}
enable_secret_level: enable/secret/level
enable_secret_type: {$to: enable/secret/type, $writeonly: true}
security_passwords_min_length: security/passwords/min-length
login_delay: login/delay
login_on_failure: login/on-failure
login_on_failure_log: login/on-failure/log
login_on_success: login/on-success
login_on_success_log: login/on-success/log
ip_scp_server_enable: ip/scp/server/enable
ip_ftp_passive: ip/ftp/passive-enable
ip_tcp_path_mtu_discovery: ip/tcp/path-mtu-discovery
ip_tcp_mss: ip/tcp/mss
ip_tcp_window_size: ip/tcp/window-size
tftp_source_interface_id: ip/tftp/source-interface/{tftp_source_interface_type:@interface}
ip_radius_source_interface_id: ip/radius/source-interface/{ip_radius_source_interface_type:@interface}
ip_radius_source_interface_vrf: ip/radius/source-interface/vrf
ip_tacacs_source_interface_id: ip/tacacs/source-interface/{ip_tacacs_source_interface_type:@interface}
ip_tacacs_source_interface_vrf: ip/tacacs/source-interface/vrf
ssh:
  $at: ip/ssh
  authentication_retries: authentication-retries
  time_out: time-out
  version: ssh-version
  bulk_mode: bulk-mode
  bulk_mode_window_size: bulk-mode/window-size
  source_interface_id: source-interface-config/{source_interface_type:@interface}
sftp:
  $at: ip/sftp
  username: username
  encryption: {$to: password/encryption, $writeonly: true}
  password: {$to: password/password-text, $secret: true}
http:
  $at: ip/http
  client_source_interface_id: {$to: client/source-interface, $value: "{client_source_interface_type}{.}"}
  access_class: access-class
  active_session_modules: active-session-modules
  authentication_aaa: authentication/aaa
  authentication_aaa_exec_authorization: authentication/aaa/exec-authorization
  authentication_aaa_login_authentication: authentication/aaa/login-authentication
  authentication_local: authentication/local
  client_secure_trustpoint: client/secure-trustpoint
  max_connections: max-connections
  secure_active_session_modules: secure-active-session-modules
  secure_server: secure-server
  secure_trustpoint: secure-trustpoint
  server: server
  tls_version: tls-version
  authentication_aaa_command_authorizations:
    $list: authentication/aaa/command-authorization[level={level}]
    name: name

# Names
ip_domain_lookup: ip/domain/lookup
ip_domain_lookup_nsap: ip/domain/lookup-settings/lookup/nsap
ip_domain_lookup_recursive: ip/domain/lookup-settings/lookup/recursive
ip_domain_name: ip/domain/name
ip_domain_lookup_source_interface_id: ip/domain/lookup-settings/lookup/source-interface/{ip_domain_lookup_source_interface_type:@interface}
ip_domain_lookup_vrfs:
  $list: ip/domain/lookup-settings/lookup/vrf[vrf-name={vrf}]
  source_interface_id: source-interface/{source_interface_type:@interface}
ip_domain_list_names: {$items: ip/domain/list/domain-name}
ip_domain_list_vrf_domain: ip/domain/list/vrf/domain-name
ip_domain_list_vrf: ip/domain/list/vrf/vrf-name
ip_name_servers: {$first: [{$items: ip/name-server/no-vrf-ordered}, {$items: ip/name-server/no-vrf}]}
ip_name_servers_vrf:
  $list: ip/name-server/vrf[word={vrf}]
  servers: {$first: [{$items: server-ip-list-ordered}, {$items: server-ip-list}]}
ip_hosts:
  - $when: "!vrf"
    $list: ip/host/host-list[name={name}]
    ips: {$first: [{$items: ip-list-ordered}, {$items: ip-list}]}
  - $when: vrf
    $list: ip/host/vrf[vrf-name={vrf}]/host-name[host-name={name}]
    ips: {$items: ip-list}

# Forwarding
ip_routing: ip/routing-conf/routing
ipv6_unicast_routing: ipv6/unicast-routing
ip_default_gateway: ip/default-gateway
ip_source_route: ip/source-route
ip_forward_protocol_nd: ip/forward-protocol-v2/nd
ip_bgp_community_new_format: ip/bgp-community/new-format
ip_routing_protocol_purge_interface: ip/routing-new/routing/protocol/purge/interface
multilink_ppp_bundle_name: multilink/bundle-name
ip_nbar_classification_dns_classify_by_domain: ip/nbar/classification/dns/classify-by-domain-with-default
mac_address_table_aging_time: mac/address-table/aging-time/val
ethernet_cfm_alarm_config_delay: ethernet/cfm/alarm-config/delay
ethernet_cfm_alarm_config_reset: ethernet/cfm/alarm-config/reset
cef_ipv4_include_ports_source: ip/cef-v2/load-sharing-v2/algorithm-v2/include-ports-v2/source
cef_ipv4_include_ports_destination: ip/cef-v2/load-sharing-v2/algorithm-v2/include-ports-v2/destination
cef_ipv6_include_ports_source: ipv6/cef-v2/load-sharing-v2/algorithm-v2/include-ports-v2/source
cef_ipv6_include_ports_destination: ipv6/cef-v2/load-sharing-v2/algorithm-v2/include-ports-v2/destination
port_channel_load_balance: port-channel/load-balance/load-balance
standby_redirects:
  - {$to: standby/redirects-config/redirects, $when: .=none, $value: true}
  - {$to: standby/redirects-config/redirect-enable-disable/redirects, $when: .=enable|disable}
table_maps:
  $list: table-map[name={name}]
  default: default
  mappings:
    $list: map-list[from={from}]
    to: to
track_objects:
  $first:
    - $list: track/tracked-object-v2[object-number={number}]
    - $list: track/tracked-object[object-number={number}]
  ip_sla_number: ip/sla/number
  ip_sla_reachability: {$first: [ip/sla/reachability-sla, ip/sla/reachability]}
ip_sla:
  $at: ip/sla
  entries:
    $list: entry[number={number}]
    icmp_echo_destination: icmp-echo/destination
    icmp_echo_source_ip: icmp-echo/source-ip
  schedules:
    $list: schedule[entry-number={entry_number}]
    life: life
    start_time_now: start-time/now-config

# Multicast
ip_multicast_routing: ip/multicast-routing
multicast_routing_switch: ip/mcr-conf/multicast-routing
ip_multicast_routing_distributed: ip/multicast-routing/distributed
ipv6_multicast_routing: ipv6/mcr-conf/multicast-routing
ip_multicast_route_limit: ip/multicast/route-limit-container/routelimit
multicast_routing_vrfs:
  $list: ip/multicast-routing/vrf[name={vrf}]
  distributed: distributed
igmp_snooping_querier: ip/igmp/snooping-entry/snooping/querier-conf/querier
igmp_snooping_querier_version: ip/igmp/snooping-entry/snooping/querier-entry/version
igmp_snooping_querier_max_response_time: ip/igmp/snooping-entry/snooping/querier-entry/max-response-time
igmp_snooping_querier_timer_expiry: ip/igmp/snooping-entry/snooping/querier-entry/timer/expiry
ipv6_mld_snooping: ipv6/mld/snooping-conf/snooping
ipv6_mld_snooping_querier: ipv6/mld/snooping-container/snooping/querier-conf/querier

# Network access control
access_session_mac_move_deny: access-session/mac-move/deny
authentication_mac_move_permit: authentication/mac-move/permit
authentication_mac_move_deny_uncontrolled: authentication/mac-move/deny-uncontrolled
cisp_enable: cisp/enable
device_classifier: {$first: [device/classifier-enable/classifier, device/classifier]}
epm_logging: epm/logging
subscriber_templating: subscriber/templating

# Module 0.1.0
cef:
  load_balance:
    ipv4:
      include_ports:
        $at: ip/cef-v2/load-sharing-v2/algorithm-v2/include-ports-v2
        source: source
        destination: destination
    ipv6:
      include_ports:
        $at: ipv6/cef-v2/load-sharing-v2/algorithm-v2/include-ports-v2
        source: source
        destination: destination
port_channel:
  load_balance: port-channel/load-balance/load-balance
