"""The `gitops-ctl nac` commands, for Network as Code data.

`command` loads the subcommand NAME from the module NAME_command.
"""
