$list: zone-pair/security[id={name}]
source: source
destination: destination
description: description
service_policy_type_inspect: service-policy/type/inspect
