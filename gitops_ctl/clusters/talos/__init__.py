"""Talos API client, and functions that parse, compare and edit machine configurations.

Start at `client`. `machine_config` edits a configuration, and `config_diff` says whether an edit needs a reboot.
"""
