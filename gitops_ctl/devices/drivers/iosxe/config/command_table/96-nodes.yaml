# The commands of YANG nodes that the data has no key for, or that only older releases show.
$nodes:
  version: {$line: "version | {.}", $generated: true}
  boot_start_marker: {$line: boot-start-marker, $generated: true}
  boot_end_marker: {$line: boot-end-marker, $generated: true}
  control_plane: control-plane
  $leaves:
    [iox, cdp run, cdp advertise-v2, lldp reinit, service dhcp, service internal, service config, service unsupported-transceiver,
     service nagle, service linenumber, service counters max age, service private-config-encryption, platform console (output),
     platform sslvpn use-pd, platform qfp utilization monitor load, ethernet cfm alarm delay, ethernet cfm alarm reset, standby redirects,
     stack-mac persistent timer, ip forward-protocol (protocol), ip ftp passive, ip ftp username, ip tftp blocksize,
     ip igmp snooping querier, ip multicast route-limit, ip nat service gatekeeper, ip nbar classification dns classify-by-domain,
     ip ssh version, ip ssh rsa keypair-name, ip ssh dh min size, ip ssh logging events, ip ssh maxstartups, ip ssh dscp, ip tcp ack-tuning,
     ip tcp synwait-time, ip tcp selective-ack, ip tcp timestamp, ip tcp (RST-config) RST-count, ip bootp server, ip finger, ip http port,
     ip http secure-port, ip domain timeout, ip dns server, ip sla responder, ip routing, ipv6 cef, ipv6 source-route,
     logging console (severity), logging (console-conf) console, logging (monitor-conf) monitor, logging userinfo, logging snmp-authfail,
     snmp-server manager, spanning-tree pathcost method (long-short), spanning-tree backbonefast, spanning-tree uplinkfast,
     spanning-tree portfast bpdufilter default, spanning-tree etherchannel guard misconfig, vlan dot1q tag native,
     vlan internal allocation policy, lacp system-priority, mac address-table notification mac-move, mac address-table notification change,
     radius-server timeout, radius-server retransmit, aaa authentication attempts login, password encryption aes,
     login quiet-mode access-class, crypto ikev2 http-url cert, license boot level ax, file prompt, memory reserve critical,
     port-channel auto, udld recovery]
  aaa: {authentication: {enable: {default: {enable: {$line: aaa authentication enable default enable, $whole: true}}}}}
  login:
    block_config: {$command: {$line: "login block-for | {block_for} attempts {attempts} within {within}", $whole: true}}
  alias:
    exec: {$command: "alias exec {alias_name} | {new_alias_name}"}
  hw_switch:
    switch: {switch_number: {logging: {onboard: {message: "hw-switch switch {^^switch_number} logging onboard message"}}}}
  snmp_server:
    community:
      $command: {$line: "snmp-server community {name} | [view {view}] {RO?RO} {RW?RW} [ipv6 {ipv6}] [{access_list_name}]", $whole: true}
  ip:
    forward_protocol_v2: {udp: ip forward-protocol udp}
  call_home:
    $within: call-home
    profile: {$mode: 'profile "{profile_name}"', active: active}
  archive:
    $within: archive
    log:
      config: {$within: log config, $leaves: [hidekeys, notify syslog, notify syslog contenttype, record rc]}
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
      $leaves: [collect application name, collect timestamp sys-uptime first, collect timestamp sys-uptime last, collect interface input,
                collect counter bytes, collect counter packets, match interface output]
  policy:
    class_map: {$within: "class-map [{prematch}] {name}", $when: "!type", $leaves: [match cos, match any]}
    policy_map:
      $within: policy-map {name}
      $when: "!type"
      class:
        $within: class {name}
        action_list:
          police_rate_unit: {police: {$command: {$line: "police | rate {rate.units} [{rate.xps}]", $whole: true}}}
  port:
    $mode: interface {type}{name}
    $leaves:
      [description, shutdown, vrf forwarding, mtu, negotiation auto, mop enabled, mop sysid, dampening, delay, keepalive, mdix auto,
       channel-protocol, flowcontrol receive, lacp rate, lacp port-priority, lacp max-bundle, port-channel min-links, macro description,
       access-session host-mode, logging event link-status, logging event trunk-status, logging event bundle-status,
       logging event spanning-tree, logging event power-inline-status, logging event subif-link-status, snmp ifindex persist,
       ip (no-address) address, ip nat inside, ip nat outside, ip tcp adjust-mss, ip policy route-map, ip directed-broadcast, ip mask-reply,
       ipv6 redirects, ipv6 unreachables, ipv6 nd managed-config-flag, ipv6 nd other-config-flag]
    ip: {address: {primary: {address: "ip address | {.} {mask}"}}}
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
      timers: {throttle: {spf: {$command: "timers throttle spf | {delay} {min_delay} {max_delay}"}}}
    router_ospf: {ospf: {process_id: *ospf, process_id_vrf: *ospf}}
