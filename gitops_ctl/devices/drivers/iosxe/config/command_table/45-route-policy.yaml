prefix_lists:
  description: ip prefix-list {name} description | {.}
  seqs: {$command: "ip prefix-list {^name} seq {seq} || {action} {prefix} [ge {greater_equal}] [le {less_equal}]"}

ipv6_prefix_lists:
  description: ipv6 prefix-list {name} description | {.}
  seqs: {$command: "ipv6 prefix-list {^name} seq {seq} || {action} {prefix} [ge {greater_equal}] [le {less_equal}]"}

community_lists:
  standard: {entries: {communities: {$line: "ip community-list standard {^name} {action} {.}", $each: true}}}
  expanded: {entries: {$command: "ip community-list expanded {^name} {action} {regex}"}}

route_maps:
  entries:
    $mode: route-map {^name} [{operation}] {seq}
    description: description | {.}
    match:
      as_paths: match as-path {.}
      community_lists: match community {.} {community_list_exact_match?exact-match}
      extcommunity_lists: match extcommunity {.}
      interfaces: match interface {.}
      ipv4_address_access_lists: match ip address {.}
      ipv4_address_prefix_lists: match ip address prefix-list {.}
      ipv4_next_hop_access_lists: match ip next-hop {.}
      ipv4_next_hop_prefix_lists: match ip next-hop prefix-list {.}
      ipv6_address_access_lists: match ipv6 address {.}
      ipv6_address_prefix_lists: match ipv6 address prefix-list {.}
      ipv6_next_hop_access_lists: match ipv6 next-hop {.}
      ipv6_next_hop_prefix_lists: match ipv6 next-hop prefix-list {.}
      local_preferences: match local-preference {.}
      tags: match tag {.}
      track: match track {.}
      route_type:
        external: match route-type external {external_type_1?type-1} {external_type_2?type-2}
        $flags: [match route-type, internal, level-1, level-2, local]
    set:
      as_path_prepend_as: set as-path prepend {.}
      as_path_prepend_last_as: set as-path prepend last-as {.}
      communities: set community {.} {communities_additive?additive}
      community_none: set community none
      community_list_name: set comm-list {.} {community_list_delete?delete}
      extcomunity_rt: set extcommunity rt {.}
      extcomunity_soo: set extcommunity soo {.}
      interfaces: set interface {.}
      ipv4_next_hop_addresses: set ip next-hop {.}
      default_interfaces: set default interface {.}
      global: set global
      ipv4_precedence: set ip precedence | {.}
      ipv4_qos_group: set ip qos-group | {.}
      ipv4_next_hop_self: set ip next-hop self
      ipv4_next_hop_unchanged: set ip next-hop unchanged
      ipv4_default_next_hop_addresses: set ip default next-hop {.}
      ipv4_global_next_hop_addresses: set ip global next-hop {.}
      ipv6_next_hop_addresses: set ipv6 next-hop {.}
      local_preference: set local-preference | {.}
      metric_value: set metric | {.} [{metric_delay} {metric_reliability} {metric_loading} {metric_mtu}]
      metric_type: set metric-type | {.}
      tag: set tag | {.}
      vrf: set vrf | {.}
      weight: set weight | {.}
    continue: continue | [{continue_sequence_number}]
