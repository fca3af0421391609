$at: cdp
holdtime: holdtime
timer: timer
run: run-enable
filter_tlv: filter-tlv-list
tlv_lists:
  $list: tlv-list[name={name}]
  vtp_mgmt_domain: vtp-mgmt-domain
  cos: cos
  duplex: duplex
  trust: trust
  version: version
