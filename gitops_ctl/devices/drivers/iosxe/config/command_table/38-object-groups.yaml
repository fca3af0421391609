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
