rows:
  - {to: vpnId, value: 0}
  - {key: enhance_ecmp_keying, to: enhanceEcmpKeying, type: bool, default: false}
  - {key: ipv4_primary_dns_address, to: dnsIpv4.primaryDnsAddressIpv4, type: ipv4}
  - {key: ipv4_secondary_dns_address, to: dnsIpv4.secondaryDnsAddressIpv4, type: ipv4}
  - {key: ipv6_primary_dns_address, to: dnsIpv6.primaryDnsAddressIpv6, type: ipv6}
  - {key: ipv6_secondary_dns_address, to: dnsIpv6.secondaryDnsAddressIpv6, type: ipv6}
  - key: host_mappings
    to: newHostMapping
    entries:
      - {key: hostname, to: hostName, type: text, range: [1, 63], required: true}
      - {key: ips, to: listOfIp, many: true, type: text, required: true}
  - key: ipv4_static_routes
    to: ipv4Route
    entries:
      - {key: network_address, to: prefix.ipAddress, type: ipv4, required: true}
      - {key: subnet_mask, to: prefix.subnetMask, type: mask, required: true}
      - {key: gateway, to: gateway, type: {nexthop: nextHop, dhcp: dhcp, null0: null0}, variable: false, required: true}
      - key: next_hops
        to: nextHop
        when: gateway=nexthop
        entries:
          - {key: address, to: address, type: text, required: true}
          - {key: administrative_distance, to: distance, type: int, range: [1, 255], default: 1}
      - {key: administrative_distance, to: distance, type: int, range: [1, 255], default: 1, when: gateway=null0}
  - key: ipv6_static_routes
    to: ipv6Route
    entries:
      - {key: gateway, type: [nexthop, null0, nat], required: true}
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
      - {key: ., to: serviceType, type: [TE], variable: false}
  - key: nat_64_v4_pools
    to: nat64V4Pool
    entries:
      - {key: name, to: nat64V4PoolName, type: text, range: [1, 32], required: true}
      - {key: range_start, to: nat64V4PoolRangeStart, type: ipv4, required: true}
      - {key: range_end, to: nat64V4PoolRangeEnd, type: ipv4, required: true}
      - {key: overload, to: nat64V4PoolOverload, type: bool, default: false}
