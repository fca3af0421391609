"""Managed topology: gives each CiscoDevice a Node, a verified identity, health evidence and workers.

Rollouts and the scheduler decide from these, so only the manager may write them, and it first proves that the
admission policies are enforced (`admission_check`). Start with `controller`. `lifecycle` reconciles one device, and
`deployments` the workers and accounts of one namespace.
"""
