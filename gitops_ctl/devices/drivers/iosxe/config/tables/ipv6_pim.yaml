$at: ipv6/pim
<<: &rendezvous_point
  rp_address: rp-address/address
  rp_address_access_list: rp-address/access-list
  rp_address_bidir: rp-address/bidir
vrfs:
  $list: vrf[id={vrf}]
  <<: *rendezvous_point
