rows:
  - {key: shutdown, to: shutdown, type: bool, default: false}
  - {key: contact_person, to: contact, type: text, range: [1, 255], default: null}
  - {key: location, to: location, type: text, range: [1, 255], default: null}
  - key: views
    to: view
    entries:
      - {key: name, to: name, type: text, range: [1, 32], variable: false, required: true}
      - key: oids
        to: oid
        entries:
          - {key: id, to: id, type: text, required: true}
          - {key: exclude, to: exclude, type: bool, default: false}
  - key: communities
    to: community
    entries:
      - {key: name, to: name, type: text, required: true, secret: true}
      - {key: user_label, to: userLabel, type: text, variable: false}
      - {key: view, to: view, type: text, required: true}
      - {key: authorization, to: authorization, type: [read-only, read-write]}
  - key: groups
    to: group
    entries:
      - {key: name, to: name, type: text, range: [1, 32], variable: false, required: true}
      - {key: security_level, to: securityLevel, type: [no-auth-no-priv, auth-no-priv, auth-priv], variable: false,
         required: true}
      - {key: view, to: view, type: text, range: [1, 32], required: true}
  - key: users
    to: user
    entries:
      - {key: name, to: name, type: text, range: [1, 32], variable: false, required: true}
      - {key: authentication_protocol, to: auth, type: [sha, sha256], default: null}
      - {key: authentication_password, to: authPassword, type: text, range: [1, 128], default: null, secret: true}
      - {key: privacy_protocol, to: priv, type: [aes-cfb-128, aes-256-cfb-128], default: null}
      - {key: privacy_password, to: privPassword, type: text, range: [1, 128], default: null, secret: true}
      - {key: group, to: group, type: text, range: [1, 32], required: true}
  - key: trap_target_servers
    to: target
    entries:
      - {key: vpn_id, to: vpnId, type: int, range: [0, 65530]}
      - {key: ip, to: ip, type: text, required: true}
      - {key: port, to: port, type: int, range: [1, 65535], required: true}
      - {key: user_label, to: userLabel, type: text, variable: false}
      - {key: user, to: user, type: text, range: [1, 32]}
      - {key: source_interface, to: sourceInterface, type: text, range: [1, 32]}
