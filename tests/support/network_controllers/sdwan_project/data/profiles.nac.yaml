# The features that most branches have.
sdwan:
  feature_profiles:
    system_profiles:
      - name: base
        description: Settings of every branch
        aaa:
          auth_order: [tacacs-10, local]
          users:
            - name: operator
              password: !env operator-password
              privilege: 15
          tacacs_groups:
            - vpn: 10
              servers:
                - address: 192.0.2.49
                  key_variable: tacacs_key
        banner:
          login: "Authorized use only\nAll access is logged"
        basic:
          timezone: Europe/Oslo
          latitude: 59.9
          device_groups: [branches]
        bfd:
          colors:
            - color: lte
              hello_interval: 10000
        global:
          ssh_version: 2
        logging:
          ipv4_servers:
            - hostname_ip: 192.0.2.14
              vpn_id: 10
              severity: warn
        mrf:
          role: edge-router
        ntp:
          servers:
            - hostname_ip: ntp.example.net
              prefer: true
        omp:
          ecmp_limit: 8
        security:
          rekey_time: 172800
        snmp:
          views:
            - name: all
              oids:
                - id: 1.3.6.1
          communities:
            - name: !env snmp-community
              user_label: monitoring
              view: all
              authorization: read-only
    transport_profiles:
      - name: uplinks
        gps_features:
          - name: position
        management_vpn:
          ethernet_interfaces:
            - name: management
              interface_name: GigabitEthernet8
              ipv4_address_type: dynamic
        wan_vpn:
          services: [TE]
          ipv4_static_routes:
            - network_address: 0.0.0.0
              subnet_mask: 0.0.0.0
              next_hops:
                - address_variable: wan_gateway
          ipv6_static_routes:
            - prefix: 2001:db8::/32
              gateway: null0
          ethernet_interfaces:
            - name: fibre
              interface_name: GigabitEthernet1
              shutdown: false
              ipv4_address_type: static
              ipv4_address_variable: wan_address
              ipv4_subnet_mask: 255.255.255.252
              ipv4_nat: true
              tunnel_interface:
                color: public-internet
                ipsec_preference: 200
                gre_encapsulation: true
    service_profiles:
      - name: office
        lan_vpns:
          - name: staff
            vpn_id: 10
            ipv4_primary_dns_address: 192.0.2.53
            ipv4_secondary_dns_address: 192.0.2.54
            ipv6_primary_dns_address: 2001:db8::53
            ipv6_secondary_dns_address: 2001:db8::54
            ethernet_interfaces:
              - name: staff-lan
                interface_name: GigabitEthernet2.10
                shutdown: false
                ipv4_address_type: static
                ipv4_address: 10.10.0.1
                ipv4_subnet_mask: 255.255.255.0
    cli_profiles:
      - name: extras
        config:
          cli_configuration: |
            ip domain name {{domain}}
