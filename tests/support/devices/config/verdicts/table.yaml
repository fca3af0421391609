# Changes and events, each under the verdict that a network engineer expects. The verdicts are model-labelled. An intended
# change stays, a change stays despite an unrelated event, and a harmful change is undone.
#
# Never move a row because the check disagrees. A false alarm that the device's data cannot tell from harm gets `limit`,
# and a line in the limits of docs/howto/network-checks.md.
#
#   set     the change, as values by their path in networks.yaml; null removes, and + appends. By default, a new host name.
#   first   the same, for what is different before the change
#   then    what happens to the links. `down`, `disabled`, `unbundled`, `standby` and `blocked` list interfaces.
#   core, provider   commands that these routers of FRR get during the check; `core_first` gets them before the change
#   set_core         a change by hand on the core during the check
#   set_peer         the same on dist-2 of the pair; `peer_first` is made before the change
#   together         dist-2 gets `set` too, as in a group
#   waits            the seconds for which the check waits
#   recovers         sessions are reset, and come back
#   without_bfd      they come back without BFD
#   without_ping     no ping is expected
#   finds   what a finding of a harmful row starts with
intended:
  switch:
    the uplink port channel is shut: {set: {interfaces port_channels 1 shutdown: true}}
    a server's port channel is shut: {set: {interfaces port_channels 2 shutdown: true}}
    both members of a port channel are shut: {set: {"interfaces ethernets 1/0/11,1/0/12 shutdown": true}}
    a member leaves its port channel:
      set: {interfaces ethernets 1/1/2 port_channel_id: null, interfaces ethernets 1/1/2 port_channel_mode: null}
    a VLAN is removed: {set: {vlan vlans 30: null}}
    a VLAN is shut: {set: {vlan vlans 70 shutdown: true}}
    the last port of a VLAN is shut: {set: {interfaces ethernets 1/0/8 shutdown: true}}
    the last desk moves out of a VLAN: {set: {interfaces ethernets 1/0/8 switchport access_vlan: 10}}
    a template moves the last desks out of a VLAN: {set: {templates KIOSK switchport access_vlan: 10}}
    a port with a subinterface is shut: {set: {interfaces ethernets 1/0/15 shutdown: true}}
    the trunk to another switch is shut: {set: {interfaces ethernets 1/1/3 shutdown: true}}
    CDP is turned off: {set: {cdp: {run: false}}, then: {cdp: []}}
  router:
    a bundle with a subinterface and subscribers is shut: {set: {interfaces bundle_ethernets 1 shutdown: true}}
    a bundle is shut with bundle shutdown: {set: {interfaces bundle_ethernets 1 bundle_shutdown: true}}
    both members of a bundle are shut: {set: {"interfaces ethernets 0/0/0/21,0/0/0/22 shutdown": true}}
    a member leaves its bundle:
      set: {interfaces ethernets 0/0/0/22 bundle_id: null, interfaces ethernets 0/0/0/22 bundle_mode: null}
    a bundle is limited to one active link:
      set: {interfaces bundle_ethernets 1 bundle_maximum_active_links: 1}
      then: {standby: [TenGigE0/0/0/22]}
    a port with subinterfaces is shut: {set: {interfaces ethernets 0/0/0/5 shutdown: true}}
    a subinterface is removed: {set: {interfaces ethernets 0/0/0/5 subinterfaces 0/0/0/5.20: null}}
    the last port of a bridge domain is shut: {set: {interfaces ethernets 0/0/0/8 shutdown: true}}
    LLDP is turned off: {set: {lldp: null}, then: {lldp: []}}
  routing switch:
    the managed neighbor is shut: {set: {routing bgp neighbors 10.0.1.2 shutdown: true}}
    the managed neighbor is removed:
      set: {routing bgp neighbors 10.0.1.2: null, routing bgp address_family ipv4_unicast neighbors 10.0.1.2: null}
    the OSPF process is shut: {set: {routing ospf_processes 1 shutdown: true}}
    the network statement of OSPF is removed: {set: {routing ospf_processes 1 networks: null}}
    an interface leaves IS-IS: {set: {interfaces ethernets 1/1/1 isis: null}}
    all that a neighbor was sent is no longer announced:
      core_first: [router bgp 64500, no network 10.20.0.0/24]
      without_ping: true
      set: {routing bgp address_family ipv4_unicast networks: null}
  routing router:
    a neighbor group is shut: {set: {routing bgp 64501 neighbor_groups CORE shutdown: true}}
    the session group of a neighbor group is shut: {set: {routing bgp 64501 session_groups INSIDE shutdown: true}}
    BFD is removed from a neighbor group:  # the provider still has it, and resets the session once with "BFD Down"
      set: {routing bgp 64501 neighbor_groups UPSTREAM bfd_fast_detect: null}
      recovers: true
      without_bfd: true
    an OSPF area becomes passive: {set: {routing ospf_processes 1 areas 0 passive: enable}}
    the IS-IS process is shut: {set: {routing isis_processes core protocol_shutdown: true}}
    an IS-IS link becomes level 2 only: {set: {routing isis_processes core interfaces TenGigE0/0/0/1 circuit_type: level-2-only}, recovers: true}

  gateway pair:
    a lower HSRP priority hands the active role over: {set: {interfaces vlans 10 hsrp groups 1 priority: 90}, waits: 25}
    a higher HSRP priority takes the active role: {first: {interfaces vlans 10 hsrp groups 1 priority: 90}, set: {interfaces vlans 10 hsrp groups 1 priority: 120}}
    an HSRP group is removed: {set: {interfaces vlans 10 hsrp: null}}
    the interface of an HSRP group is shut: {set: {interfaces vlans 10 shutdown: true}}
    the VLAN of an HSRP group is shut: {set: {vlan vlans 10 shutdown: true}}
    both routers get another HSRP group number: {together: true, set: {interfaces vlans 10 hsrp groups 1 group_id: 10}}
    an HSRP group moves to another subnet:
      set: {interfaces vlans 10 ipv4 address: 10.2.10.2, interfaces vlans 10 hsrp groups 1 ip_primary_address: 10.2.10.1}
    a wrong HSRP address is repaired:
      first: {interfaces vlans 10 hsrp groups 1 ip_primary_address: 10.1.10.11}
      set: {interfaces vlans 10 hsrp groups 1 ip_primary_address: 10.1.10.1}
    two active HSRP routers are repaired: {first: {interfaces vlans 10 hsrp version: 1}, set: {interfaces vlans 10 hsrp version: 2}}
    a lower VRRP priority hands the master role over: {set: {interfaces vlans 20 vrrp_v3 1 priority: 90}}
    a higher VRRP priority takes the master role: {first: {interfaces vlans 20 vrrp_v3 1 priority: 90}, set: {interfaces vlans 20 vrrp_v3 1 priority: 120}}
    a VRRP group is shut: {set: {interfaces vlans 20 vrrp_v3 1 shutdown: true}}
    a VRRP group is removed: {set: {interfaces vlans 20 vrrp_v3: null}}
    a classic EIGRP process is shut: {set: {routing eigrp_processes 100 shutdown: true}}
    a classful EIGRP network is removed: {set: {routing eigrp_processes 100 networks: null}}
    an interface becomes passive in classic EIGRP:
      set: {routing eigrp_processes 100 passive_interfaces: [{interface_type: TenGigabitEthernet, interface_id: 1/1/2}]}
    an interface becomes passive in named EIGRP:
      set: {routing eigrp_processes CAMPUS af_interfaces: [{name: TenGigabitEthernet1/1/3, passive_interface: true}]}
    the last exception from passive EIGRP is removed:
      first:
        routing eigrp_processes CAMPUS af_interfaces:
          [{name: default, passive_interface: true}, {name: TenGigabitEthernet1/1/3, passive_interface: false}]
      set: {routing eigrp_processes CAMPUS af_interfaces TenGigabitEthernet1/1/3: null}
    EIGRP is removed from a VRF: {set: {routing eigrp_processes CAMPUS: null}}
    one of two EIGRP processes on a link is removed:
      first: &second_process {routing eigrp_processes +: {autonomous_system: 300, networks: [{ip: 0.0.0.0}]}}
      peer_first: *second_process
      set: {routing eigrp_processes 100: null}
    both routers get another EIGRP AS: {together: true, set: {routing eigrp_processes 100 autonomous_system: 101}}
