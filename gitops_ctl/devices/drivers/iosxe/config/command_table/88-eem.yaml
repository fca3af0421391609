eem:
  environment_variables: {value: "event manager environment {name} | {.}"}
  session_cli_username: event manager session cli username | "{.}" [privilege {session_cli_username_privilege}]
  history_size_events: event manager history size events | {.}
  history_size_traps: event manager history size traps | {.}
  directory_user_policy: event manager directory user policy | "{.}"
  detector_routing_bootup_delay: event manager detector routing bootup-delay | {.}
  applets:
    $mode: event manager applet {name} [authorization {authorization}] [class {class}]
    description: description | {.}
    event:
      cli: {pattern: 'event cli | pattern "{.}" [sync {sync}] [skip {skip}]'}
      none: event none | [sync {none_sync}] [maxrun {none_maxrun}]
      syslog: {pattern: 'event syslog | [occurs {occurs}] pattern "{.}" [period {period}] [maxrun {maxrun}] [ratelimit {ratelimit}]'}
      timer_cron: {cron_entry: 'event timer | cron [name {name}] cron-entry "{.}" [maxrun {maxrun}] [ratelimit {ratelimit}]'}
      timer_watchdog: {time: "event timer | watchdog [name {name}] time {.} [maxrun {maxrun}] [ratelimit {ratelimit}]"}
    actions:
      cli_command: action {sequence} | cli command "{.}"
      syslog_msg: action {sequence} | syslog [priority {syslog_priority}] msg "{.}" [facility "{syslog_facility}"]
      wait: action {sequence} | wait {.}
      continue_statement: action {sequence} | continue
      else_statement: action {sequence} | else
      end_statement: action {sequence} | end
      exit_statement: action {sequence} | exit
      string_trim: action {sequence} | string trim "{.}"
      string_first: {string: 'action {^sequence} | string first "{.}" "{substring}"'}
      foreach: {loop_variable: 'action {^sequence} | foreach {.} "{list_variable}" ["{delimiter}"]'}
      if_statement: {operand1: 'action {^sequence} | if {.} {operator} "{operand2}"'}
      regexp: {pattern: 'action {^sequence} | regexp "{.}" "{input}" [{match_variable} [{submatch1} [{submatch2} [{submatch3}]]]]'}
      set: {variable_name: 'action {^sequence} | set {.} "{variable_value}"'}
