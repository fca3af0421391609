"""Parse and evaluate the fleet policy."""
