mpls:
  label_range_min: mpls label range | {.} {label_range_max}
  label_protocol: mpls label protocol | {.}
  ldp_explicit_null: mpls ldp explicit-null
  traffic_eng_tunnels: mpls traffic-eng tunnels
  ldp_router_id_interface_id: mpls ldp router-id | {ldp_router_id_interface_type}{.} {ldp_router_id_force?force}
