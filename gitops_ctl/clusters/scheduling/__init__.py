"""Topology-aware scheduling: turns an inventory of Nodes into Node labels, Kueue flavors and queue quotas.

`controller` runs one reconciler for each stage, and each stage reads what the one before it wrote: `sources`,
`profiles`, `topologies`, `flavors`, `queues`. A profile is the ordered list of topology levels that a Node has.
`deployments` runs ModelDeployments in those queues.
"""
