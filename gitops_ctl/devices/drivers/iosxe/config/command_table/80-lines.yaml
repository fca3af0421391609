banner:
  exec: banner exec | ^C{.}^C
  login: banner login | ^C{.}^C
  motd: banner motd | ^C{.}^C
  prompt_timeout: banner prompt-timeout | ^C{.}^C

line:
  consoles: &line
    $within: line con 0
    session_timeout: session-timeout | {.} {session_timeout_output?output}
    access_classes: {$command: "access-class {access_list} {direction} {vrf_also?} [vrfname {vrf}]"}
    exec_timeout_minutes: ~exec-timeout | {.} [{exec_timeout_seconds}]
    privilege_level: privilege level | {.}
    password: password | [level {password_level}] [{password_type}] {.}
    ipv6_access_classes: {$command: "ipv6 access-class {access_list} {direction} [vrfname {vrf}]"}
    authorization_commands: {$command: "authorization commands {level} | {list_name}"}
    authorization_exec: authorization exec | {.}
    authorization_exec_default: authorization exec | default
    accounting_commands: {$command: "accounting commands {level} | {list_name}"}
    accounting_exec: accounting exec | {.}
    logging_synchronous: logging synchronous
    login_local: login local
    login_authentication: login authentication | {.}
    rotary: rotary | {.}
    exec: ~exec
    exec_prompt_timestamp: exec prompt timestamp
    monitor: monitor
    length: length | {.}
    width: width | {.}
    history_size: history size | {.}
    transport_preferred_protocol: transport preferred | {.}
    transport_input: ~transport input | {.}
    transport_input_all: ~transport input | all
    transport_input_none: ~transport input | none
    transport_output: ~transport output | {.}
    escape_character: escape-character | {.}
    activation_character: activation-character | {.}
    stopbits: stopbits | {.}
    speed: speed | {.}
  auxes: {<<: *line, $within: "line aux {number}"}
  vtys: {<<: *line, $within: "line vty {number_from} [{number_to}]"}
