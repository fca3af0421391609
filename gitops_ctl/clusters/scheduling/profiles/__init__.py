"""Reconcile the topology profile of each Node."""
