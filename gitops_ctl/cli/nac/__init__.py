"""The nac commands.

`command` loads the subcommand NAME from the module NAME_command.
"""
