# Rows that a check cannot show, and why. `rows` are patterns as in row_prerequisites.yaml.
# The test fails if a listed row passes the check, or does not exist.

- rows: [crypto.ipsec_profiles.set_isakmp_profile]
  checks: [libyang]
  reason: It refers to an ISAKMP profile, which Network as Code cannot define.

- rows: [logging.hosts.transport_tls_ports.profile]
  checks: [libyang]
  reason: It refers to a TLS profile, which Network as Code cannot define.

- rows: [snmp_server.traps.bgp_cbgp2]
  checks: [netconfd]
  reason: Two modules define a node of this name here. netconfd can hold only one, so its copy lacks this one.

- rows: ['access_lists.\w+.entries.\w+.geo_group', 'access_lists.ipv6.entries.*object_group']
  checks: [libyang, netconfd]
  reason: It refers to an object group of countries or for IPv6, which the data cannot define.

- rows: ['line.auxes.transport_input\w*']
  checks: [netconfd]
  reason: netconfd cannot load the augment that adds this node, and its copy has the node only below a vty.

- rows: [zone_security.zones.protection]
  checks: [libyang, netconfd]
  reason: It refers to a parameter map of type inspect-zone, which Network as Code cannot define.

- rows: ['policy.policy_maps.classes.actions.queue_limit(_type)?']
  checks: [libyang]
  reason: It needs a second action in the same class, and a generated case has one item in each list.

- rows: ['routing.ospf_processes.passive_interface_default .* \(2\)']
  checks: [generate]
  reason: This variant exists to refuse the default beside a list of passive interfaces, which YANG excludes.
