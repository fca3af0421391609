# Of several merged mappings, PyYAML puts the keys of the last one first.
$blocks:
  - &next_hop
    $atomic: true
    distance: metric
    name: name
    permanent: permanent
    tag: tag
    +multicast: multicast
  - &next_hops
    # Cisco's module ignores an interface beside `ip`, so the address behind an interface has a key of its own.
    # The entry of the interface is declared too. Left alone on the device, it would be a route.
    - $when: "!ip && via"
      $list: fwd-list[fwd={interface_type}{interface_id}]/interface-next-hop[ip-address={via}]
      $also: ..
      <<: *next_hop
      +via: {}
      global: global
      track_id: track-id-name/id
    - $when: "!ip && !via && !track_id"
      $list: fwd-list[fwd={interface_type}{interface_id}]
      <<: *next_hop
      global: global
      +dhcp: dhcp
    - $when: ip && !track_id
      $list: fwd-list[fwd={ip}]
      <<: *next_hop
      global: global
    - $when: "!ip && !via && track_id"
      $list: fwd-list-with-track[fwd={interface_type}{interface_id}]
      <<: *next_hop
      +dhcp: dhcp
      track_id: track-id-name/id
    - $when: ip && track_id
      $list: fwd-list-with-track[fwd={ip}]
      <<: *next_hop
      +track_global: global  # Cisco's module ignores `global` here
      track_id: track-id-name/id
  - &static_route
    next_hops: *next_hops
    +dhcp: dhcp
    +dhcp_distance: {$to: metric, $when: dhcp=true}
  - &ipv6_next_hop
    $atomic: true
    distance: distance
    name: name
    tag: tag
    track_id: track
    multicast: multicast
    unicast: unicast
    next_hop_vrf: nexthop-vrf
  - &ipv6_next_hops
    - $when: "!ip && via"
      $list: ipv6-fwd-list[fwd={interface_type}{interface_id}]/interface-next-hop[ipv6-address={via}]
      $also: ..
      <<: *ipv6_next_hop
    - $when: "!ip && !via && interface_id!~:"
      $list: ipv6-fwd-list[fwd={interface_type}{interface_id}]
      <<: *ipv6_next_hop
    - $when: ip
      $list: ipv6-fwd-list[fwd={ip}]
      <<: *ipv6_next_hop

  # What a BGP session has, as a template, a neighbor or a neighbor in a VRF.
  - &bgp_session
    remote_as: remote-as
    description: description
    disable_connected_check: disable-connected-check
    ebgp_multihop: ebgp-multihop
    ebgp_multihop_max_hop: ebgp-multihop/max-hop
    update_source_interface_id: update-source/interface/{update_source_interface_type:@interface}
  - &bgp_session_options
    inherit_peer_session: inherit/peer-session
    ao_keychain: ao/keychain-name
    ao_include_tcp_options: ao/include-tcp-options
    ao_accept_mismatch_connections: ao/accept-ao-mismatch-connections
  - &bgp_neighbor
    <<: *bgp_session
    shutdown: shutdown
    cluster_id: cluster-id
    fall_over_default_route_map: fall-over/default/route-map
    fall_over_bfd: fall-over/bfd
    fall_over_bfd_multi_hop: fall-over/bfd/multi-hop
    fall_over_bfd_single_hop: fall-over/bfd/single-hop
    fall_over_bfd_check_control_plane_failure: fall-over/bfd/check-control-plane-failure
    fall_over_bfd_strict_mode: fall-over/bfd/strict-mode
    fall_over_maximum_metric_route_map: fall-over/maximum-metric/route-map
    local_as: local-as/as-no
    local_as_no_prepend: local-as/no-prepend
    local_as_replace_as: local-as/replace-as
    local_as_dual_as: local-as/dual-as
    password_type: {$to: password/enctype, $writeonly: true}
    password: {$to: password/text, $secret: true}
    timers_keepalive: timers/keepalive-interval
    timers_holdtime: timers/holdtime
    timers_minimum_neighbor_holdtime: timers/minimum-neighbor-hold
    ttl_security_hops: ttl-security/hops
  - &bgp_activation
    activate: {$to: activate, $default: true}
    # A device can show `send-community` without its default word.
    send_community: &send_community
      - send-community/send-community-where
      - {$to: send-community, $value: true, $when: .=standard, $read: empty}
  - &bgp_policy
    <<: *bgp_activation
    route_reflector_client: route-reflector-client
    soft_reconfiguration: soft-reconfiguration
  - &bgp_route_maps
    $list: route-map[inout={direction}]
    name: route-map-name
  - &bgp_filters
    default_originate: default-originate
    default_originate_route_map: default-originate/route-map
    route_maps: *bgp_route_maps
    +prefix_lists:
      $list: prefix-list[inout={direction}]
      name: prefix-list-name
    +filter_lists:
      $list: filter-list[inout={direction}]
      number: as-path-list
    +allowas_in: allowas-in
    +allowas_in_as_number: allowas-in/as-number
    +as_override: as-override
    +maximum_prefix: maximum-prefix/max-prefix-no
    +maximum_prefix_threshold: maximum-prefix/threshold
    +maximum_prefix_restart: maximum-prefix/restart
    +maximum_prefix_warning_only: maximum-prefix/warning-only
    +remove_private_as: remove-private-as
    +weight: weight
  - &bgp_unicast_policy
    <<: [*bgp_filters, *bgp_policy]
  - &bgp_next_hop
    +next_hop_self: next-hop-self
    +next_hop_self_all: next-hop-self/all
  - &bgp_vpn_policy
    <<: [*bgp_next_hop, *bgp_policy]
    route_maps: *bgp_route_maps
  - &bgp_network
    $atomic: true
    route_map: route-map
    backdoor: backdoor
  - &bgp_ipv4
    distance_bgp_external: ipv4-unicast/distance/bgp/extern-as
    distance_bgp_internal: ipv4-unicast/distance/bgp/internal-as
    distance_bgp_local: ipv4-unicast/distance/bgp/local
    ipv4_unicast_maximum_paths_ebgp: ipv4-unicast/maximum-paths/ebgp
    +default_information_originate: ipv4-unicast/default-information/originate
    admin_distances:
      $list: ipv4-unicast/distance/adm-distance[distance={distance}][srcip={source_ip}][wildbits={wildcard}]
      acl: acl
    networks:
      - $when: mask
        $list: ipv4-unicast/network/with-mask[number={network}][mask={mask}]
        <<: *bgp_network
      - $when: "!mask"
        $list: ipv4-unicast/network/no-mask[number={network}]
        <<: *bgp_network
  - &bgp_redistribute
    connected: connected
    connected_route_map: connected/route-map
    connected_metric: connected/metric
    static: static
  - &bgp_redistribute_ipv4
    <<: *bgp_redistribute
    static_route_map: static/default/route-map
    static_metric: static/default/metric
    +eigrp:
      $first: [{$list: "eigrp-list[as-no={autonomous_system}]"}, {$list: eigrp, autonomous_system: as-no}]
      metric: metric
      route_map: route-map
  - &bgp_redistribute_ipv6
    $at: ipv6-unicast/redistribute-v6
    <<: *bgp_redistribute
    static_route_map: static/route-map
    static_metric: static/metric

  - &eigrp_metric {bandwidth: bandwidth, delay: delay, reliability: reliability, load: load, mtu: mtu}
  - &eigrp_source
    metric: {$at: metric, <<: *eigrp_metric}
    route_map: route-map
  - &eigrp_redistribute
    connected: connected
    connected_metric: {$at: connected/metric, <<: *eigrp_metric}
    connected_route_map: connected/route-map
    static: static
    static_metric: {$at: static/metric, <<: *eigrp_metric}
    static_route_map: static/route-map
    bgp: {$list: "bgp[as={as_number}]", <<: *eigrp_source}
    eigrp: {$list: "eigrp[as={autonomous_system}]", <<: *eigrp_source}
    ospf: {$list: "ospf[process-id={process_id}]", <<: *eigrp_source}
  - &eigrp_filters
    in_access_list: access-list/access-list-in[in=in]/ex-access-list
    out_access_list: access-list/access-list-out[out=out]/ex-access-list
    in_prefix_list: prefix-list/prefix-list-in[in=in]/prefix-list
    out_prefix_list: prefix-list/prefix-list-out[out=out]/prefix-list
    in_route_map: route-map/route-map-in[in=in]/route-map-name
    out_route_map: route-map/route-map-out[out=out]/route-map-name
    interfaces:
      - $list: access-list/access-list-in-interface[in=in][interface={interface_type}{interface_id}]
        $when: in_access_list
        in_access_list: ex-access-list
      - $list: access-list/access-list-out-interface[out=out][interface={interface_type}{interface_id}]
        $when: out_access_list
        out_access_list: ex-access-list
      - $list: prefix-list/prefix-list-in-interface[in=in][interface={interface_type}{interface_id}]
        $when: in_prefix_list
        in_prefix_list: prefix-list
      - $list: prefix-list/prefix-list-out-interface[out=out][interface={interface_type}{interface_id}]
        $when: out_prefix_list
        out_prefix_list: prefix-list
      - $list: route-map/route-map-in-interface[in=in][interface={interface_type}{interface_id}]
        $when: in_route_map
        in_route_map: route-map-name
      - $list: route-map/route-map-out-interface[out=out][interface={interface_type}{interface_id}]
        $when: out_route_map
        out_route_map: route-map-name
  - &eigrp
    router_id: eigrp/router-id
    shutdown: shutdown
    +log_neighbor_changes: eigrp/log-neighbor-changes
    +stub:
      $at: eigrp/stub
      connected: advertise/connected
      static: advertise/static
      summary: advertise/summary
      redistributed: advertise/redistributed
      leak_map: advertise/leak-map
      receive_only: receive-only
  - &eigrp_ipv4
    <<: *eigrp
    networks:
      - {$when: wildcard, $list: "network/address-wildcard[ipv4-address={ip}][wildcard={wildcard}]"}
      - {$when: "!wildcard", $list: "network/address[ipv4-address={ip}]"}
    +neighbors:
      $list: neighbor/neighbor-address[ipv4-address={ip}][interface={interface_type}{interface_id}]
    +nsf: nsf
    +metric_weights: {$at: metric/weights, tos: tos, k1: K1, k2: K2, k3: K3, k4: K4, k5: K5}
  - &passive_interfaces
    +passive_interface_default: passive-interface/default
    +passive_interfaces:
      $list: passive-interface
      $shared: true
      $also: {$to: interface, $value: "{interface_type}{interface_id}"}
  - &eigrp_classic
    <<: [*passive_interfaces, *eigrp_ipv4]
    auto_summary: auto-summary
    +bfd_all_interfaces: bfd/all-interfaces
    +maximum_paths: maximum-paths
    +variance: variance
    +distance_internal: distance/eigrp/internal-route-distance
    +distance_external: distance/eigrp/external-route-distance
    +default_metric: {$at: default-metric, <<: *eigrp_metric}
    +distribute_lists: {$at: distribute-list, <<: *eigrp_filters}
    +redistribute: {$at: redistribute, <<: *eigrp_redistribute}
  - &eigrp_interface
    $list: af-interface[interface={name}]
    passive_interface: passive-interface
    shutdown: shutdown
    authentication_md5: authentication/mode/md5
    authentication_key_chain: authentication/key-chain
    authentication_hmac_sha_256: {$to: authentication/mode/hmac-sha-256/auth-password, $secret: true}
    authentication_hmac_sha_256_type: {$to: authentication/mode/hmac-sha-256/auth-type, $writeonly: true}
    bandwidth_percent: bandwidth-percent
    bfd: bfd
    hello_interval: hello-interval
    hold_time: hold-time
    next_hop_self: next-hop-self
    split_horizon: split-horizon
  - &eigrp_named
    autonomous_system: autonomous-system
    <<: *eigrp_ipv4
    +af_interfaces:
      <<: *eigrp_interface
      summary_addresses:
        $list: summary-address/ipv4-address-mask[ipv4-address={ip}][mask={mask}]
        leak_map: leak-map
    auto_summary: {$to: "topology/topo-base[topology-base=base]/auto-summary", $default: false}
    +maximum_paths: topology/topo-base[topology-base=base]/maximum-paths
    +variance: topology/topo-base[topology-base=base]/variance
    +distance_internal: topology/topo-base[topology-base=base]/distance/eigrp/internal-route-distance
    +distance_external: topology/topo-base[topology-base=base]/distance/eigrp/external-route-distance
    +default_metric: {$at: "topology/topo-base[topology-base=base]/default-metric", <<: *eigrp_metric}
    +distribute_lists: {$at: "topology/topo-base[topology-base=base]/distribute-list", <<: *eigrp_filters}
    +redistribute: {$at: "topology/topo-base[topology-base=base]/redistribute", <<: *eigrp_redistribute}

  - &ospf_source {metric: metric, metric_type: metric-type, subnets: subnets, route_map: route-map, tag: tag}
  - &ospfv3
    <<: *passive_interfaces
    router_id: router-id
    auto_cost_reference_bandwidth: auto-cost/reference-bandwidth
    bfd_all_interfaces: bfd/all-interfaces
    log_adjacency_changes: log-adjacency-changes
    log_adjacency_changes_detail: log-adjacency-changes/detail
  - &ospfv3_family
    enable: {$to: ., $default: true}
    <<: *ospfv3
    default_information_originate: default-information/originate
    default_information_originate_always: default-information/originate/always
  - &ospf
    router_id: router-id
    shutdown: shutdown
    priority: priority
    default_metric: default-metric
    distance: distance/distance
    domain_tag: domain-tag
    +maximum_paths: {$first: [maximum-paths-config/max-paths, maximum-paths]}
    +nsr: nsr
    +prefix_suppression: prefix-suppression
    +timers_lsa_arrival: timers/lsa/arrival
    +timers_throttle_lsa: {$at: timers/throttle/lsa, delay: delay, min_delay: min-delay, max_delay: max-delay}
    +timers_throttle_spf: {$at: timers/throttle/spf, delay: delay, min_delay: min-delay, max_delay: max-delay}
    log_adjacency_changes: {$to: log-adjacency-changes, $when: log_adjacency_changes_detail!=true}
    log_adjacency_changes_detail: log-adjacency-changes-detail/log-adjacency-changes/detail
    max_metric_router_lsa: max-metric/router-lsa
    max_metric_router_lsa_external_lsa_metric: max-metric/router-lsa/external-lsa/metric
    max_metric_router_lsa_include_stub: max-metric/router-lsa/include-stub
    max_metric_router_lsa_on_startup_time: max-metric/router-lsa/on-startup/time
    max_metric_router_lsa_on_startup_wait_for_bgp: max-metric/router-lsa/on-startup/wait-for-bgp
    max_metric_router_lsa_summary_lsa_metric: max-metric/router-lsa/summary-lsa/metric
    mpls_ldp_autoconfig: mpls/ldp/autoconfig
    mpls_ldp_sync: mpls/ldp/sync
    nsf_cisco: nsf/nsf-cisco
    nsf_cisco_enforce_global: nsf/nsf-cisco/enforce/global
    nsf_ietf: nsf/nsf-ietf
    nsf_ietf_restart_interval: nsf/nsf-ietf/restart-interval
    distribute_list_in: distribute-list/access-list/access-list-in[in=in]/ex-access-list
    distribute_list_out: distribute-list/access-list/access-list-out[out=out]/ex-access-list
    bfd_all_interfaces: bfd/all-interfaces
    default_information_originate: default-information/originate
    default_information_originate_always: default-information/originate/always
    default_information_originate_metric: default-information/originate/metric
    default_information_originate_metric_type: default-information/originate/metric-type
    default_information_originate_route_map: default-information/originate/route-map
    auto_cost_reference_bandwidth: auto-cost/reference-bandwidth
    # The default and the list are cases of one choice, so false is not written beside the list.
    passive_interface_default:
      - {$to: passive-interface/default, $when: "!passive_interfaces"}
      - {$to: passive-interface/default, $when: passive_interfaces && .=true}
    passive_interfaces:
      $list: passive-interface
      $shared: true
      $also: {$to: interface, $value: "{interface_type}{interface_id}"}
    # Needs IOS XE 17.16.1; an older device refuses the edit. YANG allows the list only beside its own default.
    non_passive_interfaces:
      - $list: passive-interface-config/disable-interface/{interface_type:@interface|TwoHundredGigabitEthernet=TwoHundredGigE|FourHundredGigabitEthernet=FourHundredGigE}[name={interface_id}]
        $when: ^passive_interface_default=true
        $also: ../../default
      - $list: passive-interface-config/disable-interface/{interface_type:Port-channel-subinterface}/Port-channel[name={interface_id}]
        $when: ^passive_interface_default=true
        $also: ../../../default
    neighbors:
      $list: neighbor[ip={ip}]
      priority: priority
      cost: cost
    networks:
      $list: network[ip={ip}][wildcard={wildcard}]
      area: area
    summary_addresses:
      $list: summary-address[ip={ip}][mask={mask}]
    areas:
      $list: area[area-id={id}]
      authentication_message_digest: authentication/message-digest
      nssa: nssa
      nssa_default_information_originate: nssa/nssa-options/default-information-originate
      nssa_default_information_originate_metric: nssa/nssa-options/default-information-originate/metric
      nssa_default_information_originate_metric_type: nssa/nssa-options/default-information-originate/metric-type
      nssa_no_summary: nssa/nssa-options/no-summary
      nssa_no_redistribution: nssa/nssa-options/no-redistribution
      +authentication: {$to: authentication, $when: authentication_message_digest!=true}
      +default_cost: default-cost
      +stub: stub
      +stub_no_summary: stub/no-summary
      +filter_lists:
        $list: filter-list[in-out={direction}]
        prefix_list: prefix
      +ranges:
        $list: ipv4-range/range[ip={ip}][mask={mask}]
        advertise: advertise-not-advertise
        cost: cost
    redistribute:
      $at: redistribute
      connected: connected/subnets
      connected_metric: connected/metric
      connected_metric_type: connected/metric-type
      connected_route_map: connected/route-map
      connected_tag: connected/tag
      static: static/subnets
      static_metric: static/metric
      static_metric_type: static/metric-type
      static_route_map: static/route-map
      static_tag: static/tag
      # `connected` and `static` write the word `subnets`, which newer releases imply and do not show.
      +connected_enabled: {$to: connected, $when: connected!=true}
      +static_enabled: {$to: static, $when: static!=true}
      +bgp: {$list: "bgp[as={as_number}]", <<: *ospf_source}
      +eigrp: {$list: "eigrp[as={autonomous_system}]", <<: *ospf_source}
      ospf:
        $list: ospf[process-id={process_id}]
        match_internal: match/internal
        match_external_1: {$to: match/external-1, $when: .=true, $value: 1}
        match_external_2: {$to: match/external-2, $when: .=true, $value: 2}
        match_nssa_external_1: {$to: match/nssa-external-1, $when: .=true, $value: 1}
        match_nssa_external_2: {$to: match/nssa-external-2, $when: .=true, $value: 2}
        metric: metric
        metric_type: metric-type
        subnets: subnets
        route_map: route-map
        tag: tag
        nssa_only: nssa-only
        vrf: vrf

