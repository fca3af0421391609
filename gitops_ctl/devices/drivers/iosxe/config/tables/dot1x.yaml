$at: dot1x
auth_fail_eapol: auth-fail/eapol
critical_eapol: critical/eapol-config
critical_eapol_block: critical/eapol-config/block
critical_eapol_config_block: critical/eapol-config/block
critical_recovery_delay: critical/recovery/delay
guest_vlan_supplicant: guest-vlan/supplicant
test_timeout: test/timeout
logging_verbose: logging/verbose
supplicant_controlled_transient: supplicant/controlled/transient
supplicant_force_multicast: supplicant/force-multicast
system_auth_control: system-auth-control
credentials:
  $list: credentials[profile-name={profile_name}]
  description: description
  username: username
  password_type: {$to: password/type, $writeonly: true}
  password: {$to: password/secret, $secret: true}
  pki_trustpoint: pki-trustpoint
  anonymous_id: anonymous-id
