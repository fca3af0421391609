$list: ip/dhcp/pool[id={name}]
vrf: vrf
domain_name: domain-name
bootfile: bootfile
client_name: client-name
network_number: network/primary-network/number
network_mask: network/primary-network/mask
host_number: host/number
host_mask: host/mask
+client_identifier: client-identifier
+hardware_address: {$to: hardware-address/hardware-address-val, $convert: dotted_mac}
+addresses:
  $list: address[ip={ip}]
  client_id: client-id
  ascii: ascii
default_routers: {$items: default-router/default-router-list}
dns_servers: {$items: dns-server/dns-server-list}
next_servers: {$items: next-server}
lease_days: lease/lease-value/days
lease_hours: lease/lease-value/hours
lease_minutes: lease/lease-value/minutes
lease_infinite: lease/infinite
utilization_mark_high: utilization/mark/high/high-value
utilization_mark_high_log: utilization/mark/high/log
utilization_mark_low: utilization/mark/low/low-value
utilization_mark_low_log: utilization/mark/low/log
subnet_prefix_length: subnet/prefix-length
secondary_networks:
  $list: network/secondary-network[number={number}]
  mask: mask
  secondary: {$to: secondary, $default: true}
options:
  $list: option/option-range[option-range={option_code}]
  ascii: ascii-new
  hex: hex-new/hex-line
  ip: {$first: [{$items: ip-ordered}, {$items: ip-new}]}
  ip_legacy: {$items: ip-new}
