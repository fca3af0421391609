# The device has no node for a prefix list, only entries that share a name.
$list: ipv6/prefix-lists
$shared: true
description: prefix-list-description[name={name}]/description
seqs:
  $list: prefixes[name={^name}][no={seq}]
  $atomic: true
  action: action
  prefix: ip
  greater_equal: ge
  less_equal: le
