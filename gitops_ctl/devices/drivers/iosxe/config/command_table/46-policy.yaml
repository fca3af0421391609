qos:
  queue_softmax_multiplier: qos queue-softmax-multiplier | {.}

policy:
  class_maps:
    $mode: class-map [type {type}] {subscriber?} [{prematch}] {name}
    description: description | {.}
    match:
      $flags: [match, authorization-status authorized, authorization-status unauthorized, method dot1x, method mab, result-type aaa-timeout,
               result-type success, result-type method dot1x authoritative, result-type method dot1x agent-not-found,
               result-type method dot1x method-timeout, result-type method mab authoritative]
      access_groups:
        - {$line: "match access-group {.}", $each: true, $when: '.~^\d+$'}
        - {$line: "match access-group name {.}", $each: true, $when: '.!~^\d+$'}
      authorizing_method_priority_greater_than: {$line: "match authorizing-method-priority gt {.}", $each: true}
      activated_service_templates: {$command: "match activated-service-template {service_name}"}
      class_maps: {$line: "match class-map {.}", $each: true}
      protocols: {$line: "match protocol {.}", $each: true}
      cos: match cos {.}
      dscp: match dscp {.}
      ip_dscp: match ip dscp {.}
      ip_precedence: match ip precedence {.}
  policy_maps:
    $mode: policy-map [type {type}] {subscriber?} {name}
    description: description | {.}
    classes:
      $mode: class [type {type}] {name}
      action: {$line: "{.} [{parameter_map}] {log?}", $when: .=inspect|pass|drop}
      actions:
        - $when: type=priority
          $command: priority | [level {priority_level}] [percent {priority_percent} [{priority_burst}]] [{priority_kbps} [{priority_burst}]]
        - $when: type=bandwidth
          bandwidth_bits: bandwidth | {.}
          bandwidth_percent: bandwidth | percent {.}
          bandwidth_remaining_percent: {$line: "bandwidth remaining | percent {.}", $when: bandwidth_remaining_option=percent}
          bandwidth_remaining_ratio: {$line: "bandwidth remaining | ratio {.}", $when: bandwidth_remaining_option=ratio}
        - $when: type=shape
          shape_average_bit_rate: shape average | {.} [{shape_average_bits_per_interval_sustained} [{shape_average_bits_per_interval_excess}]]
          shape_average_percent: shape average | percent {.} [{shape_average_burst_size_sustained} {shape_average_ms?ms}]
        - $when: type=police
          police_target_bitrate: >-
            police | {.} [{police_target_bitrate_conform_burst_byte} [{police_target_bitrate_excess_burst_byte}]]
            {police_target_bitrate_conform_transmit?conform-action transmit} {police_target_bitrate_exceed_transmit?exceed-action transmit}
            {police_target_bitrate_exceed_drop?exceed-action drop}
          police_cir: >-
            police | cir {.} [bc {police_bc}] [be {police_be}] [pir {police_pir} [be {police_pir_be}]]
            {police_cir_conform_transmit?conform-action transmit} {police_cir_exceed_drop?exceed-action drop}
          police_rate: police | rate {.} [{police_rate_unit}]
          police_rate_percent: police | rate percent {.}
        - {$when: type=queue-limit, queue_limit: "queue-limit | {.} [{queue_limit_type}]"}
        - {$when: type=queue-buffers, queue_buffers_ratio: "queue-buffers ratio | {.}"}
        - {$when: type=fair-queue, $command: "fair-queue | [{fair_queue_dynamic_queues}]"}
        - {$when: type=set, set_dscp: "set dscp | {.}", set_cos: "set cos | {.}"}
        - {$when: type=service-policy, service_policy: "service-policy {.}"}
    events:
      $mode: event {event_type} [{match_type}]
      classes:
        $mode: "{number} class {class} [{execution_type}]"
        actions:
          $flags: ["{number} ||", authorize, unauthorize, pause reauthentication, resume reauthentication, replace, restrict, protect, notify,
                   clear-session, clear-authenticated-data-hosts-on-port, err-disable]
          authenticate_using_method: >-
            {number} || authenticate using {.} [aaa [authc-list {authenticate_using_authc_list}] [authz-list {authenticate_using_authz_list}]]
            [parameter-map {authenticate_using_parameter_map}] [retries {authenticate_using_retries}] [retry-time {authenticate_using_retry_time}]
            [priority {authenticate_using_priority}] {authenticate_using_both?both}
          terminate_config: "{number} || terminate {.}"
          authentication_restart: "{number} || authentication-restart {.}"
          activate_service_template_config_service_template: >-
            {number} || activate service-template {.} [aaa-list {activate_service_template_config_aaa_list}]
            [precedence {activate_service_template_config_precedence}] {activate_service_template_config_replace_all?replace-all}
          activate_interface_template: "{number} || activate interface-template {.}"
          activate_policy_type_control_subscriber: "{number} || activate policy type control subscriber {.}"
          deactivate_service_template: "{number} || deactivate service-template {.}"
          deactivate_interface_template: "{number} || deactivate interface-template {.}"
          deactivate_policy_type_control_subscriber: "{number} || deactivate policy type control subscriber {.}"
          set_domain: "{number} || set-domain {.}"
          set_timer_name: "{number} || set-timer {.} {set_timer_value}"
          map_attribute_to_service_table: "{number} || map attribute-to-service table {.}"
