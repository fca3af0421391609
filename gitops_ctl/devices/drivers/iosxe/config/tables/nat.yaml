$at: ip/nat
inside_source_interfaces:
  $list: inside/source/list-interface/list[id={id}]
  interfaces:
    $list: interface[name={interface_type}{interface_id}]
    $atomic: true
    overload: overload-new
