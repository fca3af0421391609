hostname: hostname
mtu: system/mtu/size
switch_provision:
  $list: switch[number={number}]
  $permanent: true
  provision: provision
+stack_mac_persistent_timer: stack-mac/persistent/timer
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
+control_plane: {$to: control-plane, $permanent: always}  # the mode cannot be removed
+iox: iox
+file_prompt: file/prompt
+temperature_threshold_yellow: system/environment/temperature/threshold/yellow/delta-value
+scheduler_allocate:
  $at: scheduler/allocate
  interrupt_time: interrupt-time
  process_time: process-time
+exec_aliases:
  $list: alias/exec[alias-name={name}]
  command: new-alias-name
+configure_aliases:
  $list: alias/configure[alias-name={name}]
  command: new-alias-name
platform:
  $at: platform
  punt_keepalive_disable_kernel_core: punt-keepalive/disable-kernel-core
  punt_keepalive_settings_fatal_count: punt-keepalive/settings/fatal-count
  punt_keepalive_settings_transmit_interval: punt-keepalive/settings/transmit-interval
  punt_keepalive_settings_warning_count: punt-keepalive/settings/warning-count
  +console: console/output
  +qfp_utilization_monitor_load: qfp/utilization/monitor/load
  +sslvpn_use_pd: sslvpn/use-pd
archive:
  $at: archive
  log_config_logging_enable: log/config/logging/enable
  log_config_logging_size: log/config/logging/size
  +log_config_hidekeys: {$first: [log/config/hidekeys-new, log/config/hidekeys]}
  +log_config_notify_syslog: log/config/notify/syslog
  +log_config_notify_syslog_contenttype: log/config/notify/syslog/contenttype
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
+enable_password: {$to: enable/password/secret, $secret: true}
+enable_password_level: enable/password/level
+enable_password_type: {$to: enable/password/type, $writeonly: true}
security_passwords_min_length: security/passwords/min-length
login_delay: login/delay
login_on_failure: login/on-failure
login_on_failure_log: login/on-failure/log
login_on_success: login/on-success
login_on_success_log: login/on-success/log
+login_block:
  $at: login/block-config
  seconds: block-for
  attempts: attempts
  within: within
+login_quiet_mode_access_class: login/quiet-mode/access-class
+netconf_access_list: yang-interfaces-cfg-data/acl/netconf-yang-ssh/ipv4-acl-name
+netconf_ipv6_access_list: yang-interfaces-cfg-data/acl/netconf-yang-ssh/ipv6-acl-name
+privilege_levels:
  $list: privilege/mode[name={mode}]/level[privilege={level}]
  commands: {$items: "command-list[command={.}]"}
+privilege_all_levels:
  $list: privilege/mode[name={mode}]/all/level[privilege={level}]
  commands: {$items: "command-list[command={.}]"}
ip_scp_server_enable: ip/scp/server/enable
ip_ftp_passive: ip/ftp/passive-enable
+ftp:
  $at: ip/ftp
  source_interface_id: source-interface/{source_interface_type:@interface}
  username: username
  encryption: {$to: password/password-container/encryption, $writeonly: true}
  password: {$to: password/password-container/password, $secret: true}
+ip_bootp_server: ip/bootp/server
+ip_rcmd_domain_lookup: ip/rcmd/domain-lookup
+ip_telnet_comport_enable: ip/telnet/comport/enable
ip_tcp_path_mtu_discovery: ip/tcp/path-mtu-discovery
ip_tcp_mss: ip/tcp/mss
ip_tcp_window_size: ip/tcp/window-size
+ip_tcp_synwait_time: ip/tcp/synwait-time
+ip_tcp_selective_ack: ip/tcp/selective-ack
+ip_tcp_ack_tuning: {$first: [ip/tcp/ack-tuning-default/ack-tuning, ip/tcp/ack-tuning]}
+ip_tcp_rst_count: ip/tcp/RST-config/RST-count
+ip_tcp_rst_window: ip/tcp/RST-config/RST-window
+tftp_blocksize: ip/tftp/blocksize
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
  # `ip ssh rsa keypair-name` has no key: a new chassis lacks that key pair, and would stop SSH.
  +dh_min_size: dh/min/size
  +max_startups: maxstartups
  +logging_events: {$first: [logging/events-enable, logging/events]}
  +server_algorithm_encryption:
    $first:
      - {$items: server/algorithm/encryption/encrypt-options}
      - {$items: "server/algorithm/encryption/{.:aes128-ctr|aes192-ctr|aes256-ctr}"}  # these have no order
  +server_algorithm_mac: {$items: server/algorithm/mac/mac-options}
  +server_algorithm_kex: {$items: server/algorithm/kex/kex-options}
  +server_algorithm_hostkey: {$items: server/algorithm/hostkey/hostkey-options}
  +server_algorithm_publickey: {$items: server/algorithm/publickey/publickey-options}
  +server_algorithm_authentication: {$items: server/algorithm/authentication/authentication-options}
  +client_algorithm_encryption:
    $first:
      - {$items: client/algorithm/encryption/encrypt-options}
      - {$items: "client/algorithm/encryption/{.:aes128-ctr|aes192-ctr|aes256-ctr}"}  # these have no order
  +client_algorithm_mac: {$items: client/algorithm/mac/mac-options}
  +client_algorithm_kex: {$items: client/algorithm/kex/kex-options}
  +public_keys:
    $list: pubkey-chain/username[name={username}]
    hashes:
      $list: key-hash[key-type={type}][key-hash-value={hash}]
