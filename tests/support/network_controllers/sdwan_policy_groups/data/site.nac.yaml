# A site with two routers: features that name each other, policy objects, device tags and a policy group.
sdwan:
  feature_profiles:
    policy_object_profile:
      forwarding_classes:
        - {name: voice, queue: 1}
      ipv4_data_prefix_lists:
        - {name: printers, prefixes: [192.0.2.0/28]}
      security_url_allow_lists:
        - {name: allowed, urls: [www.example.net]}
      security_url_block_lists:
        - {name: blocked, urls: [ads.example.net]}
    system_profiles:
      - name: base
        omp: {ecmp_limit: 8}
    transport_profiles:
      - name: uplinks
        bgp_features:
          - {name: provider, as_number: 64500}
        ipv4_acls:
          - name: no-printing
            default_action: accept
            sequences:
              - id: 1
                base_action: drop
                match_entries: {destination_data_prefix_list: printers}
        ipv4_trackers:
          - {name: gateway, tracker_name: gateway, endpoint_ip: 198.51.100.1}
        wan_vpn:
          bgp: provider
          ethernet_interfaces:
            - name: fibre
              interface_name: GigabitEthernet1
              ipv4_address_type: dynamic
              ipv4_ingress_acl: no-printing
              ipv4_tracker: gateway
            - {name: cable, interface_name: GigabitEthernet2, ipv4_address_type: dynamic}
    application_priority_profiles:
      - name: priorities
        qos_policies:
          - name: shaping
            target_interfaces_variable: wan_interfaces
            qos_schedulers:
              - {forwarding_class: voice, bandwidth_percent: 20, drops: tail-drop}
  configuration_groups:
    - name: pair
      system_profile: base
      transport_profile: uplinks
      policy_object_profile: policy_objects
      device_tags:
        - {name: first, features: [fibre, provider]}
        - {name: second, features: [cable]}
  policy_groups:
    - {name: offices, application_priority: priorities}
  sites:
    - id: 100
      routers:
        - chassis_id: C8K-NORTH
          tags: [first]
          topology_label: first
          configuration_group: pair
          device_variables: {host_name: north, system_ip: 10.255.0.1, site_id: 100}
          policy_group: offices
          policy_variables: {wan_interfaces: [GigabitEthernet1]}
        - chassis_id: C8K-SOUTH
          tags: [second]
          topology_label: second
          configuration_group: pair
          device_variables: {host_name: south, system_ip: 10.255.0.2, site_id: 100}
