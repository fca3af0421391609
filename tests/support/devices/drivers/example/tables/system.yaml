$at: system
hostname: hostname
users:
  $list: user[name={name}]
  password: {$to: password, $secret: true}