unrelated:
  switch:
    a desk is unplugged: {then: {down: [GigabitEthernet1/0/1]}}
    three desks are unplugged: {then: {down: [GigabitEthernet1/0/1, GigabitEthernet1/0/2, GigabitEthernet1/0/3]}}
    the last laptop of a VLAN is unplugged: {then: {down: [GigabitEthernet1/0/8]}}
    the last laptop of a VLAN that spanning tree blocks on the trunk is unplugged:
      first: {interfaces ethernets 1/1/3 switchport trunk_allowed_vlans vlans ids: [30, 70]}
      then: {down: [GigabitEthernet1/0/8, Vlan30]}
    the last phone of the voice VLAN reboots: {then: {down: [GigabitEthernet1/0/7]}}
    an access point without CDP reboots: {then: {down: [GigabitEthernet1/0/9]}}
    the last laptop of a VLAN from RADIUS is unplugged: {then: {down: [GigabitEthernet1/0/10]}}
    both kiosks of a template are switched off: {then: {down: [GigabitEthernet1/0/13, GigabitEthernet1/0/14]}}
    a server with a port channel reboots: {then: {down: [GigabitEthernet1/0/11, GigabitEthernet1/0/12]}}
    a server loses one of its two cables: {then: {down: [GigabitEthernet1/0/11]}}
    a server behind a subinterface reboots: {then: {down: [GigabitEthernet1/0/15]}}
    a desk is unplugged while all desks are changed:
      set: {"interfaces ethernets 1/0/1,1/0/2,1/0/3,1/0/4,1/0/5,1/0/6 spanning_tree": {bpduguard: true}}
      then: {down: [GigabitEthernet1/0/2]}
    the neighbors are renamed:
      then:
        cdp:
          - {id: core-1.example.net, interface: TenGigabitEthernet1/1/1}
          - {id: core-1.example.net, interface: TenGigabitEthernet1/1/2}
          - {id: annex-1.example.net, interface: TenGigabitEthernet1/1/3}
    the one desk that is changed is unplugged:
      set: {interfaces ethernets 1/0/1 spanning_tree: {bpduguard: true}}
      then: {down: [GigabitEthernet1/0/1]}
    a desk violates port security: {then: {disabled: [GigabitEthernet1/0/2]}}
    another switch loses its power: {then: {down: [TenGigabitEthernet1/1/3]}, limit: the far end may have disabled the port}
  router:
    a server reboots: {then: {down: [TenGigE0/0/0/1]}}
    a server behind subinterfaces reboots: {then: {down: [TenGigE0/0/0/5]}}
    a server with a bundle reboots: {then: {down: [TenGigE0/0/0/11, TenGigE0/0/0/12]}}
    an access point reboots: {then: {down: [TenGigE0/0/0/6]}}
    a phone is unplugged: {then: {down: [TenGigE0/0/0/7]}}
    the last host of a bridge domain reboots: {then: {down: [TenGigE0/0/0/8]}}
    a subscriber hangs up: {then: {subscribers: [Bundle-Ether1.100.pppoe1, Bundle-Ether1.100.pppoe3]}}
    a server reboots while the port of another is changed:
      set: {interfaces ethernets 0/0/0/2 mtu: 9000}
      then: {down: [TenGigE0/0/0/1]}
    a server reboots while its port gets an address:
      set: {interfaces ethernets 0/0/0/1 ipv4: {address: 10.1.1.1, mask: 255.255.255.0}}
      then: {down: [TenGigE0/0/0/1]}
  routing switch:
    the provider withdraws one of two prefixes: {provider: [router bgp 64502, no network 203.0.113.0/24]}
    the managed neighbor loses its link to a third router: {provider: [interface core, shutdown]}
    the operator of the managed neighbor shuts the session: {set_core: {routing bgp neighbors 10.0.1.1 shutdown: true}}
    the managed neighbor gets another OSPF router ID:
      recovers: true
      core: [router ospf, ospf router-id 10.255.0.22, do clear ip ospf process]
    the managed neighbor drops IS-IS level 1: {core: [interface edge, isis circuit-type level-2-only], recovers: true}
    the provider shuts a session for maintenance:
      without_ping: true
      provider: [router bgp 64502, neighbor 10.0.2.1 shutdown]
      limit: IOS-XE gives the reason only as free text
  routing router:
    the provider resets the session: {provider: [do clear bgp *], recovers: true}
    the provider shuts a session for maintenance:
      without_ping: true
      provider: [router bgp 64502, neighbor 10.0.2.1 shutdown]
    the operator of the managed neighbor ends OSPF with a third router:
      set_core: {routing ospf_processes 1 passive_interfaces: [{interface_type: TenGigabitEthernet, interface_id: 1/1/2}]}
    the operator of the managed neighbor shuts the port: {set_core: {interfaces ethernets 1/1/1 shutdown: true}}
    the provider withdraws all prefixes:
      without_ping: true
      provider: [router bgp 64502, no network 203.0.113.0/24, no network 198.51.100.0/24]
      limit: an import policy that denies all looks the same

  gateway pair:
    the HSRP peer takes the active role: {set_peer: {interfaces vlans 10 hsrp groups 1 priority: 120}}
    the HSRP peer is taken out by hand: {set_peer: {interfaces vlans 10 shutdown: true}}
    another HSRP group already has two active routers:
      first: {interfaces vlans 30 hsrp version: 2}
      set: {interfaces vlans 10 hsrp groups 1 priority: 90}
    the VRRP master lowers its priority: {first: {interfaces vlans 20 vrrp_v3 1 priority: 90}, set_peer: {interfaces vlans 20 vrrp_v3 1 priority: 80}}
    the VRRP master is shut by hand: {first: {interfaces vlans 20 vrrp_v3 1 priority: 90}, set_peer: {interfaces vlans 20 vrrp_v3 1 shutdown: true}}
    the EIGRP neighbor is shut by hand: {set_peer: {routing eigrp_processes CAMPUS shutdown: true}}
    the far port of an EIGRP link is shut by hand: {set_peer: {interfaces ethernets 1/1/2 shutdown: true}}
  switch below the pair:
    the HSRP and VRRP roles move between the managed neighbors:
      set_peer: {interfaces vlans 10 hsrp groups 1 priority: 120, interfaces vlans 20 vrrp_v3 1 priority: 120}
