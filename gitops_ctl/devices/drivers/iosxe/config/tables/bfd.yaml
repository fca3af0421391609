$blocks:
  - &template
    authentication_md5_keychain: authentication/md5/keychain
    authentication_meticulous_md5_keychain: authentication/meticulous-md5/keychain
    authentication_meticulous_sha_1_keychain: authentication/meticulous-sha-1/keychain
    authentication_sha_1_keychain: authentication/sha-1/keychain
    echo: echo
    dampening_half_time: dampening/half-time
    dampening_unsuppress_time: dampening/unsuppress-time
    dampening_suppress_time: dampening/suppress-time
    dampening_max_suppressing_time: dampening/max-suppressing-time
  - &map
    $atomic: true
    template: template-name

slow_timers: bfd/slow-timers
single_hop_templates:
  $list: bfd-template/single-hop[name={name}]
  <<: *template
  interval_milliseconds_min_tx: interval-singlehop-v2/mill-unit/min-tx
  interval_milliseconds_min_rx: interval-singlehop-v2/mill-unit/min-rx
  interval_milliseconds_both: interval-singlehop-v2/mill-unit/both
  interval_milliseconds_multiplier: interval-singlehop-v2/mill-unit/multiplier
  interval_microseconds_min_tx: interval-singlehop-v2/ms-unit/min-tx
  interval_microseconds_min_rx: interval-singlehop-v2/ms-unit/min-rx
  # Mandatory beside the two values above; upstream has no key for it here.
  $also: {$to: interval-singlehop-v2/ms-unit/microseconds, $when: interval_microseconds_min_tx}
multi_hop_templates:
  $list: bfd-template/multi-hop[name={name}]
  <<: *template
  authentication_meticulous_sha_1keychain: authentication/meticulous-sha-1/keychain  # module 0.1.0
  interval_milliseconds_both: interval-multihop-v2/mill-unit/both
  interval_milliseconds_min_tx: interval-multihop-v2/mill-unit/min-tx
  interval_milliseconds_min_rx: interval-multihop-v2/mill-unit/min-rx
  interval_milliseconds_multiplier: interval-multihop-v2/mill-unit/multiplier
  interval_microseconds_both: interval-multihop-v2/ms-unit/both
  interval_microseconds_min_tx: interval-multihop-v2/ms-unit/min-tx
  interval_microseconds_min_rx: interval-multihop-v2/ms-unit/min-rx
  interval_microseconds_multiplier: interval-multihop-v2/ms-unit/multiplier
  interval_microseconds: interval-multihop-v2/ms-unit/microseconds
  dampening_threshold: dampening/threshold
  dampening_down_monitoring: dampening/down-monitoring
ipv4_maps:
  - $when: "!source_vrf && !destination_vrf"
    $list: bfd/map/ipv4-list-without-vrf/ipv4[dest-ip={destination_prefix}][src-ip={source_prefix}]
    <<: *map
  - $when: source_vrf && !destination_vrf
    $list: bfd/map/ipv4-list-with-src-vrf/ipv4[dest-ip={destination_prefix}][src-vrf={source_vrf}][src-ip={source_prefix}]
    <<: *map
  - $when: destination_vrf && !source_vrf
    $list: bfd/map/ipv4-list-with-dst-vrf/ipv4[dst-vrf={destination_vrf}][dest-ip={destination_prefix}][src-ip={source_prefix}]
    <<: *map
  - $when: source_vrf && destination_vrf
    $list: bfd/map/ipv4-list-with-both-vrf/ipv4[dst-vrf={destination_vrf}][dest-ip={destination_prefix}][src-vrf={source_vrf}][src-ip={source_prefix}]
    <<: *map
ipv6_maps:
  - $when: "!source_vrf && !destination_vrf"
    $list: bfd/map/ipv6-list-without-vrf/ipv6[dest-ipv6={destination_prefix}][src-ipv6={source_prefix}]
    <<: *map
  - $when: source_vrf && !destination_vrf
    $list: bfd/map/ipv6-list-with-src-vrf/ipv6[dest-ipv6={destination_prefix}][src-vrf={source_vrf}][src-ipv6={source_prefix}]
    <<: *map
  - $when: destination_vrf && !source_vrf
    $list: bfd/map/ipv6-list-with-dst-vrf/ipv6[dst-vrf={destination_vrf}][dest-ipv6={destination_prefix}][src-ipv6={source_prefix}]
    <<: *map
  - $when: source_vrf && destination_vrf
    $list: bfd/map/ipv6-list-with-both-vrf/ipv6[dst-vrf={destination_vrf}][dest-ipv6={destination_prefix}][src-vrf={source_vrf}][src-ipv6={source_prefix}]
    <<: *map
