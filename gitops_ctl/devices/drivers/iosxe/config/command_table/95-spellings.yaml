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

# Defaults that NETCONF does not report. A device has the command under these conditions:
#   unless      no stored line starts with this pattern. Below an interface, the line starts after its name.
#   default     the model of the device's release has this default
#   switch      the device is a switch
#   interfaces  it is a command of each interface whose name has this pattern
$implied:
  no aaa new-model: {unless: aaa new-model}
  aaa session-id common: {unless: aaa session-id}
  no service password-encryption: {unless: service password-encryption}
  no service pad: {unless: service pad}
  no service call-home: {unless: service call-home}
  no service tcp-small-servers: {unless: service tcp-small-servers}
  no service udp-small-servers: {unless: service udp-small-servers}
  no device-tracking logging theft: {switch: true, unless: device-tracking logging.* theft}
  no lldp run: {unless: lldp run}
  no ipv6 unicast-routing: {unless: ipv6 unicast-routing}
  no ip dhcp snooping: {switch: true, unless: 'ip dhcp snooping(?!-)'}
  no dot1x system-auth-control: {switch: true, unless: dot1x system-auth-control}
  service dhcp: {default: service/dhcp-config=true, unless: service dhcp}
  platform punt-keepalive disable-kernel-core:
    {default: platform/punt-keepalive/disable-kernel-core=true, unless: platform punt-keepalive disable-kernel-core}
  ip domain lookup: {default: ip/domain/lookup=true, unless: 'ip domain[ -]lookup.* (?:true|false)'}
  ip forward-protocol nd: {unless: ip forward-protocol.* nd}
  ip forward-protocol udp domain: {default: ip/forward-protocol-v2/udp/domain=true, unless: 'ip forward-protocol.* (?:domain|udp false)'}
  ip forward-protocol udp nameserver: {default: ip/forward-protocol-v2/udp/nameserver=true, unless: 'ip forward-protocol.* (?:nameserver|udp false)'}
  ip forward-protocol udp netbios-dgm: {default: ip/forward-protocol-v2/udp/netbios-dgm=true, unless: 'ip forward-protocol.* (?:netbios-dgm|udp false)'}
  ip forward-protocol udp netbios-ns: {default: ip/forward-protocol-v2/udp/netbios-ns=true, unless: 'ip forward-protocol.* (?:netbios-ns|udp false)'}
  ip forward-protocol udp tacacs: {default: ip/forward-protocol-v2/udp/tacacs=true, unless: 'ip forward-protocol.* (?:tacacs|udp false)'}
  ip forward-protocol udp tftp: {default: ip/forward-protocol-v2/udp/tftp=true, unless: 'ip forward-protocol.* (?:tftp|udp false)'}
  ip forward-protocol udp time: {default: ip/forward-protocol-v2/udp/time=true, unless: 'ip forward-protocol.* (?:time|udp false)'}
  ip http server: {default: ip/http/server=true, unless: ip http server}
  ip http secure-server: {default: ip/http/secure-server=true, unless: ip http secure-server}
  ip ssh version 2: {default: ip/ssh/ssh-version=2, unless: ip ssh \S*version}
  ip ssh time-out 120: {default: ip/ssh/time-out=120, unless: ip ssh time-out}
  ip ssh dh min size 2048: {default: ip/ssh/dh/min/size=2048, unless: ip ssh dh}
  ip tcp RST-count 10 RST-window 5000: {default: ip/tcp/RST-config/RST-count=10, unless: ip tcp RST}
  ip tcp window-size 131072: {default: ip/tcp/window-size=131072, unless: ip tcp window-size}
  ip tcp ack-tuning: {default: ip/tcp/ack-tuning-default/ack-tuning=true, unless: ip tcp ack-tuning}
  ip telnet comport enable: {default: ip/telnet/comport/enable=true, unless: ip telnet comport enable}
  ip rcmd domain-lookup: {default: ip/rcmd/domain-lookup=true, unless: ip rcmd domain-lookup}
  ip ftp passive: {default: ip/ftp/passive-enable=true, unless: ip ftp passive}
  ip tftp blocksize 512: {default: ip/tftp/blocksize=512, unless: ip tftp blocksize}
  logging trap informational: {default: logging/trap/severity=informational, unless: logging trap\S* \S}
  cdp run: {switch: true, default: cdp/run-enable=true, unless: cdp run}
  vtp version 1: {switch: true, default: vtp/version=1, unless: vtp version}
  spanning-tree mode rapid-pvst: {switch: true, default: spanning-tree/mode=rapid-pvst, unless: spanning-tree mode}
  spanning-tree etherchannel guard misconfig:
    {switch: true, default: spanning-tree/etherchannel/guard/misconfig=true, unless: spanning-tree etherchannel}
  no shutdown: {interfaces: .+, unless: shutdown}
  duplex auto:
    switch: true
    interfaces: &negotiating (?:Fast|(?:Two|Five|Ten)?Gigabit)Ethernet[0-9/]+
    unless: duplex
  speed auto: {switch: true, interfaces: *negotiating, unless: speed}
