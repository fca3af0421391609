$list: object-group/fqdn[name={name}]
description: description
group_objects: {$items: "group-object[fqdn-group={.}]"}
patterns: {$items: "pattern[fqdn-pattern={.}]"}
