access_lists:
  standard:
    $mode: ip access-list standard {name}
    entries:
      remark: &remark "{sequence} remark {.}"
      action: "{sequence} || {.} {any?} [host {host}] [{prefix} [{prefix_mask}]] {log?}"
  extended:
    $mode: ip access-list extended {name}
    entries:
      remark: *remark
      remarks: {$line: "{sequence} remark {.}", $each: true}
      evaluate: "{sequence} || evaluate {.}"
      action: >-
        {sequence} || {.} [{protocol}] [object-group {service_object_group}]
        {source.any?} [host {source.host}] [{source.prefix} {source.prefix_mask}]
        [object-group {source.object_group}] [fqdn-group {source.fqdn_group}] [geo-group {source.geo_group}]
        [{source.port_type:equal=eq,greater_than=gt,lesser_than=lt,not_equal=neq} [{source.port}]
        [{source.additional_equal_ports}] [{source.additional_not_equal_ports}] [{source.port_range_from} {source.port_range_to}]]
        {destination.any?} [host {destination.host}] [{destination.prefix} {destination.prefix_mask}]
        [object-group {destination.object_group}] [fqdn-group {destination.fqdn_group}] [geo-group {destination.geo_group}]
        [{destination.port_type:equal=eq,greater_than=gt,lesser_than=lt,not_equal=neq} [{destination.port}]
        [{destination.additional_equal_ports}] [{destination.additional_not_equal_ports}] [{destination.port_range_from} {destination.port_range_to}]]
        [{icmp_message_type} [{icmp_message_code}]] [{tcp_flags}] {ack?} {fin?} {psh?} {rst?} {syn?} {urg?} {established?}
        [match-all {match_all}] [match-any {match_any}] [dscp {dscp}] [precedence {precedence}] [tos {tos}] [option {option}]
        [ttl {ttl_type:equal=eq,greater_than=gt,lesser_than=lt,not_equal=neq} [{ttl}] [{ttl_range_from} {ttl_range_to}]]
        {fragments?} {log?} {log_input?} [time-range {time_range}] [reflect {reflect}]
  role_based:
    $mode: ip access-list role-based {name}
    entries:
      remark: *remark
      action: >-
        {sequence} || {.} {protocol} [{tcp_flags}] {ack?} {fin?} {psh?} {rst?} {syn?} {urg?} {established?}
        [match-all {match_all}] [match-any {match_any}] [dscp {dscp}] [precedence {precedence}] [tos {tos}] [option {option}]
        {fragments?} {log?} {log_input?} [time-range {time_range}]
  ipv6:
    $mode: ipv6 access-list {name}
    entries:
      remark: sequence {sequence} || remark {.}
      action: >-
        sequence {sequence} || {.} {protocol} [{service_object_group}]
        {source.any?} [host {source.host}] [{source.prefix}] [{source.address} {source.wildcard_bits}]
        [object-group {source.object_group}] [fqdn-group {source.fqdn_group}] [geo-group {source.geo_group}]
        [{source.port_type:equal=eq,greater_than=gt,lesser_than=lt,not_equal=neq} [{source.port}]
        [{source.additional_equal_ports}] [{source.additional_not_equal_ports}] [{source.port_range_from} {source.port_range_to}]]
        {destination.any?} [host {destination.host}] [{destination.prefix}] [{destination.address} {destination.wildcard_bits}]
        [object-group {destination.object_group}] [fqdn-group {destination.fqdn_group}] [geo-group {destination.geo_group}]
        [{destination.port_type:equal=eq,greater_than=gt,lesser_than=lt,not_equal=neq} [{destination.port}]
        [{destination.additional_equal_ports}] [{destination.additional_not_equal_ports}] [{destination.port_range_from} {destination.port_range_to}]]
        [{icmp_message_type} [{icmp_message_code}]] [{tcp_flags}] {ack?} {fin?} {psh?} {rst?} {syn?} {urg?} {established?}
        {auth?} {dest_option?} [dscp {dscp}] [flow-label {flow_label}] {fragments?} {hbh?} {log?} {log_input?}
        {mobility?} [mobility-type {mobility_type}] {routing?} [routing-type {routing_type}] [time-range {time_range}]
  as_path: {entries: {$command: "ip as-path access-list {^number} {action} {regex}"}}
