$list: object-group/network[name={name}]
description: obj-Mode-config-network-group/description
hosts: {$items: "obj-Mode-config-network-group/host[ipv4-host={.}]"}
network_addresses:
  $list: obj-Mode-config-network-group/network_address[ipv4_addr={address}][ipv4_mask={mask}]
address_ranges:
  $list: obj-Mode-config-network-group/addr-ranges[addr-range-start={start}][addr-range-end={end}]
group_objects: {$items: "obj-Mode-config-network-group/group-objects[network-group={.}]"}
