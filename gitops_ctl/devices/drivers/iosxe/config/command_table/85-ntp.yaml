ntp:
  $flags: [ntp, logging, authenticate, passive, update-calendar]
  authentication_keys:
    key: ntp authentication-key {number} | {mode:cmac_aes_128=cmac-aes-128,hmac_sha1=hmac-sha1,hmac_sha2_256=hmac-sha2-256} {.} [{encryption_type}]
    trusted: ntp trusted-key {number}
  source_interface_id: ntp source | {source_interface_type}{.}
  access_group_peer_acl: ntp access-group peer | {.}
  access_group_serve_acl: ntp access-group serve | {.}
  access_group_serve_only_acl: ntp access-group serve-only | {.}
  access_group_query_only_acl: ntp access-group query-only | {.}
  allow_mode_control_delay: ntp allow mode control | {.}
  master: ntp master | [{master_stratum}]
  peers: {$command: "ntp peer [vrf {vrf}] {ip} || [key {key}] {prefer?} [source {source_interface_type}{source_interface_id}] [version {version}]"}
  servers:
    $command: ntp server [vrf {vrf}] {ip} || {burst?} {iburst?} [key {key}] {periodic?} {prefer?} [source {source_interface_type}{source_interface_id}] [version {version}]
