rows:
  - {key: shutdown, to: shutdown, type: bool, default: true}
  - {key: interface_name, to: interfaceName, type: text, range: [3, 32], required: true}
  - {key: interface_description, to: description, type: text, range: [1, 200], default: null}
  - {key: ipv4_address_type, type: [dynamic, static], required: true}
  - {key: ipv6_address_type, type: [dynamic, static]}
  - key: ipv4_secondary_addresses
    to: intfIpAddress.static.staticIpV4AddressSecondary
    when: ipv4_address_type=static
    entries:
      - {key: address, to: ipAddress, type: ipv4, required: true}
      - {key: subnet_mask, to: subnetMask, type: mask, required: true}
  - {key: ipv4_dhcp_distance, to: intfIpAddress.dynamic.dynamicDhcpDistance, type: int, range: [1, 255], default: 1,
     when: ipv4_address_type=dynamic}
  - {key: ipv4_address, to: intfIpAddress.static.staticIpV4AddressPrimary.ipAddress, type: ipv4, default: null,
     when: ipv4_address_type=static}
  - {key: ipv4_subnet_mask, to: intfIpAddress.static.staticIpV4AddressPrimary.subnetMask, type: mask, default: null,
     when: ipv4_address_type=static}
  - {key: ipv4_dhcp_helpers, to: dhcpHelper, many: true, type: ipv4, default: null}
  - {key: iperf_server, to: iperfServer, type: text, default: null}
  - {key: auto_detect_bandwidth, to: autoDetectBandwidth, type: bool, default: false}
  - {to: intfIpV6Address.dynamic.dhcpClient, value: true, when: ipv6_address_type=dynamic}
  - {key: ipv6_address, to: intfIpV6Address.static.primaryIpV6Address.address, type: text, required: true,
     when: ipv6_address_type=static}
  - key: arp_entries
    to: arp
    entries:
      - {key: ip_address, to: ipAddress, type: ipv4, required: true}
      - {key: mac_address, to: macAddress, type: text, required: true}
  - {key: duplex, to: advanced.duplex, type: [full, half, auto], default: null}
  - {key: mac_address, to: advanced.macAddress, type: text, default: null}
  - {key: ip_mtu, to: advanced.ipMtu, type: int, range: [576, 9216], default: 1500}
  - {key: interface_mtu, to: advanced.intrfMtu, type: int, range: [1500, 9216], default: 1500}
  - {key: tcp_mss, to: advanced.tcpMss, type: int, range: [500, 1460], default: null}
  - {key: speed, to: advanced.speed, type: ['10', '100', '1000', '2500', '5000', '10000', '25000'], default: null}
  - {key: arp_timeout, to: advanced.arpTimeout, type: int, range: [0, 2147483], default: 1200}
  - {key: autonegotiate, to: advanced.autonegotiate, type: bool, default: null}
  - {key: media_type, to: advanced.mediaType, type: [auto-select, rj45, sfp], default: null}
  - {key: load_interval, to: advanced.loadInterval, type: int, range: [30, 600], default: 30}
  - {key: icmp_redirect_disable, to: advanced.icmpRedirectDisable, type: bool, default: true}
  - {key: ip_directed_broadcast, to: advanced.ipDirectedBroadcast, type: bool, default: false}
