rows:
  - {key: dot1x_authentication, to: authenticationGroup, type: bool, default: false}
  - {key: dot1x_accounting, to: accountingGroup, type: bool, default: false}
  - {key: auth_order, to: serverAuthOrder, many: true, type: text, range: [1, 220], variable: false, required: true}
  - key: users
    to: user
    omit_empty: true
    entries:
      - {key: name, to: name, type: text, range: [1, 64], required: true}
      - {key: password, to: password, type: text, secret: true, required: true}
      - {key: privilege, to: privilege, type: ['1', '15'], default: '15'}
      - key: public_key_chains
        to: pubkeyChain
        entries:
          - {key: key, to: keyString, type: text, range: [1, 1024], required: true}
          - {to: keyType, value: ssh-rsa}
  - key: radius_groups
    to: radius
    entries:
      - {key: group_name, to: groupName, type: text, variable: false, fallback: ['radius-{vpn}', radius-0-0]}
      - {key: vpn, to: vpn, type: int, range: [0, 65530], default: 0}
      - {key: source_interface, to: sourceInterface, type: text, range: [3, 32], default: null}
      - key: servers
        to: server
        entries:
          - {key: address, to: address, type: text, variable: false, required: true}
          - {key: authentication_port, to: authPort, type: int, range: [1, 65534], default: 1812}
          - {key: accounting_port, to: acctPort, type: int, range: [1, 65534], default: 1813}
          - {key: timeout, to: timeout, type: int, range: [1, 1000], default: 5}
          - {key: retransmit, to: retransmit, type: int, range: [1, 100], default: 3}
          - {key: key, to: key, type: text, required: true, secret: true}
          - {to: secretKey, default: null}
          - {to: keyEnum, default: null}
          - {key: key_type, to: keyType, type: [key, pac], default: key}
  - key: tacacs_groups
    to: tacacs
    entries:
      - {key: group_name, to: groupName, type: text, variable: false, fallback: ['tacacs-{vpn}', tacacs-0-0]}
      - {key: vpn, to: vpn, type: int, range: [0, 65530], default: 0}
      - {key: source_interface, to: sourceInterface, type: text, range: [3, 32], default: null}
      - key: servers
        to: server
        entries:
          - {key: address, to: address, type: text, variable: false, required: true}
          - {key: port, to: port, type: int, range: [1, 65535], default: 49}
          - {key: timeout, to: timeout, type: int, range: [1, 1000], default: 5}
          - {key: key, to: key, type: text, required: true, secret: true}
          - {to: secretKey}
          - {to: keyEnum, default: null}
  - key: accounting_rules
    to: accountingRule
    entries:
      - {key: id, to: ruleId, type: text, range: [0, 32], variable: false, required: true}
      - {key: method, to: method, type: [commands, exec, network, system], variable: false, required: true}
      - {key: level, to: level, type: ['1', '15'], variable: false, default: null}
      - {key: start_stop, to: startStop, type: bool, default: true}
      - {key: groups, to: group, many: true, type: text, variable: false, required: true}
  - {key: authorization_console, to: authorizationConsole, type: bool, default: false}
  - {key: authorization_config_commands, to: authorizationConfigCommands, type: bool, default: false}
  - key: authorization_rules
    to: authorizationRule
    entries:
      - {key: id, to: ruleId, type: text, range: [0, 32], variable: false, required: true}
      - {key: method, to: method, type: [commands], variable: false, required: true}
      - {key: level, to: level, type: ['1', '15'], variable: false, required: true}
      - {key: groups, to: group, many: true, type: text, variable: false, required: true}
      - {key: authenticated, to: ifAuthenticated, type: bool, variable: false, default: false}
