"""A simulated Nexus Dashboard. `server` has the login and the inventory, and `fabrics` the configuration."""
