rows:
  - {key: shutdown, to: shutdown, type: bool, default: true}
  - {key: interface_name, to: interfaceName, type: text, range: [1, 32], required: true}
  - {key: interface_description, to: description, type: text, range: [1, 200], default: null}
  - {to: portChannelInterface, default: false}
  - {to: portChannelMemberInterface, default: false}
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
  - key: ipv6_dynamic_secondary_addresses
    to: intfIpV6Address.dynamic.secondaryIpV6Address
    omit_empty: true
    when: ipv6_address_type=dynamic
    entries:
      - {key: address, to: address, type: text, required: true}
  - key: ipv6_static_secondary_addresses
    to: intfIpV6Address.static.secondaryIpV6Address
    omit_empty: true
    when: ipv6_address_type=static
    entries:
      - {key: address, to: address, type: text, required: true}
  - key: ipv6_dhcp_helpers
    to: intfIpV6Address.static.dhcpHelperV6
    omit_empty: true
    when: ipv6_address_type=static
    entries:
      - {key: address, to: ipAddress, type: ipv6, required: true}
      - {key: vpn_id, to: vpn, type: int, range: [1, 65536]}
  - {to: intfIpV6Address.dynamic.dhcpClient, value: true, when: ipv6_address_type=dynamic}
  - {key: ipv6_address, to: intfIpV6Address.static.primaryIpV6Address.address, type: text, required: true,
     when: ipv6_address_type=static}
  - {to: nat, default: false}
  - {to: natAttributesIpv4.natType, value: pool, default: null}
  - {to: natAttributesIpv4.udpTimeout, default: 1}
  - {to: natAttributesIpv4.tcpTimeout, default: 60}
  - {to: natAttributesIpv4.newStaticNat, empty: true}
  - {to: natIpv6, default: false}
  - {key: shaping_rate, to: aclQos.shapingRate, type: int, range: [8, 100000000], default: null}
  - key: ipv4_vrrp_groups
    to: vrrp
    entries:
      - {key: id, to: group_id, type: int, range: [1, 255], required: true}
      - {key: priority, to: priority, type: int, range: [1, 254], default: 100}
      - {key: timer, to: timer, type: int, range: [100, 40950], default: 1000}
      - {key: track_omp, to: trackOmp, type: bool, variable: false, default: false}
      - {key: address, to: ipAddress, type: ipv4, required: true}
      - key: secondary_addresses
        to: ipAddressSecondary
        entries:
          - {key: address, to: ipAddress, type: ipv4, required: true}
          - {key: subnet_mask, to: subnetMask, type: mask, required: true}
      - {key: tloc_preference_change, to: tlocPrefChange, type: bool, variable: false, default: false}
      - {key: tloc_preference_change_value, to: tlocPrefChangeValue, type: int, range: [1, 4294967295], variable: false,
         default: null}
      - {to: followDualRouterHAAvailability, default: true}
      - {key: min_preempt_delay, to: minPreemptDelay, type: int, range: [0, 3600], default: null}
  - key: arp_entries
    to: arp
    entries:
      - {key: ip_address, to: ipAddress, type: ipv4, default: null}
      - {key: mac_address, to: macAddress, type: text, required: true}
  - {key: trustsec_enable_sgt_propogation, to: trustsec.enableSGTPropogation, type: bool, variable: false,
     default: false}
  - {key: trustsec_propogate, to: trustsec.propogate, type: bool, variable: false, default: true}
  - {key: trustsec_sgt, to: trustsec.securityGroupTag, type: int, range: [2, 65519], default: null}
  - {key: trustsec_enable_enforced_propogation, to: trustsec.enableEnforcedPropogation, type: bool, variable: false,
     default: null}
  - {key: trustsec_enforced_sgt, to: trustsec.enforcedSecurityGroupTag, type: int, range: [2, 65519], default: null}
  - {key: duplex, to: advanced.duplex, type: [full, half, auto], default: null}
  - {key: mac_address, to: advanced.macAddress, type: text, default: null}
  - {key: ip_mtu, to: advanced.ipMtu, type: int, range: [576, 9216], default: 1500}
  - {key: interface_mtu, to: advanced.intrfMtu, type: int, range: [1500, 9216], default: 1500, when: interface_name!~.}
  - {key: tcp_mss, to: advanced.tcpMss, type: int, range: [500, 1460], default: null}
  - {key: speed, to: advanced.speed, type: ['10', '100', '1000', '2500', '5000', '10000', '25000'], default: null}
  - {key: arp_timeout, to: advanced.arpTimeout, type: int, range: [0, 2147483], default: 1200}
  - {key: autonegotiate, to: advanced.autonegotiate, type: bool, default: null}
  - {key: media_type, to: advanced.mediaType, type: [auto-select, rj45, sfp], default: null}
  - {key: load_interval, to: advanced.loadInterval, type: int, range: [30, 600], default: 30}
  - {key: icmp_redirect_disable, to: advanced.icmpRedirectDisable, type: bool, default: true}
  - {key: xconnect, to: advanced.xconnect, type: text, default: null}
  - {key: ip_directed_broadcast, to: advanced.ipDirectedBroadcast, type: bool, default: false}
