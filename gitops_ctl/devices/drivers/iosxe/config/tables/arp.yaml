$at: ip/arp
incomplete_entries: incomplete/entries
proxy_disable: proxy/disable
entry_learn: entry/learn
inspection_filters:
  $list: inspection/filter[arpacl={name}]
  # Upstream writes one text such as "10,20-29" to the deprecated list `vlan`. Its successor has an entry per VLAN.
  vlans:
    - $when: static=true
      $list: .
      $shared: true
      ids: {$items: "vlan-new[vlan-range={.}]/static", $value: true}
      ranges: {$items: "vlan-new[vlan-range={.}]/static", $value: true, $convert: vlan_ranges}
    - $when: static!=true
      $list: .
      $shared: true
      ids: {$items: "vlan-new[vlan-range={.}]"}
      ranges: {$items: "vlan-new[vlan-range={.}]", $convert: vlan_ranges}
inspection_validate_src_mac: inspection/validate/src-mac
inspection_validate_dst_mac: inspection/validate/dst-mac
inspection_validate_ip: inspection/validate/ip
inspection_validate_allow_zeros: inspection/validate/allow/zeros
inspection_log_buffer_entries: inspection/log-buffer/entries
inspection_log_buffer_logs_entries: inspection/log-buffer/logs/entries
inspection_log_buffer_logs_interval: inspection/log-buffer/logs/interval
inspection_vlan: inspection/vlan
