$blocks:
  - &static
    $atomic: true
    extendable: extendable
    no_alias: no-alias
    no_payload: no-payload
    route_map: route-map
    reversible: reversible

$at: ip/nat
inside_source_interfaces:
  $list: inside/source/list-interface/list[id={id}]
  interfaces:
    $list: interface[name={interface_type}{interface_id}]
    $atomic: true
    overload: overload-new
+pools:
  $list: pool[id={name}]
  $atomic: true
  start_address: start-address
  end_address: end-address
  netmask: netmask
  prefix_length: prefix-length
  type: type
+inside_source_pools:
  $list: inside/source/list-pool/list[id={id}]
  pools:
    $list: pool[name={name}]
    $atomic: true
    overload: overload-new
+inside_source_route_maps:
  $list: inside/source/route-map[route-map-name={route_map}]
  interfaces:
    $list: interface[name={interface_type}{interface_id}]
    $atomic: true
    overload: {$to: overload, $default: true}
  pools:
    $list: pool[pool-name={name}]
    $atomic: true
    overload: overload
+inside_source_static_entries:
  - $when: "!vrf"
    $list: inside/source/static/nat-static-transport-list[local-ip={local_ip}][global-ip={global_ip}]
    <<: *static
    network: {$to: network-config, $when: .=true, $value: network}
    mask: mask
  - $when: vrf
    $list: inside/source/static/nat-static-transport-list-with-vrf[local-ip={local_ip}][global-ip={global_ip}][vrf={vrf}]
    <<: *static
    match_in_vrf: match-in-vrf
+inside_source_static_ports:
  - $when: global_ip
    $list: "inside/source/static/nat-static-transport-list-port-fwd[protocol={protocol}][local-ip={local_ip}]\
      [local-port={local_port}][global-ip={global_ip}][global-port={global_port}]"
    <<: *static
  - $when: "!global_ip"
    $list: inside/source/static/nat-static-proto-transport-interface-list[proto={protocol}][local-ip={local_ip}][local-port={local_port}]
    $atomic: true
    interface_id: {$first: ["interface-new/{interface_type:@interface}", "interface/{interface_type:@interface}"]}
    global_port: global-port
+outside_source_static_entries:
  $list: outside/source/static/nat-static-transport-list-no-vrf[global-ip={global_ip}][local-ip={local_ip}]
  $atomic: true
  extendable: extendable
  no_payload: no-payload
+service_gatekeeper: {$first: [service/gatekeeper, service/gatekeeper-new]}
+translation_timeout: translation/timeout/time-val
+translation_tcp_timeout: translation/tcp-timeout/time-val
+translation_udp_timeout: translation/udp-timeout/time-val
+translation_max_entries: translation/max-entries/num-entries
