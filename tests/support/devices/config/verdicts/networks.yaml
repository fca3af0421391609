# What the rows of table.yaml start from: the data of one device, and what is plugged into it.
switch:
  driver: XE
  data:
    system: {hostname: depot-1}
    lldp: {run: true}
    vlan:
      vlans: [{id: 10}, {id: 20}, {id: 30}, {id: 40}, {id: 50}, {id: 60}, {id: 70}, {id: 80}, {id: 99}]
    templates:
      - {name: KIOSK, switchport: {mode: access, access_vlan: 80}}
    interfaces:
      ethernets:
        - &desk {type: GigabitEthernet, id: 1/0/1, switchport: {mode: access, access_vlan: 10}}
        - {<<: *desk, id: 1/0/2}
        - {<<: *desk, id: 1/0/3}
        - {<<: *desk, id: 1/0/4}
        - {<<: *desk, id: 1/0/5}
        - {<<: *desk, id: 1/0/6}
        - {<<: *desk, id: 1/0/7, switchport: {mode: access, access_vlan: 10, voice_vlan: 20}}  # the only phone
        - {<<: *desk, id: 1/0/8, switchport: {mode: access, access_vlan: 30}}  # the only laptop in its VLAN
        - {<<: *desk, id: 1/0/9, switchport: {mode: trunk, trunk_allowed_vlans: {vlans: {ids: [40]}}}}  # an access point
        - {<<: *desk, id: 1/0/10, network_access_control: {dot1x_pae: authenticator}}  # RADIUS puts it into VLAN 50
        - &leg {<<: *desk, id: 1/0/11, switchport: &servers {mode: access, access_vlan: 60}, port_channel_id: 2, port_channel_mode: active}
        - {<<: *leg, id: 1/0/12}
        - {type: GigabitEthernet, id: 1/0/13, source_templates: [{name: KIOSK}]}
        - {type: GigabitEthernet, id: 1/0/14, source_templates: [{name: KIOSK}]}
        - type: GigabitEthernet  # a server with a routed port
          id: 1/0/15
          switchport: {enable: false}
          subinterfaces: [{id: 1/0/15.5, encapsulation_dot1q_vlan_id: 5, ipv4: {address: 10.1.5.1, address_mask: 255.255.255.0}}]
        - &uplink
          type: TenGigabitEthernet
          id: 1/1/1
          switchport: &to_core {mode: trunk, trunk_allowed_vlans: {vlans: {ids: [10, 99]}}}
          port_channel_id: 1
          port_channel_mode: active
        - {<<: *uplink, id: 1/1/2}
        - {type: TenGigabitEthernet, id: 1/1/3, switchport: {mode: trunk, trunk_allowed_vlans: {vlans: {ids: [70]}}}}
      port_channels: [{id: 1, switchport: *to_core}, {id: 2, switchport: *servers}]
      vlans: [{id: 10}, {id: 20}, {id: 30}, {id: 40}, {id: 50}, {id: 60}, {id: 70}, {id: 80}, {id: 99}]
  state:
    disabled: []
    assignedVlans: {GigabitEthernet1/0/10: 50}
    cdp:
      - {id: core-1, interface: TenGigabitEthernet1/1/1}
      - {id: core-1, interface: TenGigabitEthernet1/1/2}
      - {id: annex-1, interface: TenGigabitEthernet1/1/3}
      - {id: phone-1, interface: GigabitEthernet1/0/7, capability: "Host Phone Two-port Mac Relay "}
    lldp:
      - {id: phone-1, interface: GigabitEthernet1/0/7, roles: [bridge, telephone]}
      - {id: ap-yard, interface: GigabitEthernet1/0/9, roles: [bridge, access-point]}

