pim:
  <<: &pim
    rp_address: ip pim [vrf {vrf}] rp-address {.} {rp_address_override?override} {rp_address_bidir?bidir}
    rp_addresses: {$command: "ip pim [vrf {^vrf}] rp-address {rp_address} {access_list} {override?} {bidir?}"}
    autorp: ~ip pim [vrf {vrf}] autorp
    autorp_listener: ip pim [vrf {vrf}] autorp listener
    register_source_interface_id: ip pim [vrf {vrf}] register-source | {register_source_interface_type}{.}
    bsr_candidate_interface_id: >-
      ip pim [vrf {vrf}] bsr-candidate | {bsr_candidate_interface_type}{.} [{bsr_candidate_mask} [{bsr_candidate_priority}]]
      [accept-rp-candidate {bsr_candidate_accept_rp_candidate}]
    rp_candidates:
      $command: ip pim [vrf {^vrf}] rp-candidate {interface} | [group-list {group_list}] [interval {interval}] [priority {priority}] {bidir?}
    ssm_default: ip pim [vrf {vrf}] ssm | default
    ssm_range: ip pim [vrf {vrf}] ssm | range {.}
  vrfs: *pim

ipv6_pim:
  rp_address: &ipv6_rp ipv6 pim [vrf {vrf}] rp-address {.} [{rp_address_access_list}] {rp_address_bidir?bidir}
  vrfs: {rp_address: *ipv6_rp}

msdp:
  <<: &msdp
    peers: {$command: "ip msdp [vrf {^vrf}] peer {host} | [connect-source {connect_source_interface_type}{connect_source_interface_id}] [remote-as {remote_as}]"}
    passwords: {password: "ip msdp [vrf {^vrf}] password peer {host} | [{encryption}] {.}"}
    originator_id_interface_id: ip msdp [vrf {vrf}] originator-id | {originator_id_interface_type}{.}
  vrfs: *msdp

multicast:
  multipath: ip multicast multipath | [s-g-hash {multipath_s_g_hash}]
  vrfs: {multipath: "ip multicast vrf {vrf} multipath | [s-g-hash {multipath_s_g_hash}]"}
