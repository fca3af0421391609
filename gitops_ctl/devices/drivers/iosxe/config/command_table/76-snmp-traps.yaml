snmp_server:
  $flags: [snmp-server, enable informs, enable logging getop, enable logging setop]
  enable_traps: {$line: snmp-server enable traps, $when: "!traps"}
  traps:
    $flags:
      [snmp-server enable traps, aaa_server, adslline, bgp cbgp2, bulkstat collection, bulkstat transfer, call-home message-send-fail,
       call-home server-fail, casa, cef resource-failure, cef peer-state-change, cef peer-fib-state-change, cef inconsistency, cnpd, dial, dlsw,
       ds1, dsp card-status, dsp oper-state, energywise, entity-diag boot-up-fail, entity-diag hm-test-recover, entity-diag hm-thresh-reached,
       entity-diag scheduled-test-fail, entity-perf throughput-notif, entity-qfp mem-res-thresh, entity-qfp throughput-notif, ether-oam,
       ethernet cfm alarm, ethernet cfm cc mep-up, ethernet cfm cc mep-down, ethernet cfm cc cross-connect, ethernet cfm cc loop,
       ethernet cfm cc config, ethernet cfm crosscheck mep-missing, ethernet cfm crosscheck mep-unknown, ethernet cfm crosscheck service-up,
       ethernet evc status, ethernet evc create, ethernet evc delete, firewall serverstatus, flowmon, frame-relay multilink bundle-mismatch,
       ike policy add, ike policy delete, ike tunnel start, ike tunnel stop, ip local pool, ipsec cryptomap add, ipsec cryptomap delete,
       ipsec cryptomap attach, ipsec cryptomap detach, ipsec tunnel start, ipsec tunnel stop, ipsec too-many-sas, isdn call-information,
       isdn chan-not-avail, isdn ietf, isdn layer2, l2tun pseudowire status, l2tun session, l2tun tunnel, lisp, local-auth, mpls rfc ldp,
       mpls traffic-eng, mvpn, nhrp nhs, nhrp nhc, nhrp nhp, nhrp quota-exceeded, pfr, pimstdmib neighbor-loss, pimstdmib invalid-register,
       pimstdmib invalid-join-prune, pimstdmib rp-mapping-change, pimstdmib interface-election, pppoe, pw vc, resource-policy, rsvp, sonet, srp,
       vdsl2line, voice, vrfmib vrf-up, vrfmib vrf-down, vrfmib vnet-trunk-up, vrfmib vnet-trunk-down]
    cbgp2: snmp-server enable traps bgp cbgp2
    alarm_type: snmp-server enable traps alarms | {.}
    fast_reroute_protected: snmp-server enable traps mpls fast-reroute protected
    ip_multicast: snmp-server enable traps ipmulticast
    ospf_config_state_change: snmp-server enable traps ospf state-change
    ospf_config_errors: snmp-server enable traps ospf errors
    ospf_config_retransmit: snmp-server enable traps ospf retransmit
    ospf_config_lsa: snmp-server enable traps ospf lsa
    ospf_nssa_trans_change: snmp-server enable traps ospf cisco-specific state-change nssa-trans-change
    ospf_shamlink_interface: snmp-server enable traps ospf cisco-specific state-change shamlink interface
    ospf_shamlink_neighbor: snmp-server enable traps ospf cisco-specific state-change shamlink neighbor
    ospf_errors_enable: snmp-server enable traps ospf cisco-specific errors
    ospf_retransmit_enable: snmp-server enable traps ospf cisco-specific retransmit
    ospf_lsa_enable: snmp-server enable traps ospf cisco-specific lsa
    ospfv3_config_state_change: snmp-server enable traps ospfv3 state-change
    ospfv3_config_errors: snmp-server enable traps ospfv3 errors
    power_ethernet_group: snmp-server enable traps power-ethernet group {.}

$joined:
  snmp-server enable traps snmp: [authentication, linkdown, linkup, coldstart, warmstart]
  snmp-server enable traps bridge: [newroot, topologychange]
  snmp-server enable traps bulkstat: [collection, transfer]
  snmp-server enable traps call-home: [message-send-fail, server-fail]
  snmp-server enable traps cef: [resource-failure, peer-state-change, peer-fib-state-change, inconsistency]
  snmp-server enable traps entity-diag: [boot-up-fail, hm-test-recover, hm-thresh-reached, scheduled-test-fail]
  snmp-server enable traps entity-qfp: [mem-res-thresh, throughput-notif]
  snmp-server enable traps ethernet cfm cc: [mep-up, mep-down, cross-connect, loop, config]
  snmp-server enable traps ethernet cfm crosscheck: [mep-missing, mep-unknown, service-up]
  snmp-server enable traps ethernet evc: [status, create, delete]
  snmp-server enable traps flash: [insertion, removal, lowspace]
  snmp-server enable traps mac-notification: [change, move, threshold]
  snmp-server enable traps pim: [neighbor-change, rp-mapping-change, invalid-pim-message]
  snmp-server enable traps pimstdmib: [neighbor-loss, invalid-register, invalid-join-prune, rp-mapping-change, interface-election]
  snmp-server enable traps stpx: [inconsistency, root-inconsistency, loop-inconsistency]
  snmp-server enable traps vrfmib: [vrf-up, vrf-down, vnet-trunk-up, vnet-trunk-down]
