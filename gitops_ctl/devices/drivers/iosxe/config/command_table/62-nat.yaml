nat:
  translation_timeout: ip nat translation timeout | {.}
  translation_tcp_timeout: ip nat translation tcp-timeout | {.}
  translation_udp_timeout: ip nat translation udp-timeout | {.}
  translation_max_entries: ip nat translation max-entries | {.}
  service_gatekeeper: ip nat service gatekeeper
  pools:
    $command: ip nat pool {name} || {start_address} {end_address} [netmask {netmask}] [prefix-length {prefix_length}] [type {type}]
  inside_source_static_entries:
    $command: >-
      ip nat inside source static {network?} {local_ip} {global_ip} [{mask}] [vrf {vrf}] ||
      {no_alias?} {no_payload?} [route-map {route_map}] {reversible?} {extendable?} {match_in_vrf?}
  inside_source_static_ports:
    $command: >-
      ip nat inside source static {protocol} {local_ip} {local_port} [{global_ip}] [interface {interface_type}{interface_id}]
      {global_port} || {no_alias?} {no_payload?} [route-map {route_map}] {reversible?} {extendable?}
  inside_source_interfaces:
    interfaces: {$command: "ip nat inside source list {^id} interface {interface_type}{interface_id} || {overload?}"}
  inside_source_pools:
    pools: {$command: "ip nat inside source list {^id} pool {name} || {overload?}"}
  inside_source_route_maps:
    interfaces:
      overload:
        $line: ip nat inside source route-map {^route_map} interface {interface_type}{interface_id} overload
        $default: true
    pools: {$command: "ip nat inside source route-map {^route_map} pool {name} || {overload?}"}
  outside_source_static_entries:
    $command: ip nat outside source static {global_ip} {local_ip} || {extendable?} {no_payload?}
