flow:
  records:
    $mode: flow record {name}
    description: description | {.}
    match:
      $flags: [match, application name, connection client ipv4 address, connection client ipv6 address, connection server ipv4 address,
               connection server ipv6 address, connection server transport port, datalink mac source address input,
               datalink mac destination address input, datalink source-vlan-id, datalink destination-vlan-id, flow direction,
               flow observation point, interface input, ipv4 destination address, ipv4 protocol, ipv4 source address, ipv4 tos, ipv4 ttl,
               ipv4 version, ipv6 destination address, ipv6 protocol, ipv6 source address, ipv6 version, routing vrf input,
               transport destination-port, transport source-port, vxlan vnid, vxlan vtep input, vxlan vtep output]
      datalink_vlan: match datalink vlan {.}
    collect:
      $flags: [collect, connection initiator, connection new-connections, connection server counter bytes network long,
               connection server counter packets long, counter bytes long, counter packets long, datalink mac source address input,
               flow direction, interface output, timestamp absolute first, timestamp absolute last, transport tcp flags,
               timestamp sys-uptime first, timestamp sys-uptime last, application name, interface input]
  exporters:
    $mode: flow exporter {name}
    description: description | {.}
    destination_ip: destination | {.} [vrf {destination_ip_vrf}]
    source_loopback: source | Loopback{.}
    source_vlan: source | Vlan{.}
    source_port_channel: source | Port-channel{.}
    source_gigabit_ethernet: source | GigabitEthernet{.}
    source_two_gigabit_ethernet: source | TwoGigabitEthernet{.}
    source_five_gigabit_ethernet: source | FiveGigabitEthernet{.}
    source_ten_gigabit_ethernet: source | TenGigabitEthernet{.}
    source_twenty_five_gigabit_ethernet: source | TwentyFiveGigE{.}
    source_forty_gigabit_ethernet: source | FortyGigabitEthernet{.}
    source_hundred_gigabit_ethernet: source | HundredGigE{.}
    ttl: ttl | {.}
    transport_udp: transport udp | {.}
    export_protocol: export-protocol | {.}
    template_data_timeout: template data timeout | {.}
    option_interface_table_timeout: option interface-table | timeout {.}
    option_vrf_table_timeout: option vrf-table | timeout {.}
    option_sampler_table: option sampler-table
    option_application_table_timeout: option application-table | timeout {.}
    option_application_attributes_timeout: option application-attributes | timeout {.}
  monitors:
    $mode: flow monitor {name}
    description: description | {.}
    exporters: {$line: "exporter {.}", $each: true}
    cache_timeout_inactive: cache timeout inactive | {.}
    cache_timeout_active: cache timeout active | {.}
    record: record | {.}
