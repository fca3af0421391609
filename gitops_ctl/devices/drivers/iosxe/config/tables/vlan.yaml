$at: vlan
+internal_allocation_policy: internal/allocation/policy
+dot1q_tag_native: dot1q/tag/native
vlans:
  $list: vlan-list[id={id}]
  $permanent: id=1|1002|1003|1004|1005  # a switch refuses to delete its default VLANs
  name: name
  shutdown: shutdown
  remote_span: remote-span
  private_vlan_primary: private-vlan/primary
  private_vlan_community: private-vlan/community
  private_vlan_isolated: private-vlan/isolated
  private_vlan_association: {$to: private-vlan/association, $convert: vlan_text}
  vni: ../configuration-entry[vlan-id={id}]/member/vni
  access_vfi: ../configuration-entry[vlan-id={id}]/member/access-vfi
  evpn_instance:
    $first:
      - ../configuration-entry[vlan-id={id}]/member/evi-member/evpn-instance/manual-evi-config/evi
      - ../configuration-entry[vlan-id={id}]/member/evpn-instance/evpn-instance
  evpn_instance_vni:
    $first:
      - ../configuration-entry[vlan-id={id}]/member/evi-member/evpn-instance/manual-evi-config/vni
      - ../configuration-entry[vlan-id={id}]/member/evpn-instance/vni
  evpn_instance_protected:
    $first:
      - ../configuration-entry[vlan-id={id}]/member/evi-member/evpn-instance/manual-evi-config/protected
      - ../configuration-entry[vlan-id={id}]/member/evpn-instance/protected
  evpn_instance_profile: ../configuration-entry[vlan-id={id}]/member/evi-member/evpn-instance/auto-evi-config/profile
  evpn_instance_profile_protected: ../configuration-entry[vlan-id={id}]/member/evi-member/evpn-instance/auto-evi-config/protected
access_maps:
  $list: access-map[name={name}][value={sequence}]
  action: action
  match_ipv4_addresses: {$items: match/ip/address}
  match_ipv6_addresses: {$items: match/ipv6/address}
filters:
  $list: filter[word={name}]
  vlan_lists: {$items: vlan-lists}
groups:
  $list: group[name={name}]
  vlan_lists: {$items: vlan-lists}
