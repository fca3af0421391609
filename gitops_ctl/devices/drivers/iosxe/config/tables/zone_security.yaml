zones:
  $list: zone/security[id={name}]
  description: description
  protection: protection
  vpns:
    $list: vpn[id={id}]
