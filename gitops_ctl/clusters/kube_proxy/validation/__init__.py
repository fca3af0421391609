"""Document rules for TalosClusters."""
