$list: route-map[name={name}]
entries:
  $list: route-map-without-order-seq[seq_no={seq}]
  operation: operation
  description: {$first: ["descriptions[description-leaf={.}]", description]}
  continue: continue
  continue_sequence_number: continue/sequence-number
  match:
    $at: match
    as_paths: {$items: bgp-route-map-match/as-path/access-list}
    community_list_exact_match: bgp-route-map-match/bgp-community/exact-match
    community_lists: {$items: bgp-route-map-match/bgp-community/community-list}
    extcommunity_lists: {$items: bgp-route-map-match/extcommunity/extcommunity-list}
    interfaces: {$items: interface/interface}
    ipv4_address_access_lists: {$first: [{$items: ip/address/access-list}, {$items: ip/address/access-list-ordered}]}
    ipv4_address_prefix_lists: {$first: [{$items: ip/address/prefix-list}, {$items: ip/address/prefix-list-ordered}]}
    ipv4_next_hop_access_lists: {$first: [{$items: ip/next-hop/access-list}, {$items: ip/next-hop/access-list-ordered}]}
    ipv4_next_hop_prefix_lists: {$first: [{$items: ip/next-hop/prefix-list}, {$items: ip/next-hop/prefix-list-ordered}]}
    ipv6_address_access_lists: ipv6/address/access-list
    ipv6_address_prefix_lists: ipv6/address/prefix-list
    ipv6_next_hop_access_lists: ipv6/next-hop/access-list
    ipv6_next_hop_prefix_lists: ipv6/next-hop/prefix-list
    local_preferences: {$items: bgp-route-map-match/local-preference/values}
    tags: {$first: [{$items: tag/tag_value}, {$items: tag/tag-val}]}
    track: track
    route_type:
      external: route-type/external
      external_type_1: route-type/external/type-1
      external_type_2: route-type/external/type-2
      internal: route-type/internal
      level_1: route-type/level-1
      level_2: route-type/level-2
      local: bgp-route-map-match/route-type/local
    source_protocol:
      bgp: {$items: source-protocol/bgp}
      connected: source-protocol/connected
      eigrp: {$items: source-protocol/eigrp}
      isis: source-protocol/isis
      lisp: source-protocol/lisp
      ospf: {$items: source-protocol/ospf}
      ospfv3: {$items: source-protocol/ospfv3}
      rip: source-protocol/rip
      static: source-protocol/static
  set:
    $at: set
    as_path_prepend_as: bgp-route-map-set/as-path/prepend/as-container/as-number
    as_path_prepend_last_as: bgp-route-map-set/as-path/prepend/last-as-cont/last-as
    as_path_replace_any: bgp-route-map-set/as-path/replace/any
    as_path_replace_as: {$items: "bgp-route-map-set/as-path/replace/as-container[as-number={.}]"}
    as_path_tag: bgp-route-map-set/as-path/tag
    communities: {$items: bgp-route-map-set/bgp-community/community-well-known/community-list, $convert: community}
    communities_additive: bgp-route-map-set/bgp-community/community-well-known/additive
    community_list_delete: bgp-route-map-set/comm-list/delete
    community_list_expanded: bgp-route-map-set/comm-list/comm-list-expanded
    community_list_name: bgp-route-map-set/comm-list/comm-list-name
    community_list_standard: bgp-route-map-set/comm-list/comm-list-standard
    community_none: bgp-route-map-set/bgp-community/none
    default_interfaces: {$items: default/interface-list}
    extcomunity_rt: {$items: bgp-route-map-set/extcommunity/rt/asn-nn}
    extcomunity_soo: bgp-route-map-set/extcommunity/soo/asn-nn
    extcomunity_vpn_distinguisher: bgp-route-map-set/extcommunity/vpn-distinguisher/asn-nn
    extcomunity_vpn_distinguisher_additive: bgp-route-map-set/extcommunity/vpn-distinguisher/asn-nn-additive
    global: global
    interfaces: {$items: interface-list}
    ipv4_address: ip/address/prefix-list
    ipv4_default_global_next_hop_addresses: {$items: ip/default/global/next-hop/address}
    ipv4_default_next_hop_addresses: {$items: ip/default/next-hop/address}
    ipv4_global_next_hop_addresses: {$items: ip/global/next-hop/address}
    ipv4_next_hop_addresses: {$first: [{$items: ip/next-hop/address}, {$items: ip/next-hop/address-ordered}]}
    ipv4_next_hop_self: ip/next-hop/self
    ipv4_next_hop_unchanged: ip/next-hop/unchanged
    +ipv4_precedence:
      - {$to: ip/precedence/precedence-value, $when: '.~^\d+$'}
      - {$to: ip/precedence/precedence-fields, $when: '.!~^\d+$'}
    ipv4_qos_group: ip/qos-group/qos-id
    ipv6_addresses: {$first: [{$items: ipv6/address/prefix-list}, {$items: ipv6/address/plist}]}
    ipv6_default_global_next_hop: {$first: [ipv6/default/global/next-hop, ipv6/default/global/next-hop-address]}
    ipv6_default_next_hop_addresses: {$items: ipv6/default/next-hop/ipv6}
    ipv6_next_hop_addresses: {$items: ipv6/next-hop/ipv6}
    level_1: level/level-1
    level_1_2: level/level-1-2
    level_2: level/level-2
    local_preference: bgp-route-map-set/local-preference
    metric_change: metric/metric-change
    metric_delay: metric/values/delay
    metric_loading: metric/values/loading
    metric_mtu: metric/values/MTU
    metric_reliability: metric/values/reliability
    metric_type: metric-type
    metric_value: metric/values/value
    tag: {$first: [tag/tag-val, tag-val]}
    vrf: vrf
    weight: bgp-route-map-set/weight
