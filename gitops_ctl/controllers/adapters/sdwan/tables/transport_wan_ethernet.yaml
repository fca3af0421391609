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
  - {to: intfIpV6Address.dynamic.dhcpClient, value: true, when: ipv6_address_type=dynamic}
  - {key: ipv6_address, to: intfIpV6Address.static.primaryIpV6Address.address, type: text, required: true,
     when: ipv6_address_type=static}
  - {key: iperf_server, to: iperfServer, type: text, default: null}
  - {key: block_non_source_ip, to: blockNonSourceIp, type: bool, default: false}
  - {key: service_provider, to: serviceProvider, type: text, default: null}
  - {key: bandwidth_upstream, to: bandwidthUpstream, type: int, range: [1, 2147483647], default: null}
  - {key: bandwidth_downstream, to: bandwidthDownstream, type: int, range: [1, 2147483647], default: null}
  - {key: auto_detect_bandwidth, to: autoDetectBandwidth, type: bool, default: false}
  - {key: tunnel_interface, to: tunnelInterface, type: object, default: false}
  - {key: tunnel_interface.per_tunnel_qos, to: tunnel.perTunnelQos, type: bool, default: false, when: tunnel_interface}
  - {key: tunnel_interface.per_tunnel_qos_mode, to: tunnel.mode, type: [hub, spoke], when: tunnel_interface}
  - {key: tunnel_interface.per_tunnel_qos_bandwidth_percent, to: tunnel.bandwidthPercent, type: int, range: [1, 100],
     default: 50, when: tunnel_interface.per_tunnel_qos_mode=hub}
  - {key: tunnel_interface.bind_loopback_tunnel, to: tunnel.bind, type: text, range: [1, 32], default: null,
     when: tunnel_interface}
  - {key: tunnel_interface.carrier, to: tunnel.carrier,
     type: [default, carrier1, carrier2, carrier3, carrier4, carrier5, carrier6, carrier7, carrier8], default: default,
     when: tunnel_interface}
  - {key: tunnel_interface.color, to: tunnel.color, type: color, default: mpls, when: tunnel_interface}
  - {key: tunnel_interface.hello_interval, to: tunnel.helloInterval, type: int, range: [100, 600000], default: 1000,
     when: tunnel_interface}
  - {key: tunnel_interface.hello_tolerance, to: tunnel.helloTolerance, type: int, range: [12, 6000], default: 12,
     when: tunnel_interface}
  - {key: tunnel_interface.last_resort_circuit, to: tunnel.lastResortCircuit, type: bool, default: false,
     when: tunnel_interface}
  - {key: tunnel_interface.gre_tunnel_destination_ip, to: tunnel.tlocExtensionGreTo, type: ipv4, default: null,
     when: tunnel_interface}
  - {key: tunnel_interface.restrict, to: tunnel.restrict, type: bool, default: false, when: tunnel_interface}
  - {key: tunnel_interface.group, to: tunnel.group, type: int, range: [1, 4294967295], default: null,
     when: tunnel_interface}
  - {key: tunnel_interface.border, to: tunnel.border, type: bool, default: false, when: tunnel_interface}
  - {key: tunnel_interface.max_control_connections, to: tunnel.maxControlConnections, type: int, range: [0, 100],
     default: null, when: tunnel_interface}
  - {key: tunnel_interface.nat_refresh_interval, to: tunnel.natRefreshInterval, type: int, range: [1, 60], default: 5,
     when: tunnel_interface}
  - {key: tunnel_interface.vbond_as_stun_server, to: tunnel.vBondAsStunServer, type: bool, default: false,
     when: tunnel_interface}
  - {key: tunnel_interface.exclude_controller_groups, to: tunnel.excludeControllerGroupList, many: true, type: int,
     range: [1, 100], default: null, when: tunnel_interface}
  - {key: tunnel_interface.vmanage_connection_preference, to: tunnel.vManageConnectionPreference, type: int,
     range: [0, 8], default: 5, when: tunnel_interface}
  - {key: tunnel_interface.port_hop, to: tunnel.portHop, type: bool, default: true, when: tunnel_interface}
  - {key: tunnel_interface.low_bandwidth_link, to: tunnel.lowBandwidthLink, type: bool, default: false,
     when: tunnel_interface}
  - {key: tunnel_interface.tcp_mss, to: tunnel.tunnelTcpMss, type: int, range: [500, 1460], default: null,
     when: tunnel_interface}
  - {key: tunnel_interface.clear_dont_fragment, to: tunnel.clearDontFragment, type: bool, default: false,
     when: tunnel_interface}
  - {key: tunnel_interface.cts_sgt_propagation, to: tunnel.ctsSgtPropagation, type: bool, default: false,
     when: tunnel_interface}
  - {key: tunnel_interface.network_broadcast, to: tunnel.networkBroadcast, type: bool, default: false,
     when: tunnel_interface}
  - {key: tunnel_interface.allow_fragmentation, to: tunnel.allowFragmentation, type: bool, default: false,
     when: tunnel_interface}
  - {key: tunnel_interface.set_sdwan_tunnel_mtu_to_max, to: tunnel.setSdwanTunnelMTUToMax, type: bool, default: false,
     when: tunnel_interface}
  - {key: tunnel_interface.allow_service_all, to: allowService.all, type: bool, default: false}
  - {key: tunnel_interface.allow_service_bgp, to: allowService.bgp, type: bool, default: false}
  - {key: tunnel_interface.allow_service_dhcp, to: allowService.dhcp, type: bool, default: true}
  - {key: tunnel_interface.allow_service_ntp, to: allowService.ntp, type: bool}
  - {key: tunnel_interface.allow_service_ssh, to: allowService.ssh, type: bool}
  - {key: tunnel_interface.allow_service_dns, to: allowService.dns, type: bool, default: true}
  - {key: tunnel_interface.allow_service_icmp, to: allowService.icmp, type: bool, default: true}
  - {key: tunnel_interface.allow_service_https, to: allowService.https, type: bool, default: true}
  - {key: tunnel_interface.allow_service_ospf, to: allowService.ospf, type: bool, default: false}
  - {key: tunnel_interface.allow_service_stun, to: allowService.stun, type: bool, default: false}
  - {key: tunnel_interface.allow_service_snmp, to: allowService.snmp, type: bool, default: false}
  - {key: tunnel_interface.allow_service_netconf, to: allowService.netconf, type: bool, default: false}
  - {key: tunnel_interface.allow_service_bfd, to: allowService.bfd, type: bool, default: false}
  - {to: encapsulation, empty: true}
  - key: tunnel_interface.ipsec_encapsulation
    to: encapsulation
    required: true
    when: tunnel_interface
    append:
      - {to: encap, value: ipsec}
      - {key: tunnel_interface.ipsec_preference, to: preference, type: int, range: [0, 4294967295], default: null}
      - {key: tunnel_interface.ipsec_weight, to: weight, type: int, range: [1, 255], default: 1}
  - key: tunnel_interface.gre_encapsulation
    to: encapsulation
    when: tunnel_interface
    append:
      - {to: encap, value: gre}
      - {key: tunnel_interface.gre_preference, to: preference, type: int, range: [0, 4294967295], default: null}
      - {key: tunnel_interface.gre_weight, to: weight, type: int, range: [1, 255], default: 1}
  - {key: tunnel_interface.mrf_enable_core_region, to: multiRegionFabric.enableCoreRegion, type: bool, variable: false,
     default: false}
  - {key: tunnel_interface.mrf_core_region_type, to: multiRegionFabric.coreRegion, type: [core-shared, core],
     variable: false, default: core-shared}
  - {key: tunnel_interface.mrf_enable_secondary_region, to: multiRegionFabric.enableSecondaryRegion, type: bool,
     variable: false, default: false}
  - {key: tunnel_interface.mrf_secondary_region_type, to: multiRegionFabric.secondaryRegion,
     type: [secondary-shared, secondary-only], variable: false, default: secondary-shared}
  - {key: ipv4_nat, to: nat, type: bool, default: false}
  - {key: ipv4_nat_type, to: natAttributesIpv4.natType, type: [interface, pool, loopback], variable: false,
     default: interface, when: ipv4_nat}
  - {key: ipv4_nat_pool_range_start, to: natAttributesIpv4.natPool.rangeStart, type: ipv4, when: ipv4_nat}
  - {key: ipv4_nat_pool_range_end, to: natAttributesIpv4.natPool.rangeEnd, type: ipv4, when: ipv4_nat}
  - {key: ipv4_nat_pool_prefix_length, to: natAttributesIpv4.natPool.prefixLength, type: int, range: [1, 32],
     when: ipv4_nat}
  - {key: ipv4_nat_pool_overload, to: natAttributesIpv4.natPool.overload, type: bool, when: ipv4_nat}
  - {key: ipv4_nat_loopback_interface, to: natAttributesIpv4.natLoopback, type: text, range: [9, 18], when: ipv4_nat}
  - {key: ipv4_nat_match_interface, to: natAttributesIpv4.matchInterface, type: bool, when: ipv4_nat}
  - key: ipv4_nat_pools
    to: natAttributesIpv4.multiplePool
    when: ipv4_nat
    entries:
      - {key: id, to: name, type: int, range: [1, 4095], required: true}
      - {key: range_start, to: rangeStart, type: ipv4, required: true}
      - {key: range_end, to: rangeEnd, type: ipv4, required: true}
      - {key: overload, to: overload, type: bool, required: true}
      - {key: prefix_length, to: prefixLength, type: int, range: [1, 32], required: true}
      - {key: enable_dual_router_ha_mapping, to: enableDualRouterHAMapping, type: bool, variable: false}
  - key: ipv4_nat_loopbacks
    to: natAttributesIpv4.multipleLoopback
    when: ipv4_nat
    entries:
      - {key: loopback_interface, to: loopbackInterface, type: text, range: [9, 18], default: null}
  - {key: ipv4_nat_udp_timeout, to: natAttributesIpv4.udpTimeout, type: int, range: [1, 8947], default: 1,
     when: ipv4_nat}
  - {key: ipv4_nat_tcp_timeout, to: natAttributesIpv4.tcpTimeout, type: int, range: [1, 8947], default: 60,
     when: ipv4_nat}
  - key: ipv4_nat_static_entries
    to: natAttributesIpv4.newStaticNat
    when: ipv4_nat
    entries:
      - {key: source_ip, to: sourceIp, type: ipv4, required: true}
      - {key: translate_ip, to: translateIp, type: ipv4, required: true}
      - {key: direction, to: staticNatDirection, type: [inside], variable: false, default: inside}
      - {key: source_vpn_id, to: sourceVpn, type: int, range: [0, 65530], default: 0}
      - {key: enable_dual_router_ha_mapping, to: enableDualRouterHAMapping, type: bool, variable: false, default: false}
  - key: ipv4_nat_port_forwarding_rules
    to: natAttributesIpv4.staticPortForward
    when: ipv4_nat
    entries:
      - {key: protocol, to: protocol, type: [tcp, udp], required: true}
      - {key: source_ip, to: sourceIp, type: ipv4, required: true}
      - {key: source_port, to: sourcePort, type: int, range: [1, 65535], required: true}
      - {key: translated_ip, to: translateIp, type: ipv4, required: true}
      - {key: translated_port, to: translatePort, type: int, range: [1, 65535], required: true}
      - {key: direction, to: staticNatDirection, type: [inside], variable: false, default: inside}
      - {key: source_vpn, to: sourceVpn, type: int, range: [0, 65530], default: 0}
      - {key: enable_dual_router_ha_mapping, to: enableDualRouterHAMapping, type: bool, variable: false, default: false}
  - {key: ipv6_nat, to: natIpv6, type: bool, default: false}
  - {key: ipv6_nat_type, type: [nat64, nat66]}
  - {to: natAttributesIpv6.nat64, value: false, default: false, when: 'ipv6_nat,ipv6_nat_type=nat66'}
  - {to: natAttributesIpv6.nat64, value: true, when: 'ipv6_nat,ipv6_nat_type=nat64'}
  - {to: natAttributesIpv6.nat66, value: false, default: false, when: 'ipv6_nat,ipv6_nat_type=nat64'}
  - {to: natAttributesIpv6.nat66, value: true, when: 'ipv6_nat,ipv6_nat_type=nat66'}
  - key: ipv6_nat66_static_entries
    to: natAttributesIpv6.staticNat66
    omit_empty: true
    when: ipv6_nat
    entries:
      - {key: source_prefix, to: sourcePrefix, type: text, required: true}
      - {key: translate_prefix, to: translatedSourcePrefix, type: text, default: null}
      - {key: source_vpn_id, to: sourceVpnId, type: int, range: [0, 65530], default: null}
      - {key: egress_interface, to: egressInterface, type: bool, default: false}
  - {key: adaptive_qos, to: aclQos.adaptiveQoS, type: bool, variable: false, fallback: [false]}
  - {key: adaptive_qos_period, to: aclQos.adaptPeriod, type: int, range: [1, 720]}
  - {key: adaptive_qos_shaping_rate_upstream, to: aclQos.shapingRateUpstream, type: object}
  - {key: adaptive_qos_shaping_rate_upstream.minimum, to: aclQos.shapingRateUpstreamConfig.minShapingRateUpstream,
     type: int, range: [8, 100000000], required: true, when: adaptive_qos_shaping_rate_upstream}
  - {key: adaptive_qos_shaping_rate_upstream.maximum, to: aclQos.shapingRateUpstreamConfig.maxShapingRateUpstream,
     type: int, range: [8, 100000000], required: true, when: adaptive_qos_shaping_rate_upstream}
  - {key: adaptive_qos_shaping_rate_upstream.default, to: aclQos.shapingRateUpstreamConfig.defaultShapingRateUpstream,
     type: int, range: [8, 100000000], required: true, when: adaptive_qos_shaping_rate_upstream}
  - {key: adaptive_qos_shaping_rate_downstream, to: aclQos.shapingRateDownstream, type: object}
  - {key: adaptive_qos_shaping_rate_downstream.minimum, to: aclQos.shapingRateDownstreamConfig.minShapingRateDownstream,
     type: int, range: [8, 100000000], required: true, when: adaptive_qos_shaping_rate_downstream}
  - {key: adaptive_qos_shaping_rate_downstream.maximum, to: aclQos.shapingRateDownstreamConfig.maxShapingRateDownstream,
     type: int, range: [8, 100000000], required: true, when: adaptive_qos_shaping_rate_downstream}
  - {key: adaptive_qos_shaping_rate_downstream.default,
     to: aclQos.shapingRateDownstreamConfig.defaultShapingRateDownstream, type: int, range: [8, 100000000],
     required: true, when: adaptive_qos_shaping_rate_downstream}
  - {key: shaping_rate, to: aclQos.shapingRate, type: int, range: [8, 100000000]}
  - key: arp_entries
    to: arp
    entries:
      - {key: ip_address, to: ipAddress, type: ipv4, default: null}
      - {key: mac_address, to: macAddress, type: text, default: null}
  - {key: icmp_redirect_disable, to: advanced.icmpRedirectDisable, type: bool, default: true}
  - {key: duplex, to: advanced.duplex, type: [full, half, auto], default: null}
  - {key: mac_address, to: advanced.macAddress, type: text, default: null}
  - {key: ip_mtu, to: advanced.ipMtu, type: int, range: [576, 9216], default: 1500}
  - {key: interface_mtu, to: advanced.intrfMtu, type: int, range: [1500, 9216], default: 1500, when: interface_name!~.}
  - {key: tcp_mss, to: advanced.tcpMss, type: int, range: [500, 1460], default: null}
  - {key: speed, to: advanced.speed, type: ['10', '100', '1000', '2500', '5000', '10000', '25000'], default: null}
  - {key: arp_timeout, to: advanced.arpTimeout, type: int, range: [0, 2147483], default: 1200}
  - {key: autonegotiate, to: advanced.autonegotiate, type: bool, default: null}
  - {key: media_type, to: advanced.mediaType, type: [auto-select, rj45, sfp], default: null}
  - {key: tloc_extension, to: advanced.tlocExtension, type: text, default: null}
  - {key: gre_tloc_extension_source_ip, to: advanced.tlocExtensionGreFrom.sourceIp, type: ipv4, default: null}
  - {key: gre_tloc_extension_xconnect, to: advanced.tlocExtensionGreFrom.xconnect, type: text, default: null}
  - {key: load_interval, to: advanced.loadInterval, type: int, range: [30, 600], default: 30}
  - {to: advanced.tracker, default: null}
  - {key: ip_directed_broadcast, to: advanced.ipDirectedBroadcast, type: bool, default: false}
