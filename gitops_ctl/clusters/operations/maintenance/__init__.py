"""Maintenance of a Talos cluster: rollouts of machine configuration patches, and Kubernetes upgrades.

They use the lock, planner and worker that all operations share. `spec` is what a TalosCluster requests, `start`
decides when that becomes an operation, and `steps` runs it.
"""
