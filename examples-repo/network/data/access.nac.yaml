# The access switch role: VLANs, desk ports and one uplink.
iosxe:
  device_groups:
    - name: access
      templates: [desk-ports]
      configuration:
        vlan:
          vlans:
            - {id: 10, name: users}
            - {id: 20, name: voice}
        interfaces:
          ethernets:
            - type: TenGigabitEthernet
              id: 1/1/1
              description: uplink of building ${building}
              switchport:
                mode: trunk
                trunk_allowed_vlans: {vlans: {ranges: [{from: 10, to: 99}]}}

  interface_groups:
    - name: desk
      configuration:
        switchport: {mode: access, access_vlan: 10, voice_vlan: 20}
        spanning_tree: {portfast: true, bpduguard: true}

  templates:
    - {name: desk-ports, type: file, file: templates/desk-ports.tftpl}
