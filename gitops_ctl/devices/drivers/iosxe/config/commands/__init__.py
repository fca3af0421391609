"""Shows data as IOS commands, for reading. Start with `commands`; the templates are in `commands.yaml`."""
