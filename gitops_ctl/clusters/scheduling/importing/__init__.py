"""The work of `topology import`: read racks from a file or from labels, and plan the documents. Start at `planner`."""
