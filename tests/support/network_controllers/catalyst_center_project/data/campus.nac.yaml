# A campus with an entry of every kind. The tests replace each `!env` with a value.
catalyst_center:
  sites:
    global:
      cli_credentials: operator
      network_settings: {network: campus}
    areas:
      - name: Campus
        snmpv3_credentials: monitor
        network_settings: {telemetry: campus, aaa_servers: campus}
        ip_pools_reservations: [staff, underlay]
    buildings:
      - {name: North, parent_name: Global/Campus, country: Netherlands, address: 1 Example Street}
  network_settings:
    device_credentials:
      cli_credentials:
        - {name: operator, username: operator, password: !env CLI_PASSWORD}
      snmpv3_credentials:
        - {name: monitor, username: monitor, snmp_mode: AUTHPRIV, auth_password: !env SNMP_AUTH, privacy_password: !env SNMP_PRIVACY}
    network:
      - name: campus
        domain_name: example.net
        dns_servers: [192.0.2.53]
        dhcp_servers: [192.0.2.67]
        ntp_servers: [192.0.2.123]
        timezone: Europe/Amsterdam
        banner: Authorized use only
    telemetry:
      - {name: campus, syslog_servers: [192.0.2.14]}
    aaa_servers:
      - name: campus
        network_aaa: {server_type: AAA, protocol: RADIUS, primary_ip: 192.0.2.49, shared_secret: !env SITE_SECRET}
    ip_pools:
      - name: campus
        ip_pool_cidr: 10.40.0.0/16
        ip_pools_reservations:
          - {name: staff, subnet: 10.40.1.0, prefix_length: 24, gateway: 10.40.1.1, dhcp_servers: [192.0.2.67]}
          - {name: underlay, type: LAN, subnet: 10.40.2.0, prefix_length: 24}
  system_settings:
    authentication_and_policy_servers:
      aaa:
        - ip_address: 192.0.2.49
          shared_secret: !env AAA_SECRET
          retries: 3
          timeout: 4
          protocols: {radius: {authentication_port: 1812, accounting_port: 1813}}
  templates:
    tags:
      - {name: access, description: Access layer}
    projects:
      - name: Onboarding Configuration
        onboarding_templates:
          - {name: first-boot, software_type: IOS-XE, device_types: &switches [{product_family: Switches and Hubs}]}
      - name: campus
        description: Templates of the campus
        dayn_templates:
          - name: uplink
            software_type: IOS-XE
            device_types: *switches
            redeploy_template: ON_CHANGE
            tags: [access]
            variables: [{name: port, data_type: STRING, required: true}]
          - {name: clock, language: VELOCITY, software_type: IOS-XE, device_types: *switches}
          - {name: base, composite: true, containing_templates: [uplink], software_type: IOS-XE, device_types: *switches}
  wireless:
    ssids:
      - {name: staff, wlan_type: Enterprise, auth_type: WPA2_PERSONAL, passphrase: !env PSK, ssid_radio_type: 5GHz, auth_key_psk: true}
    interfaces:
      - {name: guests, vlan_id: 30}
    rf_profiles:
      - name: dense
        enable_radio_type_a: true
        enable_radio_type_b: false
        enable_radio_type_c: false
        radio_type_a_properties: {channel_width: "20", coverage_hole_detection_properties: {chd_client_level: 3}}
    dot11be_profiles:
      - {name: seven, mu_mimo_up_link: true}
    power_profiles:
      - name: night
        rules: [{interface_type: RADIO, interface_id: 6GHZ, parameter_type: STATE, parameter_value: DISABLE}]
    ap_profiles:
      - {name: office, power_profile: night, cdp_state: true}
  network_profiles:
    switching:
      - {name: switches, onboarding_templates: [first-boot], dayn_templates: [uplink, clock], sites: [Global/Campus]}
    wireless:
      - name: radios
        ssid_details: [{name: staff, interface_name: guests, dot11be_profile_name: seven}]
        ap_zones: [{name: hall, rf_profile_name: dense, ssids: [staff]}]
        sites: [Global/Campus/North]
  authentication_templates:
    - {name: Open Authentication, wake_on_lan: true}
  fabric:
    l3_virtual_networks: [{name: Staff}, {name: Services}]
    transits:
      - {name: core, autonomous_system_number: 64497}
    extranet_policies:
      - {name: shared, provider_virtual_network: Services, subscriber_virtual_networks: [Staff]}
    fabric_sites:
      - name: Global/Campus
        pub_sub_enabled: true
        authentication_template: {name: Closed Authentication, dot1x_to_mab_fallback_timeout: 30}
        wireless_ssids: [{name: staff, vlan_name: staff}]
        l3_virtual_networks: [Staff, Services]
        l2_virtual_networks:
          - {name: lab, vlan_name: lab, traffic_type: DATA}
        anycast_gateways:
          - {ip_pool_name: staff, l3_virtual_network: Staff, vlan_name: staff, wireless_pool: true}
        fabric_zones:
          - {name: Global/Campus/North, l3_virtual_networks: [Staff], l2_virtual_networks: [lab], anycast_gateways: [staff]}
    border_devices:
      - name: border
        border_types: [LAYER_2, LAYER_3]
        local_autonomous_system_number: 64496
        default_exit: true
        import_external_routes: false
        l3_handoffs:
          - name: core
            interfaces:
              - name: GigabitEthernet1/0/1
                virtual_networks:
                  - {name: Staff, vlan: 100, local_ip_address: 198.51.100.1/30, peer_ip_address: 198.51.100.2/30}
        l2_handoffs:
          l2_with_anycast_gateway:
            - {ip_pool_name: staff, l3_virtual_network: Staff, external_vlan: 200, interfaces: [GigabitEthernet1/0/2]}
  inventory:
    devices:
      - name: edge-1
        fqdn_name: edge-1.example.net
        device_ip: 203.0.113.11
        state: PROVISION
        device_role: ACCESS
        site: Global/Campus/North
        fabric_site: Global/Campus
        fabric_roles: [EDGE_NODE]
        tags: [access]
        port_assignments:
          - {interfaces_range: GigabitEthernet1/0/1-GigabitEthernet1/0/2, connected_device_type: USER_DEVICE, data_vlan_name: staff}
        port_channels:
          - {id: 1, interface_names: [GigabitEthernet1/0/23, GigabitEthernet1/0/24], connected_device_type: TRUNK, protocol: LACP}
        dayn_templates:
          regular:
            - {name: uplink, variables: [{name: port, value: GigabitEthernet1/1/1}]}
            - {name: clock, variables: [{name: zone, value: CET}]}
      - name: border
        fqdn_name: border.example.net
        device_ip: 203.0.113.1
        state: PROVISION
        device_role: BORDER ROUTER
        site: Global/Campus/North
        fabric_site: Global/Campus
        fabric_roles: [BORDER_NODE, CONTROL_PLANE_NODE]
        dayn_templates:
          composite:
            - {name: base, variables: [{template_name: uplink, name: port, value: GigabitEthernet1/1/2}]}
      - {name: spare.example.net, state: ASSIGN, site: Global/Campus/North}
      - name: wlc
        state: REPROVISION
        site: Global/Campus/North
        primary_managed_ap_locations: [Global/Campus/North]
        fabric_site: Global/Campus
        fabric_roles: [WIRELESS_CONTROLLER_NODE]
  lan_automation:
    devices:
      - name: north
        status: START
        discovered_device_site_name_hierarchy: Global/Campus/North
        primary_device_management_ip_address: 203.0.113.1
        primary_device_interface_names: [GigabitEthernet1/0/10]
        ip_pools: [{name: underlay, role: PRINCIPAL_IP_ADDRESS_POOL}]
