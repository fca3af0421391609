$list: bridge-domain/brd-id[bridge-domain-id={id}]
member_vni: member/vni
member_interfaces:
  $list: member/member-interface[interface={name}]
  $shared: true
  service_instance: service-instance-list[instance-id={.}]
