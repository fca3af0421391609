"""Pure planners that all operations on a Talos cluster share."""
