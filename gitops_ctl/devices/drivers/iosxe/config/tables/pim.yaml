$at: ip/pim
<<: &instance
  autorp: autorp-container/autorp
  autorp_listener: autorp-container/listener
  bsr_candidate_interface_id: bsr-candidate/{bsr_candidate_interface_type:@interface}
  bsr_candidate_mask: bsr-candidate/mask
  bsr_candidate_priority: bsr-candidate/priority
  bsr_candidate_accept_rp_candidate: bsr-candidate/accept-rp-candidate
  register_source_interface_id: register-source/{register_source_interface_type:@interface}
  ssm_range: ssm/range
  ssm_default: ssm/default
  rp_address: rp-address-conf/address
  rp_address_override: rp-address-conf/override
  rp_address_bidir: rp-address-conf/bidir
  rp_addresses:
    $list: rp-address-list[access-list={access_list}]
    rp_address: rp-address
    override: override
    bidir: bidir
  rp_candidates:
    $list: rp-candidate[interface={interface}]
    group_list: group-list
    interval: interval
    priority: priority
    bidir: bidir
vrfs:
  $list: vrf[id={vrf}]
  <<: *instance
  cache_rpf_oif: cache/rpf-oif
