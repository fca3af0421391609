$own: true
$list: monitor/session[id={session_id}]
source_interface:
  $list: source/interface[name={name}]
  $atomic: true
  direction: direction
source_vlans:
  $first:
    - {$list: "source/vlan-list[vlan_set={id}]", $atomic: true, direction: direction_set}
    - {$list: source/vlan, id: vlan, direction: direction}  # holds one VLAN
source_remote_vlan: source/remote/vlan
filter_vlans: {$items: "filter/vlan[id={.}]"}
filter_access_list: filter/ip/access-group/acl-name
filter_packet_type: filter/packet-type/status
filter_packet_type_direction: filter/packet-type/direction
destination_interface:
  $list: destination/interface[name={name}]
  $atomic: true
  encapsulation: encapsulation
  ingress: ingress
  ingress_encapsulation: {$to: ingress-encap, $when: ingress=true}
  ingress_vlan: {$to: vlan, $when: ingress=true}
destination_remote_vlan: destination/remote/vlan
