dhcp:
  $flags: [ip dhcp, relay bootp ignore, snooping information option allow-untrusted, snooping information option format remote-id hostname]
  snooping_information_option_format_remote_id_string: ip dhcp snooping information option format remote-id | string {.}

dhcp_pools:
  $mode: ip dhcp pool {name}
  host_number: host | {.} [{host_mask}]
  secondary_networks: {mask: "network {number} {.} {secondary?}"}
  client_name: client-name | {.}
  bootfile: bootfile | {.}
  next_servers: next-server | {.}
  lease_infinite: lease | infinite
  utilization_mark_high: utilization mark high | {.} {utilization_mark_high_log?log}
  utilization_mark_low: utilization mark low | {.} {utilization_mark_low_log?log}
  subnet_prefix_length: subnet prefix-length | {.}
  options:
    ascii: option {option_code} | ascii {.}
    hex: option {option_code} | hex {.}
    ip: option {option_code} | ip {.}

ipv6_dhcp_pools:
  $mode: ipv6 dhcp pool {name}
  vrf: vrf | {.}
  address_prefixes: {$command: "address prefix {address} | [lifetime {valid_lifetime} {preferred_lifetime}]"}
  link_addresses: {$command: "link-address {address}"}
  dns_servers: {$line: "dns-server {.}", $each: true}
  domain_names: {$line: "domain-name {.}", $each: true}