static_routes:
  - $when: "!vrf"
    $list: ip/route/ip-route-interface-forwarding-list[prefix={prefix}][mask={mask}]
    <<: *static_route
  - $when: vrf
    $list: ip/route/vrf[name={vrf}]/ip-route-interface-forwarding-list[prefix={prefix}][mask={mask}]
    <<: *static_route

+ipv6_static_routes:
  - $when: "!vrf"
    $list: ipv6/route/ipv6-route-list[prefix={prefix}]
    next_hops: *ipv6_next_hops
  - $when: vrf
    $list: ipv6/route/vrf[name={vrf}]/ipv6-route-list[prefix={prefix}]
    next_hops: *ipv6_next_hops

bgp:
  $at: router/bgp[id={as_number}]
  default_ipv4_unicast: bgp/default/ipv4-unicast
  log_neighbor_changes: bgp/log-neighbor-changes
  router_id: bgp/router-id/ip-id
  graceful_restart: {$first: [bgp/gr-options/graceful-restart, bgp/graceful-restart]}
  update_delay: bgp/update-delay
  asnotation_dot: {$unsupported: true}
  +always_compare_med: bgp/always-compare-med
  +deterministic_med: bgp/deterministic-med
  +cluster_id: bgp/cluster-id
  +timers_keepalive: timers/bgp/keepalive-interval
  +timers_holdtime: timers/bgp/holdtime
  +timers_minimum_neighbor_holdtime: timers/bgp/minimum-neighbor-hold
  router_id_interface_id: bgp/router-id/interface/{router_id_interface_type:@interface}
  peer_session_templates:
    $list: template/peer-session[name={template_name}]
    <<: [*bgp_session_options, *bgp_session]
  template_peer_policies:
    $list: template/peer-policy[name={name}]
    send_community: *send_community
    route_reflector_client: route-reflector-client
    allowas_in_as_number: allowas-in/as-number
    as_override_split_horizon: as-override/split-horizon
    route_maps:
      $list: route-map1[inout={direction}]
      route_map_name: route-map-name
  +peer_groups:
    $list: peer-group/neighbor[id={name}]
    $also: peer-group
    <<: *bgp_neighbor
  neighbors:
    $list: neighbor[id={ip}]
    <<: [*bgp_session_options, *bgp_neighbor]
    fall_over_default_enable: fall-over/default/enable
    log_neighbor_changes: log-neighbor-changes
    peer_group: peer-group/peer-group-name
  bmp_servers:
    $list: bmp/server[id={id}]
    address: address-config/address
    port_number: address-config/port-number
    activate: activate
    description: description
    failure_retry_delay: failure-retry-delay
    flapping_delay: flapping-delay
    initial_delay: initial-delay
    stats_reporting_period: stats-reporting-period
    update_source_interface_id: update-source/{update_source_interface_type:@interface}
  address_family:
    $at: address-family
    ipv4_unicast:
      $at: no-vrf/ipv4[af-name=unicast]
      <<: *bgp_ipv4
      ipv4_unicast_maximum_paths_ibgp: ipv4-unicast/maximum-paths/ibgp-leaf
      aggregate_addresses:
        $list: ipv4-unicast/aggregate-address[ipv4-address={address}][ipv4-mask={mask}]
        +summary_only: summary-only
        +as_set: as-set
      +auto_summary: ipv4-unicast/auto-summary
      +synchronization: ipv4-unicast/synchronization
      redistribute:
        $at: ipv4-unicast/redistribute
        <<: *bgp_redistribute_ipv4
        +ospf: {$list: "ospf[id={process_id}]", metric: non-vrf/metric, route_map: non-vrf/route-map}
      +peer_groups:
        $list: ipv4-unicast/peer-group/neighbor[id={name}]
        <<: [*bgp_next_hop, *bgp_filters]
        send_community: *send_community
        route_reflector_client: route-reflector-client
        soft_reconfiguration: soft-reconfiguration
      neighbors:
        $list: ipv4-unicast/neighbor[id={ip}]
        <<: [*bgp_next_hop, *bgp_unicast_policy]
        inherit_peer_policy: inherit/peer-policy
      vrfs:
        $list: ../../with-vrf/ipv4[af-name=unicast]/vrf[name={vrf}]
        <<: *bgp_ipv4
        ipv4_unicast_maximum_paths_ibgp: ipv4-unicast/maximum-paths/ibgp/max
        advertise_l2vpn_evpn: ipv4-unicast/advertise/l2vpn/evpn
        import_path_selection_all: ipv4-unicast/import/path/selection/all
        router_id: ipv4-unicast/bgp/router-id/ip-id
        router_id_interface_id: ipv4-unicast/bgp/router-id/interface/{router_id_interface_type:@interface}
        aggregate_addresses:
          $list: ipv4-unicast/aggregate-address[ipv4-address={address}][ipv4-mask={mask}]
          summary_only: summary-only
        redistribute: {$at: ipv4-unicast/redistribute-vrf, <<: *bgp_redistribute_ipv4}
        neighbors:
          $list: ipv4-unicast/neighbor[id={ip}]
          <<: [*bgp_neighbor, *bgp_unicast_policy]
          log_neighbor_changes: {$to: log-neighbor-changes/disable, $value: "{.:true=false|false=true}"}
          ha_mode_graceful_restart: ha-mode/graceful-restart
          next_hop_self: next-hop-self
          next_hop_self_all: next-hop-self/all
          advertisement_interval: advertisement-interval
    ipv6_unicast:
      $at: no-vrf/ipv6[af-name=unicast]
      admin_distances: {$unsupported: true}
      aggregate_addresses: {$unsupported: true}
      distance_bgp_external: {$unsupported: true}
      distance_bgp_internal: {$unsupported: true}
      distance_bgp_local: {$unsupported: true}
      maximum_paths_ebgp: {$unsupported: true}
      maximum_paths_ibgp: {$unsupported: true}
      networks:
        $list: ipv6-unicast/network[number={network}]
        <<: *bgp_network
      redistribute: *bgp_redistribute_ipv6
      neighbors:
        $list: ipv6-unicast/neighbor[id={ip}]
        <<: [*bgp_next_hop, *bgp_unicast_policy]
        route_maps:
          - $when: "!in_out"
            $list: route-map[inout={direction}]
            name: route-map-name
          - $when: in_out  # module 0.1.0
            $list: route-map[inout={in_out}]
            route_map_name: route-map-name
      vrfs:
        $list: ../../with-vrf/ipv6[af-name=unicast]/vrf[name={vrf}]
        advertise_l2vpn_evpn: ipv6-unicast/advertise/l2vpn/evpn
        networks:
          $list: ipv6-unicast/network[number={network}]
          <<: *bgp_network
          evpn: evpn
        redistribute: *bgp_redistribute_ipv6
    l2vpn_evpn:
      $at: no-vrf/l2vpn[af-name=evpn]
      rewrite_evpn_rt_asn: l2vpn-evpn/rewrite-evpn-rt-asn
      bgp_nexthop_trigger_delay: l2vpn-evpn/bgp/nexthop/trigger/delay
      neighbors:
        $list: l2vpn-evpn/neighbor[id={ip}]
        <<: *bgp_policy
        inherit_peer_policy: inherit/peer-policy
        route_maps:
          $list: route-map[inout={in_out}]
          name: route-map-name
    ipv4_mvpn:
      $at: no-vrf/ipv4[af-name=mvpn]
      neighbors:
        $list: ipv4-mvpn/neighbor[id={ip}]
        <<: *bgp_activation
    vpnv4_unicast:
      enable: no-vrf/vpnv4[af-name=unicast]
      +neighbors:
        $list: no-vrf/vpnv4[af-name=unicast]/vpnv4-unicast/neighbor[id={ip}]
        <<: *bgp_vpn_policy
    vpnv6_unicast:
      enable: no-vrf/vpnv6[af-name=unicast]
      +neighbors:
        $list: no-vrf/vpnv6[af-name=unicast]/vpnv6-unicast/neighbor[id={ip}]
        <<: *bgp_vpn_policy

