logging:
  buffered_size: {$line: "~logging buffered | {.} [{buffered_severity}]", $merges: true}
  buffered_severity: {$line: "~logging buffered | {.}", $when: "!buffered_size", $merges: true}
  console_severity: logging console | {.}
  console: {$line: ~logging console, $when: "!console_severity"}
  monitor_severity: logging monitor | {.}
  monitor: {$line: ~logging monitor, $when: "!monitor_severity"}
  history_size: logging history size | {.}
  history_severity: logging history | {.}
  trap_severity: ~logging trap | {.}
  facility: logging facility | {.}
  origin_id_type: logging origin-id | {.}
  origin_id_name: logging origin-id | string {.}
  count: logging count
  userinfo: logging userinfo
  snmp_trap_severities: {$line: "logging snmp-trap {.}", $each: true}
  rate_limit_all: logging rate-limit | all {.}
  persistent_url: logging persistent | url {.} [size {persistent_size}] [filesize {persistent_filesize}]
  source_interface_id: logging source-interface | {source_interface_type}{.}
  source_interfaces_vrf: {interface_id: "logging source-interface {interface_type}{.} vrf {vrf}"}
  hosts:
    - $when: "ip!~:"
      $command: {$line: "logging host {ip} [vrf {vrf}]", $when: "!transport_udp_ports && !transport_tcp_ports && !transport_tls_ports"}
      transport_udp_ports: {$line: "logging host {ip} [vrf {vrf}] transport udp port {.}", $each: true}
      transport_tcp_ports: {$line: "logging host {ip} [vrf {vrf}] transport tcp port {.}", $each: true}
      transport_tls_ports: {$command: "logging host {^ip} [vrf {^vrf}] transport tls port {port} | [profile {profile}]"}
    - $when: "ip~:"
      $command: {$line: "logging host ipv6 {ip} [vrf {vrf}]", $when: "!transport_udp_ports && !transport_tcp_ports && !transport_tls_ports"}
      transport_udp_ports: {$line: "logging host ipv6 {ip} [vrf {vrf}] transport udp port {.}", $each: true}
      transport_tcp_ports: {$line: "logging host ipv6 {ip} [vrf {vrf}] transport tcp port {.}", $each: true}
      transport_tls_ports: {$command: "logging host ipv6 {^ip} [vrf {^vrf}] transport tls port {port} | [profile {profile}]"}
