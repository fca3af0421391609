"""A GitOps controller for networks and the clusters beside them.

A change passes through the packages in this order: `git` fetches a commit, `trust` verifies it, and `sync` applies its
`documents` to Kubernetes. Then `devices`, `network_controllers` or `clusters` acts on them.
docs/explanation/architecture.md is the map.
"""

__version__ = "0.8.0"
