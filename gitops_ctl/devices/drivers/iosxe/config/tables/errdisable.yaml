$at: errdisable
recovery_interval: recovery/interval
detect_cause:
  $at: detect
  all: {$first: [cause/all, cause-config/all]}
  arp_inspection: {$first: [cause/arp-inspection, cause-config/arp-inspection]}
  bpduguard: cause/bpduguard
  dhcp_rate_limit: {$first: [cause/dhcp-rate-limit, cause-config/dhcp-rate-limit]}
  dtp_flap: {$first: [cause/dtp-flap, cause-config/dtp-flap]}
  gbic_invalid: {$first: [cause/gbic-invalid, cause-config/gbic-invalid]}
  inline_power: {$first: [cause/inline-power, cause-config/inline-power]}
  l2ptguard: {$first: [cause/l2ptguard, cause-config/l2ptguard]}
  link_flap: {$first: [cause/link-flap, cause-config/link-flap]}
  loopback: {$first: [cause/loopback, cause-config/loopback]}
  loopdetect: {$first: [cause/loopdetect, cause-config/loopdetect]}
  mlacp_minlink: {$first: [cause/mlacp-minlink, cause-config/mlacp-minlink]}
  pagp_flap: {$first: [cause/pagp-flap, cause-config/pagp-flap]}
  pppoe_ia_rate_limit: {$first: [cause/pppoe-ia-rate-limit, cause-config/pppoe-ia-rate-limit]}
  security_violation_shutdown_vlan: {$first: [cause/security-violation/shutdown/vlan, cause-config/security-violation/shutdown/vlan]}
  sfp_config_mismatch: {$first: [cause/sfp-config-mismatch, cause-config/sfp-config-mismatch]}
  small_frame: {$first: [cause/small-frame, cause-config/small-frame]}
flap_setting_cause:
  $at: flap-setting/cause
  dtp_flap_max_flaps: dtp-flap/max-flaps
  dtp_flap_time: dtp-flap/time
  link_flap_max_flaps: link-flap/max-flaps
  link_flap_time: link-flap/time
  pagp_flap_max_flaps: pagp-flap/max-flaps
  pagp_flap_time: pagp-flap/time
recovery_cause:
  $at: recovery/cause
  all: all
  arp_inspection: arp-inspection
  bpduguard: bpduguard
  channel_misconfig: channel-misconfig
  dhcp_rate_limit: dhcp-rate-limit
  dtp_flap: dtp-flap
  gbic_invalid: gbic-invalid
  inline_power: inline-power
  l2ptguard: l2ptguard
  link_flap: link-flap
  link_monitor_failure: link-monitor-failure
  loopback: loopback
  mac_limit: mac-limit
  mlacp_minlink: mlacp-minlink
  mrp_miscabling: mrp-miscabling
  oam_remote_failure: oam-remote-failure
  pagp_flap: pagp-flap
  port_mode_failure: port-mode-failure
  pppoe_ia_rate_limit: pppoe-ia-rate-limit
  psp: psp
  psecure_violation: psecure-violation
  security_violation: security-violation
  sfp_config_mismatch: sfp-config-mismatch
  small_frame: small-frame
  storm_control: storm-control
  udld: udld
  unicast_flood: unicast-flood
  vmps: vmps
  loopdetect: loopdetect
