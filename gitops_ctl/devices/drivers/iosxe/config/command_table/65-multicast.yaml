pim:
  <<: &pim
    rp_address: ip pim [vrf {vrf}] rp-address {.} {rp_address_override?override} {rp_address_bidir?bidir}
    rp_addresses: {$command: "ip pim [vrf {^vrf}] rp-address {rp_address} {access_list} {override?} {bidir?}"}
    autorp: ~ip pim [vrf {vrf}] autorp
    autorp_listener: ip pim [vrf {vrf}] autorp listener
    register_source_interface_id: ip pim [vrf {vrf}] register-source | {register_source_interface_type}{.}
    ssm_default: ip pim [vrf {vrf}] ssm | default
    ssm_range: ip pim [vrf {vrf}] ssm | range {.}
  vrfs: *pim

ipv6_pim:
  rp_address: &ipv6_rp ipv6 pim [vrf {vrf}] rp-address {.} [{rp_address_access_list}] {rp_address_bidir?bidir}
  vrfs: {rp_address: *ipv6_rp}

msdp:
  peers: {$command: "ip msdp peer {host} | [connect-source {connect_source_interface_type}{connect_source_interface_id}] [remote-as {remote_as}]"}
  passwords: {password: "ip msdp password peer {host} | [{encryption}] {.}"}
  originator_id_interface_id: ip msdp originator-id | {originator_id_interface_type}{.}
