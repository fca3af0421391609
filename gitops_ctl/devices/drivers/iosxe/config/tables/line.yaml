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
    +accounting_commands:
      $list: accounting/commands[enable-level={level}]
      list_name: acc-name
    +accounting_exec: accounting/exec/accounting-name
    +authorization_commands:
      $first:
        - {$list: "authorization/commands-v2[enable-level={level}]", list_name: auth-name}
        - {$list: "authorization/commands[enable-level={level}][auth-name={list_name}]"}
    +history_size: history/size
    +activation_character: activation-character
    +length: length
    +width: width
    +session_timeout_output: session-timeout/output
  serial_line: &serial_line
    <<: *line
    +authorization_exec: authorization/exec/authorization-name
    +exec: {$first: [exec-enable/exec, no-exec/exec]}
    +exec_prompt_timestamp: {$first: [exec-options/exec/prompt/timestamp, exec/prompt/timestamp]}
    +speed: speed
    +transport_preferred_protocol: transport/preferred/protocol

$at: line
consoles:
  $list: console[first={number}]
  <<: *serial_line
  number: {$default: "0"}
  login_authentication: login/authentication
  login_local: login/local
  privilege_level: privilege/level/number
  session_timeout: session-timeout/session-timeout-value
  stopbits: stopbits
vtys:
  $list: vty[first={number_from}]
  <<: *line
  # Removing `last` would shrink the range of lines. It cannot be 0, so `line vty 0` has none.
  number_from: {$to: last, $when: "!number_to && .!=0", $permanent: always}
  number_to: {$to: last, $permanent: always}
  access_classes:
    $list: access-class/acccess-list[direction={direction}]
    access_list: access-list
    vrf_also: vrf-also
    +vrf: vrfname
  +ipv6_access_classes:
    $list: ipv6/access-class/access-class[access-class-name={access_list}]
    $atomic: true
    direction: enumeration-in-out
    vrf: vrfname
  authorization_exec: authorization/exec/authorization-name
  authorization_exec_default: authorization/exec/default
  login_authentication: login/authentication
  transport_preferred_protocol: transport/preferred/protocol
  transport_input_all: transport/input/all
  transport_input_none: transport/input/none
  transport_input: {$items: transport/input/input}
  session_timeout: session-timeout/session-timeout-value
  +exec: no-exec/exec
  +exec_prompt_timestamp: exec/prompt/timestamp
  +login_local: login/local
  +privilege_level: privilege/level/number
  +rotary: rotary
  +stopbits: stopbits
auxes:
  $list: aux[first={number}]
  <<: *serial_line
  stopbits: stopbits
  +login_authentication: login/authentication
  +login_local: login/local
  +privilege_level: privilege/level/number
  +session_timeout: session-timeout/session-timeout-value
  +transport_input_all: transport/input/all
  +transport_input_none: transport/input/none
  +transport_input: {$items: transport/input/input}
