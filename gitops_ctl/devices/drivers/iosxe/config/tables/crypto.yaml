$at: crypto
engine:
  compliance_shield_disable: engine/compliance/shield/disable
ipsec_profiles:
  $list: ipsec/profile[name={name}]
  set_transform_set: {$items: set/transform-set}
  set_ikev2_profile: set/ikev2-profile
  set_isakmp_profile: set/isakmp-profile
  set_pfs_group: set/pfs/group
  set_security_association_lifetime_seconds:
    $first: [set/security-association/lifetime/seconds-case, set/security-association/lifetime/seconds]
  set_security_association_lifetime_seconds_legacy: set/security-association/lifetime/seconds
ipsec_transform_sets:
  $list: ipsec/transform-set[tag={name}]
  esp: esp
  esp_hmac: esp-hmac
  mode_tunnel: mode/tunnel-choice
  +mode_transport: mode/transport-choice
  +esp_key_bits: key-bit
  +ah_hmac: ah-hmac
+ipsec:
  $at: ipsec
  df_bit: df-bit
  lifetime_seconds: security-association/lifetime/seconds
  replay_window_size: security-association/replay/window-size
+isakmp:
  $at: isakmp
  invalid_spi_recovery: invalid-spi-recovery
  keepalive: keepalive/number
  keepalive_retry: keepalive/retry-number
  keepalive_mode: keepalive/send
  policies:
    $list: policy[number={number}]
    authentication: authentication
    encryption_3des: encryption/a3des
    encryption_aes: encryption/aes-choice
    encryption_aes_key_bits: encryption/aes-choice/key-type
    group: group
    hash: hash
    lifetime: lifetime
+maps:
  $list: map/map-seq/map[name={name}][seq={seq}]
  $also: ipsec-isakmp
  description: description
  match_address: match/address
  set_peers: {$first: [{$items: set/peer/addresses}, {$items: set/peer/address}]}
  set_transform_set: {$items: set/transform-set}
  set_ikev2_profile: set/ikev2-profile
  set_pfs_group: set/pfs/group
  gdoi: {$unsupported: true}
  set_group: {$unsupported: true}

ikev2:
  $at: ikev2
  dpd_interval: dpd-container/dpd
  dpd_query: dpd-container/dpd-query
  dpd_retry: dpd-container/retry-interval
  nat_keepalive: nat/keepalive
  http_url_certificate_lookup: http-url/cert-leaf
  profiles:
    $list: profile[name={name}]
    authentication_local_pre_share: authentication/local/pre-share
    authentication_remote_pre_share: authentication/remote/pre-share
    config_exchange_request: config-exchange/request-1
    description: description
    dpd_interval: dpd/interval
    dpd_query: dpd/query
    dpd_retry: dpd/retry
    identity_local_address: identity/local/address
    identity_local_key_id: identity/local/key-id
    lifetime: lifetime/seconds
    match_address_local_interface_loopback_legacy: match/address/local/interface-options/Loopback
    match_address_local_interface_loopback:  # a list from 17.18 on; these modules have one leaf
      $list: match/address/local/interface-options
      loopback_number: Loopback
    ivrf: ivrf
    keyring_local: keyring/local/name
    match_address_local_ip: match/address/local/ip
    match_fvrf: match/fvrf/name
    match_fvrf_any: match/fvrf/any
    match_identity_remote_ipv4_addresses:
      $list: match/identity/remote/address/ipv4[ipv4-address={address}]
      mask: ipv4-mask
    match_identity_remote_ipv6_prefixes: {$items: match/identity/remote/address/ipv6-prefix}
    match_identity_remote_keys: {$items: match/identity/remote/key-ids}
    match_inbound_only: match/inbound-only
    authentication_local_ecdsa_sig: {$unsupported: true}
    authentication_local_rsa_sig: {$unsupported: true}
    authentication_remote_ecdsa_sig: {$unsupported: true}
    authentication_remote_rsa_sig: {$unsupported: true}
    match_certificate_maps: {$unsupported: true}
    pki_trustpoints: {$unsupported: true}
  keyrings:
    $list: keyring[name={name}]
    peers:
      $list: peer[name={name}]
      description: description
      hostname: hostname
      identity_address: identity/address-type
      identity_email_domain: identity/email-option/domain
      identity_email_name: identity/email-option/name
      identity_fqdn_domain: identity/fqdn-option/domain
      identity_fqdn_name: identity/fqdn-option/name
      identity_key_id: identity/key-id-number
      ipv4_address: address/ipv4/ipv4-address
      ipv4_mask: address/ipv4/ipv4-mask
      ipv6_prefix: address/ipv6-prefix
      pre_shared_key: {$to: pre-shared-key/key, $secret: true}
      pre_shared_key_encryption: {$to: pre-shared-key/encryption, $writeonly: true}
      pre_shared_key_local: {$to: pre-shared-key/local-option/key, $secret: true}
      pre_shared_key_local_encryption: {$to: pre-shared-key/local-option/encryption, $writeonly: true}
      pre_shared_key_remote: {$to: pre-shared-key/remote-option/key, $secret: true}
      pre_shared_key_remote_encryption: {$to: pre-shared-key/remote-option/encryption, $writeonly: true}
  policies:
    $list: policy[name={name}]
    proposals: {$items: "proposal[proposals={.}]"}
    match_address_local_ip: {$items: match/address/local-ip}
    match_fvrf: match/fvrf/name
    match_fvrf_any: match/fvrf/any
    match_inbound_only: match/inbound-only
    device: {$ignore: a policy is on the device whose data has it}
  proposals:
    $list: proposal[name={name}]
    encryption:
      $items: "encryption/{.:en_3des=en-3des|aes_cbc_128=aes-cbc-128|aes_cbc_192=aes-cbc-192|aes_cbc_256=aes-cbc-256|\
        aes_gcm_128=aes-gcm-128|aes_gcm_256=aes-gcm-256}"
    group:
      $items: "group/{.:1=one|2=two|14=fourteen|15=fifteen|16=sixteen|19=nineteen|20=twenty|21=twenty-one|\
        24=twenty-four}"
    integrity: {$items: "integrity/{.:md5|sha1|sha256|sha384|sha512}"}
    prf: {$items: "prf/{.:md5|sha1|sha256|sha384|sha512}"}

pki:
  $at: pki
  trustpoints:
    $list: trustpoint[id={id}]
    enrollment_mode_ra: enrollment/mode/ra
    enrollment_pkcs12: enrollment/enrollment-method/pkcs12
    enrollment_selfsigned: enrollment/enrollment-method/selfsigned
    enrollment_terminal: enrollment/terminal
    hash: hash
    revocation_check: {$items: revocation-check}
    rsakeypair: rsakeypair/key-label
    source_interface: source/interface
    subject_name: subject-name
    usage: usage
    +auto_enroll: auto-enroll
    +auto_enroll_percent: auto-enroll/percent
    +auto_enroll_regenerate: auto-enroll/regenerate
    +enrollment_url: enrollment/enrollment-method/url
    +fqdn: fqdn
    +ip_address_none: ip-address/none
    +serial_number: serial-number
    +serial_number_none: serial-number/none
    +subject_alt_name: subject-alt-name
    +vrf: vrf
gdoi: {$unsupported: true}
