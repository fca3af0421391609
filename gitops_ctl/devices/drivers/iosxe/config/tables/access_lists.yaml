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
    precedence: ace-rule/precedence
    tos: ace-rule/tos
    log: ace-rule/log
    log_input: ace-rule/log-input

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
    <<: *rule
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
      port: src-{port_type:equal=eq|greater_than=gt|lesser_than=lt}
      additional_equal_ports: {$items: "src-eq-port{#:1=2|2=3|3=4|4=5|5=6|6=7|7=8|8=9|9=10}"}
      port_range_from: {$to: src-range1, $when: port_type=range}
      port_range_to: {$to: src-range2, $when: port_type=range}
    destination:
      $at: ace-rule
      prefix: dest-ipv4-address
      prefix_mask: dest-mask
      any: dst-any
      host: dst-host-address
      object_group: dst-object-group
      fqdn_group: dst-fqdn-group
      port: dst-{port_type:equal=eq|greater_than=gt|lesser_than=lt}
      additional_equal_ports: {$items: "dst-eq-port{#:1=2|2=3|3=4|4=5|5=6|6=7|7=8|8=9|9=10}"}
      port_range_from: {$to: dst-range1, $when: port_type=range}
      port_range_to: {$to: dst-range2, $when: port_type=range}
role_based:
  $list: ip/access-list/role-based[name={name}]
  entries:
    <<: *rule
    option: ace-rule/option
    time_range: ace-rule/time-range
    match_all:
      $items: ace-rule/match-all/{.:+ack=plusack|+fin=plusfin|+psh=pluspsh|+rst=plusrst|+syn=plussyn|+urg=plusurg|-ack=minusack|-fin=minusfin|-psh=minuspsh|-rst=minusrst|-syn=minussyn|-urg=minusurg}
    match_any:
      $items: ace-rule/match-any/{.:+ack=plusack|+fin=plusfin|+psh=pluspsh|+rst=plusrst|+syn=plussyn|+urg=plusurg|-ack=minusack|-fin=minusfin|-psh=minuspsh|-rst=minusrst|-syn=minussyn|-urg=minusurg}
as_path:
  $list: ip/as-path/access-list[name={number}]
  entries:
    $list: extended-grouping/extended_grouping[action={action}][string={regex}]
