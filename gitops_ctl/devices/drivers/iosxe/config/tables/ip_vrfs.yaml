# `ip vrf`, the older form of a VRF, which has only IPv4.
$own: true
$list: ip/vrf[name={name}]
description: description
route_distinguisher: rd
import_map: import/map
export_map: export/map
import_route_targets: {$items: "route-target[direction=import][target={.}]"}
export_route_targets: {$items: "route-target[direction=export][target={.}]"}
