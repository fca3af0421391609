crypto:
  pki:
    trustpoints:
      $mode: crypto pki trustpoint {id}
      enrollment_url: enrollment | url {.}
      serial_number: serial-number | {serial_number_none?none}
      fqdn: fqdn | {.}
      ip_address_none: ip-address | none
      subject_alt_name: subject-alt-name | {.}
      vrf: vrf | {.}
      auto_enroll: auto-enroll | [{auto_enroll_percent}] {auto_enroll_regenerate?regenerate}
  isakmp:
    policies:
      $mode: crypto isakmp policy {number}
      encryption_3des: encryption | 3des
      encryption_aes: encryption | aes [{encryption_aes_key_bits}]
      hash: hash | {.}
      authentication: authentication | {.}
      group: group | {.}
      lifetime: lifetime | {.}
    invalid_spi_recovery: crypto isakmp invalid-spi-recovery
    keepalive: crypto isakmp keepalive | {.} [{keepalive_retry}] [{keepalive_mode}]
  ipsec:
    lifetime_seconds: crypto ipsec security-association lifetime seconds | {.}
    replay_window_size: crypto ipsec security-association replay window-size | {.}
    df_bit: crypto ipsec df-bit | {.}
  ipsec_transform_sets:
    $mode: crypto ipsec transform-set {name} [{ah_hmac}] [{esp}] [{esp_key_bits}] [{esp_hmac}]
    mode_tunnel: mode | tunnel
    mode_transport: mode | transport
  maps:
    $mode: crypto map {name} {seq} ipsec-isakmp
    description: description | {.}
    set_peers: {$line: "set peer {.}", $each: true}
    set_transform_set: set transform-set | {.}
    set_pfs_group: set pfs | {.}
    set_ikev2_profile: set ikev2-profile | {.}
    match_address: match address | {.}
