system:
  hostname: hostname | {.}
  mtu: system mtu | {.}
  switch_provision: {provision: "switch {number} provision | {.}"}
  stack_mac_persistent_timer: stack-mac persistent timer | {.}
  boot_system_bootfiles: {$line: "boot system {.}", $each: true}
  boot_system_flash_files: {$line: "boot system flash {.}", $each: true}
  diagnostic_bootup_level: diagnostic bootup level | {.}
  memory_free_low_watermark_processor: memory free low-watermark processor | {.}
  enable_secret: enable secret [level {enable_secret_level}] | [{enable_secret_type}] {.}
  enable_password: enable password [level {enable_password_level}] | [{enable_password_type}] {.}
  control_plane: {$line: control-plane, $undo: ""}
  iox: iox
  file_prompt: file prompt | {.}
  temperature_threshold_yellow: system environment temperature threshold yellow | {.}
  scheduler_allocate: {$command: "scheduler allocate | {interrupt_time} {process_time}"}
  exec_aliases: {command: "alias exec {name} | {.}"}
  configure_aliases: {command: "alias configure {name} | {.}"}
  platform:
    console: platform console | {.}
    qfp_utilization_monitor_load: platform qfp utilization monitor load | {.}
    sslvpn_use_pd: platform sslvpn use-pd
  security_passwords_min_length: security passwords min-length | {.}
  login_delay: login delay | {.}
  login_block: {$command: "login block-for | {seconds} attempts {attempts} within {within}"}
  login_quiet_mode_access_class: login quiet-mode access-class | {.}
  netconf_access_list: netconf-yang ssh ipv4 access-list name | {.}
  netconf_ipv6_access_list: netconf-yang ssh ipv6 access-list name | {.}
  login_on_failure: login on-failure | {login_on_failure_log?log}
  login_on_success: login on-success | {login_on_success_log?log}
  privilege_levels: {commands: {$line: "privilege {mode} level {level} {.}", $each: true}}
  privilege_all_levels: {commands: {$line: "privilege {mode} all level {level} {.}", $each: true}}
  ip_routing: ~ip routing
  ipv6_unicast_routing: ipv6 unicast-routing
  ip_default_gateway: ip default-gateway | {.}
  ip_source_route: ~ip source-route
  ip_forward_protocol_nd: ~ip forward-protocol nd
  ip_forward_protocol_udp:
    enable: {$line: ip forward-protocol udp, $undo: ""}
    domain: ~ip forward-protocol udp domain
    nameserver: ~ip forward-protocol udp nameserver
    netbios_dgm: ~ip forward-protocol udp netbios-dgm
    netbios_ns: ~ip forward-protocol udp netbios-ns
    tacacs: ~ip forward-protocol udp tacacs
    tftp: ~ip forward-protocol udp tftp
    time: ~ip forward-protocol udp time
  ip_gratuitous_arps: ~ip gratuitous-arps
  ip_icmp_rate_limit_unreachable: ip icmp rate-limit unreachable | {.}
  fhrp_version_vrrp: fhrp version vrrp | {.}
  ip_bgp_community_new_format: ip bgp-community new-format
  ip_multicast_routing: ip multicast-routing | {ip_multicast_routing_distributed?distributed}
  multicast_routing_switch: ip multicast-routing
  ipv6_multicast_routing: ipv6 multicast-routing
  multicast_routing_vrfs: {$command: "ip multicast-routing vrf {vrf} | {distributed?}"}
  ip_domain_name: ip domain name | {.}
  ip_domain_lookup: ~ip domain lookup
  ip_domain_lookup_source_interface_id: ip domain lookup source-interface | {ip_domain_lookup_source_interface_type}{.}
  ip_domain_lookup_vrfs: {source_interface_id: "ip domain lookup vrf {vrf} source-interface | {source_interface_type}{.}"}
  ip_domain_list_names: {$line: "ip domain list {.}", $each: true}
  ip_domain_list_vrf_domain: ip domain list vrf {ip_domain_list_vrf} {.}
  ip_name_servers: ip name-server {.}
  ip_name_servers_vrf: {servers: "ip name-server vrf {vrf} {.}"}
  ip_hosts: {ips: "ip host [vrf {vrf}] {name} | {.}"}
  ip_scp_server_enable: ip scp server enable
  ip_ftp_passive: ~ip ftp passive
  ftp:
    source_interface_id: ip ftp source-interface | {source_interface_type}{.}
    username: ip ftp username | {.}
    password: ip ftp password | [{encryption}] {.}
  ip_bootp_server: ~ip bootp server
  ip_rcmd_domain_lookup: ~ip rcmd domain-lookup
  ip_telnet_comport_enable: ~ip telnet comport enable
  ip_tcp_path_mtu_discovery: ip tcp path-mtu-discovery
  ip_tcp_mss: ip tcp mss | {.}
  ip_tcp_window_size: ip tcp window-size | {.}
  ip_tcp_synwait_time: ip tcp synwait-time | {.}
  ip_tcp_selective_ack: ip tcp selective-ack
  ip_tcp_ack_tuning: ~ip tcp ack-tuning
  ip_tcp_rst_count: ip tcp RST-count | {.} [RST-window {ip_tcp_rst_window}]
  tftp_blocksize: ip tftp blocksize | {.}
  tftp_source_interface_id: ip tftp source-interface | {tftp_source_interface_type}{.}
  ip_radius_source_interface_id: ip radius source-interface {ip_radius_source_interface_type}{.} [vrf {ip_radius_source_interface_vrf}]
  ip_tacacs_source_interface_id: ip tacacs source-interface {ip_tacacs_source_interface_type}{.} [vrf {ip_tacacs_source_interface_vrf}]
  mac_address_table_aging_time: mac address-table aging-time | {.}
  mac_address_table_notification_change_interval: mac address-table notification change interval | {.}
  mac_address_table_notification_change_history_size: mac address-table notification change history-size | {.}
  mac_address_table_notification_change: mac address-table notification change
  mac_address_table_notification_mac_move: mac address-table notification mac-move
  port_channel_load_balance: port-channel load-balance | {.}
  port_channel: {load_balance: "port-channel load-balance | {.}"}
  multilink_ppp_bundle_name: multilink bundle-name | {.}
  igmp_snooping_querier: ip igmp snooping querier
  access_session_mac_move_deny: access-session mac-move deny
  authentication_critical_recovery_delay: authentication critical recovery delay | {.}
  authentication_mac_move_permit: authentication mac-move permit
  mab_request_format:
    username_group_size: mab request format attribute 1 | groupsize {.} separator {username_separator} [{username_case}]
    password: mab request format attribute 2 | [{password_type}] {.}
    nas_identifier_access_vlan: mab request format attribute 32 vlan access-vlan
  cisp_enable: cisp enable
  epm_logging: epm logging
  subscriber_templating: subscriber templating
  ssh:
    version: ip ssh version | {.}
    time_out: ip ssh time-out | {.}
    authentication_retries: ip ssh authentication-retries | {.}
    bulk_mode: ip ssh bulk-mode | [{bulk_mode_window_size}]
    source_interface_id: ip ssh source-interface | {source_interface_type}{.}
    dh_min_size: ip ssh dh min size | {.}
    max_startups: ip ssh maxstartups | {.}
    logging_events: ~ip ssh logging events
    server_algorithm_encryption: ip ssh server algorithm encryption | {.}
    server_algorithm_mac: ip ssh server algorithm mac | {.}
    server_algorithm_kex: ip ssh server algorithm kex | {.}
    server_algorithm_hostkey: ip ssh server algorithm hostkey | {.}
    server_algorithm_publickey: ip ssh server algorithm publickey | {.}
    server_algorithm_authentication: ip ssh server algorithm authentication | {.}
    client_algorithm_encryption: ip ssh client algorithm encryption | {.}
    client_algorithm_mac: ip ssh client algorithm mac | {.}
    client_algorithm_kex: ip ssh client algorithm kex | {.}
    public_keys:
      $within: ip ssh pubkey-chain
      hashes: {$within: "username {^username}", $command: "key-hash {type} {hash}"}
  http:
    server: ~ip http server
    secure_server: ~ip http secure-server
    access_class: ip http access-class | {.}
    access_class_ipv4: ip http access-class ipv4 | {.}
    session_idle_timeout: ip http session-idle-timeout | {.}
    timeout_policy: {$command: "ip http timeout-policy | idle {idle} life {life} requests {requests}"}
    authentication_local: ip http authentication local
    authentication_aaa: ip http authentication aaa
    authentication_aaa_login_authentication: ip http authentication aaa login-authentication | {.}
    authentication_aaa_exec_authorization: ip http authentication aaa exec-authorization | {.}
    authentication_aaa_command_authorizations: {name: "ip http authentication aaa command-authorization {level} | {.}"}
    secure_trustpoint: ip http secure-trustpoint | {.}
    tls_version: ip http tls-version | {.}
    max_connections: ip http max-connections | {.}
    active_session_modules: ip http active-session-modules | {.}
    secure_active_session_modules: ip http secure-active-session-modules | {.}
    client_secure_trustpoint: ip http client secure-trustpoint | {.}
    client_source_interface_id: ip http client source-interface | {client_source_interface_type}{.}
  archive:
    $within: archive
    path: path | {.}
    maximum: maximum | {.}
    time_period: time-period | {.}
    write_memory: write-memory
  track_objects:
    - ip_sla_number: track {number} | ip sla {.} {ip_sla_reachability?reachability} {ip_sla_state?state}
      ip_route_prefix: track {number} | ip route {.} {ip_route_mask} {ip_route_reachability?reachability}
      list_boolean: track {number} | list boolean {.}
      interface_id: track {number} | interface {interface_type}{.} {interface_protocol} {interface_routing?routing}
    - $within: track {number}
      ip_vrf: ip vrf | {.}
      objects: {$command: "object {number} | {negate?not}"}
      delay_down: delay | down {.} [up {delay_up}]
      delay_up: {$line: "delay | up {.}", $when: "!delay_down"}
  ip_sla:
    entries:
      $mode: ip sla {number}
      icmp_echo_destination: icmp-echo {.} [source-ip {icmp_echo_source_ip}] [source-interface {icmp_echo_source_interface_type}{icmp_echo_source_interface_id}]
      icmp_echo_vrf: vrf | {.}
      icmp_echo_threshold: threshold | {.}
      icmp_echo_timeout: timeout | {.}
      icmp_echo_frequency: frequency | {.}
    schedules: {$command: "ip sla schedule {entry_number} || [life {life}] {start_time_now?start-time now}"}

