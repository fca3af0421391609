$at: vtp
# A device cannot return to having no domain or no version.
domain: {$to: domain, $permanent: always}
version: {$to: version, $permanent: always}
file: file
interface_id: {$to: interface/interface-name, $value: "{interface_type}{.}"}
interface_only: interface/only
mode:
  - {$to: "mode/{.:client|off|server|transparent}", $when: "!mode_instance"}
  - mode/{.:client|off|server|transparent}/{mode_instance:mst|unknown|vlan}
password: {$to: password/password, $secret: true}
password_hidden: password/hidden
password_secret: {$to: password/secret, $writeonly: true}
pruning: {$first: [pruning, pruning-config]}
