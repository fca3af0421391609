object_groups_network:
  $mode: object-group network {name}
  description: description | {.}
  hosts: {$line: "host {.}", $each: true}
  network_addresses: {$command: "{address} {mask}"}
  address_ranges: {$command: "range {start} {end}"}
  group_objects: {$line: "group-object {.}", $each: true}

object_groups_fqdn:
  $mode: object-group fqdn {name}
  description: description | {.}
  patterns: {$line: "pattern {.}", $each: true}
  group_objects: {$line: "group-object {.}", $each: true}

object_groups_service:
  $mode: object-group service {name}
  description: description | {.}
  $flags: ["", ahp, eigrp, esp, gre, icmp, igmp, ip, ipinip, nos, ospf, pcp, pim, icmp echo, icmp echo-reply, icmp redirect, icmp time-exceeded,
           icmp traceroute, icmp unreachable, icmp alternate-address, icmp conversion-error, icmp information-reply, icmp information-request,
           icmp mask-reply, icmp mask-request, icmp mobile-redirect, icmp parameter-problem, icmp router-advertisement, icmp router-solicitation,
           icmp source-quench, icmp timestamp-reply, icmp timestamp-request]
  tcp_protocol: tcp
  udp_protocol: udp
  tcp_dst_ports: {$command: "tcp {operator} {port}"}
  tcp_dst_port_ranges: {$command: "tcp range {min_port} {max_port}"}
  tcp_src_ports: {$command: "tcp source {operator} {port}"}
  udp_dst_ports: {$command: "udp {operator} {port}"}
  udp_dst_port_ranges: {$command: "udp range {min_port} {max_port}"}
  udp_src_ports: {$command: "udp source {operator} {port}"}
  tcp_udp_dst_ports: {$command: "tcp-udp {operator} {port}"}
  tcp_udp_dst_port_ranges: {$command: "tcp-udp range {min_port} {max_port}"}
  tcp_udp_src_ports: {$command: "tcp-udp source {operator} {port}"}
  tcp_src_port_ranges: {$command: "tcp source range {min_port} {max_port}"}
  tcp_src_dst_ports_op: {$command: "tcp source {src_operator} {src_port} {dst_operator} {dst_port}"}
  tcp_src_dst_range_ports_op: {$command: "tcp source {operator} {src_port} range {dst_min_port} {dst_max_port}"}
  tcp_src_range_dst_ports_op: {$command: "tcp source range {src_min_port} {src_max_port} {operator} {dst_port}"}
  tcp_src_range_dst_range_port_list: {$command: "tcp source range {src_min_port} {src_max_port} range {dst_min_port} {dst_max_port}"}
  udp_src_port_ranges: {$command: "udp source range {min_port} {max_port}"}
  udp_src_dst_ports_op: {$command: "udp source {src_operator} {src_port} {dst_operator} {dst_port}"}
  udp_src_dst_range_ports_op: {$command: "udp source {operator} {src_port} range {dst_min_port} {dst_max_port}"}
  udp_src_range_dst_ports_op: {$command: "udp source range {src_min_port} {src_max_port} {operator} {dst_port}"}
  udp_src_range_dst_range_port_list: {$command: "udp source range {src_min_port} {src_max_port} range {dst_min_port} {dst_max_port}"}
  tcp_udp_src_port_ranges: {$command: "tcp-udp source range {min_port} {max_port}"}
  tcp_udp_src_dst_ports_op: {$command: "tcp-udp source {src_operator} {src_port} {dst_operator} {dst_port}"}
  tcp_udp_src_dst_range_ports_op: {$command: "tcp-udp source {operator} {src_port} range {dst_min_port} {dst_max_port}"}
  tcp_udp_src_range_dst_ports_op: {$command: "tcp-udp source range {src_min_port} {src_max_port} {operator} {dst_port}"}
  tcp_udp_src_range_dst_range_port_list: {$command: "tcp-udp source range {src_min_port} {src_max_port} range {dst_min_port} {dst_max_port}"}
  group_objects: {$line: "group-object {.}", $each: true}
