# Classic templates and policies: one object of each level that can refer to another.
sdwan:
  policy_objects:
    ipv4_data_prefix_lists:
      - {name: printers, prefixes: [192.0.2.0/28]}
    site_lists:
      - {name: branches, site_id_ranges: [{from: 100, to: 199}]}
    vpn_lists:
      - {name: staff, vpn_ids: [10]}
    zones:
      - {name: inside, vpn_ids: [10]}
  localized_policies:
    definitions:
      ipv4_access_control_lists:
        - name: no-printing
          description: Keeps guests from the printers
          default_action: accept
          sequences:
            - id: 10
              base_action: drop
              match_criterias: {destination_data_prefix_list: printers, protocols: [6]}
    feature_policies:
      - name: branch-policy
        description: Branches
        definitions:
          ipv4_access_control_lists: [no-printing]
  centralized_policies:
    activated_policy: overlay
    definitions:
      data_policy:
        traffic_data:
          - name: direct-internet
            description: Local breakout
            default_action_type: accept
            sequences:
              - id: 1
                name: breakout
                type: custom
                base_action: accept
                match_criterias: {destination_ports: [443]}
                actions:
                  nat_vpn: {vpn_id: 0, nat_vpn_fallback: false}
    feature_policies:
      - name: overlay
        description: The whole overlay
        traffic_data:
          - policy_definition: direct-internet
            site_region_vpn:
              - {direction: service, site_lists: [branches], vpn_lists: [staff]}
  security_policies:
    definitions:
      zone_based_firewall:
        - name: protect-router
          description: From the LAN to the router
          default_action_type: drop
          rules:
            - {id: 1, name: allow-printers, base_action: pass, match_criterias: {source_data_prefix_lists: [printers]}}
          zone_pairs:
            - {source_zone: inside, destination_zone: self_zone}
    feature_policies:
      - {name: firewall, description: Branches, use_case: custom, firewall_policies: [protect-router]}
  edge_feature_templates:
    aaa_templates:
      - name: logins
        description: Local users
        device_types: [C8000V]
        users:
          - name: operator
            password: !env operator-password
            secret: operator-secret
            privilege_level: 15
    banner_templates:
      - {name: banner, description: Login banner, device_types: [C8000V], login: Authorized use only}
    system_templates:
      - name: system
        description: Identity
        device_types: [C8000V]
        hostname_variable: host_name
        system_ip_variable: system_ip
        site_id_variable: site_id
    vpn_templates:
      - {name: transport, description: VPN 0, device_types: [C8000V], vpn_id: 0}
    ethernet_interface_templates:
      - name: uplink
        description: The internet
        device_types: [C8000V]
        interface_name: GigabitEthernet1
        ipv4_address_variable: wan_address
        ipv4_ingress_access_list: no-printing
        shutdown: false
        tunnel_interface: {color: biz-internet, ipsec_encapsulation: true}
  edge_device_templates:
    - name: branch
      description: A branch router
      device_model: C8000V
      system_template: system
      aaa_template: logins
      banner_template: banner
      localized_policy: branch-policy
      security_policy: {name: firewall}
      vpn_0_template:
        name: transport
        ethernet_interface_templates: [{name: uplink}]
  sites:
    - id: 100
      routers:
        - chassis_id: C8K-NORTH
          model: C8000V
          device_template: branch
          device_variables: {host_name: north, system_ip: 10.255.0.1, site_id: 100, wan_address: 198.51.100.2/30}
    - id: 101
      routers:
        - chassis_id: C8K-SOUTH
          model: C8000V
          device_template: branch
          device_variables: {host_name: south, system_ip: 10.255.0.2, site_id: 101, wan_address: 198.51.100.6/30}
        - chassis_id: C8K-WEST
          model: C8000V
          device_template: branch
          device_variables: {host_name: west, system_ip: 10.255.0.3, site_id: 101, wan_address: 198.51.100.10/30}
