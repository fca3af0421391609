# Of several merged mappings, PyYAML puts the keys of the last one first.
$bgp_blocks:
  - &bgp_session
    remote_as: neighbor {ip} remote-as | {.}
    peer_group: neighbor {ip} peer-group {.}
    inherit_peer_session: neighbor {ip} inherit peer-session {.}
    local_as: neighbor {ip} local-as | {.} {local_as_no_prepend?no-prepend} {local_as_replace_as?replace-as} {local_as_dual_as?dual-as}
    description: neighbor {ip} description | {.}
    shutdown: neighbor {ip} shutdown
    cluster_id: neighbor {ip} cluster-id | {.}
    ebgp_multihop: neighbor {ip} ebgp-multihop | [{ebgp_multihop_max_hop}]
    ttl_security_hops: neighbor {ip} ttl-security hops | {.}
    disable_connected_check: neighbor {ip} disable-connected-check
    password: neighbor {ip} password | [{password_type}] {.}
    update_source_interface_id: neighbor {ip} update-source | {update_source_interface_type}{.}
    timers_keepalive: neighbor {ip} timers | {.} {timers_holdtime} [{timers_minimum_neighbor_holdtime}]
    fall_over_bfd: neighbor {ip} fall-over bfd | {fall_over_bfd_multi_hop?multi-hop} {fall_over_bfd_single_hop?single-hop} {fall_over_bfd_check_control_plane_failure?check-control-plane-failure} {fall_over_bfd_strict_mode?strict-mode}
  - &bgp_policy
    activate: {$line: "neighbor {ip} activate", $default: true}
    send_community: {$line: "neighbor {ip} send-community || {.}", $undo: "no neighbor {ip} send-community {.}"}
    inherit_peer_policy: neighbor {ip} inherit peer-policy {.}
    route_reflector_client: neighbor {ip} route-reflector-client
    next_hop_self: neighbor {ip} next-hop-self | {next_hop_self_all?all}
    default_originate: neighbor {ip} default-originate | [route-map {default_originate_route_map}]
    advertisement_interval: neighbor {ip} advertisement-interval | {.}
    soft_reconfiguration: neighbor {ip} soft-reconfiguration {.}
    route_maps: {$command: "neighbor {^ip} route-map [{name}][{route_map_name}] [{direction}][{in_out}]"}
    prefix_lists: {$command: "neighbor {^ip} prefix-list {name} {direction}"}
    filter_lists: {$command: "neighbor {^ip} filter-list {number} {direction}"}
    allowas_in: neighbor {ip} allowas-in | [{allowas_in_as_number}]
    as_override: neighbor {ip} as-override
    maximum_prefix: neighbor {ip} maximum-prefix | {.} [{maximum_prefix_threshold}] [restart {maximum_prefix_restart}] {maximum_prefix_warning_only?warning-only}
    remove_private_as: neighbor {ip} remove-private-as
    weight: neighbor {ip} weight | {.}
  - &group_session
    $command: neighbor {name} peer-group
    remote_as: neighbor {name} remote-as | {.}
    local_as: neighbor {name} local-as | {.} {local_as_no_prepend?no-prepend} {local_as_replace_as?replace-as} {local_as_dual_as?dual-as}
    description: neighbor {name} description | {.}
    shutdown: neighbor {name} shutdown
    cluster_id: neighbor {name} cluster-id | {.}
    ebgp_multihop: neighbor {name} ebgp-multihop | [{ebgp_multihop_max_hop}]
    ttl_security_hops: neighbor {name} ttl-security hops | {.}
    disable_connected_check: neighbor {name} disable-connected-check
    password: neighbor {name} password | [{password_type}] {.}
    update_source_interface_id: neighbor {name} update-source | {update_source_interface_type}{.}
    timers_keepalive: neighbor {name} timers | {.} {timers_holdtime} [{timers_minimum_neighbor_holdtime}]
    fall_over_bfd: neighbor {name} fall-over bfd | {fall_over_bfd_multi_hop?multi-hop} {fall_over_bfd_single_hop?single-hop} {fall_over_bfd_check_control_plane_failure?check-control-plane-failure} {fall_over_bfd_strict_mode?strict-mode}
  - &group_policy
    send_community: {$line: "neighbor {name} send-community || {.}", $undo: "no neighbor {name} send-community {.}"}
    route_reflector_client: neighbor {name} route-reflector-client
    next_hop_self: neighbor {name} next-hop-self | {next_hop_self_all?all}
    default_originate: neighbor {name} default-originate | [route-map {default_originate_route_map}]
    soft_reconfiguration: neighbor {name} soft-reconfiguration {.}
    route_maps: {$command: "neighbor {^name} route-map {name} {direction}"}
    prefix_lists: {$command: "neighbor {^name} prefix-list {name} {direction}"}
    filter_lists: {$command: "neighbor {^name} filter-list {number} {direction}"}
    allowas_in: neighbor {name} allowas-in | [{allowas_in_as_number}]
    as_override: neighbor {name} as-override
    maximum_prefix: neighbor {name} maximum-prefix | {.} [{maximum_prefix_threshold}] [restart {maximum_prefix_restart}] {maximum_prefix_warning_only?warning-only}
    remove_private_as: neighbor {name} remove-private-as
    weight: neighbor {name} weight | {.}
  - &bgp_family
    $exit: exit-address-family
    router_id: bgp router-id | {.}
    router_id_interface_id: bgp router-id | interface {router_id_interface_type}{.}
    advertise_l2vpn_evpn: advertise l2vpn evpn
    import_path_selection_all: import path selection all
    networks: {$command: "network {network} [mask {mask}] || [route-map {route_map}] {backdoor?}"}
    aggregate_addresses: {$command: "aggregate-address {address} {mask} || {as_set?} {summary_only?}"}
    redistribute:
      connected: redistribute connected || [metric {connected_metric}] [route-map {connected_route_map}]
      static: redistribute static || [metric {static_metric}] [route-map {static_route_map}]
      eigrp: {$command: "redistribute eigrp {autonomous_system} || [metric {metric}] [route-map {route_map}]"}
      ospf: {$command: "redistribute ospf {process_id} || [metric {metric}] [route-map {route_map}]"}
    peer_groups: *group_policy
    neighbors: *bgp_policy
    default_information_originate: default-information originate
    auto_summary: auto-summary
    synchronization: synchronization
    ipv4_unicast_maximum_paths_ebgp: maximum-paths | {.}
    ipv4_unicast_maximum_paths_ibgp: maximum-paths ibgp | {.}
    distance_bgp_external: distance bgp | {.} {distance_bgp_internal} {distance_bgp_local}
    admin_distances: {$command: "distance {distance} {source_ip} {wildcard} | [{acl}]"}