# A process without a name is in classic mode.
eigrp_processes:
  - $when: name && !vrf
    $list: router/router-eigrp/eigrp/named-mode[name={name}]/address-family/ipv4/af-ipv4[unicast=unicast]
    <<: *eigrp_named
  - $when: vrf
    $list: router/router-eigrp/eigrp/named-mode[name={name}]/address-family/ipv4/af-ipv4-vrf[vrf={vrf}]
    <<: *eigrp_named
  - $when: "!name && !vrf"
    $list: router/router-eigrp/eigrp/classic-mode[autonomous-system={autonomous_system}]
    <<: *eigrp_classic
    +vrfs:
      $list: address-family/ipv4/af-ipv4-vrf[vrf={vrf}]
      autonomous_system: autonomous-system
      <<: *eigrp_classic

+ipv6_eigrp_processes:
  - $when: name
    $list: router/router-eigrp/eigrp/named-mode[name={name}]/address-family/ipv6/af-ipv6[unicast=unicast]
    $also: topology/topo-base[topology-base=base]
    autonomous_system: autonomous-system
    <<: *eigrp
    af_interfaces: *eigrp_interface
  - $when: "!name"
    $list: ipv6/router/router-eigrp/eigrp[autonomous-system={autonomous_system}]
    <<: [*passive_interfaces, *eigrp]

