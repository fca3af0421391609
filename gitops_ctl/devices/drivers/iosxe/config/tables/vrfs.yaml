$blocks:
  family: &family
    enable: {$to: ., $default: true}
    import_route_targets: {$items: "route-target/import-route-target/without-stitching[asn-ip={.}]"}
    import_route_targets_stitching: {$items: "route-target/import-route-target/with-stitching[asn-ip={.}]/stitching"}
    export_route_targets: {$items: "route-target/export-route-target/without-stitching[asn-ip={.}]"}
    export_route_targets_stitching: {$items: "route-target/export-route-target/with-stitching[asn-ip={.}]/stitching"}
    import_map: import/map
    export_map: export/map
    evpn_mcast:
      $at: evpn-mcast
      mdt_default_address: mdt-def-addr
      anycast: anycast
      data_address: data/data-addr
      data_mask_bits: data/mask-bits

$list: vrf/definition[name={name}]
description: description
route_distinguisher: rd
rd_auto: rd-auto
vpn_id: vpn/id
+import_route_targets: {$items: "route-target/import[asn-ip={.}]"}
+export_route_targets: {$items: "route-target/export[asn-ip={.}]"}
vnid:
  $list: vnid[vnid-value={vnid_value}]
  evpn_instance_vni:
    $list: evpn-instance/vni/vni-num[vni-num={vni_num}]
    core_vlan: core-vlan
address_family_ipv4:
  $at: address-family/ipv4
  <<: *family
  route_replicate:
    $list: route-replicate/from/vrf[name={name}]
    $also: unicast/source-proto-config/all
    route_map: unicast/source-proto-config/all/route-map
  mdt:
    $at: mdt
    default_address: default/address
    auto_discovery_vxlan: auto-discovery/vxlan-config/vxlan
    auto_discovery_vxlan_inter_as: auto-discovery/vxlan-config/inter-as
    auto_discovery_interworking_vxlan_pim: auto-discovery/interworking/vxlan-pim-config/vxlan-pim
    auto_discovery_interworking_vxlan_pim_inter_as: auto-discovery/interworking/vxlan-pim-config/inter-as
    overlay_use_bgp: overlay/use-bgp-config
    overlay_use_bgp_spt_only: overlay/use-bgp-config/spt-only
    data_multicast:
      $list: data/multicast[address={address}][wildcard={wildcard}]
      access_list: list
    data_threshold: data/threshold
address_family_ipv6:
  $at: address-family/ipv6
  <<: *family
