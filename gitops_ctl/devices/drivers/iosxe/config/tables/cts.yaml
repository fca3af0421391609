$blocks:
  peer: &peer
    connection_mode: mode
    hold_time: hold-time
    max_time: max-time
    option: option
    password: password  # which password to use (default, none), not the password
    source_ip: source

$at: cts
authorization_list: authorization/list
role_based_enforcement_logging_interval: role-based/enforcement/logging-interval
role_based_enforcement: role-based/enforcement-only/enforcement
role_based_enforcement_vlans: {$items: role-based/enforcement/vlan-lists, $convert: vlan_ids}
role_based_permissions_default_acl_name: {$items: role-based/permissions/default/ACL-name-new}
sgt: sgt
sxp_default_password: {$to: sxp/default/password/secret, $secret: true}
sxp_default_password_type: {$to: sxp/default/password/type, $writeonly: true}
sxp: sxp/sxp-def-enable
sxp_listener_hold_max_time: sxp/listener/hold-time/max-time
sxp_listener_hold_min_time: sxp/listener/hold-time/min-time
sxp_retry_period: sxp/retry/period
sxp_speaker_hold_time: sxp/speaker/hold-time
sxp_connection_peers_ipv4:
  - {$list: "sxp/connection/peer/ipv4-no-vrf[ipv4={ip}]", $when: "!vrf", <<: *peer}
  - {$list: "sxp/connection/peer/ipv4-with-vrf[ipv4={ip}][vrf={vrf}]", <<: *peer}
