"""Document rules for topology sources, queues and workloads."""
