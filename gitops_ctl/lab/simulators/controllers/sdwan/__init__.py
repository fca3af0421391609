"""A simulated Catalyst SD-WAN Manager."""