router:
  driver: XR
  data:
    hostname: leaf-1
    lldp: {holdtime: 120}
    interfaces:
      ethernets:
        - &server {type: TenGigE, id: 0/0/0/1, description: server}
        - {<<: *server, id: 0/0/0/2}
        - {<<: *server, id: 0/0/0/3}
        - {<<: *server, id: 0/0/0/4}
        - {<<: *server, id: 0/0/0/5, subinterfaces: [{id: 0/0/0/5.10, encapsulation_dot1q_vlan: 10}, {id: 0/0/0/5.20, encapsulation_dot1q_vlan: 20}]}
        - {<<: *server, id: 0/0/0/6, description: access point}
        - {<<: *server, id: 0/0/0/7, description: phone}
        - {<<: *server, id: 0/0/0/8, description: the only host of its bridge domain}
        - {<<: *server, id: 0/0/0/11, bundle_id: 2, bundle_mode: active}
        - {<<: *server, id: 0/0/0/12, bundle_id: 2, bundle_mode: active}
        - {type: TenGigE, id: 0/0/0/21, description: spine, bundle_id: 1, bundle_mode: active}
        - {type: TenGigE, id: 0/0/0/22, description: spine, bundle_id: 1, bundle_mode: active}
        - {type: TenGigE, id: 0/0/0/23, description: another router}
      bundle_ethernets:
        - {id: 1, description: spine, subinterfaces: [{id: "1.100", encapsulation_dot1q_vlan: 100}]}
        - {id: 2, description: server}
      bvis: [{id: 8, description: gateway}]
    l2vpn:
      bridge_groups:
        - name: hosts
          bridge_domains: [{name: lab, interfaces: [{name: TenGigE0/0/0/8}], routed_interfaces: [{name: BVI8}]}]
  state:
    subscribers: [Bundle-Ether1.100.pppoe1, Bundle-Ether1.100.pppoe2, Bundle-Ether1.100.pppoe3]
    lldp:
      - {id: spine-1, interface: TenGigE0/0/0/21}
      - {id: spine-1, interface: TenGigE0/0/0/22}
      - {id: spine-1, interface: Bundle-Ether1}
      - {id: leaf-2, interface: TenGigE0/0/0/23}
      - {id: ap-yard, interface: TenGigE0/0/0/6, roles: "B,W"}
      - {id: phone-1, interface: TenGigE0/0/0/7, roles: "B,T"}

# The next two are the edge of a triangle of FRR routers. The edge has BGP, OSPF and IS-IS with the core (10.0.1.2), which
# the worker manages too, and BGP with BFD with a provider (10.0.2.2). Core and provider have OSPF on the third link.
# A ping of 198.51.100.1, behind the provider, is expected.
routing switch:
  driver: XE
  data:
    system: {hostname: edge-1}
    prefix_lists:
      - {name: SERVICES, seqs: [{seq: 10, action: permit, prefix: 198.51.100.0/24}]}
    route_maps:
      - {name: IMPORT, entries: [{seq: 10, operation: permit}]}
      - {name: EXPORT, entries: [{seq: 10, operation: permit}]}
    interfaces:
      ethernets:
        - type: TenGigabitEthernet
          id: 1/1/1
          switchport: {enable: false}
          ipv4: {address: 10.0.1.1, address_mask: 255.255.255.0}
          ospf: {hello_interval: 1, dead_interval: 3}
          isis: {area_tag: core}
        - type: TenGigabitEthernet
          id: 1/1/2
          switchport: {enable: false}
          ipv4: {address: 10.0.2.1, address_mask: 255.255.255.0}
    routing:
      ospf_processes: [{id: 1, networks: [{ip: 10.0.1.0, wildcard: 0.0.0.255, area: 0}]}]
      isis_processes: [{area_tag: core, nets: [{tag: 49.0001.0000.0000.0001.00}]}]
      bgp:
        as_number: 64501
        neighbors:
          - {ip: 10.0.1.2, remote_as: 64500}
          - {ip: 10.0.2.2, remote_as: 64502, fall_over_bfd: true}
        address_family:
          ipv4_unicast:
            networks: [{network: 10.10.0.0, mask: 255.255.255.0}, {network: 10.11.0.0, mask: 255.255.255.0}]
            neighbors:
              - {ip: 10.0.1.2, route_maps: [{direction: out, name: EXPORT}]}
              - {ip: 10.0.2.2, route_maps: [{direction: in, name: IMPORT}]}

routing router:
  driver: XR
  data:
    hostname: edge-1
    lldp: {holdtime: 120}
    route_policies:
      - {name: PASS, rpl: "route-policy PASS\n  pass\nend-policy\n"}
      - {name: EXPORT, rpl: "route-policy EXPORT\n  pass\nend-policy\n"}
    interfaces:
      ethernets:
        - {type: TenGigE, id: 0/0/0/1, ipv4: {address: 10.0.1.1, mask: 255.255.255.0}}
        - {type: TenGigE, id: 0/0/0/2, ipv4: {address: 10.0.2.1, mask: 255.255.255.0}}
    routing:
      ospf_processes:
        - {id: "1", areas: [{id: 0, interfaces: [{name: TenGigE0/0/0/1, hello_interval: 1, dead_interval: 3}]}]}
      isis_processes:
        - {id: core, nets: [{id: 49.0001.0000.0000.0001.00}], interfaces: [{name: TenGigE0/0/0/1, point_to_point: true}]}
      bgp:
        - as_number: 64501
          address_family:
            ipv4_unicast: {networks: [{address: 10.10.0.0, length: 24}, {address: 10.11.0.0, length: 24}]}
          session_groups: [{name: INSIDE, remote_as: 64500}]
          neighbor_groups:
            - name: CORE
              use_session_group: INSIDE
              address_family: [{name: ipv4-unicast, route_policy_in: PASS, route_policy_out: PASS}]
            - name: UPSTREAM
              remote_as: 64502
              bfd_fast_detect: enable
              address_family: [{name: ipv4-unicast, route_policy_in: PASS, route_policy_out: EXPORT}]
            - {name: DRAFT, remote_as: 64500}
          neighbors:
            - {address: 10.0.1.2, use_neighbor_group: CORE}
            - {address: 10.0.2.2, use_neighbor_group: UPSTREAM}

