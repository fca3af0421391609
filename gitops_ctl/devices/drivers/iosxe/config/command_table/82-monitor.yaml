monitor_sessions:
  source_interface: {$command: "monitor session {^session_id} source interface {name} || [{direction}]"}
  source_vlans: {$command: "monitor session {^session_id} source vlan {id} || [{direction}]"}
  source_remote_vlan: monitor session {session_id} source remote vlan {.}
  filter_vlans: {$line: "monitor session {session_id} filter vlan {.}", $each: true}
  filter_access_list: monitor session {session_id} filter ip access-group {.}
  filter_packet_type: monitor session {session_id} filter packet-type {.} [{filter_packet_type_direction}]
  destination_interface:
    $command: >-
      monitor session {^session_id} destination interface {name} || [encapsulation {encapsulation}]
      {ingress?} [{ingress_encapsulation}] [vlan {ingress_vlan}]
  destination_remote_vlan: monitor session {session_id} destination remote vlan {.}
