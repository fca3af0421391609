$blocks:
  start_stop_group_config: &start_stop_group_config
    start_stop_broadcast: start-stop/broadcast
    start_stop_group_broadcast: start-stop/group-config/broadcast
    start_stop_group_logger: start-stop/group-config/logger
    start_stop_groups: {$items: "start-stop/group-config/group{#}/group"}
  accounting_methods: &accounting_methods
    none: none
    start_stop_broadcast: start-stop/broadcast
    start_stop_group_logger: start-stop/logger
    start_stop_groups: {$items: "start-stop/group{#}/group"}
    stop_only_broadcast: stop-only/broadcast
    stop_only_group_logger: stop-only/logger
    stop_only_groups: {$items: "stop-only/group{#}/group"}
    # Module 0.1.0 only
    wait_start_broadcast: wait-start/broadcast
    wait_start_group_logger: wait-start/logger
    wait_start_groups: {$items: "wait-start/group{#}/group"}
  # A method that is not a keyword names a server group.
  authorization_methods: &authorization_methods
    methods:
      - {$items: "a{#}/{.:local|radius|tacacs|none|if_authenticated=if-authenticated}"}
      - {$items: "a{#}/group", $when: ".!=local|radius|tacacs|none|if_authenticated"}
  key: &key
    key: {$to: key/key, $secret: true}
    encryption: {$to: key/encryption, $writeonly: true}

$at: aaa
new_model: {$to: new-model, $permanent: always}  # without it the device drops all of AAA
session_id: session-id
local_authentication_type: local/authentication/authorization/authen-type
local_authorization: local/authentication/authorization/authorization
local_authentication_max_fail_attempts: local/authentication/attempts/max-fail
+common_criteria_policies:
  $list: common-criteria[policy={name}]
  min_length: min-length
  max_length: max-length
  numeric_count: numeric-count
  upper_case: upper-case
  lower_case: lower-case
  special_case: special-case
  char_changes: char-changes
radius_dynamic_author: server/radius/dynamic-author
+radius_dynamic_author_port: server/radius/dynamic-author/port
+radius_dynamic_author_auth_type: server/radius/dynamic-author/auth-type
+radius_dynamic_author_key_type: {$to: server/radius/dynamic-author/server-key/key, $writeonly: true}
+radius_dynamic_author_key: {$to: server/radius/dynamic-author/server-key/string, $secret: true}
radius_dynamic_author_clients:
  $list: server/radius/dynamic-author/client[ip={ip}]
  key_type: {$to: server-key/key, $writeonly: true}
  key: {$to: server-key/string, $secret: true}
radius_groups:
  $list: group/server/radius[name={name}]
  deadtime: deadtime
  source_interface_id: ip/radius/source-interface/{source_interface_type:@interface}
  server_names: {$items: "server/name[name={.}]"}
tacacs_groups:
  $list: group/server/tacacsplus[name={name}]
  vrf: ip/vrf/forwarding
  source_interface_id: ip/tacacs/source-interface/{source_interface_type:@interface}
  server_names: {$items: "server/name[name={.}]"}

accounting:
  $at: accounting
  update_newinfo_periodic: update/newinfo/periodic
  system_guarantee_first: system/guarantee-first
  +system_default_start_stop_groups: {$items: "system/default/start-stop/group-config/group{#}/group"}
  +commands_local: commands-local/commands/local
  identities:
    $list: identity/accounting-list[name={name}]
    identity_default_start_stop_groups: {$unsupported: write it directly below aaa.accounting}
    <<: *start_stop_group_config
  identity_default_start_stop_groups: {$items: "identity/default/start-stop/group-config/group{#}/group"}
  commands:
    $list: commands[level={level}][list-name={list_name}]
    action_type: {$first: [commands-config/action-type, action-type]}
    group_broadcast: {$first: [commands-config/group-config/broadcast, group-config/broadcast]}
    group_logger: {$first: [commands-config/group-config/logger, group-config/logger]}
    groups: {$first: [{$items: "commands-config/group-config/group{#}/group"}, {$items: "group-config/group{#}/group"}]}
    broadcast: {$first: [commands-config/broadcast, broadcast]}  # module 0.1.0 only
  connections:
    $list: connection[name={name}]
    <<: *accounting_methods
    default: {$ignore: "the default list is the one with the name `default`"}
  execs:
    $list: exec[name={name}]
    <<: *accounting_methods
  networks:
    $list: network[id={name}]
    start_stop_groups: {$items: "start-stop/group-config/group{#}/group"}
  dot1x:
    $list: dot1x/accounting-list[name={name}]
    <<: *start_stop_group_config
  dot1x_defaults: {$items: "dot1x/default/start-stop/group-config/group{#}/group"}
  dot1x_default_start_stop_broadcast: dot1x/default/start-stop/broadcast
  dot1x_default_start_stop_group_broadcast: dot1x/default/start-stop/group-config/broadcast
  dot1x_default_start_stop_group_logger: dot1x/default/start-stop/group-config/logger

