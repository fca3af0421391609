$list: object-group/service[name={name}]
description: description
group_objects: {$items: "group-objects[service-group={.}]"}
protocol_numbers: {$items: protocal-number}
ahp: ahp
eigrp: eigrp
esp: esp
gre: gre
icmp: icmp
igmp: igmp
ip: ip
ipinip: ipinip
nos: nos
ospf: ospf
pcp: pcp
pim: pim
tcp_protocol: tcp
udp_protocol: udp
icmp_port_number: icmp-conf/icmp/port-number
icmp_alternate_address: icmp-conf/icmp/alternate-address
icmp_conversion_error: icmp-conf/icmp/conversion-error
icmp_echo: icmp-conf/icmp/echo
icmp_echo_reply: icmp-conf/icmp/echo-reply
icmp_information_reply: icmp-conf/icmp/information-reply
icmp_information_request: icmp-conf/icmp/information-request
icmp_mask_reply: icmp-conf/icmp/mask-reply
icmp_mask_request: icmp-conf/icmp/mask-request
icmp_mobile_redirect: icmp-conf/icmp/mobile-redirect
icmp_parameter_problem: icmp-conf/icmp/parameter-problem
icmp_redirect: icmp-conf/icmp/redirect
icmp_router_advertisement: icmp-conf/icmp/router-advertisement
icmp_router_solicitation: icmp-conf/icmp/router-solicitation
icmp_source_quench: icmp-conf/icmp/source-quench
icmp_time_exceeded: icmp-conf/icmp/time-exceeded
icmp_timestamp_reply: icmp-conf/icmp/timestamp-reply
icmp_timestamp_request: icmp-conf/icmp/timestamp-request
icmp_traceroute: icmp-conf/icmp/traceroute
icmp_unreachable: icmp-conf/icmp/unreachable
tcp_dst_ports:
  $list: tcp-conf/tcp/tcp-port-list-op[operator={operator}][tcp-port={port}]
tcp_dst_port_list: {$items: "tcp-conf/tcp/tcp-port-list-no-op[tcp-port={.}]"}
tcp_dst_port_ranges:
  $list: tcp-conf/tcp/tcp-range-port-list/range[tcp-min-port={min_port}][tcp-max-port={max_port}]
tcp_src_ports:
  $list: tcp-conf/tcp/tcp-src-port-list-op/source[operator={operator}][tcp-port={port}]
tcp_src_port_list: {$items: "tcp-conf/tcp/tcp-src-port-list-no-op/source[tcp-port={.}]"}
tcp_src_port_ranges:
  $list: tcp-conf/tcp/tcp-src-range-port-list/source/range[tcp-min-port={min_port}][tcp-max-port={max_port}]
tcp_src_dst_ports_op:
  $list: tcp-conf/tcp/tcp-src-dst-port-list-op/source[src-operator={src_operator}][tcp-src-port={src_port}][dst-operator={dst_operator}][tcp-dst-port={dst_port}]
tcp_src_dst_port_list:
  $list: tcp-conf/tcp/tcp-src-dst-port-list-no-op/source[tcp-src-port={src_port}][tcp-dst-port={dst_port}]
tcp_src_dst_ports_src_op:
  $list: tcp-conf/tcp/tcp-src-dst-port-list-src-op/source[src-operator={src_operator}][tcp-src-port={src_port}][tcp-dst-port={dst_port}]
tcp_src_dst_ports_dst_op:
  $list: tcp-conf/tcp/tcp-src-dst-port-list-dst-op/source[tcp-src-port={src_port}][dst-operator={dst_operator}][tcp-dst-port={dst_port}]
tcp_src_range_dst_ports_op:
  $list: tcp-conf/tcp/tcp-src-range-dst-port-list-op/source[tcp-src-min-port={src_min_port}][tcp-src-max-port={src_max_port}][operator={operator}][tcp-dst-port={dst_port}]
tcp_src_range_dst_port_list:
  $list: tcp-conf/tcp/tcp-src-range-dst-port-list-no-op/source[tcp-src-min-port={src_min_port}][tcp-src-max-port={src_max_port}][tcp-dst-port={dst_port}]
tcp_src_dst_range_ports_op:
  $list: tcp-conf/tcp/tcp-src-dst-range-port-list-op/source[operator={operator}][tcp-src-port={src_port}][tcp-dst-min-port={dst_min_port}][tcp-dst-max-port={dst_max_port}]
tcp_src_dst_range_port_list:
  $list: tcp-conf/tcp/tcp-src-dst-range-port-list-no-op/source[tcp-src-port={src_port}][tcp-dst-min-port={dst_min_port}][tcp-dst-max-port={dst_max_port}]
tcp_src_range_dst_range_port_list:
  $list: tcp-conf/tcp/tcp-src-range-dst-range-port-list/source[tcp-src-min-port={src_min_port}][tcp-src-max-port={src_max_port}][tcp-dst-min-port={dst_min_port}][tcp-dst-max-port={dst_max_port}]
udp_dst_ports:
  $list: udp-conf/udp/udp-port-list-op[operator={operator}][udp-port={port}]
udp_dst_port_list: {$items: "udp-conf/udp/udp-port-list-no-op[udp-port={.}]"}
udp_dst_port_ranges:
  $list: udp-conf/udp/udp-range-port-list/range[udp-min-port={min_port}][udp-max-port={max_port}]
udp_src_ports:
  $list: udp-conf/udp/udp-src-port-list-op/source[operator={operator}][udp-port={port}]
udp_src_port_list: {$items: "udp-conf/udp/udp-src-port-list-no-op/source[udp-port={.}]"}
udp_src_port_ranges:
  $list: udp-conf/udp/udp-src-range-port-list/source/range[udp-min-port={min_port}][udp-max-port={max_port}]
