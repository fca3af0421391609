rows:
  - key: servers
    to: server
    entries:
      - {key: hostname_ip, to: name, type: text, default: null}
      - {key: authentication_key, to: key, type: int, range: [1, 4294967295], default: null}
      - {key: vpn_id, to: vpn, type: int, range: [0, 65530], default: 0}
      - {key: ntp_version, to: version, type: int, range: [1, 4], default: 4}
      - {key: source_interface, to: sourceInterface, type: text, range: [3, 32], default: null}
      - {key: prefer, to: prefer, type: bool, default: false}
  - key: authentication_keys
    to: authentication.authenticationKeys
    entries:
      - {key: id, to: keyId, type: int, range: [1, 4294967295], required: true}
      - {key: md5_value, to: md5Value, type: text, secret: true, required: true}
  - {key: trusted_keys, to: authentication.trustedKeys, many: true, type: int, range: [1, 65535], default: null}
  - {key: authoritative_ntp_server, to: leader.enable, type: bool, default: false}
  - {key: authoritative_ntp_server_stratum, to: leader.stratum, type: int, range: [1, 15], default: null}
  - {key: authoritative_ntp_server_source_interface, to: leader.source, type: text, range: [3, 32], default: null}