harmful:
  switch:
    a wrong speed takes an uplink down:
      set: {interfaces ethernets 1/1/1 speed: 1000}
      then: {down: [TenGigabitEthernet1/1/1]}
      finds: Interface TenGigabitEthernet1/1/1
    passive LACP at both ends suspends the uplinks:
      set: {"interfaces ethernets 1/1/1,1/1/2 port_channel_mode": passive}
      then: {unbundled: [TenGigabitEthernet1/1/1, TenGigabitEthernet1/1/2]}
      finds: LACP Port-channel1
    an uplink joins the wrong port channel:
      set: {interfaces ethernets 1/1/2 port_channel_id: 2}
      then: {unbundled: [TenGigabitEthernet1/1/2]}
      finds: LACP Port-channel1
    the uplink's list of VLANs is replaced and not extended:
      set:
        "interfaces ethernets 1/1/1,1/1/2 switchport trunk_allowed_vlans vlans ids": [10]
        interfaces port_channels 1 switchport trunk_allowed_vlans vlans ids: [10]
      finds: Interface Vlan99
    a trunk loses a VLAN while a laptop is unplugged:
      set: {interfaces ethernets 1/1/3 switchport trunk_allowed_vlans vlans ids: [71]}
      then: {down: [GigabitEthernet1/0/10]}
      finds: Interface Vlan70
    one port of many that are changed gets a wrong speed:
      set:
        "interfaces ethernets 1/0/1,1/0/2,1/0/3,1/0/4,1/0/5,1/0/6 spanning_tree": {bpduguard: true}
        interfaces ethernets 1/0/3 speed: 10
      then: {down: [GigabitEthernet1/0/3]}
      finds: Interface GigabitEthernet1/0/3
    a template disables the ports that use it:
      set: {templates KIOSK spanning_tree: {bpduguard: true}}
      then: {disabled: [GigabitEthernet1/0/13, GigabitEthernet1/0/14]}
      finds: Interface GigabitEthernet1/0/13
    a global setting disables most desks:
      set: {spanning_tree: {portfast_bpduguard_default: true}}
      then:
        down: [GigabitEthernet1/0/1, GigabitEthernet1/0/2, GigabitEthernet1/0/3, GigabitEthernet1/0/4, GigabitEthernet1/0/5,
               GigabitEthernet1/0/6, GigabitEthernet1/0/7, GigabitEthernet1/0/8, GigabitEthernet1/0/13, GigabitEthernet1/0/14]
      finds: Interface GigabitEthernet1/0/1
    BPDU guard disables one of many desks:
      set: {"interfaces ethernets 1/0/1,1/0/2,1/0/3,1/0/4,1/0/5,1/0/6 spanning_tree": {bpduguard: true}}
      then: {disabled: [GigabitEthernet1/0/2]}
      finds: Interface GigabitEthernet1/0/2
    BPDU guard by default disables one desk:
      set: {spanning_tree: {portfast_bpduguard_default: true}}
      then: {disabled: [GigabitEthernet1/0/2]}
      finds: Interface GigabitEthernet1/0/2
    a new mode of spanning tree blocks a trunk:
      set: {spanning_tree: {mode: mst}}
      then: {blocked: [TenGigabitEthernet1/1/3], down: [GigabitEthernet1/0/1]}
      finds: Interface Vlan70
    a server's LACP fails while its links stay up:
      set: {"interfaces ethernets 1/0/11,1/0/12 port_channel_mode": passive}
      then: {unbundled: [GigabitEthernet1/0/11, GigabitEthernet1/0/12]}
      finds: LACP Port-channel2
  router:
    a wrong FEC takes the link to a router down:
      set: {interfaces ethernets 0/0/0/23 fec: none}
      then: {down: [TenGigE0/0/0/23]}
      finds: Interface TenGigE0/0/0/23
    a wrong FEC takes a server down:
      set: {interfaces ethernets 0/0/0/1 fec: none}
      then: {down: [TenGigE0/0/0/1]}
      finds: Interface TenGigE0/0/0/1
    a shut member leaves a bundle below its minimum:
      first: {interfaces bundle_ethernets 1 bundle_minimum_active_links: 2}
      set: {interfaces ethernets 0/0/0/22 shutdown: true}
      finds: Interface Bundle-Ether1
    a server's bundle demands more links than it has:
      set: {interfaces bundle_ethernets 2 bundle_minimum_active_links: 3}
      finds: Interface Bundle-Ether2
    one bundle is shut and another loses a member:
      set: {interfaces bundle_ethernets 2 shutdown: true, interfaces ethernets 0/0/0/21 bundle_mode: passive}
      then: {unbundled: [TenGigE0/0/0/21]}
      finds: LACP Bundle-Ether1
    a subinterface goes down while its port is up:
      set: {interfaces ethernets 0/0/0/5 subinterfaces 0/0/0/5.10 encapsulation_dot1q_vlan: null}
      then: {down: [TenGigE0/0/0/5.10]}
      finds: Interface TenGigE0/0/0/5.10
    all subscribers are dropped:
      set: {interfaces bundle_ethernets 1 subinterfaces 1.100 encapsulation_dot1q_vlan: 101}
      then: {subscribers: []}
      finds: Interface Bundle-Ether1.100.pppoe
  routing switch:
    a neighbor gets a wrong AS: {set: {routing bgp neighbors 10.0.1.2 remote_as: 64050}, finds: BGP 10.0.1.2}
    the switch gets another AS: {without_ping: true, set: {routing bgp as_number: 64510}, finds: BGP 10.0.1.2}
    the hello interval no longer matches: {set: {interfaces ethernets 1/1/1 ospf hello_interval: 2}, finds: OSPF}
    an import policy denies all: {set: {route_maps IMPORT entries 10 operation: deny}, finds: BGP 10.0.2.2}
    an import policy denies the prefix of a service:
      set: {route_maps IMPORT entries +: {seq: 5, operation: deny, match: {ipv4_address_prefix_lists: [SERVICES]}}}
      finds: expected Ping
    passive by default is set without an exception: {set: {routing ospf_processes 1 passive_interface_default: true}, finds: OSPF}
    a mistyped address leaves the network statement: {set: {interfaces ethernets 1/1/1 ipv4 address: 10.0.11.1}, finds: OSPF}
    the managed neighbor refuses a path with its own AS:
      without_ping: true  # neighbors are asked only if the switch itself shows no loss, and a lost ping is one
      set: {route_maps EXPORT entries 10 set: {as_path_prepend_as: "64500"}}
      finds: on core-1, BGP 10.0.1.1
  routing router:
    an export policy drops all: {set: {route_policies EXPORT rpl: "route-policy EXPORT\n  drop\nend-policy\n"}, finds: BGP 10.0.2.2}
    one network is removed and an export policy drops the rest:
      set:
        routing bgp 64501 address_family ipv4_unicast networks 10.11.0.0: null
        route_policies EXPORT rpl: "route-policy EXPORT\n  drop\nend-policy\n"
      finds: BGP 10.0.2.2
    a session group gets a wrong AS: {set: {routing bgp 64501 session_groups INSIDE remote_as: 64050}, finds: BGP 10.0.1.2}
    a neighbor moves to a group without an address family:
      set: {routing bgp 64501 neighbors 10.0.1.2 use_neighbor_group: DRAFT}
      finds: BGP 10.0.1.2
    the only uplink to the provider is shut: {set: {interfaces ethernets 0/0/0/2 shutdown: true}, finds: BGP 10.0.2.2}
    an IS-IS link becomes level 1 while the neighbor has level 2:
      core_first: [interface edge, isis circuit-type level-2-only]
      set: {routing isis_processes core interfaces TenGigE0/0/0/1 circuit_type: level-1}
      finds: ISIS
    a mistyped area loses IS-IS level 1:
      set: {routing isis_processes core nets: [{id: 49.0010.0000.0000.0001.00}]}
      finds: ISIS
  gateway pair:
    one router gets an HSRP password: {set: {interfaces vlans 10 hsrp groups 1 authentication_text: maple}, finds: HSRP 10.1.10.1}
    the standby router gets another HSRP version: {set: {interfaces vlans 30 hsrp version: 2}, finds: HSRP 10.1.30.1}
    an HSRP group gets a wrong number: {set: {interfaces vlans 10 hsrp groups 1 group_id: 11}, finds: HSRP 10.1.10.1}
    an HSRP address is mistyped: {set: {interfaces vlans 10 hsrp groups 1 ip_primary_address: 10.1.10.11}, finds: HSRP 10.1.10.1}
    the address of an HSRP interface is mistyped: {set: {interfaces vlans 10 ipv4 address: 10.1.11.2}, finds: HSRP 10.1.10.1}
    the trunk loses the VLAN of a slow HSRP group:
      first: {interfaces vlans 10 hsrp groups 1 timers_hello_interval: 20, interfaces vlans 10 hsrp groups 1 timers_hold_time: 60}
      set: {interfaces ethernets 1/1/1 switchport trunk_allowed_vlans vlans ids: [20]}
      waits: 125
      finds: HSRP 10.1.10.1
    a new HSRP router has the wrong version:
      first: {interfaces vlans 10 hsrp: null}
      set: {interfaces vlans 10 hsrp: {groups: [{group_id: 1, ip_primary_address: 10.1.10.1}]}}
      finds: on dist-2, HSRP 10.1.10.1
    the trunk of the VRRP master loses the VLAN:
      set: {interfaces ethernets 1/1/1 switchport trunk_allowed_vlans vlans ids: [10]}
      finds: on dist-2, VRRP 10.1.20.1
    the trunk of the VRRP backup loses the VLAN:
      first: {interfaces vlans 20 vrrp_v3 1 priority: 90}
      set: {interfaces ethernets 1/1/1 switchport trunk_allowed_vlans vlans ids: [10]}
      finds: VRRP 10.1.20.1
    the VRRP backup gets a higher priority and a wrong number:
      first: {interfaces vlans 20 vrrp_v3 1 priority: 90}
      set: {interfaces vlans 20 vrrp_v3 1 priority: 120, interfaces vlans 20 vrrp_v3 1 group_id: 2}
      finds: on dist-2, VRRP 10.1.20.1
    a VRRP address is mistyped: {set: {interfaces vlans 20 vrrp_v3 1 ip_primary_address: 10.1.20.11}, finds: VRRP 10.1.20.1}
    one router gets other EIGRP K values:
      set: {routing eigrp_processes 100 metric_weights: {tos: 0, k1: 1, k2: 1, k3: 1, k4: 0, k5: 0}}
      finds: EIGRP 172.16.0.3
    an EIGRP AS is mistyped: {set: {routing eigrp_processes 100 autonomous_system: 10}, finds: EIGRP 172.16.0.3}
    classic EIGRP becomes named with a wrong AS:
      set:
        routing eigrp_processes 100: {name: CORE, autonomous_system: 10, networks: [{ip: 172.16.0.0}]}
      finds: EIGRP 172.16.0.3
    classic EIGRP becomes passive by default: {set: {routing eigrp_processes 100 passive_interface_default: true}, finds: EIGRP 172.16.0.3}
    named EIGRP becomes passive by default without an exception:
      set: {routing eigrp_processes CAMPUS af_interfaces: [{name: default, passive_interface: true}]}
      finds: EIGRP 172.17.0.3 on TenGigabitEthernet1/1/3 in VRF guests
    one router gets an EIGRP key while the other has a long hold time:
      peer_first: {routing eigrp_processes CAMPUS af_interfaces: [{name: default, hello_interval: 60, hold_time: 180}]}
      set: {routing eigrp_processes CAMPUS af_interfaces: [{name: default, authentication_md5: true}]}
      waits: 185
      finds: EIGRP 172.17.0.3
    an EIGRP link is shut: {set: {interfaces ethernets 1/1/2 shutdown: true}, finds: EIGRP 172.16.0.3}
    a mistyped address leaves the EIGRP network: {set: {interfaces ethernets 1/1/2 ipv4 address: 172.61.0.2}, finds: EIGRP 172.16.0.3}
  switch below the pair:
    an uplink loses the VLAN in which the gateways run HSRP:
      set: {interfaces ethernets 1/1/2 switchport trunk_allowed_vlans: {vlans: {ids: [31]}}}
      finds: on dist-1, HSRP 10.1.30.1
