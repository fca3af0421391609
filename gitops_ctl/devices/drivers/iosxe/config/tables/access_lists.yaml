$blocks:
  - &rule
    $list: access-list-seq-rule[sequence={sequence}]
    $atomic: true
    remark: remark
    action: ace-rule/action
    protocol: ace-rule/protocol
    tcp_flags: {$items: "ace-rule/{.:ack|fin|psh|rst|syn|urg}"}
    ack: ace-rule/ack
    fin: ace-rule/fin
    psh: ace-rule/psh
    rst: ace-rule/rst
    syn: ace-rule/syn
    urg: ace-rule/urg
    established: ace-rule/established
    dscp: ace-rule/dscp
    fragments: ace-rule/fragments
    log: ace-rule/log
    log_input: ace-rule/log-input
  - &ipv4_rule
    <<: *rule
    precedence: ace-rule/precedence
    tos: ace-rule/tos
  - &source_ports
    port: src-{port_type:equal=eq|greater_than=gt|lesser_than=lt|not_equal=neq}
    additional_equal_ports: {$items: "src-eq-port{#:1=2|2=3|3=4|4=5|5=6|6=7|7=8|8=9|9=10}"}
    +additional_not_equal_ports: {$items: "src-neq-port{#:1=2|2=3|3=4|4=5|5=6|6=7|7=8|8=9|9=10}"}
    port_range_from: {$to: src-range1, $when: port_type=range}
    port_range_to: {$to: src-range2, $when: port_type=range}
  - &destination_ports
    port: dst-{port_type:equal=eq|greater_than=gt|lesser_than=lt|not_equal=neq}
    additional_equal_ports: {$items: "dst-eq-port{#:1=2|2=3|3=4|4=5|5=6|6=7|7=8|8=9|9=10}"}
    +additional_not_equal_ports: {$items: "dst-neq-port{#:1=2|2=3|3=4|4=5|5=6|6=7|7=8|8=9|9=10}"}
    port_range_from: {$to: dst-range1, $when: port_type=range}
    port_range_to: {$to: dst-range2, $when: port_type=range}

standard:
  $list: ip/access-list/standard[name={name}]
  entries:
    $list: access-list-seq-rule[sequence={sequence}]
    $atomic: true
    remark: remark
    prefix: "{action:permit|deny}/std-ace/ipv4-address-prefix"
    prefix_mask: "{action:permit|deny}/std-ace/mask"
    any: "{action:permit|deny}/std-ace/any"
    host: "{action:permit|deny}/std-ace/host-address"
    log: "{action:permit|deny}/std-ace/log"
extended:
  $list: ip/access-list/extended[name={name}]
  entries:
    <<: *ipv4_rule
    service_object_group: ace-rule/object-group-str
    icmp_message_type:
      - {$to: ace-rule/msg-type, $when: '.~^\d+$'}
      - {$to: ace-rule/named-msg-type, $when: '.!~^\d+$'}
    icmp_message_code: {$to: ace-rule/msg-code, $when: 'icmp_message_type~^\d+$'}
    source:
      $at: ace-rule
      prefix: ipv4-address
      prefix_mask: mask
      any: any
      host: host-address
      object_group: object-group
      fqdn_group: src-fqdn-group
      +geo_group: src-geo-group
      <<: *source_ports
    destination:
      $at: ace-rule
      prefix: dest-ipv4-address
      prefix_mask: dest-mask
      any: dst-any
      host: dst-host-address
      object_group: dst-object-group
      fqdn_group: dst-fqdn-group
      +geo_group: dst-geo-group
      <<: *destination_ports
    +remarks: {$items: remarks}
    +option: ace-rule/option
    +time_range: ace-rule/time-range
    +ttl: ace-rule/ttl/{ttl_type:equal=eq|greater_than=gt|lesser_than=lt|not_equal=neq}
    +ttl_type: {}
    +ttl_range_from: {$to: ace-rule/ttl/range/value1, $when: ttl_type=range}
    +ttl_range_to: {$to: ace-rule/ttl/range/value2, $when: ttl_type=range}
    +match_all: &match_all
      $items: ace-rule/match-all/{.:+ack=plusack|+fin=plusfin|+psh=pluspsh|+rst=plusrst|+syn=plussyn|+urg=plusurg|-ack=minusack|-fin=minusfin|-psh=minuspsh|-rst=minusrst|-syn=minussyn|-urg=minusurg}
    +match_any: &match_any
      $items: ace-rule/match-any/{.:+ack=plusack|+fin=plusfin|+psh=pluspsh|+rst=plusrst|+syn=plussyn|+urg=plusurg|-ack=minusack|-fin=minusfin|-psh=minuspsh|-rst=minusrst|-syn=minussyn|-urg=minusurg}
    +reflect: ace-rule/reflect
    +evaluate: evaluate
+ipv6:
  $list: ipv6/access-list/named-acl[name={name}]
  entries:
    <<: *rule
    service_object_group: {$to: ace-rule/object-group, $when: protocol=object-group}
    icmp_message_type:
      - {$to: ace-rule/msg-type-case, $when: '.~^\d+$'}
      - {$to: ace-rule/named-msg-type, $when: '.!~^\d+$'}
    icmp_message_code: {$to: ace-rule/msg-code, $when: 'icmp_message_type~^\d+$'}
    source:
      $at: ace-rule
      any: any
      host: source-host
      prefix: source-prefix
      address: source-address
      wildcard_bits: source-wildcard-bits
      object_group: source-object-group
      fqdn_group: source-fqdn-group
      geo_group: source-geo-group
      <<: *source_ports
    destination:
      $at: ace-rule
      any: destination-any
      host: destination-host
      prefix: destination-prefix
      address: destination-address
      wildcard_bits: destination-wildcard-bits
      object_group: destination-object-group
      fqdn_group: destination-fqdn-group
      geo_group: destination-geo-group
      <<: *destination_ports
    auth: ace-rule/auth
    dest_option: ace-rule/dest-option
    flow_label: ace-rule/flow-label
    hbh: ace-rule/hbh
    mobility: ace-rule/mobility
    mobility_type: ace-rule/mobility-type
    routing: ace-rule/routing
    routing_type: ace-rule/routing-type
    time_range: ace-rule/time-range
role_based:
  $list: ip/access-list/role-based[name={name}]
  entries:
    <<: *ipv4_rule
    option: ace-rule/option
    time_range: ace-rule/time-range
    match_all: *match_all
    match_any: *match_any
as_path:
  $list: ip/as-path/access-list[name={number}]
  entries:
    $list: extended-grouping/extended_grouping[action={action}][string={regex}]
