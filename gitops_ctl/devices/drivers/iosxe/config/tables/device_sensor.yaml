$at: device-sensor
notify_all_changes: notify/all-changes
dhcp_filter_lists:
  $list: filter-list/dhcp/list[name={name}]
  option_name_class_identifier: option/name/class-identifier
  option_name_client_fqdn: option/name/client-fqdn
  option_name_client_identifier: option/name/client-identifier
  option_name_default_ip_ttl: option/name/default-ip-ttl
  option_name_host_name: option/name/host-name
  option_name_parameter_request_list: option/name/parameter-request-list
  option_name_requested_address: option/name/requested-address
lldp_filter_lists:
  $list: filter-list/lldp/list[name={name}]
  tlv_name_port_description: tlv/name/port-description
  tlv_name_port_id: tlv/name/port-id
  tlv_name_system_description: tlv/name/system-description
  tlv_name_system_capabilities: tlv/name/system-capabilities
  tlv_name_system_name: tlv/name/system-name
cdp_filter_lists:
  $list: filter-list/cdp/list[name={name}]
  tlv_name_device_name: tlv/name/device-name
  tlv_name_address_type: tlv/name/address-type
  tlv_name_port_id_type: tlv/name/port-id-type
  tlv_name_capabilities_type: tlv/name/capabilities-type
  tlv_name_platform_type: tlv/name/platform-type
filter_spec_cdp_includes: {$items: "filter-spec/cdp/include/list[name={.}]"}
filter_spec_cdp_excludes: {$items: "filter-spec/cdp/exclude/list[name={.}]"}
filter_spec_dhcp_includes: {$items: "filter-spec/dhcp/include/list[name={.}]"}
filter_spec_dhcp_excludes: {$items: "filter-spec/dhcp/exclude/list[name={.}]"}
filter_spec_lldp_includes: {$items: "filter-spec/lldp/include/list[name={.}]"}
filter_spec_lldp_excludes: {$items: "filter-spec/lldp/exclude/list[name={.}]"}
