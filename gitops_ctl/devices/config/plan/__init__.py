"""Pure planners of the manager: which devices may be written now. Start with `fleet`."""