isis_processes:
  $list: router/isis-container/isis[area-tag={area_tag}]
  nets:
    $list: net[tag={tag}]
  metric_style_wide: metric-style/wide
  metric_style_narrow: metric-style/narrow
  metric_style_transition: metric-style/transition
  log_adjacency_changes: log-adj-changes/log-adjacency-changes
  log_adjacency_changes_all: log-adj-changes/all
  <<: *passive_interfaces
  +is_type: is-type/levels
  +bfd_all_interfaces: bfd/all-interfaces
  +domain_password: {$to: domain-password/name, $secret: true}
  +nsf_cisco: nsf/cisco
  +nsf_ietf: nsf/ietf

ospf_processes:
  - $when: "!vrf"
    $list: router/router-ospf/ospf/process-id[id={id}]
    <<: *ospf
    fast_reroute_per_prefix_enable_prefix_priority: fast-reroute/per-prefix/enable/prefix-priority
  - $when: vrf
    $list: router/router-ospf/ospf/process-id-vrf[id={id}][vrf={vrf}]
    <<: *ospf
    +capability_vrf_lite: capability/vrf-lite

# The YANG model has no other settings of this older form of OSPFv3, not even the router ID.
+ipv6_ospf_processes:
  $list: ipv6/router/ospf[id={id}]
  graceful_restart: graceful-restart
  redistribute_static: redistribute/static

+ospfv3_processes:
  $list: router/ospfv3[id={process_id}]
  <<: *ospfv3
  shutdown: shutdown
  address_family_ipv4: {$at: address-family/ipv4/unicast, <<: *ospfv3_family}
  address_family_ipv6: {$at: address-family/ipv6/unicast, <<: *ospfv3_family}
  address_family_ipv4_vrfs: {$unsupported: true}
  address_family_ipv6_vrfs: {$unsupported: true}
