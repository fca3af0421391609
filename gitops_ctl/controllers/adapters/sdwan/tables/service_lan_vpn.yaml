rows:
  - {key: vpn_id, to: vpnId, type: int, range: [1, 65527], required: true}
  - {key: vpn_name, to: name, type: text, range: [0, 244], default: null}
  - {key: ipv4_omp_admin_distance, to: ompAdminDistance, type: int, range: [1, 255], default: null}
  - {key: ipv6_omp_admin_distance, to: ompAdminDistanceIpv6, type: int, range: [1, 255], default: null}
  - {key: sdwan_remote_access, to: enableSdra, type: bool, variable: false, default: false}
  - {key: ipv4_primary_dns_address, to: dnsIpv4.primaryDnsAddressIpv4, type: ipv4, default: null}
  - {key: ipv4_secondary_dns_address, to: dnsIpv4.secondaryDnsAddressIpv4, type: ipv4}
  - {key: ipv6_primary_dns_address, to: dnsIpv6.primaryDnsAddressIpv6, type: ipv6, default: null}
  - {key: ipv6_secondary_dns_address, to: dnsIpv6.secondaryDnsAddressIpv6, type: ipv6}
  - key: host_mappings
    to: newHostMapping
    entries:
      - {key: hostname, to: hostName, type: text, range: [1, 63], required: true}
      - {key: ips, to: listOfIp, many: true, type: text, required: true}
  - key: ipv4_omp_advertise_routes
    to: ompAdvertiseIp4
    entries:
      - {key: protocol, to: ompProtocol,
         type: [bgp, ospf, ospfv3, connected, static, network, aggregate, eigrp, lisp, isis], required: true}
  - key: ipv6_omp_advertise_routes
    to: ompAdvertiseIpv6
    entries:
      - {key: protocol, to: ompProtocol, type: [BGP, OSPF, Connected, Static, Network, Aggregate], required: true}
      - {to: protocolSubType, default: null}
  - key: ipv4_static_routes
    to: ipv4Route
    entries:
      - {key: gateway, type: [nexthop, null0, dhcp, vpn], required: true, unsupported: [interface]}
      - {key: network_address, to: prefix.ipAddress, type: ipv4, required: true}
      - {key: subnet_mask, to: prefix.subnetMask, type: mask, required: true}
      - key: next_hops
        to: oneOfIpRoute.nextHopContainer.nextHop
        omit_empty: true
        when: gateway=nexthop
        required: true
        entries:
          - {key: address, to: address, type: text, required: true}
          - {key: administrative_distance, to: distance, type: int, range: [1, 255], default: 1}
      - {to: oneOfIpRoute.null0, value: true, when: gateway=null0}
      - {key: administrative_distance, to: oneOfIpRoute.distance, type: int, range: [1, 255], when: gateway=null0}
      - {to: oneOfIpRoute.dhcp, value: true, when: gateway=dhcp}
      - {to: oneOfIpRoute.vpn, value: true, when: gateway=vpn}
  - key: ipv6_static_routes
    to: ipv6Route
    entries:
      - {key: gateway, type: [nexthop, null0, nat], required: true, unsupported: [interface]}
      - {key: prefix, to: prefix, type: text, required: true}
      - key: next_hops
        to: oneOfIpRoute.nextHopContainer.nextHop
        omit_empty: true
        when: gateway=nexthop
        required: true
        entries:
          - {key: address, to: address, type: ipv6, required: true}
          - {key: administrative_distance, to: distance, type: int, range: [1, 254], default: 1}
      - {to: oneOfIpRoute.null0, value: true, when: gateway=null0}
      - {key: nat, to: oneOfIpRoute.nat, type: [NAT64, NAT66], when: gateway=nat, required: true}
  - key: services
    to: service
    entries:
      - {key: service_type, to: serviceType, type: [FW, IDS, IDP, netsvc1, netsvc2, netsvc3, netsvc4, TE, appqoe],
         required: true}
      - {key: ipv4_addresses, to: ipv4Addresses, many: true, type: ipv4, required: true}
      - {key: track_enable, to: tracking, type: bool, default: true}
  - key: service_routes
    to: serviceRoute
    entries:
      - {key: network_address, to: prefix.ipAddress, type: ipv4, required: true}
      - {key: subnet_mask, to: prefix.subnetMask, type: mask, required: true}
      - {key: service, to: service, type: [SIG, SSE], default: SIG}
      - {to: vpn, value: 0}
      - {key: sse_instance, to: sseInstance, type: text, range: [1, 255]}
  - key: gre_routes
    to: greRoute
    entries:
      - {key: network_address, to: prefix.ipAddress, type: ipv4, required: true}
      - {key: subnet_mask, to: prefix.subnetMask, type: mask, required: true}
      - {key: interfaces, to: interface, many: true, type: text, default: null}
      - {to: vpn, value: 0}
  - key: ipsec_routes
    to: ipsecRoute
    entries:
      - {key: network_address, to: prefix.ipAddress, type: ipv4, required: true}
      - {key: subnet_mask, to: prefix.subnetMask, type: mask, required: true}
      - {key: interfaces, to: interface, many: true, type: text, default: null}
  - key: nat_pools
    to: natPool
    entries:
      - {key: id, to: natPoolName, type: int, range: [1, 32], required: true}
      - {key: prefix_length, to: prefixLength, type: int, range: [1, 30], required: true}
      - {key: range_start, to: rangeStart, type: ipv4, required: true}
      - {key: range_end, to: rangeEnd, type: ipv4, required: true}
      - {key: overload, to: overload, type: bool, default: true}
      - {key: direction, to: direction, type: [inside, outside], required: true}
  - key: nat_port_forwards
    to: natPortForward
    entries:
      - {key: nat_pool_id, to: natPoolName, type: int, range: [1, 32], default: null}
      - {key: source_port, to: sourcePort, type: int, range: [0, 65535], required: true}
      - {key: translate_port, to: translatePort, type: int, range: [0, 65535], required: true}
      - {key: source_ip, to: sourceIp, type: ipv4, required: true}
      - {key: translate_ip, to: translatedSourceIp, type: ipv4, required: true}
      - {key: protocol, to: protocol, type: [TCP, UDP], required: true}
  - key: static_nat_entries
    to: staticNat
    entries:
      - {key: nat_pool_id, to: natPoolName, type: int, range: [1, 32], default: null}
      - {key: source_ip, to: sourceIp, type: ipv4, required: true}
      - {key: translate_ip, to: translatedSourceIp, type: ipv4, required: true}
      - {key: direction, to: staticNatDirection, type: [inside, outside], required: true}
  - key: static_nat_subnets
    to: staticNatSubnet
    entries:
      - {key: source_ip_subnet, to: sourceIpSubnet, type: ipv4, required: true}
      - {key: translated_source_ip_subnet, to: translatedSourceIpSubnet, type: ipv4, required: true}
      - {key: prefix_length, to: prefixLength, type: int, range: [1, 32], required: true}
      - {key: direction, to: staticNatDirection, type: [inside, outside], required: true}
  - key: nat64_pools
    to: nat64V4Pool
    entries:
      - {key: name, to: nat64V4PoolName, type: text, range: [1, 32], required: true}
      - {key: range_start, to: nat64V4PoolRangeStart, type: ipv4, required: true}
      - {key: range_end, to: nat64V4PoolRangeEnd, type: ipv4, required: true}
      - {key: overload, to: nat64V4PoolOverload, type: bool, default: false}
  - key: route_leaks_from_global
    to: routeLeakFromGlobal
    entries:
      - {key: protocol, to: routeProtocol, type: [static, connected, bgp, ospf], required: true}
      - key: redistributions
        to: redistributeToProtocol
        entries:
          - {key: protocol, to: protocol, type: [bgp, ospf], required: true}
  - key: route_leaks_to_global
    to: routeLeakFromService
    entries:
      - {key: protocol, to: routeProtocol, type: [static, connected, bgp, ospf], required: true}
      - key: redistributions
        to: redistributeToProtocol
        entries:
          - {key: protocol, to: protocol, type: [bgp, ospf], required: true}
  - key: route_leaks_from_service
    to: routeLeakBetweenServices
    entries:
      - {key: source_vpn, to: sourceVpn, type: int, range: [1, 65530], required: true}
      - {key: protocol, to: routeProtocol, type: [static, connected, bgp, ospf], required: true}
      - key: redistributions
        to: redistributeToProtocol
        entries:
          - {key: protocol, to: protocol, type: [bgp, ospf], required: true}
  - key: ipv4_import_route_targets
    to: mplsVpnIpv4RouteTarget.importRtList
    entries:
      - {key: route_target, to: rt, type: text, required: true}
  - key: ipv4_export_route_targets
    to: mplsVpnIpv4RouteTarget.exportRtList
    entries:
      - {key: route_target, to: rt, type: text, required: true}
  - key: ipv6_import_route_targets
    to: mplsVpnIpv6RouteTarget.importRtList
    entries:
      - {key: route_target, to: rt, type: text, required: true}
  - key: ipv6_export_route_targets
    to: mplsVpnIpv6RouteTarget.exportRtList
    entries:
      - {key: route_target, to: rt, type: text, required: true}
