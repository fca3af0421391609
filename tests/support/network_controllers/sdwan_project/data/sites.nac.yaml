sdwan:
  configuration_groups:
    - name: branch
      system_profile: base
      transport_profile: uplinks
      service_profile: office
      cli_profile: extras
  sites:
    - id: 100
      routers:
        - chassis_id: C8K-NORTH
          configuration_group: branch
          device_variables:
            host_name: north
            system_ip: 10.255.0.1
            site_id: 100
            wan_address: 198.51.100.2
            wan_gateway: 198.51.100.1
            tacacs_key: !env tacacs-key
            domain: north.example.net
    - id: 200
      routers:
        - chassis_id: C8K-SOUTH
          configuration_group: branch
          device_variables:
            # A host name that looks like a number, and a site id that does not.
            host_name: 200
            system_ip: 10.255.0.2
            site_id: "200"
            wan_address: 198.51.100.6
            wan_gateway: 198.51.100.5
            tacacs_key: south-tacacs-key
            domain: south.example.net