authentication:
  $at: authentication
  +attempts_login: attempts/login
  logins:
    $list: login[name={name}]
    methods:
      - {$items: "a{#}/{.:none|line|enable|local|local-case}"}
      - {$items: "a{#}/group", $when: ".!=none|line|enable|local|local-case"}
  dot1xs:
    $list: dot1x/dot1x-list[name={name}]
    methods:
      - {$items: "a{#}-config/{.:local|radius}"}
      - {$items: "a{#}-config/group", $when: ".!=local|radius|cache"}
  dot1x_defaults:
    - {$items: "dot1x/default/a{#}-config/{.:local}"}
    - {$items: "dot1x/default/a{#}-config/group", $when: ".!=local"}
  enable_defaults:
    $list: enable/default/group{#}
    method:
      - {$to: "{.:enable|line|none}", $when: "cache!=true"}
      - {$to: group, $when: "cache!=true && .!=enable|line|none"}
      - {$to: cache, $when: "cache=true"}
  enable_defaults_legacy:
    - enable/default/{.:enable|line|none}
    - {$to: enable/default/group, $when: ".!=enable|line|none"}
  +enable_defaults_legacy_group: {$to: enable/default/group, $when: "enable_defaults_legacy=enable|line|none"}

authorization:
  $at: authorization
  config_commands: config-commands
  console: console
  config_lists:
    $list: configuration/config-list[name={name}]
    groups:
      $list: group{#}
      method:
        - {$to: "{.:radius|tacacs}", $when: "cache!=true"}
        - {$to: group, $when: "cache!=true && .!=radius|tacacs"}
        - {$to: cache, $when: "cache=true"}
  commands:
    $list: commands[level={level}][list-name={list_name}]
    <<: *authorization_methods
  execs:
    $list: exec[name={name}]
    <<: *authorization_methods
  networks:
    $list: network[id={name}]
    methods:
      - {$items: "a{#}/{.:local}"}
      - {$items: "a{#}/group", $when: ".!=local"}

radius:
  $at: /radius-server
  dead_criteria_time: dead-criteria/time
  dead_criteria_tries: dead-criteria/tries
  +retransmit: retransmit
  +timeout: timeout
  deadtime: deadtime
  attributes:
    $list: attribute[number={number}]
    send_attributes: {$items: send-attribute}
    +access_request_include: access-request/include
    attribute_31_parameters:
      $list: attri31/attri31-list[calling-station-id={calling_station_id}]
      id_mac_format: id-mac/format
      id_mac_lu_case: id-mac/lu-case
      id_send_mac_only: id-send/mac-only
      id_send_nas_port_detail: id-send/nas-port-detail
  servers:
    $list: /radius/server[id={name}]
    <<: *key
    ip: address/ipv4
    timeout: timeout
    authentication_port: address/auth-port
    accounting_port: address/acct-port
    retransmit: retransmit
    automate_tester_username: automate-tester/username
    automate_tester_ignore_acct_port: automate-tester/ignore-acct-port
    automate_tester_ignore_auth_port: automate-tester/ignore-auth-port
    automate_tester_idle_time: automate-tester/idle-time-config
    automate_tester_probe_on_config: automate-tester/probe-on-config
    pac_key: {$to: pac/key/key, $secret: true}
    pac_key_encryption: {$to: pac/key/encryption, $writeonly: true}

tacacs:
  $at: /tacacs-server
  <<: *key
  timeout: timeout
  directed_request: directed-request
  directed_request_restricted: directed-request/restricted
  directed_request_no_truncate: directed-request/no-truncate
  attribute_allow_unknown: attribute/allow/unknown
  servers:
    $list: /tacacs/server[name={name}]
    <<: *key
    ip: address/ipv4
    port: port
    timeout: timeout

usernames:
  $list: /username[name={name}]
  privilege: privilege
  description: description
  password_encryption: {$to: password/encryption, $writeonly: true}
  password: {$to: password/password, $secret: true}
  secret_encryption: {$to: secret/encryption, $writeonly: true}
  secret: {$to: secret/secret, $secret: true}
eap_profiles: {$unsupported: true}
privilege_command_mappings: {$unsupported: write the same items in system.privilege_levels}
