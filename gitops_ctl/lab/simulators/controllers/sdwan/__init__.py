"""A simulated Catalyst SD-WAN Manager. `server` has the sessions and the inventory, and adds the other routes."""