sftp:
  $at: ip/sftp
  username: username
  encryption: {$to: password/encryption, $writeonly: true}
  password: {$to: password/password-text, $secret: true}
http:
  $at: ip/http
  client_source_interface_id: {$to: client/source-interface, $value: "{client_source_interface_type}{.}"}
  access_class: {$first: [access-class, access-class-group/access-list-number]}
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
  +access_class_ipv4:
    - {$to: access-class-group/ipv4/ipv4-access-list-number, $when: '.~^\d+$'}
    - {$to: access-class-group/ipv4/word, $when: '.!~^\d+$'}
  +session_idle_timeout: session-idle-timeout
  +timeout_policy:
    $at: timeout-policy
    idle: idle
    life: life
    requests: requests
  authentication_aaa_command_authorizations:
    $list: authentication/aaa/command-authorization[level={level}]
    name: name

# Names
ip_domain_lookup: ip/domain/lookup
ip_domain_lookup_nsap: ip/domain/lookup-settings/lookup/nsap
ip_domain_lookup_recursive: ip/domain/lookup-settings/lookup/recursive
ip_domain_name: {$first: [ip/domain/name, ip/domain/name-container/name-no-vrf]}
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
ip_forward_protocol_nd: {$first: [ip/forward-protocol-v2/nd, {$to: ip/forward-protocol/protocol, $value: "{.:true=nd}"}]}
+ip_forward_protocol_udp:
  $at: ip/forward-protocol-v2/udp
  enable: {$to: ., $default: true, $permanent: always}  # its removal would turn off all UDP forwarding
  domain: domain
  nameserver: nameserver
  netbios_dgm: netbios-dgm
  netbios_ns: netbios-ns
  tacacs: tacacs
  tftp: tftp
  time: time
+ip_gratuitous_arps: {$first: [ip/gratuitous-arps-only/gratuitous-arps, ip/gratuitous-arps-conf/gratuitous-arps]}
+ip_icmp_rate_limit_unreachable: ip/icmp/rate-limit/unreachable/time
+fhrp_version_vrrp: fhrp/version/vrrp
ip_bgp_community_new_format: ip/bgp-community/new-format
ip_routing_protocol_purge_interface: ip/routing-new/routing/protocol/purge/interface
multilink_ppp_bundle_name: multilink/bundle-name
ip_nbar_classification_dns_classify_by_domain: ip/nbar/classification/dns/classify-by-domain-with-default
mac_address_table_aging_time: mac/address-table/aging-time/val
+mac_address_table_notification_change: mac/address-table/notification/change
+mac_address_table_notification_change_interval: mac/address-table/notification/change/interval
+mac_address_table_notification_change_history_size: mac/address-table/notification/change/history-size
+mac_address_table_notification_mac_move: mac/address-table/notification/mac-move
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
  +ip_sla_state: {$first: [ip/sla/state-sla, ip/sla/state]}
  +ip_route_prefix: ip/route/address
  +ip_route_mask: ip/route/mask
  +ip_route_reachability: {$first: [ip/route/reachability-ip, ip/route/reachability]}
  +ip_vrf: ip-wrapper/ip/vrf
  +list_boolean: {$first: [list/boolean-config, list/boolean]}
  +objects:
    $list: object[number={number}]
    negate: not
  +interface_type: {}
  +interface_id: {$to: interface/name, $value: "{interface_type}{.}"}
  +interface_protocol: interface/protocol
  +interface_routing: interface/routing
  +delay_down: delay/down
  +delay_up: delay/up
ip_sla:
  $at: ip/sla
  entries:
    $list: entry[number={number}]
    icmp_echo_destination: icmp-echo/destination
    icmp_echo_source_ip: icmp-echo/source-ip
    +icmp_echo_source_interface_type: {}
    +icmp_echo_source_interface_id: {$to: icmp-echo/source-interface, $value: "{icmp_echo_source_interface_type}{.}"}
    +icmp_echo_vrf: icmp-echo/vrf
    +icmp_echo_threshold: icmp-echo/threshold
    +icmp_echo_timeout: icmp-echo/timeout
    +icmp_echo_frequency: icmp-echo/frequency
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
+igmp_snooping_querier_address: ip/igmp/snooping-entry/snooping/querier-entry/address
+igmp_snooping_vlans:
  $list: ip/igmp/snooping-entry/snooping/vlan/range[range={id}]
  querier: querier
  querier_address: querier/address
ipv6_mld_snooping: ipv6/mld/snooping-conf/snooping
ipv6_mld_snooping_querier: ipv6/mld/snooping-container/snooping/querier-conf/querier

# Network access control
access_session_mac_move_deny: access-session/mac-move/deny
+authentication_critical_recovery_delay: authentication/critical/recovery/delay
authentication_mac_move_permit: authentication/mac-move/permit
authentication_mac_move_deny_uncontrolled: authentication/mac-move/deny-uncontrolled
+mab_request_format:
  $at: mab/request/format/attribute
  username_group_size: one/groupsize/size
  username_separator: one/groupsize/separator
  username_case: one/groupsize/case
  password_type: {$to: two/type, $writeonly: true}
  password: {$to: two/LINE, $secret: true}
  nas_identifier_access_vlan: thirty-two/vlan/access-vlan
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