core:
  driver: XE
  data:
    interfaces:
      ethernets:
        - type: TenGigabitEthernet
          id: 1/1/1
          switchport: {enable: false}
          ipv4: {address: 10.0.1.2, address_mask: 255.255.255.0}
          ospf: {hello_interval: 1, dead_interval: 3}
          isis: {area_tag: core}
        - type: TenGigabitEthernet
          id: 1/1/2
          switchport: {enable: false}
          ipv4: {address: 10.0.3.1, address_mask: 255.255.255.0}
          ospf: {hello_interval: 1, dead_interval: 3}
    routing:
      ospf_processes: [{id: 1, networks: [{ip: 10.0.0.0, wildcard: 0.0.255.255, area: 0}]}]
      isis_processes: [{area_tag: core, nets: [{tag: 49.0001.0000.0000.0002.00}]}]
      bgp:
        as_number: 64500
        neighbors: [{ip: 10.0.1.1, remote_as: 64501}]

# dist-1 of a pair. dist-2 has the same data with the edits of `peer`, and both have a trunk to access-1. VLAN 30 connects
# them only through access-1. They run classic EIGRP on one routed link, and named EIGRP in a VRF on another.
gateway pair:
  driver: XE
  data:
    system: {hostname: dist-1, ip_routing: true}
    vrfs: [{name: guests, address_family_ipv4: {enable: true}}]
    vlan: {vlans: [{id: 10}, {id: 20}, {id: 30}]}
    interfaces:
      ethernets:
        - {type: TenGigabitEthernet, id: 1/1/1, switchport: {mode: trunk, trunk_allowed_vlans: {vlans: {ids: [10, 20]}}}}
        - &routed {type: TenGigabitEthernet, id: 1/1/2, switchport: {enable: false}, ipv4: &subnet {address: 172.16.0.2, address_mask: 255.255.255.0}}
        - {<<: *routed, id: 1/1/3, vrf_forwarding: guests, ipv4: {<<: *subnet, address: 172.17.0.2}}
        - {type: TenGigabitEthernet, id: 1/1/4, switchport: {mode: trunk}}
      vlans:
        - id: 10
          ipv4: {<<: *subnet, address: 10.1.10.2}
          hsrp: {version: 2, groups: [{group_id: 1, ip_primary_address: 10.1.10.1, priority: 110, preempt: true}]}
        - id: 20
          ipv4: {<<: *subnet, address: 10.1.20.2}
          vrrp_v3: [{group_id: 1, address_family: ipv4, ip_primary_address: 10.1.20.1, priority: 110}]
        - id: 30
          ipv4: {<<: *subnet, address: 10.1.30.2}
          hsrp: {groups: [{group_id: 1, ip_primary_address: 10.1.30.1}]}
    routing:
      eigrp_processes:
        - {autonomous_system: 100, networks: [{ip: 172.16.0.0}]}
        - {name: CAMPUS, vrf: guests, autonomous_system: 200, networks: [{ip: 172.17.0.0, wildcard: 0.0.0.255}]}
  peer:
    system hostname: dist-2
    interfaces ethernets 1/1/2 ipv4 address: 172.16.0.3
    interfaces ethernets 1/1/3 ipv4 address: 172.17.0.3
    interfaces vlans 10 ipv4 address: 10.1.10.3
    interfaces vlans 10 hsrp groups 1 priority: 105
    interfaces vlans 20 ipv4 address: 10.1.20.3
    interfaces vlans 20 vrrp_v3 1 priority: 105
    interfaces vlans 30 ipv4 address: 10.1.30.3
switch below the pair:
  driver: XE
  data:
    system: {hostname: access-1}
    vlan: {vlans: [{id: 30}]}
    interfaces:
      ethernets:
        - {type: TenGigabitEthernet, id: 1/1/1, switchport: {mode: trunk}}
        - {type: TenGigabitEthernet, id: 1/1/2, switchport: {mode: trunk}}