$igp_blocks:
  - &passive_interfaces
    passive_interface_default: ~passive-interface default
    passive_interfaces: {$command: "passive-interface {interface_type}{interface_id}"}
  - &eigrp_topology
    maximum_paths: maximum-paths | {.}
    variance: variance | {.}
    default_metric: {$command: "default-metric | {bandwidth} {delay} {reliability} {load} {mtu}"}
    distribute_lists:
      in_access_list: distribute-list {.} in
      out_access_list: distribute-list {.} out
      in_prefix_list: distribute-list prefix {.} in
      out_prefix_list: distribute-list prefix {.} out
      in_route_map: distribute-list route-map {.} in
      out_route_map: distribute-list route-map {.} out
      interfaces:
        in_access_list: distribute-list {.} in {interface_type}{interface_id}
        out_access_list: distribute-list {.} out {interface_type}{interface_id}
        in_prefix_list: distribute-list prefix {.} in {interface_type}{interface_id}
        out_prefix_list: distribute-list prefix {.} out {interface_type}{interface_id}
        in_route_map: distribute-list route-map {.} in {interface_type}{interface_id}
        out_route_map: distribute-list route-map {.} out {interface_type}{interface_id}
    redistribute:
      connected: >-
        redistribute connected ||
        [metric {connected_metric.bandwidth} {connected_metric.delay} {connected_metric.reliability} {connected_metric.load} {connected_metric.mtu}]
        [route-map {connected_route_map}]
      static: >-
        redistribute static ||
        [metric {static_metric.bandwidth} {static_metric.delay} {static_metric.reliability} {static_metric.load} {static_metric.mtu}]
        [route-map {static_route_map}]
      bgp:
        $command: >-
          redistribute bgp {as_number} ||
          [metric {metric.bandwidth} {metric.delay} {metric.reliability} {metric.load} {metric.mtu}] [route-map {route_map}]
      eigrp:
        $command: >-
          redistribute eigrp {autonomous_system} ||
          [metric {metric.bandwidth} {metric.delay} {metric.reliability} {metric.load} {metric.mtu}] [route-map {route_map}]
      ospf:
        $command: >-
          redistribute ospf {process_id} ||
          [metric {metric.bandwidth} {metric.delay} {metric.reliability} {metric.load} {metric.mtu}] [route-map {route_map}]
    distance_internal: distance eigrp | {.} {distance_external}
    auto_summary: ~auto-summary
  - &eigrp
    router_id: eigrp router-id | {.}
    log_neighbor_changes: ~eigrp log-neighbor-changes
    stub: {$command: "eigrp stub | {receive_only?} {connected?} {static?} {summary?} {redistributed?} [leak-map {leak_map}]"}
    shutdown: ~shutdown
  - &eigrp_ipv4
    metric_weights: {$command: "metric weights | {tos} {k1} {k2} {k3} {k4} {k5}"}
    networks: {$command: "network {ip} [{wildcard}]"}
    neighbors: {$command: "neighbor {ip} {interface_type}{interface_id}"}
    nsf: ~nsf
  - &eigrp_classic
    <<: [*eigrp, *passive_interfaces, *eigrp_topology, *eigrp_ipv4]
    bfd_all_interfaces: bfd all-interfaces
  - &eigrp_interface
    $mode: af-interface {name}
    $exit: exit-af-interface
    authentication_md5: authentication mode | md5
    authentication_hmac_sha_256: authentication mode | hmac-sha-256 [{authentication_hmac_sha_256_type}] {.}
    authentication_key_chain: authentication key-chain | {.}
    bandwidth_percent: bandwidth-percent | {.}
    bfd: ~bfd
    hello_interval: hello-interval | {.}
    hold_time: hold-time | {.}
    next_hop_self: ~next-hop-self
    passive_interface: ~passive-interface
    split_horizon: ~split-horizon
    shutdown: ~shutdown
  - &ospfv3
    <<: *passive_interfaces
    router_id: router-id | {.}
    auto_cost_reference_bandwidth: auto-cost reference-bandwidth | {.}
    bfd_all_interfaces: bfd all-interfaces
    log_adjacency_changes: log-adjacency-changes | {log_adjacency_changes_detail?detail}
  - &ospfv3_family
    <<: *ospfv3
    $when: enable!=false
    $exit: exit-address-family
    default_information_originate: default-information originate || {default_information_originate_always?always}

