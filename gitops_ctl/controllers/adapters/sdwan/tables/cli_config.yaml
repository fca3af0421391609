rows:
  - {key: cli_configuration, to: config, type: cli, variable: false, required: true}
