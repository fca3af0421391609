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
    send_community: neighbor {ip} send-community | {.}
    inherit_peer_policy: neighbor {ip} inherit peer-policy {.}
    route_reflector_client: neighbor {ip} route-reflector-client
    next_hop_self: neighbor {ip} next-hop-self | {next_hop_self_all?all}
    default_originate: neighbor {ip} default-originate | [route-map {default_originate_route_map}]
    advertisement_interval: neighbor {ip} advertisement-interval | {.}
    soft_reconfiguration: neighbor {ip} soft-reconfiguration {.}
    route_maps: {$command: "neighbor {^ip} route-map [{name}][{route_map_name}] [{direction}][{in_out}]"}
  - &bgp_family
    $exit: exit-address-family
    router_id: bgp router-id | {.}
    router_id_interface_id: bgp router-id | interface {router_id_interface_type}{.}
    advertise_l2vpn_evpn: advertise l2vpn evpn
    import_path_selection_all: import path selection all
    networks: {$command: "network {network} [mask {mask}] || [route-map {route_map}] {backdoor?}"}
    aggregate_addresses: {$command: "aggregate-address {address} {mask} || {summary_only?}"}
    redistribute:
      connected: redistribute connected || [metric {connected_metric}] [route-map {connected_route_map}]
      static: redistribute static || [metric {static_metric}] [route-map {static_route_map}]
    neighbors: *bgp_policy
    ipv4_unicast_maximum_paths_ebgp: maximum-paths | {.}
    ipv4_unicast_maximum_paths_ibgp: maximum-paths ibgp | {.}
    distance_bgp_external: distance bgp | {.} {distance_bgp_internal} {distance_bgp_local}
    admin_distances: {$command: "distance {distance} {source_ip} {wildcard} | [{acl}]"}

routing:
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
    areas:
      authentication_message_digest: area {id} authentication | message-digest
      nssa: >-
        area {id} nssa || {nssa_no_redistribution?no-redistribution} {nssa_default_information_originate?default-information-originate}
        [metric {nssa_default_information_originate_metric}] [metric-type {nssa_default_information_originate_metric_type}] {nssa_no_summary?no-summary}
    summary_addresses: {$command: "summary-address {ip} {mask}"}
    redistribute:
      connected: redistribute connected || [metric {connected_metric}] [metric-type {connected_metric_type}] subnets [tag {connected_tag}] [route-map {connected_route_map}]
      static: redistribute static || [metric {static_metric}] [metric-type {static_metric_type}] subnets [tag {static_tag}] [route-map {static_route_map}]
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
  bgp:
    $mode: router bgp {as_number}
    template_peer_policies:
      $mode: template peer-policy {name}
      $exit: exit-peer-policy
      route_maps: {$command: "route-map {route_map_name} {direction}"}
      route_reflector_client: route-reflector-client
      allowas_in_as_number: allowas-in | {.}
      send_community: send-community | {.}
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
      vpnv4_unicast: {$mode: address-family vpnv4, $when: enable=true, $exit: exit-address-family}
      vpnv6_unicast: {$mode: address-family vpnv6, $when: enable=true, $exit: exit-address-family}
      l2vpn_evpn:
        <<: *bgp_family
        $within: address-family l2vpn evpn
        rewrite_evpn_rt_asn: rewrite-evpn-rt-asn
        bgp_nexthop_trigger_delay: bgp nexthop trigger delay | {.}
  static_routes:
    next_hops:
      $command: >-
        ip route [vrf {^vrf}] {^prefix} {^mask} [{interface_type}{interface_id}] [{ip}] || {global?} [{distance}] [tag {tag}]
        {permanent?} [name {name}] [track {track_id}]
