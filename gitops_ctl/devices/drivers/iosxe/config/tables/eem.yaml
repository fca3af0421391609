$at: event/manager
session_cli_username: session/cli/username/username_in_word_set
session_cli_username_privilege: session/cli/username/privilege_set
history_size_events: history/size/events
history_size_traps: history/size/traps
directory_user_policy: directory/user/policy
detector_routing_bootup_delay: detector/routing/bootup-delay
detector_rpc_max_sessions: detector/rpc/max-sessions  # module 0.1.0 only
scheduler_applet_thread_class:
  $at: scheduler/applet/thread/class
  classes: {$items: "{.:default}"}
  number: number
environment_variables:
  $list: environment[name={name}]
  value: value
applets:
  $list: applet[name={name}]
  authorization: authorization
  class: class
  description: description
  event:
    $at: event
    cli:
      $at: cli
      pattern: pattern
      skip: skip
      sync: sync
    +none: none-choice
    +none_maxrun: {$first: [none-choice/maxrun-set, none-choice/maxrun]}
    +none_sync: none-choice/sync
    syslog:
      $at: syslog-choice
      pattern: pattern
      occurs: occurs
      period: {$first: [period-set, period]}
      maxrun: {$first: [maxrun-set, maxrun]}
      ratelimit: {$first: [ratelimit-set, ratelimit]}
    timer_cron:
      $at: timer-choice/cron
      cron_entry: cron-entry
      name: name
      maxrun: maxrun-set
      ratelimit: ratelimit-set
    timer_watchdog:
      $at: timer-choice/watchdog
      time: {$first: [time-set, time]}
      name: name
      maxrun: maxrun-set
      ratelimit: ratelimit-set
  actions:
    $first:
      - $list: action-config/action[name={sequence}]
      - $list: action[name={sequence}]
    cli_command: cli-choice/command
    wait: wait
    +syslog_msg: syslog-option/msg
    +syslog_priority: syslog-option/priority
    +syslog_facility: syslog-option/facility
    # Upstream takes any value here; true and an empty mapping both write the statement.
    continue_statement: [continue, {$also: continue}]
    else_statement: [else, {$also: else}]
    end_statement: [end, {$also: end}]
    exit_statement: [exit, {$also: exit}]
    string_trim: string/trim
    string_first:
      $at: string/first
      string: string-op-1
      substring: string-op-2
    foreach:
      $at: foreach
      loop_variable: loopvar
      list_variable: iterator
      delimiter: delimiter
    if_statement:
      $at: if
      operand1: string-op-1
      operator: keyword
      operand2: string-op-2
    regexp:
      $at: regexp-option
      pattern: string-pattern
      input: string-input
      match_variable: string-match
      submatch1: string-submatch1
      submatch2: string-submatch2
      submatch3: string-submatch3
    set:
      $at: set
      variable_name: varname
      variable_value: value
