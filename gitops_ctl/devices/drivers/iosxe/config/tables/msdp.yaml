$at: ip/msdp
<<: &instance
  originator_id_interface_id: {$to: originator-id, $value: "{originator_id_interface_type}{.}"}
  passwords:
    $list: password/peer-list[addr={host}]
    encryption: {$to: encryption, $writeonly: true}
    password: {$to: password, $secret: true}
  peers:
    $list: peer[addr={host}]
    remote_as: remote-as
    connect_source_interface_id: connect-source/{connect_source_interface_type:@interface}
vrfs:
  $list: vrf[name={vrf}]
  <<: *instance