routing:
  eigrp_processes:
    - $when: "!name"
      $mode: router eigrp {autonomous_system}
      <<: *eigrp_classic
      vrfs:
        $mode: address-family ipv4 vrf {vrf} autonomous-system {autonomous_system}
        $exit: exit-address-family
        <<: *eigrp_classic
    - $within: router eigrp {name}
      $inner:
        $mode: address-family ipv4 unicast [vrf {vrf}] autonomous-system {autonomous_system}
        $exit: exit-address-family
        <<: [*eigrp, *eigrp_ipv4]
        af_interfaces:
          <<: *eigrp_interface
          summary_addresses: {$command: "summary-address {ip} {mask} || [leak-map {leak_map}]"}
        $inner: {$within: topology base, $exit: exit-af-topology, <<: *eigrp_topology}
  ipv6_eigrp_processes:
    - $when: "!name"
      $mode: ipv6 router eigrp {autonomous_system}
      <<: [*eigrp, *passive_interfaces]
    - $within: router eigrp {name}
      $inner:
        $mode: address-family ipv6 unicast autonomous-system {autonomous_system}
        $exit: exit-address-family
        <<: *eigrp
        af_interfaces: *eigrp_interface
  ipv6_ospf_processes:
    $mode: ipv6 router ospf {id}
    graceful_restart: graceful-restart
    redistribute_static: redistribute static
  ospfv3_processes:
    $mode: router ospfv3 {process_id}
    <<: *ospfv3
    shutdown: ~shutdown
    address_family_ipv4: {$mode: address-family ipv4 unicast, <<: *ospfv3_family}
    address_family_ipv6: {$mode: address-family ipv6 unicast, <<: *ospfv3_family}
  ospf_processes:
    $mode: router ospf {id} [vrf {vrf}]
    router_id: router-id | {.}
    priority: priority | {.}
    domain_tag: domain-tag | {.}
    log_adjacency_changes: ~log-adjacency-changes | {log_adjacency_changes_detail?detail}
    max_metric_router_lsa: >-
      max-metric router-lsa || {max_metric_router_lsa_include_stub?include-stub} [summary-lsa {max_metric_router_lsa_summary_lsa_metric}]
      [external-lsa {max_metric_router_lsa_external_lsa_metric}] [on-startup {max_metric_router_lsa_on_startup_time}]
      {max_metric_router_lsa_on_startup_wait_for_bgp?on-startup wait-for-bgp}
    auto_cost_reference_bandwidth: auto-cost reference-bandwidth | {.}
    nsf_cisco: nsf cisco | {nsf_cisco_enforce_global?enforce global}
    nsf_ietf: nsf ietf | [restart-interval {nsf_ietf_restart_interval}]
    nsr: ~nsr
    prefix_suppression: ~prefix-suppression
    capability_vrf_lite: ~capability vrf-lite
    fast_reroute_per_prefix_enable_prefix_priority: fast-reroute per-prefix enable prefix-priority {.}
    areas:
      authentication_message_digest: area {id} authentication | message-digest
      nssa: >-
        area {id} nssa || {nssa_no_redistribution?no-redistribution} {nssa_default_information_originate?default-information-originate}
        [metric {nssa_default_information_originate_metric}] [metric-type {nssa_default_information_originate_metric_type}] {nssa_no_summary?no-summary}
      authentication: area {id} authentication
      stub: area {id} stub || {stub_no_summary?no-summary}
      default_cost: area {id} default-cost | {.}
      ranges: {$command: "area {^id} range {ip} {mask} || [{advertise}] [cost {cost}]"}
      filter_lists: {$command: "area {^id} filter-list prefix {prefix_list} {direction}"}
    timers_throttle_spf: {$command: "timers throttle spf | {delay} {min_delay} {max_delay}"}
    timers_throttle_lsa: {$command: "timers throttle lsa | {delay} {min_delay} {max_delay}"}
    timers_lsa_arrival: timers lsa arrival | {.}
    summary_addresses: {$command: "summary-address {ip} {mask}"}
    redistribute:
      connected_enabled: redistribute connected || [metric {connected_metric}] [metric-type {connected_metric_type}] [tag {connected_tag}] [route-map {connected_route_map}]
      static_enabled: redistribute static || [metric {static_metric}] [metric-type {static_metric_type}] [tag {static_tag}] [route-map {static_route_map}]
      connected: redistribute connected || [metric {connected_metric}] [metric-type {connected_metric_type}] subnets [tag {connected_tag}] [route-map {connected_route_map}]
      static: redistribute static || [metric {static_metric}] [metric-type {static_metric_type}] subnets [tag {static_tag}] [route-map {static_route_map}]
      bgp: {$command: "redistribute bgp {as_number} || [metric {metric}] [metric-type {metric_type}] {subnets?} [tag {tag}] [route-map {route_map}]"}
      eigrp: {$command: "redistribute eigrp {autonomous_system} || [metric {metric}] [metric-type {metric_type}] {subnets?} [tag {tag}] [route-map {route_map}]"}
      ospf: {$command: "redistribute ospf {process_id} [vrf {vrf}] || [metric {metric}] [metric-type {metric_type}] {subnets?} [tag {tag}] [route-map {route_map}]"}
    passive_interface_default: ~passive-interface default
    passive_interfaces: {$command: "passive-interface {interface_type}{interface_id}"}
    non_passive_interfaces:
      $command: {$line: "no passive-interface {interface_type}{interface_id}", $undo: "passive-interface {interface_type}{interface_id}"}
    networks: {$command: "network {ip} {wildcard} area {area}"}
    neighbors: {$command: "neighbor {ip} || [priority {priority}] [cost {cost}]"}
    default_information_originate: >-
      default-information originate || {default_information_originate_always?always} [metric {default_information_originate_metric}]
      [metric-type {default_information_originate_metric_type}] [route-map {default_information_originate_route_map}]
    default_metric: default-metric | {.}
    maximum_paths: maximum-paths | {.}
    distribute_list_in: distribute-list {.} in
    distribute_list_out: distribute-list {.} out
    distance: distance | {.}
    bfd_all_interfaces: bfd all-interfaces
    mpls_ldp_sync: mpls ldp sync
    mpls_ldp_autoconfig: mpls ldp autoconfig
    shutdown: ~shutdown
  isis_processes:
    $mode: router isis {area_tag}
    nets: {$command: "net {tag}"}
    metric_style_wide: metric-style | wide
    metric_style_narrow: metric-style | narrow
    metric_style_transition: metric-style | transition
    log_adjacency_changes: ~log-adjacency-changes | {log_adjacency_changes_all?all}
    is_type: is-type | {.}
    domain_password: domain-password | {.}
    nsf_cisco: ~nsf cisco
    nsf_ietf: ~nsf ietf
    bfd_all_interfaces: ~bfd all-interfaces
    <<: *passive_interfaces
  bgp:
    $mode: router bgp {as_number}
    template_peer_policies:
      $mode: template peer-policy {name}
      $exit: exit-peer-policy
      route_maps: {$command: "route-map {route_map_name} {direction}"}
      route_reflector_client: route-reflector-client
      allowas_in_as_number: allowas-in | {.}
      send_community: {$line: "send-community || {.}", $undo: "no send-community {.}"}
    peer_session_templates:
      $mode: template peer-session {template_name}
      $exit: exit-peer-session
      remote_as: remote-as | {.}
      description: description | {.}
      ebgp_multihop: ebgp-multihop | [{ebgp_multihop_max_hop}]
      disable_connected_check: disable-connected-check
      update_source_interface_id: update-source | {update_source_interface_type}{.}
      inherit_peer_session: inherit peer-session {.}
    router_id: bgp router-id | {.}
    router_id_interface_id: bgp router-id | interface {router_id_interface_type}{.}
    log_neighbor_changes: ~bgp log-neighbor-changes
    update_delay: bgp update-delay | {.}
    graceful_restart: bgp graceful-restart
    default_ipv4_unicast: ~bgp default ipv4-unicast
    always_compare_med: bgp always-compare-med
    deterministic_med: bgp deterministic-med
    cluster_id: bgp cluster-id | {.}
    timers_keepalive: timers bgp | {.} {timers_holdtime} [{timers_minimum_neighbor_holdtime}]
    peer_groups: *group_session
    neighbors: *bgp_session
    address_family:
      ipv4_unicast:
        - {$within: address-family ipv4, <<: *bgp_family}
        - vrfs:
            <<: *bgp_family
            $mode: address-family ipv4 vrf {vrf}
            neighbors: [*bgp_session, *bgp_policy]
      ipv6_unicast:
        - {$within: address-family ipv6, <<: *bgp_family}
        - vrfs: {$mode: "address-family ipv6 vrf {vrf}", <<: *bgp_family}
      ipv4_mvpn: {$within: address-family ipv4 mvpn, <<: *bgp_family}
      vpnv4_unicast:
        - {$mode: address-family vpnv4, $when: enable=true, $exit: exit-address-family}
        - {$within: address-family vpnv4, $exit: exit-address-family, neighbors: *bgp_policy}
      vpnv6_unicast:
        - {$mode: address-family vpnv6, $when: enable=true, $exit: exit-address-family}
        - {$within: address-family vpnv6, $exit: exit-address-family, neighbors: *bgp_policy}
      l2vpn_evpn:
        <<: *bgp_family
        $within: address-family l2vpn evpn
        rewrite_evpn_rt_asn: rewrite-evpn-rt-asn
        bgp_nexthop_trigger_delay: bgp nexthop trigger delay | {.}
  static_routes:
    dhcp: ip route [vrf {vrf}] {prefix} {mask} dhcp || [{dhcp_distance}]
    next_hops:
      $command:
        - $when: "!track_id"
          $line: >-
            ip route [vrf {^vrf}] {^prefix} {^mask} {ip} || {global?} [{distance}] [tag {tag}]
            {permanent?} [name {name}] {multicast?}
        - >-
          ip route [vrf {^vrf}] {^prefix} {^mask} {ip} || {track_global?global} [{distance}] [tag {tag}]
          {permanent?} [name {name}] {multicast?} track {track_id}
        - $when: "!ip"
          $line: >-
            ip route [vrf {^vrf}] {^prefix} {^mask} {interface_type}{interface_id} [{via}] || {dhcp?} {global?} [{distance}]
            [tag {tag}] {permanent?} [name {name}] {multicast?} [track {track_id}]
  ipv6_static_routes:
    next_hops:
      $command:
        - >-
          ipv6 route [vrf {^vrf}] {^prefix} {ip} || [nexthop-vrf {next_hop_vrf}] [{distance}]
          {multicast?} {unicast?} [tag {tag}] [name {name}] [track {track_id}]
        - $when: "!ip"
          $line: >-
            ipv6 route [vrf {^vrf}] {^prefix} {interface_type}{interface_id} [{via}] || [nexthop-vrf {next_hop_vrf}] [{distance}]
            {multicast?} {unicast?} [tag {tag}] [name {name}] [track {track_id}]
