# The commands of YANG nodes that the data has no key for, or that only older releases show.
$nodes:
  version: {$line: "version | {.}", $generated: true}
  boot_start_marker: {$line: boot-start-marker, $generated: true}
  boot_end_marker: {$line: boot-end-marker, $generated: true}
  $leaves:
    [cdp run, cdp advertise-v2, lldp reinit, service dhcp, service nagle, service linenumber,
     service private-config-encryption, ethernet cfm alarm delay, ethernet cfm alarm reset, standby redirects,
     ip ftp passive, ip igmp snooping querier, ip multicast route-limit, ip nbar classification dns classify-by-domain, ip ssh version,
     ip ssh rsa keypair-name, ip ssh dscp, ip tcp timestamp, ip finger, ip http port, ip http secure-port, ip domain timeout, ip dns server,
     ip sla responder, ip routing, ipv6 cef, ipv6 source-route, logging console (severity), logging (console-conf) console,
     logging (monitor-conf) monitor, logging snmp-authfail, lacp system-priority, aaa authentication attempts login,
     password encryption aes, crypto ikev2 http-url cert, memory reserve critical, port-channel auto]
  aaa: {authentication: {enable: {default: {enable: {$line: aaa authentication enable default enable, $whole: true}}}}}
  boot: {system: {switch: {all: {flash: {$line: "boot system switch all | flash:{.}", $generated: true}}}}}
  hw_switch:
    switch: {switch_number: {logging: {onboard: {message: "hw-switch switch {^^switch_number} logging onboard message"}}}}
  snmp_server:
    community:
      $command: {$line: "snmp-server community {name} | [view {view}] {RO?RO} {RW?RW} [ipv6 {ipv6}] [{access_list_name}]", $whole: true}
  ip:
    arp:
      inspection:
        filter:
          vlan: &arp_filter {$command: "ip arp inspection filter {^arpacl} vlan {vlan_range} {static?}"}
          vlan_new: *arp_filter
    access_list:
      standard:
        $within: ip access-list standard {name}
        access_list_seq_rule: {remarks: {$line: "{sequence} remark {.}", $each: true}}
  call_home:
    $within: call-home
    profile: {$mode: 'profile "{profile_name}"', active: active}
  archive:
    $within: archive
    log:
      config: {$within: log config, $leaves: [hidekeys, record rc]}
  crypto:
    pki:
      trustpoint:
        $within: crypto pki trustpoint {id}
        $leaves: [fqdn, subject-alt-name, enrollment url, enrollment (enrollment-method) url, enrollment pkcs12, enrollment selfsigned, vrf]
      certificate:
        chain:
          $mode: crypto pki certificate chain {name}
          $generated: true
          certificate: {$command: "certificate [{certtype}] {serial}"}
  device_tracking:
    policy: {$within: "device-tracking policy {word}", $leaves: [protocol udp, tracking (tracking-on-off)]}
  flow:
    record:
      $within: flow record {name}
      $leaves: [collect counter bytes, collect counter packets, match interface output]
  policy:
    class_map: {$within: "class-map [{prematch}] {name}", $when: "!type", $leaves: [match any]}
  port:
    $mode: interface {type}{name}
    # These four are for the types of interface that have no table. The VRF is first, because it removes an address.
    vrf: {forwarding: "vrf forwarding | {.}"}
    ip: {address: {primary: {address: "ip address | {.} {mask}"}}}
    description: description | {.}
    shutdown: shutdown
    $leaves:
      [lacp max-bundle, port-channel min-links, access-session host-mode, logging event link-status, snmp ifindex persist,
       ip (no-address) address, ip mask-reply]
    switchport: &switchport
      $flags: [switchport, nonegotiate, protected]
      block: {$flags: [switchport block, unicast, multicast]}
      mode: {$flags: [switchport mode, access, trunk]}
      access: {vlan: {vlan: "switchport access vlan | {.}"}}
      voice: {vlan: {vlan: "switchport voice vlan | {.}"}}
      trunk:
        native: {vlan_config: {tag: switchport trunk native vlan tag}}
        allowed:
          vlan_v2:
            # A long list has several of these lines, and the data has a key for one.
            add_vlans: {add: {vlans: "switchport trunk allowed vlan add {.}"}}
      port_security_config:
        port_security:
          mac_address_config:
            mac_address:
              hw_address_access: &secure_address
                $command: {$line: "switchport port-security mac-address [{sticky:true=sticky}] {hw_address} [vlan {vlan}]", $whole: true}
              hw_address_voice:
                $command: {$line: "switchport port-security mac-address [{sticky:true=sticky}] {hw_address} {vlan} {voice}", $whole: true}
              hw_address_trunk: *secure_address
    switchport_config: {switchport: *switchport}
  line:
    console: &line
      $mode: line con {first}
      $leaves: [(no-exec) exec, length, width, history size, exec-banner, motd-banner, speed, location]
      session_timeout: {$command: {$line: "session-timeout | {session_timeout_value} {output?}", $whole: true}}
    aux: {<<: *line, $mode: "line aux {first}"}
    vty: {<<: *line, $mode: "line vty {first} [{last}]"}
  router:
    ospf: &ospf
      $within: router ospf {id} [vrf {vrf}]
      $leaves: [auto-cost reference-bandwidth, compatible rfc1583, maximum-paths, nsr]
      passive_interface_config:
        disable_interface:
          GigabitEthernet: {name: "no passive-interface GigabitEthernet{.}"}
          TenGigabitEthernet: {name: "no passive-interface TenGigabitEthernet{.}"}
          Port_channel: {name: "no passive-interface Port-channel{.}"}
          Vlan: {name: "no passive-interface Vlan{.}"}
      timers: {throttle: {spf: {$command: "timers throttle spf | {delay} {min_delay} {max_delay}"}}}
    router_ospf: {ospf: {process_id: *ospf, process_id_vrf: *ospf}}
