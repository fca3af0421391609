$at: service
pad: pad-conf/pad
password_encryption: password-encryption
password_recovery: {$to: password-recovery, $permanent: always}  # `no service password-recovery` locks the console
dhcp: dhcp
dhcp_config: dhcp-config
tcp_keepalives_in: tcp-keepalives-in
tcp_keepalives_out: tcp-keepalives-out
compress_config: compress-config
sequence_numbers: sequence-numbers
call_home: call-home
timestamps:
  $at: timestamps
  enable: .
  debug: debug-config
  debug_datetime: debug-config/datetime
  debug_datetime_msec: debug-config/datetime/msec
  debug_datetime_localtime: debug-config/datetime/localtime
  debug_datetime_show_timezone: debug-config/datetime/show-timezone
  debug_datetime_year: debug-config/datetime/year
  debug_uptime: debug-config/uptime
  log: log-config
  log_datetime: log-config/datetime
  log_datetime_msec: log-config/datetime/msec
  log_datetime_localtime: log-config/datetime/localtime
  log_datetime_show_timezone: log-config/datetime/show-timezone
  log_datetime_year: log-config/datetime/year
  log_uptime: log-config/uptime
