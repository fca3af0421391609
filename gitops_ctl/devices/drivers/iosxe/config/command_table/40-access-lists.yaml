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
      action: >-
        {sequence} || {.} [{protocol}] [object-group {service_object_group}]
        {source.any?} [host {source.host}] [{source.prefix} {source.prefix_mask}] [object-group {source.object_group}] [fqdn-group {source.fqdn_group}]
        [{source.port_type:equal=eq,greater_than=gt,lesser_than=lt} [{source.port}] [{source.additional_equal_ports}]
        [{source.port_range_from} {source.port_range_to}]]
        {destination.any?} [host {destination.host}] [{destination.prefix} {destination.prefix_mask}] [object-group {destination.object_group}] [fqdn-group {destination.fqdn_group}]
        [{destination.port_type:equal=eq,greater_than=gt,lesser_than=lt} [{destination.port}] [{destination.additional_equal_ports}]
        [{destination.port_range_from} {destination.port_range_to}]]
        [{icmp_message_type} [{icmp_message_code}]] [{tcp_flags}] {ack?} {fin?} {psh?} {rst?} {syn?} {urg?} {established?}
        [dscp {dscp}] [precedence {precedence}] [tos {tos}] {fragments?} {log?} {log_input?}
  as_path: {entries: {$command: "ip as-path access-list {^number} {action} {regex}"}}
