# Written by `gitops-ctl nac resolve`. Change the raw data instead of source, secretRefs or cli.
apiVersion: config.cisco.vk/v1alpha1
kind: IOSXEConfig
metadata:
  name: access-c1
  namespace: campus
  annotations:
    config.cisco.vk/nac-source: ../../../network
spec:
  deviceRef:
    name: access-c1
  driftPolicy: report
  modelSource:
    format: netascode-iosxe
    modelVersion: 1.0.0
    resolved: true
    exporter: gitops-ctl
    digest: sha256:ac409f263a2549bd1830719209a9f8563a23c1cd072b36c8e39e962ec318ff31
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
            description: desk C-01
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/2"
            description: desk C-02
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/3"
            description: desk C-03
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/4"
            description: desk C-04
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/5"
            description: desk C-05
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/6"
            description: desk C-06
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/7"
            description: desk C-07
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: GigabitEthernet
            id: "1/0/8"
            description: desk C-08
            spanning_tree:
              bpduguard: true
              portfast: true
            switchport:
              access_vlan: 10
              mode: access
              voice_vlan: 20
          - type: TenGigabitEthernet
            id: "1/1/1"
            description: uplink of building C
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
        hostname: access-c1
        ip_domain_name: example.net
      vlan:
        vlans:
          - id: 10
            name: users
          - id: 20
            name: voice
