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
           icmp traceroute, icmp unreachable]
  tcp_protocol: tcp
  udp_protocol: udp
  tcp_dst_ports: {$command: "tcp {operator} {port}"}
  tcp_dst_port_ranges: {$command: "tcp range {min_port} {max_port}"}
  tcp_src_ports: {$command: "tcp source {operator} {port}"}
  udp_dst_ports: {$command: "udp {operator} {port}"}
  udp_dst_port_ranges: {$command: "udp range {min_port} {max_port}"}
  udp_src_ports: {$command: "udp source {operator} {port}"}
  group_objects: {$line: "group-object {.}", $each: true}
