under: services_global.services_ip
rows:
  - {key: http_server, to: servicesGlobalServicesIpHttpServer, type: bool, default: false}
  - {key: https_server, to: servicesGlobalServicesIpHttpsServer, type: bool, default: false}
  - {key: ftp_passive, to: servicesGlobalServicesIpFtpPassive, type: bool, default: false}
  - {key: domain_lookup, to: servicesGlobalServicesIpDomainLookup, type: bool, default: false}
  - {key: arp_proxy, to: servicesGlobalServicesIpArpProxy, type: bool, default: false}
  - {key: rsh_rcp, to: servicesGlobalServicesIpRcmd, type: bool, default: false}
  - {key: telnet_outbound, to: servicesGlobalServicesIpLineVty, type: bool, default: false}
  - {key: cdp, to: servicesGlobalServicesIpCdp, type: bool, default: true}
  - {key: lldp, to: servicesGlobalServicesIpLldp, type: bool, default: true}
  - {key: source_interface, to: servicesGlobalServicesIpSourceIntrf, type: text, range: [3, 32], default: null}
  - {key: tcp_keepalives_in, to: globalOtherSettingsTcpKeepalivesIn, type: bool, default: true}
  - {key: tcp_keepalives_out, to: globalOtherSettingsTcpKeepalivesOut, type: bool, default: true}
  - {key: tcp_small_servers, to: globalOtherSettingsTcpSmallServers, type: bool, default: false}
  - {key: udp_small_servers, to: globalOtherSettingsUdpSmallServers, type: bool, default: false}
  - {key: console_logging, to: globalOtherSettingsConsoleLogging, type: bool, default: true}
  - {key: ip_source_routing, to: globalOtherSettingsIPSourceRoute, type: bool, default: false}
  - {key: vty_logging, to: globalOtherSettingsVtyLineLogging, type: bool, default: false}
  - {key: snmp_ifindex_persist, to: globalOtherSettingsSnmpIfindexPersist, type: bool, default: true}
  - {key: ignore_bootp, to: globalOtherSettingsIgnoreBootp, type: bool, default: true}
  - {key: nat64_udp_timeout, to: globalSettingsNat64UdpTimeout, type: int, range: [1, 536870], default: 300}
  - {key: nat64_tcp_timeout, to: globalSettingsNat64TcpTimeout, type: int, range: [1, 536870], default: 3600}
  - {key: http_authentication, to: globalSettingsHttpAuthentication, type: [local, aaa], default: null}
  - {key: ssh_version, to: globalSettingsSSHVersion, type: ['2'], default: null}
  - {key: lacp_system_priority, to: lacpSystemPriority, type: int, range: [1, 65535], default: null}
  - {key: etherchannel_flow_load_balance, to: etherchannelFlowLoadBalance,
     type: [src-ip, dst-ip, src-dst-ip, src-mac, dst-mac, src-dst-mac, src-dst-mixed-ip-port, sdwan], default: null}
  - {key: etherchannel_vlan_load_balance, to: etherchannelVlanLoadBalance, type: bool, default: false}
  - {key: bgp_community_new_format, to: bgpCommunityNewFormat, type: bool, default: false}
