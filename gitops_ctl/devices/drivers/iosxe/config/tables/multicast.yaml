$at: ip/multicast
<<: &multipath
  multipath: multipath
  multipath_s_g_hash: multipath/s-g-hash
vrfs:
  $list: vrf[name={vrf}]
  <<: *multipath
