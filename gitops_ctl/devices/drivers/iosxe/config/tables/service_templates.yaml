$list: service-template[word={name}]
inactivity_timer: inactivity-timer/value
inactivity_timer_probe: inactivity-timer/probe
vlan: vlan
voice_vlan: voice/vlan
linksec_policy: linksec/policy
sgt: sgt
absolute_timer: absolute-timer
description: description
tunnel_capwap_name: tunnel/type/capwap/name
vnid: vnid
redirect_url: redirect/url/url_name
redirect_url_match_acl: redirect/url/match/acl_name
dns_acl_preauth: dns-acl/preauth
redirect_append_client_mac: redirect/append/client-mac
redirect_append_switch_mac: redirect/append/switch-mac
redirect_url_match_action: redirect/url/match/action
service_policy_qos_input: service-policy/qos/input
service_policy_qos_output: service-policy/qos/output
mdns_service_policy: mdns-service-policy
access_groups: {$items: "access-group-config[name={.}]"}
interface_templates: {$items: "interface-template[name={.}]"}
tags: {$items: "tag-config[name={.}]"}
