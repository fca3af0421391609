vrfs:
  $mode: vrf definition {name}
  description: description | {.}
  route_distinguisher: rd {.}
  rd_auto: rd-auto
  vpn_id: vpn id | {.}
  export_route_targets: {$line: "route-target export {.}", $each: true}
  import_route_targets: {$line: "route-target import {.}", $each: true}
  address_family_ipv4: &vrf_family
    $mode: address-family ipv4
    mdt:
      default_address: mdt default | {.}
      auto_discovery_vxlan: mdt auto-discovery vxlan | {auto_discovery_vxlan_inter_as?inter-as}
      overlay_use_bgp: mdt overlay use-bgp | {overlay_use_bgp_spt_only?spt-only}
      data_multicast: {$command: "mdt data {address} {wildcard} | [list {access_list}]"}
      data_threshold: mdt data threshold | {.}
    route_replicate: {$command: "route-replicate from vrf {name} unicast all || [route-map {route_map}]"}
    $exit: exit-address-family
    $when: enable!=false
    import_map: import map | {.}
    export_map: export map | {.}
    export_route_targets: {$line: "route-target export {.}", $each: true}
    import_route_targets: {$line: "route-target import {.}", $each: true}
    export_route_targets_stitching: {$line: "route-target export {.} stitching", $each: true}
    import_route_targets_stitching: {$line: "route-target import {.} stitching", $each: true}
  address_family_ipv6: {<<: *vrf_family, $mode: address-family ipv6}

ip_vrfs:
  $mode: ip vrf {name}
  description: description | {.}
  route_distinguisher: rd {.}
  import_map: import map | {.}
  export_map: export map | {.}
  export_route_targets: {$line: "route-target export {.}", $each: true}
  import_route_targets: {$line: "route-target import {.}", $each: true}