udp_src_dst_ports_op:
  $list: udp-conf/udp/udp-src-dst-port-list-op/source[src-operator={src_operator}][udp-src-port={src_port}][dst-operator={dst_operator}][udp-dst-port={dst_port}]
udp_src_dst_port_list:
  $list: udp-conf/udp/udp-src-dst-port-list-no-op/source[udp-src-port={src_port}][udp-dst-port={dst_port}]
udp_src_dst_ports_src_op:
  $list: udp-conf/udp/udp-src-dst-port-list-src-op/source[src-operator={src_operator}][udp-src-port={src_port}][udp-dst-port={dst_port}]
udp_src_dst_ports_dst_op:
  $list: udp-conf/udp/udp-src-dst-port-list-dst-op/source[udp-src-port={src_port}][dst-operator={dst_operator}][udp-dst-port={dst_port}]
udp_src_range_dst_ports_op:
  $list: udp-conf/udp/udp-src-range-dst-port-list-op/source[udp-src-min-port={src_min_port}][udp-src-max-port={src_max_port}][operator={operator}][udp-dst-port={dst_port}]
udp_src_range_dst_port_list:
  $list: udp-conf/udp/udp-src-range-dst-port-list-no-op/source[udp-src-min-port={src_min_port}][udp-src-max-port={src_max_port}][udp-dst-port={dst_port}]
udp_src_dst_range_ports_op:
  $list: udp-conf/udp/udp-src-dst-range-port-list-op/source[operator={operator}][udp-src-port={src_port}][udp-dst-min-port={dst_min_port}][udp-dst-max-port={dst_max_port}]
udp_src_dst_range_port_list:
  $list: udp-conf/udp/udp-src-dst-range-port-list-no-op/source[udp-src-port={src_port}][udp-dst-min-port={dst_min_port}][udp-dst-max-port={dst_max_port}]
udp_src_range_dst_range_port_list:
  $list: udp-conf/udp/udp-src-range-dst-range-port-list/source[udp-src-min-port={src_min_port}][udp-src-max-port={src_max_port}][udp-dst-min-port={dst_min_port}][udp-dst-max-port={dst_max_port}]
tcp_udp_dst_ports:
  $list: tcp-udp/tcp-udp-port-list-op[operator={operator}][tcp-udp-port={port}]
tcp_udp_dst_port_list: {$items: "tcp-udp/tcp-udp-port-list-no-op[tcp-udp-port={.}]"}
tcp_udp_dst_port_ranges:
  $list: tcp-udp/tcp-udp-range-port-list/range[tcp-udp-min-port={min_port}][tcp-udp-max-port={max_port}]
tcp_udp_src_ports:
  $list: tcp-udp/tcp-udp-src-port-list-op/source[operator={operator}][tcp-udp-port={port}]
tcp_udp_src_port_list: {$items: "tcp-udp/tcp-udp-src-port-list-no-op/source[tcp-udp-port={.}]"}
tcp_udp_src_port_ranges:
  $list: tcp-udp/tcp-udp-src-range-port-list/source/range[tcp-udp-min-port={min_port}][tcp-udp-max-port={max_port}]
tcp_udp_src_dst_ports_op:
  $list: tcp-udp/tcp-udp-src-dst-port-list-op/source[src-operator={src_operator}][tcp-udp-src-port={src_port}][dst-operator={dst_operator}][tcp-udp-dst-port={dst_port}]
tcp_udp_src_dst_port_list:
  $list: tcp-udp/tcp-udp-src-dst-port-list-no-op/source[tcp-udp-src-port={src_port}][tcp-udp-dst-port={dst_port}]
tcp_udp_src_dst_ports_src_op:
  $list: tcp-udp/tcp-udp-src-dst-port-list-src-op/source[src-operator={src_operator}][tcp-udp-src-port={src_port}][tcp-udp-dst-port={dst_port}]
tcp_udp_src_dst_ports_dst_op:
  $list: tcp-udp/tcp-udp-src-dst-port-list-dst-op/source[tcp-udp-src-port={src_port}][dst-operator={dst_operator}][tcp-udp-dst-port={dst_port}]
tcp_udp_src_range_dst_ports_op:
  $list: tcp-udp/tcp-udp-src-range-dst-port-list-op/source[tcp-udp-src-min-port={src_min_port}][tcp-udp-src-max-port={src_max_port}][operator={operator}][tcp-udp-dst-port={dst_port}]
tcp_udp_src_range_dst_port_list:
  $list: tcp-udp/tcp-udp-src-range-dst-port-list-no-op/source[tcp-udp-src-min-port={src_min_port}][tcp-udp-src-max-port={src_max_port}][tcp-udp-dst-port={dst_port}]
tcp_udp_src_dst_range_ports_op:
  $list: tcp-udp/tcp-udp-src-dst-range-port-list-op/source[operator={operator}][tcp-udp-src-port={src_port}][tcp-udp-dst-min-port={dst_min_port}][tcp-udp-dst-max-port={dst_max_port}]
tcp_udp_src_dst_range_port_list:
  $list: tcp-udp/tcp-udp-src-dst-range-port-list-no-op/source[tcp-udp-src-port={src_port}][tcp-udp-dst-min-port={dst_min_port}][tcp-udp-dst-max-port={dst_max_port}]
tcp_udp_src_range_dst_range_port_list:
  $list: tcp-udp/tcp-udp-src-range-dst-range-port-list/source[tcp-udp-src-min-port={src_min_port}][tcp-udp-src-max-port={src_max_port}][tcp-udp-dst-min-port={dst_min_port}][tcp-udp-dst-max-port={dst_max_port}]
