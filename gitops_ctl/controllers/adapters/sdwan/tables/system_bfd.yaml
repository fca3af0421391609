rows:
  - {key: multiplier, to: multiplier, type: int, range: [1, 6], default: 6}
  - {key: poll_interval, to: pollInterval, type: int, range: [1, 4294967295], default: 600000}
  - {key: default_dscp, to: defaultDscp, type: int, range: [0, 63], default: 48, variable: dscp_variable}
  - key: colors
    to: colors
    entries:
      - {key: color, to: color, type: color, required: true}
      - {key: hello_interval, to: helloInterval, type: int, range: [100, 300000], default: 1000}
      - {key: multiplier, to: multiplier, type: int, range: [1, 60], default: 7}
      - {key: path_mtu_discovery, to: pmtuDiscovery, type: bool, default: true}
      - {key: default_dscp, to: dscp, type: int, range: [0, 63], default: 48, variable: dscp_variable}
