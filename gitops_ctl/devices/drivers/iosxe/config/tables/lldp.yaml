$at: lldp
run: run
holdtime: holdtime
timer: timer
ipv4_management_addresses: {$items: management-address/ipv4}
ipv6_management_addresses: {$items: management-address/ipv6}
management_vlan: management-vlan
system_names:
  $list: system-name[switch-id={switch_id}]
  name: name
