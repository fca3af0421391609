$at: ip
standard:
  $list: community-list/standard[name={name}]
  entries:
    $list: "{action:permit|deny}"
    $shared: true
    communities: {$items: "{action:permit|deny}-list", $convert: community}
expanded:
  $first:
    - $list: community-list/expanded[name={name}]
    - $list: ip-community-list/community-list/expanded[name={name}]
  entries:
    $list: extended-grouping/extended_grouping[action={action}][string={regex}]
