"""The cluster worker: the only process that connects to Talos machines and target clusters."""
