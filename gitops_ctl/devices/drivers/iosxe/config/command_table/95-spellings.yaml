# The numbers that a device prints as names in an ACL entry. It prints others, such as 22 and 443, as numbers.
$names:
  tcp:
    {7: echo, 9: discard, 13: daytime, 19: chargen, 20: ftp-data, 21: ftp, 23: telnet, 25: smtp, 37: time, 43: whois, 49: tacacs,
     53: domain, 70: gopher, 79: finger, 80: www, 101: hostname, 109: pop2, 110: pop3, 111: sunrpc, 113: ident, 119: nntp, 135: msrpc,
     179: bgp, 194: irc, 496: pim-auto-rp, 512: exec, 513: login, 514: cmd, 515: lpd, 517: talk, 540: uucp, 543: klogin, 544: kshell}
  udp:
    {7: echo, 9: discard, 37: time, 42: nameserver, 49: tacacs, 53: domain, 67: bootps, 68: bootpc, 69: tftp, 111: sunrpc, 123: ntp,
     137: netbios-ns, 138: netbios-dgm, 139: netbios-ss, 161: snmp, 162: snmptrap, 177: xdmcp, 195: dnsix, 434: mobile-ip,
     496: pim-auto-rp, 500: isakmp, 512: biff, 513: who, 514: syslog, 517: talk, 520: rip, 4500: non500-isakmp}
  dscp:
    {0: default, 8: cs1, 10: af11, 12: af12, 14: af13, 16: cs2, 18: af21, 20: af22, 22: af23, 24: cs3, 26: af31, 28: af32, 30: af33,
     32: cs4, 34: af41, 36: af42, 38: af43, 40: cs5, 46: ef, 48: cs6, 56: cs7}
  precedence: {0: routine, 1: priority, 2: immediate, 3: flash, 4: flash-override, 5: critical, 6: internet, 7: network}

# The node of each of these commands also holds longer ones. A device has the short command only if the node is empty.
$only_if_empty: [device-tracking, snmp-server enable traps, dot1x critical eapol]

# Defaults that a running configuration can print, and NETCONF does not report. Each holds if no stored line starts as given.
$implied:
  no aaa new-model: aaa new-model
  no service password-encryption: service password-encryption
  aaa session-id common: aaa session-id
  ip forward-protocol nd: ip forward-protocol
  no service pad: service pad
