dhcp:
  $flags: [ip dhcp, bootp ignore, relay bootp ignore, snooping information option allow-untrusted, snooping information option format remote-id hostname]
  snooping_information_option_format_remote_id_string: ip dhcp snooping information option format remote-id | string {.}
  snooping_database_url: {$line: "ip dhcp snooping database | {.}", $when: ".~:"}
  snooping_database_write_delay: ip dhcp snooping database write-delay | {.}

dhcp_pools:
  $mode: ip dhcp pool {name}
  host_number: host | {.} [{host_mask}]
  client_identifier: client-identifier | {.}
  hardware_address: hardware-address | {.}
  addresses:
    client_id:
      - {$line: 'address {ip} | client-id "{.}" {ascii?}', $when: ascii=true}
      - {$line: "address {ip} | client-id {.}", $when: ascii!=true}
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
  $flags: ["", import dns-server, import domain-name]
  sntp_addresses: {$line: "sntp address {.}", $each: true}
  bootfile_url: bootfile-url | {.}
  information_refresh_days: information refresh | {.} [{information_refresh_hours} [{information_refresh_minutes}]]
  information_refresh_infinite: information refresh | infinite
  prefix_delegation_pool_name: prefix-delegation pool {.} | [lifetime {prefix_delegation_pool_valid_lifetime} {prefix_delegation_pool_preferred_lifetime}]
  vendor_specifics:
    $mode: vendor-specific {enterprise_id}
    suboptions: {address: "suboption {number} | address {.}", hex: "suboption {number} | hex {.}"}

ipv6_local_pools:
  $command: ipv6 local pool {name} || {start_address} {prefix_length} [group {group}]
