"""Reconcile the Deployments and RBAC of device workers."""
