rows:
  - {key: login, to: login, type: lines, range: [1, 2048], default: ''}
  - {key: motd, to: motd, type: lines, range: [1, 2048], default: ''}
