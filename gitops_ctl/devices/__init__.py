"""Network devices: their configuration, software upgrades and Nodes."""
