$blocks:
  line: &line
    $permanent: true
    escape_character: escape-character/char
    exec_timeout_minutes: exec-timeout/minutes
    exec_timeout_seconds: exec-timeout/seconds
    logging_synchronous: logging/synchronous
    monitor: monitor
    password: {$to: password/secret, $secret: true}
    password_level: password/level
    password_type: {$to: password/type, $writeonly: true}
    transport_output:
      - {$items: "transport/output/{.:all|none}"}
      - {$items: transport/output/output, $when: ".!=all|none"}

$at: line
consoles:
  $list: console[first={number}]
  <<: *line
  number: {$default: "0"}
  login_authentication: login/authentication
  login_local: login/local
  privilege_level: privilege/level/number
  session_timeout: session-timeout/session-timeout-value
  stopbits: stopbits
vtys:
  $list: vty[first={number_from}]
  <<: *line
  # Removing `last` would shrink the range of lines.
  number_from: {$to: last, $when: "!number_to", $permanent: always}
  number_to: {$to: last, $permanent: always}
  access_classes:
    $list: access-class/acccess-list[direction={direction}]
    access_list: access-list
    vrf_also: vrf-also
  authorization_exec: authorization/exec/authorization-name
  authorization_exec_default: authorization/exec/default
  login_authentication: login/authentication
  transport_preferred_protocol: transport/preferred/protocol
  transport_input_all: transport/input/all
  transport_input_none: transport/input/none
  transport_input: {$items: transport/input/input}
  session_timeout: session-timeout/session-timeout-value
auxes:
  $list: aux[first={number}]
  <<: *line
  stopbits: stopbits