service:
  $flags: [service, password-encryption, tcp-keepalives-in, tcp-keepalives-out, compress-config, sequence-numbers, call-home, internal, unsupported-transceiver,
           tcp-small-servers, udp-small-servers, config]
  counters_max_age: service counters max age | {.}
  pad: ~service pad
  dhcp_config: ~service dhcp
  timestamps:
    debug_uptime: service timestamps debug | uptime
    debug_datetime: service timestamps debug | datetime {debug_datetime_msec?msec} {debug_datetime_localtime?localtime} {debug_datetime_show_timezone?show-timezone} {debug_datetime_year?year}
    log_uptime: service timestamps log | uptime
    log_datetime: service timestamps log | datetime {log_datetime_msec?msec} {log_datetime_localtime?localtime} {log_datetime_show_timezone?show-timezone} {log_datetime_year?year}

clock:
  calendar_valid: clock calendar-valid
  timezone: clock timezone | {.} [{timezone_offset_hours} [{timezone_offset_minutes}]]
  summer_time:
    recurring:
      $command: clock summer-time | {^zone} {enable?recurring} [{start_week} {start_weekday} {start_month} {start_time} {end_week} {end_weekday} {end_month} {end_time} [{offset}]]
    date:
      $command: clock summer-time | {^zone} {enable?date} {start_day} {start_month} {start_year} {start_time} {end_day} {end_month} {end_year} {end_time} [{offset}]
