rows:
  - {key: rekey_time, to: rekey, type: int, range: [10, 63113904], default: 86400}
  - {key: anti_replay_window, to: replayWindow, type: ['64', '128', '256', '512', '1024', '2048', '4096', '8192'],
     default: '512'}
  - {key: extended_anti_replay_window, to: extendedArWindow, type: int, range: [10, 2048], default: 256}
  - {key: ipsec_pairwise_keying, to: pairwiseKeying, type: bool, default: false}
  - {key: integrity_types, to: integrityType, many: true, type: [esp, ip-udp-esp, none, ip-udp-esp-no-id]}
  - key: key_chains
    to: keychain
    entries:
      - {key: name, to: name, type: text, range: [0, 236], variable: false, required: true}
      - {key: key_id, to: id, type: int, range: [0, 2147483647], variable: false, required: true}
  - key: keys
    to: key
    entries:
      - {key: id, to: id, type: int, variable: false, required: true}
      - {key: key_chain_name, to: name, type: text, variable: false, required: true}
      - {key: send_id, to: sendId, type: int, range: [0, 255], required: true}
      - {key: receiver_id, to: recvId, type: int, range: [0, 255], required: true}
      - {key: include_tcp_options, to: includeTcpOptions, type: bool, default: false}
      - {key: accept_ao_mismatch, to: acceptAoMismatch, type: bool, default: false}
      - {key: crypto_algorithm, to: tcp, type: [aes-128-cmac, hmac-sha-1, hmac-sha-256], variable: false,
         required: true}
      - {key: key_string, to: keyString, type: text, required: true, secret: true}
      - {key: send_life_time_local, to: sendLifetime.local, type: bool, default: false}
      - {key: send_life_time_start_epoch, to: sendLifetime.startEpoch, type: int, variable: false, required: true}
      - {key: send_life_time_infinite, to: sendLifetime.oneOfendChoice.infinite, type: bool}
      - {key: send_life_time_duration, to: sendLifetime.oneOfendChoice.duration, type: int, range: [1, 2147483646]}
      - {key: send_life_time_exact, to: sendLifetime.oneOfendChoice.exact, type: int, variable: false}
      - {key: accept_life_time_local, to: acceptLifetime.local, type: bool, default: false}
      - {key: accept_life_time_start_epoch, to: acceptLifetime.startEpoch, type: int, variable: false, required: true}
      - {key: accept_life_time_infinite, to: acceptLifetime.oneOfendChoice.infinite, type: bool}
      - {key: accept_life_time_duration, to: acceptLifetime.oneOfendChoice.duration, type: int, range: [1, 2147483646]}
      - {key: accept_life_time_exact, to: acceptLifetime.oneOfendChoice.exact, type: int, variable: false}
