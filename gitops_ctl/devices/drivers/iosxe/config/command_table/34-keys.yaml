key_chains:
  $mode: key chain {name} {macsec?} {tcp?}
  keys:
    $mode: key {id}
    $flags: ["", include-tcp-options, accept-ao-mismatch]
    send_id: send-id | {.}
    recv_id: recv-id | {.}
    key_string_key: key-string | [{key_string_encryption}] {.}
    cryptographic_algorithm: cryptographic-algorithm | {.}
    cryptographic_algorithm_tcp: cryptographic-algorithm | {.}
    cryptographic_algorithm_macsec: cryptographic-algorithm | {.}
    accept_lifetime_start_time: >-
      accept-lifetime | {accept_lifetime_local?local} {.} {accept_lifetime_start_month} {accept_lifetime_start_day} {accept_lifetime_start_year}
      {accept_lifetime_infinite?infinite} [duration {accept_lifetime_duration}]
      [{accept_lifetime_end_time} {accept_lifetime_end_month} {accept_lifetime_end_day} {accept_lifetime_end_year}]
    send_lifetime_start_time: >-
      send-lifetime | {send_lifetime_local?local} {.} {send_lifetime_start_month} {send_lifetime_start_day} {send_lifetime_start_year}
      {send_lifetime_infinite?infinite} [duration {send_lifetime_duration}]
      [{send_lifetime_end_time} {send_lifetime_end_month} {send_lifetime_end_day} {send_lifetime_end_year}]
    macsec_lifetime_start_time: >-
      lifetime | {macsec_lifetime_local?local} {.} {macsec_lifetime_start_month} {macsec_lifetime_start_day} {macsec_lifetime_start_year}
      {macsec_lifetime_infinite?infinite} [duration {macsec_lifetime_duration}]
      [{macsec_lifetime_end_time} {macsec_lifetime_end_month} {macsec_lifetime_end_day} {macsec_lifetime_end_year}]

crypto:
  engine: {compliance_shield_disable: crypto engine compliance shield disable}
  pki:
    trustpoints:
      $mode: crypto pki trustpoint {id}
      $flags: ["", enrollment mode ra, enrollment pkcs12, enrollment selfsigned, enrollment terminal]
      usage: usage | {.}
      subject_name: subject-name | {.}
      revocation_check: revocation-check | {.}
      source_interface: source interface | {.}
      rsakeypair: rsakeypair | {.}
      hash: hash | {.}
  ipsec_profiles:
    $mode: crypto ipsec profile {name}
    set_security_association_lifetime_seconds: set security-association lifetime seconds | {.}
    set_transform_set: set transform-set | {.}
    set_pfs_group: set pfs | {.}
    set_ikev2_profile: set ikev2-profile | {.}
    set_isakmp_profile: set isakmp-profile | {.}
