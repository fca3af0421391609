# Written by `gitops-ctl nac resolve`. Change the raw data instead of source, secretRefs or cli.
apiVersion: config.cisco.vk/v1alpha1
kind: IOSXEConfig
metadata:
  name: access-a1
  namespace: campus
  annotations:
    config.cisco.vk/nac-source: ../../../network
spec:
  deviceRef:
    name: access-a1
  driftPolicy: report
  modelSource:
    format: netascode-iosxe
    modelVersion: 1.0.0
    resolved: true
    exporter: gitops-ctl
    digest: sha256:650b892d80a9c3d8b2c0917ed406c32767ad5e9b807bb184d13905cdaf6c1c7d
  source:
    inline:
      access_lists:
        standard:
          - name: MANAGEMENT
            entries:
              - sequence: 10
                action: permit
                prefix: 203.0.113.0
                prefix_mask: 0.0.0.255
      interfaces:
        ethernets:
          - type: GigabitEthernet
            id: "1/0/1"
            description: desk A-01
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/2"
            description: desk A-02
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/3"
            description: desk A-03
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/4"
            description: desk A-04
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: TenGigabitEthernet
            id: "1/1/1"
            description: uplink of building A
            switchport:
              mode: trunk
              trunk_allowed_vlans:
                vlans:
                  ranges:
                    - from: 10
                      to: 99
      line:
        vtys:
          - access_classes:
              - access_list: MANAGEMENT
                direction: in
                vrf_also: true
            number_from: 0
            number_to: 4
            transport_input:
              - ssh
      ntp:
        servers:
          - ip: 203.0.113.123
      spanning_tree:
        mode: rapid-pvst
      system:
        hostname: access-a1
        ip_domain_name: example.net
      vlan:
        vlans:
          - id: 10
            name: users
          - id: 20
            name: voice
