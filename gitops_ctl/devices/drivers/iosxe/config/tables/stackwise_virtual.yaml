$at: stackwise-virtual
domain: domain/domain
dual_active_detection_pagp: dual-active/detection/pagp
dual_active_detection_pagp_trust_channel_group: dual-active/detection/pagp/trust/channel-group/channel-group-number
interfaces:
  $list: /interface/{type:@ethernet}[name={id}]
  $permanent: true
  link: stackwise-virtual/link
  dual_active_detection: stackwise-virtual/dual-active-detection
