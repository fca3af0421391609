profiles:
  $list: l2vpn/evpn_cont/l2-profile/evpn/profile/profile-name-list[name={name}]
  evi_base: evi-base
  l2vni_base: l2vni-base
  re_originate_route_type5: {$unsupported: true}
