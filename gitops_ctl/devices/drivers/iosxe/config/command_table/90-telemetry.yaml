mdt_subscriptions:
  $mode: telemetry ietf subscription {id}
  encoding: encoding | {.}
  filter_xpath: filter xpath | {.}
  source_ip: source-address | {.}
  source_vrf: source-vrf | {.}
  stream: stream | {.}
  update_policy_periodic: update-policy | periodic {.}
  update_policy_on_change: update-policy | {.:*=on-change}
  receivers: {$command: "receiver ip address {ip} {port} || protocol {protocol}"}
