# Of several merged mappings, PyYAML puts the keys of the last one first.
$blocks:
  peer: &peer
    key: key
    prefer: prefer
    version: version
  server: &server
    <<: *peer
    burst: burst-opt
    iburst: iburst-opt
    periodic: periodic
  source: &source
    source_interface_id: {$to: source, $value: "{source_interface_type}{.}"}

$at: ntp
authenticate: authenticate
logging: logging
access_group_peer_acl: access-group/peer/acl
access_group_query_only_acl: access-group/query-only/acl
access_group_serve_acl: access-group/serve/acl
access_group_serve_only_acl: access-group/serve-only/acl
+allow_mode_control_delay: allow/mode/control/delay
clock_period: clock-period
master: master
master_stratum: master/stratum-number
passive: passive
update_calendar: update-calendar
source_interface_id:
  - source/{source_interface_type:@interface}
  - source/{source_interface_type:PortChannelSubinterface=Port-channel-subinterface}/Port-channel
authentication_keys:
  $list: authentication-key[number={number}]
  key:
    $to: "{mode:md5=md5-cfg|cmac_aes_128=cmac-aes-128|hmac_sha1=hmac-sha1|hmac_sha2_256=hmac-sha2-256|sha1|sha2}"
    $secret: true
  encryption_type: {$to: encryption-type, $writeonly: true}
  trusted: /ntp/trusted-key[number={number}]
# YANG has no source interface for an association in a VRF.
servers:
  - {$list: "server/server-list[ip-address={ip}]", $when: "!vrf", <<: [*source, *server]}
  - {$list: "server/vrf[name={vrf}]/server-list[ip-address={ip}]", <<: *server}
peers:
  - {$list: "peer/server-list[ip-address={ip}]", $when: "!vrf", <<: [*source, *peer]}
  - {$list: "peer/vrf[name={vrf}]/server-list[ip-address={ip}]", <<: *peer}
