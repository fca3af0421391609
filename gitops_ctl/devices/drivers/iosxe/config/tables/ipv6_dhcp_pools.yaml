$list: ipv6/dhcp/pool[name={name}]
vrf: vrf
address_prefixes:
  $list: address/prefix[ipv6-address={address}]
  valid_lifetime: lifetime/valid-lifetime
  preferred_lifetime: lifetime/preferred-lifetime
prefix_delegation_pool_name: prefix-delegation/pool/pool-name
prefix_delegation_pool_valid_lifetime: prefix-delegation/pool/lifetime/valid-lifetime
prefix_delegation_pool_preferred_lifetime: prefix-delegation/pool/lifetime/preferred-lifetime
prefix_delegation_prefixes:
  $list: prefix-delegation/pd-prefix[ipv6-prefix={prefix}]
  hex_string: Hex-string
  iaid: iaid
  valid_lifetime: lifetime/valid-lifetime
  preferred_lifetime: lifetime/preferred-lifetime
dns_servers: {$items: dns-server}
domain_names: {$items: domain-names}
bootfile_url: bootfile-url
sntp_addresses: {$items: sntp/address}
link_addresses:
  $list: link-address[address={address}]
option_include_all: option/include-all
vendor_specifics:
  $list: vendor-specific[value={enterprise_id}]
  suboptions:
    $list: suboption[number={number}]
    address: address
    ascii: ascii
    hex: hex
import_dns_server: import/dns-server
import_domain_name: import/domain-name
information_refresh_days: information/refresh/refresh-value/days
information_refresh_hours: information/refresh/refresh-value/hours
information_refresh_minutes: information/refresh/refresh-value/minutes
information_refresh_infinite: information/refresh/infinite
