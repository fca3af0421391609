rows:
  - {to: disk.diskEnable, default: true}
  - {key: disk_file_size, to: disk.file.diskFileSize, type: int, range: [1, 20], default: 10}
  - {key: disk_file_rotate, to: disk.file.diskFileRotate, type: int, range: [1, 10], default: 10}
  - key: tls_profiles
    to: tlsProfile
    entries:
      - {key: name, to: profile, type: text, range: [1, 30], required: true}
      - {key: tls_version, to: tlsVersion, type: [TLSv1.1, TLSv1.2], default: TLSv1.1}
      - {to: authType, default: Server}
      - {key: cipher_suites, to: cipherSuiteList, many: true,
         type: [aes-128-cbc-sha, aes-256-cbc-sha, dhe-aes-cbc-sha2, dhe-aes-gcm-sha2, ecdhe-ecdsa-aes-gcm-sha2, ecdhe-rsa-aes-cbc-sha2, ecdhe-rsa-aes-gcm-sha2, rsa-aes-cbc-sha2, rsa-aes-gcm-sha2],
         default: null}
  - key: ipv4_servers
    to: server
    entries:
      - {key: hostname_ip, to: name, type: text, required: true}
      - {key: vpn_id, to: vpn, type: int, range: [0, 65530], default: 0}
      - {key: source_interface, to: sourceInterface, type: text, default: null}
      - {key: severity, to: priority, type: [informational, debugging, notice, warn, error, critical, alert, emergency],
         default: informational}
      - {key: tls_enable, to: tlsEnable, type: bool, default: false}
      - {key: tls_properties_custom_profile, to: tlsPropertiesCustomProfile, type: bool, default: false}
      - {key: tls_properties_profile, to: tlsPropertiesProfile, type: text, default: null}
  - key: ipv6_servers
    to: ipv6Server
    entries:
      - {key: hostname_ip, to: name, type: text, required: true}
      - {key: vpn_id, to: vpn, type: int, range: [0, 65530], default: 0}
      - {key: source_interface, to: sourceInterface, type: text, default: null}
      - {key: severity, to: priority, type: [informational, debugging, notice, warn, error, critical, alert, emergency],
         default: informational}
      - {key: tls_enable, to: tlsEnable, type: bool, default: false}
      - {key: tls_properties_custom_profile, to: tlsPropertiesCustomProfile, type: bool, default: false}
      - {key: tls_properties_profile, to: tlsPropertiesProfile, type: text, default: null}
