arp:
  incomplete_entries: ip arp incomplete entries | {.}
  proxy_disable: ip arp proxy disable
  entry_learn: ip arp entry learn | {.}
  inspection_vlan: ip arp inspection vlan {.}
  # Each such command replaces the one before it, so it has all four words.
  inspection_validate_src_mac: &validate
    $line: ip arp inspection validate | {inspection_validate_src_mac?src-mac} {inspection_validate_dst_mac?dst-mac} {inspection_validate_ip?ip} {inspection_validate_allow_zeros?allow zeros}
    $when: .=true
  inspection_validate_dst_mac: *validate
  inspection_validate_ip: *validate
  inspection_log_buffer_entries: ip arp inspection log-buffer entries | {.}
  inspection_log_buffer_logs_entries: ip arp inspection log-buffer logs | {.} interval {inspection_log_buffer_logs_interval}
  inspection_filters:
    vlans:
      ids: {$line: "ip arp inspection filter {^name} vlan {.} {static?}", $each: true}
      ranges: ip arp inspection filter {^name} vlan {.} {static?}

errdisable:
  detect_cause:
    $flags: [errdisable detect cause, all, arp-inspection, dhcp-rate-limit, dtp-flap, gbic-invalid, inline-power, l2ptguard, link-flap, loopback,
             loopdetect, mlacp-minlink, pagp-flap, pppoe-ia-rate-limit, security-violation shutdown vlan, sfp-config-mismatch, small-frame]
  flap_setting_cause:
    dtp_flap_max_flaps: errdisable flap-setting cause dtp-flap | max-flaps {.} time {dtp_flap_time}
    link_flap_max_flaps: errdisable flap-setting cause link-flap | max-flaps {.} time {link_flap_time}
    pagp_flap_max_flaps: errdisable flap-setting cause pagp-flap | max-flaps {.} time {pagp_flap_time}
  recovery_cause:
    $flags: [errdisable recovery cause, all, udld, bpduguard, security-violation, channel-misconfig, pagp-flap, dtp-flap, link-flap,
             sfp-config-mismatch, gbic-invalid, l2ptguard, psecure-violation, port-mode-failure, dhcp-rate-limit, pppoe-ia-rate-limit, mac-limit,
             vmps, storm-control, inline-power, arp-inspection, link-monitor-failure, oam-remote-failure, loopback, psp, mrp-miscabling,
             loopdetect, mlacp-minlink, small-frame, unicast-flood]
  recovery_interval: errdisable recovery interval | {.}

udld:
  recovery_interval: udld recovery interval | {.}

bfd:
  slow_timers: bfd slow-timers | {.}
  single_hop_templates: &bfd_template
    $mode: bfd-template single-hop {name}
    interval_milliseconds_min_tx: interval | min-tx {.} min-rx {interval_milliseconds_min_rx} [multiplier {interval_milliseconds_multiplier}]
    interval_milliseconds_both: interval | both {.} [multiplier {interval_milliseconds_multiplier}]
    authentication_md5_keychain: authentication | md5 keychain {.}
    authentication_sha_1_keychain: authentication | sha-1 keychain {.}
    authentication_meticulous_md5_keychain: authentication | meticulous-md5 keychain {.}
    authentication_meticulous_sha_1_keychain: authentication | meticulous-sha-1 keychain {.}
    dampening_half_time: dampening | {.} {dampening_unsuppress_time} {dampening_suppress_time} {dampening_max_suppressing_time}
    echo: echo
  multi_hop_templates: {<<: *bfd_template, $mode: "bfd-template multi-hop {name}"}
  ipv4_maps: {template: "bfd map ipv4 [vrf {destination_vrf}] {destination_prefix} [vrf {source_vrf}] {source_prefix} {.}"}
  ipv6_maps: {template: "bfd map ipv6 [vrf {destination_vrf}] {destination_prefix} [vrf {source_vrf}] {source_prefix} {.}"}
