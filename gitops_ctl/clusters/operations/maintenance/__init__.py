"""Maintenance of a Talos cluster: rollouts of machine configuration patches, and Kubernetes upgrades.

They share the lock, planner and worker of the kube-proxy migration. `spec` is what a TalosCluster requests, `start`
decides when that becomes an operation, and `steps` runs it.
"""
