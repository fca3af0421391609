$at: ip/community-list
standard:
  $list: standard[name={name}]
  entries:
    $list: "{action:permit|deny}"
    $shared: true
    communities: {$items: "{action:permit|deny}-list", $convert: community}
expanded:
  $list: expanded[name={name}]
  entries:
    $list: extended-grouping/extended_grouping[action={action}][string={regex}]
