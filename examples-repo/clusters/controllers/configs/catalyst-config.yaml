# Written by `gitops-ctl nac resolve`. Change the raw data instead of source or secretRefs.
apiVersion: config.cisco.vk/v1alpha1
kind: NetworkControllerConfig
metadata:
  name: catalyst
  namespace: controllers
  annotations:
    config.cisco.vk/nac-source: ../../../catalyst-center
spec:
  controllerRef:
    name: catalyst
  mode: report
  modelSource:
    format: netascode-catalyst-center
    modelVersion: 0.4.5
    resolved: true
    exporter: gitops-ctl
  managedSections:
    - network_settings
    - sites
  source:
    inline:
      catalyst_center:
        network_settings:
          ip_pools:
            - type: Generic
              name: campus
              dns_servers:
                - 192.0.2.53
              ip_address_space: IPv4
              ip_pool_cidr: 10.40.0.0/16
              ip_pools_reservations:
                - type: Generic
                  name: hq-users
                  dhcp_servers:
                    - 192.0.2.67
                  gateway: 10.40.0.1
                  prefix_length: 22
                  subnet: 10.40.0.0
                - type: Generic
                  name: hq-voice
                  dhcp_servers:
                    - 192.0.2.67
                  gateway: 10.40.4.1
                  prefix_length: 24
                  subnet: 10.40.4.0
        sites:
          areas:
            - name: Europe
              parent_name: Global
            - name: Netherlands
              parent_name: Global/Europe
          buildings:
            - name: Headquarters
              address: "1 Example Street, Utrecht"
              country: Netherlands
              ip_pools_reservations:
                - hq-users
                - hq-voice
              latitude: 52.0907
              longitude: 5.1214
              parent_name: Global/Europe/Netherlands
          floors:
            - name: Ground floor
              floor_number: 0
              height: 3
              length: 30
              parent_name: Global/Europe/Netherlands/Headquarters
              rf_model: Cubes And Walled Offices
              units_of_measure: feet
              width: 30
            - name: First floor
              floor_number: 1
              height: 3.2
              length: 18
              parent_name: Global/Europe/Netherlands/Headquarters
              rf_model: Cubes And Walled Offices
              units_of_measure: meters
              width: 42.5
