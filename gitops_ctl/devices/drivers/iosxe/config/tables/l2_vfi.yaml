$at: l2/vfi[name={name}]
mode: mode
vpn_id: vpn/id
neighbors:
  $list: neighbor[router-id={ip_address}]
  encapsulation: encapsulation
