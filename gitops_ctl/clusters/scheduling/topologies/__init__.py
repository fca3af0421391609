"""Reconcile the Kueue Topology of each topology profile."""
