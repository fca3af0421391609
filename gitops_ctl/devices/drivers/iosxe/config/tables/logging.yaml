# Of several merged mappings, PyYAML puts the keys of the last one first.
$blocks:
  ipv4_transport: &ipv4 {$list: "host/ipv4-host-transport-list[ipv4-host={ip}]"}
  ipv4_vrf_transport: &ipv4_vrf {$list: "host/ipv4-host-vrf-transport-list[ipv4-host={ip}][vrf={vrf}]"}
  ipv6_transport: &ipv6 {$list: "host/ipv6/ipv6-host-transport-list[ipv6-host={ip}]"}
  ipv6_vrf_transport: &ipv6_vrf {$list: "host/ipv6/ipv6-host-vrf-transport-list[ipv6-host={ip}][vrf={vrf}]"}
  udp: &udp
    transport_udp_ports: {$items: "transport/udp/port-config[port-number={.}]"}
  tcp: &tcp
    transport_tcp_ports: {$items: "transport/tcp/port-config[port-number={.}]"}
  tls: &tls
    transport_tls_ports:
      $list: transport/tls/port[port-number={port}]
      profile: profile

$at: logging
monitor_severity: monitor-config/common-config/monitor/severity
+monitor: {$to: monitor-config/monitor, $when: "!monitor_severity"}
buffered_size: {$first: [buffered-config/common-config/buffered/size-value, buffered/size-value]}
buffered_severity: {$first: [buffered-config/common-config/buffered/severity-level, buffered/severity-level]}
buffered_size_legacy: buffered/size-value
buffered_severity_legacy: buffered/severity-level
console: {$to: console-config/console, $when: "!console_severity"}  # a severity turns the console on by itself
console_severity: console-config/common-config/console/severity
facility: facility
history_size: history/size
history_severity: history/severity-level
trap: trap
trap_severity: trap/severity
origin_id_type: origin-id/type-value
origin_id_name: origin-id/string
file_name: file/name
file_max_size: file/max-size
file_min_size: file/min-size
file_severity: file/severity
count: count
+userinfo: userinfo
+snmp_trap_severities: {$items: "snmp-trap/{.:emergencies|alerts|critical|errors|warnings|notifications|informational|debugging}"}
persistent_url: persistent/url
persistent_size: persistent/size
persistent_filesize: persistent/filesize
rate_limit_all: rate-limit-config/common-config/rate-limit/all/common-options/range
source_interface_id:
  $to: source-interface-conf/interface-name-non-vrf
  $value: "{source_interface_type}{.}"
source_interfaces_vrf:
  $list: source-interface-conf/source-interface-vrf[vrf={vrf}]
  interface_id: {$to: interface-name, $value: "{interface_type}{.}"}

# YANG has one list for each combination of address family, VRF and explicit transport.
hosts:
  - $list: host/ipv4-host-list[ipv4-host={ip}]
    $when: "ip!~: && !vrf && !transport_udp_ports && !transport_tcp_ports && !transport_tls_ports"
  - $list: host/ipv4-host-vrf-list[ipv4-host={ip}][vrf={vrf}]
    $when: "ip!~: && vrf && !transport_udp_ports && !transport_tcp_ports && !transport_tls_ports"
  - $list: host/ipv6/ipv6-host-list[ipv6-host={ip}]
    $when: "ip~: && !vrf && !transport_udp_ports && !transport_tcp_ports && !transport_tls_ports"
  - $list: host/ipv6/ipv6-host-vrf-list[ipv6-host={ip}][vrf={vrf}]
    $when: "ip~: && vrf && !transport_udp_ports && !transport_tcp_ports && !transport_tls_ports"
  - {<<: [*udp, *ipv4], $when: "ip!~: && !vrf && transport_udp_ports"}
  - {<<: [*tcp, *ipv4], $when: "ip!~: && !vrf && transport_tcp_ports"}
  - {<<: [*tls, *ipv4], $when: "ip!~: && !vrf && transport_tls_ports"}
  - {<<: [*udp, *ipv4_vrf], $when: "ip!~: && vrf && transport_udp_ports"}
  - {<<: [*tcp, *ipv4_vrf], $when: "ip!~: && vrf && transport_tcp_ports"}
  - {<<: [*tls, *ipv4_vrf], $when: "ip!~: && vrf && transport_tls_ports"}
  - {<<: [*udp, *ipv6], $when: "ip~: && !vrf && transport_udp_ports"}
  - {<<: [*tcp, *ipv6], $when: "ip~: && !vrf && transport_tcp_ports"}
  - {<<: [*tls, *ipv6], $when: "ip~: && !vrf && transport_tls_ports"}
  - {<<: [*udp, *ipv6_vrf], $when: "ip~: && vrf && transport_udp_ports"}
  - {<<: [*tcp, *ipv6_vrf], $when: "ip~: && vrf && transport_tcp_ports"}
  - {<<: [*tls, *ipv6_vrf], $when: "ip~: && vrf && transport_tls_ports"}
rate_limit: {$unsupported: "only `type: all` with a `rate` can be written"}
