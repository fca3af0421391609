"""The plan of a change to a NetworkControllerConfig, with old and new values.

`declared` parses one revision of a config into entries, and `values` compares and formats their values without secrets.
`entry_changes` finds the entries to write, and `removals` what becomes of those that leave the data. `config_plan` puts
these together.
"""
