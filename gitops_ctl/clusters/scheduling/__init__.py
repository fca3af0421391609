"""Topology-aware scheduling: turns an inventory into Node labels, profiles, Kueue flavors and queue quotas.

`controller` runs one reconciler for each stage, and each stage reads what the one before it wrote: `sources`,
`profiles`, `topologies`, `flavors`, `queues`. `deployments` runs ModelDeployments in those queues.
"""
